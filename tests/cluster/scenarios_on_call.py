"""The commands of the page for the person on call, and of the tasks that it links to."""

import re

import guide
from scenarios_plugin import plugin
from scenarios_requests import apply, wait_phase
from scenarios_rollout import Rollout, ticdc
from scenarios_stops import delete, expect_drained
from schedule import runs
from world import CONTROLLER, SIDECAR, World, alarms, wait_for, wait_for_value

STOP_INJECTION = guide.block_with("docs/operations.md", '"rollout":"Look"')


def run(world, page, heading, index=0, **variables):
    return guide.run(guide.blocks(page)[heading][index], world.namespace, **variables)


def stop_a_running_rollout(world):
    start, = guide.blocks()["The rollout"]
    guide.run(start.partition("&&")[0], world.namespace, VALUES=guide.rollout_values(world.namespace))
    wait_for("a drain has begun", lambda: world.status().get("reason") in ("Draining", "Replacing") or world.sidecars(),
             120)
    plugin(world, "off")
    world.wait_reason("Paused", timeout=180)
    change_a_value = guide.blocks("tasks.md")["Change a value"][1]
    guide.run(change_a_value.replace("logLevel=debug", "sidecarTemplate.rollout=NewPods"), world.namespace)
    plugin(world, "on")
    world.wait_reason("OnlyNewPods")
    assert len(world.sidecars()) < world.count
    world.wait_settled()


def injects(world):
    """Tries a real pod that is never scheduled, because in the mode Look a dry run still gets the sidecar."""
    world.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "trial", "labels": world.labels},
                 "spec": {**world.bare_pod(), "schedulerName": "none"}})
    containers = [container["name"] for container in world.pod("trial")["spec"]["containers"]]
    world.kubectl("delete", "pod", "trial")
    return "ticdc-drain" in containers


def stop_and_restore_the_injection(world):
    def cure():
        said = guide.run('sh cmd/kubectl-ticdc_drain check -n "$NS" || true', world.namespace)
        return re.search("is Look.*To fix it: (.*)", said)

    guide.run(STOP_INJECTION, world.namespace)
    wait_for("a new pod gets no sidecar", lambda: not injects(world))
    guide.run(wait_for_value(cure, 60)[1], world.namespace)
    run(world, "tasks.md", "Change a value", 1)
    wait_for("a new pod gets the sidecar again", lambda: injects(world))


def drain_by_hand(world):
    request, _, pipeline = guide.blocks("tasks.md")["Drain by hand"]
    for commands in request, pipeline:
        pod = world.pod("ticdc-1")
        guide.run(commands, world.namespace, POD="ticdc-1")
        world.wait_stopped(pod, 120)
        world.wait_settled()


def let_a_drained_pod_stop(world):
    pod = world.pod("ticdc-2")
    apply(world, "empty", podName="ticdc-2")
    wait_phase(world, "empty", "Drained")
    assert "ProvenEmpty" in run(world, "operations.md", "A pod does not stop")
    run(world, "operations.md", "A pod does not stop", index=1, POD="ticdc-2")
    world.wait_stopped(pod)
    world.wait_settled()


def renew_the_token(world):
    former = world.get("secrets", "ticdc-drain-token")["metadata"]["uid"]
    run(world, "tasks.md", "Renew the sidecars' token")
    assert world.get("secrets", "ticdc-drain-token")["metadata"]["uid"] != former
    wait_for("the Secret has a token", lambda: "token" in world.get("secrets", "ticdc-drain-token").get("data", {}))


def hook_runs(world, pod):
    try:
        return world.process(pod, "8321/stop")
    except ValueError:
        return False


@runs(seconds=120)
def scenario_on_call_guide(name):
    """Each command has its effect, and no pod stops with work."""
    with Rollout(name, rollout=None) as world:
        stop_a_running_rollout(world)
        assert "ticdc-drain-preflight" in run(world, "operations.md", "STATE is empty or NoStatus")
        stop_and_restore_the_injection(world)
        drain_by_hand(world)
        let_a_drained_pod_stop(world)
        renew_the_token(world)
        return world.finish()


@alarms.expect_risk()  # The pod stops amid moves that never end.
def scenario_on_call_ends_the_hook(name):
    """The pod stops long before its grace period ends, although its drain would take longer still."""
    with World(name, pods=2, grace=600) as world:
        world.freeze_drains()
        world.early_allowed = True
        pod = world.pod("ticdc-1")
        delete(world, pod)
        wait_for("the hook waits", lambda: hook_runs(world, pod), 60)
        end_the_hook = guide.blocks(guide.PLAIN)["End the hook"][0]
        # kubectl fails if the container ends before the command has returned.
        guide.run(f"{end_the_hook.strip()} || true", name, POD="ticdc-1")
        world.wait_stopped(pod, 60)
        return world.finish()


def change_settings(world, commands):
    """Waits until the sidecars and the controller have started a daemon with the new settings. No pod restarts."""
    def has_new_daemon(pod, former):
        return world.process(pod, SIDECAR) > former

    before = world.pods()
    daemons = [(pod, world.process(pod, SIDECAR)) for pod in before + world.items("pods", labelSelector=CONTROLLER)]
    guide.run(commands, world.namespace)
    wait_for("the settings have arrived", lambda: all(has_new_daemon(*daemon) for daemon in daemons), 180)
    world.wait_settled()
    assert ticdc(world.pods()) == ticdc(before)


def exports_an_undrained_stop(world):
    """True if a sidecar has the series for which TicdcStoppedUndrained fires."""
    return 'ticdc_drain_last_stop_timestamp_seconds{phase="Undrained",reason="SwitchedOff"}' in world.metrics("ticdc-0")


@runs(seconds=120)
def scenario_on_call_switches_the_drains_off(name):
    with Rollout(name, rollout=None, pods=2, grace=600) as world:
        run(world, "install.md", "The rollout", VALUES=guide.rollout_values(name))
        plugin(world, "off")
        pod = world.pod("ticdc-1")  # the rollout has drained ticdc-0 onto it
        began = delete(world, pod)
        stop = world.wait_stopped(pod, 15)
        report = world.row("switched off", pod, began)
        assert "switched off" in report["message"], report
        wait_for("the alert has its series", lambda: exports_an_undrained_stop(world), 30)
        world.wait_settled()

        plugin(world, "on")
        pod = world.pod("ticdc-0")
        expect_drained(world, "switched on", pod, delete(world, pod))
        assert world.early_releases() == [stop], world.early_releases()
        return world.rows
