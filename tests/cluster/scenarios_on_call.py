"""The commands of the page for the person on call, and of the tasks that it links to."""

import guide
from scenarios_requests import apply, wait_phase
from scenarios_rollout import Rollout
from scenarios_stops import delete
from schedule import runs
from world import World, wait_for


def run(world, page, heading, index=0, **variables):
    return guide.run(guide.blocks(page)[heading][index], world.namespace, **variables)


def stop_a_running_rollout(world):
    start, = guide.blocks()["The rollout"]
    guide.run(start.partition("&&")[0], world.namespace)
    wait_for("a drain has begun", lambda: world.status().get("reason") in ("Draining", "Replacing") or world.sidecars(),
             120)
    run(world, "operations.md", "Stop the rollout")
    world.wait_reason("OnlyNewPods", timeout=180)
    assert len(world.sidecars()) < world.count
    world.wait_settled()


def switch_off_and_on(world):
    run(world, "operations.md", "Switch it off", index=1)
    wait_for("a new pod gets no sidecar", lambda: world.would_be() == ["ticdc"], 60)
    run(world, "tasks.md", "Change a value")
    wait_for("a new pod gets the sidecar again", lambda: "ticdc-drain" in world.would_be(), 60)


def stop_without_helm(world):
    world.kubectl("patch", "sidecartemplate", "ticdc-drain", "--type=merge", "-p", '{"spec":{"rollout":"Look"}}')
    run(world, "operations.md", "Stop the rollout", index=1)
    assert world.template()["spec"]["rollout"] == "NewPods"
    run(world, "operations.md", "Stop the rollout")


def drain_by_hand(world):
    for page, heading, index in ("operations.md", "Drain a pod by hand", 0), ("tasks.md", "Drain by hand", 1):
        pod = world.pod("ticdc-1")
        run(world, page, heading, index, POD="ticdc-1")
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
    wait_for("the Secret has a token", lambda: "token" in world.get("secrets", "ticdc-drain-token").get("data", {}), 60)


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
        switch_off_and_on(world)
        drain_by_hand(world)
        let_a_drained_pod_stop(world)
        stop_without_helm(world)
        renew_the_token(world)
        return world.finish()


def scenario_on_call_ends_the_hook(name):
    """The pod stops long before its grace period ends, although its drain would take longer still."""
    with World(name, pods=2, grace=600, move_ms=600000) as world:
        world.early_allowed = True
        pod = world.pod("ticdc-1")
        delete(world, pod)
        wait_for("the hook waits", lambda: hook_runs(world, pod), 60)
        end_the_hook = guide.blocks("operations.md")["A pod does not stop"][2]
        # kubectl fails if the container ends before the command has returned.
        guide.run(f"{end_the_hook.strip()} || true", name, POD="ticdc-1")
        world.wait_stopped(pod, 60)
        return world.finish()
