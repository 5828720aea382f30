"""Waiting for a time, for workers or for a condition. Each wait ends early when the run is interrupted."""

import concurrent.futures
import contextlib
import threading
import time
from typing import TypeVar

POLL_S = 0.05
interrupted = threading.Event()
Result = TypeVar("Result")


class Interrupted(Exception):
    """The user has ended the run."""


class BadResponse(Exception):
    """TiCDC did not respond, or not with what was asked for."""


def check_interrupt():
    """Raises Interrupted if the user has ended the run."""
    if interrupted.is_set():
        raise Interrupted()


def sleep(seconds: float) -> None:
    """Lets this time pass in short steps, because a signal that another thread receives does not wake this thread."""
    end = time.monotonic() + seconds
    check_interrupt()
    while (remaining := end - time.monotonic()) > 0:
        time.sleep(min(remaining, POLL_S))
        check_interrupt()


def results_of(futures: list[concurrent.futures.Future[Result]]) -> list[Result]:
    """Waits for all workers, in short steps as sleep() does. The workers notice an interrupt themselves."""
    while concurrent.futures.wait(futures, POLL_S).not_done:
        pass
    return [future.result() for future in futures]


def until(what, probe, seconds=60):
    """Returns the first true result of probe(). A bad response is tried again, as elections cause them."""
    deadline = time.monotonic() + seconds
    while True:
        check_interrupt()
        detail = ""
        try:
            if result := probe():
                return result
        except BadResponse as error:
            detail = f" ({error})"
        assert time.monotonic() < deadline, f"not within {seconds} s: {what}{detail}"
        time.sleep(POLL_S)


def stays(what, probe, expected, seconds=1.5):
    """Fails unless probe() returns the expected value throughout. The default is 30 ticks of a classic owner."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        check_interrupt()
        expect(what, probe(), expected)
        time.sleep(POLL_S)


def settles_at(what, probe, expected):
    """Fails unless probe() reaches the expected value, and keeps it."""
    with contextlib.suppress(AssertionError):  # stays() then reports the value that it has instead
        until(what, lambda: probe() == expected, 20)
    stays(what, probe, expected)


def expect(what, actual, expected):
    """Fails with both values unless they are equal."""
    assert actual == expected, f"{what}: {actual!r}, expected {expected!r}"
