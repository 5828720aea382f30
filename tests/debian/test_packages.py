"""`make deps` and the targets that call it, with stand-ins for apt, dpkg and sudo. `make test-debian` has real ones."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
REAL_PROGRAMS = ("sh", "make", "env", "grep", "sed", "flock", "uname", "mkdir", "rmdir", "touch", "sleep")
# A file in HOME/installed stands for a package. As the real one, this apt-get fails while another one runs.
APT_GET = """
mkdir "$HOME/lock" || exit 100
sleep 0.2
for word; do touch "$HOME/installed/$word"; done
rmdir "$HOME/lock"
"""
DPKG_QUERY = 'for package; do :; done; [ -e "$HOME/installed/$package" ] && echo installed'


class Packages(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.tree = self.home / "tree"
        for folder in "bin", "installed", "tree/tests/debian":
            (self.home / folder).mkdir(parents=True)
        shutil.copy(ROOT / "Makefile", self.tree)
        shutil.copy(ROOT / "tests/tests.mk", self.tree / "tests")
        # The real lock stays free for the makes that run beside this test.
        script = (ROOT / "tests/debian/packages.sh").read_text().replace("/var/lib/apt", str(self.home))
        (self.tree / "tests/debian/packages.sh").write_text(script)
        for name in REAL_PROGRAMS:
            (self.home / "bin" / name).symlink_to(shutil.which(name))
        (self.home / "bin/python3").symlink_to(sys.executable)
        self.add_program("cc", "true")

    def add_program(self, name, text):
        path = self.home / "bin" / name
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)

    def be_debian(self, uid, sudo=None):
        self.add_program("apt-get", APT_GET)
        self.add_program("dpkg-query", DPKG_QUERY)
        self.add_program("id", f"echo {uid}")
        self.add_program("pkg-config", "true")
        if sudo:
            self.add_program("sudo", sudo)

    def make(self, *arguments):
        return subprocess.run(["make", *arguments], cwd=self.tree, capture_output=True, text=True, check=False,
                              env={"PATH": str(self.home / "bin"), "HOME": str(self.home)}, timeout=60)

    def installed(self):
        return set(os.listdir(self.home / "installed"))

    def test_parallel_jobs_take_turns(self):
        self.be_debian(uid=0)
        done = self.make("-j2", "deps", "lint-deps")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertLessEqual({"binutils", "shellcheck"}, self.installed())

    def test_a_user_installs_with_sudo(self):
        self.be_debian(uid=1000, sudo='touch "$HOME/sudo"; exec "$@"')
        self.assertEqual(self.make("deps").returncode, 0)
        self.assertIn("binutils", self.installed())
        (self.home / "sudo").unlink()
        self.assertEqual(self.make("deps").returncode, 0)
        self.assertFalse((self.home / "sudo").exists(), "sudo was called although nothing was missing")

    def test_without_sudo_make_test_lists_all_its_packages_each_time(self):
        (self.home / "installed/binutils").touch()
        for sudo in None, "exit 1":
            self.be_debian(uid=1000, sudo=sudo)
            done = self.make("test")
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stderr, "apt-get install .* ca-certificates .* libcmocka-dev .* openssl\n")
            self.assertNotIn("binutils", done.stderr)
            self.assertEqual(self.installed(), {"binutils"})
            self.assertFalse((self.tree / "build").exists())

    def test_a_system_without_apt_needs_the_libraries_and_programs(self):
        self.add_program("pkg-config", '[ "$2" != jansson ]')
        done = self.make("deps", "PACKAGES=make libyaml-dev libjansson-dev luajit")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("CONTRIBUTING.md:\n  Jansson with its headers\n  luajit\n", done.stderr)
        self.assertEqual(self.make("deps", "PACKAGES=make libyaml-dev").returncode, 0)

    def test_old_libraries_are_named_before_anything_is_built(self):
        self.be_debian(uid=0)
        self.add_program("pkg-config", '[ "$1" != --atleast-version=7.87 ]')
        self.add_program("cc", "echo '#define __GLIBC_MINOR__ 35'")
        for goal in "deps", "build/release/.deps-found":
            done = self.make(goal)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("glibc 2.36 libcurl 7.87", done.stderr.replace(",", ""))
        self.add_program("pkg-config", "true")
        self.add_program("cc", "echo '#define __GLIBC_MINOR__ 36'")
        self.assertEqual(self.make("deps").returncode, 0)

    def test_an_old_compiler_is_named_before_anything_is_built(self):
        self.be_debian(uid=0)

        def pretend(macros):
            self.add_program("cc", f'[ "$1" != -dumpversion ] || {{ echo 15; exit; }}\n'
                                   f'PATH="{os.environ["PATH"]}" exec cc -undef {macros} "$@"')

        for macros in "-D__GNUC__=15", "-D__GNUC__=4 -D__clang__ -D__clang_major__=21":
            pretend(macros)
            for goal in "deps", "build/release/.deps-found":
                done = self.make(goal)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn("needs GCC 16 or later, but cc is 15.", done.stderr)
        for macros, *arguments in (["-D__GNUC__=16"], ["-D__GNUC__=14", "OLDEST_GCC=14"],
                                   ["-D__GNUC__=4 -D__clang__ -D__clang_major__=22"]):
            pretend(macros)
            self.assertEqual(self.make("deps", *arguments).returncode, 0)

    def test_an_old_python_is_named_and_not_installed(self):
        self.be_debian(uid=0)
        self.add_program("old", '[ "$1" = --version ] && echo Python 3.14.8')
        done = self.make("deps", "PYTHON=old")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("need Python 3.15 or later, but old is Python 3.14.8.", done.stderr)
        self.assertEqual(self.make("deps").returncode, 0)
        self.assertNotIn("python3", self.installed())

    def test_make_demo_names_an_old_compiler_and_an_old_python_before_it_installs_anything(self):
        self.be_debian(uid=0)
        self.add_program("cc", '[ "$1" = -dumpversion ] && echo 12')
        self.add_program("old", '[ "$1" = --version ] && echo Python 3.11.2')
        (self.tree / "cmd/ticdc-drain-sidecar").mkdir(parents=True)
        (self.tree / "cmd/ticdc-drain-sidecar/main.c").touch()
        for arguments in ["demo"], ["-j2", "demo"], ["test"], ["lint"]:
            done = self.make(*arguments, "PYTHON=old")
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stderr, "GCC 16 .* cc is 12.*\n.*Python 3.15 .* old is Python 3.11.2")
            self.assertEqual(done.stderr.count("CONTRIBUTING.md"), 1)
            self.assertEqual(self.installed(), set())

    def test_a_missing_client_is_named_before_anything_is_built(self):
        self.be_debian(uid=0)
        (self.tree / "tests/cluster").mkdir()
        (self.tree / "tests/cluster/fetch_clients.sh").write_text("echo no helm >&2; exit 1")
        done = self.make("test")
        self.assertIn("no helm", done.stderr)
        self.assertFalse((self.tree / "build").exists())


if __name__ == "__main__":
    unittest.main()
