"""TiCDC's preStop hook is the user's own: it comes late, leaves early, or never reaches the sidecar."""
import contextlib
import os
import re
import signal
import subprocess
from pathlib import Path

from claims import Stop, is_moving
from harness import PATIENCE_S, PODS, Cluster, wait_for
from scenarios_drain_limit import final_report
from scenarios_reports import events_of

INSTALL = Path(__file__).parents[2] / "docs" / "install.md"
SLOW = ("--move-ms", "5000")
LATE_S = 20  # twice the time after which a sidecar's lone hook suggests that TiCDC is down
LATE = f'sleep {LATE_S}; exec "$@"'
# The sidecar blames the hook only if TiCDC has responded afterwards, because a crash ends a hook, too. kube-sim sends
# SIGTERM as soon as a hook ends, so these hooks end only when the scenario calls let_hook_end().
AWAITS_SCENARIO = 'until [ -e "$0.may-end" ]; do sleep 0.1; done'
FAILS = f"{AWAITS_SCENARIO}; exit 127"
GIVES_UP = f'"$@" & echo $! >"$0.pid"; {AWAITS_SCENARIO}; exit 124'
SMALL = {"pods": 2, "changefeeds": 2, "tables": 4}


def with_script(script):
    """Returns a kind of Cluster whose TiCDC hook is a shell script. Its arguments are the chart's hook.

    The names of the files that it shares with the scenario begin with its $0."""
    class Scripted(Cluster):
        def containers(self, *args, **kwargs):
            ticdc, sidecar = super().containers(*args, **kwargs)
            ticdc["lifecycle"]["preStop"]["exec"]["command"][:0] = ["sh", "-c", script, f"{self.dir}/hook"]
            return ticdc, sidecar
    return Scripted


def let_hook_end(stop):
    Path(stop.cluster.dir, "hook.may-end").touch()


def wait_for_hook(stop, waits):
    """Returns when the sidecar has seen TiCDC's hook come, or leave."""
    line = f"\nticdc_drain_hook_waiting {int(waits)}\n"
    wait_for(f"the sidecar says {line.strip()}", lambda: line in stop.cluster.ask_sidecar(stop.pod, "/metrics"))


def wait_for_response(stop):
    """The sidecar sends one drain request at a time, so the second from now shows that it has the first response."""
    answered = len(stop.answers())
    wait_for("TiCDC has responded to the sidecar", lambda: len(stop.answers()) >= answered + 2)


def warnings_of(cluster):
    """Leaves out NotReady, which any TiCDC causes that starts slowly."""
    return [event["reason"] for event in cluster.events()
            if event["type"] == "Warning" and event["reason"] != "NotReady"]


def hook_missing(report):
    return next((condition for condition in report["conditions"] if condition["type"] == "HookMissing"), None)


@contextlib.contextmanager
def hook_is_named(stop, phase, fact="never reached.*curl"):
    """Deletes the pod. The block brings its hook to an end."""
    ticdc = stop.cluster.pod(stop.pod)["spec"]["containers"][0]
    words = [ticdc.get("image", ""), *ticdc["lifecycle"]["preStop"]["exec"]["command"]]
    text = "".join(f"{word} " for word in words if not word.startswith("Pod: "))
    checksum = subprocess.run(["cksum"], input=text, capture_output=True, text=True, check=True).stdout.split()[0]

    yield stop.delete()
    report = final_report(stop)
    assert report["phase"] == phase, report
    for message in report["message"], hook_missing(report)["message"]:
        assert re.search(f"preStop hook {fact}.*ticdc.hook", message), report
    assert "TiCDC's log" not in report["message"], report
    assert hook_missing(report)["reason"] == f"Checksum{checksum}", report
    events = wait_for("its last event", lambda: events_of(stop, phase))
    assert [event["type"] for event in events] == ["Warning"], events


def scenario_missing_hook_is_named():
    with with_script(FAILS)("N1", **SMALL) as cluster:
        cluster.fault("freeze")
        with hook_is_named(Stop(cluster), "Undrained") as stop:
            wait_for_response(stop)
            let_hook_end(stop)


def scenario_hook_that_fails_at_once_is_reported():
    # Whether the report blames the hook or TiCDC depends on a race with SIGTERM.
    with with_script("exit 127")("N1", **SMALL) as cluster:
        cluster.fault("freeze")
        stop = Stop(cluster).delete()
        assert final_report(stop)["phase"] == "Undrained", stop.status()
        events = wait_for("its last event", lambda: events_of(stop, "Undrained"))
        assert [event["type"] for event in events] == ["Warning"], events


def scenario_missing_hook_is_named_although_the_pod_was_empty():
    """test_sidecar_prestop_policy.c checks how soon after TiCDC the sidecar stops."""
    with with_script(f"sleep {LATE_S}; {FAILS}")("N1", **SMALL) as cluster:
        with hook_is_named(Stop(cluster), "Drained") as stop:
            cluster.wait_phase(stop.report, "Drained")
            let_hook_end(stop)
        wait_for("the sidecar stops", lambda: stop.event("sigterm", "ticdc-drain"))


def scenario_missing_hook_is_named_before_the_grace_period_ends():
    with with_script("exec sleep infinity")("N1", **{**SMALL, "grace": 60}) as cluster:
        with hook_is_named(Stop(cluster), "Drained") as stop:
            wait_for("the kubelet gives the hook up", lambda: stop.event("sigterm"), PATIENCE_S + cluster.grace)


def check_late_hook_is_served(family, reason):
    with with_script(LATE)(family, **SMALL) as cluster:
        stop = Stop(cluster, cluster.pods[-1]).delete()
        assert stop.end()["reason"] == reason
        report = final_report(stop)
        assert report["reason"] == reason and not hook_missing(report), report
        # The sidecar sends the Event beside the report, so the Event can arrive later.
        wait_for("the Event", lambda: any(event["reason"] == report["phase"] for event in cluster.events()))
        return warnings_of(cluster)


def scenario_late_hook_of_a_drained_pod():
    assert not check_late_hook_is_served("N1", "ProvenEmpty")


def scenario_late_hook_of_an_undrainable_pod():
    assert not check_late_hook_is_served("N0", "Undrainable")


def scenario_late_hook_of_a_pod_that_runs_out_of_time():
    limit = ("--max-drain-seconds", str(LATE_S + 3))  # unlike the grace period, it has no kubelet behind it
    with with_script(LATE)("N1", sidecar_args=limit, **SMALL) as cluster:
        cluster.fault("freeze")
        stop = Stop(cluster).delete()
        stop.undrained("TimedOut")
        report = final_report(stop)
        assert report["reason"] == "TimedOut" and not hook_missing(report), report


def scenario_hook_is_not_awaited_while_the_sidecar_restarts():
    with Cluster("N1", **SMALL) as cluster:
        stop = Stop(cluster)
        spec = cluster.pod(stop.pod)["spec"]
        spec["containers"][1]["image"] = "next"
        cluster.kube("PATCH", f"{PODS}/{stop.pod}", {"spec": spec})
        wait_for("the restart begins", lambda: stop.event("prestop-begin", "ticdc-drain"))
        stop.delete().drained()
        report = final_report(stop)
        assert report["phase"] == "Drained" and not hook_missing(report), report
        assert not warnings_of(cluster), cluster.events()


def scenario_leaving_hook_is_named():
    with with_script(GIVES_UP)("N1", **SMALL) as cluster:
        cluster.fault("freeze")
        with hook_is_named(Stop(cluster), "Undrained", "left before.*time limit") as stop:
            wait_for("its drain is on", lambda: is_moving(stop))
            wait_for_hook(stop, waits=True)
            os.kill(int(Path(cluster.dir, "hook.pid").read_text(encoding="ascii")), signal.SIGTERM)
            wait_for_hook(stop, waits=False)
            wait_for_response(stop)
            let_hook_end(stop)


def scenario_leaving_hook_that_asks_again_is_no_fault():
    script = 'until timeout 3 "$@"; do sleep 0.2; done'
    with with_script(script)("N1", sim_args=SLOW, **SMALL) as cluster:
        stop = Stop(cluster).delete()
        stop.drained()
        assert not hook_missing(final_report(stop))


def scenario_leaving_hook_is_not_blamed_for_a_crash():
    with Cluster("N1", **SMALL) as cluster:
        cluster.fault("freeze", work="maintainers")
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop))
        wait_for_hook(stop, waits=True)
        cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc/kill")
        report = final_report(stop)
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

    with Wget("N1", sim_args=("--move-ms", "2000"), **SMALL) as cluster:
        stop = Stop(cluster).delete()
        stop.drained()
        assert not hook_missing(final_report(stop))
