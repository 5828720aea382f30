"""A cluster that was stopped for the night starts its TiCDC pods before the webhook and the controller."""

from scenarios_plugin import plugin
from scenarios_rollout import Rollout
from schedule import OWN_CLUSTER, runs
from world import CONTROLLER, SYSTEM, SYSTEM_NAMESPACE, install_system, kubectl, wait_for


def our_warnings(world):
    """(reason, object) of each Warning that is not from Kubernetes itself."""
    return {(event["reason"], event["involvedObject"]["name"])
            for event in world.items("events", fieldSelector="type=Warning")
            if event.get("reportingComponent") == "ticdc-drain"}


def lost_by_the_metric(world):
    pod, = world.items("pods", labelSelector=CONTROLLER)
    path = f"/api/v1/namespaces/{world.namespace}/pods/{pod['metadata']['name']}:8320/proxy/metrics"
    metrics = kubectl("get", "--raw", path)
    return {line.split('"')[1] for line in metrics.splitlines() if line.startswith("ticdc_drain_sidecar_lost{")}


def start_ticdc_first(world):
    kubectl("scale", "deployment", "-n", SYSTEM_NAMESPACE, SYSTEM, "--replicas=0")
    world.stop_controller()
    wait_for("no webhook is there", lambda: world.would_be() == ["ticdc"], 60)
    world.early_allowed = True
    pods = world.pods()
    # kubectl 1.34 can miss a quick replacement, and then waits for the new pod of that name.
    world.kubectl("delete", "pods", *(pod["metadata"]["name"] for pod in pods), "--grace-period=1", "--wait=false")
    for pod in pods:
        world.wait_stopped(pod)
    world.wait_settled()
    kubectl("scale", "deployment", "-n", SYSTEM_NAMESPACE, SYSTEM, "--replicas=2")
    wait_for("the webhook is back", lambda: "ticdc-drain" in world.would_be(), 60)
    world.kubectl("scale", "deployment/ticdc-drain-preflight", "--replicas=1")
    world.kubectl("rollout", "status", "deployment/ticdc-drain-preflight")


@runs(on=("1.34",), when=OWN_CLUSTER, seconds=300)
def scenario_cold_start(name):
    """With the release's disruption budget. The installation and a rolling restart raise no Warning."""
    install_system()
    with Rollout(name, "AllPods", pods=2, values={"podDisruptionBudget.enabled": "true"}) as world:
        world.wait_reason("Complete", timeout=200)
        world.set_values(rollout="NewPods")
        world.kubectl("rollout", "restart", "statefulset/ticdc")
        world.kubectl("rollout", "status", "statefulset/ticdc")
        world.wait_reason("Complete")
        assert not our_warnings(world), our_warnings(world)
        assert not lost_by_the_metric(world) and not world.early_releases()

        start_ticdc_first(world)
        pods = {pod["metadata"]["name"] for pod in world.pods()}
        assert not world.sidecars()
        wait_for("a Warning names each pod", lambda: {("NoSidecar", pod) for pod in pods} <= our_warnings(world), 60)
        world.wait_reason("OnlyNewPods")
        assert lost_by_the_metric(world) == pods
        said = plugin(world, "check", check=False)
        assert "ticdc-0 ticdc-1" in said and "sidecarTemplate.rollout=AllPods" in said and "FAILED" in said, said

        world.set_values(rollout="AllPods")
        world.wait_reason("Complete", timeout=200)
        assert len(world.sidecars()) == world.count and not lost_by_the_metric(world)
        assert "PASSED" in plugin(world, "check")
        return world.finish()
