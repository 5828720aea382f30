"""Claims about the versions after v8.5.8. Each docstring names the decision of ticdc-drain that rests on the claim.

The first two are the faults for which no such version is drained. If a release fails both, it may have been mended.
"""

import contextlib
import time
from collections import Counter

from capture import WRITE_GATE, Capture, samples
from registry import holds_for
from targets import CLASSIC, NATIVE, TABLES
from ticdc import CHANGEFEED, DEFAULT_LEASE_S, SCOPE, Ticdc
from waiting import expect, sleep, stays, until

_NO_USER = (401, "CDC:ErrCredentialNotFound")
_WRITE_LEASE_S = 5
# With TiKV's default pace, 4 of 116 moves have skipped a second. So 200 moves nearly always show the fault.
_CHANGEFEEDS = 30
_MOVES = 200
_TABLES_IN_A_DRAIN = 8
_TABLE_PERIOD_S = 0.15
_DRAIN_S = 15


def _may_write(capture: Capture) -> bool:
    """The sink blackhole:// ignores the lease, so only the metric shows it."""
    lines = [line for line in capture.metrics().splitlines() if 'state="writable"' in line]
    return samples("\n".join(lines), [WRITE_GATE]) != [0]


@holds_for(NATIVE, later=True)
def claim_a_drained_capture_stops_the_writes_of_its_only_peer(ticdc):
    """No later version is drained: with two pods, nothing would be written until the drained pod has gone."""
    ticdc.configure(lease_s=DEFAULT_LEASE_S)
    ticdc.start(2)
    owner = until("TiCDC has an owner", ticdc.owner)
    drained = next(each for each in ticdc.captures if each is not owner)
    until("the owner may write", lambda: _may_write(owner))
    ticdc.drain_fully(drained)
    until("the owner loses its write lease", lambda: not _may_write(owner), 4 * _WRITE_LEASE_S)
    stays("the owner may write", lambda: _may_write(owner), False, _WRITE_LEASE_S)
    drained.stop()
    until("the owner may write again", lambda: _may_write(owner))


def _executed_ddls(capture: Capture) -> Counter[str]:
    """Returns how many CREATE TABLEs the process has run for each changefeed."""
    counts: Counter[str] = Counter()
    for line in capture.metrics().splitlines():
        if line.startswith("ticdc_ddl_execution{") and 'ddl_type="create table"' in line:
            counts[line.partition('changefeed="')[2].partition('"')[0]] += int(float(line.rpartition(" ")[2]))
    return counts


def _create_tables_in_a_drain(ticdc: Ticdc, capture: Capture, names: list[str]) -> None:
    until("the drain begins", lambda: ticdc.drain(capture) == 0 or capture.liveness())
    for name in names:
        ticdc.target.create_table(ticdc, name)
        sleep(_TABLE_PERIOD_S)
    with contextlib.suppress(AssertionError):  # a maintainer can hang beside a CREATE TABLE, until its process ends
        until("the maintainers have left", lambda: not capture.maintainers(), _DRAIN_S)


@holds_for(NATIVE, later=True, needs_tidb=True)
def claim_a_maintainer_that_moves_can_skip_a_create_table(ticdc):
    """No later version is drained: the changefeed replicates such a table, but its downstream lacks it."""
    prefix = f"{TABLES[0]}_{ticdc.cluster_id.rpartition('-')[2]}_"
    ticdc.configure(lease_s=DEFAULT_LEASE_S)
    ticdc.start(3)
    for name in [CHANGEFEED, *(f"{CHANGEFEED}-{number}" for number in range(1, _CHANGEFEEDS))]:
        ticdc.create(name, [TABLES[0], f"{prefix}*"])
    ticdc.wait_for_tables(_CHANGEFEEDS)
    ticdc.wait_for_checkpoint()
    created: list[str] = []
    of_stopped: Counter[str] = Counter()
    moves = 0
    try:
        while moves < _MOVES:
            owner = until("TiCDC has an owner", ticdc.owner)
            capture = max((each for each in ticdc.running() if each is not owner), key=Capture.maintainers)
            moves += until("the capture has maintainers", capture.maintainers)
            created += [f"{prefix}{len(created) + number}" for number in range(_TABLES_IN_A_DRAIN)]
            _create_tables_in_a_drain(ticdc, capture, created[-_TABLES_IN_A_DRAIN:])
            of_stopped += _executed_ddls(capture)
            capture.stop()
            ticdc.start()
            ticdc.wait_for_tables(_CHANGEFEEDS * (1 + len(created)))
            ticdc.wait_for_checkpoint()
            executed = sum(map(_executed_ddls, ticdc.running()), of_stopped)
            if any(executed[name] < len(created) for name in ticdc.changefeeds):
                return
    finally:
        ticdc.target.drop_tables(created)
    raise AssertionError(f"{moves} moves of maintainers have skipped no CREATE TABLE")


@holds_for(NATIVE, later=True)
def claim_a_later_version_unlists_a_stopped_capture_at_once(ticdc):
    """Maintainers fail over soon after a plain stop, so a hand-off of the tables leaves little to gain."""
    _, capture, _ = ticdc.begin(lease_s=DEFAULT_LEASE_S)
    capture.stop()
    began = time.monotonic()
    until("the capture leaves the list", lambda: capture.id not in ticdc.listed())
    listed_s = time.monotonic() - began
    assert listed_s < 4, f"it was listed for {listed_s:.1f} s after its exit"
    ticdc.wait_for_tables(30)


@contextlib.contextmanager
def _capture_that_wants_a_password(ticdc: Ticdc):
    """Only this process has client-user-required, so that the suite needs no account in TiDB."""
    capture = ticdc.launch(wants_password=True)
    try:
        capture.id = until("the capture has an id", lambda: capture.get("/status")["id"])
        until("the capture is listed", lambda: capture.id in ticdc.listed())
        yield capture
    finally:
        capture.stop()


@holds_for(NATIVE, later=True)
def claim_a_later_version_wants_the_password_for_reads_and_cannot_move_a_table(ticdc):
    """Reads of changefeeds carry the password. No table is handed off, because TiCDC's inner request carries none."""
    ticdc.configure(lease_s=DEFAULT_LEASE_S)
    plain = ticdc.start()
    ticdc.create(CHANGEFEED, TABLES[:6])
    ticdc.wait_for_tables(6)
    table = ticdc.placement()[plain][0]
    with _capture_that_wants_a_password(ticdc) as owner:
        expect("the next owner", ticdc.elect_another(), owner)
        details = f"/api/v2/changefeeds/{CHANGEFEED}"
        for path in ("/api/v2/changefeeds", details):
            until(f"{path} wants a user",
                  lambda path=path: owner.request("GET", f"{path}?{SCOPE}").refusal() == _NO_USER)
        for path in ("/status", "/api/v1/status", "/api/v1/captures", "/config", "/metrics"):
            owner.call("GET", path)
        move = f"{details}/move_table?{SCOPE}&tableID={table}&targetNodeID={owner.id}"
        for method, path in (("GET", f"{details}/tables?{SCOPE}"), ("POST", move)):
            expect(f"the error of {path}", plain.call(method, path, status=500).json()["error_msg"],
                   f"Can't not find maintainer for changefeed: {CHANGEFEED}")


@holds_for(CLASSIC, later=True)
def claim_a_later_classic_version_wants_the_password_for_the_captures(ticdc):
    """Reads of captures, changefeeds and processors carry the password, and those of the status and metrics do not."""
    ticdc.configure(lease_s=DEFAULT_LEASE_S)
    ticdc.start()
    until("TiCDC has an owner", ticdc.owner)
    with _capture_that_wants_a_password(ticdc) as capture:
        for path in ("/status", "/api/v1/status", "/metrics"):
            until(f"{path} needs no user", lambda path=path: capture.call("GET", path))
        for path in ("/api/v1/captures", "/api/v2/changefeeds", f"/api/v2/changefeeds/{CHANGEFEED}",
                     f"/api/v2/processors/{CHANGEFEED}/{capture.id}"):
            expect(f"the response to {path}", capture.request("GET", path).refusal(), _NO_USER)
