"""Process 1 of a made-up TiCDC container. It starts processes, runs a hook, and prints what became of them.

It reads JSON with `commands`, `hook` and `waits`. check_exit_timer.py starts it in a pid namespace of its own.
"""
import contextlib
import json
import os
import signal
import subprocess
import sys
import time


def wait_for_timers(processes):
    """Process 1 inherits what the hook has left behind."""
    known = {1, *(process.pid for process in processes)}
    while left := {int(name) for name in os.listdir("/proc") if name.isdecimal()} - known:
        for pid in left:
            with contextlib.suppress(ChildProcessError):
                os.waitpid(pid, 0)


def was_killed(process):
    """A pending SIGKILL wins over this SIGTERM, so the answer does not depend on timing."""
    process.terminate()
    return process.wait() == -signal.SIGKILL


def main():
    if os.getpid() != 1:
        sys.exit("Outside of its own pid namespace, the hook could end a real TiCDC.")
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGABRT])
    case = json.load(sys.stdin)
    processes = {command: subprocess.Popen(command.split()) for command in case["commands"]}
    began = time.monotonic()
    hook = subprocess.run(case["hook"], capture_output=True, check=False)
    if case["waits"]:
        wait_for_timers(processes.values())
    json.dump({"code": hook.returncode, "seconds": time.monotonic() - began,
               "killed": [command for command, process in processes.items() if was_killed(process)],
               "is_aborted": signal.SIGABRT in signal.sigpending()}, sys.stdout)


if __name__ == "__main__":
    main()
