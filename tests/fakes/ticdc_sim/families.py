"""What differs between the families of TiCDC, as data, and the durations of the model.

N0 answers the drain call from a counter, N1 drains natively, M is N0 plus an explicit maintainer move and without a balance scheduler.
C is the classic architecture: see classic.py.
"""

from dataclasses import dataclass


@dataclass(frozen=True)
class Family:
    name: str
    version: str
    native_drain: bool
    moves_maintainers: bool
    balances: bool
    exit_code: int  # after SIGTERM
    classic: bool = False
    records_operations: bool = False  # see operations.py
    maintainer_balance_ms: int = 60000  # up to v8.5.7; later, debug.scheduler.check-balance-interval
    maintainer_balance_batch: int = 10000  # up to v8.5.7; later, debug.scheduler.max-task-concurrency


FAMILIES = {
    "C": Family("C", "v8.5.0", native_drain=False, moves_maintainers=False, balances=False, exit_code=0, classic=True),
    "N0": Family("N0", "v8.5.6", native_drain=False, moves_maintainers=False, balances=True, exit_code=1),
    "N1": Family("N1", "v8.5.8", native_drain=True, moves_maintainers=False, balances=True, exit_code=0,
                 maintainer_balance_ms=15000, maintainer_balance_batch=10, records_operations=True),
    "M": Family("M", "v8.5.7-12-g3f1c2ab", native_drain=False, moves_maintainers=True, balances=False, exit_code=0,
                records_operations=True),
}


@dataclass(frozen=True)
class Durations:
    """All in milliseconds. Phases of a move are shares of move_ms, so that a move takes move_ms whatever the tick."""

    move_ms: int = 600
    maintainer_move_ms: int = 0  # 0: as move_ms
    ttl_ms: int = 10000
    stop_ms: int = 300
    silence_ms: int = 300  # of a new process: its port is open, and nothing responds
    register_ms: int = 200
    elect_ms: int = 150
    bootstrap_ms: int = 1000
    balance_ms: int = 60000  # C: debug.scheduler.check-balance-interval
