"""Each written value is a mark, which names its table, its row and its time.

So the proxy can tell what a statement carries without parsing SQL, in whichever form TiCDC sends it.
"""

import re
from typing import NamedTuple

_PATTERN = re.compile(rb"~(\d+):(\d+):(\d+)~")


class Mark(NamedTuple):
    table: int
    row: int
    written_ms: int  # of the wall clock

    def text(self) -> str:
        return f"~{self.table}:{self.row}:{self.written_ms}~"

    @property
    def written_s(self) -> float:
        return self.written_ms / 1000


class Arrival(NamedTuple):
    """The downstream has committed a mark at this time of the wall clock."""

    mark: Mark
    time_s: float


def find_marks(statement: bytes) -> set[Mark]:
    return {Mark(*map(int, numbers)) for numbers in _PATTERN.findall(statement)}
