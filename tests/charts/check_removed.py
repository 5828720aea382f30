"""A release needs a mode, and each value, option or command that is gone is refused by its name."""
import re
import unittest

import check_system
from check_plugin import Plugin
from rendering import CHART, run, template, values

MODES = "Look .*NewPods, AllPods and Remove"


class RequiredMode(unittest.TestCase):
    def refusal(self, *options):
        done = run("helm", "template", "ticdc-drain", CHART, *options)
        self.assertEqual((done.returncode, done.stdout), (1, ""), options)
        return done.stderr

    def test_an_installation_is_told_the_modes(self):
        for settings in [], ["sidecarTemplate.rollout="], ["sidecarTemplate.rollout=null"], ["sidecarTemplate=null"]:
            self.assertRegex(self.refusal(*values(*settings)), f"sidecarTemplate.rollout is missing.*{MODES}.*=Look")

    def test_an_upgrade_is_told_that_it_would_drop_its_values(self):
        """With only a mode, it would succeed, and lose the other values."""
        said = self.refusal("--is-upgrade", "--set=logLevel=debug")
        self.assertRegex(said, f"{MODES}.*drop all your values: add -f")
        self.assertNotIn("--set", said)


class RemovedValues(unittest.TestCase):
    RELEASE = ("preflight.enabled=false", "preflight.labels.a=b", "sidecarTemplate.enabled=true", "ticdc.image=a",
               "fragment.for=statefulset", "sidecar.style=plain", "serviceAccount.tokenSecret=false")
    SYSTEM = ("takeOver=false", "pullSecrets={a}")

    def test_each_is_refused_by_name(self):
        for render, settings in (template, self.RELEASE), (check_system.template, self.SYSTEM):
            for setting in settings:
                group = re.split("[.=]", setting)[0]
                done = render(*values(setting))
                self.assertEqual(done.returncode, 1, setting)
                self.assertIn(group, done.stderr)

    def test_a_renamed_value_is_told_its_name(self):
        self.assertRegex(check_system.template("--set=pullSecrets={a}").stderr, "Use image.pullSecrets")

    def test_the_controller_cannot_be_switched_off(self):
        self.assertIn("enabled", template("--set=controller.enabled=false").stderr)


class RemovedFromPlugin(Plugin):
    def test_they_are_refused_before_any_request(self):
        for line, name in ("upgrade", "command upgrade"), ("rollout --unmerge", "option --unmerge"):
            done = self.run_plugin(*line.split())
            self.assertEqual((done.returncode, f"unknown {name}" in done.stderr, self.api.asked), (1, True, []), done)
