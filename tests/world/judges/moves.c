/* The sidecar's own moves help, or are not made.
 *
 *  - No more of them are in progress than the settings allow.
 *  - A table that TiCDC's drain is going to move gets a request only in a wave, in a batch, or beside forgotten
 *    tables after a minute in which no move has ended.
 *  - Before the drain, only the tables of the pod's own maintainers move.
 *  - A batch needs a deadline, or quick moves in a changefeed whose sink works. It takes redo dispatchers first.
 *  - A wave needs a redo log, and more than ten dispatchers. It follows its maintainer, takes redo
 *    dispatchers first, and ends within a minute. Only its moves are exempt from the limits.
 *  - While a running capture has the race between moves, there is no wave, no batch and no hand-off.
 *  - No move of a split table is requested where it cannot gain.
 *
 * A hand-off may burst. A daemon that restarts or takes over does not know the moves before it, so the limits are judged
 * only in lives with long scans, which have no such faults. */
#include "truth.h"

#define OWN_PACE 10 /* of TiCDC's drain: tables of a changefeed */
#define BATCH_MAX 100
#define STANDSTILL_MS SECONDS(60)
#define SPLIT_MS SECONDS(120) /* a classic table that has moved for so long looks like a split table */
#define WAVE_MS SECONDS(60)
#define SLOW_SCAN_MS SECONDS(4)	  /* even the quickest of such moves takes 2 s */
#define FIXED_RELEASE 8		  /* v8.5.8 has no race between moves */
#define LIST_AGE_MS SECONDS(6)	  /* the sidecar uses a list of tables for at most this long */
#define PROOF_MS SECONDS(10)	  /* a checkpoint's usual lag, a last quick move, and the time for which that counts */
#define UNSEEN_LAG_MS SECONDS(20) /* a lag can grow to this between the sidecar's list and its request */

static int64_t requested_ms[FEEDS_MAX][1 + TABLES_MAX]; /* of the last request, or 0 */
static bool is_in_wave[FEEDS_MAX][1 + TABLES_MAX];
/* When the first request of a changefeed's wave off a capture was sent, or 0. */
static int64_t wave_ms[CAPTURES_MAX][FEEDS_MAX];

static int count_single_moves(int feed, int source)
{
	bool may_split = world.ticdc.arch == CLASSIC && world.ticdc.feeds[feed].split_tables;
	const struct piece *pieces = piece_of(feed, 0);
	int count = 0;

	for (int i = 1; i <= TABLES; i++) {
		bool is_leaving = pieces[i].at == source && pieces[i].to != NOBODY;
		bool may_look_split = may_split && !is_recent(requested_ms[feed][i], SPLIT_MS - 1);

		count += is_leaving && pieces[i].is_single && !is_in_wave[feed][i] && !may_look_split;
	}
	return count;
}

static bool has_racy_capture(void)
{
	for (int c = 0; c < world.ticdc.capture_count; c++) {
		const struct capture *capture = &world.ticdc.captures[c];

		if (capture->listed && capture->runs && release_of(world.capture_pods[c]) < FIXED_RELEASE)
			return true;
	}
	return false;
}

static bool has_later_capture(void)
{
	for (int c = 0; c < world.ticdc.capture_count; c++) {
		const struct capture *capture = &world.ticdc.captures[c];

		if (capture->listed && capture->runs && release_of(world.capture_pods[c]) > FIXED_RELEASE)
			return true;
	}
	return false;
}

bool is_drain_forbidden(void)
{
	return world.ticdc.arch == NATIVE && (has_racy_capture() || has_later_capture());
}

/* The sidecar cannot see a young hang. But only a quick move of the changefeed allows more than a few of its moves. */
static bool should_look_hung(const struct pod *pod, int feed)
{
	int64_t lag_ms = sim_now_ms() - world.traits.tikv_lag_ms - world.checkpoint_ms[feed];
	int64_t unseen_ms = count_single_moves(feed, pod->capture) >= OWN_PACE ? PROOF_MS : UNSEEN_LAG_MS;

	return is_sink_stalled(pod->capture, feed) && lag_ms > unseen_ms;
}

static bool may_have_batches(const struct pod *pod, int feed)
{
	const struct traits *traits = &world.traits;
	/* TiCDC's own drain ends in time if it could move all tables of the cluster. */
	bool may_be_late = (int64_t)PIECES / OWN_PACE * traits->scan_ms > pod->grace_ms / 2;

	if (traits->arch != NATIVE || traits->has_batches_off || has_racy_capture())
		return false;
	if (pod_is_terminating(pod) && may_be_late)
		return true;
	return traits->scan_ms < SLOW_SCAN_MS && !should_look_hung(pod, feed);
}

static void judge_limits(const struct pod *pod, int feed)
{
	int total = 0;

	for (int i = 0; i < FEEDS; i++)
		total += count_single_moves(i, pod->capture);
	if (total >= OWN_PACE && total >= traits_max_batch_size())
		sim_object("%s has %d single moves in progress, and requests another", pod->name, total);
	/* A classic owner keeps to that pace by itself. */
	if (world.ticdc.arch == NATIVE && count_single_moves(feed, pod->capture) >= OWN_PACE && !may_have_batches(pod, feed))
		sim_object("%s outruns TiCDC's pace in %s, without a need", pod->name, changefeed_names[feed]);
}

static bool has_waiting_redo(int feed, int source)
{
	const struct piece *pieces = piece_of(feed, 0);

	/* A maintainer that was starting may not have listed them. */
	if (is_recent(pieces->move_ms, STARTED_MS + LIST_AGE_MS))
		return false;
	for (int i = 1; i <= TABLES; i++) {
		bool rests = pieces[i].at == source && pieces[i].to == NOBODY;
		bool was_listed = !is_recent(pieces[i].move_ms, LIST_AGE_MS);

		if (is_redo_piece(&world.ticdc.feeds[feed], i) && rests && was_listed && !requested_ms[feed][i])
			return true;
	}
	return false;
}

/* True if the pod has forgotten tables, and TiCDC's count has stood still for a minute, as far as the sidecar can have
 * read. That count does not say which changefeed is forgotten. */
static bool may_look_forgotten(const struct pod *pod)
{
	bool has_forgotten_table = false;

	if (is_recent(truth_of(pod)->wanted_ms, STANDSTILL_MS))
		return false;
	for (int i = 0; i < PIECES; i++) {
		const struct piece *piece = &world.ticdc.pieces[i];
		bool has_arrived = piece->to == NOBODY && is_recent(piece->move_ms, STANDSTILL_MS);

		if (world.ticdc.feeds[i / (1 + TABLES)].is_forgotten)
			has_forgotten_table |= piece->at == pod->capture;
		else if (has_arrived && !is_recent(piece->move_ms, READ_MS))
			return false;
	}
	return has_forgotten_table;
}

static void judge_maintainer_first(const struct pod *pod, int feed)
{
	if (piece_of(feed, 0)->at == pod->capture)
		sim_object("%s moves a table of %s before its maintainer has left", pod->name, changefeed_names[feed]);
}

static void judge_redo_first(const struct pod *pod, int feed, int number)
{
	if (!is_redo_piece(&world.ticdc.feeds[feed], number) && has_waiting_redo(feed, pod->capture))
		sim_object("%s moves an ordinary dispatcher before its redo dispatchers", pod->name);
}

static void judge_batch(const struct pod *pod, int feed, int number)
{
	bool is_redo = is_redo_piece(&world.ticdc.feeds[feed], number);

	sim_count(is_redo ? "moves: a redo dispatcher was moved in a batch" : "moves: a table was moved in a batch");
	if (is_recent(world.ticdc.target_ms, SECOND))
		sim_count("moves: a batch began with its drain");
	if (!world.traits.scan_ms)
		return;
	if (may_have_batches(pod, feed))
		judge_redo_first(pod, feed, number);
	/* The sidecar then treats all tables as forgotten, and does not wait for their maintainers, also in a batch. */
	if (may_look_forgotten(pod))
		return;
	if (!may_have_batches(pod, feed))
		sim_object("%s moves a table that TiCDC is going to move", pod->name);
	judge_maintainer_first(pod, feed);
}

/* Counts the changefeed's dispatchers that the capture's metrics may have shown when they were last read. */
static int count_recent_dispatchers(int feed, int source)
{
	const struct piece *pieces = piece_of(feed, 0);
	int count = 0;

	for (int i = 1; i <= TABLES; i++) {
		bool has_just_left = pieces[i].from == source && is_recent(pieces[i].move_ms, READ_MS);

		count += pieces[i].at == source || has_just_left;
	}
	return count;
}

static bool may_have_wave(const struct pod *pod, int feed)
{
	if (traits_max_batch_size() < BATCH_MAX || !world.ticdc.feeds[feed].has_redo || has_racy_capture())
		return false;
	return wave_ms[pod->capture][feed] || count_recent_dispatchers(feed, pod->capture) > OWN_PACE;
}

static void judge_wave(const struct pod *pod, int feed, int number)
{
	sim_count("moves: a table was moved in a wave");
	if (!may_have_wave(pod, feed))
		sim_object("%s moves %s in a wave, which it must not get", pod->name, changefeed_names[feed]);
	if (!wave_ms[pod->capture][feed])
		wave_ms[pod->capture][feed] = sim_now_ms();
	if (!is_recent(wave_ms[pod->capture][feed], WAVE_MS))
		sim_object("the wave of %s does not end", pod->name);
	if (world.ticdc.captures[pod->capture].liveness == 0 && world.ticdc.target != pod->capture)
		sim_object("the wave of %s comes before its drain", pod->name);
	judge_maintainer_first(pod, feed);
	judge_redo_first(pod, feed, number);
}

/* True if the request sends a table ahead of its maintainer, which was in the pod at the sidecar's last read. */
static bool goes_first(const struct pod *pod, int feed)
{
	const struct piece *maintainer = piece_of(feed, 0);
	bool was_here = maintainer->at == pod->capture ||
			(maintainer->from == pod->capture && is_recent(maintainer->move_ms, READ_MS));
	bool has_begun = world.ticdc.target == pod->capture && !is_recent(world.ticdc.target_ms, SECOND);

	return world.ticdc.arch == NATIVE && was_here && !has_begun && !is_draining(pod);
}

static void judge_first_move(const struct pod *caller, const struct pod *pod, int feed)
{
	int limit = traits_max_batch_size();
	int unfinished = 0;

	if (limit < OWN_PACE * FEEDS)
		limit = OWN_PACE * FEEDS;
	for (int i = 0; i < FEEDS; i++)
		if (!world.ticdc.feeds[i].has_redo)
			unfinished += count_single_moves(i, pod->capture);
	if (unfinished >= limit && !world.ticdc.feeds[feed].has_redo)
		sim_object("%s has sent %d tables ahead that have not arrived, and sends another", pod->name, unfinished);
	judge_hand_off(caller, pod->capture);
	followers_note_move(pod, feed);
}

/* A new pod fetches a table. The limit allows for a lag that has grown since the sidecar's list. A steady lag of
 * TiKV keeps no table from closing, and neither does its scan for an earlier move. */
static void judge_rebalance(int feed)
{
	int64_t scan_ms = count_unfinished_moves(feed, sim_now_ms()) ? world.traits.scan_ms : 0;
	int64_t lag_ms = sim_now_ms() - world.traits.tikv_lag_ms - scan_ms - world.checkpoint_ms[feed];

	sim_count(MOVE_TO_NEW_POD);
	if (lag_ms > SECONDS(20))
		sim_object("a new pod fetches a table of %s, which lags by %lld ms", changefeed_names[feed],
			   (long long)lag_ms);
}

/* A hand-off moves only the tables of healthy changefeeds, with the same allowance for a lag. */
static void judge_handed_table(const struct pod *caller, const struct pod *pod, int feed)
{
	int64_t lag_ms = sim_now_ms() - world.checkpoint_ms[feed];

	sim_count("moves: a table was handed off");
	judge_hand_off(caller, pod->capture);
	if (has_racy_capture())
		sim_fail("rows: %s moves a table in v8.5.7, which can give it two writers", caller->name);
	if (lag_ms > SECONDS(20))
		sim_fail("rows: %s hands off a table of %s, which lags by %lld ms", caller->name, changefeed_names[feed],
			 (long long)lag_ms);
}

void judge_single_move(const struct pod *caller, int feed, int number, int destination, bool waits)
{
	const struct ticdc *ticdc = &world.ticdc;
	const struct piece *piece = piece_of(feed, number);
	const struct pod *pod = piece->at == NOBODY ? NULL : world.capture_pods[piece->at];
	bool is_wanted = pod && truth_of(pod)->wanted_ms != NEVER;

	requested_ms[feed][number] = sim_now_ms();
	if (is_split_piece(&ticdc->feeds[feed], number) && (ticdc->arch != CLASSIC || !is_wanted))
		sim_object("the move of a split table of %s cannot gain", changefeed_names[feed]);
	if (ticdc->arch == UNDRAINABLE)
		sim_object("a table of %s is handed off, although this version can give it two writers",
			   changefeed_names[feed]);
	if (ticdc->arch == NATIVE && !is_wanted && destination == caller->capture)
		judge_rebalance(feed);
	if (!is_wanted || piece->to != NOBODY || ticdc->arch == UNDRAINABLE)
		return;
	if (!waits && is_drain_forbidden()) {
		if (piece->cannot_close)
			sim_count("moves: a hand-off met a table that cannot close");
		judge_handed_table(caller, pod, feed);
		return;
	}
	if (!waits && goes_first(pod, feed)) {
		is_in_wave[feed][number] = false;
		judge_first_move(caller, pod, feed);
		return;
	}
	/* In a drain of the new architecture, nothing limits the moves whose requests do not wait. */
	is_in_wave[feed][number] = ticdc->arch == NATIVE && world.traits.scan_ms && !waits;
	if (is_in_wave[feed][number]) {
		judge_wave(pod, feed, number);
		return;
	}
	if (world.traits.scan_ms)
		judge_limits(pod, feed);
	if (ticdc->arch == CLASSIC)
		sim_count("moves: a classic table was moved singly");
	else if (ticdc->target == piece->at && ticdc->feeds[feed].tracked)
		judge_batch(pod, feed, number);
	else
		sim_count("moves: a forgotten table was moved");
}
