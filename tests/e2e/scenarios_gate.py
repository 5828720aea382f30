"""The gate survives what dies, is taken or comes back around it: files, ports, certificates, settings."""

import contextlib
import os
import signal
import socket
import ssl
import tempfile

import alarms
from certificates import make_authority, sign
from claims import Stop, cluster_of, daemon_of, holds, is_moving
from harness import call, wait_for
from steps import frozen_moves

HOOK_ASKS_S = 60


def first_process(cluster, pod):
    return cluster.kube_sim("GET", f"/sim/pods/tidb/{pod}")["containers"]["ticdc-drain"]["pid"]


def restart_daemon(cluster, pod, meanwhile=lambda: None):
    """Kills it, and lets its first process start another one only after that."""
    first, daemon = first_process(cluster, pod), daemon_of(cluster, pod)
    os.kill(first, signal.SIGSTOP)
    os.kill(daemon, signal.SIGKILL)
    try:
        wait_for("its ports are free", lambda: open(f"/proc/{daemon}/stat", encoding="ascii").read().split(") ")[1][0] == "Z")
        taken = meanwhile()
    finally:
        os.kill(first, signal.SIGCONT)
    return taken


def starts(cluster, pod):
    """How often its daemon has started until its gate opened. Right after that the pod may be gone, and its successor log there."""
    return cluster.log_of(pod).partition('"event":"gate_opened"')[0].count('"event":"started"')


def take_port(*address):
    taken = socket.socket()
    taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    taken.bind(address)
    taken.listen()
    return taken


@contextlib.contextmanager
def without_account(cluster):
    """The Secret with the sidecars' token is deleted: the kubelet takes its files away."""
    os.rename(cluster.service_account, cluster.service_account + ".gone")
    try:
        yield
    finally:
        os.rename(cluster.service_account + ".gone", cluster.service_account)


@alarms.expect("NotReady")
def scenario_metrics_port_is_taken_in_the_middle():
    """Metrics are missing, and the drain goes on. The hook is not disturbed when the port is free again."""
    with cluster_of("N1") as cluster:
        cluster.fault("freeze")
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop))
        ip = stop.address.split(":")[0]
        before = starts(cluster, stop.pod)
        with restart_daemon(cluster, stop.pod, lambda: take_port(ip, 8320)):
            wait_for("it is said", lambda: "/readyz and /metrics are not served: listen on" in cluster.log_of(stop.pod))
            asked = len(stop.answers())
            wait_for("the drain goes on", lambda: len(stop.answers()) > asked + 1)
        wait_for("it is served again", lambda: cluster.ask_sidecar(stop.pod, "/healthz"))
        cluster.fault("freeze", enabled=False)
        stop.drained()
        assert starts(cluster, stop.pod) == before + 1, "the daemon was started anew"


def answers(url, trust):
    with contextlib.suppress(OSError):
        return call(url, "GET", "/healthz", tls=trust) == "ok\n"
    return False


@alarms.expect("NotReady")
def scenario_certificate_comes_while_a_hook_waits():
    """The one of port 8320 is missing when the container starts. The pod is not Ready, and is drained all the same."""
    with tempfile.TemporaryDirectory() as folder:
        files = [os.path.join(folder, name) for name in ("server.crt", "server.key")]
        with cluster_of("N1", odd=("--tls-cert", files[0], "--tls-key", files[1])) as cluster:
            stop = Stop(cluster, cluster.pods[-1])
            ip = stop.address.split(":")[0]
            wait_for("an event tells it", lambda: any(event["reason"] == "NotReady" and files[0] in event["message"] for event in cluster.events()))
            cluster.fault("freeze")
            stop.delete()
            wait_for("its drain is on", lambda: is_moving(stop))
            daemon = daemon_of(cluster, stop.pod)
            make_authority(folder)
            sign(folder, "server", [ip])
            trust = ssl.create_default_context(cafile=os.path.join(folder, "ca.crt"))
            wait_for("it is served", lambda: answers(f"https://{ip}:8320", trust))
            assert daemon == daemon_of(cluster, stop.pod), "the daemon was started anew"
            cluster.fault("freeze", enabled=False)
            stop.drained()


@alarms.expect("NotReady")
def scenario_gate_port_is_taken_before_a_drain():
    """The same sidecar drains the pod, and the hook finds its gate when the port is free again."""
    with cluster_of("N1") as cluster:
        stop = Stop(cluster)
        port = next(int(word.split(":")[2].split("/")[0]) for container in cluster.pod(stop.pod)["spec"]["containers"]
                    for word in container["lifecycle"]["preStop"]["exec"]["command"] if word.startswith("http://"))
        before = starts(cluster, stop.pod)
        with restart_daemon(cluster, stop.pod, lambda: take_port("127.0.0.1", port)):
            wait_for("another daemon runs", lambda: starts(cluster, stop.pod) > before)
            stop.delete()
            wait_for("it is empty", lambda: not holds(stop.truth()))
        stop.drained()
        assert starts(cluster, stop.pod) == before + 1, "the daemon was started anew"


def scenario_account_is_gone_and_the_daemon_restarts():
    """A drain that has begun needs nothing of Kubernetes, also when its daemon is started again."""
    with cluster_of("N1") as cluster, contextlib.ExitStack() as until_drained:
        with frozen_moves(cluster):
            stop = Stop(cluster).delete()
            wait_for("its drain is on", lambda: is_moving(stop))
            until_drained.enter_context(without_account(cluster))
            before = starts(cluster, stop.pod)
            restart_daemon(cluster, stop.pod)
            wait_for("another daemon runs", lambda: starts(cluster, stop.pod) > before)
        stop.drained()


def scenario_account_is_gone_and_the_container_restarts():
    """All of it, so that it knows nothing. It is there for the hook, and is ready when the account comes back."""
    with cluster_of("N1") as cluster:
        stop, other = (Stop(cluster, pod) for pod in cluster.pods[:2])
        with without_account(cluster):
            for pod in (stop.pod, other.pod):
                before = first_process(cluster, pod)
                cluster.kube_sim("POST", f"/sim/pods/tidb/{pod}/ticdc-drain/kill")
                wait_for("its container has restarted", lambda p=pod, b=before: first_process(cluster, p) not in (0, None, b))
            stop.delete().drained()
            assert not cluster.is_ready(other.pod)
        wait_for("it is ready", lambda: cluster.is_ready(other.pod))


def scenario_restored_into_another_namespace():
    """A backup tool makes the pods anew with all that they had: their hooks still name the old ones. It takes longer than curl would ask again."""
    with cluster_of("N1", changefeeds=9, tables=30, hook_args=("--header", "Pod: before/ticdc-9")) as cluster:
        cluster.configure("freeze")
        stop = Stop(cluster).delete()
        stop.hold(HOOK_ASKS_S + 10)
        cluster.configure("freeze", enabled=False)
        stop.drained()
