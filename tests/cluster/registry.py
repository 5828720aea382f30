"""An OCI registry in the machine, and `make publish` to it. It is Debian's docker-registry, and ends with the machine.

It has a certificate of the cluster's authority, so commands need no flag: only ENVIRONMENT, which trusts that CA.
"""

import functools
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile
import threading

import machine
import node
from machine import CACHE, FOLDER, HERE

ROOT = HERE.parent.parent
PORT = 5000
HOST = f"{node.ADDRESS}:{PORT}"
ENVIRONMENT = {**machine.ENVIRONMENT, "SSL_CERT_FILE": f"{FOLDER}/ca.crt"}
# The machine has no way out of its network, so the image is built from the layers that build_images.sh has left.
BUILDER = {"DOCKER": f"buildah --root {CACHE}/layers --runroot {CACHE}/layers-run",
           "BUILD_FLAGS": "--pull-never --layers", "STORAGE_DRIVER": "overlay", "BUILDAH_ISOLATION": "chroot"}

_lock = threading.Lock()


@functools.cache
def _start():
    node.write("registry.json", {
        "version": "0.1",
        "storage": {"filesystem": {"rootdirectory": f"{FOLDER}/registry"}},
        "http": {"addr": HOST, "tls": {"certificate": f"{FOLDER}/server.crt", "key": f"{FOLDER}/server.key"}}})
    node.trust_registry(HOST, FOLDER / "ca.crt")
    with open(FOLDER / "logs" / "registry.log", "ab") as log:
        subprocess.Popen(["docker-registry", "serve", f"{FOLDER}/registry.json"], env=ENVIRONMENT,
                         stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
    node.wait_for("the registry listens", _listens)


def _listens():
    with socket.create_connection((node.ADDRESS, PORT), timeout=2):
        return True


def publish(path, version=None, checkout=ROOT, **variables):
    """Publishes a checkout below a path of the registry, for amd64 alone, optionally as another version.

    Returns the value of REGISTRY, and the image by its digest.
    """
    registry = f"{HOST}/{path}"
    _start()
    with tempfile.TemporaryDirectory(dir=FOLDER) as folder:
        tree = pathlib.Path(folder) / "source"  # a copy: the scenarios of other machines publish at the same time
        shutil.copytree(checkout, tree, symlinks=True, ignore=shutil.ignore_patterns(".git", "build"))
        if version:
            for chart in tree.glob("charts/*/Chart.yaml"):
                chart.write_text(re.sub(r"(?m)^(version|appVersion):.*", rf"\1: {version}", chart.read_text()))
        done = subprocess.run(["make", "publish", f"REGISTRY={registry}", "PLATFORMS=linux/amd64"], cwd=tree,
                              env={**ENVIRONMENT, **BUILDER, **variables}, capture_output=True, text=True, timeout=900,
                              check=False)
        if done.returncode:
            raise RuntimeError(f"make publish: {done.stdout}{done.stderr}")
        return registry, (tree / "build/publish/digests").read_text().split()[0]


_publish_once = functools.cache(publish)


def published():
    """REGISTRY for scenarios that install this checkout. The first call publishes it."""
    with _lock:
        return _publish_once("team")[0]
