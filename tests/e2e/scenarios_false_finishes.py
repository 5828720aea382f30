"""Each row of the table in false_finishes.py as a scenario, and those that need a story."""

import functools
import time

from claims import Stop, cluster_of, holds
from false_finishes import ROWS, SLOW, play
from harness import call, wait_for

LASTING = ("--move-ms", "2000")  # what comes back stays long enough to be seen

globals().update({f"scenario_false_finish_{name}": functools.partial(play, row) for name, row in ROWS.items()})


def new_capture(stop):
    """Kills the pod's TiCDC process; returns once another one runs there."""
    stop.cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc/kill", {"signal": 9})
    return wait_for("the new capture is there", lambda: next((c for c in stop.cluster.captures() if c["address"] == stop.address and
                                                              c["up"] and c["registered"] and c["id"] != stop.id), None), 40)


def scenario_false_finish_zero_for_the_process_before():
    """TiCDC goes on saying 0 for a capture that it has drained. The process has restarted since, and works."""
    with cluster_of("N1", grace=120, sim_args=(*SLOW, "--ttl-ms", "2000")) as cluster:
        first = Stop(cluster)
        cluster.apply("one", podName=first.pod)
        cluster.wait_phase("one", "Drained")
        new_capture(first)
        wait_for("the old one has left", lambda: first.id not in [c["id"] for c in cluster.captures()], 20)
        wait_for("TiCDC is done with it", lambda: not cluster.sim("GET", "/sim/state")["clearing"], 20)
        for number in range(4):
            cluster.sim("POST", "/sim/changefeed", {"name": f"late-{number}", "tables": 6})
        wait_for("the new one works", lambda: holds(cluster.truth_of(first.pod)), 30)
        cluster.fault("freeze")
        stop = Stop(cluster, first.pod).delete()
        stop.hold(9)
        cluster.sim("DELETE", "/sim/fault")
        stop.drained(60)


def scenario_false_finish_new_id_in_the_same_process():
    """A classic capture that has lost its session comes back as another one, in the same process: that one is drained, too."""
    with cluster_of("C", grace=120, sim_args=SLOW) as cluster:
        stop = Stop(cluster)
        cluster.fault("freeze")
        stop.delete()
        wait_for("TiCDC is asked", stop.answers, 20)
        cluster.fault("id_change", capture=stop.address)
        cluster.sim("DELETE", "/sim/fault")
        stop.id = wait_for("its new id", lambda: next((c["id"] for c in cluster.captures() if c["address"] == stop.address), None))
        stop.drained(60)


def scenario_false_finish_nobody_reads_through_the_broker():
    """As by default: what it still has is of no use to anybody, and is not waited for."""
    with cluster_of("N1", sim_args=SLOW) as cluster:
        stop = Stop(cluster)
        cluster.fault("broker_linger", capture=stop.address, ms=60000)
        stop.delete().drained(12)
        assert stop.stop()["truth"]["brokers"], "it has nothing left, so this proves nothing"


def work_comes_back_after_a_failover(timeout, stale_owner=False):
    with cluster_of("N1", grace=150, sim_args=(*LASTING, "--data-sharing")) as cluster:
        stop = Stop(cluster)
        cluster.fault("broker_linger", capture=stop.address, ms=10000)  # or it would be gone before
        owner = cluster.capture_of(cluster.ticdc_owner_pod())["address"]
        stop.delete()
        wait_for("TiCDC is done with it", lambda: next(c["liveness"] for c in cluster.captures() if c["id"] == stop.id) == 2, 40)
        if stale_owner:
            cluster.fault("stale_owner", capture=owner)
        cluster.fault("coordinator_failover")
        cluster.fault("flow_back", capture=stop.address, ms=1)
        wait_for("work is back", lambda: stop.truth()["dispatchers"], 10)
        cluster.fault("freeze")
        stop.hold(9)
        cluster.sim("DELETE", "/sim/fault")
        stop.drained(timeout)


def scenario_false_finish_zero_from_before_a_failover():
    """TiCDC has drained it, its coordinator changes and forgets that, and a dispatcher is placed back."""
    work_comes_back_after_a_failover(60)


def scenario_false_finish_dispatchers_that_nobody_knows_of():
    """No book has them, so nobody can move them: let go by policy, and said."""
    with cluster_of("N1", early_allowed=True, grace=50, sim_args=SLOW) as cluster:
        stop = Stop(cluster)
        cluster.configure("tables_unbalanced")  # the balancers would keep filling the capture that seems empty
        cluster.fault("belief_empty", capture=stop.address)
        stop.delete()
        wait_for("TiCDC has said 0", stop.lies, 30)
        stop.hold(9)
        assert stop.end(60)["phase"] == "Undrained"


def scenario_false_finish_an_owner_that_does_not_run_its_changefeeds():
    """A newly elected one that refuses a mix of versions has an empty list, and counts 0 for everybody."""
    with cluster_of("C", grace=150, sim_args=SLOW) as cluster:
        before = cluster.ticdc_owner_pod()
        cluster.fault("owner_does_not_tick")
        cluster.fault("coordinator_failover")
        wait_for("another one coordinates", lambda: cluster.ticdc_owner_pod() not in (None, before), 20)
        stop = Stop(cluster).delete()
        wait_for("TiCDC has said 0", lambda: stop.lies(("dispatchers",)), 30)
        stop.hold(9, ("dispatchers",))
        cluster.sim("DELETE", "/sim/fault")
        stop.drained(60)


def scenario_false_finish_work_comes_after_the_first_zero():
    """A classic capture that held nothing is not marked, so it may get tables until it stops."""
    with cluster_of("C", grace=90, sim_args=SLOW) as cluster:
        stop = Stop(cluster)
        cluster.fault("flow_back", capture=stop.address, ms=1)
        stop.delete().drained(60)


def scenario_false_finish_stale_owner():
    """It lost the election and does not know: by what it remembers nothing is left. Meanwhile a dispatcher has come back."""
    work_comes_back_after_a_failover(80, stale_owner=True)


def scenario_false_finish_refused_is_not_drained():
    """Its process ends in the middle, by itself: the port is closed at once, its key goes last. Nothing is left to wait for, and nobody
    calls that drained."""
    with cluster_of("N1", early_allowed=True, grace=120, sim_args=("--move-ms", "3000", "--stop-ms", "20000")) as cluster:
        stop = Stop(cluster)
        cluster.apply("one", podName=stop.pod)
        wait_for("work leaves", lambda: cluster.status("one").get("phase") == "Draining", 60)
        cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc/kill", {"signal": 15})
        wait_for("it has ended with work", lambda: (stop.stop() or {"early": False})["early"], 10)
        cluster.fault("http", capture=stop.address, path_prefix="/", action="reset")  # connections that are open would be served for a while
        while not stop.event("exited"):
            status = cluster.status("one")
            assert status["phase"] != "Drained" or stop.event("exited"), status
            time.sleep(0.5)


def scenario_false_finish_slot_of_a_drain_that_somebody_else_began():
    """No object tells of it. TiCDC says 1 for everybody else, for ever; the peers' own liveness tells who is in the way."""
    with cluster_of("N1", grace=150, sim_args=SLOW) as cluster:
        stop = Stop(cluster)
        other = next(pod for pod in cluster.pods if pod not in (stop.pod, cluster.ticdc_owner_pod()))
        call("http://" + stop.address, "PUT", "/api/v1/captures/drain", {"capture_id": cluster.capture_of(other)["id"]})
        wait_for("it is drained", lambda: not holds(cluster.truth_of(other)), 30)
        stop.delete().drained(60)
