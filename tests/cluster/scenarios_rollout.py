"""The release's own pod brings the TiCDC pods to what spec.rollout says, by values alone: from a first look to the removal, whatever ends on the way.
At every moment one pod is missing at most."""

import json
import threading
import time

import guide
from pod_maker import PodMaker
from scenarios_failures import SLOW
from scenarios_plugin import next_image
from schedule import runs
from world import CHART, CONTROLLER, PODS, SIM_IMAGE, World, alarms, wait_for


def is_ready(pod):
    return not pod["metadata"].get("deletionTimestamp") and any(
        c["type"] == "Ready" and c["status"] == "True" for c in pod["status"].get("conditions", []))


class Readiness(threading.Thread):
    """Looks at the TiCDC pods all the time: the fewest that were Ready at once."""

    def __init__(self, world):
        super().__init__(daemon=True)
        self.world, self.ended, self.least, self.looks = world, threading.Event(), world.count, 0
        self.start()

    def run(self):
        while not self.ended.wait(0.1):
            try:
                self.least = min(self.least, sum(map(is_ready, self.world.pods())))
                self.looks += 1
            except OSError:  # an API server that is too busy is asked again
                continue

    def end(self):
        self.ended.set()
        self.join()
        assert self.looks > 10, "nobody has looked"
        return self.least


class Rollout(World):
    """Pods that have never heard of ticdc-drain, and a release that is only a text: `helm template`, applied by kubectl."""

    def __init__(self, name, rollout="Look", deploy=True, **options):
        super().__init__(name, install_with=None, start=False, **options)
        if deploy:
            self.deploy_bare()
        self.settings = {**self.values, "image.tag": "latest", "image.pullPolicy": "Never"}
        self.json_settings = {}
        if rollout:
            self.set_values(rollout=rollout)

    def text(self, release="ticdc-drain"):
        options = [f"--set={name}={value}" for name, value in self.settings.items()]
        options += [f"--set-json={name}={json.dumps(value)}" for name, value in self.json_settings.items()]
        return self.kubectl("template", release, str(CHART), "--kube-version=1.37.0", *options, program="helm")

    def set_values(self, rollout=None, **values):
        """values: with _ for the dot."""
        self.settings.update({name.replace("_", "."): value for name, value in values.items()})
        if rollout:
            self.settings["sidecarTemplate.rollout"] = rollout
        self.kubectl("apply", "-f", "-", stdin=self.text())

    def replaced(self, trigger, before, began):
        """Rows for the pods that are others now, each of which was empty when it stopped."""
        for pod in reversed(before):
            stop = self.wait_stopped(pod)
            self.rows.append({"trigger": trigger, "pod": pod["metadata"]["name"], "outcome": "early" if stop["early"] else "empty",
                              "drain_s": max(0.0, (stop["emptied_ms"] or stop["t"]) / 1000 - began), "release_s": (stop["t"] - (stop["emptied_ms"] or stop["t"])) / 1000})
            began = stop["t"] / 1000

    def kill_preflight(self):
        """As when its node is lost: without a moment to say goodbye."""
        self.kubectl("delete", "pod", "-l", CONTROLLER, "--force", "--grace-period=0")


def ticdc(pods):
    """One line for each TiCDC that runs: another pod, or another start, is another line."""
    return {(pod["metadata"]["name"], pod["metadata"]["uid"], c["restartCount"], c["state"].get("running", {}).get("startedAt"), c.get("containerID"))
            for pod in pods for c in pod["status"]["containerStatuses"] if c["name"] == "ticdc"}


@runs(seconds=150)
def scenario_rollout_by_apply(name):
    """First look to removal by `kubectl apply` alone: no helm, no plugin."""
    with Rollout(name) as world:
        seen, before = Readiness(world), world.pods()
        world.wait_reason("Looking", "AllPods")
        assert ticdc(world.pods()) == ticdc(before) and not world.sidecars()
        wait_for("what a drain would move is said", lambda: [d.get("status", {}).get("phase") for d in world.drains()].count("DryRun") == world.count)

        began = time.time()
        world.set_values("AllPods")
        said = world.wait_ready()
        assert (said["reason"], said["pods"], said["updated"]) == ("Complete", 3, 3), said
        assert world.sidecars() == ["latest"] * 3
        world.replaced("kubectl apply: AllPods", before, began)
        world.wait_settled()

        runs = ticdc(world.pods())
        world.kubectl("set", "image", "pod/ticdc-0", "ticdc-drain=docker.io/library/ticdc-drain:last")  # as a rollback does
        wait_for("the image is set back", lambda: world.sidecars() == ["latest"] * 3, 120)
        world.wait_reason("Complete")
        assert ticdc(world.pods()) == runs

        before, began = world.pods(), time.time()
        world.set_values("Remove")
        assert world.wait_ready()["reason"] == "Complete"
        assert not world.sidecars()
        world.replaced("kubectl apply: Remove", before, began)
        world.wait_settled()
        world.kubectl("delete", "--ignore-not-found", "-f", "-", stdin=world.text())  # the token goes with its account
        assert seen.end() == world.count - 1
        return world.finish_healthy()


@runs(seconds=150)
def scenario_rollout_its_own_pod_dies(name):
    """While a pod is drained, when that is empty and still there, when it has been evicted, and while a sidecar gets its new image."""
    with Rollout(name, **SLOW) as world:
        world.wait_reason("Looking")
        seen, before, began = Readiness(world), world.pods(), time.time()
        world.set_values("AllPods")
        world.wait_reason("Draining", "ticdc-2")
        world.kill_preflight()

        budget(world, 0)  # holds the empty pod
        world.wait_reason("Refused", "ticdc-2")
        wait_for("ticdc-2 is empty", lambda: not any(world.capture(before[2])["truth"].values()), 60)
        world.kill_preflight()
        world.wait_reason("Refused", "ticdc-2")
        assert ticdc(world.pods()) == ticdc(before)
        world.kubectl("delete", "pdb", "ticdc")

        wait_for("ticdc-2 stops", lambda: (world.pod("ticdc-2") or {"metadata": {"deletionTimestamp": "now"}})["metadata"].get("deletionTimestamp"), 60)
        world.kill_preflight()
        assert world.wait_ready()["reason"] == "Complete"
        world.replaced("AllPods, its own pod killed", before, began)
        world.wait_settled()

        runs = ticdc(world.pods())
        world.set_values(image_tag=next_image())
        world.wait_reason("NewImage")
        world.kill_preflight()
        assert world.wait_ready()["reason"] == "Complete"
        world.wait_settled()
        assert world.sidecars() == ["next"] * 3 and ticdc(world.pods()) == runs
        assert seen.end() == world.count - 1
        return world.finish()


def budget(world, unavailable):
    world.apply({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "ticdc"}, "spec": {
        "maxUnavailable": unavailable, "selector": {"matchLabels": dict([PODS.split("=")])}}})


def quota(world, memory):
    world.apply({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "memory"}, "spec": {"hard": {"requests.memory": memory}}})


@runs(seconds=150)
def scenario_rollout_is_refused(name):
    """Another release for the same pods, a full quota, a budget of 0: no pod is touched, and each is said. When it is gone, the rollout goes on by itself."""
    with Rollout(name, ticdc={"resources": {"requests": {"memory": "64Mi"}}}) as world:
        world.wait_reason("Looking")
        before = ticdc(world.pods())
        budget(world, 0)
        quota(world, "256Mi")  # three pods and the release's own
        wait_for("the quota counts", lambda: "used" in world.get("resourcequotas", "memory").get("status", {}), 60)
        world.kubectl("apply", "-f", "-", stdin=world.text("two"))
        world.kubectl("patch", "sidecartemplate", "two-ticdc-drain", "--type=merge", "-p", '{"spec": {"rollout": "NewPods"}}')
        world.set_values("AllPods")
        world.wait_reason("Conflict", "two-ticdc-drain", "podSelector")
        world.kubectl("delete", "--ignore-not-found", "-f", "-", stdin=world.text("two"))
        world.wait_reason("Refused", "exceeded quota: memory")
        quota(world, "1Gi")
        world.wait_reason("Refused", "disruption budget")
        assert ticdc(world.pods()) == before and not world.sidecars()
        budget(world, 1)
        assert world.wait_ready()["reason"] == "Complete"
        world.wait_settled()
        return world.finish()


@runs(seconds=150)
def scenario_rollout_meets_changes(name):
    """TiCDC's new template has an image that does not exist: the rollout stops at the first pod. Then there is one pod less in the middle."""
    def set_image(image):
        world.kubectl("patch", "statefulset", "ticdc", "-p", json.dumps({"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}, "template": {
            "spec": {"containers": [{"name": "ticdc", "image": image}]}}}}))
    with Rollout(name, **SLOW) as world:
        world.wait_reason("Looking")
        before = world.pods()
        set_image("registry.local/missing:1")
        world.set_values("AllPods")
        said = world.wait_reason("WaitingForPod", "ticdc-2 does not become Ready", "ErrImageNeverPull", timeout=180)
        assert any(c["type"] == "Stalled" and c["status"] == "True" for c in said["conditions"]), said
        assert ticdc(world.pods()) >= ticdc(before[:2])
        set_image(SIM_IMAGE)
        world.kubectl("delete", "pod", "ticdc-2")

        # ticdc-1 is empty, and still there: what leaves another pod then may go to it.
        world.wait_reason("Draining", "ticdc-1", timeout=180)
        budget(world, 0)
        wait_for("ticdc-1 is drained", lambda: any(d["spec"].get("podName") == "ticdc-1" and d.get("status", {}).get("phase") == "Drained" for d in world.drains()), 60)
        world.kubectl("scale", "statefulset/ticdc", "--replicas=2")
        world.count = 2
        wait_for("ticdc-2 stops", lambda: (world.pod("ticdc-2") or {"metadata": {"deletionTimestamp": "now"}})["metadata"].get("deletionTimestamp"), 30)
        budget(world, 1)
        said = world.wait_ready()
        assert (said["reason"], said["pods"], said["updated"]) == ("Complete", 2, 2), said
        world.wait_settled()
        return world.finish()


class InOrder(Rollout):
    """Kubernetes's default: the StatefulSet creates no pod while one with a lower number is not Ready."""

    def bare_statefulset(self, replicas):
        statefulset = super().bare_statefulset(replicas)
        del statefulset["spec"]["podManagementPolicy"]
        return statefulset


@runs(seconds=150)
def scenario_rollout_out_of_broken_sidecars(name):
    """No pod is Ready, and TiCDC works in all of them. Taken from the last pod on, none would come back."""
    with InOrder(name, "NewPods", deploy=False, pods=2, grace=45) as world:
        world.wait_injecting()
        world.deploy_bare()
        world.kubectl("set", "image", "pods", "-l", PODS, "ticdc-drain=registry.local/missing:1")
        wait_for("no pod is Ready", lambda: not any(map(is_ready, world.pods())), 90)
        before, began = world.pods(), time.time()
        world.set_values("Remove")
        assert world.wait_ready()["reason"] == "Complete" and not world.sidecars()
        world.replaced("Remove, all sidecars broken", before[::-1], began)
        world.wait_settled()
        return world.finish()


def look_and_roll_out(world, operator, before):
    """The commands of docs/install.md, first with Look. They set no other value."""
    steps, began = guide.blocks(), time.time()
    values = guide.rollout_values(world.namespace)
    guide.run(steps["Look first"][0].partition("&&")[0], world.namespace, VALUES=values)
    if operator == "Operator v2":
        world.wait_reason("Paused", f"kubectl -n {world.namespace} patch clusters.core.pingcap.com basic")
        world.kubectl("patch", "cluster.core.pingcap.com", "basic", "--type=merge", "-p", '{"spec":{"paused":false}}')
    world.wait_reason("Looking")
    guide.run(steps["The rollout"][0], world.namespace, timeout=600, VALUES=values)
    assert len(world.sidecars()) == world.count
    world.replaced(operator, before, began)
    world.wait_settled()


@runs(seconds=150)
def scenario_rollout_of_operator_v1(name):
    """A StatefulSet with the labels and the partition that TiDB Operator v1 gives it: it replaces no pod by itself."""
    labels = {"app.kubernetes.io/name": "tidb-cluster", "app.kubernetes.io/managed-by": "tidb-operator", "app.kubernetes.io/instance": "basic"}
    with Rollout(name, None, labels=labels, port=8301, ticdc={"ports": [{"name": "ticdc", "containerPort": 8301}]}) as world:
        world.kubectl("patch", "statefulset", "ticdc", "-p", '{"spec": {"updateStrategy": {"rollingUpdate": {"partition": 3}}}}')
        look_and_roll_out(world, "Operator v1", world.pods())
        return world.finish_healthy()


@runs(seconds=150)
@alarms.expect("Paused")
def scenario_rollout_of_operator_v2(name):
    """Pods without a StatefulSet, written again and again by their operator. While its Cluster is paused, it would make no new ones."""
    with Rollout(name, None, deploy=False) as world:
        maker = PodMaker(world, ["cdc-a", "cdc-b", "cdc-c"], world.bare_pod())
        try:
            wait_for("all pods ready", world.ready, 120)
            wait_for("TiCDC is settled", world.ticdc_settled, 120)
            world.kubectl("patch", "cluster.core.pingcap.com", "basic", "--type=merge", "-p", '{"spec":{"paused":true}}')
            look_and_roll_out(world, "Operator v2", world.pods())
            assert not maker.refused, set(maker.refused)
        finally:
            maker.close()
        return world.finish_healthy()
