"""The manual's command for a TiCDC that outlives SIGTERM, against a made-up /proc."""
import pathlib
import shlex
import shutil
import subprocess
import tempfile
import unittest

from rendering import read

SHELLS = ["sh"], ["bash", "--posix"], ["busybox", "sh"]
SERVERS = "/cdc server --pd=pd:2379", "cdc server", "/opt/my-cdc/cdc server -x --cert=/cdcclient.pem"
BYSTANDERS = (
    "/pause", "/sbin/tini -- /cdc server", "/usr/bin/dumb-init /cdc server", "/bin/sh -c '/cdc server & wait'",
    "/cdc cli capture list --server=http://cdcserver:8300", "/cdc cli changefeed query -c cdcserver",
    "/cdc redo apply", "/usr/local/bin/ticdc-drain-sidecar")


def abort_script():
    """Returns what the manual's command runs in TiCDC's container."""
    page = read("docs", "reference", "plain-commands.md")
    command, = [line for line in page.splitlines() if "kill -ABRT" in line]
    return shlex.split(command)[-1]


class Abort(unittest.TestCase):
    def setUp(self):
        self.proc = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for pid, command in enumerate(BYSTANDERS, start=10):
            self.add_process(pid, command)

    def add_process(self, pid, command, root="/"):
        arguments = shlex.split(command)
        folder = self.proc / str(pid)
        folder.mkdir()
        (folder / "comm").write_text(pathlib.Path(arguments[0]).name + "\n")
        (folder / "cmdline").write_text("\0".join(arguments) + "\0")
        (folder / "root").symlink_to(root)
        return folder

    def assert_result(self, code, output):
        """Each shell runs the script without other programs, and prints the signal instead of sending it."""
        script = abort_script().replace("/proc/", f"{self.proc}/").replace("kill ", "echo ")
        for shell in SHELLS:
            done = subprocess.run([*shell, "-c", f"PATH=/none; {script}"], capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, done.stdout + done.stderr), (code, output), shell)

    def test_only_the_server_gets_the_signal(self):
        for command in SERVERS:
            for pid in 1, 99:
                folder = self.add_process(pid, command)
                self.assert_result(0, f"-ABRT {pid}\n")
                shutil.rmtree(folder)

    def test_the_server_of_another_container_is_spared(self):
        """With hostPID, a container sees the TiCDC of other pods."""
        self.add_process(2, SERVERS[0], root=self.proc)
        self.assert_result(1, "no cdc server found\n")
