"""What rules out a drain, from the text of TiCDC's responses to the forecast and the report.

tests/unit/test_core_way.c has the table, and tests/world compares each way with no hook.
"""

from claims import DRAINABLE_WITH_TLS, Stop, assert_no_false_alarm, cluster_of, plain_stop_cause
from harness import wait_for
from scenarios_new_tables import followers_of
from scenarios_outages import all_output

SMALL = {"changefeeds": 6, "tables": 54}
# TiCDC accepts 1,000 connections. The rest is for its other clients.
CONNECTIONS_MAX = 800


def stop_as_announced(cluster, cause, *words):
    """A dry run names the cause. The pod then stops plainly for it, and that raises no alarm."""
    stop = Stop(cluster)
    cluster.apply("dry", podName=stop.pod, dryRun=True)
    forecast = cluster.wait_phase("dry", "DryRun")
    assert plain_stop_cause(forecast) == cause, forecast
    stop.delete().stopped_plainly(cause, *words)
    cluster.wait_replaced(stop.pod, stop.uid)
    assert_no_false_alarm(cluster)
    return stop


def scenario_split_table_rules_out_the_drain():
    """TiCDC refuses to move such a table, so it would follow its maintainer."""
    with cluster_of("N1", early_allowed=True, sim_args=("--split", "6", "--parts", "2"), **SMALL) as cluster:
        stop_as_announced(cluster, "SplitTable")


def scenario_storage_sink_rules_out_the_drain():
    """TiCDC's details show the secrets of this URI."""
    secret = "s3cr3t"
    uri = f"s3://bucket/orders?protocol=csv&access-key=key&secret-access-key={secret}"
    with cluster_of("N1", early_allowed=True, sim_args=("--sink-uri", uri), **SMALL) as cluster:
        stop = stop_as_announced(cluster, "StorageSink", "default/changefeed-000")
        assert secret not in all_output(cluster, stop.report)


def scenario_connections_rule_out_the_drain_with_tls():
    with cluster_of("N1", early_allowed=True, tls=True, changefeeds=30, tables=600) as cluster:
        stop_as_announced(cluster, "Connections")


def scenario_connections_pay_for_a_rolling_restart_with_tls():
    """All of its drains and fetches fall into the 90 s for which TiCDC keeps their connections open."""
    with cluster_of("N1", tls=True, **DRAINABLE_WITH_TLS) as cluster:
        for pod in reversed(cluster.pods):
            stop = Stop(cluster, pod).delete()
            stop.drained()
            assert not followers_of(cluster, stop)
            cluster.wait_replaced(pod, stop.uid)
            wait_for("the replacement is ready", lambda pod=pod: cluster.is_ready(pod))
        connections = cluster.judge()["most_connections"]
        assert max(connections.values()) <= CONNECTIONS_MAX, connections
