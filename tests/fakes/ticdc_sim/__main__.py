"""The two commands: `cluster`, the central process, and `capture`, the cdc container of one pod. See the package's docstring."""

import argparse
import dataclasses
import os
import signal

from . import relay
from .families import FAMILIES, Durations
from .signals import catch_signals


def _address(text):
    host, _, port = text.rpartition(":")
    return host, int(port)


def _numbers(text):
    return [int(number) for number in text.split(",")]


def _arguments():
    parser = argparse.ArgumentParser(prog="ticdc_sim")
    commands = parser.add_subparsers(dest="command", required=True)
    cluster = commands.add_parser("cluster", help="the central process: model, timing, control API")
    cluster.add_argument("--family", choices=sorted(FAMILIES), required=True)
    cluster.add_argument("--version", help="what the captures call themselves, in place of the family's version")
    cluster.add_argument("--control", type=_address, default=("127.0.0.1", 0))
    cluster.add_argument("--changefeeds", type=int, default=30)
    cluster.add_argument("--tables", type=int, default=600, help="in all")
    cluster.add_argument("--redo", type=int, default=0, help="the first so many changefeeds have redo enabled")
    cluster.add_argument("--keyspaces", help="a,b,...: a next-generation kernel, its changefeeds spread over these (3.4); in family C, namespaces")
    cluster.add_argument("--split", type=int, default=0, help="the first so many changefeeds have enable_table_across_nodes")
    cluster.add_argument("--parts", type=_numbers, default=[12], help="a,b,...: the tables of such a changefeed have so many parts, in turn")
    cluster.add_argument("--sink-uri", action="append", default=[], help="of the first changefeed; repeat it for the next ones")
    cluster.add_argument("--data-sharing", action="store_true", help="debug.event_store.enable_data_sharing")
    cluster.add_argument("--schema", default="", help="db.a,db.b,...: the tables that a new changefeed can name")
    cluster.add_argument("--follow-sigstop", action="store_true", help="a suspended capture takes no table, and in family C obeys no order; needs one pid namespace")
    cluster.add_argument("--seed", type=int, default=1)
    cluster.add_argument("--captures", type=int, default=0, help="start so many captures inside this process")
    cluster.add_argument("--expect", type=int, help="place the work when so many captures are registered (default 3)")
    cluster.add_argument("--move-ms", type=int, default=Durations.move_ms)
    cluster.add_argument("--maintainer-move-ms", type=int, default=0, help="default: as --move-ms")
    cluster.add_argument("--scan-ms", type=_numbers, default=[0], help="a,b,...: a table's scan adds one of these to its move")
    cluster.add_argument("--scan-slots", type=int, default=0, help="scans at a time, in the whole cluster; default: no limit")
    cluster.add_argument("--ttl-ms", type=int, default=Durations.ttl_ms)
    cluster.add_argument("--stop-ms", type=int, default=Durations.stop_ms)
    cluster.add_argument("--register-ms", type=int, default=Durations.register_ms, help="from a capture's first response to its registration")
    cluster.add_argument("--opening-ms", type=int, default=0, help="from a later capture's registration until it has opened its sinks")
    cluster.add_argument("--bootstrap-ms", type=int, default=Durations.bootstrap_ms, help="of a new coordinator")
    cluster.add_argument("--balance-ms", type=int, default=Durations.balance_ms, help="family C: between two timed looks of the balance")
    capture = commands.add_parser("capture", help="the cdc container of one pod")
    capture.add_argument("--control", type=_address, required=True)
    capture.add_argument("--listen", type=_address, required=True)
    capture.add_argument("--advertise", help="default: the address listened on")
    capture.add_argument("--tls-cert", help="with --tls-key: the port speaks TLS")
    capture.add_argument("--tls-key")
    capture.add_argument("--tls-client-ca", help="clients must have a certificate of this authority")
    return parser.parse_args()


def _run_cluster(args):
    # Captures do not need the model, and importing it would take most of their start.
    from . import gateway
    from .cluster import Cluster
    from .scans import Scans

    durations = Durations(move_ms=args.move_ms, ttl_ms=args.ttl_ms, stop_ms=args.stop_ms, bootstrap_ms=args.bootstrap_ms,
                          register_ms=args.register_ms, balance_ms=args.balance_ms, maintainer_move_ms=args.maintainer_move_ms,
                          opening_ms=args.opening_ms)
    family = dataclasses.replace(FAMILIES[args.family], version=args.version or FAMILIES[args.family].version)
    cluster = Cluster(family, durations, args.expect or args.captures or 3, args.seed)
    keyspaces = (args.keyspaces or "default").split(",")
    if args.keyspaces and not cluster.family.classic:
        cluster.keyspaces = keyspaces
    cluster.parts = args.parts
    cluster.scans = Scans(args.scan_ms, args.scan_slots)
    cluster.shares_data = args.data_sharing
    cluster.schema = set(args.schema.split(","))
    cluster.follows_sigstop = args.follow_sigstop
    for index in range(args.changefeeds):
        tables = args.tables // args.changefeeds + (index < args.tables % args.changefeeds)
        cluster.add_changefeed(f"changefeed-{index:03d}", tables, redo=index < args.redo, keyspace=keyspaces[index % len(keyspaces)],
                               splits=index < args.split)
    for changefeed, uri in zip(cluster.changefeeds.values(), args.sink_uri):
        changefeed.sink_uri = uri
    stop_signals = catch_signals(signal.SIGTERM, signal.SIGINT)
    listener = gateway.listen(args.control)
    for _ in range(args.captures):
        gateway.start_local_capture(cluster)
    gateway.spawn(cluster.run)
    gateway.spawn(gateway.accept_forever, listener, gateway.serve_control, cluster)
    print("ticdc-sim control %s:%d" % listener.getsockname()[:2], flush=True)
    stop_signals.recv(1)
    os._exit(0)  # the threads hold nothing that must be saved


def main():
    args = _arguments()
    if args.command == "cluster":
        _run_cluster(args)
    else:
        tls = (args.tls_cert, args.tls_key, args.tls_client_ca) if args.tls_cert else None
        relay.main(args.control, args.listen, args.advertise or "%s:%d" % args.listen, tls)


main()
