"""Situations (tests/mutate/rows) in which the Kubernetes API, or somebody who may write to it, is no help."""

import time

import alarms
from claims import FEW_CHANGEFEEDS, Stop, apply_while_busy, cluster_of, followers, is_moving
from harness import DRAINS, ApiError, wait_for

REPORT = {"resource": "drainrequests"}


def drained_although(*steps):
    """Each step is a POST to kube-sim's control API, before the pod is deleted. Nor does it stay when it is drained."""
    with cluster_of("N1", grace=120) as cluster:
        stop = Stop(cluster)
        for path, body in steps:
            cluster.kube_sim("POST", path, body)
        stop.delete().drained(40)
        wait_for("it has stopped", lambda: stop.event("exited", "ticdc-drain"), 15)


def scenario_admission_refuses_reports():
    drained_although(("/sim/fault", {**REPORT, "verb": "create", "action": "status", "status": 400, "message": "denied by policy"}),
                     ("/sim/fault", {**REPORT, "verb": "patch", "action": "status", "status": 400, "message": "denied by policy"}))


def scenario_rights_are_gone():
    """The release was uninstalled first."""
    drained_although(*(("/sim/fault", {"resource": resource, "userAgent": "ticdc-drain", "action": "status", "status": 403})
                       for resource in ("drainrequests", "pods", "leases", "events")), ("/sim/drop-watches", {"how": "reset"}))


def scenario_reports_hang():
    drained_although(("/sim/fault", {**REPORT, "verb": "create", "action": "hang"}))


def scenario_api_server_is_gone():
    """As behind a mesh's proxy, which ends when the pod is deleted: the hooks alone say that it stops."""
    with cluster_of("N1", grace=120) as cluster:
        stop = Stop(cluster)
        for resource in ("drainrequests", "pods"):
            cluster.kube_sim("POST", "/sim/fault", {"resource": resource, "userAgent": "ticdc-drain", "action": "drop"})

        def is_deaf():  # also to a watch that was just being opened
            cluster.kube_sim("POST", "/sim/drop-watches", {"how": "reset"})
            return not any(watch["resource"] == "pods" for watch in cluster.kube_sim("GET", "/sim/watches"))
        wait_for("nobody hears of pods", is_deaf, 10)
        stop.delete().drained(40)


def scenario_api_server_is_gone_in_the_middle():
    with cluster_of("N1", grace=120, sim_args=("--move-ms", "1500"), **FEW_CHANGEFEEDS) as cluster:
        stop = Stop(cluster).delete()
        wait_for("its report is there", lambda: stop.status().get("phase"), 20)
        cluster.kube_sim("POST", "/sim/outage", {"ms": 40000, "how": "hang"})
        stop.drained(38)


def scenario_watches_are_silent():
    """They stay open and tell nothing more."""
    drained_although(("/sim/fault", {"verb": "watch", "userAgent": "ticdc-drain", "action": "hang"}), ("/sim/drop-watches", {"how": "close"}))


def scenario_load_balancer_cuts_watches():
    """As HAProxy does after 50 s of silence. That is no failure, and raises no alert."""
    with cluster_of("N1") as cluster:
        def failures():
            return ["".join(line for line in cluster.ask_sidecar(pod, "/metrics").splitlines() if line.startswith("ticdc_drain_kube_f")) for pod in cluster.pods]
        def watch_starts():
            return [watch["startedAt"] for watch in cluster.kube_sim("GET", "/sim/watches")]
        def old_watches():
            """A watch that is cut within its first second is a failure. One that was cut stays listed for a moment."""
            return sum(start not in cut and time.time() - start / 1000 > 2 for start in watch_starts())
        def wait_for_watches():
            wait_for("each sidecar watches pods and DrainRequests", lambda: old_watches() >= 2 * len(cluster.pods), 60, 0.2)
        before, cut = failures(), []
        for how in ("reset", "close", "reset"):
            wait_for_watches()
            cut += watch_starts()
            assert cluster.kube_sim("POST", "/sim/drop-watches", {"how": how})["dropped"]
        wait_for_watches()
        assert all(before) and failures() == before, (before, failures())


def scenario_clock_of_the_node_is_ahead():
    """By an hour. Everything that has a date looks long past, and nothing ends early."""
    with cluster_of("N1", grace=90, kube_args=("--behind", "3600")) as cluster:
        first, second = (Stop(cluster, pod) for pod in followers(cluster))
        cluster.apply("nobody", podName="ticdc-9")
        time.sleep(3)  # the request's age is the subject: it is too young to be given up
        assert not cluster.status("nobody"), cluster.status("nobody")
        apply_while_busy(cluster, "one", first.pod)
        cluster.wait_phase("nobody", "Failed")
        first.delete().drained(20)
        cluster.fault("freeze")
        second.delete().hold(9)
        cluster.sim("DELETE", "/sim/fault")
        second.drained(60)


# If the coordinator stops first, the others need some seconds each to give up its list of the captures. The last pod
# then stops beside checkpoints that have stood still for 10 s, and marks them.
@alarms.expect_risk()
def scenario_namespace_is_deleted():
    """Nobody comes back, and nothing can be made there any more: the pods wait for no replacement."""
    with cluster_of("N1", early_allowed=True, grace=300) as cluster:
        cluster.kube_sim("POST", "/sim/fault", {"verb": "create", "userAgent": "ticdc-drain", "action": "status", "status": 403, "message":
                                                "forbidden: unable to create new content in namespace tidb because it is being terminated"})
        began = time.monotonic()
        stops = [Stop(cluster, pod).delete() for pod in cluster.pods]
        for stop in stops:
            stop.undrained("NoOtherCapture", "its namespace is being deleted", timeout=30)
        assert time.monotonic() - began < 30, time.monotonic() - began


def forged(**status):
    """Somebody was faster in making the pod's own report, and writes into it while the pod is drained."""
    with cluster_of("N1", grace=90, sim_args=("--move-ms", "3000")) as cluster:
        stop = Stop(cluster)
        cluster.apply(stop.report, podName=stop.pod, podUID=stop.uid)
        stop.delete()
        wait_for("its drain is on", lambda: is_moving(stop), 60)
        if status:
            cluster.kube("PATCH", f"{DRAINS}/{stop.report}/status", {"status": status})
        stop.drained(50)
        wait_for("it says the truth", lambda: stop.said("10 changefeeds and 200 tables were moved"), 10)


def scenario_report_was_made_by_somebody_else():
    forged()


def scenario_report_is_forged():
    forged(phase="Drained", reason="ProvenEmpty", message="trust me", completionTime="2026-01-01T00:00:00Z", podUID="x")


def scenario_report_is_deleted_in_the_middle():
    with cluster_of("N1", grace=90, sim_args=("--move-ms", "1500")) as cluster:
        stop = Stop(cluster).delete()
        wait_for("its report is there", lambda: stop.status().get("phase"), 20)
        cluster.kube("DELETE", f"{DRAINS}/{stop.report}")
        stop.drained(50)
        wait_for("it is made again", lambda: stop.status().get("phase") == "Drained", 10)


def scenario_report_never_starts_a_drain():
    with cluster_of("N1") as cluster:
        stop = Stop(cluster)
        cluster.apply("one", podName=stop.pod, podUID=stop.uid)
        cluster.apply("dry", podName=stop.pod, dryRun=True)  # drains come first
        cluster.wait_phase("dry", "DryRun", timeout=20)
        assert all(capture["liveness"] == 0 for capture in cluster.captures())


def scenario_many_requests():
    """Some of them huge: they are nobody's, and the pod drains all the same."""
    with cluster_of("N1", grace=120) as cluster:
        for number in range(150):
            cluster.apply(f"r{number}", podName="nobody", reason="x" * (200000 if number % 10 == 0 else 10))
        stop = Stop(cluster)
        cluster.apply("dry", podName=stop.pod, dryRun=True)  # its answer shows that the sidecar has seen the others
        cluster.wait_phase("dry", "DryRun", timeout=30)
        assert not [event for event in cluster.judge()["timeline"] if event["event"] == "drain_answer"], "a drain has begun"
        stop.delete().drained(60)


def scenario_lease_is_forged():
    """By a holder that no pod is."""
    with cluster_of("M") as cluster:
        try:
            cluster.kube("POST", "/apis/coordination.k8s.io/v1/namespaces/tidb/leases", {
                "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "ticdc-drain-ticdc"},
                "spec": {"holderIdentity": "somebody", "leaseDurationSeconds": 3600, "leaseTransitions": 9}})
        except ApiError as error:
            assert error.status == 409, error
        Stop(cluster).delete().drained(45)
