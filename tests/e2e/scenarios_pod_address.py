"""A TiCDC that listens only at its pod's IP refuses the sidecar's connections on loopback."""

import socket

from claims import Stop, cluster_of


def scenario_ticdc_listens_only_at_the_pods_address():
    """All pods share one loopback. A socket that is bound there, and does not listen, refuses the sidecars."""
    with socket.socket() as loopback:
        loopback.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        loopback.bind(("127.0.0.1", 8300))
        with cluster_of("N1", names=True, loopback=True) as cluster:
            Stop(cluster).delete().drained()
