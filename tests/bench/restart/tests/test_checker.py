"""The comparison of rows, by itself and between two real servers."""

import dataclasses
from unittest import mock

import checker
from checker import Damage, compare, find_damage, finds_planted_damage
from sql import run_sql
from waiting import expect

TABLES = [0, 1, 2]


def fill(database, tables=TABLES):
    """Gives each table the same three rows on both sides."""
    for login in (database.upstream, database.downstream):
        database.create_tables(login, tables)
        run_sql(login, ";".join(f"INSERT INTO {database.table(table)} VALUES (1, 'a'), (2, 'b'), (3, 'c')"
                                for table in tables))


def damage_three_rows(database):
    run_sql(database.downstream, f"DELETE FROM {database.table(0)} WHERE id = 1;"
                                 f"UPDATE {database.table(2)} SET mark = 'C' WHERE id = 3;"
                                 f"INSERT INTO {database.table(1)} VALUES (4, 'd')")
    return Damage(missing={(0, 1)}, stale={(2, 3)}, extra={(1, 4)})


def test_equal_rows_have_no_damage():
    expect("the damage", compare({(0, 1): "a", (1, 1): "b"}, {(1, 1): "b", (0, 1): "a"}), Damage())


def test_missing_stale_and_extra_rows_are_told_apart():
    damage = compare({(0, 1): "a", (0, 2): "new", (0, 3): "c"}, {(0, 2): "old", (0, 3): "c", (0, 4): "d"})
    expect("the damage", damage, Damage(missing={(0, 1)}, stale={(0, 2)}, extra={(0, 4)}))
    expect("its rows", damage.keys, {(0, 1), (0, 2), (0, 4)})


def test_a_row_in_another_table_is_another_row():
    expect("the damage", compare({(0, 1): "a"}, {(1, 1): "a"}), Damage(missing={(0, 1)}, extra={(1, 1)}))


def test_planted_rows_are_found_between_real_servers(database):
    fill(database)
    expect("the damage before", find_damage(database, TABLES), Damage())
    planted = damage_three_rows(database)
    expect("the damage", find_damage(database, TABLES), planted)


def test_an_absent_table_has_lost_all_its_rows(database):
    fill(database)
    run_sql(database.downstream, f"DROP TABLE {database.table(1)}")
    expect("the damage", find_damage(database, TABLES), Damage(missing={(1, 1), (1, 2), (1, 3)}))


def test_more_tables_than_one_query_takes_are_all_read(database):
    tables = list(range(101))
    fill(database, tables)
    expect("the rows", set(database.read(database.upstream, tables)), {(t, row) for t in tables for row in (1, 2, 3)})


def test_the_proof_passes_beside_known_damage_and_spares_the_upstream(database):
    fill(database)
    upstream = database.read(database.upstream, TABLES)
    assert finds_planted_damage(database, TABLES, damage_three_rows(database))
    expect("the damaged rows", len(find_damage(database, TABLES).keys), 6)
    expect("the upstream", database.read(database.upstream, TABLES), upstream)


def test_the_proof_fails_if_the_comparison_is_blind_to_any_kind(database):
    fill(database)
    for table, kind in enumerate(("missing", "stale", "extra")):
        def blind(upstream, downstream):
            return dataclasses.replace(compare(upstream, downstream), **{kind: frozenset()})
        with mock.patch.object(checker, "compare", blind):
            assert not finds_planted_damage(database, [table], Damage()), kind


def test_the_proof_fails_beside_unknown_damage(database):
    fill(database)
    damage_three_rows(database)
    assert not finds_planted_damage(database, TABLES, Damage())


def test_the_proof_fails_without_rows(database):
    for login in (database.upstream, database.downstream):
        database.create_tables(login, TABLES)
    assert not finds_planted_damage(database, TABLES, Damage())
