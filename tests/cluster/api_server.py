"""An API server without nodes, on loopback: of the test cluster's Kubernetes, or of the oldest one that is served. They share one etcd."""
import contextlib
import json
import os
import pathlib
import secrets
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
sys.path.append(str(HERE.parent / "e2e"))
from certificates import make_authority, sign  # noqa: E402
from ports import reserve_port  # noqa: E402

RESERVATIONS = contextlib.ExitStack()  # these few ports stay reserved until the process ends


def start(folder, name, *command, **environment):
    with open(folder / f"{name}.log", "ab") as log:
        return subprocess.Popen([str(word) for word in command], stdin=subprocess.DEVNULL, stdout=log, stderr=log, env={**os.environ, **environment})


def start_etcd(folder, program):
    """Returns its process and its address."""
    client, peer = (f"http://127.0.0.1:{reserve_port(RESERVATIONS)}" for _ in range(2))
    return start(folder, "etcd", program, f"--data-dir={folder}/etcd", f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
                 f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}"), client


class ApiServer:
    """name: of its part of etcd and of its folder. network: "127.96": its Services have addresses there, so that a program of this machine can be one."""

    def __init__(self, folder, name, program, etcd, clients, network, disabled_plugins="ServiceAccount"):
        self.folder, self.name, self.clients, self.network, self.token = folder / name, name, clients, network, secrets.token_hex(16)
        self.warning = ""  # of the last answer
        self.folder.mkdir()
        make_authority(str(self.folder))
        sign(str(self.folder), "server", ["127.0.0.1"])
        subprocess.run(["openssl", "genrsa", "-out", self.folder / "accounts.key", "2048"], check=True, stderr=subprocess.DEVNULL)
        (self.folder / "tokens.csv").write_text(f'{self.token},admin,admin,"system:masters"\n')
        self.port = reserve_port(RESERVATIONS)
        self.url = f"https://127.0.0.1:{self.port}"
        (self.folder / "admin.kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "x", "contexts": [{"name": "x", "context": {"cluster": "x", "user": "x"}}],
            "clusters": [{"name": "x", "cluster": {"server": self.url, "certificate-authority": f"{self.folder}/ca.crt"}}],
            "users": [{"name": "x", "user": {"token": self.token}}]}))
        self.context = ssl.create_default_context(cafile=self.folder / "ca.crt")
        self.process = start(
            self.folder, "server", program, f"--etcd-servers={etcd}", f"--etcd-prefix=/{name}", "--bind-address=127.0.0.1", f"--secure-port={self.port}",
            "--advertise-address=192.0.2.1", "--endpoint-reconciler-type=none", f"--tls-cert-file={self.folder}/server.crt", f"--tls-private-key-file={self.folder}/server.key",
            f"--token-auth-file={self.folder}/tokens.csv", "--authorization-mode=RBAC", f"--service-cluster-ip-range={network}.0.0/16",
            "--service-account-issuer=https://kubernetes.default.svc", f"--service-account-key-file={self.folder}/accounts.key",
            f"--service-account-signing-key-file={self.folder}/accounts.key", f"--disable-admission-plugins={disabled_plugins}")

    def wait_ready(self):
        deadline = time.monotonic() + 120
        while True:
            try:
                with urllib.request.urlopen(f"{self.url}/readyz", context=self.context, timeout=2):
                    return
            except OSError as error:
                if self.process.poll() is not None or time.monotonic() > deadline:
                    raise RuntimeError(f"API server {self.name}: {error}: {(self.folder / 'server.log').read_text()[-2000:]}") from error
            time.sleep(0.2)

    def ask(self, method, path, body=None, content="application/json", token=None):
        """The status and the object of its answer. token: of another user than the administrator."""
        request = urllib.request.Request(self.url + path, method=method, data=None if body is None else json.dumps(body).encode(),
                                         headers={"Authorization": f"Bearer {token or self.token}", "Content-Type": content})
        try:
            with urllib.request.urlopen(request, context=self.context, timeout=60) as answer:
                self.warning = answer.headers.get("Warning", "")
                return answer.status, json.load(answer)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)

    def run(self, program, *args, stdin=None):
        """What kubectl or helm prints. Fails as they do."""
        done = subprocess.run([f"{self.clients}/{program}", "--kubeconfig", f"{self.folder}/admin.kubeconfig", *(str(arg) for arg in args)], input=stdin,
                              env={**os.environ, "KUBECACHEDIR": f"{self.folder}/kube-cache"}, capture_output=True, text=True, check=False)
        if done.returncode:
            raise RuntimeError(f"{self.name}: {program} {' '.join(str(arg) for arg in args)}: {done.stderr}")
        return done.stdout
