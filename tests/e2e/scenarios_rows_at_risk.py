"""A stop beside a lagging changefeed keeps the checkpoint that a repair needs.

The unit tests have the rules. These scenarios follow a TSO from TiCDC's list to the report, the log and the Warning.
"""

import json

import alarms
from claims import PAUSE_OFF, Stop, cluster_of, followers, tso_before
from harness import call, wait_for
from scenarios_guard import hang
from scenarios_outages import changefeed_of, warning_about

SMALL = {"changefeeds": 3, "tables": 18}
DRAINS_OFF = ("--max-drain-seconds", "0")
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
    records = wait_for("the log has the checkpoint", logged)
    assert len(records) == 1 and {field: records[0][field] for field in entry} in forms_of(entry), records


def assert_is_warned_of(stop, entry):
    assert_is_logged(stop, entry)
    warning = warning_about(stop, "RowsAtRisk")
    assert any(f"{form['changefeed']} at {form['checkpointTs']}" in warning for form in forms_of(entry)), warning


def assert_is_reported(stop, entry):
    assert_is_warned_of(stop, entry)
    wait_for("the sidecar has ended", lambda: stop.event("exited", "ticdc-drain"))
    wait_for("the report is closed", lambda: stop.status().get("completionTime"))
    report = stop.status()
    mark, = report["laggingChangefeeds"]
    assert mark in forms_of({**entry, "atRisk": True, "reason": "SeemedHung"}), report
    assert "laggingChangefeedsOmitted" not in report and "garbage collection" in report["message"], report
    for pod in set(stop.cluster.pods) - {stop.pod}:
        wait_for("the metric shows the risk",
                 lambda pod=pod: RISK_SAMPLE in stop.cluster.ask_sidecar(pod, "/metrics"))


@alarms.expect("Undrained", *alarms.RISK)
def scenario_rows_at_risk_beside_an_unpaused_hang():
    """The hang is in another pod, and rules out the drain."""
    with cluster_of("N1", early_allowed=True, sidecar_args=PAUSE_OFF, **SMALL) as cluster:
        healthy, sick = (Stop(cluster, pod) for pod in followers(cluster))
        entry = hang_in(sick)
        healthy.delete().stopped_plainly("Unpaused", entry["changefeed"])
        assert_is_reported(healthy, entry)


@alarms.expect_risk()  # The pod stops with a hung sink.
def scenario_rows_at_risk_with_the_drains_off():
    """The API server is slow to store Events. The sidecar's process waits for its Warning."""
    with cluster_of("N1", early_allowed=True, sidecar_args=DRAINS_OFF, **SMALL) as cluster:
        sick = Stop(cluster)
        entry = hang_in(sick)
        cluster.kube_sim("POST", "/sim/fault", {"resource": "events", "action": "delay", "delayMs": SLOW_EVENT_MS})
        sick.delete().undrained("SwitchedOff", "maxDrainSeconds=0")
        ended = wait_for("the sidecar has ended", lambda: sick.event("exited", "ticdc-drain"))
        outlived_ms = ended["t"] - sick.event("delete-requested", "")["t"]
        assert outlived_ms >= SLOW_EVENT_MS, f"the sidecar ended after {outlived_ms} ms, with its Warning in flight"
        assert_is_reported(sick, entry)


@alarms.expect_risk()  # The pod stops with a hung sink.
def scenario_rows_at_risk_without_an_api_server():
    """No write ever gets a response. The pod still stops, and its log has the checkpoint."""
    with cluster_of("N1", early_allowed=True, sidecar_args=DRAINS_OFF, **SMALL) as cluster:
        sick = Stop(cluster)
        entry = hang_in(sick)
        for verb in ("create", "patch"):
            cluster.kube_sim("POST", "/sim/fault", {"verb": verb, "userAgent": "ticdc-drain", "action": "hang"})
        sick.delete().undrained("SwitchedOff", "maxDrainSeconds=0")
        assert_is_logged(sick, entry)
        wait_for("the sidecar has ended", lambda: sick.event("exited", "ticdc-drain"))
        assert not sick.status(), sick.status()
