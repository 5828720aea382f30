"""The controller's own dry run: whether a drain would work with the release's values, also after the rollout."""

import os

import alarms
from certificates import make_authority, sign
from claims import cluster_of
from harness import DRAINS, PATIENCE_S, wait_for
from rollout import condition
from scenarios_rollout import is_complete, own_drains, rollout_of, untouched

NEW_TEXT = "ticdc-drain/00000002.00000001"
# The controller lists the changefeeds once a minute while all of them advance.
NEXT_LIST_S = PATIENCE_S + 60


def protected_cluster(family="N1", **options):
    return rollout_of(family, first={"rollout": "AllPods"}, changefeeds=4, tables=24, **options)


def assert_upgrade_is_held(cluster, reason, cure):
    """Upgrades the release to the cluster's present options, for which each pod would be replaced."""
    with untouched(cluster, 3):
        cluster.release(rollout="AllPods", made_with=NEW_TEXT)
        status = cluster.wait_reason("Refused")
    drainable = next(item for item in status["conditions"] if item["type"] == "Drainable")
    assert (drainable["status"], drainable["reason"]) == ("False", reason), status
    assert cure in drainable["message"] and drainable["message"] in status["message"], status
    assert not own_drains(cluster)


def scenario_dry_run_finds_an_undrainable_ticdc():
    """The release stays Ready, so Helm and Flux do not fail."""
    with protected_cluster("N0") as cluster:
        status = is_complete(cluster)
        assert condition(status, "Drainable")[0] == "False", status
        assert "cannot be drained" in status["message"], status
        warned = [event["involvedObject"]["kind"] for event in cluster.events() if event["type"] == "Warning"]
        assert "SidecarTemplate" not in warned, cluster.events()


def scenario_dry_run_of_a_look_announces_the_plain_stop_of_tls():
    with rollout_of("N1", tls=True, changefeeds=30, tables=600) as cluster:
        cluster.release(rollout="Look")
        status = cluster.wait_reason("Looking")
        drainable = next(item for item in status["conditions"] if item["type"] == "Drainable")
        assert (drainable["status"], drainable["reason"]) == ("True", "PlainStop"), status
        assert "would get a plain stop: with TLS" in status["message"], status
        assert not [event for event in cluster.events() if event["involvedObject"]["kind"] == "SidecarTemplate"
                    and event["type"] == "Warning"], cluster.events()


def scenario_dry_run_of_a_look_names_a_changefeed_until_it_recovers():
    with rollout_of(changefeeds=4, tables=24) as cluster:
        # The controller makes its dry runs as soon as it starts, and makes them again if they are deleted.
        dry_runs = [f"preflight-{pod}" for pod in cluster.pods]
        wait_for("the first dry runs exist", lambda: all(map(cluster.drain, dry_runs)))
        cluster.fault("long_ddl", changefeeds=["changefeed-000"])
        for name in dry_runs:
            cluster.kube("DELETE", f"{DRAINS}/{name}")
        cluster.release(rollout="Look")
        status = cluster.wait_reason("Looking")
        assert "would wait for changefeed default/changefeed-000" in status["message"], status
        assert drainable_reason(cluster) == "AwaitsChangefeed", status
        cluster.fault("long_ddl", enabled=False)
        wait_for("the warning ends", lambda: "would wait" not in cluster.template()["status"]["message"])


def scenario_dry_run_of_a_look_names_a_classic_stall_before_any_advice():
    """The other changefeed only lags, which harms no classic drain."""
    with rollout_of("C", changefeeds=3, tables=24) as cluster:
        stalled, lagging = (cluster.capture_of(pod)["id"] for pod in ("ticdc-0", "ticdc-1"))
        cluster.fault("connection_hangs", capture=stalled, changefeeds=["changefeed-001"], ago_ms=600000)
        cluster.fault("connection_hangs", capture=lagging, changefeeds=["changefeed-002"], ago_ms=900000, rate=1)
        cluster.release(rollout="Look")
        message = cluster.wait_reason("Looking")["message"]
        assert "Do not roll out yet" in message and "changefeed default/changefeed-001," in message, message
        assert "pause" not in message, message

        cluster.fault("connection_hangs", capture=stalled, enabled=False)
        wait_for("the warning ends", lambda: "Do not roll out" not in cluster.template()["status"]["message"])


def scenario_dry_run_of_a_look_advises_no_rollout_while_lists_fail():
    """Neither one failed list nor many hide a stall, and neither does the first list after them."""
    def await_warning(words):
        def has_words():
            message = cluster.template()["status"]["message"]
            assert "Do not roll out yet" in message, message
            return words in message
        wait_for(words, has_words)

    with rollout_of("C", changefeeds=3, tables=24) as cluster:
        stalled = cluster.capture_of("ticdc-0")["id"]
        cluster.fault("connection_hangs", capture=stalled, changefeeds=["changefeed-001"], ago_ms=600000)
        cluster.release(rollout="Look")
        cluster.wait_reason("Looking")
        cluster.fault("http", method="GET", path_prefix="/api/v2/changefeeds", action="status", status=500)
        await_warning("does not list its changefeeds")
        cluster.fault("http", enabled=False)
        await_warning("changefeed default/changefeed-001")


def scenario_dry_run_of_a_request_names_a_classic_stall():
    """The other changefeed only lags."""
    with cluster_of("C", pods=2, changefeeds=3, tables=24) as cluster:
        stalled, lagging = (cluster.capture_of(pod)["id"] for pod in cluster.pods)
        cluster.fault("connection_hangs", capture=lagging, changefeeds=["changefeed-000"], ago_ms=900000, rate=1)
        cluster.apply("before", podName="ticdc-0", dryRun=True)
        assert condition(cluster.wait_phase("before", "DryRun"), "AwaitsChangefeed")[0] is None
        cluster.fault("connection_hangs", capture=stalled, changefeeds=["changefeed-001"], ago_ms=600000)
        cluster.apply("beside", podName="ticdc-0", dryRun=True)
        status = cluster.wait_phase("beside", "DryRun")
        assert condition(status, "AwaitsChangefeed") == ("True", "default/changefeed-001"), status
        assert "default/changefeed-001 is stalled" in status["message"], status


def scenario_dry_run_names_a_stalled_changefeed_after_the_rollout():
    """It is only a warning, so the rollout stays complete."""
    with protected_cluster() as cluster:
        cluster.fault("connection_hangs", changefeeds=["changefeed-000"], ago_ms=3600000)

        def is_named():
            return "default/changefeed-000" in cluster.template().get("status", {}).get("message", "")
        wait_for("the status names the changefeed", is_named, NEXT_LIST_S)
        assert condition(is_complete(cluster), "Drainable")[0] == "True"
        wait_for("the reason says so, too", lambda: drainable_reason(cluster) == "AwaitsChangefeed")


def drainable_reason(cluster):
    conditions = cluster.template().get("status", {}).get("conditions", [])
    return next((item["reason"] for item in conditions if item["type"] == "Drainable"), None)


def scenario_dry_run_takes_a_lag_of_tikv_for_no_obstacle():
    """The plugin's check fails for a reason or a true condition AwaitsChangefeed, but this rollout does not wait."""
    with rollout_of(changefeeds=4, tables=24) as cluster:
        dry_runs = [f"preflight-{pod}" for pod in cluster.pods]
        wait_for("the first dry runs exist", lambda: all(map(cluster.drain, dry_runs)))
        cluster.configure("tikv_lags", ms=45000)
        for name in dry_runs:
            cluster.kube("DELETE", f"{DRAINS}/{name}")
        cluster.release(rollout="Look")
        cluster.wait_reason("Looking")
        wait_for("the lag is explained", lambda: drainable_reason(cluster) == "DryRun")
        for name in dry_runs:
            assert condition(cluster.status(name), "AwaitsChangefeed")[0] != "True", cluster.status(name)
        cluster.release(rollout="AllPods")
        cluster.wait_reason("Complete", len(cluster.pods) * PATIENCE_S)


@alarms.expect("NoSidecar")
def scenario_dry_run_of_a_look_names_a_backlog_for_which_the_rollout_then_waits():
    with rollout_of(changefeeds=4, tables=24) as cluster:
        def await_message(words):
            wait_for(words, lambda: words in cluster.template().get("status", {}).get("message", ""))
        cluster.fault("connection_hangs", changefeeds=["changefeed-000"], ago_ms=120000, rate=1)
        cluster.release(rollout="Look")
        await_message("changefeed default/changefeed-000 lags by 1")
        with untouched(cluster, 5):
            cluster.release(rollout="AllPods")
            await_message("has not begun: it waits for changefeed default/changefeed-000")
        cluster.fault("connection_hangs", enabled=False)
        is_complete(cluster)


@alarms.expect(*alarms.FAILED_CHECK)
def scenario_dry_run_lacks_a_certificate():
    with protected_cluster(tls=True) as cluster:
        cluster.tls["client"] = (os.path.join(cluster.dir, "misspelt.crt"), os.path.join(cluster.dir, "misspelt.key"))
        assert_upgrade_is_held(cluster, "WrongValues", "ticdc.tls.secretName exists")


@alarms.expect(*alarms.FAILED_CHECK)
def scenario_dry_run_is_refused_the_handshake():
    with protected_cluster(tls=True) as cluster:
        make_authority(cluster.dir, "stranger")
        cluster.tls["client"] = sign(cluster.dir, "unknown", authority="stranger")
        assert_upgrade_is_held(cluster, "WrongValues", "that TiCDC accepts")


@alarms.expect(*alarms.FAILED_CHECK)
def scenario_dry_run_finds_forgotten_tls():
    with protected_cluster(tls=True) as cluster:
        cluster.tls = None
        assert_upgrade_is_held(cluster, "WrongValues", "Set the Helm value ticdc.tls.secretName")


@alarms.expect(*alarms.FAILED_CHECK)
def scenario_dry_run_finds_needless_tls():
    with protected_cluster() as cluster:
        authority = make_authority(cluster.dir)
        cluster.sidecar_args += ["--ticdc-ca", authority]
        assert_upgrade_is_held(cluster, "WrongValues", "Clear the Helm value ticdc.tls.secretName")


@alarms.expect(*alarms.FAILED_CHECK)
def scenario_dry_run_finds_expired_certificates():
    """A changed Secret is tested at once, although the controller still has connections with the old certificate."""
    with protected_cluster("C", tls=True) as cluster:
        is_complete(cluster)
        sign(cluster.dir, "client", days=0)
        wait_for("it is named", lambda: "sidecar's certificate has expired" in cluster.template()["status"]["message"])
        sign(cluster.dir, "server", days=0)
        sign(cluster.dir, "client")
        wait_for("it is named", lambda: "or its CA has expired" in cluster.template()["status"]["message"])


@alarms.expect(*alarms.FAILED_CHECK)
def scenario_dry_run_lacks_the_login_secret():
    with protected_cluster() as cluster:
        cluster.sidecar_args += ["--ticdc-user=drainer", "--ticdc-password-file", os.path.join(cluster.dir, "password")]
        assert_upgrade_is_held(cluster, "WrongValues", "ticdc.basicAuth.secretName exists")
        assert condition(cluster.template()["status"], "NewPodsProtected")[0] == "False"
        cluster.set_password("right")
        wait_for("it is found", lambda: condition(cluster.template()["status"], "NewPodsProtected")[0] == "True")


@alarms.expect(*alarms.FAILED_CHECK)
def scenario_dry_run_is_refused_the_login():
    """A classic TiCDC checks the password only for a move."""
    with protected_cluster("C", password="right") as cluster:
        cluster.configure("auth_401", user="drainer", password="right")
        assert condition(is_complete(cluster), "Drainable")[0] == "True"
        cluster.sidecar_args += ["--ticdc-user", "stranger"]
        assert_upgrade_is_held(cluster, "WrongValues", "ticdc.basicAuth.secretName")


@alarms.expect("WrongSettings", *alarms.FAILED_CHECK)
def scenario_dry_run_hears_of_wrong_settings():
    """The controller finds only a closed port. The sidecars know that the port is wrong."""
    with protected_cluster() as cluster:
        cluster.set_settings(f"ticdc-address: 127.0.0.1:{cluster.reserve_port()}\n")
        wait_for("both sidecars refuse it", lambda: all(
            "\nticdc_drain_settings_ok 0\n" in cluster.ask_sidecar(pod, "/metrics") for pod in cluster.pods))
        assert_upgrade_is_held(cluster, "WrongSettings", "ticdc.port")
