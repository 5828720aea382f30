"""A run's figures and verdict, from observations that are made up."""

import dataclasses

from cases import CURL_LOOP, MIDDLE, NO_HOOK, NO_PAUSE, TICDC_DRAIN, Case, Layout
from checker import Damage
from figures import Observations, add_figures
from marks import Arrival, Mark
from pods import Stop
from results import FAILED, PASSED, UNDECIDED, Run
from waiting import expect

ZERO_S = 1_700_000_000  # the first deletion
CASE = Case(Layout(changefeeds=3, tables_each=2))
DRAINED = {"phase": "Drained", "reason": "Empty"}
UNDRAINED = {"phase": "Undrained", "reason": "Stalled"}
ROW = (2, 1)  # of bench-1. It was inserted in second 5, and changed in second 8.
LOSSES = [Damage(**{kind: frozenset([ROW])}) for kind in ("missing", "stale", "extra")]


def arrival(table, written_s, delay_s):
    return Arrival(Mark(table, 1, int((ZERO_S + written_s) * 1000)), ZERO_S + written_s + delay_s)


def stops(report=DRAINED, work=0):
    """The middle pod has this report and this work."""
    healthy = [Stop(ZERO_S + at, ZERO_S + at + 3, ZERO_S + at + 4, DRAINED, 0) for at in (0, 20, 40)]
    return [healthy[0], dataclasses.replace(healthy[1], report=report, work=work), healthy[2]]


def figures(side=TICDC_DRAIN, case=CASE, **changes):
    seen = Observations(stops(), ZERO_S + 55, [arrival(0, 1, 0.5)], frozenset(),
                        {ROW: [ZERO_S + 5, ZERO_S + 8], (0, 1): [ZERO_S + 1]}, Damage(), checker_works=True)
    run = Run("today", "new", "v8", "0.1", "case", side, 1)
    add_figures(run, case, dataclasses.replace(seen, **changes))
    return run


def marked(checkpoint_s, changefeed="default/bench-1", at_risk=True):
    entry = {"changefeed": changefeed, "checkpointTs": str((ZERO_S + checkpoint_s) * 1000 << 18), "atRisk": at_risk}
    return stops({**UNDRAINED, "laggingChangefeeds": [entry]})


def test_times_count_from_the_first_deletion():
    run = figures()
    expect("the times", (run.deletions_s, run.sigterms_s, run.restart_s), ([0, 20, 40], [3, 23, 43], 55))


def test_the_cure_is_the_exit_of_the_sick_pod():
    expect("the cure", figures(case=dataclasses.replace(CASE, sick_pod=MIDDLE)).cure_s, 24)
    expect("the cure without a sick pod", figures().cure_s, None)


def test_the_worst_delay_is_of_healthy_changefeeds_only():
    """Table 1 is not struck, but shares its changefeed with table 0."""
    run = figures(arrivals=[arrival(0, 1, 50), arrival(1, 1, 60), arrival(2, 1, 3), arrival(4, 2, 2)],
                  sick_tables=frozenset([0]))
    expect("the delays", (run.worst_delay_s, run.sick_delay_s, run.delays_s[-2:]), (3, 60, [3, 2]))


def test_without_a_healthy_changefeed_the_worst_delay_is_not_measured():
    run = figures(sick_tables=frozenset([0]))
    expect("the delays", (run.worst_delay_s, run.delays_s), (None, []))


def test_writes_long_before_the_restart_do_not_count():
    expect("the worst delay", figures(arrivals=[arrival(0, -10.5, 9), arrival(0, -10, 2)]).worst_delay_s, 2)


def test_a_duplicate_is_counted_and_is_no_delay():
    run = figures(arrivals=[arrival(0, 1, 0.5), arrival(0, 2, 0.25), arrival(0, 1, 20), arrival(0, 1, 30)])
    expect("the figures", (run.duplicates, run.worst_delay_s), (2, 0.5))


def test_the_series_has_the_worst_delay_of_each_second_and_gaps():
    run = figures(arrivals=[arrival(0, -9.75, 1), arrival(1, -9.5, 4), arrival(2, -9.25, 2), arrival(0, -7.5, 3)])
    expect("the series", [f"{delay:.0f}" for delay in run.delays_s], ["4", "nan", "3"])


def test_a_clean_run_passes():
    run = figures()
    expect("the run", (run.verdict, run.problem, run.rows, run.lost, run.damaged, run.unmarked, run.reports),
           (PASSED, "", 2, 0, 0, 0, ["Drained/Empty"] * 3))


def test_any_lost_row_fails_a_run_with_sidecars():
    for side in (TICDC_DRAIN, NO_PAUSE):
        runs = [figures(side, damage=damage) for damage in LOSSES]
        expect(side, [(run.verdict, run.missing, run.stale, run.extra) for run in runs],
               [(FAILED, 1, 0, 0), (FAILED, 0, 1, 0), (FAILED, 0, 0, 1)])


def test_a_lost_row_without_sidecars_is_only_a_figure():
    without_reports = [dataclasses.replace(stop, report={}, work=None) for stop in stops()]
    for side in (NO_HOOK, CURL_LOOP):
        run = figures(side, damage=LOSSES[0], stops=without_reports)
        expect(side, (run.verdict, run.lost, run.reports, run.unmarked), (PASSED, 1, [], None))


def test_a_drained_pod_with_work_fails():
    run = figures(stops=stops(work=1))
    assert run.verdict == FAILED and "had work" in run.problem, run


def test_a_handed_off_pod_with_a_table_fails():
    run = figures(stops=stops({"phase": "HandedOff", "reason": "NoTables"}, work=1))
    assert run.verdict == FAILED and "had work" in run.problem, run


def test_an_undrained_pod_may_have_work_or_no_metrics():
    expect("the verdicts", [figures(stops=stops(UNDRAINED, work)).verdict for work in (5, None)], [PASSED] * 2)


def test_unreadable_metrics_an_unproven_checker_or_no_arrival_leave_a_run_undecided():
    for words, changes in (("metrics", {"stops": stops(work=None)}), ("planted", {"checker_works": False}),
                           ("no row", {"arrivals": []})):
        run = figures(**changes)
        assert run.verdict == UNDECIDED and words in run.problem, run


def test_a_failure_outweighs_a_doubt():
    expect("the verdict", figures(damage=LOSSES[0], stops=stops(work=None), checker_works=False).verdict, FAILED)


def test_a_loss_is_marked_only_by_a_checkpoint_before_the_lost_change():
    """A missing row has lost its INSERT, and a stale or extra row its last change."""
    for checkpoint_s, unmarked in ((4, [0, 0, 0]), (5, [1, 0, 0]), (7, [1, 0, 0]), (8, [1, 1, 1])):
        runs = [figures(damage=damage, stops=marked(checkpoint_s)) for damage in LOSSES]
        expect(f"at {checkpoint_s} s", [run.unmarked for run in runs], unmarked)
        expect("the verdicts", {(run.verdict, run.at_risk) for run in runs}, {(FAILED, 1)})


def test_a_loss_is_unmarked_without_a_mark_of_its_changefeed():
    for its_stops in (stops(), marked(0, at_risk=False), marked(0, "default/bench-2")):
        expect("the unmarked changefeeds", figures(damage=LOSSES[0], stops=its_stops).unmarked, 1)


def test_the_earliest_loss_of_a_changefeed_decides():
    run = figures(damage=Damage(missing=frozenset([ROW, (3, 1)])), stops=marked(4),
                  history={ROW: [ZERO_S + 5], (3, 1): [ZERO_S + 2]})
    expect("the figures", (run.lost, run.damaged, run.unmarked), (2, 1, 1))


def test_no_checkpoint_mends_a_row_that_was_never_written():
    expect("the unmarked changefeeds", figures(damage=Damage(extra=frozenset([(2, 9)])), stops=marked(0)).unmarked, 1)


def test_a_changefeed_that_several_pods_pause_counts_once():
    pause = {"changefeeds": [{"changefeed": "default/bench-0"}, {"changefeed": "default/bench-1"}]}
    pausing = [dataclasses.replace(stop, report={**DRAINED, "pause": pause}) for stop in stops()]
    expect("the pauses", figures(stops=pausing).paused, 2)


def test_a_fault_that_has_held_nothing_leaves_the_run_undecided():
    expect("the verdict", figures(fault_has_struck=False).verdict, UNDECIDED)


def test_a_late_changefeed_leaves_the_run_undecided_but_hides_no_loss_of_another():
    late = {"bench-2": "stopped"}
    run = figures(late=late)
    expect("the run", (run.verdict, "bench-2 (stopped)" in run.problem, run.restart_s), (UNDECIDED, True, 55))
    expect("the verdict beside a loss", figures(late=late, damage=LOSSES[0]).verdict, FAILED)


def test_old_and_new_tables_have_their_own_delays():
    run = figures(arrivals=[arrival(5, 1, 2), arrival(6, 1, 24)])
    expect("the figures", (run.worst_delay_s, run.delays_s[-1], run.new_delay_s, run.late_tables), (2, 2, 24, 0))
    expect("the delay without new tables", figures().new_delay_s, None)


def test_late_tables_leave_out_a_sick_table_but_not_its_neighbour():
    arrivals = [arrival(0, 1, 50), arrival(1, 1, 5), arrival(1, 2, 4.5), arrival(2, 1, 4), arrival(3, -20, 9)]
    expect("the late tables", figures(arrivals=arrivals, sick_tables=frozenset([0])).late_tables, 1)


def test_a_run_without_its_return_is_undecided():
    runs = [figures(awaits_return=True, return_s=return_s) for return_s in (ZERO_S + 170, None)]
    expect("the runs", [(run.verdict, run.return_s) for run in runs], [(PASSED, 170), (UNDECIDED, None)])


def test_a_hung_changefeed_is_counted_and_named():
    run = figures(late={"bench-2": "normal"}, hung=frozenset(["bench-2"]))
    expect("the run", (run.verdict, run.hung, run.late_tables, run.worst_delay_s), (UNDECIDED, 1, None, None))
    assert "bench-2 (hung)" in run.problem, run
