"""What an installation must leave as it was: restarts by probes, Jobs, and pods that opt out."""

import json
import signal

import node
from scenarios_plugin import plugin
from scenarios_rollout import Rollout, ticdc
from scenarios_stops import delete
from world import CONTAINER_SECURITY, POD_SECURITY, SIM_IMAGE, World, unix, wait_for, wait_for_value

FORMER_GRACE = {"terminationGracePeriodSeconds": 5}


def scenario_hung_ticdc_is_restarted(name):
    """A frozen process ignores SIGTERM, so the kubelet waits for the grace period: the former one, not the drain's."""
    probe = {"httpGet": {"path": "/status", "port": 8300}, "initialDelaySeconds": 20, "periodSeconds": 3,
             "timeoutSeconds": 3, "failureThreshold": 2}
    with World(name, pods=2, grace=600, ticdc={"livenessProbe": probe}, pod_spec=FORMER_GRACE) as world:
        world.early_allowed = True
        world.kill(world.pod("ticdc-1"), "ticdc_sim", signal.SIGSTOP)

        def restarts():
            statuses = world.pod("ticdc-1")["status"]["containerStatuses"]
            return next(status["restartCount"] for status in statuses if status["name"] == "ticdc")
        wait_for("the kubelet restarts TiCDC", restarts, 75)
        return world.finish()


def scenario_ticdc_ignores_sigterm(name):
    """It runs in a shell's background, and the exit timer finds no `cdc server`. The pod stays, and we say why."""
    with World(name, pods=2, grace=600, pod_spec=FORMER_GRACE, start=False) as world:
        script = (f"python3 -m ticdc_sim capture --control {world.control} --listen 0.0.0.0:8300 "
                  "--advertise $POD_IP:8300 &\nwait $!")
        world.ticdc = {"command": ["/bin/bash", "-c", script], "args": []}
        world.deploy()
        pod = world.pod("ticdc-1")
        delete(world, pod)
        wait_for("it is drained", lambda: world.report(pod).get("phase") == "Drained", 60)
        events = wait_for_value(lambda: world.items("events", fieldSelector="reason=TiCDCStillRunning"), 45)
        assert events and events[0]["involvedObject"]["name"] == "ticdc-1" and "SIGTERM" in events[0]["message"], events
        said = plugin(world, "explain", "ticdc-1")
        assert "SIGTERM" in said and "undrained" not in said, said
        return world.finish()


def scenario_job_ends_and_pod_opts_out(name):
    """Both have TiCDC's labels and container name. Neither gets a sidecar, and the rollout touches neither."""
    with Rollout(name, None, deploy=False, pods=2) as world:
        statefulset = world.bare_statefulset(world.count)
        statefulset["spec"]["template"]["metadata"]["annotations"] = {"drain.ticdc.dev/inject": "false"}
        world.set_values("AllPods")
        world.wait_injecting()
        world.apply(statefulset)
        world.wait_settled()
        before = ticdc(world.pods())

        container = {"name": "ticdc", "image": SIM_IMAGE, "imagePullPolicy": "Never", "command": ["true"],
                     "securityContext": CONTAINER_SECURITY}
        pod = {"restartPolicy": "OnFailure", "securityContext": POD_SECURITY, "containers": [container]}
        world.apply({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "create-changefeed"},
                     "spec": {"template": {"metadata": {"labels": world.labels}, "spec": pod}}})
        path = f"/apis/batch/v1/namespaces/{name}/jobs/create-changefeed"
        wait_for("the Job ends", lambda: node.read(path)["status"].get("succeeded"), 60)

        def says_so():
            status = world.status()
            return "drain.ticdc.dev/inject" in status.get("message", "") and status["pods"] == world.count
        assert wait_for_value(says_so, 60), json.dumps(world.status())
        world.wait_ready(60)
        assert before <= ticdc(world.pods()) and not world.sidecars()
        return world.finish()


def scenario_quick_start_raises_no_warning(name):
    """The kubelet records each failed probe. A sidecar fails none in its first 10 s."""
    with Rollout(name, "AllPods", deploy=False, pods=2) as world:
        world.wait_injecting()
        world.deploy_bare()
        pods = world.pods()
        world.wait_ready()  # the kubelet's events have arrived by then

        def start_seconds(pod):
            status = pod["status"]
            ready = next(condition for condition in status["conditions"] if condition["type"] == "Ready")
            sidecar = next(container for container in status["containerStatuses"] if container["name"] == "ticdc-drain")
            return unix(ready["lastTransitionTime"]) - unix(sidecar["state"]["running"]["startedAt"])
        quick = [pod["metadata"]["name"] for pod in pods if start_seconds(pod) < 10]
        assert quick, "no pod has started within 10 s"
        for pod_name in quick:
            events = world.items("events", fieldSelector=f"reason=Unhealthy,involvedObject.name={pod_name}")
            assert not [event for event in events if "503" in event["message"]], events
        return world.finish()
