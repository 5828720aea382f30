"""The upgrade from classic TiCDC to the new architecture, in the order of TiDB Operator v1."""

from claims import Stop, cluster_of
from harness import call, wait_for
from scenarios_outages import SMALL, lag_seconds


def resign(cluster):
    owner = wait_for("a classic capture is the owner", cluster.ticdc_owner_pod)
    call(f"http://{cluster.capture_of(owner)['address']}", "POST", "/api/v1/owner/resign")
    wait_for("it has resigned", lambda: cluster.ticdc_owner_pod() != owner)


def replace_and_await_readiness(stop):
    """Returns the ending of its drain."""
    cluster = stop.cluster
    ending = stop.delete().end()["ending"]
    wait_for("its successor runs", lambda: any(
        capture["address"] == stop.address and capture["id"] != stop.id for capture in cluster.captures()))
    wait_for("its successor is ready", lambda: cluster.is_ready(stop.pod))
    return ending


def scenario_unregistered_winner_is_not_waited_for():
    """Both classic pods resign, so the first new pod wins. Nothing replicates until they have gone."""
    with cluster_of("C", early_allowed=True, **SMALL) as cluster:
        last, second, first = (Stop(cluster, pod) for pod in cluster.pods)
        cluster.fault("upgrade")
        replace_and_await_readiness(first)
        resign(cluster)
        resign(cluster)
        wait_for("the new pod has won", lambda: any(
            capture["is_owner"] and not capture["registered"] for capture in cluster.captures()))
        assert replace_and_await_readiness(second) == "winner_unregistered"
        assert "the pod becomes Ready at once" in cluster.log_of(second.pod), "its successor has waited to join"
        assert last.delete().end()["ending"] == "winner_unregistered"
        wait_for("the new pod is the owner", lambda: cluster.ticdc_owner_pod() == first.pod)
        wait_for("all changefeeds have caught up", lambda: lag_seconds(cluster) < 5)
