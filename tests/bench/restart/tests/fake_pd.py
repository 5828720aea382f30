"""A PD with the routes that the harness uses. It also runs the central process of each simulated TiCDC cluster.

A capture of fake_cdc.py joins through POST /fake/join, and leaves keys and safepoints as a real one does. Beside each
stands a foreign one with almost the same name. The keys of a cluster come back as long as one of its captures runs.
"""

import base64
import contextlib
import http.server
import json
import pathlib
import re
import subprocess
import sys
import threading
import urllib.parse

HERE = pathlib.Path(__file__).resolve().parent
_SAFEPOINTS = "/pd/api/v1/gc/safepoint"
_ETCD_ID = 7390248162746021346
# A TiCDC cluster without changefeeds, which was once migrated from a version before v6.2.
_IDLE_KEYS = ("/tidb/cdc/default/__cdc_meta__/owner", "/tidb/cdc/default/default/upstream/1",
              "/tidb/cdc/__backup__/0/tidb/cdc/changefeed/info/removed")


def _keys_of(cluster_id):
    return {f"/tidb/cdc/{cluster_id}/default/changefeed/info/bench-0", f"/tidb/cdc/{cluster_id}/__cdc_meta__/owner",
            f"/tidb/cdc_new/{cluster_id}/__cdc_meta__/log_coordinator",
            f"/topology/ticdc/ticdc-{cluster_id}-{_ETCD_ID}/capture"}


def _safepoints_of(cluster_id, address, newarch):
    service = f"ticdc-{cluster_id}-{_ETCD_ID}"
    of_capture = [f"cdc_node_{re.sub('[.:]', '_', address)}_keyspace_0"] if newarch else []
    return {service, f"{service}-creating-default_bench-0", *of_capture}


def _runs(pid):
    with contextlib.suppress(OSError):  # the process has ended
        return b"fake_cdc.py" in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes()
    return False


class _Handler(http.server.BaseHTTPRequestHandler):
    def respond(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        with self.server.lock:
            value = self.server.route(self.command, self.path, body)
        text = json.dumps(value).encode()
        self.send_response(404 if value is None else 200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_DELETE = respond

    def log_message(self, *_):
        """Requests are not logged."""


class FakePd(http.server.ThreadingHTTPServer):
    def __init__(self, upstream_file, log, environment):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.address = f"127.0.0.1:{self.server_port}"
        self.lock = threading.Lock()
        self.has_gateway = True  # to etcd
        self.lost_row = None
        self.foreign_keys, self.foreign_safepoints = set(_IDLE_KEYS), {"gc_worker", f"ticdc-default-{_ETCD_ID}"}
        self.keys, self.safepoints = set(self.foreign_keys), set(self.foreign_safepoints)
        self.captures = {}  # their pids, by cluster id
        self._upstream_file, self._log, self._environment = upstream_file, log, environment
        self._clusters = {}  # the central process and its port, by cluster id
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def add_foreign_keys(self, *keys):
        self.foreign_keys.update(keys)
        self.keys.update(keys)

    def close(self):
        self.shutdown()
        self.server_close()
        with self.lock:
            for cluster_id in list(self._clusters):
                self._end_cluster(cluster_id)

    def route(self, method, path, body):
        """Returns None for an unknown route."""
        if (method, path) == ("GET", "/pd/api/v1/version"):
            return {"version": "v8.5.4"}
        if (method, path) == ("GET", _SAFEPOINTS):
            return {"service_gc_safe_points": [{"service_id": name} for name in sorted(self.safepoints)]}
        if method == "DELETE" and path.startswith(f"{_SAFEPOINTS}/"):
            self.safepoints.discard(urllib.parse.unquote(path.removeprefix(f"{_SAFEPOINTS}/")))
            return "Delete service GC safepoint successfully."
        if (method, path) == ("POST", "/v3/kv/range") and self.has_gateway:
            return self._range(self._keys_in(body))
        if (method, path) == ("POST", "/v3/kv/deleterange") and self.has_gateway:
            return self._delete(self._keys_in(body))
        if (method, path) == ("POST", "/fake/join"):
            return self._join(**body)
        return None

    def _keys_in(self, body):
        first, end = (base64.b64decode(body[name]).decode() for name in ("key", "range_end"))
        return {key for key in self.keys if first <= key < end}

    def _range(self, keys):
        """Like etcd, it leaves out the fields of an empty list."""
        kvs = [{"key": base64.b64encode(key.encode()).decode()} for key in keys]
        return {"header": {"revision": "1"}, **({"kvs": kvs, "count": str(len(kvs))} if kvs else {})}

    def _delete(self, keys):
        self.keys -= keys
        for cluster_id, pids in self.captures.items():
            if any(map(_runs, pids)):
                self.keys |= _keys_of(cluster_id)
            elif cluster_id in self._clusters:
                self._end_cluster(cluster_id)
        return {"deleted": str(len(keys))}

    def _join(self, cluster_id, address, pid, newarch):
        if cluster_id not in self._clusters:
            self._start_cluster(cluster_id, "N1" if newarch else "C")
        self.captures.setdefault(cluster_id, []).append(pid)
        self.foreign_keys |= _keys_of(f"{cluster_id}0")
        self.foreign_safepoints |= _safepoints_of(f"{cluster_id}0", f"{address}0", newarch)
        self.keys |= _keys_of(cluster_id) | _keys_of(f"{cluster_id}0")
        self.safepoints |= _safepoints_of(cluster_id, address, newarch)
        self.safepoints |= _safepoints_of(f"{cluster_id}0", f"{address}0", newarch)
        return self._clusters[cluster_id][1]

    def _start_cluster(self, cluster_id, family):
        command = [sys.executable, HERE / "fake_cluster.py", family, cluster_id, self._upstream_file]
        command += [str(self.lost_row)] if self.lost_row else []
        with self._log.open("ab") as log:
            process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                       env=self._environment, start_new_session=True)
        self._clusters[cluster_id] = process, int(process.stdout.readline())

    def _end_cluster(self, cluster_id):
        self._clusters.pop(cluster_id)[0].communicate()
