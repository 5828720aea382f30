"""The fault knobs: which faults are set, and which of them applies now. What a fault does is written where it acts.

A fault is a dict with a name, its own arguments, and optionally `count` (how often it acts before it is spent) and `capture` (an address or
id; absent means every capture). Names and arguments that are not in KNOBS are refused, so that a typing error cannot pass for a test.
"""

from . import tidb

KNOBS = {  # name: its arguments. `capture` is the process that answers, unless it says otherwise.
    "http": {"method", "path_prefix", "action", "status", "body", "delay_ms", "after_n"},  # forwards meet it at the owner too
    "captures_empty": set(),
    "not_ready": set(),  # this and the next four: family C only
    "scheduler_error": set(),  # the drain call answers 503, as text
    "owner_does_not_tick": set(),  # an owner that is elected meanwhile knows no changefeed
    "replica_linger": {"ms"},  # capture: where a table that leaves is slow to close
    "sink_fails": {"changefeeds"},  # they are in warning and keep their tables; their checkpoints stand still
    "duplicate_address": set(),  # capture: the one with a twin
    "stale_maintainer_addr": {"changefeed", "address"},  # default: where it was before its last move
    "maintainer_not_found": {"ms", "changefeed"},
    "auth_401": {"user", "password", "locks_after"},  # without user nobody passes; so many failed logins in a row lock the account
    "tidb": {"state"},  # one of tidb.STATES
    "metrics_fail": {"status"},
    "metrics_absent_series": {"names"},  # default: all that start with ticdc_
    "old_metric_names": set(),
    "metrics_noise": {"series"},  # so many series more, several MiB
    "crowd": {"changefeeds", "tables"},  # so many changefeeds more run elsewhere, and so many tables of each: they cost the simulator nothing
    "spans_nowhere": set(),  # capture: its spans are listed under node ""
    "hidden_changefeeds": {"changefeeds"},  # of another keyspace: no list has them, no name finds them
    "negative_broker_gauge": {"value"},
    # drain call
    "early_zero": set(),
    "missing_field": set(),
    "legacy_peer": set(),  # capture: the old one
    "forgotten": {"changefeeds"},  # a drain neither counts nor moves their tables
    "capability_unknown": set(),  # capture: the unknown one
    # model; capture: the one that it happens to
    "coordinator_failover": set(),  # this and the next four act at once and are gone
    "etcd_pause": {"ms"},  # it stands still; for longer than a lease lasts: every process ends by itself
    "id_change": set(),
    "maintainers_unbalanced": set(),  # the coordinator's balancer moves nothing
    "tables_unbalanced": set(),  # the maintainers' balancers move nothing
    "fence": set(),
    "lease_lost": set(),  # at once as well: it says Stopping, closes its tables, answers for up to a second, and ends
    "lose": {"how"},  # at once as well, and its container goes on running; how: one of incidents.LOSSES, default vanish
    "deadlock": set(),  # at once as well: it does and answers nothing, ignores SIGTERM, and keeps its lease until it is killed
    "version": {"version"},  # at once as well: of this process, not of its successor. Three versions stop a classic owner: see classic.py
    "rest": {"changefeed", "state", "ms"},  # at once as well: stopped, failed or finished, while its dispatchers close for so long
    "balance_together": {"ms"},  # at once as well: all maintainers balance within so many ms from now, as if they had started together
    "backoff": {"changefeeds", "ms"},  # they wait for a retry while this is on; their dispatchers close within ms, default 1000
    "sink_hangs": {"changefeeds", "ago_ms"},  # it takes nothing, and says no error: their checkpoints stand still, but their tables can close
    "tikv_holds": {"changefeeds", "tables", "ago_ms", "jumps", "start_ms"},  # this and the next two: see holds.py
    "tikv_lags": {"changefeeds", "ms"},
    "puller_hangs": {"changefeeds", "tables", "ago_ms"},
    "resolved_ts_sticks": {"changefeeds", "unix_ms"},  # see log_coordinator.py
    "connection_hangs": {"changefeeds", "ago_ms", "rate"},  # this and the next two: see stalls.py
    "close_hangs": set(),
    "exits_late": {"ms"},
    "slow_pause": {"changefeeds", "ms"},  # this and the next seven: see pauses.py
    "pause_meets_resignation": {"changefeeds"},
    "election_loses_checkpoint": {"changefeeds"},
    "resume_is_cut_off": {"changefeeds"},
    "sink_is_unreachable": {"changefeeds"},
    "manager_stays": {"changefeeds", "closed"},
    "table_does_not_start": {"changefeeds"},
    "sink_is_read_only": {"changefeeds", "ddl_unix_ms"},
    "is_bidirectional": {"changefeeds"},  # their configuration has bdr_mode
    "checkpoint_jumps": {"changefeed", "ms"},  # see own_checkpoints.py
    "waits_at_barrier": {"changefeeds", "unix_ms"},  # see own_checkpoints.py
    "kafka_blocks": {"changefeeds"},  # family C: a resignation waits for their sinks, see sinks.py
    "long_ddl": {"changefeeds"},  # this and the next two: see closing.py
    "long_sync_point": {"changefeeds"},
    "stuck_maintainer": {"changefeeds", "trigger_stops"},
    "table_ddls": {"changefeeds", "busy_ms"},  # this and the next: see closing.py
    "creates_tables": {"changefeeds", "every_ms"},  # see new_tables.py
    "creeping_checkpoint": {"changefeeds"},
    "slow_maintainer": {"closed_ms", "start_ms"},  # one that moves refuses moves for so long, and then lists only some tables for so long
    "unbootstrapped": {"changefeeds"},  # their maintainers know of nothing but their triggers
    "unrelated_moves": set(),  # capture: all its spans are on their way elsewhere, do not arrive, and turn back when this is off
    "stale_owner": set(),  # capture: one that coordinated keeps its coordinator object
    "upgrade": set(),  # family C: processes that start while this is on campaign before they register, see election.py
    "broker_linger": {"ms"},
    "belief_empty": set(),
    # By default, all moves freeze but those of the new architecture's balancers, and those that precede a drain.
    "freeze": {"work", "mode", "first"},  # work: maintainers or dispatchers; first: also the moves that precede a drain
    "dest_dies_mid_move": {"work", "phase"},  # maintainers or dispatchers; after_stop (default) or before_stop
    "flow_back": {"ms"},
    "basic_placement": {"work"},  # on unless enabled is false; work: of maintainers only
}
HTTP_ACTIONS = ("status", "hang", "garbage", "truncate", "empty", "reset", "slow")
_COMMON = {"name", "enabled", "count", "capture"}


class Faults:
    def __init__(self, now):
        self._now = now
        self._faults = []

    def add(self, fault):
        unknown = set(fault) - _COMMON - KNOBS[fault["name"]]
        if unknown:
            raise ValueError(f"{fault['name']} takes no argument {', '.join(sorted(unknown))}")
        if fault["name"] == "http" and fault.get("action") not in HTTP_ACTIONS:
            raise ValueError(f"http needs an action out of {', '.join(HTTP_ACTIONS)}")
        if fault["name"] == "tidb" and fault.get("state") not in tidb.STATES:
            raise ValueError(f"tidb needs a state out of {', '.join(tidb.STATES)}")
        if fault["name"] == "puller_hangs" and "capture" not in fault:
            raise ValueError("puller_hangs needs a capture")
        if fault["name"] == "tikv_lags" and "ms" not in fault:
            raise ValueError("tikv_lags needs ms")
        self._faults.append({**fault, "since_ms": self._now(), "acted": 0})
        return self._faults[-1]

    def remove(self, name):
        self._faults = [f for f in self._faults if f["name"] != name]

    def clear(self):
        self._faults = []

    def list(self):
        return list(self._faults)

    def active(self, fault):
        return fault in self._faults

    def find(self, name, capture=None):
        """The first fault of that name that applies to this capture."""
        return next((f for f in self._faults if f["name"] == name and self._applies(f, capture)), None)

    def changefeeds(self, *names):
        """The changefeeds that the faults of these names apply to."""
        return {changefeed for name in names for changefeed in (self.find(name) or {}).get("changefeeds", ())}

    def take(self, name, capture=None):
        """find(), and count it as having acted."""
        fault = self.find(name, capture)
        if fault:
            self._spend(fault)
        return fault

    def take_http(self, capture, method, path):
        for fault in self._faults:
            if (fault["name"] == "http" and self._applies(fault, capture) and fault.get("method", method) == method
                    and path.startswith(fault.get("path_prefix", "/"))):
                if fault.get("after_n", 0) > 0:
                    fault["after_n"] -= 1
                    continue
                self._spend(fault)
                return fault
        return None

    def _spend(self, fault):
        fault["acted"] += 1

    def _applies(self, fault, capture):
        if "count" in fault and fault["acted"] >= fault["count"]:
            return False
        if "ms" in fault and fault["name"] == "maintainer_not_found" and self._now() - fault["since_ms"] > fault["ms"]:
            return False
        return "capture" not in fault or (capture is not None and fault["capture"] in (capture.address, capture.id))
