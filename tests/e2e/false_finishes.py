"""The ways in which a drain looks finished when it is not (docs/internals/ticdc.md), as a table. Each is played like this: a pod
is deleted while TiCDC, or something in front of it, lies; for some seconds truth holds work, and the gate must be shut; then everything
heals, and the pod must stop with a proof. Some have several faces. Those with a story of their own are in scenarios_false_finishes.py.

The sidecar prevents each kind of false finish in this way:

- A drain call only counts calls. The family is then undrainable or managed. While it is unknown, the next rule applies.
- An older build is in the cluster, so TiCDC says 0 at once, and moves nothing. The process must say Draining or
  Stopping. After 11 to 15 s a terminating pod stops as Undrainable.
- An error's body, or a 404, could be read as 0. Only the status 202 with a number counts.
- The list of captures is empty. That is an error, because the process that responds is itself a capture.
- Another process responds at the old address. The ID must be the same before and after the metrics.
- Captures share data, which is off by default, and event brokers still serve dispatchers. The drain waits for their
  gauge, which TiCDC updates every 5 s. A missing gauge is zero only if nothing was ever registered.
- A gauge drifts below zero. The sidecar reads another gauge.
- The drain does not count some changefeeds. The process's own metrics show them, and the sidecar moves their tables.
- The coordinator changes after the 0, or a new maintainer is not counted yet. The drain is requested again.
- A classic capture that held nothing does not become draining, and a new coordinator says 0 just before it places all
  tables. The process is read again at least 1 s after the first 0, and TiCDC is asked again after that read.
"""

from dataclasses import dataclass

from claims import ALL, PAUSE_OFF, WORK, Stop, cluster_of, holds, is_moving
from harness import UNTIL_ENDED_MS, wait_for

SLOW = ("--move-ms", "200")
SHARED = (*SLOW, "--data-sharing")
TABLES = ("dispatchers",)
DRAIN = "/api/v1/captures/drain"
LINGER_MS = 9000  # less than the 15 s after which a sidecar takes a broker's readers for leaked


@dataclass
class Row:
    what: str
    faults: tuple  # (name, arguments); capture "mine" is the pod's, "other" another one's; changefeeds: how many of those that have tables here
    family: str = "N1"
    kinds: tuple = WORK  # of work that truth holds meanwhile
    says_zero: bool = False  # TiCDC does so meanwhile
    seconds: int = 9  # in which somebody who believed it would have let go
    sim: tuple = ()
    from_the_start: bool = True  # else the lie begins when work has begun to leave
    sidecar: tuple = ()
    ending: str = ""  # if the sidecar soon gives up beside this lie: the ending's name. Nothing heals then.


ROWS = {
    "zero_at_once": Row("as from the counter of those that cannot drain", (("early_zero", {}), ("freeze", {})), says_zero=True),
    "legacy_peer": Row("0 because a peer lacks the protocol", (("legacy_peer", {"capture": "other"}),), says_zero=True,
                       ending="hand_off_over"),
    "field_is_missing": Row("{} read as 0", (("missing_field", {}), ("freeze", {}))),
    "error_500": Row("an error read as 0", (("http", {"path_prefix": DRAIN, "action": "status", "status": 500}), ("freeze", {}))),
    "unauthorized": Row("401 read as 'unsupported'", (("auth_401", {}),)),
    "garbage": Row("a proxy's page", (("http", {"path_prefix": DRAIN, "action": "garbage"}), ("freeze", {}))),
    "scheduler_error": Row("503, as text", (("scheduler_error", {}),), "C", TABLES),
    "nobody_is_listed": Row("an empty list read as 'alone'", (("captures_empty", {}), ("freeze", {}))),
    "list_is_garbage": Row("the same", (("http", {"path_prefix": "/api/v1/captures", "action": "garbage", "method": "GET"}), ("freeze", {}))),
    "dead_twin": Row("another id has its address", (("duplicate_address", {"capture": "mine"}), ("freeze", {}))),
    "broker_lingers": Row("the event broker still feeds dispatchers", (("broker_linger", {"capture": "mine", "ms": LINGER_MS}),),
                             kinds=ALL, sim=SHARED),
    "nobody_says_who_reads": Row("the same, and it does not say whether others read through it",
                                    (("broker_linger", {"capture": "mine", "ms": LINGER_MS}),
                                     ("http", {"path_prefix": "/config", "action": "status", "status": 500})), kinds=ALL),
    "broker_gauge_drifts": Row("its other gauge says 0 meanwhile", (("negative_broker_gauge", {"capture": "mine", "value": 0}),
                                                                    ("broker_linger", {"capture": "mine", "ms": LINGER_MS})), kinds=ALL,
                                  sim=SHARED),
    "backoff_at_the_start": Row("not counted while they close", (("backoff", {"changefeeds": 3, "ms": UNTIL_ENDED_MS}),), says_zero=True,
                                sidecar=PAUSE_OFF),
    "backoff_in_the_middle": Row("the same", (("backoff", {"changefeeds": 3, "ms": UNTIL_ENDED_MS}),), from_the_start=False),
    "not_bootstrapped": Row("maintainers list table 0 alone", (("unbootstrapped", {"changefeeds": 3}),), says_zero=True),
    "placed_nowhere": Row("listed under node ''", (("spans_nowhere", {"capture": "mine"}), ("freeze", {"work": "dispatchers"})),
                          from_the_start=False),
    "redo": Row("only mode 0 has left", (("freeze", {"work": "dispatchers", "mode": 1}),), sim=("--redo", "6")),
    "maintainers": Row("only tables have left", (("freeze", {"work": "maintainers"}),)),
    # These changefeeds also stand still, and a classic pod only waits for them with Hold.
    "warning": Row("changefeeds that warn are not counted", (("backoff", {"changefeeds": 10, "ms": UNTIL_ENDED_MS}),), "C", TABLES, True,
                   sidecar=("--on-timeout", "Hold")),
    "old_replica": Row("tables that close are not counted, as by a new owner", (("replica_linger", {"capture": "mine", "ms": UNTIL_ENDED_MS}),
                                                                                 ("early_zero", {})),
                       "C", TABLES, True, 7),
    "moves_of_others": Row("somebody else's moves never arrive", (("unrelated_moves", {"capture": "mine"}),)),
    "fenced": Row("liveness 2, and nothing was drained", (("fence", {"capture": "mine"}), ("freeze", {}))),
    "fenced_and_zero": Row("and TiCDC says 0", (("fence", {"capture": "mine"}), ("freeze", {}), ("early_zero", {})), says_zero=True, seconds=4),
    "classic_signs": Row("no processors are listed, ever; liveness 1 is 'draining', not 'stopping'", (("freeze", {}),)),
    "no_such_route": Row("404 read as 'nothing to drain'", (("http", {"path_prefix": DRAIN, "action": "status", "status": 404}), ("freeze", {}))),
}
for _state in ("finished", "stopped"):  # TiCDC lists them nowhere, and their dispatchers are still closing
    ROWS[f"changefeeds_{_state}"] = Row("not counted", (("rest", {"changefeeds": 10, "state": _state, "ms": UNTIL_ENDED_MS}),), says_zero=True)


def with_tables_on(cluster, stop, count):
    """Changefeeds that have tables on this capture, and their maintainers elsewhere."""
    state = cluster.sim("GET", "/sim/work")
    return [name for name, work in sorted(state.items()) if work["maintainer"] != stop.id and stop.id in work["tables"]][:count]


def set_faults(cluster, stop, faults):
    others = [c["address"] for c in cluster.captures() if c["id"] != stop.id]
    for name, arguments in faults:
        arguments = dict(arguments)
        if "capture" in arguments:
            arguments["capture"] = {"mine": stop.address, "other": others[0]}[arguments["capture"]]
        if "changefeeds" in arguments:
            arguments["changefeeds"] = with_tables_on(cluster, stop, arguments["changefeeds"])
        if name == "rest":
            for changefeed in arguments.pop("changefeeds"):
                cluster.fault(name, changefeed=changefeed, **arguments)
        else:
            cluster.fault(name, **arguments)


def set_faults_in_the_middle(cluster, stop, faults):
    cluster.fault("freeze", work="dispatchers")
    stop.delete()
    wait_for("tables begin to leave", lambda: is_moving(stop) and not stop.truth()["maintainers"]
             and cluster.sim("GET", "/sim/state")["moving"]["dispatchers"])
    set_faults(cluster, stop, faults)
    if "freeze" not in dict(faults):
        cluster.fault("freeze", enabled=False)


def heal(cluster):
    """A changefeed that was put to rest leaves no fault to clear. It closes when it is put to rest again."""
    faults = [event["fault"] for event in cluster.judge()["timeline"] if event["event"] == "fault"]
    for fault in faults:
        if fault["name"] == "rest":
            cluster.fault("rest", changefeed=fault["changefeed"], state=fault["state"], ms=1)
    cluster.sim("DELETE", "/sim/fault")


def assert_waits_for_broker(cluster, stop):
    """The readers leave by themselves, so the judge's record of the stop decides."""
    wait_for("the broker has no reader left", lambda: not holds(stop.truth(), ALL))
    heal(cluster)
    empty_s = stop.drained(kinds=ALL)
    assert empty_s > LINGER_MS / 1000 - 1, f"no reader has lingered, so this proves nothing: {empty_s}"


def play(row):
    with cluster_of(row.family, early_allowed=bool(row.ending),
                    sim_args=row.sim or SLOW, sidecar_args=row.sidecar) as cluster:
        stop = Stop(cluster)
        if any("ms" in arguments for _, arguments in row.faults):
            # These moves are so quick that the balancers could return tables again and again.
            cluster.configure("tables_unbalanced")
        if row.from_the_start:
            set_faults(cluster, stop, row.faults)
            stop.delete()
        else:
            set_faults_in_the_middle(cluster, stop, row.faults)
        if row.says_zero:
            wait_for("TiCDC has said 0", lambda: stop.lies(row.kinds))
        if row.ending:
            assert stop.undrained("Undrainable")["ending"] == row.ending
        elif "brokers" in row.kinds:
            assert_waits_for_broker(cluster, stop)
        else:
            stop.hold(row.seconds, row.kinds)
            heal(cluster)
            stop.drained(kinds=row.kinds)
