"""What moves and requests cost on the simulated TiCDC of the new architecture: stall, lag, scans and connections.

    python3 tests/fakes/test_ticdc_sim_costs.py [-v] [Class.test]
"""

import unittest

from test_ticdc_sim import Sim
from ticdc_sim import listener, routes
from ticdc_sim.scans import Scans

CHANGEFEED = "changefeed-000"
PATH = f"/api/v2/changefeeds/{CHANGEFEED}"


class Large(Sim):
    """Three captures and one changefeed, whose maintainer is not on the coordinator."""

    def __init__(self, tables=90, scan_ms=(0,), slots=0, tls=False, redo=False):
        self._tls = tls
        super().__init__("N1", (tables,), redo=redo)
        self.cluster.scans = Scans(scan_ms, slots)
        self.coordinator = self.owner()
        self.maintainer, self.third = (address for address in self.addresses if address != self.coordinator)
        if self.home(CHANGEFEED) != self.maintainer:
            self.move_the_maintainer(self.maintainer)
            self.sleep(3)
        self.sleep(listener.IDLE_MS / 1000 if tls else 0)

    def start(self, address):
        self.cluster.start_capture(address, kill=lambda: None, tls=self._tls)

    def move_the_maintainer(self, address):
        self.cluster.move_maintainer(self.cluster.changefeeds[CHANGEFEED], self.cluster.by_address(address))

    def tables_on(self, address):
        return self.tables(CHANGEFEED).get(self.id(address), [])

    def move_and_wait(self, table):
        """Returns the answer and its seconds."""
        began = self.unix_seconds()
        query = f"tableID={table}&targetNodeID={self.id(self.coordinator)}&wait=true"
        answer = self.call(self.maintainer, "POST", f"{PATH}/move_table?{query}")
        return answer, round(self.unix_seconds() - began)

    def connections(self):
        """At the coordinator, the maintainer and the third capture."""
        return [self.capture(address)["connections"] for address in (self.coordinator, self.maintainer, self.third)]

    def ask(self, address, path, **headers):
        """A GET that needs no socket, and by default does not ask to close its connection."""
        request = routes.Request("GET", path, path, {}, {"host": address, **headers})
        return routes.serve(self.cluster, self.cluster.by_address(address), request)


class Moves(unittest.TestCase):
    def test_the_list_changes_before_the_scan_and_the_table_stands_still_until_its_end(self):
        sim = Large(scan_ms=(4400,))
        table, stalled_ms = sim.tables_on(sim.third)[0], sim.judge()["absent_table_ms"]
        sim.move_table(CHANGEFEED, table, sim.id(sim.coordinator))
        self.assertLess(sim.took(lambda: table in sim.tables_on(sim.coordinator)), 400)
        sim.sleep(6)
        self.assertAlmostEqual(sim.judge()["absent_table_ms"] - stalled_ms, 5000, delta=250)
        self.assertAlmostEqual(sim.judge()["longest_stalls_ms"][f"changefeed-000/{table}"], 5000, delta=250)
        self.assertAlmostEqual(sim.judge()["longest_stall_ms"], 5000, delta=250)

    def test_a_waiting_call_is_answered_in_steps_of_two_seconds(self):
        sim = Large(scan_ms=(1600,))
        answer, seconds = sim.move_and_wait(sim.tables_on(sim.third)[0])
        self.assertEqual((answer.status, seconds), (200, 4))

    def test_a_waiting_call_hangs_at_a_maintainer_that_has_left(self):
        sim = Large(scan_ms=(1600,))
        sim.move_the_maintainer(sim.third)
        answer, seconds = sim.move_and_wait(sim.tables_on(sim.third)[0])
        self.assertEqual((answer.code, seconds), ("CDC:ErrTimeout", 60))

    def test_a_scan_of_more_than_a_minute_outlasts_the_waiting_call(self):
        sim = Large(scan_ms=(75000,))
        answer, seconds = sim.move_and_wait(sim.tables_on(sim.third)[0])
        self.assertEqual((answer.code, seconds), ("CDC:ErrTimeout", 60))
        self.assertAlmostEqual(sim.took(lambda: not sim.state()["moving"]["dispatchers"]), 15600, delta=100)

    def test_requested_moves_use_the_slots_of_the_drain(self):
        sim = Large(scan_ms=(20000,))
        for table in sim.tables_on(sim.third)[:7]:
            sim.move_table(CHANGEFEED, table, sim.id(sim.coordinator))
        sim.put_drain(sim.third, sim.id(sim.third))
        sim.sleep(10)
        self.assertEqual(sim.truth(sim.third)["dispatchers"], 20)

    def test_a_long_drain_holds_the_checkpoint_at_reports_that_are_up_to_ten_seconds_old(self):
        sim = Large(tables=450, scan_ms=(1100,))
        sim.put_drain(sim.third, sim.id(sim.third))
        sim.until(lambda: not sim.truth(sim.third)["dispatchers"])
        self.assertAlmostEqual(sim.judge()["worst_lag_ms"], 11500, delta=1500)
        sim.sleep(4)
        self.assertLess(sim.lag(CHANGEFEED), 1)


class MovingMaintainer(unittest.TestCase):
    def test_it_lists_its_tables_but_refuses_moves_and_then_lists_only_some(self):
        sim = Large()
        table = sim.tables_on(sim.third)[0]
        sim.cluster.faults.add({"name": "slow_maintainer", "closed_ms": 2000, "start_ms": 2000})
        sim.move_the_maintainer(sim.coordinator)
        sim.sleep(1)
        self.assertEqual(len(sim.tables_on(sim.third)), 30)
        self.assertEqual(sim.move_and_wait(table)[0].code, "CDC:ErrOperatorIsNil")
        sim.sleep(2)
        self.assertIn(len(sim.tables_on(sim.third)), range(1, 30))
        sim.sleep(2)
        self.assertEqual(len(sim.tables_on(sim.third)), 30)


class Redo(unittest.TestCase):
    def test_an_ordinary_dispatcher_waits_for_a_flush_after_its_scan(self):
        sim = Large(scan_ms=(1000,), redo=True)
        answer, seconds = sim.move_and_wait(sim.tables_on(sim.third)[0])
        self.assertEqual(answer.status, 200)
        self.assertIn(seconds, (4, 6))

    def test_a_drain_moves_few_ordinary_dispatchers_while_redo_dispatchers_move(self):
        sim = Large(tables=300, scan_ms=(4000,), redo=True)
        capture_id = sim.id(sim.third)
        sim.put_drain(sim.third, capture_id)
        sim.sleep(45)
        self.assertNotIn(capture_id, sim.tables(CHANGEFEED, mode=1))
        self.assertGreaterEqual(len(sim.tables_on(sim.third)), 60)
        self.assertGreater(sim.judge()["worst_lag_ms"], 30000)


class ScanSlots(unittest.TestCase):
    def test_scans_wait_for_a_slot(self):
        scans = Scans((1000,), slots=2)
        self.assertEqual([scans.book(table, now=0) for table in range(5)], [1000, 1000, 2000, 2000, 3000])
        self.assertEqual(scans.book(5, now=9000), 10000)

    def test_a_table_keeps_its_size(self):
        scans = Scans((100, 9000))
        lengths = [scans.book(table, now=0) for table in range(20)]
        self.assertEqual(set(lengths), {100, 9000})
        self.assertEqual([scans.book(table, now=0) for table in range(20)], lengths)

    def test_the_tables_of_an_undrained_capture_share_the_slots(self):
        sim = Large(scan_ms=(1000,), slots=2)
        sim.terminate(sim.third)
        sim.sleep(30)
        self.assertAlmostEqual(sim.judge()["worst_lag_ms"], 6500 + 30 * 1000 / 2, delta=700)


class Connections(unittest.TestCase):
    def test_without_tls_none_stays_open(self):
        sim = Large()
        sim.ask(sim.third, f"{PATH}/tables")
        self.assertEqual(sim.connections(), [0, 0, 0])

    def test_a_forward_leaves_one_unless_the_client_asks_to_close(self):
        sim = Large(tls=True)
        sim.ask(sim.third, "/api/v2/captures", connection="close")
        self.assertEqual(sim.connections(), [0, 0, 0])
        sim.ask(sim.third, "/api/v2/captures")
        self.assertEqual(sim.connections(), [1, 0, 0])

    def test_each_way_to_the_tables_leaves_as_many_as_on_a_real_ticdc(self):
        """These were counted on v8.5.8, at the coordinator, the maintainer and the third capture."""
        close, unforwarded = {"connection": "close"}, {"ticdc-forwardtimes": "3"}
        for receiver, headers, status, left in (
                ("maintainer", {}, 200, [1, 1, 0]), ("maintainer", close, 200, [1, 1, 0]),
                ("maintainer", unforwarded, 200, [1, 1, 0]),
                ("coordinator", {}, 200, [2, 2, 0]), ("coordinator", close, 200, [2, 1, 0]),
                ("coordinator", unforwarded, 500, [1, 0, 0]),
                ("third", {}, 200, [2, 2, 1]), ("third", close, 200, [2, 1, 1]),
                ("third", unforwarded, 500, [1, 0, 1])):
            with self.subTest(receiver=receiver, headers=headers):
                sim = Large(tables=3, tls=True)
                response = sim.ask(getattr(sim, receiver), f"{PATH}/tables", **headers)
                self.assertEqual((response.status, sim.connections()), (status, left))

    def test_a_request_that_forbids_a_forward_leaves_none(self):
        sim = Large(tls=True)
        unforwarded = {"ticdc-forwardtimes": "3"}
        statuses = [sim.ask(address, PATH, **unforwarded).status for address in (sim.coordinator, sim.third)]
        self.assertEqual((statuses, sim.connections()), ([200, 500], [0, 0, 0]))

    def test_they_close_when_their_opener_exits(self):
        sim = Large(tls=True)
        sim.ask(sim.third, f"{PATH}/tables")
        sim.kill(sim.third)
        self.assertEqual(sim.capture(sim.coordinator)["connections"], 1)

    def test_a_full_port_is_silent_until_idle_connections_close(self):
        sim = Large(tls=True)
        for _ in range(listener.CONNECTIONS_MAX):
            self.assertEqual(sim.ask(sim.third, "/api/v2/captures").status, 200)
        began = sim.unix_seconds()
        self.assertEqual(sim.ask(sim.third, "/api/v2/captures").status, 500)
        self.assertEqual(sim.get(sim.coordinator, "/status").status, 200)
        self.assertAlmostEqual(sim.unix_seconds() - began, 90, delta=0.2)
        self.assertEqual(sim.judge()["most_connections"][sim.coordinator], 1000)


if __name__ == "__main__":
    unittest.main()
