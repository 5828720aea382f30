"""Finds a wrong setup within a minute, and before the first run. Each check raises Unusable with the fix."""

import contextlib
import math
import pathlib
import re
from collections.abc import Iterator

from capture import Capture
from cases import Case, Layout
from database import Database
from option_file import Login
from pd import list_changefeeds
from replication import BenchTicdc, Replication, Setup, new_replication
from sql import SqlError, run_sql
from targets import CLASSIC, Program, Unusable
from ticdc import family_of
from waiting import BadResponse, until

_START_S = 15
_FIRST_ROW_S = 20
_NAMED_MAX = 3
_ONE_TABLE = Case(Layout(changefeeds=1, tables_each=1))
_RIGHTS = "CREATE, DROP, ALTER, INDEX, SELECT, INSERT, UPDATE and DELETE"


def check_login(login: Login) -> None:
    try:
        run_sql(login, "SELECT 1")
    except SqlError as error:
        if error.is_tls_failure:
            raise Unusable(f"{error}. In its file, name the server's CA with ssl-ca=FILE. "
                           "For a server without TLS, add the line skip-ssl.") from None
        named = f"{login.user} at {login.host}:{login.port}"
        raise Unusable(f"{error}. Check the host, port, user and password in its file, which names {named}.") from None


def check_no_changefeeds(pd: str) -> None:
    """A paused changefeed counts too, because it gets the tables when it resumes."""
    try:
        changefeeds = list_changefeeds(pd)
    except BadResponse as error:
        raise Unusable(f"PD={pd} does not tell whether it has other changefeeds: {error}. Repeat the command when PD "
                       "works.") from None
    if changefeeds:
        more = f" and {len(changefeeds) - _NAMED_MAX} more" if len(changefeeds) > _NAMED_MAX else ""
        raise Unusable(f"PD={pd} has other changefeeds: {', '.join(changefeeds[:_NAMED_MAX])}{more}. Each with the "
                       "default filter would get the measurement's tables, and could fail because of them. Use a "
                       "cluster without changefeeds, or exclude ticdc_drain_bench_*.* from their filters and add "
                       "YES=1.")


@contextlib.contextmanager
def _naming_rights() -> Iterator[None]:
    try:
        yield
    except SqlError as error:
        if not error.is_denial:
            raise Unusable(str(error)) from None
        raise Unusable(f"{error}. The user needs {_RIGHTS} on the databases ticdc_drain_bench_*, and downstream also "
                       "on tidb_cdc.") from None


def _other_architecture(program: Program) -> str:
    if program.newarch:
        return "For a classic TiCDC, leave out NEWARCH=1."
    return "For a TiCDC of the new architecture, add NEWARCH=1."


def _last_error(ticdc: BenchTicdc) -> str:
    lines = [line.strip() for path in ticdc.folder.glob("*.log")
             for line in path.read_text(errors="replace").splitlines() if line.strip()]
    # A line that begins with a dash belongs to the help text, which cdc prints beside an error.
    errors = [line for line in lines if re.search(r"^(?!-).*(error|unknown|fatal|panic)", line, re.IGNORECASE)]
    return (errors or lines or ["it printed nothing"])[-1][:300]


def _start_capture(ticdc: BenchTicdc) -> Capture:
    program = ticdc.target
    try:
        capture: Capture = ticdc.launch()
        until("it joins its cluster", lambda: capture.process.poll() is not None or ticdc.listed(), _START_S)
    except OSError as error:
        raise Unusable(f"CDC={program.path} does not run: {error.strerror}. Name a cdc for this machine.") from None
    except AssertionError:
        raise Unusable(f"CDC={program.path} has not joined PD={program.pd} within {_START_S} s: {_last_error(ticdc)}. "
                       "Check that PD and TiKV run, and have TiCDC's version.") from None
    if capture.process.poll() is not None:
        raise Unusable(f"CDC={program.path} has ended at its start: {_last_error(ticdc)}. "
                       f"{_other_architecture(program)}")
    return capture


def _check_architecture(program: Program, capture: Capture) -> None:
    program.family = until("TiCDC tells its family", lambda: family_of(capture), _START_S)
    if program.newarch == (program.family == CLASSIC):
        found = "the classic architecture" if program.newarch else "the new architecture"
        raise Unusable(f"CDC={program.path} runs {found}. {_other_architecture(program)}")


def _check_rights(database: Database) -> None:
    """A table's comment tests the right ALTER, because TiDB can refuse to build an index on a nearly full disk."""
    table = database.table(0)
    for login in (database.upstream, database.downstream):
        run_sql(login, f"ALTER TABLE {table} COMMENT 'checked'; INSERT INTO {table} VALUES (0, 'old'); "
                       f"UPDATE {table} SET mark = 'new' WHERE id = 0; DELETE FROM {table} WHERE id = 0")


def _check_first_row(replication: Replication) -> None:
    """Row 1 is older than the changefeed, so only row 2 may arrive."""
    database = replication.database
    table = database.table(0)
    run_sql(database.upstream, f"INSERT INTO {table} VALUES (1, 'old')")
    try:
        replication.create_changefeeds(_ONE_TABLE)
    except BadResponse as error:
        raise Unusable(f"TiCDC refuses a changefeed into {database.downstream.name}: {error}. "
                       "Its user must be able to log in without TLS, with mysql_native_password or "
                       "caching_sha2_password.") from None
    run_sql(database.upstream, f"INSERT INTO {table} VALUES (2, 'new')")
    try:
        until("a row arrives", lambda: (0, 2) in database.read(database.downstream, [0]), _FIRST_ROW_S)
    except AssertionError:
        state, = replication.behind(math.inf).values()
        raise Unusable(f"TiCDC has not replicated a row within {_FIRST_ROW_S} s. The changefeed's state is {state}. "
                       f"Check that PD={replication.ticdc.target.pd} belongs to the TiDB of UPSTREAM.") from None
    if (0, 1) in database.read(database.downstream, [0]):
        raise Unusable("DOWNSTREAM gets the upstream's rows by another way, which would hide a loss. Name a server "
                       "that is neither the upstream, nor the sink of another changefeed.")


def check_replication(setup: Setup, logs: pathlib.Path) -> str:
    """Replicates one row with one capture. Returns TiCDC's version. After a failure, its log stays in logs."""
    with _naming_rights(), new_replication(setup, _ONE_TABLE.layout.tables) as replication:
        _check_rights(replication.database)
        replication.ticdc.keeps_logs_in = logs
        capture = _start_capture(replication.ticdc)
        _check_architecture(setup.program, capture)
        _check_first_row(replication)
        replication.ticdc.keeps_logs_in = None
        return str(capture.get("/status")["version"])
