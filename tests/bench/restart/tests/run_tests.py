"""The tests of make bench-restart: make test-bench-restart [TEST=word].

A test is a function test_* in a file test_*.py. Its parameters name the fixtures that it gets. The tests of the whole
command mostly wait, so they run side by side. Meanwhile the others run in turn, so they may patch a module.
"""

import concurrent.futures
import contextlib
import importlib
import inspect
import pathlib
import secrets
import signal
import sys
import tempfile
import time
import traceback

from command import Command
from database import new_database
from servers import start_servers
from waiting import check_interrupt, interrupted, results_of


def find_tests(word):
    modules = [importlib.import_module(path.stem) for path in sorted(pathlib.Path(__file__).parent.glob("test_*.py"))]
    return [test for module in modules for name, test in vars(module).items()
            if name.startswith("test_") and word in f"{module.__name__}.{name}"]


def needs(test):
    return list(inspect.signature(test).parameters)


def fixture(name, servers):
    """Returns a context manager."""
    return {
        "folder": new_folder,
        "database": lambda: new_database(f"test_{secrets.token_hex(6)}", *servers),
        "command": lambda: Command(*servers),
    }[name]()


@contextlib.contextmanager
def new_folder():
    with tempfile.TemporaryDirectory() as folder:
        yield pathlib.Path(folder)


def passes(test, servers):
    name, began_s = f"{test.__module__}.{test.__name__}", time.monotonic()
    try:
        check_interrupt()
        with contextlib.ExitStack() as stack:
            test(*(stack.enter_context(fixture(need, servers)) for need in needs(test)))
    except Exception:  # a test may fail in any way, and must not stop the others
        if not interrupted.is_set():
            print(f"FAIL {name}\n{traceback.format_exc()}\n", end="", flush=True)
        return False
    print(f"ok   {name} ({time.monotonic() - began_s:.0f} s)\n", end="", flush=True)
    return True


def main():
    # A signal only sets a flag, so that each test still ends its processes.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: interrupted.set())
    word = " ".join(sys.argv[1:])
    tests = find_tests(word)
    if not tests:
        print(f"No test has {word} in its name.")
    slow = [test for test in tests if "command" in needs(test)]
    with contextlib.ExitStack() as stack:
        needs_servers = slow or any("database" in needs(test) for test in tests)
        servers = start_servers(stack) if needs_servers else None
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(len(slow) or 1))
        futures = [pool.submit(passes, test, servers) for test in slow]
        results = [passes(test, servers) for test in tests if test not in slow]
        results += results_of(futures)
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
