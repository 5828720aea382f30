"""The central process of a ticdc-sim whose changefeeds copy real rows. It prints its port, and ends with its input.

usage: fake_cluster.py FAMILY CLUSTER_ID UPSTREAM.CNF [LOST_ROW]

A changefeed polls its tables, and writes what has changed through its sink URI. Its checkpoint never passes what it
has copied, so a busy machine makes rows late, and not lost. Not simulated: DDLs, and that a restart delays or repeats
rows. LOST_ROW is the id of a row of the first table that is never copied.
"""

import os
import sys
import time
import urllib.parse

from option_file import Login, read_login
from servers import DDL_NOTES, as_ticdc
from sql import connect, run_sql
from ticdc_sim import gateway
from ticdc_sim.cluster import Cluster
from ticdc_sim.families import FAMILIES, Durations

_POLL_S = 0.5
_TABLES_MAX = 1000


class Copier:
    """The rows that exist at its creation are older than the changefeed."""

    def __init__(self, upstream, sink, tables, lost_key):
        self._upstream, self._sink, self._lost_key = upstream, sink, lost_key
        self._query = " UNION ALL ".join(f"SELECT '{table}', id, mark FROM {table}" for table in tables)
        self.copied_ms = int(time.time() * 1000)
        with connect(upstream) as session:
            self._rows = self._read(session)

    def _read(self, session):
        return {(table, row): mark for table, row, mark in session.run(self._query) if (table, row) != self._lost_key}

    def run(self):
        with connect(self._upstream) as upstream, connect(self._sink) as sink:
            upstream.run("SET sql_log_off = 1")
            while True:
                began_ms, rows = int(time.time() * 1000), self._read(upstream)
                writes = [f"REPLACE INTO {table} VALUES ({row}, '{mark}')"
                          for (table, row), mark in rows.items() - self._rows.items()]
                deletes = [f"DELETE FROM {table} WHERE id = {row}" for table, row in self._rows.keys() - rows.keys()]
                sink.run(";\n".join(["BEGIN", *writes, *deletes, "COMMIT"]))
                self._rows, self.copied_ms = rows, began_ms
                time.sleep(_POLL_S)


class CopyingCluster(Cluster):
    def __init__(self, family, cluster_id, upstream, lost_row):
        super().__init__(FAMILIES[family], Durations(move_ms=200), expect=1, seed=1)
        database = "ticdc_" + cluster_id.replace("-", "_")
        self.cluster_id = cluster_id
        self.schema = {f"{database}.t{number}" for number in range(_TABLES_MAX)}
        self._upstream, self._lost_key = upstream, (f"{database}.t0", lost_row)
        self._copiers = {}

    def open_sink(self, name, rules, sink_uri):
        """The new architecture logs its sink URI, and leaves a note in the downstream."""
        print(f"{name} writes to {urllib.parse.unquote(sink_uri)}", file=sys.stderr, flush=True)
        uri = urllib.parse.urlsplit(sink_uri)
        sink = as_ticdc(Login("the sink", uri.hostname, uri.port, uri.username, ""), uri.port, uri.password)
        if not self.family.classic and run_sql(sink, "SHOW DATABASES LIKE 'tidb_cdc'"):
            run_sql(sink, f"INSERT INTO {DDL_NOTES} VALUES ('{self.cluster_id}')")
        self._copiers[name] = Copier(self._upstream, sink, rules, self._lost_key)
        gateway.spawn(self._copiers[name].run)

    def step(self, now):
        super().step(now)
        for name, changefeed in self.changefeeds.items():
            changefeed.checkpoint_ms = min(changefeed.checkpoint_ms, self._copiers[name].copied_ms)


def main(family, cluster_id, upstream, lost_row=None):
    cluster = CopyingCluster(family, cluster_id, read_login("UPSTREAM", upstream), lost_row)
    listener = gateway.listen(("127.0.0.1", 0))
    gateway.spawn(cluster.run)
    gateway.spawn(gateway.accept_forever, listener, gateway.serve_control, cluster)
    print(listener.getsockname()[1], flush=True)
    sys.stdin.read()
    os._exit(0)  # the clients end with their input, too


if __name__ == "__main__":
    main(*sys.argv[1:])
