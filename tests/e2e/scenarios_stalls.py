"""A restart that cures a stalled changefeed is not held up, and what only looks stalled is still drained.

tests/world/mixes has the rules. These scenarios add TiCDC's metrics as text, and the classic owner's queue of moves.
"""

from claims import Stop, cluster_of
from harness import wait_for
from rollout import condition
from scenarios_controller import status_of
from scenarios_outages import SMALL, changefeed_of, fault_once_draining, lag_seconds, warning_about
from scenarios_rollout import rollout_of

SICK = "changefeed-000"
KAFKA = ("--sink-uri", "kafka://broker:9092/orders?protocol=canal-json")


def hang_kafka(stop):
    """The pod's connection has hung for long enough that an owner is not asked to resign."""
    stop.cluster.fault("kafka_blocks", changefeeds=[SICK])
    stop.cluster.fault("connection_hangs", capture=stop.id, changefeeds=[SICK])
    wait_for("the changefeed lags", lambda: lag_seconds(stop.cluster) > 11, 30)


def is_let_go(stop, cause, timeout):
    """The report names this cause, and the changefeed recovers once the process has ended."""
    stop.undrained("Undrainable", cause, timeout=timeout)
    wait_for("the changefeed has caught up", lambda: lag_seconds(stop.cluster) < 5, 60)


def scenario_stall_in_one_connection():
    """The connection hangs after the drain has begun. The pod's own checkpoint or the clock ends the wait."""
    with cluster_of("N1", early_allowed=True, changefeeds=1, tables=600, grace=600) as cluster:
        stop = Stop(cluster).delete()
        wait_for("a table has left", lambda: stop.truth()["dispatchers"] < stop.before["dispatchers"], 30)
        cluster.fault("connection_hangs", capture=stop.id, changefeeds=[SICK])
        stop.hold(45)
        is_let_go(stop, f"changefeed default/{SICK} ", 50)


def scenario_stall_by_slow_scans_is_drained():
    """The drain takes longer than the clock allows a stall, but each round of scans lets the checkpoint advance."""
    with cluster_of("N1", changefeeds=1, tables=75, grace=600, sim_args=("--scan-ms", "42000")) as cluster:
        stop = Stop(cluster).delete()
        stop.hold(78)
        stop.drained()
        assert stop.stop()["worst_lag_ms"] > 40000, stop.stop()


def scenario_stall_behind_a_blocked_queue():
    with cluster_of("N1", early_allowed=True, **SMALL) as cluster:
        stop = Stop(cluster)
        changefeed = changefeed_of(stop)
        cluster.fault("queue_blocks", capture=stop.id, changefeeds=[changefeed])
        is_let_go(stop.delete(), f"changefeed default/{changefeed} fell ", 95)


def scenario_stall_in_a_ddl_is_named():
    """Without Hold, the clock would interrupt the DDL."""
    with cluster_of("N1", sidecar_args=("--on-timeout", "Hold"), **SMALL) as cluster:
        stop = Stop(cluster)
        changefeed = changefeed_of(stop)
        with fault_once_draining(stop, "long_ddl", changefeeds=[changefeed]):
            stop.delete()
        stop.hold(80)
        assert stop.said(f"a DDL of default/{changefeed}", f"delete pod {stop.pod}"), stop.status()
        cluster.fault("long_ddl", enabled=False)
        stop.drained()


def scenario_stall_of_a_classic_owner_that_exits_late():
    """The balancer looks during the wait. The stalled tables must not use up the ten places of maxBatchSize=0."""
    options = {"changefeeds": 2, "tables": 300, "grace": 600, "sidecar_args": ("--max-batch-size", "0")}
    with cluster_of("C", early_allowed=True, sim_args=KAFKA, **options) as cluster:
        stop = Stop(cluster, cluster.ticdc_owner_pod())
        cluster.fault("exits_late", capture=stop.id, ms=10000)
        hang_kafka(stop)
        is_let_go(stop.delete(), f"stood still or were not running: default/{SICK}. ", 100)
        assert stop.stop()["truth"]["dispatchers"] == stop.before["dispatchers"] // 2, stop.stop()
        assert not cluster.judge()["resigns"]


def scenario_stall_of_a_classic_owner_is_shown_by_a_rollout():
    with rollout_of("C", sim_args=KAFKA, **SMALL) as cluster:
        stop = Stop(cluster, cluster.ticdc_owner_pod())
        hang_kafka(stop)
        cluster.release(rollout="AllPods")
        wait_for("the rollout has a status", lambda: cluster.template().get("status"), 60)
        wait_for("the rollout is stalled", lambda: condition(status_of(cluster), "Stalled")[0] == "True", 180, 1)
        command = f"kubectl -n tidb delete pod {stop.pod}"
        assert command in status_of(cluster)["message"], status_of(cluster)
        warning = warning_about(stop, "Stalled")
        assert SICK in warning and command in warning, warning
        assert not stop.stop() and not cluster.judge()["resigns"]
