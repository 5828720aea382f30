"""No scenario escapes the check for RowsAtRisk and atRisk, in tests/e2e or in tests/cluster.

    python3 tests/fakes/test_alarms.py [-v] [Class.test]
"""

import contextlib
import io
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(TESTS / "e2e"), str(TESTS / "cluster")]
import alarms  # noqa: E402
import run as e2e_runner  # noqa: E402
import world  # noqa: E402
from harness import Cluster  # noqa: E402


def warning(reason):
    return {"type": "Warning", "reportingComponent": "ticdc-drain", "reason": reason, "message": "words"}


def report(at_risk, **status):
    entry = {"changefeed": "default/orders", "atRisk": at_risk}
    return {"metadata": {"name": "ticdc-0-12345678"}, "status": {"laggingChangefeeds": [entry], **status}}


WARNED = warning("RowsAtRisk")
MARKED = report(True, completionTime="2027-01-01T00:00:00Z")
LOGGED = '{"level":"warn","event":"rows_at_risk","pod":"ticdc-0"}\n'


class Names(unittest.TestCase):
    def test_other_alarms_and_open_verdicts_are_no_risk(self):
        harmless = report(False, completionTime="2027-01-01T00:00:00Z")
        alarms.assert_risk_is_expected([warning("Undrained")], [harmless, report(True)], ['{"event":"gate_opened"}'])

    def test_naming_another_alarm_allows_no_risk(self):
        with alarms.expect("Undrained"), self.assertRaisesRegex(AssertionError, "RowsAtRisk"):
            alarms.assert_risk_is_expected([WARNED], [])

    def test_naming_the_risk_allows_no_other_alarm_and_asks_for_no_wider_check(self):
        with alarms.expect_risk():
            alarms.assert_are_expected([WARNED], [MARKED])
            self.assertFalse(alarms.are_named())
            with self.assertRaisesRegex(AssertionError, "Undrained"):
                alarms.assert_are_expected([warning("Undrained")], [])

    def test_expect_only_takes_the_risk_back(self):
        with alarms.expect_risk(), alarms.expect_only("Undrained"), self.assertRaises(AssertionError):
            alarms.assert_risk_is_expected([WARNED], [])


class StoredCluster(Cluster):
    """A Cluster without processes, whose kube-sim has these objects and whose sidecar has this log."""

    def __init__(self, logs, events=(), drains=(), log="", timeline=()):
        self.logs, self.keep, self.is_torn_down = logs, False, False
        self._stored = {"/sim/events": events, "/sim/drainrequests": drains, "/sim/timeline": ()}
        self.judge = lambda: {"timeline": timeline}
        pathlib.Path(logs, "ticdc-0.ticdc-drain.log").write_text(log, encoding="utf-8")

    def kube_sim(self, _method, path):
        return self._stored[path]

    def _tear_down(self):
        self.is_torn_down = True


class EndToEnd(unittest.TestCase):
    def setUp(self):
        self.logs = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(mock.patch.object(Cluster, "final_checks", ()))  # the runner changes them

    def play(self, cluster, decorate=lambda scenario: scenario):
        """Returns what the runner prints of a scenario that only opens and closes the cluster."""
        def scenario():
            with cluster:
                pass
        with (mock.patch.object(e2e_runner, "all_scenarios", lambda: {"new": decorate(scenario)}),
              mock.patch.object(sys, "argv", ["run.py", "new"]), contextlib.redirect_stdout(io.StringIO()) as output,
              self.assertRaises(SystemExit)):
            e2e_runner.main()
        self.assertTrue(cluster.is_torn_down)
        return output.getvalue()

    def test_each_trace_of_a_risk_fails_a_scenario_and_keeps_its_logs(self):
        for trace in {"events": [WARNED]}, {"drains": [MARKED]}, {"log": LOGGED}:
            with self.subTest(trace):
                cluster = StoredCluster(self.logs, **trace)
                self.assertIn("unexpected alarms", self.play(cluster))
                self.assertTrue(cluster.keep)

    def test_the_harm_of_a_drain_fails_a_scenario_even_if_it_names_a_risk(self):
        for name in ("create_table_skipped", "writes_blocked"):
            for by_drain, verdict in (True, "a drain has skipped"), (False, "1 passed"):
                cluster = StoredCluster(self.logs, timeline=[{"event": name, "by_drain": by_drain}])
                self.assertIn(verdict, self.play(cluster, alarms.expect_risk()))

    def test_a_named_risk_passes(self):
        cluster = StoredCluster(self.logs, [WARNED], [MARKED], LOGGED)
        self.assertIn("1 passed", self.play(cluster, alarms.expect_risk()))

    def test_a_script_beside_the_runner_is_not_checked(self):
        with StoredCluster(self.logs, [WARNED]):
            pass


class InKubernetes(unittest.TestCase):
    def close(self, **stored):
        """Closes a World whose API server has these lists. A kind that is left out does not exist there."""
        def read(path):
            kind = path.rpartition("/")[2].rstrip("?")
            return {"items": stored[kind]} if kind in stored else None
        closing = world.World.__new__(world.World)
        closing.namespace = "new"
        with mock.patch.object(world.node, "read", read), mock.patch.object(closing, "_remove") as remove:
            try:
                with closing:
                    pass
            finally:
                remove.assert_called_once()

    def test_each_trace_of_a_risk_fails_a_scenario(self):
        for events, reports in ([WARNED], []), ([], [MARKED]):
            with self.subTest(events=events), self.assertRaisesRegex(AssertionError, "unexpected alarms"):
                self.close(events=events, drainrequests=reports)

    def test_a_named_risk_passes(self):
        with alarms.expect_risk():
            self.close(events=[WARNED], drainrequests=[MARKED])

    def test_a_world_without_the_crd_closes(self):
        self.close(events=[warning("Undrained")])


if __name__ == "__main__":
    unittest.main()
