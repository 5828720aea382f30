/* The causes for which a life may stall longer than its twin. A row explains only the stalls during its cause, and for
 * each pod at most its bound. Suspect the product before you add or widen a row.
 *
 * Each row has an entry in docs/reference/exceptions.md, with the anchor "stall-NAME" and the words "up to BOUND s".
 * tests/charts/check_docs.py holds the two equal. */
#include "twins.h"

#include "../../simulation/model.h"

static bool has_stuck_maintainer(const struct pod *pod, int feed)
{
	return world.ticdc.feeds[feed].is_stuck && maintainer_stuck_since_ms(pod) != NEVER;
}

static bool is_sidecar_down(const struct pod *pod)
{
	return pod_has_sidecar(pod) && (!pod->daemon || is_frozen(pod->daemon));
}

/* True if another pod is missing or broken. A pod that is merely not Ready does not count, because its sidecar
 * decides that. */
static bool is_other_pod_away(const struct pod *pod)
{
	int present = 0;

	FOR_EACH_REPLICA (other) {
		bool has_joined = is_up(&world.ticdc, other->capture);
		bool is_sound = !is_sidecar_down(other) && !is_cut_from_api_server(other);

		present += other != pod && has_joined && is_sound;
	}
	return present < wanted_pod_count() - 1;
}

static bool is_stuck_and_kept(const struct pod *pod, int feed)
{
	if (!has_stuck_maintainer(pod, feed))
		return false;
	if (pod_is_terminating(pod))
		return is_sidecar_down(pod);
	return !budget_allows_eviction(pod) && is_other_pod_away(pod);
}

static bool is_held_while_hung(const struct pod *pod, int feed)
{
	bool is_hung = has_trouble(pod, TROUBLE_TICDC_HUNG) || has_trouble(pod, TROUBLE_LOOP_STUCK);

	(void)feed;
	return is_hung && pod->ticdc.state == CONTAINER_IN_HOOK;
}

/* True if a lost pod of a lower ordinal became not Ready while this pod terminated. An ordered StatefulSet then replaces
 * that pod first. */
static bool has_missed_its_turn(const struct pod *pod)
{
	if (!pod->owner->is_ordered || !pod->is_removed)
		return false;
	FOR_EACH_POD (other) {
		bool is_lost_ahead = other->node_lost_ms != NEVER && other->ordinal < pod->ordinal;

		if (is_lost_ahead && pod->deleted_ms < other->ready_since_ms && other->ready_since_ms <= pod->removed_ms)
			return true;
	}
	return false;
}

/* True if no capture takes work, and this pod's replacement is late because its hook has held it in vain. */
static bool has_late_replacement(const struct pod *pod, int feed)
{
	int64_t hung_until_ms = later(pod->trouble_until_ms[TROUBLE_TICDC_HUNG], pod->trouble_until_ms[TROUBLE_LOOP_STUCK]);

	(void)feed;
	if (!pod_has_sidecar(pod) || has_destination(pod))
		return false;
	return pod->ended_ms < hung_until_ms || has_missed_its_turn(pod);
}

/* True if the owner waits for a Kafka sink whose checkpoint did not show the stall when the resignation began. */
static bool resigns_beside_kafka(const struct pod *pod, int feed)
{
	(void)feed;
	return has_trouble(pod, TROUBLE_RESIGNING) && is_serving(&pod->ticdc) && !world.was_kafka_stall_visible;
}

/* True if the hook holds a process whose end would cure the changefeed. */
static bool is_held_with_stalled_work(const struct pod *pod, int feed)
{
	if (pod->ticdc.state != CONTAINER_IN_HOOK)
		return false;
	if (has_trouble(pod, TROUBLE_QUEUE_BLOCKED))
		return feed == SICK_FEED || world.ticdc.feeds[feed].cannot_start;
	return feed == SICK_FEED && has_trouble(pod, TROUBLE_SINK_HUNG);
}

/* True if the sidecar cannot tell a blocked control queue from slow scans, because it has missed a part of the drain. */
static bool has_missed_blocked_queue(const struct pod *pod)
{
	if (!pod->daemon || !world.ticdc.feeds[QUEUED_FEED].cannot_start)
		return false;
	return later(pod->daemon->started_ms, pod->daemon->frozen_until_ms) > pod->deleted_ms;
}

/* True if such a pod's drain cannot go on: it lacks its sidecar, its turn, or a destination that stays. Or TiCDC's
 * drain overlooks healthy tables, or may pause for another pod's. */
static bool waits_with_stalled_work(const struct pod *pod, int feed)
{
	bool has_staying_peer = false;

	if (!is_held_with_stalled_work(pod, feed))
		return false;
	if (is_sidecar_down(pod) || has_missed_blocked_queue(pod))
		return true;
	for (int other_feed = 0; other_feed < FEEDS; other_feed++)
		if (has_overlooked_table(pod, other_feed))
			return true;
	FOR_EACH_REPLICA (other) {
		if (!is_draining(pod) && is_draining(other))
			return true;
		has_staying_peer |= !pod_is_terminating(other) && is_up(&world.ticdc, other->capture) && !is_draining(other);
	}
	return !has_staying_peer || (world.ticdc.arch == CLASSIC && has_capture_just_left());
}

/* True if a process that has outlived SIGTERM keeps tables of the changefeed, or the place of the only pod that could
 * take them, or keeps a new owner from placing them. judges/gate.c says with which tables a pod may stop. */
static bool exits_slowly(const struct pod *pod, int feed)
{
	if (!has_trouble(pod, TROUBLE_SLOW_EXIT))
		return false;
	for (int number = 1; number <= TABLES; number++)
		if (piece_of(feed, number)->at == pod->capture)
			return true;
	return !has_destination(pod) || owner_awaits_slow_exit();
}

static bool is_last_and_draining(const struct pod *pod, int feed)
{
	(void)feed;
	return is_draining(pod) && !has_destination(pod);
}

/* True if `other` was drained, and its TiCDC still ran when the pod was deleted. */
static bool was_drained_beside(const struct pod *other, const struct pod *pod)
{
	bool was_drained = other->capture != NOBODY && world.ticdc.captures[other->capture].liveness;

	return was_drained && other->created_ms < pod->deleted_ms && pod->deleted_ms < other->ended_ms;
}

/* True if no capture runs, because this pod could not wait for the replacement of a drained pod: it had no sidecar, or an
 * ordered StatefulSet did not create that replacement. */
static bool has_left_no_capture(const struct pod *pod, int feed)
{
	(void)feed;
	if (is_serving(&pod->ticdc) || has_destination(pod))
		return false;
	FOR_EACH_POD (other) {
		bool holds_back_replacement = pod->owner->is_ordered && other->ordinal > pod->ordinal;
		bool has_looked_available = pod->deleted_ms < other->deleted_ms;
		bool cannot_wait = (!pod_has_sidecar(pod) && has_looked_available) || holds_back_replacement;

		if (cannot_wait && was_drained_beside(other, pod) && !is_serving(&other->ticdc))
			return true;
	}
	return false;
}

/* True if work is on its way to a terminating pod, which it must leave again. */
static bool gets_work_while_held(const struct pod *pod, int feed)
{
	if (pod->ticdc.state != CONTAINER_IN_HOOK)
		return false;
	for (int number = 0; number <= TABLES; number++)
		if (world.ticdc.pieces[feed * (1 + TABLES) + number].to == pod->capture)
			return true;
	return false;
}

static const struct {
	const char *name;
	int bound_s;
	bool (*is_cause)(const struct pod *pod, int feed);
} exceptions[EXCEPTION_COUNT] = {
	[EXCEPTION_NONE] = {.name = "no exception"},
	[EXCEPTION_STUCK_AND_KEPT] = {"stuck-and-kept", 300, is_stuck_and_kept},
	[EXCEPTION_STUCK_MAINTAINER] = {"stuck-maintainer", 30, has_stuck_maintainer},
	[EXCEPTION_HUNG_TICDC] = {"hung-ticdc", 70, is_held_while_hung},
	[EXCEPTION_LATE_REPLACEMENT] = {"late-replacement", 70, has_late_replacement},
	[EXCEPTION_KAFKA] = {"blocked-kafka", 120, resigns_beside_kafka},
	[EXCEPTION_STALLED_AND_WAITING] = {"stalled-and-waiting", 300, waits_with_stalled_work},
	[EXCEPTION_STALLED_WORK] = {"stalled-work", 80, is_held_with_stalled_work},
	[EXCEPTION_SLOW_EXIT] = {"slow-exit", 90, exits_slowly},
	[EXCEPTION_LAST_CAPTURE] = {"last-capture", 25, is_last_and_draining},
	[EXCEPTION_NO_CAPTURE] = {"no-capture", 180, has_left_no_capture},
	[EXCEPTION_REPEATED_MOVES] = {"repeated-moves", 30, gets_work_while_held},
};

const char *exception_name(enum exception exception)
{
	return exceptions[exception].name;
}

enum exception exception_charge(int feed, int64_t step_ms)
{
	static int64_t charged_ms[EXCEPTION_COUNT][PODS_MAX][FEEDS];

	for (enum exception row = EXCEPTION_NONE + 1; row < EXCEPTION_COUNT; row++)
		FOR_EACH_POD (pod) {
			int64_t *spent_ms = &charged_ms[row][pod - world.pods][feed];

			if (!pod->owner || !exceptions[row].is_cause(pod, feed) ||
			    *spent_ms >= SECONDS(exceptions[row].bound_s))
				continue;
			*spent_ms += step_ms;
			return row;
		}
	return EXCEPTION_NONE;
}
