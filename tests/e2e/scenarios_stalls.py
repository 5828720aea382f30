"""A restart that cures a stalled changefeed is not held up, and what only looks stalled is still drained.

tests/world/mixes has the rules. These scenarios add TiCDC's metrics as text, and the classic owner's queue of moves.
"""

import alarms
from claims import PAUSE_OFF, Stop, cluster_of
from harness import wait_for
from scenarios_outages import SMALL, changefeed_of, fault_once_draining, lag_seconds, tables_following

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


@alarms.expect_risk()  # The pod stops with tables of a changefeed that a sink's hang has stalled.
def scenario_stall_behind_a_blocked_queue():
    with cluster_of("N1", early_allowed=True, sidecar_args=PAUSE_OFF, **SMALL) as cluster:
        stop = Stop(cluster)
        changefeed = changefeed_of(stop)
        cluster.fault("queue_blocks", capture=stop.id, changefeeds=[changefeed])
        with tables_following(stop):
            stop.delete()
        # The stall and the grown lag each end the drain after about a minute, and both messages name the changefeed.
        is_let_go(stop, f"default/{changefeed}", 95)


def scenario_stall_in_a_ddl_is_named():
    """Without Hold, the clock would interrupt the DDL, and so would the automatic pause."""
    with cluster_of("N1", sidecar_args=("--on-timeout", "Hold", *PAUSE_OFF), **SMALL) as cluster:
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


def scenario_still_checkpoint_does_not_end_a_classic_drain_that_succeeds():
    """As beside a long transaction in another pod's table, the checkpoint stands still, and the tables can close."""
    with cluster_of("C", changefeeds=1, tables=450, grace=600, sim_args=("--move-ms", "300")) as cluster:
        cluster.fault("sink_hangs", changefeeds=[SICK], ago_ms=15000)
        Stop(cluster).delete().drained(90)
