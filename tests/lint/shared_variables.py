#!/usr/bin/env python3
"""The header of each shell file in cmd/plugin names the shared variables that the file sets.

A variable is shared if a function of another file may read it without having set it. All variables of sh are global, so
two files that only happen to use the same name count, too. What a subshell sets counts only for the functions that it
calls. In a header, pod_* stands for several names.

usage: shared_variables.py [--write]"""
import collections
import json
import pathlib
import re
import subprocess
import sys
import textwrap

SOURCE = pathlib.Path(__file__).resolve().parents[2] / "cmd/plugin"
HEADER = re.compile(r"^# Sets (no shared variable|these shared variables:[^.]*)\.$", re.MULTILINE)
FAMILIES = {"pods.sh": "pod_", "drains.sh": "drain_", "release.sh": "template_"}


def statements_of(script):
    return json.loads(subprocess.check_output(["shfmt", "-p", "--to-json"], input=script))["Stmts"]


# shfmt prints an operator as an internal number, so these examples ask for it.
ASSIGNING_OPERATORS = [word["Parts"][0]["Exp"]["Op"] for word in statements_of(b"${a=b} ${a:=b}")[0]["Cmd"]["Args"]]


class Function:
    """What a function, or another statement at the top of a file, does with variables. It reads shfmt's syntax tree."""

    def __init__(self, path, statement):
        self.path = path
        self.name = statement["Cmd"].get("Name", {}).get("Value")
        self.inputs = set()
        self.outputs = set()
        self.subshell_outputs = set()
        self.words = set()  # each can be the name of a function that it calls, or passes on
        self.visit(statement, set(), self.outputs)

    def visit(self, node, known, outputs):
        """`known` has the variables that are certainly set before the node. Returns those that are set after it."""
        if isinstance(node, list):
            for child in node:
                known = self.visit(child, known, outputs)
        if not isinstance(node, dict):
            return known

        kind = node.get("Type")
        if kind in ("Subshell", "CmdSubst"):
            self.visit(node.get("Stmts"), known, self.subshell_outputs)
            return known
        if kind == "BinaryCmd":
            known = self.visit(node["X"], known, outputs)
            self.visit(node["Y"], known, outputs)
            return known
        if kind == "CaseClause":
            self.visit(node["Word"], known, outputs)
            branches = [self.visit(item, known, outputs) for item in node["Items"]]
            has_default = literal(node["Items"][-1]["Patterns"][0]) == "*"
            return set.intersection(*branches) if has_default else known
        if "Then" in node and node.get("Cond"):
            known = self.visit(node["Cond"], known, outputs)
            return self.visit(node["Then"], known, outputs) & self.visit(node.get("Else"), known, outputs)

        words = [literal(word) for word in node.get("Args") or []] if kind == "CallExpr" else []
        self.words.update(words)
        if words[:1] == ["trap"]:  # its text runs later, when any variable may have changed
            self.inputs.update(re.findall(r"\$\{?(\w+)", words[1]))
        self.inputs |= read_by(node) - known
        outputs |= set_by(node)
        return self.visit(list(node.values()), known, outputs) | set_by(node)


def literal(word):
    return word["Parts"][0].get("Value", "")


def variables(words):
    return {word for word in words if re.fullmatch(r"[A-Za-z]\w*", word)}


def read_by(node):
    if node.get("Type") == "ParamExp":
        return {node["Param"]["Value"]}
    if node.get("Type") in ("ArithmExp", "BinaryArithm"):
        return variables(literal(node[side]) for side in "XY" if "Parts" in node.get(side, {}))
    return set()


def set_by(node):
    if node.get("Type") == "WordIter":
        return {node["Name"]["Value"]}
    if node.get("Type") == "ParamExp" and node.get("Exp", {}).get("Op") in ASSIGNING_OPERATORS:
        return {node["Param"]["Value"]}
    if node.get("Type") != "CallExpr":
        return set()
    if not node.get("Args"):
        return {assignment["Name"]["Value"] for assignment in node["Assigns"]}
    command, *arguments = map(literal, node["Args"])
    if command == "export":
        return variables(argument.partition("=")[0] for argument in arguments if "=" in argument)
    return variables(arguments) if command in ("read", "read_row") else set()


def parse(path):
    return [Function(path, statement) for statement in statements_of(path.read_bytes())]


def called_by(caller, functions):
    called = [caller]
    for function in called:
        called += [other for other in functions if other.name in function.words and other not in called]
    return called


def inputs_outside(path, functions):
    return {name for function in functions if function.path != path for name in function.inputs}


def header(path, names):
    family = {name for name in names if name.startswith(FAMILIES.get(path.name, ()))}
    if len(family) > 1:
        names = names - family | {FAMILIES[path.name] + "*"}
    text = f"Sets these shared variables: {', '.join(sorted(names))}." if names else "Sets no shared variable."
    return textwrap.fill(text, 100, initial_indent="# ", subsequent_indent="# ")


def shared_by_file(functions):
    shared = collections.defaultdict(set)
    for function in functions:
        path = function.path
        shared[path] |= function.outputs & inputs_outside(path, functions)
        if function.subshell_outputs:
            shared[path] |= function.subshell_outputs & inputs_outside(path, called_by(function, functions))

    # A file also names a variable that it alone reads, if another file sets it too.
    all_shared = set().union(*shared.values())
    for function in functions:
        shared[function.path] |= function.outputs & all_shared
    return shared


def main():
    functions = [function for path in sorted(SOURCE.rglob("*.sh")) for function in parse(path)]
    has_failed = False
    for path, names in shared_by_file(functions).items():
        text = path.read_text(encoding="utf-8")
        corrected, found = HEADER.subn(header(path, names), text, count=1)
        if found and corrected == text:
            continue
        if found and sys.argv[1:] == ["--write"]:
            path.write_text(corrected, encoding="utf-8")
        else:
            print(f"{path}: its header must say:\n{header(path, names)}")
            has_failed = True
    if has_failed:
        print("To correct the existing headers, run: python3 tests/lint/shared_variables.py --write && make assemble")
    return has_failed


if __name__ == "__main__":
    sys.exit(main())
