"""Claims about the new architecture. Each docstring names the decision of ticdc-drain that rests on the claim."""

import time

from capture import request, samples
from registry import holds_for
from targets import MANAGED, NATIVE, UNDRAINABLE
from ticdc import CHANGEFEED, DEFAULT_LEASE_S, SCOPE
from waiting import expect, stays, until


@holds_for(NATIVE)
def claim_a_native_drain_counts_zero_only_for_a_stopping_capture(ticdc):
    """A 0 counts only together with liveness 2, and metrics without work."""
    owner, capture, other = ticdc.begin()
    until("the capture has tables", capture.tables)
    until("the drain call counts 0", lambda: ticdc.drain(capture) == 0)
    expect("liveness", [each.liveness() for each in (owner, capture, other)], [0, 2, 0])
    until("the capture has no work", lambda: capture.tables() + capture.maintainers() == 0)
    ticdc.wait_for_tables(30)


@holds_for(NATIVE)
def claim_a_native_drain_stops_an_empty_capture_too(ticdc):
    """The sidecar can wait for liveness 2, whatever the capture held."""
    ticdc.configure()
    ticdc.start(2)
    owner = until("TiCDC has an owner", ticdc.owner)
    capture = next(each for each in ticdc.captures if each is not owner)
    ticdc.drain_fully(capture)
    expect("liveness", capture.liveness(), 2)


@holds_for(NATIVE)
def claim_a_second_native_drain_waits_until_the_first_capture_has_gone(ticdc):
    """Pods that stop together need no lock, and a drained pod that stays blocks the others."""
    _, first, second = ticdc.begin(lease_s=DEFAULT_LEASE_S)
    ticdc.drain_fully(first)
    stays("count and liveness", lambda: (ticdc.drain(second), second.liveness()), (1, 0), 3)
    first.stop()
    ticdc.drain_fully(second)


@holds_for(NATIVE)
def claim_a_native_election_forgets_the_drain_but_not_the_liveness(ticdc):
    """The drain is requested again under each new coordinator."""
    owner, first, _ = ticdc.begin()
    ticdc.drain_fully(first)
    ticdc.elect_another()
    until("another drain begins", lambda: ticdc.drain(owner) and owner.liveness())
    expect("the first capture's liveness", first.liveness(), 2)


@holds_for(NATIVE)
def claim_after_an_election_a_native_drain_fills_a_drained_capture(ticdc):
    """While a terminating pod has a drained capture, other sidecars neither resign nor drain."""
    owner, first, _ = ticdc.begin()
    ticdc.drain_fully(first)
    ticdc.elect_another()

    def is_refilled():
        ticdc.drain(owner)
        return first.tables()
    until("the drained capture gets tables", is_refilled)


@holds_for(NATIVE, UNDRAINABLE, MANAGED)
def claim_captures_share_no_data_by_default(ticdc):
    """A drain waits for the event broker only if the configuration does not say so."""
    ticdc.configure()
    expect("enable_data_sharing", ticdc.start().get("/config")["debug"]["event_store"]["enable_data_sharing"], False)


@holds_for(NATIVE, UNDRAINABLE, MANAGED)
def claim_one_process_exports_an_advancing_resolved_ts(ticdc):
    """A terminating pod reads it from any capture, as unix milliseconds, to tell a hold of TiKV from a hung sink."""
    captures = ticdc.begin()

    def resolved_ms(capture):
        return samples(capture.metrics(), ["ticdc_owner_resolved_ts"])
    exporter = until("a process exports it", lambda: next(filter(resolved_ms, captures), None))
    expect("the processes that export it", [each for each in captures if resolved_ms(each)], [exporter])
    now_ms = time.time() * 1000
    until("it passes the present time", lambda: any(0 < ms - now_ms < 60000 for ms in resolved_ms(exporter)))


@holds_for(NATIVE)
def claim_a_request_that_counts_as_forwarded_three_times_is_not_forwarded(ticdc):
    """With TLS, the sidecar keeps its connection for such requests, because only a forward leaks another."""
    owner, capture, _ = ticdc.begin()
    path, headers = f"/api/v2/changefeeds/{CHANGEFEED}?{SCOPE}", {"TiCDC-ForwardTimes": "3"}
    statuses = [request(each.address, "GET", path, headers=headers).status for each in (owner, capture)]
    expect("the statuses of the coordinator and of another capture", statuses, [200, 500])


@holds_for(NATIVE)
def claim_the_detail_of_a_changefeed_has_the_scheme_of_its_sink(ticdc):
    """A storage sink rules out a drain."""
    owner, *_ = ticdc.begin()
    sink_uri = owner.get(f"/api/v2/changefeeds/{CHANGEFEED}?{SCOPE}")["sink_uri"]
    expect("the scheme", sink_uri.partition(":")[0], "blackhole")


@holds_for(UNDRAINABLE, MANAGED)
def claim_a_drain_call_that_counts_calls_moves_nothing(ticdc):
    """The sidecar takes no 0 of these families for a proof."""
    _, capture, _ = ticdc.begin()
    until("the capture has tables", capture.tables)
    until("the drain call counts 0", lambda: ticdc.drain(capture) == 0)
    stays("liveness, and whether it has tables", lambda: (capture.liveness(), capture.tables() > 0), (0, True))


@holds_for(UNDRAINABLE)
def claim_an_undrainable_balance_takes_moves_back(ticdc):
    """Tables are handed off right before the pod stops, and in at most two rounds."""
    owner, capture, _ = ticdc.begin()
    ticdc.wait_for_checkpoint()
    before = until("the capture has tables", lambda: ticdc.placement()[capture])
    for table in before[:2]:
        ticdc.move(table, owner)
    until("the capture has as many tables as before", lambda: len(ticdc.placement()[capture]) >= len(before))


@holds_for(MANAGED)
def claim_a_managed_ticdc_moves_a_maintainer_on_request(ticdc):
    """The sidecars are the scheduler of this family."""
    captures = ticdc.begin()
    destination = next(each for each in captures if not each.maintainers())
    query = f"{SCOPE}&targetNodeID={destination.id}"
    ticdc.api().call("POST", f"/api/v2/changefeeds/{CHANGEFEED}/move_maintainer?{query}")
    until("only the destination has a maintainer",
          lambda: [each for each in captures if each.maintainers()] == [destination])
