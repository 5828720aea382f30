"""The program is built with the charts' version, wherever its source comes from."""
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RELEASE = re.search(r"(?m)^version: (.*)", (ROOT / "charts/ticdc-drain/Chart.yaml").read_text())[1]


def run(folder, *command):
    return subprocess.check_output(command, cwd=folder, env={"PATH": os.environ["PATH"]}, text=True)


def commit_all(folder):
    """Makes the folder a repository with another project's tag, and returns its commit."""
    git = ["git", "-c", "user.name=Ann", "-c", "user.email=ann@example.com"]
    run(folder, *git, "init", "--quiet")
    run(folder, *git, "add", ".")
    run(folder, *git, "commit", "--quiet", "--message=All")
    run(folder, *git, "tag", "--message=Other", "v99.0.0")
    return run(folder, *git, "rev-parse", "--short", "HEAD").strip()


class Version(unittest.TestCase):
    def setUp(self):
        """The tree has no charts, as in the image's build."""
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory()), "source")
        shutil.copytree(ROOT / "cmd", self.tree / "cmd")
        shutil.copy(ROOT / "Makefile", self.tree)

    def version(self, *arguments):
        commands = run(self.tree, "make", "--dry-run", *arguments)
        return re.search("""-DTD_VERSION='"(.*?)"'""", commands)[1]

    def test_an_archive_has_the_release(self):
        self.assertEqual(self.version(), RELEASE)

    def test_an_archive_ignores_a_repository_around_it(self):
        commit_all(self.tree.parent)
        self.assertEqual(self.version(), RELEASE)

    def test_a_checkout_adds_its_commit(self):
        commit = commit_all(self.tree)
        self.assertEqual(self.version(), f"{RELEASE}+{commit}")
        (self.tree / "cmd/trial/trial.sh").unlink()
        self.assertEqual(self.version(), f"{RELEASE}+{commit}-dirty")

    def test_a_checkout_that_git_cannot_read_has_the_release(self):
        (self.tree / ".git").write_text("gitdir: absent\n")
        self.assertEqual(self.version(), RELEASE)

    def test_a_packager_can_set_it(self):
        self.assertEqual(self.version("VERSION=1.2-3"), "1.2-3")

    def test_the_image_has_the_release_by_default(self):
        defaults = re.findall(r"(?m)^ARG VERSION=(.*)", (ROOT / "Dockerfile").read_text())
        self.assertEqual(set(defaults), {RELEASE})


if __name__ == "__main__":
    unittest.main()
