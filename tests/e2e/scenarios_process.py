"""Situations (tests/mutate/rows) of one pod: its TiCDC process does not answer, its sidecar dies, somebody bothers it."""

import contextlib
import os
import resource
import signal
import socket
import subprocess

import alarms
from claims import Stop, cluster_of, daemon_of, holds, is_moving
from harness import PATIENCE_S, ROOT, call, wait_for
from scenarios_single_moves import plain_stop
from steps import crash_daemon, frozen_moves

SLOW = ("--move-ms", "1500")
NOT_SANITIZED = os.environ.get("MODE", "release").replace("asan", "release")
SILENT_AND_STUCK_S = 60  # the longest that the sidecar waits for a process that hangs, while no work leaves


def bothered(family, fault, **arguments):
    """Something about the capture's own process does not work: its work is moved all the same."""
    with cluster_of(family) as cluster:
        stop = Stop(cluster)
        cluster.fault(fault, capture=stop.address, **arguments)
        stop.delete().drained()


def scenario_process_cannot_reach_the_coordinator():
    bothered("N1", "http", path_prefix="/api/v1/captures/drain", action="hang")


def scenario_process_cannot_reach_the_coordinator_managed():
    """Our own orders go another way, too."""
    with cluster_of("M") as cluster:
        stop = Stop(cluster)
        for forwarded in "/api/v1/captures", "/api/v2/changefeeds":
            cluster.fault("http", capture=stop.address, path_prefix=forwarded, action="hang")
        stop.delete().drained()


def scenario_metrics_take_11_s():
    """They become so slow when the drain has begun. Earlier, they could not show that the tables are still away."""
    with cluster_of("N1") as cluster:
        with frozen_moves(cluster):
            stop = Stop(cluster).delete()
            wait_for("its drain is on", lambda: is_moving(stop))
            cluster.fault("http", capture=stop.address, path_prefix="/metrics", action="slow", delay_ms=11000)
        stop.drained()


def scenario_metrics_have_several_mib():
    bothered("N1", "metrics_noise", series=50000)


def within_64_mib(cluster, pod):
    """What the sidecar may take at all: more, and it would have failed."""
    limit = resource.prlimit(daemon_of(cluster, pod), resource.RLIMIT_DATA)[1]
    assert 0 < limit < 64 << 20, limit  # -1: none


def assert_crowd_is_left_alone(cluster):
    """Only the requests about one changefeed count. The others are polls, whose number grows with the scenario's duration."""
    requests = sum(count for route, count in cluster.judge()["requests"]["total"].items() if ":id" in route)
    assert requests < 1000, f"{requests} requests: somebody asks about changefeeds that have nothing here"


def scenario_10000_changefeeds():
    """Run elsewhere: that takes neither requests nor memory here. (Sanitizers would need more.)"""
    with cluster_of("N1", mode=NOT_SANITIZED) as cluster:
        cluster.configure("crowd", changefeeds=10000)
        stop = Stop(cluster)
        within_64_mib(cluster, stop.pod)
        cluster.configure("tables_unbalanced")  # returned tables would cost time that the crowd does not
        stop.delete().drained()
        assert_crowd_is_left_alone(cluster)


def scenario_330000_tables():
    """Each changefeed has so many, and its lists name them all. Those that are here are found among them, and moved."""
    with cluster_of("N2", mode=NOT_SANITIZED, early_allowed=True, changefeeds=3, tables=60,
                    sim_args=("--move-ms", "100")) as cluster:
        cluster.configure("crowd", changefeeds=10000, tables=330000)
        stop = Stop(cluster)
        within_64_mib(cluster, stop.pod)
        stop.delete().end()
        assert len(stop.moved()) >= stop.before["dispatchers"], (stop.moved(), stop.before)
        assert_crowd_is_left_alone(cluster)


@alarms.expect("TiCDCStillRunning", "Undrained")
def scenario_process_hangs():
    """Nobody can prove that it is empty, but TiCDC moves its work, and says so: it is let go, long before the end of its grace period."""
    with cluster_of("N1") as cluster:
        with frozen_moves(cluster):
            stop = Stop(cluster).delete()
            wait_for("its drain is on", lambda: is_moving(stop))
            cluster.fault("http", capture=stop.address, path_prefix="/", action="hang")
        stop.undrained("NoAnswer")
        assert not holds(wait_for("the judge has its stop", stop.stop)["truth"]), stop.stop()
        assert any(answer["count"] == 0 for answer in stop.answers()), "no other capture was asked"


def scenario_process_hangs_before_its_drain():
    """No read can show that its tables have left before their maintainers, so no drain begins."""
    with cluster_of("N1", early_allowed=True) as cluster:
        stop = Stop(cluster)
        cluster.fault("http", capture=stop.address, path_prefix="/", action="hang")
        opened = stop.delete().end(PATIENCE_S + SILENT_AND_STUCK_S)
        assert opened["phase"] == "Undrained" and not stop.answers(), (opened, stop.answers())


# The slow moves cause a lag that a sidecar without metrics may take for a risk. Those alarms are false, because the pod
# stops empty.
@alarms.expect("TiCDCStillRunning", "Undrained", *alarms.RISK)
def scenario_process_hangs_and_the_sidecar_restarts():
    """What the sidecar knew of it is enough to go on, through another capture."""
    with cluster_of("N1", changefeeds=1, tables=30, sim_args=("--move-ms", "20000")) as cluster:
        with frozen_moves(cluster):
            stop = plain_stop(cluster).delete()
            wait_for("its drain is on", lambda: is_moving(stop))
            cluster.fault("http", capture=stop.address, path_prefix="/", action="hang")
            os.kill(daemon_of(cluster, stop.pod), signal.SIGKILL)
        stop.undrained("NoAnswer", timeout=PATIENCE_S + SILENT_AND_STUCK_S)
        assert not holds(wait_for("the judge has its stop", stop.stop)["truth"]), stop.stop()


def scenario_sidecar_killed_at_any_moment():
    """Its first process starts it again, and it goes on: what it was at can be seen."""
    with cluster_of("N1", sim_args=SLOW) as cluster:
        cluster.fault("freeze", work="dispatchers")  # so that the drain cannot end before the third crash
        stop = Stop(cluster).delete()
        moments = {"its drain is reported": stop.status,
                   "TiCDC drains it": lambda: is_moving(stop),
                   "only its tables are left": lambda: not stop.truth()["maintainers"]}
        for moment, has_come in moments.items():
            wait_for(moment, has_come)
            crash_daemon(cluster, stop.pod)
        daemon = daemon_of(cluster, stop.pod)
        cluster.sim("DELETE", "/sim/fault")
        wait_for("it is empty", lambda: not holds(stop.truth()))
        with contextlib.suppress(ProcessLookupError):  # nothing holds the proof back, so the pod may have stopped
            os.kill(daemon, signal.SIGKILL)
        stop.drained()


def scenario_sidecar_is_out_of_memory():
    """It gets no more from one moment on, and ends; another one goes on."""
    with cluster_of("N1", mode=NOT_SANITIZED, sim_args=SLOW) as cluster:
        cluster.fault("freeze")
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop))
        resource.prlimit(daemon_of(cluster, stop.pod), resource.RLIMIT_DATA, (0, 0))
        cluster.apply("huge", podName="nobody", reason="x" * 1000000)  # which every sidecar is told
        wait_for("it has ended", lambda: "no memory left" in cluster.log_of(stop.pod))
        cluster.sim("DELETE", "/sim/fault")
        stop.drained()


def scenario_sidecar_hangs():
    with cluster_of("N1", sim_args=SLOW) as cluster:
        with frozen_moves(cluster):
            stop = Stop(cluster).delete()
            wait_for("its drain is on", lambda: is_moving(stop))
            daemon = daemon_of(cluster, stop.pod)
            os.kill(daemon, signal.SIGSTOP)
        stop.drained()
        assert not os.path.exists(f"/proc/{daemon}"), "the daemon that hangs is still there"


def scenario_sidecar_that_cannot_start():
    """Its port is taken: it ends, so that Kubernetes shows it, and says why."""
    with cluster_of("N1") as cluster, open(f"/proc/{daemon_of(cluster, 'ticdc-0')}/cmdline", encoding="utf-8") as command:
        second = subprocess.run([*command.read().rstrip("\0").split("\0"), "--pod-name", "second", "--pod-uid", "2"],
                                env={**os.environ, "KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "1"},
                                capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        assert second.returncode == 1 and "in use" in second.stderr, second


def scenario_controller_without_the_name_of_its_template():
    """It ends, so that Kubernetes shows it, and names the variable."""
    program = os.path.join(ROOT, "build", os.environ.get("MODE", "release"), "ticdc-drain-sidecar")
    ended = subprocess.run([program, "--preflight", "--pod-name", "controller", "--pod-uid", "1"], env={},
                           capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert ended.returncode == 1 and "TICDC_DRAIN_TEMPLATE" in ended.stderr, ended


def scenario_thousands_of_idle_connections():
    """At port 8320, which everybody in the cluster reaches: probes and the drain go on, and memory stays small."""
    with cluster_of("N1", mode=NOT_SANITIZED) as cluster:
        stop = Stop(cluster)
        within_64_mib(cluster, stop.pod)
        ip = stop.address.split(":")[0]
        # All scenarios share this process. Under the usual limit of 1,024 files, these sockets would leave the others none.
        soft_limit, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft_limit, min(4096, hard_limit)), hard_limit))
        idle = []
        try:
            for _ in range(900):
                idle.append(socket.create_connection((ip, 8320), PATIENCE_S))
                idle[-1].sendall(b"GET /healthz HTTP/1.1\r\n")
        except OSError:
            pass  # refused: as good an answer
        try:
            assert call(f"http://{ip}:8320", "GET", "/healthz", timeout=PATIENCE_S) == "ok\n"
            stop.delete().drained()
        finally:
            for connection in idle:
                connection.close()
