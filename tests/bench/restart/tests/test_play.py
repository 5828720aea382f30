"""What a run does beside its restart, and when it ends."""

import contextlib
import itertools
import time
from unittest import mock

import play
from cases import CASES, Layout
from checker import Damage
from hangs import HUNG_S, Hangs
from replication import Replication
from waiting import BadResponse, expect, stays, until
from writer import Writer


@contextlib.contextmanager
def fast_play(case, replication, damage=Damage()):
    """Yields a Play whose sleeps only advance a clock, and that clock."""
    clock = mock.Mock(now_s=0)
    clock.time = clock.monotonic = lambda: clock.now_s
    with mock.patch.multiple(play, time=clock, pd=mock.Mock(clock_s=lambda _: 0), say=mock.Mock(),
                             find_damage=lambda *_: damage):
        run = play.Play(CASES[case], replication, None)
        run._sleep = lambda seconds: setattr(clock, "now_s", clock.now_s + seconds)
        yield run, clock


def test_tables_have_returned_when_each_listed_capture_has_its_share():
    def is_balanced(**tables):
        ticdc = mock.Mock(changefeeds=["bench-0"], listed=lambda: ["a", "b", "c"])
        ticdc.api().get.return_value = {"items": [{"node_id": node, "table_ids": ids} for node, ids in tables.items()]}
        return Replication(ticdc, None, None).is_balanced(6)
    assert is_balanced(a=[0, 1, 2], b=[3, 4], c=[5, 6])
    assert not is_balanced(a=[1, 2, 3], b=[4, 5], c=[0, 6])
    assert not is_balanced(a=[1, 2, 3], b=[4, 5, 6])
    assert not is_balanced(a=[1, 2], b=[3, 4], gone=[5, 6])


def test_the_wait_for_the_return_outlasts_an_error_and_has_a_bound():
    for answers, return_s in (([False, BadResponse("moving"), True], 2), (itertools.repeat(False), None)):
        with fast_play("healthy", mock.Mock(is_balanced=mock.Mock(side_effect=answers))) as (run, _):
            expect("the return", run._await_return(), return_s)


def test_a_changefeed_that_advances_or_was_paused_is_not_hung():
    hangs = Hangs()
    hangs.note({"still": 1, "slow": 1, "paused": 1}, 0)
    hangs.note({"still": 1, "slow": 2}, HUNG_S - 1)
    expect("the hung changefeeds at first", hangs.hung, set())
    hangs.note({"still": 1, "slow": 2, "paused": 1}, HUNG_S)
    expect("the hung changefeeds", hangs.hung, {"still"})


def test_a_hung_changefeed_ends_the_wait_for_rows_except_after_a_fault():
    late, missing = {"bench-0": "normal"}, Damage(missing=frozenset([(0, 1)]))
    replication = mock.Mock(behind=lambda _: late, running_checkpoints=lambda: {"bench-0": 1})
    for case, damage, end_s in (("bursts", missing, HUNG_S), ("bursts", Damage(), HUNG_S), ("crash", missing, 421)):
        with fast_play(case, replication, damage) as (run, clock):
            expect(case, (run._await_rows(), clock.now_s), ((damage, late), end_s))


def test_a_burst_spreads_twenty_tables_over_five_seconds(database):
    database.create_tables(database.upstream, [0])
    with Writer(database, Layout(1, 1), creates_tables=True, in_bursts=True) as writer:
        stays("the tables before the burst", lambda: writer.tables, [0])
        began_s = time.monotonic()
        writer.begin_burst()
        until("the last table has its row", lambda: (20, 1) in writer.history)
        assert time.monotonic() - began_s >= 4.75
        stays("the tables after the burst", lambda: len(writer.tables), 21)
    expect("the new rows", len(database.read(database.upstream, range(1, 30))), 20)
