"""Writes rows upstream, and creates tables there, in threads of their own.

Each write inserts a row. Every fourth write also updates an earlier row, and another fourth deletes one. No row
changes twice, and half of them never change, so later writes cannot hide a loss.
"""

import itertools
import queue
import threading
import time
from collections.abc import Callable

from cases import Layout
from database import Database
from marks import Mark
from sql import Session, SqlError, connect

_TICKS_A_SECOND = 8  # a tick is one transaction
_WRITE_S = 10  # a slower upstream would leave a gap in the measurement
_DDL_S = 60
_NEW_TABLE_S = 0.5
_BURST_TABLES = 20
_BURST_S = 5


class Writer:
    """`history` has the times of the wall clock by which each row's changes were committed, by table and row."""

    def __init__(self, database: Database, layout: Layout, creates_tables: bool, in_bursts: bool = False) -> None:
        self.history: dict[tuple[int, int], list[float]] = {}
        self.tables = list(layout.tables)
        self._database, self._layout = database, layout
        self._newest_row = dict.fromkeys(layout.tables, 0)
        self._error: SqlError | None = None
        self._stops = threading.Event()
        self._due_tables: queue.SimpleQueue[float] = queue.SimpleQueue()  # monotonic times of the bursts' tables
        self._in_bursts = in_bursts
        jobs = [self._write_rows, self._create_tables] if creates_tables else [self._write_rows]
        self._threads = [threading.Thread(target=self._run, args=[job], daemon=True) for job in jobs]

    def __enter__(self) -> "Writer":
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stops.set()
        self._due_tables.put(0)  # wakes the thread that waits for a burst
        for thread in self._threads:
            thread.join()

    def check(self) -> None:
        """Raises the error of a write that has failed."""
        if self._error:
            raise self._error

    def begin_burst(self) -> None:
        now_s = time.monotonic()
        for number in range(_BURST_TABLES):
            self._due_tables.put(now_s + number * _BURST_S / _BURST_TABLES)

    def _run(self, job: Callable[[Session], None]) -> None:
        try:
            with connect(self._database.upstream) as session:
                job(session)
        except SqlError as error:
            self._error = error

    def _write_rows(self, session: Session) -> None:
        due_s = time.monotonic()
        for tick in itertools.count():
            changes = {}
            for table in self._layout.tables:
                if self._is_due(table, tick):
                    self._newest_row[table] += 1
                    changes.update(self._changes(table, self._newest_row[table]))
            self._commit(session, changes)
            due_s = max(due_s + 1 / _TICKS_A_SECOND, time.monotonic())
            if self._stops.wait(due_s - time.monotonic()):
                return

    def _is_due(self, table: int, tick: int) -> bool:
        rate = self._layout.writes_a_second(table)
        return rate > 0 and (table + tick) % (_TICKS_A_SECOND // rate) == 0

    def _changes(self, table: int, row: int) -> dict[tuple[int, int], str]:
        """Returns the statements of the write that inserts this row, by the row that each changes."""
        name, now_ms, earlier = self._database.table(table), int(time.time() * 1000), row - 3
        changes = {(table, row): f"INSERT INTO {name} VALUES ({row}, '{Mark(table, row, now_ms).text()}')"}
        if earlier > 0 and row % 4 == 0:
            mark = Mark(table, earlier, now_ms).text()
            changes[table, earlier] = f"UPDATE {name} SET mark = '{mark}' WHERE id = {earlier}"
        elif earlier > 0 and row % 4 == 2:
            changes[table, earlier] = f"DELETE FROM {name} WHERE id = {earlier}"
        return changes

    def _commit(self, session: Session, changes: dict[tuple[int, int], str]) -> None:
        session.run(";\n".join(["BEGIN", *changes.values(), "COMMIT"]), _WRITE_S)
        for key in changes:
            self.history.setdefault(key, []).append(time.time())

    def _create_tables(self, session: Session) -> None:
        """A new table gets a single row."""
        for table in self._layout.later_tables:
            wait_s = self._due_tables.get() - time.monotonic() if self._in_bursts else _NEW_TABLE_S
            if self._stops.wait(wait_s):
                return
            self.tables.append(table)
            session.run(self._database.create_table_sql(table), _DDL_S)
            self._commit(session, self._changes(table, 1))
