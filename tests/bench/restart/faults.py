"""The faults of a sink. Each says for how long the proxy holds a statement. A repair ends every wait."""

import collections
import dataclasses
import math
import random
import re

from marks import Mark

_CREATE_TABLE = re.compile(rb"CREATE TABLE [^(]*\bt\d+\b", re.IGNORECASE)  # TiCDC's own tables have other names
_SYNC_POINT = re.compile(rb"INSERT IGNORE INTO tidb_cdc\.syncpoint.*?\b(\d{18,})\b", re.IGNORECASE)
# A MySQL sink sends this once, while it opens (queryMaxAllowedPacket in TiCDC's pkg/sink/mysql/helper.go).
_OPENING = b"select @@global.max_allowed_packet"


@dataclasses.dataclass(frozen=True)
class Slowness:
    """A downstream that is healthy, but takes so many seconds longer for these statements."""

    create_table_s: float = 0
    sync_point_s: float = 0  # if set, the changefeeds have sync points, and each pod is deleted when the next begins
    opening_s: tuple[float, float] = (0, 0)  # each sink that opens draws its time from this range

    def hold_s(self, statement: bytes) -> float:
        if _OPENING in statement:
            return random.uniform(*self.opening_s)
        if find_sync_points(statement):
            return self.sync_point_s
        return self.create_table_s if _CREATE_TABLE.search(statement) else 0


def find_sync_points(statement: bytes) -> set[int]:
    """Returns their upstream timestamps, by which a repetition after a failover differs from the next sync point."""
    return set(map(int, _SYNC_POINT.findall(statement)))


class Fault:
    """The base holds nothing."""

    # TiCDC's max-txn-row for a sick changefeed. Its default batches can turn a slow sink into a hang.
    rows_per_batch = 256
    holds_ddls = False

    def hold_s(self, marks: set[Mark], now_s: float) -> float:
        """marks: those of the statement's sick tables, at least one."""
        return 0


class Hang(Fault):
    """No write gets a response."""

    def hold_s(self, marks: set[Mark], now_s: float) -> float:
        return math.inf


class Backlog(Fault):
    """A row takes 2 s on each of a table's four connections, so a busy table gets through under half of its rows."""

    rows_per_batch = 4

    def hold_s(self, marks: set[Mark], now_s: float) -> float:
        return 2 * max(collections.Counter(mark.table for mark in marks).values())


class SlowFlush(Fault):
    """Writes pass once a minute, as in a storage sink."""

    def hold_s(self, marks: set[Mark], now_s: float) -> float:
        return 60 - now_s % 60


class LongDdl(Fault):
    """An ADD INDEX does not finish."""

    holds_ddls = True
