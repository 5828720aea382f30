"""The setting maxDrainSeconds, which reaches running sidecars through their settings file."""

from claims import ONE_CHANGEFEED, Stop, cluster_of, daemon_of, holds
from harness import wait_for
from scenarios_single_moves import plain_stop

SMALL = {"changefeeds": 3, "tables": 18}


def set_for_all(cluster, text):
    """Waits until each sidecar runs with these settings."""
    wait_for("the sidecars are ready", lambda: all(map(cluster.is_ready, cluster.pods)))
    before = {pod: daemon_of(cluster, pod) for pod in cluster.pods}
    cluster.set_settings(text)
    wait_for("all sidecars have the settings", lambda: all(
        daemon_of(cluster, pod) not in (0, before[pod]) and cluster.is_ready(pod) for pod in cluster.pods))


def held_seconds(stop):
    """Returns the time from the pod's deletion to the end of TiCDC's hook."""
    return (stop.event("prestop-end")["t"] - stop.event("delete-requested", "")["t"]) / 1000


def final_report(stop):
    wait_for("the report is closed", lambda: stop.status().get("completionTime"))
    return stop.status()


def scenario_drain_limit_ends_a_hold():
    """A later setting restarts the daemon. It does not lift the limit of a stop that has begun."""
    with cluster_of("N1", early_allowed=True, **ONE_CHANGEFEED) as cluster:
        set_for_all(cluster, "on-timeout: Hold\nmax-drain-seconds: 15\n")
        cluster.fault("freeze")
        stop = plain_stop(cluster).delete()
        wait_for("the sidecar has begun the stop", stop.status)
        cluster.set_settings("on-timeout: Hold\n")
        stop.undrained("TimedOut", "maxDrainSeconds limits a drain to 15 s")
        assert held_seconds(stop) >= 14, held_seconds(stop)


def scenario_drain_limit_of_zero_leaves_only_requests():
    """The coordinator's pod stops first, because its drain would begin with a resignation."""
    with cluster_of("N1", early_allowed=True, **SMALL) as cluster:
        set_for_all(cluster, "max-drain-seconds: 0\n")
        stop = Stop(cluster, cluster.ticdc_owner_pod()).delete()
        stop.undrained("SwitchedOff", "maxDrainSeconds=0", "abort TiCDC")
        report = final_report(stop)
        assert report["phase"] == "Undrained" and "maxDrainSeconds" in report["message"], report
        cluster.wait_replaced(stop.pod, stop.uid)
        assert holds(stop.stop()["truth"]) and not stop.answers() and not cluster.judge()["resigns"]

        cluster.wait_for_ticdc()
        stop = Stop(cluster, next(pod for pod in cluster.pods if pod != stop.pod))
        assert holds(stop.before), stop.before
        cluster.apply("maintenance", podName=stop.pod)
        cluster.wait_phase("maintenance", "Drained")
        stop.delete().drained()
        assert final_report(stop)["phase"] == "Drained", stop.status()
