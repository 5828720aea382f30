"""Maintainers that are asked to leave, and stay: for the length of a DDL, or for good.

A maintainer begins to close when the coordinator moves it. From then on it lists its tables without table 0, refuses
their moves and schedules nothing, while its capture still counts it. That state is in the capture's process, so it
outlasts a coordinator. Three faults prolong it, each for the changefeeds that it names:

- long_ddl: table 0's dispatcher writes a DDL. The checkpoint stands still, and ticdc_ddl_exec_running is 1.
- long_sync_point: the same, but no metric shows it. A DDL's blocked write to tidb_cdc.ddl_ts_v1 looks alike.
- stuck_maintainer: it never leaves, even if the fault is removed. Only the end of its process or a pause helps.
  With trigger_stops, table 0's dispatcher has stopped, and the maintainer has discarded that status (UpdateStatus in
  maintainer/replica/replication_span.go). Without it, that dispatcher waits for an acknowledgement that a closing
  maintainer no longer gives (onBlockStateRequest in maintainer/maintainer.go).

All of this was seen on release-8.5 with a locked MySQL. It is no claim of tests/contract, which cannot lock a sink.

Two more faults can disguise a hang:

- table_ddls: ordinary tables run DDLs for busy_ms in every 8 s. Those need no maintainer (shouldBlock in
  basic_dispatcher.go), and ticdc_ddl_exec_running counts them like a DDL of table 0.
- creeping_checkpoint: a closing maintainer's checkpoint advances, while a lagging table approaches the barrier.
  This was only read, in v8.5.7's handleSingleMaintainerStatus.

Not simulated: a maintainer that finishes closing while no coordinator asks it to. It waits for the next move.
Nor are two faults of v8.5.7, whose closing maintainer has dropped table 0 (tryCloseChangefeed), but goes on working:

- calCheckpointTs goes on, so the checkpoint can pass a DDL that has not run, and the next maintainer starts after it.
  An election prolongs the closing, but the loss needs none, and TiCDC's own balancer can cause it, too. In release-8.5
  at 799216ba3, the coordinator discards such checkpoints.
- It still repeats its barriers, so during a slow sync point resend (maintainer/barrier_event.go) panics.
"""

BARRIERS = ("long_ddl", "long_sync_point")
TABLE_DDL_PERIOD_MS = 8000


def stays(cluster, changefeed, capture):
    """Asks the maintainer on this capture to leave. Returns True if it is still there."""
    hang = cluster.faults.find("stuck_maintainer", capture)
    if hang and changefeed.id in hang.get("changefeeds", ()) and changefeed.id not in capture.stuck:
        cluster.faults.take("stuck_maintainer", capture)
        cluster.judge.event("maintainer_stuck", changefeed=changefeed.id, capture_id=capture.id)
        capture.stuck.add(changefeed.id)
        if hang.get("trigger_stops"):
            capture.drop_triggers(changefeed, cluster.broker_end_ms(capture))
    capture.closing.add(changefeed.id)
    return changefeed.id in capture.stuck or changefeed.id in cluster.faults.changefeeds(*BARRIERS)


def is_closing(changefeed, capture):
    """True if the maintainer that responds at this capture has been asked to leave."""
    return changefeed.closed_on is capture or changefeed.id in capture.closing


def _alters_table(cluster, changefeed, capture):
    fault = cluster.faults.find("table_ddls", capture)
    if not fault or changefeed.id not in fault["changefeeds"]:
        return False
    has_tables = any(key[0] == changefeed.id for key in capture.dispatchers)
    return has_tables and cluster.now() % TABLE_DDL_PERIOD_MS < fault["busy_ms"]


def runs_ddl(cluster, changefeed, capture):
    """True if this capture is executing a DDL of the changefeed. A maintainer's successor executes it again."""
    if _alters_table(cluster, changefeed, capture):
        return True
    return (changefeed.id, 0) in capture.triggers and changefeed.id in cluster.faults.changefeeds("long_ddl")


def creeping(cluster):
    """Returns the stalled changefeeds whose checkpoints still advance a little."""
    return stalled(cluster) & cluster.faults.changefeeds("creeping_checkpoint")


def stalled(cluster):
    """Returns the changefeeds whose checkpoints stand still for a barrier or for a closing maintainer."""
    return cluster.faults.changefeeds(*BARRIERS).union(*(capture.closing for capture in cluster.captures))
