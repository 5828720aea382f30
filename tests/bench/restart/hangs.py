"""Tells a hung changefeed from a changefeed that is only late."""

HUNG_S = 30  # TiCDC repeats a lost request after 10 s, and a lease lasts as long


class Hangs:
    """A changefeed is hung if it runs, and its checkpoint has stood still for HUNG_S."""

    def __init__(self) -> None:
        self.hung: set[str] = set()
        self._first_seen_s: dict[tuple[str, int], float] = {}  # by changefeed and checkpoint

    def note(self, running_checkpoints: dict[str, int], now_s: float) -> None:
        self._first_seen_s = {key: self._first_seen_s.get(key, now_s) for key in running_checkpoints.items()}
        self.hung = {name for (name, _), seen_s in self._first_seen_s.items() if now_s - seen_s >= HUNG_S}
