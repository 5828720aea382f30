"""The two balancers of the simulated TiCDC, the pause after a drain, and what they do beside a hang.

    python3 tests/fakes/test_ticdc_sim_balancers.py [-v] [Class.test]
"""

import dataclasses
import unittest

import test_ticdc_sim
from ticdc_sim import pauses

NEW = "127.0.0.9:8300"


class Sim(test_ticdc_sim.Sim):
    """Each changefeed has six tables. Neither `leaving` nor `staying` is the coordinator."""

    def __init__(self, family="N1", changefeeds=6):
        super().__init__(family, (6,) * changefeeds, redo=False)
        self.leaving = self.other(self.owner())
        self.staying = self.other(self.owner(), self.leaving)

    def stop_leaving(self, drained):
        """Returns when the other captures run all the work."""
        if drained:
            self.drain_until_zero(self.leaving)
        self.terminate(self.leaving)
        self.until(lambda: len(self.listed()) == 2)
        self.sleep(4)

    def changefeeds_in(self, address):
        """Returns those with their maintainers there, and those with tables there."""
        capture = self.cluster.by_address(address)
        return set(capture.maintainers), {key[0] for key in capture.dispatchers}

    def events(self, name):
        return [event for event in self.judge()["timeline"] if event["event"] == name]

    def maintainer_moves_s(self, since_ms):
        """Returns the seconds after since_ms at which maintainers began to move."""
        return [round((event["t"] - since_ms) / 1000) for event in self.events("move_start")
                if event["work"] == "maintainers" and event["t"] >= since_ms]


class Maintainers(unittest.TestCase):
    def moves_to_a_new_capture(self, family):
        sim = Sim(family, changefeeds=48)
        sim.start(NEW)
        sim.sleep(65)
        return sim.maintainer_moves_s(since_ms=sim.events("elected")[0]["t"])

    def test_ten_move_every_15_seconds(self):
        self.assertEqual(self.moves_to_a_new_capture("N1"), [15] * 10 + [30] * 2)

    def test_in_older_versions_all_move_once_a_minute(self):
        self.assertEqual(self.moves_to_a_new_capture("N0"), [60] * 12)

    def test_none_moves_beside_a_drained_capture_that_stays(self):
        sim = Sim()
        sim.drain_until_zero(sim.leaving)
        sim.start(NEW)
        sim.sleep(150)
        self.assertEqual(sim.changefeeds_in(NEW), (set(), set()))

    def test_none_moves_beside_a_pending_stop(self):
        sim = Sim()
        sim.fault("rest", changefeed="changefeed-000", ms=40000)
        sim.start(NEW)
        sim.sleep(39)
        self.assertEqual(sim.truth(NEW)["maintainers"], 0)
        sim.sleep(17)
        self.assertEqual(sim.truth(NEW)["maintainers"], 1)


class Tables(unittest.TestCase):
    def test_after_an_undrained_stop_all_changefeeds_balance_within_5_seconds(self):
        sim = Sim()
        sim.stop_leaving(drained=False)
        sim.start(NEW)
        sim.sleep(6.5)
        self.assertEqual(sim.truth(NEW)["dispatchers"], 12)

    def test_tables_can_be_left_unbalanced(self):
        sim = Sim()
        sim.fault("tables_unbalanced")
        sim.start(NEW)
        sim.sleep(11)
        self.assertEqual(sim.truth(NEW)["dispatchers"], 0)

    def test_a_look_skips_a_changefeed_for_700_ms_after_its_move_has_begun(self):
        for look_after_ms, returns in ((640, 0), (750, 2)):
            sim = Sim(changefeeds=1)
            name = "changefeed-000"
            for table in [table for table in sim.tables(name)[sim.id(sim.leaving)] if table][:2]:
                sim.move_table(name, table, sim.id(sim.staying))
            sim.cluster.changefeeds[name].balance_ms = sim.cluster.now() + look_after_ms
            sim.sleep(1)
            self.assertEqual(sum(event["origin"] == sim.id(sim.staying) for event in sim.events("move_start")), returns)

    def test_a_drain_pauses_the_balance_for_two_minutes_but_not_for_maintainers_that_have_moved_since(self):
        sim = Sim()
        sim.stop_leaving(drained=True)
        sim.start(NEW)
        for seconds in (18, 90):
            sim.sleep(seconds)
            with_maintainer, with_tables = sim.changefeeds_in(NEW)
            self.assertEqual((len(with_maintainer), with_tables), (2, with_maintainer))
        sim.sleep(16)
        self.assertEqual(sim.truth(NEW)["dispatchers"], 12)


class BesideAHang(unittest.TestCase):
    """No table can leave a sick capture, and another capture is replaced."""

    def unsafe_restarts_after_a_replacement(self, drained):
        sim = Sim()
        sim.fault("connection_hangs", capture=sim.id(sim.staying), changefeeds=sim.state()["changefeeds"])
        sim.stop_leaving(drained)
        # The replacement joins just after a look of the coordinator, so the maintainers look first.
        looked_ms = sim.cluster.coordinator().balanced_ms
        sim.until(lambda: sim.cluster.coordinator().balanced_ms > looked_ms)
        sim.start(NEW)
        sim.sleep(20)
        self.assertEqual(sim.truth(NEW)["maintainers"], 2)
        return sim.events("unsafe_restart")

    def test_after_an_undrained_stop_the_balancers_put_rows_at_risk(self):
        restarts = self.unsafe_restarts_after_a_replacement(drained=False)
        self.assertEqual([restart["causes"] for restart in restarts], [[], []])

    def test_after_a_drain_the_maintainers_return_while_no_table_moves(self):
        self.assertEqual(self.unsafe_restarts_after_a_replacement(drained=True), [])


class OpeningSinks(unittest.TestCase):
    def test_a_table_that_comes_before_its_sink_has_opened_waits_10_seconds(self):
        sim = Sim(changefeeds=1)
        sim.cluster.durations = dataclasses.replace(sim.cluster.durations, opening_ms=7000)
        sim.start(NEW)
        sim.until(lambda: sim.events("order_dropped"))
        capture = sim.cluster.by_address(NEW)
        self.assertEqual(pauses.with_manager(sim.cluster, capture), [])
        sim.sleep(9)
        self.assertEqual(len(pauses.with_manager(sim.cluster, capture)), 1)
        self.assertEqual(sim.truth(NEW)["dispatchers"], 0)
        sim.sleep(2)
        self.assertEqual(sim.truth(NEW)["dispatchers"], 1)


if __name__ == "__main__":
    unittest.main()
