"""Sidecars that cannot use TiCDC or Kubernetes must get out of the way. The passwords and certificates are real.

tests/world/scripts/faulty_sidecars.c checks the durations."""

import os

import alarms
from certificates import make_authority, sign
from claims import Stop, cluster_of, followers, holds
from harness import wait_for
from rollout import condition
from scenarios_off_switch import switch
from scenarios_rollout import is_complete, rollout_of, untouched

SMALL = {"changefeeds": 3, "tables": 18}


def replace(cluster, pod):
    """Kills the pod, and returns when its replacement exists."""
    uid = cluster.pod(pod)["metadata"]["uid"]
    cluster.delete_pod(pod, grace=0)
    cluster.wait_replaced(pod, uid)


def gives_way(cluster, pod, words):
    wait_for("the pod is Ready", lambda: cluster.is_ready(pod))
    readiness = cluster.ask_sidecar(pod, "/readyz")
    assert words in readiness and not cluster.can_drain(pod), readiness


def has_warning(cluster, kind, words):
    return any(event["type"] == "Warning" and event["involvedObject"]["kind"] == kind and words in event["message"]
               for event in cluster.events())


def is_removed(cluster):
    cluster.release(rollout="Remove")
    cluster.wait_reason("Complete")
    assert not cluster.with_sidecar()


def scenario_fault_of_a_forgotten_password():
    """The release is refused, and a replaced pod still gets its sidecar."""
    with rollout_of(early_allowed=True, **SMALL) as cluster:
        cluster.fault("auth_401", user="drainer", password="right")
        cluster.release(rollout="AllPods")
        cluster.wait_reason("Refused")
        replace(cluster, "ticdc-1")
        gives_way(cluster, "ticdc-1", "ticdc.basicAuth.secretName")
        wait_for("the pod has a Warning", lambda: has_warning(cluster, "Pod", "the pod becomes Ready, although"))
        with untouched(cluster):
            wait_for("the status names the sidecar",
                     lambda: "ticdc-1 cannot drain it" in cluster.template()["status"]["message"])
        is_removed(cluster)


def scenario_fault_of_a_certificate():
    """The sidecars and the controller get a CA that has not signed TiCDC's certificate."""
    with rollout_of(first={"rollout": "AllPods"}, tls=True, early_allowed=True, **SMALL) as cluster:
        is_complete(cluster)
        cluster.has_had_fault = True
        trust_another_authority(cluster)
        cluster.release(made_with="ticdc-drain/00000002.00000001", rollout="AllPods")
        cluster.wait_reason("Refused")
        replace(cluster, "ticdc-1")
        gives_way(cluster, "ticdc-1", "certificate is not trusted")
        is_removed(cluster)


def trust_another_authority(cluster):
    """New sidecars and a new controller get this CA. The last of two options counts."""
    folder = os.path.join(cluster.dir, "other")
    os.makedirs(folder)
    make_authority(folder)
    containers = cluster.containers

    def with_other_authority(*args, **options):
        ticdc, sidecar = containers(*args, **options)
        sidecar["command"] += ["--ticdc-ca", os.path.join(folder, "ca.crt")]
        return ticdc, sidecar
    cluster.containers = with_other_authority


def scenario_fault_of_a_client_certificate_keeps_its_name():
    """With TLS 1.3, a reset often hides TiCDC's alert. The sidecar must not blame the port then."""
    with cluster_of("N1", pods=2, tls=True, early_allowed=True, **SMALL) as cluster:
        cluster.has_had_fault = True
        make_authority(cluster.dir, "other")
        sign(cluster.dir, "client", authority="other")
        replace(cluster, "ticdc-1")
        gives_way(cluster, "ticdc-1", "refuses the TLS handshake")
        since_the_alert = cluster.log_of("ticdc-1").partition("refuses the TLS handshake")[2]
        assert "no TiCDC gives a valid status" not in since_the_alert, since_the_alert


def scenario_fault_of_a_missing_token():
    """The sidecar can write no Warning, so the controller does."""
    with rollout_of(first={"rollout": "AllPods"}, early_allowed=True, **SMALL) as cluster:
        is_complete(cluster)
        cluster.has_had_fault = True
        token = os.path.join(cluster.service_account, "token")
        os.rename(token, token + ".gone")
        replace(cluster, "ticdc-1")
        gives_way(cluster, "ticdc-1", "cannot read the files of its ServiceAccount")
        assert condition(cluster.wait_reason("Refused"), "Stalled")[0] == "True"
        wait_for("the controller has warned", lambda: has_warning(cluster, "SidecarTemplate", "token"))
        is_removed(cluster)


def scenario_fault_ends_with_the_token():
    with rollout_of(first={"rollout": "AllPods"}, early_allowed=True, **SMALL) as cluster:
        is_complete(cluster)
        cluster.has_had_fault = True
        token = os.path.join(cluster.service_account, "token")
        os.rename(token, token + ".gone")
        replace(cluster, "ticdc-1")
        gives_way(cluster, "ticdc-1", "ServiceAccount")
        os.rename(token + ".gone", token)
        wait_for("the sidecar works", lambda: cluster.can_drain("ticdc-1"))
        Stop(cluster, "ticdc-1").delete().end()


def scenario_fault_keeps_no_pod_unready_while_the_drains_are_off():
    """Without the switch, this pod would wait for TiDB, and be Ready only after a Warning."""
    with rollout_of(first={"rollout": "AllPods"}, password="right", early_allowed=True, **SMALL) as cluster:
        is_complete(cluster)
        switch(cluster, "off")
        cluster.fault("auth_401", user="drainer", password="right")
        cluster.fault("tidb", state="refusing")
        replace(cluster, "ticdc-1")
        wait_for("the pod is Ready", lambda: cluster.is_ready("ticdc-1"))
        assert not cluster.can_drain("ticdc-1")
        switch(cluster, "on")
        assert cluster.is_ready("ticdc-1")


@alarms.expect_risk()
def scenario_fault_of_a_refused_token_moves_nothing_beside_a_hang():
    """Such a sidecar cannot pause the changefeed."""
    with cluster_of("N1", early_allowed=True, **SMALL) as cluster:
        stop, sick = (Stop(cluster, pod) for pod in followers(cluster))
        work = cluster.sim("GET", "/sim/work")
        changefeed = next(name for name, places in work.items() if places["maintainer"] == stop.id)
        cluster.fault("connection_hangs", capture=sick.id, changefeeds=[changefeed], ago_ms=45000)
        cluster.kube_sim("POST", "/sim/fault", {"userAgent": "ticdc-drain", "action": "status", "status": 401})
        stop.delete()
        assert holds(wait_for("the pod has stopped", stop.stop)["truth"]) and not stop.answers(), stop.stop()
