"""TiCDC drains one pod at a time. While the rollout has that slot, a pod without a sidecar cannot drain itself."""

from harness import LONG_GRACE_S, wait_for
from scenarios_ready import events_of
from scenarios_rollout import own_drains, rollout_of


def scenario_pod_without_a_sidecar_stops_during_the_rollouts_drain():
    with rollout_of(pods=3, own_hook=["sleep", "infinity"]) as cluster:
        uids = cluster.uids()
        cluster.fault("freeze")
        cluster.release(rollout="AllPods")
        request = wait_for("the rollout asks for a drain", lambda: own_drains(cluster))[0]
        # TiCDC's coordinator first hands over its role, and the slot is free in that time.
        cluster.wait_phase(request["metadata"]["name"], "Draining")
        drained = request["spec"]["podName"]
        deleted = next(pod for pod in cluster.pods if pod != drained)
        cluster.delete_pod(deleted, LONG_GRACE_S)
        messages = wait_for("an Event says so", lambda: events_of(cluster, uids[deleted], "DrainSlotTaken"))
        assert len(messages) == 1 and f"busy with {drained}" in messages[0], messages
        assert not events_of(cluster, uids[drained], "DrainSlotTaken")
