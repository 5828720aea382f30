"""The plugin beside the sidecar alone, which has no Helm release."""
from check_plugin import Plugin


class SidecarAlone(Plugin):
    def setUp(self):
        super().setUp()
        self.install_sidecar_alone()
        self.add_pod("tidb-0", sidecar=False, owner="tidb", containers=("tidb",))

    def test_status_shows_its_pods_and_their_last_drains(self):
        self.api.add("drainrequests", "report", spec={"podName": "ticdc-1", "podUID": "earlier"}, status={
            "phase": "Drained", "reason": "ProvenEmpty", "podName": "ticdc-1", "podUID": "earlier"})
        said = self.both_ways("status")
        self.assertRegex(said,
                         r"(?m)^POD +READY +SIDECAR +LAST DRAIN\nticdc-0 +True +true +-\nticdc-1 .* Drained, Proven")
        self.assertNotIn("tidb-0", said)
        self.assertRegex(said, r"^Restart now\? Unknown: the sidecar alone .* changefeeds\n")

    def test_status_takes_the_name_of_a_statefulset(self):
        self.add_pod("other-0", owner="other")
        self.assertNotIn("other-0", self.run_plugin("status", "sts/ticdc").stdout)
        done = self.run_plugin("status", "nosuch")
        self.assertEqual((done.returncode, done.stderr), (1, "No pod with a sidecar belongs to nosuch.\n"))

    def test_status_shows_the_off_switch(self):
        self.api.add("configmaps", "ticdc-drain", data={"settings.yaml": "max-drain-seconds: 0\n"})
        self.assertRegex(self.both_ways("status"),
                         "^Restart now. No: the drains are switched off.*docs/sidecar-alone.md#")

    def test_the_commands_of_a_release_do_not_advise_to_install_one(self):
        for command in "check", "rollout":
            done = self.run_plugin(command)
            self.assertEqual(done.returncode, 1, done)
            said = done.stdout + done.stderr
            self.assertRegex(said, "needs a Helm release, .* the sidecar alone .*: ticdc-0 ticdc-1\n.* status")
