"""Pods that are created without the sidecar that their SidecarTemplate asks for."""

import re

from harness import wait_for
from scenarios_rollout import rollout_of


def named_by_the_metric(cluster):
    metrics = cluster.ask_sidecar("preflight", "/metrics")
    return set(re.findall(r'(?m)^ticdc_drain_sidecar_lost{ticdc_pod="(.*)"} 1$', metrics))


def named_by_a_warning(cluster):
    return {event["involvedObject"]["name"] for event in cluster.events()
            if (event["type"], event["reason"]) == ("Warning", "NoSidecar")}


def scenario_sidecars_are_lost_in_a_cold_start():
    """All pods are created while neither the webhook nor the controller runs."""
    with rollout_of(first={"rollout": "NewPods"}, early_allowed=True) as cluster:
        cluster.wait_reason("Complete")
        assert not named_by_the_metric(cluster) and not named_by_a_warning(cluster)
        cluster.delete_pod("preflight", 0)
        cluster.kube_sim("POST", "/sim/policies", {"are": "missing"})
        old = cluster.uids()
        for pod in cluster.pods:
            cluster.delete_pod(pod, 1)
        for pod in cluster.pods:
            cluster.wait_replaced(pod, old[pod], 60)
        cluster.kube_sim("POST", "/sim/policies", {"are": "installed"})
        cluster._start_release_pod()

        wait_for("a Warning names each pod", lambda: named_by_a_warning(cluster) == set(cluster.pods), 30)
        assert named_by_the_metric(cluster) == set(cluster.pods) and not cluster.with_sidecar()
        cluster.release(rollout="AllPods")
        cluster.wait_reason("Complete")
        assert not named_by_the_metric(cluster)


def scenario_sidecars_are_not_lost_in_older_pods():
    with rollout_of() as cluster:
        cluster.release(rollout="NewPods")
        assert cluster.wait_reason("OnlyNewPods")["injectingSince"]
        assert not named_by_the_metric(cluster) and not named_by_a_warning(cluster)
        cluster.release(rollout="Look")
        assert "injectingSince" not in cluster.wait_reason("Looking")
