"""A drain must not stop replication for longer than a stop without a hook: stuck maintainers, blocked sinks, budgets.

tests/world/mixes has the rules. These scenarios have what needs sockets and processes.
"""

import contextlib
import json
import pathlib
import signal
import time

import alarms
from claims import Stop, cluster_of, followers, is_moving
from harness import DRAINS, NAMESPACE, PODS, wait_for
from rollout import BUDGETS, OPTIONAL, RIGHTS
from scenarios_rollout import rollout_of

SMALL = {"changefeeds": 6, "tables": 36, "grace": 600}
# A maintainer counts as stuck after 10 s. A drain that is held for longer has not taken it for stuck.
PAST_THE_VERDICT_S = 22
# How much later than after a stop without a hook the changefeed may resume.
STUCK_COST_S = 30
# A terminating pod goes after about 5 s, and a DDL adds up to 2 s. With a running pod's waits, it would need 15 s.
TERMINATING_COST_S = 12


def changefeed_of(stop):
    """Returns a changefeed whose maintainer is in the pod."""
    work = stop.cluster.sim("GET", "/sim/work")
    return next(name for name, places in work.items() if places["maintainer"] == stop.id)


def make_stuck(stop, **options):
    """One of the pod's maintainers will hang when it is asked to leave. Returns its changefeed."""
    changefeed = changefeed_of(stop)
    stop.cluster.fault("stuck_maintainer", capture=stop.id, changefeeds=[changefeed], **options)
    return changefeed


@contextlib.contextmanager
def fault_once_draining(stop, name, **args):
    """Sets the fault after the drain that the block asks for has begun, but before any maintainer has left.

    A DDL that ran earlier would withhold that drain."""
    stop.cluster.fault("freeze", work="maintainers")
    yield
    wait_for("its drain has begun", lambda: is_moving(stop), 60)
    stop.cluster.fault(name, **args)
    stop.cluster.fault("freeze", enabled=False)


@contextlib.contextmanager
def tables_following(stop, changefeed=""):
    """Refuses the moves that precede the drain that the block asks for, so that the tables follow their maintainers.

    The refusals end some time after the drain has begun. With `changefeed`, they spare all others.
    """
    prefix = f"/api/v2/changefeeds/{changefeed}"
    stop.cluster.fault("http", method="POST", path_prefix=prefix, action="status", status=500)
    yield
    wait_for("its drain has begun", lambda: is_moving(stop), 60)
    stop.cluster.fault("http", enabled=False)


def sim_events(cluster, name):
    return [event for event in cluster.judge()["timeline"] if event["event"] == name]


def stuck_seconds(stop):
    """Waits for the end of the pod's TiCDC, and returns how long before that its maintainer had got stuck."""
    ended = wait_for("TiCDC has stopped", stop.stop, 90, 0.5)
    assert ended["truth"]["maintainers"] == 1, ended
    return (ended["t"] - sim_events(stop.cluster, "maintainer_stuck")[0]["t"]) / 1000


def lag_seconds(cluster):
    """Returns how far the slowest changefeed truly is behind."""
    return cluster.sim("GET", "/sim/costs")["lag_ms"] / 1000


def warning_about(stop, reason):
    """Waits for a Warning Event about the pod, and returns its message."""
    def find():
        return next((event["message"] for event in stop.cluster.events()
                     if (event["type"], event["reason"], event["involvedObject"]["uid"])
                     == ("Warning", reason, stop.uid)), None)
    return wait_for(f"a Warning {reason}", find, 20, 0.2)


def assert_lag_is_harmless(stop, *changefeeds):
    """The pod's finished report lists these changefeeds as lagging, and none as at risk."""
    wait_for("the report is finished", lambda: stop.status().get("completionTime"), 30)
    verdicts = {entry["changefeed"]: entry["atRisk"] for entry in stop.status().get("laggingChangefeeds", [])}
    assert {f"default/{name}" for name in changefeeds} <= set(verdicts) and not any(verdicts.values()), stop.status()


def scenario_stuck_maintainer_is_let_go_under_hold():
    """With TLS, the list of tables needs the right Host, because TiCDC calls itself at that address."""
    options = {"tls": True, "password": "right", "sidecar_args": ("--on-timeout", "Hold"), **SMALL}
    with cluster_of("N1", early_allowed=True, **options) as cluster:
        cluster.fault("auth_401", user="drainer", password="right")
        stop = Stop(cluster)
        changefeed = make_stuck(stop)
        cluster.fault("table_ddls", changefeeds=[changefeed], busy_ms=2000)
        cluster.fault("creeping_checkpoint", changefeeds=[changefeed])
        stop.delete().undrained("Undrainable", changefeed, "is stuck", timeout=90)
        assert 2 <= stuck_seconds(stop) <= TERMINATING_COST_S, stuck_seconds(stop)
        wait_for("the report names the changefeed", lambda: stop.said(changefeed, "is stuck"), 10)
        wait_for("the changefeed has caught up", lambda: lag_seconds(cluster) < 5, 60)


def scenario_stuck_maintainer_at_a_sync_point_is_no_risk():
    """The sync point holds the pod until the changefeed lags. But no table of it moves, and its sink is healthy."""
    with cluster_of("N1", early_allowed=True, **SMALL) as cluster:
        stop = Stop(cluster)
        changefeed = make_stuck(stop)
        with fault_once_draining(stop, "long_sync_point", changefeeds=[changefeed]):
            stop.delete()
        stop.undrained("Undrainable", changefeed, "is stuck", timeout=90)
        assert_lag_is_harmless(stop, changefeed)


def scenario_stuck_maintainer_ends_a_request():
    """The request asks for no restart, but its drain has stopped a changefeed. So the controller restarts the pod."""
    with rollout_of(early_allowed=True, first={"rollout": "NewPods"}, **SMALL) as cluster:
        cluster.wait_reason("Complete")
        stop = Stop(cluster)
        changefeed = make_stuck(stop, trigger_stops=True)
        with fault_once_draining(stop, "table_ddls", changefeeds=[changefeed], busy_ms=8000):
            cluster.apply("maintenance", podName=stop.pod)
        assert 10 <= stuck_seconds(stop) <= STUCK_COST_S, stuck_seconds(stop)
        assert changefeed in warning_about(stop, "RestartedForStall")
        cluster.wait_phase("maintenance", "Undrained")
        assert_lag_is_harmless(stop, changefeed)
        wait_for("the changefeed has caught up", lambda: lag_seconds(cluster) < 5, 60)


def scenario_stuck_maintainer_in_a_rollout_is_no_risk():
    """The rollout chooses its first pod, so the maintainers stay until that pod is known."""
    with rollout_of(early_allowed=True, first={"rollout": "AllPods"}, **SMALL) as cluster:
        cluster.wait_reason("Complete")
        stops = [Stop(cluster, pod) for pod in cluster.pods]
        cluster.fault("freeze", work="maintainers")
        cluster.release(rollout="Remove")
        stop = wait_for("a drain has begun", lambda: next(filter(is_moving, stops), None), 60)
        changefeed = make_stuck(stop)
        cluster.fault("freeze", enabled=False)
        assert 10 <= stuck_seconds(stop) <= STUCK_COST_S, stuck_seconds(stop)
        assert_lag_is_harmless(stop, changefeed)


def scenario_long_ddl_is_not_a_stuck_maintainer():
    """The request asks for a restart, so the sidecar and the controller both watch the maintainer."""
    with rollout_of(first={"rollout": "NewPods"}, **SMALL) as cluster:
        cluster.wait_reason("Complete")
        stop = Stop(cluster)
        with fault_once_draining(stop, "long_ddl", changefeeds=[changefeed_of(stop)]):
            cluster.apply("restart", podName=stop.pod, restartAfterSeconds=1)
        wait_for("only that maintainer is left", lambda: stop.truth()["maintainers"] == 1, 30)
        stop.hold(PAST_THE_VERDICT_S, ("maintainers",))
        assert cluster.status("restart")["phase"] == "Draining", cluster.status("restart")
        cluster.fault("long_ddl", enabled=False)
        stop.drained()


@alarms.expect("BudgetBypassed", "Refused")
def scenario_budget_does_not_keep_a_pod_that_a_drain_needs():
    """The budget counts the kept pod as healthy, and so lets the other pod go. At first the role forbids deletions."""
    with rollout_of(first={"rollout": "NewPods"}, **SMALL) as cluster:
        cluster.wait_reason("Complete")
        cluster.set_rights({**RIGHTS, **OPTIONAL, "pods": [verb for verb in RIGHTS["pods"] if verb != "delete"]})
        cluster.kube("POST", BUDGETS, {"metadata": {"name": "keeps-one"},
                                       "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "ticdc"}}}})
        kept, evicted = Stop(cluster), Stop(cluster, cluster.ticdc_owner_pod())
        cluster.apply("maintenance", podName=kept.pod, restartAfterSeconds=3600)
        cluster.wait_phase("maintenance", "Drained")
        cluster.kube("POST", f"{PODS}/{evicted.pod}/eviction", {"metadata": {"name": evicted.pod}})

        def advice():
            message = cluster.template()["status"]["message"]
            return "Upgrade the system chart" in message and message
        assert f"kubectl -n tidb delete pod {kept.pod}" in wait_for("the status names the missing right", advice, 40)
        assert not any(event["reason"] == "BudgetBypassed" for event in cluster.events())

        cluster.set_rights({**RIGHTS, **OPTIONAL})
        kept.drained(30)
        assert "a terminating pod needs its restart" in warning_about(kept, "BudgetBypassed")
        evicted.drained(90)


def all_output(cluster, report):
    """Returns all that the sidecars have logged, and written to this report and to Events."""
    logs = [path.read_text(encoding="utf-8") for path in pathlib.Path(cluster.logs).glob("ticdc-*.log")]
    return "".join([*logs, json.dumps([cluster.statuses(report), cluster.events(), cluster.timeline()])])


def scenario_classic_owner_beside_a_blocked_kafka_sink():
    """The owner is spared while the changefeed stalls. Then only a checkpoint message blocks, which nothing shows."""
    secret, changefeed = "s3cr3t", "changefeed-000"
    uri = f"kafka://broker:9092/topic?protocol=open-protocol&sasl-gssapi-password={secret}"
    with cluster_of("C", early_allowed=True, sim_args=("--sink-uri", uri), **SMALL) as cluster:
        stop = Stop(cluster, cluster.ticdc_owner_pod())
        cluster.fault("kafka_blocks", changefeeds=[changefeed])
        cluster.fault("sink_hangs", changefeeds=[changefeed])
        # Without a list of its tables, the sidecar cannot empty the owner.
        cluster.fault("http", path_prefix="/api/v2/processors", action="status", status=500)
        wait_for("the changefeed lags", lambda: lag_seconds(cluster) > 11, 30)
        stop.delete()
        wait_for("the report says why it waits", lambda: stop.said(changefeed, "Check the Kafka brokers"), 20)
        stop.hold(5)
        assert not cluster.judge()["resigns"]

        cluster.fault("sink_hangs", enabled=False)
        cure = "docs/operations.md#ticdc-does-not-exit-after-sigterm"
        wait_for("the report has the cure", lambda: stop.said("has accepted a resignation", cure), 30)
        assert not stop.said("other TiCDC pods"), stop.status()
        wait_for("TiCDC gets SIGTERM", lambda: stop.event("sigterm"), 40)
        cluster.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{stop.pod}/ticdc/kill", {"signal": signal.SIGABRT})
        wait_for("another capture is the owner", cluster.ticdc_owner_pod, 30)
        assert secret not in all_output(cluster, stop.report)


@alarms.expect("DrainedPodStillRuns")
def scenario_edited_request_stays_with_its_pod():
    """The edit asks for the restart of another pod. Neither pod may be evicted for it."""
    with rollout_of(pods=3, first={"rollout": "NewPods"}, **SMALL) as cluster:
        cluster.wait_reason("Complete")
        drained, named = followers(cluster)
        before = cluster.uids()
        cluster.apply("maintenance", podName=drained)
        cluster.wait_phase("maintenance", "Drained")
        cluster.kube("PATCH", f"{DRAINS}/maintenance", {"spec": {"podName": named, "restartAfterSeconds": 1}})
        wait_for("the request has ended", lambda: cluster.status("maintenance").get("completionTime"), 30)
        time.sleep(5)  # the hold is the subject: by now it is over, and a controller would have acted on it
        status = cluster.status("maintenance")
        assert (status["phase"], status["reason"], status["podName"]) == ("Failed", "InvalidRequest", drained), status
        for words in ("Create a new DrainRequest", f"{drained} is still drained"):
            assert words in status["message"], status
        assert cluster.uids() == before and not cluster.judge()["stops"]
        assert not cluster.capture_of(named)["liveness"]
