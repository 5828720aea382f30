"""Claims about the classic architecture. A capture is marked when its liveness is 1.

Each docstring names the decision of ticdc-drain that rests on the claim.
"""

from capture import TABLE_GAUGES, samples
from registry import holds_for
from targets import CLASSIC
from ticdc import CHANGEFEED, DEFAULT_LEASE_S, DRAIN
from waiting import expect, settles_at, stays, until

_QUICK_BALANCE_S = 2


def _begin_with(ticdc, *counts):
    """Returns the owner and two more captures, which replicate so many tables."""
    captures = ticdc.begin(tables=sum(counts))
    ticdc.arrange(dict(zip(captures, counts)))
    return captures


def _mark_both(ticdc, first, second):
    ticdc.drain_fully(first)
    until("the second capture is marked", lambda: ticdc.drain(second) and second.liveness() == 1)


# ---- the drain call and the mark

@holds_for(CLASSIC)
def claim_a_classic_drain_marks_and_empties_its_capture(ticdc):
    """One call is enough, and a peer's liveness shows that it was drained."""
    owner, capture, other = _begin_with(ticdc, 10, 15, 5)
    expect("the first count", ticdc.drain(capture), 15)
    until("the capture is empty", lambda: capture.tables() == 0)
    until("the drain call counts 0", lambda: ticdc.drain(capture) == 0)
    stays("liveness", lambda: [each.liveness() for each in (owner, capture, other)], [0, 1, 0])


@holds_for(CLASSIC)
def claim_a_classic_drain_does_not_mark_an_empty_capture(ticdc):
    """An empty capture is read twice, and its report does not promise that it stays empty."""
    _, capture, _ = _begin_with(ticdc, 15, 0, 15)
    stays("count and liveness", lambda: (ticdc.drain(capture), capture.liveness()), (0, 0))


@holds_for(CLASSIC)
def claim_a_second_classic_drain_is_not_queued(ticdc):
    """A count above 0 does not show that a drain has begun, so the call is repeated."""
    _, first, second = _begin_with(ticdc, 10, 10, 10)
    with first.frozen():
        expect("the first count", ticdc.drain(first), 10)
        expect("the second count", ticdc.drain(second), 10)
    until("the first capture is empty", lambda: first.tables() == 0)
    stays("the second capture's liveness", second.liveness, 0)


@holds_for(CLASSIC)
def claim_a_classic_mark_outlasts_the_owner(ticdc):
    """An election is no way to take a mark back: the next drain waits until the marked process has ended."""
    _, capture, _ = ticdc.begin()
    ticdc.drain_fully(capture)
    ticdc.elect_another()
    until("the new owner counts 0", lambda: ticdc.drain(capture) == 0)
    stays("liveness and tables", lambda: (capture.liveness(), capture.tables()), (1, 0))


@holds_for(CLASSIC)
def claim_a_malformed_drain_request_is_a_400_in_json(ticdc):
    """A refusal has TiCDC's error format, and no count."""
    owner, _, _ = ticdc.begin()
    response = owner.request("PUT", DRAIN, {"capture_id": 1})
    expect("the refusal", response.refusal(), (400, "CDC:ErrAPIInvalidParam"))
    expect("its type", response.content_type, "application/json")


@holds_for(CLASSIC)
def claim_the_classic_table_gauge_stays_at_zero(ticdc):
    """A series of the table gauge is no sign of work; only its value is."""
    _, capture, _ = ticdc.begin()
    ticdc.drain_fully(capture)
    stays("the gauge's series", lambda: samples(capture.metrics(), TABLE_GAUGES), [0])


# ---- where a drain puts tables

@holds_for(CLASSIC)
def claim_a_classic_drain_moves_ten_tables_at_a_time(ticdc):
    """The grace period that a pod needs follows from its largest changefeed."""
    owner, capture, other = _begin_with(ticdc, 2, 25, 3)
    with capture.frozen():
        ticdc.drain(capture)
        settles_at("tables of the others", lambda: owner.tables() + other.tables(), 5 + 10)


@holds_for(CLASSIC)
def claim_a_classic_drain_moves_tables_to_the_emptiest_capture(ticdc):
    """A capture that was just emptied is the first to be filled."""
    owner, capture, other = _begin_with(ticdc, 20, 8, 2)
    ticdc.drain_fully(capture)
    settles_at("tables of the others", lambda: (owner.tables(), other.tables()), (20, 10))


@holds_for(CLASSIC)
def claim_a_classic_drain_fills_another_marked_capture(ticdc):
    """The sidecar makes no drain call beside a marked capture."""
    _, first, second = _begin_with(ticdc, 22, 4, 4)
    ticdc.drain_fully(first)
    ticdc.wait_for_checkpoint()
    with second.frozen():
        ticdc.drain(second)
        settles_at("the marked capture's liveness and tables", lambda: (first.liveness(), first.tables()), (1, 8))


@holds_for(CLASSIC)
def claim_two_marked_classic_captures_pass_tables_back_and_forth(ticdc):
    """Waiting does not end two drains that run at once."""
    owner, first, second = _begin_with(ticdc, 22, 4, 4)
    _mark_both(ticdc, first, second)
    for _ in range(3):
        until("the first capture has more", lambda: first.tables() > second.tables())
        until("the second capture has more", lambda: second.tables() > first.tables())
    expect("tables of the owner", owner.tables(), 22)


@holds_for(CLASSIC)
def claim_single_moves_empty_two_marked_classic_captures(ticdc):
    """A marked capture beside another repeats its moves quickly, because its tables rest only for a tick."""
    owner, first, second = _begin_with(ticdc, 26, 2, 2)
    placement = ticdc.placement()
    _mark_both(ticdc, first, second)

    def move_all():
        for table in placement[first] + placement[second]:
            ticdc.move(table, owner)
        return owner.tables() == 30
    until("the owner has all tables", move_all, 120)
    settles_at("tables of the marked captures", lambda: first.tables() + second.tables(), 0)


# ---- single moves

@holds_for(CLASSIC)
def claim_a_classic_move_prepares_the_table_before_it_leaves(ticdc):
    """The gauge counts tables that are on their way to a capture, and the drain call does not."""
    _, origin, destination = _begin_with(ticdc, 15, 15, 0)
    table = ticdc.placement()[origin][0]
    with origin.frozen():
        ticdc.move(table, destination)
        settles_at("the destination's gauge", destination.tables, 1)
        expect("the destination's count", ticdc.drain(destination), 0)
        expect("the origin's count", ticdc.drain(origin), 15)


@holds_for(CLASSIC)
def claim_classic_queues_moves_beyond_ten(ticdc):
    """The sidecar may request all its moves at once, and they are no faster than a drain."""
    _, origin, destination = _begin_with(ticdc, 15, 15, 0)
    tables = ticdc.placement()[origin]
    with origin.frozen():
        for table in tables:
            ticdc.move(table, destination)
        settles_at("tables of the destination", destination.tables, 10)
    settles_at("tables of both", lambda: (origin.tables(), destination.tables()), (0, 15))


@holds_for(CLASSIC)
def claim_classic_drops_a_move_of_a_table_that_is_under_way(ticdc):
    """A 202 does not show that a table will move, so the request is repeated."""
    owner, origin, destination = _begin_with(ticdc, 15, 15, 0)
    table, later = ticdc.placement()[origin][:2]
    with origin.frozen():
        ticdc.move(table, destination)
        until("the table is under way", destination.tables)
        ticdc.move(table, owner)
        ticdc.move(later, destination)
        until("a later move has begun", lambda: destination.tables() == 2)
    settles_at("tables of each", lambda: [each.tables() for each in (owner, origin, destination)], [15, 13, 2])


@holds_for(CLASSIC)
def claim_classic_drops_a_move_to_a_marked_capture(ticdc):
    """The sidecar chooses an unmarked destination, and single moves cannot refill a marked capture."""
    owner, marked, origin = _begin_with(ticdc, 20, 5, 5)
    ticdc.drain_fully(marked)
    ticdc.wait_for_checkpoint()
    table, later = ticdc.placement()[origin][:2]
    with origin.frozen():
        ticdc.move(table, marked)
        ticdc.move(later, owner)
        settles_at("tables of the owner and the marked capture", lambda: (owner.tables(), marked.tables()), (21, 0))


@holds_for(CLASSIC, since=(7, 5))
def claim_classic_moves_no_table_outside_the_default_namespace(ticdc):
    """The sidecar requests no move for such a changefeed. Only a drain moves its tables."""
    ticdc.namespace = "other"
    owner, capture, _ = ticdc.begin()
    series = f'ticdc_processor_num_of_tables{{changefeed="{CHANGEFEED}",namespace="other"}}'
    expect("the gauge names the namespace", series in capture.metrics(), True)
    body = {"table_id": ticdc.placement()[capture][0], "capture_id": owner.id}
    response = owner.request("POST", f"/api/v1/changefeeds/{CHANGEFEED}/tables/move_table?{ticdc.scope}", body)
    expect("the refusal", response.refusal(), (400, "CDC:ErrChangeFeedNotExists"))
    ticdc.drain_fully(capture)


# ---- balance

@holds_for(CLASSIC)
def claim_classic_balance_refills_an_empty_capture(ticdc):
    """Single moves alone do not keep a capture empty."""
    ticdc.begin(balance_s=_QUICK_BALANCE_S)
    until("the empty capture gets tables", ticdc.start().tables)


@holds_for(CLASSIC)
def claim_a_new_classic_owner_balances_at_once(ticdc):
    """After an election, an unmarked capture that was empty is read again."""
    _, capture, _ = _begin_with(ticdc, 15, 0, 15)
    stays("tables under the old owner", capture.tables, 0)
    ticdc.elect_another()
    until("the empty capture gets tables", capture.tables, 30)


@holds_for(CLASSIC)
def claim_a_classic_mark_stops_the_balance(ticdc):
    """Beside a marked capture, single moves are enough to empty another, until the marked process ends."""
    _, marked, _ = ticdc.begin(balance_s=_QUICK_BALANCE_S, lease_s=DEFAULT_LEASE_S)
    ticdc.drain_fully(marked)
    empty = ticdc.start()
    stays("tables of the empty capture", empty.tables, 0, 3 * _QUICK_BALANCE_S)
    marked.stop()
    until("the empty capture gets tables", empty.tables)
