"""What rules out a drain, from the text of TiCDC's responses to the report.

tests/unit/test_core_way.c has the table, and tests/world compares each way with no hook.
"""

from claims import Stop, cluster_of
from scenarios_outages import all_output

SMALL = {"changefeeds": 6, "tables": 54}


def scenario_split_table_rules_out_the_drain():
    """TiCDC refuses to move such a table, so it would follow its maintainer."""
    with cluster_of("N1", early_allowed=True, sim_args=("--split", "6", "--parts", "2"), **SMALL) as cluster:
        Stop(cluster).delete().stopped_plainly("has a split table")


def scenario_storage_sink_rules_out_the_drain():
    """TiCDC's details show the secrets of this URI."""
    secret = "s3cr3t"
    uri = f"s3://bucket/orders?protocol=csv&access-key=key&secret-access-key={secret}"
    with cluster_of("N1", early_allowed=True, sim_args=("--sink-uri", uri), **SMALL) as cluster:
        stop = Stop(cluster).delete()
        stop.stopped_plainly("default/changefeed-000 has a storage sink")
        cluster.wait_replaced(stop.pod, stop.uid)
        assert secret not in all_output(cluster, stop.report)
