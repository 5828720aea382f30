"""TiCDC's preStop hook never reaches the sidecar, or is not curl."""
import re
import subprocess
from pathlib import Path

from claims import Stop
from harness import Cluster, wait_for
from scenarios_reports import events_of

INSTALL = Path(__file__).parents[2] / "docs" / "install.md"
SLOW = ("--move-ms", "5000")


def closed_report(stop):
    wait_for("the report is closed", lambda: stop.status().get("completionTime"), 60)
    return stop.status()


def hook_missing(report):
    return next((condition for condition in report["conditions"] if condition["type"] == "HookMissing"), None)


def check_hook_is_named(stop, phase):
    ticdc = stop.cluster.pod(stop.pod)["spec"]["containers"][0]
    words = [ticdc.get("image", ""), *ticdc["lifecycle"]["preStop"]["exec"]["command"]]
    text = "".join(f"{word} " for word in words if not word.startswith("Pod: "))
    checksum = subprocess.run(["cksum"], input=text, capture_output=True, text=True, check=True).stdout.split()[0]

    report = closed_report(stop.delete())
    assert report["phase"] == phase, report
    assert re.search("preStop hook never reached.*curl.*ticdc.hook", report["message"]), report
    assert "TiCDC's log" not in report["message"], report
    assert hook_missing(report)["reason"] == f"Checksum{checksum}", report
    events = wait_for("its last event", lambda: events_of(stop, phase), 10)
    assert [event["type"] for event in events] == ["Warning"], events


def scenario_missing_hook_is_named():
    with Cluster("N1", pods=2, changefeeds=2, tables=4, hook_args=("--no-such-option",), sim_args=SLOW) as cluster:
        check_hook_is_named(Stop(cluster), "Undrained")


def scenario_missing_hook_is_named_although_the_pod_was_empty():
    class LateFailure(Cluster):
        def containers(self, *args, **kwargs):
            ticdc, sidecar = super().containers(*args, **kwargs)
            # The time in which this hook fails lets the drain win.
            ticdc["lifecycle"]["preStop"]["exec"]["command"][:0] = ["sh", "-c", "sleep 8; exit 127"]
            return ticdc, sidecar

    with LateFailure("N1", pods=2, changefeeds=2, tables=4) as cluster:
        check_hook_is_named(Stop(cluster), "Drained")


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
