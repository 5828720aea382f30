"""The commands of the documentation, run as they stand there."""

import re
import subprocess

import registry
from machine import FOLDER, HERE

ROOT = HERE.parent.parent
PLAIN = "reference/plain-commands.md"
_BLOCK = re.compile(r"^```sh\n(.*?)^```$", re.MULTILINE | re.DOTALL)


def version_of(tree):
    return re.search(r"(?m)^version: (.*)", (tree / "charts/ticdc-drain/Chart.yaml").read_text())[1]


VERSION = version_of(ROOT)


def all_blocks(path):
    """The commands of a file of the checkout, one text for each block."""
    return _BLOCK.findall((ROOT / path).read_text(encoding="utf-8"))


def block_with(path, words):
    """The only block of a file of the checkout that has these words."""
    block, = [block for block in all_blocks(path) if words in block]
    return block


def blocks(page="install.md"):
    """{the heading it stands under: its commands, in order}. page: below docs, or an absolute path."""
    text = (ROOT / "docs" / page).read_text(encoding="utf-8")
    found = {part.splitlines()[0].lstrip("# "): _BLOCK.findall(part) for part in re.split(r"^(?=## )", text, flags=re.MULTILINE)}
    return {heading: commands for heading, commands in found.items() if commands}


def with_function(commands):
    """The commands, after the function that their page tells its reader to paste first."""
    return blocks(PLAIN)["Check for open pauses"][0] + commands if "no_pause_is_open" in commands else commands


def run(commands, namespace, timeout=600, **variables):
    """What they print. The registry is one that this checkout is published to; the block that names another is left out."""
    if commands.startswith("NS="):
        return ""
    address = registry.published()
    where = {"NS": namespace, "REGISTRY": address, "CHART": f"oci://{address}/charts/ticdc-drain", "VERSION": VERSION, **variables}
    done = subprocess.run(["bash", "-euo", "pipefail", "-c", with_function(commands)], cwd=ROOT,
                          env={**registry.ENVIRONMENT, **where}, capture_output=True, text=True,
                          timeout=timeout, check=False)
    if done.returncode:
        raise RuntimeError(f"docs: {commands}\n{done.stdout}{done.stderr}")
    return done.stdout + done.stderr


def rollout_values(namespace):
    """Returns the path of a values file that asks for the rollout, and sets no other value."""
    path = FOLDER / f"{namespace}.values.yaml"
    path.write_text("sidecarTemplate: {rollout: AllPods}\n", encoding="utf-8")
    return str(path)
