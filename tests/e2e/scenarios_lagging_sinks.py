"""A removal beside a sink that writes in steps, so that its checkpoint lags and stands still by turns.

tests/world/scripts/lagging_sinks.c has the other sinks, and the times.
"""

import contextlib
import threading
import time

import alarms
from harness import ApiError, call, wait_for
from scenarios_rollout import rollout_of

CHANGEFEED = "changefeed-000"
# Each of three processes flushes once a minute, on a timer of its own.
STEP_S = 20
LAG_MS = 42000


def is_running(cluster):
    address = next(capture["address"] for capture in cluster.captures()
                   if capture["up"] and capture["registered"] and not capture["liveness"])
    return call(f"http://{address}", "GET", f"/api/v2/changefeeds/{CHANGEFEED}")["state"] == "normal"


@contextlib.contextmanager
def sink_writes_in_steps(cluster):
    has_ended = threading.Event()

    def flush():
        cluster.fault("sink_hangs", changefeeds=[CHANGEFEED], ago_ms=LAG_MS)
        return time.monotonic()

    def keep_flushing(flushed):
        while not has_ended.wait(0.5):
            with contextlib.suppress(ApiError, OSError, StopIteration):
                if time.monotonic() - flushed >= STEP_S and is_running(cluster):
                    flushed = flush()

    thread = threading.Thread(target=keep_flushing, args=(flush(),), daemon=True)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()


@alarms.expect("ChangefeedsPaused", "Stalled")
def scenario_removal_begins_beside_a_sink_that_writes_in_steps():
    with rollout_of(pods=3, first={"rollout": "AllPods"}, changefeeds=3, tables=18, grace=600) as cluster:
        cluster.wait_reason("Complete")
        before = cluster.uids()
        with sink_writes_in_steps(cluster):
            cluster.release(rollout="Remove")
            wait_for("the removal waits", lambda: "After a minute" in cluster.template()["status"]["message"])
            cluster.wait_reason("Replacing")
            wait_for("a pod is replaced", lambda: set(cluster.uids().values()) - {None, *before.values()})
        assert "pause" in [event["event"] for event in cluster.judge()["timeline"]]
