"""The PodDisruptionBudget that a release can bring for its TiCDC pods, and what `check` says about a budget."""
import unittest
from unittest.mock import ANY

from check_plugin import Managed
from rendering import render, template, values

ON = "podDisruptionBudget.enabled=true"
REFUSAL = "a PodDisruptionBudget forbids the eviction of a TiCDC pod. "
LOOSEN = REFUSAL + "Lower its minAvailable or raise its maxUnavailable"


def budget(*options):
    return render(*values(ON), *options)["PodDisruptionBudget"]["spec"]


def limits(*options):
    return {key: value for key, value in budget(*options).items() if key in ("minAvailable", "maxUnavailable")}


class Budget(unittest.TestCase):
    def test_it_is_off_by_default(self):
        for settings in [], ["podDisruptionBudget=null"], ["podDisruptionBudget.minAvailable=1"]:
            self.assertNotIn("PodDisruptionBudget", render(*values("sidecarTemplate.rollout=AllPods", *settings)))

    def test_one_pod_may_be_away_and_an_unready_pod_may_go(self):
        self.assertEqual(budget("--set=podSelector=app=cdc\\,shard=1"), {
            "maxUnavailable": 1, "unhealthyPodEvictionPolicy": "AlwaysAllow",
            "selector": {"matchLabels": {"app": "cdc", "shard": "1"}, "matchExpressions": ANY}})

    def test_it_leaves_out_the_pods_of_jobs(self):
        self.assertEqual(budget()["selector"]["matchExpressions"],
                         [{"key": "batch.kubernetes.io/job-name", "operator": "DoesNotExist"}])

    def test_a_limit_replaces_the_default(self):
        for key in "minAvailable", "maxUnavailable":
            for given, rendered in ("2", 2), ('"2"', 2), ("0", 0), ('"50%"', "50%"):
                self.assertEqual(limits(f"--set-json=podDisruptionBudget.{key}={given}"), {key: rendered})
            for unset in '""', "null":
                self.assertEqual(limits(f"--set-json=podDisruptionBudget.{key}={unset}"), {"maxUnavailable": 1})

    def test_wrong_limits_are_refused(self):
        both = values(ON, "podDisruptionBudget.minAvailable=1", "podDisruptionBudget.maxUnavailable=1")
        self.assertIn("podDisruptionBudget.maxUnavailable=null", template(*both).stderr)
        self.assertEqual(limits(*both, "--set=podDisruptionBudget.maxUnavailable=null"), {"minAvailable": 1})
        for wrong in "-1", "1.5", '"101%"', '"one"', "true":
            self.assertIn("minAvailable", template(f"--set-json=podDisruptionBudget.minAvailable={wrong}").stderr)

    def test_the_policy_for_unready_pods(self):
        strict = budget("--set=podDisruptionBudget.unhealthyPodEvictionPolicy=IfHealthyBudget")
        self.assertEqual(strict["unhealthyPodEvictionPolicy"], "IfHealthyBudget")

    def test_switching_it_on_changes_no_other_object(self):
        off, on = (render(*values("sidecarTemplate.rollout=AllPods", *more)) for more in ([], [ON]))
        del on["PodDisruptionBudget"]
        self.assertEqual(on, off)

    def test_another_charts_name_is_refused_with_ours(self):
        self.assertIn("Use podDisruptionBudget", template("--set=pdb.create=true").stderr)


class BudgetCheck(Managed):
    def setUp(self):
        super().setUp()
        self.install()
        self.template = self.bring_template(rollout="NewPods")
        self.api.controller = lambda: None
        for pod in self.ticdc_pods():
            self.api.replace(pod)
        self.pod = self.ticdc_pods()[1]

    def check(self, message=LOOSEN, reason="Budget"):
        refusal = {"type": "EvictionAllowed", "status": "False", "reason": reason, "message": message}
        self.template["status"] = {"observedGeneration": 1, "pods": 2, "updated": 2, "reason": "Complete",
                                   "conditions": [refusal]}
        return self.run_plugin("check").stdout

    def assert_not_blamed(self, said, verdict):
        self.assertRegex(said, f"(?s)NOTE   a PodDisruptionBudget .*\n{verdict}")
        self.assertNotIn("minAvailable", said)

    def test_all_pods_are_ready(self):
        self.assertIn(f"WRONG  {LOOSEN}", self.check())

    def test_a_pod_terminates(self):
        self.pod["metadata"]["deletionTimestamp"] = "2030-01-01T00:00:00Z"
        self.assert_not_blamed(self.check(), "PASSED")

    def test_a_pod_is_missing(self):
        self.api.objects["pods"].remove(self.pod)
        self.assert_not_blamed(self.check(), "PASSED")

    def test_an_unready_pod_is_the_only_problem(self):
        self.pod["status"]["conditions"] = [{"type": "Ready", "status": "False"}]
        self.assert_not_blamed(self.check(), "WRONG  ticdc-1 is not Ready")

    def test_the_pod_is_back_before_the_controller_has_checked_again(self):
        self.assert_not_blamed(self.check(reason="PodAway"), "PASSED")

    def test_another_refusal_is_wrong_while_a_pod_is_away(self):
        self.api.objects["pods"].remove(self.pod)
        self.assertIn(f"WRONG  {LOOSEN}", self.check(reason="Refused"))

    def test_two_budgets_are_always_wrong(self):
        self.api.objects["pods"].remove(self.pod)
        message = REFUSAL + "This pod has more than one PodDisruptionBudget. Keep only one"
        self.assertIn(f"WRONG  {message}", self.check(message, "SeveralBudgets"))
