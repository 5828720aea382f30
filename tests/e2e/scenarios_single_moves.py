"""The sidecar's own moves help, or are not made. The simulator's record of moves and requests is the judge."""

from claims import Stop, cluster_of, followers
from harness import wait_for
from scenarios_classic import drain_by_request, stop_empty

FIRST, SECOND = "changefeed-000", "changefeed-001"
QUICK = ("--quick-drain",)  # batches begin after seconds, whatever the deadline
SPLIT = ("--split", "1", "--parts", "9")  # the first parts of FIRST's tables are on all of four pods
SHORT_GRACE_S = 25
MOVE_MS = 1600  # in native_cluster
MOVES_AT_A_TIME = 10  # of TiCDC's own drain, and of a new batch
LIST_TABLES = "GET /api/v2/changefeeds/:id/tables"


def events(cluster, *names):
    return [event for event in cluster.judge()["timeline"] if event["event"] in names]


def moves_until_a_stop(cluster):
    """The moves that began before the first SIGTERM. After it, TiCDC places and balances tables by itself."""
    stopped_ms = events(cluster, "stop")[0]["t"]
    return [move for move in events(cluster, "move_start") if move["t"] < stopped_ms]


def move_requests(cluster):
    """The requests that reached the maintainer of FIRST."""
    return [request for request in events(cluster, "move_request") if request["changefeed"] == FIRST]


def first_move_requests(cluster, count):
    wait_for(f"{count} moves were requested", lambda: len(move_requests(cluster)) >= count, 60, 0.5)
    return move_requests(cluster)[:count]


def listings(cluster):
    return cluster.judge()["requests"]["total"].get(LIST_TABLES, 0)


def never_said(stop, *phrases):
    messages = [status.get("message", "") for status in stop.cluster.statuses(stop.report)]
    assert messages, "the pod has no report"
    for message in messages:
        assert not any(phrase in message for phrase in phrases), message


# ---- classic

def scenario_two_classic_pods_with_split_tables_stop_empty():
    uneven_scans = ("--scan-ms", "500,1000,1500")
    with cluster_of("C", pods=4, changefeeds=1, tables=8, grace=150, sim_args=SPLIT + uneven_scans) as cluster:
        pods = followers(cluster)[:2]
        ids = [cluster.capture_of(pod)["id"] for pod in pods]
        stop_empty(cluster, pods)
        needless = [move for move in moves_until_a_stop(cluster) if move["origin"] not in ids]
        assert not needless, f"{len(needless)} moves of other pods' parts"


def only_the_second_changefeed_leaves(*sim_args):
    """A classic pod is deleted beside a drained pod that stays. Single moves cannot take FIRST off it."""
    with cluster_of("C", early_allowed=True, pods=4, changefeeds=2, tables=16, sim_args=sim_args) as cluster:
        drained, deleted = followers(cluster)[:2]
        drain_by_request(cluster, "maintenance", drained)
        earlier = len(events(cluster, "move_start"))
        stop = Stop(cluster, deleted)

        def changefeeds_left():
            return [name for name, work in cluster.sim("GET", "/sim/work").items() if stop.id in work["tables"]]

        assert changefeeds_left() == [FIRST, SECOND]
        stop.delete(SHORT_GRACE_S)
        wait_for("the movable tables have left", lambda: changefeeds_left() == [FIRST], SHORT_GRACE_S, 0.2)
        assert not stop.stop(), "they left only with the pod"
        wait_for("the pod stops", stop.stop, 2 * SHORT_GRACE_S, 0.5)
        needless = [move for move in moves_until_a_stop(cluster)[earlier:] if move["origin"] != stop.id]
        assert not needless, f"{len(needless)} moves of other pods' work"

        never_said(stop, "report a bug", "ticdc-address")
        in_time = [status["message"] for status in cluster.statuses(stop.report) if status["phase"] == "Draining"]
        assert any(FIRST in message and f"delete pod {drained}" in message for message in in_time), in_time[-1:]
        stop.undrained("TimedOut", FIRST, f"delete pod {drained}")


def scenario_split_tables_beside_a_drained_pod_stay_and_get_the_cure():
    only_the_second_changefeed_leaves(*SPLIT)


def scenario_tables_of_another_namespace_beside_a_drained_pod_get_the_cure():
    only_the_second_changefeed_leaves("--keyspaces", "other,default")


# ---- native

def native_cluster(tables_in_pod, *sim_args, **options):
    """Three pods and one changefeed. No deadline is at risk."""
    return cluster_of("N1", changefeeds=1, tables=3 * tables_in_pod, grace=600,
                      sim_args=("--move-ms", str(MOVE_MS), *sim_args), **options)


def plain_stop(cluster):
    """The Stop of a pod that has neither the coordinator nor the maintainer."""
    return Stop(cluster, next(pod for pod in followers(cluster) if not cluster.truth_of(pod)["maintainers"]))


def scenario_quick_drain_is_faster_than_ticdc():
    with native_cluster(300, sidecar_args=QUICK) as cluster:
        stop = plain_stop(cluster).delete()
        stop.drained(100)
        moves = moves_until_a_stop(cluster)
        took_ms = stop.stop()["emptied_ms"] - moves[0]["t"]
        unaided_ms = stop.before["dispatchers"] / MOVES_AT_A_TIME * MOVE_MS
        assert took_ms < 0.8 * unaided_ms, f"it took {took_ms} ms; TiCDC alone needs {unaided_ms} ms"
