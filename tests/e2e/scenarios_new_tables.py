"""A table that follows its maintainer can cost a new table its first rows, so the tables leave first."""

import time

import alarms
import lost_rows
from claims import Stop, cluster_of
from harness import wait_for
from scenarios_ends import Said
from scenarios_outages import fault_once_draining, warning_about

FIRST_THREE = [f"changefeed-{number:03}" for number in range(3)]


def followers_of(cluster, stop: Stop) -> list[str]:
    """Returns the tables that have begun to leave the pod after their maintainer."""
    departed: set[str] = set()
    followers = []
    for event in cluster.judge()["timeline"]:
        if event["event"] != "move_start" or event["origin"] != stop.id:
            continue
        if event["work"] == "maintainers":
            departed.add(event["name"])
        elif event["name"].split("/")[0] in departed:
            followers.append(event["name"])
    assert departed, "no maintainer has left the pod"
    return followers


def count_departures(cluster, stop: Stop) -> int:
    return sum(event["event"] == "move_start" and event["origin"] == stop.id for event in cluster.judge()["timeline"])


def scenario_tables_leave_before_their_maintainers():
    for changefeeds, tables in ((6, 54), (3, 2400), (150, 900)):
        with cluster_of("N1", changefeeds=changefeeds, tables=tables, grace=600) as cluster:
            if changefeeds > 100:
                # On a busy machine, so many balancers return tables faster than they leave, and the sidecar gives up.
                cluster.configure("tables_unbalanced")
            else:
                cluster.configure("balance_together", ms=5000)  # each balancer has a timer of its own
            stop = Stop(cluster).delete()
            stop.drained(180)
            assert not followers_of(cluster, stop), (changefeeds, tables)


def scenario_drain_ends_beside_balancers_that_each_have_their_own_timer():
    """Ten of them often return the tables that leave first. The sidecar repeats the moves, or drains without them."""
    with cluster_of("N1", grace=600) as cluster:
        cluster.configure("balance_together", ms=5000)
        Stop(cluster).delete().drained(120)


def scenario_own_moves_raise_no_alarm():
    with cluster_of("N1", changefeeds=6, tables=54, sim_args=("--move-ms", "2000")) as cluster, Said(cluster) as said:
        stop = Stop(cluster).delete()
        stop.drained(60)
        messages = [status["message"] for status in said.of(stop)]
        assert any("when the tables of its maintainers have left" in message for message in messages), messages
        assert not any("unfinished moves" in message for message in messages), messages


def scenario_tables_leave_first_in_a_request_with_tls():
    with cluster_of("N1", changefeeds=6, tables=54, tls=True) as cluster:
        stop = Stop(cluster)
        cluster.apply("maintenance", podName=stop.pod)
        cluster.wait_phase("maintenance", "Drained")
        assert not followers_of(cluster, stop)


def scenario_tables_leave_first_when_the_name_of_their_pod_is_gone():
    """A headless Service stops resolving the name of a terminating pod, which is the maintainers' address."""
    with cluster_of("N1", changefeeds=6, tables=54, tls=True, names=True) as cluster:
        stop = Stop(cluster).delete()
        stop.drained(60)
        assert not followers_of(cluster, stop)
        assert '"event":"move_refused"' not in cluster.log_of(stop.pod)


# If these slow moves overlap for 10 s, the checkpoint stands still as beside a hung sink, and the stop is marked.
@alarms.expect_risk()
def scenario_tables_that_are_created_too_fast_end_the_wait_without_a_drain():
    """A move takes longer than the next table needs to land in the emptied pod."""
    with cluster_of("N1", early_allowed=True, changefeeds=3, tables=27, grace=600,
                    sim_args=("--move-ms", "4000")) as cluster:
        stop = Stop(cluster)
        cluster.configure("creates_tables", changefeeds=FIRST_THREE, every_ms=300)
        began_s = time.monotonic()
        stop.delete().undrained("Undrainable", "is creating tables", timeout=40)
        assert time.monotonic() - began_s >= 10
        assert not stop.answers() and not lost_rows.of_new_tables(cluster)


def scenario_tables_that_are_created_too_fast_make_a_request_wait():
    with cluster_of("N1", changefeeds=3, tables=27, sim_args=("--move-ms", "4000")) as cluster:
        stop = Stop(cluster)
        cluster.configure("creates_tables", changefeeds=FIRST_THREE, every_ms=300)
        cluster.apply("maintenance", podName=stop.pod)
        wait_for("the request says why it waits",
                 lambda: "is creating tables" in cluster.status("maintenance").get("message", ""), 40)
        assert not stop.answers()
        cluster.configure("creates_tables", enabled=False)
        cluster.wait_phase("maintenance", "Drained", timeout=120)
        assert not followers_of(cluster, stop)


@alarms.expect_risk()
def scenario_tables_that_must_follow_are_marked_only_beside_a_new_table():
    with cluster_of("N1", changefeeds=6, tables=54, grace=600, sim_args=("--split", "6", "--parts", "2")) as cluster:
        stop = Stop(cluster)
        began_ms = time.time() * 1000
        with fault_once_draining(stop, "creates_tables", changefeeds=FIRST_THREE, every_ms=300):
            stop.delete()
        stop.drained(60)
        followed = {name.split("/")[0] for name in followers_of(cluster, stop)}
        assert followed & set(FIRST_THREE) and followed - set(FIRST_THREE), followed
        wait_for("the report is finished", lambda: "completionTime" in stop.status())
        marks = {entry["changefeed"].split("/")[1]: entry
                 for entry in stop.status().get("laggingChangefeeds", ()) if entry.get("atRisk")}
        assert marks.keys() == followed & set(FIRST_THREE), marks
        for entry in marks.values():
            assert entry["reason"] == "NewTable" and int(entry["checkpointTs"]) >> 18 <= began_ms, entry


@alarms.expect_risk()
def scenario_tables_that_must_follow_raise_a_warning_when_a_request_ends():
    for has_sidecar in (True, False):
        with cluster_of("N1", changefeeds=6, tables=54, sim_args=("--split", "6", "--parts", "2")) as cluster:
            stop = Stop(cluster)
            if not has_sidecar:
                cluster.break_sidecar(stop.pod)
            with fault_once_draining(stop, "creates_tables", changefeeds=FIRST_THREE, every_ms=300):
                cluster.apply("maintenance", podName=stop.pod)
            cluster.wait_phase("maintenance", "Drained", timeout=120)
            followed = {name.split("/")[0] for name in followers_of(cluster, stop)}
            warning = warning_about(stop, "RowsAtRisk")
            assert {name for name in followed if name in warning} == followed & set(FIRST_THREE), warning


@alarms.expect("DrainStalled")
def scenario_tables_of_a_sink_that_has_begun_to_hang_are_not_sent_away():
    with cluster_of("N1", changefeeds=3, tables=27, sim_args=("--move-ms", "4000")) as cluster:
        stop = Stop(cluster)
        cluster.configure("creates_tables", changefeeds=FIRST_THREE, every_ms=300)
        cluster.apply("maintenance", podName=stop.pod)

        def says(words):
            return words in cluster.status("maintenance").get("message", "")

        wait_for("the request waits for the new tables", lambda: says("is creating tables"), 40)
        wait_for("the moves have ended", lambda: not cluster.sim("GET", "/sim/state")["moving"]["dispatchers"])
        cluster.configure("creates_tables", enabled=False)
        cluster.fault("connection_hangs", capture=stop.id, changefeeds=FIRST_THREE, ago_ms=12000)
        departures = count_departures(cluster, stop)
        wait_for("the request waits for the sink", lambda: says("stands still"), 40)
        time.sleep(15)  # The wait for the new tables ends after 10 s.
        assert count_departures(cluster, stop) == departures
        cluster.fault("connection_hangs", enabled=False)
        cluster.wait_phase("maintenance", "Drained", timeout=120)
        assert not followers_of(cluster, stop)
