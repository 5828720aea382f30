/* Chooses which work moves next, and to which capture. A capture's load includes the work that is
 * on its way there. Ties are broken by capture ID, so the same inputs give the same moves. */
#include "moves/drain_scheduler.h"

#include "base/clock.h"
#include "base/memory.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

#define MOVE_TIMEOUT_MS 5000
/* After a move fails, it still counts as in progress for this long. That delays the next move, and
 * so limits the rate of failing requests. */
#define FAILURE_PAUSE_MS 1000
/* The time between the starts of two passes through all changefeeds. It doubles with each pass
 * whose moves take no work off the source. */
#define PASS_MIN_MS 1000
#define PASS_MAX_MS 16000
/* The scheduler remembers at most this many tables of one changefeed. Any others are moved later,
 * when the changefeed's tables are listed again. */
#define LIST_MAX 10000

/* ---- destinations ---- */

/* Adds `by` (1 or -1) to the load of the capture that the move goes to. */
static void add_load(struct td_drain_scheduler *scheduler, const struct td_move *move, int by)
{
	td_schedulable_add_load(&scheduler->destinations, move->to, move->work, by);
}

size_t td_drain_scheduler_set_destinations(struct td_drain_scheduler *scheduler,
					   const struct td_node *nodes, size_t count,
					   const char *source)
{
	td_schedulable_init(&scheduler->destinations, nodes, count, source);
	for (size_t i = 0; i < scheduler->move_count; i++)
		add_load(scheduler, &scheduler->moves[i], 1);
	return scheduler->destinations.count;
}

/* ---- going through the changefeeds ---- */

static void enter_phase(struct td_drain_scheduler *scheduler, enum td_work_kind phase)
{
	scheduler->phase = phase;
	scheduler->cursor = 0;
	scheduler->changefeed[0] = '\0';
	for (size_t i = 0; i < TD_LISTS_MAX; i++)
		scheduler->lists[i].count = scheduler->lists[i].next = 0;
}

/* Returns the next changefeed whose maintainer or tables are to be moved, or NULL after the
 * last. */
static const char *next_changefeed(struct td_drain_scheduler *scheduler)
{
	const struct td_buf *names = &scheduler->names[scheduler->phase];

	while (scheduler->cursor < names->len) {
		const char *name = names->data + scheduler->cursor;
		size_t size = strlen(name) + 1;

		scheduler->cursor += size;
		if (size > sizeof(scheduler->changefeed) ||
		    strcmp(name, scheduler->changefeed) <= 0)
			continue;
		memcpy(scheduler->changefeed, name, size);
		return scheduler->changefeed;
	}
	return NULL;
}

void td_drain_scheduler_init(struct td_drain_scheduler *scheduler,
			     const uint32_t keep[TD_WORK_COUNT])
{
	*scheduler = (struct td_drain_scheduler){
		.listings_max = 1, .pass_is_over = true, .pass_ms = TD_NEVER_MS};
	for (int work = 0; work < TD_WORK_COUNT; work++) {
		td_buf_init(&scheduler->names[work], (size_t)16 * 1024 * 1024);
		scheduler->keep[work] = keep ? keep[work] : 0;
	}
}

void td_drain_scheduler_done(struct td_drain_scheduler *scheduler)
{
	for (int work = 0; work < TD_WORK_COUNT; work++)
		td_buf_done(&scheduler->names[work]);
	for (size_t i = 0; i < TD_LISTS_MAX; i++)
		free(scheduler->lists[i].tables);
	memset(scheduler->lists, 0, sizeof(scheduler->lists));
}

/* ---- moves ---- */

static void end_move(struct td_drain_scheduler *scheduler, size_t at)
{
	scheduler->move_count--;
	memmove(&scheduler->moves[at], &scheduler->moves[at + 1],
		(scheduler->move_count - at) * sizeof(scheduler->moves[0]));
}

static void expire_moves(struct td_drain_scheduler *scheduler, int64_t now_ms)
{
	for (size_t i = scheduler->move_count; i-- > 0;) {
		if (now_ms < scheduler->moves[i].until_ms)
			continue;
		add_load(scheduler, &scheduler->moves[i], -1);
		end_move(scheduler, i);
	}
}

/* Removes the finished moves from scheduler->moves. */
static void end_finished_moves(struct td_drain_scheduler *scheduler,
			       const struct td_capture_load *load)
{
	uint32_t before = scheduler->counts[TD_WORK_DISPATCHERS];
	uint32_t now = load->counts.dispatchers;
	uint32_t finished = before > now ? before - now : 0;

	for (size_t i = scheduler->move_count; i-- > 0;) {
		enum td_work_kind work = scheduler->moves[i].work;

		/* The metrics name only changefeeds, not single tables. So a move has certainly
		 * finished once its changefeed has no work of that kind left on the source. */
		if (td_strv_contains(load->changefeeds[work], load->changefeed_counts[work],
				     scheduler->moves[i].changefeed))
			continue;
		end_move(scheduler, i);
		if (work == TD_WORK_DISPATCHERS && finished)
			finished--;
	}
	/* The source's table count may have dropped by more than the moves that are known to have
	 * finished. The metrics do not name tables, so assume that the oldest moves have
	 * finished. */
	for (size_t i = 0; finished && i < scheduler->move_count;) {
		if (scheduler->moves[i].work == TD_WORK_DISPATCHERS) {
			end_move(scheduler, i);
			finished--;
		} else {
			i++;
		}
	}
}

static bool is_pass_due(const struct td_drain_scheduler *scheduler, int64_t now_ms)
{
	int64_t pause_ms = td_backoff_ms(scheduler->futile_passes, PASS_MIN_MS, PASS_MAX_MS);

	if (!scheduler->pass_is_over || scheduler->move_count)
		return false;
	return now_ms - scheduler->pass_ms >= pause_ms;
}

void td_drain_scheduler_observe(struct td_drain_scheduler *scheduler,
				const struct td_capture_load *load, int64_t now_ms)
{
	if (load->counts.maintainers < scheduler->counts[TD_WORK_MAINTAINERS] ||
	    load->counts.dispatchers < scheduler->counts[TD_WORK_DISPATCHERS])
		scheduler->futile_passes = 0;
	end_finished_moves(scheduler, load);
	scheduler->counts[TD_WORK_MAINTAINERS] = load->counts.maintainers;
	scheduler->counts[TD_WORK_DISPATCHERS] = load->counts.dispatchers;
	scheduler->cursor = 0;
	for (int work = 0; work < TD_WORK_COUNT; work++) {
		td_buf_clear(&scheduler->names[work]);
		for (size_t i = 0; i < load->changefeed_counts[work]; i++) {
			const char *name = load->changefeeds[work][i];

			(void)td_buf_append(&scheduler->names[work], name, strlen(name) + 1);
		}
	}
	if (is_pass_due(scheduler, now_ms)) {
		scheduler->pass_is_over = false;
		scheduler->pass_has_moves = false;
		scheduler->pass_ms = now_ms;
		enter_phase(scheduler, TD_WORK_MAINTAINERS);
	}
}

static bool plan_move(struct td_drain_scheduler *scheduler, int64_t now_ms, const char *changefeed,
		      struct td_table table, struct td_drain_action *ret)
{
	struct td_move *move = &scheduler->moves[scheduler->move_count++];
	struct td_node *destination =
		td_schedulable_least_loaded(&scheduler->destinations, scheduler->phase);

	*move = (struct td_move){
		.work = scheduler->phase, .table = table, .until_ms = now_ms + MOVE_TIMEOUT_MS};
	memcpy(move->changefeed, changefeed, sizeof(move->changefeed));
	memcpy(move->to, destination->id, sizeof(move->to));
	destination->load[scheduler->phase]++;
	if (!scheduler->pass_has_moves)
		scheduler->futile_passes++;
	scheduler->pass_has_moves = true;
	*ret = (struct td_drain_action){.move = *move};
	return true;
}

static bool has_room(const struct td_drain_scheduler *scheduler, const char *changefeed)
{
	size_t count = 0;

	for (size_t i = 0; i < scheduler->move_count; i++)
		count += strcmp(scheduler->moves[i].changefeed, changefeed) == 0;
	return count < TD_BATCH_PART;
}

static bool has_no_surplus(const struct td_drain_scheduler *scheduler, enum td_work_kind work,
			   size_t moving)
{
	return scheduler->counts[work] <= scheduler->keep[work] + moving;
}

static bool plan_list(struct td_drain_scheduler *scheduler, struct td_list *list,
		      struct td_drain_action *ret)
{
	list->is_pending = true;
	scheduler->listings++;
	memcpy(list->changefeed, scheduler->changefeed, sizeof(list->changefeed));
	*ret = (struct td_drain_action){.lists_tables = true,
					.list = (size_t)(list - scheduler->lists)};
	memcpy(ret->move.changefeed, scheduler->changefeed, sizeof(ret->move.changefeed));
	return true;
}

/* Plans the next table move. If no known table can move now, asks the caller to list the tables of
 * the next changefeed. */
static bool plan_table(struct td_drain_scheduler *scheduler, int64_t now_ms,
		       struct td_drain_action *ret)
{
	struct td_list *unused = NULL;
	bool waits = scheduler->listings > 0;

	for (struct td_list *list = scheduler->lists; list < scheduler->lists + TD_LISTS_MAX;
	     list++) {
		if (list->is_pending)
			continue;
		if (list->next == list->count)
			unused = list;
		else if (has_room(scheduler, list->changefeed))
			return plan_move(scheduler, now_ms, list->changefeed,
					 list->tables[list->next++], ret);
		else
			waits = true;
	}
	if (unused && scheduler->listings < scheduler->listings_max && next_changefeed(scheduler))
		return plan_list(scheduler, unused, ret);
	scheduler->pass_is_over = !waits;
	return false;
}

bool td_drain_scheduler_next(struct td_drain_scheduler *scheduler, int64_t now_ms,
			     struct td_drain_action *ret)
{
	const char *changefeed = NULL;

	expire_moves(scheduler, now_ms);
	if (scheduler->pass_is_over || !scheduler->destinations.count ||
	    scheduler->move_count == TD_BATCH_MAX)
		return false;
	if (scheduler->phase == TD_WORK_MAINTAINERS) {
		if (scheduler->move_count == TD_BATCH_PART)
			return false;
		if (!has_no_surplus(scheduler, scheduler->phase, scheduler->move_count))
			changefeed = next_changefeed(scheduler);
		if (changefeed)
			return plan_move(scheduler, now_ms, changefeed, (struct td_table){0}, ret);
		if (scheduler->move_count)
			return false;
		enter_phase(scheduler, TD_WORK_DISPATCHERS);
	}
	if (!has_no_surplus(scheduler, scheduler->phase, scheduler->move_count))
		return plan_table(scheduler, now_ms, ret);
	scheduler->pass_is_over = !scheduler->listings;
	return false;
}

void td_drain_scheduler_listed(struct td_drain_scheduler *scheduler, size_t index,
			       const struct td_table *tables, size_t count)
{
	struct td_list *list = &scheduler->lists[index];

	list->is_pending = false;
	scheduler->listings--;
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

void td_drain_scheduler_move_failed(struct td_drain_scheduler *scheduler,
				    const struct td_move *move, int64_t now_ms)
{
	for (size_t i = 0; i < scheduler->move_count; i++)
		if (is_same_move(&scheduler->moves[i], move))
			scheduler->moves[i].until_ms = now_ms + FAILURE_PAUSE_MS;
}

void td_drain_scheduler_forget(struct td_drain_scheduler *scheduler, const struct td_move *move)
{
	size_t i = 0;

	while (i < scheduler->move_count && !is_same_move(&scheduler->moves[i], move))
		i++;
	if (i < scheduler->move_count)
		end_move(scheduler, i);
}

bool td_drain_scheduler_is_done(const struct td_drain_scheduler *scheduler)
{
	return !scheduler->move_count && has_no_surplus(scheduler, TD_WORK_MAINTAINERS, 0) &&
	       has_no_surplus(scheduler, TD_WORK_DISPATCHERS, 0);
}
