"""Situations (tests/mutate/rows) in which the Kubernetes API, or somebody who may write to it, is no help."""

import time

import alarms
from claims import Stop, apply_while_busy, cluster_of, followers, is_moving, suspended
from harness import DRAINS, PODS, UNTIL_ENDED_MS, ApiError, wait_for
from steps import frozen_moves

REPORT = {"resource": "drainrequests"}
FIRST_STATUS_S = 10  # a request for no pod is given up at this age


def drained_although(*steps):
    """Each step is a POST to kube-sim's control API, before the pod is deleted. Nor does it stay when it is drained."""
    with cluster_of("N1") as cluster:
        stop = Stop(cluster)
        for path, body in steps:
            cluster.kube_sim("POST", path, body)
        stop.delete().drained()
        wait_for("it has stopped", lambda: stop.event("exited", "ticdc-drain"))


def scenario_admission_refuses_reports():
    drained_although(("/sim/fault", {**REPORT, "verb": "create", "action": "status", "status": 400, "message": "denied by policy"}),
                     ("/sim/fault", {**REPORT, "verb": "patch", "action": "status", "status": 400, "message": "denied by policy"}))


def scenario_rights_are_gone():
    """The release was uninstalled first."""
    drained_although(*(("/sim/fault", {"resource": resource, "userAgent": "ticdc-drain", "action": "status", "status": 403})
                       for resource in ("drainrequests", "pods", "leases", "events")), ("/sim/drop-watches", {"how": "reset"}))


def scenario_reports_hang():
    """test_sidecar_prestop_policy.c checks how soon the sidecar stops without its last word."""
    drained_although(("/sim/fault", {**REPORT, "verb": "create", "action": "hang"}))


def scenario_closing_event_is_stored_before_the_sidecar_ends():
    """A real API server drops a request whose client has gone."""
    with cluster_of("N1") as cluster:
        stop = Stop(cluster)
        cluster.kube_sim("POST", "/sim/fault", {"verb": "create", "resource": "events", "action": "delay", "delayMs": 4000})
        stop.delete()
        wait_for("the sidecar has ended", lambda: stop.event("exited", "ticdc-drain"))
        reasons = [event["reason"] for event in cluster.events() if event["involvedObject"]["uid"] == stop.uid]
        assert "Drained" in reasons, reasons


def scenario_api_server_is_gone():
    """As behind a mesh's proxy, which ends when the pod is deleted: the hooks alone say that it stops."""
    with cluster_of("N1") as cluster:
        stop = Stop(cluster)
        for resource in ("drainrequests", "pods"):
            cluster.kube_sim("POST", "/sim/fault", {"resource": resource, "userAgent": "ticdc-drain", "action": "drop"})

        def is_deaf():  # also to a watch that was just being opened
            cluster.kube_sim("POST", "/sim/drop-watches", {"how": "reset"})
            return not any(watch["resource"] == "pods" for watch in cluster.kube_sim("GET", "/sim/watches"))
        wait_for("nobody hears of pods", is_deaf)
        stop.delete().drained()


def scenario_api_server_is_gone_in_the_middle():
    with cluster_of("N1") as cluster:
        with frozen_moves(cluster):
            stop = Stop(cluster).delete()
            wait_for("its report is there", lambda: stop.status().get("phase"))
            cluster.kube_sim("POST", "/sim/outage", {"ms": UNTIL_ENDED_MS, "how": "hang"})
        stop.drained()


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
            wait_for("each sidecar watches pods and DrainRequests", lambda: old_watches() >= 2 * len(cluster.pods), interval=0.2)
        before, cut = failures(), []
        for how in ("reset", "close", "reset"):
            wait_for_watches()
            cut += watch_starts()
            assert cluster.kube_sim("POST", "/sim/drop-watches", {"how": how})["dropped"]
        wait_for_watches()
        assert all(before) and failures() == before, (before, failures())


def scenario_clock_of_the_node_is_ahead():
    """By an hour. Everything that has a date looks long past, and nothing ends early."""
    with cluster_of("N1", kube_args=("--behind", "3600")) as cluster:
        first, second = (Stop(cluster, pod) for pod in reversed(followers(cluster)))
        began = time.monotonic()
        cluster.apply("nobody", podName="ticdc-9")
        cluster.wait_phase("nobody", "Failed")
        age_s = time.monotonic() - began
        assert age_s > FIRST_STATUS_S - 1, age_s  # the API's dates are whole seconds
        apply_while_busy(cluster, "one", first.pod)
        first.delete().drained()
        cluster.fault("freeze")
        second.delete().hold(9)
        cluster.sim("DELETE", "/sim/fault")
        second.drained()


# If the coordinator stops first, the others need some seconds each to give up its list of the captures. The last pod
# then stops beside checkpoints that have stood still for 10 s, and marks them.
@alarms.expect_risk()
def scenario_namespace_is_deleted():
    """Nobody comes back, and nothing can be made there any more: the pods wait for no replacement."""
    with cluster_of("N1", early_allowed=True) as cluster:
        cluster.kube_sim("POST", "/sim/fault", {"verb": "create", "userAgent": "ticdc-drain", "action": "status", "status": 403, "message":
                                                "forbidden: unable to create new content in namespace tidb because it is being terminated"})
        for pod in cluster.pods:
            cluster.kube("PATCH", f"{PODS}/{pod}", {"metadata": {"annotations": {"kube-sim/recreate": "false"}}})
        cluster.fault("freeze")  # or a pod could drain before its sidecar has had the 403
        with suspended(cluster, *cluster.pods):  # so that each sidecar sees all deletions at once
            stops = [Stop(cluster, pod).delete() for pod in cluster.pods]
        for stop in stops:
            opened = stop.undrained("NoOtherCapture", "its namespace is being deleted")
            assert opened["ending"] == "namespace_deleted", opened


def forged(**status):
    """Somebody was faster in making the pod's own report, and writes into it while the pod is drained."""
    with cluster_of("N1") as cluster:
        stop = Stop(cluster)
        cluster.apply(stop.report, podName=stop.pod, podUID=stop.uid)
        with frozen_moves(cluster):
            stop.delete()
            wait_for("its drain is on", lambda: is_moving(stop))
            if status:
                cluster.kube("PATCH", f"{DRAINS}/{stop.report}/status", {"status": status})
        stop.drained()
        wait_for("it says the truth", lambda: stop.said("10 changefeeds and 200 tables were moved"))


def scenario_report_was_made_by_somebody_else():
    forged()


def scenario_report_is_forged():
    forged(phase="Drained", reason="ProvenEmpty", message="trust me", completionTime="2026-01-01T00:00:00Z", podUID="x")


def scenario_report_is_deleted_in_the_middle():
    with cluster_of("N1") as cluster:
        with frozen_moves(cluster):
            stop = Stop(cluster).delete()
            wait_for("its report is there", lambda: stop.status().get("phase"))
            cluster.kube("DELETE", f"{DRAINS}/{stop.report}")
            wait_for("it is made again", lambda: stop.status().get("phase"))
            helpers = [pod for pod in cluster.pods if '"event":"stands_in"' in cluster.log_of(pod)]
            assert not helpers, f"not its own sidecar has made it again, but {helpers}"
        stop.drained()
        cluster.wait_phase(stop.report, "Drained")


def scenario_report_never_starts_a_drain():
    with cluster_of("N1") as cluster:
        stop = Stop(cluster)
        cluster.apply("one", podName=stop.pod, podUID=stop.uid)
        cluster.apply("dry", podName=stop.pod, dryRun=True)  # drains come first
        cluster.wait_phase("dry", "DryRun")
        assert all(capture["liveness"] == 0 for capture in cluster.captures())


def scenario_many_requests():
    """Some of them huge: they are nobody's, and the pod drains all the same."""
    with cluster_of("N1") as cluster:
        for number in range(150):
            cluster.apply(f"r{number}", podName="nobody", reason="x" * (200000 if number % 10 == 0 else 10))
        stop = Stop(cluster)
        cluster.apply("dry", podName=stop.pod, dryRun=True)  # its answer shows that the sidecar has seen the others
        cluster.wait_phase("dry", "DryRun")
        assert not [event for event in cluster.judge()["timeline"] if event["event"] == "drain_answer"], "a drain has begun"
        stop.delete().drained()
        # A drain's first request to TiCDC can come later than the dry run's end, but not its first status.
        reasons = {cluster.status(f"r{number}").get("reason") for number in range(150)}
        assert reasons <= {None, "NotFound"}, reasons


def scenario_lease_is_forged():
    """By a holder that no pod is."""
    with cluster_of("M") as cluster:
        try:
            cluster.kube("POST", "/apis/coordination.k8s.io/v1/namespaces/tidb/leases", {
                "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "ticdc-drain-ticdc"},
                "spec": {"holderIdentity": "somebody", "leaseDurationSeconds": 3600, "leaseTransitions": 9}})
        except ApiError as error:
            assert error.status == 409, error
        Stop(cluster).delete().drained()
