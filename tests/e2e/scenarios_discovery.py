"""TiCDC's port and TLS name come from the pod, and the controller names the values that it cannot take from there."""

import contextlib
import socket

import alarms
from certificates import make_authority, sign
from claims import ONE_CHANGEFEED, cluster_of
from harness import NAMESPACE, PEERS, PODS, UNTIL_ENDED_MS, Cluster, wait_for
from rollout import STATEFULSETS, Rollout, condition
from scenarios_rollout import untouched
from scenarios_single_moves import plain_stop

OPERATOR = {"app.kubernetes.io/managed-by": "tidb-operator", "app.kubernetes.io/instance": "basic"}


def without_option(command, option):
    at = command.index(option)
    return command[:at] + command[at + 2:]


class Declaring(Cluster):
    """Pods that declare TiCDC's port and have a DNS name, and whose sidecars have neither among their options.

    All pods share one loopback, so each TiCDC has a port of its own. labels: more of the pods. hosts: what TiCDC's
    certificate is valid for. wrong_port: the pods declare this port, and the sidecars have the right one as an option.

    The captures do not advertise those ports, so single moves fail, and only a pod without a maintainer is drained.
    """

    def __init__(self, family, labels=OPERATOR, hosts=None, wrong_port=None, **options):
        self.labels, self.hosts, self.wrong_port = labels, hosts, wrong_port
        super().__init__(family, names=True, tls=bool(hosts), **ONE_CHANGEFEED, **options)

    def _make_certificates(self):
        authority = make_authority(self.dir)
        return {"ca": authority, "server": sign(self.dir, "server", self.hosts), "client": sign(self.dir, "client")}

    def create_pod(self, name, app="ticdc", recreate=True):
        ticdc, sidecar = self.containers(name, self.reserve_port(), app)
        port = self.reserve_port()
        ticdc["command"] += ["--listen", f"127.0.0.1:{port}"]
        ticdc["ports"] = [{"name": "ticdc", "containerPort": self.wrong_port or int(port)}]
        for option in "--ticdc-address", "--ticdc-server-name":
            sidecar["command"] = without_option(sidecar["command"], option)
        if self.wrong_port:
            sidecar["command"] += ["--ticdc-address", f"127.0.0.1:{port}"]
        self.kube("POST", PODS, {
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"app": app, **self.labels}},
            "spec": {"nodeName": f"node-of-{name}", "hostname": name, "subdomain": PEERS.split(".")[0],
                     "terminationGracePeriodSeconds": self.grace, "containers": [ticdc, sidecar]}})


@contextlib.contextmanager
def declaring(**options):
    """Sidecars may try TiCDC's default port. A socket that is bound there, and does not listen, refuses them."""
    with socket.socket() as default_port:
        default_port.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        default_port.bind(("127.0.0.1", 8300))
        with cluster_of("N1", kind=Declaring, **options) as cluster:
            yield cluster


def scenario_port_and_tls_name_come_from_the_pod():
    with declaring(hosts=[f"*.ticdc-peer.{NAMESPACE}"]) as cluster:
        plain_stop(cluster).delete().drained()


def scenario_declared_port_is_second_and_tls_by_loopback_stays():
    """The pod is not TiDB Operator's, so port 8300 is tried first."""
    with declaring(labels={}, hosts=["127.0.0.1"]) as cluster:
        plain_stop(cluster).delete().drained()


def scenario_port_option_wins_over_the_pod():
    with declaring(wrong_port=8300) as cluster:
        plain_stop(cluster).delete().drained()


@alarms.expect("NotReady")
def scenario_certificate_of_another_name_is_refused():
    with declaring(hosts=["127.0.0.1"]) as cluster:
        sign(cluster.dir, "server", ["*.other-peer.tidb.svc", "*.ticdc-peer.other.svc"])
        cluster.create_pod("ticdc-3")
        wait_for("an event says why the pod is not Ready", lambda: any(
            event["reason"] == "NotReady" and "subject name" in event["message"] for event in cluster.events()))
        assert not cluster.can_drain("ticdc-3")


@alarms.expect("NotReady")
def scenario_hook_comes_before_the_port_is_known():
    """A restarted sidecar cannot read its pod. The default port refuses it for longer than a TiCDC may be silent."""
    with declaring() as cluster:
        stop = plain_stop(cluster)
        cluster.kube_sim("POST", "/sim/outage", {"ms": UNTIL_ENDED_MS, "how": "refuse"})
        cluster.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{stop.pod}/ticdc-drain/kill")
        wait_for("the sidecar starts again", lambda: cluster.log_of(stop.pod).count('"event":"started"') == 2)
        stop.hooks_only("ticdc", "ticdc-drain").hold(33)
        cluster.kube_sim("POST", "/sim/outage", {"ms": 0})
        stop.drained()


class OfOperator(Rollout):
    """A StatefulSet as TiDB Operator v1 creates it, with port 8301. secret: the pods mount this Secret.
    The controller has neither the port nor a certificate among its options."""

    def __init__(self, family, secret=None, labels=OPERATOR, **options):
        self.secret, self.labels = secret, labels
        super().__init__(family, changefeeds=6, tables=30, **options)

    def containers(self, name, port, app="ticdc"):
        ticdc, sidecar = super().containers(name, port, app)
        for container in ticdc, sidecar:
            container["command"] = [word.replace(":8300", ":8301") for word in container["command"]]
        ticdc["ports"] = [{"name": "ticdc", "containerPort": 8301}]
        ticdc["volumeMounts"] = [{"name": "tls", "mountPath": "/var/lib/ticdc-tls"}] if self.secret else []
        if name == "preflight":
            for option in ["--ticdc-address", *(["--ticdc-ca", "--ticdc-cert", "--ticdc-key"] if self.tls else [])]:
                sidecar["command"] = without_option(sidecar["command"], option)
        return ticdc, sidecar

    def _create_maker(self, app):
        volumes = [{"name": "tls", "secret": {"secretName": self.secret}}] if self.secret else []
        template = {"metadata": {"labels": {"app": app, **self.labels}},
                    "spec": {"volumes": volumes, "containers": [self._parts()[0]]}}
        self.kube("POST", STATEFULSETS, {"metadata": {"name": "ticdc"}, "spec": {
            "replicas": self.count, "selector": {"matchLabels": {"app": app}}, "template": template}})


def scenario_controller_takes_the_port_from_the_pod():
    """It also drains the first pod, which has no sidecar, at that port."""
    with cluster_of("N1", kind=OfOperator) as cluster:
        cluster.release(rollout="AllPods")
        wait_for("the first pod is replaced", cluster.with_sidecar)


def scenario_no_pod_is_touched_while_the_tls_secret_is_missing():
    """The pods lack the operator's labels, so only TiCDC's rejection of plain HTTP shows that the Secret is needed."""
    secret = "basic-ticdc-cluster-secret"
    with cluster_of("N1", kind=OfOperator, secret=secret, tls=True, labels={}, early_allowed=True) as cluster:
        with untouched(cluster, 3):
            cluster.release(rollout="AllPods")
            status = cluster.wait_reason("Refused")
        assert status["message"].endswith(f"--set-string 'ticdc.tls.secretName={secret}'"), status
        assert condition(status, "PodsFound")[0] == condition(status, "NewPodsProtected")[0] == "False", status

        old = cluster.uids()["ticdc-1"]
        cluster.delete_pod("ticdc-1")
        wait_for("the pod is created again", lambda: cluster.uids()["ticdc-1"] not in (old, None))
        assert not cluster.with_sidecar(), "a sidecar without the Secret would keep the pod from becoming Ready"


@alarms.expect(*alarms.FAILED_CHECK)
def scenario_ticdc_that_starts_does_not_require_tls():
    """The pods mount a Secret that TiCDC does not use. A classic TiCDC responds with 503 until it has started."""
    with cluster_of("C", kind=OfOperator, secret="unused", labels={}) as cluster:
        cluster.fault("not_ready")
        cluster.release(rollout="Look")
        wait_for("the first look has ended",
                 lambda: cluster.template().get("status", {}).get("reason") in ("Looking", "Refused"))
        assert "TiCDC requires TLS" not in cluster.template()["status"]["message"], cluster.template()
