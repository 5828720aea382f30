"""Several drains at once. A classic TiCDC does not queue them, so the sidecars must mark one capture at a time."""

from claims import Stop, cluster_of, followers
from scenarios_reports import released_build

# A table that is only being prepared still replicates in another pod.
REPLICATING = ("dispatchers",)


def classic_cluster(**options):
    """A drain outlasts another pod's head start. Some changefeeds need one batch more than the others."""
    return cluster_of("C", changefeeds=6, tables=363, sim_args=("--move-ms", "1500"), **options)


def stop_empty(cluster, pods):
    stops = [Stop(cluster, pod) for pod in pods]
    for stop in stops:
        stop.delete()
    for stop in stops:
        stop.drained(kinds=REPLICATING)


def scenario_two_classic_pods_at_once_and_one_has_the_last_release():
    with classic_cluster(pods=4, builds={"ticdc-2": released_build()}) as cluster:
        other = next(pod for pod in followers(cluster) if pod != "ticdc-2")
        stop_empty(cluster, ["ticdc-2", other])
