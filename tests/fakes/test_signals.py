"""The simulators, and the waits of tests/contract/waiting.py, obey a signal that any of their threads receives.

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
# A run whose main thread waits with the given statement, while a worker sleeps until the interrupt.
WAITING_RUN = """
import concurrent.futures, signal, waiting
signal.signal(signal.SIGINT, lambda *_: waiting.interrupted.set())
worker = concurrent.futures.ThreadPoolExecutor().submit(waiting.sleep, 600)
print("started", flush=True)
try:
    {}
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
        run = WAITING_RUN.format("waiting.sleep(600)")
        self.assertEqual(self.exit_status_after(signal.SIGINT, "-c", run), 130)

    def test_ctrl_c_ends_the_wait_for_workers(self):
        run = WAITING_RUN.format("waiting.results_of([worker])")
        self.assertEqual(self.exit_status_after(signal.SIGINT, "-c", run), 130)


if __name__ == "__main__":
    unittest.main()
