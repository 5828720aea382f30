"""The release's PodDisruptionBudget, with the real disruption controller."""

import time

import workers
from pod_maker import PodMaker
from scenarios_nodes import Placed, only_on
from scenarios_plugin import plugin
from scenarios_requests import apply, wait_phase
from scenarios_restarts import Installed
from scenarios_rollout import Rollout
from scenarios_stops import evict, expect_drained
from schedule import LAST, runs
from world import kubectl, wait_for

WITH_BUDGET = {"podDisruptionBudget.enabled": "true"}


def scenario_budget_with_operator_v2(name):
    """Neither maxUnavailable nor a percentage works with such pods. The values that the status names do."""
    with Rollout(name, None, deploy=False, pods=2) as world:
        maker = PodMaker(world, ["cdc-a", "cdc-b"], world.bare_pod())
        try:
            wait_for("all pods ready", world.ready, 120)
            world.set_values(rollout="Look", podDisruptionBudget_enabled="true")
            status = world.wait_reason("Refused", "only a whole number in minAvailable works", timeout=150)
            cure, = (condition["set"] for condition in status["conditions"] if condition["type"] == "EvictionAllowed")
            world.set_values(**dict(value.split("=") for value in cure.split(",")))
            world.wait_reason("Looking")

            world.set_values(podDisruptionBudget_minAvailable="50%")
            wait_for("a percentage allows no eviction", lambda: allowed_disruptions(world) == "0", 30)
        finally:
            maker.close()
        return world.finish()


def allowed_disruptions(world):
    return world.kubectl("get", "pdb", "ticdc-drain", "-o", "jsonpath={.status.disruptionsAllowed}")


@runs(on=("1.34",), when=LAST, seconds=130)
def scenario_budget_and_node_drain_beside_a_kept_pod(name):
    """The budget counts the kept pod as healthy. So it lets the other pod go, and then refuses to let the kept one go.
    The drained node stays away, so only the kept pod's replacement can take the work."""
    nodes = [worker.name for worker in workers.join()]
    with Placed(name, "NewPods", nodes, grace=600, pod_spec=only_on(nodes), values=WITH_BUDGET) as world:
        kept, working = world.pods()
        apply(world, "keep", podName="ticdc-0", restartAfterSeconds=3600)
        wait_phase(world, "keep", "Drained")
        assert plugin(world, "status").count("kept empty") == 1
        began = time.time()
        try:
            kubectl("drain", nodes[1], "--timeout=200s", timeout=210)
            expect_drained(world, "kept, and deleted past the budget", kept, began)
            expect_drained(world, "kubectl drain beside a kept pod", working, began)
            wait_for("TiCDC replicates while the node is away", world.replicates, 10)
        finally:
            kubectl("uncordon", nodes[1])
        bypass, = world.items("events", fieldSelector="reason=BudgetBypassed")
        assert "ticdc-0" in bypass["message"], bypass
        world.wait_settled()
        return world.finish()


def other_pod(world, container_name, *command):
    """The spec of a pod that runs no TiCDC."""
    spec = world.bare_pod()
    spec["containers"][0].update(name=container_name, command=command, args=[])
    return spec


@runs(seconds=20)
def scenario_controller_deletes_only_ticdc_pods(name):
    with Rollout(name, pods=1) as world:
        controller = f"--as=system:serviceaccount:{name}:ticdc-drain.ticdc-drain-rollout"
        world.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "tikv-0"},
                     "spec": other_pod(world, "tikv", "sleep", "600")})
        try:
            world.kubectl("delete", "pod", "tikv-0", controller)
            raise AssertionError("the controller has deleted a pod that is not TiCDC's")
        except RuntimeError as error:
            assert "the ticdc-drain controller may delete only" in str(error), error
        assert "deleted" in world.kubectl("delete", "pod", "ticdc-0", "--dry-run=server", controller)
        return world.finish()


def is_eviction_refused(world):
    return any(condition["type"] == "EvictionAllowed" and condition["status"] == "False"
               for condition in world.status()["conditions"])


def scenario_budget_beside_a_job(name):
    """A finished Job's pod with TiCDC's labels blocks no eviction. During the drain, `check` blames no budget."""
    with Installed(name, pods=2, grace=600, values=WITH_BUDGET) as world:
        template = {"metadata": {"labels": world.labels},
                    "spec": {**other_pod(world, "cli", "true"), "restartPolicy": "Never"}}
        world.apply({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "create-changefeed"},
                     "spec": {"template": template}})
        world.kubectl("wait", "job/create-changefeed", "--for=condition=Complete", "--timeout=90s")
        pod, began = world.pod("ticdc-1"), time.time()
        world.freeze_drains()
        assert evict(world, pod), world.kubectl("describe", "pdb")
        wait_for("the budget refuses a second eviction", lambda: is_eviction_refused(world), 90)
        said = plugin(world, "check", check=False)
        assert "NOTE   a PodDisruptionBudget" in said and "maxUnavailable" not in said, said
        world.freeze_drains(False)
        expect_drained(world, "eviction beside a Job's pod", pod, began)
        return world.finish()
