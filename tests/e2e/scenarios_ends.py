"""TiCDC's process ends while its pod is drained. The pod goes, and its report says what became of its work."""

import contextlib
import threading
import time

import alarms
from claims import Stop, cluster_of, is_moving
from harness import DRAINS, wait_for


class Said:
    """All that the reports say, one after the other: (when, name, status)."""

    def __init__(self, cluster):
        self.cluster, self.all, self.ended = cluster, [], threading.Event()
        self.thread = threading.Thread(target=self._listen, daemon=True)

    def _listen(self):
        last = {}
        while not self.ended.wait(0.05):
            with contextlib.suppress(Exception):  # the API server may be what ends
                for drain in self.cluster.kube("GET", DRAINS)["items"]:
                    name, status = drain["metadata"]["name"], drain.get("status", {})
                    if status and last.get(name) != status:
                        last[name] = status
                        self.all.append((time.time(), name, status))

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.thread.join()

    def of(self, stop):
        return [status for _, name, status in self.all if name == stop.report]


@alarms.expect_risk()  # TiCDC dies amid moves. Timing decides whether the sidecar still sees the lag.
def scenario_process_dies_in_the_middle():
    """Nothing runs in the pod, so it does not wait for its grace period, which would outlast the scenario's patience."""
    with cluster_of("N1", early_allowed=True, grace=600) as cluster:
        cluster.fault("freeze")
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop))
        cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc/kill")
        wait_for("the pod is gone", lambda: stop.event("removed", ""))
        wait_for("its report is closed", lambda: stop.status().get("completionTime"))
        assert (stop.status()["phase"], stop.status()["reason"]) == ("Undrained", "CaptureGone"), stop.status()
        phases = [status["phase"] for status in cluster.statuses(stop.report)]
        assert "Drained" not in phases, phases
