"""TiCDC's process ends while its pod is drained. The pod goes, and its report says what became of its work."""

import alarms
from claims import Stop, cluster_of, is_moving
from harness import wait_for


@alarms.expect_risk()  # TiCDC dies amid moves. Timing decides whether the sidecar still sees the lag.
def scenario_process_dies_in_the_middle():
    """Nothing runs in the pod, so it does not wait for its grace period, which would outlast the scenario's patience."""
    with cluster_of("N1", early_allowed=True) as cluster:
        cluster.fault("freeze")
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop))
        cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc/kill")
        wait_for("the pod is gone", lambda: stop.event("removed", ""))
        wait_for("its report is closed", lambda: stop.status().get("completionTime"))
        assert (stop.status()["phase"], stop.status()["reason"]) == ("Undrained", "CaptureGone"), stop.status()
        phases = [status["phase"] for status in cluster.statuses(stop.report)]
        assert "Drained" not in phases, phases
