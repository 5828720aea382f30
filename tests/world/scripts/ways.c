/* Scripts in which a protection is lacking, so that the pod stops plainly, and without a wait that buys nothing. */
#include "scripts.h"

/* The hang is old enough for a pause at once, and too young for a stall. */
#define HANG {INCIDENT_SINK_BLOCKED, 0, AT(60), .span_ms = SECONDS(120)}
#define DELETION {INCIDENT_DELETION, THE_NEXT_POD, AT(95)}
#define STORAGE .flush_ms = SECONDS(5)

const struct life scripts_ways[] = {
	{
		.name = "with the pause off, a pod stops plainly beside a lag",
		.shows = PLAIN_FOR_LAG,
		.forbids = DRAIN_BEGUN,
		.traits = {.has_pause_off = true, .sink_lag_ms = SECONDS(20), .has_merged_sidecars = true},
		.replicas = 3,
		.stop_limit_s = 20,
		.incidents = {DELETION},
	},
	{
		.name = "with the pause off, a steady lag of TiKV keeps no pod from its drain",
		.shows = DRAIN_BEGUN,
		.forbids = UNDRAINED_STOP,
		.traits = {.has_pause_off = true, .tikv_lag_ms = SECONDS(13), .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {DELETION},
	},
	{
		.name = "with the pause off, onTimeout=Hold outlasts a hang",
		.shows = DRAIN_BEGUN,
		.forbids = UNDRAINED_STOP,
		.traits = {.has_pause_off = true, .holds_on_timeout = true, .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {HANG, DELETION},
	},
	{
		.name = "a pod without a token stops plainly beside a hang",
		.shows = PLAIN_FOR_LAG,
		.forbids = DRAIN_BEGUN,
		.traits = {.has_merged_sidecars = true},
		.replicas = 3,
		.stop_limit_s = 50,
		.incidents = {HANG, {INCIDENT_NO_TOKEN, THE_NEXT_POD, AT(80), .span_ms = SECONDS(100)}, DELETION},
	},
	{
		.name = "a pod without a token is drained while all changefeeds keep up",
		.shows = DRAIN_BEGUN,
		.forbids = PLAIN_FOR_LAG,
		.traits = {.has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_NO_TOKEN, THE_NEXT_POD, AT(80), .span_ms = SECONDS(100)}, DELETION},
	},
	{
		.name = "a pod whose report a full quota refuses stops plainly beside a hang",
		.shows = PLAIN_FOR_LAG,
		.forbids = DRAIN_BEGUN,
		.traits = {.has_merged_sidecars = true},
		.replicas = 3,
		.stop_limit_s = 50,
		.incidents = {HANG, {INCIDENT_QUOTA_FULL, THE_NEXT_POD, AT(80), .span_ms = SECONDS(100)}, DELETION},
	},
	{
		.name = "a helper, which cannot pause, begins no drain beside a hang",
		.shows = "report: Undrained, by a helper",
		.forbids = DRAIN_BEGUN,
		.traits = {.has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {HANG, {INCIDENT_CRASH_LOOP, THE_NEXT_POD, AT(90), .span_ms = SECONDS(100)}, DELETION},
	},
	{
		/* The tables with a backlog write on until they close, so their checkpoint advances. */
		.name = "a pause that is still closing keeps no pod from its drain",
		.shows = "pause: TiCDC got a pause",
		.traits = {.has_one_downstream = true, .has_merged_sidecars = true},
		.replicas = 4,
		.incidents = {{INCIDENT_BACKLOG, THE_THIRD_POD, AT(50), .span_ms = SECONDS(100)},
			      DELETION,
			      {INCIDENT_DELETION, THE_THIRD_POD, AT(104)}},
	},
	{
		.name = "a pod stops plainly when the lists have failed for a minute",
		.shows = PLAIN_FOR_READS,
		.forbids = DRAIN_BEGUN,
		.traits = {.hides_checkpoints = true, .has_merged_sidecars = true},
		.replicas = 3,
		.stop_limit_s = 80,
		.incidents = {DELETION},
	},
	{
		.name = "lists that fail for under a minute only delay the drain",
		.shows = DRAIN_BEGUN,
		.forbids = UNDRAINED_STOP,
		.traits = {.has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_LOOP_STUCK, THE_COORDINATOR, AT(90), .span_ms = SECONDS(40)}, DELETION},
	},
	{
		.name = "a pod whose tables cannot leave first stops plainly",
		.shows = PLAIN_FOR_FOLLOWERS,
		.traits = {.refuses_moves = true, .has_merged_sidecars = true},
		.replicas = 3,
		.stop_limit_s = 30,
		.incidents = {DELETION},
	},
	{
		.name = "a pod with a split table beside its maintainer stops plainly",
		.shows = PLAIN_FOR_SPLIT_TABLE,
		.forbids = MOVE_BEFORE_MAINTAINER,
		.traits = {ALL_SPLIT, .has_merged_sidecars = true},
		.replicas = 3,
		.stop_limit_s = 20,
		.incidents = {DELETION},
	},
	{
		.name = "a pod stops plainly beside a storage sink",
		.shows = PLAIN_FOR_STORAGE,
		.forbids = MOVE_BEFORE_MAINTAINER,
		.traits = {STORAGE, .has_merged_sidecars = true},
		.replicas = 3,
		.stop_limit_s = 25,
		.incidents = {DELETION},
	},
	{0},
};
