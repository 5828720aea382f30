"""Deletes each object of both charts in turn, on real API servers with a running controller, and prints a table.

    sweep.py CACHE SIDECAR [WORD...]    as root, in a network namespace of its own; `make sweep` calls it

Within 3 minutes, either `kubectl ticdc-drain check` fails and the commands that it prints repair the damage; or new
pods still get a working sidecar, and a controller still keeps the status true.
Words select rows: release, policies, webhook, or a part of KIND/NAME.

Each object of the release is deleted in a namespace of its own, all at the same time. An object of the system chart
affects a whole cluster, so several API servers share those. loopback_node.py stands in for the kubelet.
"""
import base64
import concurrent.futures
import contextlib
import json
import os
import pathlib
import queue
import re
import subprocess
import sys
import tempfile
import threading
import time

from api_server import ROOT, ApiServer, start, start_etcd
from loopback_node import MERGE, LoopbackNode

CACHE, SIDECAR, WORDS = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]).resolve(), sys.argv[3:]
KUBERNETES = CACHE / "kubernetes"
CHART, SYSTEM_CHART = ROOT / "charts" / "ticdc-drain", ROOT / "charts" / "ticdc-drain-system"
WHOLE_CHART = "the whole chart"
SERVERS = {"policies": 3, "webhook": 3}  # for the system chart's objects, by its value `admission`
STARTING = threading.Lock()  # an API server gives up if it gets too little processor time while it starts
LIMIT = 180  # seconds
CHECK_PERIOD = 10  # seconds
CACHES_EXPIRE = 20  # seconds for which an API server may go on using a deleted token, role or policy
CONTROLLERS = "clusterrole-aggregation,deployment,garbagecollector,replicaset,serviceaccount-token,statefulset"
CURE = re.compile(r"helm upgrade .*? --reset-then-reuse-values(?: --wait| --set \S+)?"
                  r"|kubectl(?: -n \S+)+ (?:rollout restart deployment|delete secret) [-a-z]+")
POD = {"metadata": {"labels": {"app.kubernetes.io/component": "ticdc"}},
       "spec": {"containers": [{"name": "ticdc", "image": "ticdc:1"}]}}


def wait_for(condition, period=5):
    """Returns the condition's first true value, or None after LIMIT."""
    deadline = time.monotonic() + LIMIT
    while not (result := condition()) and time.monotonic() < deadline:
        time.sleep(period)
    return result or None


def objects_of(*args):
    """KIND/NAME of each object of a chart."""
    text = subprocess.run([CACHE / "bin" / "helm", "template", "--kube-version=1.37.0", *args],
                          capture_output=True, text=True, check=True).stdout
    found = [re.search(r"(?ms)^kind: (\S+).*?^  name: (\S+)", document) for document in text.split("\n---\n")]
    return [f"{match[1]}/{match[2]}" for match in found if match]


def selected(chart, objects):
    return [name for name in objects if not WORDS or any(word == chart or word in name for word in WORDS)]


class Cluster(ApiServer):
    """An API server with the controllers that the charts need, and the system chart."""

    def __init__(self, stack, folder, number, etcd, admission):
        with STARTING:
            super().__init__(folder, f"server-{number}", KUBERNETES / "kube-apiserver", etcd, CACHE / "bin",
                             f"127.{96 + number}")
            stack.callback(end, self.process)
            self.wait_ready()
        self.admission = admission
        stack.callback(end, start(
            self.folder, "controllers", KUBERNETES / "kube-controller-manager", f"--controllers={CONTROLLERS}",
            f"--kubeconfig={self.folder}/admin.kubeconfig", "--leader-elect=false", "--secure-port=0",
            f"--service-account-private-key-file={self.folder}/accounts.key", f"--root-ca-file={self.folder}/ca.crt"))
        node = LoopbackNode(self, SIDECAR)
        node.start()
        stack.callback(node.stop)
        (self.folder / "bin").mkdir()
        for name, program in ("helm", "helm"), ("kubectl", "kubectl-current"):
            (self.folder / "bin" / name).symlink_to((CACHE / "bin" / program).resolve())
        self.install_system_chart()

    def install_system_chart(self):
        self.shell(f"helm upgrade --install ticdc-drain-system {SYSTEM_CHART} -n ticdc-drain --create-namespace --wait "
                   f"--set admission={self.admission},replicas=1", check=True)

    def shell(self, command, check=False):
        environment = {"PATH": f"{self.folder}/bin:{os.defpath}", "HOME": str(self.folder), "CHART": str(CHART),
                       "KUBECONFIG": f"{self.folder}/admin.kubeconfig", "GOGC": "off"}
        done = subprocess.run(command, shell=True, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, check=False)
        if check and done.returncode:
            raise RuntimeError(f"{command}: {done.stdout}")
        return done


class Release:
    """A release with two TiCDC pods, in a new namespace."""

    def __init__(self, cluster, namespace):
        self.cluster, self.namespace = cluster, namespace
        self.pods = f"/api/v1/namespaces/{namespace}/pods"
        self.resources = f"/apis/drain.ticdc.dev/v1alpha1/namespaces/{namespace}"
        cluster.shell(f"helm install ticdc-drain {CHART} -n {namespace} --create-namespace --wait "
                      "--set sidecarTemplate.rollout=AllPods", check=True)
        if self.template()["status"]["reason"] != "NoPods":
            raise RuntimeError(f"helm --wait has not waited for the status: {self.template()['status']}")
        if not wait_for(self.gets_working_sidecar, period=1):
            raise RuntimeError("new pods get no working sidecar after the installation")
        spec = {"replicas": 2, "selector": {"matchLabels": POD["metadata"]["labels"]}, "template": POD,
                "podManagementPolicy": "Parallel"}
        cluster.ask("POST", f"/apis/apps/v1/namespaces/{namespace}/statefulsets",
                    {"metadata": {"name": "ticdc"}, "spec": spec})
        if not wait_for(self.is_well, period=2):
            raise RuntimeError(f"the installation does not complete: {self.template().get('status')}")

    def template(self):
        return self.cluster.ask("GET", f"{self.resources}/sidecartemplates/ticdc-drain")[1]

    def is_complete(self):
        template = self.template()
        return (template["kind"] == "SidecarTemplate" and template["status"]["reason"] == "Complete" and
                template["status"]["observedGeneration"] == template["metadata"]["generation"])

    def gets_working_sidecar(self):
        """True if a new pod gets a sidecar whose token passes the sidecar's readiness checks."""
        ask = self.cluster.ask
        pod = ask("POST", f"{self.pods}?dryRun=All", {**POD, "metadata": {**POD["metadata"], "name": "new"}})[1]
        secret = ask("GET", f"/api/v1/namespaces/{self.namespace}/secrets/ticdc-drain-token")[1]
        token = base64.b64decode(secret.get("data", {}).get("token", "")).decode()
        if not token or len(pod.get("spec", {}).get("containers", [])) != 2:
            return False
        return all(ask("GET", path, token=token)[0] == 200 for path in (self.pods, f"{self.resources}/drainrequests"))

    def check(self):
        """What `check` prints if it fails, else an empty text."""
        done = self.cluster.shell(f"sh {ROOT}/cmd/kubectl-ticdc_drain check -n {self.namespace}")
        return done.stdout if done.returncode else ""

    def is_well(self):
        return self.is_complete() and self.gets_working_sidecar() and not self.check()

    def change_spec(self):
        """The controller must then run all its checks and write the status, or that status stays old."""
        only = None if self.template().get("spec", {}).get("rolloutOnly") else "ticdc"
        self.cluster.ask("PATCH", f"{self.resources}/sidecartemplates/ticdc-drain", {"spec": {"rolloutOnly": only}},
                         MERGE)

    def has_working_controller(self):
        self.change_spec()
        return wait_for(self.is_well, period=3)

    def await_complaint(self, deleted):
        """Returns what `check` says, or an empty text if the deletion does no harm to new pods."""
        while not (complaint := self.check()):
            age = time.monotonic() - deleted
            if age > CACHES_EXPIRE and self.gets_working_sidecar():
                return ""
            if age > LIMIT:
                raise RuntimeError("new pods get no working sidecar, and check passes")
            time.sleep(CHECK_PERIOD)
        return complaint

    def cure(self, complaint):
        """Runs the commands of the complaint, and returns them in short."""
        commands = list(dict.fromkeys(CURE.findall(complaint)))
        if not commands:
            raise RuntimeError(f"check names no command: {complaint}")
        for command in commands:
            self.cluster.shell(command.replace('"oci://$REGISTRY/charts/ticdc-drain-system"', str(SYSTEM_CHART)),
                               check=True)
        if not wait_for(self.is_well) or not self.has_working_controller():
            raise RuntimeError(f"the cure does not work: {complaint} Afterwards: {self.check()}")
        return "; ".join(re.sub(r' -n \S+| --\S+| "\S+| [0-9.]+', "", command) for command in commands)

    def sweep(self, name, namespace):
        """Deletes the object, and returns what has happened."""
        delete = "helm uninstall ticdc-drain-system" if name == WHOLE_CHART else f"kubectl delete {name}"
        self.cluster.shell(f"{delete} -n {namespace}", check=True)
        deleted = time.monotonic()
        complaint = self.await_complaint(deleted)
        if complaint:
            seconds = time.monotonic() - deleted
            cause = re.search(r"(?m)^(?:WRONG  )(.*?)(?:[:.] |$)", complaint)
            return f"check fails after {seconds:.0f} s: {cause and cause[1]} | {self.cure(complaint)}"
        if not self.has_working_controller():
            raise RuntimeError(f"check passed, but no controller keeps the status true: {self.check()}")
        if namespace != self.namespace:
            self.cluster.install_system_chart()
            if not wait_for(self.gets_working_sidecar, period=1):
                raise RuntimeError("new pods get no working sidecar after the object has come back")
        return "new pods get a working sidecar, and the status stays true | none needed"


def end(process):
    process.kill()
    process.wait()


def sweep_object(chart, name, release, namespace):
    """Prints the row, and returns whether the rule holds."""
    try:
        result = release.sweep(name, namespace)
    except RuntimeError as error:
        result = f"FAILED | {json.dumps(str(error))}"
    print(f"| {chart} | {name} | {result} |", flush=True)
    return not result.startswith("FAILED")


def sweep_release(cluster, number, name):
    release = Release(cluster.result(), f"db-{number}")
    return [sweep_object("release", name, release, release.namespace)]


def sweep_system_chart(cluster, names):
    """Takes objects from the queue until it is empty. After a failure this cluster is of no more use."""
    release, results = Release(cluster.result(), "db"), []
    with contextlib.suppress(queue.Empty):
        while all(results):
            chart = f"system, {release.cluster.admission}"
            results.append(sweep_object(chart, names.get_nowait(), release, "ticdc-drain"))
    return results


def system_objects():
    """By admission. An object that both have is deleted once. The whole chart comes last: its values go with it."""
    policies, webhook = (objects_of("ticdc-drain-system", SYSTEM_CHART, f"--set=admission={admission}")
                         for admission in ("policies", "webhook"))
    return {"policies": selected("policies", [*policies, WHOLE_CHART]),
            "webhook": selected("webhook", [*(name for name in webhook if name not in policies), WHOLE_CHART])}


def main():
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    of_release = selected("release", objects_of("ticdc-drain", CHART, "--set=sidecarTemplate.rollout=AllPods"))
    of_system, jobs = system_objects(), []
    print("| chart | deleted | result | cure that worked |\n|---|---|---|---|", flush=True)
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="ticdc-drain-sweep.")))
        etcd, address = start_etcd(folder, KUBERNETES / "etcd")
        stack.callback(end, etcd)
        with concurrent.futures.ThreadPoolExecutor(100) as pool:
            clusters = []

            def new_cluster(admission):
                clusters.append(pool.submit(Cluster, stack, folder, len(clusters), address, admission))
                return clusters[-1]

            shared = new_cluster("policies") if of_release else None
            jobs += [pool.submit(sweep_release, shared, number, name) for number, name in enumerate(of_release)]
            for admission, objects in of_system.items():
                names = queue.SimpleQueue()
                for name in objects:
                    names.put(name)
                for _ in range(min(SERVERS[admission], len(objects))):
                    jobs.append(pool.submit(sweep_system_chart, new_cluster(admission), names))
    passed = sum(sum(job.result()) for job in jobs)
    failed = len(of_release) + sum(map(len, of_system.values())) - passed
    print(f"\n{passed} passed, {failed} failed")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
