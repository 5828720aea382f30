"""Steps that fix the order of a scenario's events, so that it does not depend on the machine's speed."""

import contextlib
import os
import signal

from claims import daemon_of
from harness import wait_for


@contextlib.contextmanager
def frozen_moves(cluster, **which):
    """No drain can end in this block. The cluster counts as healthy, so the block must not wait for long timers."""
    cluster.configure("freeze", **which)
    yield
    cluster.configure("freeze", enabled=False)


def wait_for_next_daemon(cluster, pod, old_daemon):
    wait_for(f"another daemon serves {pod}",
             lambda: daemon_of(cluster, pod) not in (0, old_daemon) and cluster.is_ready(pod))


def crash_daemon(cluster, pod):
    """Kills the sidecar's daemon, and waits until the next one serves."""
    daemon = wait_for(f"{pod} has a daemon", lambda: daemon_of(cluster, pod))
    os.kill(daemon, signal.SIGKILL)
    wait_for_next_daemon(cluster, pod, daemon)
