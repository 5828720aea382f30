"""The demo, when its user ends it early. make demo itself tests a whole run."""

import os
import pathlib
import signal
import subprocess
import sys
import tempfile

from harness import wait_for

# A background job ignores SIGINT, and the demo would inherit that.
DEMO = ["env", "--default-signal=INT", sys.executable, pathlib.Path(__file__).with_name("demo.py")]


def scenario_demo_is_interrupted():
    """Ctrl-C is no failure, so it prints no traceback, and keeps no logs."""
    with tempfile.TemporaryDirectory() as folder, tempfile.NamedTemporaryFile() as output:
        said = pathlib.Path(output.name).read_text
        with subprocess.Popen(DEMO, env={**os.environ, "TMPDIR": folder, "KEEP": ""}, stdout=output, stderr=output,
                              start_new_session=True) as demo:
            try:
                wait_for("the first scene begins", lambda: "\n== " in said())
            finally:
                os.killpg(demo.pid, signal.SIGINT)
        assert demo.returncode == 130 and said().endswith("Interrupted.\n"), said()
        assert not os.listdir(folder), said()
