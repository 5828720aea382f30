#!/usr/bin/env python3
"""A question changes nothing: each function of the core that returns an answer takes a const core. So the order of
conditions cannot decide what is sent."""
import pathlib
import re
import sys

SOURCES = pathlib.Path(__file__).resolve().parents[2] / "pkg-c"
DEFINITION = re.compile(r"^(?:static )?(?P<result>\w[\w *]*?) ?(?P<name>\b\w+)\((?P<parameters>[^;{]*)\)\n\{", re.M)
WRITABLE_CORE = re.compile(r"(?<!const )struct td_core \*")
# The driver's loop runs the states, and takes their requests, with one call.
ACTS_AND_ANSWERS = "td_core_next_request"


def find_faults():
    for path in sorted(SOURCES.glob("core/*.[ch]")):
        for function in DEFINITION.finditer(path.read_text()):
            answers = function["result"] != "void" and function["name"] != ACTS_AND_ANSWERS
            if answers and WRITABLE_CORE.search(function["parameters"]):
                yield (f"{path}: {function['name']}() returns an answer, so its core must be const. "
                       "If it also acts, move that into a function that returns void.")


if __name__ == "__main__":
    sys.exit("\n".join(find_faults()) or None)
