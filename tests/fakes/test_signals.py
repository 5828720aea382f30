"""The simulators and the harness obey a signal that another thread than the main thread has received.

On a busy machine, a thread that starts a thread or a process can take a signal before the main thread wakes up. These
tests send the signal to such a thread directly.

    python3 tests/fakes/test_signals.py [-v] [Class.test]
"""

import ctypes
import os
import pathlib
import signal
import subprocess
import sys
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "contract"))
from waiting import until  # noqa: E402

DEADLINE_S = 30
# A run of make bench-restart that sleeps while its writer's thread lives.
SLEEPING_RUN = """
import signal, threading, waiting
signal.signal(signal.SIGINT, lambda *_: waiting.interrupted.set())
threading.Thread(target=threading.Event().wait, daemon=True).start()
print("started", flush=True)
try:
    waiting.sleep(600)
except waiting.Interrupted:
    raise SystemExit(130)
"""


def is_asleep(pid):
    return ") S " in pathlib.Path(f"/proc/{pid}/stat").read_text()


class SignalToAnotherThread(unittest.TestCase):
    def exit_status_after(self, number, *arguments):
        """Starts Python with these arguments, and sends the signal when it has printed a line and waits."""
        environment = {**os.environ, "PYTHONPATH": f"{HERE}:{HERE.parent / 'contract'}"}
        process = self.enterContext(subprocess.Popen([sys.executable, *arguments], env=environment,
                                                     stdout=subprocess.PIPE))
        self.addCleanup(process.kill)
        self.assertTrue(process.stdout.readline())
        until("the main thread waits", lambda: is_asleep(process.pid))
        threads = {int(name) for name in os.listdir(f"/proc/{process.pid}/task")}
        other_thread = min(threads - {process.pid})
        self.assertEqual(ctypes.CDLL(None).tgkill(process.pid, other_thread, number), 0)
        return process.wait(DEADLINE_S)

    def test_sigterm_ends_kube_sim(self):
        self.assertEqual(self.exit_status_after(signal.SIGTERM, "-m", "kube_sim"), 0)

    def test_sigterm_ends_ticdc_sim(self):
        self.assertEqual(self.exit_status_after(signal.SIGTERM, "-m", "ticdc_sim", "cluster", "--family", "C"), 0)

    def test_ctrl_c_ends_the_sleep_of_a_run(self):
        self.assertEqual(self.exit_status_after(signal.SIGINT, "-c", SLEEPING_RUN), 130)


if __name__ == "__main__":
    unittest.main()
