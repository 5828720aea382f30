"""What `check` says about pods that were created without the sidecar that the SidecarTemplate asks for."""
from check_plugin import Managed

BEFORE, CREATED = "2029-12-31T23:59:59Z", "2030-01-01T00:00:00Z"
LOST = "WRONG  these pods were created without the sidecar"


class LostSidecars(Managed):
    def check(self, since=BEFORE, generation=2, **spec):
        """Beside two pods without a sidecar, which were created at CREATED."""
        self.api.objects["sidecartemplates"].clear()
        template = self.bring_template(**spec)
        template["metadata"].update(generation=generation, creationTimestamp=BEFORE)
        template["status"] = {"observedGeneration": generation, "pods": 2, "updated": 0, "reason": "OnlyNewPods",
                              "conditions": [{"type": "Ready", "status": "True"}]}
        if since:
            template["status"]["injectingSince"] = since
        return self.both_ways("check")

    def setUp(self):
        super().setUp()
        self.install()
        self.api.controller = lambda: None

    def test_it_fails_with_the_pods_and_the_cure(self):
        said = self.check(rollout="NewPods")
        self.assertRegex(said, f"{LOST}.*: ticdc-0 ticdc-1\n.*helm upgrade .* --set '?sidecarTemplate.rollout=AllPods")
        self.assertIn("FAILED", said)

    def test_the_cure_fits_the_mode(self):
        self.assertRegex(self.check(rollout="AllPods"), f"{LOST}.*\n.*The rollout replaces them")

    def test_the_cure_reaches_pods_that_the_rollout_leaves_out(self):
        said = self.check(rollout="AllPods", rolloutOnly="other")
        self.assertIn("rollout=AllPods,sidecarTemplate.rolloutOnly=", said)

    def test_a_first_spec_needs_no_time_in_the_status(self):
        self.assertIn(LOST, self.check(since=None, generation=1, rollout="NewPods"))

    def test_pods_that_admission_skips_for_their_tls_are_left_out(self):
        with_tls, _ = pods = self.ticdc_pods()
        with_tls["spec"]["containers"][0]["volumeMounts"] = [{"name": "tls", "mountPath": "/var/lib/ticdc-tls"}]
        self.assertRegex(self.check(rollout="NewPods"), f"{LOST}.*: ticdc-0 ticdc-1\n")
        for pod, prefix in zip(pods, ("app.kubernetes.io", "pingcap.com")):
            pod["metadata"]["labels"][f"{prefix}/managed-by"] = "tidb-operator"
        self.assertRegex(self.check(rollout="NewPods"), f"{LOST}.*: ticdc-1\n")
        self.text["spec"]["sidecar"]["args"].append("--ticdc-ca=/tls/ca.crt")
        self.assertRegex(self.check(rollout="NewPods"), f"{LOST}.*: ticdc-0\n")

    def test_older_pods_pass(self):
        for since in CREATED, None:
            self.assertIn("PASSED", self.check(since=since, rollout="NewPods"))

    def test_other_modes_have_no_lost_sidecars(self):
        for mode in "Look", "Remove":
            self.assertNotIn(LOST, self.check(rollout=mode))

    def test_pods_that_opt_out_or_stop_are_left_out(self):
        first, second = (pod["metadata"] for pod in self.ticdc_pods())
        first["annotations"] = {"drain.ticdc.dev/inject": "false"}
        second["deletionTimestamp"] = CREATED
        self.assertNotIn(LOST, self.check(rollout="NewPods"))
