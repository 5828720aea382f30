"""A table that follows its maintainer can cost a new table its first rows, so the tables leave first."""

from claims import DRAINABLE_WITH_TLS, Stop, cluster_of

# On a busy machine, the last read of the metrics can begin so long before the drain request arrives.
LAST_READ_MS = 1000


def followers_of(cluster, stop: Stop) -> list[str]:
    """Returns the tables that have begun to leave the pod after their maintainer.

    No read can show a table that the balancer begins to return as the drain begins, so such a table does not count.
    """
    last_read_ms = stop.answers()[0]["t"] - LAST_READ_MS
    moves = [event for event in cluster.judge()["timeline"] if event["event"] == "move_start"]
    unseen = {move["name"] for move in moves if move["destination"] == stop.id and move["t"] >= last_read_ms}
    departed: set[str] = set()
    followers = []
    for event in moves:
        if event["origin"] != stop.id or event["name"] in unseen:
            continue
        if event["work"] == "maintainers":
            departed.add(event["name"])
        elif event["name"].split("/")[0] in departed:
            followers.append(event["name"])
    assert departed, "no maintainer has left the pod"
    return followers


def scenario_tables_of_many_changefeeds_leave_before_their_maintainers():
    with cluster_of("N1", changefeeds=150, tables=900) as cluster:
        # On a busy machine, so many balancers return tables faster than they leave, and the sidecar gives up.
        cluster.configure("tables_unbalanced")
        stop = Stop(cluster).delete()
        stop.drained()
        assert not followers_of(cluster, stop)


def scenario_no_table_follows_although_ticdc_responds_slowly():
    """Ten balancers often return the tables. The sidecar repeats its moves, and chance decides whether it gives up."""
    with cluster_of("N1", early_allowed=True) as cluster:
        cluster.configure("http", path_prefix="/api/v2/changefeeds/", action="slow", delay_ms=300)
        stop = Stop(cluster).delete()
        if stop.end()["phase"] == "Drained":
            assert not followers_of(cluster, stop)
        else:
            stop.undrained("Undrainable", "did not leave before their maintainer")
            assert not stop.answers(), stop.answers()


def scenario_tables_leave_first_in_a_request_with_tls():
    with cluster_of("N1", tls=True, **DRAINABLE_WITH_TLS) as cluster:
        stop = Stop(cluster)
        cluster.apply("maintenance", podName=stop.pod)
        cluster.wait_phase("maintenance", "Drained")
        assert not followers_of(cluster, stop)


def scenario_tables_leave_first_when_the_name_of_their_pod_is_gone():
    """A headless Service stops resolving the name of a terminating pod, which is the maintainers' address."""
    with cluster_of("N1", tls=True, names=True, **DRAINABLE_WITH_TLS) as cluster:
        stop = Stop(cluster).delete()
        stop.drained()
        assert not followers_of(cluster, stop)
        assert '"event":"move_refused"' not in cluster.log_of(stop.pod)
