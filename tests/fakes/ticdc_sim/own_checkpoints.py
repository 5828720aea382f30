"""How far the dispatchers of one process have replicated, in the new architecture. Times are unix milliseconds.

It is the minimum over a changefeed's dispatchers there, with table 0 and the tables that still scan, and without redo
dispatchers (aggregateDispatcherHeartbeats in dispatcher_manager.go). So it advances in a healthy process while another
process holds the changefeed's checkpoint back. A paused changefeed keeps it until its dispatchers have closed.

The fault waits_at_barrier puts a sync point, or a DDL over several tables, at `unix_ms`. No table passes it before all
tables of its changefeed have reached it (shouldBlock in basic_dispatcher.go), so healthy processes stand still, too.

The fault checkpoint_jumps moves a changefeed's checkpoint `ms` ahead, past its hung tables (connection_hangs in
stalls.py) and its held tables (holds.py). Only their process still shows how far they are, until they flush or restart.
In TiCDC, a stale copy of a watermark does that (collectComponentStatusWhenChanged in dispatcher_manager.go).

That function copies the capture's watermark before it waits for a status, also in master. The copy omits a dispatcher
that starts between two heartbeats, and the next new or moved table's status carries it to the maintainer. That loses
rows in two ways, of which new_tables.py simulates the second:

- If the copy omits a hung table, the checkpoint jumps, and onHeartbeatRequest then ignores the lower, true values.
  The race needs a table that starts within 200 ms, so a real TiKV may make it rare. To repeat it, let a busy table's
  commits hang in each of several changefeeds, keep creating tables, and kill one TiCDC.
- If it omits table 0, which runs the DDLs, the checkpoint passes the waiting DDLs, and new tables start too late.
  Waiting for running DDLs does not help, because a DDL can begin just after the drain request. To repeat it, delay
  MySQL's commits by 1 s. Create four tables in each changefeed whose maintainer is on one capture, and write to them.
  Drain that capture while the DDLs wait. A table must follow its maintainer to the same capture, so use many
  changefeeds. A lagging older table can lose rows likewise, if it moves, and restarts before it has caught up.
"""

from . import stalls

_CURRENT_MS = 3000  # tables with at most this lag keep up with the upstream


def of(cluster, capture):
    """Returns {changefeed id: checkpoint} for the changefeeds that have dispatchers in this process."""
    found = without_barriers(cluster, capture)
    for name in found.keys() & cluster.faults.changefeeds("waits_at_barrier"):
        barrier_ms = cluster.faults.find("waits_at_barrier")["unix_ms"]
        if cluster.changefeeds[name].checkpoint_ms < barrier_ms:
            found[name] = min(found[name], barrier_ms)
    return found


def jump(changefeed, span_ms):
    changefeed.jumped_from_ms = changefeed.jumped_from_ms or changefeed.checkpoint_ms
    changefeed.checkpoint_ms += span_ms


def without_barriers(cluster, capture):
    """Returns the checkpoints that this process would have if its tables waited for no others."""
    names = {name for name, _, mode, _ in capture.dispatchers if not mode} | {name for name, _ in capture.triggers}
    hung = stalls.hung_in(cluster, capture)
    found = {name: stalls.local_checkpoint_ms(cluster, changefeed)
             for name, changefeed in cluster.changefeeds.items() if name in names}
    for name in hung & found.keys():
        found[name] = cluster.changefeeds[name].jumped_from_ms or cluster.changefeeds[name].checkpoint_ms
    for key, operator in cluster.span_operators.items():
        is_scanning_here = operator.destination == capture.id and key in capture.dispatchers
        if is_scanning_here and not operator.span.mode:
            start_ms = max(operator.reported_ms, operator.changefeed.checkpoint_ms)
            found[key[0]] = min(found[key[0]], start_ms)
    for (name, _, mode, *_), position_ms in cluster.holds.held_in(capture).items():
        if not mode:
            found[name] = min(found[name], position_ms)
    return found


def step(cluster, waiting, advancing, upstream_ms):
    """Lets healthy tables run ahead of their changefeed's checkpoint, until that has caught up.

    waiting: the changefeeds whose checkpoints wait for only a part of their work. advancing: those that have advanced.
    """
    sick = stalls.stalled(cluster)
    for name, changefeed in cluster.changefeeds.items():
        if name not in sick:
            changefeed.jumped_from_ms = 0
        newest_ms = upstream_ms - cluster.holds.lag_ms(name)
        is_current = newest_ms - stalls.local_checkpoint_ms(cluster, changefeed) <= _CURRENT_MS
        runs_ahead = name in waiting and (is_current or name in sick)
        catches_up = name in advancing and changefeed.ahead_ms
        if runs_ahead or catches_up:
            changefeed.ahead_ms = min(newest_ms, changefeed.redo.position_ms()) if changefeed.redo else newest_ms
        if changefeed.checkpoint_ms >= changefeed.ahead_ms:
            changefeed.ahead_ms = 0
