"""The manual's curl commands, as they are pasted, against a TiCDC that demands a client certificate and a password.

TiCDC's certificate has only the pods' DNS names. tests/charts/check_runbook.py has their other cases.
"""

import re
import subprocess
from pathlib import Path

from certificates import sign
from claims import cluster_of
from harness import PATIENCE_S, PEERS, ROOT, wait_for
from scenarios_autopause import FIRST, accepted

PASSWORD = "a \"long\" one: with \\n, $HOME, %s and 'quotes', which fills two lines of base64"
# This runs curl locally. The pod's IP takes the place of its loopback, and DNS has curl's options for the pods' names.
KUBECTL = """
kubectl() {
  local ip=IP_OF_${5//-/_}
  echo "$*" >>command-lines
  shift 9
  "${@/#::127.0.0.1:/::${!ip}:}" $DNS
}
"""


def blocks_under(heading):
    page = Path(ROOT, "docs", "reference", "plain-commands.md").read_text(encoding="utf-8")
    section = page.partition(f"# {heading}\n")[2].partition("\n##")[0]
    return re.findall(r"(?s)```sh\n(.*?)```", section)


class Reader:
    """The page's reader, who has set its variables and pasted its functions."""

    def __init__(self, cluster):
        self.folder = cluster.dir
        sign(self.folder, "tls")
        ips = {pod: cluster.pod(pod)["status"]["podIP"] for pod in cluster.pods}
        self.variables = {
            "PATH": "/usr/bin:/bin", "NS": "ns", "VIA": "ticdc-1", "PODS": " ".join(ips), "CHANGEFEED": FIRST,
            "CERTS": self.folder, "PEERS": PEERS, "LOGIN": f"drainer:{PASSWORD}",
            "DNS": " ".join(f"--resolve {pod}.{PEERS}:8300:{ip}" for pod, ip in ips.items()),
            **{f"IP_OF_{pod.replace('-', '_')}": ip for pod, ip in ips.items()}}

    def paste(self, heading, index=0, **variables):
        """Returns the block's output and its errors."""
        script = KUBECTL + blocks_under("Changefeeds with curl")[0] + blocks_under(heading)[index]
        done = subprocess.run(["bash", "-uc", script], env={**self.variables, **variables}, cwd=self.folder,
                              capture_output=True, text=True, check=False, timeout=PATIENCE_S)
        return done.stdout + done.stderr

    def expect(self, pattern, heading, index=0, **variables):
        said = self.paste(heading, index, **variables)
        assert re.search(pattern, said), (heading, said)
        return said

    def pause(self):
        """Returns when the pause has finished."""
        self.expect('"state": ?"stopped"', "Pause")
        wait_for("the check before a resume prints nothing", lambda: not self.paste("Resume"))


def scenario_plain_commands_with_tls_and_a_password():
    paste_all_blocks("N1")


def scenario_plain_commands_of_a_later_version():
    """Its list needs the password, too."""
    paste_all_blocks("N2")


def paste_all_blocks(family):
    with cluster_of(family, pods=2, changefeeds=2, tables=8, tls=True, names=True, password=PASSWORD) as cluster:
        cluster.configure("auth_401", user="drainer", password=PASSWORD)
        reader = Reader(cluster)
        reader.expect(r"curl: \(60\)", "List", PEERS="")
        reader.expect("ErrUnauthorized", "Pause", LOGIN="drainer:wrong")

        reader.expect(FIRST, "List")
        reader.expect("^ticdc_dispatchermanager", "Find the pod with the blocked sink", CANDIDATE="ticdc-0")
        reader.expect("ticdc-.: maintainer", "Resume")
        reader.pause()
        reader.expect('"state": ?"normal"', "Resume", index=1)
        reader.expect("^{}$", "Let the coordinator resign")

        kinds = [kind for kind, _ in accepted(cluster, "resign")]
        assert kinds == ["pause", "resume", "resign"], kinds
        command_lines = Path(cluster.dir, "command-lines").read_text(encoding="utf-8")
        assert not re.search("drainer|Basic", command_lines), command_lines
