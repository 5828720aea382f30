"""A stop beside a TiCDC that starts looks dangerous for rows, and is not.

The unit tests have the rules. This scenario adds a TLS handshake.
"""

import os
import pathlib
import sys

from claims import Stop, followers
from harness import NAMESPACE, Cluster, wait_for
from scenarios_autopause import FIRST, accepted, let_lag, pausing_cluster
from scenarios_outages import assert_lag_is_harmless

# This script stands for a TiCDC that has opened its port, and still waits for PD. It waits for a named pipe.
SLOW_START = """
import os, socket, sys
flag, address, *command = sys.argv[1:]
if os.path.exists(flag):
    with socket.create_server((address, 8300)):
        print("The port is open.", flush=True)
        with open(flag) as pipe:
            pipe.read()
        os.unlink(flag)
os.execv(command[0], command)
"""


class StartsSlowly(Cluster):
    """A TiCDC that starts while its pod's flag, a pipe, exists opens its port, but serves it only after a write."""

    def flag(self, pod):
        return pathlib.Path(self.dir, f"{pod}-starts-slowly")

    def containers(self, name, *args):
        ticdc, sidecar = super().containers(name, *args)
        ticdc["command"][:0] = [sys.executable, "-c", SLOW_START, str(self.flag(name)), "$(POD_IP)"]
        return ticdc, sidecar


def scenario_no_risk_for_a_pause_beside_a_replacement_that_does_not_respond_yet():
    """An empty TiCDC is killed, and its capture stays listed. The TLS handshake with its successor times out."""
    options = {"pods": 3, "tables": 18, "tls": True, "sim_args": ("--ttl-ms", "15000")}
    with pausing_cluster(kind=StartsSlowly, **options) as cluster:
        killed, stop = (Stop(cluster, pod) for pod in followers(cluster))
        cluster.apply("maintenance", podName=killed.pod)
        cluster.wait_phase("maintenance", "Drained")
        let_lag(cluster, FIRST)
        os.mkfifo(cluster.flag(killed.pod))
        cluster.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{killed.pod}/ticdc/kill")
        wait_for("the successor has opened its port", lambda: "The port is open" in cluster.log_of(killed.pod, "ticdc"))
        stop.delete()
        wait_for("the changefeed is paused", lambda: ("pause", FIRST) in accepted(cluster))
        cluster.flag(killed.pod).write_text("start", encoding="ascii")
        stop.drained()
        assert_lag_is_harmless(stop, FIRST)
