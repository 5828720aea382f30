"""The upgrade from classic TiCDC to the new architecture, in the order of TiDB Operator v1."""

from claims import Stop, cluster_of
from harness import call, wait_for
from scenarios_outages import SMALL, lag_seconds

# Without the finding that the winner is unregistered, a new pod waits for over a minute.
PROMPT_S = 30


def resign(cluster):
    owner = wait_for("a classic capture is the owner", cluster.ticdc_owner_pod)
    call(f"http://{cluster.capture_of(owner)['address']}", "POST", "/api/v1/owner/resign")
    wait_for("it has resigned", lambda: cluster.ticdc_owner_pod() != owner)


def replace_and_await_readiness(stop, timeout):
    cluster = stop.cluster
    stop.delete().end(timeout)
    wait_for("its successor runs", lambda: any(
        capture["address"] == stop.address and capture["id"] != stop.id for capture in cluster.captures()))
    wait_for("its successor is ready", lambda: cluster.is_ready(stop.pod), timeout)


def scenario_unregistered_winner_is_not_waited_for():
    """Both classic pods resign, so the first new pod wins. Nothing replicates until they have gone."""
    with cluster_of("C", early_allowed=True, **SMALL) as cluster:
        last, second, first = (Stop(cluster, pod) for pod in cluster.pods)
        cluster.fault("upgrade")
        replace_and_await_readiness(first, 120)
        resign(cluster)
        resign(cluster)
        wait_for("the new pod has won", lambda: any(
            capture["is_owner"] and not capture["registered"] for capture in cluster.captures()))
        replace_and_await_readiness(second, PROMPT_S)
        last.delete().end(PROMPT_S)
        wait_for("the new pod is the owner", lambda: cluster.ticdc_owner_pod() == first.pod)
        wait_for("all changefeeds have caught up", lambda: lag_seconds(cluster) < 5, 60)
