"""status begins with the controller's verdict, and check fails by it."""
import re
import subprocess

import rendering
from check_incidents import Stops, entry
from check_lost_rows import ago, tso

WORDS = "the controller's words"


class Verdict(Stops):
    def setUp(self):
        super().setUp()
        self.protect_pods()
        self.api.controller()
        self.api.controller = lambda: None
        self.template = self.api.objects["sidecartemplates"][0]
        self.condition = {"type": "Drainable", "status": "True", "reason": "DryRun", "message": WORDS, "restart": "Yes"}
        self.template["status"]["conditions"].append(self.condition)

    def first_line(self):
        return self.run_plugin("status").stdout.splitlines()[0]

    def test_each_answer(self):
        for restart, finding, last_line in (("Yes", "ok    ", "PASSED no problem"),
                                            ("Unprotected", "NOTE  ", "PASSED no problem"),
                                            ("NotYet", "NOTE  ", "PASSED but restart no pod yet"),
                                            ("No", "WRONG ", "FAILED"),
                                            ("Unknown", "WRONG ", "FAILED"),
                                            ("OfALaterVersion", "WRONG ", "FAILED")):
            self.condition["restart"] = restart
            line = f"Restart now? {restart}: {WORDS}"
            self.assertEqual(self.first_line(), line)
            self.assertRegex(self.said("check", code=int(last_line == "FAILED")),
                             f"^{finding} Restart now. {restart}: {WORDS}\n.*\n{last_line}")

    def test_an_old_status_is_no_verdict(self):
        self.own_pod["status"]["conditions"][0]["status"] = "False"
        self.assertRegex(self.first_line(), r"^Restart now\? Unknown: .* not current")
        self.assertNotIn("Yes", self.said("check", code=1))
        self.own_pod["status"]["conditions"][0]["status"] = "True"
        self.template["metadata"]["generation"] += 1
        self.assertRegex(self.first_line(), r"^Restart now\? Unknown: .* not current")

    def test_a_controller_that_cannot_be_seen_gives_no_yes(self):
        self.api.forbidden = {"deployments"}
        self.assertRegex(self.first_line(), r"^Restart now\? Unknown: .* Deployments")

    def test_an_older_controller_has_no_verdict_but_its_reason_counts(self):
        del self.condition["restart"]
        self.assertRegex(self.first_line(), r"^Restart now\? Unknown: .* no verdict")
        self.said("check")
        self.condition["reason"] = "AwaitsChangefeed"
        self.said("check", code=1)

    def test_a_risk_that_only_a_warning_has_withdraws_the_yes(self):
        self.warn(60, "unreported")
        self.assertRegex(self.said("status"), r"^Restart now\? NotYet: .* explain\nRows are AT RISK")

    def test_a_replay_withdraws_the_yes_until_its_incident_is_closed(self):
        replay = {"changefeed": "default/orders", "fromTs": str(tso(100)), "time": ago(5)}
        status = self.stop(60, entry(100, True), repair={"replays": [replay]})
        self.assertRegex(self.first_line(), r"^Restart now\? NotYet: .* Stop no pod until it has caught up")
        status["repair"]["closeTime"] = ago(1)
        self.assertRegex(self.first_line(), r"^Restart now\? Yes")

    def test_an_earlier_objection_hides_no_stall_from_check(self):
        self.condition.update(restart="NotYet", reason="AwaitsChangefeed")
        self.assertRegex(self.said("check", code=1), "(?m)^WRONG .* would wait for a changefeed")

    def test_events_that_cannot_be_listed_fail_the_check_and_hide_no_report(self):
        self.api.forbidden = {"events"}
        self.assertRegex(self.said("check", code=1), "^WRONG  Cannot tell whether rows are at risk.*Forbidden")
        self.assertRegex(self.first_line(), r"^Restart now\? Unknown: .* Events")
        self.stop(60, entry(100, True))
        self.assertIn("Rows are AT RISK", self.said("status"))

    def test_risks_are_shown_although_no_release_is_found(self):
        self.stop(60, entry(100, True))
        done = self.run_plugin("status", "--release", "nosuch")
        self.assertEqual(done.returncode, 1, done)
        self.assertIn("Rows are AT RISK", done.stdout)

    def test_check_says_why_a_raised_grace_period_has_no_exit_timer(self):
        annotations = self.ticdc_pods()[0]["metadata"].setdefault("annotations", {})
        annotations["drain.ticdc.dev/former-grace-period-seconds"] = "30"
        self.assertRegex(self.said("check"), "(?m)^NOTE   Without the exit timer.* sh or bash.*: ticdc-0$")

    def column(self, resource, name):
        """Returns a column of the CRD for each object, by kubectl's JSONPath, which is the API server's."""
        crd = rendering.read("charts", "ticdc-drain-system", "files", f"{resource}.yaml")
        path = re.search(f"name: {name}, type: \\w+, jsonPath: '(.*?)'", crd)[1]
        command = [self.path("dash/kubectl"), "get", resource, "-n", rendering.NAMESPACE, "--kubeconfig",
                   self.path("config"), "-o", "jsonpath={range .items[*]}{" + path + "};{end}"]
        return subprocess.check_output(command, env={"HOME": self.folder.name}, text=True).split(";")[:-1]

    def test_the_columns(self):
        self.stop(30)
        self.stop(60, entry(100, False), entry(100, None), pause={"changefeeds": [{"state": "Ended"}]})
        self.stop(90, entry(100, True), pause={"changefeeds": [{"state": "Ended"}, {"state": "Paused"}]})
        self.assertEqual(self.column("drainrequests", "Risk"), ["", "", "true"])
        self.assertEqual(self.column("drainrequests", "Pause"), ["", "", "Paused"])
        self.assertEqual(self.column("sidecartemplates", "Restart"), ["Yes"])
