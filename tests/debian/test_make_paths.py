"""make takes a path that begins with ~, which sh and zsh do not expand in an argument such as PREFIX=~/.local."""
import os
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

# Each case has make's arguments, and a text that its commands must contain.
CASES = [
    (["install", "PREFIX=~/.local"], "'/home/ann/.local/bin'"),
    (["install", "PREFIX=~"], "'/home/ann/bin'"),
    (["install", "PREFIX=~/my  ~/tools"], "'/home/ann/my  ~/tools/bin'"),
    (["install", "PREFIX=/opt/1.0~rc1"], "'/opt/1.0~rc1/bin'"),
    (["install", "BINDIR=~/bin"], "'/home/ann/bin'"),
    (["install", "DESTDIR=~/stage"], "'/home/ann/stage/usr/local/bin'"),
    (["trial", "UPSTREAM=~/up$x,1.cnf", "DOWNSTREAM=~/down.cnf"], "'/home/ann/up$x,1.cnf' '/home/ann/down.cnf'"),
    (["contract", "CDC=~/cdc"], "--cdc='/home/ann/cdc'"),
    (["fetch-clients", "CACHE=~/cache"], " /home/ann/cache"),
    (["fetch-clients", "TICDC_DRAIN_CACHE=~/cache"], " /home/ann/cache"),
    (["publish", "HELM=~/helm"], '"/home/ann/helm"'),
    (["publish", "DOCKER=~/podman"], '"/home/ann/podman"'),
    (["publish", "DIST=~/dist"], '"/home/ann/dist"'),
]


def commands_of(arguments):
    """Returns what make would run, without the build."""
    environment = {"PATH": os.environ["PATH"], "HOME": "/home/ann"}
    command = ["make", "--dry-run", "--old-file=all", "MAKE=true", *arguments]
    return subprocess.check_output(command, cwd=ROOT, env=environment, text=True)


class Paths(unittest.TestCase):
    def test_only_a_leading_tilde_is_the_home_folder(self):
        for arguments, expected in CASES:
            with self.subTest(arguments):
                self.assertIn(expected, commands_of(arguments))


if __name__ == "__main__":
    unittest.main()
