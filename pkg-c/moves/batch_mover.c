/* The mover goes through the changefeeds by name. It lists the tables of one changefeed, and uses
 * that list up before it asks for the next.
 *
 * Each request waits until its move has finished. Nothing else shows that: a table leaves the
 * source's metrics and TiCDC's list before its scan at the destination begins. */
#include "moves/batch_mover.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "moves/batch.h"
#include "moves/move_set.h"

#include <stdlib.h>
#include <string.h>

/* The most tables to take from a list. In LIST_VALID_MS a full batch moves three times at most. */
#define TABLES_PER_LIST 1000
/* A list of tables is used for this long. A table that TiCDC has moved meanwhile moves twice. */
#define LIST_VALID_MS 5000
/* A move keeps its place in the batch at least this long, so that instant responses do not raise
 * the rate of requests. A real move takes longer. */
#define MOVE_MIN_MS 1000

/* A place in the batch, with the move that has used it last. */
struct slot {
	struct td_batch_mover *mover;
	/* The request in flight, or NULL. */
	struct td_ticdc_call *call;
	char changefeed[TD_NAME_MAX];
	struct td_table table;
	char to[TD_ID_MAX];
	int64_t sent_ms;
	/* The slot is taken until this time, even without a request in flight. */
	int64_t taken_until_ms;
};

struct td_batch_mover {
	struct td_batch_mover_options options;
	struct td_batch batch;
	struct slot slots[TD_BATCH_MAX];
	struct td_schedulable destinations;
	/* The changefeeds whose tables may move, sorted. */
	struct td_strv changefeeds;
	/* The tables whose request has ended, and may have reached TiCDC. */
	struct td_move_set tried;

	/* The changefeed that was listed last, or "", and the request in flight that lists it. */
	char changefeed[TD_NAME_MAX];
	struct td_ticdc_call *listing;
	/* The changefeed's tables on the capture. Those from next_table on wait for a slot. */
	struct td_table tables[TABLES_PER_LIST];
	size_t table_count;
	size_t next_table;
	/* When the mover drops these tables, and begins with the first changefeed again. */
	int64_t list_again_ms;
	/* The address of the changefeed's maintainer, or "". */
	char maintainer[TD_ADDRESS_MAX];
	/* True if the sidecar cannot connect to that address. */
	bool must_forward;
};

static void fill_batch(struct td_batch_mover *mover);

static int64_t now(const struct td_batch_mover *mover)
{
	return td_loop_now_ms(mover->options.context->loop);
}

/* ---- moves ---- */

/* Returns a slot for another move, or NULL if the batch is full. */
static struct slot *find_free_slot(struct td_batch_mover *mover)
{
	struct slot *unused = NULL;
	size_t taken = 0;

	for (struct slot *slot = mover->slots; slot < mover->slots + TD_BATCH_MAX; slot++) {
		if (slot->call || now(mover) < slot->taken_until_ms)
			taken++;
		else
			unused = slot;
	}
	return taken < mover->batch.size ? unused : NULL;
}

static void on_moved(const struct td_response *response, const struct td_error *err, void *userdata)
{
	struct slot *slot = userdata;
	struct td_batch_mover *mover = slot->mover;

	(void)response;
	slot->call = NULL;
	if (err->code == TD_ERR_CONNECT)
		mover->must_forward = true;
	else
		td_move_set_add(&mover->tried, slot->changefeed, slot->table);
	if (err->code == TD_OK) {
		td_batch_move_finished(&mover->batch, now(mover) - slot->sent_ms);
	} else {
		td_log(TD_LOG_DEBUG, "move_refused", "changefeed", slot->changefeed, "error",
		       err->text, NULL);
		td_batch_move_failed(&mover->batch);
	}
	fill_batch(mover);
}

/* Sends the request to the maintainer if it can, because that costs half as much. */
static void move_next_table(struct td_batch_mover *mover, struct slot *slot)
{
	const struct td_context *context = mover->options.context;
	const struct td_ticdc_endpoint maintainer = {.name = mover->maintainer};
	bool is_direct = mover->maintainer[0] && !mover->must_forward;
	struct td_node *destination =
		td_schedulable_least_loaded(&mover->destinations, TD_WORK_DISPATCHERS);

	*slot = (struct slot){.mover = mover,
			      .table = mover->tables[mover->next_table++],
			      .sent_ms = now(mover),
			      .taken_until_ms = now(mover) + MOVE_MIN_MS};
	memcpy(slot->changefeed, mover->changefeed, sizeof(slot->changefeed));
	memcpy(slot->to, destination->id, sizeof(slot->to));
	destination->load[TD_WORK_DISPATCHERS]++;
	td_budget_spend(mover->options.budget, is_direct ? TD_COST_DIRECT : TD_COST_FORWARDED,
			now(mover));
	slot->call = td_ticdc_move_table_and_wait(
		context->ticdc, is_direct ? &maintainer : &context->process, slot->changefeed,
		slot->table, slot->to, on_moved, slot);
}

/* ---- lists of tables ---- */

/* Selects the destinations. The load of each is its share of the listed changefeed, and the tables
 * that are on their way to it. */
static void set_destinations(struct td_batch_mover *mover, const struct td_table_list *list)
{
	const struct td_nodes *nodes = mover->options.nodes;
	struct td_schedulable *destinations = &mover->destinations;

	td_schedulable_init(destinations, nodes->at, nodes->count, mover->options.capture);
	for (size_t i = 0; i < list->share_count; i++)
		td_schedulable_add_load(destinations, list->shares[i].capture, TD_WORK_DISPATCHERS,
					list->shares[i].count);
	for (const struct slot *slot = mover->slots; slot < mover->slots + TD_BATCH_MAX; slot++)
		if (slot->call)
			td_schedulable_add_load(destinations, slot->to, TD_WORK_DISPATCHERS, 1);
}

/* Keeps the tables that may move, each once. TiCDC lists a table that is split into key ranges once
 * for each range. */
static void set_tables(struct td_batch_mover *mover, const struct td_table_list *list)
{
	/* The tables that are moving, or were kept already. */
	struct td_move_set planned = {0};

	for (const struct slot *slot = mover->slots; slot < mover->slots + TD_BATCH_MAX; slot++)
		if (slot->call)
			td_move_set_add(&planned, slot->changefeed, slot->table);
	mover->table_count = mover->next_table = 0;
	for (size_t i = 0; i < list->count && mover->table_count < TABLES_PER_LIST; i++) {
		struct td_table table = list->tables[i];

		if (td_move_set_has(&mover->tried, mover->changefeed, table) ||
		    td_move_set_has(&planned, mover->changefeed, table))
			continue;
		td_move_set_add(&planned, mover->changefeed, table);
		mover->tables[mover->table_count++] = table;
	}
	td_move_set_done(&planned);
}

static void on_tables(const struct td_table_list *list, const struct td_error *err, void *userdata)
{
	struct td_batch_mover *mover = userdata;

	if (err->code != TD_OK)
		td_log(TD_LOG_DEBUG, "tables_not_listed", "error", err->text, NULL);
	mover->listing = NULL;
	mover->list_again_ms = now(mover) + LIST_VALID_MS;
	if (strcmp(mover->maintainer, list->maintainer) != 0)
		mover->must_forward = false;
	memcpy(mover->maintainer, list->maintainer, sizeof(mover->maintainer));
	set_destinations(mover, list);
	set_tables(mover, list);
	fill_batch(mover);
}

/* Requests the tables of the changefeed after the one that was listed last, if there is any. */
static void list_next_changefeed(struct td_batch_mover *mover)
{
	const struct td_context *context = mover->options.context;
	const struct td_strv *names = &mover->changefeeds;
	size_t i = 0;

	while (i < names->count && strcmp(names->at[i], mover->changefeed) <= 0)
		i++;
	if (i == names->count)
		return;
	(void)td_strlcpy_utf8(mover->changefeed, sizeof(mover->changefeed), names->at[i]);
	td_budget_spend(mover->options.budget, TD_COST_LISTING, now(mover));
	mover->listing =
		td_ticdc_get_tables(context->ticdc, TD_FAMILY_NATIVE, &context->process,
				    mover->changefeed, mover->options.capture, on_tables, mover);
}

/* Keeps the changefeeds that have tables on the capture, but not their maintainer. A request about
 * a table hangs if its maintainer moves, and TiCDC's own drain is about to move those. */
static void set_changefeeds(struct td_batch_mover *mover, const struct td_capture_load *load)
{
	td_strv_done(&mover->changefeeds);
	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_DISPATCHERS]; i++) {
		const char *name = load->changefeeds[TD_WORK_DISPATCHERS][i];
		bool has_maintainer =
			td_strv_contains(load->changefeeds[TD_WORK_MAINTAINERS],
					 load->changefeed_counts[TD_WORK_MAINTAINERS], name);

		if (!has_maintainer && strlen(name) < sizeof(mover->changefeed))
			td_strv_add(&mover->changefeeds, &name, 1);
	}
}

/* ---- the batch ---- */

/* True if the budget covers a listing, and a move after it. */
static bool can_pay(const struct td_batch_mover *mover)
{
	return td_budget_covers(mover->options.budget, TD_COST_LISTING + TD_COST_FORWARDED,
				now(mover));
}

/* Starts moves until the batch is full, or more tables must be listed. */
static void fill_batch(struct td_batch_mover *mover)
{
	struct slot *slot;

	if (mover->listing || !mover->destinations.count)
		return;
	if (now(mover) >= mover->list_again_ms) {
		mover->changefeed[0] = '\0';
		mover->next_table = mover->table_count;
	}
	while (can_pay(mover) && (slot = find_free_slot(mover))) {
		if (mover->next_table == mover->table_count) {
			list_next_changefeed(mover);
			return;
		}
		move_next_table(mover, slot);
	}
}

struct td_batch_mover *td_batch_mover_new(const struct td_batch_mover_options *options)
{
	struct td_batch_mover *mover = td_alloc(sizeof(*mover));

	mover->options = *options;
	td_batch_init(&mover->batch, (size_t)options->context->config->max_batch_size,
		      options->unaided_move_ms);
	return mover;
}

struct td_batch_mover *td_batch_mover_free(struct td_batch_mover *mover)
{
	if (!mover)
		return NULL;
	td_ticdc_cancel(mover->listing);
	for (size_t i = 0; i < TD_BATCH_MAX; i++)
		td_ticdc_cancel(mover->slots[i].call);
	td_move_set_done(&mover->tried);
	td_strv_done(&mover->changefeeds);
	free(mover);
	return NULL;
}

void td_batch_mover_observe(struct td_batch_mover *mover, const struct td_capture_load *load)
{
	if (!mover->destinations.count)
		set_destinations(mover, &(struct td_table_list){0});
	set_changefeeds(mover, load);
	fill_batch(mover);
}
