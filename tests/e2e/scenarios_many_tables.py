"""A pod with many tables: the sidecar's own moves, and what they may cost TiCDC."""

from claims import Stop, cluster_of


def scenario_many_tables_with_tls_are_not_handed_off():
    with cluster_of("N2", changefeeds=1, tables=1500, tls=True, early_allowed=True) as cluster:
        Stop(cluster).delete().stopped_plainly("Connections")


def scenario_few_tables_with_tls_are_handed_off():
    with cluster_of("N2", changefeeds=2, tables=60, tls=True, early_allowed=True) as cluster:
        stop = Stop(cluster).delete()
        opened = stop.end()
        assert opened["phase"] == "HandedOff", opened
        assert "with TLS" not in opened["message"], opened
        assert len(stop.moved()) >= stop.before["dispatchers"] > 0
