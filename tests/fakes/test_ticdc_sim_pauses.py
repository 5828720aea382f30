"""The pause and the resume of the simulated TiCDC, and each of their faults with its cure.

    python3 tests/fakes/test_ticdc_sim_pauses.py [-v] [Class.test]
"""

import re
import unittest

import test_ticdc_sim
from ticdc_sim import pauses, routes

HEALTHY, NAME = "changefeed-000", "changefeed-001"
REFUSED = (400, "CDC:ErrChangefeedUpdateRefused")


class Sim(test_ticdc_sim.Sim):
    """The maintainer of NAME is on `origin`. Neither that nor `third` is the coordinator."""

    def __init__(self):
        super().__init__("N1", (6, 6), redo=False)
        self.origin = self.home(NAME)
        self.third = self.other(self.origin, self.owner())

    def afflict(self, name, **args):
        self.fault(name, changefeeds=[NAME], **args)

    def post(self, action, name=NAME, body="{}"):
        """Returns the status, with the error code if there is one."""
        response = self.call(self.third, "POST", f"/api/v2/changefeeds/{name}/{action}", body)
        return 200 if response.status == 200 else (response.status, response.code)

    def pause_and_resume(self):
        assert (self.post("pause"), self.post("resume")) == (200, 200)

    def shown(self):
        return self.detail(NAME)["state"]

    def series(self, metric):
        """Returns {address: value} of the captures that export the metric for NAME."""
        pattern = rf'{metric}\{{changefeed="{NAME}".* (\S+)'
        return {address: float(value) for address in self.addresses
                for value in re.findall(pattern, self.get(address, "/metrics").text)}

    def maintainers(self):
        return sum(self.series("ticdc_changefeed_maintainer_counter").values())

    def managers(self):
        return list(self.series("ticdc_dispatchermanager_checkpoint_ts_lag"))

    def operations(self, address):
        """Returns the labels of the entries in this process' record, with their values as unix_ms."""
        lines = re.findall(r"^ticdc_owner_changefeed_operation_time\{(.*)\} (\S+)$", self.get(address, "/metrics").text,
                           re.MULTILINE)
        return [{**dict(re.findall(r'(\w+)="([^"]*)"', labels)), "unix_ms": float(value)} for labels, value in lines]

    def catches_up(self):
        self.sleep(15)
        return self.lag(NAME) < 5

    def elect(self):
        self.fault("coordinator_failover")
        self.wait_ready()


class Healthy(unittest.TestCase):
    def test_a_pause_closes_all_parts_and_a_resume_starts_them(self):
        sim = Sim()
        self.assertEqual(sim.post("pause"), 200)
        self.assertEqual((sim.shown(), sim.maintainers(), sim.managers()), ("stopped", 0, []))
        self.assertFalse(sim.catches_up())
        self.assertEqual((sim.post("resume"), sim.shown()), (200, "normal"))
        self.assertTrue(sim.catches_up())
        self.assertEqual((sim.maintainers(), sim.managers()), (1, sim.addresses))

    def test_refusals(self):
        sim = Sim()
        self.assertEqual(sim.post("resume"), REFUSED)
        self.assertEqual(sim.post("resume", body="{"), (400, "CDC:ErrAPIInvalidParam"))
        self.assertEqual(sim.post("pause"), 200)
        self.assertEqual(sim.post("resume", body='{"overwrite_checkpoint_ts":5}'), (400, "CDC:ErrStartTsBeforeGC"))
        for action in ("pause", "resume"):
            self.assertEqual(sim.post(action, "unknown"), (400, "CDC:ErrChangeFeedNotExists"))

    def test_only_the_read_needs_no_password(self):
        sim = Sim()
        sim.fault("auth_401", user="drainer", password="right")
        for action in ("pause", "resume"):
            self.assertEqual(sim.post(action), (401, "CDC:ErrCredentialNotFound"))
        self.assertEqual(sim.shown(), "normal")

    def test_a_double_cannot_hold_the_checkpoint(self):
        tso = Sim().detail(NAME)["checkpoint_ts"]
        self.assertNotEqual(int(float(tso)), tso)


def with_slow_pause():
    sim = Sim()
    sim.afflict("connection_hangs", capture=sim.third)
    sim.afflict("slow_pause", ms=30000)
    return sim


class Faults(unittest.TestCase):
    def test_only_the_pause_beside_the_hang_responds_late(self):
        sim = with_slow_pause()
        self.assertLessEqual(sim.took(lambda: sim.post("pause", HEALTHY)), 2000)
        self.assertGreaterEqual(sim.took(lambda: sim.post("pause")), 30000)

    def test_an_early_resume_waits_for_the_slow_pause(self):
        sim = with_slow_pause()
        pauses.pause(sim.cluster, sim.cluster.changefeeds[NAME])
        sim.elect()
        sim.sleep(2)
        self.assertEqual((sim.shown(), sim.maintainers(), sim.managers()), ("stopped", 1, [sim.third]))
        self.assertEqual((sim.post("resume"), sim.shown()), (200, "normal"))
        sim.sleep(10)
        self.assertEqual(sim.managers(), [sim.third])
        sim.heal()
        self.assertTrue(sim.catches_up())

    def test_a_pause_during_a_resignation_needs_a_second_pause(self):
        sim = Sim()
        sim.afflict("pause_meets_resignation", count=1)
        sim.post("pause")
        self.assertEqual((sim.shown(), sim.maintainers(), sim.managers()), ("stopped", 1, sim.addresses))
        sim.pause_and_resume()
        self.assertTrue(sim.catches_up())

    def test_a_second_maintainer_stays_until_its_process_ends(self):
        sim = Sim()
        sim.afflict("pause_meets_resignation", count=1)
        for _ in range(2):
            sim.pause_and_resume()
            self.assertEqual((sim.catches_up(), sim.shown(), sim.maintainers()), (False, "warning", 2))
        sim.post("pause")
        self.assertEqual(sim.managers(), [sim.origin])
        sim.terminate(sim.origin)
        sim.until(lambda: len(sim.listed()) == 2)
        sim.post("resume")
        self.assertEqual((sim.catches_up(), sim.shown()), (True, "normal"))

    def test_an_early_election_loses_the_checkpoint_and_a_later_one_restores_it(self):
        sim = Sim()
        sim.afflict("election_loses_checkpoint")
        sim.post("pause")
        checkpoint = sim.detail(NAME)["checkpoint_ts"]
        sim.elect()
        self.assertEqual(sim.detail(NAME)["checkpoint_ts"], 1)
        self.assertEqual(sim.post("resume"), (400, "CDC:ErrStartTsBeforeGC"))
        sim.sleep(3)
        sim.elect()
        self.assertEqual((sim.detail(NAME)["checkpoint_ts"], sim.post("resume")), (checkpoint, 200))

    def test_a_cut_off_resume_needs_another_pause(self):
        sim = Sim()
        sim.afflict("resume_is_cut_off", count=1)
        sim.post("pause")
        self.assertEqual(sim.post("resume"), (500, ""))
        self.assertEqual((sim.shown(), sim.post("resume")), ("stopped", REFUSED))
        sim.pause_and_resume()
        self.assertTrue(sim.catches_up())

    def test_a_resume_needs_the_sink(self):
        sim = Sim()
        sim.afflict("sink_is_unreachable")
        sim.post("pause")
        self.assertEqual((sim.post("resume"), sim.shown()), ((400, "CDC:ErrMySQLConnectionError"), "stopped"))
        sim.heal()
        self.assertEqual(sim.post("resume"), 200)

    def test_a_manager_that_no_pause_closes_does_not_harm_the_resume(self):
        sim = Sim()
        sim.afflict("manager_stays", capture=sim.third, count=1)
        for _ in range(2):
            sim.post("pause")
            self.assertEqual((sim.maintainers(), sim.managers()), (0, [sim.third]))
        sim.post("resume")
        self.assertTrue(sim.catches_up())

    def test_a_closed_manager_exports_no_lag_and_needs_a_pause_after_the_resume(self):
        sim = Sim()
        sim.afflict("manager_stays", capture=sim.third, count=1, closed=True)
        sim.post("pause")
        self.assertEqual(sim.managers(), [])
        sim.pause_and_resume()
        self.assertFalse(sim.catches_up())
        sim.pause_and_resume()
        self.assertTrue(sim.catches_up())

    def test_a_table_that_does_not_start_needs_another_pause(self):
        sim = Sim()
        sim.afflict("table_does_not_start", count=1)
        sim.pause_and_resume()
        self.assertEqual((sim.catches_up(), sim.shown()), (False, "normal"))
        sim.pause_and_resume()
        self.assertTrue(sim.catches_up())


class Operations(unittest.TestCase):
    def setUp(self):
        self.sim = Sim()
        self.coordinator = self.sim.owner()

    def recorded(self, *labels):
        return [tuple(entry[label] for label in labels) for entry in self.sim.operations(self.coordinator)]

    def test_an_entry_has_the_time_at_which_its_request_ended(self):
        self.sim.post("pause")
        (entry,) = self.sim.operations(self.coordinator)
        self.assertAlmostEqual(entry.pop("unix_ms") / 1000, self.sim.unix_seconds(), delta=0.1)
        self.assertEqual(entry, {"changefeed": NAME, "details": "previous_state=normal", "error": "", "event_id": "1",
                                 "namespace": "default", "operation": "pause", "result": "success",
                                 "username": "anonymous"})

    def test_details_and_results(self):
        for action in ("pause", "pause"):
            self.sim.post(action)
        resumed = f"overwrite_checkpoint_ts=false new_checkpoint_ts={self.sim.detail(NAME)['checkpoint_ts']}"
        for action in ("resume", "resume"):
            self.sim.post(action)
        self.assertEqual(self.recorded("details")[1:3], [("previous_state=stopped",), (resumed,)])
        self.assertEqual(self.recorded("operation", "result"),
                         [("pause", "success"), ("pause", "success"), ("resume", "success"), ("resume", "failed")])

    def test_only_the_coordinator_records_and_it_keeps_that_after_its_resignation(self):
        self.sim.post("pause")
        self.sim.call(self.coordinator, "POST", "/api/v2/owner/resign")
        self.sim.sleep(5)
        self.assertNotEqual(self.sim.owner(), self.coordinator)
        self.assertEqual([address for address in self.sim.addresses if self.sim.operations(address)],
                         [self.coordinator])

    def test_only_the_last_100_stay(self):
        for _ in range(102):
            self.sim.post("resume")
        self.assertEqual(self.recorded("event_id"), [(str(number),) for number in range(3, 103)])

    def test_a_pause_whose_client_has_left_takes_effect_and_counts_as_failed(self):
        path = f"/api/v2/changefeeds/{NAME}/pause"
        request = routes.Request("POST", path, path, {}, {}, has_client_left=lambda: True)
        routes.serve(self.sim.cluster, self.sim.cluster.by_address(self.sim.third), request)
        self.assertEqual((self.sim.shown(), self.recorded("result")), ("stopped", [("failed",)]))

    def test_older_versions_have_no_record(self):
        sim = test_ticdc_sim.Sim("N0", (6, 6), redo=False)
        self.assertEqual(sim.call(sim.owner(), "POST", f"/api/v2/changefeeds/{NAME}/pause").status, 200)
        self.assertNotIn("operation_time", sim.get(sim.owner(), "/metrics").text)


if __name__ == "__main__":
    unittest.main()
