"""The plugin's command report collects what a ticket needs, and nothing that is secret."""
import json
import pathlib
import re

from check_changefeed_commands import HANG, KUBECTL
from check_held_pauses import note
from check_incidents import Stops, entry

# Each text that must stay in the cluster has this word.
HIDDEN = "HIDDEN"
SINK = f"mysql://root:{HIDDEN}@{HIDDEN}:3306/"
LISTED = "default/orders   normal"


class Report(Stops):
    def setUp(self):
        super().setUp()
        self.text["spec"]["sidecar"]["env"].append({"name": "EXTRA", "value": f'{HIDDEN} "value"'})
        self.protect_pods()
        self.stop(60, entry(100, True), message=f"the sink {SINK} fails")
        self.api.add("leases", "ticdc-drain-ticdc", metadata={"annotations": {"drain.ticdc.dev/note-pause-1": note()}})
        self.api.add("events", "ours", reason="RowsAtRisk", message="a message of ours", count=1,
                     source={"component": "ticdc-drain"}, involvedObject={"kind": "Pod", "name": "ticdc-0"})
        self.api.logs = {pod["metadata"]["name"]: f"a line of {pod['metadata']['name']}\n"
                         for pod in self.api.objects["pods"]}
        self.file = pathlib.Path(self.path("report.txt"))
        self.own_pod["spec"]["containers"][0]["args"] = ["--preflight"]
        for pod in self.api.objects["pods"]:
            pod["spec"]["volumes"] = self.text["spec"]["volumes"]
        for shell, _ in self.ways:
            kubectl = pathlib.Path(self.path(f"{shell}/kubectl"))
            script = KUBECTL.format(kubectl=kubectl.resolve())
            kubectl.unlink()
            kubectl.write_text(script)
            kubectl.chmod(0o755)
        self.list_with(f"echo '{LISTED}'")

    def list_with(self, script):
        """Sets what the program's command changefeeds does."""
        for pod in self.api.logs:
            pathlib.Path(self.path(f"{pod}.command")).write_text(script)

    def report(self, way=1):
        """Returns what the command prints, and its file."""
        self.file.unlink(missing_ok=True)
        done = self.run_plugin("report", self.file.name, way=way)
        self.assertEqual((done.returncode, done.stderr), (0, ""), done)
        text = self.file.read_text()
        self.assertNotIn(HIDDEN, done.stdout + text)
        return done.stdout, text

    def test_it_has_each_part(self):
        self.ticdc_pods()[1]["status"]["containerStatuses"][-1]["lastState"] = {"terminated": {"exitCode": 1}}
        parts = ["kubectl-ticdc_drain 0.", "v1.37.0", "rollout: AllPods", '"checkpointTs"', "note-pause-1: {",
                 "images: ", "pod-selector:", "switched-off: no", "a message of ours",
                 "the log of ticdc-1 before its restart",
                 "as ticdc-0 lists them\n" + LISTED, *self.api.logs.values()]
        for way in 0, 1:
            said, text = self.report(way)
            self.assertEqual([part for part in parts if part not in text], [])
            self.assertNotIn("could not be read", said + text)
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        self.assertEqual(self.api.written, [])

    def test_it_has_no_secret(self):
        template, = self.api.objects["sidecartemplates"]
        template["spec"]["hook"] = ["curl", "-u", f"root:{HIDDEN}"]
        template["spec"]["sidecar"]["args"].append(f"--ticdc-password={HIDDEN}")
        applied = {"kubectl.kubernetes.io/last-applied-configuration": HIDDEN}
        for plural in "sidecartemplates", "configmaps", "pods", "leases":
            self.api.objects[plural][0]["metadata"].setdefault("annotations", {}).update(applied)
        pod = self.ticdc_pods()[0]
        pod["spec"]["containers"][0].update(command=[HIDDEN], env=[{"name": "A", "value": HIDDEN}])
        pod["spec"]["containers"][1]["env"].append({"name": "FORMER", "value": f"former {HIDDEN}"})
        self.api.add("configmaps", "of-ticdc", data={"settings.yaml": HIDDEN})
        self.api.add("leases", "of-another-program", metadata={"annotations": {"drain.ticdc.dev/a": HIDDEN}})
        self.api.add("events", "hook", reason="FailedPreStopHook", message=f"curl -u root:{HIDDEN} has failed")
        self.api.logs["ticdc-0"] = json.dumps({"a": f'{HIDDEN} "value"', "b": f"former {HIDDEN}", "c": SINK})
        for way in 0, 1:
            self.assertIn("FailedPreStopHook", self.report(way)[1])
        self.assertNotIn("secrets", str(self.api.asked))

    def test_a_monitoring_agent_hides_no_name_and_leaks_no_key(self):
        injected = {"DD_SERVICE": "orders", "DD_ENV": "staging", "AGENT_APP": "ticdc", "AGENT_TAG": "v8.5.8",
                    "AGENT_TRACES": "false", "DD_API_KEY": f"key-{HIDDEN}"}
        for pod in self.ticdc_pods():
            pod["spec"]["containers"][0]["image"] = "pingcap/ticdc:v8.5.8"
            pod["spec"]["containers"][1]["env"] += [{"name": name, "value": value} for name, value in injected.items()]
        closing = "equal on staging, see https://jira.example/A-1 or ask @bob"
        self.stop(50, entry(100, False), repair={"note": closing})
        self.api.logs["ticdc-0"] = f"it quotes key-{HIDDEN}"
        parts = ["the log of ticdc-0", "pingcap/ticdc:v8.5.8", '"atRisk": false', LISTED, closing]
        for way in 0, 1:
            text = self.report(way)[1]
            self.assertEqual([part for part in parts if part not in text], [])

    def test_it_ends_without_the_changefeeds(self):
        self.list_with(f"echo 'no answer from {SINK}' >&2; finish 1")
        self.assertRegex(self.report()[0], "the changefeeds, as ticdc-0 lists them: no answer from .removed")
        self.list_with(HANG.replace("sleep", "/bin/sleep"))
        clock = "#!/bin/sh\necho >>looks\nwc -l <looks\n"  # each look is a second later
        pathlib.Path(self.path("dash/date")).write_text(clock)
        said, text = self.report(way=0)
        self.assertIn("lists them: no response within 20 s", said)
        self.assertIn("a line of ticdc-1", text)

    def test_it_goes_on_past_what_it_may_not_read_and_lists_that(self):
        self.api.forbidden = {"leases", "sidecartemplates", "pods/log"}
        said, text = self.report()
        for listing in said, text:
            self.assertEqual(re.findall("(?m)^  the (.*?): .*Forbidden", listing),
                             ["SidecarTemplates", "Leases", *(f"log of {pod}" for pod in self.api.logs)])
        self.assertRegex(text, '(?s)"checkpointTs".*pod-selector:.*a message of ours')

    def test_without_the_pods_values_it_leaves_out_what_could_quote_them(self):
        self.api.forbidden = {"pods"}
        said, text = self.report()
        self.assertIn("  the events and the logs", said)
        self.assertIn('"checkpointTs"', text)
        self.assertNotIn("a message of ours", text)

    def test_the_sidecar_alone(self):
        self.install_sidecar_alone()
        self.api.add("configmaps", "ticdc-drain", data={"settings.yaml": "log-level: debug\n"})
        self.assertRegex(self.report()[1], "(?s)log-level: debug.*a line of ticdc-1")

    def test_it_names_its_file_and_overwrites_none(self):
        name = re.search(r"is in (ticdc-drain-report-\d+T\d+Z.txt)", self.said("report"))[1]
        text = pathlib.Path(self.path(name)).read_text()
        done = self.run_plugin("report", name)
        self.assertEqual((done.returncode, "exists" in done.stderr), (1, True), done)
        self.assertEqual(pathlib.Path(self.path(name)).read_text(), text)
