"""The forms of the value ticdc.hook."""
import unittest

from rendering import template, values


class Hook(unittest.TestCase):
    URL = "http://localhost:8321/stop"

    def test_a_program_named_like_a_command_line_is_refused(self):
        for hook in "{curl URL}", "{curl -s URL --retry 9}", "{curl URL,-s}", "{URL}", "curl URL":
            refusal = template("--set=ticdc.hook=" + hook.replace("URL", self.URL)).stderr
            self.assertIn("ticdc.hook={sh,-c,COMMAND LINE}", refusal, hook)

    def test_a_command_line_may_be_an_argument(self):
        for hook in f"sh,-c,curl {self.URL}", f"curl,{self.URL}", f"/my hooks/wait,{self.URL}":
            done = template(f"--set=ticdc.hook={{{hook}}}")
            self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_release_with_such_a_hook_can_be_removed(self):
        done = template(*values(f"ticdc.hook={{curl {self.URL}}}", "sidecarTemplate.rollout=Remove"))
        self.assertEqual(done.returncode, 0, done.stderr)
