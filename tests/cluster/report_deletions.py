"""Which deletions of a report the policy ticdc-drain-pauses refuses (charts/ticdc-drain-system/files/pauses.yaml), and
whether its advice works. alike.py calls this, for `make test-webhook`.
"""
import re
import shlex

NS = "report-deletions"
REPORTS = f"/apis/drain.ticdc.dev/v1alpha1/namespaces/{NS}/drainrequests"
MERGE = "application/merge-patch+json"
REFUSAL = "the only record of an open pause"


def entry(state, changefeed="default/orders"):
    return {"changefeed": changefeed, "state": state, "checkpointTs": "471636034059501567"}


def paused(*entries):
    return {"phase": "Drained", "pause": {"pods": 3, "changefeeds": list(entries)}}


# A report's status, and the changefeed that the refusal advises to resume. None: the report can be deleted.
STATUSES = {
    "new": (None, None),
    "no-pause": ({"phase": "Drained"}, None),
    "skipped": ({"pause": {"message": "too many changefeeds lag"}}, None),
    "withdrawn": (paused(), None),
    "ended": (paused(entry("Ended")), None),
    "pausing": (paused(entry("Pausing")), "default/orders"),
    "paused": (paused(entry("Paused")), "default/orders"),
    "resuming": (paused(entry("Resuming")), "default/orders"),
    "partly-ended": (paused(entry("Ended"), entry("Paused", "shop_1/Users-2")), "shop_1/Users-2"),
    "full": (paused(*(entry("Paused", f"default/{number:0128}") for number in range(100))), f"default/{0:0128}"),
    "shell-syntax": (paused(entry("Paused", "default/a; id")), "NAME"),
    "option": (paused(entry("Paused", "--yes")), "NAME"),
    "two-lines": (paused(entry("Paused", "default/a\n")), "NAME"),
}


def set_status(cluster, name, status):
    cluster.must("PATCH", f"{REPORTS}/{name}/status", {"status": status}, MERGE)


def create(cluster, name, status):
    cluster.must("POST", REPORTS, {"apiVersion": "drain.ticdc.dev/v1alpha1", "kind": "DrainRequest",
                                   "metadata": {"name": name}, "spec": {"podName": "ticdc-0", "podUID": "u"}})
    if status:
        set_status(cluster, name, status)


def left(cluster):
    return [item["metadata"]["name"] for item in cluster.must("GET", REPORTS)["items"]]


def check_statuses(cluster):
    """The advised patch is the way out of each refusal, and needs no daemon."""
    for name, (status, changefeed) in STATUSES.items():
        create(cluster, name, status)
        code, response = cluster.ask("DELETE", f"{REPORTS}/{name}")
        message = response.get("message", "")
        if not changefeed:
            is_right = code == 200
        elif is_right := code == 403 and f"kubectl ticdc-drain resume {changefeed} -n {NS} " in message:
            cluster.run("kubectl-current", *shlex.split(re.search(r"kubectl (patch .*)", message)[1]))
            cluster.must("DELETE", f"{REPORTS}/{name}")
        if not is_right:
            yield f"{cluster.name}: the deletion of the report {name}: {code} {message}"


def check_delete_all(cluster):
    """kubectl goes on after a refusal, and does not wait for the refused report."""
    for name, state in ("a", "Ended"), ("b", "Paused"), ("c", "Ended"):
        create(cluster, name, paused(entry(state)))
    try:
        output = cluster.run("kubectl-current", "delete", "drains", "--all", "-n", NS, "--timeout=30s")
    except RuntimeError as error:
        output = str(error)
    if left(cluster) != ["b"] or REFUSAL not in output or "timed out" in output:
        yield f"{cluster.name}: kubectl delete drains --all has left {left(cluster)}: {output}"
        return
    set_status(cluster, "b", paused(entry("Ended")))
    cluster.must("DELETE", f"{REPORTS}/b")


def check_collection(cluster):
    """Kubernetes empties a deleted namespace with the same request, which has no name."""
    create(cluster, "open", paused(entry("Paused")))
    code, response = cluster.ask("DELETE", REPORTS)
    if code != 403 or "kubectl patch drain open " not in response["message"] or left(cluster) != ["open"]:
        yield f"{cluster.name}: the deletion of the collection: {code} {response.get('message')}"
    cluster.must("DELETE", f"/api/v1/namespaces/{NS}")
    cluster.wait_until("a deleted namespace can be emptied", lambda: cluster.ask("DELETE", REPORTS)[0] == 200)
    if left(cluster):
        yield f"{cluster.name}: a deleted namespace keeps {left(cluster)}"


def wrongs(cluster):
    """Yields what is wrong."""
    cluster.must("POST", "/api/v1/namespaces", {"metadata": {"name": NS}})
    yield from check_statuses(cluster)
    yield from check_delete_all(cluster)
    yield from check_collection(cluster)
