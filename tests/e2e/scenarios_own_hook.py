"""The first rollout drops no preStop hook that a user has given to TiCDC's container."""

import contextlib

import alarms
from claims import cluster_of
from harness import wait_for
from rollout import STATEFULSETS, TEMPLATES, Rollout, condition
from scenarios_rollout import goes_on, is_complete, untouched

OWN_HOOK = ["sh", "-c", "echo flushed"]
REFUSAL = ("NoSidecar", *alarms.FAILED_CHECK)


class WithDefaultHook(Rollout):
    """The chart gives its template the exit timer unless ticdc.hook is set. This timer only runs the hook."""

    sets_hook = False

    def kube(self, method, path, body=None):
        if path.startswith(TEMPLATES) and method in ("POST", "PUT") and not self.sets_hook:
            body["metadata"]["annotations"] = {"drain.ticdc.dev/exit-timer": 'exec "$@"'}
        return super().kube(method, path, body)

    def hook_of(self, pod):
        return self.pod(pod)["spec"]["containers"][0]["lifecycle"]["preStop"]["exec"]["command"]


@contextlib.contextmanager
def hooked(own_hook=OWN_HOOK, **options):
    with cluster_of("N1", kind=WithDefaultHook, own_hook=own_hook, changefeeds=3, tables=18, **options) as cluster:
        yield cluster


def assert_is_refused(cluster, mode):
    with untouched(cluster):
        cluster.release(rollout=mode)
        status = cluster.wait_reason("Refused")
    admitted = next(item for item in status["conditions"] if item["type"] == "PodAdmitted")
    assert (admitted["status"], admitted["reason"]) == ("False", "OwnHook"), status
    assert "ticdc.hook" in status["message"] and "remove it" in status["message"], status


@alarms.expect(*REFUSAL)
def scenario_own_hook_is_kept_until_the_value_is_set():
    """A pod that a request restarts meanwhile keeps its hook, too."""
    with hooked() as cluster:
        for mode in "Look", "NewPods", "AllPods":
            assert_is_refused(cluster, mode)
        old = cluster.uids()["ticdc-0"]
        cluster.apply("restart", podName="ticdc-0", restartAfterSeconds=0)
        cluster.wait_replaced("ticdc-0", old)
        assert cluster.hook_of("ticdc-0") == OWN_HOOK and not cluster.with_sidecar()
        cluster.sets_hook = True
        cluster.release(rollout="AllPods", made_with="ticdc-drain/00000002.00000001")
        is_complete(cluster)


@alarms.expect(*REFUSAL)
def scenario_own_hook_is_removed_from_the_pod_template():
    """The running pods still have it, as with the update strategy OnDelete."""
    with hooked() as cluster:
        assert_is_refused(cluster, "AllPods")
        container = cluster.pod_spec()["containers"][0]
        del container["lifecycle"]
        cluster.kube("PATCH", f"{STATEFULSETS}/ticdc", {"spec": {"template": {"spec": {"containers": [container]}}}})
        goes_on(cluster)


@alarms.expect(*REFUSAL)
def scenario_own_hook_in_the_overlay_of_the_operator_is_refused():
    with hooked(group=True) as cluster:
        assert_is_refused(cluster, "Look")


def scenario_own_hook_that_only_asks_for_the_exit_timer_is_replaced():
    with hooked(["sh", "-c", "true"]) as cluster:
        cluster.release(rollout="AllPods")
        wait_for("the first pod is replaced", cluster.with_sidecar)


def scenario_own_hook_stops_no_release_whose_pods_have_sidecars():
    with hooked(first={"rollout": "AllPods"}) as cluster:
        assert "replaces the hook" in condition(is_complete(cluster), "PodAdmitted")[1]
        cluster.release(rollout="AllPods", made_with="ticdc-drain/00000002.00000001")
        goes_on(cluster)
