"""A drain must not stop replication for longer than a stop without a hook: stuck maintainers and blocked sinks.

tests/world/scripts has the rules. These scenarios have what needs sockets and processes.
"""

import contextlib
import json
import pathlib
import signal

from claims import Stop, cluster_of, is_moving
from harness import NAMESPACE, wait_for

SMALL = {"changefeeds": 6, "tables": 36}


def changefeed_of(stop):
    """Returns a changefeed whose maintainer is in the pod."""
    work = stop.cluster.sim("GET", "/sim/work")
    return next(name for name, places in work.items() if places["maintainer"] == stop.id)


def make_stuck(stop):
    """One of the pod's maintainers will hang when it is asked to leave. Returns its changefeed."""
    changefeed = changefeed_of(stop)
    stop.cluster.fault("stuck_maintainer", capture=stop.id, changefeeds=[changefeed])
    return changefeed


@contextlib.contextmanager
def fault_once_draining(stop, name, **args):
    """Sets the fault after the drain that the block asks for has begun, but before any maintainer has left.

    A DDL that ran earlier would withhold that drain."""
    stop.cluster.fault("freeze", work="maintainers")
    yield
    wait_for("its drain has begun", lambda: is_moving(stop))
    stop.cluster.fault(name, **args)
    stop.cluster.fault("freeze", enabled=False)


def sim_events(cluster, name):
    return [event for event in cluster.judge()["timeline"] if event["event"] == name]


def stuck_seconds(stop):
    """Waits for the end of the pod's TiCDC, and returns how long before that its maintainer had got stuck."""
    ended = wait_for("TiCDC has stopped", stop.stop, interval=0.5)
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
    return wait_for(f"a Warning {reason}", find, interval=0.2)


def assert_lag_is_harmless(stop, *changefeeds):
    """The pod's finished report lists these changefeeds as lagging, and none as at risk."""
    wait_for("the report is finished", lambda: stop.status().get("completionTime"))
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
        stop.delete().undrained("Undrainable", changefeed, "is stuck")
        assert stuck_seconds(stop) >= 2, stuck_seconds(stop)
        wait_for("the report names the changefeed", lambda: stop.said(changefeed, "is stuck"))
        wait_for("the changefeed has caught up", lambda: lag_seconds(cluster) < 5)


def all_output(cluster, report):
    """Returns all that the sidecars have logged, and written to this report and to Events."""
    logs = [path.read_text(encoding="utf-8") for path in pathlib.Path(cluster.logs).glob("ticdc-*.log")]
    return "".join([*logs, json.dumps([cluster.statuses(report), cluster.events(), cluster.timeline()])])


def scenario_classic_owner_beside_a_blocked_kafka_sink():
    """The owner is spared while the changefeed stalls. Then only a checkpoint message blocks, which nothing shows.

    Hold keeps the pod for as long as the scenario lets the changefeed stall."""
    secret, changefeed = "s3cr3t", "changefeed-000"
    uri = f"kafka://broker:9092/topic?protocol=open-protocol&sasl-gssapi-password={secret}"
    options = {"sim_args": ("--sink-uri", uri), "sidecar_args": ("--on-timeout", "Hold"), **SMALL}
    with cluster_of("C", early_allowed=True, **options) as cluster:
        stop = Stop(cluster, cluster.ticdc_owner_pod())
        cluster.fault("kafka_blocks", changefeeds=[changefeed])
        cluster.fault("sink_hangs", changefeeds=[changefeed])
        # Without a list of its tables, the sidecar cannot empty the owner.
        cluster.fault("http", path_prefix="/api/v2/processors", action="status", status=500)
        wait_for("the changefeed lags", lambda: lag_seconds(cluster) > 11)
        stop.delete()
        wait_for("the report says why it waits", lambda: stop.said(changefeed, "Check the Kafka brokers"))
        stop.hold(5)
        assert not cluster.judge()["resigns"]

        cluster.fault("sink_hangs", enabled=False)
        cure = "docs/operations.md#ticdc-does-not-exit-after-sigterm"

        def messages_with_cure():
            messages = [status["message"] for status in cluster.statuses(stop.report)]
            return [message for message in messages if "has accepted a resignation" in message and cure in message]
        wait_for("TiCDC gets SIGTERM", lambda: stop.event("sigterm"))
        messages = wait_for("the report has had the cure", messages_with_cure)
        assert not any("other TiCDC pods" in message for message in messages), messages
        cluster.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{stop.pod}/ticdc/kill", {"signal": signal.SIGABRT})
        wait_for("another capture is the owner", cluster.ticdc_owner_pod)
        assert secret not in all_output(cluster, stop.report)
