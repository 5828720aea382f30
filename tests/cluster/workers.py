"""More nodes for the machine's Kubernetes, and their death.

Each worker has its own network, mount and pid namespaces, containerd, kubelet, folder and cgroup. A bridge joins
it to the first node. All workers end with the machine. Run as a program, this file is a worker's first process.
"""

import json
import os
import pathlib
import signal
import subprocess
import sys

import node
from machine import CACHE, CGROUP, ENVIRONMENT, FOLDER

BRIDGE = "lan"
IMAGES = ("pause", "ticdc-drain", "ticdc-sim")


def ip(*commands):
    for command in commands:
        node.run("ip", *command.split())


def has_link(name):
    return subprocess.run(["ip", "link", "show", name], env=ENVIRONMENT, capture_output=True).returncode == 0


class Worker:
    def __init__(self, number):
        self.number = number
        self.name = f"node-{number}"
        self.folder = FOLDER / self.name
        self.address = f"192.0.2.{number}"
        self.pod_network = f"10.244.{number}.0/24"
        self.link = f"to-{self.name}"

    # ---- from the first node ----

    def start(self):
        self.folder.mkdir()
        (self.folder / "registries").symlink_to(FOLDER / "registries")  # it trusts the same registries
        node.make_cgroup(f"{CGROUP}/{self.name}")
        command = ["unshare", "--net", "--mount", "--pid", "--uts", "--fork", "--kill-child", "--mount-proc",
                   sys.executable, __file__, str(self.number)]
        children = pathlib.Path("/proc/{0}/task/{0}/children".format(self.spawn("init", command).pid))
        node.wait_for(f"{self.name} has a first process", children.read_text)
        pid = children.read_text().split()[0]
        (self.folder / "pid").write_text(pid)
        mac = f"02:00:00:00:00:{self.number:02x}"
        # With a permanent neighbour entry, packets to a dead worker vanish, as in a cloud. ARP would report the loss.
        ip(f"link add {self.link} type veth peer name eth0 address {mac} netns {pid}",
           f"link set {self.link} master {BRIDGE} up",
           f"neighbour replace {self.address} lladdr {mac} dev node0 nud permanent",
           f"route add {self.pod_network} via {self.address}")

    def die(self):
        """The link goes first, so that no peer sees a connection close."""
        ip(f"link set {self.link} nomaster")
        os.kill(int((self.folder / "pid").read_text()), signal.SIGKILL)

    def spawn(self, log_name, command):
        with open(FOLDER / "logs" / f"{self.name}.{log_name}.log", "ab") as log:
            return subprocess.Popen(command, env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                    start_new_session=True)

    # ---- inside the worker ----

    def bring_up(self):
        node.mount_own_paths(self.folder)
        self.join_network()
        self.write_configuration()
        self.spawn("containerd", ["containerd", "--config", f"{self.folder}/containerd.toml"])
        node.wait_for("containerd listens", (self.folder / "containerd.sock").exists, 30)
        node.import_images(self.folder, [CACHE / "images" / f"{image}.tar" for image in IMAGES])
        self.spawn("kubelet", ["kubelet", f"--config={self.folder}/kubelet.json", f"--root-dir={self.folder}/kubelet",
                               f"--kubeconfig={FOLDER}/kubelet-{self.number}.kubeconfig",
                               f"--hostname-override={self.name}", f"--node-ip={self.address}"])

    def join_network(self):
        node.wait_for("the link to the first node is there", lambda: has_link("eth0"), 30)
        ip("link set lo up", f"address add {self.address}/24 dev eth0", "link set eth0 up",
           f"route add default via {node.ADDRESS}")
        for other in map(Worker, set(node.WORKERS) - {self.number}):
            ip(f"route add {other.pod_network} via {other.address}")
        pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")

    def write_configuration(self):
        """That of the first node, with this worker's folder and addresses."""
        kubelet = {**node.KUBELET, "address": self.address, "cgroupRoot": f"/{CGROUP}/{self.name}"}
        files = {"containerd.toml": node.CONTAINERD,
                 "kubelet.json": json.dumps(kubelet),
                 "cni/10-pods.conflist": json.dumps(node.CNI).replace("10.244.0.0/24", self.pod_network)}
        for name, text in files.items():
            node.write(f"{self.name}/{name}", text.replace(str(FOLDER), str(self.folder)))


def join():
    """Returns all workers, when they are Ready. The first call starts them."""
    workers = [Worker(number) for number in node.WORKERS]
    if not has_link(BRIDGE):
        ip(f"link add {BRIDGE} type bridge", f"link set node1 master {BRIDGE}", f"link set {BRIDGE} up")
        # Only node0 may answer ARP for the first node: the bridge's own MAC address changes with its ports.
        pathlib.Path("/proc/sys/net/ipv4/conf/all/arp_ignore").write_text("1")
        for worker in workers:
            worker.start()
    node.wait_for("the workers are Ready", lambda: all(node.node_is_ready(worker.name) for worker in workers), 180)
    return workers


if __name__ == "__main__":
    Worker(int(sys.argv[1])).bring_up()
    node.reap_orphans()
