"""How the simulated TiCDC restores unfinished moves, what its gauges show of them, and what its judge records.

    python3 tests/fakes/test_ticdc_sim_rows.py [-v] [Class.test]
"""

import re
import unittest

import test_ticdc_sim
from ticdc_sim import sinks
from ticdc_sim.scans import Scans

HEALTHY, NAME = "changefeed-000", "changefeed-001"


class Sim(test_ticdc_sim.Sim):
    """The maintainer of NAME is on `origin`. Neither that nor `sick` is the coordinator."""

    def __init__(self, family="N1", **durations):
        super().__init__(family, (12, 12), redo=False, **durations)
        self.origin = self.home(NAME)
        self.sick = self.other(self.origin, self.owner())
        self.table = self.tables(NAME)[self.id(self.sick)][0]

    def hang(self, **args):
        self.fault("connection_hangs", capture=self.id(self.sick), changefeeds=[NAME], **args)

    def move(self):
        return self.move_table(NAME, self.table, self.id(self.owner()))

    def wait_for_next_maintainer(self):
        changefeed = self.cluster.changefeeds[NAME]
        self.until(lambda: not changefeed.bootstrapped)
        self.until(lambda: changefeed.bootstrapped)

    def drain_origin(self):
        self.put_drain(self.origin, self.id(self.origin))
        self.wait_for_next_maintainer()

    def operators(self):
        """Returns {type: count}, by the metrics of the maintainer's process."""
        pattern = rf'ticdc_maintainer_created_count\{{changefeed="{NAME}".*type="(\w+)"\}} (\d+)'
        metrics = self.get(self.home(NAME) or self.origin, "/metrics").text
        return {kind: int(count) for kind, count in re.findall(pattern, metrics)}

    def own_lag(self, address, changefeed=NAME):
        pattern = rf'ticdc_dispatchermanager_checkpoint_ts\{{changefeed="{changefeed}".* (\S+)'
        tso = float(re.search(pattern, self.get(address, "/metrics").text)[1])
        return self.unix_seconds() - tso / 2**18 / 1000

    def unsafe_restarts(self):
        return [event for event in self.judge()["timeline"] if event["event"] == "unsafe_restart"]


def with_stuck_move(family="N1"):
    sim = Sim(family)
    sim.hang()
    sim.move()
    sim.sleep(12)
    return sim


class StorageSinks(unittest.TestCase):
    def setUp(self):
        self.sim = Sim(move_ms=100)
        self.sim.fault("tables_unbalanced")
        self.sim.cluster.changefeeds[NAME].sink_uri = "s3://bucket/orders?protocol=csv"
        self.tables = self.sim.tables(NAME)[self.sim.id(self.sim.sick)]

    def begin_move(self):
        self.sim.table = self.tables.pop()
        self.sim.move()

    def ms_until_closed(self):
        before = self.sim.truth(self.sim.sick)["dispatchers"]
        return self.sim.took(lambda: self.sim.truth(self.sim.sick)["dispatchers"] < before)

    def wait_for_flush(self):
        self.begin_move()
        self.assertLessEqual(self.ms_until_closed(), sinks.FLUSH_MS + 100)

    def test_a_table_closes_at_the_next_flush(self):
        self.wait_for_flush()
        self.sim.sleep(2)
        self.begin_move()
        self.assertAlmostEqual(self.ms_until_closed(), sinks.FLUSH_MS - 2000, delta=100)

    def test_a_maintainer_that_restarts_before_that_flush_is_unsafe(self):
        self.wait_for_flush()
        self.begin_move()
        self.sim.drain_origin()
        self.assertEqual(len(self.sim.unsafe_restarts()), 1)


class Removals(unittest.TestCase):
    def test_a_stuck_move_becomes_a_removal_and_the_table_is_placed_once_it_has_closed(self):
        sim = with_stuck_move()
        self.assertEqual(sim.operators(), {"move": 1})
        sim.drain_origin()
        sim.sleep(10)
        self.assertEqual(sim.operators(), {"move": 0, "remove": 1})
        self.assertEqual(sim.move().code, "CDC:ErrOperatorIsNil")
        sim.heal()
        sim.until(lambda: sim.lag(NAME) < 1)
        self.assertEqual((sim.operators(), sim.total("dispatchers")), ({"add": 0, "move": 0, "remove": 0}, 24))

    def test_a_healthy_table_closes_without_its_maintainer(self):
        sim = Sim()
        sim.move()
        sim.terminate(sim.origin)
        sim.sleep(1)
        self.assertEqual(sim.truth(sim.sick)["dispatchers"], 7)
        sim.wait_for_next_maintainer()
        self.assertNotIn("remove", sim.operators())
        sim.until(lambda: sim.total("dispatchers") == 24)

    def test_a_slow_table_is_restored_but_the_judge_lets_that_pass(self):
        sim = Sim(move_ms=10000, maintainer_move_ms=600)
        sim.move()
        sim.drain_origin()
        self.assertEqual((sim.operators()["remove"], sim.unsafe_restarts()), (1, []))

    def test_nothing_is_restored_if_the_sick_process_ends_first(self):
        sim = with_stuck_move()
        sim.terminate(sim.sick)
        sim.terminate(sim.origin)
        sim.wait_for_next_maintainer()
        self.assertNotIn("remove", sim.operators())
        self.assertEqual(sim.unsafe_restarts(), [])

    def test_nothing_is_restored_after_a_pause(self):
        sim = with_stuck_move()
        sim.cluster.pause(sim.cluster.changefeeds[NAME])
        sim.cluster.resume(sim.cluster.changefeeds[NAME])
        sim.wait_for_next_maintainer()
        self.assertNotIn("remove", sim.operators())

    def test_a_hang_without_a_move_is_safe(self):
        sim = Sim()
        sim.hang()
        self.assertEqual(sim.operators(), {})
        sim.drain_origin()
        self.assertEqual(sim.unsafe_restarts(), [])


class Causes(unittest.TestCase):
    def only_cause(self, sim):
        (restart,) = sim.unsafe_restarts()
        (cause,) = restart["causes"]
        self.assertEqual((restart["changefeed"], restart["tables"], cause["capture"]["address"]), (NAME, 1, sim.origin))
        return cause

    def test_a_drain_has_the_last_read_before_its_request(self):
        sim = with_stuck_move()
        sim.operators()
        read_ms = sim.cluster.unix_ms()
        sim.sleep(1)
        sim.fault("metrics_fail", count=1)
        sim.operators()
        sim.put_drain(sim.origin, sim.id(sim.origin))
        sim.operators()
        sim.wait_for_next_maintainer()
        cause = self.only_cause(sim)
        self.assertEqual((cause["how"], cause["read_ms"], cause["asked_ms"]), ("request", read_ms, read_ms + 1000))
        self.assertEqual(sim.unsafe_restarts()[0]["move_began_ms"], read_ms - 12000)

    def test_a_requested_move_of_the_maintainer_is_a_request(self):
        sim = with_stuck_move("M")
        sim.move_maintainer(NAME, sim.id(sim.owner()))
        sim.wait_for_next_maintainer()
        self.assertEqual(self.only_cause(sim)["how"], "request")

    def test_a_stop_says_which_peers_were_sick_and_not_only_at_a_barrier(self):
        for how, stop in (("sigterm", Sim.terminate), ("crash", Sim.kill)):
            sim = with_stuck_move()
            sim.fault("waits_at_barrier", changefeeds=[NAME], unix_ms=sim.cluster.unix_ms() - 11000)
            stop(sim, sim.origin)
            sim.sleep(1)
            self.assertEqual([restart["changefeed"] for restart in sim.cluster.restarts.impending()], [NAME])
            sim.wait_for_next_maintainer()
            cause = self.only_cause(sim)
            self.assertEqual(cause["how"], how)
            self.assertEqual([peer["address"] for peer in cause["peers"] if peer["own_lag_ms"] > 10000], [sim.sick])


class Stops(unittest.TestCase):
    """A changefeed is stopped beside a stuck move, while the sick process cannot close its sink."""

    def stopped(self, state):
        sim = with_stuck_move()
        sim.fault("close_hangs", capture=sim.id(sim.sick))
        if state == "warning":
            sim.fault("backoff", changefeeds=[NAME])
        else:
            sim.fault("rest", changefeed=NAME, state=state)
        sim.sleep(30)
        self.assertEqual(sim.detail(NAME)["state"], state)
        return sim

    def test_the_maintainer_stays_with_its_count_of_moves_until_all_sinks_have_closed(self):
        for state in ("stopped", "failed", "warning"):
            sim = self.stopped(state)
            self.assertEqual((sim.truth(sim.origin)["maintainers"], sim.operators()), (1, {"move": 1}))
            self.assertEqual([sim.truth(address)["dispatchers"] for address in (sim.origin, sim.sick)], [4, 8])
            sim.fault("close_hangs", enabled=False)
            sim.sleep(1)
            self.assertEqual((sim.truth(sim.origin)["maintainers"], sim.operators()), (0, {}))
            self.assertEqual(sim.total("dispatchers"), 12)

    def test_a_drain_counts_the_pending_stop_until_the_sick_process_ends(self):
        sim = self.stopped("stopped")
        sim.put_drain(sim.origin, sim.id(sim.origin))
        sim.sleep(30)
        self.assertEqual((sim.state()["session"]["remaining"], sim.capture(sim.origin)["liveness"]), (1, 1))
        sim.terminate(sim.sick)
        sim.until(lambda: sim.state()["session"]["complete"])

    def test_a_resumption_waits_for_the_stop_and_inherits_no_move(self):
        sim = self.stopped("stopped")
        sim.cluster.resume(sim.cluster.changefeeds[NAME])
        sim.sleep(10)
        self.assertEqual(sim.detail(NAME)["state"], "stopped")
        sim.heal()
        sim.until(lambda: sim.lag(NAME) < 1)
        self.assertEqual((sim.total("maintainers"), sim.total("dispatchers")), (2, 24))
        self.assertFalse(any(sim.operators().values()))


class OwnCheckpoints(unittest.TestCase):
    def setUp(self):
        self.sim = Sim()

    def assert_lags(self, origin, sick):
        self.assertAlmostEqual(self.sim.own_lag(self.sim.origin), origin, delta=1)
        self.assertAlmostEqual(self.sim.own_lag(self.sim.sick), sick, delta=1)

    def test_a_hung_connection_shows_only_in_its_process_and_changefeed(self):
        self.sim.hang(ago_ms=100000)
        self.sim.sleep(20)
        self.assert_lags(0, 120)
        self.assertLess(self.sim.own_lag(self.sim.sick, HEALTHY), 1)

    def test_a_backlog_advances_slowly_and_keeps_its_tables(self):
        self.sim.hang(ago_ms=100000, rate=0.25)
        self.sim.move()
        self.sim.sleep(20)
        self.assert_lags(0, 115)
        self.assertEqual(self.sim.operators(), {"move": 1})

    def test_healthy_tables_wait_at_a_barrier_until_the_hung_tables_have_reached_it(self):
        self.sim.hang(ago_ms=100000)
        self.sim.fault("waits_at_barrier", changefeeds=[NAME], unix_ms=self.sim.cluster.unix_ms() - 60000)
        self.sim.sleep(20)
        self.assert_lags(80, 120)
        self.sim.fault("connection_hangs", enabled=False)
        self.sim.sleep(20)
        self.assert_lags(0, 0)

    def test_a_hung_sink_shows_in_all_processes(self):
        self.sim.fault("sink_hangs", changefeeds=[NAME])
        self.sim.sleep(20)
        self.assert_lags(20, 20)

    def test_tables_go_on_beside_a_dead_process(self):
        self.sim.kill(self.sim.sick)
        self.sim.sleep(12)
        self.assertGreater(self.sim.lag(NAME), 12)
        self.assertLess(self.sim.own_lag(self.sim.origin), 1)

    def test_a_scan_holds_back_only_its_destination(self):
        self.sim.cluster.scans = Scans([30000])
        self.sim.move()
        self.sim.sleep(20)
        self.assert_lags(0, 0)
        self.assertGreater(self.sim.own_lag(self.sim.owner()), 19)

    def test_a_paused_changefeed_shows_while_it_closes(self):
        self.sim.fault("rest", changefeed=NAME, ms=30000)
        self.sim.sleep(20)
        self.assert_lags(20, 20)


if __name__ == "__main__":
    unittest.main()
