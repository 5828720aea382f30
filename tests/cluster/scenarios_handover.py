"""Two incidents of one changefeed, and what the next person on call finds of them."""

import re
import stat
import time

from machine import FOLDER
from scenarios_incident import CHANGEFEED, paste, printed_replay, replays
from scenarios_stops import delete
from scenarios_upgrade import busiest_pod
from schedule import runs
from world import World, alarms, unix, wait_for

LAG_S = 20
# Stops that are closer to each other are one incident.
GAP_S = 605
NOTE = 'Compared all 6 tables with sync-diff-inspector: "no difference". No replay is needed. Ticket $OPS-4711.'
PRIVATE = "not-for-a-ticket"
RISK_GAUGE = "ticdc_drain_last_rows_at_risk_timestamp_seconds"


def plugin(world, words, answer="", status=0):
    return paste(world, f'kubectl ticdc-drain {words} -n "$NS"', answer, status)


def states(said):
    """Returns the state of each incident, the newest first."""
    return re.findall(r"(?m)^Incident .*\): (.*)$", said)


def alert_has_a_risk(world):
    lines = [line for pod in world.pods() for line in world.metrics(pod["metadata"]["name"]).splitlines()]
    return any(float(line.split()[-1]) for line in lines if line.startswith(RISK_GAUGE))


def stop_a_pod_beside_a_hang(world):
    """The sink recovers afterwards. Returns the pod."""
    pod = busiest_pod(world)
    world.fault("sink_hangs", changefeeds=[CHANGEFEED])
    time.sleep(LAG_S)  # the lag is the subject
    delete(world, pod)
    world.wait_stopped(pod)
    world.fault("sink_hangs", enabled=False)
    world.wait_settled()
    entry, = world.report(pod)["laggingChangefeeds"]
    assert entry["atRisk"], entry
    wait_for("the alert fires", lambda: alert_has_a_risk(world), 30)
    assert " true " in (table := world.kubectl("get", "drains")), table
    wait_for("the verdict is No", lambda: " No " in world.kubectl("get", "sidecartemplates"), 120)
    assert "WRONG  Rows are AT RISK" in plugin(world, "check", status=1)
    return pod


def expect_no_open_risk(world):
    wait_for("the alert ends", lambda: not alert_has_a_risk(world), 30)
    wait_for("check passes", lambda: "PASSED" in paste(world, 'kubectl ticdc-drain check -n "$NS" || true'), 90)


def replay_the_first(world):
    pod = stop_a_pod_beside_a_hang(world)
    explained = plugin(world, "explain")
    assert states(explained) == ["AT RISK"], explained
    plugin(world, f"pause {CHANGEFEED}")
    plugin(world, f"resume {CHANGEFEED}", "no\n", status=1)
    paste(world, printed_replay(explained), "y\n")
    recorded, = world.report(pod)["repair"]["replays"]
    assert replays(world) == [recorded["fromTs"]], recorded
    expect_no_open_risk(world)
    return pod


def close_the_second(world):
    pod = stop_a_pod_beside_a_hang(world)
    explained = plugin(world, "explain")
    assert states(explained) == ["AT RISK", "REPLAYED"], explained
    close = re.search(r"kubectl ticdc-drain .*close .*", explained)[0]
    assert "Nothing was closed" in paste(world, close, status=1)
    paste(world, re.sub("--note .*", '--note "$NOTE"', close), NOTE=NOTE)
    assert world.report(pod)["repair"]["note"] == NOTE and len(replays(world)) == 1
    expect_no_open_risk(world)


def expect_report(world):
    file = FOLDER / "logs" / f"{world.namespace}.report"
    assert "could not be read" not in plugin(world, f"report {file}")
    text = file.read_text()
    for words in "Server Version", '"closeTime"', '"replays"', "RowsAtRisk", "pause-lagging-seconds: 0", "HELD-BACK-BY":
        assert words in text, words
    assert text.count("==== the log of ") == world.count + 1
    assert PRIVATE not in text and "mysql://" not in text and "eyJ" not in text
    assert stat.S_IMODE(file.stat().st_mode) == 0o600


@runs(on=("1.34",), seconds=850)
@alarms.expect_risk()  # Pods stop beside a hung sink, and nothing pauses its changefeed.
def scenario_handover_of_two_incidents(name):
    """The first is replayed, and the second is closed without a replay. The role `view` sees both."""
    values = {"pauseLaggingSeconds": 0, "extraEnv[0].name": "TEAM_KEY", "extraEnv[0].value": PRIVATE}
    with World(name, changefeeds=3, tables=18, grace=120, values=values, rollout="AllPods") as world:
        world.early_allowed = True
        ended = unix(world.report(replay_the_first(world))["completionTime"])
        time.sleep(max(0, ended + GAP_S - LAG_S - time.time()))  # the gap is the subject
        close_the_second(world)

        assert "REPLAYED" in plugin(world, "status")
        assert states(plugin(world, "explain")) == ["CLOSED", "REPLAYED"]
        world.kubectl("create", "rolebinding", "jane", "--clusterrole=view", "--user=jane")
        assert states(plugin(world, "explain --as=jane")) == ["CLOSED", "REPLAYED"]
        expect_report(world)
        return world.finish()
