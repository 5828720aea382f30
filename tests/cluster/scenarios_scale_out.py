"""A scale-out after a scale-in, beside the backlog that the new pods are meant to work off."""

import json
import time

from scenarios_stops import scale
from schedule import runs
from world import World, wait_for

CHANGEFEEDS = [f"changefeed-{index:03d}" for index in range(3)]
# A pod that is created within a minute after its namesake's drain counts as a replacement.
GAP_S = 65


class OrderedWorld(World):
    def bare_statefulset(self, replicas):
        statefulset = super().bare_statefulset(replicas)
        statefulset["spec"]["podManagementPolicy"] = "OrderedReady"
        return statefulset


def replicate_at_half_speed(world, enabled=True):
    fault = {"name": "connection_hangs", "enabled": enabled, "changefeeds": CHANGEFEEDS, "rate": 0.5}
    world.sim("POST", "/sim/fault", fault)


def replace_by_pending_pod(world, ordinal):
    """Begins a rolling update that ends at this ordinal, and whose new pod has a scheduling gate."""
    replaced = world.pod(f"ticdc-{ordinal}")
    spec = {"updateStrategy": {"rollingUpdate": {"partition": ordinal}},
            "template": {"spec": {"schedulingGates": [{"name": "example.com/pending"}]}}}
    world.kubectl("patch", "statefulset", "ticdc", "-p", json.dumps({"spec": spec}))
    world.wait_stopped(replaced)


def waiting_pods(world):
    return {event["involvedObject"]["name"] for event in world.items("events", fieldSelector="reason=CatchingUp")}


@runs(on=("1.34",), seconds=240)
def scenario_scale_out_beside_a_backlog(name):
    """The StatefulSet creates its third pod only when the second is Ready. A late replacement still waits."""
    values = {"pauseLaggingSeconds": 0}  # a replacement does not wait for a paused changefeed
    with OrderedWorld(name, changefeeds=len(CHANGEFEEDS), tables=36, values=values) as world:
        removed = [world.pod("ticdc-2"), world.pod("ticdc-1")]
        scale(world, 1)
        for pod in removed:
            world.wait_stopped(pod)

        replicate_at_half_speed(world)
        time.sleep(GAP_S)  # the gap is the subject
        scale(world, 3)
        wait_for("the added pods are Ready", world.ready, 120)
        assert not waiting_pods(world), waiting_pods(world)

        replicate_at_half_speed(world, enabled=False)
        world.wait_settled()
        replace_by_pending_pod(world, 2)
        replicate_at_half_speed(world)
        time.sleep(GAP_S)  # the time spent Pending is the subject
        world.kubectl("patch", "pod", "ticdc-2", "--type=merge", "-p", '{"spec": {"schedulingGates": null}}')
        wait_for("the replacement waits", lambda: "ticdc-2" in waiting_pods(world), 90)
        replicate_at_half_speed(world, enabled=False)
        world.wait_settled()
        return world.finish()
