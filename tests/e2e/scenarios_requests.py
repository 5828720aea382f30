"""What people ask for: a drain of a pod that stays, a dry run, and what cannot be."""

import re

from claims import Stop, cluster_of, followers, holds
from harness import DRAINS, TOKEN, ApiError, call, wait_for


def nothing_happened(cluster):
    judge = cluster.judge()
    assert judge["max_concurrent"] == {"maintainers": 0, "dispatchers": 0} and judge["resigns"] == 0, judge
    assert all(capture["liveness"] == 0 for capture in cluster.captures())


def drained(family, **spec):
    with cluster_of(family) as cluster:
        stop = Stop(cluster)
        cluster.apply("one", reason="test", **(spec or {"captureID": stop.id}))
        status = cluster.wait_phase("one", "Drained")
        assert not holds(stop.truth()), stop.truth()
        assert (status["podName"], status["captureID"]) == (stop.pod, stop.id), status
        assert status["tables"] == "200/200" and f"kubectl -n tidb delete pod {stop.pod}" in status["message"], status
        assert status["tablesLeft"] == 0 and status["message"].endswith("delete drain one"), status
        assert any(c["type"] == "Drained" and c["status"] == "True" for c in status["conditions"])
        assert 'ticdc_drain_state{state="Drained"} 1' in cluster.ask_sidecar(stop.pod, "/metrics")
        stop.delete().drained()
        wait_for("the request is closed", lambda: cluster.status("one").get("completionTime"))
        wait_for("it says that its pod is gone", lambda: cluster.status("one")["reason"] == "PodGone")
        assert cluster.status("one")["phase"] == "Drained"
        return status


def scenario_request_native():
    drained("N1")


def scenario_request_classic():
    """There a changefeed is at no single capture, so none is counted."""
    assert "changefeeds" not in drained("C")


def scenario_dry_run():
    with cluster_of("N1") as cluster:
        cluster.apply("dry", podName=followers(cluster)[0], dryRun=True)
        status = cluster.wait_phase("dry", "DryRun")
        assert "10 changefeeds and 200 tables" in status["message"] and status["family"] == "native", status
        nothing_happened(cluster)


def scenario_requests_that_make_no_sense():
    """Each ends, and says which field is wrong."""
    with cluster_of("N1") as cluster:
        capture = cluster.captures()[0]["id"]
        cases = {"both": ({"podName": "ticdc-0", "captureID": capture}, ("spec.podName", "spec.captureID", capture)),
                 "neither": ({}, ("spec.podName", "spec.captureID")),
                 "no-pod": ({"podName": "ticdc-99"}, ("ticdc-99",)),
                 "no-capture": ({"captureID": "11111111-2222-3333-4444-555555555555"}, ("11111111-2222-3333-4444-555555555555",)),
                 "text": ({"podName": "ticdc-0", "timeoutSeconds": "ten"}, ("spec.timeoutSeconds",))}
        for name, (spec, _) in cases.items():
            cluster.apply(name, **spec)
        for name, (_, words) in cases.items():
            status = cluster.wait_phase(name, "Failed")
            assert all(word in status["message"] for word in words), (name, status["message"])
        nothing_happened(cluster)


def scenario_request_that_has_ended_comes_back_from_a_backup():
    """Without its status, but with its mark."""
    with cluster_of("N1") as cluster:
        cluster.kube("POST", DRAINS, {"apiVersion": "drain.ticdc.dev/v1alpha1", "kind": "DrainRequest", "metadata": {
            "name": "restored", "annotations": {"drain.ticdc.dev/ended": "Drained"}}, "spec": {"podName": "ticdc-1"}})
        assert "drain.ticdc.dev/ended" in cluster.wait_phase("restored", "Failed")["message"]
        nothing_happened(cluster)


def scenario_request_deleted_in_the_middle():
    """What has begun stays true: TiCDC keeps the capture drained, and the next one is drained all the same."""
    with cluster_of("N1", sim_args=("--move-ms", "1500")) as cluster:
        first, second = (Stop(cluster, pod) for pod in followers(cluster))
        cluster.fault("freeze")
        cluster.apply("one", podName=first.pod)
        cluster.wait_phase("one", "Draining")
        cluster.kube("DELETE", f"{DRAINS}/one")
        cluster.sim("DELETE", "/sim/fault")
        second.delete().drained()


def scenario_sidecar_restarts_in_the_middle_of_a_request():
    """All of it, so that it knows nothing. Its report goes on counting from what there was at first."""
    with cluster_of("N1", grace=120, sim_args=("--move-ms", "1500")) as cluster:
        stop = Stop(cluster)
        cluster.fault("freeze", work="maintainers")  # so that the drain stays half done
        cluster.apply("one", podName=stop.pod)
        wait_for("its tables are moved", lambda: re.match(r"[12]\d\d/200", cluster.status("one").get("tables", "")), interval=0.1)
        cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc-drain/kill")
        wait_for("its sidecar has ended", lambda: stop.event("exited", "ticdc-drain"))
        cluster.sim("DELETE", "/sim/fault")
        status = cluster.wait_phase("one", "Drained")
        assert (status["changefeeds"], status["tables"]) == ("10/10", "200/200"), status


def scenario_several_requests_for_one_pod():
    """The first one is served, and the others are told so. It ends with the process that it has drained, whenever the sidecars hear of that.
    Then its name is free."""
    with cluster_of("N1") as cluster:
        stop = Stop(cluster)
        cluster.apply("one", podName=stop.pod)
        cluster.wait_phase("one", "Draining", "Drained")
        cluster.apply("two", captureID=stop.id)
        cluster.apply("three", podName=stop.pod, dryRun=True)
        for name in ("two", "three"):
            status = cluster.wait_phase(name, "Failed")
            assert status["reason"] == "Duplicate" and status["message"].startswith("one "), status
        cluster.wait_phase("one", "Drained")
        cluster.kube_sim("POST", "/sim/fault", {"userAgent": "ticdc-drain", "action": "drop"})
        cluster.kube_sim("POST", "/sim/drop-watches", {"how": "reset"})
        logged = len(cluster.log_of(stop.pod))
        cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc/kill")
        wait_for("another process runs", lambda: (cluster.capture_of(stop.pod) or stop.__dict__)["id"] != stop.id)
        wait_for("its sidecar has noticed", lambda: '"state":"Idle"' in cluster.log_of(stop.pod)[logged:])
        cluster.kube_sim("DELETE", "/sim/fault")
        status = wait_for("it is over", lambda: cluster.status("one").get("completionTime") and cluster.status("one"))
        assert (status["phase"], status["captureID"]) == ("Drained", stop.id), status
        assert cluster.capture_of(stop.pod)["liveness"] == 0
        cluster.kube("DELETE", f"{DRAINS}/one")
        cluster.apply("one", podName=stop.pod)
        assert cluster.wait_phase("one", "Drained")["captureID"] != stop.id


def scenario_drain_api():
    """With the caller's own token, at any sidecar: what it may not, it may not here either."""
    with cluster_of("N1", sidecar_args=("--drain-api",)) as cluster:
        stop = Stop(cluster)
        server = f"http://{cluster.pod(cluster.ticdc_owner_pod())['status']['podIP']}:8320/api/v2/captures"

        def refused(method, capture, token):
            try:
                return call(f"{server}/{capture}/drain", method, "", token=token)
            except ApiError as error:
                return error.status
        assert refused("PUT", stop.id, None) == 401 and refused("PUT", stop.id, "wrong") == 401
        assert refused("GET", stop.id, TOKEN) == 404 and refused("PUT", "11111111-2222-3333-4444-555555555555", TOKEN) == 404
        nothing_happened(cluster)
        call(f"{server}/{stop.id}/drain", "PUT", "", token=TOKEN)
        answer = wait_for("it is drained", lambda: (said := call(f"{server}/{stop.id}/drain", "GET", "", token=TOKEN))["phase"] == "Drained" and said)
        assert answer["capture_id"] == stop.id and answer["tables"] == "200/200", answer
        assert not holds(stop.truth()), stop.truth()
