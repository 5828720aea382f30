"""No automatic pause outlasts the sidecars, and none undoes a user's pause."""

import contextlib
import json
import threading
import urllib.request

from scenarios_plugin import plugin
from scenarios_rollout import is_ready
from scenarios_sidecar_alone import STEPS, Alone, example, without_sidecar
from scenarios_stops import delete, expect_drained
from schedule import runs
from world import ROOT, SIM_IMAGE, World, wait_for

LAGGING = "changefeed-000"
LAG_MS = 45000
FLUSH_PERIOD_S = 3
SMALL = {"changefeeds": 3, "tables": 18, "grace": 600}


def ask_ticdc(world, method, action=""):
    """Sends a request about the lagging changefeed to TiCDC, as `cdc cli` would."""
    pod = next(filter(is_ready, world.pods()), None)
    if not pod:
        raise ConnectionError("no TiCDC pod is Ready")
    url = f"http://{world.address_of(pod)}/api/v2/changefeeds/{LAGGING}{action}"
    request = urllib.request.Request(url, method=method, data=b"{}" if method == "POST" else None)
    with urllib.request.urlopen(request, timeout=20) as response:
        return json.load(response)


def state_of_changefeed(world):
    return ask_ticdc(world, "GET")["state"]


def hold_the_checkpoint_back(world):
    world.fault("sink_hangs", changefeeds=[LAGGING], ago_ms=LAG_MS)


@contextlib.contextmanager
def steady_lag(world):
    """The sink works, so the checkpoint advances while its changefeed runs, but it stays behind."""
    has_ended = threading.Event()

    def keep_flushing():
        while not has_ended.wait(FLUSH_PERIOD_S):
            with contextlib.suppress(OSError):  # no pod responds
                if state_of_changefeed(world) == "normal":
                    hold_the_checkpoint_back(world)

    hold_the_checkpoint_back(world)
    thread = threading.Thread(target=keep_flushing, daemon=True)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()


def pause_states(world):
    statuses = (drain.get("status", {}) for drain in world.drains())
    return {pause["state"] for status in statuses for pause in status.get("pause", {}).get("changefeeds", [])}


def expect_no_stranded_pause(world):
    assert pause_states(world) == {"Ended"}, pause_states(world)
    assert state_of_changefeed(world) != "stopped"


@runs(seconds=200)
def scenario_last_pause_of_the_sidecar_alone(name):
    """The manual's removal ends beside a sink that hangs throughout, although nobody is left to resume."""
    with Alone(name) as world:
        items = example(world)
        world.kubectl("apply", "-f", str(ROOT / "manifests" / "rbac.yaml"))
        world.write(items)
        world.follow("Edit your StatefulSet")
        world.wait_settled()

        hold_the_checkpoint_back(world)
        world.write(without_sidecar(items))
        world.run(STEPS["Remove"][0])
        expect_no_stranded_pause(world)
        return world.finish()


@runs(seconds=240)
def scenario_last_pause_of_a_removal(name):
    """The controller leaves each pod to its hook, and the removal is Complete only when the last pause has ended."""
    with World(name, pods=2, **SMALL) as world:
        world.wait_ready()
        with steady_lag(world):
            world.upgrade_release("--set=sidecarTemplate.rollout=Remove")
            assert world.wait_ready()["reason"] == "Complete"
            expect_no_stranded_pause(world)
        assert "finish the removal" in plugin(world, "rollout", "--remove")
        return world.finish()


def set_image(world, image):
    template = {"spec": {"containers": [{"name": "ticdc", "image": image}]}}
    patch = {"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}, "template": template}}
    world.kubectl("patch", "statefulset", "ticdc", "-p", json.dumps(patch))


@runs(seconds=120)
def scenario_last_pause_is_the_users(name):
    """The automatic pause stays open while the replacement cannot start. The user resumes, and pauses again."""
    with World(name, **SMALL) as world:
        set_image(world, "registry.local/missing:1")
        hold_the_checkpoint_back(world)
        pod = world.pod("ticdc-2")
        expect_drained(world, "beside a hang", pod, delete(world, pod))
        assert pause_states(world) == {"Paused"}, pause_states(world)

        ask_ticdc(world, "POST", "/resume")
        wait_for("the automatic pause has ended", lambda: pause_states(world) == {"Ended"}, 30)
        ask_ticdc(world, "POST", "/pause")

        set_image(world, SIM_IMAGE)
        world.kubectl("delete", "pod", "ticdc-2", "--grace-period=1")
        wait_for("all pods are Ready", world.ready, 120)
        world.wait_ready()
        assert state_of_changefeed(world) == "stopped"
        return world.finish()
