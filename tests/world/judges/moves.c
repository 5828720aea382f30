/* The sidecar's own moves help, or are not made.
 *
 *  - No more of them are in progress than the settings allow.
 *  - A table that TiCDC's drain is going to move gets a request only in a batch, or beside forgotten tables after
 *    a minute in which no move has ended.
 *  - A batch needs a deadline or the quick drain, and takes redo dispatchers first.
 *  - No move of a split table is requested where it cannot gain.
 *
 * A hand-off may burst. A daemon that restarts or takes over does not know the moves before it, so the limits are judged
 * only in lives with long scans, which have no such faults. */
#include "truth.h"

#define OWN_PACE 10 /* of TiCDC's drain: tables of a changefeed */
#define BATCH_MAX 100
#define STANDSTILL_MS SECONDS(60)

static bool was_requested[FEEDS][1 + TABLES];

static const struct piece *pieces_of(int feed)
{
	return &world.ticdc.pieces[(ptrdiff_t)feed * (1 + TABLES)];
}

static int count_single_moves(int feed, int source)
{
	const struct piece *pieces = pieces_of(feed);
	int count = 0;

	for (int i = 1; i <= TABLES; i++)
		count += pieces[i].at == source && pieces[i].to != NOBODY && pieces[i].is_single;
	return count;
}

static bool may_have_batches(const struct pod *pod)
{
	const struct traits *traits = &world.traits;
	/* TiCDC's own drain ends in time if it could move all tables of the cluster. */
	bool may_be_late = (int64_t)PIECES / OWN_PACE * traits->scan_ms > pod->grace_ms / 2;

	if (traits->arch != NATIVE || traits->has_batches_off)
		return false;
	return traits->has_quick_drain || (pod_is_terminating(pod) && may_be_late);
}

static void judge_limits(const struct pod *pod, int feed)
{
	int total = 0;

	for (int i = 0; i < FEEDS; i++)
		total += count_single_moves(i, pod->capture);
	if (total >= (world.traits.has_batches_off ? OWN_PACE : BATCH_MAX))
		sim_fail("%s has %d single moves in progress, and requests another", pod->name, total);
	/* A classic owner keeps to that pace by itself. */
	if (world.ticdc.arch == NATIVE && count_single_moves(feed, pod->capture) >= OWN_PACE && !may_have_batches(pod))
		sim_fail("%s outruns TiCDC's pace in %s, without a need", pod->name, changefeed_names[feed]);
}

static bool has_waiting_redo(int feed, int source)
{
	const struct piece *pieces = pieces_of(feed);

	for (int i = 1; i <= TABLES; i++) {
		bool rests = pieces[i].at == source && pieces[i].to == NOBODY;

		if (is_redo_piece(&world.ticdc.feeds[feed], i) && rests && !was_requested[feed][i])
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

static void judge_batch(const struct pod *pod, int feed, int number)
{
	bool is_redo = is_redo_piece(&world.ticdc.feeds[feed], number);

	sim_count(is_redo ? "moves: a redo dispatcher was moved in a batch" : "moves: a table was moved in a batch");
	if (!world.traits.scan_ms)
		return;
	/* The sidecar then treats all tables as forgotten, and does not wait for their maintainers. */
	if (!may_have_batches(pod) && may_look_forgotten(pod))
		return;
	if (!may_have_batches(pod))
		sim_fail("%s moves a table that TiCDC is going to move", pod->name);
	if (pieces_of(feed)->at == pod->capture)
		sim_fail("%s moves a table of %s before its maintainer has left", pod->name, changefeed_names[feed]);
	if (!is_redo && has_waiting_redo(feed, pod->capture))
		sim_fail("%s moves an ordinary dispatcher before its redo dispatchers", pod->name);
}

void judge_single_move(int feed, int number)
{
	const struct ticdc *ticdc = &world.ticdc;
	const struct piece *piece = &pieces_of(feed)[number];
	const struct pod *pod = piece->at == NOBODY ? NULL : world.capture_pods[piece->at];
	bool is_wanted = pod && truth_of(pod)->wanted_ms != NEVER;

	was_requested[feed][number] = true;
	if (is_split_piece(&ticdc->feeds[feed], number) && (ticdc->arch != CLASSIC || !is_wanted))
		sim_fail("the move of a split table of %s cannot gain", changefeed_names[feed]);
	if (!is_wanted || piece->to != NOBODY || ticdc->arch == UNDRAINABLE)
		return;
	if (world.traits.scan_ms)
		judge_limits(pod, feed);
	if (ticdc->arch == CLASSIC)
		sim_count("moves: a classic table was moved singly");
	else if (ticdc->target == piece->at && ticdc->feeds[feed].tracked)
		judge_batch(pod, feed, number);
	else
		sim_count("moves: a forgotten table was moved");
}
