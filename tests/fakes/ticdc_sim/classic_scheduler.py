"""The classic owner's scheduler of one changefeed: its heartbeats, and which tables it moves in each tick.

A tick tries to place, drain, move, rebalance and balance, in that order. The first that yields a task ends the tick.
The schedulers of different changefeeds share nothing but the captures' marks (liveness 1).
The claims are tests in tests/contract. Finer details follow cdc/scheduler/internal/v3 of tiflow's release-8.5.

Each part of a split table counts as a table here.
Does not simulate removed tables, or the time that a new capture takes to load the schema.
"""

import math

_TASKS_MAX = 10  # debug.scheduler.max-task-concurrency
_PLACE_MAX = 50
_HEARTBEAT_TICKS = 2
_GO_MAP_SLOTS = 8


class Scheduler:
    """It ends with its owner, or when its changefeed stops running. Its drain target and its wishes end with it."""

    def __init__(self, cluster, changefeed):
        self._cluster = cluster
        self._changefeed = changefeed
        self._ticks = 0
        self.liveness = {}  # capture id -> what its last heartbeat response said; None before the first
        self.knows_tables = False  # all captures have once responded
        self._target = None  # the id of the capture that is being drained
        self._told_to_stop = None  # the target that the last heartbeat named
        self._under_way = set()  # keys of the tables that are being moved or added
        self._tasks = set()  # those of them that count against _TASKS_MAX
        self._wishes = {}  # key of a table -> capture id
        self._wants_rebalance = False
        self._balance_ms = -math.inf  # the next timed look
        self._keeps_balancing = False

    def initialized(self):
        """True if each listed capture has responded to a heartbeat."""
        return self.knows_tables and None not in self.liveness.values()

    # ---- calls of the API

    def request_drain(self, capture_id):
        """Returns the number of tables whose primary the capture is. A call beside another target is not queued.

        claim_a_classic_drain_does_not_mark_an_empty_capture
        claim_a_second_classic_drain_is_not_queued
        """
        if not self.initialized():
            return 1
        count = len(self._tables_on(capture_id))
        if count and not self._target:
            self._target = capture_id
        return count

    def request_move(self, table_id, capture_id):
        """Queues the wish, unless the table has one already.

        TiCDC looks a table up by its start key, so it finds the first part of a split table, on whichever capture.
        claim_a_classic_move_of_a_split_table_always_takes_the_same_part
        """
        if self.initialized():
            self._wishes.setdefault((self._changefeed.id, table_id, 0, 0), capture_id)

    def request_rebalance(self):
        """The request stays until it has yielded moves, or a capture is marked."""
        if self.initialized():
            self._wants_rebalance = True

    # ---- the tick

    def tick(self, now, members, moves):
        """Runs one tick. members: the listed captures by id. moves: the changefeed's operators."""
        self._ticks += 1
        self._follow(members)
        if not self.knows_tables and None not in self.liveness.values():
            self.knows_tables = True
            for move in moves:
                move.meet_new_owner()
        if self.initialized():
            self._under_way = {move.span.key for move in moves}
            self._schedule(now, members)
        if self._ticks % _HEARTBEAT_TICKS == 0:
            self._heartbeat(members)

    def _follow(self, members):
        """Notes the captures that have come and gone. The tables of those that have gone are absent."""
        if self.liveness.keys() == members.keys():
            return
        added = [capture_id for capture_id in members if capture_id not in self.liveness]
        self._cluster.rng.shuffle(added)
        self.liveness = {capture_id: seen for capture_id, seen in self.liveness.items() if capture_id in members}
        self.liveness.update(dict.fromkeys(added))
        for span in self._changefeed.spans.values():
            if span.node not in members:
                span.node = ""

    def _heartbeat(self, members):
        """A heartbeat marks the target by the time of the next one, and the scheduler learns that by the one after.

        claim_a_classic_drain_marks_and_empties_its_capture
        claim_a_classic_mark_outlasts_the_owner
        """
        for capture in members.values():
            if capture.obeys():
                self.liveness[capture.id] = capture.liveness
        told = members.get(self._told_to_stop)
        if told and told.obeys() and not told.liveness:
            self._cluster.set_liveness(told, 1)
        self._told_to_stop = self._target

    def _schedule(self, now, members):
        is_full = len(self._tasks) >= _TASKS_MAX  # a finished task still counts in this tick
        self._tasks &= self._under_way
        tasks = self._place()
        if not tasks and not is_full:
            tasks = self._drain() or self._wished() or self._rebalance() or self._balance(now)
        for span, capture_id in tasks:
            self._tasks.add(span.key)
            if span.node != capture_id:
                self._cluster.move_span(self._changefeed, span, members[capture_id])

    # ---- the five schedulers: each returns a list of (table, id of its destination)

    def _place(self):
        """Round robin over the unmarked captures, whatever their load.

        claim_classic_places_no_new_table_on_a_marked_capture
        """
        absent = [span for span in self._changefeed.spans.values() if not span.node and span.key not in self._under_way]
        unmarked = [each for each in self._in_map_order() if not self.liveness[each]] if absent else []
        if not unmarked:
            return []
        return [(span, unmarked[index % len(unmarked)]) for index, span in enumerate(absent[:_PLACE_MAX])]

    def _drain(self):
        """Empties the target, or else any marked capture. Another marked capture is a destination like any other.

        The tick that clears the target yields nothing, so only then can a wish catch a table between two marks.

        claim_a_classic_drain_moves_ten_tables_at_a_time
        claim_a_classic_drain_moves_tables_to_the_emptiest_capture
        claim_a_classic_drain_fills_another_marked_capture
        claim_two_marked_classic_captures_pass_tables_back_and_forth
        claim_single_moves_empty_two_marked_classic_captures
        """
        if not self._target and self._has_mark():
            self._target = next(each for each in self._in_map_order() if self.liveness[each])
        if not self._target or not self._all_replicate():
            return []
        load = {each: len(tables) for each, tables in self._replicating().items() if each != self._target}
        tables = self._tables_on(self._target)[:_TASKS_MAX]
        if not tables or not load:
            self._target = None
            return []
        return self._to_least_loaded(tables, load)

    def _wished(self):
        """Drops the wishes that cannot be met now. Those for which there is no free place stay queued.

        claim_classic_drops_a_move_to_a_marked_capture
        claim_classic_drops_a_move_of_a_table_that_is_under_way
        claim_classic_queues_moves_beyond_ten
        """
        tasks = []
        for key, capture_id in sorted(self._wishes.items()):
            span = self._changefeed.spans.get(key[1:])
            is_possible = span and self._replicates(span) and self.liveness.get(capture_id) == 0
            has_place = len(self._tasks) + len(tasks) < _TASKS_MAX
            if is_possible and has_place:
                tasks.append((span, capture_id))
            if not is_possible or has_place:
                del self._wishes[key]
        return tasks

    def _rebalance(self):
        """Balances without a limit, once all tables replicate."""
        if self._has_mark():
            self._wants_rebalance = False
        if not self._wants_rebalance or not self._all_replicate():
            return []
        tasks = self._surplus()
        self._wants_rebalance = not tasks
        return tasks

    def _balance(self, now):
        """Looks on a timer, and after a look that yielded moves at each turn. A timed look beside a mark is lost.

        claim_classic_balance_refills_an_empty_capture
        claim_a_new_classic_owner_balances_at_once
        claim_a_classic_mark_stops_the_balance
        """
        if not self._keeps_balancing:
            if now < self._balance_ms:
                return []
            self._balance_ms = now + self._cluster.durations.balance_ms
        if self._has_mark():
            return []
        tasks = self._surplus()
        self._keeps_balancing = bool(tasks)
        return tasks[:_TASKS_MAX - len(self._tasks)]

    def _surplus(self):
        """Moves what each capture has above the rounded-up average, chosen at random, to the least loaded."""
        share = math.ceil(len(self._changefeed.spans) / len(self.liveness))
        surplus, load = [], {}
        for capture_id, tables in self._replicating().items():
            surplus += self._cluster.rng.sample(tables, max(len(tables) - share, 0))
            load[capture_id] = min(len(tables), share)
        return self._to_least_loaded(surplus, load)

    def _to_least_loaded(self, tables, load):
        tasks = []
        for span in tables:
            capture_id = min(load, key=lambda each: (load[each], self._cluster.rng.random()))
            load[capture_id] += 1
            tasks.append((span, capture_id))
        return tasks

    # ---- what the scheduler believes

    def _in_map_order(self):
        """The capture ids as Go walks a small map: from a random one of its slots. So the first is not even."""
        ids = list(self.liveness)
        start = self._cluster.rng.randrange(max(len(ids), _GO_MAP_SLOTS))
        return ids[start:] + ids[:start]

    def _has_mark(self):
        return any(self.liveness.values())

    def _replicates(self, span):
        return bool(span.node) and span.key not in self._under_way

    def _all_replicate(self):
        return not self._under_way and all(span.node for span in self._changefeed.spans.values())

    def _tables_on(self, capture_id):
        return [span for span in self._changefeed.spans.values() if span.node == capture_id]

    def _replicating(self):
        """The tables of each listed capture that are not under way."""
        tables = {capture_id: [] for capture_id in self._in_map_order()}
        for span in filter(self._replicates, self._changefeed.spans.values()):
            tables[span.node].append(span)
        return tables
