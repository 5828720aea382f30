/* Chooses which work moves next, and to which capture. A capture's load includes the work that is
 * on its way there. Ties are broken by capture ID, so the same inputs give the same moves. */
#include "moves/planner.h"

#include "base/memory.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

#define MOVE_TIMEOUT_MS 5000
/* After a move fails, it still counts as in progress for this long. That delays the next move, and
 * so limits the rate of failing requests. */
#define FAILURE_PAUSE_MS 1000
/* The shortest time between the starts of two passes through all changefeeds. */
#define PASS_MS 1000
/* The planner remembers at most this many tables of one changefeed. Any others are moved later,
 * when the changefeed's tables are listed again. */
#define LIST_MAX 10000

/* ---- destinations ---- */

/* Adds `by` (1 or -1) to the load of the capture that the move goes to. */
static void add_load(struct td_planner *planner, const struct td_move *move, int by)
{
	td_schedulable_add_load(&planner->destinations, move->to, move->work, by);
}

size_t td_planner_set_destinations(struct td_planner *planner, const struct td_node *nodes,
				   size_t count, const char *source)
{
	td_schedulable_init(&planner->destinations, nodes, count, source);
	for (size_t i = 0; i < planner->move_count; i++)
		add_load(planner, &planner->moves[i], 1);
	return planner->destinations.count;
}

/* ---- going through the changefeeds ---- */

static void enter_phase(struct td_planner *planner, enum td_work_kind phase)
{
	planner->phase = phase;
	planner->cursor = 0;
	planner->changefeed[0] = '\0';
	for (size_t i = 0; i < TD_LISTS_MAX; i++)
		planner->lists[i].count = planner->lists[i].next = 0;
}

/* Returns the next changefeed whose maintainer or tables are to be moved, or NULL after the
 * last. */
static const char *next_changefeed(struct td_planner *planner)
{
	const struct td_buf *names = &planner->names[planner->phase];

	while (planner->cursor < names->len) {
		const char *name = names->data + planner->cursor;
		size_t size = strlen(name) + 1;

		planner->cursor += size;
		if (size > sizeof(planner->changefeed) || strcmp(name, planner->changefeed) <= 0)
			continue;
		memcpy(planner->changefeed, name, size);
		return planner->changefeed;
	}
	return NULL;
}

void td_planner_init(struct td_planner *planner, const uint32_t keep[TD_WORK_COUNT])
{
	*planner =
		(struct td_planner){.listings_max = 1, .pass_is_over = true, .pass_ms = INT64_MIN};
	for (int work = 0; work < TD_WORK_COUNT; work++) {
		td_buf_init(&planner->names[work], (size_t)16 * 1024 * 1024);
		planner->keep[work] = keep ? keep[work] : 0;
	}
}

void td_planner_done(struct td_planner *planner)
{
	for (int work = 0; work < TD_WORK_COUNT; work++)
		td_buf_done(&planner->names[work]);
	for (size_t i = 0; i < TD_LISTS_MAX; i++)
		free(planner->lists[i].tables);
	memset(planner->lists, 0, sizeof(planner->lists));
}

/* ---- moves ---- */

static void end_move(struct td_planner *planner, size_t at)
{
	planner->move_count--;
	memmove(&planner->moves[at], &planner->moves[at + 1],
		(planner->move_count - at) * sizeof(planner->moves[0]));
}

static void expire_moves(struct td_planner *planner, int64_t now_ms)
{
	for (size_t i = planner->move_count; i-- > 0;) {
		if (now_ms < planner->moves[i].until_ms)
			continue;
		add_load(planner, &planner->moves[i], -1);
		end_move(planner, i);
	}
}

/* Removes the finished moves from planner->moves. */
static void end_finished_moves(struct td_planner *planner, const struct td_capture_load *load)
{
	uint32_t before = planner->counts[TD_WORK_DISPATCHERS];
	uint32_t now = load->counts.dispatchers;
	uint32_t finished = before > now ? before - now : 0;

	for (size_t i = planner->move_count; i-- > 0;) {
		enum td_work_kind work = planner->moves[i].work;

		/* The metrics name only changefeeds, not single tables. So a move has certainly
		 * finished once its changefeed has no work of that kind left on the source. */
		if (td_strv_contains(load->changefeeds[work], load->changefeed_counts[work],
				     planner->moves[i].changefeed))
			continue;
		end_move(planner, i);
		if (work == TD_WORK_DISPATCHERS && finished)
			finished--;
	}
	/* The source's table count may have dropped by more than the moves that are known to have
	 * finished. The metrics do not name tables, so assume that the oldest moves have
	 * finished. */
	for (size_t i = 0; finished && i < planner->move_count;) {
		if (planner->moves[i].work == TD_WORK_DISPATCHERS) {
			end_move(planner, i);
			finished--;
		} else {
			i++;
		}
	}
}

void td_planner_list_again(struct td_planner *planner)
{
	planner->pass_is_over = false;
	enter_phase(planner, TD_WORK_DISPATCHERS);
}

/* True if the changefeed's work may be moved. A request about a table hangs if its
 * maintainer moves, and TiCDC's own drain is about to move the source's maintainers. */
static bool may_move(const struct td_planner *planner, const struct td_capture_load *load,
		     const char *changefeed)
{
	return !planner->batch_size ||
	       !td_strv_contains(load->changefeeds[TD_WORK_MAINTAINERS],
				 load->changefeed_counts[TD_WORK_MAINTAINERS], changefeed);
}

void td_planner_observe(struct td_planner *planner, const struct td_capture_load *load,
			int64_t now_ms)
{
	if (!planner->batch_size)
		end_finished_moves(planner, load);
	planner->counts[TD_WORK_MAINTAINERS] = load->counts.maintainers;
	planner->counts[TD_WORK_DISPATCHERS] = load->counts.dispatchers;
	planner->cursor = 0;
	for (int work = 0; work < TD_WORK_COUNT; work++) {
		td_buf_clear(&planner->names[work]);
		for (size_t i = 0; i < load->changefeed_counts[work]; i++) {
			const char *name = load->changefeeds[work][i];

			if (may_move(planner, load, name))
				(void)td_buf_append(&planner->names[work], name, strlen(name) + 1);
		}
	}
	if (planner->batch_size)
		return;
	if (planner->pass_is_over && !planner->move_count &&
	    (planner->pass_ms == INT64_MIN || now_ms - planner->pass_ms >= PASS_MS)) {
		planner->pass_is_over = false;
		planner->pass_ms = now_ms;
		enter_phase(planner, TD_WORK_MAINTAINERS);
	}
}

static bool plan_move(struct td_planner *planner, int64_t now_ms, const char *changefeed,
		      struct td_table table, struct td_planner_action *ret)
{
	struct td_move *move = &planner->moves[planner->move_count++];
	struct td_node *destination =
		td_schedulable_least_loaded(&planner->destinations, planner->phase);

	*move = (struct td_move){.work = planner->phase,
				 .table = table,
				 .until_ms = planner->batch_size ? INT64_MAX
								 : now_ms + MOVE_TIMEOUT_MS};
	memcpy(move->changefeed, changefeed, sizeof(move->changefeed));
	memcpy(move->to, destination->id, sizeof(move->to));
	destination->load[planner->phase]++;
	*ret = (struct td_planner_action){.move = *move};
	return true;
}

static bool has_room(const struct td_planner *planner, const char *changefeed)
{
	size_t count = 0;

	if (planner->batch_size)
		return true;
	for (size_t i = 0; i < planner->move_count; i++)
		count += strcmp(planner->moves[i].changefeed, changefeed) == 0;
	return count < TD_BATCH_PART;
}

static bool has_no_surplus(const struct td_planner *planner, enum td_work_kind work, size_t moving)
{
	return planner->counts[work] <= planner->keep[work] + moving;
}

static bool plan_list(struct td_planner *planner, struct td_list *list,
		      struct td_planner_action *ret)
{
	list->is_pending = true;
	planner->listings++;
	memcpy(list->changefeed, planner->changefeed, sizeof(list->changefeed));
	*ret = (struct td_planner_action){.lists_tables = true,
					  .list = (size_t)(list - planner->lists)};
	memcpy(ret->move.changefeed, planner->changefeed, sizeof(ret->move.changefeed));
	return true;
}

/* Plans the next table move. If no known table can move now, asks the caller to list the tables of
 * the next changefeed. */
static bool plan_table(struct td_planner *planner, int64_t now_ms, struct td_planner_action *ret)
{
	struct td_list *unused = NULL;
	bool waits = planner->listings > 0;

	for (struct td_list *list = planner->lists; list < planner->lists + TD_LISTS_MAX; list++) {
		if (list->is_pending)
			continue;
		if (list->next == list->count)
			unused = list;
		else if (has_room(planner, list->changefeed))
			return plan_move(planner, now_ms, list->changefeed,
					 list->tables[list->next++], ret);
		else
			waits = true;
	}
	if (unused && planner->listings < planner->listings_max && next_changefeed(planner))
		return plan_list(planner, unused, ret);
	planner->pass_is_over = !waits;
	return false;
}

/* Plans the next action beside TiCDC's own drain. */
static bool plan_batch(struct td_planner *planner, int64_t now_ms, struct td_planner_action *ret)
{
	if (planner->move_count >= planner->batch_size || !planner->destinations.count)
		return false;
	return !planner->pass_is_over && plan_table(planner, now_ms, ret);
}

bool td_planner_next(struct td_planner *planner, int64_t now_ms, struct td_planner_action *ret)
{
	const char *changefeed = NULL;

	expire_moves(planner, now_ms);
	if (planner->batch_size)
		return plan_batch(planner, now_ms, ret);
	if (planner->pass_is_over || !planner->destinations.count ||
	    planner->move_count == TD_BATCH_MAX)
		return false;
	if (planner->phase == TD_WORK_MAINTAINERS) {
		if (planner->move_count == TD_BATCH_PART)
			return false;
		if (!has_no_surplus(planner, planner->phase, planner->move_count))
			changefeed = next_changefeed(planner);
		if (changefeed)
			return plan_move(planner, now_ms, changefeed, (struct td_table){0}, ret);
		if (planner->move_count)
			return false;
		enter_phase(planner, TD_WORK_DISPATCHERS);
	}
	if (!has_no_surplus(planner, planner->phase, planner->move_count))
		return plan_table(planner, now_ms, ret);
	planner->pass_is_over = !planner->listings;
	return false;
}

void td_planner_listed(struct td_planner *planner, size_t index, const struct td_table *tables,
		       size_t count)
{
	struct td_list *list = &planner->lists[index];

	list->is_pending = false;
	planner->listings--;
	if (!count)
		return;
	list->count = count < LIST_MAX ? count : LIST_MAX;
	list->tables = td_realloc(list->tables, list->count * sizeof(*tables));
	memcpy(list->tables, tables, list->count * sizeof(*tables));
	list->next = 0;
}

static bool is_same_move(const struct td_move *a, const struct td_move *b)
{
	return a->work == b->work && a->table.id == b->table.id && a->table.mode == b->table.mode &&
	       strcmp(a->changefeed, b->changefeed) == 0;
}

bool td_planner_is_moving(const struct td_planner *planner, const char *changefeed,
			  struct td_table table)
{
	for (size_t i = 0; i < planner->move_count; i++) {
		const struct td_move *move = &planner->moves[i];

		if (move->table.id == table.id && move->table.mode == table.mode &&
		    strcmp(move->changefeed, changefeed) == 0)
			return true;
	}
	return false;
}

void td_planner_move_failed(struct td_planner *planner, const struct td_move *move, int64_t now_ms)
{
	for (size_t i = 0; i < planner->move_count; i++)
		if (is_same_move(&planner->moves[i], move))
			planner->moves[i].until_ms = now_ms + FAILURE_PAUSE_MS;
}

void td_planner_forget(struct td_planner *planner, const struct td_move *move)
{
	size_t i = 0;

	while (i < planner->move_count && !is_same_move(&planner->moves[i], move))
		i++;
	if (i < planner->move_count)
		end_move(planner, i);
}

bool td_planner_is_done(const struct td_planner *planner)
{
	return !planner->move_count && has_no_surplus(planner, TD_WORK_MAINTAINERS, 0) &&
	       has_no_surplus(planner, TD_WORK_DISPATCHERS, 0);
}
