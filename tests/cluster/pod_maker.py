"""A small controller that makes TiCDC pods by itself, without a StatefulSet, and knows nothing of ticdc-drain: what operators do that apply each
whole pod again and again (server-side, forced), put back whatever differs, and drain a pod by TiCDC's API before they replace it.
"""

import hashlib
import json
import threading
import time
import urllib.error
import urllib.request

import node

EVERY_S = 2
APPLY = "application/apply-patch+yaml"
FROM = "test.example/made-from"  # annotation: the pod text that a pod was made from
OPERATOR = "core.pingcap.com"
LABELS = {"app.kubernetes.io/component": "ticdc", "pingcap.com/component": "ticdc", "pingcap.com/cluster": "basic", "pingcap.com/group": "cdc"}
KINDS = {"clusters": "Cluster", "ticdcgroups": "TiCDCGroup", "ticdcs": "TiCDC"}


def definition(plural, kind):
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"{plural}.{OPERATOR}"}, "spec": {
        "group": OPERATOR, "scope": "Namespaced", "names": {"plural": plural, "singular": kind.lower(), "kind": kind},
        "versions": [{"name": "v1alpha1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]}}


def is_served(plural):
    group = node.read(f"/apis/{OPERATOR}/v1alpha1") or {"resources": []}
    return any(resource["name"] == plural for resource in group["resources"])


class PodMaker(threading.Thread):
    """names: of the pods. spec: theirs; a new one replaces them, one after the other. refused: what the API server did not take."""

    def __init__(self, world, names, spec):
        super().__init__(daemon=True)
        self.world, self.names, self.spec, self.ended, self.refused = world, list(names), spec, threading.Event(), []
        self.path = f"/api/v1/namespaces/{world.namespace}/pods/"
        self.applied = 0  # rounds in which every pod was written
        self.owners = self.make_owners()
        self.start()

    def make_owners(self):
        """{pod: its TiCDC}."""
        for plural, kind in KINDS.items():
            self.world.apply(definition(plural, kind))
            # Not kubectl wait, which fails on a CRD that has no conditions yet.
            node.wait_for(f"{plural} are served", lambda name=plural: is_served(name), 60)
        self.make("Cluster", "basic", {})
        self.make("TiCDCGroup", "cdc", {"cluster": {"name": "basic"}, "replicas": len(self.names)})
        return {name: self.make("TiCDC", name, {}) for name in self.names}

    def make(self, kind, name, spec):
        item = {"apiVersion": f"{OPERATOR}/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}
        self.world.apply(item)
        plural = next(plural for plural, its in KINDS.items() if its == kind)
        return node.read(f"/apis/{OPERATOR}/v1alpha1/namespaces/{self.world.namespace}/{plural}/{name}")

    def run(self):
        while not self.ended.wait(EVERY_S):
            try:
                self.turn()
            except OSError as error:  # an API server that is too busy is asked again
                print(f"     pod maker: {error}", flush=True)

    def close(self):
        self.ended.set()
        self.join()

    def turn(self):
        text = hashlib.sha256(json.dumps(self.spec, sort_keys=True).encode()).hexdigest()[:8]
        settled = all(self.apply(name, text) for name in self.names)
        if settled:
            self.applied += 1
            old = next((pod for name in self.names if (pod := self.world.pod(name)) and pod["metadata"]["annotations"][FROM] != text), None)
            if old:
                self.drain(old)
                node.ask("DELETE", self.path + old["metadata"]["name"])

    def apply(self, name, text):
        """Writes the whole pod, as it should be. An old one is written as it was made. False while it is not Ready."""
        there = self.world.pod(name)
        if there and there["metadata"].get("deletionTimestamp"):
            return False
        spec = json.loads(there["metadata"]["annotations"]["test.example/spec"]) if there else self.spec
        text = there["metadata"]["annotations"][FROM] if there else text
        owner = self.owners[name]
        body = {"apiVersion": "v1", "kind": "Pod",
                "metadata": {"name": name, "labels": LABELS,
                             "ownerReferences": [{"apiVersion": owner["apiVersion"], "kind": "TiCDC", "name": name, "uid": owner["metadata"]["uid"],
                                                  "controller": True, "blockOwnerDeletion": True}],
                             "annotations": {FROM: text, "test.example/spec": json.dumps(spec), "test.example/seen": str(int(time.time()))}},
                "spec": spec}
        try:
            pod = node.ask("PATCH", f"{self.path}{name}?fieldManager=pod-maker&force=true", body, APPLY)
        except urllib.error.HTTPError as error:
            self.refused.append(json.load(error)["message"])
            return False
        return any(c["type"] == "Ready" and c["status"] == "True" for c in pod["status"].get("conditions", []))

    def drain(self, pod):
        """Asks TiCDC itself until it says that nothing is left, for a minute at most. One that coordinates the others hands that over first."""
        capture = self.world.capture(pod)
        for _ in range(60):
            try:
                if any(c["id"] == capture["id"] and c["is_owner"] for c in tell(capture, "GET", "/api/v1/captures")):
                    tell(capture, "POST", "/api/v1/owner/resign")
                if tell(capture, "PUT", "/api/v1/captures/drain", {"capture_id": capture["id"]})["current_table_count"] == 0:
                    return
            except OSError as error:  # TiCDC has no coordinator for a moment
                print(f"     pod maker: {error}", flush=True)
            self.ended.wait(1)


def tell(capture, method, path, body=None):
    request = urllib.request.Request(f"http://{capture['address']}{path}", method=method, data=body and json.dumps(body).encode())
    with urllib.request.urlopen(request, timeout=10) as answer:
        return json.load(answer)
