"""Before v8.5.8, a move by the sidecar can race with TiCDC's own. After v8.5.8, a drain can skip a CREATE TABLE.
So those versions are not drained at all."""

from claims import Stop, cluster_of, followers
from harness import wait_for
from rollout import condition
from scenarios_rollout import is_complete, rollout_of
from scenarios_single_moves import move_requests, plain_stop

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
            stop.undrained("Undrainable", "cannot be drained", "docs/evaluate.md#versions")
            assert not move_requests(cluster) and not drain_requests(cluster), f"{pod} has moved work"
            cluster.wait_replaced(pod, stop.uid)
            # As in a rolling update. A stop amid the lag that the last undrained stop has left may be marked.
            wait_for("the replacement is ready", lambda pod=pod: cluster.is_ready(pod), interval=0.2)
        stop = Stop(cluster, max(cluster.pods, key=lambda pod: cluster.truth_of(pod)["dispatchers"])).delete()
        stop.drained()
        assert move_requests(cluster) and "wrong rows" not in stop.end()["message"], stop.end()


def scenario_version_of_a_peer_decides_whether_a_pod_is_drained():
    for version, phase in (("None", "Undrained"), ("v8.5.9", "Undrained"), ("v8.5.8-20261117-05b904f", "Drained")):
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
        assert RACY in drainable()[1] and "#versions" in drainable()[1], drainable()
        set_version(cluster, "v8.5.8")
        cluster.release(rollout="AllPods")
        is_complete(cluster)
        wait_for("the condition is true", lambda: drainable()[0] == "True")
        assert "#versions" not in drainable()[1], drainable()


def scenario_race_leaves_a_pod_beside_an_old_build_without_a_hand_off():
    """TiCDC drains nothing while a capture lacks the drain protocol."""
    with cluster_of("N1", early_allowed=True, changefeeds=1, tables=60) as cluster:
        stop, old = (Stop(cluster, pod) for pod in followers(cluster))
        cluster.fault("legacy_peer", capture=old.address)
        set_version(cluster, "v8.5.6", [old.pod])
        stop.delete().undrained("Undrainable", "20 tables were not moved", "the cluster has a version")
        assert not move_requests(cluster)


def scenario_later_version_hands_its_tables_off_without_a_drain():
    """A maintainer that moves can skip a CREATE TABLE there, but the moves of tables are safe."""
    with cluster_of("N1", changefeeds=1, tables=60) as cluster:
        set_version(cluster, "v8.5.9")
        cluster.configure("tables_unbalanced")  # the balancer could return a table just before the stop
        stop = plain_stop(cluster).delete()
        assert stop.end()["phase"] == "HandedOff", stop.end()
        assert wait_for("the judge has its stop", stop.stop)["truth"]["dispatchers"] == 0, stop.stop()
        assert not drain_requests(cluster)


def scenario_race_is_not_drained_whatever_the_values_are():
    with cluster_of("N1", changefeeds=1, tables=60, sidecar_args=("--max-batch-size", "20")) as cluster:
        set_version(cluster, RACY)
        cluster.apply("maintenance", podName=plain_stop(cluster).pod)
        cluster.wait_phase("maintenance", "Undrained")
        assert not move_requests(cluster) and not drain_requests(cluster)
