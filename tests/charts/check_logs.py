"""The plugin's check-logs finds new tables that began late, and never passes what it cannot interpret.

The lines have the fields of TiCDC v8.5.7. Each case runs with each awk that is installed: original-awk is macOS's.
"""
import gzip
import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from check_plugin import PLUGIN

SECOND = 1000 << 18
TIME = "2027/01/01 15:30:00.000 +05:30"
TSO = 1798797600 * SECOND
UTILITIES = "cat cut find grep gzip mkdir od rm sed sort tr".split()
PASSED = "0 of 1 new tables began late.\n"
NOTHING = "NOTHING WAS CHECKED: these logs show the start of no new table.\n"
TWO_TABLES = "CREATE TABLE `a` (id INT);\ncreate table if not exists B(id INT);"


def line(message, fields):
    return f'[{TIME}] [INFO] [file.go:1] ["{message}"] {fields}\n'


def job(table, tso=TSO, kind="create table", sql="CREATE TABLE t (id INT)", database=2):
    return line("handle a ddl job", f'[schemaID={database}] [schemaName=shop] [tableID={table}] [tableName=t{table}] '
                f'[type="{kind}"] [DDL={json.dumps(sql)}] [schemaVersion=9] [jobFinishTs={tso}] [storeSchemaVersion=8]')


def added(table, tso=TSO, changefeed="orders"):
    return line("add new table", f"[commitTs={tso}] [changefeed={changefeed}] [schema=2] [table={table}] [mode=0]")


def started(table, tso=TSO, changefeed="orders"):
    return line("new dispatcher created", f'[changefeedID=default/{changefeed}] [dispatcherID=1] [tableSpan="tableID: '
                f'{table}, startKey: 74, endKey: 75, keyspaceID: 0"] [startTs={tso}] [skipDMLAsStartTs=false]')


HEALTHY = job(1, TSO + SECOND) + added(1, TSO + SECOND) + started(1, TSO + SECOND)


def pieces(log):
    """The lines, split as a container runtime does."""
    return [text[at:at + 16384] for text in log.splitlines(True) for at in range(0, len(text), 16384)]


def as_cri(log):
    return "".join("2027-01-01T10:00:00Z stdout " + (f"F {piece}" if "\n" in piece else f"P {piece}\n")
                   for piece in pieces(log))


def as_json(log):
    return "".join(json.dumps({"pod": "ticdc-0", "message": text}) + "\n" for text in log.splitlines())


FORMATS = {
    "plain": str,
    "no last line break": str.rstrip,
    "CRI": as_cri,
    "Docker": lambda log: "".join(json.dumps({"log": piece, "stream": "stdout"}) + "\n" for piece in pieces(log)),
    "JSON": as_json,
    "JSON in JSON": lambda log: as_json(as_json(log)),
    "JSON with more escapes": lambda log: as_json(log).replace("/", r"\/").replace("=", r"\u003d"),
    "JSON in one line": lambda log: json.dumps(log.splitlines()),
    "gzip": lambda log: gzip.compress(as_cri(log).encode()),
    "Notepad": lambda log: log.replace("\n", "\r\n").encode("utf-8-sig"),
    "PowerShell": lambda log: log.replace("\n", "\r\n").encode("utf-16"),
    "with a panic": lambda log: log + "panic: closed\n\ngoroutine 1 [running]:\n"}


class CheckLogs(unittest.TestCase):
    def setUp(self):
        """Makes a PATH for each awk. None has kubectl."""
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.awks = [awk for awk in ("mawk", "gawk", "original-awk", "busybox") if shutil.which(awk)]
        for awk in self.awks:
            (self.root / awk).mkdir()
            for name in "sh", "awk", *UTILITIES:
                (self.root / awk / name).symlink_to(shutil.which(awk if name == "awk" or awk == "busybox" else name))

    def run_plugin(self, *args, code=1):
        outputs = set()
        for awk in self.awks:
            done = subprocess.run(["sh", PLUGIN, "check-logs", *args], env={"PATH": str(self.root / awk)},
                                  capture_output=True, encoding="utf-8", check=False, timeout=120)
            self.assertEqual((done.returncode, len(done.stderr.splitlines())), (code, code), (awk, done))
            outputs.add(done.stdout)
            self.advice = done.stderr
        self.assertEqual(len(outputs), 1, outputs)
        return outputs.pop()

    def check(self, *logs, since=None, code=1):
        folder = pathlib.Path(tempfile.mkdtemp(" $(logs)", dir=self.root))
        for number, log in enumerate(logs):
            (folder / f"pod {number}").mkdir()
            (folder / f"pod {number}/0.log").write_bytes(log if isinstance(log, bytes) else log.encode())
        return self.run_plugin(folder, *([f"--since={since}"] if since else []), code=code)

    def test_the_logs_of_both_generations_in_an_upgrade(self):
        def started_later(table, tso):
            return line("new dispatcher created", f"[changefeedID=default/orders] [dispatcherID=1] [tableID={table}] "
                        f"[startTs={tso}] [skipDMLAsStartTs=false]")

        created = "".join(job(table) + added(table) for table in (7, 8, 9))
        later = created + started_later(7, TSO + 1) + started_later(8, TSO)
        self.assertEqual(self.check(later, created + started(9)),
                         f"default/orders: table 7 (shop.t7) was created at {TSO}, but replicated from {TSO + 1}\n"
                         "1 of 3 new tables began late.\n")

    def test_a_table_that_began_one_tick_late_in_each_format(self):
        """On v8.5.7, a skipped CREATE TABLE leaves only the line of its job."""
        log = job(7, sql="x" * 40000) + started(7, TSO + 1) + started(7, TSO, "users")
        expected = (f"default/orders: table 7 (shop.t7) was created at {TSO}, but replicated from {TSO + 1}\n"
                    "1 of 2 new tables began late.\n")
        for name, convert in FORMATS.items():
            with self.subTest(name):
                self.assertEqual(self.check(convert(log), started(7, TSO + 9, "users")), expected)

    def test_a_move_of_a_table_that_began_in_time(self):
        self.assertEqual(self.check(started(7, TSO + 5), job(7) + started(7), started(7, TSO + 9), code=0), PASSED)

    def test_a_table_without_a_job(self):
        self.assertIn(f"table 8 was created at {TSO}, but replicated", self.check(added(8), started(8, TSO + 5)))

    def test_an_older_table_is_left_out(self):
        self.assertEqual(self.check(job(7, TSO - 1), job(7, kind="add column"), started(7), since=TSO), NOTHING)
        old = TSO - 11 * SECOND
        logs = HEALTHY, job(7, old) + started(7)
        self.assertEqual(self.check(*logs, code=0),
                         f"The logs begin at {TIME}. Earlier DDLs are left out: 1.\n{PASSED}")
        self.assertIn("1 of 2", self.check(*logs, since=old))
        self.assertIn("1 of 2", self.check(*logs, added(7, old)))

    def test_since_takes_a_time_with_its_zone(self):
        self.assertEqual(self.check(HEALTHY, since="2027-01-01 15:30:01+05:30", code=0), PASSED)
        self.assertEqual(self.check(HEALTHY, since="2027-01-01T10:00:01.001Z"), NOTHING)
        self.assertEqual(self.check(HEALTHY, since="2027-01-01T10:00:01"), "")
        self.assertRegex(self.advice, "^--since: 2027-01-01T10:00:01 has no time zone. Add Z")

    def test_logs_without_a_new_table_are_no_pass(self):
        self.assertEqual(self.check(), NOTHING)
        self.assertEqual(self.check(started(7)), NOTHING)

    def test_the_advice_tells_no_new_table_from_a_failure(self):
        self.check(started(7))
        self.assertRegex(self.advice, "^These logs show no new table, so there was nothing to check")
        self.check(HEALTHY, since=TSO + 2 * SECOND)
        self.assertIn("give --since an earlier time", self.advice)
        for logs in [], [""], [job(7)]:
            self.check(*logs)
            self.assertIn("NOT passed", self.advice)

    def test_a_skip_does_not_hide_behind_another_changefeed(self):
        for kind, table in ("create table", 7), ("truncate table", 8), ("add partition", 8), ("create tables", 8):
            log = job(7, kind=kind, sql="CREATE TABLE a (id INT)") + added(table, TSO, "b") + started(table, TSO, "b")
            said = self.check(HEALTHY + added(1, TSO + SECOND, "b") + started(1, TSO + SECOND, "b"), log)
            self.assertRegex(said, f"^NOT CHECKED: table {table} .* in default/orders, .*\n.*INCOMPLETE.\n$")

    def test_a_changefeed_that_shares_no_table_of_the_database_is_only_named(self):
        for kind in "create table", "add column":
            for database in 2, 3:
                old_table = job(5, TSO - 60 * SECOND, kind, database=database) + started(5, changefeed="users")
                said = self.check(HEALTHY, old_table + started(0) + started(0, changefeed="users"), code=0)
                self.assertEqual("default/users" in said, database == 2, said)

    def test_a_known_table_does_not_hide_a_table_of_an_unknown_database(self):
        elsewhere = job(9, TSO - 60 * SECOND, "add column", database=3) + started(9, changefeed="users")
        self.assertIn("default/users", self.check(HEALTHY, elsewhere + started(5, changefeed="users"), code=0))

    def test_a_shared_old_table_shows_the_skip_of_the_only_new_table(self):
        said = self.check(HEALTHY, started(5) + started(5, changefeed="users"))
        self.assertRegex(said, "^NOT CHECKED: .* in default/users, ")

    def test_changefeeds_of_unknown_databases_are_noted(self):
        log = job(0, kind="create schema") + "".join(started(0, changefeed=f"c{number}") for number in range(7))
        self.assertRegex(self.check(HEALTHY + log, code=0), f"^These .*: default/c0 .*/c4 and 2 more\n{PASSED}$")

    def test_a_start_does_not_hide_behind_another_changefeed(self):
        timely = job(7) + added(7) + started(7)
        for logs in (timely, started(7, TSO + 1, "users")), (started(7, TSO + 1, "users"), timely):
            self.assertRegex(self.check(*logs), "^default/users: table 7 .*\n1 of 2 ")
        self.assertIn("its start in other/orders", self.check(timely, added(7, changefeed="other/orders")))
        self.assertEqual(self.check(job(7) + added(7, changefeed="default/orders") + started(7), code=0), PASSED)

    def test_a_table_without_a_start_is_named(self):
        self.assertRegex(self.check(HEALTHY, job(7)), r"^NOT CHECKED: table 7 \(shop.t7\).*\n.*INCOMPLETE")
        self.assertIn("its start in users", self.check(added(7, changefeed="users"), started(7)))

    def test_partitions(self):
        log = job(7) + added(8) + added(9) + started(8)
        self.assertEqual(self.check(log, started(9), code=0), "0 of 2 new tables began late.\n")
        self.assertRegex(self.check(log, started(9, TSO + 1)), r"table 9 \(a partition of shop.t7\).*replicated from")

    def test_create_tables(self):
        both = job(0, kind="create tables", sql=TWO_TABLES)
        first, second = added(7) + started(7), added(8) + started(8)
        self.check(both, first, second, code=0)
        self.assertIn("8 (create tables shop.a, shop.B)", self.check(both, first, added(8), started(8, TSO + 1)))
        self.assertRegex(self.check(HEALTHY, both, started(7, TSO + 1)), "shop.a, shop.B.*skipped.* 0 of its 2")
        self.assertIn("1 of its 2", self.check(both, first, first))
        for rule in "HASH (id) PARTITIONS 2", "LIST (id) (PARTITION p VALUES IN (1), PARTITION q VALUES IN (2))":
            mixed = job(0, kind="create tables", sql=TWO_TABLES.replace(";", f" PARTITION BY {rule};", 1))
            self.assertIn("2 of its 3", self.check(mixed, first, second))

    def test_other_jobs_that_add_tables(self):
        for kind in ("truncate table", "add partition", "truncate partition", "alter table reorganize partition",
                     "alter table partition by", "alter table remove partitioning"):
            self.assertRegex(self.check(HEALTHY, job(7, kind=kind)), f"{kind}.*shop.t7.*skipped")
            self.assertEqual(self.check(job(7, kind=kind) + added(8) + started(8), code=0), PASSED)
        for kind in "recover table", "exchange partition", "flashback schema":
            self.assertRegex(self.check(HEALTHY, job(7, kind=kind)), f"{kind}.*reuses")

    def test_a_file_that_cannot_be_interpreted_is_named(self):
        for log in "", "another program\n", HEALTHY.replace("INFO", "WARN"), gzip.compress(HEALTHY.encode())[:-9]:
            self.assertIn("NOT CHECKED: pod 1/0.log ", self.check(HEALTHY, log))

    def test_a_line_that_cannot_be_interpreted_is_named(self):
        for text in (job(7)[:-30], job(7)[-70:], job(7, kind="3"), started(7, "4.7e17"), added("x"), "\1\2",
                     '{"message": "add new table", "table": 7}', "x" * 5000000):
            self.assertRegex(self.check(HEALTHY + text), "^NOT CHECKED: line 4 of pod 0/0.log ")
        self.assertIn("95 more such lines", self.check(HEALTHY + added("x") * 100))

    def test_sql_and_names_are_data(self):
        sql = f'CREATE TABLE t COMMENT \'["add new table"] [tableID=9] [jobFinishTs={TSO + 5}]\''
        log = job(7, sql=sql).replace("t7", "\033[2J") + line("Execute DDL succeeded", f"[query={json.dumps(sql)}]")
        self.assertRegex(self.check(log, started(7, TSO + 5)), r"^.* 7 \(shop.\?\[2J\).*\n1 of 1 .* late.\n$")

    def test_a_name_shows_question_marks_for_what_is_not_ascii_in_each_format(self):
        log = job(7).replace("t7", "订单_café\u202e\x9b") + started(7, TSO + 1)
        for name in "plain", "Docker", "JSON in JSON", "gzip":
            self.assertRegex(self.check(FORMATS[name](log)), r"table 7 \(shop\.\?+_caf\?+\) .*\n1 of 1 ", name)

    def test_the_logs_begin_at_the_same_moment_in_each_zone(self):
        for time in "2027/01/01 10:00:00.000 +00:00", "2026/12/31 23:30:00.000 -10:30", "2027/01/01 18:00:00.9 +08:00":
            for age_s, result in (9, "1 of 2"), (11, "0 of 1"):
                log = HEALTHY + job(7, TSO - age_s * SECOND) + started(7)
                self.assertIn(result, self.check(log.replace(TIME, time), code=int(age_s == 9)), time)

    def test_wrong_arguments(self):
        for args in [], [self.root / "missing"], [PLUGIN], [self.root, "--since", "10m"], [self.root, "--yes"]:
            self.assertEqual(self.run_plugin(*args), "")
