"""A pod with many tables: the sidecar's own moves, and what they may cost TiCDC."""

from claims import ALL_AT_ONCE, Stop, cluster_of
from harness import wait_for

SLOW_MOVES = ("--scan-ms", "2400")  # a move takes 3 s, so TiCDC moves 200 tables a minute


def extra_moves(cluster):
    return cluster.judge()["requests"]["total"].get("POST /api/v2/changefeeds/:id/move_table", 0)


def scenario_many_tables_with_tls_are_not_handed_off():
    with cluster_of("N0", changefeeds=1, tables=1500, tls=True, early_allowed=True,
                    sidecar_args=ALL_AT_ONCE) as cluster:
        stop = Stop(cluster).delete()
        stop.undrained("Undrainable", "did not move the tables itself", "with TLS")
        assert not stop.moved()


def scenario_few_tables_with_tls_are_handed_off():
    with cluster_of("N0", changefeeds=2, tables=60, tls=True, early_allowed=True,
                    sidecar_args=ALL_AT_ONCE) as cluster:
        stop = Stop(cluster).delete()
        opened = stop.undrained("Undrainable")
        assert "with TLS" not in opened["message"], opened
        assert len(stop.moved()) >= stop.before["dispatchers"] > 0


def scenario_many_tables_leave_in_batches_before_the_deadline():
    """At TiCDC's pace, 500 tables take 150 s. The drain has 115 s."""
    with cluster_of("N1", changefeeds=1, tables=1500, grace=120, sim_args=SLOW_MOVES) as cluster:
        stop = Stop(cluster).delete()
        wait_for("the report announces the help", lambda: stop.said("until its deadline", "in batches"), 90, 0.5)
        stop.drained(115)
        others = [capture["truth"]["dispatchers"] for capture in cluster.captures() if capture["id"] != stop.id]
        least, most = sorted(others)[-2:]  # the pod's successor may be there
        assert most - least < 50, others


def scenario_many_tables_get_no_help_if_they_fit():
    with cluster_of("N1", changefeeds=1, tables=210, grace=600, sim_args=SLOW_MOVES) as cluster:
        stop = Stop(cluster)
        wait_for("the start is over", lambda: all(map(cluster.is_ready, cluster.pods)), 60, 0.5)
        probes = extra_moves(cluster)  # a new pod asks for the move of a table that cannot exist
        stop.delete()
        wait_for("the report has the pace", lambda: stop.said("At its present pace", "which fits"), 60, 0.2)
        assert extra_moves(cluster) == probes
        stop.drained()


def scenario_many_tables_get_no_help_if_batches_are_off():
    off = ("--max-batch-size", "0", "--shutdown-reserve-seconds", "5")
    with cluster_of("N1", early_allowed=True, changefeeds=1, tables=900, grace=35, sim_args=SLOW_MOVES,
                    sidecar_args=off) as cluster:
        stop = Stop(cluster).delete()
        wait_for("the report warns", lambda: stop.said("does NOT fit"), 30, 0.5)
        stop.undrained("TimedOut")
        assert extra_moves(cluster) < 10  # the probes of new pods


def scenario_many_classic_tables_that_do_not_fit_name_the_setting():
    with cluster_of("C", early_allowed=True, changefeeds=1, tables=900, grace=35,
                    sim_args=("--move-ms", "2000")) as cluster:
        stop = Stop(cluster).delete()
        wait_for("the report warns", lambda: stop.said("does NOT fit", "max-task-concurrency"), 30, 0.5)
        stop.undrained("TimedOut", "max-task-concurrency")
