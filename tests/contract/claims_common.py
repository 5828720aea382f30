"""Claims about more than one family. Each docstring names the decision of ticdc-drain that rests on the claim."""

import signal
import time

from capture import samples
from registry import holds_for
from targets import CLASSIC, FAMILIES, MANAGED, NATIVE, TABLES, UNDRAINABLE
from ticdc import CHANGEFEED, DEFAULT_LEASE_S, DRAIN, SCOPE, family_of
from waiting import expect, stays, until


@holds_for(*FAMILIES)
def claim_a_killed_capture_stays_listed_beyond_its_lease(ticdc):
    """The list does not show that a peer lives, so the sidecar probes its peers."""
    _, capture, _ = ticdc.begin(lease_s=DEFAULT_LEASE_S)
    began = time.monotonic()
    capture.stop(signal.SIGKILL)
    until("the capture leaves the list", lambda: capture.id not in ticdc.listed())
    listed_s = time.monotonic() - began
    assert listed_s > DEFAULT_LEASE_S, f"it was listed for only {listed_s:.1f} s"
    ticdc.wait_for_tables(30)


@holds_for(CLASSIC)
@holds_for(NATIVE, UNDRAINABLE, MANAGED, later=False)
def claim_a_stopped_capture_stays_listed_for_five_seconds_with_its_tables(ticdc):
    """SIGTERM hands nothing over. A drain saves these seconds."""
    owner, capture, other = ticdc.begin(lease_s=DEFAULT_LEASE_S)
    until("the capture has tables", capture.tables)
    began = time.monotonic()
    capture.stop()
    until("the others have all tables", lambda: owner.tables() + other.tables() == 30)
    stalled_s = time.monotonic() - began
    assert stalled_s > 4.5, f"its tables ran again after only {stalled_s:.1f} s"
    until("the capture leaves the list", lambda: capture.id not in ticdc.listed())


@holds_for(*FAMILIES)
def claim_a_restarted_capture_has_a_new_id(ticdc):
    """The same id before and after the metrics shows that both came from one process."""
    _, capture, _ = ticdc.begin(lease_s=DEFAULT_LEASE_S)
    capture.stop()
    assert ticdc.start(address=capture.address).id != capture.id, "the id is the same"


@holds_for(*FAMILIES)
def claim_a_new_process_exports_its_start_time_and_ownership(ticdc):
    """Metrics without these two series are incomplete, and prove nothing."""
    ticdc.configure()
    metrics = ticdc.start(2).metrics()
    for name in ("process_start_time_seconds", "ticdc_owner_ownership_counter"):
        expect(f"series named {name}", len(samples(metrics, [name])), 1)


@holds_for(*FAMILIES)
def claim_harmless_requests_tell_the_family(ticdc):
    """The sidecar asks them of its own capture, which need not be the owner."""
    captures = ticdc.begin()
    expect("the family", [family_of(capture) for capture in captures], [ticdc.target.family] * 3)
    expect("liveness", [capture.liveness() for capture in captures], [0, 0, 0])


@holds_for(*FAMILIES)
def claim_an_owner_that_resigns_keeps_its_tables(ticdc):
    """A resignation is only the first step of the owner's drain."""
    owner, _, _ = ticdc.begin()
    until("the owner has tables", owner.tables)
    ticdc.elect_another()
    until("the old owner knows", lambda: not owner.get("/status")["is_owner"])
    stays("the old owner has tables", lambda: owner.tables() > 0, True)


@holds_for(*FAMILIES)
def claim_a_single_move_takes_a_table_to_the_named_capture(ticdc):
    """The sidecar moves the tables that a drain leaves. It repeats a move, because TiCDC's balance may come first."""
    _, origin, destination = ticdc.begin()
    ticdc.wait_for_checkpoint()
    table = until("the origin has tables", lambda: ticdc.placement()[origin])[0]

    def has_arrived():
        places = [each for each, tables in ticdc.placement().items() if table in tables]
        if destination not in places:
            ticdc.move(table, destination)
        return places == [destination]
    until("only the destination has the table", has_arrived)


@holds_for(*FAMILIES)
def claim_a_paused_changefeed_holds_no_table(ticdc):
    """A capture is empty while all changefeeds are paused."""
    captures = ticdc.begin()
    ticdc.api().call("POST", f"/api/v2/changefeeds/{CHANGEFEED}/pause?{SCOPE}")
    until("no capture has a table", lambda: not any(capture.tables() for capture in captures))
    until("the list says stopped",
          lambda: [item["state"] for item in ticdc.api().get(f"/api/v2/changefeeds?{SCOPE}")["items"]] == ["stopped"])


@holds_for(CLASSIC, NATIVE)
def claim_the_owner_cannot_be_drained(ticdc):
    """The owner resigns first."""
    owner, other, _ = ticdc.begin()
    response = other.request("PUT", DRAIN, {"capture_id": owner.id})
    expect("the refusal", response.refusal(), (400, "CDC:ErrSchedulerRequestFailed"))


@holds_for(CLASSIC, NATIVE)
def claim_an_unknown_capture_cannot_be_drained(ticdc):
    """The drain of a stale id does not count 0."""
    owner, _, _ = ticdc.begin()
    response = owner.request("PUT", DRAIN, {"capture_id": "unknown"})
    expect("the refusal", response.refusal(), (400, "CDC:ErrCaptureNotExist"))


@holds_for(CLASSIC, NATIVE)
def claim_a_drained_capture_is_not_elected(ticdc):
    """A drained capture cannot replicate alone, so its drain ends when its peers are lost."""
    _, drained, _ = ticdc.begin()
    ticdc.drain_fully(drained)
    for _ in range(3):
        assert ticdc.elect_another() is not drained, "the drained capture is the owner"


def _gets_no_new_table(ticdc):
    owner, drained, other = ticdc.begin()
    ticdc.drain_fully(drained)
    ticdc.create("second", TABLES[30:60])

    def is_placed():
        expect("tables of the drained capture", drained.tables(), 0)
        return owner.tables() + other.tables() == 60
    until("the others have all tables", is_placed)


@holds_for(CLASSIC)
def claim_classic_places_no_new_table_on_a_marked_capture(ticdc):
    """A drained pod that keeps running stays empty."""
    _gets_no_new_table(ticdc)


@holds_for(NATIVE)
def claim_native_places_no_new_table_on_a_drained_capture(ticdc):
    """A drained pod that keeps running stays empty."""
    _gets_no_new_table(ticdc)
