"""A TiCDC that checks each user at TiDB: how many logins fail, and what is blamed."""

import os
import signal

import alarms
from claims import Stop, cluster_of, daemon_of, followers, is_moving
from harness import PATIENCE_S, wait_for
from rollout import condition
from scenarios_dry_run import protected_cluster
from scenarios_gate import starts
from scenarios_rollout import is_complete
from scenarios_settings import settings_ok

SMALL = {"changefeeds": 4, "tables": 60}
REFUSED_PAUSE_S = 60  # after a refused login; test_ticdc_login.c checks what ends the pause sooner


def failed_logins(cluster):
    return sum(event["event"] == "login" and event["result"] != "accepted" for event in cluster.judge()["timeline"])


def drain_requests_at(stop):
    """Counts the drain requests that the pod's TiCDC has received, with or without credentials."""
    return stop.cluster.judge()["requests"]["captures"][stop.address].get("PUT /api/v1/captures/drain", 0)


def drainable(cluster):
    return condition(cluster.template()["status"], "Drainable")


def scenario_login_fails_once_for_each_sidecar():
    """The pause outlasts the daemon, and ends with the corrected password."""
    with cluster_of("N1", pods=2, password="old", **SMALL) as cluster:
        cluster.fault("auth_401", user="drainer", password="new", locks_after=3)
        stop = Stop(cluster).delete()
        wait_for("the report has the cause", lambda: stop.said("refuses the sidecar's user", "Correct the Secret"))
        os.kill(daemon_of(cluster, stop.pod), signal.SIGKILL)
        wait_for("another daemon runs", lambda: starts(cluster, stop.pod) == 2)
        wait_for("the other sidecar has tried", lambda: failed_logins(cluster) >= 2)
        asked = drain_requests_at(stop)
        wait_for("the sidecars have asked again", lambda: drain_requests_at(stop) >= asked + 4)
        assert failed_logins(cluster) == 2, failed_logins(cluster)
        cluster.set_password("new")
        wait_for("the drain begins", lambda: is_moving(stop) or stop.moved())
        stop.drained()


def scenario_login_is_not_needed_for_a_classic_drain():
    """The owner resigns and is drained while its sidecar pauses. The changed Secret has been tested at once."""
    with cluster_of("C", pods=2, password="right", **SMALL) as cluster:
        cluster.fault("auth_401", user="drainer", password="right")
        cluster.set_password("wrong")
        wait_for("both sidecars are refused", lambda: all(
            "\nticdc_drain_ready 0\n" in cluster.ask_sidecar(pod, "/metrics") for pod in cluster.pods))
        Stop(cluster, cluster.ticdc_owner_pod()).delete().drained()


def scenario_login_fails_once_in_a_pass_of_classic_moves():
    """Beside a drained pod, the sidecar moves tables singly. TiDB's password has changed, and the Secret has not."""
    with cluster_of("C", pods=3, changefeeds=3, tables=90, password="old") as cluster:
        drained, deleted = followers(cluster)
        cluster.apply("maintenance", podName=drained)
        cluster.wait_phase("maintenance", "Drained")
        cluster.fault("auth_401", user="drainer", password="new")
        stop = Stop(cluster, deleted).delete()
        wait_for("the report has the cause", lambda: stop.said("refuses the sidecar's user"))
        assert failed_logins(cluster) <= len(cluster.pods), failed_logins(cluster)
        cluster.set_password("new")
        stop.drained()


def scenario_login_waits_for_tidb():
    with cluster_of("N1", pods=2, password="right", **SMALL) as cluster:
        cluster.fault("auth_401", user="drainer", password="right")
        cluster.fault("tidb", state="refusing")
        stop = Stop(cluster).delete()
        wait_for("the report has the cause", lambda: stop.said("cannot check", "TiDB runs"))
        assert not stop.said("Secret"), stop.status()
        cluster.fault("tidb", enabled=False)
        stop.drained()


@alarms.expect(*alarms.FAILED_CHECK)
def scenario_login_of_the_dry_run_has_three_failures():
    with protected_cluster("C", password="first") as cluster:
        is_complete(cluster)
        cluster.fault("auth_401", user="drainer", password="right", locks_after=4)
        cluster.fault("tidb", state="absent")
        cluster.set_password("right")
        wait_for("TiDB is named", lambda: "TiDB runs" in drainable(cluster)[1])
        assert drainable(cluster)[0] == "Unknown" and cluster.template()["status"]["reason"] == "Complete"

        cluster.fault("tidb", enabled=False)
        cluster.set_password("wrong")
        assert "Correct the Secret" in cluster.wait_reason("Refused")["message"]
        wait_for("the controller and both sidecars have tried", lambda: failed_logins(cluster) == 3)

        cluster.set_password("wrong again")
        wait_for("the lock is named", lambda: "ACCOUNT UNLOCK" in drainable(cluster)[1], PATIENCE_S + REFUSED_PAUSE_S)
        assert "Secret" not in cluster.wait_reason("Refused")["message"]


def scenario_login_of_a_new_user_waits_for_tidb():
    """Without TiDB, a new user is neither blamed nor used. With TiDB, it gets its verdict."""
    with cluster_of("C", pods=2, password="right", **SMALL) as cluster:
        def blames():
            return [event["message"] for event in cluster.events() if event["reason"] == "WrongSettings"]

        pod = cluster.pods[0]
        cluster.fault("auth_401", user="second", password="right")
        cluster.fault("tidb", state="refusing")
        cluster.set_settings("ticdc-user: second\n")
        wait_for("the user is tried", lambda: blames() or "settings_not_tested" in cluster.log_of(pod))
        assert not blames(), blames()
        assert settings_ok(cluster, pod) == "1"
        before = daemon_of(cluster, pod)
        cluster.fault("tidb", enabled=False)
        wait_for("the user is taken", lambda: daemon_of(cluster, pod) not in (0, before))
        assert not blames(), blames()
