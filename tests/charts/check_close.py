"""The plugin's command close, and what the other commands show of a closed incident."""
import json
import os
import re
import shlex

from check_incidents import DAY, Stops, entry, replays
from check_lost_rows import ago, tso
from check_replayed import recorded


class Close(Stops):
    def setUp(self):
        super().setUp()
        self.protect_pods()
        self.api.written.clear()

    def close(self, *reports, note="no loss"):
        return self.said("close", *reports, "--note", note)

    def assert_refuses(self, message, *args):
        done = self.run_plugin("close", *args, way=1)
        self.assertEqual((done.returncode, done.stdout), (1, ""), done)
        self.assertIn(message, done.stderr)

    def test_the_command_that_explain_prints_ends_the_failure_of_check(self):
        first = self.stop(300, entry(400, True), message="Rows are AT RISK")
        second = self.stop(200, entry(400, True), pod="ticdc-1")
        self.warn(290, "uid-300")
        self.said("check", code=1)
        *reports, option, placeholder = shlex.split(re.search(" close (uid.*)", self.said("explain"))[1])
        self.assert_refuses("say what you have found", *reports, option, placeholder)

        self.close(*reports)
        self.assertEqual([first["repair"], second["repair"]], [{"closeTime": ago(0), "note": "no loss"}] * 2)
        self.assertRegex(self.said("check"), "^NOTE .* CLOSED.*\nNEXT   there is nothing to do")
        self.assertRegex(self.said("status"), "(?m)^Rows were at risk.* CLOSED")
        said = self.both_ways("explain", "ticdc-0")
        self.assertRegex(said, f': CLOSED\n    It was not replayed.\n  Closed at {ago(0)} with the note "no loss"\n$')
        self.assertNotRegex(said, "AT RISK|garbage|--from| close ")

    def test_each_incident_keeps_its_own_state(self):
        self.stop(2 * DAY, entry(2 * DAY + 9, True))
        replayed = self.stop(DAY, entry(DAY + 9, True), repair=recorded(DAY - 60, tso(DAY + 9)))
        self.stop(60, entry(100, True))
        self.close("uid-60")
        said = self.said("explain")
        self.assertEqual(re.findall("(?m)^Incident .*: (.*)", said), ["CLOSED", "REPLAYED", "AT RISK"])
        self.assertEqual(replays(said), [("default/orders", tso(2 * DAY + 9))])
        self.assertRegex(self.said("check"), f"^NOTE   Rows are AT RISK.*{ago(2 * DAY)}")
        self.close(f"uid-{DAY}")
        self.assertEqual(set(replayed["repair"]), {"replays", "closeTime", "note"})

    def test_a_later_risk_shows_no_note_of_a_closed_incident(self):
        self.stop(520, entry(560, False), pod="ticdc-1")
        self.stop(500, entry(530, True), repair={"closeTime": ago(210), "note": "no difference"})
        for seconds_ago, start in (30, 60), (300, 560):  # the second stop began before the close
            self.stop(seconds_ago, entry(seconds_ago + 30, True))
            said = self.said("explain")
            later, closed = re.split("(?m)^Incident ", said)[1:]
            self.assertRegex(later, "^.*AT RISK")
            self.assertNotIn("no difference", later)
            self.assertRegex(closed, "^.*CLOSED(?s:.*)no difference")
            self.assertEqual(replays(said), [("default/orders", tso(start))])

    def test_the_name_may_have_its_kind(self):
        for number, kind in enumerate(("drain", "drains", "DrainRequest", "drainrequest.drain.ticdc.dev"), 1):
            self.stop(number, entry(100, True))
            self.assertEqual(self.close(f"{kind}/uid-{number}"), f"uid-{number} is closed.\n")
        self.assert_refuses("pod/ticdc-0 is no DrainRequest", "pod/ticdc-0", "--note=no loss")
        self.assert_refuses("not the name of a report", "drain/", "--note=no loss")

    def test_a_risk_that_only_a_warning_has_is_closed_in_its_report(self):
        self.stop(60)
        self.warn(50, "uid-60")
        self.close("uid-60")
        self.said("check")
        self.assertRegex(self.said("explain"), '^Incident .*: CLOSED\n  Closed at .* "no loss"\n$')

    def test_the_note_stays_text(self):
        note = "-a=b, \"c\" 'd' \\n %s {{.}} |open <end> kubectl $(touch ran) 订单 é\nWRONG  \x1b[2J\u202e"
        status = self.stop(60, entry(100, True))
        self.close("uid-60", note=note)
        self.assertEqual(status["repair"]["note"], note)
        shown = re.search("(?m)with the note (.*)$", self.both_ways("explain"))[1]
        self.assertTrue(shown.isprintable(), shown)
        self.assertEqual(json.loads(shown.replace(r"\x1b", r"\u001b")), note)
        self.assertNotIn("WRONG", self.said("check"))
        self.assertFalse(os.path.exists(self.path("ran")))

    def test_the_first_note_stays(self):
        status = self.stop(60, entry(100, True))
        self.close("uid-60", note="订" * 2000)
        self.assertIn("already closed", self.close("uid-60"))
        self.assertEqual(status["repair"]["note"], "订" * 2000)

    def test_nothing_is_closed_unless_all_reports_can_be(self):
        self.stop(60, entry(100, True))
        self.stop(50, entry(100, True), completionTime=None)
        self.stop(40, entry(100, True), pause={"changefeeds": [{"state": "Paused"}]})
        self.stop(30)
        self.api.add("drainrequests", "by-hand", spec={"podName": "ticdc-0"}, status={"completionTime": ago(1)})
        for report, message in (("uid-50", "has not finished"), ("uid-40", "open pause"), ("by-hand", "is no report"),
                                ("uid-30", "has no incident"), ("typo", "not found")):
            self.assert_refuses(message, "uid-60", report, "--note=no loss")
        self.assert_refuses("name the reports", "--note=no loss")
        self.assert_refuses("--note TEXT", "uid-60")
        self.assert_refuses("--note TEXT", "uid-60", "--note= \n")
        self.assert_refuses("at most 2000", "uid-60", "--note", "a" * 2001)
        self.assertEqual(self.api.written, [])

    def test_a_write_without_an_effect_fails(self):
        self.stop(60, entry(100, True))
        self.api.crd_has_repair = False
        self.assert_refuses("Upgrade the system chart", "uid-60", "--note=no loss")
        self.api.may_patch = lambda path: False
        self.assert_refuses("was NOT closed", "uid-60", "--note=no loss")
