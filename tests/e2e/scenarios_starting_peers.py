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
        wait_for("its drain is on", first.moved)  # of two pods that are deleted at once, the lower ordinal goes first
        last.delete()
        first.drained()

        def keep_successor_unready():
            """In each status that it writes, kube-sim calls a running pod Ready. A kubelet asks the sidecar, which
            waits for TiCDC's first response."""
            pod = cluster.pod(first.pod)
            if pod and pod["metadata"]["uid"] != first.uid:
                not_ready = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
                cluster.kube("PATCH", f"{PODS}/{first.pod}/status", not_ready)

        def has_ended():
            keep_successor_unready()
            return last.event("prestop-end")
        wait_for("the last pod may stop", has_ended, 120, 0.5)
        last.drained()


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
