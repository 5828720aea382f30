"""Stands in for the kubelet beside an API server of api_server.py.

It runs the controller and the webhook as processes, with the options, files and token that their pods give them, and
reports their readiness probes. Every other pod is only marked as Ready. It does not schedule, or restart a process.
"""
import base64
import collections
import ipaddress
import itertools
import re
import ssl
import threading
import urllib.request

from api_server import start

MERGE = "application/merge-patch+json"
ACCOUNT_FOLDER = "/var/run/secrets/kubernetes.io/serviceaccount"
FIRST_ADDRESS, POD_NUMBERS = ipaddress.ip_address("127.200.0.1"), itertools.count()
PROBE_PERIOD = 2  # seconds
PROBES_PER_MOUNT = 10


class LoopbackNode(threading.Thread):
    def __init__(self, server, program):
        super().__init__(daemon=True)
        self.server, self.program, self.stopping = server, program, threading.Event()
        self.addresses = collections.defaultdict(lambda: str(FIRST_ADDRESS + next(POD_NUMBERS)))  # by the pod's uid
        self.processes = {}  # by the pod's uid: the process, and where it listens
        self.webhooks = set()  # the uids of the webhook's pods that have been started

    def run(self):
        for turn in itertools.count():
            if self.stopping.wait(PROBE_PERIOD):
                return
            pods = {pod["metadata"]["uid"]: pod for pod in self.server.ask("GET", "/api/v1/pods")[1]["items"]}
            for uid in self.processes.keys() - pods.keys():
                self._end(uid)
            for uid, pod in pods.items():
                self._sync(uid, pod)
                if uid in self.processes and turn % PROBES_PER_MOUNT == 0:
                    self._mount_volumes(pod)

    def stop(self):
        self.stopping.set()
        self.join()
        for uid in list(self.processes):
            self._end(uid)

    def _end(self, uid):
        process, _ = self.processes.pop(uid)
        process.terminate()
        process.wait()

    def _run_controller(self, uid, pod, address):
        if uid not in self.processes:
            self._start(pod, f"{address}:8320")
        return self._probe(f"http://{address}:8320/readyz")

    def _run_webhook(self, uid, pod):
        """There is no kube-proxy, so a new pod takes the address of the Service over from the pod before it."""
        code, service = self.server.ask("GET", self._path(pod, "services", pod["spec"]["serviceAccountName"]))
        if code == 200:
            listen = f"{service['spec']['clusterIP']}:443"
            is_new = uid not in self.webhooks
            if is_new or uid in self.processes and self.processes[uid][1] != listen:
                for other in self.webhooks & self.processes.keys():
                    self._end(other)
                self.webhooks.add(uid)
                self._start(pod, listen)
        return uid in self.processes and self._probe(f"https://{self.processes[uid][1]}/healthz")

    def _sync(self, uid, pod):
        address = self.addresses[uid]
        arguments = pod["spec"]["containers"][0].get("args", [])
        is_ready = True
        if "--preflight" in arguments:
            is_ready = self._run_controller(uid, pod, address)
        elif "--webhook" in arguments:
            is_ready = self._run_webhook(uid, pod)
        conditions = [{"type": "Ready", "status": str(is_ready)}]
        if [{key: old[key] for key in ("type", "status")} for old in pod["status"].get("conditions", [])] == conditions:
            return
        containers = [{"name": container["name"], "ready": is_ready, "state": {"running": {}}}
                      for container in pod["spec"]["containers"]]
        status = {"phase": "Running", "podIP": address, "conditions": conditions, "containerStatuses": containers}
        path = self._path(pod, "pods", pod["metadata"]["name"])
        self.server.ask("PATCH", f"{path}/status", {"status": status}, MERGE)

    @staticmethod
    def _probe(url):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # as the kubelet's probes
        try:
            with urllib.request.urlopen(url, timeout=5, context=context):
                return True
        except OSError:
            return False

    @staticmethod
    def _path(pod, plural, name):
        return f"/api/v1/namespaces/{pod['metadata']['namespace']}/{plural}/{name}"

    def _files_of(self, pod, volume):
        if "secret" in volume:
            secret = self.server.ask("GET", self._path(pod, "secrets", volume["secret"]["secretName"]))[1]
            return {name: base64.b64decode(content).decode() for name, content in secret.get("data", {}).items()}
        return self.server.ask("GET", self._path(pod, "configmaps", volume["configMap"]["name"]))[1].get("data", {})

    def _mount_volumes(self, pod):
        """Gives the pod's folders the files that their Secrets and ConfigMaps have now."""
        volumes = {volume["name"]: volume for volume in pod["spec"]["volumes"]}
        for mount in pod["spec"]["containers"][0]["volumeMounts"]:
            self._write(pod, mount["mountPath"], self._files_of(pod, volumes[mount["name"]]))

    def _write(self, pod, path, files):
        folder = self.server.folder / pod["metadata"]["uid"] / path[1:]
        folder.mkdir(parents=True, exist_ok=True)
        for file in folder.iterdir():
            if file.name not in files:
                file.unlink()
        for name, content in files.items():
            if not (folder / name).exists() or (folder / name).read_text() != content:
                (folder / "new").write_text(content)
                (folder / "new").rename(folder / name)

    def _start(self, pod, listen):
        """Starts nothing while the pod's account does not exist. The token is never renewed."""
        metadata, container = pod["metadata"], pod["spec"]["containers"][0]
        bound = {"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": metadata["name"]}}}
        account = self._path(pod, "serviceaccounts", pod["spec"]["serviceAccountName"])
        code, request = self.server.ask("POST", f"{account}/token", bound)
        if code != 201:
            return
        self._mount_volumes(pod)
        self._write(pod, ACCOUNT_FOLDER, {"token": request["status"]["token"], "namespace": metadata["namespace"],
                                          "ca.crt": (self.server.folder / "ca.crt").read_text()})
        root = self.server.folder / metadata["uid"]

        def below_root(text):
            return re.sub("(^|=)/", rf"\1{root}/", text)

        environment = {entry["name"]: below_root(entry["value"]) for entry in container["env"] if "value" in entry}
        environment.update(POD_NAME=metadata["name"], POD_UID=metadata["uid"], KUBERNETES_SERVICE_HOST="127.0.0.1",
                           KUBERNETES_SERVICE_PORT=str(self.server.port))
        options = [below_root(option) for option in container["args"] if not option.startswith("--listen")]
        process = start(self.server.folder, f"{metadata['namespace']}.{metadata['name']}", self.program, *options,
                        f"--listen={listen}", f"--service-account={root}{ACCOUNT_FOLDER}", **environment)
        self.processes[metadata["uid"]] = process, listen
