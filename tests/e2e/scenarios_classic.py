"""Several drains at once. A classic TiCDC does not queue them, so the sidecars must mark one capture at a time."""

from claims import Stop, cluster_of, followers
from harness import wait_for
from scenarios_reports import released_build

# A table that is only being prepared still replicates in another pod.
REPLICATING = ("dispatchers",)


def classic_cluster(**options):
    """A drain outlasts another pod's head start. Some changefeeds need one batch more than the others."""
    return cluster_of("C", changefeeds=6, tables=363, grace=150, sim_args=("--move-ms", "1500"), **options)


def stop_empty(cluster, pods):
    stops = [Stop(cluster, pod) for pod in pods]
    for stop in stops:
        stop.delete()
    for stop in stops:
        stop.drained(100, REPLICATING)


def drain_by_request(cluster, name, pod):
    cluster.apply(name, podName=pod)
    return cluster.wait_phase(name, "Drained")


def scenario_two_classic_pods_at_once_and_one_has_the_last_release():
    with classic_cluster(pods=4, builds={"ticdc-2": released_build()}) as cluster:
        other = next(pod for pod in followers(cluster) if pod != "ticdc-2")
        stop_empty(cluster, ["ticdc-2", other])


def scenario_classic_pod_is_deleted_beside_a_drained_pod():
    with classic_cluster() as cluster:
        stays, goes = followers(cluster)
        drain_by_request(cluster, "maintenance", stays)
        stop_empty(cluster, [goes])
        assert cluster.truth_of(stays)["dispatchers"] == 0


def scenario_second_request_waits_native():
    """The second request is for the coordinator's pod, whose resignation would undo the first drain."""
    with cluster_of("N1", pods=4, changefeeds=4, tables=80, grace=150) as cluster:
        first = Stop(cluster)
        drain_by_request(cluster, "first", first.pod)
        cluster.apply("second", podName=cluster.ticdc_owner_pod())
        advice = f"kubectl -n tidb delete pod {first.pod}"
        wait_for("the second request names the cure", lambda: advice in cluster.status("second").get("message", ""), 30)
        assert cluster.status("second")["reason"] == "WaitingForSlot"
        assert not cluster.judge()["resigns"]
        first.delete().drained(60, REPLICATING)
        cluster.wait_phase("second", "Drained", timeout=90)


def scenario_two_classic_requests_at_once_mark_one_capture():
    with classic_cluster(pods=4) as cluster:
        first, second = followers(cluster)[:2]
        cluster.apply("first", podName=first)
        cluster.apply("second", podName=second)
        cluster.wait_phase("first", "Drained")
        wait_for("the second waits", lambda: cluster.status("second").get("reason") == "WaitingForSlot", 30)
        assert cluster.truth_of(second)["dispatchers"] > 0


def scenario_empty_classic_pod_is_not_promised_to_stay_empty():
    """TiCDC does not mark an empty capture, so its balancer may fill it."""
    with cluster_of("C", changefeeds=1, tables=2) as cluster:
        pod = next(pod for pod in cluster.pods if not cluster.truth_of(pod)["dispatchers"])
        assert "may still give it work" in drain_by_request(cluster, "maintenance", pod)["message"]
