"""Before v8.5.8, a move by the sidecar can race with TiCDC's own. So by default, such a TiCDC is not drained at all."""

from claims import ALL_AT_ONCE, Stop, cluster_of, followers
from harness import wait_for
from rollout import condition
from scenarios_rollout import is_complete, rollout_of
from scenarios_single_moves import QUICK, first_move_requests, move_requests, native_cluster, plain_stop

RACY = "v8.5.7"
REDO = ("--redo", "1")


def set_version(cluster, version, pods=None):
    """The replacements of these pods run v8.5.8."""
    for pod in pods or cluster.pods:
        cluster.configure("version", capture=cluster.capture_of(pod)["address"], version=version)


def drain_requests(cluster):
    return [event for event in cluster.judge()["timeline"] if event["event"] == "drain_answer"
            and event["target"] != "ticdc-drain-probe"]


def scenario_race_ends_with_the_upgrade_of_the_last_capture():
    """Each pod is upgraded in turn. The last of them is the only capture without the fix."""
    with cluster_of("N1", early_allowed=True, changefeeds=1, tables=3 * 30, sim_args=REDO) as cluster:
        set_version(cluster, RACY)
        for pod in reversed(cluster.pods):
            stop = Stop(cluster, pod).delete()
            stop.undrained("Undrainable", "without a risk to the rows of new tables", "Upgrade TiCDC")
            assert not move_requests(cluster) and not drain_requests(cluster), f"{pod} has moved work"
            cluster.wait_replaced(pod, stop.uid)
            # As in a rolling update. A stop amid the lag that the last undrained stop has left may be marked.
            wait_for("the replacement is ready", lambda pod=pod: cluster.is_ready(pod), interval=0.2)
        stop = Stop(cluster, max(cluster.pods, key=lambda pod: cluster.truth_of(pod)["dispatchers"])).delete()
        stop.drained()
        assert move_requests(cluster) and "wrong rows" not in stop.end()["message"], stop.end()


def scenario_race_forbids_the_drain_only_in_versions_that_may_have_it():
    for version, phase in (("None", "Undrained"), ("v26.3.4", "Undrained"), ("v26.9.0", "Drained")):
        with cluster_of("N1", pods=2, changefeeds=1, tables=2 * 30) as cluster:
            pod = Stop(cluster).pod
            set_version(cluster, version, [cluster.ticdc_owner_pod()])
            cluster.apply("maintenance", podName=pod)
            cluster.wait_phase("maintenance", phase)
            assert bool(drain_requests(cluster)) == (phase == "Drained"), version


def scenario_race_forbids_a_waiting_drain_after_a_rollback():
    with cluster_of("N1", changefeeds=6, tables=54) as cluster:
        stop, peer = (Stop(cluster, pod) for pod in followers(cluster))
        cluster.fault("connection_hangs", changefeeds=["changefeed-000"], ago_ms=20000)
        cluster.apply("maintenance", podName=stop.pod)
        wait_for("the request waits", lambda: "changefeed-000" in cluster.status("maintenance").get("message", ""))
        set_version(cluster, RACY, [peer.pod])
        cluster.fault("connection_hangs", enabled=False)
        cluster.wait_phase("maintenance", "Undrained")
        assert not move_requests(cluster) and not drain_requests(cluster)


def scenario_race_is_named_by_the_controller_until_the_upgrade():
    with rollout_of(changefeeds=1, tables=2 * 20) as cluster:
        def drainable():
            return condition(cluster.template()["status"], "Drainable")

        set_version(cluster, RACY)
        cluster.release(rollout="Look")
        cluster.wait_reason("Looking")
        wait_for("the condition is false", lambda: drainable()[0] == "False")
        assert RACY in drainable()[1] and "Upgrade TiCDC" in drainable()[1], drainable()
        set_version(cluster, "v8.5.8")
        cluster.release(rollout="AllPods")
        is_complete(cluster)
        wait_for("the condition is true", lambda: drainable()[0] == "True")
        assert "Upgrade" not in drainable()[1], drainable()


def scenario_race_leaves_an_undrainable_pod_without_a_hand_off():
    with cluster_of("N0", early_allowed=True, changefeeds=1, tables=60, sidecar_args=QUICK) as cluster:
        Stop(cluster).delete().undrained("Undrainable", "20 tables were not moved", "v8.5.6", "allAtOnce=true")
        assert not move_requests(cluster)


def scenario_race_leaves_a_pod_beside_an_old_build_without_a_hand_off():
    """TiCDC drains nothing while a capture lacks the drain protocol."""
    with cluster_of("N1", early_allowed=True, changefeeds=1, tables=60) as cluster:
        stop, old = (Stop(cluster, pod) for pod in followers(cluster))
        cluster.fault("legacy_peer", capture=old.address)
        set_version(cluster, "v8.5.6", [old.pod])
        stop.delete().undrained("Undrainable", "20 tables were not moved", "the cluster has a version")
        assert not move_requests(cluster)


def scenario_race_keeps_batches_off_until_their_size_is_set():
    """At TiCDC's pace, the pod needs 160 s. This version can be drained, but is not known to have the fix."""
    with native_cluster(1000) as cluster:
        set_version(cluster, "v9.0.0")
        stop = plain_stop(cluster).delete(120)
        wait_for("the report names the value", lambda: stop.said("v9.0.0", "maxBatchSize=100"), interval=0.5)
        assert not move_requests(cluster)
        cluster.set_settings("max-batch-size: 100\n")
        assert first_move_requests(cluster, 1)[0]["waits"]
        stop.drained()


def scenario_race_is_accepted_by_each_value_only_for_its_own_moves():
    for sidecar_args, is_batch in ((ALL_AT_ONCE, False), (QUICK, True)):
        with native_cluster(100, *REDO, sidecar_args=sidecar_args) as cluster:
            set_version(cluster, RACY)
            cluster.apply("maintenance", podName=plain_stop(cluster).pod)
            assert {request["waits"] for request in first_move_requests(cluster, 10)} == {is_batch}
