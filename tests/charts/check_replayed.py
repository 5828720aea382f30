"""The plugin shows a risk as REPLAYED after a proven replay. check_awk.py has the cases of that rule."""
import copy
import re

from check_held_pauses import HeldPauses, note
from check_incidents import DAY, Incidents, entry, replays
from check_lost_rows import OURS, THEIRS, AtOneMoment, ago, tso


def replay(seconds_ago, start, changefeed="default/orders"):
    return note(seconds_ago, changefeed, commandMs=None, checkpoint=tso(seconds_ago), reached=tso(seconds_ago),
                begun=True, **{"from": start})


class Replayed(AtOneMoment):
    stop = Incidents.stop

    def add_replays(self, *notes, name="ticdc-drain-ticdc"):
        HeldPauses.add_lease(self, *notes, name=name, kind="replay")

    def said(self, *args):
        return self.run_plugin(*args, way=1).stdout

    def test_each_command_tells_of_the_replay_and_asks_for_a_comparison(self):
        self.stop(900, entry(1000, True))
        self.api.add("events", "e", reason="RowsAtRisk", lastTimestamp=ago(890),
                     message=f"default/orders at {tso(1000)}", involvedObject={"name": "ticdc-0", "uid": "uid-900"})
        exit_code = self.run_plugin("check", way=1).returncode
        self.add_replays(replay(720, tso(1000)))
        check = self.run_plugin("check", way=1)
        self.assertEqual(check.returncode, exit_code)
        explanation = self.both_ways("explain")
        for said in self.both_ways("status"), check.stdout, explanation:
            self.assertRegex(said, "REPLAYED.* must still compare")
            self.assertNotRegex(said, "AT RISK|--from|garbage collection")
        self.assertIn(f"A replay from {tso(1000)} began 12 min ago.", explanation)
        self.assertIn("then restore tidb_gc_life_time", explanation)

    def test_check_does_not_say_that_nothing_is_left_to_do(self):
        self.bring_template(rollout="AllPods")
        for pod in self.ticdc_pods():
            self.api.replace(pod)
        self.stop(900, entry(1000, True))
        self.assertIn("NEXT   see to the rows", self.said("check"))
        self.add_replays(replay(720, tso(1000)))
        self.assertIn("NEXT   see to the rows", self.said("check"))

    def test_an_older_checkpoint_without_a_risk_stays_in_sight(self):
        self.stop(950, entry(1100, False), pod="ticdc-1")
        self.stop(900, entry(1000, True))
        self.add_replays(replay(720, tso(1000)))
        self.assertIn(f"begin at the oldest checkpoint of the incident, {tso(1100)}", self.said("explain"))

    def test_only_the_other_changefeed_is_offered_a_replay(self):
        self.stop(900, entry(1000, True), entry(950, True, "default/users"))
        self.add_replays(replay(720, tso(1000)))
        self.assertRegex(self.said("status"), "^Rows are AT RISK")
        said = self.said("explain")
        self.assertRegex(said, "default/orders at .*: REPLAYED")
        self.assertEqual(replays(said), [("default/users", tso(950))])

    def test_status_names_the_last_stop_that_is_not_replayed(self):
        self.stop(DAY, entry(DAY + 20, True), pod="ticdc-1")
        self.stop(900, entry(1000, True))
        self.add_replays(replay(720, tso(1000)))
        self.assertRegex(self.said("status"), f"^Rows are AT RISK.* ticdc-1 at {ago(DAY)}")

    def test_a_replay_counts_only_for_the_cluster_of_its_lease(self):
        self.stop(900, entry(1000, True))
        self.add_replays(replay(720, tso(1000)), name="ticdc-drain-other")
        self.assertRegex(self.said("status"), "^Rows are AT RISK")

        other = copy.deepcopy(self.api.objects["configmaps"][0])
        other["metadata"]["name"] = "other"
        other["data"]["settings.yaml"] = f'cluster: "other"\npod-selector: "{THEIRS}"\n'
        self.api.objects["configmaps"].append(other)
        self.stop(800, entry(1000, True), pod="other-0", selector=THEIRS)
        self.assertRegex(self.said("status"), "^Rows are AT RISK.* ticdc-0 ")
        self.assertRegex(self.said("explain", "other-0", "--release", "other"), "Incident .*: REPLAYED")

        self.assertIn(OURS, self.api.objects["configmaps"][0]["data"]["settings.yaml"])
        self.add_replays(replay(720, tso(1000)))
        self.assertRegex(self.said("status"), "^Rows were at risk.* REPLAYED")

    def test_a_forged_or_unreadable_note_leaves_the_risk(self):
        self.stop(900, entry(1000, True))
        self.add_replays("{", replay(720, "1; touch x"), replay(720, -1), re.sub("true", "0", replay(720, tso(1000))))
        self.assertEqual(replays(self.both_ways("explain")), [("default/orders", tso(1000))])
        self.api.forbidden.add("leases")
        self.assertRegex(self.said("status"), "^Rows are AT RISK")
