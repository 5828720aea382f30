"""The only other TiCDC does not respond: it is in its start, or it is frozen."""

from claims import Stop, cluster_of, followers
from harness import PODS, wait_for

SMALL = {"pods": 2, "changefeeds": 4, "tables": 40, "grace": 600}
SILENCE_MS = 25000  # longer than a pod waits for a peer that is lost


def scenario_successor_is_silent_in_its_start():
    with cluster_of("N1", **SMALL) as cluster:
        first, last = Stop(cluster), Stop(cluster, cluster.ticdc_owner_pod())
        cluster.fault("slow_start", ms=SILENCE_MS, count=1)
        first.delete()
        last.delete()
        first.drained()

        def successor_runs():
            pod = cluster.pod(first.pod)
            is_new = pod and pod["metadata"]["uid"] != first.uid
            return is_new and any(c["type"] == "Ready" and c["status"] == "True"
                                  for c in pod.get("status", {}).get("conditions", []))
        wait_for("the successor runs", successor_runs)
        # kube-sim calls each running pod Ready. A kubelet asks the sidecar, which waits for TiCDC's first response.
        not_ready = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
        cluster.kube("PATCH", f"{PODS}/{first.pod}/status", not_ready)
        last.drained(90)


def scenario_coordinator_stays_beside_a_frozen_peer():
    with cluster_of("N1", early_allowed=True, **SMALL) as cluster:
        stop = Stop(cluster, cluster.ticdc_owner_pod())
        cluster.fault("lose", capture=cluster.capture_of(followers(cluster)[0])["address"], how="freeze")
        stop.delete()

        def has_ended():
            assert is_coordinator() or stop.event("prestop-end"), "it has resigned"
            return stop.event("prestop-end")

        def is_coordinator():
            return (cluster.sim("GET", "/sim/state")["coordinator"] or {}).get("id") == stop.id
        wait_for("the pod may stop", has_ended, 30, 0.2)
        stop.undrained("NoOtherCapture", "do not respond")
