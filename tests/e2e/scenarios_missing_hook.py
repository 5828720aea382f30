"""TiCDC's preStop hook is the user's own: it comes late, leaves early, or never reaches the sidecar."""
import re
import subprocess
from pathlib import Path

from claims import Stop, is_moving
from harness import PODS, Cluster, wait_for
from scenarios_reports import events_of

INSTALL = Path(__file__).parents[2] / "docs" / "install.md"
SLOW = ("--move-ms", "5000")
LATE_S = 20  # twice the time after which a sidecar's lone hook suggests that TiCDC is down
LATE = f'sleep {LATE_S}; exec "$@"'
# The sidecar blames the hook only if TiCDC has responded afterwards, because a crash ends a hook, too. So these hooks
# leave it time to ask: kube-sim sends SIGTERM as soon as a hook ends.
TIME_TO_ASK_S = 2
FAILS = f"sleep {TIME_TO_ASK_S}; exit 127"
GIVES_UP = f'timeout 3 "$@"; sleep {TIME_TO_ASK_S}; exit 124'


def with_script(script):
    """Returns a kind of Cluster whose TiCDC hook is a shell script. Its arguments are the chart's hook."""
    class Scripted(Cluster):
        def containers(self, *args, **kwargs):
            ticdc, sidecar = super().containers(*args, **kwargs)
            ticdc["lifecycle"]["preStop"]["exec"]["command"][:0] = ["sh", "-c", script, "sh"]
            return ticdc, sidecar
    return Scripted


def closed_report(stop):
    wait_for("the report is closed", lambda: stop.status().get("completionTime"), 60)
    return stop.status()


def hook_missing(report):
    return next((condition for condition in report["conditions"] if condition["type"] == "HookMissing"), None)


def check_hook_is_named(stop, phase, fact="never reached.*curl"):
    ticdc = stop.cluster.pod(stop.pod)["spec"]["containers"][0]
    words = [ticdc.get("image", ""), *ticdc["lifecycle"]["preStop"]["exec"]["command"]]
    text = "".join(f"{word} " for word in words if not word.startswith("Pod: "))
    checksum = subprocess.run(["cksum"], input=text, capture_output=True, text=True, check=True).stdout.split()[0]

    report = closed_report(stop.delete())
    assert report["phase"] == phase, report
    for message in report["message"], hook_missing(report)["message"]:
        assert re.search(f"preStop hook {fact}.*ticdc.hook", message), report
    assert "TiCDC's log" not in report["message"], report
    assert hook_missing(report)["reason"] == f"Checksum{checksum}", report
    events = wait_for("its last event", lambda: events_of(stop, phase), 10)
    assert [event["type"] for event in events] == ["Warning"], events


def scenario_missing_hook_is_named():
    with with_script(FAILS)("N1", pods=2, changefeeds=2, tables=4, sim_args=SLOW) as cluster:
        check_hook_is_named(Stop(cluster), "Undrained")


def scenario_hook_that_fails_at_once_is_reported():
    # Whether the report blames the hook or TiCDC depends on a race with SIGTERM.
    with with_script("exit 127")("N1", pods=2, changefeeds=2, tables=4, sim_args=SLOW) as cluster:
        stop = Stop(cluster).delete()
        assert closed_report(stop)["phase"] == "Undrained", stop.status()
        events = wait_for("its last event", lambda: events_of(stop, "Undrained"), 10)
        assert [event["type"] for event in events] == ["Warning"], events


def scenario_missing_hook_is_named_although_the_pod_was_empty():
    # The time in which this hook fails lets the drain win.
    with with_script(f"sleep {LATE_S}; exit 127")("N1", pods=2, changefeeds=2, tables=4) as cluster:
        stop = Stop(cluster)
        check_hook_is_named(stop, "Drained")
        sidecar_stop = wait_for("the sidecar stops", lambda: stop.event("sigterm", "ticdc-drain"), 10)
        delay_ms = sidecar_stop["t"] - stop.event("exited")["t"]
        assert delay_ms < 3000, f"the sidecar stayed {delay_ms} ms longer than TiCDC"


def scenario_missing_hook_is_named_before_the_grace_period_ends():
    with with_script("exec sleep 100")("N1", pods=2, changefeeds=2, tables=4, grace=25) as cluster:
        check_hook_is_named(Stop(cluster), "Drained")


def check_late_hook_is_served(family, reason, **options):
    with with_script(LATE)(family, changefeeds=2, tables=4, grace=120, **options) as cluster:
        stop = Stop(cluster, cluster.pods[-1]).delete()
        assert stop.end(LATE_S + 40)["reason"] == reason
        report = closed_report(stop)
        assert report["reason"] == reason and not hook_missing(report), report
        # The sidecar sends the Event beside the report, so the Event can arrive later.
        wait_for("the Event", lambda: any(event["reason"] == report["phase"] for event in cluster.events()), 10)
        return [event["reason"] for event in cluster.events() if event["type"] == "Warning"]


def scenario_late_hook_of_a_drained_pod():
    assert not check_late_hook_is_served("N1", "ProvenEmpty", pods=2)


def scenario_late_hook_of_an_undrainable_pod():
    warnings = check_late_hook_is_served("N0", "Undrainable", pods=2)
    assert warnings == ["Undrained"], warnings


def scenario_late_hook_of_a_pod_that_runs_out_of_time():
    with with_script(LATE)("N1", pods=2, changefeeds=2, tables=4, grace=LATE_S + 8) as cluster:
        cluster.fault("freeze")
        stop = Stop(cluster).delete()
        stop.undrained("TimedOut")
        report = closed_report(stop)
        assert report["reason"] == "TimedOut" and not hook_missing(report), report


def scenario_hook_is_not_awaited_while_the_sidecar_restarts():
    with Cluster("N1", pods=2, changefeeds=2, tables=4, grace=120) as cluster:
        stop = Stop(cluster)
        spec = cluster.pod(stop.pod)["spec"]
        spec["containers"][1]["image"] = "next"
        cluster.kube("PATCH", f"{PODS}/{stop.pod}", {"spec": spec})
        wait_for("the restart begins", lambda: stop.event("prestop-begin", "ticdc-drain"))
        stop.delete().drained(45)
        report = closed_report(stop)
        assert report["phase"] == "Drained" and not hook_missing(report), report
        assert not [event for event in cluster.events() if event["type"] == "Warning"], cluster.events()


def scenario_leaving_hook_is_named():
    with with_script(GIVES_UP)("N1", pods=2, changefeeds=2, tables=4, sim_args=("--move-ms", "15000")) as cluster:
        check_hook_is_named(Stop(cluster), "Undrained", "left before.*time limit")


def scenario_leaving_hook_that_asks_again_is_no_fault():
    script = 'until timeout 3 "$@"; do sleep 0.2; done'
    with with_script(script)("N1", pods=2, changefeeds=2, tables=4, sim_args=SLOW) as cluster:
        stop = Stop(cluster).delete()
        stop.drained()
        assert not hook_missing(closed_report(stop))


def scenario_leaving_hook_is_not_blamed_for_a_crash():
    with Cluster("N1", pods=2, changefeeds=2, tables=4) as cluster:
        cluster.fault("freeze", work="maintainers")
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop), 60)
        cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc/kill")
        report = closed_report(stop)
        assert report["reason"] == "CaptureGone" and not hook_missing(report), report


def scenario_missing_hook_is_cured_by_the_value_in_the_manual():
    script = re.search(r"(?m)^ +- (.*wget.*)$", INSTALL.read_text(encoding="utf-8"))[1]

    class Wget(Cluster):
        def containers(self, *args, **kwargs):
            ticdc, sidecar = super().containers(*args, **kwargs)
            hook = ticdc["lifecycle"]["preStop"]["exec"]
            url = next(word for word in hook["command"] if word.endswith("/stop"))
            line = script.replace("http://localhost:8321/stop", url).replace("wget", "busybox wget")
            hook["command"] = ["sh", "-c", line]
            return ticdc, sidecar

    with Wget("N1", pods=2, changefeeds=2, tables=4, sim_args=("--move-ms", "2000")) as cluster:
        stop = Stop(cluster).delete()
        stop.drained()
        assert not hook_missing(closed_report(stop))
