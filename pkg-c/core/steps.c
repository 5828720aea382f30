/* Implements steps.h. The table follows the tests of its rows. TiCDC forgets a drain request that
 * it cannot begin at once, so each request passes the table, and not only the first. */
#include "core/steps.h"

#include "core/facts.h"
#include "core/guard.h"
#include "core/marks.h"
#include "core/missing_metrics.h"
#include "core/move_race.h"
#include "core/pauses.h"
#include "core/polling.h"
#include "core/tables_first.h"
#include "core/timing.h"
#include "core/turn.h"
#include "core/way.h"

/* ---- fresh reads ---- */

/* True if the read has had the time of an optional request. */
static bool is_unreadable(const struct td_core *core, enum td_request_kind kind)
{
	const struct td_poll *poll = &core->polls[kind];

	if (td_core_is_failing(core, kind))
		return td_elapsed(core, td_max_ms(poll->received_ms, core->desired.since_ms),
				  OPTIONAL_RESPONSE_MS);
	return td_core_is_hanging(core, kind);
}

/* Returns for how long a read of the metrics is good enough for a drain to begin. A request can
 * wait beside a stall or a lag for hours, and metrics are costly for TiCDC. */
static int64_t metrics_valid_ms(const struct td_core *core)
{
	bool may_last = td_core_subject(core, TD_RULE_OWN_STALL) ||
			td_core_subject(core, TD_RULE_STALL) ||
			td_core_subject(core, TD_RULE_NEW_TABLES);
	bool is_long_wait = may_last && !core->desired.pod_terminating;

	if (is_long_wait || td_core_waits_for_lag(core))
		return STATUS_POLL_MS;
	/* The next read follows the pass of moves, which it would only slow down. */
	if (td_tables_first_await_read(core))
		return STATUS_POLL_MS;
	return td_tables_first_have_left(core) ? LAST_READ_MS : POLL_SLOW_MS;
}

static bool needs_metrics(const struct td_core *core)
{
	if (td_missing_metrics_cast_doubt(core))
		return true;
	return td_elapsed(core, core->polls[TD_REQUEST_COUNTS].received_ms, metrics_valid_ms(core));
}

static bool needs_checkpoints(const struct td_core *core)
{
	int64_t listed_ms = core->polls[TD_REQUEST_CHECKPOINTS].received_ms;
	/* Even an empty pod's restart would pause a changefeed that lags. */
	bool is_concerned = !td_core_looks_empty(core) || td_core_heeds_lag(core);

	return is_concerned && td_elapsed(core, listed_ms, CHECKPOINTS_POLL_MS);
}

static bool awaits_reads(const struct td_core *core)
{
	if (needs_metrics(core) && !is_unreadable(core, TD_REQUEST_COUNTS))
		return true;
	return needs_checkpoints(core) && !is_unreadable(core, TD_REQUEST_CHECKPOINTS);
}

/* True if a drain would rely on old reads. If they keep failing, way.c rules it out. */
static bool lacks_reads(const struct td_core *core)
{
	return td_core_may_withhold_way(core) && (needs_metrics(core) || needs_checkpoints(core));
}

static void request_reads(struct td_core *core)
{
	if (needs_metrics(core))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_MEDIUM_MS);
	if (needs_checkpoints(core))
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_MEDIUM_MS);
	if (!core->desired.pod_terminating)
		td_guard_watch_sinks(core);
}

static void wake_when_hanging(struct td_core *core, enum td_request_kind kind)
{
	if (core->polls[kind].in_flight)
		td_core_wake_at(core, core->polls[kind].sent_ms + OPTIONAL_RESPONSE_MS);
}

/* The table is also asked in the state Drained, which does not tick. */
static void pursue_reads(struct td_core *core)
{
	wake_when_hanging(core, TD_REQUEST_COUNTS);
	wake_when_hanging(core, TD_REQUEST_CHECKPOINTS);
	request_reads(core);
}

/* The reads would delay a pause, and a paused changefeed needs none. */
static void read_details(struct td_core *core)
{
	bool awaits_pause = td_core_subject(core, TD_RULE_PAUSE_LAG) || td_pauses_await_stops(core);

	if (!td_core_knows_architecture(core))
		return;
	if (td_core_needs(core, TD_NEEDS_DETAILS) && !awaits_pause)
		td_poll_every(core, TD_REQUEST_DETAILS, POLL_MEDIUM_MS);
}

/* ---- the versions of the captures ---- */

/* True while a drain waits to begin for a capture that has never told its version. That capture may
 * hang for good, so the wait is short. */
static bool awaits_version(const struct td_core *core)
{
	if (core->family != TD_FAMILY_NATIVE || td_core_has_begun_drain(core))
		return false;
	return !td_elapsed(core, core->since.unknown_version_ms, OPTIONAL_RESPONSE_MS);
}

/* True if a drain request only confirms a drain that TiCDC has finished. It then moves no work and
 * marks no capture, whichever version has joined. */
static bool only_confirms_drain(const struct td_core *core)
{
	return core->state == TD_STATE_PROVING && core->status.liveness == TD_STOPPING;
}

/* True if a capture of another version may have joined unseen. While work moves, the list of the
 * captures has a timer of its own, and the polls must not wait for it. */
static bool may_miss_version(const struct td_core *core)
{
	int64_t valid_ms = td_core_has_begun_drain(core) ? REMIND_MS / 2 : RETRY_MS;

	if (core->family != TD_FAMILY_NATIVE || core->state == TD_STATE_MOVING)
		return false;
	if (only_confirms_drain(core))
		return false;
	return td_elapsed(core, core->polls[TD_REQUEST_CAPTURES].received_ms, valid_ms);
}

static bool awaits_captures(const struct td_core *core)
{
	return may_miss_version(core) && !is_unreadable(core, TD_REQUEST_CAPTURES);
}

static void list_captures(struct td_core *core)
{
	if (awaits_version(core) || may_miss_version(core))
		td_poll_every(core, TD_REQUEST_CAPTURES, POLL_MEDIUM_MS);
}

/* ---- other pods ---- */

static bool awaits_other_drain(const struct td_core *core)
{
	return td_core_can_lose_rows(core) && core->peers.has_unfinished_drain &&
	       !td_core_is_marked(core);
}

static bool has_inventory(const struct td_core *core)
{
	return core->known && core->known->inventory.began_ms >= core->desired.since_ms;
}

/* True if a maintainer may have moved to a new capture just before the drain. No read shows when a
 * maintainer has arrived, so that is presumed, unless an inventory shows that none has. */
static bool may_have_missed_move(const struct td_core *core)
{
	if (!core->peers.has_newcomer || core->family != TD_FAMILY_NATIVE)
		return false;
	if (td_elapsed(core, core->desired.since_ms, UNSEEN_MOVE_MS))
		return false;
	if (has_inventory(core) && core->known->inventory.has_settled_maintainers)
		return false;
	return td_core_may_withhold_drain(core) && !td_core_looks_empty(core);
}

/* True while tables could follow a maintainer that TiCDC has moved. */
static bool awaits_maintainers(const struct td_core *core)
{
	return may_have_missed_move(core) || td_core_needs(core, TD_NEEDS_WAIT_FOR_MAINTAINER);
}

static void find_maintainers(struct td_core *core)
{
	if (may_have_missed_move(core) && !has_inventory(core))
		td_poll_every(core, TD_REQUEST_INVENTORY, POLL_SLOW_MS);
}

/* The moves that refill the last replacement end while the checkpoints pass the deletion. */
static void watch_refill(struct td_core *core)
{
	bool is_early = !td_elapsed(core, core->desired.since_ms, PASSING_MS);

	if (is_early && core->peers.has_newcomer && td_core_subject(core, TD_RULE_MOVES))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_FAST_MS);
}

/* ---- the election ---- */

/* True if the only terminating pod waits for checkpoints that are as young as healthy ones. No
 * pause is then near. An election moves nothing, so it can take place meanwhile. But only an
 * inventory of all captures shows a pause that closes elsewhere, which the election must await. */
static bool is_wait_for_sinks_routine(const struct td_core *core)
{
	const struct td_desired *desired = &core->desired;

	if (!desired->pod_terminating || desired->peers_terminating)
		return false;
	if (td_elapsed(core, desired->since_ms, PASSING_MS))
		return false;
	if (!has_inventory(core) || !core->known->inventory.has_all_captures)
		return false;
	return td_core_needs(core, TD_NEEDS_WAIT_FOR_SINK) &&
	       core->health.worst_lag.lag_ms < PASSING_MS;
}

/* ---- the table ---- */

/* What can wait for a step, as bits of a set. */
enum action {
	/* Any drain request, also one that repeats or confirms a drain. */
	DRAIN_REQUEST = 1,
	/* Any request that begins a drain or a hand-off which could lose rows, or that causes an
	 * election for such a drain. A drain that TiCDC has begun goes on. */
	BEGINNING = 2,
	ELECTION = 4,
	/* The stop of a terminating pod. */
	STOP = 8,
	ALL_CHANGES = BEGINNING | ELECTION | STOP,
};

struct drain_step {
	/* The step's test. If it is NULL, the step lasts while any changefeed has `need`.
	 * Each step with TD_WAIT_REASON_GUARD is of that kind. */
	bool (*is_unfinished)(const struct td_core *core);
	/* The set of enum action that waits for the step. */
	unsigned holds;
	enum td_wait_reason reason;
	/* Schedules the reads that a due request needs for this step, or is NULL. */
	void (*pursue)(struct td_core *core);
	enum td_changefeed_need need;
	/* While this test is true, an election does not wait for the step. It may be NULL. */
	bool (*overlaps_election)(const struct td_core *core);
};

/* clang-format off */
static const struct drain_step steps[] = {
	/* Classic TiCDC refuses to drain its owner, and must not mark two captures. */
	[TD_STEP_OWNER]        = {.is_unfinished = td_core_stops_as_owner, .holds = DRAIN_REQUEST},
	[TD_STEP_MARKS]        = {.is_unfinished = td_marks_withhold_drain, .holds = DRAIN_REQUEST,
				  .pursue = td_marks_pursue},
	[TD_STEP_SAFE_VERSION] = {.is_unfinished = td_move_race_forbids_drain,
				  .holds = DRAIN_REQUEST},
	/* Only fresh reads show that no changefeed needs one of the steps below. */
	[TD_STEP_READS]        = {.is_unfinished = awaits_reads, .holds = BEGINNING,
				  .pursue = pursue_reads},
	/* An election can cure reads that fail, so only the drain itself waits for them to work. */
	[TD_STEP_WORKING_READS] = {.is_unfinished = lacks_reads, .holds = DRAIN_REQUEST},
	[TD_STEP_DETAILS]      = {.need = TD_NEEDS_DETAILS, .holds = BEGINNING},

	/* A hold hides whether the sinks work, and only a sink that stays behind is paused. */
	[TD_STEP_TIKV]         = {.is_unfinished = td_core_waits_for_tikv, .holds = ALL_CHANGES,
				  .reason = TD_WAIT_REASON_TIKV},
	[TD_STEP_RESUMES]      = {.is_unfinished = td_pauses_await_resumes, .holds = ALL_CHANGES,
				  .reason = TD_WAIT_REASON_PAUSE},
	[TD_STEP_SINKS]        = {.need = TD_NEEDS_WAIT_FOR_SINK, .holds = BEGINNING,
				  .reason = TD_WAIT_REASON_PAUSE,
				  .overlaps_election = is_wait_for_sinks_routine},
	/* A terminating pod chooses the changefeeds to pause, and then waits for their pauses. */
	[TD_STEP_CHOICE]       = {.is_unfinished = td_pauses_await_choice, .holds = ALL_CHANGES,
				  .overlaps_election = is_wait_for_sinks_routine},
	[TD_STEP_PAUSES]       = {.is_unfinished = td_pauses_await_stops, .holds = ALL_CHANGES,
				  .reason = TD_WAIT_REASON_PAUSE},
	/* The next coordinator would lose the checkpoint of a pause that closes. It would also
	 * forget another pod's drain, and begin a second. */
	[TD_STEP_CLOSING]      = {.is_unfinished = td_pauses_await_closing, .holds = ELECTION,
				  .reason = TD_WAIT_REASON_PAUSE},
	[TD_STEP_OTHER_DRAIN]  = {.is_unfinished = awaits_other_drain, .holds = ELECTION},

	[TD_STEP_HEALTH]       = {.need = TD_NEEDS_WAIT_FOR_HEALTH, .holds = BEGINNING,
				  .reason = TD_WAIT_REASON_GUARD},
	/* The next list may show a changefeed that needs a pause. */
	[TD_STEP_NEW_KEYSPACE] = {.is_unfinished = td_core_awaits_keyspace,
				  .holds = ELECTION | STOP},
	[TD_STEP_COVERAGE]     = {.need = TD_NEEDS_WAIT_FOR_COVERAGE, .holds = BEGINNING,
				  .reason = TD_WAIT_REASON_GUARD},
	/* No long wait may follow the tables' departure, because TiCDC's balancer returns them. */
	[TD_STEP_VERSIONS]     = {.is_unfinished = awaits_version, .holds = DRAIN_REQUEST,
				  .pursue = list_captures},
	/* A protection is still lacking after the steps above, so nothing moves. */
	[TD_STEP_WAY]          = {.is_unfinished = td_way_is_plain, .holds = BEGINNING},
	[TD_STEP_MAINTAINERS]  = {.is_unfinished = awaits_maintainers, .holds = DRAIN_REQUEST,
				  .pursue = find_maintainers},
	/* The sidecar's own moves must have ended, too, so the gap comes after them. */
	[TD_STEP_TABLES_FIRST] = {.is_unfinished = td_tables_first_is_unfinished,
				  .holds = DRAIN_REQUEST},
	[TD_STEP_GAP]          = {.need = TD_NEEDS_WAIT_FOR_GAP, .holds = BEGINNING,
				  .reason = TD_WAIT_REASON_GUARD, .pursue = watch_refill},
	/* The steps above can take long, and a version that forbids a drain may join meanwhile. */
	[TD_STEP_CAPTURES]     = {.is_unfinished = awaits_captures, .holds = DRAIN_REQUEST,
				  .pursue = list_captures},
	[TD_STEP_SLOT]         = {.is_unfinished = td_core_yields_slot, .holds = DRAIN_REQUEST},
};
/* clang-format on */
static_assert(sizeof(steps) / sizeof(steps[0]) == TD_STEP_COUNT, "each step has a row");

/* Returns the set of enum action that a request of this kind would be now. */
static unsigned actions_of(const struct td_core *core, enum td_request_kind kind)
{
	unsigned beginning = td_core_may_withhold_drain(core) ? BEGINNING : 0;
	bool is_handing_off = core->state == TD_STATE_HANDING_OFF;

	if (kind == TD_REQUEST_DRAIN)
		return DRAIN_REQUEST | beginning;
	if (kind == TD_REQUEST_RESIGN)
		return is_handing_off ? ELECTION : ELECTION | beginning;
	return kind == TD_REQUEST_MOVE && is_handing_off ? beginning : 0;
}

/* True if any of the actions would have to wait for the step. */
static bool holds(const struct td_core *core, enum td_step step, unsigned actions)
{
	const struct drain_step *row = &steps[step];

	if (!(row->holds & actions))
		return false;
	return !(actions & ELECTION) || !row->overlaps_election || !row->overlaps_election(core);
}

/* Returns the first unfinished step for which any of the actions waits, or else TD_STEP_COUNT. */
static enum td_step first_unfinished(const struct td_core *core, unsigned actions)
{
	for (enum td_step step = 0; step < TD_STEP_COUNT; step++)
		if (holds(core, step, actions) && td_step_is_unfinished(core, step))
			return step;
	return TD_STEP_COUNT;
}

static void pursue_steps(struct td_core *core, enum td_request_kind kind)
{
	unsigned actions = actions_of(core, kind);
	enum td_step first = first_unfinished(core, actions);

	for (enum td_step step = 0; step <= first && step < TD_STEP_COUNT; step++)
		if (holds(core, step, actions) && steps[step].pursue)
			steps[step].pursue(core);
	/* No request will follow to show whether earlier failures last. */
	if ((actions & BEGINNING) && td_core_is_guarded(core))
		core->polls[kind].failing_ms = 0;
}

static bool are_tables_due(const struct td_core *core)
{
	return core->polls[TD_REQUEST_DRAIN].wanted &&
	       first_unfinished(core, actions_of(core, TD_REQUEST_DRAIN)) >= TD_STEP_TABLES_FIRST;
}

void td_steps_run(struct td_core *core)
{
	/* Such a pod sends no more drain requests, so their earlier failures no longer matter. */
	if (td_core_stops_as_owner(core) || td_move_race_forbids_drain(core))
		core->polls[TD_REQUEST_DRAIN].failing_ms = 0;
	/* The details also decide which waits and pauses apply, so they await no due request. */
	if (core->state > TD_STATE_IDENTIFYING && !td_state_is_terminal(core->state))
		read_details(core);
	td_tables_first_run(core, are_tables_due(core));
	for (enum td_request_kind kind = 0; kind < TD_REQUEST_COUNT; kind++)
		if (core->polls[kind].wanted)
			pursue_steps(core, kind);
}

/* ---- questions ---- */

bool td_steps_allow(const struct td_core *core, enum td_request_kind kind)
{
	return first_unfinished(core, actions_of(core, kind)) == TD_STEP_COUNT;
}

bool td_steps_forbid_election(const struct td_core *core)
{
	return first_unfinished(core, ELECTION) != TD_STEP_COUNT;
}

bool td_steps_keep_pod(const struct td_core *core)
{
	bool is_election = td_core_is_coordinator(core) && !core->since.no_coordinator_ms;

	if (is_election && td_step_is_unfinished(core, TD_STEP_CLOSING))
		return true;
	return core->desired.pod_terminating && first_unfinished(core, STOP) != TD_STEP_COUNT;
}

/* True if the pod's stop could restart a maintainer amid a move, or disturb another pod's drain.
 * The endings for a stall bound these waits. */
static bool would_stop_amid_moves(const struct td_core *core)
{
	if (td_core_subject(core, TD_RULE_MOVES) || td_tables_first_await_read(core))
		return true;
	return awaits_other_drain(core) || td_step_is_unfinished(core, TD_STEP_HEALTH);
}

/* True if a changefeed lags, and can get no pause. Its moves may then never end, and TiCDC's
 * balancers begin more of them in each second that the pod waits. */
static bool is_wait_futile(const struct td_core *core)
{
	return core->desired.pauses.is_report_refused && !core->desired.waits_for_hopeless &&
	       td_core_subject(core, TD_RULE_UNPAUSED);
}

/* True if the changefeed that seems to run unpaused may only be closing for an automatic pause.
 * Each table that closes can advance the checkpoint of those that are left. */
static bool may_mistake_closing_pause(const struct td_core *core)
{
	return core->way_cause == TD_WAY_CAUSE_UNPAUSED &&
	       td_core_finding_of(core, TD_RULE_UNPAUSED).is_stopped &&
	       core->desired.pauses.open.may_be_closing;
}

bool td_steps_lead_to_plain_stop(const struct td_core *core)
{
	bool is_lasting = td_way_cause_is_lasting(core->way_cause);

	if (!td_way_is_plain(core) || !td_core_has_destination(core))
		return false;
	if (core->way_cause == TD_WAY_CAUSE_FAILING_READS)
		return true;
	/* Only a fresh read shows that a passing cause has not passed. */
	if (!is_lasting && lacks_reads(core))
		return false;
	if (may_mistake_closing_pause(core))
		return false;
	if (!core->desired.pod_terminating)
		return is_lasting || !would_stop_amid_moves(core);
	if (is_unreadable(core, TD_REQUEST_COUNTS) || is_wait_futile(core))
		return true;
	return !needs_metrics(core) && !would_stop_amid_moves(core);
}

bool td_step_is_unfinished(const struct td_core *core, enum td_step step)
{
	const struct drain_step *row = &steps[step];

	return row->is_unfinished ? row->is_unfinished(core) : td_core_needs(core, row->need);
}

enum td_wait_reason td_step_wait_reason(enum td_step step)
{
	return step == TD_STEP_COUNT ? TD_WAIT_REASON_NONE : steps[step].reason;
}

struct td_finding td_steps_guarding_finding(const struct td_core *core)
{
	for (enum td_step step = 0; step < TD_STEP_COUNT; step++)
		if (steps[step].reason == TD_WAIT_REASON_GUARD && td_step_is_unfinished(core, step))
			return td_core_finding(core, steps[step].need);
	return (struct td_finding){0};
}

bool td_core_is_guarded(const struct td_core *core)
{
	return td_steps_guarding_finding(core).changefeed != NULL;
}

/* ---- dry runs ---- */

/* True while a dry run has time to learn whether its drain would begin. */
static bool may_delay_dry_run(const struct td_core *core)
{
	int64_t deadline_ms = core->desired.deadline_ms;

	if (!td_core_may_withhold_drain(core) ||
	    td_elapsed(core, core->entered_ms, DRY_RUN_WATCH_MS))
		return false;
	return !deadline_ms || !td_elapsed(core, deadline_ms - POLL_MEDIUM_MS, 0);
}

void td_steps_watch_dry_run(struct td_core *core)
{
	if (!may_delay_dry_run(core))
		return;
	request_reads(core);
	read_details(core);
}

bool td_steps_delay_dry_run(const struct td_core *core)
{
	if (!may_delay_dry_run(core))
		return false;
	return awaits_reads(core) || td_core_needs(core, TD_NEEDS_DETAILS) ||
	       td_core_is_guarded(core);
}
