"""One capture process and the truth about it: what really runs there, whatever the coordinator and the maintainers believe.

Claims: maintainers, table dispatchers, trigger dispatchers and event-broker registrations are counted separately; a registration ends
with its dispatcher, or later (issue #6316). Does not simulate the data path of a dispatcher.
"""

import uuid
from collections import Counter

from . import operations


class Capture:
    def __init__(self, address, rng, unix_ms, kill, disconnect):
        self.address = address
        self.place = None  # (address, pod uid): the same for a process that restarts in its pod
        self.version = ""
        self.tls = False
        self.listener = None  # its port: see listener.py
        self.token = uuid.uuid4().hex  # names this process on relayed connections
        self.kill = kill  # ends the process that holds the socket
        self.disconnect = disconnect  # disconnect(how) takes that socket off the network; see incidents.LOSSES
        self.silent = False  # lost in a way that leaves requests without a response
        self.deadlocked = False  # it is not up, but renews its lease
        self.is_upgraded = False  # family C: it stands for a process of the new architecture, see election.py
        self.responds_ms = 0.0  # its port is open from the start, but requests wait until then
        self.opened_ms = float("-inf")  # it has no dispatcher manager before then: see operators.py
        self.id = new_id(rng)
        self.pid = rng.randrange(2, 60000)
        self.start_time = unix_ms() / 1000
        self.relay_pid = None  # of the process that holds the socket, if SIGSTOP is followed
        self.up = True
        self.stopping = False
        self.registered = False
        self.capability_known = False  # to the coordinator, by a node heartbeat
        self.lease_end_ms = None  # set when the process is lost and its key waits for the lease to end
        self.granted_ms = None  # when its write lease was last renewed; this and the next three: see leases.py
        self.lacks_lease = False
        self.is_blocked = False  # it lacks the lease, and has tables
        self.has_stopped_writes = False  # it has ended cleanly
        self.is_drained = False  # a drain has brought it to Stopping
        self.coordinator = None
        self.owner_until_ms = 0.0  # /status may say is_owner a moment longer than it is true
        self.ownership_minutes = 0
        self.operations = operations.Record()
        self.liveness = 0
        self.liveness_seen = 0  # what the last heartbeat told the coordinator
        self.heartbeat_ms = float("-inf")
        self.drain_target = None  # (capture id, epoch), as told by the coordinator
        self.maintainers = set()
        self.closing = set()  # those of them that have been asked to leave: see closing.py
        self.stuck = set()  # those of these that never will
        self.closes_sinks = False  # family C: it has accepted a resignation beside a blocked sink, see sinks.py
        self.triggers = set()  # (changefeed, mode)
        self.dispatchers = set()  # (changefeed, table, mode, part)
        self.preparing = set()  # family C: keys of tables that are on their way here, and that it does not replicate yet
        self.had_work = False
        self.emptied_ms = None  # unix time at which the last of its work ended, while it has none
        self.maintainer_labels = set()
        self.executed_ddls = Counter()  # by changefeed
        self._broker = {}  # key -> None while live, else the time at which the registration ends
        self.broker_gauge = None
        self.broker_drift = 0  # triggers are decremented and never incremented in these versions
        self.dispatchers_ever = 0
        self.has_broker = True  # not in family C
        self._unix_ms = unix_ms

    def serving(self):
        """The process still answers on connections that it has."""
        return self.up or self.stopping

    def obeys(self):
        """True if the process runs and is not suspended. The end of a suspended process' lease is not simulated."""
        if not self.up or not self.relay_pid:
            return self.up
        try:
            with open(f"/proc/{self.relay_pid}/stat", encoding="utf-8") as stat:
                return stat.read().rpartition(") ")[2][0] != "T"
        except OSError:
            return False

    def add_maintainer(self, changefeed):
        self._take_work()
        self.maintainers.add(changefeed.id)
        self.maintainer_labels.add(changefeed.id)
        for mode in changefeed.modes:
            self.triggers.add((changefeed.id, mode))
            self._register((changefeed.id, 0, mode))

    def drop_maintainer(self, changefeed, broker_end_ms):
        for maintainers in (self.maintainers, self.closing, self.stuck):
            maintainers.discard(changefeed.id)
        self.drop_triggers(changefeed, broker_end_ms)

    def drop_triggers(self, changefeed, broker_end_ms):
        for mode in changefeed.modes:
            if (changefeed.id, mode) in self.triggers:
                self.triggers.discard((changefeed.id, mode))
                self.broker_drift += 1
                self._broker[(changefeed.id, 0, mode)] = broker_end_ms
        self._note_empty()

    def prepare(self, key):
        self._take_work()
        self.preparing.add(key)

    def add_dispatcher(self, key):
        self._take_work()
        self.preparing.discard(key)
        self.dispatchers.add(key)
        self._register(key)

    def drop_dispatcher(self, key, broker_end_ms):
        self.preparing.discard(key)
        if key in self.dispatchers:
            self.dispatchers.discard(key)
            if self.has_broker:
                self._broker[key] = broker_end_ms
        self._note_empty()

    def _take_work(self):
        self.had_work, self.emptied_ms = True, None

    def _note_empty(self):
        if self.had_work and self.empty() and self.emptied_ms is None:
            self.emptied_ms = self._unix_ms()

    def _register(self, key):
        if self.has_broker:
            self._broker[key] = None
        self.dispatchers_ever += 1

    def clear(self):
        """The process stops: nothing runs here any more."""
        self.maintainers.clear()
        self.closing.clear()
        self.stuck.clear()
        self.triggers.clear()
        self.dispatchers.clear()
        self.preparing.clear()
        self._broker.clear()

    def brokers(self, now_ms):
        ended = [key for key, end in self._broker.items() if end is not None and end <= now_ms]
        for key in ended:
            del self._broker[key]
        return len(self._broker)

    def empty(self):
        return not (self.maintainers or self.triggers or self.dispatchers or self.preparing)

    def truth(self, now_ms):
        return {"maintainers": len(self.maintainers), "dispatchers": len(self.dispatchers), "triggers": len(self.triggers),
                "brokers": self.brokers(now_ms), "preparing": len(self.preparing)}


def new_id(rng):
    return str(uuid.UUID(int=rng.getrandbits(128), version=4))
