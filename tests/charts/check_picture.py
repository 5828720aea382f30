"""The README's picture and the main figures against the measurements that they show."""
import os
import sys
import unittest

from rendering import ROOT, must, read


class Picture(unittest.TestCase):
    def test_is_drawn_from_the_series(self):
        drawn = must(sys.executable, os.path.join(ROOT, "tests", "bench", "restart", "draw.py"))
        self.assertEqual(drawn, read("docs", "restart.svg"), "Run: tests/bench/restart/publish.py")

    def test_the_figures_are_those_of_the_runs(self):
        publish = os.path.join(ROOT, "tests", "bench", "restart", "publish.py")
        self.assertEqual(must(sys.executable, publish, "--check"), "")
