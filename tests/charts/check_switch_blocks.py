"""What the manual's emergency switches write. Shell functions stand in for kubectl and Helm."""
import re
import subprocess
import unittest

from check_docs import TREE, pages, section

# A command that writes prints what it was given. The generated patch is just the text of the settings.
TOOLS = """
kubectl() {
  case "$*" in
    'get sidecartemplate'*) printf %s "$LIVE_MODE" ;;
    get*--ignore-not-found*) printf %s "${STORED-}" ;;
    get*) [ "${STORED+exists}" ] ;;
    create*--dry-run=client*) printf %s "${6#--from-literal=settings.yaml=}" ;;
    create*) echo created ;;
    patch*) shift $(($# - 1)) && printf %s "$1" ;;
    wait* | 'delete secret'*) ;;
    *) return 1 ;;
  esac
}
helm() {
  case "$*" in
    'get metadata'*) printf 'VERSION: 1\\nAPP_VERSION: 2\\n' ;;
    upgrade* | uninstall*) echo "$*" ;;
  esac
}
"""
OFF, LIMIT, OTHER = "max-drain-seconds: 0", "max-drain-seconds: 90", "log-level: debug"


def blocks(page, heading):
    return re.findall(r"(?s)```sh\n(.*?)```", section(page, heading))


def paste(block, **variables):
    env = {"PATH": "/usr/bin:/bin", "NS": "ns", "CHART": "chart", "VALUES": "values", "VERSION": "1", **variables}
    script = TOOLS + block
    return subprocess.run(["sh", "-uc", script], env=env, capture_output=True, text=True, check=False)


class WaitingBlocks(unittest.TestCase):
    """A change of the rollout's mode ends a wait for Ready although the rollout is unfinished."""

    IDLE_MODE = {"AllPods": "NewPods", "Remove": "Look"}

    @staticmethod
    def mode_set_by(text):
        """Returns the mode of the first Helm command. The manual's values file has AllPods."""
        command = re.search(r"upgrade .*", text.replace("\\\n", ""))[0]
        named = re.search(r"rollout=(\w+)", command)
        if named:
            return named[1]
        return "AllPods" if " -f " in command else None

    def cases(self):
        """Each documented block that starts a rollout and waits for it, with the mode that it sets."""
        waiting = [block for page in pages(TREE) for block in re.findall(r"(?s)```sh\n(.*?)```", page.read_text())
                   if "helm upgrade" in block and "kubectl wait" in block]
        found = [(block, mode) for block in waiting if (mode := self.mode_set_by(block)) in self.IDLE_MODE]
        self.assertEqual({mode for _, mode in found}, set(self.IDLE_MODE))
        return found

    def test_a_block_fails_in_another_mode_and_runs_no_further_helm_command(self):
        for block, mode in self.cases():
            done = paste(block, REGISTRY="registry", LIVE_MODE=self.IDLE_MODE[mode])
            self.assertNotEqual(done.returncode, 0, block)
            commands = done.stdout.splitlines()
            self.assertEqual([self.mode_set_by(line) for line in commands], [mode], block)

    def test_a_block_succeeds_in_its_mode(self):
        for block, mode in self.cases():
            done = paste(block, REGISTRY="registry", LIVE_MODE=mode)
            self.assertEqual((done.returncode, done.stderr), (0, ""), block)

    def test_a_removal_keeps_the_installed_version(self):
        for block, mode in self.cases():
            if mode == "Remove":
                self.assertIn(" --version 1 ", paste(block, REGISTRY="registry", LIVE_MODE=mode).stdout)


class SwitchBlocks(unittest.TestCase):
    def setUp(self):
        self.off, _, self.on = blocks("sidecar-alone.md", "Switch the drains off")

    def written(self, block, **variables):
        done = paste(block, **variables)
        self.assertEqual((done.returncode, done.stderr), (0, ""), variables)
        return done.stdout

    def assert_stops(self, block, message, **variables):
        done = paste(block, **variables)
        self.assertEqual((done.returncode != 0, done.stdout, message in done.stderr), (True, "", True), variables)

    def test_off_and_on_again_keeps_the_settings(self):
        forms = {
            "": [], "{}\n": [], OFF: [],
            f"---\n{OTHER}\n...\n": [OTHER],
            f"  {OTHER}\n\n  {LIMIT}\n": [OTHER, LIMIT],
            f"{LIMIT}\r\n{OTHER}\r\n": [OTHER, LIMIT],
            f"# {OFF}\n{LIMIT} # why": [f"# {OFF}", f"{LIMIT} # why"],
            f"max-drain-seconds: 60\n{LIMIT}\n{OFF}": [LIMIT],
            'log-level:\npod-selector:\t"a=b,c=d"': ["log-level:", 'pod-selector:\t"a=b,c=d"'],
        }
        for text, lines in forms.items():
            off = self.written(self.off, STORED=text)
            others = [line for line in lines if not line.startswith(LIMIT)]
            self.assertEqual(re.sub("# before the switch: .*\n", "", off).splitlines(), [*others, OFF])
            self.assertEqual(self.written(self.off, STORED=off), off)
            self.assertEqual(self.written(self.on, STORED=off).splitlines(), lines)

    def test_a_missing_configmap_is_created(self):
        self.assertEqual(self.written(self.off), f"created\n{OFF}")

    def test_other_forms_are_left_alone(self):
        for text in ('{"log-level":"debug"}', "{\n  log-level: debug\n}", "max-drain-seconds:\n  90",
                     '"max-drain-seconds": 90', "pod-selector: >-\n  a=b", f"\ufeff{LIMIT}", "log-level:debug"):
            for block in self.off, self.on:
                self.assert_stops(block, "Nothing was changed", STORED=text)
