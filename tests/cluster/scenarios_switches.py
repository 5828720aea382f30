"""The emergency switches of the manual, pasted during a rollout, in two orders and with Helm 3 and 4."""

import re

import guide
from machine import CACHE, ENVIRONMENT, LAST_RELEASE
from scenarios_on_call import injects
from scenarios_rollout import Rollout, ticdc
from scenarios_upgrade import delete_a_pod
from schedule import runs
from world import CHART, wait_for, wait_for_value

PAGE = guide.blocks(guide.PLAIN)
STOP_ROLLOUT, = PAGE["Stop the rollout"]
STOP_DRAINS, DELIVER = PAGE["Switch it off"]
STOP_INJECTION, = guide.blocks("operations.md")["Switch it off"]
MAKE_LAST, = PAGE["Make the switches last"]
SWITCH_ON, = PAGE["Switch everything on again"]
UPGRADE = 'helm upgrade --install ticdc-drain "$CHART" -n "$NS" --reset-then-reuse-values'


class OnCall(Rollout):
    """The page's reader, with Helm of this major version."""

    def __init__(self, name, helm, chart=CHART, **options):
        super().__init__(name, rollout=None, grace=600, **options)
        self.variables = {"CHART": str(chart), "FORMER_MODE": "AllPods", "FORMER_LIMIT": "null"}
        if helm == 3:
            self.variables["PATH"] = f"{CACHE}/helm-3/bin:{ENVIRONMENT['PATH']}"
        assert self.paste("helm version --short").startswith(f"v{helm}.")

    def paste(self, commands):
        return guide.run(commands, self.namespace, **self.variables)

    def start_rollout(self, values):
        """values: for --set. Further options of Helm may follow them."""
        self.paste(f"{UPGRADE} --set image.pullPolicy=Never,sidecarTemplate.rollout=AllPods,{values}")

    def setting_lines(self):
        lines = self.settings_file().splitlines()
        return [line for line in lines if line and not line.startswith("#")]

    def switches(self):
        limits = [line.split()[1] for line in self.setting_lines() if line.startswith("max-drain-seconds")]
        return self.template()["spec"]["rollout"], *limits

    def check(self):
        return self.paste('sh cmd/kubectl-ticdc_drain check -n "$NS" || true')


def stop_a_rollout(world, switches, values):
    """switches: each block, with the mode and the limit that hold after it."""
    untouched = ticdc(world.pods()[:-1])
    world.start_rollout(values)
    settings = [line for line in world.setting_lines() if "max-drain-seconds" not in line]
    wait_for("a drain has begun", lambda: "/rollout-" in world.kubectl("get", "drainrequests", "-o", "name"), 180)
    for block, *expected in switches:
        world.paste(block)
        assert list(world.switches()) == expected, (block, world.switches())
    assert world.setting_lines() == [*settings, "max-drain-seconds: 0"]
    stopped = world.switches()
    for block in MAKE_LAST, UPGRADE:
        world.paste(block)
        assert world.switches() == stopped, (block, world.switches())
    world.wait_ready()
    world.wait_settled()
    assert ticdc(world.pods()[:-1]) == untouched
    assert injects(world) == (stopped[0] == "NewPods")
    world.paste(DELIVER)
    assert "the drains are switched off" in world.check()


def switch_on(world):
    world.paste(SWITCH_ON)
    assert world.switches() == ("AllPods",)
    world.paste(DELIVER)
    world.wait_ready()
    world.wait_settled()
    assert len(world.sidecars()) == world.count
    delete_a_pod(world, "switched on again")


def recover_without_making_it_last(world):
    """The switch repairs a repeated key, and the command that `check` prints keeps the rollout stopped."""
    world.paste(STOP_ROLLOUT)
    world.paste(STOP_DRAINS.replace("echo 'max", "echo 'max-drain-seconds: 90' && echo 'max") + DELIVER)
    wait_for("check fails", lambda: "refuse their settings: ticdc-0 ticdc-1" in world.check(), 90)
    world.kubectl("delete", "events", "--field-selector=reason=WrongSettings")
    assert "refuse their settings" in world.check()
    world.paste(STOP_DRAINS + DELIVER)
    world.wait_reason("Complete", "maxDrainSeconds=0")
    world.paste(re.search("To switch them on: (.* on)\n", world.check())[1])
    assert world.switches() == ("NewPods", "90")
    world.paste(DELIVER)
    wait_for("check passes", lambda: "PASSED" in world.check(), 90)

    world.paste(SWITCH_ON + STOP_INJECTION + STOP_DRAINS + SWITCH_ON)
    assert world.switches() == ("AllPods",)
    world.paste(STOP_INJECTION + STOP_DRAINS)
    cure = wait_for_value(lambda: re.search("is Look.*To fix it: (.*)", world.check()), 90)[1]
    world.paste(cure)
    assert world.switches() == ("AllPods", "0")
    world.paste(SWITCH_ON)
    world.kubectl("delete", "sidecartemplate", "ticdc-drain")
    world.paste(STOP_ROLLOUT + MAKE_LAST)
    assert world.switches() == ("Look",)


def rollout_first(name, helm):
    with OnCall(name, helm, pods=2) as world:
        switches = (STOP_ROLLOUT, "NewPods", "90"), (STOP_DRAINS, "NewPods", "0")
        stop_a_rollout(world, switches, "image.tag=latest,maxDrainSeconds=90,podDisruptionBudget.enabled=true")
        world.wait_reason("OnlyNewPods", "maxDrainSeconds=0")
        switch_on(world)
        recover_without_making_it_last(world)
        return world.finish()


def rollout_last(name, helm):
    """The release has the chart and the image of the last version."""
    with OnCall(name, helm, LAST_RELEASE / "charts/ticdc-drain", pods=2) as world:
        switches = (STOP_DRAINS, "AllPods", "0"), (STOP_INJECTION, "Look", "0"), (STOP_ROLLOUT, "Look", "0")
        # The chart of 0.16.0 has a copy of a CRD, which Helm 4 would apply over the one that other scenarios use.
        stop_a_rollout(world, switches, "image.tag=last --skip-crds")
        switch_on(world)
        return world.finish()


@runs(on=("1.34",), seconds=240)
def scenario_switches_rollout_first_helm_3(name):
    return rollout_first(name, 3)


@runs(on=("1.34",), seconds=240)
def scenario_switches_rollout_first_helm_4(name):
    return rollout_first(name, 4)


@runs(on=("1.34",), seconds=180)
def scenario_switches_rollout_last_helm_3(name):
    return rollout_last(name, 3)


@runs(on=("1.34",), seconds=180)
def scenario_switches_rollout_last_helm_4(name):
    return rollout_last(name, 4)
