"""The controller when something else happens during a rollout, and when new pods would get no sidecar.

The controller's simulation covers the breadth. These scenarios show that its rules also hold between real processes.
"""

import time

from claims import Stop, holds
from harness import NAMESPACE, PODS, wait_for
from rollout import BUDGETS, PINGCAP, QUOTAS, RELEASE, TEMPLATES, condition
from scenarios_rollout import own_drains, rollout_of

# A hook that drains its own capture, as that of TiDB Operator v2 does.
DRAINING_HOOK = ["/usr/bin/python3", "-c", """
import json, os, time, urllib.request as http
def call(path, **options):
    return json.load(http.urlopen(http.Request("http://" + os.environ["POD_IP"] + ":8300" + path, **options)))
body = json.dumps({"capture_id": call("/status")["id"]}).encode()
headers = {"Content-Type": "application/json"}
while call("/api/v1/captures/drain", method="PUT", data=body, headers=headers)["current_table_count"]:
    time.sleep(1)
"""]


def begin_drain(cluster):
    """Starts a rollout, and returns its first pod and DrainRequest. The drain stands still until finish_drain()."""
    stop = Stop(cluster, cluster.pods[-1])
    cluster.fault("freeze", work="dispatchers")
    cluster.release(rollout="AllPods")
    request = wait_for("the rollout requests a drain", lambda: own_drains(cluster), 60)[0]["metadata"]["name"]
    wait_for("TiCDC drains the capture", lambda: cluster.capture_of(stop.pod)["liveness"], 30)
    return stop, request


def finish_drain(cluster):
    cluster.fault("freeze", enabled=False)


def forbid_evictions(cluster):
    spec = {"minAvailable": cluster.count, "selector": {"matchLabels": {"app": "ticdc"}}}
    cluster.kube("POST", BUDGETS, {"metadata": {"name": "all"}, "spec": spec})


def allow_evictions(cluster):
    cluster.kube("DELETE", f"{BUDGETS}/all")


def lose_node(cluster, pod):
    cluster.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{pod}/node-lost")


def status_of(cluster):
    return cluster.template().get("status", {})


def warnings(cluster, reason):
    """The kinds of the objects that have a Warning Event with this reason."""
    return {event["involvedObject"]["kind"] for event in cluster.events()
            if (event["type"], event["reason"]) == ("Warning", reason)}


def scenario_controller_drains_again_after_ticdc_has_restarted():
    """A budget delays the eviction. Meanwhile the drained TiCDC restarts and gets work, so its proof is void."""
    with rollout_of("C") as cluster:
        stop, request = begin_drain(cluster)
        forbid_evictions(cluster)
        finish_drain(cluster)
        cluster.wait_phase(request, "Drained")
        cluster.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{stop.pod}/ticdc/kill")
        wait_for("another process runs", lambda: (cluster.capture_of(stop.pod) or {"id": stop.id})["id"] != stop.id)
        cluster.sim("POST", "/sim/changefeed", {"name": "later", "tables": 60})
        wait_for("it has work", lambda: holds(cluster.truth_of(stop.pod)))
        allow_evictions(cluster)
        cluster.wait_replaced(stop.pod, stop.uid)


def scenario_controller_rests_beside_a_broken_pod():
    """An upgrade from 0.2.0, in which the first sidecar with the new image does not stay up."""
    with rollout_of(first={"made_with": "ticdc-drain/1a2b3c4d"}) as cluster:
        cluster.release(made_with="ticdc-drain/00000001.00000002", image="ticdc-drain:2")
        wait_for("a sidecar has the new image",
                 lambda: cluster.pod("ticdc-1")["spec"]["containers"][1]["image"] == "ticdc-drain:2", 60)
        cluster.break_sidecar("ticdc-1")
        wait_for("the rollout is stalled", lambda: "does not become Ready" in cluster.log_of("preflight"), 120, 1)
        counter = {"token": RELEASE, "action": "delay", "delayMs": 0}
        cluster.kube_sim("POST", "/sim/fault", counter)
        time.sleep(5)  # a rate is measured over this span
        requests = cluster.kube_sim("GET", "/sim/fault")[0]["hits"]
        assert requests < 40, f"{requests} requests in 5 s"


def scenario_controller_evicts_a_drained_pod_while_the_other_pod_is_away():
    """A drained capture takes no work, so only its replacement can take over from the lost pod."""
    with rollout_of(early_allowed=True) as cluster:
        stop, request = begin_drain(cluster)
        forbid_evictions(cluster)
        finish_drain(cluster)
        cluster.wait_phase(request, "Drained")
        lose_node(cluster, "ticdc-0")
        allow_evictions(cluster)
        cluster.wait_replaced(stop.pod, stop.uid, 45)
        assert not stop.stop()["early"], stop.stop()


def scenario_controller_evicts_a_half_drained_pod_if_ticdc_has_no_coordinator():
    """The other pod's node dies during the drain, and a draining capture does not become coordinator."""
    with rollout_of(early_allowed=True, grace=600) as cluster:
        stop, _ = begin_drain(cluster)
        wait_for("the other pod coordinates", lambda: cluster.ticdc_owner_pod() == "ticdc-0")
        lose_node(cluster, "ticdc-0")
        cluster.wait_replaced(stop.pod, stop.uid, 75)
        wait_for("the new pod coordinates", lambda: cluster.ticdc_owner_pod() == stop.pod)


def scenario_controller_frees_the_drain_slot_for_a_terminating_pod():
    """That pod's own hook needs TiCDC's only drain slot, and has 30 s. No pod may stop with work."""
    slow_moves = ("--move-ms", "3000")
    with rollout_of(pods=3, changefeeds=12, tables=120, own_hook=DRAINING_HOOK, sim_args=slow_moves) as cluster:
        begin_drain(cluster)
        coordinator = wait_for("another pod coordinates", lambda: {cluster.ticdc_owner_pod()} - {None, "ticdc-2"})
        other = Stop(cluster, min({"ticdc-0", "ticdc-1"} - coordinator)).delete()
        finish_drain(cluster)
        wait_for("the terminating pod has stopped", other.stop, 45)


def scenario_controller_replaces_a_single_pod_whose_peers_are_elsewhere():
    """One TiCDC cluster with a pod in each of several namespaces: TiCDC says that the work has somewhere to go."""
    with rollout_of(pods=1, tables=150) as cluster:
        cluster.start_capture_elsewhere("east-ticdc-0")
        stop = Stop(cluster, "ticdc-0")
        cluster.release(rollout="AllPods")
        cluster.wait_replaced(stop.pod, stop.uid, 45)


def scenario_controller_stalls_while_changefeeds_make_no_progress():
    """They replicated before the first replacement, and stand still after it. It goes on when they move."""
    with rollout_of(tables=150, sidecar_args=("--replication-wait-seconds", "5")) as cluster:
        changefeed = cluster.sim("GET", "/sim/state")["changefeeds"][0]
        stop, _ = begin_drain(cluster)
        finish_drain(cluster)
        wait_for("the first pod has stopped", stop.stop, 45)
        cluster.fault("sink_hangs", changefeeds=[changefeed])
        status = cluster.wait_reason("NoProgress", 60)
        assert condition(status, "Stalled")[0] == "True" and changefeed in status["message"], status
        assert len(own_drains(cluster)) == 1
        cluster.fault("sink_hangs", enabled=False)
        wait_for("the next pod is drained", lambda: len(own_drains(cluster)) == 2, 45)


def scenario_controller_lets_pods_start_without_a_refused_sidecar():
    """A quota has no room for the sidecar. The mark lasts as long as the refusal."""
    with rollout_of(early_allowed=True) as cluster:
        cluster.kube("POST", QUOTAS, {"metadata": {"name": "small"}, "spec": {"hard": {"limits.cpu": "500m"}}})
        cluster.release(rollout="NewPods", sidecar={"resources": {"limits": {"cpu": "700m"}}})
        stop = Stop(cluster).delete()
        cluster.wait_replaced(stop.pod, stop.uid, 45)
        assert "drain.ticdc.dev/left-out" in cluster.pod(stop.pod)["metadata"]["annotations"]
        protected, why = condition(status_of(cluster), "NewPodsProtected")
        assert protected == "False" and "exceeded quota: small" in why, status_of(cluster)
        cluster.kube("DELETE", f"{QUOTAS}/small")
        wait_for("the mark is cleared", lambda: "sidecarRefusedGeneration" not in status_of(cluster), 45)


def scenario_controller_does_not_count_a_pod_that_was_replaced_while_it_was_off():
    """The SidecarTemplate is deleted during a drain, and a user deletes the pod. Its successor gets no sidecar."""
    with rollout_of() as cluster:
        stop, request = begin_drain(cluster)
        cluster.kube("DELETE", f"{TEMPLATES}/ticdc-drain")
        wait_for("the controller has given the drain up", lambda: warnings(cluster, "RolloutNotPossible"), 30)
        finish_drain(cluster)
        cluster.wait_phase(request, "Drained")
        cluster.delete_pod(stop.pod)
        cluster.wait_replaced(stop.pod, stop.uid, 45)
        cluster.release(rollout="AllPods")
        status = wait_for("the new SidecarTemplate has a status", lambda: status_of(cluster), 30)
        assert condition(status, "ReplacementMatches")[0] is None, status


def scenario_controller_leaves_a_pod_alone_that_opts_out():
    with rollout_of(tables=150) as cluster:
        opt_out = {"metadata": {"annotations": {"drain.ticdc.dev/inject": "false"}}}
        uid = cluster.kube("PATCH", f"{PODS}/ticdc-1", opt_out)["metadata"]["uid"]
        cluster.release(rollout="AllPods")
        status = cluster.wait_reason("Complete")
        assert cluster.uids()["ticdc-1"] == uid and cluster.with_sidecar() == ["ticdc-0"], status
        assert "opt" in status["message"] and not warnings(cluster, "ProtectionLost"), status


def scenario_controller_reports_lost_protection():
    """The pods have sidecars. First the release falls back to Look, later an upgrade deletes the SidecarTemplate."""
    with rollout_of(first={"rollout": "AllPods"}) as cluster:
        def wait_gauge(value):
            line = f"\nticdc_drain_protection_lost {value}\n"
            wait_for(f"the gauge is {value}", lambda: line in cluster.ask_sidecar("preflight", "/metrics"), 45)

        cluster.release(rollout="Look")
        wait_for("there is an Event", lambda: "SidecarTemplate" in warnings(cluster, "ProtectionLost"), 45)
        wait_for("the condition is False", lambda: condition(status_of(cluster), "NewPodsProtected")[0] == "False")
        wait_gauge(1)
        cluster.release(rollout="AllPods")
        wait_gauge(0)
        cluster.kube("DELETE", f"{TEMPLATES}/ticdc-drain")
        wait_gauge(1)
        wait_for("there is an Event", lambda: "Pod" in warnings(cluster, "ProtectionLost"))


def scenario_controller_reports_sidecars_outside_its_selector():
    """A pod has the release's sidecar, and no longer its labels."""
    with rollout_of(pods=3, first={"rollout": "AllPods"}) as cluster:
        cluster.release(rollout="AllPods")
        cluster.wait_reason("Complete")
        cluster.kube("PATCH", f"{PODS}/ticdc-2", {"metadata": {"labels": {"app": "other"}}})
        wait_for("there is an Event", lambda: "SidecarTemplate" in warnings(cluster, "ProtectionLost"), 30)
        wait_for("the condition names the cure", lambda: "podSelector" in (
            condition(status_of(cluster), "NewPodsProtected")[1] or ""), 30)


def scenario_controller_sees_a_pod_orphaned_and_adopted():
    """As by kubectl delete --cascade=orphan, and a new StatefulSet. The pods themselves stay."""
    with rollout_of(first={"rollout": "AllPods"}) as cluster:
        cluster.wait_reason("Complete")
        owners = cluster.pod(cluster.pods[0])["metadata"]["ownerReferences"]
        for references, expected in (None, "False"), (owners, "True"):
            for pod in cluster.pods:
                cluster.kube("PATCH", f"{PODS}/{pod}", {"metadata": {"ownerReferences": references}})
            wait_for(f"PodRecreated is {expected}",
                     lambda wanted=expected: condition(cluster.template()["status"], "PodRecreated")[0] == wanted, 30)


def scenario_controller_beside_a_suspended_cluster():
    """TiDB Operator v2 keeps the TiCDCGroup and its replicas, and runs no pod."""
    with rollout_of(first={"rollout": "AllPods"}, group=True, changefeeds=0, tables=0) as cluster:
        cluster.wait_reason("Complete")
        cluster.kube("PATCH", f"{PINGCAP}/clusters/basic", {"spec": {"suspendAction": {"suspendCompute": True}}})
        for pod in cluster.pods:
            cluster.delete_pod(pod, grace=5)
        status = cluster.wait_reason("NoPods", 60)
        failed = [item["type"] for item in status["conditions"] if item["status"] == "False"]
        assert (failed, condition(status, "Ready")[0]) == (["Stalled"], "True"), status
        cluster.kube("PATCH", f"{PINGCAP}/clusters/basic", {"spec": {"suspendAction": None}})
        cluster.wait_reason("Complete")
