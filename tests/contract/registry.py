"""The list of tests, and the versions of TiCDC that each is about."""

from collections.abc import Callable
from dataclasses import dataclass


@dataclass(frozen=True)
class Test:
    function: Callable
    families: tuple[str, ...]
    since: tuple[int, ...]
    later: bool | None
    needs_tidb: bool

    def is_about(self, target) -> bool:
        return target.family in self.families and target.version >= self.since and self.later in (None, target.is_later)


TESTS: list[Test] = []


def holds_for(*families, since=(), later=None, needs_tidb=False):
    """Registers a test. It gets a Ticdc that has no capture yet. since: the oldest version, such as (7, 5).

    later: True for only the versions after v8.5.8, and False for only the others. needs_tidb: it runs SQL."""
    def register(function):
        TESTS.append(Test(function, families, since, later, needs_tidb))
        return function
    return register
