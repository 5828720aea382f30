/* When a stall lets a terminating pod stop with work, and what its user then reads. The grid limits how long that takes.
 *
 *  - It may stop when all its work is stalled or paused, or a changefeed has fallen 70 s further behind.
 *    While work keeps leaving, only changefeeds in the pod count. A classic pod gets 20 s more after another has gone.
 *  - A classic pod may also stop when all its work is paused, or has stood still since before its deletion. Such a
 *    checkpoint is 10 s old, and has been the same for 1.5 s.
 *  - In the new architecture, it may also stop when its own tables have stalled. If its drain is withheld, it may stop beside
 *    a stall in another pod, or after 70 s of standstills or DDLs, but not within 20 s of another pod's drain.
 *  - It may not with onTimeout=Hold, or without a destination. lost_rows.c says which pods it must outlast.
 *  - Its report names a changefeed that has stalled, or that runs DDLs.
 *  - A drain that stands still for these causes shows a way out.
 *
 * rollout_actions.c says when a request or a rollout may stop a pod with such work. */
#include "../changefeeds.h"
#include "pauses.h"
#include "rollout.h"

#include <string.h>

#define SLACK_MS SECONDS(2)   /* this judge looks once a second */
#define ADVICE_MS SECONDS(60) /* a request first waits until the last replacement is Ready */
#define PAUSE_MS SECONDS(20)
#define RECOVERY_MS SECONDS(20)
#define OVERLOOKED_MS SECONDS(60)
#define WAY_OUT_MS SECONDS(150)	 /* a minute until the standstill, and another until its Warning */
#define KAFKA_LAG_MS SECONDS(14) /* the documented 10 s since the last advance, the usual lag, and the age of a list */

/* Each time is the last moment at which it was so. */
static struct stalled_pod {
	int64_t may_stop_ms;
	int64_t unclear_ms;		  /* its sidecar could not see that the drain stands still */
	int64_t not_spared_ms;		  /* it was no owner beside a stalled Kafka changefeed */
	int64_t movable_ms;		  /* it held work that its drain could move, or no work */
	int64_t explained_ms;		  /* no stall clearly withheld its drain, or its status said so */
	int64_t withheld_ms;		  /* a standstill or a DDL may have withheld its drain */
	int64_t free_ms;		  /* neither had done so for longer than a sidecar needs to notice that */
	int64_t peer_drain_ms;		  /* its sidecar could see the drain of another terminating pod */
	int64_t lowest_lag_ms[FEEDS_MAX]; /* since the pod began to stop */
	int64_t still_ms[FEEDS_MAX];	  /* the changefeed had stood still since before a classic pod's deletion */
	int64_t ddls_ms[FEEDS_MAX];	  /* it had the changefeed's maintainer, and DDLs may have withheld its drain */
	const char *cause;		  /* as of may_stop_ms */
	bool has_warning;
	bool stopped_beside[FEEDS_MAX];
} stalled_pods[PODS_MAX];

static struct stalled_pod *state_of(const struct pod *pod)
{
	return &stalled_pods[pod - world.pods];
}

/* ---- the pod's work ---- */

bool holds_work_of(const struct pod *pod, int feed)
{
	for (int number = 0; number <= TABLES; number++)
		if (piece_of(feed, number)->at == pod->capture)
			return true;
	return false;
}

/* True if the pod holds work, and each of its changefeeds matches. */
static bool holds_only(const struct pod *pod, bool (*matches)(const struct pod *pod, int feed))
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (holds_work_of(pod, feed) && !matches(pod, feed))
			return false;
	return holds_work(pod);
}

static bool holds_any(const struct pod *pod, bool (*matches)(const struct pod *pod, int feed))
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (matches(pod, feed) && holds_work_of(pod, feed))
			return true;
	return false;
}

static bool may_be_stalled(const struct pod *pod, int feed)
{
	(void)pod;
	return !world.traits.hides_checkpoints && has_stood_still(feed, STALLED_MS - SLACK_MS, STILL_MS - SLACK_MS);
}

static bool may_be_stalled_or_paused(const struct pod *pod, int feed)
{
	return is_paused(feed) || may_be_stalled(pod, feed);
}

/* A rest that began later can come from the pod's own resignation or moves. */
static bool has_stood_still_since_deletion(const struct pod *pod, int feed)
{
	int64_t rest_ms = later(sim_now_ms() - pod->deleted_ms - SLACK_MS, SECOND);

	if (!pod_is_terminating(pod) || world.traits.hides_checkpoints)
		return false;
	return has_stood_still(feed, STILL_MS - SLACK_MS, rest_ms);
}

/* The sidecar's last list can be a few seconds older than its last read of the metrics. */
static bool may_stand_still_or_be_paused(const struct pod *pod, int feed)
{
	return may_be_stalled_or_paused(pod, feed) || is_recent(state_of(pod)->still_ms[feed], READ_MS);
}

bool may_have_own_stall(const struct pod *pod)
{
	return has_own_stall(pod, STALLED_MS - SLACK_MS, STILL_MS - SLACK_MS);
}

static bool is_surely_stalled(const struct pod *pod, int feed)
{
	return has_stood_still(feed, STALLED_MS, watched_ms(pod)) && holds_table_of(pod, feed);
}

bool is_kafka_visibly_stalled(void)
{
	if (world.ticdc.arch != CLASSIC || world.traits.hides_checkpoints)
		return false;
	for (int feed = 0; feed < FEEDS; feed++) {
		if (!writes_to_kafka(feed) || is_recent(world.checkpoint_ms[feed], KAFKA_LAG_MS) ||
		    changefeed_advances(feed))
			continue;
		for (int number = 1; number <= TABLES; number++)
			if (is_sink_stalled(piece_of(feed, number)->at, feed))
				return true;
	}
	return false;
}

static bool is_spared_owner(const struct pod *pod)
{
	return pod->capture == world.ticdc.coordinator && is_kafka_visibly_stalled();
}

static bool has_pinned_table(const struct pod *pod)
{
	for (int i = 0; i < PIECES; i++)
		if (world.ticdc.pieces[i].at == pod->capture && world.ticdc.pieces[i].is_held)
			return true;
	return false;
}

/* True if the pod's tables of the changefeed stay, whatever its sidecar does. */
static bool is_unmovable(const struct pod *pod, int feed)
{
	int64_t changed_ms = later(truth_of(pod)->work_left_ms, world.ticdc.target_ms);
	bool is_count_stuck = has_pinned_table(pod) || world.ticdc.feeds[QUEUED_FEED].cannot_start;

	if (is_paused(feed))
		return true;
	/* The sidecar notices overlooked tables when TiCDC's count is 0, or has not changed for a minute. A capture that
	 * leaves can change it. */
	if (is_count_stuck && has_overlooked_table(pod, feed))
		return is_recent(changed_ms, OVERLOOKED_MS) || has_capture_just_left();
	if (world.ticdc.feeds[feed].split_tables && is_spared_owner(pod))
		return true;
	for (int number = 1; number <= TABLES; number++) {
		const struct piece *table = piece_of(feed, number);
		/* A classic drain begins no move while another table of the changefeed is under way. */
		bool holds_up_drain = world.ticdc.arch == CLASSIC && table->to != NOBODY;

		if (table->awaits_start && table->at == pod->capture)
			return true;
		if (table->is_held && (table->at == pod->capture || holds_up_drain))
			return true;
	}
	return false;
}

bool holds_only_unmovable_work(const struct pod *pod)
{
	return holds_only(pod, is_unmovable);
}

/* ---- the pod's drain ---- */

/* True if another pod is being drained, and this pod is not. */
static bool awaits_turn(const struct pod *pod)
{
	bool has_begun = truth_of(pod)->work_left_ms > truth_of(pod)->wanted_ms;

	if (world.ticdc.arch == NATIVE)
		return !is_draining(pod) || (world.ticdc.target != NOBODY && world.ticdc.target != pod->capture);
	/* A classic pod waits for half of its time, and then moves its tables singly. */
	if (has_begun || !is_recent(truth_of(pod)->wanted_ms, pod->grace_ms * 3 / 8))
		return false;
	FOR_EACH_POD (peer)
		if (!is_draining(pod) && pod_is_terminating(peer) && is_draining(peer))
			return true;
	return false;
}

static bool is_under_way(const struct pod *pod)
{
	return !awaits_turn(pod) && !is_recent(truth_of(pod)->stranded_ms, 0);
}

static bool has_hold(const struct pod *pod)
{
	return world.traits.holds_on_timeout && pod->grace_ms == SECONDS(world.traits.grace_s);
}

static bool has_paused(const struct pod *pod, int64_t span_ms)
{
	return !is_recent(later(truth_of(pod)->work_left_ms, truth_of(pod)->wanted_ms), span_ms);
}

/* Such a capture can stop every checkpoint, so the manual does not count that time. */
static bool has_unresponsive_capture(void)
{
	for (int capture = 0; capture < world.ticdc.capture_count; capture++) {
		bool responds = capture_runs(capture) && !is_ticdc_silent(world.capture_pods[capture]);

		if (world.ticdc.captures[capture].listed && !responds)
			return true;
	}
	return false;
}

/* True if it is surely the pod's turn, and nothing keeps its sidecar from following the drain. */
static bool is_drain_clear(const struct pod *pod)
{
	bool has_turn = is_draining(pod) || (is_spared_owner(pod) && !has_other_pod(pod, pod_is_terminating));

	if (is_coordinator_hung() || has_unresponsive_capture() || sim_now_ms() < world.ticdc.ready_ms)
		return false;
	if (is_recent(truth_of(pod)->faulty_ms, METRICS_MS) || has_trouble(pod, TROUBLE_KUBELET_LOST))
		return false;
	return has_turn && is_under_way(pod) && has_watched(pod, 0);
}

/* ---- the release ---- */

/* The checkpoints as TiCDC has last been able to list them. A list that fails counts as standing still. */
static int64_t listed_ms[FEEDS_MAX];
static int64_t lagged_ms[FEEDS_MAX]; /* the last moment at which each changefeed lagged enough for a release */

bool can_list_checkpoints(void)
{
	const struct pod *pod;

	if (!cluster_has_coordinator() || is_coordinator_hung() || is_coordinator_starting() ||
	    world.traits.hides_checkpoints)
		return false;
	pod = world.capture_pods[world.ticdc.coordinator];
	return !has_trouble(pod, TROUBLE_RESIGNING) && !has_trouble(pod, TROUBLE_NO_PD);
}

static int64_t lag_ms(int feed)
{
	return is_paused(feed) ? 0 : sim_now_ms() - listed_ms[feed];
}

static void follow_lags(int64_t lowest_ms[FEEDS_MAX], bool begins_anew)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (begins_anew || lag_ms(feed) < lowest_ms[feed])
			lowest_ms[feed] = lag_ms(feed);
}

static bool may_have_fallen_behind(const struct pod *pod, int feed)
{
	return lag_ms(feed) - state_of(pod)->lowest_lag_ms[feed] >= STALLED_MS - 2 * SLACK_MS;
}

static bool has_surely_fallen_behind(const struct pod *pod, int feed)
{
	return lag_ms(feed) - state_of(pod)->lowest_lag_ms[feed] >= STALLED_MS + READ_MS;
}

static bool matches_any(const struct pod *pod, bool (*matches)(const struct pod *pod, int feed))
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (matches(pod, feed))
			return true;
	return false;
}

/* True if the pod's sidecar has seen work leave within the last PAUSE_MS. */
static bool does_work_keep_leaving(const struct pod *pod)
{
	int64_t span_ms = PAUSE_MS - SLACK_MS;

	return is_recent(truth_of(pod)->work_left_ms, span_ms) && !is_recent(state_of(pod)->unclear_ms, span_ms);
}

/* True if a classic pod has seen another terminating pod go within this span. That may have cured the lag. */
static bool awaits_recovery(const struct pod *pod, int64_t span_ms)
{
	if (world.ticdc.arch != CLASSIC)
		return false;
	FOR_EACH_POD (other) {
		bool has_just_gone = other->owner && other->is_removed && is_recent(other->removed_ms, span_ms);

		if (other != pod && has_just_gone && pod_is_terminating(other))
			return true;
	}
	return false;
}

static bool may_stop_for_lag(const struct pod *pod)
{
	bool has_just_gone = awaits_recovery(pod, SECOND);

	if (!has_just_gone && awaits_recovery(pod, RECOVERY_MS - SLACK_MS) && has_been_sound(pod, STALLED_MS))
		return false;
	if (does_work_keep_leaving(pod))
		return holds_any(pod, may_have_fallen_behind);
	return matches_any(pod, may_have_fallen_behind);
}

static const char *find_lasting_guard(const struct pod *pod)
{
	const struct stalled_pod *state = state_of(pod);

	if (is_recent(state->peer_drain_ms, RECOVERY_MS - READ_MS))
		return NULL;
	if (may_wait_for_standstill(pod) && holds_any(pod, may_be_stalled))
		return "gate: opened beside a stall in another pod";
	if (!is_recent(state->free_ms, STALLED_MS - SLACK_MS))
		return "gate: opened because its drain stayed withheld";
	return NULL;
}

static bool holds_only_stalled_work(const struct pod *pod)
{
	if (world.ticdc.arch == CLASSIC)
		return holds_only(pod, may_stand_still_or_be_paused);
	return has_paused(pod, PAUSE_MS - SLACK_MS) && holds_only(pod, may_be_stalled_or_paused);
}

static const char *find_stall(const struct pod *pod)
{
	if (has_hold(pod) || !has_destination(pod))
		return NULL;
	if (may_have_own_stall(pod))
		return "gate: opened because the pod's own tables had stalled";
	if (find_lasting_guard(pod))
		return find_lasting_guard(pod);
	if (holds_only_stalled_work(pod))
		return "gate: opened because only stalled work was left";
	if (may_stop_for_lag(pod))
		return "gate: opened because a changefeed fell behind";
	return NULL;
}

/* True if only a stall keeps the pod's drain from beginning, and its own sidecar sees that. */
static bool is_clearly_guarded(const struct pod *pod)
{
	if (!may_wait_for_standstill(pod) || !holds_any(pod, is_surely_stalled) || !has_watched(pod, 0))
		return false;
	if (may_wait_for_tikv(pod) || (pod_is_terminating(pod) && may_wait_for_pauses(pod)))
		return false;
	FOR_EACH_REPLICA (other)
		if (other != pod && truth_of(other)->wanted_ms != NEVER)
			return false;
	return can_list_checkpoints() && !is_recent(truth_of(pod)->stranded_ms, 0);
}

static void note_cause(const struct pod *pod, struct stalled_pod *state)
{
	const char *cause;

	for (int feed = 0; feed < FEEDS; feed++) {
		note_if(world.ticdc.arch == CLASSIC && has_stood_still_since_deletion(pod, feed), &state->still_ms[feed]);
		note_if(may_wait_for_ddls(pod) && piece_of(feed, 0)->at == pod->capture, &state->ddls_ms[feed]);
	}
	cause = find_stall(pod);
	if (!cause)
		return;
	state->cause = cause;
	state->may_stop_ms = sim_now_ms();
}

static bool drains_before_its_end(const struct pod *pod)
{
	return has_long_been_draining(pod) && !is_recent(pod->deleted_ms, READ_MS) && !is_ticdc_silent(pod);
}

static void observe_guard(const struct pod *pod, struct stalled_pod *state)
{
	bool sees_peers =
		has_watched(pod, READ_MS) && !is_recent(later(pod->deleted_ms, truth_of(pod)->headless_ms), READ_MS);

	note_if(may_wait_for_standstill(pod) || may_wait_for_ddls(pod), &state->withheld_ms);
	note_if(!pod_is_terminating(pod) || !is_recent(state->withheld_ms, READ_MS), &state->free_ms);
	note_if(sees_peers && has_other_pod(pod, drains_before_its_end), &state->peer_drain_ms);
}

static void observe(const struct pod *pod, struct stalled_pod *state)
{
	observe_guard(pod, state);
	note_cause(pod, state);
	note_if(!is_drain_clear(pod), &state->unclear_ms);
	note_if(!is_spared_owner(pod), &state->not_spared_ms);
	note_if(!holds_only_unmovable_work(pod), &state->movable_ms);
}

/* ---- what the user reads ---- */

void stalled_work_note_event(const json_t *event)
{
	if (!is_equal(text_at(event, "type"), "Warning"))
		return;
	FOR_EACH_REPLICA (pod)
		state_of(pod)->has_warning |= advises_deletion(pod, text_at(event, "message"));
}

/* Returns the message of the pod's open report, or of its open request if the pod stays. NULL if there is none. */
static const char *open_message_of(const struct pod *pod)
{
	const struct record *record;

	for (int i = 0; (record = record_at(i)); i++) {
		bool is_current = record->subject == pod && record->is_report == pod_is_terminating(pod);

		if (is_current && record->writer && !is_closed(record->object))
			return text_at(record->object, "status.message");
	}
	return NULL;
}

/* A shorter grace period can lose rows, so waiting is the way out of a stop that will end. */
static bool advises_bounded_wait(const struct pod *pod, const char *message)
{
	return pod_is_terminating(pod) && strstr(message, "The pod stops by itself");
}

static void judge_standstill(const struct pod *pod)
{
	bool is_stalled = is_spared_owner(pod) || holds_only(pod, is_surely_stalled);
	const char *message = open_message_of(pod);

	/* A request that repeats a failed drain measures its own standstill. */
	if (!message || (pod->owner && is_recent(record_of(pod)->requested_ms, WAY_OUT_MS)))
		return;
	/* Beside a jump, the way out is to stop no pod. */
	if (strstr(message, "#a-checkpoint-has-jumped"))
		return;
	if (!advises_deletion(pod, message) && !advises_bounded_wait(pod, message))
		sim_object("the drain of %s stands still, and shows no way out: %s", pod->name, message);
	if (is_stalled && !pod_is_terminating(pod) && !state_of(pod)->has_warning)
		sim_object("the drain of %s stands still, and no Warning shows a way out", pod->name);
	sim_count("stall: a standstill showed its way out");
}

static bool names_changefeed(const char *message, int feed)
{
	return strstr(message, strchr(changefeed_names[feed], '/') + 1) != NULL;
}

static bool advises_pause(const char *message)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (is_recent(lagged_ms[feed], READ_MS) && names_changefeed(message, feed))
			return strcasestr(message, "paus") != NULL;
	return false;
}

static void judge_guarded_drain(const struct pod *pod, struct stalled_pod *state)
{
	const char *message = is_clearly_guarded(pod) ? open_message_of(pod) : NULL;
	bool has_advice = message && advises_pause(message);
	/* A request waits for an automatic pause first, and then names that instead. */
	bool names_open_pause = message && are_pauses_pending() && strstr(message, "has resumed the changefeeds");

	note_if(!message || has_advice || names_open_pause, &state->explained_ms);
	if (has_advice)
		sim_count("stall: a withheld drain named the changefeed to pause");
	else if (message && !is_recent(state->explained_ms, ADVICE_MS))
		sim_object("a stall withholds the drain of %s, which names no changefeed to pause: %s", pod->name, message);
}

static bool has_stopped_beside_stall(const struct pod *pod)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (state_of(pod)->stopped_beside[feed])
			return truth_of(pod)->ending.held_work;
	return false;
}

void judge_report_of_stalled_work(const struct pod *pod, const json_t *status)
{
	const char *message = text_at(status, "message");
	bool is_named = false;

	if (!has_stopped_beside_stall(pod))
		return;
	for (int feed = 0; feed < FEEDS; feed++)
		is_named |= state_of(pod)->stopped_beside[feed] && names_changefeed(message, feed);
	if (!is_equal(text_at(status, "reason"), "Undrainable") || !is_named)
		sim_object("%s stopped beside a stall, and its report lacks the reason or the changefeed: %s", pod->name,
			   message);
}

/* ---- the rules ---- */

/* True if the pod's drain has been wanted for span_ms, and at_ms is older than that. */
static bool is_past(const struct pod *pod, int64_t at_ms, int64_t span_ms)
{
	int64_t wanted_ms = pod_is_terminating(pod) ? pod->deleted_ms : truth_of(pod)->wanted_ms;

	return !is_recent(later(at_ms, later(wanted_ms, state_of(pod)->unclear_ms)), span_ms);
}

static void count_waits(const struct pod *pod, const struct stalled_pod *state)
{
	bool lags_only_elsewhere = matches_any(pod, has_surely_fallen_behind) && !holds_any(pod, may_have_fallen_behind);

	if (lags_only_elsewhere && does_work_keep_leaving(pod))
		sim_count("stall: a drain went on beside a lag elsewhere");
	if (is_recent(state->peer_drain_ms, 0) && may_wait_for_standstill(pod) && holds_any(pod, is_surely_stalled))
		sim_count("stall: a withheld pod waited for another pod's drain");
}

static void judge_pod(const struct pod *pod, const struct stalled_pod *state)
{
	bool is_held = pod_is_terminating(pod) && waits_in_hook(pod);
	bool stands_still = is_past(pod, state->movable_ms, WAY_OUT_MS) && has_paused(pod, WAY_OUT_MS);

	if (is_held)
		count_waits(pod, state);
	if (stands_still || is_past(pod, state->not_spared_ms, WAY_OUT_MS))
		judge_standstill(pod);
}

void judge_stalled_work(void)
{
	if (can_list_checkpoints())
		memcpy(listed_ms, world.checkpoint_ms, sizeof(listed_ms));
	for (int feed = 0; feed < FEEDS; feed++)
		note_if(!is_recent(world.checkpoint_ms[feed], STALLED_MS - 2 * SLACK_MS), &lagged_ms[feed]);
	FOR_EACH_POD (pod) {
		struct stalled_pod *state = state_of(pod);
		bool is_stopping = pod_is_terminating(pod) || pod->ticdc.state == CONTAINER_IN_HOOK;

		follow_lags(state->lowest_lag_ms, !is_stopping);
		if (truth_of(pod)->wanted_ms == NEVER || !is_serving(&pod->ticdc)) {
			state->unclear_ms = state->explained_ms = state->free_ms = sim_now_ms();
			continue;
		}
		observe(pod, state);
		judge_pod(pod, state);
		judge_guarded_drain(pod, state);
	}
}

const char *admit_stop_for_stall(const struct pod *pod)
{
	struct stalled_pod *state = state_of(pod);

	checkpoints_observe(); /* a lagging table may have arrived since the last look */
	note_cause(pod, state);
	if (!is_recent(state->may_stop_ms, READ_MS))
		return NULL;
	for (int feed = 0; feed < FEEDS; feed++) {
		bool has_lagged =
			can_list_checkpoints() && is_recent(later(lagged_ms[feed], state->still_ms[feed]), READ_MS);
		bool may_run_ddls = is_recent(state->ddls_ms[feed], READ_MS);
		bool is_closing = is_paused(feed) && holds_work_of(pod, feed);
		bool holds_jumped_table = has_jumped(feed) && changefeeds[feed].jump_capture == pod->capture;
		/* A plain stop names the first changefeed that rules out the drain. */
		bool rules_out_drain = find_cause_of_plain_stop(pod) && (may_have_lagged(feed, READ_MS) || has_jumped(feed));

		state->stopped_beside[feed] =
			has_lagged || may_run_ddls || is_closing || holds_jumped_table || rules_out_drain;
	}
	return state->cause;
}
