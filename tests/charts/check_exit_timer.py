"""The exit timer: where the chart and the example put its script, and what the script does to real processes."""
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from check_abort import SHELLS
from rendering import fragment, parse, read, values

ANNOTATION = "drain.ticdc.dev/exit-timer"
UNSHARE = ["unshare", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"]
SERVER = "./cdc server --pd=pd:2379"
BYSTANDERS = "./cdc cli --server=http://cdcserver:8300", "./tini server", "./tini cli ./cdc server"
ARMED = "ticdc-1 is drained\nexit-within=0\n"
# Process 1 can be the server, too.
STAND_IN = """
import os, runpy, signal
if os.getpid() == 1:
    runpy.run_path("container", run_name="__main__")
else:
    signal.pause()
"""


def sidecar_template(*settings):
    return fragment(*values(*settings), key="sidecartemplate.yaml")


def script():
    return sidecar_template()["metadata"]["annotations"][ANNOTATION]


def example_pod(text):
    return parse(text)[1]["spec"]["template"]


class ExitTimerText(unittest.TestCase):
    def test_no_pod_of_0_10_0_is_replaced_for_it(self):
        spec = sidecar_template("sidecarTemplate.rollout=AllPods")["spec"]
        self.assertRegex(spec["madeWith"], r"^ticdc-drain/6cd6ecfb\.")
        self.assertEqual(spec["hook"][0], "curl")

    def test_a_hook_of_the_user_gets_none(self):
        template = sidecar_template("ticdc.hook={wget,http://localhost:8321/stop}")
        self.assertNotIn(ANNOTATION, template["metadata"]["annotations"])

    def test_the_example_has_it(self):
        pod = example_pod(read("manifests", "statefulset.yaml"))
        self.assertEqual(pod["metadata"]["annotations"], {"drain.ticdc.dev/former-grace-period-seconds": "30"})
        hook = pod["spec"]["containers"][0]["lifecycle"]["preStop"]["exec"]["command"]
        self.assertEqual(hook[:4], ["sh", "-c", script(), "hook"])


class ExitTimerScript(unittest.TestCase):
    def setUp(self):
        if subprocess.run([*UNSHARE, "true"], capture_output=True, check=False).returncode:
            self.skipTest("this user may not create a pid namespace")
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(pathlib.Path(__file__).with_name("timer_container.py"), self.folder / "container")
        for program in "cdc", "tini":
            (self.folder / program).symlink_to(sys.executable)
        for subcommand in "server", "cli":
            (self.folder / subcommand).write_text(STAND_IN)

    def run_hook(self, response, code=0, first="./tini cli", before="", waits=True):
        """Yields the result in each shell. The stand-in for curl prints `response`, and exits with `code`."""
        (self.folder / "response").write_text(response)
        curl = ["/bin/sh", "-c", f"/bin/cat response; exit {code}"]
        commands = BYSTANDERS if first == SERVER else [SERVER, *BYSTANDERS]
        for shell in SHELLS:
            case = {"commands": commands, "hook": [*shell, "-c", before + script(), "hook", *curl], "waits": waits}
            yield json.loads(subprocess.check_output([*UNSHARE, *first.split()], cwd=self.folder,
                                                     input=json.dumps(case), text=True, timeout=60))

    def assert_results(self, results, code=0, killed=(), is_aborted=False):
        found = [(result["code"], result["killed"], result["is_aborted"]) for result in results]
        self.assertEqual(found, [(code, list(killed), is_aborted)] * len(SHELLS))

    def test_only_the_server_is_killed_and_only_after_its_time(self):
        results = list(self.run_hook("drained\nexit-within=1\n"))
        self.assert_results(results, killed=[SERVER])
        self.assertGreaterEqual(min(result["seconds"] for result in results), 1)

    def test_process_1_is_aborted(self):
        self.assert_results(self.run_hook(ARMED, first=SERVER), is_aborted=True)

    def test_the_hook_returns_before_the_timer(self):
        self.assert_results(self.run_hook("drained\nexit-within=600\n", waits=False))

    def test_an_hour_of_progress_lines_does_not_hold_the_hook(self):
        progress = ("x" * 999 + "\n") * 1800
        self.assert_results(self.run_hook(progress))
        self.assert_results(self.run_hook(progress + ARMED), killed=[SERVER])

    def test_only_a_whole_last_line_arms_it(self):
        for response in "", "0\n", "waiting\nan error says exit-within=0\n", ARMED + "this container restarts\n":
            self.assert_results(self.run_hook(response))

    def test_a_failed_curl_fails_the_hook(self):
        self.assert_results(self.run_hook(ARMED, code=18), code=18)

    def test_nothing_is_signalled_without_sleep(self):
        """An empty PATH would not hide BusyBox's own sleep."""
        self.assert_results(self.run_hook(ARMED, before="sleep() { /missing/sleep; }\n"))
