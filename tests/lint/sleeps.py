#!/usr/bin/env python3
"""A fixed sleep needs a comment on its line that says why time itself is the subject. Otherwise wait for a condition.

A sleep directly in a while loop is the pause between two polls, and needs none.

usage: sleeps.py FILE ..."""
import ast
import sys


def is_sleep(node):
    return isinstance(node, ast.Call) and ast.unparse(node.func) in ("time.sleep", "sleep")


def fixed_sleeps(text):
    nodes = list(ast.walk(ast.parse(text)))
    pauses = [statement.value for loop in nodes if isinstance(loop, ast.While)
              for statement in loop.body if isinstance(statement, ast.Expr)]
    return [node for node in nodes if is_sleep(node) and node not in pauses]


def main():
    unexplained = 0
    for path in sys.argv[1:]:
        with open(path, encoding="utf-8") as file:
            text = file.read()
        for sleep in fixed_sleeps(text):
            if "  # " not in text.splitlines()[sleep.lineno - 1]:
                print(f"{path}:{sleep.lineno}: a fixed sleep. Use wait_for(), or say why time itself is the subject")
                unexplained += 1
    return unexplained > 0


if __name__ == "__main__":
    sys.exit(main())
