"""What a rollout and a drain do when TiCDC changes its coordinator, or when its work stands still."""

import time

from harness import wait_for
from scenarios_controller import allow_evictions, begin_drain, finish_drain, forbid_evictions
from scenarios_rollout import rollout_of


def scenario_progress_new_coordinator_voids_the_proof():
    """A budget delays the eviction. The new coordinator must confirm the drain, although the pod is still empty."""
    with rollout_of("N1", pods=3) as cluster:
        stop, request = begin_drain(cluster)
        forbid_evictions(cluster)
        finish_drain(cluster)
        cluster.wait_phase(request, "Drained")
        former = wait_for("TiCDC has a coordinator", cluster.ticdc_owner_pod)
        cluster.fault("coordinator_failover")
        wait_for("another pod coordinates", lambda: cluster.ticdc_owner_pod() not in (None, former))
        time.sleep(7)  # an eviction may rest on a survey that took 4 s, and ended 2 s ago
        allow_evictions(cluster)
        cluster.wait_replaced(stop.pod, stop.uid)
        assert "drained_again" in cluster.log_of("preflight")
