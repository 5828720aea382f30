"""The system chart, by the commands of the manual: an upgrade, the change to the policies, and removal."""

import contextlib
import functools
import json
import subprocess
import threading

import guide
import node
from machine import ENVIRONMENT, FOLDER, KUBERNETES, LAST_RELEASE
from scenarios_requests import apply, wait_phase
from scenarios_rollout import ticdc
from schedule import OWN_CLUSTER, runs
from world import CHART, ROOT, SYSTEM, SYSTEM_NAMESPACE, World, kubectl, wait_for

HAS_POLICIES = KUBERNETES == "1.37"
DEFAULT_LABEL = {"app.kubernetes.io/component": "ticdc"}


def helm(*args):
    return kubectl(*map(str, args), program="helm", timeout=330)


@functools.cache
def package(tree=ROOT, tag="latest"):
    """The system chart of a tree as it is published, but with the tag of an image that the node has."""
    folder = FOLDER / f"charts-{tag}"
    helm("package", tree / "charts" / SYSTEM, f"--app-version={tag}", f"--destination={folder}")
    return next(folder.glob(f"{SYSTEM}-*.tgz"))


def run_documented(words, page="install.md"):
    """Runs the page's only block of commands that has these words."""
    commands = guide.block_with(f"docs/{page}", words)
    done = subprocess.run(["sh", "-ec", guide.with_function(commands)], cwd=FOLDER,
                          env={**ENVIRONMENT, "SYSTEM": str(package())},
                          capture_output=True, text=True, timeout=400, check=False)
    assert done.returncode == 0, commands + done.stdout + done.stderr


def install_as_readme():
    helm("upgrade", "--install", SYSTEM, package(), "-n", SYSTEM_NAMESPACE, "--create-namespace",
         "--reset-then-reuse-values", "--wait")


def install_last_system_chart(*options):
    helm("install", SYSTEM, package(LAST_RELEASE, "last"), "-n", SYSTEM_NAMESPACE, "--create-namespace", "--wait",
         *options)


class EveryPodGetsASidecar(threading.Thread):
    """A context that creates TiCDC pods as dry runs, without a pause. It fails if a pod gets no sidecar."""

    def __init__(self, world, during):
        super().__init__(daemon=True)
        self.world, self.during = world, during
        self.ended = threading.Event()
        self.count = 0
        self.failures = []

    def gets_sidecar(self):
        pod = {"metadata": {"generateName": "new-", "labels": self.world.labels}, "spec": self.world.bare_pod()}
        created = node.ask("POST", f"/api/v1/namespaces/{self.world.namespace}/pods?dryRun=All", pod)
        return any(container["name"] == "ticdc-drain" for container in created["spec"]["containers"])

    def run(self):
        while not self.ended.is_set():
            self.count += 1
            try:
                if not self.gets_sidecar():
                    self.failures.append(f"pod {self.count} has no sidecar")
            except OSError as error:
                self.failures.append(f"pod {self.count}: {error}")

    def __enter__(self):
        wait_for("pods get a sidecar", self.gets_sidecar, 60)
        self.start()

    def __exit__(self, exception, *_):
        wait_for("enough pods were tried", lambda: self.count > 20, 60)
        self.ended.set()
        self.join()
        print(f"     {self.during}: {self.count} new pods, {len(self.failures)} without a sidecar", flush=True)
        if not exception:
            assert not self.failures, (self.during, self.count, self.failures[:10])


def webhook_pods():
    selector = f"labelSelector=app.kubernetes.io/name%3D{SYSTEM}"
    return node.read(f"/api/v1/namespaces/{SYSTEM_NAMESPACE}/pods?{selector}")["items"]


def wait_until_old_webhook_is_gone():
    def images():
        return {pod["spec"]["containers"][0]["image"] for pod in webhook_pods()}
    wait_for("the old webhook is gone", lambda: len(images()) <= 1, 90)


@contextlib.contextmanager
def upgrade_from_last_release(world):
    """No new pod lacks its sidecar, up to the end of the last release's webhook."""
    with EveryPodGetsASidecar(world, "upgrade of the system chart"):
        yield
        wait_until_old_webhook_is_gone()


def asked_labels():
    configuration = node.read(f"/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/{SYSTEM}")
    return [webhook["objectSelector"].get("matchLabels") for webhook in configuration["webhooks"]
            if webhook["name"].startswith("first-")]


def expect_objects_of_the_chart():
    """The CRDs, policies and roles are the release's own, and nothing of their older content is left."""
    documents = helm("get", "manifest", SYSTEM, "-n", SYSTEM_NAMESPACE).split("\n---\n")
    manifest = "\n---\n".join(text for text in documents if "templates/webhook.yaml" not in text)
    live = json.loads(kubectl("get", "-o", "json", "-f", "-", stdin=manifest))["items"]
    replaced = kubectl("replace", "--dry-run=server", "-o", r"jsonpath={.spec}{.rules}{'\n'}", "-f", "-",
                       stdin=manifest)
    for item, wanted in zip(live, replaced.splitlines(), strict=True):
        assert item["metadata"]["annotations"]["meta.helm.sh/release-name"] == SYSTEM, item["metadata"]
        content = item.get("spec", item.get("rules"))
        assert content == json.loads(wanted), (item["kind"], item["metadata"]["name"], json.dumps(content), wanted)
    kinds = node.read("/apis/drain.ticdc.dev/v1alpha1")["resources"]
    assert not any("ticdc" in kind.get("categories", []) for kind in kinds), "the name ticdc is TiDB Operator's"


def user_objects(world):
    return {item["metadata"]["uid"]: item["spec"] for item in
            [world.get("sidecartemplates", "ticdc-drain"), world.get("drainrequests", "before")]}


def expect_old_values_and_add_pods():
    """The first installation's values outlive the upgrades, and its entry of `pods` one that adds another team's."""
    assert webhook_pods()[0]["spec"]["imagePullSecrets"] == [{"name": "registry"}]
    run_documented("pods[0].app=cdc")
    assert asked_labels() == [DEFAULT_LABEL, {"team": "old"}, {"app": "cdc"}, None], asked_labels()


def change_to_webhook_and_back():
    for admission in ("both", "webhook"):
        helm("upgrade", SYSTEM, package(), "-n", SYSTEM_NAMESPACE, f"--set=admission={admission}", "--wait")
    assert not kubectl("get", "mutatingadmissionpolicies", "-o", "name")
    run_documented("admission=auto")
    wait_for("the webhook's pods are gone", lambda: not webhook_pods(), 90)
    assert not kubectl("get", "mutatingwebhookconfigurations", "-o", "name")


def remove_and_install_again(world):
    """The CRDs and their objects stay."""
    before = user_objects(world)
    run_documented("helm uninstall ticdc-drain-system", "tasks.md")
    assert "ticdc-drain" not in kubectl("get", "clusterroles,validatingadmissionpolicies", "-o", "name")
    install_as_readme()
    assert user_objects(world) == before


@runs(when=OWN_CLUSTER, seconds=150)
def scenario_system_chart(name):
    """The last release's is upgraded and changed. No TiCDC restarts, and no new pod lacks its sidecar."""
    install_last_system_chart("--set=pods[0].team=old,image.pullSecrets={registry}")
    with World(name, pods=2, install_with=None, start=False, labels={"team": "old"}) as world:
        helm("install", "ticdc-drain", LAST_RELEASE / "charts" / "ticdc-drain", "-n", name,
             "--set=image.tag=last,sidecarTemplate.rollout=AllPods")
        world.wait_injecting()
        world.deploy_bare()
        apply(world, "before", podName="ticdc-1", dryRun=True)
        wait_phase(world, "before", "DryRun")
        running, objects = ticdc(world.pods()), user_objects(world)

        with upgrade_from_last_release(world):
            install_as_readme()
        expect_objects_of_the_chart()
        assert user_objects(world) == objects

        with EveryPodGetsASidecar(world, "later upgrades"):
            install_as_readme()
            if HAS_POLICIES:
                change_to_webhook_and_back()
            else:
                expect_old_values_and_add_pods()

        helm("upgrade", "ticdc-drain", CHART, "-n", name, "--reset-then-reuse-values", "--set=image.tag=latest")
        world.kubectl("wait", "sidecartemplate/ticdc-drain", "--for=condition=Ready", "--timeout=200s", timeout=230)
        assert all(pod["spec"]["containers"][-1]["image"] == "ticdc-drain:latest" for pod in world.pods())
        remove_and_install_again(world)
        assert ticdc(world.pods()) == running
        rows = world.finish()
    run_documented("helm uninstall ticdc-drain-system", "tasks.md")
    run_documented("kubectl delete crd", "tasks.md")
    return rows
