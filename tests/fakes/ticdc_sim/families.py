"""What differs between the families of TiCDC, as data, and the durations of the model.

N0 answers the drain call from a counter, N1 drains natively, M is N0 plus an explicit maintainer move and without a balance scheduler.
C is the classic architecture: see classic.py.

N2 and C2 are the later versions of N1 and C, written from the branches release-8.5. N2 has write leases and quick
unlisting (leases.py), can skip a CREATE TABLE (new_tables.py), and stores a lost checkpoint (pauses.py). In both, reads
need the password, too (routes.py, endpoints.py). With --keyspaces and --version v26.9.0, N2 stands for that line.
"""

from dataclasses import dataclass, replace


@dataclass(frozen=True)
class Family:
    name: str
    version: str
    native_drain: bool
    moves_maintainers: bool
    balances: bool
    exit_code: int  # after SIGTERM
    classic: bool = False
    is_later: bool = False
    records_operations: bool = False  # see operations.py
    maintainer_balance_ms: int = 60000  # up to v8.5.7; later, debug.scheduler.check-balance-interval
    maintainer_balance_batch: int = 10000  # up to v8.5.7; later, debug.scheduler.max-task-concurrency

    @property
    def has_leases(self) -> bool:
        return self.is_later and not self.classic


FAMILIES = {
    "C": Family("C", "v8.5.0", native_drain=False, moves_maintainers=False, balances=False, exit_code=0, classic=True),
    "N0": Family("N0", "v8.5.6", native_drain=False, moves_maintainers=False, balances=True, exit_code=1),
    "N1": Family("N1", "v8.5.8", native_drain=True, moves_maintainers=False, balances=True, exit_code=0,
                 maintainer_balance_ms=15000, maintainer_balance_batch=10, records_operations=True),
    "M": Family("M", "v8.5.7-12-g3f1c2ab", native_drain=False, moves_maintainers=True, balances=False, exit_code=0,
                records_operations=True),
}
FAMILIES["C2"] = replace(FAMILIES["C"], name="C2", version="v8.5.9", is_later=True)
FAMILIES["N2"] = replace(FAMILIES["N1"], name="N2", version="v8.5.9", is_later=True)


@dataclass(frozen=True)
class Durations:
    """All in milliseconds. Phases of a move are shares of move_ms, so that a move takes move_ms whatever the tick."""

    move_ms: int = 600
    maintainer_move_ms: int = 0  # 0: as move_ms
    ttl_ms: int = 10000
    stop_ms: int = 300
    silence_ms: int = 300  # of a new process: its port is open, and nothing responds
    register_ms: int = 200
    opening_ms: int = 0  # from its registration until it has opened its sinks, unless it is among the first
    elect_ms: int = 150
    bootstrap_ms: int = 1000
    balance_ms: int = 60000  # C: debug.scheduler.check-balance-interval
