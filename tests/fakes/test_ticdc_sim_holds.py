"""How the simulated TiCDC behaves while TiKV holds its tables, and what its log coordinator exports.

    python3 tests/fakes/test_ticdc_sim_holds.py [-v] [Class.test]
"""

import re
import unittest

import test_ticdc_sim
import test_ticdc_sim_classic
import test_ticdc_sim_rows
from test_ticdc_sim_rows import HEALTHY, NAME
from ticdc_sim.scans import Scans

RESOLVED = "ticdc_owner_resolved_ts"
# Two timers of a second each lie between a dispatcher and the metric.
REPORT_S = 2.5


class Sim(test_ticdc_sim_rows.Sim):
    """`table` belongs to NAME, and runs on `sick`. move() sends it to the coordinator's process."""

    def hold(self, **args):
        self.fault("tikv_holds", tables=[self.table], **args)

    def release(self):
        self.fault("tikv_holds", enabled=False)

    def exporters(self):
        running = [capture["address"] for capture in self.state()["captures"] if capture["up"]]
        return [address for address in running if RESOLVED in self.get(address, "/metrics").text]

    def gauge(self, metric, changefeed=NAME):
        """Returns None if the log coordinator has no such series."""
        (address,) = self.exporters()
        found = re.search(rf'{metric}\{{changefeed="{changefeed}".* (\S+)', self.get(address, "/metrics").text)
        return found and float(found[1])

    def resolved_lag(self, changefeed=NAME):
        return self.unix_seconds() - self.gauge(RESOLVED, changefeed) / 1000

    def events(self, name):
        return [event for event in self.judge()["timeline"] if event["event"] == name]

    def losses(self):
        return [(event["table"], event["how"]) for event in self.events("rows_lost")]


class Holds(unittest.TestCase):
    def setUp(self):
        self.sim = Sim()

    def assert_seconds(self, actual, expected):
        self.assertEqual([round(seconds) for seconds in actual], expected)

    def test_one_table_holds_its_checkpoint_and_shows_only_in_its_process(self):
        sim = self.sim
        sim.hold(ago_ms=20000)
        self.assert_seconds([sim.lag(NAME), sim.resolved_lag()], [20, 20])
        sim.sleep(10)
        self.assert_seconds([sim.lag(NAME), sim.resolved_lag(), sim.own_lag(sim.sick)], [30, 30, 30])
        self.assertAlmostEqual(sim.gauge(f"{RESOLVED}_lag"), 30, delta=1)
        self.assertLess(max(sim.own_lag(sim.origin), sim.lag(HEALTHY), sim.resolved_lag(HEALTHY)), REPORT_S)
        sim.release()
        sim.sleep(1)
        self.assertLess(sim.own_lag(sim.origin), 1)
        sim.sleep(4)
        self.assertLess(max(sim.lag(NAME), sim.resolved_lag()), REPORT_S)

    def test_a_steady_lag_advances_and_lets_tables_move(self):
        sim = self.sim
        sim.fault("tikv_lags", changefeeds=[NAME], ms=45000)
        for _ in range(2):
            for lag in (sim.lag(NAME), sim.resolved_lag(), *map(sim.own_lag, (sim.sick, sim.origin))):
                self.assertTrue(44.9 <= lag < 45 + REPORT_S, lag)
            self.assertLess(max(sim.lag(HEALTHY), sim.resolved_lag(HEALTHY)), REPORT_S)
            sim.sleep(20)
        sim.drain_until_zero(sim.sick)
        sim.fault("tikv_lags", enabled=False)
        sim.sleep(10)
        self.assertLess(max(sim.lag(NAME), sim.resolved_lag()), REPORT_S)

    def test_the_default_is_all_tables_of_all_changefeeds(self):
        sim = self.sim
        sim.fault("tikv_holds")
        sim.sleep(20)
        self.assert_seconds([sim.lag(HEALTHY), sim.lag(NAME), *map(sim.own_lag, sim.addresses)], [20] * 5)

    def test_two_holds_have_their_own_changefeeds_and_ages(self):
        sim = self.sim
        sim.fault("tikv_holds", changefeeds=[NAME], ago_ms=30000)
        sim.fault("tikv_holds", changefeeds=[HEALTHY], ago_ms=10000)
        sim.sleep(5)
        self.assert_seconds([sim.resolved_lag(NAME), sim.resolved_lag(HEALTHY)], [35, 15])

    def test_a_held_table_leaves_at_once_but_the_drain_ends_only_after_the_hold(self):
        sim = self.sim
        sim.hold(ago_ms=20000)
        sim.put_drain(sim.sick, sim.id(sim.sick))
        sim.sleep(20)
        self.assertEqual((sim.truth(sim.sick)["dispatchers"], sim.operators()), (0, {"move": 1}))
        self.assertFalse(sim.state()["session"]["complete"])
        sim.release()
        self.assertLess(sim.took(lambda: sim.state()["session"]["complete"]), 2000)

    def test_a_hung_sink_hides_behind_a_hold_until_that_ends(self):
        sim = self.sim
        sim.hold(ago_ms=20000)
        sim.hang()
        sim.sleep(10)
        self.assert_seconds([sim.lag(NAME), sim.resolved_lag()], [30, 30])
        sim.release()
        sim.sleep(10)
        self.assert_seconds([sim.lag(NAME)], [40])
        self.assertLess(sim.resolved_lag(), REPORT_S)

    def test_a_restart_cures_a_hung_puller(self):
        sim = self.sim
        sim.fault("puller_hangs", capture=sim.id(sim.sick), changefeeds=[NAME], ago_ms=20000)
        sim.sleep(10)
        self.assert_seconds([sim.lag(NAME), sim.resolved_lag()], [30, 30])
        sim.terminate(sim.sick)
        sim.until(lambda: sim.lag(NAME) < 1)
        self.assertEqual(sim.losses(), [])

    def test_a_hung_puller_needs_its_capture(self):
        with self.assertRaises(ValueError):
            self.sim.fault("puller_hangs")

    def test_a_hold_stops_the_redo_log_and_so_all_moves(self):
        sim = test_ticdc_sim.Sim("N1", (12,))
        placement = sim.tables(HEALTHY)
        origin, destination, _ = placement
        sim.fault("tikv_holds", tables=placement[destination][-1:])
        sim.move_table(HEALTHY, placement[origin][-1], destination)
        sim.sleep(20)
        self.assertEqual(sim.state()["moving"]["dispatchers"], 1)


class Jumps(unittest.TestCase):
    def jumped(self):
        """Returns a cluster whose held table has moved to `origin`, and has been passed by the checkpoint."""
        sim = Sim()
        sim.hold(ago_ms=20000)
        sim.move_table(NAME, sim.table, sim.id(sim.origin))
        sim.sleep(3)
        return sim

    def beside_held_table(self, ago_ms, destination):
        """Returns a cluster whose held table stays on `sick`, just when a healthy table has closed on `origin`."""
        sim = Sim()
        sim.hold(ago_ms=ago_ms, start_ms=1500)
        before = sim.truth(sim.origin)["dispatchers"]
        sim.move_table(NAME, max(sim.tables(NAME)[sim.id(sim.origin)]), sim.id(destination(sim)))
        sim.until(lambda: sim.truth(sim.origin)["dispatchers"] < before)
        return sim

    def test_the_jump_comes_when_a_moved_table_starts_beside_the_held_table(self):
        sim = self.beside_held_table(20000, lambda sim: sim.sick)
        self.assertAlmostEqual(sim.took(lambda: sim.events("jump")), 1500, delta=300)
        self.assertTrue(5 <= sim.own_lag(sim.sick) - sim.lag(NAME) <= 9)

    def test_the_jump_does_not_pass_the_close_of_the_table_that_carries_it(self):
        sim = self.beside_held_table(1000, lambda sim: sim.sick)
        closed_s = sim.unix_seconds()
        sim.sleep(2)
        (jump,) = sim.events("jump")
        self.assertLessEqual(jump["unix_ms"] / 1000, closed_s)

    def test_a_table_that_starts_in_another_process_carries_no_jump(self):
        sim = self.beside_held_table(20000, lambda sim: sim.owner())
        sim.sleep(2)
        self.assertEqual(sim.events("jump"), [])

    def test_the_move_makes_the_checkpoint_jump_once_which_only_the_destination_shows(self):
        sim = self.jumped()
        sim.sleep(19)
        self.assertEqual(len(sim.events("jump")), 1)
        self.assertTrue(5 <= sim.own_lag(sim.origin) - sim.lag(NAME) <= 9)
        self.assertEqual((round(sim.own_lag(sim.origin)), round(sim.resolved_lag())), (42, 42))
        self.assertLess(sim.own_lag(sim.sick), 2)

    def test_a_table_that_catches_up_loses_nothing(self):
        sim = self.jumped()
        sim.release()
        sim.until(lambda: sim.lag(NAME) < 1)
        sim.terminate(sim.origin)
        sim.sleep(1)
        self.assertEqual(sim.losses(), [])

    def test_a_stop_loses_the_rows_and_hides_the_jump(self):
        sim = self.jumped()
        sim.terminate(sim.origin)
        sim.sleep(1)
        self.assertEqual(sim.losses(), [(sim.table, "stop")])
        self.assertLessEqual(sim.own_lag(sim.sick), sim.lag(NAME))

    def test_a_pause_loses_the_rows(self):
        sim = self.jumped()
        sim.cluster.pause(sim.cluster.changefeeds[NAME])
        sim.sleep(1)
        self.assertEqual(sim.losses(), [(sim.table, "pause")])

    def test_a_further_drain_loses_the_rows(self):
        sim = self.jumped()
        sim.drain_origin()
        sim.sleep(2)
        self.assertEqual(sim.losses(), [(sim.table, "move")])

    def test_a_hung_sink_keeps_the_table_behind_the_jump_after_the_hold(self):
        sim = self.jumped()
        sim.fault("sink_hangs", changefeeds=[NAME])
        sim.release()
        sim.sleep(10)
        sim.terminate(sim.origin)
        sim.sleep(1)
        self.assertEqual(sim.losses(), [(sim.table, "stop")])

    def test_the_fault_checkpoint_jumps_passes_a_held_table_too(self):
        sim = Sim()
        sim.hold(ago_ms=20000)
        sim.fault("checkpoint_jumps", changefeed=NAME, ms=7000)
        sim.sleep(2)
        self.assertEqual((round(sim.own_lag(sim.sick)), round(sim.lag(NAME))), (22, 15))

    def test_nothing_jumps_beside_other_held_tables_or_a_hung_sink_or_if_the_fault_says_so(self):
        for faults in ([("tikv_holds", {"changefeeds": [NAME]})], [("sink_hangs", {"changefeeds": [NAME]})], []):
            sim = Sim()
            sim.hold(ago_ms=20000, jumps=bool(faults))
            for name, args in faults:
                sim.fault(name, **args)
            sim.move()
            sim.sleep(5)
            self.assertEqual(round(sim.lag(NAME)), 25, faults)

    def test_a_pause_and_a_resume_beside_a_hold_are_safe(self):
        sim = Sim()
        sim.hold(ago_ms=20000)
        sim.cluster.pause(sim.cluster.changefeeds[NAME])
        sim.cluster.resume(sim.cluster.changefeeds[NAME])
        sim.sleep(10)
        self.assertEqual((round(sim.lag(NAME)), sim.losses()), (30, []))


class LogCoordinator(unittest.TestCase):
    def test_it_stays_in_its_process_when_the_coordinator_changes(self):
        sim = Sim()
        first = sim.owner()
        sim.fault("coordinator_failover")
        self.assertNotEqual(sim.owner(), first)
        self.assertEqual(sim.exporters(), [first])

    def test_the_metric_is_absent_for_a_lease_and_two_reports_after_its_process_has_stopped(self):
        sim = Sim()
        sim.terminate(*sim.exporters())
        sim.sleep(11.5)
        self.assertEqual(sim.exporters(), [])
        sim.sleep(1)
        self.assertEqual(len(sim.exporters()), 1)

    def test_a_draining_process_does_not_take_the_office(self):
        sim = Sim()
        first, second, third = sim.addresses
        sim.drain_until_zero(second)
        sim.terminate(first)
        sim.sleep(13)
        self.assertEqual(sim.exporters(), [third])

    def test_the_metric_advances_beside_a_hung_sink_a_backlog_and_a_ddl(self):
        for name, args in (("sink_hangs", {}), ("connection_hangs", {"rate": 0.25}), ("long_ddl", {})):
            sim = Sim()
            sim.fault(name, changefeeds=[NAME], **args)
            sim.sleep(20)
            self.assertGreater(sim.lag(NAME), 14, name)
            self.assertLess(sim.resolved_lag(), REPORT_S, name)

    def test_the_metric_stands_during_a_scan(self):
        sim = Sim()
        sim.cluster.scans = Scans([30000])
        sim.move()
        sim.sleep(20)
        self.assertAlmostEqual(sim.resolved_lag(), sim.lag(NAME), delta=1)

    def test_the_last_report_of_a_dead_process_counts_while_it_is_listed(self):
        sim = Sim()
        sim.kill(sim.sick)
        sim.sleep(14)
        self.assertGreater(sim.resolved_lag(), 14)
        sim.sleep(6)
        self.assertLess(sim.resolved_lag(), REPORT_S)

    def test_a_paused_changefeed_has_no_series(self):
        sim = Sim()
        sim.cluster.pause(sim.cluster.changefeeds[NAME])
        sim.sleep(3)
        self.assertIsNone(sim.gauge(RESOLVED))

    def test_the_metric_can_stick_while_the_checkpoint_advances(self):
        sim = Sim()
        sim.fault("resolved_ts_sticks", changefeeds=[NAME], unix_ms=round(sim.unix_seconds() * 1000))
        sim.sleep(30)
        self.assertEqual(round(sim.resolved_lag()), 30)
        self.assertLess(max(sim.lag(NAME), sim.resolved_lag(HEALTHY)), REPORT_S)

    def test_the_metric_can_be_absent(self):
        sim = Sim()
        sim.fault("metrics_absent_series", names=[RESOLVED])
        self.assertIsNone(sim.gauge(RESOLVED))


class Classic(unittest.TestCase):
    def setUp(self):
        self.sim = test_ticdc_sim_classic.Classic(tables=(90,))
        self.held, *self.healthy = self.sim.table_ids(self.sim.first)
        self.sim.fault("tikv_holds", tables=[self.held], ago_ms=15000)
        self.sim.count(self.sim.first)
        self.sim.sleep(10)

    def test_a_held_table_stops_the_checkpoint_and_the_drain_after_its_batch(self):
        sim = self.sim
        self.assertEqual((sim.replicates(sim.first), round(sim.lag(test_ticdc_sim_classic.NAME))), (21, 25))
        sim.heal()
        sim.until(lambda: not sim.replicates(sim.first))

    def test_single_moves_of_the_other_tables_still_work(self):
        sim = self.sim
        sim.wish(set(self.healthy) & set(sim.table_ids(sim.first)), sim.second)
        sim.sleep(10)
        self.assertEqual(sim.table_ids(sim.first), [self.held])


if __name__ == "__main__":
    unittest.main()
