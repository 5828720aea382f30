"""Each row of the table in false_finishes.py as a scenario, and those that need a story."""

import functools

from claims import ONE_CHANGEFEED, Stop, cluster_of, holds, is_moving
from false_finishes import DRAIN, ROWS, SLOW, play
from harness import PATIENCE_S, UNTIL_ENDED_MS, call, wait_for
from scenarios_single_moves import plain_stop

globals().update({f"scenario_false_finish_{name}": functools.partial(play, row) for name, row in ROWS.items()})


def new_capture(stop):
    """Kills the pod's TiCDC process; returns once another one runs there."""
    stop.cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc/kill", {"signal": 9})
    return wait_for("the new capture is there", lambda: next((c for c in stop.cluster.captures() if c["address"] == stop.address and
                                                              c["up"] and c["registered"] and c["id"] != stop.id), None))


def scenario_false_finish_zero_for_the_process_before():
    """TiCDC goes on saying 0 for a capture that it has drained. The process has restarted since, and works."""
    with cluster_of("N1", sim_args=(*SLOW, "--ttl-ms", "2000")) as cluster:
        first = Stop(cluster)
        cluster.apply("one", podName=first.pod)
        cluster.wait_phase("one", "Drained")
        new_capture(first)
        wait_for("the old one has left", lambda: first.id not in [c["id"] for c in cluster.captures()])
        wait_for("TiCDC is done with it", lambda: not cluster.sim("GET", "/sim/state")["clearing"])
        for number in range(4):
            cluster.sim("POST", "/sim/changefeed", {"name": f"late-{number}", "tables": 6})
        wait_for("the new one works", lambda: holds(cluster.truth_of(first.pod)))
        cluster.fault("freeze")
        stop = Stop(cluster, first.pod).delete()
        stop.hold(9)
        cluster.sim("DELETE", "/sim/fault")
        stop.drained()


def scenario_false_finish_new_id_in_the_same_process():
    """A classic capture that has lost its session comes back as another one, in the same process: that one is drained, too."""
    with cluster_of("C", sim_args=SLOW) as cluster:
        stop = Stop(cluster)
        cluster.fault("freeze")
        stop.delete()
        wait_for("TiCDC is asked", stop.answers)
        cluster.fault("id_change", capture=stop.address)
        cluster.sim("DELETE", "/sim/fault")
        stop.id = wait_for("its new id", lambda: next((c["id"] for c in cluster.captures() if c["address"] == stop.address), None))
        stop.drained()


def scenario_false_finish_nobody_reads_through_the_broker():
    """As by default: what it still has is of no use to anybody, and is not waited for. test_core_proof.c has the duration."""
    with cluster_of("N1", sim_args=SLOW) as cluster:
        stop = Stop(cluster)
        cluster.fault("broker_linger", capture=stop.address, ms=UNTIL_ENDED_MS)
        stop.delete().drained()
        assert stop.stop()["truth"]["brokers"], "it has nothing left, so this proves nothing"


def work_comes_back_after_a_failover(stale_owner=False):
    with cluster_of("N1", sim_args=(*SLOW, "--data-sharing")) as cluster:
        stop = Stop(cluster)
        cluster.fault("broker_linger", capture=stop.address, ms=UNTIL_ENDED_MS)  # or it would be gone before
        owner = cluster.capture_of(cluster.ticdc_owner_pod())["address"]
        stop.delete()
        wait_for("TiCDC is done with it", lambda: next(c["liveness"] for c in cluster.captures() if c["id"] == stop.id) == 2)
        # Until the freeze, no new drain may take away what comes back.
        cluster.fault("http", path_prefix=DRAIN, action="status", status=500)
        if stale_owner:
            cluster.fault("stale_owner", capture=owner)
        cluster.fault("coordinator_failover")
        cluster.fault("flow_back", capture=stop.address, ms=1)
        wait_for("work is back", lambda: stop.truth()["dispatchers"])
        cluster.fault("freeze", first=True)
        cluster.fault("http", enabled=False)
        stop.hold(9)
        cluster.sim("DELETE", "/sim/fault")
        stop.drained()


def scenario_false_finish_zero_from_before_a_failover():
    """TiCDC has drained it, its coordinator changes and forgets that, and a dispatcher is placed back."""
    work_comes_back_after_a_failover()


def scenario_false_finish_dispatchers_that_nobody_knows_of():
    """No book has them, so nobody can move them: let go at the deadline, and said."""
    grace_s = 50
    with cluster_of("N1", early_allowed=True, grace=grace_s, sim_args=SLOW, **ONE_CHANGEFEED) as cluster:
        stop = plain_stop(cluster)  # beside their maintainer, such tables would rule out the drain
        cluster.configure("tables_unbalanced")  # the balancers would keep filling the capture that seems empty
        cluster.fault("belief_empty", capture=stop.address)
        stop.delete()
        wait_for("TiCDC has said 0", stop.lies)
        stop.undrained("TimedOut", timeout=PATIENCE_S + grace_s)


def scenario_false_finish_an_owner_that_does_not_run_its_changefeeds():
    """A newly elected one that refuses a mix of versions has an empty list, and counts 0 for everybody."""
    with cluster_of("C", sim_args=SLOW) as cluster:
        before = cluster.ticdc_owner_pod()
        cluster.fault("owner_does_not_tick")
        cluster.fault("coordinator_failover")
        wait_for("another one coordinates", lambda: cluster.ticdc_owner_pod() not in (None, before))
        stop = Stop(cluster).delete()
        wait_for("TiCDC has said 0", lambda: stop.lies(("dispatchers",)))
        stop.hold(9, ("dispatchers",))
        cluster.sim("DELETE", "/sim/fault")
        stop.drained()


def scenario_false_finish_work_comes_after_the_first_zero():
    """A classic capture that held nothing is not marked, so it may get tables until it stops."""
    with cluster_of("C", sim_args=SLOW) as cluster:
        stop = Stop(cluster)
        cluster.fault("flow_back", capture=stop.address, ms=1)
        stop.delete().drained()


def scenario_false_finish_stale_owner():
    """It lost the election and does not know: by what it remembers nothing is left. Meanwhile a dispatcher has come back."""
    work_comes_back_after_a_failover(stale_owner=True)


def scenario_false_finish_refused_is_not_drained():
    """Its process ends in the middle, by itself: the port is closed at once, its key goes last. Nothing is left to wait for, and nobody
    calls that drained."""
    with cluster_of("N1", early_allowed=True, sim_args=(*SLOW, "--stop-ms", "20000")) as cluster:
        stop = Stop(cluster)
        cluster.fault("freeze")
        cluster.apply("one", podName=stop.pod)
        wait_for("work leaves", lambda: cluster.status("one").get("phase") == "Draining" and is_moving(stop))
        cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc/kill", {"signal": 15})
        wait_for("it has ended with work", lambda: (stop.stop() or {"early": False})["early"])
        cluster.fault("http", capture=stop.address, path_prefix="/", action="reset")  # connections that are open would be served for a while
        cluster.fault("freeze", enabled=False)
        wait_for("its container has ended", lambda: stop.event("exited"))
        statuses = cluster.statuses("one")
        assert all(status["phase"] != "Drained" for status in statuses), statuses


def scenario_false_finish_slot_of_a_drain_that_somebody_else_began():
    """No object tells of it. TiCDC says 1 for everybody else, for ever; the peers' own liveness tells who is in the way."""
    with cluster_of("N1", sim_args=SLOW) as cluster:
        stop = Stop(cluster)
        other = next(pod for pod in cluster.pods if pod not in (stop.pod, cluster.ticdc_owner_pod()))
        call("http://" + stop.address, "PUT", "/api/v1/captures/drain", {"capture_id": cluster.capture_of(other)["id"]})
        wait_for("it is drained", lambda: not holds(cluster.truth_of(other)))
        stop.delete().drained()
