"""The table of cases, and the times for which faults hold a statement."""

import math
import re

from cases import CASES, HEALTHY, LEAD_S, PLACES, SIDES, Layout
from faults import Backlog, Hang, LongDdl, SlowFlush, find_sync_points
from marks import Mark, find_marks
from results import FIRST_SECOND
from waiting import expect


def marks(*tables, written_ms=0):
    return {Mark(table, row, written_ms) for row, table in enumerate(tables)}


def test_each_case_has_a_plain_name_and_known_sides():
    assert HEALTHY in CASES and not CASES[HEALTHY].fault
    for name, case in CASES.items():
        assert re.fullmatch("[a-z0-9-]+", name) and case.sides and set(case.sides) <= set(SIDES), name


def test_no_two_cases_are_alike():
    texts = {re.sub(" at 0x[0-9a-f]+", "", repr(case)) for case in CASES.values()}
    expect("the different cases", len(texts), len(CASES))


def test_each_case_stops_its_pods_once_and_in_the_order_of_their_places():
    """The figures find the sick pod's stop by its place."""
    for name, case in CASES.items():
        places = [place for together in case.stops for place in together]
        assert places and places == list(PLACES[:len(places)]) and case.sick_pod in (None, *places), name


def test_a_fault_strikes_either_a_pod_or_changefeeds_and_spares_some():
    for name, case in CASES.items():
        expect(f"the targets of {name}", (case.sick_pod is not None) + (case.layout.sick > 0), int(bool(case.fault)))
        assert case.layout.sick < case.layout.changefeeds, name


def test_writes_begin_before_the_fault_and_the_fault_before_a_crash():
    assert LEAD_S >= -FIRST_SECOND
    for name, case in CASES.items():
        assert case.lead_s > case.age_s >= case.crash_s and bool(case.age_s) == bool(case.fault), name


def test_each_changefeed_has_its_tables_and_gets_writes():
    for name, case in CASES.items():
        layout = case.layout
        for changefeed in range(layout.changefeeds):
            tables = [table for table in layout.tables if layout.changefeed_of(table) == changefeed]
            assert len(tables) == layout.tables_each and any(map(layout.writes_a_second, tables)), name
        assert not set(layout.tables) & set(layout.later_tables), name
        expect(name, set(map(layout.changefeed_of, layout.later_tables)), set(range(layout.changefeeds)))


def test_a_sick_changefeed_has_busy_and_idle_tables():
    layout = Layout(changefeeds=3, tables_each=2, sick=2, busy=1)
    expect("the writes", [layout.writes_a_second(table) for table in layout.tables], [4, 0, 4, 0, 1, 1])


def test_a_hang_never_ends():
    expect("the hold", Hang().hold_s(marks(0), 100), math.inf)


def test_a_backlog_takes_two_seconds_for_each_row_of_the_fullest_table():
    expect("the holds", [Backlog().hold_s(marks(*tables), 100) for tables in ([0], [0, 1], [0, 1, 1, 1])], [2, 2, 6])


def test_a_slow_flush_waits_for_the_next_full_minute():
    expect("the holds", [SlowFlush().hold_s(marks(0), now_s) for now_s in (121, 179.5, 180)], [59, 0.5, 60])


def test_only_a_long_ddl_holds_ddls_and_it_holds_no_row():
    expect("the hold", LongDdl().hold_s(marks(0), 100), 0)
    expect("the cases", {name for name, case in CASES.items() if case.fault and case.fault.holds_ddls}, {"long-ddl"})


def test_marks_are_found_in_text_and_in_a_prepared_statement():
    first, second = Mark(12, 3, 1_700_000_000_123), Mark(0, 1, 5)
    statement = f"REPLACE INTO t VALUES (3,'{first.text()}'),(4,'~1:2~')\x00\x07{second.text()}{first.text()}"
    expect("the marks", find_marks(statement.encode()), {first, second})


def test_a_sync_point_is_known_by_its_upstream_timestamp():
    statement = b"insert ignore into tidb_cdc.syncpoint_v1 VALUES ('a-12', 471595000000000000, 471595000000000999)"
    expect("the sync points", find_sync_points(statement), {471595000000000000})


def test_a_sink_that_opens_slowly_is_held_once_and_its_connections_are_not():
    hold_s = CASES["sinks-open-slowly"].slowness.hold_s
    assert 3 <= hold_s(b"select @@global.max_allowed_packet;") <= 4
    expect("the hold of a new connection", hold_s(b"SELECT @@max_allowed_packet"), 0)


def test_a_slow_downstream_holds_new_tables_and_sync_points_only():
    holds = {b"CREATE TABLE IF NOT EXISTS `db`.`t120` (id INT)": 0.3,
             b"insert ignore into tidb_cdc.syncpoint_v1 VALUES ('a', 471595000000000000, 1)": 3,
             b"CREATE TABLE IF NOT EXISTS syncpoint_v1 (id INT)": 0,
             b"INSERT INTO db.t120 VALUES (1)": 0}
    expect("the holds", {text: CASES["bursts-sync-points"].slowness.hold_s(text) for text in holds}, holds)
