"""No automatic pause outlasts the sidecars, and none undoes a user's pause."""

import json
import urllib.request

from scenarios_plugin import plugin
from scenarios_sidecar_alone import STEPS, Alone, example, without_sidecar
from scenarios_stops import delete, expect_drained
from schedule import runs
from world import ROOT, SIM_IMAGE, World, wait_for

LAGGING = "changefeed-000"
SMALL = {"changefeeds": 3, "tables": 18, "grace": 600}


def ask_ticdc(world, method, action=""):
    """Sends a request about the lagging changefeed to TiCDC, as `cdc cli` would."""
    url = f"http://{world.address_of(world.pod('ticdc-0'))}/api/v2/changefeeds/{LAGGING}{action}"
    request = urllib.request.Request(url, method=method, data=b"{}" if method == "POST" else None)
    with urllib.request.urlopen(request, timeout=20) as response:
        return json.load(response)


def let_the_sink_lag(world):
    world.fault("sink_hangs", changefeeds=[LAGGING], ago_ms=45000)


def pause_states(world):
    statuses = (drain.get("status", {}) for drain in world.drains())
    return {pause["state"] for status in statuses for pause in status.get("pause", {}).get("changefeeds", [])}


def expect_no_stranded_pause(world):
    assert pause_states(world) == {"Ended"}, pause_states(world)
    assert ask_ticdc(world, "GET")["state"] != "stopped"


@runs(seconds=200)
def scenario_last_pause_of_the_sidecar_alone(name):
    """The manual's removal ends beside a sink that lags throughout, although nobody is left to resume."""
    with Alone(name) as world:
        items = example(world)
        world.kubectl("apply", "-f", str(ROOT / "manifests" / "rbac.yaml"))
        world.write(items)
        world.follow("Edit your StatefulSet")
        world.wait_settled()

        let_the_sink_lag(world)
        world.write(without_sidecar(items))
        world.run(STEPS["Remove"][0])
        expect_no_stranded_pause(world)
        return world.finish()


@runs(seconds=240)
def scenario_last_pause_of_a_removal(name):
    """The controller leaves each pod to its hook, and the removal is Complete only when the last pause has ended."""
    with World(name, pods=2, **SMALL) as world:
        world.wait_ready()
        let_the_sink_lag(world)
        world.upgrade_release("--set=sidecarTemplate.rollout=Remove")
        assert world.wait_ready(600)["reason"] == "Complete"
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
        let_the_sink_lag(world)
        pod = world.pod("ticdc-2")
        expect_drained(world, "beside a lag", pod, delete(world, pod))
        assert pause_states(world) == {"Paused"}, pause_states(world)

        ask_ticdc(world, "POST", "/resume")
        wait_for("the automatic pause has ended", lambda: pause_states(world) == {"Ended"}, 30)
        ask_ticdc(world, "POST", "/pause")

        set_image(world, SIM_IMAGE)
        world.kubectl("delete", "pod", "ticdc-2", "--grace-period=1")
        wait_for("all pods are Ready", world.ready, 120)
        world.wait_ready()
        assert ask_ticdc(world, "GET")["state"] == "stopped"
        return world.finish()
