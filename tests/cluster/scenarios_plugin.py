"""cmd/kubectl-ticdc_drain against a real StatefulSet: the sidecars go in and out without a pod that stops undrained; and what ends a wait."""

import os
import pathlib
import re
import signal
import subprocess
import time

import guide
from machine import ENVIRONMENT, FOLDER, HERE
from scenarios_requests import apply, wait_phase
from scenarios_stops import delete
from schedule import runs
from world import SIDECAR, World, alarms, wait_for

PLUGIN = str(HERE.parent.parent / "cmd" / "kubectl-ticdc_drain")


def plugin(world, *args, check=True):
    """What it prints; a failure raises."""
    done = subprocess.run(["sh", PLUGIN, *args, "-n", world.namespace], env=ENVIRONMENT, capture_output=True, text=True, timeout=600, check=False)
    assert not check or done.returncode == 0, f"{args}: {done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def interrupted_rollout(world, before):
    """Ctrl-C when the plugin has begun to follow the rollout, and the first pod has stopped."""
    with subprocess.Popen(["sh", PLUGIN, "rollout", "-n", world.namespace], env=ENVIRONMENT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, start_new_session=True) as first:
        first.stdout.readline()
        wait_for("the first pod is replaced", lambda: world.stop_of(before[2]), 120)
        os.killpg(first.pid, signal.SIGINT)
        said = first.stdout.read()
    assert first.returncode and "he same command again" in said, said


def expect_replaced(world, trigger, before, began):
    """Every pod is another one, and was empty when it stopped, from the last to the first."""
    for pod in reversed(before):
        stop = world.wait_stopped(pod, 10)
        assert not stop["early"], stop
        world.rows.append({"trigger": trigger, "pod": pod["metadata"]["name"], "outcome": "empty", "release_s": (stop["t"] - stop["emptied_ms"]) / 1000,
                           "drain_s": max(0.0, stop["emptied_ms"] / 1000 - began)})
        began = stop["t"] / 1000
    world.wait_settled()


def next_image():
    """Another name of today's image."""
    subprocess.run(["ctr", "--address", FOLDER / "containerd.sock", "-n", "k8s.io", "images", "tag", "--force", "docker.io/library/ticdc-drain:latest",
                    "docker.io/library/ticdc-drain:next"], env=ENVIRONMENT, check=True, stdout=subprocess.DEVNULL)
    return "next"


def expect_nothing_to_do(world):
    """check passes at once, and the verdict follows when the controller has looked at the new pods."""
    wait_for("the verdict is Yes", lambda: "ok     Restart now? Yes" in plugin(world, "check"), 120)
    assert "there is nothing to do" in (said := plugin(world, "check")), said
    assert " Yes " in (table := world.kubectl("get", "sidecartemplates")), table


def upgrade_in_place(world):
    """A new image in all sidecars: no pod is replaced, and TiCDC does not notice."""
    def containers(name):
        return [(pod["metadata"]["uid"], status["state"]["running"]["startedAt"], status["image"]) for pod in world.pods()
                for status in pod["status"]["containerStatuses"] if status["name"] == name]
    ticdc, before = containers("ticdc"), containers("ticdc-drain")
    world.upgrade_release(f"--set=image.tag={next_image()}")
    plugin(world, "rollout")
    world.wait_settled()
    after = containers("ticdc-drain")
    assert containers("ticdc") == ticdc
    assert [old[0] for old in before] == [new[0] for new in after] and not {old[1:] for old in before} & {new[1:] for new in after}, (before, after)
    specs = str([pod["spec"] for pod in world.pods()])
    assert specs.count("ticdc-drain:next") == world.count, specs
    expect_nothing_to_do(world)


def scenario_plugin_rollout(name):
    """Interrupted in the middle and done again, into pods that have no sidecar."""
    with World(name, rollout="Look", move_ms=1000, start=False) as world:
        world.deploy_bare()
        world.wait_reason("Looking")
        before, began = world.pods(), time.time()
        assert "WRONG" not in plugin(world, "check")
        assert "Nothing was changed" in plugin(world, "rollout", check=False)
        world.upgrade_release("--set=sidecarTemplate.rollout=AllPods")
        interrupted_rollout(world, before)
        plugin(world, "rollout")
        expect_replaced(world, "plugin: rollout", before, began)
        expect_nothing_to_do(world)
        assert plugin(world, "status").count(" true ") == world.count
        upgrade_in_place(world)
        return world.finish()


def lose_sidecar(world, name):
    """Its first process is killed, and there is no image to start it from again. A controller would set the image back."""
    def is_down():
        status = world.pod(name)["status"]
        return any(c["name"] == "ticdc-drain" and "waiting" in c["state"] for c in status["containerStatuses"])
    world.kubectl("set", "image", f"pod/{name}", "ticdc-drain=registry.local/missing:1")
    daemon = pathlib.Path(f"/proc/{world.process(world.pod(name), SIDECAR)}/status").read_text(encoding="ascii")
    os.kill(int(re.search(r"PPid:\s*(\d+)", daemon)[1]), signal.SIGKILL)
    wait_for(f"the sidecar of {name} is down", is_down)


@alarms.expect_risk()  # The pods stop amid moves that never end.
def scenario_plugin_way_out(name):
    """A pod hangs, with its sidecar alive or dead. `explain` says to wait, and the manual's way out lets it go."""
    with World(name, grace=300) as world:
        world.freeze_drains()
        world.early_allowed = True
        world.stop_controller()
        lose_sidecar(world, "ticdc-1")
        ways_out = {"ticdc-2": guide.block_with("docs/operations.md", "--grace-period=5"),
                    "ticdc-1": guide.blocks(guide.PLAIN)["End the hook"][0]}
        for pod_name, block in ways_out.items():
            pod = world.pod(pod_name)
            delete(world, pod)
            said = plugin(world, "explain", pod_name)
            assert re.search("(?m)^Wait", said) and "--grace-period" not in said, said
            command = f"NS={name} POD={pod_name}\n{block}"
            wait_for(f"{command} works", lambda: subprocess.run(  # the hook may not have begun yet
                ["sh", "-c", command], env=ENVIRONMENT, capture_output=True, timeout=100, check=False).returncode == 0, 30)  # noqa: B023 (called here)
            began = time.time()
            world.wait_stopped(pod, 10)
            world.row(f"the way out for {pod_name}", pod, began)
        return world.finish()


@runs(seconds=240)
def scenario_plugin_names_a_drained_pod(name):
    """A pod stays after its drain, and its request is deleted. Then its TiCDC restarts, and is drained again. The printed command cures it."""
    with World(name, rollout="AllPods", changefeeds=4, tables=40, start=False) as world:
        world.wait_injecting()
        world.deploy_bare()
        pod, deletion = world.pod("ticdc-1"), f"kubectl -n {name} delete pod ticdc-1"

        def check():
            return plugin(world, "check", check=False)

        def passes():
            return check().endswith("PASSED no problem was found\n")

        def drain_and_forget(request):
            apply(world, request, podName="ticdc-1")
            wait_phase(world, request, "Drained")
            cure = f"{deletion}; kubectl -n {name} delete drain {request}"
            assert re.search(f"(?m)^WRONG  ticdc-1 was drained by the request {request}.*{cure}$", said := check()), said
            world.kubectl("delete", "drain", request)
            wait_for("check names the pod without its request", lambda: re.search(f"(?m)^WRONG  ticdc-1 .*{deletion}$", check()), 150)
            for command in ["status"], ["explain", "ticdc-1"]:
                assert re.search(f"(?m)^ticdc-1 still runs .*{deletion}$", said := plugin(world, *command)), said

        def restarts():
            return next(status["restartCount"] for status in world.pod("ticdc-1")["status"]["containerStatuses"] if status["name"] == "ticdc")

        wait_for("check passes", passes, 120)
        drain_and_forget("first")
        world.kill(pod, "ticdc_sim")
        wait_for("TiCDC has restarted", restarts, 60)
        world.wait_settled()
        wait_for("check passes, although the Warning is still there", passes, 120)
        drain_and_forget("second")
        began = time.time()
        subprocess.run(["sh", "-c", f"{deletion} --wait=false"], env=ENVIRONMENT, check=True, stdout=subprocess.DEVNULL)
        world.wait_stopped(pod)
        world.row("plugin: delete a drained pod", pod, began)
        world.wait_settled()
        wait_for("check passes beside the new pod", passes, 120)
        return world.finish()
