/* Prints a table of the changefeeds. What cannot be found out is shown as "unknown". */
#include "incident/changefeeds.h"

#include "base/buf.h"
#include "base/memory.h"
#include "incident/console.h"
#include "incident/reports.h"
#include "view/lookups.h"

#include <inttypes.h>
#include <stdlib.h>

/* A pod delays a changefeed if its own checkpoint is at most this far ahead. The margin covers
 * the time between the two reads. */
#define DELAYING_MARGIN_MS 5000
/* After this time, the search for the pods of further classic changefeeds is given up. */
#define SEARCH_MS 20000
#define PODS_TEXT_MAX 2048
#define ROW_FORMAT "%-*s   %-8s   %-8s   %-18s   %-11s   %s"

static void append_pod(struct td_buf *pods, const char *pod)
{
	(void)td_buf_append_format(pods, "%s%s", pods->len ? "," : "", pod);
}

/* ---- the new architecture, whose captures show their own checkpoints ---- */

static void find_by_checkpoints(const struct td_inventory *inventory,
				const struct td_changefeed *changefeed, struct td_buf *pods)
{
	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_inventory_capture *capture = &inventory->captures[i];
		const struct td_dispatcher_counts *tables =
			td_load_find_tables(capture->load, changefeed->name);
		int64_t own_wall_ms = tables ? tables->checkpoint_wall_ms : 0;

		if (own_wall_ms &&
		    own_wall_ms - changefeed->checkpoint_wall_ms <= DELAYING_MARGIN_MS)
			append_pod(pods, capture->pod);
	}
}

/* ---- the classic architecture, whose owner names the slowest table ---- */

struct table_search {
	struct td_reply reply;
	int64_t table;
	bool is_found;
};

static void on_tables(const struct td_table_list *list, const struct td_error *err, void *userdata)
{
	struct table_search *search = userdata;

	for (size_t i = 0; i < list->count; i++)
		search->is_found |= list->tables[i].id == search->table;
	td_reply_deliver(err, &search->reply);
}

/* Returns the table's ID, or 0. `owner` is NULL if the owner has not responded. */
static int64_t find_slowest_table(const struct td_capture_load *owner, const char *changefeed)
{
	for (size_t i = 0; owner && i < owner->slowest_table_count; i++)
		if (strcmp(owner->slowest_tables[i].changefeed, changefeed) == 0)
			return owner->slowest_tables[i].id;
	return 0;
}

/* Each request waits for several of the owner's ticks, so all captures are searched at once. */
static void find_by_slowest_table(struct td_invocation *run, const char *changefeed,
				  struct td_buf *pods)
{
	const struct td_inventory *inventory = &run->inventory;
	int64_t table = find_slowest_table(inventory->coordinator, changefeed);
	struct table_search *searches;

	if (!table || td_invocation_now_ms(run) - inventory->ended_ms >= SEARCH_MS)
		return;
	searches = td_alloc(inventory->count * sizeof(*searches));
	for (size_t i = 0; i < inventory->count; i++) {
		searches[i] = (struct table_search){.reply.run = run, .table = table};
		(void)td_ticdc_get_tables(
			run->context.ticdc, TD_FAMILY_CLASSIC, td_invocation_relay(run), changefeed,
			inventory->captures[i].load->status.id, on_tables, &searches[i]);
	}
	for (size_t i = 0; i < inventory->count; i++)
		if (td_reply_await(&searches[i].reply) && searches[i].is_found)
			append_pod(pods, inventory->captures[i].pod);
	free(searches);
}

/* ---- the table ---- */

static void find_delaying_pods(struct td_invocation *run, const struct td_changefeed *changefeed,
			       struct td_buf *pods)
{
	if (run->inventory.is_classic)
		find_by_slowest_table(run, changefeed->name, pods);
	else
		find_by_checkpoints(&run->inventory, changefeed, pods);
	if (!pods->len)
		append_pod(pods, "unknown");
}

struct changefeed_table {
	struct td_invocation *run;
	const struct td_reading *list;
	/* The automatic pauses, if the reports could be read. */
	bool knows_pauses;
	struct td_pause_record automatic;
	int name_width;
};

static const char *describe_pauser(const struct changefeed_table *table,
				   const struct td_changefeed *changefeed)
{
	if (strcmp(changefeed->state, "stopped") != 0)
		return "-";
	if (!table->knows_pauses)
		return "unknown";
	return td_reports_have_paused(&table->automatic, changefeed) ? "ticdc-drain" : "user";
}

static void print_row(const struct changefeed_table *table, const struct td_changefeed *changefeed)
{
	char lag[TD_SPAN_TEXT_MAX] = "unknown";
	char checkpoint[24];
	struct td_buf pods;

	td_buf_init(&pods, PODS_TEXT_MAX);
	if (td_changefeed_lags(table->list, changefeed))
		find_delaying_pods(table->run, changefeed, &pods);
	if (changefeed->checkpoint_wall_ms)
		td_format_span(table->list->ended_wall_ms - changefeed->checkpoint_wall_ms, lag);
	td_snprintf_utf8(checkpoint, sizeof(checkpoint), "%" PRIu64, changefeed->checkpoint_tso);
	td_say(ROW_FORMAT, table->name_width, changefeed->name, changefeed->state, lag, checkpoint,
	       describe_pauser(table, changefeed), pods.len ? td_buf_str(&pods) : "-");
	td_buf_done(&pods);
}

static void print_jumps(const struct changefeed_table *table)
{
	bool may_hide_jump = false;

	for (size_t i = 0; i < table->list->changefeed_count; i++) {
		const struct td_changefeed *changefeed = &table->list->changefeeds[i];
		const struct td_pause_hazards hazards =
			td_inventory_find_hazards(&table->run->inventory, changefeed->name);

		may_hide_jump |= hazards.may_hide_jump && !changefeed->lacks_sink;
		if (hazards.jump_pod)
			td_say("%s: its checkpoint has jumped past a table in %s, so do not pause "
			       "it. The true checkpoint is %" PRIu64 ". See " TD_JUMP_CURES,
			       changefeed->name, hazards.jump_pod, hazards.true_tso);
	}
	if (may_hide_jump)
		td_say("Not all pods' checkpoints could be compared, so a jump may be hidden.");
}

static bool is_any_lagging(const struct td_reading *list)
{
	for (size_t i = 0; i < list->changefeed_count; i++)
		if (td_changefeed_lags(list, &list->changefeeds[i]))
			return true;
	return false;
}

static void print_table(struct changefeed_table *table)
{
	const struct td_inventory *inventory = &table->run->inventory;

	table->name_width = (int)strlen("CHANGEFEED");
	for (size_t i = 0; i < table->list->changefeed_count; i++) {
		int width = (int)strnlen(table->list->changefeeds[i].name, TD_NAME_MAX);

		if (width > table->name_width)
			table->name_width = width;
	}
	td_say(ROW_FORMAT, table->name_width, "CHANGEFEED", "STATE", "LAG", "CHECKPOINT",
	       "PAUSED-BY", "HELD-BACK-BY");
	for (size_t i = 0; i < table->list->changefeed_count; i++)
		print_row(table, &table->list->changefeeds[i]);
	print_jumps(table);
	if (!is_any_lagging(table->list))
		return;
	if (inventory->err.code != TD_OK)
		td_complain("TiCDC's pods could not be checked: %s", inventory->err.text);
	if (inventory->silent_pod[0])
		td_complain("the metrics of %s cannot be read, so it may hold changefeeds back",
			    inventory->silent_pod);
}

void td_command_changefeeds(struct td_invocation *run, const struct td_arguments *arguments)
{
	struct changefeed_table table = {.run = run,
					 .knows_pauses = !td_invocation_cache_error(run)};

	(void)arguments;
	if (table.knows_pauses)
		table.automatic = td_reports_read_open_pauses(run);
	table.list = td_invocation_list_changefeeds(run);
	/* A changefeed need not lag just after its jump. */
	if (is_any_lagging(table.list))
		td_invocation_take_inventory(run);
	else
		td_invocation_look_for_hazards(run);
	table.list = td_invocation_complete_list(run);
	if (table.list->changefeed_count)
		print_table(&table);
	else
		td_say("TiCDC lists no changefeed.");
	td_pause_record_done(&table.automatic);
	td_reports_require(run);
}
