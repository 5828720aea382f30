"""The commands changefeeds, pause, resume and replay, started as `kubectl exec` starts them.

simulate-commands has their stories. These scenarios add real processes with their locks and input, TLS, passwords,
TiCDC's responses as text, and what that simulation lacks: classic TiCDC, garbage collection, failed changefeeds,
and more than four changefeeds.
"""

import json
import signal
import subprocess
import time
from pathlib import Path

from claims import cluster_of, daemon_of, followers
from harness import NAMESPACE, PATIENCE_S, wait_for
from scenarios_autopause import FIRST, LAG_MS, SECOND, SMALL, THIRD, accepted, let_lag, sink_unreachable

# Each command ends within this time. A judge of simulate-commands checks that.
COMMAND_S = 75
MINUTE_TSO = 60000 << 18
LEASE = f"/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases/ticdc-drain-ticdc"


class Commands:
    """Runs the program with the environment of a pod's sidecar, and without its arguments."""

    def __init__(self, cluster, pod=None):
        self.program = f"{cluster.build}/ticdc-drain-sidecar"
        variables = Path(f"/proc/{daemon_of(cluster, pod or cluster.ticdc_owner_pod())}/environ").read_text()
        self.environment = dict(variable.split("=", 1) for variable in variables.split("\0") if variable)

    def start(self, *words):
        return subprocess.Popen([self.program, *map(str, words)], env=self.environment, text=True,
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run(self, *words, says="", status=0, answer=""):
        return expect(self.start(*words), says, status, answer)

    def refuses(self, *words, says, answer=""):
        return self.run(*words, says=says, status=1, answer=answer)

    def row(self, changefeed):
        header, *rows = (line.split() for line in self.run("changefeeds").splitlines())
        return next(dict(zip(header, row)) for row in rows if row[0] == f"default/{changefeed}")

    def checkpoint(self, changefeed):
        return int(self.row(changefeed)["CHECKPOINT"])


def expect(process, says="", status=0, answer=""):
    try:
        output, _ = process.communicate(answer, PATIENCE_S + COMMAND_S)
    finally:
        process.kill()
    assert process.returncode == status and says in output, (process.args, process.returncode, output)
    assert "Sanitizer" not in output and "runtime error" not in output, output
    return output


def read_until(process, text):
    assert any(text in line for line in process.stdout), f"{process.args} has not said {text}"


def replays(cluster):
    return [event["start_tso"] for event in cluster.judge()["timeline"] if event["event"] == "replay"]


def requests(cluster):
    return [kind for kind, _ in accepted(cluster)]


def hang_in_one_pod(cluster):
    sick = followers(cluster)[0]
    cluster.fault("connection_hangs", capture=cluster.capture_of(sick)["id"], changefeeds=[FIRST], ago_ms=LAG_MS)
    return sick


def play_incident(cluster, commands):
    sick = hang_in_one_pod(cluster)
    wait_for("only the sick pod is named", lambda: commands.row(FIRST)["HELD-BACK-BY"] == sick)
    before = commands.checkpoint(FIRST)
    commands.run("pause", "--lagging", says=f"{FIRST}: paused")
    assert (commands.row(FIRST)["STATE"], commands.row(FIRST)["PAUSED-BY"]) == ("stopped", "user")
    assert commands.row(SECOND)["STATE"] == "normal"

    cluster.fault("connection_hangs", enabled=False)
    commands.run("resume", FIRST, says="its checkpoint advances")
    commands.run("pause", f"default/{FIRST}")
    assert commands.checkpoint(FIRST) > before
    commands.run("replay", FIRST, "--from", before, answer="y\n", says="DDLs are repeated")
    commands.run("replay", FIRST, "--from", before, says="already begun")
    assert set(replays(cluster)) == {before} and commands.row(FIRST)["STATE"] == "normal", replays(cluster)


def scenario_commands_with_tls_and_a_password():
    with cluster_of("N1", tls=True, password="right", **SMALL) as cluster:
        cluster.configure("auth_401", user="drainer", password="right")
        commands = Commands(cluster)
        play_incident(cluster, commands)
        assert requests(cluster) == ["pause", "resume", "pause", "replay"], requests(cluster)

        cluster.fault("auth_401", enabled=False)
        cluster.fault("auth_401", user="drainer", password="changed")
        commands.refuses("pause", FIRST, SECOND, THIRD, says="refuses the sidecar's user or password")
        logins = [event["result"] for event in cluster.judge()["timeline"] if event["event"] == "login"]
        assert len(logins) - logins.count("accepted") == 1, logins


def scenario_commands_in_the_controller_of_classic_ticdc():
    with cluster_of("C", tls=True, installed=False, **SMALL) as cluster:
        play_incident(cluster, Commands(cluster, "preflight"))


def scenario_commands_replay_reads_its_answer_and_ticdcs_refusal():
    with cluster_of("N1", **SMALL) as cluster:
        commands = Commands(cluster)
        commands.run("pause", FIRST)
        start = commands.checkpoint(FIRST) - MINUTE_TSO
        for answer in ("", "no\n"):
            commands.refuses("replay", FIRST, "--from", start, answer=answer, says="nothing was replayed")
        commands.refuses("replay", FIRST, "--from", start - 60 * MINUTE_TSO, "--yes", says="copy the tables")
        assert replays(cluster) == []


def scenario_commands_replay_reads_the_error_of_a_failed_start():
    with cluster_of("N1", **SMALL) as cluster:
        commands = Commands(cluster)
        commands.run("pause", FIRST)
        start = commands.checkpoint(FIRST) - 5 * MINUTE_TSO
        cluster.fault("sink_is_read_only", changefeeds=[FIRST], ddl_unix_ms=(start + MINUTE_TSO) >> 18)
        commands.refuses("replay", FIRST, "--from", start, "--yes", says="--read-only")
        commands.run("pause", FIRST)
        cluster.fault("sink_is_read_only", enabled=False)
        commands.run("replay", FIRST, "--from", start, "--yes")
        starts = [event["unix_ms"] for event in cluster.judge()["timeline"] if event["event"] == "tables_start"]
        assert starts == [start >> 18], starts


def scenario_commands_replay_names_what_it_does_not_repair():
    with cluster_of("N1", sim_args=("--sink-uri", "kafka+ssl://broker/topic"), **SMALL) as cluster:
        commands = Commands(cluster)
        cluster.configure("is_bidirectional", changefeeds=[SECOND])
        commands.run("pause", FIRST, SECOND, THIRD)
        start_ms = (commands.checkpoint(FIRST) >> 18) // 1000 * 1000 - 60000
        start = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(start_ms / 1000))
        said = commands.run("replay", FIRST, SECOND, THIRD, "--from", start, "--yes")
        assert f"the sink of default/{FIRST} is read by consumers" in said, said
        assert f"the replication of default/{SECOND} is bidirectional" in said, said
        assert replays(cluster) == [start_ms << 18] * 3, replays(cluster)


def scenario_commands_pause_the_good_names_beside_bad_names():
    with cluster_of("N1", **SMALL) as cluster:
        commands = Commands(cluster)
        said = commands.refuses("pause", "a_b", "c d", f"basic/{FIRST}", SECOND, says=f"{SECOND}: paused until")
        assert said.count("\nerror: ") == 2 and 'ignores the keyspace "basic"' in said, said
        commands.refuses("resume", f"tidb/{SECOND}", says="does not accept this name")
        commands.refuses("replay", f"tidb/{SECOND}", "--from", commands.checkpoint(SECOND), "--yes", says="nothing was")
        assert accepted(cluster) == [("pause", SECOND)], accepted(cluster)


def scenario_commands_cure_half_done_requests():
    with cluster_of("N1", **SMALL) as cluster:
        commands = Commands(cluster)
        cluster.fault("pause_meets_resignation", changefeeds=[FIRST], count=1)
        commands.run("pause", FIRST, says="paused until you resume it")
        assert requests(cluster) == ["pause", "pause"], requests(cluster)
        with sink_unreachable(cluster, FIRST):
            commands.refuses("resume", FIRST, says="reach the sink")
        cluster.fault("resume_is_cut_off", changefeeds=[FIRST], count=1)
        commands.run("resume", FIRST, says="its checkpoint advances")
        cluster.fault("rest", changefeed=SECOND, state="failed", ms=100)
        commands.run("resume", SECOND, says="its checkpoint advances")


def backdate_notes(cluster, span_ms):
    notes = {key: json.loads(text) for key, text in cluster.kube("GET", LEASE)["metadata"]["annotations"].items()}
    older = {key: json.dumps({**note, "unixMs": note["unixMs"] - span_ms}) for key, note in notes.items()}
    cluster.kube("PATCH", LEASE, {"metadata": {"annotations": older}})


def scenario_commands_go_on_after_ctrl_c():
    """A dispatcher manager stays. The wait for it counts from the pause, and not from the last command."""
    with cluster_of("N1", **SMALL) as cluster:
        commands = Commands(cluster)
        cluster.fault("manager_stays", changefeeds=[FIRST], closed=True, count=1)
        commands.run("pause", FIRST, says="has not closed it yet")
        commands.refuses("replay", FIRST, "--from", commands.checkpoint(FIRST), "--yes", says="has not finished")
        interrupted = commands.start("resume", FIRST)
        read_until(interrupted, "still closing")
        repeated = commands.start("resume", FIRST)
        read_until(repeated, "waiting for an earlier command")
        assert requests(cluster) == ["pause"], requests(cluster)

        # The first command would restore its note, and the second reads that note as soon as it has the lock.
        repeated.send_signal(signal.SIGSTOP)
        try:
            interrupted.terminate()
            expect(interrupted, status=-signal.SIGTERM)
            backdate_notes(cluster, 150000)
        finally:
            repeated.send_signal(signal.SIGCONT)
        expect(repeated, "its checkpoint advances")
        assert requests(cluster) == ["pause", "resume", "pause", "resume"], requests(cluster)
        assert not cluster.kube("GET", LEASE)["metadata"].get("annotations")


def scenario_commands_pause_all_batches_before_anything_else():
    with cluster_of("N1", pods=2, changefeeds=120, tables=120) as cluster:
        commands = Commands(cluster)
        let_lag(cluster, *(f"changefeed-{index:03d}" for index in range(120)))
        cluster.kube_sim("POST", "/sim/fault", {"resource": "drainrequests", "action": "status", "status": 403})
        commands.refuses("pause", "--lagging", says="403")
        cluster.kube_sim("DELETE", "/sim/fault")
        assert commands.run("changefeeds").count(" stopped ") == 120
