"""Something ends while a pod is drained: TiCDC's process, its coordinator, the sidecar of the pod, or several of them. The pod goes as soon as nothing runs
in it any more, and each report says what became of its work."""

import contextlib
import os
import signal
import threading
import time
import urllib.request

import alarms
from claims import ALL_AT_ONCE, Stop, cluster_of, crash_until_backoff, daemon_of, followers, is_moving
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


@alarms.expect_risk()  # The checkpoints stand still from its death on. Timing decides whether they lag by the end.
def scenario_process_dies_at_once():
    """Before its sidecar has asked it anything for this drain."""
    with cluster_of("N1", early_allowed=True, grace=200, sim_args=SLOW) as cluster, Said(cluster) as said:
        stop = Stop(cluster).delete()
        kill(cluster, stop.pod)
        assert gone(stop, 190) < 20
        assert stop.status()["phase"] == "Undrained" and "Drained" not in said.phases(stop), said.of(stop)


@alarms.expect_risk()  # TiCDC dies amid moves. Timing decides whether the sidecar still sees the lag.
def scenario_process_dies_and_the_sidecar_restarts():
    """The new one has never heard that process."""
    with cluster_of("N1", early_allowed=True, grace=200, sim_args=SLOW) as cluster, Said(cluster) as said:
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop), 60)
        kill(cluster, stop.pod)
        os.kill(daemon_of(cluster, stop.pod), signal.SIGKILL)
        assert gone(stop, 190) < 25
        assert stop.status()["phase"] == "Undrained" and "Drained" not in said.phases(stop), said.of(stop)


def scenario_hook_of_a_restarted_container_comes_late():
    """The kubelet has said that TiCDC's container has ended, and restarts it all the same. That container's hook must still find the sidecar."""
    with cluster_of("N1", early_allowed=True, grace=200) as cluster:
        stop = Stop(cluster)
        gate = next(word for word in cluster.pod(stop.pod)["spec"]["containers"][0]["lifecycle"]["preStop"]["exec"]["command"] if word.startswith("http://"))
        crash_until_backoff(cluster, stop.pod)
        stop.delete()
        wait_for("its report is closed", lambda: stop.status().get("completionTime"), 30, 0.05)
        time.sleep(1)  # the lateness is the subject: the sidecar must stay although nothing happens
        assert not stop.event("sigterm", "ticdc-drain")
        with urllib.request.urlopen(gate, timeout=60) as answer:
            assert answer.read()
        gone(stop, 30)


@alarms.expect_risk()  # TiCDC dies amid moves. Timing decides whether the sidecar still sees the lag.
def scenario_process_dies_when_ticdc_has_no_coordinator():
    """Other pods' sidecars can do nothing about that, and say nothing that is not so."""
    with cluster_of("N1", early_allowed=True, grace=200, sim_args=SLOW) as cluster, Said(cluster) as said:
        owner, stop = cluster.ticdc_owner_pod(), Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop), 60)
        kill(cluster, owner)
        time.sleep(6)  # the span is the subject: over the 5 s for which a sidecar tolerates errors, and under an election
        kill(cluster, stop.pod)
        assert gone(stop, 190) < 20
        assert set(said.phases(stop)) <= {"Pending", "Draining", "Undrained"}, said.of(stop)


def scenario_coordinator_dies_in_the_middle():
    """TiCDC needs 10 to 15 s for another one. Meanwhile the report stays what it is: no total shrinks, and no other sidecar writes there."""
    with cluster_of("N1", grace=200, sim_args=SLOW, early_allowed=True) as cluster, Said(cluster) as said:
        owner, stop = cluster.ticdc_owner_pod(), Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop), 60)
        kill(cluster, owner)
        stop.drained(120)
        totals = [int(status["tables"].partition("/")[2]) for status in said.of(stop) if status.get("tables")]
        assert totals == sorted(totals) and totals[0] == 200, totals
        begun = said.phases(stop)[said.phases(stop).index("Draining"):]
        assert "Undrained" not in begun and not any("Helped" in (c["type"] for c in status["conditions"]) for status in said.of(stop)), said.of(stop)


def scenario_undrainable_and_its_first_word():
    """Tables move when the hook waits. Until then nothing is over: `kubectl wait --for=condition=Progressing=False` goes by that."""
    with cluster_of("N0", early_allowed=True, sidecar_args=ALL_AT_ONCE) as cluster, Said(cluster) as said:
        stop = Stop(cluster)
        stop.delete().undrained("Undrainable", "were not moved")
        wait_for("its report is closed", lambda: said.of(stop) and said.of(stop)[-1].get("completionTime"), 20)
        assert said.phases(stop).index("Undrained") == len([p for p in said.phases(stop) if p != "Undrained"]), said.of(stop)


def scenario_who_is_waited_for_is_there():
    """Three leave at once, and TiCDC drains one after the other. No report names a pod that has gone."""
    with cluster_of("N1", pods=5, grace=180, sim_args=("--move-ms", "2000")) as cluster, Said(cluster) as said:
        stops = [Stop(cluster, pod).delete() for pod in followers(cluster)[:3]]
        for stop in stops:
            stop.drained(100)
        removed = {e["pod"]: e["t"] / 1000 for e in cluster.timeline() if e["event"] == "removed"}
        named = [(when, word) for when, _, status in said.all for word in removed if f"waits for {word} to finish" in status["message"]]
        assert named and not [word for when, word in named if when > removed[word] + 2], (named, removed)


@alarms.expect_risk()  # TiCDC ends amid moves that have held the checkpoints back.
def scenario_all_processes_end_in_the_middle():
    """Etcd stands still for longer than TiCDC's leases last, so every process ends by itself, also those of the pods that could help."""
    with cluster_of("N1", early_allowed=True, grace=200, changefeeds=6, tables=54) as cluster, Said(cluster) as said:
        cluster.fault("freeze")
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop), 60)
        cluster.fault("etcd_pause", ms=20000)
        assert gone(stop, 190) < 60
        assert stop.status()["phase"] == "Undrained" and "Drained" not in said.phases(stop), said.of(stop)
