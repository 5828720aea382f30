#!/usr/bin/env python3
"""No files of pkg-c/ call each other in a circle: by the symbols that their object files define and need.
No modules (a C file with its header) include each other in a circle, either, outside the folders in EXEMPT.

usage: circles.py BUILD"""
import pathlib
import re
import subprocess
import sys

objects = sorted(pathlib.Path(sys.argv[1], "pkg-c").rglob("*.o"))
defined, needed = {}, {path: set() for path in objects}
for line in subprocess.run(["nm", "--print-file-name", *objects], check=True, capture_output=True, text=True).stdout.splitlines():
    path, (kind, symbol) = pathlib.Path(line.partition(":")[0]), line.split()[-2:]
    if kind == "U":
        needed[path].add(symbol)
    elif kind.isupper():
        defined[symbol] = path
calls = {path: {defined[symbol] for symbol in symbols if symbol in defined} - {path} for path, symbols in needed.items()}

sources, includes = pathlib.Path(__file__).resolve().parents[2] / "pkg-c", {}
# In these folders, the parts of a module include its header for the types, and the module includes theirs.
EXEMPT = ("coordinator", "net", "settings")
for path in sources.rglob("*.[ch]"):
    if path.parent.name in EXEMPT:
        continue
    module = path.relative_to(sources).with_suffix("")
    headers = map(pathlib.Path, re.findall(r'(?m)^#include "(.*)\.h"', path.read_text()))
    includes.setdefault(module, set()).update(set(headers) - {module})

for verb, uses in ("calls", calls), ("includes", includes):
    # What uses nothing that is left goes, again and again: the rest are circles, and what uses them.
    while bottom := [path for path in uses if not uses[path] & uses.keys()]:
        for path in bottom:
            del uses[path]
    while top := [path for path in uses if not any(path in others for others in uses.values())]:
        for path in top:
            del uses[path]
    for path, others in sorted(uses.items()):
        print(f"circle: {path.stem} {verb} {', '.join(sorted(other.stem for other in others & uses.keys()))}")
sys.exit(bool(calls or includes))
