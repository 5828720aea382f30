"""How a request to leave can hang in the simulated TiCDC: for a native maintainer, and for a classic owner.

    python3 tests/fakes/test_ticdc_sim_hangs.py [-v] [Class.test]
"""

import re
import unittest

import test_ticdc_sim
import test_ticdc_sim_classic

HEALTHY, NAME = "changefeed-000", "changefeed-001"
DDLS = "ticdc_ddl_exec_running"
MAINTAINERS = "ticdc_changefeed_maintainer_counter"
TRIGGERS = "ticdc_dispatchermanager_table_trigger_dispatcher_count"


class Native(test_ticdc_sim.Sim):
    """The maintainer of NAME is on `origin`, which is not the coordinator."""

    def __init__(self):
        super().__init__("N1", (12, 12), redo=False)
        self.origin = self.home(NAME)
        self.third = self.other(self.origin, self.owner())

    def begin_drain(self):
        """Makes the drain call, and lets more time pass than a healthy drain needs."""
        self.put_drain(self.origin, self.id(self.origin))
        self.sleep(10)

    def gauge(self, series, address=None):
        """Returns the first sample of the series for NAME. By default it is that of the origin."""
        text = self.get(address or self.origin, "/metrics").text
        return int(re.search(rf'^{series}\{{changefeed="{NAME}".* (\d+)$', text, re.MULTILINE)[1])

    def table_ids(self):
        """Returns all that the maintainer of NAME lists."""
        return [table for tables in self.tables(NAME).values() for table in tables]

    def has_recovered(self):
        """True if NAME replicates, with a maintainer elsewhere."""
        return self.home(NAME) != self.origin and 0 in self.table_ids() and self.lag(NAME) < 1


class Maintainers(unittest.TestCase):
    def setUp(self):
        self.sim = Native()

    def assert_is_closing(self):
        sim = self.sim
        self.assertEqual((sim.gauge(MAINTAINERS), sim.home(NAME)), (1, sim.origin))
        self.assertEqual(len(sim.table_ids()), 12)
        self.assertNotIn(0, sim.table_ids())
        self.assertEqual(sim.move_table(NAME, sim.table_ids()[0], sim.id(sim.third)).code, "CDC:ErrOperatorIsNil")
        lag = sim.lag(NAME)
        sim.sleep(5)
        self.assertAlmostEqual(sim.lag(NAME), lag + 5, places=2)

    def test_the_fault_is_invisible_until_the_maintainer_is_asked_to_leave(self):
        sim = self.sim
        sim.fault("stuck_maintainer", changefeeds=[NAME])
        sim.sleep(10)
        self.assertIn(0, sim.table_ids())
        self.assertLess(sim.lag(NAME), 1)

    def test_a_stuck_maintainer_stays_without_table_0_and_stalls_only_its_changefeed(self):
        sim = self.sim
        sim.fault("stuck_maintainer", changefeeds=[NAME])
        sim.begin_drain()
        self.assert_is_closing()
        self.assertEqual((sim.gauge(DDLS), sim.gauge(TRIGGERS)), (0, 1))
        self.assertEqual(sim.truth(sim.origin)["dispatchers"], 4)
        self.assertLess(sim.lag(HEALTHY), 1)

    def test_it_can_also_be_stuck_after_its_trigger_has_stopped(self):
        self.sim.fault("stuck_maintainer", changefeeds=[NAME], trigger_stops=True)
        self.sim.begin_drain()
        self.assert_is_closing()
        self.assertEqual(self.sim.gauge(TRIGGERS), 0)

    def test_other_tables_run_ddls_beside_it(self):
        sim = self.sim
        sim.fault("stuck_maintainer", changefeeds=[NAME], trigger_stops=True)
        sim.fault("table_ddls", changefeeds=[NAME], busy_ms=2000)
        sim.begin_drain()
        busy_seconds = 0
        for _ in range(8):
            busy_seconds += sim.gauge(DDLS)
            sim.sleep(1)
        self.assertEqual((busy_seconds, sim.gauge(TRIGGERS)), (2, 0))

    def test_its_checkpoint_can_creep_on(self):
        sim = self.sim
        sim.fault("stuck_maintainer", changefeeds=[NAME])
        sim.fault("creeping_checkpoint", changefeeds=[NAME])
        sim.begin_drain()
        lag = sim.lag(NAME)
        sim.sleep(5)
        self.assertGreater(sim.lag(NAME), lag + 4)
        self.assertLess(sim.lag(NAME), lag + 4.99)

    def test_it_outlasts_the_fault_and_the_coordinator_but_not_its_process(self):
        sim = self.sim
        sim.fault("stuck_maintainer", changefeeds=[NAME])
        sim.begin_drain()
        sim.heal()
        sim.fault("coordinator_failover")
        sim.sleep(5)
        self.assert_is_closing()
        sim.begin_drain()
        self.assert_is_closing()
        sim.terminate(sim.origin)
        self.assertGreater(sim.took(sim.has_recovered), 5000)

    def test_a_pause_ends_the_hang(self):
        sim = self.sim
        sim.fault("stuck_maintainer", changefeeds=[NAME])
        sim.begin_drain()
        sim.cluster.pause(sim.cluster.changefeeds[NAME])
        sim.cluster.resume(sim.cluster.changefeeds[NAME])
        sim.until(sim.has_recovered)
        self.assertEqual(sim.drain_until_zero(sim.origin)[-1], (0, 2))

    def test_a_long_ddl_shows_only_where_it_runs_and_then_lets_the_maintainer_go(self):
        sim = self.sim
        sim.fault("long_ddl", changefeeds=[NAME])
        self.assertIn(0, sim.table_ids())
        sim.begin_drain()
        self.assert_is_closing()
        self.assertEqual((sim.gauge(DDLS), sim.gauge(DDLS, sim.third)), (1, 0))
        sim.heal()
        self.assertEqual(sim.drain_until_zero(sim.origin)[-1], (0, 2))
        sim.until(sim.has_recovered)

    def test_a_long_sync_point_looks_like_a_hang_and_ends_well(self):
        sim = self.sim
        sim.fault("long_sync_point", changefeeds=[NAME])
        sim.begin_drain()
        self.assert_is_closing()
        self.assertEqual((sim.gauge(DDLS), sim.gauge(TRIGGERS)), (0, 1))
        sim.heal()
        sim.until(sim.has_recovered)

    def test_a_maintainer_can_stay_after_its_ddl_has_ended(self):
        sim = self.sim
        sim.fault("long_ddl", changefeeds=[NAME])
        sim.fault("stuck_maintainer", changefeeds=[NAME])
        sim.begin_drain()
        self.assertEqual(sim.gauge(DDLS), 1)
        sim.heal()
        self.assert_is_closing()
        self.assertEqual(sim.gauge(DDLS), 0)

    def test_blocked_rows_do_not_keep_the_maintainer(self):
        sim = self.sim
        sim.fault("sink_hangs", changefeeds=[NAME])
        sim.begin_drain()
        self.assertEqual(sim.gauge(MAINTAINERS), 0)
        self.assertIn(0, sim.table_ids())


class Deadlocks(unittest.TestCase):
    def test_its_work_stalls_until_the_process_is_killed_and_its_lease_has_ended(self):
        sim = Native()
        process = sim.cluster.by_address(sim.origin)
        sim.fault("deadlock", capture=sim.origin)
        sim.sleep(60)
        self.assertIn(process.id, sim.listed())
        self.assertGreater(sim.lag(HEALTHY), 60)
        sim.cluster.lose_capture(process)
        self.assertAlmostEqual(sim.took(lambda: process.id not in sim.listed()), 15000, delta=100)
        sim.until(sim.has_recovered)


class Upgrades(unittest.TestCase):
    def test_an_unregistered_winner_stops_replication_until_the_classic_processes_have_ended(self):
        sim, new = test_ticdc_sim_classic.Classic((12, 12)), "127.0.0.9:8300"
        sim.fault("upgrade")
        sim.start(new)
        for _ in sim.addresses:
            sim.sleep(2)
            self.assertFalse(sim.get(new, "/status").json["is_owner"])
            sim.call(new, "POST", "/api/v2/owner/resign")
        sim.sleep(20)
        self.assertTrue(sim.get(new, "/status").json["is_owner"])
        self.assertEqual([item["is_owner"] for item in sim.get(new, "/api/v1/captures").json], [False] * 3)
        self.assertEqual(sim.get(sim.first, "/api/v1/captures").code, "CDC:ErrOwnerNotFound")
        self.assertGreater(sim.judge()["lag_ms"], 19000)
        for address in sim.addresses:
            sim.terminate(address)
        self.assertEqual(sim.owner(), new)
        sim.until(lambda: sim.judge()["lag_ms"] < 1000)


class KafkaSinks(unittest.TestCase):
    def setUp(self):
        self.sim = test_ticdc_sim_classic.Classic((12, 12))
        self.sim.cluster.changefeeds[NAME].sink_uri = (
            "KAFKA+SSL://user:one@broker:9092/topic?sasl-gssapi-password=two&sasl-password=three&sasl-user=user")

    def resign(self):
        answer = self.sim.call(self.sim.first, "POST", "/api/v2/owner/resign")
        self.assertEqual((answer.status, answer.text), (200, "{}"))

    def hang_in_resignation(self):
        self.sim.fault("kafka_blocks", changefeeds=[NAME])
        self.resign()
        self.sim.sleep(20)

    def test_only_the_details_name_the_sink_and_they_mask_only_two_secrets(self):
        sim = self.sim
        self.assertIn(r'"kafka+ssl://user:xxxxx@broker:9092/topic?sasl-gssapi-password=two'
                      r'\u0026sasl-password=xxxxx\u0026sasl-user=user"',
                      sim.get(sim.first, f"/api/v2/changefeeds/{NAME}").text)
        self.assertEqual(sim.detail(HEALTHY)["sink_uri"], "mysql://root:xxxxx@127.0.0.1:3306/")
        self.assertNotIn("kafka", sim.get(sim.first, "/api/v2/changefeeds").text)

    def test_blocked_rows_stall_their_changefeed_which_stays_normal(self):
        sim = self.sim
        sim.fault("kafka_blocks", changefeeds=[NAME])
        sim.fault("sink_hangs", changefeeds=[NAME])
        sim.sleep(15)
        self.assertGreater(sim.lag(NAME), 15)
        self.assertLess(sim.lag(HEALTHY), 1)
        self.assertEqual(sim.detail(NAME)["state"], "normal")
        self.assertEqual(sim.get(sim.first, "/api/v2/health").status, 200)

    def test_a_blocked_checkpoint_message_is_invisible_and_still_holds_the_owner(self):
        sim = self.sim
        sim.fault("kafka_blocks", changefeeds=[NAME])
        sim.sleep(15)
        self.assertLess(sim.lag(NAME), 1)
        self.resign()
        sim.sleep(20)
        self.assertEqual(sim.owner(), sim.leader)

    def test_another_sink_does_not_hold_the_owner(self):
        sim = self.sim
        sim.fault("kafka_blocks", changefeeds=[HEALTHY])
        self.resign()
        self.assertNotEqual(sim.owner(), sim.leader)

    def test_an_owner_that_resigns_stops_all_changefeeds_until_the_send_returns(self):
        sim = self.sim
        self.hang_in_resignation()
        self.resign()
        for address in (sim.leader, sim.first):
            self.assertEqual(sim.get(address, "/api/v2/status").json["is_owner"], address == sim.leader)
            answers = [sim.get(address, f"/api/v2/{path}")
                       for path in ("captures", "health", "changefeeds", f"changefeeds/{NAME}")]
            for answer in (*answers, sim.put_drain(address, sim.id(sim.second))):
                self.assertEqual((answer.status, answer.code), (500, "CDC:ErrOwnerNotFound"))
        self.assertGreater(sim.cluster.unix_ms() - sim.cluster.changefeeds[HEALTHY].checkpoint_ms, 20000)
        sim.heal()
        self.assertLess(sim.took(lambda: sim.owner() != sim.leader), 1000)

    def test_such_an_owner_outlives_sigterm_with_a_closed_port_until_it_is_killed(self):
        sim = self.sim
        self.hang_in_resignation()
        process = sim.cluster.by_address(sim.leader)
        sim.terminate(sim.leader)
        sim.sleep(30)
        self.assertIn("connection refused", sim.get(sim.first, "/api/v2/captures").json["error_msg"])
        sim.cluster.lose_capture(process)
        self.assertAlmostEqual(sim.took(sim.owner), 10000, delta=500)
        self.assertEqual(sim.exits, [])

    def test_such_an_owner_exits_when_the_send_returns(self):
        sim = self.sim
        self.hang_in_resignation()
        sim.terminate(sim.leader)
        sim.sleep(30)
        sim.heal()
        self.assertLess(sim.took(lambda: sim.exits), 1000)

    def test_an_owner_that_was_not_asked_to_resign_obeys_sigterm(self):
        sim = self.sim
        sim.fault("kafka_blocks", changefeeds=[NAME])
        sim.terminate(sim.leader)
        self.assertLess(sim.took(lambda: sim.exits), 1000)
        self.assertNotEqual(sim.owner(), sim.leader)


if __name__ == "__main__":
    unittest.main()
