"""The rules of the simulated classic architecture, on a clock that stands still until a test lets time pass.

    python3 tests/fakes/test_ticdc_sim_classic.py [-v] [Class.test]
"""

import json
import re
import unittest
from collections import Counter

import test_ticdc_sim

NAME = "changefeed-000"


class Classic(test_ticdc_sim.Sim):
    """A classic cluster whose balance has had its first look. `first` and `second` are captures beside `leader`."""

    def __init__(self, tables=(60,), **options):
        super().__init__("C", tables, redo=False, **options)
        self.sleep(0.2)
        self.leader = self.owner()
        self.first, self.second = [address for address in self.addresses if address != self.leader][:2]

    def count(self, address):
        """Makes the drain call for the capture, and returns its count."""
        return self.put_drain(self.owner(), self.id(address)).json["current_table_count"]

    def drain(self, address):
        """Makes the drain call once, and waits until the capture is empty and no target any more."""
        self.count(address)
        self.until(lambda: not self.replicates(address) and not self.moving())
        self.sleep(0.2)

    def post(self, verb, name=NAME, **body):
        """Calls move_table or rebalance_table."""
        return self.call(self.owner(), "POST", f"/api/v1/changefeeds/{name}/tables/{verb}", json.dumps(body))

    def wish(self, tables, address):
        """Asks for the move of each of these tables to the capture."""
        for table in tables:
            assert self.post("move_table", table_id=table, capture_id=self.id(address)).status == 202

    def processor(self, address, name=NAME):
        """Returns the response about the capture's processor."""
        return self.get(self.owner(), f"/api/v2/processors/{name}/{self.id(address)}")

    def table_ids(self, address):
        """Returns the tables that the capture's processor lists, sorted."""
        return sorted(self.processor(address).json["table_ids"])

    def gauges(self, address):
        """Returns the capture's table gauge for each changefeed."""
        text = self.get(address, "/metrics").text
        found = re.findall(r'^ticdc_processor_num_of_tables\{changefeed="([^"]+)".* (\d+)$', text, re.MULTILINE)
        return {name: int(value) for name, value in found}

    def replicates(self, address):
        """Returns how many tables the capture truly replicates."""
        return self.truth(address)["dispatchers"]

    def spread(self):
        """Returns that number for the leader, the first and the second capture."""
        return [self.replicates(address) for address in (self.leader, self.first, self.second)]

    def is_marked(self, address):
        """True if the capture's own status says liveness 1."""
        return self.get(address, "/api/v2/status").json["liveness"] == 1

    def moving(self):
        """Returns the number of tables that are under way."""
        return self.state()["moving"]["dispatchers"]

    def events(self, name):
        """Returns the judge's events of this name."""
        return [event for event in self.judge()["timeline"] if event["event"] == name]

    def batches(self, name="move_start"):
        """Returns how many moves began in each tick that began any."""
        return list(Counter(event["t"] for event in self.events(name)).values())

    def elect_another(self):
        """Makes the owner resign, and waits until the next one schedules."""
        self.call(self.owner(), "POST", "/api/v2/owner/resign")
        self.until(lambda: self.get(self.owner(), "/api/v2/health").status == 200)

    def join(self, address="127.0.0.9:8300"):
        """Starts one more capture, and waits until the schedulers have heard of it."""
        self.start(address)
        self.until(lambda: self.capture(address)["registered"])
        self.sleep(0.3)
        return address


class Moves(unittest.TestCase):
    """One table on its way."""

    def test_a_table_is_prepared_then_stopped_then_started(self):
        sim, seen = Classic(), []
        sim.wish(sim.table_ids(sim.first)[:1], sim.second)
        sim.until(sim.moving)
        while sim.moving():
            seen.append((sim.replicates(sim.first), sim.truth(sim.second)["preparing"], sim.replicates(sim.second)))
            sim.sleep(0.02)
        self.assertEqual(list(dict.fromkeys(seen)), [(20, 0, 20), (20, 1, 20), (19, 0, 21)])
        self.assertAlmostEqual(len(seen) * 20, sim.cluster.durations.move_ms, delta=40)

    def test_gauge_and_list_count_a_prepared_table_and_the_drain_call_does_not(self):
        sim = Classic(move_ms=5000)
        sim.wish(sim.table_ids(sim.first)[:3], sim.second)
        sim.sleep(1)
        self.assertEqual((sim.gauges(sim.second), len(sim.table_ids(sim.second))), ({NAME: 23}, 23))
        self.assertEqual((sim.count(sim.second), sim.count(sim.first)), (20, 20))

    def test_a_table_that_is_slow_to_close_is_counted_until_a_new_owner_comes(self):
        sim = Classic((30,))
        sim.fault("replica_linger", capture=sim.first, ms=20000)
        sim.count(sim.first)
        sim.sleep(10)
        self.assertEqual((sim.count(sim.first), sim.spread()), (10, [10, 10, 10]))
        sim.elect_another()
        self.assertEqual((sim.count(sim.first), sim.replicates(sim.first)), (0, 10))
        sim.until(lambda: sim.spread() == [15, 0, 15])
        self.assertEqual((sim.judge()["lost"], sim.judge()["doubled"]), ([], []))

    def test_a_prepared_table_waits_for_an_owner(self):
        sim = Classic(bootstrap_ms=5000)
        sim.wish(sim.table_ids(sim.first)[:1], sim.second)
        sim.until(sim.moving)
        sim.call(sim.leader, "POST", "/api/v2/owner/resign")
        sim.sleep(5)
        self.assertEqual((sim.spread(), sim.truth(sim.second)["preparing"]), ([20, 20, 20], 1))
        sim.until(lambda: sim.spread() == [20, 19, 21])

    def test_a_table_stays_at_its_origin_if_its_destination_stops_while_it_prepares(self):
        sim = Classic((3,), move_ms=3000)
        sim.wish(sim.table_ids(sim.second), sim.leader)
        sim.sleep(4)
        sim.wish(sim.table_ids(sim.first), sim.second)
        sim.sleep(1)
        sim.terminate(sim.second)
        stop, = sim.judge()["stops"]
        self.assertEqual((stop["truth"]["preparing"], stop["truth"]["dispatchers"], stop["early"]), (1, 0, False))
        sim.sleep(10)
        self.assertEqual((sim.replicates(sim.first), sim.moving(), sim.judge()["absent_table_ms"]), (1, 0, 0))

    def test_a_stop_is_early_while_the_origin_has_not_closed_a_table(self):
        sim = Classic((3,), move_ms=3000)
        sim.count(sim.first)
        sim.sleep(2)
        sim.terminate(sim.first)
        stop, = sim.judge()["stops"]
        self.assertEqual((stop["truth"]["preparing"], stop["truth"]["dispatchers"], stop["early"]), (0, 1, True))
        sim.until(lambda: sim.total("dispatchers") == 3)


class Placing(unittest.TestCase):
    """New and orphaned tables."""

    def test_fifty_in_a_tick_go_round_robin_whatever_the_load(self):
        sim = Classic((360,))
        empty = sim.join()
        sim.terminate(sim.first)
        sim.until(lambda: sim.total("dispatchers") == 360)
        self.assertEqual(sim.batches("add_start"), [50, 50, 20])
        self.assertAlmostEqual(sim.replicates(empty), 40, delta=2)

    def test_a_marked_capture_gets_none(self):
        sim = Classic()
        sim.drain(sim.first)
        sim.cluster.add_changefeed("late", tables=30)
        sim.until(lambda: sim.total("dispatchers") == 90)
        self.assertEqual(sim.spread(), [45, 0, 45])

    def test_nothing_is_scheduled_while_a_listed_capture_has_never_responded(self):
        sim = Classic((30, 30))
        tables, newcomer = sim.table_ids(sim.first), "127.0.0.9:8300"
        sim.start(newcomer)
        sim.until(lambda: sim.capture(newcomer)["registered"])
        sim.kill(newcomer)
        sim.sleep(1)
        sim.wish(tables, sim.second)
        self.assertEqual(sim.count(sim.first), 2)
        self.assertEqual(sim.get(sim.leader, "/api/v2/health").status, 500)
        sim.sleep(30)
        self.assertEqual((sim.batches(), sim.is_marked(sim.first), sim.count(sim.first)), ([], False, 20))


class Drain(unittest.TestCase):
    """The drain call and its scheduler."""

    def test_each_changefeed_moves_its_first_ten_tables_and_waits_for_all_of_them(self):
        sim = Classic((75, 12))
        tables = sim.table_ids(sim.first)
        self.assertEqual(sim.count(sim.first), 29)
        sim.until(lambda: not sim.replicates(sim.first))
        self.assertEqual(sim.batches(), [14, 10, 5])
        moved = [int(event["name"].split("/")[1]) for event in sim.events("move_start") if NAME in event["name"]]
        self.assertEqual(moved, tables)
        self.assertEqual((sim.count(sim.first), sim.gauges(sim.first)), (0, {NAME: 0, "changefeed-001": 0}))

    def test_tables_go_to_the_capture_with_the_fewest_of_their_changefeed(self):
        sim = Classic()
        empty = sim.join()
        sim.drain(sim.first)
        self.assertEqual((sim.spread(), sim.replicates(empty)), ([20, 0, 20], 20))

    def test_a_single_move_pauses_the_drain(self):
        sim = Classic(move_ms=3000)
        sim.wish(sim.table_ids(sim.second)[:1], sim.leader)
        sim.until(sim.moving)
        sim.count(sim.first)
        sim.sleep(2.5)
        self.assertEqual((sim.batches(), sim.is_marked(sim.first)), ([1], True))
        sim.sleep(1)
        self.assertEqual(sim.batches(), [1, 10])

    def test_a_call_beside_another_target_is_counted_and_forgotten(self):
        sim = Classic()
        self.assertEqual((sim.count(sim.first), sim.count(sim.second)), (20, 20))
        sim.sleep(10)
        self.assertEqual((sim.spread(), sim.is_marked(sim.second)), ([30, 0, 30], False))

    def test_two_marked_captures_fill_each_other_for_ever(self):
        sim = Classic()
        sim.drain(sim.first)
        sim.count(sim.second)
        for _ in range(3):
            sim.until(lambda: sim.spread() == [30, 30, 0])
            sim.until(lambda: sim.spread() == [30, 0, 30])

    def test_between_two_marked_captures_a_move_catches_a_table_only_while_it_rests(self):
        sim = Classic((3,))
        sim.drain(sim.first)
        sim.wish(sim.table_ids(sim.second), sim.leader)
        sim.sleep(1)
        table = sim.table_ids(sim.leader)[:1]
        sim.wish(table, sim.second)
        sim.sleep(1)
        sim.count(sim.second)
        sim.sleep(0.3)
        sim.wish(table, sim.leader)
        sim.sleep(10)
        self.assertEqual(sim.replicates(sim.leader), 2)
        sim.until(lambda: sim.wish(table, sim.leader) or sim.replicates(sim.leader) == 3)

    def test_a_changefeed_in_warning_is_not_counted_but_a_mark_takes_its_tables(self):
        sim = Classic((30, 30))
        sim.fault("sink_fails", changefeeds=[NAME, "changefeed-001"])
        self.assertEqual(sim.count(sim.first), 0)
        sim.sleep(5)
        self.assertEqual((sim.replicates(sim.first), sim.is_marked(sim.first)), (20, False))
        sim.heal()
        sim.fault("sink_fails", changefeeds=[NAME])
        self.assertEqual(sim.count(sim.first), 10)
        sim.until(lambda: sim.spread() == [30, 0, 30])


class Mark(unittest.TestCase):
    """Liveness 1."""

    def test_it_follows_the_call_by_one_or_two_tenths_of_a_second(self):
        for delay in range(5):
            sim = Classic()
            sim.sleep(delay * 0.02)
            sim.count(sim.first)
            self.assertTrue(100 <= sim.took(lambda sim=sim: sim.is_marked(sim.first)) <= 200)

    def test_an_empty_capture_is_not_marked_and_the_balance_fills_it(self):
        sim = Classic()
        empty = sim.join()
        self.assertEqual(sim.count(empty), 0)
        sim.sleep(30)
        sim.until(lambda: sim.replicates(empty) == 15)
        self.assertFalse(sim.is_marked(empty))

    def test_a_second_caller_is_marked_by_a_changefeed_that_has_no_target(self):
        sim = Classic((60, 1, 1, 1))
        sim.count(sim.first)
        sim.count(sim.second)
        sim.sleep(0.2)
        self.assertTrue(sim.is_marked(sim.first) and sim.is_marked(sim.second))

    def test_it_outlasts_the_owner_and_the_id_and_the_drain_goes_on(self):
        sim = Classic((300,))
        sim.count(sim.first)
        sim.sleep(0.3)
        sim.elect_another()
        self.assertEqual(sim.owner(), sim.second)
        sim.until(lambda: not sim.replicates(sim.first))
        sim.fault("id_change", capture=sim.first)
        sim.sleep(70)
        self.assertEqual((sim.is_marked(sim.first), sim.spread()), (True, [150, 0, 150]))

    def test_a_target_and_a_wish_do_not_outlast_the_owner(self):
        sim = Classic()
        sim.count(sim.first)
        sim.wish(sim.table_ids(sim.second), sim.leader)
        sim.elect_another()
        sim.sleep(5)
        self.assertEqual((sim.batches(), sim.is_marked(sim.first)), ([], False))

    def test_sigterm_marks_a_capture(self):
        sim = Classic()
        sim.terminate(sim.leader)
        self.assertEqual([capture["liveness"] for capture in sim.state()["captures"] if not capture["up"]], [1])


class Wishes(unittest.TestCase):
    """move_table."""

    def test_they_stay_queued_beyond_the_limit_and_fill_each_free_place(self):
        sim = Classic()
        tables = sim.table_ids(sim.first)
        sim.wish(tables[:4], sim.second)
        sim.sleep(0.3)
        sim.wish(reversed(tables[4:]), sim.second)
        sim.until(lambda: sim.spread() == [20, 0, 40])
        self.assertEqual((sim.batches(), sim.judge()["max_concurrent"]["dispatchers"]), ([4, 6, 4, 6], 10))
        self.assertEqual([int(event["name"].split("/")[1]) for event in sim.events("move_start")], tables)

    def test_a_second_wish_for_a_queued_table_is_dropped(self):
        sim = Classic()
        table = sim.table_ids(sim.first)[:1]
        sim.wish(table, sim.second)
        sim.wish(table, sim.leader)
        sim.sleep(5)
        self.assertEqual(sim.spread(), [20, 19, 21])

    def test_they_are_dropped_for_a_table_under_way_or_unknown_and_a_capture_marked_or_unknown(self):
        sim = Classic()
        sim.drain(sim.first)
        tables, before = sim.table_ids(sim.second), len(sim.events("move_start"))
        sim.wish(tables[:1], sim.leader)
        sim.until(sim.moving)
        sim.wish([tables[0], 1], sim.second)
        sim.wish(tables[1:2], sim.first)
        self.assertEqual(sim.post("move_table", table_id=tables[2], capture_id="unknown").status, 202)
        sim.sleep(5)
        self.assertEqual((sim.spread(), len(sim.events("move_start"))), ([31, 0, 29], before + 1))

    def test_a_wish_waits_behind_a_drain_and_takes_its_table_from_wherever_it_is(self):
        sim = Classic()
        empty = sim.join()
        table = sim.table_ids(sim.first)[0]
        sim.count(sim.first)
        sim.wish([table], sim.second)
        sim.sleep(5)
        moves = [event for event in sim.events("move_start") if f"/{table}/" in event["name"]]
        self.assertEqual([event["destination"] for event in moves], [sim.id(empty), sim.id(sim.second)])
        self.assertEqual(sim.batches(), [10, 10, 1])


class Balance(unittest.TestCase):
    """The timed balance, and rebalance_table."""

    def test_it_looks_each_minute_and_goes_on_ten_at_a_time(self):
        sim = Classic((120,))
        empty = sim.join()
        self.assertAlmostEqual(sim.took(sim.moving), 59000, delta=300)
        sim.sleep(3)
        self.assertEqual((sim.spread(), sim.replicates(empty)), ([30, 30, 30], 30))
        self.assertEqual(sim.judge()["max_concurrent"]["dispatchers"], 10)

    def test_a_new_owner_looks_at_once(self):
        sim = Classic()
        sim.join()
        sim.elect_another()
        self.assertLessEqual(sim.took(sim.moving), 100)

    def test_once_it_has_moved_tables_it_undoes_single_moves_at_once(self):
        sim = Classic((120,))
        empty = sim.join()
        sim.elect_another()
        sim.until(lambda: sim.replicates(empty) == 10)
        sim.wish(sim.table_ids(empty), sim.first)
        sim.until(lambda: not sim.replicates(empty))
        self.assertLess(sim.took(lambda: sim.replicates(empty) == 30), 3000)

    def test_an_empty_marked_capture_switches_it_off_and_the_look_is_lost(self):
        sim = Classic(balance_ms=20000)
        sim.drain(sim.first)
        empty = sim.join()
        sim.sleep(20)
        sim.terminate(sim.first)
        sim.sleep(12)
        self.assertEqual((len(sim.listed()), sim.replicates(empty)), (3, 0))
        sim.sleep(10)
        self.assertEqual(sim.replicates(empty), 20)

    def test_a_restarted_capture_gets_nothing_before_the_next_look(self):
        sim = Classic()
        sim.drain(sim.first)
        sim.terminate(sim.first)
        sim.until(lambda: sim.exits)
        sim.start(sim.first)
        sim.sleep(50)
        self.assertEqual(sim.spread(), [30, 0, 30])
        sim.until(lambda: sim.spread() == [20, 20, 20])

    def test_a_manual_rebalance_has_no_limit(self):
        sim = Classic((120,))
        sim.join()
        self.assertEqual(sim.post("rebalance_table").status, 202)
        sim.sleep(2)
        self.assertEqual((sim.batches(), sim.spread()), ([30], [30, 30, 30]))

    def test_a_mark_cancels_a_manual_rebalance(self):
        sim = Classic()
        sim.drain(sim.first)
        empty = sim.join()
        sim.post("rebalance_table")
        sim.terminate(sim.first)
        sim.sleep(20)
        self.assertEqual(sim.replicates(empty), 0)


class Responses(unittest.TestCase):
    """What the API and the metrics say."""

    def states(self, sim):
        """The changefeed's state in the list of v2, in that of v1, and in its detail."""
        return (sim.get(sim.leader, "/api/v2/changefeeds").json["items"][0]["state"],
                sim.get(sim.leader, "/api/v1/changefeeds").json[0]["state"], sim.detail(NAME)["state"])

    def test_a_failing_sink_is_a_warning_with_the_tables_held(self):
        sim = Classic()
        sim.fault("sink_fails", changefeeds=[NAME])
        sim.sleep(10)
        self.assertEqual((self.states(sim), "task_status" in sim.detail(NAME)), (("warning",) * 3, False))
        self.assertEqual((len(sim.table_ids(sim.first)), sim.gauges(sim.first)), (20, {NAME: 20}))
        self.assertGreater(sim.lag(NAME), 9)

    def test_a_changefeed_in_backoff_is_pending_and_holds_nothing(self):
        sim = Classic()
        sim.fault("backoff", changefeeds=[NAME])
        self.assertEqual(sim.took(lambda: not sim.total("dispatchers")), 1000)
        self.assertEqual((self.states(sim), "task_status" in sim.detail(NAME)),
                         (("warning", "pending", "pending"), False))
        sim.heal()
        sim.until(lambda: sim.total("dispatchers") == 60)
        self.assertEqual(self.states(sim), ("normal",) * 3)

    def test_a_changefeed_that_does_not_run_has_no_processor_and_no_gauge(self):
        for fault, arguments in (("rest", {"changefeed": NAME, "state": "stopped"}),
                                 ("rest", {"changefeed": NAME, "state": "failed"}),
                                 ("backoff", {"changefeeds": [NAME]})):
            sim = Classic((30, 30))
            sim.fault(fault, **arguments)
            sim.sleep(2)
            rows = sim.get(sim.leader, "/api/v2/processors").json["items"]
            self.assertEqual([row["changefeed_id"] for row in rows], ["changefeed-001"] * 3)
            self.assertEqual((sim.processor(sim.first).status, sim.gauges(sim.first)), (400, {"changefeed-001": 10}))

    def test_v1_lists_are_indented(self):
        sim = Classic()
        for name in ("captures", "changefeeds", "processors"):
            self.assertTrue(sim.get(sim.first, f"/api/v1/{name}").text.startswith('[\n    {\n        "'), name)

    def test_a_bad_drain_body_is_refused_as_json(self):
        sim = Classic()
        answer = sim.call(sim.first, "PUT", "/api/v1/captures/drain", "x")
        self.assertEqual((answer.status, answer.type, answer.code),
                         (400, "application/json; charset=utf-8", "CDC:ErrAPIInvalidParam"))


class Versions(unittest.TestCase):
    """Three versions, as when a rolling update gets another target halfway."""

    def setUp(self):
        self.sim = Classic()
        self.sim.fault("version", capture=self.sim.first, version="v8.5.1")
        self.sim.fault("version", capture=self.sim.second, version="v8.5.2")

    def test_nothing_moves_or_replicates_until_the_third_version_is_unlisted(self):
        sim = self.sim
        self.assertEqual(sim.get(sim.first, "/status").json["version"], "v8.5.1")
        sim.count(sim.first)
        sim.sleep(10)
        self.assertEqual((sim.count(sim.first), sim.is_marked(sim.first)), (20, False))
        self.assertEqual(sim.get(sim.first, "/api/v2/health").code, "CDC:ErrClusterIsUnhealthy")
        self.assertGreaterEqual(sim.lag(NAME), 10)
        sim.terminate(sim.second)
        self.assertGreater(sim.took(sim.moving), 5000)
        sim.until(lambda: sim.replicates(sim.leader) == 60 and sim.lag(NAME) < 1)

    def test_an_owner_that_resigns_stays_and_refuses_calls_until_then(self):
        sim = self.sim
        self.assertEqual(sim.call(sim.leader, "POST", "/api/v1/owner/resign").status, 202)
        sim.sleep(10)
        self.assertTrue(sim.get(sim.leader, "/status").json["is_owner"])
        for path in ("/api/v1/captures", "/api/v2/changefeeds", "/api/v2/health"):
            self.assertEqual(sim.get(sim.first, path).code, "CDC:ErrOwnerNotFound", path)
        sim.terminate(sim.second)
        sim.until(lambda: sim.owner() == sim.first)


if __name__ == "__main__":
    unittest.main()
