"""Situations (tests/mutate/rows) of one pod: its TiCDC process does not answer, its sidecar dies, somebody bothers it."""

import contextlib
import os
import resource
import signal
import socket
import subprocess
import time

import alarms
from claims import ALL_AT_ONCE, Stop, cluster_of, daemon_of, holds, is_moving
from harness import ROOT, call, wait_for
from scenarios_single_moves import plain_stop

SLOW = ("--move-ms", "1500")
NOT_SANITIZED = os.environ.get("MODE", "release").replace("asan", "release")


def bothered(family, fault, seconds=40, **arguments):
    """Something about the capture's own process does not work: its work is moved all the same."""
    with cluster_of(family, grace=120) as cluster:
        stop = Stop(cluster)
        cluster.fault(fault, capture=stop.address, **arguments)
        began = time.monotonic()
        stop.delete().drained(seconds + 20)
        assert time.monotonic() - began < seconds, time.monotonic() - began


def scenario_process_cannot_reach_the_coordinator():
    bothered("N1", "http", path_prefix="/api/v1/captures/drain", action="hang")


def scenario_process_cannot_reach_the_coordinator_managed():
    """Our own orders go another way, too."""
    with cluster_of("M", grace=120) as cluster:
        stop = Stop(cluster)
        for forwarded in "/api/v1/captures", "/api/v2/changefeeds":
            cluster.fault("http", capture=stop.address, path_prefix=forwarded, action="hang")
        stop.delete().drained(40)


def scenario_metrics_take_11_s():
    bothered("N1", "http", 60, path_prefix="/metrics", action="slow", delay_ms=11000)


def scenario_metrics_have_several_mib():
    bothered("N1", "metrics_noise", series=50000)


def within_64_mib(cluster, pod):
    """What the sidecar may take at all: more, and it would have failed."""
    limit = resource.prlimit(daemon_of(cluster, pod), resource.RLIMIT_DATA)[1]
    assert 0 < limit < 64 << 20, limit  # -1: none


def scenario_10000_changefeeds():
    """Run elsewhere: that takes neither time nor memory here. (Sanitizers would need more.)"""
    with cluster_of("N1", mode=NOT_SANITIZED) as cluster:
        cluster.configure("crowd", changefeeds=10000)
        stop = Stop(cluster)
        within_64_mib(cluster, stop.pod)
        cluster.configure("tables_unbalanced")  # returned tables would cost time that the crowd does not
        stop.delete().drained(30)


def scenario_330000_tables():
    """Each changefeed has so many, and its lists name them all. Those that are here are found among them, and moved."""
    with cluster_of("N0", mode=NOT_SANITIZED, early_allowed=True, changefeeds=3, tables=60, sim_args=("--move-ms", "100"),
                    sidecar_args=ALL_AT_ONCE) as cluster:
        cluster.configure("crowd", changefeeds=10000, tables=330000)
        stop = Stop(cluster)
        within_64_mib(cluster, stop.pod)
        stop.delete().undrained("Undrainable")
        assert len(stop.moved()) >= stop.before["dispatchers"], (stop.moved(), stop.before)
        requests = sum(cluster.judge()["requests"]["total"].values())
        assert requests < 1000, f"{requests} requests: somebody asks about changefeeds that have nothing here"


@alarms.expect("TiCDCStillRunning", "Undrained")
def scenario_process_hangs():
    """Nobody can prove that it is empty, but TiCDC moves its work, and says so: it is let go, long before the end of its grace period."""
    with cluster_of("N1", grace=300) as cluster:
        stop = Stop(cluster)
        cluster.fault("http", capture=stop.address, path_prefix="/", action="hang")
        stop.delete().undrained("NoAnswer", timeout=100)
        assert not holds(wait_for("the judge has its stop", stop.stop, 10)["truth"]), stop.stop()


# The slow moves cause a lag that a sidecar without metrics may take for a risk. Those alarms are false, because the pod
# stops empty.
@alarms.expect("TiCDCStillRunning", "Undrained", *alarms.RISK)
def scenario_process_hangs_and_the_sidecar_restarts():
    """What the sidecar knew of it is enough to go on, through another capture."""
    with cluster_of("N1", changefeeds=1, tables=30, grace=300, sim_args=("--move-ms", "20000")) as cluster:
        stop = plain_stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop), 60)
        cluster.fault("http", capture=stop.address, path_prefix="/", action="hang")
        os.kill(daemon_of(cluster, stop.pod), signal.SIGKILL)
        stop.undrained("NoAnswer", timeout=200)
        assert not holds(wait_for("the judge has its stop", stop.stop, 10)["truth"]), stop.stop()


def scenario_sidecar_killed_at_any_moment():
    """Its first process starts it again, and it goes on: what it was at can be seen."""
    with cluster_of("N1", sim_args=SLOW, grace=90) as cluster:
        cluster.fault("freeze", work="dispatchers")  # so that the drain cannot end before the second kill
        stop = Stop(cluster).delete()
        killed = set()
        began = time.monotonic()
        while not stop.event("prestop-end") and len(killed) < 4:
            daemon = daemon_of(cluster, stop.pod)
            if daemon and daemon not in killed:
                time.sleep(1.3)  # the moment is the subject: each daemon dies at another point of the drain
                with contextlib.suppress(ProcessLookupError):  # the drain was over just before
                    os.kill(daemon, signal.SIGKILL)
                killed.add(daemon)
                if len(killed) == 2:
                    cluster.sim("DELETE", "/sim/fault")
        stop.drained(60)
        assert len(killed) >= 3 and time.monotonic() - began < 40, (killed, time.monotonic() - began)


def scenario_sidecar_is_out_of_memory():
    """It gets no more from one moment on, and ends; another one goes on."""
    with cluster_of("N1", mode=NOT_SANITIZED, sim_args=SLOW, grace=90) as cluster:
        cluster.fault("freeze")
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop), 60)
        resource.prlimit(daemon_of(cluster, stop.pod), resource.RLIMIT_DATA, (0, 0))
        cluster.apply("huge", podName="nobody", reason="x" * 1000000)  # which every sidecar is told
        cluster.sim("DELETE", "/sim/fault")
        stop.drained(50)
        assert "no memory left" in cluster.log_of(stop.pod), "it has not ended"


def scenario_sidecar_hangs():
    with cluster_of("N1", sim_args=SLOW, grace=90) as cluster:
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop), 60)
        os.kill(daemon_of(cluster, stop.pod), signal.SIGSTOP)
        stop.drained(50)


def scenario_sidecar_that_cannot_start():
    """Its port is taken: it ends, so that Kubernetes shows it, and says why."""
    with cluster_of("N1") as cluster, open(f"/proc/{daemon_of(cluster, 'ticdc-0')}/cmdline", encoding="utf-8") as command:
        second = subprocess.run([*command.read().rstrip("\0").split("\0"), "--pod-name", "second", "--pod-uid", "2"],
                                env={**os.environ, "KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "1"},
                                capture_output=True, text=True, timeout=20, check=False)
        assert second.returncode == 1 and "in use" in second.stderr, second


def scenario_controller_without_the_name_of_its_template():
    """It ends, so that Kubernetes shows it, and names the variable."""
    program = os.path.join(ROOT, "build", os.environ.get("MODE", "release"), "ticdc-drain-sidecar")
    ended = subprocess.run([program, "--preflight", "--pod-name", "controller", "--pod-uid", "1"], env={},
                           capture_output=True, text=True, timeout=20, check=False)
    assert ended.returncode == 1 and "TICDC_DRAIN_TEMPLATE" in ended.stderr, ended


def scenario_thousands_of_idle_connections():
    """At port 8320, which everybody in the cluster reaches: probes and the drain go on, and memory stays small."""
    with cluster_of("N1", mode=NOT_SANITIZED, grace=90) as cluster:
        stop = Stop(cluster)
        within_64_mib(cluster, stop.pod)
        ip = stop.address.split(":")[0]
        idle = []
        try:
            for _ in range(900):
                idle.append(socket.create_connection((ip, 8320), 2))
                idle[-1].sendall(b"GET /healthz HTTP/1.1\r\n")
        except OSError:
            pass  # refused: as good an answer
        try:
            assert call(f"http://{ip}:8320", "GET", "/healthz", timeout=3) == "ok\n"
            stop.delete().drained(60)
        finally:
            for connection in idle:
                connection.close()
