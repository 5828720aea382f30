"""What `make publish` delivers: the blocks for scripts install it, and its image has a record of all it contains."""

import hashlib
import json
import pathlib
import re
import subprocess
import tarfile
import time

import guide
import registry
from machine import CACHE, FOLDER
from registry import ROOT
from schedule import OWN_CLUSTER, runs
from world import World, wait_for

NEWER = "99.0.0"
STEPS = guide.blocks()
# The blocks that "In a script" names. Each must succeed before the next begins.
DRY_RUN = [*STEPS["The system chart"], *STEPS["Your values"], *STEPS["Look first"]]
ROLLOUT, = STEPS["The rollout"]
DELETION, = STEPS["See that it works"]
REMOVAL, = guide.blocks("tasks.md")["Remove"]
# The reader's edit of the values file.
ENABLE_BUDGET = """sed -i 's/^  enabled: false/  enabled: true/' "$VALUES"\n"""


class OperatorWorld(World):
    """The pods have the names, the labels and the port that TiDB Operator v1 gives them."""

    def __init__(self, name):
        labels = {"app.kubernetes.io/name": "tidb-cluster", "app.kubernetes.io/managed-by": "tidb-operator",
                  "app.kubernetes.io/instance": "basic"}
        super().__init__(name, pods=2, install_with=None, start=False, labels=labels, port=8301,
                         ticdc={"ports": [{"name": "ticdc", "containerPort": 8301}]})

    def bare_statefulset(self, replicas):
        return {**super().bare_statefulset(replicas), "metadata": {"name": "basic-ticdc"}}


def run_script(address, namespace, *blocks):
    """Runs blocks of install.md as they are written, in one shell outside the checkout. Returns what they print."""
    # The option -e alone would overlook a failure in the middle of a chain of &&.
    commands = '[ "$?" = 0 ]\n'.join(blocks)
    done = subprocess.run(["sh", "-ec", commands], cwd=FOLDER, capture_output=True, text=True, timeout=400, check=False,
                          env={**registry.ENVIRONMENT, "REGISTRY": address, "NS": namespace,
                               "CHART": f"oci://{address}/charts/ticdc-drain",
                               "VALUES": str(FOLDER / f"{namespace}.values.yaml")})
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def expect_release_asks_for_system_chart(address, namespace):
    command = ["helm", "install", "early", f"oci://{address}/charts/ticdc-drain", "-n", namespace,
               "--set=sidecarTemplate.rollout=AllPods"]
    done = subprocess.run(command, env=registry.ENVIRONMENT, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode and "install the system chart" in done.stderr, done.stdout + done.stderr


def sidecars(world):
    """The status of each sidecar container."""
    statuses = [pod["status"].get(kind, []) for pod in world.pods()
                for kind in ("initContainerStatuses", "containerStatuses")]
    return [status for status in sum(statuses, []) if status["name"] == "ticdc-drain"]


def wait_for_image(world, image):
    def all_run_it():
        return [status["image"] for status in sidecars(world) if status["ready"]] == [image] * world.count

    wait_for(f"all sidecars run {image}", all_run_it, 240)
    world.wait_settled()


def expect_dry_run_changes_no_pod(world, address):
    pods = {pod["metadata"]["uid"] for pod in world.pods()}
    printed = run_script(address, world.namespace, *DRY_RUN)
    assert "Looking" in printed.split(), printed
    assert {pod["metadata"]["uid"] for pod in world.pods()} == pods, "the dry run has replaced pods"


def budgets(world):
    """{name: the number of evictions that it allows}."""
    items = json.loads(world.kubectl("get", "pdb", "-o", "json"))["items"]
    return {item["metadata"]["name"]: item["status"]["disruptionsAllowed"] for item in items}


def expect_recommended_state(world):
    world.kubectl("wait", "sidecartemplate/ticdc-drain", "--for=condition=Ready", "--timeout=100s")
    template = world.get("sidecartemplates", "ticdc-drain")
    assert (template["spec"]["rollout"], template["status"]["reason"]) == ("AllPods", "Complete"), template
    assert "pause-lagging-seconds: 30" in world.settings_file()
    wait_for("the release's budget allows one eviction", lambda: budgets(world) == {"ticdc-drain": 1}, 60)


def install_repeat_upgrade_drain(world):
    address, pushed_image = registry.publish("readme")
    world.deploy_bare()
    expect_release_asks_for_system_chart(address, world.namespace)
    expect_dry_run_changes_no_pod(world, address)

    run_script(address, world.namespace, ROLLOUT)
    wait_for_image(world, f"{address}/ticdc-drain:{guide.VERSION}")
    assert {status["imageID"] for status in sidecars(world)} == {pushed_image}, sidecars(world)
    pods = {pod["metadata"]["uid"] for pod in world.pods()}
    run_script(address, world.namespace, ENABLE_BUDGET, ROLLOUT)
    expect_recommended_state(world)

    template = world.get("sidecartemplates", "ticdc-drain")["spec"]
    run_script(address, world.namespace, *DRY_RUN, ROLLOUT)
    assert world.get("sidecartemplates", "ticdc-drain")["spec"] == template

    registry.publish("readme", NEWER)
    run_script(address, world.namespace, *DRY_RUN, ROLLOUT)
    wait_for_image(world, f"{address}/ticdc-drain:{NEWER}")
    assert {pod["metadata"]["uid"] for pod in world.pods()} == pods, "a repetition or a new image has replaced pods"
    expect_recommended_state(world)

    # The rollout has replaced the highest ordinal first, and has then drained the other pod into it.
    pod = world.pod("basic-ticdc-1")
    assert world.capture(pod)["truth"]["dispatchers"] > 0
    began = time.time()
    printed = run_script(address, world.namespace, DELETION)
    assert re.search(rf"(?m)^basic-ticdc-1-{pod['metadata']['uid'][:8]} .* Drained ", printed), printed
    world.wait_stopped(pod)
    report = world.row("kubectl delete pod", pod, began, grace=600)
    assert (report["phase"], report["reason"]) == ("Drained", "ProvenEmpty"), report
    world.wait_settled()

    run_script(address, world.namespace, f"VERSION={NEWER}\n", guide.with_function(REMOVAL))
    assert len(world.pods()) == world.count and not sidecars(world), world.pods()
    assert not world.items("sidecartemplates")


@runs(on=("1.34",), when=OWN_CLUSTER, seconds=250)
def scenario_publish(name):
    """The same commands install, change nothing when they are repeated, and upgrade. No pod stops with work."""
    with OperatorWorld(name) as world:
        install_repeat_upgrade_drain(world)
        return world.finish()


def image_files():
    """{path: content} of the regular files in the image that the pods run."""
    with tarfile.open(CACHE / "images" / "ticdc-drain.tar") as archive:
        layer, = json.load(archive.extractfile("manifest.json"))[0]["Layers"]
        with tarfile.open(fileobj=archive.extractfile(layer)) as files:
            return {member.name: files.extractfile(member).read() for member in files if member.isfile()}


@runs(seconds=1)
def scenario_image_contents(_):
    """Each shared object belongs to a package that has a record, a licence, and an entry in the SBOM."""
    files = image_files()
    assert b'VERSION_ID="13"' in files["etc/os-release"]
    assert files["usr/share/doc/ticdc-drain/LICENSE"] == (ROOT / "LICENSE").read_bytes()

    owners = {line: pathlib.Path(path).stem for path in files if path.endswith(".md5sums")
              for line in files[path].decode().splitlines()}
    shared_objects = {path for path in files if files[path].startswith(b"\x7fELF")}
    shared_objects.remove("usr/local/bin/ticdc-drain-sidecar")
    assert any("/libcurl.so" in path for path in shared_objects), shared_objects

    versions = {}
    for path in shared_objects:
        package = owners.get(f"{hashlib.md5(files[path]).hexdigest()}  {path}")
        assert package, f"{path} belongs to no package"
        record = files[f"var/lib/dpkg/status.d/{package}"].decode()
        assert "\nStatus: install ok installed\n" in record, record
        versions[package] = re.search(r"(?m)^Version: (.*)", record)[1]
        licence = files[f"usr/share/doc/{package}/copyright"].decode()
        for text in re.findall(r"usr/share/common-licenses/[\w.-]*\w", licence):
            assert text in files, f"the licence of {package} refers to {text}"

    components = json.loads(files["usr/share/doc/ticdc-drain/bom.json"])["components"]
    assert {item["name"]: item["version"] for item in components if item["type"] == "library"} == versions
