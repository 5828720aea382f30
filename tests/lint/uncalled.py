#!/usr/bin/env python3
"""Each public function of the product has a caller in the product. The compiler checks the static functions."""
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
# A test program runs many loops, so it must close their sockets, and find the ports that the kernel has chosen.
# Only tests check the invariants of the core.
FOR_TESTS = {"td_core_broken_invariant", "td_loop_free", "td_http_client_free", "td_http_server_port"}
COMMENT_OR_STRING = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'""", re.DOTALL)
# A declaration or definition begins in the first column. A call never does.
DECLARATION = re.compile(r"^(?!typedef)(?:\[\[\w+\]\] )?(?:\w[\w *]*[ *])?(td_\w+)\(", re.MULTILINE)


def main():
    paths = [path for folder in ("cmd", "pkg-c") for path in (ROOT / folder).rglob("*.[ch]")]
    code = "\n".join(COMMENT_OR_STRING.sub("", path.read_text()) for path in paths)
    used = set(re.findall(r"(?<!struct )\btd_\w+", DECLARATION.sub("", code)))
    uncalled = set(DECLARATION.findall(code)) - used
    for name in sorted(uncalled - FOR_TESTS):
        print(f"{name} has no caller in the product")
    for name in sorted(FOR_TESTS - uncalled):
        print(f"{name} is not only for tests: remove it from FOR_TESTS")
    return uncalled != FOR_TESTS


if __name__ == "__main__":
    sys.exit(main())
