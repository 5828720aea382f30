"""The off switch, the settings and the sidecars' token, with Helm 3 and 4, across an upgrade and `helm uninstall`."""

import json
import pathlib
import re

import guide
import sidecar_token
from machine import CACHE, ENVIRONMENT, LAST_RELEASE
from scenarios_incident import paste
from scenarios_publish import REMOVAL
from scenarios_readme import CHECK, OFF, ON, REMOVE, STATUS, TASKS
from scenarios_rollout import Rollout, ticdc
from scenarios_stops import delete, expect_drained
from scenarios_upgrade import busiest_pod, delete_a_pod, delete_undrained
from schedule import runs
from world import CHART, CONTROLLER, ROOT, SIDECAR, wait_for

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
        return self.paste(f"{UPGRADE} --set image.pullPolicy=Never,image.tag={self.tag},{values} {options}")

    def roll_back(self, revision):
        self.paste(f'helm rollback ticdc-drain {revision} -n "$NS"')

    def uninstall(self):
        self.paste('helm uninstall ticdc-drain -n "$NS"')
        wait_for("the controller has gone", lambda: not self.items("pods", labelSelector=CONTROLLER))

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
    """The controller ends a token that the last release has created. The manual's block for scripts then creates
    another, which must not stay either."""
    with OnCall(name, helm, pods=2, deploy=False) as world:
        world.install_last_release()
        token = sidecar_token.read(world)
        world.upgrade_to_this_release()
        world.upgrade("sidecarTemplate.rollout=Remove")
        world.wait_ready()
        assert not world.sidecars()
        sidecar_token.expect_refusal(world, token)
        world.paste(guide.with_function(REMOVAL))
        assert not world.items("secrets")
        return world.finish()


def mounted_settings(world, pod):
    """Returns the settings file that the sidecar sees, after the kubelet has refreshed the pod's volumes."""
    world.kubectl("annotate", "pod", pod["metadata"]["name"], "refresh=now")
    path = pathlib.Path(f"/proc/{world.process(pod, SIDECAR)}/root/etc/ticdc-drain/settings.yaml")
    wait_for("the settings file is there", path.exists)
    return path.read_text()


def uninstall_while_off(world):
    """One pod is replaced meanwhile, so it loses its sidecar."""
    settings = world.settings_file()
    world.paste(OFF)
    world.uninstall()
    assert re.search("was uninstalled(?s:.*)Their drains are switched off", world.paste(STATUS, status=1))
    delete_undrained(world, "off, helm uninstall", world.pod("ticdc-2"))
    assert world.settings_file() == settings == mounted_settings(world, world.pod("ticdc-0"))


def uninstall_amid_a_removal(world):
    """The sidecars can still pause, and report. The release comes back with its switch, which holds the removal."""
    token = sidecar_token.read(world)
    assert "the drains stay switched off" in world.upgrade("sidecarTemplate.rollout=Remove")
    world.wait_reason("Paused")
    world.uninstall()
    assert "The drains are on" in world.paste(ON)

    world.fault("sink_hangs", changefeeds=["changefeed-000"], ago_ms=45000)
    pod = world.pod("ticdc-1")
    expect_drained(world, "Remove, helm uninstall, a hang", pod, delete(world, pod))
    pause, = world.report(pod)["pause"]["changefeeds"]
    assert pause["changefeed"] == "default/changefeed-000", pause
    world.fault("sink_hangs", enabled=False)
    wait_for("the pause has ended", lambda: world.report(pod)["pause"]["changefeeds"][0]["state"] == "Ended", 240)
    assert sidecar_token.works(world, token)
    return token


def uninstall_and_return(name, helm):
    """`helm uninstall` takes nothing from the sidecars that remain, and the manual's removal then leaves nothing."""
    with OnCall(name, helm, changefeeds=3, tables=18, deploy=False) as world:
        world.early_allowed = True
        world.upgrade("sidecarTemplate.rollout=AllPods,maxDrainSeconds=90")
        world.wait_injecting()
        world.deploy_bare()
        world.wait_for_sidecars()
        uninstall_while_off(world)
        token = uninstall_amid_a_removal(world)

        world.upgrade("sidecarTemplate.rollout=NewPods")
        world.paste(guide.with_function(REMOVAL))
        assert not world.sidecars() and not world.items("secrets")
        sidecar_token.expect_refusal(world, token)
        world.paste(TASKS["Clean up"][0])
        left = world.kubectl("get", "configmaps,serviceaccounts,roles,rolebindings,leases,drains", "-o", "name").split()
        assert left == ["configmap/kube-root-ca.crt", "serviceaccount/default"], left
        assert len(world.early_releases()) <= 1, world.early_releases()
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


@runs(on=("1.34",), seconds=200)
def scenario_uninstall_and_return_helm_3(name):
    return uninstall_and_return(name, 3)


@runs(on=("1.34",), seconds=200)
def scenario_uninstall_and_return_helm_4(name):
    return uninstall_and_return(name, 4)
