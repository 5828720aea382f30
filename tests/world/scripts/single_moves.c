/* Scripts in which the sidecar of a classic pod meets split tables, which its single moves cannot take away. */
#include "scripts.h"

#include <stdio.h>
#include <string.h>

#define SPLIT_FEED 0 /* a pass lists it first */
#define CURE_FOR_SPLIT_TABLES "report: it named the split tables, and the pod whose restart frees them"

static bool has_tables_of(const struct pod *pod, int feed)
{
	for (int number = 1; number <= TABLES; number++)
		if (piece_of(feed, number)->at == pod->capture)
			return true;
	return false;
}

static void expect_cure(const struct pod *pod, const struct pod *drained)
{
	char report[NAME_SIZE + 16], cure[NAME_SIZE + 32];
	const char *message;

	(void)snprintf(report, sizeof(report), "%s-%.8s", pod->name, pod->uid);
	(void)snprintf(cure, sizeof(cure), "delete pod %s", drained->name);
	message = text_at(api_get("drainrequests", report), "status.message");
	if (strstr(message, changefeed_names[SPLIT_FEED]) && strstr(message, cure))
		sim_count(CURE_FOR_SPLIT_TABLES);
	else
		sim_fail("the report of %s lacks the changefeed or the cure: %s", pod->name, message);
}

static void expect_only_split_tables_to_stay(void *userdata)
{
	const struct pod *deleted = NULL;
	const struct pod *drained = NULL;

	(void)userdata;
	FOR_EACH_REPLICA (pod) {
		if (pod_is_terminating(pod))
			deleted = pod;
		else if (is_drained(pod))
			drained = pod;
	}
	if (!deleted || !drained)
		return;
	for (int feed = 0; feed < FEEDS; feed++)
		if (feed != SPLIT_FEED && has_tables_of(deleted, feed))
			sim_fail("%s still has tables of %s, which can move", deleted->name, changefeed_names[feed]);
	if (has_tables_of(deleted, SPLIT_FEED))
		expect_cure(deleted, drained);
}

const struct life scripts_single_moves[] = {
	{
		.name = "two classic pods with split tables stop empty",
		.shows = "report: Drained, by the pod's own sidecar",
		.forbids = UNDRAINED_STOP,
		.traits = {.arch = CLASSIC, .has_merged_sidecars = true, ALL_SPLIT},
		.replicas = 4,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}, {INCIDENT_DELETION, THE_THIRD_POD, AT(60)}},
	},
	{
		.name = "split tables beside a drained classic pod stay, and get the cure",
		.shows = CURE_FOR_SPLIT_TABLES,
		.traits = {.arch = CLASSIC, .has_merged_sidecars = true, .feeds[SPLIT_FEED].split_tables = 3},
		.replicas = 4,
		.incidents = {{INCIDENT_PLAIN_REQUEST, THE_NEXT_POD, AT(60), .span_ms = SECONDS(150)},
			      {INCIDENT_DELETION, THE_THIRD_POD, AT(100)}},
		.check = expect_only_split_tables_to_stay,
		.check_ms = SECONDS(200),
	},
	{0},
};
