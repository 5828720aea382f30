"""The captures that could take a pod's work are gone. Tests in virtual time check that the pod stops within 30 s."""

from claims import Stop, cluster_of
from harness import wait_for


def lose_peers(cluster, stop, how):
    """Takes the TiCDC and the sidecar of every other pod off the network."""
    for pod in cluster.pods:
        if pod != stop.pod:
            cluster.fault("lose", capture=cluster.capture_of(pod)["address"], how=how)
            cluster.break_sidecar(pod)


def lost_during_the_drain(family, how, **options):
    with cluster_of(family, early_allowed=True, changefeeds=6, tables=120, **options) as cluster:
        cluster.fault("freeze", first=True)
        stop = Stop(cluster).delete()
        wait_for("work is moving", stop.moved)
        lose_peers(cluster, stop, how)
        opened = stop.undrained("NoOtherCapture")
        assert opened["ending"] == "peers_lost", opened


def scenario_peers_freeze_classic():
    lost_during_the_drain("C", "freeze", tls=True, names=True)


def scenario_peers_refuse_managed():
    lost_during_the_drain("M", "refuse")
