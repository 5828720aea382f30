"""What a rollout and a drain do when TiCDC's work stands still."""

import time

import alarms
from claims import Stop, cluster_of
from harness import wait_for
from rollout import condition
from scenarios_controller import begin_drain, finish_drain, status_of, warnings
from scenarios_rollout import rollout_of


def block_a_sink(cluster):
    """The sink of one changefeed has taken nothing for 15 s, and reports no error. Returns that changefeed."""
    changefeed = cluster.sim("GET", "/sim/state")["changefeeds"][0]
    cluster.fault("sink_hangs", changefeeds=[changefeed])
    time.sleep(15)  # the age is the subject: the checkpoint must be clearly older than the drain
    return f"default/{changefeed}"


def scenario_progress_timeout_beside_a_blocked_sink_advises_no_more_time():
    """The tables are prepared at their destinations, and never close at their origin."""
    with cluster_of("C", changefeeds=3, tables=90, grace=60, early_allowed=True) as cluster:
        stop = Stop(cluster)
        blocked = block_a_sink(cluster)
        cluster.fault("replica_linger", capture=stop.address, ms=3600000)
        opened = stop.delete().undrained("TimedOut", "No work has left", f"stands still for {blocked}", timeout=70)
        assert "longer" not in opened["message"], opened


@alarms.expect("Draining")
def scenario_progress_rollout_is_stalled_until_work_moves_again():
    """Only in classic TiCDC does a rollout begin a drain beside a blocked sink."""
    with rollout_of("C", changefeeds=3, tables=60, grace=600) as cluster:
        blocked = block_a_sink(cluster)
        stop, request = begin_drain(cluster)
        wait_for("the rollout is stalled", lambda: condition(status_of(cluster), "Stalled")[0] == "True", 120, 1)
        status = status_of(cluster)
        assert status["reason"] == "Draining" and f"stands still for {blocked}. " in status["message"], status
        command = f"kubectl -n tidb delete pod {stop.pod} --grace-period=5"
        wait_for("the request says it, too", lambda: command in cluster.status(request)["message"])
        wait_for("there is an Event", lambda: warnings(cluster, "Draining"))
        assert cluster.uids()[stop.pod] == stop.uid
        finish_drain(cluster)
        wait_for("the stall is over", lambda: condition(status_of(cluster), "Stalled")[0] == "False")
        cluster.wait_replaced(stop.pod, stop.uid)
