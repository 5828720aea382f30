"""TiCDC's process ends while its pod is drained. The pod goes, and its report says what became of its work."""

import contextlib
import threading
import time

import alarms
from claims import Stop, cluster_of, is_moving
from harness import DRAINS, wait_for

SLOW = ("--move-ms", "1500")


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

    def phases(self, stop):
        return [status["phase"] for status in self.of(stop)]


def kill(cluster, pod, container="ticdc"):
    cluster.kube_sim("POST", f"/sim/pods/tidb/{pod}/{container}/kill")


def gone(stop, timeout):
    """Waits until the pod has gone, and then for its report; how long that took."""
    began = time.monotonic()
    wait_for(f"{stop.pod} is gone", lambda: any(e["uid"] == stop.uid and e["event"] == "removed" for e in stop.cluster.timeline()), timeout)
    took = time.monotonic() - began
    wait_for("its report is closed", lambda: stop.status().get("completionTime"), 20)
    return took


@alarms.expect_risk()  # TiCDC dies amid moves. Timing decides whether the sidecar still sees the lag.
def scenario_process_dies_in_the_middle():
    """Nothing runs in the pod, and nobody waits for it. The report says what was left, as far as that is known."""
    with cluster_of("N1", early_allowed=True, grace=200, sim_args=SLOW) as cluster, Said(cluster) as said:
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop), 60)
        kill(cluster, stop.pod)
        assert gone(stop, 190) < 20
        assert (stop.status()["phase"], stop.status()["reason"]) == ("Undrained", "CaptureGone"), stop.status()
        assert "Drained" not in said.phases(stop), said.of(stop)
