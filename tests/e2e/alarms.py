"""Finds the alarms that ticdc-drain has raised, because a false alarm is a fault.

An alarm is a Warning, which goes by its reason, or a finished report that marks a changefeed, which goes by "atRisk".
"""

import contextlib
import contextvars
from collections.abc import Iterator

RISK = ("RowsAtRisk", "atRisk")
# A failed check of the controller raises these, depending on how far the rollout has come.
FAILED_CHECK = ("Refused", "ProtectionLost", "NotReady")
# On a busy machine, a simulated TiCDC can take over 10 s to start. The Warning NotReady then has some of these words.
_SLOW_START = ("no TiCDC gives a valid status", "TiCDC has not started in this pod yet", "No action is needed yet")

_expected: contextvars.ContextVar[tuple[str, ...]] = contextvars.ContextVar("expected", default=())


@contextlib.contextmanager
def expect_only(*names: str) -> Iterator[None]:
    """Allows no other alarms in a block, whatever its scenario expects."""
    token = _expected.set(names)
    try:
        yield
    finally:
        _expected.reset(token)


@contextlib.contextmanager
def expect(*names: str) -> Iterator[None]:
    """Allows these alarms in a block or, as a decorator, in a scenario."""
    with expect_only(*_expected.get(), *names):
        yield


def are_named() -> bool:
    """True if the running scenario has named the alarms that it expects."""
    return bool(_expected.get())


def _is_alarm(event: dict) -> bool:
    if event["type"] != "Warning" or event.get("reportingComponent") != "ticdc-drain":
        return False
    return event["reason"] != "NotReady" or not any(words in event["message"] for words in _SLOW_START)


def _raised(events: list[dict], drains: list[dict]) -> Iterator[tuple[str, str]]:
    for event in filter(_is_alarm, events):
        yield event["reason"], event["message"]
    for drain in drains:
        status = drain.get("status", {})
        for entry in status.get("laggingChangefeeds", []):
            if entry.get("atRisk") and "completionTime" in status:
                yield "atRisk", f"{drain['metadata']['name']} marks {entry['changefeed']}"


def assert_are_expected(events: list[dict], drains: list[dict]) -> None:
    unexpected = [f"{name}: {text}" for name, text in _raised(events, drains) if name not in _expected.get()]
    assert not unexpected, "\n".join(["unexpected alarms:", *unexpected])
