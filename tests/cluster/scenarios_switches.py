"""The off switch and the end of the sidecars' token, with Helm 3 and 4, and across the upgrade from 0.17.0."""

import json

import guide
import sidecar_token
from machine import CACHE, ENVIRONMENT, LAST_RELEASE
from scenarios_incident import paste
from scenarios_publish import REMOVAL
from scenarios_readme import CHECK, OFF, ON, REMOVE
from scenarios_rollout import Rollout, ticdc
from scenarios_upgrade import busiest_pod, delete_a_pod, delete_undrained
from schedule import runs
from world import CHART, ROOT, wait_for

UPGRADE = 'helm upgrade --install ticdc-drain "$CHART" -n "$NS" --reset-then-reuse-values'


class OnCall(Rollout):
    """A user with Helm of this major version, and with the chart and the plugin of this checkout."""

    def __init__(self, name, helm, **options):
        super().__init__(name, rollout=None, grace=600, **options)
        self.use(CHART, "latest")
        self.path = f"{ROOT}/cmd:{ENVIRONMENT['PATH']}"
        if helm == 3:
            self.path = f"{CACHE}/helm-3/bin:{self.path}"
        assert self.paste("helm version --short").startswith(f"v{helm}.")

    def use(self, chart, tag):
        self.chart, self.tag = chart, tag

    def paste(self, commands, status=0):
        return paste(self, commands, status=status, PATH=self.path, CHART=str(self.chart), VERSION=guide.VERSION)

    def upgrade(self, values, options=""):
        self.paste(f"{UPGRADE} --set image.pullPolicy=Never,image.tag={self.tag},{values} {options}")

    def roll_back(self, revision):
        self.paste(f'helm rollback ticdc-drain {revision} -n "$NS"')

    def helm_values(self):
        return json.loads(self.paste('helm get values ticdc-drain -n "$NS" -o json'))

    def wait_for_sidecars(self):
        """Waits until all pods run the image in use."""
        self.wait_ready()
        self.wait_settled()
        assert self.sidecars() == [self.tag] * self.count, self.sidecars()

    def install_last_release(self):
        self.use(LAST_RELEASE / "charts/ticdc-drain", "last")
        self.upgrade("sidecarTemplate.rollout=AllPods,maxDrainSeconds=90")
        self.wait_injecting()
        self.deploy_bare()
        self.wait_for_sidecars()

    def upgrade_to_this_release(self):
        self.use(CHART, "latest")
        self.upgrade("logLevel=info")
        self.wait_for_sidecars()


def stop_a_rollout(world):
    """Only the pod whose drain has begun is replaced, and no Helm value changes."""
    world.upgrade("sidecarTemplate.rollout=AllPods,maxDrainSeconds=90")
    values, settings = world.helm_values(), world.settings_file()
    wait_for("a drain has begun", lambda: "/rollout-" in world.kubectl("get", "drains", "-o", "name"), 180)
    world.paste(OFF)
    world.wait_reason("Paused", timeout=180)
    world.wait_settled()
    assert len(world.sidecars()) == 1
    assert (world.helm_values(), world.settings_file()) == (values, settings)


def keep_the_switch(name, helm):
    """Neither an upgrade nor a rollback changes the switch, or conflicts with it."""
    with OnCall(name, helm, pods=2, changefeeds=3, tables=12, move_ms=3000) as world:
        untouched = ticdc(world.pods()[:1])
        stop_a_rollout(world)
        for change in (lambda: world.upgrade("logLevel=debug,maxDrainSeconds=120"), lambda: world.roll_back(1),
                       lambda: world.paste(UPGRADE)):
            change()
            assert world.is_switched_off()
        assert "switched off since" in world.paste(CHECK, status=1)
        world.wait_reason("Paused")
        assert ticdc(world.pods()[:1]) == untouched

        world.paste(ON)
        world.wait_for_sidecars()
        world.roll_back(2)  # that revision was made while the drains were off
        assert not world.is_switched_off() and "max-drain-seconds: 120" in world.settings_file()
        delete_a_pod(world, "switched on again")
        return world.finish()


def switch_across_the_upgrade(name, helm):
    """`off` before the upgrade holds after it, and after the way back. The removal ends the token."""
    with OnCall(name, helm, pods=2, deploy=False) as world:
        world.early_allowed = True
        world.install_last_release()
        token = sidecar_token.read(world)
        world.paste(OFF)
        delete_undrained(world, "off before the upgrade", busiest_pod(world))

        world.upgrade_to_this_release()
        assert world.helm_values()["maxDrainSeconds"] == 90 and world.template()["spec"]["rollout"] == "AllPods"
        delete_undrained(world, "off after the upgrade", busiest_pod(world))

        world.use(LAST_RELEASE / "charts/ticdc-drain", "last")
        world.roll_back(1)
        world.wait_for_sidecars()
        assert world.is_switched_off() and "The drains are switched off" in world.paste(OFF)

        world.upgrade_to_this_release()
        assert world.is_switched_off()
        world.paste(ON)
        delete_a_pod(world, "switched on again")
        assert sidecar_token.works(world, token)
        world.paste(REMOVE)
        sidecar_token.expect_refusal(world, token)
        assert len(world.early_releases()) == 2, world.early_releases()
        return world.finish()


def remove_by_helm(name, helm):
    """The manual's block for scripts ends a token that the last release has created."""
    with OnCall(name, helm, pods=2, deploy=False) as world:
        world.install_last_release()
        token = sidecar_token.read(world)
        world.upgrade_to_this_release()
        world.paste(guide.with_function(REMOVAL))
        sidecar_token.expect_refusal(world, token)
        assert not world.sidecars() and not world.items("secrets")
        return world.finish()


@runs(on=("1.34",), seconds=150)
def scenario_switch_helm_3(name):
    return keep_the_switch(name, 3)


@runs(on=("1.34",), seconds=150)
def scenario_switch_helm_4(name):
    return keep_the_switch(name, 4)


@runs(on=("1.34",), seconds=300)
def scenario_switch_across_the_upgrade_helm_3(name):
    return switch_across_the_upgrade(name, 3)


@runs(on=("1.34",), seconds=300)
def scenario_switch_across_the_upgrade_helm_4(name):
    return switch_across_the_upgrade(name, 4)


@runs(on=("1.34",), seconds=120)
def scenario_token_after_a_removal_helm_3(name):
    return remove_by_helm(name, 3)


@runs(on=("1.34",), seconds=120)
def scenario_token_after_a_removal_helm_4(name):
    return remove_by_helm(name, 4)
