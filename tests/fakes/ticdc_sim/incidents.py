"""Faults that change the model itself, rather than an answer: failovers, deaths in mid-move, work that comes back.

Each is named in faults.KNOBS. Those of at_once() act when they are set; the others are looked for in every tick.
"""

from functools import partial

from . import own_checkpoints, stalls
from .capture import new_id

AT_ONCE = ("coordinator_failover", "etcd_pause", "id_change", "fence", "rest", "lease_lost", "lose", "deadlock", "balance_together", "version",
           "checkpoint_jumps")
# vanish: its node is dead, and no packet gets a reply. freeze: the kernel still accepts connections, and SIGTERM does nothing.
# refuse: its port is closed.
LOSSES = ("vanish", "freeze", "refuse")


def at_once(cluster, fault):
    if fault["name"] == "coordinator_failover":
        coordinator = cluster.coordinator()
        if coordinator:
            cluster.judge.event("coordinator_failover", capture_id=coordinator.capture.id)
            cluster.election.resign(coordinator.capture)
        return
    if fault["name"] == "etcd_pause":
        _pause_etcd(cluster, int(fault.get("ms", 15000)))
        return
    if fault["name"] == "rest":
        cluster.pause(cluster.changefeeds[fault["changefeed"]], fault.get("state", "stopped"), fault.get("ms"))
        return
    if fault["name"] == "checkpoint_jumps":
        cluster.holds.note_jump(cluster.changefeeds[fault["changefeed"]])
        own_checkpoints.jump(cluster.changefeeds[fault["changefeed"]], fault["ms"])
        return
    if fault["name"] == "balance_together":
        for changefeed in cluster.changefeeds.values():
            changefeed.balance_ms = cluster.now() + changefeed.gid[0] % fault["ms"]
        return
    capture = cluster.find(fault.get("capture", ""))
    if not capture:
        raise ValueError(f"{fault['name']} needs a capture that is up")
    if fault["name"] == "lose":
        _lose(cluster, capture, fault.get("how", "vanish"))
    elif fault["name"] == "version":
        capture.version = fault["version"]
    else:
        _AT_ONCE[fault["name"]](cluster, capture)


def _lose(cluster, capture, how):
    """Its work stops now, its lease ends later, and no kubelet restarts it."""
    if how not in LOSSES:
        raise ValueError(f"lose needs a how out of {', '.join(LOSSES)}")
    capture.silent = how != "refuse"
    cluster.lose_capture(capture)
    capture.disconnect(how)


def _deadlock(cluster, capture):
    """It stays registered, so no other capture takes its work over."""
    cluster.note_stop(capture, "deadlock")
    capture.up = False
    capture.silent = capture.deadlocked = True
    capture.clear()
    capture.disconnect("freeze")


def _pause_etcd(cluster, ms):
    """Meanwhile no process registers, is elected, or finds the coordinator. A lease that cannot be renewed is over after 10 s; its process notices
    up to 4 s later, or when etcd is back."""
    cluster.judge.event("etcd_pause", ms=ms)
    cluster.etcd_back_ms = cluster.now() + ms
    ttl_ms = cluster.durations.ttl_ms
    for capture in cluster.members() if ms > ttl_ms else ():
        cluster.later(min(ms, ttl_ms * cluster.rng.uniform(1, 1.4)), partial(_lose_lease, cluster, capture))


def _lose_lease(cluster, capture):
    """The process closes its tables, answers for up to a second more, and ends. The classic one goes on under another id."""
    if not capture.up:
        return
    if cluster.family.classic:
        _change_id(cluster, capture)
        return
    cluster.note_stop(capture, "crash")
    capture.up, capture.stopping = False, True
    capture.clear()
    capture.lease_end_ms = cluster.now()
    if cluster.family.native_drain:
        _fence(cluster, capture)
    last_ms = cluster.rng.uniform(200, 1000)
    if capture.coordinator:
        capture.owner_until_ms = cluster.now() + last_ms
    cluster.later(last_ms, partial(_exit, capture))


def _exit(capture):
    capture.stopping = False
    capture.kill()


def _fence(cluster, capture):
    """The etcd session was lost: liveness goes to 2 with the work still there."""
    for liveness in range(capture.liveness + 1, 3):
        cluster.set_liveness(capture, liveness)


def _change_id(cluster, capture):
    """The process restarts inside itself: same pid, another id, its work gone, registered anew after the usual delay."""
    cluster.judge.event("id_change", capture_id=capture.id, address=capture.address)
    cluster.election.leave(capture.id)
    capture.coordinator = None
    capture.clear()
    capture.registered = False
    capture.drain_target = None
    capture.id = new_id(cluster.rng)
    cluster.register_later(capture)


_AT_ONCE = {"deadlock": _deadlock, "id_change": _change_id, "fence": _fence, "lease_lost": _lose_lease}


def unsettle_changefeeds(cluster, now):
    """A drain counts only the changefeeds that are settled when it begins, so these faults cannot wait for a step."""
    _back_off(cluster)
    _forget_spans(cluster, now)


def step(cluster, now):
    unsettle_changefeeds(cluster, now)
    _turn_back(cluster)
    for capture in cluster.members():
        if cluster.faults.find("unrelated_moves", capture):
            _move_elsewhere(cluster, capture)
        if cluster.faults.find("belief_empty", capture):
            _believe_empty(cluster, capture)
        _flow_back(cluster, capture, now)


def _back_off(cluster):
    """Its sink met an error: it stops like a paused changefeed, until it is tried again."""
    fault = cluster.faults.find("backoff") or {}
    for changefeed in cluster.changefeeds.values():
        named = changefeed.id in fault.get("changefeeds", ())
        if named and changefeed.state == "normal":
            cluster.pause(changefeed, "warning", fault.get("ms", 1000))
            cluster.judge.event("backoff", changefeed=changefeed.id)
        elif not named and changefeed.state == "warning" and cluster.try_restart(changefeed):
            cluster.judge.event("backoff_end", changefeed=changefeed.id)


def _forget_spans(cluster, now):
    """A maintainer waits for the last answer to its bootstrap request. Without the fault it has it soon."""
    fault = cluster.faults.find("unbootstrapped") or {}
    for changefeed_id in set(fault.get("changefeeds", ())) & set(cluster.changefeeds):
        cluster.changefeeds[changefeed_id].bootstrapped = False
        cluster.changefeeds[changefeed_id].created_ms = cluster.changefeeds[changefeed_id].bootstrap_ms = now + 100


def _move_elsewhere(cluster, capture):
    """Somebody else's moves: move_table adopts them, and says 200."""
    others = [c for c in cluster.members() if c is not capture and not c.liveness]
    for changefeed, _ in cluster.living_maintainers() if others else ():
        for span in changefeed.spans.values():
            if span.node == capture.id and span.key not in cluster.span_operators:
                cluster.move_span(changefeed, span, cluster.rng.choice(others)).unrelated = True


def _turn_back(cluster):
    """They end where they began, as if their destinations had left."""
    for key, operator in list(cluster.span_operators.items()):
        if operator.unrelated and not cluster.faults.find("unrelated_moves", cluster.registered(operator.origin)):
            operator.finished = True
            del cluster.span_operators[key]


def _believe_empty(cluster, capture):
    """Maintainers believe that what runs here runs elsewhere. Clearing the fault does not mend it; a bootstrap does."""
    others = [c for c in cluster.members() if c is not capture]
    for changefeed in cluster.changefeeds.values() if others else ():
        for span in changefeed.spans.values():
            if span.node == capture.id and span.key not in cluster.span_operators:
                span.node = cluster.rng.choice(others).id


def _flow_back(cluster, capture, now):
    """Once it is empty, a dispatcher comes back after `ms`."""
    fault = cluster.faults.find("flow_back", capture)
    if not fault or not capture.had_work or not capture.empty():
        return
    if now < fault.setdefault("due_ms", now + fault.get("ms", 1000)):
        return
    for changefeed in cluster.movable():
        for span in changefeed.spans.values():
            if span.node not in ("", capture.id) and span.key not in cluster.span_operators:
                cluster.faults.take("flow_back", capture)
                fault.setdefault("count", 1)
                cluster.move_span(changefeed, span, capture)
                return


def is_forgotten(cluster, changefeed):
    return changefeed.id in (cluster.faults.find("forgotten") or {}).get("changefeeds", ())


def frozen(cluster, operator):
    if stalls.keeps_table(cluster, operator):
        return True
    # Tests freeze a drain. A frozen move of the balance would, by chance, keep that drain from beginning.
    if getattr(operator, "balances", False):
        return False
    faults = [cluster.faults.find("freeze")] + [cluster.faults.find("freeze", c) for c in cluster.members() if operator.touches(c.id)]
    return getattr(operator, "unrelated", False) or any(fault and _freezes(fault, operator) for fault in faults)


def _freezes(fault, operator):
    if getattr(operator, "goes_first", False) and not fault.get("first"):
        return False
    span = getattr(operator, "span", None)
    work = "dispatchers" if span else "maintainers"
    return fault.get("work", work) == work and ("mode" not in fault or bool(span) and span.mode == fault["mode"])


def kill_destination(cluster, operator, work):
    """The destination of a move dies: right after the origin stopped, or (phase before_stop) while it has not yet."""
    destination = cluster.registered(operator.destination)
    fault = destination and cluster.faults.find("dest_dies_mid_move", destination)
    if not fault or operator.kind != "move" or fault.get("work", work) != work or not destination.up:
        return
    if operator.stopped == (fault.get("phase", "after_stop") == "after_stop"):
        cluster.faults.take("dest_dies_mid_move", destination)
        fault.setdefault("count", 1)
        cluster.lose_capture(destination)
        destination.kill()
