"""Two TiCDC clusters share their nodes' network, and the other cluster has TiCDC's default port.

Each pod's IP stands for its node. No option names TiCDC's port, and the other cluster must never get a request.
"""

import contextlib

import alarms
from claims import Stop, cluster_of
from harness import NAMESPACE, PODS, UNTIL_ENDED_MS, Cluster, call, wait_for
from rollout import Rollout, condition
from scenarios_commands import Commands
from scenarios_discovery import without_option
from scenarios_helped import stop_all
from scenarios_rollout import is_complete, untouched

PORT = 8301
NAMED = [{"name": "debug", "containerPort": 8400}, {"name": "ticdc", "containerPort": PORT}]
ONLY = [{"name": "api", "containerPort": PORT}]
SEVERAL = [{"name": "debug", "containerPort": 8400}, {"name": "api", "containerPort": PORT}]
CURE = "Set the Helm value ticdc.port"


class BesideNeighbours(Cluster):
    """`ports` are those that TiCDC's container declares."""

    def __init__(self, family, ports, **options):
        self.ports = ports
        super().__init__(family, changefeeds=3, tables=18, **options)

    def start_ticdc(self, changefeeds, tables, sim_args):
        super().start_ticdc(changefeeds, tables, sim_args)
        self.neighbours = self.control
        super().start_ticdc(changefeeds, tables, sim_args)

    def wait_for_ticdc(self):
        super().wait_for_ticdc()
        for pod in self.pods:
            address = f"{self.pod(pod)['status']['podIP']}:8300"
            self._spawn("ticdc_sim", "capture", "--control", self.neighbours, "--listen", address)
        wait_for("the other cluster runs", lambda: self.ask_neighbours("/sim/state")["ready"])

    def containers(self, name, port, app="ticdc"):
        ticdc, sidecar = super().containers(name, port, app)
        ticdc["command"] += ["--listen", f"$(POD_IP):{PORT}"]
        ticdc["ports"] = self.ports
        sidecar["command"] = without_option(sidecar["command"], "--ticdc-address")
        return ticdc, sidecar

    def kube(self, method, path, body=None):
        if method == "POST" and path == PODS:
            body["spec"]["hostNetwork"] = True
        return super().kube(method, path, body)

    def capture_of(self, pod):
        address = f"{(self.pod(pod) or {}).get('status', {}).get('podIP')}:{PORT}"
        running = (capture for capture in self.captures() if capture["up"] and capture["registered"])
        return next((capture for capture in running if capture["address"] == address), None)

    def ask_neighbours(self, path):
        return call(f"http://{self.neighbours}", "GET", path)

    def set_port(self):
        self.set_settings(f"ticdc-address: 127.0.0.1:{PORT}\n")


class RolloutBesideNeighbours(BesideNeighbours, Rollout):
    def pod_spec(self):
        return {**super().pod_spec(), "hostNetwork": True}


@contextlib.contextmanager
def on_host_network(ports, kind=BesideNeighbours, **options):
    with cluster_of("N1", kind=kind, ports=ports, pods=2, **options) as cluster:
        yield cluster
        timeline = cluster.ask_neighbours("/sim/judge")["timeline"]
        assert not [event for event in timeline if event["event"] == "drain_answer"], timeline


def scenario_host_network_uses_the_port_named_ticdc():
    with on_host_network(NAMED) as cluster:
        Stop(cluster).delete().drained()


def scenario_host_network_helper_uses_the_only_port():
    with on_host_network(ONLY) as cluster:
        stop = Stop(cluster)
        stop_all(cluster, stop.pod)
        stop.delete()
        wait_for("it is drained", lambda: stop.status().get("phase") == "Drained")


@alarms.expect("NotReady", "Undrained")
def scenario_host_network_without_a_port_holds_no_pod():
    with on_host_network([], early_allowed=True) as cluster:
        stop = Stop(cluster)
        Commands(cluster).refuses("changefeeds", says=CURE)
        cluster.apply("one", podName=stop.pod)
        assert CURE in cluster.wait_phase("one", "Undrained")["message"]
        assert '"ending":"port_undeclared"' in cluster.log_of(stop.pod)
        assert stop.delete().undrained("NoAnswer", CURE)["ending"] == "port_undeclared"


@alarms.expect("NotReady")
def scenario_host_network_with_several_ports_drains_once_the_value_is_set():
    with on_host_network(SEVERAL) as cluster:
        wait_for("a Warning names the value", lambda: any(CURE in event["message"] for event in cluster.events()))
        assert all(cluster.is_ready(pod) and not cluster.can_drain(pod) for pod in cluster.pods)
        cluster.set_port()
        wait_for("the sidecars have the value", lambda: all(map(cluster.can_drain, cluster.pods)))
        Stop(cluster).delete().drained()


@alarms.expect("NotReady")
def scenario_host_network_guesses_no_port_before_the_pod_is_read():
    """A restarted sidecar cannot read its pod, so it does not even know that it shares the node's network."""
    with on_host_network(NAMED) as cluster:
        stop = Stop(cluster)
        cluster.kube_sim("POST", "/sim/outage", {"ms": UNTIL_ENDED_MS, "how": "refuse"})
        cluster.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{stop.pod}/ticdc-drain/kill")
        wait_for("the sidecar starts again", lambda: cluster.log_of(stop.pod).count('"event":"started"') == 2)
        stop.hooks_only("ticdc", "ticdc-drain").hold(8)
        cluster.kube_sim("POST", "/sim/outage", {"ms": 0})
        stop.drained()


@alarms.expect("NoSidecar", *alarms.FAILED_CHECK)
def scenario_host_network_without_a_port_refuses_the_rollout():
    with on_host_network([], kind=RolloutBesideNeighbours) as cluster:
        with untouched(cluster, 3):
            cluster.release(rollout="AllPods")
            status = cluster.wait_reason("Refused")
        assert CURE in status["message"] and condition(status, "PodsFound")[0] == "False", status
        cluster.set_port()
        wait_for("the first pod is replaced", cluster.with_sidecar)


@alarms.expect(*alarms.FAILED_CHECK)
def scenario_host_network_without_a_port_gets_a_new_image_in_place():
    """That is the upgrade of a release whose sidecars have guessed the port so far."""
    with on_host_network([], kind=RolloutBesideNeighbours, first={"rollout": "AllPods"}) as cluster:
        with untouched(cluster):
            cluster.release(rollout="AllPods", made_with="ticdc-drain/00000001.00000002", image="ticdc-drain:2")
            wait_for("both sidecars have restarted", lambda: cluster.restarts("ticdc-drain") == [1, 1])
            assert CURE in cluster.wait_reason("Refused")["message"]
            assert all(map(cluster.is_ready, cluster.pods))
            cluster.set_port()
            is_complete(cluster)
        assert cluster.restarts("ticdc") == [0, 0]
