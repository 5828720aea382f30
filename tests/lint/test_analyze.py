"""analyze.py with the real analyzers: a recorded pass must never hide a finding.

    python3 tests/lint/test_analyze.py [-v] [Class.test]
"""

import pathlib
import subprocess
import sys
import tempfile
import unittest

ANALYZE = pathlib.Path(__file__).resolve().with_name("analyze.py")
SETTINGS = "Checks: -*,clang-analyzer-core.*{}\nWarningsAsErrors: '*'\n"
SOURCE = """#include "parts.h"
int share(int whole, int unused)
{
    return whole / (PARTS - SPARE);
}
"""


class Records(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write(".clang-tidy", SETTINGS.format(""))
        self.write("parts.h", "#define PARTS 2\n")
        self.write("share.c", SOURCE)
        self.assert_passes("0 passed earlier, 1 passed")

    def write(self, name, text):
        (self.tree / name).write_text(text)

    def analyze(self, flags="-DSPARE=0"):
        return subprocess.run([sys.executable, ANALYZE, "passed", flags, "share.c"], cwd=self.tree, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)

    def assert_passes(self, counts):
        done = self.analyze()
        self.assertIn(counts, done.stdout)
        self.assertEqual(done.returncode, 0)

    def assert_fails_each_time(self, finding, *flags):
        for done in self.analyze(*flags), self.analyze(*flags):
            self.assertIn(finding, done.stdout)
            self.assertEqual(done.returncode, 1)

    def test_the_same_text_is_not_analyzed_again(self):
        self.write("share.c", SOURCE)
        self.assert_passes("1 passed earlier, 0 passed")

    def test_a_changed_file_is_analyzed(self):
        self.write("share.c", SOURCE.replace("(PARTS - SPARE)", "0"))
        self.assert_fails_each_time("[zerodiv]")

    def test_a_changed_header_is_analyzed(self):
        self.write("parts.h", "#define PARTS 0\n")
        self.assert_fails_each_time("DivideZero")

    def test_changed_flags_are_analyzed(self):
        self.assert_fails_each_time("DivideZero", "-DSPARE=2")

    def test_a_new_check_is_applied(self):
        self.write(".clang-tidy", SETTINGS.format(",misc-unused-parameters"))
        self.assert_fails_each_time("misc-unused-parameters")

    def test_a_lost_header_fails(self):
        (self.tree / "parts.h").unlink()
        self.assert_fails_each_time("parts.h")


if __name__ == "__main__":
    unittest.main()
