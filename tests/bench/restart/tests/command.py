"""One start of make bench-restart, with its own PD, SQL users and TMPDIR, and the checks of what it leaves behind."""

import contextlib
import os
import pathlib
import shlex
import signal
import subprocess
import sys
import tempfile

from fake_pd import HERE, FakePd
from ports import reserve_port
from results import read_runs
from servers import (DDL_NOTES, RIGHTS, SECRET, databases, databases_created_by, new_user, statements_of,
                     write_option_file)
from sql import find_client, run_sql
from waiting import expect, until

ROOT = HERE.parents[3]
_HARNESS_PATH = f"{HERE.parent}:{ROOT}/tests/contract:{ROOT}/tests/e2e"
_FAKES_PATH = f"{_HARNESS_PATH}:{ROOT}/tests/fakes"
_RUN_S = 600
_MESSAGE_S = 60


class Command:
    """A test may change `variables`, `path` and `pd` before the start."""

    def __init__(self, upstream, downstream):
        self._servers = {"UPSTREAM": upstream, "DOWNSTREAM": downstream}
        self._stack = contextlib.ExitStack()
        self._process = None
        self._lines_seen = 0
        self.logins = {}
        self.processes_seen = set()  # their command lines and environments

    def __enter__(self):
        self.folder = pathlib.Path(self._stack.enter_context(tempfile.TemporaryDirectory()))
        self.out, self._output = self.folder / "out", self.folder / "output.log"
        for name in ("bin", "tmp"):
            (self.folder / name).mkdir()
        # All its descendants inherit PATH, also the pods' containers. So this folder tells them from other processes.
        self.path = f"{self.folder}/bin:{os.environ['PATH']}"
        # Most clients end too soon to be seen in the list of processes.
        self._script("bin/mariadb", f'{{ echo "$@"; env; }} >>{self.folder}/clients.log\nexec {find_client()} "$@"')
        copiers_file = self.folder / "copier.cnf"
        copiers_file.write_text(self._servers["UPSTREAM"].option_file())
        self.pd = FakePd(copiers_file, self.folder / "ticdc.log", {**os.environ, "PYTHONPATH": _FAKES_PATH})
        self._stack.callback(self.pd.close)
        self._stack.callback(self._end_processes)
        self.variables = {"PD": self.pd.address, "NEWARCH": "", "CASE": "", "SIDES": "ticdc-drain", "RUNS": 1,
                          "OUT": self.out, "YES": ""}
        self.use_cdc("both")
        for name in self._servers:
            self.use_new_user(name)
        return self

    def __exit__(self, _, error, __):
        if error:
            for log in filter(pathlib.Path.exists, (self._output, self.folder / "ticdc.log")):
                error.add_note(f"---- {log.name}\n{log.read_text()}")
        self._stack.close()

    def _end_processes(self):
        """After a failure, the command first gets the time to clean up by itself."""
        if self._process and self._process.poll() is None:
            self.press_ctrl_c()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self._process.wait(_MESSAGE_S)
        for pid in self._processes():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)

    # ---- before the start

    def _script(self, name, text):
        # Another thread's fork would inherit a file that this process has open for writing, and it could not be run.
        path = self.folder / name
        subprocess.run(["sh", "-c", 'cat >"$0" && chmod +x "$0"', path], input=f"#!/bin/sh\n{text}\n", text=True,
                       check=True)
        return path

    def use_cdc(self, kind):
        """kind: see fake_cdc.py."""
        words = ["env", f"PYTHONPATH={_FAKES_PATH}", sys.executable, str(HERE / "fake_cdc.py"), kind]
        self.variables["CDC"] = self._script("cdc", f'exec {shlex.join(words)} "$@"')

    def use_new_user(self, name, without=None):
        """name: UPSTREAM or DOWNSTREAM. without: a right."""
        self.logins[name] = new_user(self._servers[name], [right for right in RIGHTS if right != without])
        self.variables[name] = write_option_file(self.folder / f"{name}.cnf", self.logins[name])

    def closed_port(self):
        return reserve_port(self._stack)

    # ---- while it runs

    def start(self, through_make=False, **changes):
        """make hides the exit status, so most tests start the script itself."""
        program = ["make", "bench-restart"] if through_make else [sys.executable, HERE.parent / "main.py"]
        words = [f"{name}={value}" for name, value in {**self.variables, **changes}.items()]
        environment = {**os.environ, "PATH": self.path, "TMPDIR": f"{self.folder}/tmp", "KEEP": "",
                       "PYTHONPATH": "" if through_make else _HARNESS_PATH}
        with self._output.open("wb") as output:
            self._process = subprocess.Popen([*program, *words], cwd=ROOT, env=environment, stdin=subprocess.DEVNULL,
                                             stdout=output, stderr=output, start_new_session=True)

    def said(self):
        return self._output.read_text()

    def _processes(self):
        """Returns the command line and the environment of each process of the command, by pid."""
        found = {}
        for folder in pathlib.Path("/proc").glob("[0-9]*"):
            words = environment = b""
            with contextlib.suppress(OSError):  # the process has ended, or hides its environment
                words = (folder / "cmdline").read_bytes()
                environment = (folder / "environ").read_bytes()
            if f"{self.folder}/tmp/".encode() in words or f"PATH={self.folder}/bin".encode() in environment:
                found[int(folder.name)] = (words + environment).replace(b"\0", b" ").decode(errors="replace")
        return found

    def _has_ended(self):
        """Also looks at the processes after each new line of the output."""
        if (lines := self.said().count("\n")) > self._lines_seen:
            self._lines_seen = lines
            self.processes_seen |= set(self._processes().values())
        return self._process.poll() is not None

    def wait_until_it_says(self, words):
        until(f"it says {words}", lambda: self._has_ended() or words in self.said(), _RUN_S)
        assert words in self.said(), f"it has ended before it said {words}"

    def press_ctrl_c(self):
        os.killpg(self._process.pid, signal.SIGINT)

    # ---- at its end

    def expect_end(self, status, *parts, seconds=_RUN_S):
        """Each end also leaves nothing behind, and has shown no password."""
        until("the command ends", self._has_ended, seconds)
        expect("the exit status", self._process.returncode, status)
        assert "Traceback" not in self.said()
        for part in parts:
            assert part in self.said(), f"it has not said {part}"
        self._expect_nothing_left()
        self._expect_no_password()

    def expect_message(self, *parts):
        """The command refuses to begin, within a minute, with one line that has all these parts."""
        self.expect_end(2, seconds=_MESSAGE_S)
        lines = self.said().splitlines()
        expect("the messages", [line for line in lines if line.startswith("bench-restart: ")], lines[-1:])
        for part in parts:
            assert part in lines[-1], f"the message lacks {part}"
        assert not (self.out / "runs.csv").exists()

    def runs(self):
        return read_runs(self.out / "runs.csv")

    def created_databases(self, name):
        return databases_created_by(self._servers[name], self.logins[name].user)

    def statements(self, name):
        return statements_of(self._servers[name], self.logins[name].user)

    def _expect_nothing_left(self):
        expect("the processes", [text[:200] for text in self._processes().values()], [])
        expect("the temporary files", list((self.folder / "tmp").iterdir()), [])
        expect("PD's keys", self.pd.keys, self.pd.foreign_keys)
        expect("PD's safepoints", self.pd.safepoints, self.pd.foreign_safepoints)
        for name, server in self._servers.items():
            expect(f"the databases of {name}", self.created_databases(name) & databases(server), set())
        notes = {name for name, in run_sql(self._servers["DOWNSTREAM"], f"SELECT ticdc_cluster_id FROM {DDL_NOTES}")}
        expect("TiCDC's notes in the downstream", notes & {"default", *self.pd.captures}, {"default"})

    def _expect_no_password(self):
        files = [path for path in self.folder.rglob("*") if path.is_file() and path.suffix != ".cnf"]
        expect("the files with the password", [path for path in files if SECRET.encode() in path.read_bytes()], [])
        expect("the processes with the password", [text[:200] for text in self.processes_seen if SECRET in text], [])
