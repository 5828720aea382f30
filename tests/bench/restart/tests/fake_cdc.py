"""A `cdc server` that is a capture of ticdc-sim. It keeps its command line, by which the harness looks for it.

usage: fake_cdc.py both|new|old server OPTION ...

The first word names its architectures: --newarch chooses, only the new one, or a classic TiCDC without that option.
"""

import argparse
import os
import sys

from capture import request
from ticdc_sim import relay


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("kind", choices=["both", "new", "old"])
    parser.add_argument("command", choices=["server"])
    parser.add_argument("--newarch", action="store_true")
    for option in ("--pd", "--config", "--cluster-id", "--gc-ttl", "--addr", "--advertise-addr", "--data-dir"):
        parser.add_argument(option, required=True)
    options = parser.parse_args()
    if options.newarch and options.kind == "old":
        sys.exit("Error: unknown flag: --newarch\nUsage:\n  cdc server [flags]")
    os.makedirs(options.data_dir, exist_ok=True)
    capture = {"cluster_id": options.cluster_id, "address": options.advertise_addr, "pid": os.getpid(),
               "newarch": options.newarch or options.kind == "new"}
    control_port = request(options.pd.removeprefix("http://"), "POST", "/fake/join", capture, 60).json()
    host, port = options.addr.split(":")
    relay.main(("127.0.0.1", control_port), (host, int(port)), options.advertise_addr, None)


if __name__ == "__main__":
    main()
