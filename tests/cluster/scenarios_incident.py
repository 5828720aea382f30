"""The manual's commands for an incident, through the real plugin and the real `kubectl exec`.

ticdc-sim has no rows, so this shows what reaches TiCDC, and not that a replay restores anything.
"""

import re
import subprocess
import sys
import tempfile

import guide
from machine import ENVIRONMENT, FOLDER
from scenarios_stops import delete
from schedule import runs
from world import ROOT, World, alarms, wait_for

sys.path.append(str(ROOT / "tests" / "e2e"))
from certificates import make_authority, sign  # noqa: E402

CHANGEFEED = "changefeed-000"
CERTS = "/var/lib/ticdc-tls"
USER, PASSWORD = "drain", "a password"
LAG_MS = 120000
REPAIR = "Find and repair lost rows"


class Secured(World):
    """TiCDC demands a client certificate and a password, and its certificate has only the pods' DNS names."""

    def __init__(self, name, values, **options):
        values = {"ticdc.tls.secretName": "tls", "ticdc.basicAuth.secretName": "user", **values}
        super().__init__(name, values=values, start=False, **options)
        self.peers = f"ticdc-peer.{name}.svc"
        self.pod_spec["volumes"] = [{"name": "tls", "secret": {"secretName": "tls"}}]
        self.ticdc.update(
            args=["capture", f"--control={self.control}", f"--listen=0.0.0.0:{self.port}",
                  f"--advertise=$(POD_NAME).{self.peers}:{self.port}",
                  f"--tls-cert={CERTS}/tls.crt", f"--tls-key={CERTS}/tls.key", f"--tls-client-ca={CERTS}/ca.crt"],
            env=[{"name": "POD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}],
            volumeMounts=[{"name": "tls", "mountPath": CERTS}])

    def address_of(self, pod):
        return f"{pod['metadata']['name']}.{self.peers}:{self.port}"

    def create_secrets(self):
        with tempfile.TemporaryDirectory(dir=FOLDER) as folder:
            files = make_authority(folder), *sign(folder, "tls", [f"*.{self.peers}"])
            self.kubectl("create", "secret", "generic", "tls", *(f"--from-file={file}" for file in files))
        self.kubectl("create", "secret", "generic", "user",
                     f"--from-literal=username={USER}", f"--from-literal=password={PASSWORD}")

    def publish_names(self):
        """Writes the pods' names into their hosts files, because this cluster has no DNS."""
        pods = self.pods()
        names = "".join(f"{pod['status']['podIP']} {pod['metadata']['name']}.{self.peers}\n" for pod in pods)
        for pod in pods:
            with open(f"/proc/{self.process(pod, 'ticdc_sim')}/root/etc/hosts", "w", encoding="ascii") as hosts:
                hosts.write(f"127.0.0.1 localhost\n{names}")


def paste(world, commands, answer="", status=0, **variables):
    """Returns what the commands print, which also goes into the scenario's logs."""
    environment = {**ENVIRONMENT, "PATH": f"{ROOT}/cmd:{ENVIRONMENT['PATH']}", "NS": world.namespace,
                   "CHANGEFEED": CHANGEFEED, **variables}
    done = subprocess.run(["bash", "-euc", commands], env=environment, input=answer, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, cwd=FOLDER, text=True, timeout=300, check=False)
    with open(FOLDER / "logs" / f"{world.namespace}.terminal", "a", encoding="utf-8") as log:
        log.write(f"$ {commands.strip()}\n{done.stdout}\n")
    assert done.returncode == status, done
    return done.stdout


def block_with(heading, words, page="operations.md"):
    block, = [block for block in guide.blocks(page)[heading] if words in block]
    return block


def listed(world):
    """Returns the changefeed's line in the plugin's list."""
    said = paste(world, block_with(REPAIR, "changefeeds"))
    line, = [line for line in said.splitlines() if CHANGEFEED in line]
    return line


def replays(world):
    """Returns the TSO of each replay that TiCDC has accepted."""
    timeline = world.sim("GET", "/sim/judge")["timeline"]
    return [str(event["start_tso"]) for event in timeline if event["event"] == "replay"]


def printed_replay(said):
    return re.search(r"kubectl ticdc-drain [^:\n]*replay .*", said)[0]


def pause_and_replay(world):
    """Replays a healthy changefeed from a computed TSO, and then takes the printed way out of that replay."""
    tso = paste(world, block_with(REPAIR, "MINUTES") + 'printf %s "$TSO"', MINUTES="1")
    pause, replay = block_with(REPAIR, "replay").splitlines()
    paste(world, pause)
    way_out = printed_replay(paste(world, replay, "y\n", TSO=tso))
    paste(world, pause)
    paste(world, way_out, "y\n")
    assert replays(world) == [tso, re.search(r"--from (\d+)", way_out)[1]], replays(world)
    assert " normal " in listed(world)
    world.wait_settled()


def stop_a_pod_beside_a_hang(world):
    """Returns the checkpoint in the pod's report."""
    world.early_allowed = True  # no drain begins beside a hang that is not paused
    _, sick, healthy = world.pods()
    world.fault("connection_hangs", capture=world.capture(sick)["id"], changefeeds=[CHANGEFEED], ago_ms=LAG_MS)
    assert sick["metadata"]["name"] in listed(world)
    delete(world, healthy)
    world.wait_stopped(healthy)
    wait_for("the pod is back", world.ready, 120)
    world.publish_names()
    entry, = world.report(healthy)["laggingChangefeeds"]
    assert entry["atRisk"], entry
    return entry["checkpointTs"]


def repair(world, tso):
    paste(world, block_with(REPAIR, "--lagging"))
    assert " stopped " in listed(world)
    explained = paste(world, block_with(REPAIR, "explain"))
    world.fault("connection_hangs", enabled=False)
    world.wait_settled()

    assert "garbage collection" in paste(world, block_with(REPAIR, "resume"), "y\n")
    assert " normal " in listed(world)
    paste(world, block_with(REPAIR, "replay"), "n\n", status=1, TSO=tso)
    assert not replays(world)
    paste(world, printed_replay(explained), "y\n")
    assert replays(world) == [tso], replays(world)


def call_the_sidecar(world, tso):
    function = block_with("Changefeeds through a sidecar", "sidecar()", guide.PLAIN)
    page = (ROOT / "docs" / guide.PLAIN).read_text(encoding="utf-8")
    changefeeds, pause_lagging, pause, resume, replay = re.findall(r"`(sidecar .*)`", page)
    for command in changefeeds, pause_lagging, pause, resume, pause, replay:
        paste(world, function + command, "y\n", VIA="ticdc-0", TSO=tso)
    assert replays(world) == [tso, tso], replays(world)


def call_curl(world):
    def curl(words):
        blocks = [block_with("Changefeeds with curl", each, guide.PLAIN) for each in ("ticdc()", words)]
        return paste(world, "".join(blocks), VIA="ticdc-0", PODS="ticdc-0 ticdc-1 ticdc-2",
                     CERTS=CERTS, PEERS=world.peers, LOGIN=f"{USER}:{PASSWORD}")

    assert '"stopped"' in curl("/pause")
    wait_for("the pause has finished", lambda: not curl("PODS"), 60)
    assert '"normal"' in curl("/resume")


@runs(on=("1.34",), seconds=120)
@alarms.expect_risk()  # A pod stops beside a hung sink, and nothing pauses its changefeed.
def scenario_incident_with_tls_and_a_password(name):
    with Secured(name, values={"pauseLaggingSeconds": 0}, changefeeds=3, tables=18, grace=120) as world:
        world.create_secrets()
        world.fault("auth_401", user=USER, password=PASSWORD)
        world.deploy()
        world.publish_names()

        tso = stop_a_pod_beside_a_hang(world)
        repair(world, tso)
        call_the_sidecar(world, tso)
        call_curl(world)
        return world.finish()
