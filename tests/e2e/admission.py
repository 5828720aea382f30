"""Lets a scenario begin only while the processors have time to spare.

Scenarios run in real time. On a saturated machine the simulators respond seconds late, and healthy drains miss their
deadlines. No fixed number of parallel scenarios prevents that, because some mostly wait, and others mostly compute.
The kernel reports the whole machine, so in a container with a CPU limit, only PARALLEL limits them.
"""

import time
from collections.abc import Callable

# With a third as much again in the kernel, this leaves room for the bursts of the scenarios that are running.
USER_SHARE_MAX = 0.4
SAMPLE_S = 0.5
# So many scenarios may always run, so that other programs on the machine cannot stop the tests.
ALWAYS_ADMITTED = 3


def _processor_ticks() -> tuple[int, int]:
    """Returns the time of all processors in user mode, and in all. The former leaves out processes with `nice`."""
    with open("/proc/stat", encoding="ascii") as stat:
        ticks = [int(field) for field in stat.readline().split()[1:9]]
    return ticks[0], sum(ticks)


def sample_user_share() -> float:
    user_before, total_before = _processor_ticks()
    time.sleep(SAMPLE_S)  # the length of the sample
    user, total = _processor_ticks()
    return (user - user_before) / max(total - total_before, 1)


def wait_for_room(count_running: Callable[[], int], limit: int,
                  sample: Callable[[], float] = sample_user_share) -> None:
    """Returns when one more scenario may begin. Its sample shows the start of the scenario that began before."""
    while count_running() >= min(limit, ALWAYS_ADMITTED):
        if sample() <= USER_SHARE_MAX and count_running() < limit:
            return
