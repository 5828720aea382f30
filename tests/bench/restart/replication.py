"""One run's TiCDC cluster, with its database and its proxy. All three end with the run, also after a failure."""

import contextlib
import dataclasses
import pathlib
import shutil
import time
import urllib.parse
from collections.abc import Callable, Iterator
from typing import Any

import pd
from cases import PLACES, Case
from console import say
from database import Database, new_database
from faults import Fault
from option_file import Login
from proxy import Proxy
from sql import run_sql
from targets import Program, Unusable
from ticdc import DEFAULT_LEASE_S, Ticdc
from waiting import POLL_S, interrupted, until

_DEFAULT_BALANCE_S = 60
_CONNECTIONS = 4  # of each changefeed in each pod. TiCDC's default of 16 would exceed the limits of most servers.
_EXIT_S = 10
_GC_TTL_S = 3600  # TiCDC fails a changefeed that lags by more, and a sick case can last half an hour
_TSO_LOGICAL_BITS = 18
_SYSTEM_TABLES = ("ddl_ts_v1", "syncpoint_v1")  # of tidb_cdc, where TiCDC notes its DDLs and sync points
SYNC_POINT_INTERVAL_S = 30  # the least that TiCDC accepts
_SYNC_POINTS = {"enable_sync_point": True, "sync_point_interval": SYNC_POINT_INTERVAL_S * 10**9}


@dataclasses.dataclass(frozen=True)
class Setup:
    """What the user has named."""

    program: Program
    upstream: Login
    downstream: Login


def changefeed_name(number: int) -> str:
    return f"bench-{number}"


def time_of(tso: int) -> float:
    return (tso >> _TSO_LOGICAL_BITS) / 1000


def _has_process(cluster_id: str) -> bool:
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):  # the process has ended
            if b"--cluster-id\0" + cluster_id.encode() in path.read_bytes():
                return True
    return False


class BenchTicdc(Ticdc):
    """A TiCDC cluster whose changefeeds are removed in PD, which works in any state of its processes."""

    command: Callable[[str, str], list[str]]  # of a capture, from its address and its name

    def __init__(self, program: Program) -> None:
        super().__init__(program, "bench")
        self.gc_ttl_s = _GC_TTL_S
        self.pod_addresses: list[str] = []  # at which a kubelet may start captures
        self.keeps_logs_in: pathlib.Path | None = None

    def remove_changefeeds(self) -> None:
        """close() does that later, because a running TiCDC would write its keys again."""

    def close(self) -> None:
        super().close()
        deadline = time.monotonic() + _EXIT_S
        while _has_process(self.cluster_id) and time.monotonic() < deadline:
            time.sleep(POLL_S)
        addresses = {*self.pod_addresses, *(capture.address for capture in self.captures)}
        with contextlib.ExitStack() as stack:
            stack.callback(shutil.rmtree, self.folder, ignore_errors=True)
            stack.callback(self._keep_logs)
            pd.remove_cluster(self.target.pd, self.cluster_id, addresses)
        if _has_process(self.cluster_id):
            raise Unusable(f"A TiCDC process is left. End it with: pkill -KILL -f {self.cluster_id}")

    def _keep_logs(self) -> None:
        logs = list(self.folder.glob("*.log"))
        if not self.keeps_logs_in or not logs or interrupted.is_set():
            return
        self.keeps_logs_in.mkdir(parents=True, exist_ok=True)
        for log in logs:
            shutil.copy(log, self.keeps_logs_in)
        say(f"  TiCDC's logs are in {self.keeps_logs_in}.")


@dataclasses.dataclass(frozen=True)
class Replication:
    ticdc: BenchTicdc
    database: Database
    proxy: Proxy

    def create_changefeeds(self, case: Case) -> None:
        layout = case.layout
        tables = [*layout.tables, *(layout.later_tables if case.creates_tables else ())]
        config = _SYNC_POINTS if case.has_sync_points else {}
        for number in range(layout.changefeeds):
            rules = [self.database.table(table) for table in tables if layout.changefeed_of(table) == number]
            fault = case.fault if case.fault and number < layout.sick else Fault()
            self.ticdc.create(changefeed_name(number), rules, self._sink_uri(fault), **config)

    def _sink_uri(self, fault: Fault) -> str:
        user = urllib.parse.quote(self.database.downstream.user, safe="", errors="surrogateescape")
        # With an empty time-zone, TiCDC sets none. A new MariaDB knows no zone by its name.
        # The proxy would take the response to a PREPARE for a commit.
        options = f"time-zone=&cache-prep-stmts=false&worker-count={_CONNECTIONS}&max-txn-row={fault.rows_per_batch}"
        return f"mysql://{user}:{self.proxy.passwords.substitute}@127.0.0.1:{self.proxy.port}/?{options}"

    def _list_changefeeds(self) -> list[dict[str, Any]]:
        return self.ticdc.api().get(f"/api/v2/changefeeds?{self.ticdc.scope}&state=all")["items"] or []

    def running_checkpoints(self) -> dict[str, int]:
        """Returns the checkpoint of each changefeed that is not paused, and has no error."""
        return {each["id"]: each["checkpoint_tso"] for each in self._list_changefeeds() if each["state"] == "normal"}

    def is_balanced(self, tables_each: int) -> bool:
        """True if each pod has its share of each changefeed. The new architecture's balancer then moves no table."""
        captures = self.ticdc.listed()
        for name in self.ticdc.changefeeds:
            items = self.ticdc.api().get(f"/api/v2/changefeeds/{name}/tables?{self.ticdc.scope}")["items"] or []
            # Table 0 is a maintainer's own.
            counts = [len(set(item["table_ids"] or ()) - {0}) for item in items if item["node_id"] in captures]
            if len(counts) < len(PLACES) or min(counts) < tables_each // len(PLACES):
                return False
        return True

    def behind(self, time_s: float) -> dict[str, str]:
        """Returns the state of each changefeed whose checkpoint has not passed this time of PD's clock."""
        states = dict.fromkeys(self.ticdc.changefeeds, "not listed")
        for each in self._list_changefeeds():
            error = (each.get("error") or {}).get("message")
            states[each["id"]] = f"{each['state']}: {error}" if error else each["state"]
            if time_of(each["checkpoint_tso"]) > time_s:
                del states[each["id"]]
        return states

    def wait_until_caught_up(self) -> None:
        now_s = pd.clock_s(self.ticdc.target.pd)
        until("the changefeeds have caught up", lambda: not self.behind(now_s))


def _forget_ddls(downstream: Login, cluster_id: str) -> None:
    search = "SELECT table_name FROM information_schema.tables WHERE table_schema = 'tidb_cdc'"
    for table, in run_sql(downstream, search):
        if table in _SYSTEM_TABLES:
            run_sql(downstream, f"DELETE FROM tidb_cdc.{table} WHERE ticdc_cluster_id = '{cluster_id}'")


@contextlib.contextmanager
def new_replication(setup: Setup, tables: range) -> Iterator[Replication]:
    """Creates the tables on both sides. The caller starts the captures, and ends them before this ends."""
    with contextlib.ExitStack() as stack:
        # The processes end first, so that no held transaction can block the drop of the database.
        last_steps = stack.enter_context(contextlib.ExitStack())
        proxy = stack.enter_context(Proxy(setup.downstream))
        ticdc = stack.enter_context(contextlib.closing(BenchTicdc(setup.program)))
        ticdc.configure(_DEFAULT_BALANCE_S, DEFAULT_LEASE_S)
        name = "ticdc_" + ticdc.cluster_id.replace("-", "_")
        database = last_steps.enter_context(new_database(name, setup.upstream, setup.downstream))
        last_steps.callback(_forget_ddls, setup.downstream, ticdc.cluster_id)
        for login in (setup.upstream, setup.downstream):
            database.create_tables(login, tables)
        yield Replication(ticdc, database, proxy)
