"""What the plugin says about a pod that keeps running after its drain."""
from datetime import datetime, timedelta, timezone

from check_plugin import Managed

STARTED, BEFORE, AFTER = "2030-01-01T00:00:00Z", "2029-12-31T23:59:59Z", "2030-01-01T00:01:00Z"
DELETION = r"kubectl -n \S+ --kubeconfig \S+ delete pod ticdc-1(; kubectl -n \S+ --kubeconfig \S+ delete drain \S+)?\n"
NEEDS_RESTART = {"type": "NeedsRestart", "status": "True"}
STUCK = {"phase": "Undrained", "reason": "Undrainable",
         "conditions": [{"type": "MaintainerStuck", "status": "True", "message": "orders"}]}


def hours_ago(hours):
    return f"{datetime.now(timezone.utc) - timedelta(hours=hours):%Y-%m-%dT%H:%M:%SZ}"


class DrainedPod(Managed):
    def setUp(self):
        super().setUp()
        self.install()
        self.bring_template(rollout="NewPods")
        self.api.replace(self.ticdc_pods()[1])
        self.pod = self.ticdc_pods()[1]
        self.uid = self.pod["metadata"]["uid"]

    def warn(self, time=AFTER, uid=None):
        self.api.add("events", f"warning-{time}", reason="DrainedPodStillRuns", message="it runs on",
                     lastTimestamp=time, involvedObject={"name": "ticdc-1", "uid": uid or self.uid})

    def request(self, name="by-hand", time=AFTER, purpose="maintenance", spec=(), **status):
        status = {"phase": "Drained", "reason": "ProvenEmpty", "podUID": self.uid, **status}
        status["conditions"] = [{"type": "Drained", "lastTransitionTime": time}, *status.get("conditions", [])]
        self.api.add("drainrequests", name, spec={"podName": "ticdc-1", "reason": purpose, **dict(spec)}, status=status)

    def run_commands(self):
        lines = ("check", "status", "explain ticdc-1")
        return [self.run_plugin(*line.split(), way=number % 2) for number, line in enumerate(lines)]

    def assert_named(self, cure="To restart it"):
        results = self.run_commands()
        self.assertEqual([done.returncode for done in results], [1, 0, 0], results)
        for done, prefix in zip(results, ("WRONG  ", "", "")):
            self.assertRegex(done.stdout, f"(?m)^{prefix}ticdc-1 .* no work until it restarts. {cure}: {DELETION}")
        self.assertEqual(results[0].stdout.count("delete pod"), 1, results[0])

    def assert_not_named(self):
        for done in self.run_commands():
            self.assertEqual((done.returncode, done.stderr), (0, ""), done)
            self.assertNotRegex(done.stdout, DELETION)

    def test_its_request_was_deleted(self):
        self.warn()
        self.assert_named()
        self.assertNotIn("no work", self.run_plugin("explain", "ticdc-0").stdout)

    def test_its_restart_waits_for_a_resumed_changefeed(self):
        self.request()
        self.assertRegex(self.run_plugin("status").stdout, f"{DELETION} +If you can, let a resumed .* catch up")

    def test_its_request_is_there_beside_a_later_duplicate(self):
        self.request()
        self.request("second", phase="Failed", reason="Duplicate")
        self.assert_named()
        self.warn()
        self.assert_named()

    def test_the_deletion_includes_its_request(self):
        self.request()
        for done in self.run_commands():
            self.assertRegex(done.stdout, r"delete pod ticdc-1; kubectl -n \S+ --kubeconfig \S+ delete drain by-hand")
            self.assertEqual(done.stdout.count("delete pod ticdc-1"), 1, done)

    def test_it_is_kept_as_asked(self):
        self.use_real_clock()
        self.warn()
        self.request(spec={"restartAfterSeconds": 604800}, keptSince=hours_ago(1))
        self.assert_not_named()

    def test_status_tells_a_kept_pod_from_a_working_one(self):
        self.request(spec={"restartAfterSeconds": 604800})
        self.request("earlier", spec={"podName": "ticdc-0", "restartAfterSeconds": 604800}, podUID="earlier")
        said = self.run_plugin("status").stdout
        self.assertRegex(said, r"(?m)^ticdc-0 .* Drained, ProvenEmpty, \S+ \(an earlier pod of this name\)$")
        self.assertRegex(said, r"(?m)^ticdc-1 .* Drained, ProvenEmpty, \S+ \(kept empty until it restarts\)$")
        self.pod["status"]["containerStatuses"][0]["state"] = {"running": {"startedAt": "2030-01-01T00:02:00Z"}}
        self.assertNotIn("kept empty", self.run_plugin("status").stdout)

    def test_it_is_kept_by_a_stored_request_without_kept_since(self):
        self.request(spec={"restartAfterSeconds": 604800}, time=AFTER)
        self.assert_not_named()

    def test_its_restart_is_overdue(self):
        self.use_real_clock()
        self.request(spec={"restartAfterSeconds": 0}, keptSince=hours_ago(1))
        self.assert_named()

    def test_its_request_has_timed_out_and_the_warning_has_expired(self):
        self.request("waited", phase="Undrained", reason="TimedOut", message="another pod had the drain slot")
        self.assert_not_named()
        self.request(phase="Undrained", reason="TimedOut", conditions=[NEEDS_RESTART])
        self.assert_named()

    def test_without_a_sidecar_it_must_be_proven_empty_first(self):
        self.pod["status"]["containerStatuses"][1].update(ready=False, state={"terminated": {"exitCode": 0}})
        self.warn()
        self.assert_named("Once a new DrainRequest shows it as Drained")
        self.request()
        self.assert_named()

    def test_a_stuck_maintainer_needs_the_deletion_also_without_a_sidecar(self):
        self.pod["status"]["containerStatuses"][1].update(ready=False, state={"terminated": {"exitCode": 0}})
        self.request(**STUCK)
        results = self.run_commands()
        self.assertEqual([done.returncode for done in results], [1, 0, 0], results)
        for done in results:
            self.assertRegex(done.stdout, f"ticdc-1 has a stuck maintainer, .* orders .*#the-safe-order.*\n"
                                          f" +To restart it: {DELETION}")

    def test_a_pause_by_hand_is_advised_only_if_the_hook_will_not_pause(self):
        self.request(**STUCK)
        data = self.api.objects["configmaps"][0].setdefault("data", {})
        for settings, is_advised in (("pause-lagging-seconds: 30", False), ("pause-lagging-seconds: 0", True),
                                     ("max-drain-seconds: 0", True)):
            data["settings.yaml"] = f"{settings}\n"
            said = self.run_plugin("status").stdout
            self.assertRegex(said, f"has a stuck maintainer.*\n? +To restart it: {DELETION}")
            self.assertEqual("#the-safe-order" in said, is_advised, said)

    def test_the_controller_has_a_minute_to_restart_a_stuck_pod(self):
        self.use_real_clock()
        restart = {"spec": {"restartAfterSeconds": 0}, **STUCK, "conditions": [*STUCK["conditions"], NEEDS_RESTART]}
        self.request(completionTime=hours_ago(0), **restart)
        status = self.api.objects["drainrequests"][-1]["status"]
        self.assert_not_named()
        status["completionTime"] = hours_ago(1)
        self.assertIn("ticdc-1 has a stuck maintainer", self.run_plugin("check").stdout)

    def test_a_stuck_maintainer_ends_with_its_process(self):
        self.request(time=BEFORE, **STUCK)
        self.request("of-the-earlier-pod", podUID="earlier", **STUCK)
        self.assert_not_named()

    def test_the_command_that_ends_a_hanging_owner_is_kept(self):
        self.request(phase="Pending", reason="MovingOwnership",
                     message="To let another pod take over: kubectl delete pod ticdc-1 --grace-period=5. More")
        self.assertRegex(self.run_plugin("explain", "ticdc-1").stdout,
                         r"take over: kubectl .* delete pod ticdc-1 --grace-period=5\. More")

    def test_the_pod_was_replaced(self):
        self.warn(uid="earlier")
        self.request(podUID="earlier")
        self.assert_not_named()

    def test_ticdc_has_restarted_and_is_drained_again(self):
        self.warn(BEFORE)
        self.request(time=BEFORE)
        self.request("late", time=BEFORE, phase="Undrained", reason="TimedOut", conditions=[NEEDS_RESTART])
        self.assert_not_named()
        self.warn()
        self.assert_named()

    def test_only_the_sidecar_has_restarted(self):
        self.warn(STARTED)
        self.pod["status"]["containerStatuses"][1]["state"] = {"running": {"startedAt": AFTER}}
        self.assert_named()

    def test_ticdc_is_down(self):
        self.warn()
        self.pod["status"]["containerStatuses"][0]["state"] = {"terminated": {"exitCode": 1}}
        self.assert_not_named()

    def test_the_pod_is_terminating(self):
        self.warn()
        self.pod["metadata"]["deletionTimestamp"] = AFTER
        for done in self.run_commands():
            self.assertNotIn("no work until", done.stdout)

    def test_the_rollout_evicts_its_own_pod_unless_it_is_blocked(self):
        self.request("rollout-ticdc-1-12345678", purpose="the pod is to be replaced")
        self.assert_not_named()
        self.warn()
        self.assert_named()

    def test_a_release_without_a_controller(self):
        self.api.objects["deployments"][0]["spec"] = {}
        self.warn()
        done = self.run_plugin("check", way=1)
        self.assertEqual(done.returncode, 1, done)
        self.assertRegex(done.stdout, f"(?m)^WRONG  ticdc-1 .*{DELETION}")

    def test_events_cannot_be_read(self):
        self.api.forbidden = {"events"}
        for done in self.run_commands():
            self.assertRegex(done.stdout, "drained pod .* Events cannot be read.*forbidden")
            self.assertEqual((done.returncode, done.stderr), (int("check" in done.args), ""), done)
        self.request()
        self.assert_named()
