"""A sidecar that cannot use TiCDC or Kubernetes, or is switched off, says so and holds nothing up."""

import tempfile
import time

from machine import FOLDER
from scenarios_incident import PASSWORD, USER, Secured, make_authority, sign
from scenarios_plugin import plugin
from scenarios_rollout import is_ready, ticdc
from scenarios_stops import delete
from schedule import runs
from world import World, unix, wait_for

SMALL = {"pods": 2, "changefeeds": 3, "tables": 18, "grace": 600}
MAX_UNREADY_S = 30
MAX_HOLD_S = 60
# What the kubelet and the simulated TiCDC need on a busy machine, also without a sidecar.
AT_ONCE_S = 10


def unready_seconds(pod):
    """Returns the time from the start of the pod's last container until the pod was Ready."""
    status = pod["status"]
    ready = next(condition for condition in status["conditions"] if condition["type"] == "Ready")
    started = max(unix(container["state"]["running"]["startedAt"]) for container in status["containerStatuses"])
    return unix(ready["lastTransitionTime"]) - started


def replace_a_pod(world, trigger, max_hold_s, max_unready_s):
    """Returns the old pod's report."""
    pod = world.pod("ticdc-1")
    began = delete(world, pod)
    held_s = world.wait_stopped(pod, max_hold_s + 30)["t"] / 1000 - began
    report = world.row(trigger, pod, began)
    world.wait_settled()
    unready_s = unready_seconds(world.pod("ticdc-1"))
    print(f"     {trigger}: held for {held_s:.0f} s, and its replacement was unready for {unready_s:.0f} s", flush=True)
    assert held_s <= max_hold_s and unready_s <= max_unready_s, (held_s, unready_s)
    assert len(world.sidecars()) == world.count
    return report


def expect_fault(world, words):
    """The pods are Ready, and all else shows the fault. words: of a Warning."""
    def warnings():
        return [event["message"] for event in world.items("events", fieldSelector="type=Warning")
                if event.get("reportingComponent") == "ticdc-drain"]

    world.wait_settled()
    for pod in world.pods():
        assert unready_seconds(pod) <= MAX_UNREADY_S, pod["status"]
        assert "\nticdc_drain_ready 0\n" in world.metrics(pod["metadata"]["name"])
    wait_for(f"a Warning says: {words}", lambda: any(words in message for message in warnings()))
    world.wait_reason("Refused")
    assert "FAILED" in plugin(world, "check", check=False)


def remove(world):
    began = time.monotonic()
    assert "finish the removal" in plugin(world, "rollout", "--remove")
    print(f"     {world.namespace}: removed in {time.monotonic() - began:.0f} s", flush=True)
    assert not world.sidecars() and all(map(is_ready, world.pods()))


def live_with_a_fault(world, words):
    """The pods are created with the fault."""
    world.early_allowed = True
    world.apply(world.bare_statefulset(world.count))
    expect_fault(world, words)
    replace_a_pod(world, world.namespace, MAX_HOLD_S, MAX_UNREADY_S)
    remove(world)
    return world.finish()


@runs(seconds=360)
def scenario_out_of_the_way_without_the_password(name):
    """The rollout replaces no pod, and TiCDC's own rolling update ends. After `off`, the sidecar costs no time."""
    with World(name, install_with=None, start=False, **SMALL) as world:
        world.early_allowed = True
        world.fault("auth_401", user=USER, password=PASSWORD)
        world.deploy_bare()
        before = ticdc(world.pods())
        world.install_release("AllPods")
        world.wait_reason("Refused", "basicAuth")
        assert ticdc(world.pods()) == before

        world.kubectl("rollout", "restart", "statefulset/ticdc")
        world.kubectl("rollout", "status", "statefulset/ticdc", "--timeout=110s")
        expect_fault(world, "basicAuth")
        replace_a_pod(world, "no password", MAX_HOLD_S, MAX_UNREADY_S)

        plugin(world, "off")
        report = replace_a_pod(world, "no password, off", AT_ONCE_S, AT_ONCE_S)
        assert (report["phase"], report["reason"]) == ("Undrained", "SwitchedOff"), report
        plugin(world, "on")
        remove(world)
        return world.finish()


@runs(seconds=300)
def scenario_out_of_the_way_with_a_wrong_port(name):
    with World(name, values={"ticdc.port": 8301}, start=False, **SMALL) as world:
        world.wait_injecting()
        return live_with_a_fault(world, ":8301")


@runs(seconds=300)
def scenario_out_of_the_way_with_a_wrong_certificate(name):
    """The sidecars' certificate comes from another authority than TiCDC's."""
    with Secured(name, values={"ticdc.tls.secretName": "other"}, **SMALL) as world:
        world.create_secrets()
        with tempfile.TemporaryDirectory(dir=FOLDER) as folder:
            files = make_authority(folder), *sign(folder, "tls", [f"*.{world.peers}"])
            world.kubectl("create", "secret", "generic", "other", *(f"--from-file={file}" for file in files))
        world.wait_injecting()
        return live_with_a_fault(world, "certificate")


@runs(seconds=200)
def scenario_out_of_the_way_without_the_token(name):
    """Such a sidecar cannot record an Event, so the Warning is the controller's."""
    with World(name, start=False, **SMALL) as world:
        world.wait_injecting()
        world.kubectl("delete", "secret", "ticdc-drain-token")
        return live_with_a_fault(world, "token")
