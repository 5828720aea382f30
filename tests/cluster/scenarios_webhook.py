"""Kubernetes before 1.36: the webhook adds the sidecars, while its pods are evicted, its certificate is renewed, and it is gone."""

import concurrent.futures
import json
import time
import urllib.error

import node
from scenarios_plugin import plugin
from scenarios_pods import roll_out, scenario_pods_of_a_controller, sidecars
from scenarios_rollout import Rollout
from scenarios_stops import delete, evict, expect_drained
from scenarios_system import EveryPodGetsASidecar, install_as_readme, install_last_system_chart, run_documented, upgrade_from_last_release, webhook_pods
from schedule import OWN_CLUSTER, runs
from world import SYSTEM, SYSTEM_NAMESPACE, World, kubectl, wait_for


def evict_replicas():
    """As `kubectl drain` does it: one after the other, as the budget has it."""
    def evict(name):
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        try:
            return node.ask("POST", f"/api/v1/namespaces/{SYSTEM_NAMESPACE}/pods/{name}/eviction", body)
        except urllib.error.HTTPError as error:
            if error.code != 429:
                raise
            return None
    for name in [pod["metadata"]["name"] for pod in webhook_pods() if "deletionTimestamp" not in pod["metadata"]]:
        wait_for(f"{name} may go", lambda: evict(name), 60)  # noqa: B023 (called here)


def refuse_sidecars(world):
    """A policy of the company's that no sidecar gets past."""
    rules = [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]
    policy = {"matchConstraints": {"resourceRules": rules}, "validations": [{"expression": "!object.spec.containers.exists(c, c.name == 'ticdc-drain')"}]}
    binding = {"policyName": world.namespace, "validationActions": ["Deny"], "matchResources": {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": world.namespace}}}}
    for kind, spec in (("ValidatingAdmissionPolicy", policy), ("ValidatingAdmissionPolicyBinding", binding)):
        kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": {"name": world.namespace}, "spec": spec}))
    wait_for("it is in force", lambda: not world.would_be())


def expect_bare(world, name, why):
    """The pod is deleted, drained, and a new one serves that has no sidecar."""
    pod = world.pod(name)
    expect_drained(world, f"delete pod, {why}", pod, delete(world, pod))
    world.wait_settled()
    assert len(world.pod(name)["spec"]["containers"]) == 1, world.pod(name)["spec"]


def says(world, words):
    """What `check` says in the end."""
    wait_for(f"`check` says {words}", lambda: words in plugin(world, "check", check=False), 60)


@runs(on=("1.34",), when=OWN_CLUSTER, seconds=300)
def scenario_webhook(name):
    """The system chart is upgraded from the last release's. A rollout, an eviction, and an operator that writes its pods again and again. The webhook's pods
    are evicted and its certificate is renewed, without a pod that lacks its sidecar. TiCDC starts while no webhook is there, and where its sidecar is refused."""
    install_last_system_chart()
    with World(name, pods=2, rollout="Look", start=False) as world:
        world.deploy_bare()
        world.upgrade_release("--set=sidecarTemplate.rollout=NewPods")
        with upgrade_from_last_release(world):
            install_as_readme()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            operator = pool.submit(scenario_pods_of_a_controller, "webhook-operator")
            roll_out_and_evict(world)
            with EveryPodGetsASidecar(world, "eviction of the webhook, renewals"):
                evict_replicas()
                for _ in range(2):  # as for a key that has leaked
                    run_documented("certificate.renewal")
        lose_two_sidecars(world)
        return world.finish() + operator.result()


def roll_out_and_evict(world):
    roll_out(world)
    assert sidecars(world) == world.count
    says(world, "there is nothing to do")
    evicted = max(world.pods(), key=lambda pod: world.capture(pod)["belief"]["dispatchers"])
    wait_for("the eviction is accepted", lambda: evict(world, evicted), 30)
    expect_drained(world, "evict", evicted, time.time())
    world.wait_settled()
    assert sidecars(world) == world.count


def lose_two_sidecars(world):
    """One pod is made while no webhook is there, another one is refused with its sidecar."""
    world.upgrade_release("--set=sidecarTemplate.rollout=NewPods")  # in AllPods, the controller would replace them at once
    kubectl("scale", "deployment", "-n", SYSTEM_NAMESPACE, SYSTEM, "--replicas=0")
    wait_for("no webhook is there", lambda: world.would_be() == ["ticdc"], 60)
    expect_bare(world, "ticdc-1", "no webhook")
    says(world, "admission webhook is not installed or does not answer")
    kubectl("scale", "deployment", "-n", SYSTEM_NAMESPACE, SYSTEM, "--replicas=2")
    wait_for("it is back", lambda: "ticdc-drain" in world.would_be(), 60)
    roll_out(world)
    assert sidecars(world) == world.count
    world.upgrade_release("--set=sidecarTemplate.rollout=NewPods")
    lose_refused_sidecar(world)


def lose_refused_sidecar(world):
    refuse_sidecars(world)
    expect_bare(world, "ticdc-1", "its sidecar is refused")
    assert "drain.ticdc.dev/left-out" in world.pod("ticdc-1")["metadata"]["annotations"]
    kubectl("delete", "validatingadmissionpolicy,validatingadmissionpolicybinding", world.namespace)
    wait_for("a pod with a sidecar is taken", lambda: "ticdc-drain" in world.would_be())


def scenario_sidecar_is_refused(name):
    """With the policies, too, TiCDC starts without a sidecar that the API server refuses. When the refusal is over, the rollout brings it back."""
    with Rollout(name, "AllPods", deploy=False, pods=2) as world:
        world.wait_injecting()
        world.deploy_bare()
        world.wait_reason("Complete")
        lose_refused_sidecar(world)
        assert world.items("events", fieldSelector="reason=ProtectionLost")
        world.wait_reason("Complete", timeout=200)
        assert len(world.sidecars()) == world.count
        return world.finish()
