"""No drain begins beside a move that cannot end.

tests/world/scripts has the rules. This scenario follows such a move from the text of TiCDC's metrics to the request.
"""

from claims import Stop, cluster_of, followers
from harness import call, wait_for
from scenarios_outages import SMALL, changefeed_of

STALLED_MS = 120000


def hang(sick, changefeed, ago_ms=STALLED_MS):
    sick.cluster.fault("connection_hangs", capture=sick.id, changefeeds=[changefeed], ago_ms=ago_ms)


def begin_stuck_move(sick, changefeed):
    """Moves one of the sick pod's tables, as TiCDC's balancer may at any time."""
    url = f"http://{sick.address}/api/v2/changefeeds/{changefeed}"
    tables = {item["node_id"]: item["table_ids"] for item in call(url, "GET", "/tables")["items"]}
    table = max(tables.pop(sick.id))
    call(url, "POST", f"/move_table?tableID={table}&targetNodeID={min(tables)}&wait=false")


def scenario_guard_holds_a_request_until_the_changefeed_is_paused():
    """The hang is so young that at first only the unfinished move shows it."""
    with cluster_of("N1", **SMALL) as cluster:
        healthy, sick = (Stop(cluster, pod) for pod in followers(cluster))
        changefeed = changefeed_of(healthy)
        hang(sick, changefeed, ago_ms=0)
        begin_stuck_move(sick, changefeed)
        cluster.apply("maintenance", podName=healthy.pod)

        def names_the_changefeed():
            assert not healthy.answers(), "a drain was requested"
            return changefeed in cluster.status("maintenance").get("message", "")
        wait_for("the request names the changefeed", names_the_changefeed)
        cluster.sim("POST", f"/sim/changefeed/{changefeed}/pause")
        cluster.wait_phase("maintenance", "Drained")
