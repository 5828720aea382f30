"""The judge: what really happened, for tests to read. It never influences the model.

Claims: what each capture truly held when its SIGTERM arrived or its crash was seen (a stop is not early for tables that
were only being prepared: their origins still replicate them); the most moves at one time; moves towards a draining
capture; work without a home, or with two, in truth, for longer than 5 s; rows that are lost behind a jump (holds.py). Times are unix milliseconds.
"""

from collections import Counter, deque

_PATIENCE_MS = 5000
_TIMELINE_MAX = 50000
_HIGH_LAG_MS = 5000


class Judge:
    def __init__(self, unix_ms):
        self._unix_ms = unix_ms
        self._stops = []
        self._timeline = deque(maxlen=_TIMELINE_MAX)
        self._max = {"maintainers": 0, "dispatchers": 0}
        self._moves_to_draining = 0
        self._incidents = {"lost": [], "doubled": []}
        self._since = {}  # (kind, work) -> [since, its incident or None]
        self._resigns = 0
        self._looked_ms = unix_ms()
        self._replication = {"absent_table_ms": 0, "lag_ms": 0, "worst_lag_ms": 0, "high_lag_ms": 0, "stall_ms": 0, "longest_stall_ms": 0}
        self._stalls_ms = {}  # span key -> for how long it has stood still
        self._longest_stalls_ms = Counter()  # "changefeed/table" -> the longest stall of any of its dispatchers
        self._connections = Counter()  # address -> the most that were open at a time
        self._requests = {}  # address -> Counter

    def event(self, name, /, **details):
        self._timeline.append({"t": self._unix_ms(), "event": name, **details})

    def stop(self, capture, how, truth):
        held = truth["maintainers"] + truth["dispatchers"] + truth["triggers"]
        record = {"t": self._unix_ms(), "capture_id": capture.id, "address": capture.address, "how": how, "truth": truth,
                  "emptied_ms": capture.emptied_ms, "early": how == "sigterm" and held > 0, "worst_lag_ms": self._replication["worst_lag_ms"]}
        self._stops.append(record)
        self._timeline.append({"event": "stop", **record})

    def request(self, address, name):
        self._requests.setdefault(address, Counter())[name] += 1

    def connections(self, address, count):
        self._connections[address] = max(self._connections[address], count)

    def resign(self, capture):
        self._resigns += 1
        self.event("resign", capture_id=capture.id, address=capture.address)

    def move(self, work, operator, running, to_draining):
        """An operator starts. `running` counts the moves of its sort, this one included."""
        if operator.kind == "move":
            self._max[work] = max(self._max[work], running)
        self._moves_to_draining += to_draining
        self.event(f"{operator.kind}_start", work=work, name=_name_of(operator), origin=operator.origin,
                   destination=operator.destination, running=running)

    def move_done(self, work, operator):
        self.event(f"{operator.kind}_done", work=work, name=_name_of(operator), destination=operator.destination)

    def homes(self, wanted, homes):
        """Called often: `wanted` names all work that must run, `homes` counts the captures where each really runs."""
        bad = {("lost", w): 0 for w in wanted if not homes[w]}
        bad.update({("doubled", w): n for w, n in homes.items() if n > 1})
        now = self._unix_ms()
        for key in [k for k in self._since if k not in bad]:
            incident = self._since.pop(key)[1]
            if incident:
                incident["until"] = now
        for key in bad:
            entry = self._since.setdefault(key, [now, None])
            if not entry[1] and now - entry[0] > _PATIENCE_MS:
                entry[1] = {"work": "/".join(map(str, key[1])), "since": entry[0], "until": None}
                self._incidents[key[0]].append(entry[1])

    def replication(self, absent, lag_ms):
        """Called often: the keys of the spans that stand still, and how far the slowest changefeed is behind. high_lag_ms: the time with a
        lag above 5 s. stall_ms: the longest stall that goes on now."""
        now = self._unix_ms()
        self._stalls_ms = {key: self._stalls_ms.get(key, 0) + now - self._looked_ms for key in absent}
        for (changefeed, table, *_), stall_ms in self._stalls_ms.items():
            name = f"{changefeed}/{table}"
            self._longest_stalls_ms[name] = max(self._longest_stalls_ms[name], stall_ms)
        stall_ms = max(self._stalls_ms.values(), default=0)
        self._replication = {"absent_table_ms": self._replication["absent_table_ms"] + len(absent) * (now - self._looked_ms), "lag_ms": lag_ms,
                             "stall_ms": stall_ms, "longest_stall_ms": max(stall_ms, self._replication["longest_stall_ms"]),
                             "worst_lag_ms": max(lag_ms, self._replication["worst_lag_ms"]),
                             "high_lag_ms": self._replication["high_lag_ms"] + (lag_ms > _HIGH_LAG_MS) * (now - self._looked_ms)}
        self._looked_ms = now

    def costs(self):
        """The part of the report that is small enough to be polled."""
        return {**self._replication, "most_connections": self._connections}

    def report(self):
        total = sum(self._requests.values(), Counter())
        return {"stops": self._stops, "max_concurrent": self._max, "moves_to_draining": self._moves_to_draining, **self._incidents, **self.costs(),
                "longest_stalls_ms": self._longest_stalls_ms,
                "resigns": self._resigns, "requests": {"total": total, "captures": self._requests}, "timeline": list(self._timeline)}


def _name_of(operator):
    span = getattr(operator, "span", None)
    return "/".join(map(str, span.key)) if span else operator.changefeed.id
