"""The webhook tells a SidecarTemplate's content only to a client that knows its secret path: the API server."""

import base64
import json
import ssl
import urllib.error
import urllib.request

import node
from machine import CACHE, LAST_RELEASE
from scenarios_system import (EveryPodGetsASidecar, package, upgrade_from_last_release, wait_until_old_webhook_is_gone,
                              webhook_pods)
from schedule import OWN_CLUSTER, runs
from world import SYSTEM, SYSTEM_NAMESPACE, World, kubectl

CONFIGURATIONS = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations"
PRIVATE = "not-for-strangers"


def secret_path():
    path, = {webhook["clientConfig"]["service"]["path"]
             for item in node.read(CONFIGURATIONS)["items"] for webhook in item["webhooks"]}
    return path


def tells(world, path):
    """True if a replica tells the release's extraEnv to a client without credentials that calls this path."""
    pod = {"metadata": {"name": "mine", "labels": world.labels}, "spec": world.bare_pod()}
    body = json.dumps({"request": {"uid": "1", "operation": "CREATE", "namespace": world.namespace, "object": pod}})
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE

    def patch_from(replica):
        url = f"https://{replica['status']['podIP']}:10250{path}"
        try:
            with urllib.request.urlopen(url, body.encode(), 10, context=context) as response:
                return base64.b64decode(json.load(response)["response"]["patch"]).decode()
        except urllib.error.HTTPError as error:
            assert error.code in (403, 404), error
            return ""
    return any(PRIVATE in patch_from(replica) for replica in webhook_pods())


def apply_a_rendering(helm):
    """As Argo CD does, with the certificate that the webhook serves already."""
    bundle = node.read(f"{CONFIGURATIONS}/{SYSTEM}")["webhooks"][0]["clientConfig"]["caBundle"]
    rendered = helm("template", SYSTEM, package(), "--kube-version=1.34.0",
                    f"--set=certificate.secretName=own,certificate.caBundle={bundle}")
    documents = [text for text in rendered.split("\n---\n") if "\nkind: MutatingWebhookConfiguration\n" in text]
    kubectl("apply", "--server-side", "--force-conflicts", "--field-manager=helm", "-f", "-",
            stdin="\n---\n".join(documents))


def play(name, program):
    def helm(*args):
        return kubectl(*map(str, args), "-n", SYSTEM_NAMESPACE, program=program, timeout=330)

    helm("install", SYSTEM, package(LAST_RELEASE, "last"), "--create-namespace", "--wait")
    with World(name, pods=2, values={"extraEnv[0].name": "TEAM_KEY", "extraEnv[0].value": PRIVATE}) as world:
        path = secret_path()
        with upgrade_from_last_release(world):
            helm("upgrade", SYSTEM, package(), "--reset-then-reuse-values", "--wait")
        assert secret_path() == path
        assert tells(world, path) and not tells(world, "/") and not tells(world, "/" + "0" * 40)

        with EveryPodGetsASidecar(world, "a rendering without a cluster"):
            apply_a_rendering(helm)
        assert secret_path() != path
        for replica in webhook_pods():
            log = kubectl("logs", "-n", SYSTEM_NAMESPACE, replica["metadata"]["name"])
            assert path[1:] not in log and secret_path()[1:] not in log

        helm("rollback", SYSTEM, "1", "--wait")
        wait_until_old_webhook_is_gone()
        world.wait_injecting()
        return world.finish()


@runs(on=("1.34",), when=OWN_CLUSTER, seconds=200)
def scenario_secret_path_with_helm_3(name):
    """From the last release's system chart and back. The upgrade keeps the path, and a rendering changes it."""
    return play(name, f"{CACHE}/helm-3/bin/helm")


@runs(on=("1.34",), when=OWN_CLUSTER, seconds=200)
def scenario_secret_path_with_helm_4(name):
    return play(name, "helm")
