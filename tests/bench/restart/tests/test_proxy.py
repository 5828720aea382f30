"""The proxy, between MariaDB's client in the place of TiCDC and a real server."""

import concurrent.futures
import contextlib
import dataclasses
import os
import signal
import time

from faults import Backlog, Hang, LongDdl, Slowness
from marks import Mark
from proxy import Proxy, Sickness
from servers import as_ticdc, new_user
from sql import SqlError, connect, run_sql
from waiting import expect, until

SICK, HEALTHY = TABLES = [0, 1]
A, B, C = Mark(SICK, 1, 1000), Mark(HEALTHY, 1, 2000), Mark(HEALTHY, 2, 3000)
_HELD_S = 120


class Sink:
    """A proxy before two empty tables."""

    def __init__(self, database):
        self._database, self._stack = database, contextlib.ExitStack()

    def __enter__(self):
        self._database.create_tables(self._database.downstream, TABLES)
        self._pool = self._stack.enter_context(concurrent.futures.ThreadPoolExecutor())
        self.proxy = self._stack.enter_context(Proxy(self._database.downstream))
        return self

    def __exit__(self, *_):
        self._stack.close()

    def connect(self, *options):
        login = as_ticdc(self._database.downstream, self.proxy.port, self.proxy.passwords.substitute)
        return self._stack.enter_context(connect(dataclasses.replace(login, security=(*login.security, *options))))

    def write(self, mark, verb="INSERT"):
        return f"{verb} INTO {self._database.table(mark.table)} VALUES ({mark.row}, '{mark.text()}')"

    def start(self, session, statements):
        """Returns a future."""
        return self._pool.submit(session.run, statements, _HELD_S)

    def start_held_write(self, session, mark):
        future = self.start(session, self.write(mark))
        until("the write is held", lambda: mark.table in self.proxy.struck_tables)
        return future

    def expect(self, *marks):
        """Exactly these marks have arrived, both by the proxy's record and in the server."""
        expect("the arrivals", sorted(arrival.mark for arrival in self.proxy.arrivals), sorted(marks))
        expect("the rows", set(self._database.read(self._database.downstream, TABLES).values()),
               {mark.text() for mark in marks})


def in_one_packet(*statements):
    """As TiCDC sends a transaction by default."""
    return f"DELIMITER //\n{';'.join(statements)}//\nDELIMITER ;\nDO 0"


def pid_of(session):
    return session._client.pid


def error_of(login):
    try:
        run_sql(login, "SELECT 1")
    except SqlError as error:
        return str(error)
    return "no error"


# ---- arrivals

def test_separate_statements_arrive_at_their_commit(database):
    with Sink(database) as sink:
        session = sink.connect()
        session.run(f"BEGIN; {sink.write(A)}; {sink.write(B)}")
        sink.expect()
        before_s = time.time()
        session.run("COMMIT")
        assert all(before_s <= arrival.time_s <= time.time() for arrival in sink.proxy.arrivals)
        sink.expect(A, B)


def test_a_transaction_in_one_packet_arrives_at_its_commit(database):
    with Sink(database) as sink:
        before_s = time.time()
        sink.connect().run(in_one_packet("BEGIN", sink.write(A), "DO SLEEP(0.3)", sink.write(B), "COMMIT"))
        sink.expect(A, B)
        assert all(arrival.time_s >= before_s + 0.3 for arrival in sink.proxy.arrivals)


def test_a_statement_without_a_transaction_arrives(database):
    with Sink(database) as sink:
        sink.connect().run(sink.write(A))
        sink.expect(A)


def test_a_rollback_is_no_arrival(database):
    with Sink(database) as sink:
        sink.connect().run(f"BEGIN; {sink.write(A)}; rollback; {sink.write(B)}")
        sink.expect(B)


def test_a_failed_statement_is_no_arrival(database):
    with Sink(database) as sink:
        session = sink.connect("force")  # the client goes on after an error
        session.run(f"{sink.write(A)}; {sink.write(A._replace(written_ms=1001))}; {sink.write(B)}")
        sink.expect(A, B)


def test_a_transaction_that_fails_within_its_packet_is_no_arrival(database):
    with Sink(database) as sink:
        session = sink.connect("force")
        session.run(in_one_packet("BEGIN", sink.write(A), sink.write(A), "COMMIT"))
        session.run(f"ROLLBACK; {sink.write(B)}")
        sink.expect(B)


def test_a_duplicate_arrives_twice(database):
    with Sink(database) as sink:
        sink.connect().run(sink.write(A))
        sink.connect().run(sink.write(A, "REPLACE"))
        sink.expect(A, A)


# ---- faults

def test_only_struck_tables_are_held_until_the_repair(database):
    with Sink(database) as sink:
        sink.proxy.sickness = Sickness(Hang(), frozenset([SICK]))
        held = sink.start_held_write(sink.connect(), A)
        sink.connect().run(sink.write(B))
        sink.expect(B)
        expect("the struck tables", sink.proxy.struck_tables, {SICK})
        sink.proxy.sickness = None
        held.result()
        sink.expect(A, B)


def test_only_the_connections_of_the_sick_process_are_held(database):
    with Sink(database) as sink:
        sick, healthy = sink.connect(), sink.connect()
        sink.proxy.sickness = Sickness(Hang(), pid=pid_of(sick))
        expect("a statement without marks", sick.run("SELECT 1"), [["1"]])
        held = sink.start_held_write(sick, B)
        healthy.run(f"{sink.write(A)}; {sink.write(C)}")
        sink.expect(A, C)
        expect("the struck tables", sink.proxy.struck_tables, {B.table})
        sink.proxy.sickness = None
        held.result()
        sink.expect(A, B, C)


def test_a_held_statement_is_dropped_when_its_sender_dies(database):
    with Sink(database) as sink:
        session = sink.connect()
        (connection,), = session.run("SELECT CONNECTION_ID()")
        sink.proxy.sickness = Sickness(Hang(), frozenset([SICK]))
        sink.start_held_write(session, A)
        os.kill(pid_of(session), signal.SIGKILL)
        search = f"SELECT 1 FROM information_schema.processlist WHERE id = {connection}"
        until("the server's connection ends", lambda: not run_sql(database.downstream, search))
        sink.proxy.sickness = None
        sink.connect().run(sink.write(B))
        sink.expect(B)


def test_a_hold_ends_by_itself_after_its_time(database):
    with Sink(database) as sink:
        sink.proxy.sickness = Sickness(Backlog(), frozenset([SICK]))
        mark = Mark(SICK, 1, int(time.time() * 1000))
        sink.connect().run(sink.write(mark))
        sink.expect(mark)
        assert sink.proxy.arrivals[0].time_s >= mark.written_s + 2


def test_a_long_ddl_holds_an_index_and_no_row(database):
    with Sink(database) as sink:
        sink.proxy.sickness = Sickness(LongDdl(), frozenset([SICK]))
        ddl = f"ALTER TABLE {database.table(SICK)} add index by_mark (mark)"
        session = sink.connect()
        session.run(sink.write(A))
        held = sink.start(session, ddl)
        sink.expect(A)
        assert not concurrent.futures.wait([held], timeout=1).done
        sink.proxy.sickness = None
        held.result()
        assert "by_mark" in str(run_sql(database.downstream, f"SHOW INDEX FROM {database.table(SICK)}"))


# ---- passwords

def test_the_substitute_password_works_only_through_the_proxy(database):
    login = new_user(database.downstream)
    with Proxy(login) as proxy:
        substitute = proxy.passwords.substitute
        expect("the user", run_sql(as_ticdc(login, proxy.port, substitute), "SELECT CURRENT_USER()"),
               [[f"{login.user}@%"]])
        assert "Access denied" in error_of(as_ticdc(login, login.port, substitute))


def test_the_proxy_admits_no_wrong_password(database):
    login = new_user(database.downstream)
    with Proxy(login) as proxy, Proxy(login) as other:
        for password in ("wrong", "", other.passwords.substitute):
            assert "Access denied" in error_of(as_ticdc(login, proxy.port, password)), password


def test_the_substitute_survives_a_switch_of_the_plugin(database):
    with Sink(database) as sink:
        expect("the result", sink.connect("default-auth=caching_sha2_password").run("SELECT 1"), [["1"]])


def test_a_slow_downstream_delays_a_new_table(database):
    with Sink(database) as sink:
        sink.proxy.slowness = Slowness(create_table_s=1)
        began_s = time.time()
        sink.connect().run(database.create_table_sql(2))
        assert sink.proxy.has_held and time.time() - began_s >= 1
