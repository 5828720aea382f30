"""The sidecar's own moves help, or are not made. The simulator's record of moves and requests is the judge."""

from claims import Stop, cluster_of, followers
from harness import wait_for

FIRST = "changefeed-000"
MOVE_MS = 1600  # in native_cluster
MOVES_AT_A_TIME = 10  # of TiCDC's own drain, and of a new batch
BUDGET = 130  # the connections that a pod with 120 dispatchers may leave open at the coordinator, with TLS
CONNECTIONS_IN_USE = 3 * MOVES_AT_A_TIME  # the budget does not count those of requests in flight, and of polls


def events(cluster, *names):
    return [event for event in cluster.judge()["timeline"] if event["event"] in names]


def move_requests(cluster):
    """The requests that reached the maintainer of FIRST."""
    return [request for request in events(cluster, "move_request") if request["changefeed"] == FIRST]


def first_move_requests(cluster, count):
    wait_for(f"{count} moves were requested", lambda: len(move_requests(cluster)) >= count, interval=0.5)
    return move_requests(cluster)[:count]


def native_cluster(tables_in_pod, *sim_args, **options):
    """Three pods and one changefeed. No deadline is at risk."""
    return cluster_of("N1", changefeeds=1, tables=3 * tables_in_pod,
                      sim_args=("--move-ms", str(MOVE_MS), *sim_args), **options)


def plain_stop(cluster):
    """The Stop of a pod that has neither the coordinator nor the maintainer."""
    return Stop(cluster, next(pod for pod in followers(cluster) if not cluster.truth_of(pod)["maintainers"]))


def most_connections(cluster, address):
    return cluster.sim("GET", "/sim/costs")["most_connections"].get(address, 0)


def scenario_wave_with_tls_stays_within_the_budget():
    """The budget counts connections at the coordinator, and not requests.

    After one slow handshake, the sidecar has its requests forwarded, and each of them then leaves two connections.
    """
    with cluster_of("N1", changefeeds=1, tables=3 * 60, tls=True, sim_args=("--redo", "1")) as cluster:
        cluster.fault("freeze", work="dispatchers")  # on a busy machine, TiCDC's own drain would take the wave's tables
        peer = cluster.capture_of(cluster.ticdc_owner_pod())["address"]
        stop = plain_stop(cluster).delete()
        wait_for("the wave spends its budget", lambda: most_connections(cluster, peer) > BUDGET * 3 // 4, interval=1)
        stop.hold(5)
        cluster.sim("DELETE", "/sim/fault")
        stop.drained()
        requests = len(move_requests(cluster))
        assert requests < BUDGET, requests
        connections = most_connections(cluster, peer)
        assert connections <= BUDGET + CONNECTIONS_IN_USE, connections
