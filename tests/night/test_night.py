"""make nightly and make test-all, in a small repository with a fake make.

    python3 tests/night/test_night.py [-v] [Class.test]
"""

import contextlib
import io
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import run
from slices import chosen_slice

ROOT = pathlib.Path(__file__).resolve().parents[2]
# It notes its step, and runs $ACTION in the step $AT.
FAKE_MAKE = """#!/bin/sh
shift
echo "$*${SCENARIO:+ inherits SCENARIO}" >>"$CALLS"
[ "$*" != "$AT" ] || eval "$ACTION"
"""


class Slices(unittest.TestCase):
    @staticmethod
    def take(text, names):
        with mock.patch.dict(os.environ, SLICE=text):
            return chosen_slice(names)

    def test_each_name_is_in_one_slice_and_the_slices_are_even(self):
        names = [f"test {number}" for number in range(100)]
        slices = [self.take(f"{number}/14", names) for number in range(1, 15)]
        self.assertCountEqual(sum(slices, []), names)
        self.assertEqual({len(part) for part in slices}, {7, 8})
        self.assertEqual(self.take("", names), names)

    def test_a_wrong_or_empty_slice_is_refused(self):
        for text in "0/2", "3/2", "1/0", "1", "-1/2", "a/b", "1/2/3", "4/4":
            with self.subTest(text), self.assertRaisesRegex(SystemExit, f"SLICE={text}"):
                self.take(text, ["a", "b", "c"])

    def test_the_slices_of_the_real_cluster_scenarios_leave_none_out(self):
        program = ("import run; print(*(f'{name}@{batch.kubernetes}' "
                   "for batch in run.plan([], 2) for name in batch.names))")

        def planned(text):
            return subprocess.check_output([sys.executable, "-c", program], cwd=ROOT / "tests/cluster", text=True,
                                           env={"PATH": os.environ["PATH"], "SLICE": text}).split()

        self.assertCountEqual(planned("1/2") + planned("2/2"), planned(""))


class Runs(unittest.TestCase):
    def setUp(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.tree, self.calls = folder / "tree", folder / "calls"
        (folder / "make").write_text(FAKE_MAKE)
        (folder / "make").chmod(0o755)
        self.environment = {"PATH": f"{folder}:{os.environ['PATH']}", "CALLS": str(self.calls)}
        (self.tree / ".ci").mkdir(parents=True)
        for name in ".ci/run", ".gitignore":
            shutil.copy(ROOT / name, self.tree / name)
        self.git("init")
        self.git("add", ".")
        self.commit()

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *arguments],
                       cwd=self.tree, env=self.environment, capture_output=True, check=True)

    def commit(self):
        self.git("commit", "--allow-empty", "--message", "a change")

    def play(self, *arguments, **variables):
        """Returns the exit status, and the steps that make has got."""
        self.calls.write_text("")
        done = subprocess.run([sys.executable, run.__file__, *arguments], cwd=self.tree, text=True, check=False,
                              env={**self.environment, **variables}, capture_output=True)
        self.output = done.stdout + done.stderr
        return done.returncode, self.calls.read_text().splitlines()

    def night_of_day(self, day):
        with (mock.patch("time.time", lambda: day * run.DAY_S + 8000), mock.patch("run.run_steps") as run_steps,
              mock.patch.dict(os.environ, {"FIRST": "7"}, clear=True), contextlib.redirect_stdout(io.StringIO())):
            run.run_night()
        return run_steps.call_args.args[0]

    def test_any_days_in_a_row_reach_each_slice_and_each_long_step_once(self):
        expected = [f"{step} SLICE={night + 1}/{run.NIGHTS}" for step in run.SLICED for night in range(run.NIGHTS)]
        for first_day in range(20810, 20810 + run.NIGHTS):  # a new year begins among them
            nights = [self.night_of_day(first_day + day) for day in range(run.NIGHTS)]
            daily = set.intersection(*map(set, nights))
            self.assertIn("simulate FIRST=7 SEEDS=2000", daily)
            rotating = [step for night in nights for step in night if step not in daily]
            self.assertCountEqual(rotating, [*expected, *run.WHOLE])

    def test_a_night_goes_on_after_a_failure_and_can_be_repeated(self):
        status, steps = self.play(AT=f"mutate SLICE=3/{run.NIGHTS}", ACTION="exit 2", NIGHT="3")
        self.assertEqual(status, 1)
        self.assertRegex(self.output, r"FAILED +\d+ s  make mutate SLICE=3/")
        first = re.search(r"The seeds begin at (\d+)", self.output)[1]
        self.assertEqual(self.play(NIGHT="3", FIRST=first), (0, steps))
        self.assertNotEqual(self.play(NIGHT="3")[1], steps, "the seeds are not fresh")

    def test_a_wrong_number_runs_nothing(self):
        for name, text in ("NIGHT", "0"), ("NIGHT", str(run.NIGHTS + 1)), ("SEEDS", "0"), ("FIRST", "x"):
            self.assertEqual(self.play(**{name: text}), (1, []))
            self.assertIn(f"{name}={text}: give a number", self.output)

    def test_everything_is_ci_and_all_nights_and_each_step_is_a_target(self):
        status, steps = self.play("--all", FIRST="7", SCENARIO="one")
        nights = {step.replace("'", "") for day in range(run.NIGHTS) for step in self.night_of_day(day)}
        self.assertEqual(status, 0)
        self.assertEqual(len(steps), len(set(steps)))
        unsliced = {step for step in nights if "SLICE" not in step}
        halves = {re.sub(r"\d+/\d+", half, step) for step in nights - unsliced for half in ("1/2", "2/2")}
        self.assertLess(unsliced | halves | {"test", "test-more", "test-seeds", "lint", "e2e", "fuzz"}, set(steps))
        targets = re.findall(r"(?m)^([a-z0-9-]+):", (ROOT / "tests/tests.mk").read_text())
        mixes = [path.stem for path in (ROOT / "tests/world/mixes").glob("*.c")] + ["large-twins"]
        targets += [f"simulate-{mix}" for mix in mixes]
        self.assertLess({step.split()[0] for step in steps}, set(targets))

    def test_only_a_failed_step_runs_again(self):
        self.assertEqual(self.play("--all", AT="cover", ACTION="exit 2")[0], 1)
        self.assertEqual(self.play("--all", AT="cover", ACTION="exit 2"), (1, ["cover"]))
        self.assertEqual(self.play("--all"), (0, ["cover"]))
        self.assertEqual(self.play("--all"), (0, []))

    def test_a_run_resumes_at_the_interrupted_step_with_the_same_seeds(self):
        _, everything = self.play("--all")
        step = next(step for step in everything if step.startswith("simulate-moves"))
        position = everything.index(step)
        for signal in "TERM", "KILL":
            shutil.rmtree(self.tree / run.PASSED)
            status, steps = self.play("--all", AT=step, ACTION=f"kill -{signal} $PPID")
            self.assertNotEqual(status, 0)
            self.assertEqual(steps, everything[:position + 1])
            self.assertEqual(self.play("--all"), (0, everything[position:]))

    def test_passes_of_another_commit_do_not_count(self):
        _, before = self.play("--all")
        self.commit()
        _, after = self.play("--all")
        self.assertEqual(len(after), len(before))
        self.assertNotEqual(after, before, "the seeds are not fresh")

    def test_passes_of_changed_files_do_not_count(self):
        status, steps = self.play("--all", AT="test-more", ACTION="touch new.c")
        self.assertEqual((status, steps[-1]), (1, "test-more"))
        self.assertEqual(self.play("--all"), (1, []))
        self.assertIn("`git status` is clean", self.output)
        (self.tree / "new.c").unlink()
        _, steps = self.play("--all")
        self.assertIn("test-more", steps)
        self.assertNotIn("test", steps)


if __name__ == "__main__":
    unittest.main()
