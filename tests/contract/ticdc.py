"""A TiCDC cluster that belongs to one test. Its changefeeds and processes end with it, also after a failure."""

import contextlib
import pathlib
import shutil
import subprocess
import tempfile
import time
import uuid

from capture import Capture
from ports import reserve_port
from targets import CLASSIC, MANAGED, NATIVE, TABLES, UNDRAINABLE
from waiting import BadResponse, until

CHANGEFEED = "contract"
DEFAULT_LEASE_S = 10
DRAIN = "/api/v1/captures/drain"
SCOPE = "keyspace=default&namespace=default"
_LONG_LEASE_S = 60  # a frozen capture keeps its lease
_NO_BALANCE_S = 3600
_SPARE_AFTER_S = 10
_REMOVE_S = 120
_EXIT_S = 10
_TSO_LOGICAL_BITS = 18


def family_of(capture):
    """Asks the questions of docs/internals/ticdc.md."""
    if "liveness" not in capture.get("/status"):
        return CLASSIC
    drain = capture.request("PUT", DRAIN, {"capture_id": "unknown"})
    if drain.status == 400 and drain.refusal() == (400, "CDC:ErrCaptureNotExist"):
        return NATIVE
    move = capture.request("POST", f"/api/v2/changefeeds/unknown/move_maintainer?{SCOPE}&targetNodeID=unknown")
    if move.status == 404 and drain.status == 202:
        return UNDRAINABLE
    if move.status != 404 and move.refusal()[1]:
        return MANAGED
    raise BadResponse(f"no known family responds with {drain} and {move}")


class Ticdc:
    """Its target is a Simulator or a Program."""

    def __init__(self, target, purpose="contract"):
        self.target = target
        self.cluster_id = f"drain-{purpose}-{uuid.uuid4().hex[:12]}"
        self.gc_ttl_s = 600  # TiCDC's default would let a test cluster hold back TiDB's garbage collection for a day
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"ticdc-drain-{purpose}-"))
        self.captures = []
        self.command = None  # command(address, name) runs a capture
        self.control = None  # the address of the simulator's control API
        self._owner = None
        self._processes = []
        self._reservations = contextlib.ExitStack()
        self.changefeeds = []
        self.namespace = "default"  # of all its changefeeds

    @property
    def scope(self):
        """The query that selects the namespace."""
        return f"keyspace={self.namespace}&namespace={self.namespace}"

    # ---- start

    def configure(self, balance_s=_NO_BALANCE_S, lease_s=_LONG_LEASE_S):
        """balance_s is the time between two looks of classic's balance."""
        self.command = self.target.prepare(self, balance_s, lease_s)

    def begin(self, tables=30, **settings):
        """Starts three captures and a changefeed. Returns the captures, the owner first."""
        self.configure(**settings)
        self.start(3)
        self.create(CHANGEFEED, TABLES[:tables])
        self.wait_for_tables(tables)
        self.wait_for_checkpoint()  # a real TiCDC ignores a drain while tables are counted but do not replicate yet
        owner = until("TiCDC has an owner", self.owner)
        return [owner, *(capture for capture in self.captures if capture is not owner)]

    def spawn(self, name, command, stdout=None):
        """Starts a process in its own session, so that Ctrl-C leaves it alive for the cleanup."""
        with open(self.folder / f"{name}.log", "ab") as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=stdout or log, stderr=log,
                                       cwd=self.folder, start_new_session=True)
        self._processes.append(process)
        return process

    def launch(self, address=None, wants_password=False):
        address = address or f"127.0.0.1:{reserve_port(self._reservations)}"
        name = f"capture-{len(self.captures)}"
        command = self.command(address, name)
        if wants_password:
            command = self.target.with_password(self, command, address)
        self.captures.append(Capture(address, self.spawn(name, command)))
        return self.captures[-1]

    def start(self, count=1, address=None):
        """Starts captures, and returns the last when all are listed."""
        for capture in [self.launch(address) for _ in range(count)]:
            self.wait_until_listed(capture)
        return self.captures[-1]

    def wait_until_listed(self, capture):
        """Also notes the capture's id."""
        def is_listed():
            has_ended = capture.process and capture.process.poll() is not None
            assert not has_ended, f"a capture ended at its start, with status {capture.process.returncode}"
            capture.id = capture.get("/status")["id"]
            return capture.id in [item["id"] for item in capture.get("/api/v1/captures")]
        until(f"the capture at {capture.address} is listed", is_listed)

    def create(self, name, tables, sink_uri="blackhole://", **config):
        """Creates a changefeed of exactly these tables. config: more of its configuration."""
        body = {"changefeed_id": name, "namespace": self.namespace, "sink_uri": sink_uri,
                "replica_config": {"filter": {"rules": tables}, **config}}
        self._wait_for_changefeed_list()
        self.changefeeds.append(name)  # a request that fails may still have created it
        self.api().call("POST", f"/api/v2/changefeeds?{self.scope}", body)

    def _wait_for_changefeed_list(self):
        """A new coordinator refuses the list until it has loaded the changefeeds."""
        until("TiCDC lists its changefeeds", lambda: self.api().get(f"/api/v2/changefeeds?{self.scope}"))

    def wait_for_tables(self, count):
        """Waits until the captures have so many tables in all, and each changefeed knows where."""
        def is_placed():
            placed = sum(len(tables) for name in self.changefeeds for tables in self.placement(name).values())
            return placed == count == sum(capture.tables() for capture in self.running())
        until(f"the captures have {count} tables", is_placed)

    # ---- what TiCDC says

    def running(self):
        """Returns the captures whose processes have not ended."""
        return [capture for capture in self.captures if not capture.process or capture.process.poll() is None]

    def api(self):
        """Returns a capture to send requests to: the owner if it is known, because tests freeze the others."""
        running = self.running()
        assert running, "all captures have ended"
        return self._owner if self._owner in running else running[0]

    def listed(self):
        """Returns the ids in TiCDC's list of captures."""
        return [item["id"] for item in self.api().get("/api/v1/captures")]

    def owner(self):
        """Returns the capture that TiCDC's list names as its owner, or None."""
        owners = [item["id"] for item in self.api().get("/api/v1/captures") if item["is_owner"]]
        self._owner = next((capture for capture in self.running() if [capture.id] == owners), None)
        return self._owner

    def placement(self, name=CHANGEFEED, mode=0):
        """Returns the ids of a changefeed's tables for each capture, as TiCDC believes them to be. Mode 1 is redo."""
        if self.target.family == CLASSIC:
            path = f"/api/v2/processors/{name}/%s?{self.scope}"
            found = {each.id: self.api().get(path % each.id)["table_ids"] for each in self.running()}
        else:
            items = self.api().get(f"/api/v2/changefeeds/{name}/tables?{self.scope}&mode={mode}")["items"] or []
            found = {item["node_id"]: item["table_ids"] for item in items}
        # Table 0 is a maintainer's own.
        return {each: sorted(set(found.get(each.id) or ()) - {0}) for each in self.running()}

    # ---- what TiCDC is asked to do

    def drain(self, capture):
        """Makes one drain call, and returns its count."""
        return self.api().call("PUT", DRAIN, {"capture_id": capture.id}, 202).json()["current_table_count"]

    def drain_fully(self, capture):
        """Repeats the drain call until it counts 0, and waits until the process agrees."""
        until("the drain call counts 0", lambda: self.drain(capture) == 0)
        until("the drained capture has no table", lambda: capture.tables() == 0)

    def move(self, table, capture, name=CHANGEFEED):
        """Requests the move of one table."""
        if self.target.family == CLASSIC:
            body = {"table_id": table, "capture_id": capture.id}
            self.api().call("POST", f"/api/v1/changefeeds/{name}/tables/move_table", body, 202)
        else:
            query = f"{self.scope}&tableID={table}&targetNodeID={capture.id}"
            self.api().call("POST", f"/api/v2/changefeeds/{name}/move_table?{query}")

    def arrange(self, counts):
        """Moves tables until each capture has its count, and none is under way."""
        tables = sorted(set().union(*self.placement().values()))
        places = [capture for capture, count in counts.items() for _ in range(count)]
        wanted = dict(zip(tables, places, strict=True))

        def is_arranged():
            placement = self.placement()
            misplaced = [table for table, capture in wanted.items() if table not in placement[capture]]
            for table in misplaced:
                self.move(table, wanted[table])
            return not misplaced and all(len(placement[each]) == each.tables() == counts[each] for each in counts)
        until("the tables are arranged", is_arranged)
        self.wait_for_checkpoint()

    def wait_for_checkpoint(self):
        """Waits until the checkpoint has passed the present: by then each table replicates."""
        now_ms = time.time() * 1000
        path = f"/api/v2/changefeeds/{CHANGEFEED}?{self.scope}"
        until("the checkpoint advances", lambda: self.api().get(path)["checkpoint_ts"] >> _TSO_LOGICAL_BITS > now_ms)

    def elect_another(self):
        """Makes the owner resign, and returns the next."""
        before = until("TiCDC has an owner", self.owner)
        # A coordinator of the new architecture panics if it resigns while it loads the changefeeds.
        self._wait_for_changefeed_list()
        before.call("POST", "/api/v1/owner/resign", status=202)
        return until("another capture is the owner", lambda: self.owner() is not before and self._owner)

    # ---- end

    def remove_changefeeds(self):
        """Removes them through any capture. If none can, a spare capture is started. Ctrl-C does not end this."""
        began = time.monotonic()
        spare = None
        while self.changefeeds:
            error = self._try_to_remove()
            waited_s = time.monotonic() - began
            if error and waited_s > _REMOVE_S:
                left, self.changefeeds = self.changefeeds, []
                command = " ".join(self.command("127.0.0.1:8300", "spare"))
                raise AssertionError(f"changefeeds are left: {left} ({error}). Remove them through: {command}")
            if error and not spare and (waited_s > _SPARE_AFTER_S or not self.running()):
                spare = self.launch()
            time.sleep(0.2)

    def _try_to_remove(self):
        """Returns None when TiCDC lists no changefeed, or else why not."""
        error = "no capture runs"
        for capture in reversed(self.running()):
            try:
                for name in self.changefeeds:
                    capture.request("DELETE", f"/api/v2/changefeeds/{name}?{self.scope}")
                if not capture.get(f"/api/v2/changefeeds?{self.scope}&state=all")["items"]:
                    self.changefeeds = []
                    return None
                error = "TiCDC still lists them"
            except BadResponse as bad:
                error = str(bad)
        return error

    def close(self):
        """Removes the changefeeds, and ends the processes. The logs stay."""
        try:
            self.remove_changefeeds()
        finally:
            for process in self._processes:
                process.terminate()
            for process in self._processes:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(_EXIT_S)
                process.kill()
                process.wait()
            self._reservations.close()
            shutil.rmtree(self.folder / "data", ignore_errors=True)
