"""Where fetch_clients.sh takes the tests' programs from, with stand-ins for them and for each source."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[1] / "cluster/fetch_clients.sh"
REAL_PROGRAMS = "sh mkdir mktemp rm mv cp ln cat head grep sed cut tr dirname chmod id tar sha256sum".split()
VERSIONS = {"helm": "v4.1.4+g05fa379", "kubectl": "Client Version: v1.34.3", "promtool": "promtool, version 2.42.0+ds",
            "docker-registry": "registry github.com/docker/distribution 2.8.2+ds1"}
# Each package is a folder in HOME/debian or HOME/conda.
APT_GET = """for word; do :; done
[ "$word" = update ] || tar -cf "${word}_1.deb" -C "$HOME/debian/$word" ./usr"""
MICROMAMBA = """[ "$6 $7 $8" = "--override-channels --channel conda-forge" ] && cp -r "$HOME/conda/$9" "$5" """
CURL = """while [ "$1" != --output ]; do shift; done
echo "$3" >"$HOME/url"
echo altered >"$2" """


def write_program(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


class Clients(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cache = self.home / "my cache"
        self.add_program("uname", "echo Linux aarch64")
        self.add_program("curl", "exit 6")
        for name, version in VERSIONS.items():
            self.add_program(name, f"echo '{version}'")
        for name in REAL_PROGRAMS:
            (self.home / "bin" / name).symlink_to(shutil.which(name))

    def add_program(self, name, text):
        write_program(self.home / "bin" / name, text)

    def fetch(self, *options, **variables):
        return subprocess.run(["sh", SCRIPT, self.cache, *options], capture_output=True, text=True, check=False,
                              timeout=60, env={"PATH": str(self.home / "bin"), "HOME": str(self.home), **variables})

    def cached(self, name):
        return subprocess.check_output([self.cache / "bin" / name], text=True).strip()

    def test_programs_in_path_need_neither_amd64_nor_a_network(self):
        done = self.fetch()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual({name: self.cached(name) for name in os.listdir(self.cache / "bin")},
                         {**VERSIONS, "kubectl-current": VERSIONS["kubectl"]})
        self.assertIn("tests that need them are skipped", done.stderr)

    def test_old_programs_give_way_to_debian_and_then_to_conda_forge(self):
        self.add_program("helm", "echo v3.19.0+g3d8990f")
        self.add_program("kubectl", "echo Client Version: v1.32.4-dispatcher")
        self.add_program("apt-get", APT_GET)
        self.add_program("dpkg-deb", 'cat "$2"')
        self.add_program("micromamba", MICROMAMBA)
        write_program(self.home / "debian/kubectl/usr/bin/kubectl", "echo v1.20.2")
        write_program(self.home / "conda/kubernetes-client=1.34.3/bin/kubectl", "echo v1.34.3")
        write_program(self.home / "conda/kubernetes-helm=4.2.0/bin/helm", "echo v4.2.0")
        done = self.fetch()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual([self.cached(name) for name in ("helm", "kubectl", "kubectl-current")],
                         ["v4.2.0", "v1.20.2", "v1.34.3"])
        self.assertIn("helm: from conda, because PATH has no helm 4.0 or later\n", done.stdout)

    def test_all_that_is_missing_is_named(self):
        self.add_program("helm", "exit 1")
        self.add_program("kubectl", "exit 1")
        self.add_program("promtool", "echo promtool, version 2.9.0")
        done = self.fetch()
        self.assertEqual(done.returncode, 1)
        self.assertIn(".md:\n  helm 4.0 or later\n  kubectl 1.30 or later\n  promtool 2.34 or later\n", done.stderr)

    def test_the_everyday_tests_need_no_registry(self):
        (self.home / "bin/docker-registry").unlink()
        self.assertEqual(self.fetch("--smoke").returncode, 0)
        self.assertIn("docker-registry 2.7 or later", self.fetch().stderr)

    def test_a_program_in_path_that_has_become_too_old_is_refused(self):
        self.fetch()
        self.add_program("helm", "echo v3.16.2")
        self.assertIn("helm 4.0 or later", self.fetch().stderr)

    def test_a_program_that_has_left_path_is_found_again(self):
        self.fetch()
        (self.home / "bin/helm").unlink()
        write_program(self.home / "other/helm", "echo v4.2.0")
        self.fetch(PATH=f"{self.home}/bin:{self.home}/other")
        self.assertEqual(self.cached("helm"), "v4.2.0")

    def test_a_program_in_path_replaces_a_cached_copy(self):
        write_program(self.cache / "bin/helm", "echo v4.0.1")
        self.assertIn("helm: from path", self.fetch().stdout)
        self.assertEqual(self.cached("helm"), VERSIONS["helm"])
        self.assertEqual(self.fetch().stdout, "")

    def test_a_cached_copy_stays_if_path_has_no_other_that_does(self):
        write_program(self.cache / "bin/helm", "echo v4.0.1")
        self.add_program("helm", "echo v3.19.0")
        for path in f"{self.home}/bin", f"{self.cache}/bin:{self.home}/bin":
            self.assertEqual(self.fetch(PATH=path).returncode, 0)
            self.assertEqual(self.cached("helm"), "v4.0.1")

    def test_an_altered_download_is_refused(self):
        self.add_program("uname", "echo Linux x86_64")
        self.add_program("curl", CURL)
        self.add_program("npm", "echo https://npm.invalid/")
        for helm, package in ("v3.19.0", "@aws-cdk/lambda-layer-kubectl-v35"), ("v4.2.0", "kubernetes-models"):
            self.add_program("helm", f"echo {helm}")
            done = self.fetch()
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr, f"^{package}@.* has the wrong checksum")
            self.assertRegex((self.home / "url").read_text(), f"^https://npm.invalid/{package}/-/")
            self.assertEqual(os.listdir(self.cache), ["bin"])


if __name__ == "__main__":
    unittest.main()
