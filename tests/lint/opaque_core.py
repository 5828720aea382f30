#!/usr/bin/env python3
"""Other folders read the core only through its status and its questions, and so read none of its clocks.

They may hold a struct td_core, so its definition is public. This check compiles them with one that hides all members.

usage: opaque_core.py COMPILER [FLAG ...]
"""
import pathlib
import re
import subprocess
import sys
import tempfile

SOURCES = pathlib.Path(__file__).resolve().parents[2] / "pkg-c"
HEADER = "core/core_state.h"
DEFINITION = re.compile(r"^struct td_core \{.*?^\};", re.M | re.S)


def compiles_without_members(compiler: list[str]) -> bool:
    opaque, count = DEFINITION.subn("struct td_core { char hidden; };", (SOURCES / HEADER).read_text())
    if count != 1:
        sys.exit(f"{HEADER} does not define struct td_core")
    users = [path for path in SOURCES.rglob("*.c") if path.parent.name != "core" and "core" in path.read_text()]
    with tempfile.TemporaryDirectory() as folder:
        header = pathlib.Path(folder, HEADER)
        header.parent.mkdir()
        header.write_text(opaque)
        return subprocess.run([*compiler, "-iquote", folder, "-fsyntax-only", *users], check=False).returncode == 0


if __name__ == "__main__":
    if not compiles_without_members(sys.argv[1:]):
        sys.exit("Outside core/, use td_core_status() or a question in place of a member of the core.")
