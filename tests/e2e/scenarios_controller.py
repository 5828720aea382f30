"""The controller when something else happens during a rollout, and when new pods would get no sidecar.

The controller's simulation covers the breadth. These scenarios show that its rules also hold between real processes.
"""

import alarms
from claims import Stop
from harness import PODS, wait_for
from rollout import PINGCAP, TEMPLATES, condition
from scenarios_rollout import own_drains, rollout_of


def begin_drain(cluster):
    """Starts a rollout, and returns its first pod and DrainRequest. The drain stands still until finish_drain()."""
    stop = Stop(cluster, cluster.pods[-1])
    cluster.fault("freeze", work="dispatchers")
    cluster.release(rollout="AllPods")
    request = wait_for("the rollout requests a drain", lambda: own_drains(cluster))[0]["metadata"]["name"]
    wait_for("TiCDC drains the capture", lambda: cluster.capture_of(stop.pod)["liveness"])
    return stop, request


def finish_drain(cluster):
    cluster.fault("freeze", enabled=False)


def status_of(cluster):
    return cluster.template().get("status", {})


def warnings(cluster, reason):
    """The kinds of the objects that have a Warning Event with this reason."""
    return {event["involvedObject"]["kind"] for event in cluster.events()
            if (event["type"], event["reason"]) == ("Warning", reason)}


@alarms.expect("ProtectionLost")
def scenario_controller_reports_lost_protection():
    """The pods have sidecars. First the release gets the mode Look, and later a user deletes the SidecarTemplate."""
    with rollout_of(first={"rollout": "AllPods"}) as cluster:
        def wait_gauge(value):
            line = f"\nticdc_drain_protection_lost {value}\n"
            wait_for(f"the gauge is {value}", lambda: line in cluster.ask_sidecar("preflight", "/metrics"))

        cluster.release(rollout="Look")
        wait_for("there is an Event", lambda: "SidecarTemplate" in warnings(cluster, "ProtectionLost"))
        wait_for("the condition is False", lambda: condition(status_of(cluster), "NewPodsProtected")[0] == "False")
        wait_gauge(1)
        cluster.release(rollout="AllPods")
        wait_gauge(0)
        cluster.kube("DELETE", f"{TEMPLATES}/ticdc-drain")
        wait_gauge(1)
        wait_for("there is an Event", lambda: "Pod" in warnings(cluster, "ProtectionLost"))
        assert any("apply the release again" in event["message"] for event in cluster.events()), cluster.events()


@alarms.expect("ProtectionLost")
def scenario_controller_reports_sidecars_outside_its_selector():
    """A pod has the release's sidecar, and no longer its labels."""
    with rollout_of(pods=3, first={"rollout": "AllPods"}) as cluster:
        cluster.release(rollout="AllPods")
        cluster.wait_reason("Complete")
        cluster.kube("PATCH", f"{PODS}/ticdc-2", {"metadata": {"labels": {"app": "other"}}})
        wait_for("there is an Event", lambda: "SidecarTemplate" in warnings(cluster, "ProtectionLost"))
        wait_for("the condition names the cure", lambda: "podSelector" in (
            condition(status_of(cluster), "NewPodsProtected")[1] or ""))


def scenario_controller_sees_a_pod_orphaned_and_adopted():
    """As by kubectl delete --cascade=orphan, and a new StatefulSet. The pods themselves stay."""
    with rollout_of(first={"rollout": "AllPods"}) as cluster:
        cluster.wait_reason("Complete")
        owners = cluster.pod(cluster.pods[0])["metadata"]["ownerReferences"]
        for references, expected in (None, "False"), (owners, "True"):
            for pod in cluster.pods:
                cluster.kube("PATCH", f"{PODS}/{pod}", {"metadata": {"ownerReferences": references}})
            wait_for(f"PodRecreated is {expected}",
                     lambda wanted=expected: condition(cluster.template()["status"], "PodRecreated")[0] == wanted)


@alarms.expect("NoPods", "Undrained")
def scenario_controller_beside_a_suspended_cluster():
    """TiDB Operator v2 keeps the TiCDCGroup and its replicas, and runs no pod."""
    with rollout_of(first={"rollout": "AllPods"}, group=True, changefeeds=0, tables=0) as cluster:
        cluster.wait_reason("Complete")
        cluster.kube("PATCH", f"{PINGCAP}/clusters/basic", {"spec": {"suspendAction": {"suspendCompute": True}}})
        for pod in cluster.pods:
            cluster.delete_pod(pod, grace=5)
        status = cluster.wait_reason("NoPods")
        failed = [item["type"] for item in status["conditions"] if item["status"] == "False"]
        assert (failed, condition(status, "Ready")[0]) == (["Stalled"], "True"), status
        cluster.kube("PATCH", f"{PINGCAP}/clusters/basic", {"spec": {"suspendAction": None}})
        cluster.wait_reason("Complete")
