"""What an operator does wrong, or breaks later: it is said where people look, and no pod hangs for its whole grace period."""

import json

import guide
from scenarios_failures import SLOW, is_draining
from scenarios_plugin import lose_sidecar, plugin
from scenarios_requests import apply, wait_phase
from scenarios_rollout import Rollout, ticdc
from scenarios_stops import delete, expect_drained
from schedule import runs
from world import PODS, World, wait_for


def expect_warning(world, event):
    """An event says why the sidecar cannot drain its pod, and so does `explain`."""
    wait_for("an event says it", lambda: any(event in item["message"] for item in world.items("events", fieldSelector="reason=NotReady")), 90)
    assert event in plugin(world, "explain", "ticdc-0")


def scenario_operator_wrong_port(name):
    """In the dry run, `check` names the right value."""
    ports = [{"name": "ticdc", "containerPort": 8300}]
    with World(name, pods=1, rollout="Look", values={"ticdc.port": 8301}, ticdc={"ports": ports}, start=False) as world:
        world.deploy_bare()
        wait_for("`check` names the value", lambda: "ticdc.port=8300" in plugin(world, "check", check=False), 90)
        return world.finish()


@runs(seconds=120)
def scenario_operator_undoes_a_wrong_port(name):
    """A pod that was created meanwhile has the port as an argument. Its sidecar recovers, and no TiCDC restarts."""
    with World(name, pods=2, rollout="AllPods", start=False) as world:
        world.wait_injecting()
        world.deploy_bare()
        world.upgrade_release("--set=ticdc.port=8301")
        pod = world.pod("ticdc-1")
        expect_drained(world, "delete pod, ticdc.port is wrong", pod, delete(world, pod))

        def reports_the_port():
            events = world.items("events", fieldSelector="reason=NotReady,involvedObject.name=ticdc-1")
            return any(":8301/" in event["message"] for event in events)
        wait_for("the new pod reports the wrong port", reports_the_port, 90)
        running = ticdc(world.pods())

        world.kubectl("rollback", "ticdc-drain", "1", program="helm")
        # The kubelet takes up to two minutes to update the settings file.
        wait_for("the sidecar can drain", lambda: "\nticdc_drain_ready 1\n" in world.metrics("ticdc-1"), 150)
        world.wait_settled()
        world.kubectl("wait", "sidecartemplate/ticdc-drain", "--for=condition=Ready", "--timeout=110s")
        assert ticdc(world.pods()) == running
        pod = world.pod("ticdc-1")
        expect_drained(world, "delete the healed pod", pod, delete(world, pod))
        return world.finish()


def scenario_operator_wrong_selector(name):
    """No pod gets a sidecar, and `check` names the value."""
    with World(name, pods=1, values={"podSelector": "app=nope"}, start=False) as world:
        world.deploy_bare()
        world.wait_reason("NoPods", "app=nope")
        said = plugin(world, "check", check=False)
        assert "podSelector" in said and "FAILED" in said and not world.sidecars(), said
        return world.finish()


def scenario_operator_wrong_selector_of_the_sidecar_alone(name):
    with World(name, pods=1, install_with="kustomize", start=False) as world:
        example = json.dumps(world.shipped_example())
        world.apply(json.loads(example.replace(f"--pod-selector={PODS}", "--pod-selector=app=nope")))
        expect_warning(world, "podSelector app=nope")
        return world.finish()


@runs(seconds=150)
def scenario_operator_runs_the_command_of_the_message(name):
    """The namespace has a second cluster, with TLS. No pod is touched until the printed command has given each cluster its release."""
    labels = {"app.kubernetes.io/managed-by": "tidb-operator", "app.kubernetes.io/instance": "basic"}
    with Rollout(name, None, pods=2, labels=labels, port=8301, ticdc={"ports": [{"name": "ticdc", "containerPort": 8301}]}) as world:
        other = world.bare_statefulset(1)
        other["metadata"]["name"] = "other"
        other["spec"]["selector"]["matchLabels"] = other["spec"]["template"]["metadata"]["labels"] = {**world.labels, "app.kubernetes.io/instance": "other"}
        pod = other["spec"]["template"]["spec"]
        pod["volumes"] = [{"name": "tls", "secret": {"secretName": "other-ticdc-cluster-secret", "optional": True}}]
        pod["containers"][0].update(command=["sleep", "1000"], args=[], volumeMounts=[{"name": "tls", "mountPath": "/var/lib/ticdc-tls"}])
        world.apply(other)
        wait_for("the second cluster has its pod", lambda: world.pod("other-0"), 60)
        before = world.pods()
        guide.run(guide.blocks()["The rollout"][0].partition("&&")[0], name, VALUES=guide.rollout_values(name))
        message = world.wait_reason("Refused", "several TiCDC clusters", "other-ticdc-cluster-secret")["message"]
        assert [pod["metadata"]["uid"] for pod in world.pods()] == [pod["metadata"]["uid"] for pod in before]

        guide.run(message.partition(" Run: ")[2], name)
        templates = {item["spec"]["podLabels"]["app.kubernetes.io/instance"]: item for item in world.items("sidecartemplates")}
        assert {cluster: "cluster-secret" in str(item["spec"]["volumes"]) for cluster, item in templates.items()} == {"basic": False, "other": True}
        world.wait_reason("Complete", name=templates["basic"]["metadata"]["name"], timeout=300)
        return world.finish()


def scenario_operator_takes_the_rights(name):
    """Later, when all pods are ready: drained all the same, without a report."""
    with World(name) as world:
        world.kubectl("delete", "rolebinding", "ticdc-drain")
        pod = world.pod("ticdc-1")
        began = delete(world, pod)
        assert not world.wait_stopped(pod)["early"]
        assert world.stop_of(pod)["t"] / 1000 - began < 30, "it hung"
        return world.finish()


def scenario_operator_uninstalls_first(name):
    """`helm uninstall` while pods run: they are drained, come back without a sidecar, and a new installation takes over what was left."""
    with World(name) as world:
        world.kubectl("uninstall", "ticdc-drain", program="helm")
        pod = world.pod("ticdc-1")
        expect_drained(world, "delete pod after helm uninstall", pod, delete(world, pod))
        world.wait_settled()
        assert len(world.sidecars()) == world.count - 1
        world.install_release("AllPods")
        world.wait_reason("Complete", timeout=200)
        assert len(world.sidecars()) == world.count
        return world.finish()


def scenario_operator_upgrades_during_a_drain(name):
    with World(name, **SLOW) as world:
        pod = world.pod("ticdc-1")
        began = delete(world, pod)
        wait_for("the drain is on", lambda: is_draining(world, pod), 30)
        world.upgrade_release("--set=logLevel=info")
        expect_drained(world, "delete pod, helm upgrade meanwhile", pod, began)
        world.wait_settled()
        return world.finish()


def scenario_operator_deletes_the_namespace(name):
    """The pods stop at once. Kubernetes itself may look again only after half of their grace period, and end the namespace then."""
    with World(name, grace=120) as world:
        world.early_allowed = True  # nobody comes back: its work goes with it
        world.kubectl("delete", "namespace", name, "--wait=false")
        wait_for("the pods are gone", lambda: not world.pods(), 60)
        return world.finish()


def scenario_operator_has_a_dead_sidecar(name):
    """It crashes again and again: another one drains its pod while the hook finds nobody, and on request."""
    with World(name, grace=300) as world:
        world.stop_controller()
        lose_sidecar(world, "ticdc-1")
        pod = world.pod("ticdc-1")
        expect_drained(world, "delete pod, its sidecar is dead", pod, delete(world, pod))
        world.wait_settled()

        lose_sidecar(world, "ticdc-2")
        apply(world, "without-a-sidecar", podName="ticdc-2")
        wait_phase(world, "without-a-sidecar", "Drained")
        held = world.capture(world.pod("ticdc-2"))["truth"]
        assert not any(held.values()), f"Drained, and truth says {held}"
        return world.finish()
