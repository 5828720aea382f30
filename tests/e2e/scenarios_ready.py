"""When a new pod is ready, and so when a rollout goes on to the next one: its sidecar may drain it, and replication runs as before."""

import time

from claims import Stop, cluster_of, followers
from harness import ApiError, call, wait_for

LIMIT_S = 10


def readyz(cluster, pod):
    """What the kubelet's probe is answered; "" while nobody does."""
    try:
        return call(f"http://{cluster.pod(pod)['status']['podIP']}:8320", "GET", "/readyz")
    except ApiError as error:
        return str(error)
    except (OSError, KeyError, TypeError):
        return ""


def oldest_checkpoint(cluster):
    """Of the changefeeds that should run, in Unix seconds."""
    address = cluster.capture_of(cluster.ticdc_owner_pod())["address"]
    items = call(f"http://{address}", "GET", "/api/v2/changefeeds")["items"]
    return min((item["checkpoint_tso"] >> 18) / 1000 for item in items if item["state"] == "normal")


def events_of(cluster, uid, reason):
    return [e["message"] for e in cluster.events() if e["involvedObject"].get("uid") == uid and e["reason"] == reason]


def scenario_ready_when_changefeeds_have_caught_up():
    """Its predecessor was killed, so its tables stand still until TiCDC places them again."""
    with cluster_of("N1", early_allowed=True) as cluster:
        first, second = (Stop(cluster, pod) for pod in followers(cluster))
        cluster.fault("basic_placement", enabled=False)
        first.delete(grace=0)
        wait_for("the next one waits", lambda: "changefeeds have not caught up" in readyz(cluster, first.pod))
        wait_for("changefeeds are far behind", lambda: oldest_checkpoint(cluster) < time.time() - LIMIT_S)
        assert not cluster.is_ready(first.pod)
        placed_at = time.time()
        cluster.configure("basic_placement")
        wait_for("it is ready", lambda: cluster.is_ready(first.pod))
        assert oldest_checkpoint(cluster) > placed_at - LIMIT_S, (oldest_checkpoint(cluster), placed_at)
        second.delete().drained()


def ready_when_ticdc_takes_the_password(family):
    with cluster_of(family, early_allowed=True, password="old") as cluster:
        cluster.fault("auth_401", user="drainer", password="new")
        stop = Stop(cluster).delete(grace=0)
        cluster.wait_replaced(stop.pod, stop.uid)
        uid = cluster.pod(stop.pod)["metadata"]["uid"]
        wait_for("it is said", lambda: any("ticdc.basicAuth.secretName" in said for said in events_of(cluster, uid, "NotReady")))
        wait_for("it is Ready all the same", lambda: cluster.is_ready(stop.pod))
        assert not cluster.can_drain(stop.pod)
        cluster.set_password("new")
        wait_for("it can be drained", lambda: cluster.can_drain(stop.pod))


def scenario_ready_when_ticdc_takes_the_password_native():
    ready_when_ticdc_takes_the_password("N1")


def scenario_ready_when_ticdc_takes_the_password_classic():
    """Which wants none for the drain itself, but for single moves."""
    ready_when_ticdc_takes_the_password("C")
