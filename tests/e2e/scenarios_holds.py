"""A pod stops while TiKV holds a table back, so that a checkpoint stands still beside a healthy sink.

The stories in tests/world/stories/holds.c have the cases. This scenario adds ticdc_owner_resolved_ts as text.
"""

from claims import Stop, cluster_of
from harness import wait_for
from scenarios_autopause import accepted
from scenarios_drain_limit import final_report

# A report has these words only if that metric shows the hold.
SEEN_HOLD = ("waits for TiKV", "A large transaction")
THREE_PODS = {"pods": 3, "changefeeds": 3, "tables": 18}
# This age of a hold is above the limit of the pause.
LAGGING_MS = 35000


def actions(stop):
    """Returns the kinds of the pauses, of the moves off the pod, and of its end, oldest first."""
    def is_action(event):
        is_own_stop = event["event"] == "stop" and event["capture_id"] == stop.id
        return event["event"] == "pause" or event.get("origin") == stop.id or is_own_stop
    return [event["event"] for event in stop.cluster.judge()["timeline"] if is_action(event)]


def scenario_hold_of_all_tables_causes_no_pause_and_no_alarm():
    """TiKV restarts in the same node upgrade. The hold is set with configure(), so that any alarm fails."""
    with cluster_of("N1", **THREE_PODS) as cluster:
        stop = Stop(cluster)
        cluster.configure("tikv_holds", ago_ms=LAGGING_MS)
        stop.delete()
        wait_for("the pod waits or acts", lambda: stop.said(*SEEN_HOLD) or actions(stop))
        assert not actions(stop), actions(stop)
        cluster.configure("tikv_holds", enabled=False)
        stop.drained()
        assert final_report(stop)["phase"] == "Drained", stop.status()
        assert not accepted(cluster, "jump"), accepted(cluster, "jump")
