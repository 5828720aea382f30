"""What the webhook must survive, on an API server of alike.py: other injectors, a cloud that edits its configuration,
a cold cache, calls that fail, clients that are not the API server, and clients with large reviews.

Each check takes the cluster of alike.py and its function that returns a TiCDC pod, and yields what is wrong.
"""
import base64
import concurrent.futures
import contextlib
import http.client
import http.server
import json
import re
import ssl
import threading
import urllib.request

CONFIGURATIONS = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations"
JSON_PATCH, MERGE_PATCH = "application/json-patch+json", "application/merge-patch+json"
PROXY = {"name": "proxy", "image": "proxy:1", "livenessProbe": {"httpGet": {"path": "/", "port": 15021}}}
TRIES = 5
CLIENTS = 60


def container_names(pod):
    return [container["name"] for container in pod["spec"]["containers"]]


def dry_run(cluster, pod):
    return cluster.must("POST", f"{cluster.pods}?dryRun=All", pod)


def failed_calls(cluster):
    """The number of webhook calls that have failed, by the API server's own count."""
    request = urllib.request.Request(f"{cluster.url}/metrics", headers={"Authorization": f"Bearer {cluster.token}"})
    with urllib.request.urlopen(request, context=cluster.context, timeout=60) as response:
        metrics = response.read().decode()
    return sum(map(int, re.findall(r"^apiserver_admission_webhook_fail_open_count\S* (\d+)$", metrics, re.MULTILINE)))


class MeshInjector(http.server.BaseHTTPRequestHandler):
    """Adds a proxy with a probe, and records in an annotation which containers it has seen."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["request"]
        annotations = request["object"]["metadata"].get("annotations", {})
        annotations["seen"] = " ".join(container_names(request["object"]))
        patch = [{"op": "add", "path": "/metadata/annotations", "value": annotations},
                 {"op": "add", "path": "/spec/containers/-", "value": PROXY}]
        response = {"uid": request["uid"], "allowed": True, "patchType": "JSONPatch",
                    "patch": base64.b64encode(json.dumps(patch).encode()).decode()}
        body = json.dumps({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response})
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def mesh(cluster, new_pod):
    """An injector with the name of Istio's. Like that, it is called only once."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(cluster.folder / "server.crt", cluster.folder / "server.key")
    with http.server.HTTPServer(("127.0.0.1", 0), MeshInjector) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        webhook = {
            "name": "mesh.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}],
            "failurePolicy": "Ignore",
            "clientConfig": {"url": f"https://127.0.0.1:{server.server_port}/",
                             "caBundle": base64.b64encode((cluster.folder / "ca.crt").read_bytes()).decode()}}
        cluster.must("POST", CONFIGURATIONS, {"metadata": {"name": "istio-sidecar-injector"}, "webhooks": [webhook]})
        cluster.wait_until("the mesh injects", lambda: "proxy" in container_names(dry_run(cluster, new_pod())))
        yield
        cluster.must("DELETE", f"{CONFIGURATIONS}/istio-sidecar-injector")
        cluster.wait_until("the mesh is gone", lambda: "proxy" not in container_names(dry_run(cluster, new_pod())))
        server.shutdown()


def check_mesh(cluster, new_pod):
    """The mesh sees the sidecar, and the probe of its proxy keeps the pod's former grace period."""
    with mesh(cluster, new_pod):
        pod = dry_run(cluster, new_pod())
    if "ticdc-drain" not in pod["metadata"]["annotations"]["seen"]:
        yield "the injector of a mesh does not see the sidecar"
    proxy = pod["spec"]["containers"][container_names(pod).index("proxy")]
    if proxy["livenessProbe"].get("terminationGracePeriodSeconds") != 30:
        yield f"the probe of a container that is injected later: {proxy['livenessProbe']}"


def check_retries(cluster, new_pod):
    """A workload controller repeats a pod that is refused for another reason. Each try gets the sidecar."""
    for attempt in range(9):
        pod = cluster.must("POST", cluster.pods, new_pod())
        cluster.must("DELETE", f"{cluster.pods}/{pod['metadata']['name']}?gracePeriodSeconds=0")
        if "ticdc-drain" not in container_names(pod):
            yield f"try {attempt + 1} of the same pod gets no sidecar"


def check_cold_cache(cluster, new_pod):
    """A changed CRD empties the API server's cache of SidecarTemplates, as a restart does."""
    before = failed_calls(cluster)
    for change in range(3):
        path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/sidecartemplates.drain.ticdc.dev"
        field = "/spec/versions/0/schema/openAPIV3Schema/description"
        cluster.must("PATCH", path, [{"op": "add", "path": field, "value": str(change)}], JSON_PATCH)
        for _ in range(5):
            dry_run(cluster, new_pod())
    if failed_calls(cluster) > before:
        yield f"{failed_calls(cluster) - before} calls have failed after a change of the CRD"
    cluster.upgrade_system_chart("--force-conflicts")  # which gives the CRD back to Helm


def check_failing_calls(cluster, new_pod):
    """While calls fail, a new pod has all its tries, and an ordinary update needs no call."""
    name = cluster.must("POST", cluster.pods, new_pod(metadata={"name": "running"}))["metadata"]["name"]
    cluster.webhook.terminate()
    cluster.webhook.wait()
    before = failed_calls(cluster)
    cluster.must("PATCH", f"{cluster.pods}/{name}", {"metadata": {"labels": {"x": "y"}}}, MERGE_PATCH)
    after_update = failed_calls(cluster)
    dry_run(cluster, new_pod())
    calls = after_update - before, failed_calls(cluster) - after_update
    if calls != (0, TRIES):
        yield f"without a webhook, a new label causes {calls[0]} calls, and a new pod {calls[1]}"
    cluster.must("DELETE", f"{cluster.pods}/{name}?gracePeriodSeconds=0")
    cluster.start_webhook()
    cluster.wait_until("the webhook is back", lambda: cluster.adds() == "webhook")


def check_asked_pods(cluster, new_pod):
    """The system chart, with the entry app=cdc in `pods`: the API server asks about TiCDC pods, and about no others.

    The webhook is stopped, so each call fails and is counted.
    """
    def unlabelled(**container):
        return new_pod({}, ticdc={"name": "main", "image": "other:1", **container})

    ticdc_pods = [
        new_pod(),
        new_pod({"app": "cdc"}, ticdc={"name": "main", "image": "other:1"}),
        unlabelled(name="ticdc"),
        unlabelled(image="pingcap/ticdc"),
        unlabelled(image="registry:5000/mirror/ticdc:v8.5.7"),
        unlabelled(image="ticdc@sha256:" + "0" * 64),
        unlabelled(command=["/cdc"], args=["server", "--pd=pd:2379"]),
        unlabelled(command=["sh", "-c", "set -e\nexec /cdc \\\n  server --pd=pd:2379"]),
    ]
    other_pods = [
        unlabelled(),
        unlabelled(name="cdc", image="debezium/server:3"),
        unlabelled(image="registry/ticdc-drain:1"),
        unlabelled(image="registry/ticdc/exporter:1"),
        unlabelled(image="ticdc:5000/exporter"),
        unlabelled(command=["/cdc", "cli", "changefeed", "list", "--server=ticdc:8300"]),
        unlabelled(command=["/mysql-cdc", "server"]),
        new_pod({}, restartPolicy="Never"),
    ]
    cluster.webhook.kill()
    cluster.webhook.wait()
    for pods, expected in ((ticdc_pods, TRIES), (other_pods, 0)):
        for pod in pods:
            before = failed_calls(cluster)
            dry_run(cluster, pod)
            calls = failed_calls(cluster) - before
            if calls != expected:
                yield f"{calls} calls, not {expected}, for the pod {pod}"
    cluster.start_webhook()
    cluster.wait_until("the webhook is back", lambda: cluster.adds() == "webhook")


def secret_path(cluster):
    path, = {webhook["clientConfig"]["service"]["path"] for item in cluster.must("GET", CONFIGURATIONS)["items"]
             for webhook in item["webhooks"]}
    return path


def post(cluster, path, body):
    """Calls the webhook without the API server. Returns the response's status and body."""
    service = cluster.must("GET", "/api/v1/namespaces/ticdc-drain/services/ticdc-drain-system")
    context = ssl.create_default_context(cafile=cluster.folder / "first.crt")
    context.check_hostname = False
    connection = http.client.HTTPSConnection(service["spec"]["clusterIP"], context=context, timeout=120)
    with contextlib.closing(connection):
        connection.request("POST", path, body)
        response = connection.getresponse()
        return response.status, response.read().decode()


def check_strangers(cluster, new_pod):
    """Only a client that knows the path gets a patch, also just after the API server has got one."""
    path = secret_path(cluster)
    request = {"uid": "1", "operation": "CREATE", "namespace": cluster.pods.split("/")[4], "object": new_pod()}
    body = json.dumps({"request": request})
    if '"patch"' not in post(cluster, path, body)[1]:
        yield "a client that knows the path gets no patch"
    for guess in "/", "//", "/mutate", "/" + "0" * 40, path[:-1], path + "0", path + "/x", path + "0" * 100, "/%00":
        status, response = post(cluster, guess, body)
        if status not in (403, 404) or '"patch"' in response:
            yield f"a client gets {status} {response[:100]} at the path {guess}"
    if path[1:-1] in (cluster.folder / "webhook.log").read_text():
        yield "the webhook logs its path"


def check_new_paths(cluster, new_pod):
    """An upgrade keeps the path. Argo CD draws a new path, and writes one configuration after the other."""
    def set_path(name, path):
        count = len(cluster.must("GET", f"{CONFIGURATIONS}/{name}")["webhooks"])
        patch = [{"op": "replace", "path": f"/webhooks/{i}/clientConfig/service/path", "value": path}
                 for i in range(count)]
        cluster.must("PATCH", f"{CONFIGURATIONS}/{name}", patch, JSON_PATCH)

    old = secret_path(cluster)
    cluster.upgrade_system_chart()
    if secret_path(cluster) != old:
        yield "an upgrade changes the path"
    for name in "00-ticdc-drain-system", "ticdc-drain-system":
        set_path(name, "/" + "1" * 40)
        if not all("ticdc-drain" in container_names(dry_run(cluster, new_pod())) for _ in range(10)):
            yield f"a pod gets no sidecar after {name} has got a new path"


def check_large_reviews(cluster, new_pod):
    """Many clients send a review whose parsed tree has 14 MiB. Pods get their sidecar meanwhile.

    Outside a pod the webhook has a quarter of the chart's memory, so these reviews are not the largest possible.
    """
    path = secret_path(cluster)
    request = {"operation": "CREATE", "namespace": "other", "object": new_pod(volumes=[{}] * 60000)}
    body = json.dumps({"request": request}, separators=(",", ":"))
    bare = 0
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        clients = [pool.submit(post, cluster, path, body) for _ in range(CLIENTS)]
        while concurrent.futures.wait(clients, timeout=0.2).not_done:
            bare += "ticdc-drain" not in container_names(dry_run(cluster, new_pod()))
    if bare:
        yield f"{bare} pods get no sidecar beside large reviews"
    if "daemon_ended" in (cluster.folder / "webhook.log").read_text():
        yield "large reviews end the webhook's process"


def check_edited_selectors(cluster, _):
    """AKS adds terms to each namespaceSelector. A renewal succeeds, and the old certificate stays trusted."""
    term = {"key": "kubernetes.azure.com/managedby", "operator": "NotIn", "values": ["aks"]}
    for configuration in cluster.must("GET", CONFIGURATIONS)["items"]:
        for webhook in configuration["webhooks"]:
            webhook["namespaceSelector"]["matchExpressions"].append(term)
        path = f"{CONFIGURATIONS}/{configuration['metadata']['name']}?fieldManager=admissionsenforcer"
        cluster.must("PUT", path, configuration)
    try:
        cluster.upgrade_system_chart("--set-string=certificate.renewal=2")
    except RuntimeError as error:
        yield f"a renewal fails where the selectors were edited: {str(error)[-300:]}"
    if cluster.adds() != "webhook":
        yield "no sidecar after a renewal"


def check_webhook(cluster, new_pod):
    for check in (check_mesh, check_retries, check_cold_cache, check_strangers, check_new_paths, check_large_reviews,
                  check_failing_calls, check_edited_selectors):
        yield from check(cluster, new_pod)
