"""Before v8.5.8, a move by the sidecar can race with TiCDC's own. So no default makes a wave, a batch or a hand-off."""

from claims import ALL_AT_ONCE, Stop, cluster_of, followers
from harness import wait_for
from rollout import BUDGETS, condition
from scenarios_rollout import is_complete, rollout_of
from scenarios_single_moves import QUICK, first_move_requests, move_requests, native_cluster, plain_stop

RACY = "v8.5.7"
REDO = ("--redo", "1")


def set_version(cluster, version, pods=None):
    """The replacements of these pods run v8.5.8."""
    for pod in pods or cluster.pods:
        cluster.configure("version", capture=cluster.capture_of(pod)["address"], version=version)


def scenario_race_ends_with_the_upgrade_of_the_last_capture():
    """Each pod is upgraded in turn. The last of them is the only capture without the fix."""
    with cluster_of("N1", changefeeds=1, tables=3 * 30, grace=600, sim_args=REDO) as cluster:
        set_version(cluster, RACY)
        for pod in reversed(cluster.pods):
            stop = Stop(cluster, pod).delete()
            stop.drained(120)
            assert not move_requests(cluster), f"{pod} has requested {len(move_requests(cluster))} moves"
            wait_for("the report names version and value", lambda: stop.said("is empty", RACY, "allAtOnce=true"))
            cluster.wait_replaced(pod, stop.uid)
        stop = Stop(cluster, max(cluster.pods, key=lambda pod: cluster.truth_of(pod)["dispatchers"])).delete()
        stop.drained()
        assert move_requests(cluster) and "wrong rows" not in stop.end(1)["message"], stop.end(1)


def scenario_race_is_assumed_for_a_version_that_cannot_be_read():
    with cluster_of("N1", pods=2, changefeeds=1, tables=2 * 30, sim_args=REDO) as cluster:
        pod = Stop(cluster).pod
        set_version(cluster, "None", [cluster.ticdc_owner_pod()])
        cluster.apply("maintenance", podName=pod)
        message = cluster.wait_phase("maintenance", "Drained")["message"]
        assert not move_requests(cluster)
        assert "could not be read" in message and message.endswith("delete drain maintenance"), message


def scenario_race_is_avoided_and_named_by_the_controller():
    """The controller itself drains two pods without a sidecar, beside a disruption budget."""
    with rollout_of(changefeeds=1, tables=2 * 20, sim_args=REDO) as cluster:
        def advises_upgrade():
            status, message = condition(cluster.template()["status"], "Drainable")
            assert status == "True", message
            return RACY in message and "Upgrade TiCDC to v8.5.8" in message

        set_version(cluster, RACY)
        cluster.kube("POST", BUDGETS, {"metadata": {"name": "keeps-one"},
                                       "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "ticdc"}}}})
        cluster.release(rollout="Look")
        cluster.wait_reason("Looking")
        wait_for("the condition advises the upgrade", advises_upgrade, 10)
        cluster.release(rollout="AllPods")
        is_complete(cluster)
        assert not move_requests(cluster)
        wait_for("the advice has gone with the old pods", lambda: not advises_upgrade())


def scenario_race_leaves_an_undrainable_pod_without_a_hand_off():
    with cluster_of("N0", early_allowed=True, changefeeds=1, tables=60, sidecar_args=QUICK) as cluster:
        Stop(cluster).delete().undrained("Undrainable", "20 tables were not moved", "v8.5.6", "allAtOnce=true")
        assert not move_requests(cluster)


def scenario_race_leaves_a_pod_beside_an_old_build_without_a_hand_off():
    """TiCDC drains nothing while a capture lacks the drain protocol."""
    with cluster_of("N1", early_allowed=True, changefeeds=1, tables=60, grace=90) as cluster:
        stop, old = (Stop(cluster, pod) for pod in followers(cluster))
        cluster.fault("legacy_peer", capture=old.address)
        set_version(cluster, "v8.5.6", [old.pod])
        stop.delete().undrained("Undrainable", "20 tables were not moved", "v8.5.6", "allAtOnce=true", timeout=40)
        assert not move_requests(cluster)


def scenario_race_keeps_batches_off_until_their_size_is_set():
    """At TiCDC's pace, the pod needs 160 s."""
    with native_cluster(1000) as cluster:
        set_version(cluster, RACY)
        stop = plain_stop(cluster).delete(120)
        wait_for("the report names the value", lambda: stop.said(RACY, "maxBatchSize=100"), 45, 0.5)
        assert not move_requests(cluster)
        cluster.set_settings("max-batch-size: 100\n")
        assert first_move_requests(cluster, 1)[0]["waits"]
        stop.drained(90)


def scenario_race_is_accepted_by_each_value_only_for_its_own_moves():
    for sidecar_args, is_batch in ((ALL_AT_ONCE, False), (QUICK, True)):
        with native_cluster(100, *REDO, sidecar_args=sidecar_args) as cluster:
            set_version(cluster, RACY)
            cluster.apply("maintenance", podName=plain_stop(cluster).pod)
            assert {request["waits"] for request in first_move_requests(cluster, 10)} == {is_batch}
