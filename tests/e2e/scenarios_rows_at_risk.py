"""A stop beside a lagging changefeed keeps the checkpoint that a repair needs, and a dry run warns beforehand.

The unit tests have the rules. These scenarios follow a TSO from TiCDC's list to the report, the log and the Warning.
"""

import json

import alarms
from claims import PAUSE_OFF, Stop, cluster_of, followers, tso_before
from harness import call, wait_for
from rollout import condition
from scenarios_drain_limit import final_report, held_seconds
from scenarios_guard import hang
from scenarios_outages import changefeed_of, warning_about

SMALL = {"changefeeds": 3, "tables": 18, "grace": 600}
UNPAUSED = {**SMALL, "sidecar_args": PAUSE_OFF}
DRAINS_OFF = ("--max-drain-seconds", "0")
# With the drains off, a hook that has taken longer than this has waited for something.
AT_ONCE_S = 3
SLOW_EVENT_MS = 1500
RISK_SAMPLE = "\nticdc_drain_last_rows_at_risk_timestamp_seconds "


def hang_in(sick):
    """Hangs a changefeed in the pod. Returns it with its listed checkpoint, as an entry of laggingChangefeeds."""
    changefeed = changefeed_of(sick)
    hang(sick, changefeed)
    listed = call(f"http://{sick.address}", "GET", "/api/v2/changefeeds")["items"]
    tso = next(item["checkpoint_tso"] for item in listed if item["id"] == changefeed)
    return {"changefeed": f"default/{changefeed}", "checkpointTs": str(tso)}


def forms_of(entry):
    """If the pod's metrics are read before TiCDC's list, the sidecar keeps the last TSO before their millisecond."""
    return [entry, {**entry, "checkpointTs": str(tso_before(int(entry["checkpointTs"])))}]


def assert_is_logged(stop, entry):
    def logged():
        lines = stop.cluster.log_of(stop.pod).splitlines()
        return [json.loads(line) for line in lines if '"event":"rows_at_risk"' in line]
    records = wait_for("the log has the checkpoint", logged, 10)
    assert len(records) == 1 and {field: records[0][field] for field in entry} in forms_of(entry), records


def assert_is_warned_of(stop, entry):
    assert_is_logged(stop, entry)
    warning = warning_about(stop, "RowsAtRisk")
    assert any(f"{form['changefeed']} at {form['checkpointTs']}" in warning for form in forms_of(entry)), warning


def assert_is_reported(stop, entry):
    assert_is_warned_of(stop, entry)
    wait_for("the report has the list", lambda: stop.status().get("laggingChangefeeds"), 10)
    report = final_report(stop)
    mark, = report["laggingChangefeeds"]
    assert mark in forms_of({**entry, "atRisk": True, "reason": "SeemedHung"}), report
    assert "laggingChangefeedsOmitted" not in report and "garbage collection" in report["message"], report
    for pod in set(stop.cluster.pods) - {stop.pod}:
        wait_for("the metric shows the risk",
                 lambda pod=pod: RISK_SAMPLE in stop.cluster.ask_sidecar(pod, "/metrics"), 10)


def status_writes(cluster):
    requests = cluster.kube_sim("GET", "/sim/requests")
    return sum(request["count"] for request in requests if request["subresource"] == "status")


@alarms.expect(*alarms.RISK)
def scenario_rows_at_risk_beside_a_drained_pod():
    """The hang is in another pod."""
    with cluster_of("N1", **UNPAUSED) as cluster:
        healthy, sick = (Stop(cluster, pod) for pod in followers(cluster))
        entry = hang_in(sick)
        healthy.delete().drained(40)
        assert_is_reported(healthy, entry)


@alarms.expect_risk()  # The pod stops with a hung sink.
def scenario_rows_at_risk_in_an_undrained_pod():
    """The sick pod is drained of all but its hung tables. Its end cures the hang, and the report keeps the old TSO."""
    with cluster_of("N1", early_allowed=True, **UNPAUSED) as cluster:
        sick = Stop(cluster)
        entry = hang_in(sick)
        sick.delete().undrained("Undrainable", entry["changefeed"], timeout=40)
        left = wait_for("TiCDC has stopped", sick.stop, 10)["truth"]
        assert (left["maintainers"], left["dispatchers"]) == (0, sick.before["dispatchers"] // 3), left
        assert_is_reported(sick, entry)


@alarms.expect_risk()  # The pod stops with a hung sink.
def scenario_rows_at_risk_with_the_drains_off():
    """The API server is slow to store Events. TiCDC's hook does not wait for the Warning, but the sidecar does."""
    with cluster_of("N1", early_allowed=True, sidecar_args=DRAINS_OFF, **SMALL) as cluster:
        sick = Stop(cluster)
        entry = hang_in(sick)
        cluster.kube_sim("POST", "/sim/fault", {"resource": "events", "action": "delay", "delayMs": SLOW_EVENT_MS})
        sick.delete().undrained("TimedOut", "maxDrainSeconds=0", timeout=10)
        assert held_seconds(sick) < AT_ONCE_S, held_seconds(sick)
        ended = wait_for("the sidecar has ended", lambda: sick.event("exited", "ticdc-drain"), 15)
        outlived_ms = ended["t"] - sick.event("delete-requested", "")["t"]
        assert outlived_ms >= SLOW_EVENT_MS, f"the sidecar ended after {outlived_ms} ms, with its Warning in flight"
        assert_is_reported(sick, entry)


@alarms.expect(*alarms.RISK)
def scenario_rows_at_risk_outlast_the_sidecar():
    """The sidecar breaks in the drain, and the hang ends. A helper closes the report."""
    with cluster_of("N1", sim_args=("--move-ms", "3000"), **UNPAUSED) as cluster:
        healthy, sick = (Stop(cluster, pod) for pod in followers(cluster))
        forms = forms_of({**hang_in(sick), "atRisk": True, "reason": "SeemedHung"})

        def verdicts():
            return [mark for mark in healthy.status().get("laggingChangefeeds", []) if mark in forms]

        healthy.delete()
        entry, = wait_for("the report has the verdict", verdicts, 10)
        cluster.break_sidecar(healthy.pod)
        cluster.fault("connection_hangs", enabled=False)
        wait_for("the report is closed", lambda: healthy.status().get("completionTime"), 60)
        report = healthy.status()
        assert condition(report, "Helped")[0] == "True", report
        assert entry in report["laggingChangefeeds"] and "garbage collection" in report["message"], report
        assert entry["checkpointTs"] in warning_about(healthy, "RowsAtRisk")


@alarms.expect_risk()  # The pod stops with a hung sink.
def scenario_rows_at_risk_beside_failing_events():
    """The first attempts of all the pod's Events fail."""
    with cluster_of("N1", early_allowed=True, sidecar_args=DRAINS_OFF, **SMALL) as cluster:
        sick = Stop(cluster)
        entry = hang_in(sick)
        fault = {"verb": "create", "resource": "events", "action": "status", "status": 500, "count": 3}
        cluster.kube_sim("POST", "/sim/fault", fault)
        sick.delete().undrained("TimedOut", timeout=10)
        assert held_seconds(sick) < AT_ONCE_S, held_seconds(sick)
        assert_is_reported(sick, entry)


@alarms.expect(*alarms.RISK)
def scenario_rows_at_risk_with_a_crd_that_prunes_the_list():
    """A user of the sidecar alone can forget to upgrade the CRD. The sidecar must not keep writing the list."""
    with cluster_of("N1", **UNPAUSED) as cluster:
        cluster.kube_sim("POST", "/sim/prune", {"status": ["laggingChangefeeds", "laggingChangefeedsOmitted"]})
        healthy, sick = (Stop(cluster, pod) for pod in followers(cluster))
        entry = hang_in(sick)
        healthy.delete().drained(40)
        assert_is_warned_of(healthy, entry)
        wait_for("the sidecar has ended", lambda: healthy.event("exited", "ticdc-drain"), 15)
        report = final_report(healthy)
        assert report["phase"] == "Drained" and "laggingChangefeeds" not in report, report
        # A write that only repeats the pruned list makes no new status. A conflict makes none either.
        changes = len(cluster.statuses(healthy.report))
        assert status_writes(cluster) <= 2 * changes, (status_writes(cluster), changes)


@alarms.expect_risk()  # The pod stops with a hung sink.
def scenario_rows_at_risk_without_an_api_server():
    """No write gets a response. The pod stops as soon as it otherwise would, and its log has the checkpoint."""
    with cluster_of("N1", early_allowed=True, sidecar_args=DRAINS_OFF, **SMALL) as cluster:
        sick = Stop(cluster)
        entry = hang_in(sick)
        for verb in ("create", "patch"):
            cluster.kube_sim("POST", "/sim/fault", {"verb": verb, "userAgent": "ticdc-drain", "action": "hang"})
        sick.delete().undrained("TimedOut", timeout=10)
        assert held_seconds(sick) < AT_ONCE_S, held_seconds(sick)
        assert_is_logged(sick, entry)
        wait_for("the sidecar has ended", lambda: sick.event("exited", "ticdc-drain"), 15)
        assert not sick.status(), sick.status()


def scenario_dry_run_names_a_changefeed_that_would_hold_a_request():
    with cluster_of("N1", **SMALL) as cluster:
        healthy, sick = (Stop(cluster, pod) for pod in followers(cluster))
        cluster.apply("before", podName=sick.pod, dryRun=True)
        before = cluster.wait_phase("before", "DryRun", timeout=20)
        assert condition(before, "AwaitsChangefeed")[0] != "True", before

        changefeed = hang_in(sick)["changefeed"]
        cluster.apply("beside", podName=healthy.pod, dryRun=True)
        beside = cluster.wait_phase("beside", "DryRun", timeout=30)
        assert condition(beside, "AwaitsChangefeed") == ("True", changefeed), beside
        assert changefeed in beside["message"], beside
        assert beside["reason"] == before["reason"] and not healthy.answers(), beside
