"""A sidecar that runs and cannot drain its pod: another one does, and nobody else's capture suffers."""

import fcntl
import os
import signal
import tempfile
import time

import alarms
from claims import ALL_AT_ONCE, FEW_CHANGEFEEDS, Stop, cluster_of, daemon_of, followers, holds
from harness import wait_for


def emptied(stop, timeout):
    """It stops, maybe long after that, and truth was empty by then."""
    record = wait_for("the judge has its stop", stop.stop, timeout)
    assert not record["early"] and not holds(record["truth"]), record
    return record


def helped(*odd, family="N1", **options):
    """The last pod's sidecar has these options, and its neighbours drain the pod."""
    with cluster_of(family, grace=120, odd=odd, **options) as cluster:
        stop = Stop(cluster, cluster.pods[-1])
        assert not cluster.is_ready(stop.pod)
        began = time.monotonic()
        stop.delete()
        assert stop.end(60)["phase"] == "Drained"
        emptied(stop, 10)
        assert time.monotonic() - began < 40
        assert stop.status()["phase"] == "Drained", stop.status()


@alarms.expect("NotReady")
def scenario_helped_with_a_wrong_port():
    helped("--ticdc-address", "127.0.0.1:1")


@alarms.expect("NotReady")
def scenario_helped_by_one_that_dies():
    """Half way. The one that is started in its place, or the next pod's, goes on."""
    with cluster_of("N1", grace=120, odd=("--ticdc-address", "127.0.0.1:1"), sim_args=("--move-ms", "1500")) as cluster:
        stop = Stop(cluster, cluster.pods[-1]).delete()
        helper = wait_for("somebody helps", lambda: next((pod for pod in cluster.pods if '"event":"stands_in"' in cluster.log_of(pod)), None), 30)
        wait_for("its work moves", stop.moved, 20)
        os.kill(daemon_of(cluster, helper), signal.SIGKILL)
        assert stop.end(90)["phase"] == "Drained"
        emptied(stop, 10)


@alarms.expect("NotReady")
def scenario_helped_with_the_address_of_another_pod():
    """Which keeps its work: nothing was asked of it."""
    with cluster_of("N1", grace=120, odd=("--ticdc-address", "$(NET)2:8300")) as cluster:
        stop, other = Stop(cluster, cluster.pods[-1]), Stop(cluster, cluster.pods[1])
        wait_for("it is said", lambda: f"{other.address.split(':')[0]} is not an address of this pod" in cluster.log_of(stop.pod), 20)
        stop.delete().end(60)
        emptied(stop, 10)
        assert not any(c["liveness"] for c in cluster.captures() if c["id"] == other.id), cluster.captures()


def helped_with_an_old_password(family):
    """The right one when it became ready, in a file that never changes. Its own process shows it that the work is gone."""
    with tempfile.NamedTemporaryFile("w") as old:
        old.write("old")
        old.flush()
        with cluster_of(family, grace=120, password="new", odd=("--ticdc-password-file", old.name)) as cluster:
            stop = Stop(cluster, cluster.pods[-1])
            wait_for("it is ready", lambda: cluster.is_ready(stop.pod), 30)
            cluster.fault("auth_401", user="drainer", password="new", locks_after=2)
            stop.delete().drained(100)


def scenario_helped_with_an_old_password_native():
    helped_with_an_old_password("N1")


def scenario_helped_with_an_old_password_managed():
    helped_with_an_old_password("M")


def stop_all(cluster, pod):
    """Both processes of its sidecar stand still for good."""
    for process in (cluster.kube_sim("GET", f"/sim/pods/tidb/{pod}")["containers"]["ticdc-drain"]["pid"], daemon_of(cluster, pod)):
        os.kill(process, signal.SIGSTOP)


def scenario_helped_when_the_whole_sidecar_hangs():
    """Its hook waits to the end of the grace period, with nothing left to lose."""
    with cluster_of("N1", grace=40, **FEW_CHANGEFEEDS) as cluster:
        stop = Stop(cluster, cluster.pods[-1])
        stop_all(cluster, stop.pod)
        stop.delete()
        wait_for("it is drained", lambda: stop.status().get("phase") == "Drained", 35)
        emptied(stop, 50)


def scenario_helped_by_request_when_the_whole_sidecar_hangs():
    with cluster_of("N1", **FEW_CHANGEFEEDS) as cluster:
        pod = cluster.pods[-1]
        stop_all(cluster, pod)
        cluster.apply("one", podName=pod)
        cluster.wait_phase("one", "Drained", timeout=40)


def scenario_log_that_nobody_reads():
    """Standard error of the sidecar is a pipe that is full: nothing waits for it."""
    reader, writer = os.pipe()
    fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)
    os.write(writer, b"x" * 4096)
    path = f"/proc/{os.getpid()}/fd/{writer}"
    try:
        with cluster_of("N1", wrapper=("sh", "-c", f'exec "$0" "$@" 2>{path}')) as cluster:
            began = time.monotonic()
            stop = Stop(cluster, followers(cluster)[0]).delete()
            wait_for("the judge has its stop", stop.stop, 40)
            assert time.monotonic() - began < 30
    finally:
        os.close(reader)
        os.close(writer)


def demand_a_user(cluster, password):
    """The running sidecars have none. The release's own pod was started anew, and has it by this file."""
    password.write("new")
    password.flush()
    cluster.odd["preflight"] = ("--ticdc-user", "drainer", "--ticdc-password-file", password.name)
    cluster.create_pod("preflight", app="preflight")
    wait_for("it is ready", lambda: cluster.is_ready("preflight"), 30)
    cluster.fault("auth_401", user="drainer", password="new")


def scenario_helped_by_the_only_one_with_a_password():
    """TiCDC begins to demand a user, and one sidecar has it."""
    with tempfile.NamedTemporaryFile("w") as password, cluster_of("N1", grace=200) as cluster:
        demand_a_user(cluster, password)
        stop = Stop(cluster).delete()
        wait_for("the refusal is said", lambda: stop.said("401"), 30)
        assert stop.end(100)["phase"] == "Drained"
        emptied(stop, 10)


def scenario_helped_by_nobody():
    """All passwords are wrong. The report goes on saying so, whoever tries."""
    with cluster_of("N1", early_allowed=True, grace=60, password="old") as cluster:
        cluster.fault("auth_401", user="drainer", password="new")
        stop = Stop(cluster).delete()
        wait_for("the refusal is said", lambda: stop.said("401"), 30)
        end = time.monotonic() + 20
        while time.monotonic() < end:
            assert stop.said("401"), stop.status()
            time.sleep(0.1)
        assert "401" in stop.undrained("TimedOut", timeout=60)["message"]


def refused_moves(family, reason, **options):
    """All passwords are wrong where the sidecars have to move the work. The report says so, and blames no version of TiCDC."""
    with cluster_of(family, early_allowed=True, grace=60, password="old", **options) as cluster:
        cluster.fault("auth_401", user="drainer", password="new")
        Stop(cluster).delete().undrained(reason, "401", "200 tables were not moved", timeout=110)


def scenario_refused_moves_managed():
    refused_moves("M", "TimedOut")


def scenario_refused_moves_undrainable():
    refused_moves("N0", "Undrainable", sidecar_args=ALL_AT_ONCE)


def scenario_refused_and_empty():
    """All passwords are wrong, and the pod holds nothing: its process shows that without one. No report says that work may have been left."""
    with cluster_of("N1", grace=120, password="old", changefeeds=0, tables=0) as cluster:
        cluster.fault("auth_401", user="drainer", password="new")
        stop = Stop(cluster).delete()
        assert stop.end(60)["phase"] == "Drained"
        cluster.wait_replaced(stop.pod, stop.uid, 30)
        status = wait_for("its report is closed", lambda: stop.status().get("completionTime") and stop.status(), 30)
        assert (status["phase"], status["reason"]) == ("Drained", "ProvenEmpty"), status
