"""What runs beside TiCDC: other containers of its pod, and another TiCDC cluster in the namespace."""

import os
import re
import signal

from claims import cluster_of, daemon_of, followers, holds
from harness import PODS, Cluster, wait_for
from scenarios_helped import stop_all


class WithLogShipper(Cluster):
    """Each TiCDC pod has one more container."""

    def kube(self, method, path, body=None):
        if method == "POST" and path == PODS:
            body["spec"]["containers"].insert(0, {"name": "log-shipper", "command": ["sleep", "100000"]})
        return super().kube(method, path, body)


def scenario_another_container_restarts_in_the_middle():
    """It says nothing about TiCDC: the drain of a request goes on, and its report goes on counting."""
    with cluster_of("N1", kind=WithLogShipper, grace=120, sim_args=("--move-ms", "2000")) as cluster:
        pod = followers(cluster)[0]
        cluster.fault("freeze", work="maintainers")  # so that the drain stays half done
        cluster.apply("one", podName=pod)
        wait_for("its tables are moved", lambda: re.match(r"[12]\d\d/200", cluster.status("one").get("tables", "")), interval=0.1)
        cluster.kube_sim("POST", f"/sim/pods/tidb/{pod}/log-shipper/kill")
        wait_for("the pod's status shows the restart",
                 lambda: any(container["restartCount"] for container in cluster.pod(pod)["status"]["containerStatuses"]))
        cluster.sim("DELETE", "/sim/fault")
        status = cluster.wait_phase("one", "Drained")
        assert status["tables"] == "200/200", status
        assert not holds(cluster.truth_of(pod)), cluster.truth_of(pod)


def scenario_request_for_the_other_cluster_whose_sidecar_hangs():
    """Its own cluster's sidecars stand in for it after 10 s, if they are not busy. Until then those of this one leave the request alone."""
    with cluster_of("N1") as cluster:
        for name in ("new-0", "new-1"):
            cluster.create_pod(name, app="new")
        for name in ("new-0", "new-1"):
            wait_for("it is there", lambda pod=name: cluster.capture_of(pod) and cluster.is_ready(pod))
        stop_all(cluster, "new-1")
        busy = daemon_of(cluster, "new-0")
        os.kill(busy, signal.SIGSTOP)
        cluster.apply("one", podName="new-1")
        wait_for("the busy one is started again", lambda: daemon_of(cluster, "new-0") not in (0, busy))
        assert cluster.status("one").get("phase") != "Failed", cluster.status("one")
        cluster.wait_phase("one", "Drained")


def scenario_preflight_looks_again_when_a_setting_changes():
    """Without a change, a dry run that has succeeded is repeated only after ten minutes."""
    with cluster_of("N1", installed=False) as cluster:
        def answers(phase):
            for pod in cluster.pods:
                wait_for(f"{pod}: {phase}", lambda name=f"preflight-{pod}": cluster.status(name).get("phase") == phase)
        answers("DryRun")
        cluster.set_settings(f"ticdc-address: 127.0.0.1:{cluster.reserve_port()}\n")
        answers("Failed")
        cluster.set_settings("")
        answers("DryRun")
