"""A restart that cures a stalled changefeed is not held up.

tests/world/scripts has the rules. Its changefeeds have too few tables to fill a classic owner's queue of moves.
"""

from claims import Stop, cluster_of
from harness import PATIENCE_S, wait_for
from scenarios_outages import lag_seconds

BALANCE_S = 60  # the period of a classic balancer
SICK = "changefeed-000"
KAFKA = ("--sink-uri", "kafka://broker:9092/orders?protocol=canal-json")


def hang_kafka(stop):
    """The pod's connection has hung for long enough that an owner is not asked to resign."""
    stop.cluster.fault("kafka_blocks", changefeeds=[SICK])
    stop.cluster.fault("connection_hangs", capture=stop.id, changefeeds=[SICK])
    wait_for("the changefeed lags", lambda: lag_seconds(stop.cluster) > 11)


def scenario_stall_of_a_classic_owner_that_exits_late():
    """The balancer looks during the wait. The stalled tables must not use up the ten places of maxBatchSize=0."""
    options = {"changefeeds": 2, "tables": 300, "sidecar_args": ("--max-batch-size", "0")}
    with cluster_of("C", early_allowed=True, sim_args=KAFKA, **options) as cluster:
        stop = Stop(cluster, cluster.ticdc_owner_pod())
        cluster.fault("exits_late", capture=stop.id, ms=10000)
        hang_kafka(stop)
        cause = f"stood still or were not running: default/{SICK}. "
        stop.delete().undrained("Undrainable", cause, timeout=PATIENCE_S + BALANCE_S)
        wait_for("the changefeed has caught up", lambda: lag_seconds(cluster) < 5)
        assert stop.stop()["truth"]["dispatchers"] == stop.before["dispatchers"] // 2, stop.stop()
        assert not cluster.judge()["resigns"]
