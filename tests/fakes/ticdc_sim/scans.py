"""The scan with which a table catches up on its new capture, after a move or a stop.

All captures share TiKV's capacity for scans: a number of slots, given out in the order of arrival.
"""

import heapq
import random

_TABLE_ID_BITS = 64


class Scans:
    """lengths_ms: each part of a table draws one of these. slots: scans at a time, or 0 for no limit."""

    def __init__(self, lengths_ms=(0,), slots=0):
        self._lengths_ms = lengths_ms
        self._free_ms = [0.0] * slots  # a heap: when each slot is free

    def book(self, table_id, now, part=0):
        """Queues the table's scan, and returns the time at which it ends."""
        length_ms = random.Random(table_id + (part << _TABLE_ID_BITS)).choice(self._lengths_ms)
        if not self._free_ms:
            return now + length_ms
        end_ms = max(now, self._free_ms[0]) + length_ms
        heapq.heapreplace(self._free_ms, end_ms)
        return end_ms
