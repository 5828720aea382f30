"""`make publish` without a registry, and the workflows. tests/cluster/scenarios_publish.py uses a real registry."""
import glob
import os
import pathlib
import re
import subprocess
import tarfile
import tempfile
import unittest

import release_tools
import rendering
from check_dist import paths, users_pages
from rendering import MODE, ROOT, must, parse, read

REGISTRY = "registry.example:5000/team"
VERSION = re.search(r"(?m)^version: (.*)", read("charts", "ticdc-drain", "Chart.yaml"))[1]
IMAGE = f"{REGISTRY}/ticdc-drain:{VERSION}"
PUSHES = [f"docker://{IMAGE}", f"oci://{REGISTRY}/charts/ticdc-drain-system-{VERSION}.tgz",
          f"oci://{REGISTRY}/charts/ticdc-drain-{VERSION}.tgz"]


class Publish(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.out = self.folder / "publish"
        release_tools.install(self.folder)

    def publish(self, registry=REGISTRY, docker="docker", platforms="linux/amd64", dist="", names="", refuse="",
                refusal=""):
        """Returns the finished process, and what it has pushed."""
        pushed = self.folder / "pushed"
        pushed.write_text("")
        real_path = f"{os.path.abspath(rendering.BIN)}:{os.environ['PATH']}"
        environment = {**os.environ, "PATH": f"{self.folder}:{real_path}", "REAL_PATH": real_path,
                       "PUSHED": str(pushed), "REFUSE": refuse, "REFUSAL": refusal}
        command = ["sh", f"{ROOT}/cmd/release/publish.sh", self.out, "helm", registry, docker, platforms, dist, names]
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        return done, pushed.read_text().split()

    def test_charts_have_their_image_and_one_of_them_the_crds(self):
        done, pushed = self.publish(registry=REGISTRY + "/")
        self.assertEqual((done.returncode, pushed), (0, PUSHES), done.stderr)
        self.assertEqual((self.out / "digests").read_text().split(), [
            f"{REGISTRY}/{name}@{release_tools.DIGEST}"
            for name in ("ticdc-drain", "charts/ticdc-drain-system", "charts/ticdc-drain")])
        for name, crds, options in ("ticdc-drain", 0, [MODE]), ("ticdc-drain-system", 2, []):
            chart = str(self.out / f"{name}-{VERSION}.tgz")
            text = must("helm", "template", name, chart, "-n", "ticdc-drain", "--kube-version=1.34.0", *options)
            self.assertEqual(set(re.findall(r'image: "?([^"\s]*ticdc-drain[^"\s]*)', text)), {IMAGE})
            self.assertEqual(text.count("\nkind: CustomResourceDefinition"), crds)
            with tarfile.open(chart) as files:
                self.assertIn(f"{name}/LICENSE", files.getnames())

        with tarfile.open(self.out / f"ticdc-drain-{VERSION}.tgz") as files:
            files.extractall(self.folder)
        self.check_paths_of_commands(self.folder / "ticdc-drain")

    def check_paths_of_commands(self, chart):
        """The manual and the plugin name only files that the published chart has."""
        pages = users_pages(chart)
        named = set()
        for page in pages:
            named.update(paths(page.read_text().replace('"$CHART"/', "./"), chart))
        for script in chart.glob("cmd/*"):
            named.update(re.findall(r"apply -f (\w[\w./]*\w)", script.read_text()))
        self.assertLessEqual({"manifests/crd.yaml", "examples/recommended.yaml"}, named)
        self.assertEqual([path for path in named if not glob.glob(f"{chart}/{path}")], [])
        self.assertTrue((chart / "cmd/kubectl-ticdc_drain").exists())

    def test_docker_hub_gets_flat_names(self):
        done, pushed = self.publish(registry="docker.io/jane")
        self.assertEqual((done.returncode, pushed), (0, [
            f"docker://docker.io/jane/ticdc-drain-sidecar:{VERSION}",
            f"oci://docker.io/jane/ticdc-drain-system-{VERSION}.tgz",
            f"oci://docker.io/jane/ticdc-drain-{VERSION}.tgz"]), done.stderr)

    def test_a_failure_gets_the_advice_that_fits(self):
        release_tools.write_archive(self.folder / f"ticdc-drain-{VERSION}-image.tar", ["linux/amd64"])
        repositories = "".join(f"    {REGISTRY}/{name}\n"
                               for name in ("ticdc-drain", "charts/ticdc-drain-system", "charts/ticdc-drain"))
        for refusal, advice in (("name unknown: The repository with name 'x' does not exist", repositories),
                                ("x509: certificate signed by unknown authority", "does not trust"),
                                ("http: server gave HTTP response to HTTPS client", "does not serve TLS"),
                                ("dial tcp: connection refused", "did not answer"),
                                ("no space left on device", "The reason is above")):
            done, _ = self.publish(dist=self.folder, refuse=PUSHES[0], refusal=refusal)
            self.assertIn(refusal, done.stderr)
            self.assertIn(advice, done.stderr)
            self.assertNotIn("login", done.stderr)

    def test_nothing_is_pushed_after_a_failure(self):
        for position, destination in enumerate(PUSHES):
            done, pushed = self.publish(refuse=destination)
            self.assertEqual((done.returncode, pushed), (1, PUSHES[:position]))
            self.assertIn("login registry.example:5000", done.stderr)
            self.assertFalse((self.out / "digests").exists())

    def test_the_image_of_make_dist_needs_no_builder(self):
        release_tools.write_archive(self.folder / f"ticdc-drain-{VERSION}-image.tar", ["linux/amd64"])
        done, pushed = self.publish(docker="/nonexistent/docker", dist=self.folder)
        self.assertEqual((done.returncode, pushed), (0, PUSHES), done.stderr)

    def test_bad_input_is_refused(self):
        registries = ("team", "oci://registry.example", "registry.example/Team", "registry.example/team:1",
                      "registry.example//team", "registry.example/a b", "registry.example\nb", "/",
                      "docker.io", "docker.io/jane/team")
        cases = [({"registry": registry}, "REGISTRY") for registry in registries] + [
            ({"registry": ""}, "REGISTRY is not set"),
            ({"platforms": "linux/amd64,arm64"}, 'PLATFORMS: "arm64"'),
            ({"docker": "/nonexistent/docker"}, 'DOCKER: "/nonexistent/docker"'),
            ({"names": "short"}, 'NAMES: "short"'),
            ({"registry": "docker.io/jane", "names": "nested"}, 'NAMES: "nested"'),
            ({"docker": ""}, 'DOCKER: ""'),
            ({"dist": self.folder}, "DIST: there is no")]
        for arguments, message in cases:
            with self.subTest(arguments):
                done, pushed = self.publish(**arguments)
                self.assertEqual((done.returncode, pushed), (1, []))
                self.assertIn(message, done.stderr)


class Workflows(unittest.TestCase):
    @staticmethod
    def jobs(name):
        return parse(read(".github", "workflows", name))[0]["jobs"]

    def test_each_test_of_ci_has_a_job(self):
        lines = re.findall(r"(?m)^(?:step|in_background) make (.*)$", read(".ci", "run"))
        targets = " ".join(lines).split()
        jobs = self.jobs("test.yaml").values()
        self.assertCountEqual([target for job in jobs for target in job["strategy"]["matrix"]["target"]], targets)

    def test_a_release_waits_for_no_cluster(self):
        for job in self.jobs("test.yaml").values():
            if "test-cluster" in " ".join(job["strategy"]["matrix"]["target"]):
                self.assertEqual(job["if"], "github.ref_type != 'tag'")

    def test_a_release_only_calls_make_targets(self):
        targets = re.findall(r"(?m)^([a-z-]+):", read("cmd", "release", "release.mk"))
        commands = [step["run"] for step in self.jobs("release.yaml")["publish"]["steps"] if "run" in step]
        self.assertTrue(commands)
        for command in commands:
            self.assertRegex(command, rf"\Amake ({'|'.join(targets)})( [A-Z]+=\S+)*\Z")
