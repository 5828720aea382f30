"""Command line of kube-sim: `python3 -m kube_sim --listen 127.0.0.1:0`. Runs until SIGTERM or SIGINT, then kills all containers."""

import argparse
import os
import signal
import ssl
import sys
import time

from ticdc_sim.signals import catch_signals

from .clock import Clock
from .sim import Sim


def parse_arguments():
    parser = argparse.ArgumentParser(prog="kube_sim", description="An embedded stand-in for the Kubernetes API and kubelet.")
    parser.add_argument("--listen", default="127.0.0.1:0", metavar="HOST:PORT")
    parser.add_argument("--token", action="append", default=[], help="an accepted bearer token; repeatable; none: no authentication")
    parser.add_argument("--tls-cert", metavar="FILE")
    parser.add_argument("--tls-key", metavar="FILE")
    parser.add_argument("--log-dir", metavar="DIR", help="output of each container goes to DIR/POD.CONTAINER.log")
    parser.add_argument("--history", type=int, default=1000, metavar="N", help="changes kept for watches")
    parser.add_argument("--behind", type=int, default=0, metavar="SECONDS", help="its dates are so much older than this machine's")
    parser.add_argument("--breaks-hooks-off", action="store_true", help="when the grace gets shorter, as Kubernetes 1.38 does")
    parser.add_argument("--pod-ip-base", default="127.0.1.0", metavar="IP", help="the first pod gets the next address")
    return parser.parse_args()


def tls_context(arguments):
    if not arguments.tls_cert:
        return None
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(arguments.tls_cert, arguments.tls_key)
    return context


def main():
    stop_signals = catch_signals(signal.SIGTERM, signal.SIGINT)
    arguments = parse_arguments()
    if arguments.log_dir:
        os.makedirs(arguments.log_dir, exist_ok=True)
    host, port = arguments.listen.rsplit(":", 1)
    tls = tls_context(arguments)
    clock = Clock()
    clock.time = lambda: time.time() - arguments.behind
    sim = Sim((host, int(port)), tls, tokens=arguments.token, log_dir=arguments.log_dir, history=arguments.history,
              pod_ip_base=arguments.pod_ip_base, clock=clock)
    sim.kubelet.breaks_hooks_off = arguments.breaks_hooks_off
    sim.start()
    print(f"kube-sim listening on {'https' if tls else 'http'}://{host}:{sim.server.server_port}", flush=True)
    stop_signals.recv(1)
    sim.processes.close()
    sys.stderr.flush()
    os._exit(0)  # the threads left only wait for sockets and processes


main()
