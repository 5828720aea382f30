/* A TiCDC that answers the core by script, on virtual time. A test sets what is true, lets time pass, and looks at the core.
 *
 * An answer tells what was true when its question was asked, and comes takes_ms later. A new question of a kind gives up the old one. */
#ifndef CORE_SCRIPT_H
#define CORE_SCRIPT_H

#include "core/core.h"
#include "findings.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define SCRIPT_TIMEOUT_MS 10000

struct script {
	struct td_core core;
	int64_t now_ms;
	struct td_desired goal;

	/* What is true. */
	struct td_capture_status status;
	struct td_work_counts counts;
	struct td_metric_gaps gaps;
	struct td_changefeed_states states;
	bool has_wave_tables, has_earned_batches;
	const char *stuck_changefeed, *blocked_changefeed, *hopeless_changefeeds;
	struct td_capture_health health;
	struct found found;
	bool shows_hold;
	const char *winner;
	struct td_peers others;
	struct td_peer_probe peers;
	bool is_cut_off;   /* from the API server */
	bool is_full_stop; /* a list of the pods confirms it */
	bool is_watch_behind;
	struct td_skipped_tables skipped;
	enum td_family family;
	int64_t left;
	bool shares_data, all_paused;
	bool moved, unmovable, unknown_capture, no_leader;
	enum td_error_cause cause;	     /* of each error */
	bool has_more_tables;		     /* than one pass moves */
	bool refuses;			     /* nobody listens at my process' port: an error */
	const char *fails[TD_REQUEST_COUNT]; /* with this error */
	bool silent[TD_REQUEST_COUNT];	     /* never answers: the owner gives up */
	bool detour_helps;		     /* through another capture nothing fails and nobody is silent */
	int64_t takes_ms[TD_REQUEST_COUNT];

	/* What happened. */
	unsigned asked[TD_REQUEST_COUNT];
	int64_t asked_ms[TD_REQUEST_COUNT];
	struct td_request last[TD_REQUEST_COUNT];
	struct td_response answers[TD_REQUEST_COUNT];
	struct found answered[TD_REQUEST_COUNT];
	struct found_records records;
	int64_t due_ms[TD_REQUEST_COUNT]; /* INT64_MAX: nothing is under way */
};

static inline void script_ask(struct script *s, const struct td_request *question)
{
	enum td_request_kind kind = question->kind;
	bool helped = question->via_peer && s->detour_helps;
	bool is_another = kind == TD_REQUEST_COUNTS && strcmp(question->capture, s->status.id) != 0;

	s->asked[kind]++;
	s->asked_ms[kind] = s->now_ms;
	s->last[kind] = *question;
	s->answered[kind] = s->found;
	s->due_ms[kind] = s->now_ms + (s->silent[kind] && !helped ? SCRIPT_TIMEOUT_MS : s->takes_ms[kind]);
	s->answers[kind] = (struct td_response){
		.kind = kind,
		.error = helped									  ? NULL
			 : s->silent[kind]							  ? "timeout"
			 : is_another								  ? "another process answers"
			 : s->refuses && (kind == TD_REQUEST_STATUS || kind == TD_REQUEST_COUNTS) ? "connection refused"
												  : s->fails[kind],
		.refused = s->refuses && kind == TD_REQUEST_STATUS,
		.unknown_capture = s->unknown_capture,
		.cause = s->cause,
		.no_leader = s->no_leader,
		.probe = s->peers,
		.connected = !s->is_cut_off,
		.all_terminating = s->is_full_stop,
		.is_watch_behind = s->is_watch_behind,
		.covers_all = !s->has_more_tables,
		.status = s->status,
		.counts = s->counts,
		.gaps = s->gaps,
		.states = s->states,
		.has_wave_tables = s->has_wave_tables,
		.has_earned_batches = s->has_earned_batches,
		.changefeed = kind == TD_REQUEST_SINKS ? s->blocked_changefeed : s->stuck_changefeed,
		.hopeless_changefeeds = s->hopeless_changefeeds,
		.health = s->health,
		.shows_hold = s->shows_hold,
		.winner = s->winner,
		.peers = s->others,
		.family = s->family,
		.remaining = s->left,
		.shares_data = s->shares_data,
		.all_paused = s->all_paused,
		.moved = s->moved,
		.skipped = s->skipped,
		.unmovable = s->unmovable};
}

/* One turn of the driver's loop. */
static inline void script_turn(struct script *s)
{
	struct td_request question;
	int questions = 0;

	while (td_core_next_request(&s->core, s->now_ms, &question)) {
		script_ask(s, &question);
		assert_true(++questions <= TD_REQUEST_COUNT); /* each kind once, or it would never end */
	}
	assert_true(td_core_wake_ms(&s->core) > s->now_ms);
}

/* Three captures; mine is "mine", "other" coordinates TiCDC; nothing is wanted yet. */
static inline void script_begin(struct script *s, enum td_family family)
{
	*s = (struct script){.now_ms = 1000000,
			     .status = {.id = "mine"},
			     .counts = {.maintainers = 1, .dispatchers = 10, .triggers = 1, .brokers = 11},
			     .others = {.registered = true, .coordinator = "other", .available = 2, .have_move_fix = true},
			     .peers = {.alive = true},
			     .family = family,
			     .left = 10,
			     .shares_data = true};
	if (family == TD_FAMILY_CLASSIC)
		s->counts = (struct td_work_counts){.dispatchers = 10};
	for (int i = 0; i < TD_REQUEST_COUNT; i++) {
		s->takes_ms[i] = 10;
		s->due_ms[i] = INT64_MAX;
	}
	td_core_init(&s->core, NULL, s->now_ms);
	script_turn(s);
}

/* The driver updates the records before it passes a response on. */
static inline void script_observe(struct script *s, enum td_request_kind kind)
{
	bool observes = kind == TD_REQUEST_COUNTS || kind == TD_REQUEST_CHECKPOINTS || kind == TD_REQUEST_INVENTORY;

	if (!observes || s->answers[kind].error || s->core.ending != TD_ENDING_NONE)
		return;
	if (kind == TD_REQUEST_CHECKPOINTS)
		s->records.known.listed_ms = s->now_ms;
	give_findings(&s->core, &s->records, &s->answered[kind]);
}

static inline bool script_deliver(struct script *s)
{
	bool any = false;

	for (int i = 0; i < TD_REQUEST_COUNT; i++) {
		if (s->due_ms[i] > s->now_ms)
			continue;
		s->due_ms[i] = INT64_MAX;
		script_observe(s, (enum td_request_kind)i);
		td_core_handle_response(&s->core, &s->answers[i], s->now_ms);
		any = true;
	}
	return any;
}

/* The driver turns when an answer comes, and when the core wants to look again. */
static inline void script_pass(struct script *s, int64_t span_ms)
{
	for (int64_t end_ms = s->now_ms + span_ms; s->now_ms < end_ms; s->now_ms += 10)
		if (script_deliver(s) || td_core_wake_ms(&s->core) <= s->now_ms)
			script_turn(s);
}

static inline void script_want(struct script *s)
{
	td_core_set_desired(&s->core, &s->goal, s->now_ms);
	script_turn(s);
}

/* The pod is deleted, and its hook waits. */
static inline void script_delete(struct script *s)
{
	s->goal.pod_terminating = s->goal.hook_waits = true;
	s->goal.since_ms = s->now_ms;
	script_want(s);
}

/* How long it takes until the core is there. Fails after limit_ms. */
static inline int64_t script_until(struct script *s, enum td_core_state state, int64_t limit_ms)
{
	int64_t begin_ms = s->now_ms;

	while (s->core.state != state) {
		if (s->now_ms - begin_ms > limit_ms)
			fail_msg("state is %d, not %d", s->core.state, state);
		script_pass(s, 10);
	}
	return s->now_ms - begin_ms;
}

/* Somebody has asked for a drain, and now TiCDC is. */
static inline void script_request(struct script *s)
{
	script_begin(s, TD_FAMILY_NATIVE);
	s->goal.requested = true;
	s->goal.since_ms = s->now_ms;
	script_want(s);
	script_until(s, TD_STATE_ASKING, 1000);
}

static inline bool script_is_empty(const struct script *s)
{
	return td_core_has_valid_proof(&s->core, s->now_ms);
}

/* All work has gone, and TiCDC says so. */
static inline void script_leave_nothing(struct script *s)
{
	s->counts = (struct td_work_counts){0};
	s->left = 0;
	s->status.liveness = s->family == TD_FAMILY_CLASSIC ? s->status.liveness : TD_STOPPING;
}

/* Up to the state in which TiCDC moves the work. */
static inline void script_drain(struct script *s)
{
	script_delete(s);
	script_until(s, TD_STATE_ASKING, 1000);
	s->status.liveness = TD_DRAINING;
	script_until(s, TD_STATE_MOVING, 2000);
	script_pass(s, 1100);
}

#endif
