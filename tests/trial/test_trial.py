"""`make trial` between two real MySQL servers: make test-trial.

The tests mostly wait, so they run side by side. Each has a database of its own, which is named after it.
"""
import concurrent.futures
import contextlib
import os
import pathlib
import pty
import re
import signal
import subprocess
import sys
import tempfile
import traceback

from servers import PASSWORD, Server, wait_for

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Trial:
    def __init__(self, database, upstream, downstream):
        self.database, self.upstream, self.downstream = database, upstream, downstream
        self.table = f"{database}.t2"
        self.log = upstream.options.with_name(f"{database}.log")
        self.process = None

    def start(self, shell=None, stdin=subprocess.DEVNULL, **changes):
        """Starts make, or the script itself with `shell`, because make hides the exit code after Ctrl-C."""
        values = {"UPSTREAM": self.upstream.options, "DOWNSTREAM": self.downstream.options, "DURATION": 80,
                  "WAIT": 80, "TABLES": 2, "DATABASE": self.database, "YES": 1, **changes}
        command = ["make", "trial", *(f"{name}={value}" for name, value in values.items())]
        if shell:
            command = [*shell.split(), "cmd/trial/trial.sh", *map(str, values.values())]
        with self.log.open("w") as log:
            self.process = subprocess.Popen(command, cwd=ROOT, stdin=stdin, stdout=log, stderr=log,
                                            start_new_session=True)

    def begin(self, shell="sh", **changes):
        self.start(shell, **changes)
        self.wait_until_it_says("Restart your")

    @contextlib.contextmanager
    def asking(self, shell=None):
        """Starts the trial at a terminal. Yields the keyboard when the trial has asked its question."""
        keyboard, terminal = pty.openpty()
        with open(keyboard, "wb", buffering=0) as keys, open(terminal, "rb") as stdin:
            self.start(shell, stdin, YES="", DURATION=1)
            self.wait_until_it_says("[y/N]")
            yield keys

    def wait_until_it_says(self, words):
        wait_for(words, lambda: words in self.log.read_text() or self.process.poll() is not None)
        assert words in self.log.read_text(), words

    def send(self, number):
        if self.process and self.process.poll() is None:
            os.killpg(self.process.pid, number)

    def expect(self, exit_code, *parts):
        assert self.process.wait(90) == exit_code, self.process.returncode
        said = self.log.read_text()
        assert PASSWORD.split()[0] not in said
        assert "GET_LOCK" not in said
        for part in parts:
            assert part in said, part

    def figure(self, name):
        return int(re.search(rf"{name}: (\d+)", self.log.read_text())[1])

    def options_with(self, server, lines):
        """Returns a copy of the server's option file, with more lines."""
        options = server.options.with_name(f"{self.database}.cnf")
        options.touch(0o600)
        options.write_text(server.options.read_text() + lines)
        return options

    def options_of_user(self, server, rights):
        """Returns the option file of a new user with these rights on the trial's database."""
        server.sql(f'SET sql_log_bin = 0; CREATE USER {self.database} IDENTIFIED BY "{PASSWORD}"; '
                   f"GRANT {rights} ON {self.database}.* TO {self.database}")
        return self.options_with(server, f"user={self.database}\n")

    def has_database(self):
        return self.database in self.upstream.sql("SHOW DATABASES")

    def hide_rows(self, count):
        """From now on, the downstream stores rows under their negative id. Returns when it has `count` of them."""
        self.downstream.sql(f"CREATE TRIGGER {self.database}.hide BEFORE INSERT ON {self.table} "
                            "FOR EACH ROW SET NEW.id = -NEW.id")
        wait_for("rows are hidden", lambda: len(self.hidden_rows()) >= count)

    def hidden_rows(self):
        return self.downstream.sql(f"SELECT -id FROM {self.table} WHERE id < 0 ORDER BY 1")

    def stop_hiding(self):
        self.downstream.sql(f"DROP TRIGGER {self.database}.hide")

    def wait_for_more_rows(self):
        def count():
            return len(self.downstream.sql(f"SELECT id FROM {self.table}"))
        before = count()
        wait_for("more rows arrive", lambda: count() >= before + 2)

    def end_writing(self):
        self.send(signal.SIGINT)
        self.wait_until_it_says("Waiting up to")


def test_healthy(trial):
    trial.start(DURATION=3)
    trial.expect(0, "rows lost: 0", "PASSED")
    assert trial.figure("rows written") in (2, 4, 6)
    assert trial.has_database()
    trial.upstream.sql(re.search("run this upstream: (.*)", trial.log.read_text())[1])
    assert not trial.has_database()


def test_delayed_rows_are_not_lost(trial):
    """Later rows even overtake them."""
    trial.begin("bash --posix")
    trial.hide_rows(5)
    trial.stop_hiding()
    trial.end_writing()
    trial.wait_for_more_rows()
    trial.downstream.sql(f"UPDATE {trial.table} SET id = -id WHERE id < 0")
    trial.expect(0, "rows lost: 0", "PASSED")
    assert 5 <= trial.figure("worst delay") < 60


def test_missing_row(trial):
    trial.begin("busybox sh", WAIT=2)
    trial.hide_rows(1)
    trial.stop_hiding()
    trial.wait_for_more_rows()
    trial.end_writing()
    rows = trial.hidden_rows()
    trial.expect(1, f"rows lost: {len(rows)}\n  table t2, id {' '.join(rows)}\n", "FAILED")
    assert trial.has_database()


def test_missing_last_row(trial):
    trial.begin()
    trial.hide_rows(1)
    trial.end_writing()
    trial.stop_hiding()
    trial.wait_for_more_rows()
    trial.send(signal.SIGINT)
    trial.expect(1, f"table t2, id {trial.hidden_rows()[0]}", "rows still late: 0")


def test_stalled_table(trial):
    trial.begin()
    trial.hide_rows(3)
    trial.send(signal.SIGTERM)
    trial.expect(2, "rows lost: 0", "UNDECIDED the late rows")
    assert trial.figure("rows still late") >= 3


def test_filtered(trial):
    trial.start()
    trial.expect(2, "no changefeed has replicated `filtered`.t1")
    assert not trial.has_database()


def test_hung_write(trial):
    """The trigger sleeps for each of a write's two rows, which together exceeds the limit of 20 s."""
    trial.begin()
    trial.upstream.sql(f"SET sql_log_bin = 0; CREATE TRIGGER {trial.database}.hang BEFORE INSERT ON {trial.table} "
                       "FOR EACH ROW DO SLEEP(11)")
    trial.wait_until_it_says("A write has failed: no response")
    trial.upstream.sql(f"SET sql_log_bin = 0; DROP TRIGGER {trial.database}.hang")
    trial.wait_for_more_rows()
    trial.send(signal.SIGINT)
    trial.expect(2, "rows lost: 0", "UNDECIDED nothing was measured")


def test_unreadable_downstream(trial):
    options = trial.options_with(trial.downstream, "")
    trial.begin(DOWNSTREAM=options, WAIT=2)
    with options.open("a") as file:
        file.write("password=wrong\n")
    trial.wait_until_it_says("A read has failed: ERROR 1045")
    trial.end_writing()
    trial.expect(2, "rows lost: 0", "unreliable", "UNDECIDED")


def test_one_query_a_round(trial):
    trial.downstream.sql("SET GLOBAL log_output = 'TABLE', GLOBAL general_log = 1")
    trial.begin(DURATION=1, TABLES=3)
    trial.expect(0, "rows written: 3", "PASSED")
    queries_by_connection = trial.downstream.sql(
        "SELECT COUNT(*) FROM mysql.general_log WHERE user_host LIKE 'trial%' "
        f"AND argument LIKE '%{trial.database}%id >=%' GROUP BY thread_id")
    assert set(queries_by_connection) == {"1"}, queries_by_connection


def test_client_options(trial):
    lines = ("[mysql]\ntable\nvertical\nauto-vertical-output\nhtml\nxml\nverbose\nverbose\ncolumn-names\n"
             "column-type-info\nshow-warnings\nbinary-as-hex\ndefault-character-set=binary\ndelimiter=//\n"
             "safe-updates\nselect-limit=1\n")
    trial.start(UPSTREAM=trial.options_with(trial.upstream, lines),
                DOWNSTREAM=trial.options_with(trial.downstream, lines), DURATION=3)
    trial.expect(0, "rows lost: 0", "PASSED")


def test_no_select_right(trial):
    trial.start(DOWNSTREAM=trial.options_of_user(trial.downstream, "INSERT"))
    trial.expect(2, "DOWNSTREAM: the user lacks a right. It needs SELECT")
    assert "no changefeed" not in trial.log.read_text()
    assert not trial.has_database()


def test_no_update_right(trial):
    trial.start(UPSTREAM=trial.options_of_user(trial.upstream, "CREATE, DROP, INSERT"), DURATION=1)
    trial.expect(2, "UPSTREAM: the user lacks a right", "UPDATE command denied")
    assert "Restart your" not in trial.log.read_text()
    assert not trial.has_database()


def test_yes_at_a_terminal(trial):
    with trial.asking() as keys:
        assert not trial.has_database()
        keys.write(b"Yes\n")
        trial.expect(0, "default filter", "PASSED")


def test_other_answers(trial):
    for answer in b"\n", b"n\n", b"yes, later\n", b"\x04", b"y\x04\x04":
        with trial.asking("sh") as keys:
            keys.write(answer)
            trial.expect(2, "nothing was created")
    with trial.asking("sh"):
        trial.send(signal.SIGINT)
        trial.expect(-signal.SIGINT)
    assert not trial.has_database()


def test_no_terminal(trial):
    answer = trial.log.with_suffix(".answer")
    answer.write_text("yes\n")
    for value in "", "0":
        for path in os.devnull, answer:
            with open(path) as stdin:
                trial.start(stdin=stdin, YES=value)
            trial.expect(2, "default filter", "no terminal", "YES=1")
    assert not trial.has_database()


def test_existing_database(trial):
    for server in trial.upstream, trial.downstream:
        server.sql(f"SET sql_log_bin = 0; CREATE DATABASE {trial.database}")
        trial.start()
        trial.expect(2, "exists already")
        assert server.sql(f"SHOW TABLES IN {trial.database}") == []
        server.sql(f"SET sql_log_bin = 0; DROP DATABASE {trial.database}")


def test_one_server(trial):
    trial.start(DOWNSTREAM=trial.upstream.options)
    trial.expect(2, "leads to the upstream")


def test_bad_values(trial):
    for name, value in (("UPSTREAM", ""), ("DOWNSTREAM", "absent.cnf"), ("DURATION", "5m"), ("WAIT", "08"),
                        ("TABLES", "201"), ("YES", "no"), ("DATABASE", "it's `a` $(error name)")):
        trial.start(**{name: value})
        trial.expect(2, f'{name}: "{value}" is not')
    trial.start(UPSTREAM=f"mysql://trial:{PASSWORD}@127.0.0.1:{trial.upstream.port}")
    trial.expect(2, "UPSTREAM: its value")


def test_bad_option_file(trial):
    options = trial.log.with_suffix(".cnf")
    good = trial.upstream.options.read_text()
    for text, mode, message in ((good.replace("password", "port"), 0o600, "in the option file"),
                                (good.replace("client", "tidb"), 0o600, "names no host"),
                                ('[client]\nhost=""\n', 0o600, "names no host"),
                                (good, 0o666, "chmod 600")):
        options.write_text(text)
        options.chmod(mode)
        trial.start(UPSTREAM=options)
        trial.expect(2, "UPSTREAM: ", message)


def test_bom_and_line_ends(trial):
    files = {}
    for name, server, line_end in ("UPSTREAM", trial.upstream, "\r\n"), ("DOWNSTREAM", trial.downstream, "\r"):
        files[name] = trial.options_with(server, "# !include other.cnf\nverbose\n")
        files[name].write_text(files[name].read_text(), "utf-8-sig", newline=line_end)
    trial.start(DURATION=3, **files)
    trial.expect(0, "rows lost: 0", "PASSED")


def test_capital_names(trial):
    files = {}
    for name, server, option in ("UPSTREAM", trial.upstream, "port"), ("DOWNSTREAM", trial.downstream, "host"):
        files[name] = trial.options_with(server, "")
        files[name].write_text(files[name].read_text().replace(f"{option}=", f"{option.title()}="))
    trial.start(DURATION=3, **files)
    trial.expect(0, "rows lost: 0", "PASSED")


def test_quoted_password(trial):
    options = trial.options_of_user(trial.downstream, "SELECT")
    trial.downstream.sql(rf"""SET sql_log_bin = 0; ALTER USER {trial.database} IDENTIFIED BY ' a="b#\\n\\'""")
    with options.open("a") as file:
        file.write(r"""password = ' a="b#\\n\\' # a comment""")
    trial.start(DURATION=3, DOWNSTREAM=options)
    trial.expect(0, "rows lost: 0", "PASSED")


def test_utf16(trial):
    options = trial.options_with(trial.downstream, "")
    good = options.read_text()
    for encoding in "utf-16-le", "utf-16-be":
        for bom in "\ufeff", "":
            options.write_text(bom + good, encoding)
            trial.start(DOWNSTREAM=options)
            trial.expect(2, "DOWNSTREAM: ", "UTF-16", "Save it as UTF-8")


def test_includes(trial):
    folder = trial.log.with_suffix(".d")
    folder.mkdir()
    inner, outer = folder / "a login.cnf", folder / "outer"
    inner.write_text(trial.upstream.options.read_text() + "verbose\nport=1\n[mysqld]\n")
    outer.write_text(f"[client]\n ! includedir\t{folder}\r\nport={trial.upstream.port}\n")
    trial.start(DURATION=3, UPSTREAM=outer)
    trial.expect(0, "rows lost: 0", "PASSED")


def test_usage(trial):
    for missing in ({"UPSTREAM": "", "DOWNSTREAM": ""}, {"UPSTREAM": ""}, {"DOWNSTREAM": ""}):
        trial.start("sh", **missing)
        trial.expect(2, "usage: make trial", "DURATION", "WAIT", "TABLES", "DATABASE", "YES")


def test_bad_includes(trial):
    inner = trial.log.with_suffix(".inner")
    outer = trial.options_with(trial.upstream, f"!include {inner}\n")
    folder = trial.log.with_suffix(".d")
    folder.mkdir()
    (folder / ".hidden.cnf").write_text("user=other")
    for text, encoding, message in ((f"!include {inner}.absent", "utf-8", "not a readable file"),
                                    (f"!includedir {inner}.absent", "utf-8", f"{inner}.absent"),
                                    (f"!include {outer}", "utf-8", "includes itself"),
                                    ("user=other", "utf-8", "Put [client]"),
                                    ("[client]\n!inlcude other.cnf", "utf-8", "!include FILE"),
                                    ("[client]\n!include", "utf-8", "not a readable file"),
                                    (f"!includedir {folder}", "utf-8", ".hidden.cnf at line"),
                                    ("[client]", "utf-8-sig", "without a BOM"),
                                    ("[client]", "utf-16", "Save it as UTF-8")):
        inner.write_text(f"{text}\n", encoding)
        for shell in "sh", "busybox sh":
            trial.start(shell, UPSTREAM=outer)
            trial.expect(2, "UPSTREAM: ", message)


def passes(test, trial):
    try:
        test(trial)
    except Exception:  # a test may fail in any way, and must not stop the others
        print(f"FAIL {test.__name__}\n{traceback.format_exc()}{trial.log.read_text()}")
        return False
    print(f"ok   {test.__name__}")
    return True


def main():
    # A background job ignores SIGINT, and the trials would inherit that.
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, signal.default_int_handler)
    tests = [test for name, test in globals().items() if name.startswith("test_")]
    with concurrent.futures.ThreadPoolExecutor(len(tests)) as pool, contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        # A client that ignores its option file must not find a server of this machine.
        os.environ.update(MYSQL_HOST="localhost", MYSQL_UNIX_PORT=str(folder / "none"), TMPDIR=str(folder))
        upstream = Server(stack, folder / "upstream", "CREATE, DROP, INSERT, UPDATE")
        downstream = Server(stack, folder / "downstream", "SELECT")
        downstream.replicate(upstream)
        trials = [Trial(test.__name__.removeprefix("test_"), upstream, downstream) for test in tests]
        for trial in trials:
            stack.callback(trial.send, signal.SIGKILL)
        results = list(pool.map(passes, tests, trials))
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
