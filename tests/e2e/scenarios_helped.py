"""A sidecar that runs and cannot drain its pod: another one does, and nobody else's capture suffers."""

import contextlib
import fcntl
import itertools
import os
import signal
import tempfile

import alarms
from claims import Stop, cluster_of, daemon_of, followers, holds, processes_of
from harness import wait_for
from ports import reserve_port
from steps import frozen_moves


def emptied(stop):
    """It stops, maybe long after that, and truth was empty by then."""
    record = wait_for("the judge has its stop", stop.stop)
    assert not record["early"] and not holds(record["truth"]), record
    return record


@contextlib.contextmanager
def cluster_with_a_wrong_port():
    """The last pod's sidecar looks for TiCDC at a port that refuses it."""
    with contextlib.ExitStack() as stack:
        odd = ("--ticdc-address", f"127.0.0.1:{reserve_port(stack)}")
        yield stack.enter_context(cluster_of("N1", odd=odd))


@alarms.expect("NotReady")
def scenario_helped_with_a_wrong_port():
    """The sidecar asks for help, so its neighbours do not wait for a sign that it has failed."""
    with cluster_with_a_wrong_port() as cluster:
        stop = Stop(cluster, cluster.pods[-1])
        assert not cluster.can_drain(stop.pod)
        stop.delete()
        assert stop.end()["phase"] == "Drained"
        emptied(stop)
        assert any('"cause":"help_wanted"' in cluster.log_of(pod) for pod in cluster.pods)
        cluster.wait_phase(stop.report, "Drained")


@alarms.expect("NotReady")
def scenario_helped_by_one_that_dies():
    """Half way. The one that is started in its place, or the next pod's, goes on."""
    with cluster_with_a_wrong_port() as cluster:
        with frozen_moves(cluster):
            stop = Stop(cluster, cluster.pods[-1]).delete()
            helper = wait_for("somebody helps", lambda: next(
                (pod for pod in cluster.pods if '"event":"stands_in"' in cluster.log_of(pod)), None))
            wait_for("its work moves", stop.moved)
            os.kill(daemon_of(cluster, helper), signal.SIGKILL)
        assert stop.end()["phase"] == "Drained"
        emptied(stop)


@alarms.expect("NotReady")
def scenario_helped_with_the_address_of_another_pod():
    """Which keeps its work: nothing was asked of it."""
    with cluster_of("N1", odd=("--ticdc-address", "$(NET)2:8300")) as cluster:
        stop, other = Stop(cluster, cluster.pods[-1]), Stop(cluster, cluster.pods[1])
        wait_for("it is said", lambda: f"{other.address.split(':')[0]} is not an address of this pod" in cluster.log_of(stop.pod))
        stop.delete().end()
        emptied(stop)
        assert not any(c["liveness"] for c in cluster.captures() if c["id"] == other.id), cluster.captures()


def helped_with_an_old_password(family):
    """The right one when it became ready, in a file that never changes. Its own process shows it that the work is gone."""
    with tempfile.NamedTemporaryFile("w") as old:
        old.write("old")
        old.flush()
        with cluster_of(family, password="new", odd=("--ticdc-password-file", old.name)) as cluster:
            stop = Stop(cluster, cluster.pods[-1])
            wait_for("it is ready", lambda: cluster.is_ready(stop.pod))
            cluster.fault("auth_401", user="drainer", password="new", locks_after=2)
            stop.delete().drained()


def scenario_helped_with_an_old_password_native():
    helped_with_an_old_password("N1")


def scenario_helped_with_an_old_password_managed():
    helped_with_an_old_password("M")


def stop_all(cluster, pod):
    """Both processes of its sidecar stand still for good."""
    for process in processes_of(cluster, pod):
        os.kill(process, signal.SIGSTOP)


def scenario_helped_when_the_whole_sidecar_hangs():
    """Its hook waits to the end of the grace period, with nothing left to lose."""
    with cluster_of("N1", kube_args=("--breaks-hooks-off",)) as cluster:
        stop = Stop(cluster, cluster.pods[-1])
        stop_all(cluster, stop.pod)
        stop.delete()
        wait_for("it is drained", lambda: stop.status().get("phase") == "Drained")
        assert not stop.event("prestop-end"), stop.event("prestop-end")
        stop.delete(grace=3)  # brings the end of the grace period near
        emptied(stop)


def scenario_helped_by_request_when_the_whole_sidecar_hangs():
    with cluster_of("N1") as cluster:
        pod = cluster.pods[-1]
        stop_all(cluster, pod)
        cluster.apply("one", podName=pod)
        cluster.wait_phase("one", "Drained")


def scenario_log_that_nobody_reads():
    """Standard error of the sidecar is a pipe that is full: nothing waits for it."""
    reader, writer = os.pipe()
    fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)
    os.write(writer, b"x" * 4096)
    path = f"/proc/{os.getpid()}/fd/{writer}"
    try:
        with cluster_of("N1", wrapper=("sh", "-c", f'exec "$0" "$@" 2>{path}')) as cluster:
            stop = Stop(cluster, followers(cluster)[0]).delete()
            emptied(stop)
            assert stop.event("prestop-end")["code"] == 0, stop.event("prestop-end")
    finally:
        os.close(reader)
        os.close(writer)


def demand_a_user(cluster, password):
    """The running sidecars have none. The release's own pod was started anew, and has it by this file."""
    password.write("new")
    password.flush()
    cluster.odd["preflight"] = ("--ticdc-user", "drainer", "--ticdc-password-file", password.name)
    cluster.create_pod("preflight", app="preflight")
    wait_for("it is ready", lambda: cluster.is_ready("preflight"))
    cluster.fault("auth_401", user="drainer", password="new")


def scenario_helped_by_the_only_one_with_a_password():
    """TiCDC begins to demand a user, and one sidecar has it."""
    with tempfile.NamedTemporaryFile("w") as password, cluster_of("N1") as cluster:
        demand_a_user(cluster, password)
        stop = Stop(cluster).delete()
        assert stop.end()["phase"] == "Drained"
        emptied(stop)
        assert any("401" in message for message in stop.messages()), stop.messages()


def scenario_helped_by_nobody():
    """All passwords are wrong. The report goes on saying so, whoever tries."""
    with cluster_of("N1", early_allowed=True, password="old") as cluster:
        cluster.fault("auth_401", user="drainer", password="new")
        stop = Stop(cluster).delete()
        stop.undrained("Undrainable", "401")
        messages = stop.messages()
        since_refusal = list(itertools.dropwhile(lambda message: "401" not in message, messages))
        assert len(since_refusal) > 1 and all("401" in message for message in since_refusal), messages


def scenario_refused_moves_managed():
    """All passwords are wrong where the sidecars move the work. The report says so, and blames no version of TiCDC."""
    with cluster_of("M", early_allowed=True, password="old") as cluster:
        cluster.fault("auth_401", user="drainer", password="new")
        stop = Stop(cluster).delete()
        stop.undrained("Undrainable", "401", "200 tables were not moved")


def scenario_refused_and_empty():
    """All passwords are wrong, and the pod holds nothing: its process shows that without one. No report says that work may have been left."""
    with cluster_of("N1", password="old", changefeeds=0, tables=0) as cluster:
        cluster.fault("auth_401", user="drainer", password="new")
        stop = Stop(cluster).delete()
        assert stop.end()["phase"] == "Drained"
        cluster.wait_replaced(stop.pod, stop.uid)
        status = wait_for("its report is closed", lambda: stop.status().get("completionTime") and stop.status())
        assert (status["phase"], status["reason"]) == ("Drained", "ProvenEmpty"), status
