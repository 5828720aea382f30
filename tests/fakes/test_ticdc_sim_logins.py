"""How the simulated TiCDC checks a user at its TiDB, and what its port does with the wrong scheme.

    python3 tests/fakes/test_ticdc_sim_logins.py [-v] [Class.test]
"""

import base64
import contextlib
import socket
import unittest

from test_ticdc_sim import NOBODY, Sim
from ticdc_sim import connection


class WithUsers(Sim):
    def __init__(self, family, **policy):
        super().__init__(family, redo=False)
        self.fault("auth_401", user="drainer", password="right", **policy)

    def probe(self, credentials):
        """Sends a request that needs a user. TiCDC responds 400 if it accepts the user."""
        headers = {"Authorization": "Basic " + base64.b64encode(credentials.encode()).decode()} if credentials else {}
        route = ("PUT", "/api/v1/captures/drain")
        if self.cluster.family.classic:
            route = ("POST", "/api/v1/changefeeds/unknown/tables/move_table")
        return self.call(self.addresses[1], *route, f'{{"capture_id": "{NOBODY}", "table_id": 1}}', headers)

    def logins(self):
        return [event["result"] for event in self.cluster.judge.report()["timeline"] if event["event"] == "login"]


class Logins(unittest.TestCase):
    def assert_refused(self, response, code, words):
        self.assertEqual((response.status, response.code), (401, code))
        self.assertIn(words, response.json["error_msg"])

    def test_only_an_allowed_user_reaches_tidb(self):
        for sim in map(WithUsers, ("C", "N1")):
            self.assert_refused(sim.probe(None), "CDC:ErrCredentialNotFound", "specify the user")
            self.assert_refused(sim.probe("other:right"), "CDC:ErrUnauthorized", "not allowed")
            self.assert_refused(sim.probe("drainer:wrong"), "CDC:ErrUnauthorized", "Error 1045")
            self.assertEqual(sim.probe("drainer:right").status, 400)
            self.assertEqual(sim.logins(), ["denied", "accepted"])

    def test_a_password_that_is_valid_base64_is_tried_twice(self):
        sim = WithUsers("N1")
        sim.probe("drainer:password")
        self.assertEqual(sim.logins(), ["denied", "denied"])

    def test_failures_in_a_row_lock_the_account(self):
        sim = WithUsers("N1", locks_after=2)
        for password in ("wrong", "right", "wrong", "wrong"):
            sim.probe(f"drainer:{password}")
        self.assertEqual(sim.logins(), ["denied", "accepted", "denied", "locked"])
        self.assert_refused(sim.probe("drainer:right"), "CDC:ErrUnauthorized", "Error 3955")

    def test_without_tidb_a_right_password_is_refused(self):
        for family, state, code, words in (("C", "absent", "CDC:ErrUnauthorized", "not found in topology"),
                                           ("N1", "absent", "", "not found in topology"),
                                           ("C", "refusing", "CDC:ErrUnauthorized", "connection refused"),
                                           ("N1", "refusing", "CDC:ErrUnauthorized", "connection refused"),
                                           ("C", "silent", "CDC:ErrUnauthorized", "deadline exceeded")):
            sim = WithUsers(family)
            sim.fault("tidb", state=state)
            self.assert_refused(sim.probe("drainer:right"), code, words)
            self.assertEqual(sim.logins(), [])

    def test_the_new_architecture_waits_for_a_silent_tidb(self):
        sim = WithUsers("N1")
        sim.fault("tidb", state="silent")
        sim.cluster.later(30000, lambda: sim.cluster.faults.remove("tidb"))
        self.assertGreaterEqual(sim.took(lambda: sim.probe("drainer:right").status == 400), 30000)


class Port(unittest.TestCase):
    def test_a_plain_port_closes_a_tls_connection_without_a_byte(self):
        cluster = Sim("N1").cluster
        with socket.create_server(("127.0.0.1", 0)) as port, socket.create_connection(port.getsockname()) as client:
            client.sendall(b"\x16\x03\x01\x02\x00\x01\n")
            connection.serve_connection(port.accept()[0], cluster, cluster.captures[0])
            with contextlib.suppress(ConnectionResetError):
                self.assertEqual(client.recv(1), b"")


if __name__ == "__main__":
    unittest.main()
