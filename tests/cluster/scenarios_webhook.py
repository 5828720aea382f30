"""Kubernetes before 1.36, played by namespaces that the policies leave alone: the webhook adds the sidecars there, while its pods are evicted, its
certificate is renewed, and it is gone."""

import contextlib
import json
import threading
import time
import urllib.error

import guide
import node
from machine import CACHE
from scenarios_plugin import plugin
from scenarios_pods import scenario_pods_of_a_controller, sidecars
from scenarios_rollout import Rollout
from scenarios_stops import delete, evict, expect_drained
from world import World, kubectl, wait_for

WEBHOOK, ITS = "ticdc-drain", "app.kubernetes.io/name=ticdc-drain-webhook"
NAMESPACES = ["webhook", "webhook-more", "webhook-operator"]
INSTALL = guide.plain("helm upgrade --install ticdc-drain-webhook")
INSTALL_LAST_RELEASE = f"CHART={CACHE}/last/charts/ticdc-drain TAG=last\n{INSTALL[INSTALL.index('helm '):]}"  # today's CRDs stay


def leave_alone(namespaces):
    """The policies' bindings choose all other namespaces; none: all."""
    others = {"namespaceSelector": {"matchExpressions": [{"key": "kubernetes.io/metadata.name", "operator": "NotIn", "values": namespaces}]}}
    for name in ("ticdc-drain", "ticdc-drain-keep"):
        kubectl("patch", "mutatingadmissionpolicybinding", name, "--type=merge", "-p", json.dumps({"spec": {"matchResources": others if namespaces else None}}))


@contextlib.contextmanager
def webhook(*namespaces, commands=INSTALL):
    """In place of the policies, for these namespaces."""
    leave_alone(namespaces)
    try:
        wait_for("an earlier webhook is gone", lambda: not node.read(f"/api/v1/namespaces/{WEBHOOK}"), 120)
        guide.run(commands, WEBHOOK)
        yield
    finally:
        kubectl("uninstall", "ticdc-drain-webhook", "-n", WEBHOOK, program="helm", check=False)
        kubectl("delete", "namespace", WEBHOOK, "--wait=false", check=False)
        leave_alone([])


class Making(threading.Thread):
    """Makes one TiCDC pod after the other, all the time, in a namespace of its own. They wait for a node that there is not."""

    def __init__(self, world):
        super().__init__(daemon=True)
        self.path, self.ended, self.made, self.bare = "/api/v1/namespaces/webhook-more/pods", threading.Event(), 0, []
        self.spec = {**world.bare_pod(), "nodeSelector": {"no": "node"}}
        wait_for("the last pods are gone", lambda: not node.read("/api/v1/namespaces/webhook-more"), 120)
        kubectl("create", "namespace", "webhook-more")
        kubectl("apply", "-f", "-", stdin=world.text("sidecartemplate.yaml").replace("namespace: webhook", "namespace: webhook-more"))

    def make(self, name):
        pod = node.ask("POST", self.path, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"app.kubernetes.io/component": "ticdc"}}, "spec": self.spec})
        node.ask("DELETE", f"{self.path}/{name}?gracePeriodSeconds=0")
        return any(c["name"] == "ticdc-drain" for c in pod["spec"]["containers"])

    def __enter__(self):
        wait_for("pods are made with a sidecar", lambda: self.make("first"), 60)
        self.start()
        return self

    def run(self):
        while not self.ended.wait(0.02):
            try:
                if not self.make(f"pod-{self.made}"):
                    self.bare.append(time.strftime("%T"))
                self.made += 1
            except (OSError, urllib.error.HTTPError) as error:
                print(f"     no pod made: {error}", flush=True)

    def __exit__(self, *_):
        self.ended.set()
        self.join()
        kubectl("delete", "namespace", "webhook-more", "--wait=false")
        print(f"     {self.made} pods made meanwhile, {len(self.bare)} without a sidecar", flush=True)


def evict_replicas():
    """As `kubectl drain` does it: one after the other, as the budget has it."""
    def evict(name):
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        try:
            return node.ask("POST", f"/api/v1/namespaces/{WEBHOOK}/pods/{name}/eviction", body)
        except urllib.error.HTTPError as error:
            if error.code != 429:
                raise
            return None
    for name in kubectl("get", "pods", "-n", WEBHOOK, "-l", ITS, "-o", "jsonpath={.items[*].metadata.name}").split():
        wait_for(f"{name} may go", lambda: evict(name), 60)  # noqa: B023 (called here)


def refuse_sidecars(world):
    """A policy of the company's that no sidecar gets past."""
    rules = [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]
    policy = {"matchConstraints": {"resourceRules": rules}, "validations": [{"expression": "!object.spec.containers.exists(c, c.name == 'ticdc-drain')"}]}
    binding = {"policyName": world.namespace, "validationActions": ["Deny"], "matchResources": {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": world.namespace}}}}
    for kind, spec in (("ValidatingAdmissionPolicy", policy), ("ValidatingAdmissionPolicyBinding", binding)):
        kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": {"name": world.namespace}, "spec": spec}))
    wait_for("it is in force", lambda: not world.would_be(), 60)


def expect_bare(world, name, why):
    """The pod is deleted, drained, and a new one serves that has no sidecar."""
    pod = world.pod(name)
    expect_drained(world, f"delete pod, {why}", pod, delete(world, pod))
    world.wait_settled()
    assert len(world.pod(name)["spec"]["containers"]) == 1, world.pod(name)["spec"]


def says(world, words):
    """What `check` says in the end."""
    wait_for(f"`check` says {words}", lambda: words in plugin(world, "check", check=False), 60)


def scenario_webhook(name):
    """An upgrade, a rollout, deletions, an operator that writes its pods again and again; the webhook's pods evicted and its certificate renewed, without a pod that
    lacks its sidecar. TiCDC starts while no webhook is there, and where its sidecar is refused; the next rollout mends both."""
    with webhook(*NAMESPACES, commands=INSTALL_LAST_RELEASE):
        with World(name, values={"preflight.enabled": "true"}, start=False) as world:
            with Making(world) as making:
                guide.run(INSTALL, WEBHOOK)
                kubectl("rollout", "status", "deployment/ticdc-drain-webhook", "-n", WEBHOOK, "--timeout=100s")
            assert making.made > 20 and not making.bare, (making.made, making.bare)
            world.deploy_bare()
            plugin(world, "rollout")
            assert sidecars(world) == world.count
            says(world, "there is nothing to do")
            evicted = world.pod("ticdc-0")
            wait_for("the eviction is accepted", lambda: evict(world, evicted), 30)
            expect_drained(world, "evict", evicted, time.time())
            world.wait_settled()
            assert sidecars(world) == world.count
            with Making(world) as making:
                evict_replicas()
                for _ in range(2):  # as for a key that somebody has seen
                    guide.run(guide.plain("certificate.renewal"), WEBHOOK)
            assert making.made > 50 and not making.bare, (making.made, making.bare)
            lose_two_sidecars(world)
            plugin(world, "rollout")
            assert sidecars(world) == world.count
            leave_alone(NAMESPACES[1:])  # as after an upgrade to 1.36
            wait_for("the API server adds the sidecar itself", lambda: "ticdc-drain" in world.would_be(), 60)
            rows = world.finish()
        return rows + scenario_pods_of_a_controller("webhook-operator")


def lose_two_sidecars(world):
    """One pod is made while no webhook is there, another one is refused with its sidecar."""
    kubectl("scale", "deployment", "-n", WEBHOOK, "ticdc-drain-webhook", "--replicas=0")
    wait_for("no webhook is there", lambda: world.would_be() == ["ticdc"], 60)
    expect_bare(world, "ticdc-1", "no webhook")
    says(world, "adds no sidecar to a new pod")
    kubectl("scale", "deployment", "-n", WEBHOOK, "ticdc-drain-webhook", "--replicas=2")
    wait_for("it is back", lambda: "ticdc-drain" in world.would_be(), 60)
    plugin(world, "rollout")
    assert sidecars(world) == world.count
    lose_refused_sidecar(world)


def lose_refused_sidecar(world):
    refuse_sidecars(world)
    expect_bare(world, "ticdc-1", "its sidecar is refused")
    assert "drain.ticdc.dev/left-out" in world.pod("ticdc-1")["metadata"]["annotations"]
    kubectl("delete", "validatingadmissionpolicy,validatingadmissionpolicybinding", world.namespace)
    wait_for("a pod with a sidecar is taken", lambda: "ticdc-drain" in world.would_be(), 60)


def scenario_sidecar_is_refused(name):
    """With the policies, too, TiCDC starts without a sidecar that the API server refuses. When the refusal is over, the rollout brings it back."""
    with Rollout(name, "AllPods", deploy=False, pods=2) as world:
        wait_for("pods get a sidecar", lambda: "ticdc-drain" in world.would_be(), 60)
        world.deploy_bare()
        world.wait_reason("Complete")
        lose_refused_sidecar(world)
        assert world.items("events", fieldSelector="reason=ProtectionLost")
        world.wait_reason("Complete", timeout=200)
        assert len(world.sidecars()) == world.count
        return world.finish()
