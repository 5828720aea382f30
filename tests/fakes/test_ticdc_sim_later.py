"""What the simulated versions after v8.5.8 do differently, each beside the version before.

    python3 tests/fakes/test_ticdc_sim_later.py [-v] [Class.test]
"""

import base64
import json
import unittest

import test_ticdc_sim
from ticdc_sim import new_tables

import lost_rows  # test_ticdc_sim has put its folder on the path

NAME = "changefeed-001"
DETAILS = f"/api/v2/changefeeds/{NAME}"
LOGIN = {"Authorization": "Basic " + base64.b64encode(b"drainer:right").decode()}


class Sim(test_ticdc_sim.Sim):
    """The maintainer of NAME is on `follower`."""

    def __init__(self, family, captures=3):
        super().__init__(family, (6, 6), captures, redo=False)
        self.follower = self.other(self.owner()) if self.cluster.family.classic else self.home(NAME)

    def events(self, name):
        return [event for event in self.judge()["timeline"] if event["event"] == name]

    def harm(self):
        return [event["event"] for event in lost_rows.harm_of_drains(self)]

    def cost(self, address, method, path, headers=None):
        """Returns the status of a request, and its number of logins."""
        before = len(self.events("login"))
        status = self.call(address, method, path, headers=headers).status
        return status, len(self.events("login")) - before


class Leases(unittest.TestCase):
    def test_a_drained_capture_stops_its_only_peer_until_it_has_gone(self):
        sim = Sim("N2", captures=2)
        sim.drain_until_zero(sim.follower)
        self.assertAlmostEqual(sim.took(sim.harm), 5000, delta=200)
        sim.sleep(20)
        self.assertGreater(sim.lag(NAME), 20)
        sim.terminate(sim.follower)
        sim.until(lambda: sim.lag(NAME) < 2)
        self.assertEqual(sim.harm(), ["writes_blocked"])

    def test_a_third_capture_or_an_older_version_keeps_writing(self):
        for sim in (Sim("N2"), Sim("N1", captures=2)):
            sim.drain_until_zero(sim.follower)
            sim.sleep(20)
            self.assertLess(sim.lag(NAME), 2)
            self.assertEqual(sim.harm(), [])

    def test_a_crash_stops_the_only_peer_too_but_is_no_drain(self):
        sim = Sim("N2", captures=2)
        sim.kill(sim.follower)
        sim.until(lambda: sim.events("writes_allowed"))
        self.assertEqual(sim.harm(), [])


class Unlisting(unittest.TestCase):
    def listed_ms(self, family, *steps):
        sim = Sim(family)
        gone = sim.id(sim.follower)
        for step in steps:
            step(sim, sim.follower)
        return round(sim.took(lambda: gone not in sim.listed()), -3)

    def test_a_clean_exit_is_believed_at_once_and_a_crash_later(self):
        self.assertEqual([self.listed_ms(family, Sim.terminate) for family in ("N1", "N2", "C2")], [5000, 0, 5000])
        self.assertEqual([self.listed_ms(family, Sim.kill) for family in ("N1", "N2")], [15000, 20000])

    def test_a_successor_at_the_same_address_shortens_the_wait(self):
        self.assertEqual(self.listed_ms("N2", Sim.kill, Sim.start), 15000)


class NewTables(unittest.TestCase):
    def test_a_drain_skips_a_create_table_and_a_plain_stop_does_not(self):
        for family, stop, harm in (("N2", Sim.drain_until_zero, ["create_table_skipped"]), ("N2", Sim.terminate, []),
                                   ("N1", Sim.drain_until_zero, [])):
            sim = Sim(family)
            sim.fault("creates_tables", changefeeds=[NAME])
            stop(sim, sim.follower)
            sim.sleep(10)
            self.assertEqual(sim.harm(), harm)

    def test_a_skipped_table_is_replicated_without_its_ddl(self):
        for family, ddls in (("N1", 1), ("N2", 0)):
            sim = Sim(family)
            sim.until(lambda: sim.put_drain(sim.follower, sim.id(sim.follower)) and sim.cluster.maintainer_operators)
            new_tables.create_upstream(sim.cluster)
            sim.drain_until_zero(sim.follower)
            sim.until(lambda: sim.total("dispatchers") == 14)
            self.assertEqual(sum(capture.executed_ddls[NAME] for capture in sim.cluster.captures), ddls)


class Passwords(unittest.TestCase):
    def with_users(self, family):
        sim = Sim(family)
        sim.fault("auth_401", user="drainer", password="right")
        return sim

    def test_reads_of_changefeeds_cost_a_login(self):
        later, before = self.with_users("N2"), self.with_users("N1")
        for path in ("/api/v2/changefeeds", DETAILS):
            self.assertEqual(later.cost(later.follower, "GET", path), (401, 0))
            self.assertEqual(later.cost(later.follower, "GET", path, LOGIN), (200, 1))
            self.assertEqual(before.cost(before.follower, "GET", path, LOGIN), (200, 0))
        for path in ("/api/v1/captures", "/api/v1/status", "/config", "/metrics"):
            self.assertEqual(later.cost(later.follower, "GET", path), (200, 0))
        self.assertEqual(later.cost(later.follower, "GET", "/api/v2/changefeeds/unknown"), (400, 0))

    def test_tables_can_be_neither_listed_nor_moved(self):
        sim = self.with_users("N2")
        for method, action in (("GET", "tables"), ("POST", "move_table?tableID=1")):
            response = sim.call(sim.follower, method, f"{DETAILS}/{action}", headers=LOGIN)
            self.assertEqual((response.status, response.code), (500, ""))
            self.assertEqual(response.json["error_msg"], f"Can't not find maintainer for changefeed: {NAME}")

    def test_classic_logs_in_before_and_after_a_forward(self):
        sim = self.with_users("C2")
        for method, path in (("GET", "/api/v1/captures"), ("GET", DETAILS), ("POST", f"{DETAILS}/pause")):
            self.assertEqual(sim.cost(sim.follower, method, path), (401, 0))
            self.assertEqual(sim.cost(sim.follower, method, path, LOGIN), (200, 2))
            self.assertEqual(sim.cost(sim.owner(), method, path, LOGIN), (200, 1))
        for path in ("/status", "/api/v1/status", "/metrics"):
            self.assertEqual(sim.cost(sim.follower, "GET", path), (200, 0))


class Keyspaces(unittest.TestCase):
    def test_an_unknown_keyspace_has_no_changefeeds_and_a_resignation_needs_a_known_one(self):
        sim = Sim("N2")
        sim.cluster.keyspaces = ["tenant"]
        for changefeed in sim.cluster.changefeeds.values():
            changefeed.keyspace = "tenant"
        lists = [sim.get(sim.follower, f"/api/v2/changefeeds?keyspace={name}") for name in ("default", "tenant")]
        self.assertEqual([response.json["total"] for response in lists], [0, 2])
        self.assertIn("does not exist", sim.get(sim.follower, f"{DETAILS}/tables?keyspace=default").text)
        sim.fault("auth_401", user="drainer", password="right")
        resign = "/api/v1/owner/resign"
        self.assertEqual(sim.cost(sim.owner(), "POST", resign, LOGIN), (400, 0))
        self.assertEqual(sim.cost(sim.owner(), "POST", f"{resign}?keyspace=tenant", LOGIN), (202, 1))


class LostCheckpoint(unittest.TestCase):
    def after(self, family, seconds):
        """Loses the checkpoint, and holds the next election after so many seconds."""
        sim = Sim(family)
        sim.fault("election_loses_checkpoint", changefeeds=[NAME], count=1)
        sim.call(sim.follower, "POST", f"{DETAILS}/pause")
        sim.checkpoint = sim.detail(NAME)["checkpoint_ts"]
        for wait_s in (seconds, 0):
            sim.fault("coordinator_failover")
            sim.wait_ready()
            sim.sleep(wait_s)
        return sim

    def test_an_election_cures_it_only_within_a_minute(self):
        for sim in (self.after("N2", 55), self.after("N1", 65)):
            self.assertEqual(sim.detail(NAME)["checkpoint_ts"], sim.checkpoint)

    def test_only_a_replay_cures_it_later(self):
        sim = self.after("N2", 65)
        self.assertEqual((sim.detail(NAME)["state"], sim.detail(NAME)["checkpoint_ts"]), ("failed", 1))
        self.assertEqual(sim.call(sim.follower, "POST", f"{DETAILS}/resume").code, "CDC:ErrStartTsBeforeGC")
        sim.call(sim.follower, "POST", f"{DETAILS}/resume", json.dumps({"overwrite_checkpoint_ts": sim.checkpoint}))
        sim.until(lambda: sim.lag(NAME) < 2)


if __name__ == "__main__":
    unittest.main()
