"""Situations (tests/mutate/rows) that come from the other pods and captures of the cluster."""

from claims import Stop, apply_while_busy, cluster_of, followers, is_moving
from harness import call, wait_for

SMALL = {"pods": 2, "changefeeds": 6, "tables": 60}


def liveness_of(cluster, capture):
    return next(c["liveness"] for c in cluster.captures() if c["id"] == capture)


def drained_captures(cluster):
    """Returns the capture of each drain that TiCDC has begun, in their order."""
    return [event["target"] for event in cluster.judge()["timeline"] if event["event"] == "session_start"]


def scenario_other_replica_was_drained_and_stays():
    """Nobody can take the work, and that is said while the pod waits, with what to do. Then it goes on."""
    with cluster_of("N1", **SMALL) as cluster:
        empty = Stop(cluster)
        cluster.apply("one", podName=empty.pod)
        cluster.wait_phase("one", "Drained")
        last = Stop(cluster, next(pod for pod in cluster.pods if pod != empty.pod)).delete()
        cure = f"kubectl -n tidb delete pod {empty.pod}"
        wait_for("it is said", lambda: last.said("can take work only after it restarts", cure))
        empty.delete().drained()
        last.drained()


def scenario_drained_capture_stays_without_its_sidecar():
    """TiCDC's coordinator changes, and places no maintainer until the drain is asked for again: another sidecar does it."""
    with cluster_of("N1") as cluster:
        stop = Stop(cluster, followers(cluster)[-1])
        cluster.apply("one", podName=stop.pod)
        cluster.wait_phase("one", "Drained")
        cluster.break_sidecar(stop.pod)
        cluster.fault("coordinator_failover")
        cluster.sim("POST", "/sim/changefeed", {"name": "late", "tables": 9})
        wait_for("it is placed", lambda: not cluster.sim("GET", "/sim/state")["absent"]["maintainers"] and
                 sum(c["truth"]["maintainers"] for c in cluster.captures()) == 31)


def scenario_drained_capture_stays_and_another_pod_is_deleted():
    """It gives way: a resignation frees TiCDC's only slot, and TiCDC drains the other pod."""
    with cluster_of("N1") as cluster:
        first, second = (Stop(cluster, pod) for pod in followers(cluster))
        cluster.apply("one", podName=first.pod)
        cluster.wait_phase("one", "Drained")
        second.delete().drained()
        assert cluster.judge()["resigns"] and second.id in drained_captures(cluster), cluster.judge()["resigns"]


def scenario_new_statefulset_has_taken_over():
    """Its pods have other labels, so they are strangers to the old ones' sidecars. The work goes to their captures."""
    with cluster_of("N1", **SMALL) as cluster:
        for name in ("new-0", "new-1"):
            cluster.create_pod(name, app="new")
        wait_for("the new ones are there", lambda: cluster.capture_of("new-0") and cluster.capture_of("new-1"))
        old = [Stop(cluster, pod) for pod in cluster.pods]
        for stop in old:
            cluster.kube("PATCH", f"/api/v1/namespaces/tidb/pods/{stop.pod}", {"metadata": {"annotations": {"kube-sim/recreate": "false"}}})
            stop.delete()
        for stop in old:
            stop.drained()
        wait_for("the new ones have all tables",
                 lambda: sum(cluster.truth_of(pod)["dispatchers"] for pod in ("new-0", "new-1")) == 60)


def scenario_two_of_five_at_once():
    """Their node shuts down."""
    with cluster_of("N1", pods=5) as cluster:
        stops = [Stop(cluster, pod).hooks_only("ticdc", "ticdc-drain") for pod in followers(cluster)[:2]]
        for stop in stops:
            stop.drained()


def scenario_coordinator_and_follower_at_once():
    """TiCDC's coordinator leaves last: with another one the follower's drain would begin anew."""
    with cluster_of("N1") as cluster:
        coordinator, follower = Stop(cluster, cluster.ticdc_owner_pod()), Stop(cluster)
        cluster.configure("freeze", work="maintainers")
        follower.delete()
        wait_for("its drain is on", lambda: is_moving(follower))
        coordinator.delete()
        wait_for("the coordinator waits", lambda: coordinator.said(f"waits for {follower.pod}"))
        cluster.configure("freeze", enabled=False)
        for stop in (follower, coordinator):
            stop.drained()
        drains, resigns = drained_captures(cluster), cluster.judge()["resigns"]
        assert drains == [follower.id, coordinator.id] and resigns <= 2, (drains, resigns)


def scenario_a_capture_of_a_pod_of_the_same_name_elsewhere():
    """Of another namespace or Kubernetes, in the same TiCDC cluster: never touched."""
    with cluster_of("N1", names=True) as cluster:
        stop = Stop(cluster)
        twin, _ = cluster.start_capture_elsewhere(stop.pod)
        stop.delete().drained()
        assert liveness_of(cluster, twin) == 0


def scenario_a_capture_of_a_pod_of_the_same_name_elsewhere_leaves():
    """It has TiCDC's drain slot, and is not taken for the pod here that stays: it need not give way."""
    with cluster_of("N1", names=True) as cluster:
        stop, stays = Stop(cluster), followers(cluster)[1]
        twin, process = cluster.start_capture_elsewhere(stays)
        drain = f"http://{cluster.pod(stays)['status']['podIP']}:8300", "PUT", "/api/v1/captures/drain", {"capture_id": twin}
        wait_for("it is drained", lambda: call(*drain)["current_table_count"] == 0)
        stop.delete()
        wait_for("it is said", lambda: stop.said(f"waits for {twin}"))
        stop.hold(9)
        assert cluster.judge()["resigns"] == 0
        process.terminate()
        stop.drained()


def scenario_request_for_a_pod_with_other_labels():
    """Two TiCDC clusters may share a namespace: the sidecars of the one leave alone what is asked of the other, and what it reports."""
    with cluster_of("N1") as cluster:
        cluster.create_pod("new-0", app="new")
        wait_for("it is there", lambda: cluster.capture_of("new-0") and cluster.is_ready("new-0"))
        apply_while_busy(cluster, "one", "new-0")
        assert all(cluster.capture_of(pod)["liveness"] == 0 for pod in cluster.pods)
        stop = Stop(cluster, "new-0").delete()
        stop.drained()
        wait_for("its report is closed", lambda: stop.status().get("completionTime"))
        closed = [line for pod in cluster.pods for line in cluster.log_of(pod).splitlines() if "request_closed" in line]
        assert stop.status()["reason"] == "ProvenEmpty" and not closed, (stop.status(), closed)
