#!/usr/bin/env python3
"""Mutations: the product is broken on purpose, one way at a time, and some test must notice.

usage: mutate.py LIST[,LIST] [NAME ...]      (from the top of the tree)
       mutate.py --check LIST[,LIST]         whether all that they break is still there
       mutate.py --unbroken LIST[,LIST]      whether their tests pass without a mutation, in the build that MODE names

With SLICE=3/14 in the environment, only the third of 14 slices of the mutations runs.

LIST says what is broken and how; the head of tests/mutate/mutations explains the form. Each mutation gets a copy of the tree with all
that is built in it. The tests of the core or the controller are linked and run there one by one, until one fails: that one has caught it.
Where a mutation names its scenario, its script, its story or its simulation, that one alone is run; with "judges: world", the simulated world alone. Fails when one is missed, and when the list is not true any more."""
import concurrent.futures
import contextlib
import glob
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "night"))
from slices import chosen_slice  # noqa: E402

MODE = os.environ.get("MODE", "mutate")
BUILD = "build/" + MODE
# The check of the packages and make's built-in rules would take longer than most tests. A copy of the tree has no commit,
# so make would write another version into the file that it shares with the original.
MAKE = ["make", "--silent", "--no-builtin-rules", "--old-file=deps", "--old-file=%s/.version" % BUILD, "MODE=" + MODE]
# Of CPU time, for each process. The core never waits, so what hangs uses it up, in a child too; and no test fails because the machine
# is busy.
SECONDS = 5
CONTROLLER_LIVES = 500
REPORTS_LIVES = 500
SCRIPT_LIVES = 50  # a script leaves the timing to its seed, and a race does not show in each life
STORY_LIVES = 10
SCENARIOS = 4  # at once: they mostly wait


class Mutation:
    def __init__(self, name, scenario=""):
        self.name, self.breaks, self.file, self.scenario, self.old, self.new = name, "", "", scenario, [], []
        self.judges = ""
        self.units = ""
        self.script = ""
        self.story = ""
        self.simulation = ""
        self.cells = ""

    def broken(self):
        """The text of the whole file when it is broken, or None: the original is not found exactly once."""
        with open(self.file, encoding="utf-8") as file:
            text = file.read()
        tokens = re.findall(r"\w+|\S", "\n".join(self.old))  # white space does not count
        places = list(re.finditer(r"\s*".join(map(re.escape, tokens)), text))
        return text[:places[0].start()] + "\n".join(self.new) + text[places[0].end():] if len(places) == 1 else None


def read_list(path):
    mutations = {}
    with open(path, encoding="utf-8") as file:
        for line in file.read().splitlines():
            key, _, value = line.partition(" ")
            if key == "mutation:":
                if value in mutations:
                    sys.exit("mutate: the list is not true: two are named %s" % value)
                mutation = mutations[value] = Mutation(value)
            elif key in ("breaks:", "file:", "scenario:", "judges:", "units:", "script:", "story:", "simulation:", "cells:"):
                setattr(mutation, key[:-1], value)
            elif key in ("-", "+"):
                (mutation.old if key == "-" else mutation.new).append(value)
            elif line and line[0] != "#":
                sys.exit("mutate: %s: not understood: %s" % (path, line))
    stale = [mutation.name for mutation in mutations.values() if mutation.broken() is None]
    if stale:
        sys.exit("mutate: %s is not true any more: the text of these is not found exactly once: %s" % (path, ", ".join(stale)))
    return mutations


def run(command, tree):
    """(status, output)"""
    done = subprocess.run(command, cwd=tree, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8", errors="replace")
    return done.returncode, done.stdout


def scenario_of(mutation):
    """(binary, command). What a scenario leaves when it fails goes with the copy of the tree."""
    sidecar = BUILD + "/ticdc-drain-sidecar"
    if mutation.file.startswith("charts/"):
        return sidecar, [sys.executable, "tests/charts/check.py", os.environ["TICDC_DRAIN_CACHE"], sidecar, mutation.scenario]
    return sidecar, ["env", "MODE=" + MODE, "TMPDIR=build", sys.executable, "tests/e2e/run.py", mutation.scenario]


def core_tests(path):
    """[(binary, command)]: first the test that is named like the file."""
    units = [os.path.basename(unit)[:-2] for unit in glob.glob("tests/unit/test_core_*.c")]
    twin = "test_core_" + os.path.basename(path)[:-2]
    units.sort(key=lambda unit: (unit != twin, unit))
    binaries = ["%s/unit/%s" % (BUILD, unit) for unit in units]
    simulate = BUILD + "/simulate"
    commands = [(binary, [binary]) for binary in binaries] + [(simulate, [simulate, "--first", "1", "--seeds", "300"])]
    return [(binary, ["prlimit", "--cpu=%d:" % SECONDS, *command]) for binary, command in commands]


def controller_tests(path):
    """[(binary, command)]: first the unit tests that are named like the file or its folder, and last the simulated world,
    which takes minutes."""
    likely = ["%s/unit/test_controller_%s" % (BUILD, name) for name in path.removesuffix(".c").split("/")[-2:]]
    units = sorted(unit_tests("controller_") + unit_tests("health_"), key=lambda test: test[0] not in likely)
    named, simulate = BUILD + "/simulate-named", BUILD + "/simulate-controller"
    return units + [(named, [named]), (simulate, [simulate, "--seeds", str(CONTROLLER_LIVES)])]


def unit_tests(prefix):
    binaries = ["%s/unit/%s" % (BUILD, os.path.basename(unit)[:-2]) for unit in sorted(glob.glob("tests/unit/test_%s*.c" % prefix))]
    return [(binary, ["prlimit", "--cpu=%d:" % SECONDS, binary]) for binary in binaries]


def world_tests():
    named, simulate = BUILD + "/simulate-named", BUILD + "/simulate-reports"
    return [(named, [named]), (simulate, [simulate, "--seeds", str(REPORTS_LIVES)])]


def script_test(words):
    named = BUILD + "/simulate-named"
    return named, ["env", "SCRIPT=" + words, named, "--seeds", str(SCRIPT_LIVES)]


def story_test(words):
    commands = BUILD + "/simulate-commands"
    return commands, ["env", "STORY=" + words, commands, "--seeds", str(STORY_LIVES)]


def simulation_test(program, seeds, cells):
    binary = "%s/%s" % (BUILD, program)
    return binary, ["env", "CELL=" + cells, binary, "--seeds", seeds]


def tests_of(mutation):
    if mutation.simulation:
        return [simulation_test(*mutation.simulation.split(), mutation.cells)]
    if mutation.script:
        return [script_test(mutation.script)]
    if mutation.story:
        return [story_test(mutation.story)]
    if mutation.units:
        return unit_tests(mutation.units)
    if mutation.judges == "world":
        return world_tests()
    if mutation.file.startswith(("pkg-c/drain/", "pkg-c/reports/", "pkg-c/api/termination")) and not mutation.scenario:
        return unit_tests("drain_") + unit_tests("reports_") + unit_tests("api_termination")
    if mutation.scenario:
        return [scenario_of(mutation)]
    if mutation.file.startswith("pkg-c/health/"):
        return unit_tests("health_")
    is_of_rollout = mutation.file.startswith(("pkg-c/controller/", "pkg-c/api/", "pkg-c/messages/"))
    return controller_tests(mutation.file) if is_of_rollout else core_tests(mutation.file)


def first_failure(tree, tests):
    """What notices it, or None."""
    for binary, command in tests:
        status, output = run([*MAKE, binary], tree)
        if status and "static assertion failed" in output:
            return "a static assertion"
        if status:
            print("mutate: %s does not build, so its mutation counts as missed:\n%s" % (binary, output), flush=True)
            return None
        status, output = run(command, tree)
        if status:
            begun = re.findall(r"^\[ RUN      \] (\w+)", output.partition("[  FAILED  ]")[0], re.M)
            raised = re.findall(r"^[\w.]*Error\b.*|^  (?:absolute|rule) +at .*", output, re.M)
            return raised[-1].strip()[:150] if raised else " ".join([os.path.basename(binary)] + begun[-1:])
    return None


def link_or_copy(source, destination):
    """A copy of the built tree would take longer than most tests, so its files are hard links. The tools replace their
    outputs, but the compiler writes into an existing file of dependencies, which would change the original."""
    if source.endswith(".d"):
        shutil.copy2(source, destination)
    else:
        os.link(source, destination)


@contextlib.contextmanager
def linked_tree(with_dependencies):
    """Without the files of dependencies, make starts much sooner. Only a broken header needs them."""
    unneeded = ["__pycache__"] if with_dependencies else ["__pycache__", "*.d"]
    with tempfile.TemporaryDirectory(prefix="mutant-", dir="build") as tree:
        shutil.copy2("Makefile", tree)
        for folder in ("charts", "cmd", "docs", "pkg-c", "tests", BUILD):
            shutil.copytree(folder, os.path.join(tree, folder), ignore=shutil.ignore_patterns(*unneeded), copy_function=link_or_copy)
        yield os.path.abspath(tree)


def judge(mutation):
    with linked_tree(with_dependencies=mutation.file.endswith(".h")) as tree:
        path = os.path.join(tree, mutation.file)
        os.unlink(path)
        with open(path, "w", encoding="utf-8") as file:
            file.write(mutation.broken())
        return first_failure(tree, tests_of(mutation))


def without_scenarios(mutations):
    """make e2e runs each scenario that a mutation names."""
    return [mutation for mutation in mutations if not mutation.scenario]


def check_unbroken(mutations):
    """A test that fails anyway would catch each of its mutations."""
    tests = sorted({(binary, tuple(command)) for mutation in mutations for binary, command in tests_of(mutation)})
    status, output = run([*MAKE, "-j%d" % os.cpu_count(), *{binary for binary, _ in tests}], ".")
    if status:
        sys.exit("mutate: the tests do not build:\n" + output)
    # A test that needs a file outside the mutations' trees must fail here, too.
    with linked_tree(with_dependencies=False) as tree, concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(lambda test: run(test[1], tree), tests))
    failures = ["---- %s\n%s" % (shlex.join(command), output) for (_, command), (status, output) in zip(tests, results) if status]
    if failures:
        sys.exit("mutate: these tests fail before any mutation:\n" + "\n".join(failures))
    print("mutate: %d tests pass without a mutation" % len(tests), flush=True)


def read_lists(paths):
    mutations = {}
    for path in paths.split(","):
        for name, mutation in read_list(path).items():
            if mutations.setdefault(name, mutation) is not mutation:
                sys.exit("mutate: the lists are not true: two are named %s" % name)
    return mutations


def main():
    if sys.argv[1] == "--check":
        read_lists(sys.argv[2])
        return
    if sys.argv[1] == "--unbroken":
        check_unbroken(without_scenarios(read_lists(sys.argv[2]).values()))
        return
    mutations = read_lists(sys.argv[1])
    unknown = set(sys.argv[2:]) - set(mutations)
    if unknown:
        sys.exit("mutate: the list has no %s" % ", ".join(unknown))
    chosen = [mutations[name] for name in chosen_slice(sys.argv[2:] or mutations)]
    samples = without_scenarios(chosen)
    if len(samples) < len(chosen):
        samples.append(Mutation("", scenario="deleted_native"))
    check_unbroken(samples)
    mostly_wait = all(mutation.scenario for mutation in chosen)
    missed = 0
    with concurrent.futures.ThreadPoolExecutor(SCENARIOS if mostly_wait else os.cpu_count()) as pool:
        for mutation, caught in zip(chosen, pool.map(judge, chosen)):
            missed += not caught
            print("%s %-44s %s" % ("caught" if caught else "MISSED", mutation.name, caught or mutation.breaks), flush=True)
    print("%d caught, %d missed" % (len(chosen) - missed, missed))
    sys.exit(missed != 0)


if __name__ == "__main__":
    main()
