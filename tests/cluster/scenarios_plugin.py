"""cmd/kubectl-ticdc_drain against a real StatefulSet: the sidecars go in and out without a pod that stops undrained; and what ends a wait."""

import json
import os
import pathlib
import re
import signal
import subprocess
import time

from machine import ENVIRONMENT, FOLDER, HERE
from scenarios_requests import apply, wait_phase
from scenarios_stops import delete
from schedule import runs
from world import ROOT, SIDECAR, World, alarms, wait_for

PLUGIN = str(HERE.parent.parent / "cmd" / "kubectl-ticdc_drain")


def plugin(world, *args, check=True):
    """What it prints; a failure raises."""
    done = subprocess.run(["sh", PLUGIN, *args, "-n", world.namespace], env=ENVIRONMENT, capture_output=True, text=True, timeout=600, check=False)
    assert not check or done.returncode == 0, f"{args}: {done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def strategy(world):
    return world.kubectl("get", "statefulset", "ticdc", "-o", "jsonpath={.spec.updateStrategy}{.metadata.annotations}")


def interrupted_rollout(world, *args):
    """Ctrl-C when the first pod is new; what was said."""
    before = world.pods()
    with subprocess.Popen(["sh", PLUGIN, "rollout", *args, "-n", world.namespace], env=ENVIRONMENT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, start_new_session=True) as first:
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


def upgrade_in_place(world, *args):
    """A new image in all sidecars: no pod is replaced, and TiCDC does not notice."""
    def containers(name):
        return [(pod["metadata"]["uid"], status["state"]["running"]["startedAt"], status["image"]) for pod in world.pods()
                for status in pod["status"]["containerStatuses"] + pod["status"].get("initContainerStatuses", []) if status["name"] == name]
    world.kubectl("upgrade", "ticdc-drain", str(ROOT / "charts" / "ticdc-drain"), "--reuse-values", f"--set=image.tag={next_image()}", program="helm")
    had, ticdc, before = strategy(world), containers("ticdc"), containers("ticdc-drain")
    plugin(world, "upgrade", *args)
    world.wait_settled()
    after = containers("ticdc-drain")
    assert containers("ticdc") == ticdc and strategy(world) == had
    assert [old[0] for old in before] == [new[0] for new in after] and not {old[1:] for old in before} & {new[1:] for new in after}, (before, after)
    specs = str([pod["spec"] for pod in world.pods()])
    assert specs.count("ticdc-drain:next") == world.count, specs
    said = plugin(world, "check", *args)
    assert "there is nothing to do" in said, said


def scenario_plugin_rollout(name):
    """Interrupted in the middle and done again, into pods that have no sidecar."""
    with World(name, values={"preflight.enabled": "true"}, start=False) as world:
        world.deploy_bare()
        before, began = world.pods(), time.time()
        assert "WRONG" not in plugin(world, "check")
        interrupted_rollout(world)
        plugin(world, "rollout")
        expect_replaced(world, "plugin: rollout", before, began)
        said = plugin(world, "check")
        assert "WRONG" not in said and "there is nothing to do" in said, said
        assert plugin(world, "status").count(" true ") == world.count
        upgrade_in_place(world)
        return world.finish()


def scenario_plugin_merges(name):
    """Who may not make SidecarTemplates gets the text merged into the StatefulSet: interrupted, done again, and upgraded. Then somebody's own file sets
    a grace period that no drain fits into, and the API server takes over: no pod stops undrained."""
    with World(name, values={"preflight.enabled": "true"}, grace=120, start=False) as world:
        world.deploy_bare()
        rules = [{"apiGroups": ["", "apps", "policy"], "resources": ["*"], "verbs": ["*"]}, {"apiGroups": ["drain.ticdc.dev"], "resources": ["drainrequests"], "verbs": ["*"]}]
        world.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": "jane"}, "rules": rules}))
        world.kubectl("create", "rolebinding", "jane", "--role=jane", "--user=jane")
        jane, had = f"--kubeconfig={FOLDER}/jane.kubeconfig", strategy(world)
        before, began = world.pods(), time.time()
        interrupted_rollout(world, jane)
        assert "OnDelete" in strategy(world)
        plugin(world, "rollout", jane)
        expect_replaced(world, "plugin: rollout, merged", before, began)
        assert strategy(world) == had, strategy(world)
        assert "WRONG" not in plugin(world, "check", jane)
        upgrade_in_place(world, jane)

        world.kubectl("patch", "statefulset", "ticdc", "-p", '{"spec": {"template": {"spec": {"terminationGracePeriodSeconds": 3}}}}')
        world.kubectl("rollout", "status", "statefulset", "ticdc", timeout=300)
        world.wait_settled()
        assert "its grace period is 3 s" in plugin(world, "check", check=False)
        before, began = world.pods(), time.time()
        plugin(world, "rollout", "--unmerge")
        expect_replaced(world, "plugin: rollout --unmerge", before, began)
        assert strategy(world) == had and "ticdc-drain" not in str(world.statefulset()["spec"]["template"]), world.statefulset()
        specs = [pod["spec"] for pod in world.pods()]
        assert all("ticdc-drain" in str(spec["containers"]) and spec["terminationGracePeriodSeconds"] == world.grace for spec in specs), specs
        return world.finish()


def lose_sidecar(world, name):
    """Its first process is killed, and there is no image to start it from again."""
    def is_down():
        status = world.pod(name)["status"]
        return any(c["name"] == "ticdc-drain" and "waiting" in c["state"] for c in status["containerStatuses"] + status.get("initContainerStatuses", []))
    world.kubectl("set", "image", f"pod/{name}", "ticdc-drain=registry.local/missing:1")
    daemon = pathlib.Path(f"/proc/{world.process(world.pod(name), SIDECAR)}/status").read_text(encoding="ascii")
    os.kill(int(re.search(r"PPid:\s*(\d+)", daemon)[1]), signal.SIGKILL)
    wait_for(f"the sidecar of {name} is down", is_down, 60)


@alarms.expect_risk()  # The pods stop amid moves that have held the checkpoints back.
def scenario_plugin_way_out(name):
    """A pod hangs, with its sidecar alive or dead: the command that `explain` ends with lets it go."""
    with World(name, grace=300, move_ms=60000) as world:
        world.early_allowed = True
        lose_sidecar(world, "ticdc-1")
        for pod in (world.pod("ticdc-2"), world.pod("ticdc-1")):
            pod_name = pod["metadata"]["name"]
            delete(world, pod)
            said = plugin(world, "explain", pod_name)
            command = re.search("(?m)kubectl .* (delete pod|exec) .*$", said)[0]
            wait_for(f"{command} works", lambda: subprocess.run(  # the hook may not have begun yet
                ["sh", "-c", command], env=ENVIRONMENT, capture_output=True, timeout=100, check=False).returncode == 0, 30)  # noqa: B023 (called here)
            began = time.time()
            world.wait_stopped(pod, 10)
            world.row(command.split(name)[1], pod, began)
        return world.finish()


@runs(seconds=240)
def scenario_plugin_names_a_drained_pod(name):
    """A pod stays after its drain, and its request is deleted. Then its TiCDC restarts, and is drained again. The printed command cures it."""
    with World(name, values={"sidecarTemplate.rollout": "AllPods"}, changefeeds=4, tables=40, start=False) as world:
        wait_for("pods get a sidecar", lambda: "ticdc-drain" in world.would_be(), 90)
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
