"""A DrainRequest with restartAfterSeconds: the controller restarts the pod, and its user does nothing more."""

import time

import guide
from scenarios_requests import apply, status, wait_phase
from scenarios_rollout import Readiness, Rollout, budget
from schedule import runs
from world import unix, wait_for


class Installed(Rollout):
    """Pods with sidecars, and a release that replaces no pod by itself."""

    def __init__(self, name, **options):
        super().__init__(name, rollout="NewPods", deploy=False, **options)
        self.wait_injecting()
        self.apply(self.bare_statefulset(self.count))
        self.wait_settled()
        self.wait_reason("Complete")

    def uids(self):
        return {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in self.pods()}

    def wait_restarted(self, pod, before):
        """Until this pod, and no other, has a successor that is Ready."""
        self.wait_stopped(pod, 120)
        self.wait_settled()
        self.wait_reason("Complete")
        assert [name for name, uid in self.uids().items() if uid != before[name]] == [pod["metadata"]["name"]]

    def wait_pod_gone(self, request):
        wait_for(f"{request} says that its pod is gone", lambda: status(self, request)["reason"] == "PodGone")
        assert status(self, request)["phase"] == "Drained"


@runs(seconds=200)
def scenario_restart_as_in_the_manual(name):
    """The pod is kept as long as asked, and its successor takes work."""
    with Installed(name) as world:
        before, pod = world.uids(), world.pod("ticdc-1")
        created = guide.run(guide.blocks("tasks.md")["Drain by hand"][0], name, POD="ticdc-1")
        request = created.split()[0].partition("/")[2]
        world.kubectl("wait", f"drain/{request}", "--for=condition=Drained", "--timeout=60s")
        kept = status(world, request)
        due = unix(kept["keptSince"]) + world.get("drainrequests", request)["spec"]["restartAfterSeconds"]
        assert time.strftime("kept until %Y-%m-%dT%H:%M:%SZ", time.gmtime(due)) in kept["message"], kept
        assert (kept["changefeedsLeft"], kept["tablesLeft"]) == (0, 0), kept
        assert world.status()["reason"] == "Complete"
        world.wait_restarted(pod, before)
        assert world.stop_of(pod)["t"] / 1000 >= due
        world.wait_pod_gone(request)
        assert not world.items("events", fieldSelector="reason=DrainedPodStillRuns")

        apply(world, "next", podName="ticdc-0")
        wait_phase(world, "next", "Drained")
        assert world.capture(world.pod("ticdc-1"))["truth"]["dispatchers"] > 0
        return world.finish()


@runs(seconds=90)
def scenario_restart_when_the_request_is_deleted(name):
    """Also: the CRD refuses a request that could restart its pod in a loop."""
    with Installed(name) as world:
        try:
            apply(world, "loop", podName="ticdc-1", restartAfterSeconds=0, ttlSecondsAfterFinished=60)
            raise AssertionError("a request with both fields was accepted")
        except RuntimeError as error:
            assert "restartAfterSeconds" in str(error) and "ttlSecondsAfterFinished" in str(error), error
        before, pod = world.uids(), world.pod("ticdc-1")
        apply(world, "long", podName="ticdc-1", restartAfterSeconds=3600)
        wait_phase(world, "long", "Drained")
        world.kubectl("delete", "drain", "long")
        world.wait_restarted(pod, before)
        return world.finish()


@runs(seconds=120)
def scenario_restart_waits_for_a_budget(name):
    with Installed(name) as world:
        before, pod = world.uids(), world.pod("ticdc-1")
        budget(world, 0)
        apply(world, "held", podName="ticdc-1", restartAfterSeconds=0)
        wait_phase(world, "held", "Drained")
        assert f"kubectl -n {name} get sidecartemplates" in status(world, "held")["message"]
        world.wait_reason("Refused", "ticdc-1", "disruption budget")
        assert world.uids() == before and world.ready()
        budget(world, 1)
        world.wait_restarted(pod, before)
        world.wait_pod_gone("held")
        return world.finish()


@runs(seconds=180)
def scenario_restart_of_all_pods(name):
    """Three requests at once are a rolling restart."""
    with Installed(name) as world:
        pods, readiness = world.pods(), Readiness(world)
        names = [pod["metadata"]["name"] for pod in pods]
        for pod_name in names:
            apply(world, pod_name, podName=pod_name, restartAfterSeconds=0)
        for pod in pods:
            world.wait_stopped(pod, 300)
        world.wait_settled()
        world.wait_reason("Complete")
        assert readiness.end() == 2
        for pod_name in names:
            world.wait_pod_gone(pod_name)
        assert len(world.sim("GET", "/sim/judge")["stops"]) == 3
        return world.finish()
