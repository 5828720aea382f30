"""Scenarios that stop a part of Kubernetes itself or empty the node: they run alone."""

import contextlib
import json
import os
import signal
import time

import node
from scenarios_failures import SLOW, is_draining
from scenarios_stops import BUDGET, delete, expect_drained
from schedule import ALONE, runs
from world import CONTAINER_SECURITY, POD_SECURITY, World, kubectl, wait_for, wait_for_value


CONTROL_PLANE = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")


@contextlib.contextmanager
def away(seconds, *programs):
    """Programs of Kubernetes are killed, and started again when the block has ended and so long has passed."""
    for program in programs:
        node.stop(program, signal.SIGKILL)
    back_at = time.monotonic() + seconds
    try:
        yield
        time.sleep(max(0.0, back_at - time.monotonic()))  # the rest of the outage itself, not a wait for something
    finally:
        for program in programs:
            node.start(program)
            wait_for("the API server is ready", node.api_ready)


@runs(when=ALONE)
def scenario_api_server_away(name):
    """A drain that has begun needs no API server. Its report may miss the last word then: others close it."""
    with World(name, grace=120, **SLOW) as world:
        pod = world.pod("ticdc-1")
        began = delete(world, pod)
        wait_for("the drain is on", lambda: is_draining(world, pod))
        with away(5, *CONTROL_PLANE):
            wait_for("it stops while the API server is away", lambda: world.stop_of(pod))
        world.wait_stopped(pod)
        world.row("API server away in the middle", pod, began)
        world.wait_settled()
        return world.finish()


@runs(when=ALONE)
def scenario_kubelet_restarted(name):
    """It runs the hooks again: the second ones find the gate as it is."""
    with World(name, grace=90, **SLOW) as world:
        pod = world.pod("ticdc-1")
        began = delete(world, pod)
        wait_for("the drain is on", lambda: is_draining(world, pod))
        with away(3, "kubelet"):
            pass
        expect_drained(world, "kubelet restarted during the hook", pod, began)
        assert world.stop_of(pod)["t"] / 1000 < began + world.grace / 2, "burnt its grace period"
        wait_for("the node is ready", node.node_is_ready)
        world.wait_settled()
        return world.finish_healthy()


@runs(when=ALONE)
def scenario_drain_node(name):
    """`kubectl drain` with a budget of one and no flag for our sake: serialised, and kubectl succeeds. The pods tolerate the cordon: there
    is but one node."""
    tolerations = [{"key": "node.kubernetes.io/unschedulable", "operator": "Exists"}]
    with World(name, pod_spec={"tolerations": tolerations}) as world:
        world.kubectl("apply", "-f", "-", stdin=json.dumps(BUDGET))
        pods, began = world.pods(), time.time()
        try:
            kubectl("drain", node.NODE, "--pod-selector=app.kubernetes.io/component=ticdc", "--timeout=240s", timeout=250)
        finally:
            kubectl("uncordon", node.NODE)
        for pod in sorted(pods, key=lambda p: world.stop_of(p)["t"]):
            expect_drained(world, "kubectl drain, budget 1", pod, began)
            began = world.stop_of(pod)["t"] / 1000
        world.wait_settled()
        return world.finish_healthy()


@runs(when=ALONE)
def scenario_preempted(name):
    """A more important pod needs the room of one of ours: the scheduler deletes it gracefully, and waits."""
    room = os.cpu_count() * 1000 // 4  # millicores: three of four parts are taken, almost two are wanted
    important = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "important"}, "spec": {
        "priorityClassName": name, "securityContext": POD_SECURITY, "containers": [{
            "name": "pause", "image": "registry.local/pause:1", "imagePullPolicy": "Never", "securityContext": CONTAINER_SECURITY,
            "resources": {"requests": {"cpu": f"{2 * room - 100}m"}}}]}}
    with World(name, ticdc={"resources": {"requests": {"cpu": f"{room - 100}m"}}}) as world:
        kubectl("create", "priorityclass", name, "--value=1000")
        try:
            pods, began = world.pods(), time.time()
            world.kubectl("apply", "-f", "-", stdin=json.dumps(important))
            gone = wait_for_value(lambda: [pod for pod in pods if world.stop_of(pod)], world.grace)
            assert gone and len(gone) == 1, gone
            expect_drained(world, "preempted by the scheduler", gone[0], began)
            wait_for("the important pod runs", lambda: world.pod("important")["status"]["phase"] == "Running", 60)
            world.kubectl("delete", "pod", "important", "--grace-period=1")
        finally:
            kubectl("delete", "priorityclass", name)
        world.wait_settled()
        return world.finish()
