"""Claims about what moves and connections cost in the new architecture. The simulator's timing rests on them."""

import contextlib
import http.client
import resource
import time
from concurrent.futures import ThreadPoolExecutor

from capture import request, total
from registry import holds_for
from targets import NATIVE, TABLES
from ticdc import CHANGEFEED, SCOPE
from waiting import BadResponse, expect, stays, until

_CONNECTIONS_MAX = 1000
_OWN_CONNECTIONS_MAX = 10  # a capture that has forwarded a request to itself keeps that connection
_DRAIN_SLOTS = 10
_WAIT_S = 60  # a waiting move_table gives up after this time
_REDO_WAIT_S = 8  # four flushes of a redo log
_FILES = 4096  # a simulated capture needs two for each connection


def begin_with_the_maintainer_on_the_owner(ticdc, **settings):
    """Returns three captures with 15 tables each. The first is the owner, and has the maintainer."""
    ticdc.configure(**settings)
    owner = ticdc.start()
    ticdc.create(CHANGEFEED, TABLES[:45])
    ticdc.wait_for_tables(45)
    ticdc.wait_for_checkpoint()
    ticdc.start(2)
    until("each table is listed at its place", lambda: not move_misplaced_tables(ticdc, owner))
    ticdc.arrange(dict.fromkeys(ticdc.captures, 15))
    expect("the owner, and its maintainers", (ticdc.owner(), owner.maintainers()), (owner, 1))
    return ticdc.captures


def move_misplaced_tables(ticdc, maintainer):
    """Requests the moves that give each capture its 15 tables, and returns their number.

    TiCDC ignores the move of a table that its balance is moving, so the caller repeats this. The moves go out together,
    because the balance would answer single moves with moves of its own.
    """
    placement = ticdc.placement()
    tables = sorted(set().union(*placement.values()))
    places = {table: ticdc.captures[index // 15] for index, table in enumerate(tables)}
    misplaced = [table for table in tables if table not in placement[places[table]]]
    for table in misplaced:
        move(maintainer, table, places[table], "false")
    return len(misplaced)


def move(maintainer, table, destination, wait):
    query = f"{SCOPE}&tableID={table}&targetNodeID={destination.id}&wait={wait}"
    maintainer.call("POST", f"/api/v2/changefeeds/{CHANGEFEED}/move_table?{query}")


def waiting_move(maintainer, table, destination, mode=0):
    """Returns the response, however late."""
    query = f"{SCOPE}&tableID={table}&targetNodeID={destination.id}&mode={mode}"
    path = f"/api/v2/changefeeds/{CHANGEFEED}/move_table?{query}"
    return request(maintainer.address, "POST", path, seconds=2 * _WAIT_S)


@holds_for(NATIVE)
def claim_a_waiting_move_times_out_after_a_minute_and_goes_on(ticdc):
    """After a timeout the table still stands still. A repeated request does not wait for it."""
    owner, origin, destination = begin_with_the_maintainer_on_the_owner(ticdc, lease_s=3 * _WAIT_S)
    table = ticdc.placement()[origin][0]
    with destination.frozen():
        began = time.monotonic()
        expect("the refusal", waiting_move(owner, table, destination).refusal(), (500, "CDC:ErrTimeout"))
        expect("it took a minute", _WAIT_S <= time.monotonic() - began < _WAIT_S + 10, True)
        expect("the status of a repeated request", waiting_move(owner, table, destination).status, 200)
        expect("the origin's tables", origin.tables(), 14)
    until("the table has arrived", lambda: destination.tables() == 16)


@holds_for(NATIVE)
def claim_only_the_move_of_an_ordinary_dispatcher_waits_for_the_redo_log(ticdc):
    """Batches move redo dispatchers first. A suspended capture holds the log back here, as their moves do."""
    ticdc.configure()
    ticdc.start(3)
    ticdc.create(CHANGEFEED, TABLES[:30], consistent={"level": "eventual", "storage": "blackhole://"})
    until("each table has two dispatchers", lambda: [each.tables() for each in ticdc.captures] == [20] * 3)
    ticdc.wait_for_checkpoint()
    owner = until("TiCDC has an owner", ticdc.owner)
    bystander = next(each for each in ticdc.captures if each is not owner and not each.maintainers())
    origin = next(each for each in ticdc.captures if each not in (owner, bystander))
    table, redo_table = (ticdc.placement(mode=mode)[origin][0] for mode in (0, 1))
    with ThreadPoolExecutor() as pool, bystander.frozen():
        expect("the redo dispatcher's move", waiting_move(owner, redo_table, owner, mode=1).status, 200)
        ordinary = pool.submit(waiting_move, owner, table, owner)
        stays("the ordinary dispatcher's move has ended", ordinary.done, False, _REDO_WAIT_S)
    expect("that move, once the log advances", ordinary.result().status, 200)


@holds_for(NATIVE)
def claim_a_native_move_stops_the_table_before_it_arrives(ticdc):
    """A table stands still for all of its move, and the list of tables does not tell when the move has ended."""
    owner, origin, destination = begin_with_the_maintainer_on_the_owner(ticdc)
    table = ticdc.placement()[origin][0]
    with destination.frozen():
        move(owner, table, destination, "false")
        until("the origin has closed the table", lambda: origin.tables() == 14)
        until("the table is listed at its destination", lambda: table in ticdc.placement()[destination])


@holds_for(NATIVE)
def claim_a_waiting_move_responds_in_steps_of_two_seconds(ticdc):
    """No response tells of a move that is quicker than 2 s."""
    owner, origin, destination = begin_with_the_maintainer_on_the_owner(ticdc)
    table = ticdc.placement()[origin][0]
    began = time.monotonic()
    move(owner, table, destination, "true")
    expect("it took at least 2 s", time.monotonic() - began >= 2, True)


@holds_for(NATIVE)
def claim_a_maintainer_counts_its_unfinished_moves(ticdc):
    """A wave keeps its limit by this metric. A table counts until it runs again, not only until it has left."""
    owner, origin, destination = begin_with_the_maintainer_on_the_owner(ticdc)
    tables = ticdc.placement()[origin][:3]

    def unfinished():
        lines = [line for line in owner.metrics().splitlines() if 'type="move"' in line or "type=" not in line]
        return total("\n".join(lines), ["ticdc_maintainer_created_count"])

    with destination.frozen():
        for table in tables:
            move(owner, table, destination, "false")
        until("the origin has closed these tables", lambda: origin.tables() == 15 - len(tables))
        stays("the unfinished moves", unfinished, len(tables), 2)
    until("the moves have ended", lambda: unfinished() == 0)


@holds_for(NATIVE)
def claim_requested_moves_use_the_slots_of_a_native_drain(ticdc):
    """Up to ten requested moves do not make a drain quicker."""
    owner, origin, destination = begin_with_the_maintainer_on_the_owner(ticdc)
    tables = ticdc.placement()[origin]
    with destination.frozen():
        for table in tables[:_DRAIN_SLOTS]:
            move(owner, table, destination, "false")
        until("the drain has begun", lambda: ticdc.drain(origin) and origin.liveness())
        until("the origin has closed these tables", lambda: origin.tables() <= 15 - _DRAIN_SLOTS)
        stays("the origin's tables", origin.tables, 15 - _DRAIN_SLOTS, 3)
    ticdc.drain_fully(origin)


@holds_for(NATIVE)
def claim_a_capture_is_silent_at_a_thousand_connections(ticdc):
    """With TLS the sidecars keep to a budget of connections."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    assert hard >= _FILES, f"ulimit -Hn is {hard}, but this claim needs {_FILES} open files"
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, _FILES), hard))
    ticdc.configure()
    capture = ticdc.start()

    def responds():
        with contextlib.suppress(BadResponse):
            return request(capture.address, "GET", "/status", seconds=3).status == 200
        return False

    def hold_connections(stack, count, seconds):
        for _ in range(count):
            connection = http.client.HTTPConnection(capture.address, timeout=seconds)
            stack.callback(connection.close)
            connection.request("GET", "/status")
            connection.getresponse().read()

    with contextlib.ExitStack() as stack:
        hold_connections(stack, _CONNECTIONS_MAX - _OWN_CONNECTIONS_MAX, seconds=20)
        with contextlib.suppress(TimeoutError):
            hold_connections(stack, _OWN_CONNECTIONS_MAX, seconds=5)
        expect("it responds", responds(), False)
    until("it responds again", responds)
