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


class Stops(AtOneMoment):
    def setUp(self):
        super().setUp()
        os.symlink("/usr/bin/mawk", self.path("dash/awk"))

    def stop(self, seconds_ago, *entries, pod="ticdc-0", uid=None, **status):
        uid = uid or f"uid-{seconds_ago}"
        status = {"phase": "Drained", "selector": OURS, "laggingChangefeeds": entries,
                  "completionTime": ago(seconds_ago), **status}
        status = {key: value for key, value in status.items() if value}
        self.api.add("drainrequests", uid, metadata={"creationTimestamp": ago(seconds_ago)},
                     spec={"podName": pod, "podUID": uid}, status=status)
        return status

    def warn(self, seconds_ago, uid, pod="ticdc-0"):
        self.api.add("events", uid, reason="RowsAtRisk", lastTimestamp=ago(seconds_ago), message="rows are at risk",
                     involvedObject={"name": pod, "uid": uid})

    def protect_pods(self):
        """Afterwards, check finds nothing wrong with the release."""
        self.bring_template(rollout="AllPods")
        for pod in self.ticdc_pods():
            self.api.replace(pod)

    def said(self, *args, code=0):
        done = self.run_plugin(*args, way=1)
        self.assertEqual((done.returncode, done.stderr), (code, ""), done.stdout)
        return done.stdout


class Incidents(Stops):
    def test_each_incident_has_its_own_checkpoint_and_the_newest_is_first(self):
        self.stop(DAY, entry(DAY + 20, None))
        self.stop(60, entry(100, True))
        self.stop(3 * DAY, entry(3 * DAY + 20, False))
        self.stop(1000, entry(1020, True), pod="ticdc-1", completionTime=ago(600))
        said = self.both_ways("explain")
        self.assertEqual(re.findall("(?m)^Incident .*: (.*)", said), ["AT RISK", "RISK UNKNOWN", "not at risk"])
        self.assertEqual(replays(said), [("default/orders", tso(1020)), ("default/orders", tso(DAY + 20))])
        for advice in "garbage collection", "pause NAME", "compare the data", "its earlier incident":
            self.assertEqual(said.count(advice), 1, said)

    def test_the_deadline_counts_from_the_checkpoint(self):
        self.stop(60, entry(3600, True))
        said = self.both_ways("explain")
        self.assertRegex(said, "ten minutes, counts from the checkpoint below, and not from the alert")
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

    def test_only_a_valid_name_gets_a_command_in_any_keyspace(self):
        self.stop(60, entry(100, True, "other/orders"), entry(100, True, "default/$(touch x)"))
        self.assertEqual(replays(self.both_ways("explain")), [("other/orders", tso(100))])

    def test_the_command_names_its_cluster(self):
        self.stop(60, entry(100, True))
        self.stop(70, entry(200, True), pod="other-0", selector=THEIRS)
        self.assertIn(f"--pod other-0 replay default/orders --from {tso(200)}", self.both_ways("explain", "other-0"))

    def test_the_sidecar_alone(self):
        self.install_sidecar_alone()
        self.stop(60, entry(100, True))
        self.assertEqual(replays(self.both_ways("explain")), [("default/orders", tso(100))])
        self.assertIn("AT RISK", self.both_ways("status"))

    def terminate(self, *entries, **status):
        """Returns what explain says about a pod whose stop is under way."""
        self.protect_pods()
        metadata = self.ticdc_pods()[0]["metadata"]
        metadata.update(deletionTimestamp=ago(-510), deletionGracePeriodSeconds=600)
        self.stop(90, *entries, uid=metadata["uid"], completionTime=None, startTime=ago(90), **status)
        return self.both_ways("explain", "ticdc-0")

    def test_the_steps_have_the_safe_order(self):
        self.stop(30, entry(60, True), phase="Undrained")
        self.assertRegex(self.said("explain"),
                         "(?s)garbage collection.*stop no pod and repair no sink.* pause --lagging\n"
                         ".*has jumped.*Repair the sink.* resume NAME.*compare the data.* replay ")

    def test_a_risk_that_only_a_warning_has_gets_the_safe_order(self):
        self.warn(60, "unwritten")
        self.assertRegex(self.said("explain"), "garbage collection.*repair no sink.* pause --lagging\n")

    def test_the_pause_is_advised_before_the_way_out_of_an_overdue_drain(self):
        said = self.terminate(phase="Draining", reason="TimedOut")
        self.assertRegex(said, "pause --lagging\n.*--grace-period")

    def test_a_stop_that_is_under_way_cannot_be_closed(self):
        self.assertNotIn(" close ", self.terminate(entry(100, True), phase="Draining"))

    def test_beside_a_wait_for_a_sink_the_advice_is_to_wait(self):
        said = self.terminate(entry(100, None), phase="Pending", reason="WaitingForTiCDC")
        self.assertRegex(said, "\nWait, and do not shorten.*\nUntil .* paused, stop no other pod and repair no sink")
        self.assertNotRegex(said, "--lagging|--grace-period")

    def test_a_routine_wait_for_moves_is_no_lag(self):
        wait = [{"type": "AwaitsChangefeed", "status": "True", "message": "default/a"}]
        routine = "it waits for TiCDC to finish moving tables of default/a, which usually takes a few seconds"
        self.assertNotIn("Until the lagging", self.terminate(phase="Pending", conditions=wait, message=routine))
        self.assertIn("Until the lagging", self.terminate(phase="Pending", conditions=wait, message="it lags"))

    def test_beside_a_jump_the_sink_may_be_repaired(self):
        said = self.terminate({**entry(100, True), "reason": "CheckpointJumped"}, phase="Pending")
        self.assertRegex(said, "\nA checkpoint has jumped, so pause nothing.*Repair the sink")
        self.assertNotIn("Until the lagging", said)

    def test_beside_a_wait_for_tikv_the_advice_is_to_wait(self):
        said = self.terminate(entry(100, None), phase="Draining", reason="WaitingForTiCDC", tables="0/40",
                              conditions=[{"type": "AwaitsTiKV", "status": "True"}])
        self.assertRegex(said, "\nWait, and neither pause .*TiKV")
        self.assertNotRegex(said, "--lagging|--grace-period|--from|Incident|stuck")

    def test_no_other_wait_is_cut_short(self):
        for reason in "WaitingForTiCDC", "WaitingForSlot", "MovingOwnership", "MovingTables", "HandingOff", "Verifying":
            self.api.objects.update(drainrequests=[], sidecartemplates=[])
            said = self.terminate(phase="Pending", reason=reason)
            self.assertIn("\nWait, and do not shorten", said)
            self.assertNotRegex(said, "--grace-period| exec ")

    def test_check_fails_for_an_hour_after_the_end_of_a_risky_stop(self):
        self.protect_pods()
        status = self.stop(4000, entry(4100, True), completionTime=ago(3599))
        self.assertRegex(self.said("check", code=1), "^WRONG  Rows are AT RISK")
        status["completionTime"] = ago(3600)
        self.assertRegex(self.said("check"), "^NOTE   Rows are AT RISK.*\nNEXT   see to the incident")
        del status["completionTime"]
        self.said("check", code=1)

    def test_check_fails_beside_a_risk_whose_report_was_never_written(self):
        self.protect_pods()
        self.warn(60, "unwritten")
        self.assertRegex(self.said("check", code=1), "^WRONG  Rows are AT RISK")

    def test_one_stop_has_one_time(self):
        self.protect_pods()
        for entries in [entry(100, True)], []:
            self.api.objects.update(drainrequests=[], events=[])
            self.stop(60, *entries, completionTime=ago(40))
            self.warn(50, "uid-60")
            for said in self.said("status"), self.said("check", code=1), self.said("explain", "ticdc-0"):
                self.assertEqual(set(re.findall(r"\d+-\S+Z", said)), {ago(60)}, said)

    def test_status_and_check_name_the_last_stop_with_rows_at_risk(self):
        self.stop(10, entry(100, False), phase="Undrained")
        self.stop(20, entry(100, None))
        self.assertNotIn("AT RISK", self.both_ways("status"))
        self.stop(50, entry(100, None), phase="Undrained")
        self.assertRegex(self.both_ways("status"), f"(?m)^Rows are AT RISK.*{ago(50)}")
        self.stop(40, entry(100, True), entry(100, False, "default/b"), pod="ticdc-9")
        self.assertRegex(self.both_ways("status"), f"{ago(40)}.*garbage collection.*explain ticdc-9\n")
        self.warn(15, "unwritten")
        self.assertRegex(self.run_plugin("check").stdout, f"^WRONG  Rows are AT RISK.*{ago(15)}")
