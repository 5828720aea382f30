"""The sidecar arms the timer of TiCDC's hook, which ends a TiCDC that ignores SIGTERM.

kube-sim keeps the timer in the script's place. tests/cluster runs the real script.
"""

import alarms
from claims import Stop, cluster_of
from harness import PATIENCE_S, PODS, Cluster, wait_for
from scenarios_autopause import gauge
from scenarios_drain_limit import set_for_all
from scenarios_outages import SMALL, lag_seconds, warning_about

FORMER_GRACE_S = 12
GIVES_UP_S = 160  # the timers that keep a deadlocked TiCDC running add up to less than this
# The sidecar and kube-sim both recognize the chart's script by this comment's last word.
WRAPPER = ["sh", "-c", '"$@" # obeys exit-within=', "hook"]


class Timed(Cluster):
    def containers(self, *args, **kwargs):
        ticdc, sidecar = super().containers(*args, **kwargs)
        ticdc["lifecycle"]["preStop"]["exec"]["command"][:0] = WRAPPER
        return ticdc, sidecar


class LateTimed(Timed):
    """TiCDC's hook reaches the gate well after the sidecar's hook, as on a busy node."""

    def containers(self, *args, **kwargs):
        ticdc, sidecar = super().containers(*args, **kwargs)
        ticdc["lifecycle"]["preStop"]["exec"]["command"][:0] = ["sh", "-c", 'sleep 7; exec "$@"', "late"]
        return ticdc, sidecar


def with_raised_grace(stop):
    annotations = {"drain.ticdc.dev/former-grace-period-seconds": str(FORMER_GRACE_S)}
    stop.cluster.kube("PATCH", f"{PODS}/{stop.pod}", {"metadata": {"annotations": annotations}})
    return stop


def assert_is_drained_without_timer(stop):
    stop.drained()
    assert "exit-within" not in stop.event("prestop-end")["output"], stop.event("prestop-end")


@alarms.expect("TiCDCStillRunning", "Undrained", "ChangefeedsPaused", "PauseSkipped", *alarms.RISK)
def scenario_exit_timer_ends_a_deadlocked_ticdc():
    with cluster_of("N1", kind=Timed, **SMALL) as cluster:
        stop = with_raised_grace(Stop(cluster))
        cluster.fault("deadlock", capture=stop.id)
        stop.delete().end(PATIENCE_S + GIVES_UP_S)
        assert stop.event("prestop-end")["output"].endswith(f"exit-within={FORMER_GRACE_S}\n")
        warning_about(stop, "TiCDCStillRunning")
        wait_for("the timer ends TiCDC", lambda: stop.event("exit-timer"))
        wait_for("all changefeeds have caught up", lambda: lag_seconds(cluster) < 5, interval=0.5)


def scenario_exit_timer_needs_a_deletion():
    with cluster_of("N1", kind=Timed, **SMALL) as cluster:
        assert_is_drained_without_timer(with_raised_grace(Stop(cluster)).hooks_only("ticdc", "ticdc-drain"))


def scenario_exit_timer_is_named_in_the_report():
    with cluster_of("N1", kind=Timed, early_allowed=True, **SMALL) as cluster:
        set_for_all(cluster, "max-drain-seconds: 0\n")
        stop = with_raised_grace(Stop(cluster)).delete()
        stop.undrained("SwitchedOff", f"exit timer will abort TiCDC unless it has exited {FORMER_GRACE_S} s")


def scenario_exit_timers_curl_outlives_the_kubelet():
    """The drain ends while the kubelet is away, and releases that curl. The next kubelet's hook needs the gate."""
    with cluster_of("N1", kind=LateTimed, pods=2, changefeeds=2, tables=4) as cluster:
        cluster.fault("freeze")
        stop = Stop(cluster).delete()
        wait_for("TiCDC's hook waits", lambda: gauge(cluster, stop.pod, "hook_waiting") == 1)
        cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/kubelet-restart", {"awaySeconds": 20})
        cluster.fault("freeze", enabled=False)
        stop.drained()
        # That is long before the end of the grace period. test_sidecar_prestop_policy.c has the exact time.
        wait_for("the pod is gone", lambda: stop.event("removed", ""))
