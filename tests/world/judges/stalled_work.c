/* A restart that may fix a stall is not held up, and interrupts nothing that replicates.
 *
 *  - A terminating pod may stop with work if all of it has been stalled for a minute, and none has left for 20 s.
 *    It may not while it waits for its turn or for a destination, while it executes a DDL, or with onTimeout=Hold.
 *  - It is not held much longer than that. Its report names the changefeeds, or the DDL that holds it.
 *  - A terminating classic owner beside a stalled Kafka changefeed is let go when it is empty. gate.c demands its moves.
 *  - Any other drain that stands still for these causes shows the command that deletes the pod.
 *
 * rollout_actions.c lets no request or rollout stop a pod with such work. */
#include "truth.h"

#include <string.h>

#define STALLED_MS SECONDS(60)
#define PAUSE_MS SECONDS(20)
#define OVERLOOKED_MS SECONDS(60)
#define METRICS_MS SECONDS(60)	 /* a lost read of the metrics times out */
#define LET_GO_MS SECONDS(15)	 /* the sidecar reads the metrics and the checkpoints again */
#define EMPTY_MS SECONDS(30)	 /* a proof by duration */
#define WAY_OUT_MS SECONDS(150)	 /* a minute until the standstill, and another until its Warning */
#define KAFKA_LAG_MS SECONDS(14) /* the documented 10 s since the last advance, the usual lag, and the age of a list */

/* Each time is the last moment at which it was so. */
static struct stalled_pod {
	int64_t may_stop_ms;
	int64_t unclear_ms; /* its sidecar could not see that the drain stands still */
	int64_t not_due_ms; /* it could wait on, even without a DDL */
	int64_t ddl_ms, no_ddl_ms;
	int64_t not_spared_ms; /* it was no owner beside a stalled Kafka changefeed */
	int64_t movable_ms;    /* it held work that its drain could move, or no work */
	bool has_warning;
	bool stopped_with[FEEDS];
} stalled_pods[PODS_MAX];

static struct stalled_pod *state_of(const struct pod *pod)
{
	return &stalled_pods[pod - world.pods];
}

/* ---- the pod's work ---- */

static bool holds_work_of(const struct pod *pod, int feed)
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

static bool has_stood_still(int feed, int64_t span_ms)
{
	return !is_recent(world.checkpoint_ms[feed], span_ms) && !changefeed_advances(feed);
}

/* When a table of the changefeed last left the pod, of those that have not moved on. */
static int64_t table_left_ms(const struct pod *pod, int feed)
{
	int64_t left_ms = LONG_AGO;

	for (int number = 1; number <= TABLES; number++) {
		const struct piece *table = piece_of(feed, number);

		if (table->from == pod->capture && table->to == NOBODY)
			left_ms = later(left_ms, table->move_ms);
	}
	return left_ms;
}

/* True if the pod's tables of the changefeed cannot leave, for a fault that need not end by itself. A blocked control
 * queue differs from slow scans only in that no table has left, so the sidecar must have seen the whole drain. */
static bool is_blocked_in(const struct pod *pod, int feed)
{
	const struct truth *truth = truth_of(pod);
	bool is_untouched = table_left_ms(pod, feed) < truth->wanted_ms;

	if (cannot_flush(pod->capture, feed))
		return true;
	return world.ticdc.feeds[feed].cannot_start && is_untouched && has_watched(pod, sim_now_ms() - truth->wanted_ms);
}

static bool is_surely_stalled(const struct pod *pod, int feed)
{
	return is_blocked_in(pod, feed) && has_stood_still(feed, STALLED_MS);
}

/* Slow scans and a slow exit hold a checkpoint too, but end by themselves, and the pod's own tables replicate. */
static bool may_count_as_stalled(const struct pod *pod, int feed)
{
	bool is_passing = sim_now_ms() < world.scans_throttled_until_ms || owner_awaits_slow_exit();
	int64_t own_ms = own_checkpoint_ms(pod->capture, feed);
	bool replicates_here = own_ms != NEVER && is_recent(own_ms, PAUSE_MS);

	return has_stood_still(feed, STALLED_MS - SECOND) && !(is_passing && replicates_here);
}

static bool has_ddl(const struct pod *pod)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (world.ticdc.arch != CLASSIC && executes_ddl(pod->capture, feed) && holds_work_of(pod, feed))
			return true;
	return false;
}

bool is_kafka_visibly_stalled(void)
{
	if (world.ticdc.arch != CLASSIC || world.traits.hides_checkpoints)
		return false;
	for (int feed = 0; feed < FEEDS; feed++) {
		if (!writes_to_kafka(feed) || !has_stood_still(feed, KAFKA_LAG_MS))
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

static bool has_held_table(const struct pod *pod)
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
	bool is_count_stuck = has_held_table(pod) || world.ticdc.feeds[QUEUED_FEED].cannot_start;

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

static bool is_release_possible(const struct pod *pod)
{
	bool is_held = world.traits.holds_on_timeout && pod->grace_ms == SECONDS(world.traits.grace_s);

	return !is_held && !world.traits.hides_checkpoints;
}

static bool has_paused(const struct pod *pod, int64_t span_ms)
{
	return !is_recent(later(truth_of(pod)->work_left_ms, truth_of(pod)->wanted_ms), span_ms);
}

/* TiCDC's balancer refills an owner every minute. So only its stalled tables must have stayed for the 20 s. */
static bool has_stayed(const struct pod *pod, int feed)
{
	int64_t span_ms = PAUSE_MS - 2 * SECOND;

	if (!is_spared_owner(pod))
		return has_paused(pod, span_ms);
	return !is_recent(later(table_left_ms(pod, feed), truth_of(pod)->wanted_ms), span_ms);
}

static bool may_stop_now(const struct pod *pod)
{
	if (!is_release_possible(pod) || !holds_only(pod, has_stayed))
		return false;
	if (awaits_turn(pod) || !has_destination(pod) || has_ddl(pod))
		return false;
	return holds_only(pod, may_count_as_stalled);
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

static bool is_release_due(const struct pod *pod)
{
	if (!pod_is_terminating(pod) || !waits_in_hook(pod) || !is_release_possible(pod))
		return false;
	if (is_recent(later(state_of(pod)->unclear_ms, pod->deleted_ms), PAUSE_MS) || !has_paused(pod, PAUSE_MS))
		return false;
	if (world.ticdc.arch == CLASSIC && has_capture_just_left())
		return false;
	return holds_only(pod, is_surely_stalled);
}

static void observe(const struct pod *pod, struct stalled_pod *state)
{
	note_if(may_stop_now(pod), &state->may_stop_ms);
	note_if(!is_drain_clear(pod), &state->unclear_ms);
	note_if(!is_release_due(pod), &state->not_due_ms);
	note_if(has_ddl(pod), &state->ddl_ms);
	note_if(!has_ddl(pod), &state->no_ddl_ms);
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

static void judge_standstill(const struct pod *pod)
{
	bool is_stalled = is_spared_owner(pod) || holds_only(pod, is_surely_stalled);
	const char *message = open_message_of(pod);

	if (!message)
		return;
	if (!advises_deletion(pod, message))
		sim_object("the drain of %s stands still, and shows no way out: %s", pod->name, message);
	if (is_stalled && !pod_is_terminating(pod) && !state_of(pod)->has_warning)
		sim_object("the drain of %s stands still, and no Warning shows a way out", pod->name);
	sim_count("stall: a standstill showed its way out");
}

static void judge_wait_for_ddl(const struct pod *pod)
{
	const char *message = open_message_of(pod);

	if (!message)
		return;
	if (!strstr(message, "DDL") || !advises_deletion(pod, message))
		sim_object("a DDL holds %s, and its report lacks that or the way out: %s", pod->name, message);
	sim_count("stall: a report named the DDL that held its pod");
}

void judge_report_of_stalled_work(const struct pod *pod, const json_t *status)
{
	const char *message = text_at(status, "message");
	int count = 0, named = 0;

	for (int feed = 0; feed < FEEDS; feed++) {
		count += state_of(pod)->stopped_with[feed];
		named += state_of(pod)->stopped_with[feed] && strstr(message, changefeed_names[feed]);
	}
	if (count == 0 || !truth_of(pod)->ending.held_work)
		return;
	/* A message shortens a long list of names. */
	if (!is_equal(text_at(status, "reason"), "Undrainable") || (named < count && named < 2))
		sim_object("%s stopped with stalled work, and its report lacks the reason or a changefeed: %s", pod->name,
			   message);
}

/* ---- the rules ---- */

/* True if the pod's drain has been wanted for span_ms, and at_ms is older than that. */
static bool is_past(const struct pod *pod, int64_t at_ms, int64_t span_ms)
{
	int64_t wanted_ms = pod_is_terminating(pod) ? pod->deleted_ms : truth_of(pod)->wanted_ms;

	return !is_recent(later(at_ms, later(wanted_ms, state_of(pod)->unclear_ms)), span_ms);
}

static void judge_pod(const struct pod *pod, const struct stalled_pod *state)
{
	bool is_held = pod_is_terminating(pod) && waits_in_hook(pod);
	bool stands_still = is_past(pod, state->movable_ms, WAY_OUT_MS) && has_paused(pod, WAY_OUT_MS);

	if (is_past(pod, later(state->not_due_ms, state->ddl_ms), LET_GO_MS))
		sim_object("%s is still held, although only stalled work is left", pod->name);
	if (is_past(pod, later(state->not_due_ms, state->no_ddl_ms), LET_GO_MS))
		judge_wait_for_ddl(pod);
	if (is_held && is_past(pod, later(state->not_spared_ms, truth_of(pod)->work_ms), EMPTY_MS))
		sim_object("%s is an empty owner beside a stalled Kafka changefeed, and is still held", pod->name);
	if (stands_still || is_past(pod, state->not_spared_ms, WAY_OUT_MS))
		judge_standstill(pod);
}

void judge_stalled_work(void)
{
	FOR_EACH_POD (pod) {
		if (truth_of(pod)->wanted_ms == NEVER || !is_serving(&pod->ticdc)) {
			state_of(pod)->unclear_ms = sim_now_ms();
			continue;
		}
		observe(pod, state_of(pod));
		judge_pod(pod, state_of(pod));
	}
}

bool admit_stop_for_stalled_work(const struct pod *pod)
{
	struct stalled_pod *state = state_of(pod);

	if (!may_stop_now(pod) && !is_recent(state->may_stop_ms, READ_MS))
		return false;
	for (int feed = 0; feed < FEEDS; feed++)
		state->stopped_with[feed] = holds_work_of(pod, feed);
	return true;
}
