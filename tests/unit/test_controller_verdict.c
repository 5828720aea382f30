/* The answer to "may I restart a pod now?", for each objection. */
#include "base_test.h"

#include "base/text.h"
#include "controller/status/verdict.h"

#include <string.h>

struct cluster {
	struct td_snapshot snapshot;
	struct td_pod_snapshot pods[2];
	struct td_condition dry_run, pods_found, verdict;
	enum td_health health;
};

/* A healthy cluster of v8.5.8, whose pods have their sidecars. */
static void start(struct cluster *cluster)
{
	*cluster = (struct cluster){
		.snapshot = {.pods = cluster->pods, .count = 2, .heeds_lag = true, .forecast.finds_drain = true},
		.dry_run = {.status = TD_STATUS_TRUE, .reason = "DryRun", .message = "the dry run's words"},
		.health = TD_HEALTH_READY,
	};
	cluster->snapshot.checks.conditions[TD_CONDITION_DRAINABLE] = &cluster->dry_run;
	for (size_t i = 0; i < 2; i++)
		cluster->pods[i] = (struct td_pod_snapshot){
			.name = i ? "ticdc-1" : "ticdc-0", .sidecar = TD_SIDECAR_RUNS, .has_hook = true, .ready = true};
}

/* Checks the verdict, and makes the cluster healthy again. */
static void expect(struct cluster *cluster, const char *restart, const char *words)
{
	const struct td_condition *verdict = &cluster->verdict;

	td_verdict_describe(&cluster->snapshot, cluster->health, &cluster->pods_found, &cluster->verdict);
	if (!verdict->restart || strcmp(verdict->restart, restart) != 0 || !strstr(verdict->message, words))
		fail_msg("expected %s with \"%s\", but got %s: %s", restart, words,
			 verdict->restart ? verdict->restart : "nothing", verdict->message);
	start(cluster);
}

static void an_announced_way_is_no_alarm(void **)
{
	struct cluster cluster;

	start(&cluster);
	expect(&cluster, "Yes", "would now be a drain");
	cluster.snapshot.forecast = (struct td_forecast_snapshot){.plain_stop = "a storage sink", .is_lasting = true};
	expect(&cluster, "Yes", "a storage sink");
	cluster.snapshot.is_undrainable = true;
	cluster.snapshot.stalls_are_unknown = true;
	expect(&cluster, "Yes", "the dry run's words. The controller watches no lags");
}

static void a_yes_claims_only_what_was_watched(void **)
{
	struct cluster cluster;

	start(&cluster);
	expect(&cluster, "Yes", "No changefeed was behind");
	cluster.snapshot.is_classic = true;
	expect(&cluster, "Yes", "No changefeed was stalled");
	cluster.snapshot.heeds_lag = false;
	expect(&cluster, "Yes", "No changefeed was stalled");
	cluster.snapshot.is_undrainable = true;
	expect(&cluster, "Yes", "only if all changefeeds keep up: kubectl ticdc-drain changefeeds");
}

static void an_error_or_silence_is_never_yes(void **)
{
	struct cluster cluster;

	start(&cluster);
	cluster.dry_run.status = TD_STATUS_UNKNOWN;
	expect(&cluster, "Unknown", "the dry run's words");
	cluster.snapshot.lists_keep_failing = true;
	expect(&cluster, "Unknown", "does not list");
	cluster.snapshot.forecast.has_no_result = true;
	expect(&cluster, "Unknown", "has not found out");
	cluster.snapshot.stalls_are_unknown = true;
	expect(&cluster, "NotYet", "is checking");
	cluster.snapshot.is_checking_lag = true;
	expect(&cluster, "NotYet", "is checking");
	cluster.snapshot.forecast.is_pending = true;
	expect(&cluster, "NotYet", "is checking");
	cluster.snapshot.dry_run_is_pending = true;
	cluster.snapshot.checks.conditions[TD_CONDITION_DRAINABLE] = NULL;
	expect(&cluster, "NotYet", "is checking");
	cluster.health = TD_HEALTH_PROGRESSING;
	expect(&cluster, "NotYet", "is Ready");
}

static void a_lag_says_what_a_stop_would_wait_for_and_pause(void **)
{
	const struct td_worst_lag behind = {.changefeed = "default/a", .lag_ms = 45000, .is_behind = true};
	struct cluster cluster;

	start(&cluster);
	cluster.snapshot.high_lag = behind;
	expect(&cluster, "No",
	       "default/a lags by 45 s. A deleted pod would wait, pause what still lags, and then be drained");
	cluster.snapshot.high_lag = behind;
	cluster.snapshot.heeds_lag = false;
	expect(&cluster, "No", "without a pause");
	cluster.snapshot.high_lag = behind;
	cluster.pods[1].lacks_time_to_pause = true;
	expect(&cluster, "No", "without a pause");
	cluster.snapshot.high_lag = behind;
	cluster.snapshot.high_lag.is_behind = false;
	expect(&cluster, "NotYet", "may explain");
	td_name_list_add(&cluster.snapshot.blocking_changefeeds, "default/a");
	cluster.snapshot.is_classic = true;
	expect(&cluster, "No", "default/a. A deleted pod could stop half drained");
}

static void a_fault_is_no(void **)
{
	struct cluster cluster;

	start(&cluster);
	cluster.dry_run.cause = TD_CAUSE_WRONG_VALUES;
	expect(&cluster, "No", "the dry run's words");
	cluster.pods[0].stops_at_once = true;
	expect(&cluster, "No", "the drains are off");
	cluster.health = TD_HEALTH_STALLED;
	expect(&cluster, "No", "has found a problem");
	cluster.pods_found.status = TD_STATUS_FALSE;
	expect(&cluster, "No", "PodsFound");
	cluster.snapshot.incident = (struct td_incident_snapshot){"ticdc-1", .is_recent = true};
	cluster.pods[1].terminating = true;
	expect(&cluster, "No", "explain ticdc-1");
}

static void what_must_end_first_is_not_yet(void **)
{
	struct cluster cluster;

	start(&cluster);
	cluster.snapshot.incident.pod = "ticdc-1";
	expect(&cluster, "NotYet", "rows at risk");
	cluster.snapshot.incident.replayed_pod = "ticdc-1";
	expect(&cluster, "NotYet", "Stop no pod until it has caught up");
	cluster.pods[1].terminating = true;
	expect(&cluster, "NotYet", "ticdc-1 is terminating");
	cluster.snapshot.pausing_report = "ticdc-1-abc";
	expect(&cluster, "NotYet", "ticdc-1-abc is open");
	cluster.pods[1].drain.is_open = true;
	expect(&cluster, "NotYet", "ticdc-1 is drained");
	cluster.pods[1].ready = false;
	expect(&cluster, "NotYet", "ticdc-1 is not Ready");
	cluster.snapshot.forecast.plain_stop = "is creating tables";
	expect(&cluster, "NotYet", "is creating tables");
	cluster.snapshot.count = 0;
	expect(&cluster, "NotYet", "no TiCDC pod");
}

static void a_stop_without_its_hook_or_its_pause_is_unprotected(void **)
{
	struct cluster cluster;

	start(&cluster);
	cluster.pods[1].sidecar = TD_SIDECAR_NONE;
	expect(&cluster, "Unprotected", "ticdc-1 lacks the sidecar");
	cluster.snapshot.mode = TD_ROLLOUT_REMOVE;
	expect(&cluster, "Unprotected", "are removed");
	cluster.snapshot.checks.conditions[TD_CONDITION_DRAINABLE] = NULL;
	expect(&cluster, "Unprotected", "can test no pod");
	cluster.snapshot.is_undrainable = true;
	cluster.snapshot.heeds_lag = false;
	expect(&cluster, "Unprotected", "would pause nothing");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_announced_way_is_no_alarm),
		cmocka_unit_test(a_yes_claims_only_what_was_watched),
		cmocka_unit_test(an_error_or_silence_is_never_yes),
		cmocka_unit_test(a_lag_says_what_a_stop_would_wait_for_and_pause),
		cmocka_unit_test(a_fault_is_no),
		cmocka_unit_test(what_must_end_first_is_not_yet),
		cmocka_unit_test(a_stop_without_its_hook_or_its_pause_is_unprotected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
