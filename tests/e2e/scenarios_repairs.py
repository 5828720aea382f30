"""What a replay records in the reports, and what resume and the gauge of TicdcRowsAtRisk make of a repair."""

import re
import time

import alarms
from claims import PAUSE_OFF, Stop, cluster_of, followers
from harness import DRAINS, wait_for
from scenarios_autopause import FIRST, SMALL
from scenarios_commands import Commands

WARNING = "garbage collection"
TWENTY_SECONDS_TSO = 20000 << 18


def stop_beside_a_hang(cluster, commands):
    """Returns the stop and its checkpoint. The changefeed is left paused, and its sink works again."""
    stopping, sick = followers(cluster)
    cluster.fault("connection_hangs", capture=cluster.capture_of(sick)["id"], changefeeds=[FIRST], ago_ms=80000)
    stop = Stop(cluster, stopping).delete()
    wait_for("the report is finished", lambda: stop.status().get("completionTime"), interval=0.2)
    entry, = stop.status()["laggingChangefeeds"]
    assert entry["atRisk"], entry
    cluster.wait_replaced(stopping, stop.uid)
    commands.run("pause", FIRST)
    cluster.fault("connection_hangs", enabled=False)
    return stop, entry["checkpointTs"]


def catch_up(commands):
    now_tso = int(time.time() * 1000) << 18
    wait_for("it has caught up", lambda: commands.checkpoint(FIRST) > now_tso, interval=0.5)


def recorded_starts(stop):
    return [replay["fromTs"] for replay in stop.status().get("repair", {}).get("replays", [])]


def expect_gauge(cluster, is_open):
    def agrees(pod):
        metrics = cluster.ask_sidecar(pod, "/metrics")
        sample = re.search(r"(?m)^ticdc_drain_last_rows_at_risk_timestamp_seconds (\d+)$", metrics)
        return sample and (sample[1] != "0") == is_open
    wait_for(f"each sidecar's gauge is {'a time' if is_open else 0}", lambda: all(map(agrees, cluster.pods)))


def risky_cluster():
    return cluster_of("N1", early_allowed=True, sidecar_args=PAUSE_OFF, **{**SMALL, "pods": 3})


@alarms.expect_risk()  # A pod stops beside a hung sink, and nothing pauses its changefeed.
def scenario_repair_outlasts_a_second_replay():
    with risky_cluster() as cluster:
        commands = Commands(cluster)
        stop, tso = stop_beside_a_hang(cluster, commands)
        expect_gauge(cluster, is_open=True)
        commands.refuses("resume", FIRST, says=WARNING, answer="no\n")

        commands.run("replay", FIRST, "--from", tso, "--yes")
        assert recorded_starts(stop) == [tso], stop.status()
        expect_gauge(cluster, is_open=False)
        catch_up(commands)

        commands.run("pause", FIRST)
        commands.run("replay", FIRST, "--from", commands.checkpoint(FIRST) - TWENTY_SECONDS_TSO, "--yes")
        catch_up(commands)
        commands.run("pause", FIRST)
        assert WARNING not in commands.run("resume", FIRST)
        assert recorded_starts(stop) == [tso], stop.status()
        expect_gauge(cluster, is_open=False)

        # An interrupted replay has left only its note. The first of these two is in no note any more.
        cluster.kube("PATCH", f"{DRAINS}/{stop.report}/status", {"status": {"repair": None}})
        expect_gauge(cluster, is_open=True)
        commands.run("pause", FIRST)
        commands.run("replay", FIRST, "--from", int(tso) - 1, "--yes")
        cluster.kube("PATCH", f"{DRAINS}/{stop.report}/status", {"status": {"repair": None}})
        expect_gauge(cluster, is_open=True)
        commands.run("pause", FIRST)
        assert WARNING not in commands.run("resume", FIRST)
        assert recorded_starts(stop) == [str(int(tso) - 1)], stop.status()


@alarms.expect_risk()  # A pod stops beside a hung sink, and nothing pauses its changefeed.
def scenario_repair_by_closing_ends_the_alert_and_the_question():
    """The daemons go on writing reports and Leases, and one starts anew. The note stays."""
    with risky_cluster() as cluster:
        commands = Commands(cluster)
        stop, _ = stop_beside_a_hang(cluster, commands)
        expect_gauge(cluster, is_open=True)
        repair = {"closeTime": "2030-01-01T00:00:00Z", "note": "the tables are equal"}
        cluster.kube("PATCH", f"{DRAINS}/{stop.report}/status", {"status": {"repair": repair}})
        expect_gauge(cluster, is_open=False)
        assert WARNING not in commands.run("resume", FIRST)
        catch_up(commands)

        wait_for("all are ready", lambda: all(map(cluster.is_ready, cluster.pods)))
        later = Stop(cluster, stop.pod).delete()
        later.drained()
        cluster.wait_replaced(later.pod, later.uid)
        expect_gauge(cluster, is_open=False)
        assert stop.status()["repair"] == repair, stop.status()
