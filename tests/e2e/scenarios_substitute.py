"""Pods whose sidecar does not run, or that have none yet: another one stands in."""

import alarms
from claims import DRAINABLE_WITH_TLS, QUICK_BALANCE, Stop, cluster_of, followers, holds
from harness import DRAINS, PATIENCE_S, wait_for
from rollout import condition
from steps import frozen_moves

HOOK_ASKS_S = 60


def scenario_preflight():
    """Before any TiCDC pod is touched: what kind of TiCDC is this, and what would a drain of each pod move?"""
    with cluster_of("N1", installed=False) as cluster:
        for pod in cluster.pods:
            status = cluster.wait_phase(f"preflight-{pod}", "DryRun")
            assert "200 tables" in status["message"] and status["family"] == "native", status
        assert not cluster.judge()["resigns"] and not any(c["liveness"] for c in cluster.captures())


def scenario_preflight_of_a_pod_that_starts():
    """TiCDC responds before it has registered. The dry run waits for the registration, and does not fail."""
    with cluster_of("C", installed=False, sim_args=("--register-ms", "5000")) as cluster:
        cluster.create_pod("ticdc-3")
        cluster.wait_phase("preflight-ticdc-3", "DryRun")


@alarms.expect("NoSidecar")
def scenario_pod_without_sidecar_beside_others():
    """Somebody has taken it out, or a pod came without one: its event says so. Before the first rollout that is no news."""
    with cluster_of("N1", installed=False) as cluster:
        def told():
            return {event["involvedObject"]["name"] for event in cluster.events() if event["reason"] == "NoSidecar"}
        for pod in cluster.pods:
            cluster.wait_phase(f"preflight-{pod}", "DryRun")
        assert not told()
        cluster.installed = True
        cluster.create_pod("ticdc-3")
        wait_for("the new pod is ready", lambda: cluster.is_ready("ticdc-3"))
        cluster.kube("DELETE", f"{DRAINS}/preflight-ticdc-1")  # it looks again at once, and not after ten minutes
        wait_for("an event tells it", lambda: told() == {"ticdc-1"})


def protected_first_rollout(family):
    """Each pod is drained by a request before it is replaced. Nobody's hook waits: there is none."""
    with cluster_of(family, installed=False, sim_args=QUICK_BALANCE) as cluster:
        for pod in cluster.pods:
            cluster.wait_phase(f"preflight-{pod}", "DryRun")
        for pod in reversed(cluster.pods):
            uid = cluster.pod(pod)["metadata"]["uid"]
            cluster.apply(f"first-{pod}", podName=pod)
            cluster.wait_phase(f"first-{pod}", "Drained")
            cluster.delete_pod(pod)
            cluster.wait_replaced(pod, uid)
        wait_for("the last new pod has been looked at, too, and none was left with work",
                 lambda: {drain.get("status", {}).get("phase") for drain in cluster.kube("GET", DRAINS)["items"]} == {"Drained", "DryRun"})


def scenario_first_rollout_native():
    protected_first_rollout("N1")


def scenario_first_rollout_classic():
    protected_first_rollout("C")


def scenario_first_rollout_managed():
    protected_first_rollout("M")


def scenario_first_rollout_over_mutual_tls():
    with cluster_of("N1", installed=False, tls=True, **DRAINABLE_WITH_TLS) as cluster:
        cluster.apply("one", podName=followers(cluster)[0])
        cluster.wait_phase("one", "Drained")


def scenario_first_rollout_with_a_certificate_for_loopback():
    """As operators sign them: for the captures' names, and for 127.0.0.1. The preflight pod reaches them at neither."""
    with cluster_of("N1", installed=False, tls=True, names=True, loopback=True, **DRAINABLE_WITH_TLS) as cluster:
        cluster.apply("one", podName=followers(cluster)[0])
        cluster.wait_phase("one", "Drained")


def is_helped(status):
    return condition(status, "Helped")[0] == "True"


def scenario_sidecar_comes_back():
    """Its crash loop, in which it runs again and again for a moment, disturbs nobody. When it runs for good it drains its pod alone."""
    with cluster_of("M") as cluster:
        stop = Stop(cluster, followers(cluster)[-1])
        cluster.break_sidecar(stop.pod)
        with frozen_moves(cluster):
            cluster.apply("one", podName=stop.pod)
            assert is_helped(cluster.wait_phase("one", "Draining")), cluster.status("one")
            cluster.mend_sidecar(stop.pod)
            wait_for("its own sidecar has taken the request back", lambda: not is_helped(cluster.status("one")))
        logs = {pod: len(cluster.log_of(pod)) for pod in cluster.pods}
        cluster.wait_phase("one", "Drained")
        others = "".join(cluster.log_of(pod)[logs[pod]:] for pod in cluster.pods if pod != stop.pod)
        assert f'"event":"drain","pod":"{stop.pod}"' not in others, others


def scenario_sidecar_is_dead():
    """The hook finds nobody, and asks for a minute. Meanwhile the work leaves, with a report as ever."""
    with cluster_of("N1", changefeeds=6, tables=54) as cluster:  # so few balancers cost little of that minute
        stop = Stop(cluster, followers(cluster)[-1])
        cluster.break_sidecar(stop.pod)
        stop.delete()
        wait_for("it is drained", lambda: cluster.status(stop.report).get("phase") == "Drained")
        assert not holds(stop.truth()), stop.truth()
        wait_for("the judge has its stop", stop.stop, PATIENCE_S + HOOK_ASKS_S)
