"""A TiCDC that cannot be drained, whose changefeeds are paused, as PingCAP advises for upgrades."""

import alarms
from claims import Stop, cluster_of, followers, holds
from harness import wait_for
from scenarios_rollout import is_complete, rollout_of

SMALL = {"changefeeds": 3, "tables": 30}


def pause_all(cluster):
    for name in cluster.sim("GET", "/sim/state")["changefeeds"]:
        cluster.sim("POST", f"/sim/changefeed/{name}/pause")
    wait_for("no capture holds work", lambda: not any(holds(capture["truth"]) for capture in cluster.captures()))


def warnings_of(stop):
    wait_for("its sidecar has ended", lambda: stop.event("exited", "ticdc-drain"))
    return [event["reason"] for event in stop.cluster.events()
            if event["type"] == "Warning" and event["involvedObject"].get("uid") == stop.uid]


def scenario_paused_undrainable_pods_stop_without_a_warning():
    with cluster_of("N0", **SMALL) as cluster:
        pause_all(cluster)
        for stop in (Stop(cluster, followers(cluster)[0]), Stop(cluster, cluster.ticdc_owner_pod())):
            stop.delete().drained()
            assert "Undrained" not in warnings_of(stop)
            wait_for("the report is closed", lambda stop=stop: stop.status().get("completionTime"))
            assert stop.status()["phase"] == "Drained" and stop.said("paused"), stop.status()


@alarms.expect("Undrained")
def scenario_paused_but_the_list_cannot_be_read():
    with cluster_of("N0", **SMALL) as cluster:
        pause_all(cluster)
        cluster.fault("http", method="GET", path_prefix="/api/v2/changefeeds", action="garbage")
        Stop(cluster).delete().undrained("Undrainable", "looked empty")


@alarms.expect("Undrained")
def scenario_paused_is_not_concluded_from_an_empty_list():
    """The list is also empty if the changefeeds run in another namespace of TiCDC."""
    with cluster_of("N0", changefeeds=0, tables=0) as cluster:
        Stop(cluster).delete().undrained("Undrainable", "looked empty")


def scenario_paused_undrainable_rollout_completes():
    with rollout_of("N0", **SMALL) as cluster:
        pause_all(cluster)
        cluster.release(rollout="AllPods")
        is_complete(cluster)
