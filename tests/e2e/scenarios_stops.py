"""The ways in which a pod, or one of its containers, stops."""

import re
import time

from claims import (DRAINABLE_WITH_TLS, ONE_CHANGEFEED, QUICK_BALANCE, Stop, assert_no_false_alarm, cluster_of,
                    crash_until_backoff, followers, is_moving)
from harness import LONG_GRACE_S, wait_for
from scenarios_single_moves import plain_stop
from steps import crash_daemon, frozen_moves

# For the scenarios whose subject is the kubelet's deadline. It is the shortest grace period that has the sidecars' whole reserve.
SHORT_GRACE_S = 20


def deleted(family, **options):
    """How soon an empty pod is let go is judged in virtual time, in tests/simulation/judge.c."""
    with cluster_of(family, **options) as cluster:
        Stop(cluster).delete().drained()


def scenario_deleted_native():
    deleted("N1")


def scenario_deleted_classic():
    deleted("C")


def scenario_deleted_over_mutual_tls():
    deleted("N1", tls=True, **DRAINABLE_WITH_TLS)


def scenario_deleted_over_tls_when_its_name_is_gone():
    """The certificate names the host that the capture advertises, and once a pod is ending nobody resolves that."""
    deleted("N1", tls=True, names=True, **DRAINABLE_WITH_TLS)


def scenario_deleted_undrainable():
    """A move could give a table two writers in this version, so the pod stops with its work, and the report says so."""
    with cluster_of("N0", early_allowed=True) as cluster:
        Stop(cluster).delete().stopped_plainly("Version", "10 changefeeds", "200 tables were not moved")
        assert_no_false_alarm(cluster)


def every_pod(family):
    with cluster_of(family, sim_args=QUICK_BALANCE) as cluster:
        for pod in reversed(cluster.pods):
            stop = Stop(cluster, pod).delete()
            stop.drained()
            cluster.wait_replaced(pod, stop.uid)
        assert cluster.judge()["resigns"] <= 3, "ownership was moved more often than pods"


def scenario_rollout_native():
    every_pod("N1")


def scenario_rollout_classic():
    every_pod("C")


def scenario_evicted_by_the_kubelet():
    """Or its node shuts down: the hooks of both containers run, and there is no deletionTimestamp."""
    with cluster_of("N1") as cluster:
        Stop(cluster).hooks_only("ticdc", "ticdc-drain").drained()


def restarts(container):
    """A liveness probe or a new image ends one container: it is let go, and nothing is moved."""
    with cluster_of("N1", early_allowed=True) as cluster:
        stop = Stop(cluster).hooks_only(container)
        wait_for("the container may end", lambda: stop.event("sigterm", container))
        hook = stop.event("prestop-end", container)
        assert hook["code"] == 0, hook
        judge = cluster.judge()
        assert not judge["resigns"] and not [e for e in judge["timeline"] if e["event"] == "drain_answer"], "a drain has begun"


def scenario_restart_of_the_ticdc_container():
    restarts("ticdc")


def scenario_restart_of_the_sidecar_container():
    restarts("ticdc-drain")


def scenario_grace_period_is_too_short():
    """Let go before the kubelet kills, with what was left named; and every sidecar tells of it, also the next one of this pod."""
    with cluster_of("N1", early_allowed=True, **ONE_CHANGEFEED) as cluster:
        cluster.fault("freeze")
        stop = plain_stop(cluster).delete(grace=SHORT_GRACE_S)
        stop.undrained("TimedOut", "10 tables were not moved")
        wait_for("it is told to stop", lambda: stop.event("sigterm"))
        assert not stop.event("sigkill"), "the kubelet had to kill it"
        cluster.wait_replaced(stop.pod, stop.uid)
        wait_for("the metrics tell it", lambda: all(
            'ticdc_drain_pods_stopped{phase="Undrained",reason="TimedOut"} 1' in cluster.ask_sidecar(pod, "/metrics") for pod in cluster.pods))


def scenario_grace_period_is_shortened_and_the_hook_broken_off():
    """Kubernetes 1.38: the hook's curl dies, and another one asks. Somebody is in such a hurry then that the last word is all that is left."""
    with cluster_of("N1", early_allowed=True, kube_args=("--breaks-hooks-off",)) as cluster:
        cluster.configure("maintainers_unbalanced")  # a maintainer that is closing at the stop would be marked
        drained, hurried = (Stop(cluster, pod) for pod in followers(cluster))
        with frozen_moves(cluster):
            drained.delete()
            wait_for("its drain is on", lambda: is_moving(drained))
            drained.delete(grace=LONG_GRACE_S // 2)
            wait_for("its hook is broken off", lambda: drained.event("prestop-end"))
        drained.drained()
        cluster.wait_replaced(drained.pod, drained.uid)
        cluster.fault("freeze")
        hurried.delete()
        wait_for("its drain is on", lambda: is_moving(hurried))
        hurried.delete(grace=SHORT_GRACE_S)
        wait_for("it is told to stop", lambda: hurried.event("sigterm"))
        wait_for("it has its last word", lambda: hurried.status().get("reason") == "TimedOut")


def scenario_hold_keeps_the_gate_shut():
    # The grace period is the pod's own. One that a deletion shortens would end the Hold, if the hooks came before the news of it.
    options = {"grace": SHORT_GRACE_S, "sidecar_args": ("--on-timeout", "Hold"), **ONE_CHANGEFEED}
    with cluster_of("N1", early_allowed=True, **options) as cluster:
        cluster.fault("freeze")
        stop = plain_stop(cluster).delete()
        wait_for("the kubelet ends it", lambda: stop.event("sigkill") or stop.event("sigterm"))
        assert '"event":"gate_opened"' not in cluster.log_of(stop.pod)
        cluster.wait_replaced(stop.pod, stop.uid)
        assert stop.status()["reason"] == "TimedOut", stop.status()


def scenario_killed_in_the_middle():
    """Without a grace period, as by kubectl delete --force. The next pod of that name takes work, and the old report is closed,
    which nobody can do before that pod is there."""
    with cluster_of("N1", early_allowed=True) as cluster:
        with frozen_moves(cluster):
            stop = Stop(cluster).delete()
            wait_for("its drain is on, and reported", lambda: is_moving(stop) and stop.status().get("phase"))
            cluster.kube_sim("POST", "/sim/fault", {"resource": "drainrequests", "verb": "patch", "action": "status", "status": 503})
            stop.delete(grace=0)
            wait_for("it is dead", stop.stop)
        cluster.wait_replaced(stop.pod, stop.uid)
        cluster.kube_sim("DELETE", "/sim/fault")
        assert cluster.capture_of(stop.pod)["liveness"] == 0
        cluster.sim("POST", "/sim/changefeed", {"name": "late", "tables": 9})
        wait_for("the new one works", lambda: cluster.truth_of(stop.pod)["dispatchers"])
        wait_for("the old report is closed", lambda: stop.status().get("completionTime"))


def scenario_deleted_managed():
    """TiCDC moves nothing by itself here: the sidecar that holds the Lease does."""
    deleted("M")


def scenario_rollout_managed():
    every_pod("M")


def scenario_three_of_five_at_once_managed():
    with cluster_of("M", pods=5) as cluster:
        for stop in [Stop(cluster, pod).delete() for pod in followers(cluster)[:3]]:
            stop.drained()
        assert not cluster.judge()["lost"] and not cluster.judge()["doubled"]


def scenario_deleted_where_no_ticdc_runs():
    """There is nothing to drain: it stops long before its deadline, and nobody is woken."""
    with cluster_of("N1", early_allowed=True) as cluster:
        stop = Stop(cluster)
        crash_until_backoff(cluster, stop.pod)
        ended = int(time.time())  # the API's times are whole seconds: an exit in the second of the deletion may have come after it
        wait_for("the next second has begun", lambda: int(time.time()) > ended)
        stop.delete()
        wait_for("it is gone", lambda: (cluster.pod(stop.pod) or {"metadata": stop.__dict__})["metadata"]["uid"] != stop.uid)
        assert (stop.status()["phase"], stop.status()["reason"]) == ("Drained", "NotRegistered"), stop.status()


def scenario_sidecar_restarts_after_the_last_word():
    """TiCDC takes its time to end, and does not answer any more: the report stays what it was."""
    with cluster_of("N1", native=True, sim_args=("--stop-ms", str(LONG_GRACE_S * 1000))) as cluster:
        stop = Stop(cluster).delete()
        stop.drained()
        said = wait_for("its report is closed", lambda: stop.status().get("completionTime") and stop.status())
        logged = len(cluster.log_of(stop.pod))
        crash_daemon(cluster, stop.pod)
        wait_for("the next daemon has come to an ending of its own",
                 lambda: re.search(r'"ending":"(?!none")', cluster.log_of(stop.pod)[logged:]))
        cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc/kill")
        cluster.wait_replaced(stop.pod, stop.uid)
        assert stop.status() == said, (stop.status(), said)
