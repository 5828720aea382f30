"""Where the plugin's rollout cannot go on, it ends with advice. These scenarios follow that advice."""

import re
import time

from scenarios_incident import paste
from scenarios_plugin import expect_replaced
from scenarios_rollout import budget, ticdc
from scenarios_stops import expect_drained
from schedule import runs
from world import CONTROLLER, World, wait_for


def commands_in(said, words):
    """The printed kubectl commands with these words. Each ends its line."""
    return re.findall(rf"(?m)kubectl [^:\n]*{words}.*$", said)


def break_the_controller(world):
    """Its image is gone from the registry, and its pod was moved."""
    world.stop_controller()
    world.kubectl("set", "image", "deployment/ticdc-drain-preflight", "ticdc-drain=registry.local/missing:1")
    world.kubectl("scale", "deployment/ticdc-drain-preflight", "--replicas=1")
    wait_for("the controller does not start",
             lambda: "ErrImageNeverPull" in str(world.items("pods", labelSelector=CONTROLLER)), 60)


@runs(seconds=220)
def scenario_advice_for_a_removal_beside_a_broken_controller(name):
    """Each pod is drained by its own sidecar, and nothing of the release is left."""
    with World(name, pods=2) as world:
        world.wait_reason("Complete")
        break_the_controller(world)
        pods = world.pods()
        said = paste(world, 'kubectl ticdc-drain rollout --remove -n "$NS"', status=1)
        assert ticdc(world.pods()) == ticdc(pods)

        for pod, deletion in zip(pods, commands_in(said, "delete pod"), strict=True):
            began = time.time()
            paste(world, deletion)
            expect_drained(world, "removal without the controller", pod, began)
            world.wait_settled()
        assert not world.sidecars()

        finish, = commands_in(said, "rollout --remove")
        steps = re.findall(r"(?m)^ *\d\. [^:]*: (.*)", paste(world, finish))
        assert len(steps) == 2, steps
        paste(world, "\n".join(steps))
        left = world.kubectl("get", "sidecartemplates,deployments,configmaps,serviceaccounts,roles,secrets", "-oname")
        assert "ticdc-drain" not in left, left
        return world.finish()


@runs(seconds=150)
def scenario_advice_for_a_forced_rollout_beside_a_budget(name):
    """--force touches no pod. The printed command opens the budget, and after the edit the rollout goes on."""
    with World(name, pods=2, rollout="Look", start=False) as world:
        world.deploy_bare()
        budget(world, 0)
        pods = world.pods()
        world.upgrade_release("--set=sidecarTemplate.rollout=AllPods")
        rollout = 'kubectl ticdc-drain rollout --force -n "$NS"'
        said = paste(world, rollout, status=1)
        assert "--force bypasses neither" in said and ticdc(world.pods()) == ticdc(pods), said

        began = time.time()
        paste(world, commands_in(said, "edit poddisruptionbudgets")[-1],
              KUBE_EDITOR="sed -i s/maxUnavailable:.0/maxUnavailable:\\ 1/")
        paste(world, rollout)
        expect_replaced(world, "the rollout after the advice", pods, began)
        assert len(world.sidecars()) == world.count
        return world.finish()
