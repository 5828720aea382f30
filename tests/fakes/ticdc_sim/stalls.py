"""Stalls whose cause is in one process, so that its end cures them. Each fault names that process as its capture.

- connection_hangs: the process cannot flush the rows of these changefeeds. Their checkpoints stand still while it has
  tables of them. Those cannot leave, because a table closes only after its rows are flushed. With `ago_ms`, the
  hang began that much earlier, which spares a test the wait. With `rate`, the process only works off a backlog:
  the checkpoints advance at that share of the clock's speed, and its tables cannot leave either.
- close_hangs: the process cannot close any sink. So a changefeed that is paused or has failed keeps its tables there,
  and its maintainer wherever that is. This was only read (stopWritePath in dispatcher_manager.go).
- exits_late: after SIGTERM the process stops its tables and gives up its office, but stays registered for `ms`.

A process without its write lease (leases.py) is like one in which the connections of all changefeeds hang.

The rest was seen beside a hung MySQL connection or a silent Kafka broker. It is no claim of tests/contract, which
cannot make a sink hang. Not simulated: that Kafka's timeouts end such a wait after some minutes.
"""

from . import sinks


def _named(cluster, name, capture):
    fault = capture and capture.up and cluster.faults.find(name, capture)
    return fault["changefeeds"] if fault else ()


def _unflushed(cluster, capture):
    """Returns the changefeeds whose rows this process cannot flush."""
    if capture and capture.lacks_lease:
        return cluster.changefeeds
    return _named(cluster, "connection_hangs", capture)


def keeps_table(cluster, operator):
    """True if the operator moves a table that its origin cannot close."""
    origin = hasattr(operator, "span") and cluster.registered(operator.origin)
    if not origin:
        return False
    return operator.changefeed.id in _unflushed(cluster, origin) or sinks.awaits_flush(cluster, operator)


def hung_in(cluster, capture):
    """Returns the changefeeds that have a table in this process whose rows it cannot flush."""
    unflushed = set(_unflushed(cluster, capture))
    return {key[0] for key in capture.dispatchers if key[0] in unflushed} if unflushed else set()


def stalled(cluster):
    """Returns the changefeeds whose checkpoints stand still for these faults."""
    return {name for capture in cluster.captures for name in hung_in(cluster, capture)}


def unable_to_close(cluster):
    """Returns the processes whose sinks do not close."""
    return [capture for capture in cluster.captures if capture.up and cluster.faults.find("close_hangs", capture)]


def backlog_rates(cluster):
    """Returns {changefeed id: rate} for the stalled changefeeds whose slowest process still advances."""
    rates = {}
    for capture in cluster.captures:
        for name in hung_in(cluster, capture):
            rate = 0 if capture.lacks_lease else cluster.faults.find("connection_hangs", capture).get("rate", 0)
            rates[name] = min(rate, rates.get(name, rate))
    return {name: rate for name, rate in rates.items() if rate}


def local_checkpoint_ms(cluster, changefeed):
    """Returns how far the tables that stay in healthy processes have replicated."""
    reached_ms = max(changefeed.ahead_ms, changefeed.checkpoint_ms + changefeed.held_ms)
    return min(cluster.holds.delivered_ms(changefeed.id), reached_ms)


def backdate(cluster, fault):
    """Sets the checkpoints back to when the connection began to hang."""
    for name in fault["changefeeds"]:
        cluster.changefeeds[name].checkpoint_ms = cluster.unix_ms() - fault["ago_ms"]


def exit_delay_ms(cluster, capture):
    return (cluster.faults.find("exits_late", capture) or {}).get("ms", 0)
