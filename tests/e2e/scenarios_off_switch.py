"""The off switch, which the sidecars and the controller read from the release's ConfigMap through the API server."""

import time

import alarms
from claims import Stop, daemon_of, holds
from harness import NAMESPACE, TOKEN, ApiError, call, wait_for
from rollout import OPTIONAL, RELEASE, RIGHTS, condition
from scenarios_ready import oldest_checkpoint
from scenarios_rollout import is_complete, rollout_of, untouched

CONFIGMAPS = f"/api/v1/namespaces/{NAMESPACE}/configmaps"
SMALL = {"changefeeds": 3, "tables": 18}
ALL_RIGHTS = {**RIGHTS, **OPTIONAL}
OTHER_RIGHTS = {resource: verbs for resource, verbs in ALL_RIGHTS.items() if resource != "configmaps"}


def write_switch(cluster, position):
    """Writes the key as the plugin's commands off and on do."""
    if not cluster.kube("GET", CONFIGMAPS)["items"]:
        cluster.kube("POST", CONFIGMAPS, {"metadata": {"name": "ticdc-drain"}, "data": {"settings.yaml": ""}})
    value = "2030-01-01T00:00:00Z" if position == "off" else None
    cluster.kube("PATCH", f"{CONFIGMAPS}/ticdc-drain", {"data": {"switched-off": value}})


def shows(cluster, pod, position):
    return f"\nticdc_drain_switched_off {int(position == 'off')}\n" in cluster.ask_sidecar(pod, "/metrics")


def await_position(cluster, position, pods):
    wait_for(f"{pods} are switched {position}", lambda: all(shows(cluster, pod, position) for pod in pods))


def switch(cluster, position):
    write_switch(cluster, position)
    await_position(cluster, position, [*cluster.with_sidecar(), "preflight"])


def restart_controller(cluster):
    def restarts():
        return cluster.pod("preflight")["status"]["containerStatuses"][0]["restartCount"]
    before = restarts()
    cluster.kill_release_pod()
    wait_for("another controller runs", lambda: restarts() > before)


def busiest(cluster):
    return Stop(cluster, max(cluster.pods, key=lambda pod: cluster.truth_of(pod)["dispatchers"]))


def has_caught_up(cluster, moment):
    """False while TiCDC elects a coordinator."""
    try:
        return oldest_checkpoint(cluster) > moment
    except (ApiError, OSError, StopIteration, TypeError, ValueError):
        return False


def expect_immediate_stop(cluster, stop):
    """The pod is healthy, so a sidecar that held it would have asked TiCDC for its drain."""
    stop.delete().undrained("SwitchedOff", "switched off")
    cluster.wait_replaced(stop.pod, stop.uid)
    assert holds(stop.stop()["truth"]) and not stop.answers(), stop.stop()
    cluster.wait_for_ticdc()
    # A stop amid the lag that this stop has left may be marked, and the new pod is Ready without waiting for it.
    replaced_at = time.time()
    wait_for("the changefeeds have caught up", lambda: has_caught_up(cluster, replaced_at))


def scenario_off_switch_lets_a_pod_stop_at_once():
    """The replacement's sidecar starts while the switch is off, and the other sidecar's daemon restarts meanwhile."""
    with rollout_of(first={"rollout": "AllPods"}, early_allowed=True, **SMALL) as cluster:
        is_complete(cluster)
        switch(cluster, "off")
        wait_for("the status says so", lambda: "drains are off" in cluster.template()["status"]["message"])
        first = busiest(cluster)
        expect_immediate_stop(cluster, first)
        await_position(cluster, "off", [first.pod])

        other, = set(cluster.pods) - {first.pod}
        daemon = daemon_of(cluster, other)
        cluster.set_settings("max-drain-seconds: 90\n")
        wait_for("the daemon has restarted", lambda: daemon_of(cluster, other) not in (0, daemon))
        wait_for("all are ready", lambda: all(map(cluster.is_ready, cluster.pods)))
        expect_immediate_stop(cluster, Stop(cluster, other))
        expect_immediate_stop(cluster, Stop(cluster, first.pod))

        switch(cluster, "on")
        busiest(cluster).delete().drained()


@alarms.expect("NoSidecar", "Paused")
def scenario_off_switch_stops_and_resumes_a_rollout():
    """The pod whose drain has begun is still replaced. A new controller leaves the other pod alone, too."""
    with rollout_of(**SMALL) as cluster:
        cluster.fault("freeze")
        cluster.release(rollout="AllPods")
        wait_for("a drain has begun", lambda: any(capture["liveness"] for capture in cluster.captures()))
        switch(cluster, "off")
        cluster.fault("freeze", enabled=False)
        status = cluster.wait_reason("Paused")
        assert condition(status, "Stalled")[0] == "True" and "kubectl ticdc-drain" in status["message"], status
        wait_for("that pod is replaced", lambda: cluster.with_sidecar() == ["ticdc-1"])
        wait_for("it is ready", lambda: cluster.is_ready("ticdc-1"))
        wait_for("its old capture has gone", lambda: not any(capture["liveness"] for capture in cluster.captures()))
        with untouched(cluster, 10):
            restart_controller(cluster)
            await_position(cluster, "off", ["preflight"])
        assert cluster.wait_reason("Paused")["updated"] == 1
        switch(cluster, "on")
        is_complete(cluster)


def scenario_off_switch_cannot_be_read_without_its_right():
    """The sidecars still drain, and the controller replaces no pod. With the right, they all find the switch."""
    with rollout_of(first={"rollout": "AllPods"}, **SMALL) as cluster:
        is_complete(cluster)
        # The test shares the sidecars' token, and changes the mode with it.
        shared_rights = {**OTHER_RIGHTS, "sidecartemplates": ["get", "list", "watch", "update", "patch"]}
        cluster.kube_sim("POST", "/sim/rights", {TOKEN: {"may": shared_rights}, RELEASE: {"may": OTHER_RIGHTS}})
        cluster.kube_sim("POST", "/sim/drop-watches", {})
        stop = busiest(cluster).delete()
        stop.drained()
        cluster.wait_replaced(stop.pod, stop.uid)
        wait_for("the new sidecar is ready", lambda: cluster.is_ready(stop.pod))
        wait_for("a sidecar has logged the refusal", lambda: "configmaps" in cluster.log_of(stop.pod))
        wait_for("its old capture has gone", lambda: not any(capture["liveness"] for capture in cluster.captures()))

        with untouched(cluster, 10):
            restart_controller(cluster)
            wait_for("the controller says why it is not ready", lambda: "off switch" in readiness(cluster))
            cluster.release(rollout="Remove")

        # Only the test's own token gets the right first, so that it can set the switch.
        cluster.set_rights(OTHER_RIGHTS)
        write_switch(cluster, "off")
        cluster.set_rights(ALL_RIGHTS)
        with untouched(cluster):
            await_position(cluster, "off", [*cluster.pods, "preflight"])
            cluster.wait_reason("Paused")
        switch(cluster, "on")
        cluster.wait_reason("Complete")
        assert not cluster.with_sidecar()


def readiness(cluster):
    """Returns why the controller is not ready, or ""."""
    try:
        call(f"http://{cluster.pod('preflight')['status']['podIP']}:8320", "GET", "/readyz")
    except ApiError as error:
        return str(error)
    except OSError:
        pass
    return ""
