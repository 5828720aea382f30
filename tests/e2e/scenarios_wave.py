"""A wave moves all tables of its changefeed within a limit, and ends. The simulator's record is the judge."""

import os
import pathlib
import re
import signal

from claims import ALL_AT_ONCE, Stop, cluster_of, daemon_of, followers
from harness import ROOT, wait_for
from scenarios_outages import fault_once_draining, tables_following
from scenarios_single_moves import (FIRST, MOVES_AT_A_TIME, SPLIT, events, first_move_requests, listings,
                                    move_requests, moves_until_a_stop, native_cluster, plain_stop)

PLAN_HEADER = pathlib.Path(ROOT, "pkg-c/moves/wave_plan.h").read_text(encoding="utf-8")
LIMIT = int(re.search(r"#define TD_WAVE_MOVES_MAX (\d+)", PLAN_HEADER)[1])
LONG_SCANS = ("--scan-ms", "3000")  # all moves of a wave overlap, also on a busy machine
BUDGET = 400  # the connections that a single pod may leave open at the coordinator, with TLS
CONNECTIONS_IN_USE = 3 * MOVES_AT_A_TIME  # the budget does not count those of requests in flight, and of polls


def most_moves(cluster):
    return max(move["running"] for move in moves_until_a_stop(cluster))


def most_connections(cluster, address):
    return cluster.sim("GET", "/sim/costs")["most_connections"].get(address, 0)


def metric_reads(cluster, address):
    return cluster.judge()["requests"]["captures"].get(address, {}).get("GET /metrics", 0)


def scenario_wave_is_the_default_only_for_a_changefeed_with_a_redo_log():
    with cluster_of("N1", changefeeds=2, tables=2 * 3 * 40, grace=600, sim_args=("--redo", "1")) as cluster:
        stop = plain_stop(cluster).delete()
        stop.drained()
        requests = events(cluster, "move_request")
        assert {request["changefeed"] for request in requests} == {FIRST}
        assert len({(request["table"], request["mode"]) for request in requests}) == len(requests) > 40
        assert all(request["mode"] for request in requests[:MOVES_AT_A_TIME]), "redo dispatchers go first"


def scenario_wave_outlasts_the_move_of_its_maintainer():
    with native_cluster(100, *LONG_SCANS, sidecar_args=ALL_AT_ONCE) as cluster:
        cluster.configure("slow_maintainer", closed_ms=3000, start_ms=3000)
        pod = next(pod for pod in cluster.pods if cluster.truth_of(pod)["maintainers"])
        stop = Stop(cluster, pod)
        with tables_following(stop):
            stop.delete()
        stop.drained()
        started_ms = next(move["t"] for move in events(cluster, "move_done") if move["work"] == "maintainers")
        refused = [request for request in move_requests(cluster) if request["t"] < started_ms]
        assert 0 < len(refused) <= 7 * MOVES_AT_A_TIME, f"{len(refused)} requests were refused in 6 s"
        assert most_moves(cluster) > 80


def scenario_wave_avoids_a_pod_that_is_deleted_later():
    """Only the sidecar's requests count, because TiCDC's own drain does not know that the second pod is terminating."""
    with cluster_of("N1", pods=4, changefeeds=1, tables=4 * 60, grace=600, sidecar_args=ALL_AT_ONCE) as cluster:
        first = plain_stop(cluster)
        second = Stop(cluster, next(pod for pod in followers(cluster) if pod != first.pod))
        cluster.fault("http", method="POST", path_prefix="/api/v2/changefeeds/", action="status", status=500)
        cluster.fault("freeze", work="dispatchers")
        first.delete()
        wait_for("the wave has begun", lambda: listings(cluster))
        second.delete()
        wait_for("the second pod has its report", second.status)
        listed = listings(cluster)
        wait_for("a further pass", lambda: listings(cluster) > listed)
        cluster.sim("DELETE", "/sim/fault")
        first.drained()
        emptied_ms = first.stop()["emptied_ms"]  # later requests are the second sidecar's
        destinations = [request["destination"] for request in move_requests(cluster) if request["t"] <= emptied_ms]
        assert len(destinations) > MOVES_AT_A_TIME, "no wave has followed the fault, so this proves nothing"
        assert second.id not in destinations, f"{destinations.count(second.id)} of {len(destinations)} requests"


def scenario_wave_is_not_repeated_for_a_blocked_sink_or_a_restarted_daemon():
    with native_cluster(60, sidecar_args=ALL_AT_ONCE) as cluster:
        cluster.fault("freeze", work="dispatchers")
        stop = plain_stop(cluster).delete()
        first_move_requests(cluster, 60)
        listed = listings(cluster)
        wait_for("further passes", lambda: listings(cluster) >= listed + 3)
        os.kill(daemon_of(cluster, stop.pod), signal.SIGKILL)
        stop.hold(5)
        cluster.sim("DELETE", "/sim/fault")
        stop.drained()
        assert len(move_requests(cluster)) == 60


def scenario_wave_leaves_split_tables_to_ticdc():
    with cluster_of("N1", changefeeds=1, tables=15, sim_args=SPLIT, sidecar_args=ALL_AT_ONCE) as cluster:
        plain_stop(cluster).delete().drained()
        assert listings(cluster), "no wave has begun, so this proves nothing"
        assert not move_requests(cluster)


def scenario_wave_with_tls_stays_within_the_budget():
    """The budget counts connections at the coordinator, and not requests.

    After one slow handshake, the sidecar has its requests forwarded, and each of them then leaves two connections.
    """
    with cluster_of("N1", changefeeds=1, tables=3 * 450, grace=600, tls=True, sidecar_args=ALL_AT_ONCE) as cluster:
        cluster.fault("freeze", work="dispatchers")  # on a busy machine, TiCDC's own drain would take the wave's tables
        peer = cluster.capture_of(cluster.ticdc_owner_pod())["address"]
        # Each terminating pod reads the metrics of all captures once, to look for jumps.
        other_reads = metric_reads(cluster, peer) + 1
        stop = plain_stop(cluster).delete()
        wait_for("the wave spends its budget", lambda: most_connections(cluster, peer) > BUDGET * 3 // 4, 60, 1)
        stop.hold(5)
        assert metric_reads(cluster, stop.address), "the simulator counts no reads, so this proves nothing"
        assert metric_reads(cluster, peer) <= other_reads, "the wave has counted its unfinished moves"
        cluster.sim("DELETE", "/sim/fault")
        stop.drained()
        requests = len(move_requests(cluster))
        assert requests < BUDGET, requests
        connections = most_connections(cluster, peer)
        assert connections <= BUDGET + CONNECTIONS_IN_USE, connections


def scenario_wave_keeps_its_limit_and_goes_on():
    """Two pods, two changefeeds, and scans of unequal length."""
    with cluster_of("N1", pods=2, changefeeds=2, tables=2 * 3 * LIMIT, grace=600, sidecar_args=ALL_AT_ONCE,
                    sim_args=("--scan-ms", "1000,8000")) as cluster:
        Stop(cluster).delete().drained(90)
        moving, most = set(), 0
        for event in events(cluster, "move_start", "move_done", "stop"):
            if event["event"] == "stop":
                break
            (moving.add if event["event"] == "move_start" else moving.discard)(event["name"])
            most = max(most, len(moving))
        assert LIMIT // 2 < most <= LIMIT + 3 * MOVES_AT_A_TIME, f"{most} unfinished moves, with those of TiCDC"
        assert len(events(cluster, "move_request")) > 2 * LIMIT, "the wave has ended early"


def scenario_wave_waits_only_for_its_own_maintainer():
    """Both changefeeds have a redo log. A long DDL keeps the maintainer of one in the pod."""
    with cluster_of("N1", pods=2, changefeeds=2, tables=2 * 2 * 40, grace=600, sim_args=("--redo", "2")) as cluster:
        stop, work = Stop(cluster), cluster.sim("GET", "/sim/work")
        free, held = sorted(work, key=lambda name: work[name]["maintainer"] == stop.id)
        assert work[held]["maintainer"] == stop.id, work

        def requests(changefeed):
            return sum(request["changefeed"] == changefeed for request in events(cluster, "move_request"))

        with fault_once_draining(stop, "long_ddl", changefeeds=[held]), tables_following(stop, held):
            stop.delete()
        wait_for("its tables have left", lambda: stop.id not in cluster.sim("GET", "/sim/work")[free]["tables"])
        assert requests(free) > 40 and not requests(held), (requests(free), requests(held))
        stop.hold(3)
        cluster.sim("DELETE", "/sim/fault")
        stop.drained()
        assert requests(held) > 20, requests(held)


def scenario_wave_with_unfinished_moves_is_reported_until_they_end():
    with native_cluster(30, "--scan-ms", "25000", sidecar_args=ALL_AT_ONCE) as cluster:
        cluster.apply("maintenance", podName=plain_stop(cluster).pod, restartAfterSeconds=600)
        message = cluster.wait_phase("maintenance", "Drained")["message"]
        assert "still counts 30" in message and "may not run yet" in message, message
        wait_for("the moves have ended", lambda: "may not run yet" not in cluster.status("maintenance")["message"], 40)
