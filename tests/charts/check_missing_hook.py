"""What the plugin and the chart do about a preStop hook that cannot work."""
import subprocess

from check_plugin import Managed
from rendering import template, values

HOOK = ["curl", "http://localhost:8321/stop", "--header"]
MESSAGE = "TiCDC's preStop hook never reached the sidecar. Put curl into the image, or set ticdc.hook"


class MissingHook(Managed):
    def setUp(self):
        super().setUp()
        self.install()
        self.bring_template(rollout="NewPods")
        for pod in self.ticdc_pods():
            command = [*HOOK, f"Pod: ns/{pod['metadata']['name']}"]
            pod["spec"]["containers"][0]["lifecycle"] = {"preStop": {"exec": {"command": command}}}
        self.ticdc = self.ticdc_pods()[1]["spec"]["containers"][0]

    def report(self, pod="ticdc-1", day=1, is_missing=True, is_finished=True):
        text = "".join(f"{word} " for word in ["x", *HOOK])
        checksum = subprocess.run(["cksum"], input=text, capture_output=True, text=True, check=True).stdout.split()[0]
        time = f"2020-01-0{day}T00:00:00Z"
        status = {"phase": "Drained", "reason": "ProvenEmpty", "message": MESSAGE if is_missing else "fine"}
        if is_missing:
            status["conditions"] = [{"type": "HookMissing", "status": "True", "reason": f"Checksum{checksum}"}]
        if is_finished:
            status["completionTime"] = time
        self.api.add("drainrequests", f"{pod}-{day}", spec={"podName": pod, "podUID": f"uid-{day}"}, status=status,
                     metadata={"creationTimestamp": time})

    def check(self, way=1):
        done = self.run_plugin("check", way=way)
        self.assertEqual(done.returncode, int(MESSAGE in done.stdout), done)
        return done.returncode

    def test_check_fails_until_the_image_or_the_hook_has_changed(self):
        self.report()
        self.assertEqual((self.check(way=0), self.check(way=1)), (1, 1))
        self.assertRegex(self.run_plugin("explain", "ticdc-1").stdout, f"{MESSAGE}\n.*would fail again")
        self.ticdc["image"] = "with-curl"
        self.assertEqual(self.check(), 0)
        self.ticdc["image"] = "x"
        self.ticdc["lifecycle"]["preStop"]["exec"]["command"][0] = "wget"
        self.assertEqual(self.check(), 0)

    def test_a_reason_without_a_checksum_counts_until_the_next_report(self):
        self.report()
        for reason in "LeftEarly", None:
            self.api.objects["drainrequests"][0]["status"]["conditions"][0]["reason"] = reason
            self.assertEqual(self.check(), 1)
        self.assertNotIn("same image", self.run_plugin("explain", "ticdc-1").stdout)
        self.report(day=2, is_missing=False)
        self.assertEqual(self.check(), 0)

    def test_only_the_last_finished_report_counts(self):
        self.report()
        self.report(day=2, is_missing=False, is_finished=False)
        self.assertEqual(self.check(), 1)
        self.assertIn(MESSAGE, self.run_plugin("explain", "ticdc-1").stdout)
        self.report(day=3, is_missing=False)
        self.assertEqual(self.check(), 0)

    def test_a_successor_may_have_another_name(self):
        self.report(pod="ticdc-abcde")
        self.assertEqual(self.check(), 1)

    def test_the_chart_refuses_a_hook_that_would_leave_the_sidecar_unready(self):
        for settings, is_refused in (
                (["ticdc.hook={/hooks/prestop.sh}"], True),
                (["ticdc.hook={/hooks/prestop.sh,http://localhost:8321/stopp}"], True),
                (["ticdc.hook={/hooks/prestop.sh,http://localhost:8321/stop}", "ports.hook=9321"], True),
                (["ticdc.hook={/hooks/prestop.sh,http://localhost:8321/stop}"], False),
                (["ticdc.hook={sh,-c,wget 127.0.0.1:9321/stop}", "ports.hook=9321"], False),
                (["ticdc.hook={/hooks/prestop.sh}", "sidecarTemplate.rollout=Remove"], False)):
            done = template(*values(*settings))
            self.assertEqual((bool(done.returncode), "ticdc.hook must" in done.stderr), (is_refused, is_refused), done)
