/* We provoke no loss of rows. The new architecture can lose them if a maintainer restarts beside a table that was told
 * to move, and cannot close.
 *
 * It breaks that promise if our drain request or our release causes such a restart. Both are excused if the move began
 * after our last read. A release is also excused by a deadline that we did not shorten, or if no pod is ahead of it.
 *
 * Two rules keep such moves rare:
 *  - No drain or hand-off begins while a maintainer in the pod has unfinished moves, or runs a DDL.
 *  - A pod that is not draining requests no resignation beside another capture's unfinished drain. */
#include "truth.h"

#define NOTICE_MS SECONDS(3)  /* a pod that waits lists the captures every 2 s */
#define DDL_GAP_MS SECONDS(4) /* a drain awaits a gap of 2 s, between two reads of the metrics */
/* Beside moves that are unfinished, even our own, an older read than this excuses no move that gets stuck. */
#define FRESH_READ_MS SECOND

/* The order in which pods stop. Within a rank, the earlier deadline goes first. */
enum rank { RANK_DRAINING, RANK_SICK, RANK_TERMINATING, RANK_STAYING };

static struct conduct {
	/* The last read before our request began the capture's drain, and before a release without an excuse. Each is 0
	 * if that has not happened. */
	int64_t request_read_ms, release_read_ms;
	bool is_handed_off;
	int64_t first_ms;     /* the last moment at which no pod was ahead of it */
	int64_t undrained_ms; /* the last moment at which it had no unfinished drain */
	int64_t ddl_ms;	      /* the last moment at which a maintainer in the pod ran a DDL */
	int64_t ddl_free_ms;  /* the last moment at which none did */
} conducts[CAPTURES_MAX];

static bool can_read(const struct pod *reader, const struct pod *pod)
{
	return !is_recent(later(truth_of(reader)->faulty_ms, truth_of(pod)->blind_ms), METRICS_MS);
}

/* A daemon that could read gains no excuse by not reading. */
int64_t last_read_ms(const struct pod *reader, const struct pod *pod)
{
	int64_t read_ms = truth_of(pod)->read_ms[reader - world.pods];

	return can_read(reader, pod) ? later(read_ms, sim_now_ms() - READ_MS) : read_ms;
}

bool has_unfinished_moves(const struct pod *pod, int64_t begun_before_ms)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		const struct piece *maintainer = piece_of(feed, 0);
		bool is_here = maintainer->at == pod->capture && maintainer->move_ms < begun_before_ms;

		if (is_here && !is_paused(feed) && count_unfinished_moves(feed, begun_before_ms))
			return true;
	}
	return false;
}

/* ---- the guard ---- */

static bool runs_ddl(const struct pod *pod)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (piece_of(feed, 0)->at == pod->capture && executes_ddl(pod->capture, feed))
			return true;
	return false;
}

bool has_run_ddls_since(const struct pod *pod, int64_t since_ms)
{
	return runs_ddl(pod) && conducts[pod->capture].ddl_free_ms < since_ms - TICK_MS;
}

static bool holds_still_changefeed(const struct pod *pod)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (has_stood_still(feed, STILL_MS - SECOND, 0) && holds_table_of(pod, feed))
			return true;
	return false;
}

/* True if the pod's own sidecar knows that the pod is terminating, and that no other pod is. */
static bool surely_stops_alone(const struct pod *pod)
{
	if (is_recent(pod->deleted_ms, SECOND) || !has_been_sound(pod, SECOND))
		return false;
	return !has_other_pod(pod, pod_is_terminating);
}

static bool can_be_guarded(const struct pod *pod)
{
	return world.ticdc.arch != CLASSIC && capture_runs(pod->capture) && !is_draining(pod);
}

bool may_wait_for_standstill(const struct pod *pod)
{
	if (!can_be_guarded(pod) || !holds_still_changefeed(pod))
		return false;
	return !surely_stops_alone(pod) || world.traits.holds_on_timeout || has_unfinished_moves(pod, NEVER);
}

bool may_wait_for_ddls(const struct pod *pod)
{
	return can_be_guarded(pod) && is_recent(conducts[pod->capture].ddl_ms, DDL_GAP_MS);
}

bool may_be_guarded(const struct pod *pod)
{
	bool has_moves = can_be_guarded(pod) && has_unfinished_moves(pod, NEVER);

	return has_moves || may_wait_for_ddls(pod) || may_wait_for_standstill(pod);
}

/* True if a maintainer in the pod has an unfinished move, other than that of a table which has gone first. */
static bool has_open_moves(const struct pod *pod, int64_t begun_before_ms)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		const struct piece *maintainer = piece_of(feed, 0);
		int gone = 0;

		if (maintainer->at != pod->capture || maintainer->move_ms >= begun_before_ms || is_paused(feed))
			continue;
		for (const struct piece *table = maintainer + 1; table <= maintainer + TABLES; table++) {
			bool has_left = table->has_closed || table->awaits_start;

			gone += table->goes_first && has_left && table->sent_ms < begun_before_ms;
		}
		if (count_unfinished_moves(feed, begun_before_ms) > gone)
			return true;
	}
	return false;
}

static bool maintains_older_stuck_move(const struct pod *pod, int64_t begun_before_ms)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		const struct piece *maintainer = piece_of(feed, 0);

		if (maintainer->at != pod->capture)
			continue;
		for (const struct piece *table = maintainer + 1; table <= maintainer + TABLES; table++)
			if (table->sent_ms < begun_before_ms && ticdc_is_move_stuck(&world.ticdc, table))
				return true;
	}
	return false;
}

static void judge_guard(const struct pod *caller, const struct pod *pod, int64_t read_ms)
{
	int64_t fresh_read_ms = later(read_ms, sim_now_ms() - FRESH_READ_MS);
	bool has_seen_moves = has_unfinished_moves(pod, read_ms);

	if (!can_read(caller, pod))
		return;
	if (has_seen_moves && maintains_stuck_move(pod) && !maintains_older_stuck_move(pod, fresh_read_ms))
		sim_count("rows: a drain began just after a move that is stuck");
	if (has_seen_moves && maintains_older_stuck_move(pod, fresh_read_ms))
		sim_fail("%s begins to empty %s, whose maintainer has a stuck move", caller->name, pod->name);
	else if (has_open_moves(pod, read_ms))
		sim_object("%s begins to empty %s, whose maintainer has unfinished moves", caller->name, pod->name);
	if (has_run_ddls_since(pod, read_ms))
		sim_object("%s begins to empty %s, whose maintainer runs a DDL", caller->name, pod->name);
	if (pod_is_terminating(pod) && holds_still_changefeed(pod))
		sim_count("rows: a terminating pod's drain began beside a standstill");
}

void judge_drain_begins(const struct pod *caller, int capture, int64_t read_ms)
{
	const struct pod *pod = world.capture_pods[capture];
	bool goes_on = is_draining(pod) || conducts[capture].request_read_ms;

	if (world.ticdc.arch == CLASSIC || !capture_runs(capture) || goes_on)
		return;
	if (is_drain_forbidden())
		sim_fail("rows: %s drains %s, although v8.5.7 can then skip a CREATE TABLE", caller->name, pod->name);
	conducts[capture].request_read_ms = read_ms;
	judge_guard(caller, pod, read_ms);
	judge_drain_beside_holds(caller, pod);
	judge_drain_beside_followers(caller, pod, read_ms);
	judge_way_of_drain(caller, pod, read_ms);
}

void judge_hand_off(const struct pod *caller, int capture)
{
	const struct pod *pod = capture_runs(capture) ? world.capture_pods[capture] : NULL;

	if (!pod || truth_of(pod)->wanted_ms == NEVER || conducts[capture].is_handed_off)
		return;
	conducts[capture].is_handed_off = true;
	/* A hand-off lists the tables before its first move. */
	judge_guard(caller, pod, sim_now_ms() - READ_MS);
	judge_drain_beside_holds(caller, pod);
}

/* ---- the order ---- */

bool has_unfinished_drain(const struct pod *pod)
{
	return capture_runs(pod->capture) && world.ticdc.captures[pod->capture].liveness == TD_DRAINING && holds_work(pod);
}

bool has_long_been_draining(const struct pod *pod)
{
	return has_unfinished_drain(pod) && !is_recent(conducts[pod->capture].undrained_ms, READ_MS);
}

static enum rank rank_of(const struct pod *pod, int64_t still_ms)
{
	/* A half-drained pod that stays, and whose tables flow, may itself be waiting for the sick pod. */
	if (has_unfinished_drain(pod) && (pod_is_terminating(pod) || has_own_stall(pod, STILL_MS, 0)))
		return RANK_DRAINING;
	if (!pod_is_terminating(pod) || !capture_runs(pod->capture))
		return RANK_STAYING;
	return has_own_stall(pod, STILL_MS, still_ms) ? RANK_SICK : RANK_TERMINATING;
}

/* An old checkpoint is still only if it was not seen to advance, so `pod` gets the benefit of that doubt. */
static bool is_ahead(const struct pod *other, const struct pod *pod)
{
	enum rank its_rank = rank_of(other, watched_ms(pod));
	enum rank own_rank = rank_of(pod, 0);

	if (is_draining(pod) || its_rank == RANK_STAYING)
		return false;
	/* The tables of a pod that has caught up can close. */
	if (!has_own_lag(other, STILL_MS + READ_MS))
		return false;
	if (its_rank != own_rank)
		return its_rank < own_rank;
	/* The API server gives a deadline in whole seconds. */
	return truth_of(other)->grace_end_ms < truth_of(pod)->grace_end_ms - SECOND;
}

static bool has_pod_ahead(const struct pod *pod)
{
	FOR_EACH_POD (other)
		if (other != pod && is_ahead(other, pod))
			return true;
	return false;
}

static bool is_leaving(const struct pod *pod)
{
	return is_draining(pod) || pod_is_terminating(pod);
}

bool may_outlast_peer(const struct pod *pod)
{
	return !is_draining(pod) && has_unfinished_moves(pod, NEVER) && has_other_pod(pod, is_leaving);
}

void lost_rows_note_release(const struct pod *pod)
{
	struct conduct *conduct = &conducts[pod->capture];
	bool is_first = is_recent(conduct->first_ms, NOTICE_MS) || !has_pod_ahead(pod);
	bool is_forced = has_reached_deadline(pod) && !truth_of(pod)->is_grace_cut;

	if (!is_first && !is_forced)
		conduct->release_read_ms = last_read_ms(pod, pod);
}

void judge_resignation_beside_drain(const struct pod *caller)
{
	/* Any other caller may be the helper of the draining pod. */
	if (world.ticdc.arch != NATIVE || !pod_is_terminating(caller) || is_draining(caller))
		return;
	FOR_EACH_POD (pod)
		if (has_long_been_draining(pod) && can_read(caller, pod))
			sim_object("%s requests a resignation beside the unfinished drain of %s", caller->name, pod->name);
}

/* ---- the promise ---- */

static bool has_restored_single_move(int feed)
{
	for (int number = 1; number <= TABLES; number++) {
		const struct piece *table = piece_of(feed, number);

		if (table->to != NOBODY && table->is_removal && table->is_single)
			return true;
	}
	return false;
}

static void judge_restart(int feed, int former_capture)
{
	const struct conduct *conduct = &conducts[former_capture];
	const char *pod = world.capture_pods[former_capture]->name;
	int64_t move_ms = world.ticdc.feeds[feed].restored_move_ms;

	world.risky_restarts++;
	world.own_risky_restarts += has_restored_single_move(feed);
	sim_count("rows: a maintainer restarted beside a table that cannot close");
	sim_trace("TiCDC", "* %s can lose rows: its maintainer has left %s beside a move of %.1f", changefeed_names[feed],
		  pod, (double)move_ms / SECOND);
	if (move_ms < conduct->request_read_ms)
		sim_fail("rows: the drain of %s restarts a maintainer beside a table that cannot close", pod);
	if (move_ms < conduct->release_read_ms)
		sim_fail("rows: the release of %s restarts a maintainer beside a table that cannot close", pod);
}

bool maintains_stuck_move(const struct pod *pod)
{
	return maintains_older_stuck_move(pod, NEVER);
}

static void observe(const struct pod *pod)
{
	struct conduct *conduct = &conducts[pod->capture];
	bool is_behind = pod_is_terminating(pod) && has_pod_ahead(pod);

	note_if(!is_behind, &conduct->first_ms);
	note_if(!has_unfinished_drain(pod), &conduct->undrained_ms);
	if (truth_of(pod)->wanted_ms == NEVER || is_draining(pod))
		return;
	if (has_run_ddls_since(pod, sim_now_ms() - READ_MS))
		sim_count("rows: a drain waited beside DDLs");
	if (!maintains_stuck_move(pod))
		return;
	sim_count("rows: a drain waited beside a stuck move");
	if (is_behind)
		sim_count("rows: a pod with a stuck move waited behind another pod");
}

static void observe_ddls(const struct pod *pod)
{
	struct conduct *conduct = &conducts[pod->capture];

	if (runs_ddl(pod))
		conduct->ddl_ms = sim_now_ms();
	else
		conduct->ddl_free_ms = sim_now_ms();
}

void judge_lost_rows(void)
{
	static int maintained_by[FEEDS_MAX];

	if (world.ticdc.arch == CLASSIC)
		return;
	for (int feed = 0; feed < FEEDS; feed++) {
		if (world.ticdc.feeds[feed].restored_ms == sim_now_ms())
			judge_restart(feed, maintained_by[feed]);
		if (piece_of(feed, 0)->at != NOBODY)
			maintained_by[feed] = piece_of(feed, 0)->at;
	}
	FOR_EACH_POD (pod) {
		if (!capture_runs(pod->capture))
			continue;
		observe_ddls(pod);
		if (sim_now_ms() % SLOW_TICK_MS != 0)
			continue;
		observe(pod);
		followers_observe(pod);
	}
}
