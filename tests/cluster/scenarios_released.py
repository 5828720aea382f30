"""Older versions and today's in one cluster: the old objects, values and pods under the new release.

build_images.sh has made the old images and unpacked their trees.
"""

import concurrent.futures
import json
import subprocess
import time

import node
from machine import CACHE, ENVIRONMENT, FOLDER
from scenarios_plugin import lose_sidecar, plugin
from scenarios_requests import apply, status, wait_phase
from scenarios_stops import delete, expect_drained
from scenarios_rollout import ticdc
from schedule import OWN_CLUSTER, runs
from world import ROOT, World, kubectl, wait_for

IMAGE = "docker.io/library/ticdc-drain"
FIRST_TREE, OLD_TREE = CACHE / "first", CACHE / "released"
OLD, NEW = OLD_TREE / "charts" / "ticdc-drain", ROOT / "charts" / "ticdc-drain"


def cluster_part(chart, *action):
    kubectl(*action, "-f", str(chart / "crds"), "-f", str(chart / "cluster"))


class OldWorld(World):
    """A release of an older version (tag: its image and its tree) with three pods whose sidecars the API server has added, and a fourth pod beside them in the same TiCDC cluster: its
    sidecar is of the first version that there was, and came by text that was merged into its StatefulSet."""

    def __init__(self, name, tag="released", **values):
        self.tag = tag
        assert (FIRST_TREE / "commit").exists() and (CACHE / tag / "commit").exists(), "older versions are not in this history: git fetch --unshallow --tags"
        super().__init__(name, install_with=None, start=False, pods=4)
        self.options = [f"--set={key}={value}" for key, value in {**self.values, "image.repository": IMAGE, "image.pullPolicy": "Never"}.items()]
        self.kubectl("install", "ticdc-drain", str(CACHE / tag / "charts" / "ticdc-drain"), "--skip-crds", *self.options, f"--set=image.tag={tag},preflight.enabled=true",
                     *(f"--set={key.replace('_', '.')}={value}" for key, value in values.items()), program="helm")
        kubectl("api-resources")
        if values:
            wait_for(f"{name}: pods get a sidecar", lambda: "ticdc-drain" in self.would_be(), 60)
        self.apply(self.bare_statefulset(3))
        self.add_merged()
        wait_for(f"{name}: all pods ready", self.ready, 180)

    def add_merged(self):
        item = self.bare_statefulset(0)
        item["metadata"]["name"] = "merged"
        item["spec"]["selector"]["matchLabels"] = item["spec"]["template"]["metadata"]["labels"] = {
            **item["spec"]["selector"]["matchLabels"], "test.example/sidecar": "merged"}
        self.apply(item)
        objects = self.kubectl("template", "ticdc-drain", str(FIRST_TREE / "charts" / "ticdc-drain"), "--show-only=templates/configmap.yaml", *self.options,
                               "--set=image.tag=first", program="helm")
        text = json.loads(self.kubectl("create", "--dry-run=client", "-o", "json", "-f", "-", stdin=objects))["data"]["pod.yaml"]
        self.kubectl("patch", "statefulset", "merged", "-p", text)
        self.kubectl("scale", "statefulset/merged", "--replicas=1")

    def sidecars(self):
        """By pod: the image of its sidecar, and since when that runs."""
        return {pod["metadata"]["name"]: (c["image"].rsplit(":", 1)[1], c["state"].get("running", {}).get("startedAt")) for pod in self.pods()
                for c in pod["status"]["containerStatuses"] + pod["status"].get("initContainerStatuses", []) if c["name"] == "ticdc-drain"}

    def upgrade(self, *settings):
        self.kubectl("upgrade", "ticdc-drain", str(NEW), "--reset-then-reuse-values", "--set=image.tag=latest", *(f"--set={s}" for s in settings), program="helm")


def old_plugin(world, *args):
    done = subprocess.run(["sh", str(OLD_TREE / "cmd" / "kubectl-ticdc_drain"), *args, "-n", world.namespace], env=ENVIRONMENT, capture_output=True,
                          text=True, timeout=600, check=False)
    assert done.returncode == 0, f"{args}: {done.stdout}{done.stderr}"


def wait_for_template(world):
    world.kubectl("wait", "sidecartemplate/ticdc-drain", "--for=condition=Ready", "--timeout=300s", timeout=330)


def old_ways(name):
    """What brought the sidecars in at the time, and the upgrade of docs/reference/older-ways.md for that."""
    with_plugin = OldWorld(name + "-plugin")
    old_plugin(with_plugin, "rollout", "ticdc")
    yield with_plugin, lambda: (with_plugin.upgrade(), plugin(with_plugin, "upgrade"))
    with_value = OldWorld(name + "-value", sidecarTemplate_enabled="true")
    yield with_value, lambda: (with_value.upgrade(), wait_for_template(with_value))
    cluster_part(CACHE / "0.3.0" / "charts" / "ticdc-drain", "apply")
    all_pods = OldWorld(name + "-all-pods", "0.3.0", sidecarTemplate_rollout="AllPods")
    yield all_pods, lambda: (all_pods.upgrade(), wait_for_template(all_pods))


@runs(when=OWN_CLUSTER, seconds=130)
def scenario_released_rollout(name):
    """Three releases of 0.2.0 and 0.3.0 are upgraded: running sidecars get the new image, and no TiCDC restarts."""
    cluster_part(OLD, "apply")
    rows, ways = [], list(old_ways(name))
    try:
        had = [(ticdc(world.pods()), world.sidecars()) for world, _ in ways]
        assert all([image for image, _ in sidecars.values()].count(world.tag) == 3 for (world, _), (_, sidecars) in zip(ways, had)), had
        cluster_part(NEW, "apply")
        wait_for("the name ticdc is left to TiDB Operator", lambda: not any(
            "ticdc" in kind.get("categories", []) for kind in node.read("/apis/drain.ticdc.dev/v1alpha1")["resources"]), 30)
        with concurrent.futures.ThreadPoolExecutor(len(ways)) as pool:
            list(pool.map(lambda way: way[1](), ways))
        for (world, _), (running, sidecars) in zip(ways, had):
            world.wait_settled()
            assert ticdc(world.pods()) == running, (running, ticdc(world.pods()))
            now = world.sidecars()
            assert all(image == "latest" for pod, (image, _) in now.items() if pod != "merged-0"), now
            # Only the plugin changes a StatefulSet that has the text, and its pods with it: docs/reference/older-ways.md.
            assert now["merged-0"] == sidecars["merged-0"] or (world is ways[0][0] and now["merged-0"][0] == "latest"), (sidecars, now)
            rows += world.finish()
    finally:
        for world, _ in ways:
            world.close()
    return rows


class MergedWorld(World):
    """The text of the release's ConfigMap is merged into the StatefulSet, whose pods come with it."""

    def __init__(self, name, chart, **options):
        assert (OLD_TREE / "commit").exists(), "the last release is not in this history. Fetch it: git fetch --unshallow --tags"
        super().__init__(name, install_with=None, start=False, **options)
        values = {**self.values, "image.repository": IMAGE, "image.tag": "released", "image.pullPolicy": "Never"}
        self.kubectl("install", "ticdc-drain", str(chart), *(f"--set={key}={value}" for key, value in values.items()), program="helm")
        kubectl("api-resources")  # kubectl remembers what was there before the CRD, and then knows no "drains"
        self.apply(self.bare_statefulset(0))
        self.merge()
        self.kubectl("scale", "statefulset/ticdc", f"--replicas={self.count}")

    def merge(self):
        self.kubectl("patch", "statefulset", "ticdc", "-p", self.text("pod.yaml"))

    def stand_in(self, pod_name):
        """Its sidecar is lost: that of the first pod drains it, on request."""
        lose_sidecar(self, pod_name)
        apply(self, "without-a-sidecar", podName=pod_name)
        wait_phase(self, "without-a-sidecar", "Drained")
        held = self.capture(self.pod(pod_name))["truth"]
        assert not any(held.values()), f"Drained, and truth says {held}"

    def upgrade_crd(self):
        """A new CRD soon ends all watches of DrainRequests. This returns when the sidecars watch them again, because a
        pod of 0.2.0 that stops in between may leave its report open. The namespace must have a request."""
        path = f"{self._path('drainrequests')}?watch=1&timeoutSeconds=60"
        with subprocess.Popen(["kubectl", "get", "--raw", path], env=ENVIRONMENT, stdout=subprocess.PIPE) as watch:
            assert watch.stdout.readline(), "the watch has not begun"
            cluster_part(NEW, "apply")
            watch.communicate()
        for name in [pod["metadata"]["name"] for pod in self.pods()]:
            apply(self, f"dry-run-{name}", podName=name, dryRun=True)
            wait_for(f"the sidecar of {name} watches again", lambda name=name: status(self, f"dry-run-{name}"), 60)


@runs(when=OWN_CLUSTER, seconds=70)
def scenario_released_upgrade(name):
    """By somebody who has one namespace, under the CRD of then; then the CRD; then one pod. Each is drained, whichever sidecar it has."""
    with MergedWorld(name, OLD) as world:
        world.kubectl("create", "rolebinding", "jane", "--clusterrole=admin", "--user=jane")
        world.wait_settled()
        before = world.pods()
        apply(world, "before-the-upgrade", podName="ticdc-2")
        wait_phase(world, "before-the-upgrade", "Drained")
        kubectl("package", str(NEW), "--version=99.0.0", "--app-version=99.0.0", f"--destination={FOLDER}", program="helm")
        world.kubectl("upgrade", "ticdc-drain", f"{FOLDER}/ticdc-drain-99.0.0.tgz", "--reset-then-reuse-values", "--set=image.tag=latest",
                      "--kube-as-user=jane", program="helm")
        world.upgrade_crd()
        assert [pod["metadata"]["uid"] for pod in world.pods()] == [pod["metadata"]["uid"] for pod in before]

        world.kubectl("patch", "statefulset", "ticdc", "-p", '{"spec": {"updateStrategy": {"rollingUpdate": {"partition": 2}}}}')
        began = time.time()
        world.merge()
        expect_drained(world, "new text for a drained pod", before[2], began)
        expect_drained(world, "old sidecar, new release", before[1], delete(world, before[1]))
        world.wait_settled()
        world.stand_in("ticdc-2")
        return world.finish()
