"""The plugin shows a risk as REPLAYED after a replay that its report records."""
from check_held_pauses import HeldPauses, note
from check_incidents import DAY, Stops, entry, replays
from check_lost_rows import ago, tso


def recorded(seconds_ago, start):
    """Returns the field repair of a report."""
    return {"replays": [{"changefeed": "default/orders", "fromTs": str(start), "time": ago(seconds_ago)}]}


class Replayed(Stops):
    def assert_replayed(self):
        check, explanation = self.said("check"), self.both_ways("explain", "ticdc-0")
        for said in self.both_ways("status"), check, explanation:
            self.assertRegex(said, "REPLAYED.* (must still be compared|Compare the data)")
            self.assertNotRegex(said, "AT RISK|--from|garbage collection|pause NAME|--lagging")
        self.assertIn("NEXT   see to the incident", check)
        self.assertIn(f"A replay from {tso(1000)} began 12 min ago.", explanation)
        self.assertRegex(explanation, "restore tidb_gc_life_time.*\n.* close uid-900 --note ")

    def risky_stop(self, **status):
        self.protect_pods()
        self.warn(890, "uid-900")
        return self.stop(900, entry(1000, True), message="Rows are AT RISK: hold garbage collection now", **status)

    def test_a_recorded_replay_ends_the_advice_to_replay(self):
        self.risky_stop(repair=recorded(720, tso(1000)))
        self.assert_replayed()

    def test_the_role_view_sees_a_recorded_replay(self):
        self.risky_stop(repair=recorded(720, tso(1000)))
        self.api.forbidden = {"leases", "secrets", "pods/proxy"}
        self.assertIn("have been REPLAYED", self.said("status"))
        self.assertIn("have been REPLAYED", self.said("check"))
        self.assertRegex(self.said("explain"), "Incident .*: REPLAYED")

    def test_a_replay_that_only_the_lease_has_leaves_the_risk(self):
        """The command resume copies such a note into the reports that it covers."""
        self.risky_stop()
        replay = note(720, commandMs=None, checkpoint=tso(720), reached=tso(720), begun=True, **{"from": tso(1000)})
        HeldPauses.add_lease(self, replay, kind="replay")
        self.assertRegex(self.said("status"), "(?m)^Rows are AT RISK")
        self.assertIn("hold garbage collection now", self.said("explain", "ticdc-0"))

    def test_a_recorded_replay_covers_only_its_changefeed(self):
        for more in {"laggingChangefeedsOmitted": 1}, {"laggingChangefeeds": [entry(1000, True, "default/users")]}:
            self.api.objects["drainrequests"].clear()
            self.stop(900, entry(1000, True), repair=recorded(720, tso(1000)), **more)
            self.assertRegex(self.said("check", code=1), "^WRONG  Rows are AT RISK")
            self.assertRegex(self.said("explain"), "Incident .*: AT RISK")

    def test_an_older_checkpoint_without_a_risk_stays_in_sight(self):
        self.stop(950, entry(1100, False), pod="ticdc-1")
        self.stop(900, entry(1000, True), repair=recorded(720, tso(1000)))
        self.assertIn(f"begin at the oldest checkpoint of the incident, {tso(1100)}", self.said("explain"))

    def test_only_the_other_changefeed_is_offered_a_replay(self):
        self.stop(900, entry(1000, True), entry(950, True, "default/users"), repair=recorded(720, tso(1000)))
        self.assertRegex(self.said("status"), "(?m)^Rows are AT RISK")
        said = self.said("explain")
        self.assertRegex(said, "default/orders at .*: REPLAYED")
        self.assertEqual(replays(said), [("default/users", tso(950))])

    def test_status_names_the_last_stop_that_is_not_replayed(self):
        self.stop(DAY, entry(DAY + 20, True), pod="ticdc-1")
        self.stop(900, entry(1000, True), repair=recorded(720, tso(1000)))
        self.assertRegex(self.said("status"), f"(?m)^Rows are AT RISK.* ticdc-1 at {ago(DAY)}")
