"""Compares every row of the upstream with the downstream, and proves that the comparison sees each kind of damage."""

import dataclasses

from database import Database, Rows
from sql import run_sql

Keys = frozenset[tuple[int, int]]  # of table and row


@dataclasses.dataclass(frozen=True)
class Damage:
    missing: Keys = frozenset()  # a lost INSERT
    stale: Keys = frozenset()  # a lost UPDATE
    extra: Keys = frozenset()  # a lost DELETE

    @property
    def keys(self) -> Keys:
        return self.missing | self.stale | self.extra

    def within(self, tables: set[int]) -> "Damage":
        kinds = (self.missing, self.stale, self.extra)
        return Damage(*(frozenset(key for key in keys if key[0] in tables) for keys in kinds))


def compare(upstream: Rows, downstream: Rows) -> Damage:
    common = upstream.keys() & downstream.keys()
    return Damage(missing=frozenset(upstream.keys() - common),
                  stale=frozenset(key for key in common if upstream[key] != downstream[key]),
                  extra=frozenset(downstream.keys() - common))


def find_damage(database: Database, tables: list[int]) -> Damage:
    return compare(database.read(database.upstream, tables), database.read(database.downstream, tables))


def finds_planted_damage(database: Database, tables: list[int], known: Damage) -> bool:
    """Damages three more rows downstream. True if the comparison then finds exactly these, beside the known damage."""
    intact = sorted(database.read(database.downstream, tables).keys() - known.keys)
    if len(intact) < 2:
        return False
    missing, stale, extra = intact[0], intact[-1], (intact[0][0], 0)  # the writer's rows begin at 1
    run_sql(database.downstream, f"DELETE FROM {database.table(missing[0])} WHERE id = {missing[1]};\n"
                                 f"UPDATE {database.table(stale[0])} SET mark = 'planted' WHERE id = {stale[1]};\n"
                                 f"INSERT INTO {database.table(extra[0])} VALUES ({extra[1]}, 'planted')")
    expected = Damage(known.missing | {missing}, known.stale | {stale}, known.extra | {extra})
    return find_damage(database, tables) == expected
