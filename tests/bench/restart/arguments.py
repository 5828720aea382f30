"""Reads the variables of make bench-restart. Each message names the variable, its value and the fix."""

import dataclasses
import pathlib

from cases import CASES, HEALTHY, SIDES
from console import say
from option_file import Login, read_login
from results import read_runs
from targets import Program, Unusable

_ROUNDS_MAX = 100
_DEFAULT_OUT = "build/bench-restart"
_USAGE = f"""\
usage: make bench-restart CDC=path PD=host:port UPSTREAM=up.cnf [NAME=VALUE ...]

  CDC         TiCDC's program. docs/measure.md says where to get it, a PD and a TiDB.
  PD          A PD of that TiDB, without TLS.
  UPSTREAM    An option file of the mysql client that names TiDB. It can have a line password="...".
              Its user needs CREATE, DROP, ALTER, INDEX, SELECT, INSERT, UPDATE and DELETE
              on the databases ticdc_drain_bench_*.
  DOWNSTREAM  An option file that names a MySQL-compatible server without TLS. Its user needs
              those rights, also on tidb_cdc. TiCDC never gets its password.
              By default, the command starts a MariaDB of its own.
  NEWARCH     With 1, TiCDC runs its new architecture.
  CASE        A case of tests/bench/restart/cases.py, such as a hung sink. The default is {HEALTHY}.
  SIDES       Some of {','.join(SIDES)}. The default depends on the case.
  RUNS        Plays so many rounds, however long they take.
              The default is 3, or 1 for {HEALTHY} with NEWARCH=1.
  OUT         The folder for the results and logs. The default is {_DEFAULT_OUT}.
  KEEP        With 1, the logs of all runs stay.
  YES         With 1, the measurement also runs beside other changefeeds. Each of them with
              the default filter gets its tables, and could fail because of them."""


@dataclasses.dataclass(frozen=True)
class Arguments:
    program: Program
    upstream: Login
    downstream: Login | None
    case: str
    sides: tuple[str, ...]
    rounds: int | None
    out: pathlib.Path
    allows_other_changefeeds: bool = False


def _read_case(text: str) -> str:
    if text and text not in CASES:
        raise Unusable(f"CASE={text} is no case. Choose from: {' '.join(CASES)}")
    return text or HEALTHY


def _read_sides(text: str) -> tuple[str, ...]:
    sides = tuple(dict.fromkeys(text.replace(",", " ").split()))
    if not set(sides) <= set(SIDES):
        raise Unusable(f"SIDES={text} is not a list of sides. Choose from: {','.join(SIDES)}")
    return sides


def _read_rounds(text: str) -> int | None:
    if text and text not in map(str, range(1, _ROUNDS_MAX + 1)):
        raise Unusable(f"RUNS={text} is not a number from 1 to {_ROUNDS_MAX}. Give the runs of each side.")
    return int(text) if text else None


def _prepare_out(text: str) -> pathlib.Path:
    out = pathlib.Path(text or _DEFAULT_OUT)
    runs = out / "runs.csv"
    try:
        out.mkdir(parents=True, exist_ok=True)
        (out / ".writable").touch()
        (out / ".writable").unlink()
        if runs.exists():
            read_runs(runs)
    except OSError as error:
        raise Unusable(f"OUT={out} cannot be used: {error.strerror}. Name a folder that you may write to.") from None
    except ValueError as error:
        raise Unusable(f"OUT={out}: runs cannot be added to {runs}, because {error}. Name another folder.") from None
    return out


def read_arguments(words: list[str]) -> Arguments:
    """words: NAME=VALUE. An empty value is no value."""
    values = {name: value for name, _, value in (word.partition("=") for word in words) if value}
    if missing := [name for name in ("CDC", "PD", "UPSTREAM") if name not in values]:
        say(f"{_USAGE}\n")
        raise Unusable(f"Give {', '.join(missing)}.")
    newarch = values.get("NEWARCH", "0")
    if newarch not in ("0", "1"):
        raise Unusable(f"NEWARCH={newarch} is not 0 or 1. Give 1 for the new architecture.")
    yes = values.get("YES", "0")
    if yes not in ("0", "1"):
        raise Unusable(f"YES={yes} is not 0 or 1. Give 1 to run beside other changefeeds.")
    case = _read_case(values.get("CASE", ""))
    return Arguments(
        case=case,
        sides=_read_sides(values.get("SIDES", "")) or CASES[case].sides,
        rounds=_read_rounds(values.get("RUNS", "")),
        upstream=read_login("UPSTREAM", values["UPSTREAM"]),
        downstream=read_login("DOWNSTREAM", values["DOWNSTREAM"]) if "DOWNSTREAM" in values else None,
        program=Program(values["CDC"], values["PD"], newarch == "1"),
        out=_prepare_out(values.get("OUT", "")),
        allows_other_changefeeds=yes == "1")
