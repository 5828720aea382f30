"""Finds the alarms that ticdc-drain has raised, because a false alarm is a fault.

An alarm is a Warning, which goes by its reason, or a finished report that marks a changefeed, which goes by "atRisk".
The two alarms in RISK make a user compare all data, so every scenario is checked for them, whatever its faults are.
"""

import contextlib
import contextvars
from collections.abc import Iterable, Iterator

RISK = ("RowsAtRisk", "atRisk")
# A failed check of the controller raises these, depending on how far the rollout has come.
FAILED_CHECK = ("Refused", "ProtectionLost", "NotReady")
# On a busy machine, a simulated TiCDC can take over 10 s to start. The Warning NotReady then has some of these words.
_SLOW_START = ("no TiCDC gives a valid status", "TiCDC has not started in this pod yet", "No action is needed yet")

_expected: contextvars.ContextVar[tuple[str, ...]] = contextvars.ContextVar("expected", default=())
_may_risk_rows: contextvars.ContextVar[bool] = contextvars.ContextVar("may_risk_rows", default=False)


@contextlib.contextmanager
def _setting(variable: contextvars.ContextVar, value: object) -> Iterator[None]:
    token = variable.set(value)
    try:
        yield
    finally:
        variable.reset(token)


@contextlib.contextmanager
def expect_only(*names: str) -> Iterator[None]:
    """Allows no other alarms in a block, whatever its scenario expects."""
    with _setting(_expected, names), _setting(_may_risk_rows, False):
        yield


@contextlib.contextmanager
def expect(*names: str) -> Iterator[None]:
    """Allows these alarms in a block or, as a decorator, in a scenario."""
    with _setting(_expected, (*_expected.get(), *names)):
        yield


@contextlib.contextmanager
def expect_risk() -> Iterator[None]:
    """Allows the alarms in RISK. Unlike expect(), it does not claim that a scenario with a fault raises no others."""
    with _setting(_may_risk_rows, True):
        yield


def are_named() -> bool:
    """True if the running scenario has named the alarms that it expects."""
    return bool(_expected.get())


def _is_expected(name: str) -> bool:
    return name in _expected.get() or (name in RISK and _may_risk_rows.get())


def _is_alarm(event: dict) -> bool:
    if event.get("reason") in RISK:
        return True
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


def _assert_expected(raised: Iterable[tuple[str, str]]) -> None:
    unexpected = [f"{name}: {text}" for name, text in raised if not _is_expected(name)]
    assert not unexpected, "\n".join(["unexpected alarms:", *unexpected])


def assert_are_expected(events: list[dict], drains: list[dict]) -> None:
    _assert_expected(_raised(events, drains))


def assert_risk_is_expected(events: list[dict], drains: list[dict], log_lines: Iterable[str] = ()) -> None:
    """Checks only the alarms in RISK. A sidecar's log also shows a RowsAtRisk that the API server has not stored."""
    stored = [(name, text) for name, text in _raised(events, drains) if name in RISK]
    logged = [("RowsAtRisk", line) for line in log_lines if '"event":"rows_at_risk"' in line]
    _assert_expected(stored + logged)
