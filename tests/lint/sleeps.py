#!/usr/bin/env python3
"""A scenario waits for an event, and never for a margin of time. So it has no fixed sleep, and gives no wait a number
as its limit. A longer limit is written with PATIENCE_S.

A sleep directly in a while loop is the pause between two polls, and is allowed.

usage: sleeps.py FILE ..."""
import ast
import sys

# The position of the limit among the arguments of each wait. The others take it only as `timeout`.
LIMIT_POSITIONS = {"wait_for": 2, "wait_replaced": 2, "end": 0, "drained": 0}
WAITS = (*LIMIT_POSITIONS, "undrained", "wait_phase", "wait_reason")


def called_name(node):
    return ast.unparse(node.func).rpartition(".")[2] if isinstance(node, ast.Call) else None


def is_number(node):
    return isinstance(node, ast.Constant) and isinstance(node.value, int | float)


def fixed_sleeps(nodes):
    pauses = [statement.value for loop in nodes if isinstance(loop, ast.While)
              for statement in loop.body if isinstance(statement, ast.Expr)]
    return [node for node in nodes if called_name(node) == "sleep" and node not in pauses]


def has_own_limit(wait):
    limits = [keyword.value for keyword in wait.keywords if keyword.arg == "timeout"]
    position = LIMIT_POSITIONS.get(called_name(wait), len(wait.args))
    limits += wait.args[position:position + 1]
    return any(map(is_number, limits))


def find_margins(text):
    """Returns (line, advice) for each margin of time."""
    nodes = list(ast.walk(ast.parse(text)))
    waits = [node for node in nodes if called_name(node) in WAITS]
    sleeps = [(sleep.lineno, "a fixed sleep. Use wait_for()") for sleep in fixed_sleeps(nodes)]
    limits = [(wait.lineno, "a wait with its own limit. Check durations in virtual time")
              for wait in waits if has_own_limit(wait)]
    return sorted(sleeps + limits)


def main():
    has_margins = False
    for path in sys.argv[1:]:
        with open(path, encoding="utf-8") as file:
            for line, advice in find_margins(file.read()):
                print(f"{path}:{line}: {advice}")
                has_margins = True
    return has_margins


if __name__ == "__main__":
    sys.exit(main())
