"""The plugin shows each incident with the verdicts of its reports, and gives each piece of advice once."""
import os
import re

from check_lost_rows import OURS, THEIRS, AtOneMoment, ago, tso

DAY = 86400


def entry(seconds_ago, at_risk, name="default/orders"):
    verdict = {} if at_risk is None else {"atRisk": at_risk}
    return {"changefeed": name, "checkpointTs": str(tso(seconds_ago)), **verdict}


def replays(said):
    commands = re.findall(r"(?m) replay (.+) --from (\d+)$", said)
    return [(name, int(start)) for names, start in commands for name in names.split()]


class Incidents(AtOneMoment):
    def setUp(self):
        super().setUp()
        os.symlink("/usr/bin/mawk", self.path("dash/awk"))

    def stop(self, seconds_ago, *entries, pod="ticdc-0", uid=None, **status):
        uid = uid or f"uid-{seconds_ago}"
        self.api.add("drainrequests", uid, metadata={"creationTimestamp": ago(seconds_ago)},
                     spec={"podName": pod, "podUID": uid},
                     status={"phase": "Drained", "selector": OURS, "laggingChangefeeds": entries, **status})

    def test_each_incident_has_its_own_checkpoint_and_the_newest_is_first(self):
        self.stop(DAY, entry(DAY + 20, None))
        self.stop(60, entry(100, True))
        self.stop(3 * DAY, entry(3 * DAY + 20, False))
        self.stop(1000, entry(1020, True), pod="ticdc-1", completionTime=ago(600))
        said = self.both_ways("explain")
        self.assertEqual(re.findall("(?m)^Incident .*: (.*)", said), ["AT RISK", "RISK UNKNOWN", "not at risk"])
        self.assertEqual(replays(said), [("default/orders", tso(1020)), ("default/orders", tso(DAY + 20))])
        for advice in "garbage collection", "pause --lagging", "compare the data", "its earlier incident":
            self.assertEqual(said.count(advice), 1, said)

    def test_the_advice_does_not_undo_a_replay_that_has_begun(self):
        self.stop(60, entry(100, True))
        said = self.both_ways("explain")
        self.assertRegex(said, "a pause begins that scan again. To pause all that lag, even during a scan: ")
        self.assertRegex(said, "(?s)do not pause again.* Repeat that command .* --from ")

    def test_the_deadline_counts_from_the_checkpoint(self):
        self.stop(60, entry(3600, True))
        said = self.both_ways("explain")
        self.assertRegex(said, "ten minutes, counts from the checkpoint.* too late about a minute after")
        self.assertNotIn("leaves you", said)

    def test_a_harmless_stop_of_the_same_incident_hides_no_checkpoint(self):
        self.stop(600, entry(620, False))
        self.stop(60, entry(100, True))
        self.assertRegex(self.both_ways("explain"), f" use {tso(100)}, .*\n.*\n.* --from {tso(620)}\n")

    def test_a_clean_automatic_pause_needs_no_advice(self):
        pause = {"changefeeds": [{"changefeed": "default/orders", "state": "Ended", "reason": "Running"}]}
        self.stop(60, entry(100, False), pause=pause, laggingChangefeedsOmitted=5)
        said = self.both_ways("explain", "ticdc-0")
        self.assertIn("not at risk", said)
        self.assertNotRegex(said, "pause|compare|garbage|replay")

    def test_a_thousand_changefeeds_are_all_marked(self):
        self.stop(60, *(entry(200 - i, True, f"default/c{i}") for i in range(100)), laggingChangefeedsOmitted=900)
        said = self.both_ways("explain")
        self.assertEqual(len(re.findall("(?m)^  default/.*: AT RISK$", said)), 100)
        self.assertRegex(said, "900 more.* AT RISK")
        self.assertEqual(replays(said)[-1], ("NAME", tso(101)))

    def test_only_a_valid_name_of_the_default_keyspace_gets_a_command(self):
        self.stop(60, entry(100, True, "other/orders"), entry(100, True, "default/$(touch x)"))
        self.assertNotIn("--from", self.both_ways("explain"))

    def test_the_command_names_its_cluster(self):
        self.stop(60, entry(100, True))
        self.stop(70, entry(200, True), pod="other-0", selector=THEIRS)
        self.assertIn(f"--pod other-0 replay default/orders --from {tso(200)}", self.both_ways("explain", "other-0"))

    def test_the_sidecar_alone(self):
        self.install_sidecar_alone()
        self.stop(60, entry(100, True))
        self.assertEqual(replays(self.both_ways("explain")), [("default/orders", tso(100))])
        self.assertIn("AT RISK", self.both_ways("status"))

    def test_the_pause_is_advised_once_and_before_the_way_out(self):
        self.add_pod("ticdc-2", deletionTimestamp=ago(-300))
        message = "It waits. To lose no rows, first pause it (docs/operations.md#the-safe-order). Then go on."
        self.api.add("events", "e", reason="NotReady", message=message, involvedObject={"uid": "uid-of-ticdc-2"})
        self.stop(60, entry(100, True), pod="ticdc-2", uid="uid-of-ticdc-2", phase="Draining", message=message)
        said = self.both_ways("explain", "ticdc-2")
        self.assertEqual((said.count("#the-safe-order"), said.count("begins that scan again")), (1, 1), said)
        self.assertRegex(said, "(?s)pause --lagging\n.*It waits. Then go on.*--grace-period")

    def test_status_and_check_name_the_last_stop_with_rows_at_risk(self):
        self.stop(10, entry(100, False), phase="Undrained")
        self.stop(20, entry(100, None))
        self.assertNotIn("AT RISK", self.both_ways("status"))
        self.stop(50, entry(100, None), phase="Undrained")
        self.assertRegex(self.both_ways("status"), f"^Rows are AT RISK.*{ago(50)}")
        self.stop(40, entry(100, True), entry(100, False, "default/b"), pod="ticdc-9")
        self.assertRegex(self.both_ways("status"), f"{ago(40)}.*garbage collection.*explain ticdc-9\n")
        self.api.add("events", "e", reason="RowsAtRisk", lastTimestamp=ago(15), involvedObject={"name": "ticdc-0"})
        self.assertRegex(self.run_plugin("check").stdout, f"^NOTE   Rows are AT RISK.*{ago(15)}")
