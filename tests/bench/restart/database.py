"""A run's database, upstream and downstream. Its SQL is plain, so that TiDB, MySQL and MariaDB take it alike."""

import contextlib
import dataclasses
from collections.abc import Iterable, Iterator

from option_file import Login
from sql import SqlError, connect, run_sql
from targets import Unusable
from waiting import check_interrupt

_DROP_S = 120
_TABLES_PER_QUERY = 100

Rows = dict[tuple[int, int], str]  # a mark's text, by table and row


@dataclasses.dataclass(frozen=True)
class Database:
    name: str
    upstream: Login
    downstream: Login

    def table(self, number: int) -> str:
        return f"{self.name}.t{number}"

    def create_table_sql(self, number: int) -> str:
        columns = "id BIGINT NOT NULL PRIMARY KEY, mark VARCHAR(64) NOT NULL"
        return f"CREATE TABLE IF NOT EXISTS {self.table(number)} ({columns})"

    def create_tables(self, login: Login, tables: Iterable[int]) -> None:
        with connect(login) as session:
            for number in tables:
                check_interrupt()
                session.run(self.create_table_sql(number))

    def read(self, login: Login, tables: Iterable[int]) -> Rows:
        """Returns all rows of these tables. A table that does not exist has none."""
        with connect(login) as session:
            existing = {name for name, in session.run(f"SHOW TABLES FROM {self.name}")}
            selects = [f"SELECT {number}, id, mark FROM {self.table(number)}"
                       for number in tables if f"t{number}" in existing]
            rows = []
            for first in range(0, len(selects), _TABLES_PER_QUERY):
                rows += session.run(" UNION ALL ".join(selects[first:first + _TABLES_PER_QUERY]))
        return {(int(table), int(row)): mark for table, row, mark in rows}


def _drop(login: Login, name: str) -> None:
    statement = f"DROP DATABASE IF EXISTS {name}"
    try:
        run_sql(login, statement, _DROP_S)
    except SqlError as error:
        raise Unusable(f"{error}. The database is left, so run this there: {statement};") from None


@contextlib.contextmanager
def new_database(name: str, upstream: Login, downstream: Login) -> Iterator[Database]:
    """Creates the database on both sides, and drops it at the end."""
    with contextlib.ExitStack() as stack:
        for login in (upstream, downstream):
            # A user who may not drop the database must not create it.
            run_sql(login, f"DROP DATABASE IF EXISTS {name}")
        for login in (upstream, downstream):
            # The drop is arranged first, because a statement without a response may still have taken effect.
            stack.callback(_drop, login, name)
            run_sql(login, f"CREATE DATABASE IF NOT EXISTS {name}")
        yield Database(name, upstream, downstream)
