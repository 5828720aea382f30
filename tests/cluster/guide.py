"""The commands of the documentation, run as they stand there."""

import re
import subprocess

from machine import ENVIRONMENT, HERE

ROOT = HERE.parent.parent
_BLOCK = re.compile(r"^```sh\n(.*?)^```$", re.MULTILINE | re.DOTALL)


def blocks(page="install.md"):
    """{the heading it stands under: its commands, in order}."""
    text = (ROOT / "docs" / page).read_text(encoding="utf-8")
    found = {part.splitlines()[0].lstrip("# "): _BLOCK.findall(part) for part in re.split(r"^(?=## )", text, flags=re.MULTILINE)}
    return {heading: commands for heading, commands in found.items() if commands}


def plain(words):
    """The commands with these words that stand there for other clusters than this one."""
    text = (ROOT / "docs" / "install.md").read_text(encoding="utf-8")
    return next(commands for commands in re.findall(r"^```\n(.*?)^```$", text, re.MULTILINE | re.DOTALL) if words in commands)


def run(commands, namespace, timeout=600):
    """What they print. The image is the one that was built here; the block that says where is left out."""
    if commands.startswith("NS="):
        return ""
    where = {"NS": namespace, "REPOSITORY": "docker.io/library/ticdc-drain", "TAG": "latest", "CHART": "charts/ticdc-drain"}
    done = subprocess.run(["bash", "-euo", "pipefail", "-c", commands], cwd=ROOT, env={**ENVIRONMENT, **where}, capture_output=True, text=True,
                          timeout=timeout, check=False)
    if done.returncode:
        raise RuntimeError(f"docs: {commands}\n{done.stdout}{done.stderr}")
    return done.stdout + done.stderr
