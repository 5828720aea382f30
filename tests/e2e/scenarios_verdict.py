"""The controller's answer to "may I restart a pod now?". tests/unit/test_controller_verdict.c has its table."""

import time

import alarms
from harness import DRAINS, PATIENCE_S, wait_for
from scenarios_rollout import rollout_of

SMALL = {"first": {"rollout": "AllPods"}, "changefeeds": 3, "tables": 18, "grace": 600}


def report_risk(cluster, seconds_ago):
    """Writes the report of an earlier pod, with only such fields as 0.17.0 has."""
    end = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - seconds_ago))
    entry = {"changefeed": "default/changefeed-000", "checkpointTs": "1", "atRisk": True}
    patch_report(cluster, phase="Drained", reason="ProvenEmpty", completionTime=end, laggingChangefeeds=[entry])


def patch_report(cluster, **status):
    cluster.kube("PATCH", f"{DRAINS}/earlier/status", {"status": status})


@alarms.expect_risk()
def scenario_verdict_follows_an_incident_until_it_is_closed():
    with rollout_of("C", **SMALL) as cluster:
        cluster.wait_verdict("Yes")
        cluster.apply("earlier", podName="ticdc-7", podUID="gone")
        report_risk(cluster, 0)
        assert "explain ticdc-7" in cluster.wait_verdict("No")
        report_risk(cluster, 3601)
        assert "rows at risk" in cluster.wait_verdict("NotYet")
        replay = {"changefeed": "default/changefeed-000", "fromTs": "1", "time": "2027-01-01T00:00:00Z"}
        patch_report(cluster, repair={"replays": [replay]})
        wait_for("the verdict names the replay", lambda: "a replay has begun" in cluster.wait_verdict("NotYet"))
        patch_report(cluster, repair={"closeTime": "2027-01-01T00:00:00Z", "note": "no difference"})
        cluster.wait_verdict("Yes")


def scenario_verdict_is_no_while_a_request_waits_for_a_slow_sink():
    with rollout_of(**SMALL) as cluster:
        cluster.wait_verdict("Yes")
        cluster.fault("connection_hangs", changefeeds=["changefeed-001"], ago_ms=100000, rate=0.3)
        cluster.apply("maintenance", podName="ticdc-1")
        assert "default/changefeed-00" in cluster.wait_verdict("No")


def scenario_verdict_names_the_ddl_for_which_a_request_has_long_waited():
    """TiCDC's list shows nothing of this wait."""
    with rollout_of(**SMALL) as cluster:
        cluster.wait_verdict("Yes")
        cluster.fault("long_ddl", changefeeds=["changefeed-000"])
        cluster.apply("maintenance", podName="ticdc-1")
        wait_for("the request waits", lambda: "changefeed-000" in cluster.status("maintenance").get("message", ""))
        assert "default/changefeed-000" in cluster.wait_verdict("No", 2 * PATIENCE_S)
