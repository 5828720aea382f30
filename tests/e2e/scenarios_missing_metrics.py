"""TiCDC has renamed a metric. The rules have unit tests, so these scenarios follow the text of /metrics to the user."""

import functools

import alarms
from claims import Stop, cluster_of
from harness import UNTIL_ENDED_MS, wait_for
from scenarios_autopause import FIRST, SMALL
from scenarios_commands import Commands
from scenarios_rollout import is_complete, rollout_of
from scenarios_single_moves import plain_stop

TABLES = {"C": "ticdc_processor_num_of_tables", "N1": "ticdc_dispatchermanager_table_dispatcher_count"}
MAINTAINERS = "ticdc_changefeed_maintainer_counter"
MANAGERS = "ticdc_dispatchermanagermanager_event_dispatcher_manager_count"


# These alarms are false: the sink is healthy, and the pod is drained. But the drain's moves cause a lag, and without
# the metric the sidecar cannot call any lag harmless.
@alarms.expect(*alarms.RISK)
def drain_goes_by_the_count(family):
    """The drain takes longer than the 15 s after which empty metrics are a proof. The pod has no maintainer."""
    with cluster_of(family, changefeeds=1, tables=210, grace=300, sim_args=("--move-ms", "3000")) as cluster:
        cluster.fault("metrics_absent_series", names=[TABLES[family]])
        stop = plain_stop(cluster)
        cluster.apply("dry", podName=stop.pod, dryRun=True)
        status = cluster.wait_phase("dry", "DryRun")
        assert TABLES[family] in status["message"] and "tablesLeft" not in status, status
        stop.delete().drained()
        wait_for("the report names the metric", lambda: stop.said("is empty", TABLES[family]))


def scenario_missing_metric_rules_out_the_drain_of_a_maintainer():
    """Without the metric, no read shows whether tables would follow it."""
    with cluster_of("N1", early_allowed=True, **SMALL) as cluster:
        cluster.fault("metrics_absent_series", names=[TABLES["N1"]])
        Stop(cluster).delete().stopped_plainly("HiddenFacts")


def drainable_message(cluster):
    conditions = cluster.template()["status"]["conditions"]
    return next((item["message"] for item in conditions if item["type"] == "Drainable"), "")


def rollout_warns_and_ends(family):
    """Classic pods are evicted only when they are empty. The others have maintainers, and stop plainly."""
    with rollout_of(family, early_allowed=family != "C", changefeeds=2, tables=24) as cluster:
        cluster.fault("metrics_absent_series", names=[TABLES[family]])
        cluster.release(rollout="AllPods")
        is_complete(cluster)
        wait_for("the status warns", lambda: TABLES[family] in drainable_message(cluster))


for name, play in (("drain", drain_goes_by_the_count), ("rollout", rollout_warns_and_ends)):
    globals()[f"scenario_missing_metric_{name}_classic"] = functools.partial(play, "C")
    globals()[f"scenario_missing_metric_{name}_new"] = functools.partial(play, "N1")


def closing_changefeed_is_not_replayed(family, metrics):
    with cluster_of(family, **SMALL) as cluster:
        commands = Commands(cluster)
        checkpoint = commands.checkpoint(FIRST)
        cluster.fault("metrics_absent_series", names=metrics)
        cluster.fault("rest", changefeed=FIRST, state="stopped", ms=UNTIL_ENDED_MS)
        commands.refuses("replay", FIRST, "--from", checkpoint - 1, says="has not finished")


def scenario_missing_metric_finishes_no_classic_pause():
    closing_changefeed_is_not_replayed("C", [TABLES["C"]])


def scenario_missing_metric_finishes_no_pause():
    closing_changefeed_is_not_replayed("N1", [MAINTAINERS, MANAGERS])
