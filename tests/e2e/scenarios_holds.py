"""A pod stops while TiKV holds a table back, so that a checkpoint stands still beside a healthy sink.

The tests in virtual time have the timings. These scenarios add ticdc_owner_resolved_ts as text, from another process.
"""

import time

import alarms
from claims import PAUSE_OFF, Stop, cluster_of, followers
from harness import call, wait_for
from scenarios_autopause import FIRST, UNPROTECTED_STOP, accepted, pausing_cluster
from scenarios_drain_limit import final_report
from scenarios_jumps import reasons_of

RESOLVED = "ticdc_owner_resolved_ts"
WAITS = "waits for TiKV"
THREE_PODS = {"pods": 3, "changefeeds": 3, "tables": 18, "grace": 600}
# These ages of a hold are below the limit of the pause, above it, and above the 120 s for which a pod waits.
YOUNG_MS = 20000
LAGGING_MS = 35000
OLD_MS = 600000
# A scenario watches a waiting pod for this long. The simulations in virtual time play the long waits.
WATCH_S = 4
# A pause waits at most 15 s for an absent metric. The rest is for a busy machine, and far below the wait for a hold.
ABSENT_S = 25
# A pod says after 12 s that it waits. If it only waited for the metric, it would begin its drain within this time.
BEYOND_ABSENCE_S = 7
# This hold shows only after the drain, whose last tables start as late as they did on TiCDC.
UNSEEN_MS = 2000
LATE_START_MS = 1700


def actions(stop):
    """Returns the kinds of the pauses, of the moves off the pod, and of its end, oldest first."""
    def is_action(event):
        is_own_stop = event["event"] == "stop" and event["capture_id"] == stop.id
        return event["event"] == "pause" or event.get("origin") == stop.id or is_own_stop
    return [event["event"] for event in stop.cluster.judge()["timeline"] if is_action(event)]


def wait_for_decision(stop):
    wait_for("the pod waits or acts", lambda: stop.said(WAITS) or actions(stop))


def hold_one_table(stop, ago_ms, **args):
    """Holds a table of the first changefeed in this pod."""
    placement = call(f"http://{stop.address}", "GET", f"/api/v2/changefeeds/{FIRST}/tables")["items"]
    table = next(max(item["table_ids"]) for item in placement if item["node_id"] == stop.id)
    stop.cluster.configure("tikv_holds", tables=[table], ago_ms=ago_ms, **args)


def assert_drains_only_after_the_hold(stop, watch_s=WATCH_S):
    """The caller sets the hold with configure(), so that any alarm fails its scenario."""
    wait_for_decision(stop)
    assert not actions(stop), actions(stop)
    stop.hold(watch_s)
    assert not actions(stop) and stop.said(WAITS), (actions(stop), stop.status())
    stop.cluster.configure("tikv_holds", enabled=False)
    stop.drained()
    assert final_report(stop)["phase"] == "Drained", stop.status()
    assert not accepted(stop.cluster, "jump"), accepted(stop.cluster, "jump")


def scenario_hold_of_all_tables_causes_no_pause_and_no_alarm():
    """TiKV restarts in the same node upgrade."""
    with cluster_of("N1", **THREE_PODS) as cluster:
        cluster.configure("tikv_holds", ago_ms=LAGGING_MS)
        assert_drains_only_after_the_hold(Stop(cluster).delete())


def scenario_hold_that_is_too_young_for_a_pause_meets_no_drain():
    """The move of the held table would make the checkpoint jump past it, and the next stop would lose its rows."""
    with cluster_of("N1", **THREE_PODS) as cluster:
        stop = Stop(cluster)
        hold_one_table(stop, YOUNG_MS)
        assert_drains_only_after_the_hold(stop.delete())


def scenario_hold_is_awaited_without_the_automatic_pause():
    """The metric comes from the former coordinator's process, which is still the log coordinator."""
    with cluster_of("N1", sidecar_args=PAUSE_OFF, **THREE_PODS) as cluster:
        former = cluster.ticdc_owner_pod()
        cluster.configure("coordinator_failover")
        cluster.wait_for_ticdc()
        stop = Stop(cluster, next(pod for pod in cluster.pods if pod not in (former, cluster.ticdc_owner_pod())))
        hold_one_table(stop, YOUNG_MS)
        assert_drains_only_after_the_hold(stop.delete())


def scenario_hold_hides_a_hung_sink_that_is_paused_before_any_move():
    with pausing_cluster(**THREE_PODS) as cluster:
        stop = Stop(cluster)
        hold_one_table(stop, LAGGING_MS)
        cluster.fault("connection_hangs", changefeeds=[FIRST])
        wait_for_decision(stop.delete())
        cluster.fault("tikv_holds", enabled=False)
        stop.drained()
        assert actions(stop)[0] == "pause", actions(stop)


def scenario_hold_that_is_old_does_not_delay_the_cure_of_a_hung_puller():
    with pausing_cluster(**THREE_PODS) as cluster:
        stop = Stop(cluster)
        cluster.fault("puller_hangs", capture=stop.id, changefeeds=[FIRST], ago_ms=OLD_MS)
        stop.delete().drained(45)
        assert actions(stop)[0] == "pause", actions(stop)


def scenario_hold_is_paused_if_its_metric_is_renamed():
    with pausing_cluster(**THREE_PODS) as cluster:
        stop = Stop(cluster)
        cluster.fault("metrics_absent_series", names=[RESOLVED, f"{RESOLVED}_lag"])
        hold_one_table(stop, LAGGING_MS)
        stop.delete()
        assert wait_for("the pod acts", lambda: actions(stop), ABSENT_S)[0] == "pause", actions(stop)
        stop.drained()


def scenario_hold_is_awaited_although_its_metric_is_absent():
    with cluster_of("N1", sidecar_args=PAUSE_OFF, **THREE_PODS) as cluster:
        stop = Stop(cluster)
        cluster.configure("metrics_absent_series", names=[RESOLVED, f"{RESOLVED}_lag"])
        hold_one_table(stop, YOUNG_MS)
        assert_drains_only_after_the_hold(stop.delete(), BEYOND_ABSENCE_S)


def scenario_hold_is_awaited_although_its_metric_is_stuck():
    with cluster_of("N1", sidecar_args=PAUSE_OFF, **THREE_PODS) as cluster:
        stop = Stop(cluster)
        cluster.configure("resolved_ts_sticks", unix_ms=int(time.time() * 1000) - OLD_MS)
        hold_one_table(stop, YOUNG_MS)
        assert_drains_only_after_the_hold(stop.delete(), BEYOND_ABSENCE_S)


@alarms.expect(*alarms.RISK)
def scenario_hold_is_awaited_by_a_pod_that_is_empty_before_the_jump():
    """The held table is in another pod. The jump is the checkpoint's only advance after the last table has left."""
    with cluster_of("N1", sidecar_args=PAUSE_OFF, **{**THREE_PODS, "changefeeds": 1}) as cluster:
        stop, other = (Stop(cluster, pod) for pod in followers(cluster))
        hold_one_table(other, UNSEEN_MS, start_ms=LATE_START_MS)
        stop.delete()
        wait_for("the checkpoint jumps", lambda: accepted(cluster, "jump"))
        assert not stop.truth()["dispatchers"], stop.truth()
        wait_for("the pod waits or stops", lambda: stop.said(WAITS) or stop.event("prestop-end"))
        assert not stop.event("prestop-end"), stop.status()
        wait_for("the report has the jump", lambda: reasons_of(stop.status()) == {FIRST: "CheckpointJumped"})
        cluster.configure("tikv_holds", enabled=False)
        stop.drained()
        assert list(reasons_of(final_report(stop))) == [FIRST], stop.status()


@alarms.expect(*UNPROTECTED_STOP)
def scenario_hold_keeps_only_its_own_table_in_a_classic_pod():
    """The held table is in the first batch of TiCDC's drain, which therefore begins no second batch."""
    with cluster_of("C", early_allowed=True, changefeeds=1, tables=90, grace=600) as cluster:
        stop = Stop(cluster)
        tables = call(f"http://{stop.address}", "GET", f"/api/v2/processors/{FIRST}/{stop.id}")["table_ids"]
        cluster.fault("tikv_holds", tables=[min(tables)], ago_ms=YOUNG_MS)
        stop.delete().end(60)
        truth = wait_for("TiCDC has stopped", stop.stop)["truth"]
        assert truth["dispatchers"] == 1, truth
