#!/usr/bin/env python3
"""Compares the working tree with a commit by the transcripts of their simulated lives, and shows the first difference.

usage: same.py BASE CACHE 'NAME...' NAME=LIVES...

`make same` runs this script. The third argument selects simulations, or is empty for all of them. CACHE is a folder
that keeps fingerprints under a hash of the sources, so a working tree that is committed need not run again as a base.
tests/simulation/transcript.h says what the programs print."""
import dataclasses
import difflib
import fcntl
import hashlib
import io
import itertools
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tarfile

SIMULATORS = ("tests/simulation", "tests/virtual", "tests/world")
# Everything from which the simulations are built.
SOURCES = ("Makefile", "pkg-c", "tests/tests.mk", "tests/debian/packages.sh", "tests/unit/checked_core.c", *SIMULATORS)
RECORDER = "tests/simulation/transcript.c"
BASE_FOLDER = pathlib.Path("build/same")
CONTEXT_LINES = 4
ALIGNED_LINES = 50  # within so many lines, the two sides are searched for where they agree again
SHOWN_COLUMNS = 240
SHOWN_SEEDS = 8

Sources = dict[str, bytes]  # by path
Fingerprints = dict[str, str]  # by seed. A life that has crashed or has not run has none.


@dataclasses.dataclass
class Simulation:
    name: str
    lives: int

    @property
    def program(self) -> str:
        return "build/release/simulate" if self.name == "core" else f"build/release/simulate-{self.name}"

    @property
    def seeds(self) -> list[str]:
        return [str(seed) for seed in range(1, self.lives + 1)]


# ---- sources ----

def git(*arguments: str) -> bytes:
    return subprocess.run(["git", *arguments], stdout=subprocess.PIPE, check=True).stdout


def git_has(name: str) -> bool:
    return subprocess.run(["git", "cat-file", "-e", name], stderr=subprocess.DEVNULL).returncode == 0


def read_commit(commit: str) -> Sources:
    if not git_has(f"{commit}^{{commit}}"):
        sys.exit(f"BASE={commit} is not a commit of this repository.")
    if not git_has(f"{commit}:{RECORDER}"):
        oldest = git("log", "--diff-filter=A", "--format=%h", "-1", "--", RECORDER).decode().strip()
        sys.exit(f"The simulations of BASE={commit} record no transcript. Choose {oldest}, or a later commit.")
    with tarfile.open(fileobj=io.BytesIO(git("archive", commit, "--", *SOURCES))) as archive:
        return {member.name: archive.extractfile(member).read() for member in archive if member.isfile()}


def read_working_tree() -> Sources:
    paths = git("ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *SOURCES).decode().split("\0")
    return {path: pathlib.Path(path).read_bytes() for path in paths if os.path.isfile(path)}


def hash_sources(sources: Sources) -> str:
    digest = hashlib.sha256()
    for path, content in sorted(sources.items()):
        digest.update(f"{path} {len(content)}\n".encode() + content)
    return digest.hexdigest()[:24]


def export_sources(sources: Sources, folder: pathlib.Path) -> None:
    """Writes only the files that differ, so that make builds only what has changed since the last base."""
    for path in folder.rglob("*.[ch]"):
        if str(path.relative_to(folder)) not in sources:
            path.unlink()
    for name, content in sources.items():
        path = folder / name
        if not path.exists() or path.read_bytes() != content:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)
    for library in folder.glob("build/release/**/*.a"):
        library.unlink()  # make would not notice that a library has lost a source


# ---- one side of the comparison ----

@dataclasses.dataclass
class Side:
    label: str
    folder: pathlib.Path
    sources: Sources
    cache: pathlib.Path

    def is_edited(self) -> bool:
        """True if the files are no longer those of `sources`. The programs may then have been built from others."""
        return self.folder != BASE_FOLDER and read_working_tree() != self.sources

    def build(self, simulations: list[Simulation]) -> None:
        if self.folder == BASE_FOLDER:
            export_sources(self.sources, self.folder)
        command = [*shlex.split(os.environ.get("MAKE", "make")), "-s", "--no-print-directory", "MODE=release"]
        command += [simulation.program for simulation in simulations]
        # make's job server needs the descriptors that this process has inherited.
        if subprocess.run(command, cwd=self.folder, stdout=subprocess.DEVNULL, close_fds=False).returncode:
            sys.exit(f"The simulations of {self.label} do not build.")
        if self.is_edited():
            sys.exit("The working tree has changed during the comparison. Run make same again.")

    def run(self, simulation: Simulation, mode: str, *arguments: str) -> str:
        """Returns the output. The status is ignored, because a life that a judge objects to can be compared, too."""
        environment = os.environ | {"TRANSCRIPT": mode, "SCRIPT": "", "CELL": ""}
        command = [self.folder / simulation.program, *arguments]
        return subprocess.run(command, env=environment, stdout=subprocess.PIPE).stdout.decode(errors="backslashreplace")

    def cache_file(self, simulation: Simulation) -> pathlib.Path:
        return self.cache / f"{hash_sources(self.sources)}-{simulation.name}-{simulation.lives}.json"

    def prepare(self, simulations: list[Simulation]) -> None:
        """Builds the simulations that have to run."""
        uncached = [simulation for simulation in simulations if not self.cache_file(simulation).exists()]
        cached = len(simulations) - len(uncached)
        print(f"{self.label}: {len(uncached)} simulations have to run, and {cached} are cached", flush=True)
        if uncached:
            self.build(uncached)

    def fingerprints(self, simulation: Simulation) -> Fingerprints:
        file = self.cache_file(simulation)
        if file.exists():
            return json.loads(file.read_text())
        output = self.run(simulation, "fingerprints", "--seeds", str(simulation.lives), "--all-failures")
        found = dict(re.findall(r"(?m)^fingerprint (\d+) ([0-9a-f]{16})$", output))
        if found.keys() == set(simulation.seeds) and not self.is_edited():
            file.parent.mkdir(parents=True, exist_ok=True)
            draft = file.with_suffix(f".{os.getpid()}")  # another checkout may read the file meanwhile
            draft.write_text(json.dumps(found))
            draft.replace(file)
        return found

    def transcript(self, simulation: Simulation, seed: str) -> list[str]:
        self.build([simulation])
        return re.findall(r"(?m)^> (.*)$", self.run(simulation, "lines", "--seed", seed))

    def replay_command(self, simulation: Simulation, seed: str) -> str:
        return f"TRANSCRIPT=lines {self.folder / simulation.program} --seed {seed}"


# ---- the first difference ----

def excerpt(line: str, column: int = 0) -> str:
    """Shortens a long line to its beginning, and to the surroundings of that column."""
    half = SHOWN_COLUMNS // 2
    if column > SHOWN_COLUMNS - half // 2:
        line = f"{line[:half]} ... {line[column - half // 2:]}"
        limit = SHOWN_COLUMNS + half
    else:
        limit = SHOWN_COLUMNS
    return line if len(line) <= limit else f"{line[:limit]} ..."


def describe_difference(before: list[str], after: list[str]) -> list[str]:
    """Returns the first lines that differ, with their context. Returns no line if the transcripts are equal."""
    pairs = enumerate(itertools.zip_longest(before, after))
    first = next((index for index, (old, new) in pairs if old != new), None)
    if first is None:
        return []
    shown = [f"  {excerpt(line)}" for line in before[max(0, first - CONTEXT_LINES):first]]
    old, new = (lines[first:first + ALIGNED_LINES] or ["(the life ends)"] for lines in (before, after))
    match = difflib.SequenceMatcher(None, old, new).get_matching_blocks()[0]
    column = len(list(itertools.takewhile(lambda pair: pair[0] == pair[1], zip(old[0], new[0]))))
    for sign, lines in ("-", old[:match.a]), ("+", new[:match.b]):
        shown += [f"{sign} {excerpt(line, column)}" for line in lines[:1]]
        shown += [f"{sign} {excerpt(line)}" for line in lines[1:CONTEXT_LINES]]
        if len(lines) > CONTEXT_LINES:
            shown.append(f"{sign} ...")
    shown += [f"  {excerpt(line)}" for line in old[match.a:match.a + min(match.size, CONTEXT_LINES)]]
    return shown


def show_life(base: Side, work: Side, simulation: Simulation, seed: str) -> None:
    print(f"\nSeed {seed} of {simulation.name}, in {base.label} (-) and in {work.label} (+):", flush=True)
    difference = describe_difference(base.transcript(simulation, seed), work.transcript(simulation, seed))
    print("\n".join(difference) or "The two replays have the same transcript. Either the life crashes, or it depends "
          f"on more than its seed, or the fingerprints in {base.cache} are out of date.")
    print("\nTo replay it with its trace, in which the lines of the transcript begin with >:")
    for side in base, work:
        print(f"    {side.replay_command(simulation, seed)}    # {side.label}")
    paths = base.sources.keys() | work.sources.keys()
    if any(path.startswith(SIMULATORS) and base.sources.get(path) != work.sources.get(path) for path in paths):
        print("The simulators have changed, too. A new script or random draw changes lives, whatever the product does.")


# ---- the comparison ----

def list_seeds(seeds: list[str]) -> str:
    return " ".join(seeds[:SHOWN_SEEDS]) + (" ..." if len(seeds) > SHOWN_SEEDS else "")


def compare(base: Side, work: Side, simulation: Simulation) -> list[str]:
    """Prints the result of one simulation, and returns the seeds that are not proven to be the same."""
    before, after = base.fingerprints(simulation), work.fingerprints(simulation)
    complete = [seed for seed in simulation.seeds if seed in before and seed in after]
    changed = [seed for seed in complete if before[seed] != after[seed]]
    line = f"{simulation.name:12} {len(complete) - len(changed):5} of {simulation.lives:4} lives are the same"
    if changed:
        line += f"; {len(changed)} DIFFER (seeds {list_seeds(changed)})"
    for side, found in (base, before), (work, after):
        if missing := [seed for seed in simulation.seeds if seed not in found]:
            line += f"; {len(missing)} CRASHED or did not run in {side.label} (seeds {list_seeds(missing)})"
    print(line, flush=True)
    return [seed for seed in simulation.seeds if seed not in complete] + changed


def select_simulations(only: list[str], offers: tuple[str, ...]) -> list[Simulation]:
    lives = dict(offer.split("=") for offer in offers)
    if unknown := [name for name in only if name not in lives]:
        sys.exit(f"There is no simulation {unknown[0]}. ONLY takes some of these: {' '.join(lives)}")
    simulations = [Simulation(name, int(lives[name])) for name in only or lives]
    if empty := [simulation.name for simulation in simulations if simulation.lives < 1]:
        sys.exit(f"The simulation {empty[0]} has no lives to compare.")
    return simulations


def main(commit: str, cache: str, only: str, *offers: str) -> int:
    simulations = select_simulations(only.replace(",", " ").split(), offers)
    base = Side(commit, BASE_FOLDER, read_commit(commit), pathlib.Path(cache))
    work = Side("the working tree", pathlib.Path(), read_working_tree(), pathlib.Path(cache))
    if base.sources == work.sources:
        print(f"Nothing to compare: the simulations of the working tree and of {commit} have the same sources.\n"
              "To check the last commit, run make same BASE=HEAD~")
        return 0
    work.prepare(simulations)
    base.prepare(simulations)
    unproven = [(simulation, seed) for simulation in simulations for seed in compare(base, work, simulation)]
    lives = sum(simulation.lives for simulation in simulations)
    if not unproven:
        print(f"All {lives} lives are the same as in {commit}.")
        if len(simulations) < len(offers):
            print(f"Only {len(simulations)} of {len(offers)} simulations were compared. Run the others, too.")
        return 0
    show_life(base, work, *unproven[0])
    print(f"\n{len(unproven)} of {lives} lives are NOT the same as in {commit}.")
    return 1


if __name__ == "__main__":
    BASE_FOLDER.mkdir(parents=True, exist_ok=True)
    # Two runs with different bases would build in the same folder, and cache each other's fingerprints.
    with open(BASE_FOLDER / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        sys.exit(main(*sys.argv[1:]))
