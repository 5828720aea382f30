"""Which drains begin beside a stall, that the sick pod stops first, and that a rolling restart reaches that pod.

tests/world/mixes has the rules. These scenarios add TiCDC's metrics and lists as text, and the readiness probe.
"""

import alarms
from claims import PAUSE_OFF, Stop, cluster_of, followers
from harness import call, wait_for
from lost_rows import unsafe_restarts
from scenarios_outages import SMALL, changefeed_of, lag_seconds
from scenarios_rollout import is_complete, rollout_of

STALLED_MS = 120000


def hang(sick, changefeed, ago_ms=STALLED_MS):
    sick.cluster.fault("connection_hangs", capture=sick.id, changefeeds=[changefeed], ago_ms=ago_ms)


def begin_stuck_move(sick, changefeed):
    """Moves one of the sick pod's tables, as TiCDC's balancer may at any time."""
    url = f"http://{sick.address}/api/v2/changefeeds/{changefeed}"
    tables = {item["node_id"]: item["table_ids"] for item in call(url, "GET", "/tables")["items"]}
    table = max(tables.pop(sick.id))
    call(url, "POST", f"/move_table?tableID={table}&targetNodeID={min(tables)}&wait=false")


def assert_cured_safely(cluster):
    wait_for("all changefeeds have caught up", lambda: lag_seconds(cluster) < 5, 90, 0.5)
    assert not unsafe_restarts(cluster), unsafe_restarts(cluster)


def scenario_guard_holds_a_request_until_the_changefeed_is_paused():
    """The hang is so young that at first only the unfinished move shows it."""
    with cluster_of("N1", **SMALL) as cluster:
        healthy, sick = (Stop(cluster, pod) for pod in followers(cluster))
        changefeed = changefeed_of(healthy)
        hang(sick, changefeed, ago_ms=0)
        begin_stuck_move(sick, changefeed)
        cluster.apply("maintenance", podName=healthy.pod)

        def names_the_changefeed():
            assert not healthy.answers(), "a drain was requested"
            return changefeed in cluster.status("maintenance").get("message", "")
        wait_for("the request names the changefeed", names_the_changefeed, 40)
        cluster.sim("POST", f"/sim/changefeed/{changefeed}/pause")
        cluster.wait_phase("maintenance", "Drained")


def scenario_guard_holds_a_request_until_a_gap_between_ddls():
    with cluster_of("N1", **SMALL) as cluster:
        stop = Stop(cluster)
        changefeed = changefeed_of(stop)
        cluster.fault("table_ddls", changefeeds=[changefeed], busy_ms=8000)
        cluster.apply("maintenance", podName=stop.pod)

        def names_the_ddls():
            assert not stop.answers(), "a drain was requested"
            message = cluster.status("maintenance").get("message", "")
            return changefeed in message and "DDLs" in message
        wait_for("the request names the DDLs", names_the_ddls, 30)
        cluster.fault("table_ddls", enabled=False)
        cluster.fault("table_ddls", changefeeds=[changefeed], busy_ms=2000)
        cluster.wait_phase("maintenance", "Drained")


def scenario_guard_holds_a_remote_drain():
    """The pods have no sidecar yet, so the controller would drain them itself."""
    with rollout_of(**SMALL) as cluster:
        sick = Stop(cluster)
        changefeed = changefeed_of(sick)
        hang(sick, changefeed)
        begin_stuck_move(sick, changefeed)
        cluster.release(rollout="AllPods")

        def names_the_changefeed():
            assert not any(capture["liveness"] for capture in cluster.captures()), "a drain has begun"
            return changefeed in cluster.template().get("status", {}).get("message", "")
        wait_for("the rollout names the changefeed", names_the_changefeed, 180, 0.5)
        cluster.fault("connection_hangs", enabled=False)
        is_complete(cluster)


@alarms.expect_risk()  # Both pods stop beside a hung sink and a move that cannot end.
def scenario_guard_lets_the_sick_pod_stop_first():
    """The healthy pod has the earlier deadline. The sick pod's hook waits, because its sidecar is down."""
    with cluster_of("N1", early_allowed=True, sidecar_args=PAUSE_OFF, **SMALL) as cluster:
        healthy, sick = (Stop(cluster, pod) for pod in followers(cluster))
        changefeed = changefeed_of(healthy)
        hang(sick, changefeed)
        begin_stuck_move(sick, changefeed)
        cluster.break_sidecar(sick.pod)
        healthy.delete(grace=300)
        sick.delete()
        healthy.end(150)
        assert sick.stop(), "the sick pod still runs"
        assert_cured_safely(cluster)


@alarms.expect(*alarms.RISK)
def scenario_guard_lets_a_rolling_restart_reach_the_sick_pod():
    """A second changefeed stalls when the healthy pod stops, as if its tables had landed in the sick pod."""
    with cluster_of("N1", sidecar_args=PAUSE_OFF, **SMALL) as cluster:
        healthy, sick = (Stop(cluster, pod) for pod in followers(cluster))
        second = changefeed_of(healthy)
        hang(sick, changefeed_of(sick))
        healthy.delete().drained(40)
        cluster.fault("sink_hangs", changefeeds=[second])
        cluster.wait_replaced(healthy.pod, healthy.uid)
        wait_for("the replacement is ready", lambda: cluster.is_ready(healthy.pod), 60)
