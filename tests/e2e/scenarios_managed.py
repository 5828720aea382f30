"""The managed family: our own schedulers move the work, one sidecar at a time under the Lease."""

import json

from claims import Stop, cluster_of, followers
from harness import DRAINS, PATIENCE_S, call, wait_for
from steps import frozen_moves

LATE_METRIC = "ticdc_event_service_dispatcher_status_count"  # a TiCDC that has just begun lacks it until its first refresh
LEASES = "/apis/coordination.k8s.io/v1/namespaces/tidb/leases"
QUIET_S = 30  # the sidecars balance the load so long after the last stop


def managed(**options):
    return cluster_of("M", **options)


def settled(cluster):
    for capture in cluster.captures():
        wait_for("its metrics are complete", lambda url="http://" + capture["address"]: LATE_METRIC in call(url, "GET", "/metrics"),
                 interval=0.2)
    return cluster


def moves(cluster, kind="move", work=None):
    """Every operator that began in TiCDC: kind is move or add."""
    return [e for e in cluster.judge()["timeline"] if e["event"] == f"{kind}_start" and work in (None, e["work"])]


def nothing_was_lost(cluster):
    judge = cluster.judge()
    assert not judge["lost"] and not judge["doubled"], (judge["lost"], judge["doubled"])


def scenario_managed_deleted():
    with managed() as cluster:
        stop = Stop(settled(cluster)).delete()
        stop.drained()
        nothing_was_lost(cluster)
        assert not cluster.judge()["resigns"], "ownership has moved although somebody else's pod left"


def scenario_managed_coordinator_deleted():
    """It is drained as it is, and resigns when it is empty."""
    with managed() as cluster:
        stop = Stop(settled(cluster), cluster.ticdc_owner_pod()).delete()
        stop.drained()
        assert cluster.judge()["resigns"] == 1, cluster.judge()["resigns"]
        nothing_was_lost(cluster)


def scenario_managed_two_of_three_deleted():
    """One after the other; the second one gets nothing of the first one's work but what was on its way."""
    with managed() as cluster:
        stops = [Stop(settled(cluster), pod) for pod in followers(cluster)]
        with frozen_moves(cluster):  # until it has seen the second deletion, the first sidecar may rightly send work there
            for stop in stops:
                stop.delete()
            wait_for("both deletions are reported", lambda: all(stop.status() for stop in stops))
            earlier_moves = len(moves(cluster))
        for stop in stops:
            stop.drained()
        leaving = {stop.id for stop in stops}
        wrong = [m for m in moves(cluster)[earlier_moves:] if m["destination"] in leaving]
        assert len(wrong) <= 20, f"{len(wrong)} moves went to captures that leave"
        nothing_was_lost(cluster)


def drains_despite_the_api_server(cluster):
    """The log tells this from a drain that begins only because it has waited a minute for its turn."""
    stop = Stop(settled(cluster)).delete()
    stop.drained()
    assert "without waiting for its turn, because the Kubernetes API fails" in cluster.log_of(stop.pod)
    nothing_was_lost(cluster)


def scenario_managed_lease_cannot_be_written():
    """Only read. After 10 s it goes without."""
    with managed() as cluster:
        for verb in ("create", "patch"):
            cluster.kube_sim("POST", "/sim/fault", {"verb": verb, "resource": "leases", "action": "status", "status": 403})
        drains_despite_the_api_server(cluster)


def scenario_managed_lease_cannot_be_read():
    """Nobody answers questions about it: the same."""
    with managed() as cluster:
        cluster.kube_sim("POST", "/sim/fault", {"resource": "leases", "action": "drop"})
        drains_despite_the_api_server(cluster)


def scenario_managed_others_were_drained_and_stay():
    """Somebody drains one by one, and deletes none: the last one has nobody, and it is said who must restart."""
    with managed(pods=2) as cluster:
        first, second = settled(cluster).pods
        cluster.apply("one", podName=first)
        cluster.wait_phase("one", "Drained")
        cluster.apply("two", podName=second)
        wait_for("it says what to do", lambda: f"kubectl -n tidb delete pod {first}" in cluster.status("two").get("message", ""))


def scenario_managed_request_is_deleted_while_another_sidecar_serves_it():
    """That one gives back the Lease, and the next pod's turn comes."""
    with managed() as cluster:
        first, second = followers(settled(cluster))
        cluster.break_sidecar(second)
        with frozen_moves(cluster):
            cluster.apply("one", podName=second)
            cluster.wait_phase("one", "Draining")
            cluster.kube("DELETE", f"{DRAINS}/one")
        cluster.apply("two", podName=first)
        cluster.wait_phase("two", "Draining", "Drained")


def scenario_managed_target_is_killed():
    """In the middle of its drain, by kubectl delete --force. TiCDC places no maintainers here: we do, when nobody leaves any more. There are
    more of them than one batch: TiCDC ends what it was told before."""
    with managed(early_allowed=True, changefeeds=60) as cluster:
        stop = Stop(settled(cluster))
        cluster.fault("basic_placement", enabled=False, work="maintainers")
        with frozen_moves(cluster, work="maintainers"):
            stop.delete()
            wait_for("its drain is on", lambda: moves(cluster, work="maintainers"))
            stop.delete(grace=0)
            wait_for("it is dead", stop.stop)
        wait_for("an absent maintainer is added", lambda: moves(cluster, "add", "maintainers"))
        wait_for("all are placed", lambda: not cluster.sim("GET", "/sim/state")["absent"]["maintainers"])
        assert not [m for m in moves(cluster, "add") if m["destination"] == stop.id]


def scenario_managed_new_process_gets_its_share():
    with managed() as cluster:
        stop = Stop(settled(cluster)).delete()
        stop.drained()
        cluster.wait_replaced(stop.pod, stop.uid)

        def is_even():
            truths = [cluster.truth_of(pod) or {"maintainers": 0, "dispatchers": 0} for pod in cluster.pods]
            loads = [sorted(truth[kind] for truth in truths) for kind in ("maintainers", "dispatchers")]
            return all(load[-1] - load[0] <= max(1, load[-1] // 10) for load in loads)
        wait_for("the load is even", is_even, PATIENCE_S + QUIET_S, interval=0.5)
        nothing_was_lost(cluster)


def goes_on_without_the_lease(**record):
    """Its holder lives. The drain waits neither until the Lease expires, nor for the minute after which any drain begins."""
    with managed() as cluster:
        stop, other = (Stop(cluster, pod) for pod in followers(cluster))
        if record:
            record["draining"]["capture"] = cluster.capture_of(other.pod)["id"]
        lease = {"metadata": {"name": "ticdc-drain-ticdc", "annotations": {"drain.ticdc.dev/state": json.dumps(record)}},
                 "spec": {"holderIdentity": f"{other.pod}_{other.uid}"}}
        cluster.kube("POST", LEASES, lease)
        stop.delete()
        wait_for("its work moves", stop.moved)
        lease = cluster.kube("GET", f"{LEASES}/ticdc-drain-ticdc")
        assert stop.id not in json.dumps(lease), f"it has waited until it could take the Lease: {lease}"
        stop.drained()
        assert "has waited a minute" not in cluster.log_of(stop.pod)


def scenario_managed_lease_is_held_by_somebody_who_moves_nothing():
    goes_on_without_the_lease()


def scenario_managed_lease_names_a_drain_that_stands_still():
    goes_on_without_the_lease(draining={"since": "2026-01-01T00:00:00Z"})
