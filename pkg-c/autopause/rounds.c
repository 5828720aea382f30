/* Implements rounds.h. */
#include "autopause/rounds.h"

#include "base/hash.h"
#include "core/shared_timing.h"
#include "view/lookups.h"

/* With TLS, each further read in flight costs a handshake, which pays off only for many reads. */
static constexpr unsigned READS_MAX = 4;
static constexpr size_t CHANGEFEEDS_PER_FURTHER_READ = 125;
/* A read that has taken this long no longer holds up the other changefeeds. */
static constexpr int64_t SLOW_READ_MS = 1000;
/* A list of many changefeeds is costly to parse, so it is not read in each round. */
static constexpr int64_t LIST_MS = 500;
/* If no further list arrives within this time, the own reads take its place. */
static constexpr int64_t LIST_VALID_MS = 5000;
/* If TiCDC is slow, a round is cut short after this time. The first changefeeds are then paused
 * before the last have been read. */
static constexpr int64_t ROUND_MAX_MS = 2000;

static void continue_round(struct td_rounds *rounds);

static int64_t now_ms(const struct td_rounds *rounds)
{
	return td_loop_now_ms(rounds->context->loop);
}

void td_rounds_cancel(struct td_rounds *rounds)
{
	td_reader_done(&rounds->list);
	for (size_t i = 0; i < TD_ROUND_READERS; i++)
		td_reader_done(&rounds->readers[i].reader);
	for (size_t i = 0; i < TD_PAUSES_MAX; i++) {
		rounds->at[i].is_being_read = false;
		rounds->at[i].read_ms = 0;
		rounds->at[i].listed_ms = 0;
	}
	rounds->next_index = 0;
}

/* ---- the lists ---- */

/* Returns the changefeed's state, or TD_CHANGEFEED_GONE if the list does not show one. */
static enum td_changefeed_state listed_state(const struct td_rounds *rounds, size_t index,
					     const struct td_reading *list)
{
	const struct td_changefeed *listed = td_changefeed_find(
		list->changefeeds, list->changefeed_count, rounds->record->at[index].changefeed);
	/* Another pod may belong to another TiCDC cluster. */
	bool is_same_cluster = rounds->at[index].relay_pod == rounds->list_pod;
	enum td_changefeed_state state = TD_CHANGEFEED_GONE;

	if (listed && is_same_cluster)
		(void)td_changefeed_parse_state(listed->state, &state);
	return state;
}

static void follow_list(struct td_rounds *rounds, size_t index, const struct td_reading *list)
{
	struct td_round_entry *entry = &rounds->at[index];
	enum td_changefeed_state state = listed_state(rounds, index, list);

	if (state != TD_CHANGEFEED_RUNNING && state != TD_CHANGEFEED_STOPPED) {
		entry->listed_ms = 0;
		return;
	}
	entry->listed_ms = now_ms(rounds);
	if (list->began_ms >= entry->read_ms)
		td_streak_update(&entry->stopped, state == TD_CHANGEFEED_STOPPED, now_ms(rounds));
}

static bool can_follow_lists(const struct td_round_entry *entry)
{
	return entry->is_followed && entry->read_ms;
}

static void on_list(const struct td_reading *list, void *userdata)
{
	struct td_rounds *rounds = userdata;

	for (size_t i = 0; i < rounds->record->count; i++)
		if (can_follow_lists(&rounds->at[i]))
			follow_list(rounds, i, list);
}

/* Demands the round's list, unless the changefeeds' own reads would be no more requests. */
static void demand_list(struct td_rounds *rounds)
{
	size_t list_requests = 1 + td_ticdc_keyspaces(rounds->context->ticdc)->count;
	int64_t interval_ms = LIST_MS + td_pausing_rest_ms(rounds->record->count);
	size_t followed = 0;

	if (td_reader_waits(&rounds->list))
		return;
	for (size_t i = 0; i < rounds->record->count; i++)
		followed += can_follow_lists(&rounds->at[i]);
	if (followed <= list_requests) {
		for (size_t i = 0; i < rounds->record->count; i++)
			rounds->at[i].listed_ms = 0;
		return;
	}
	if (rounds->list.last && now_ms(rounds) - rounds->list.last->began_ms < interval_ms)
		return;
	td_reader_done(&rounds->list);
	rounds->list =
		(struct td_reader){.context = rounds->context, .done = on_list, .userdata = rounds};
	td_view_demand(&rounds->list, &(struct td_demand){.part = TD_VIEW_ALL_CHANGEFEEDS,
							  .relay = &rounds->relay});
	rounds->list_pod = td_hash_string(rounds->relay.pod);
}

/* ---- the own reads ---- */

static void on_read(const struct td_reading *reading, void *userdata)
{
	const struct td_round_reader *reader = userdata;
	struct td_rounds *rounds = reader->rounds;
	struct td_round_entry *entry = &rounds->at[reader->index];
	const struct td_changefeed_info *info = reading->info;
	bool is_first = !entry->read_ms;

	entry->is_being_read = false;
	entry->read_ms = info ? now_ms(rounds) : 0;
	/* The first read stands in for a list until the next round's has arrived. */
	if (is_first || !info)
		entry->listed_ms = entry->read_ms;
	if (info)
		td_streak_update(&entry->stopped, info->state == TD_CHANGEFEED_STOPPED,
				 now_ms(rounds));
	rounds->handle_read(reader->index, reading, rounds->userdata);
	continue_round(rounds);
}

static void read_changefeed(struct td_rounds *rounds, struct td_round_reader *reader, size_t index)
{
	const struct td_demand demand = {.part = TD_VIEW_ONE_CHANGEFEED,
					 .changefeed = rounds->record->at[index].changefeed,
					 .relay = &rounds->relay};

	td_reader_done(&reader->reader);
	*reader = (struct td_round_reader){
		.rounds = rounds,
		.reader = {.context = rounds->context, .done = on_read, .userdata = reader},
		.index = index,
		.demanded_ms = now_ms(rounds)};
	td_view_demand(&reader->reader, &demand);
	rounds->at[index].is_being_read = true;
	rounds->at[index].relay_pod = td_hash_string(rounds->relay.pod);
}

/* Returns NULL if enough reads are in flight. */
static struct td_round_reader *find_free_reader(struct td_rounds *rounds)
{
	struct td_round_reader *found = NULL;
	size_t further_reads = rounds->record->count / CHANGEFEEDS_PER_FURTHER_READ;
	unsigned young_reads = 0;

	for (size_t i = 0; i < TD_ROUND_READERS; i++) {
		struct td_round_reader *reader = &rounds->readers[i];

		if (!td_reader_waits(&reader->reader))
			found = reader;
		else if (now_ms(rounds) - reader->demanded_ms < SLOW_READ_MS)
			young_reads++;
	}
	return young_reads < READS_MAX + further_reads ? found : NULL;
}

static bool needs_read(const struct td_rounds *rounds, size_t index)
{
	const struct td_round_entry *entry = &rounds->at[index];
	bool is_listed = entry->listed_ms && now_ms(rounds) - entry->listed_ms < LIST_VALID_MS;

	if (!entry->is_followed || entry->is_being_read)
		return false;
	return !is_listed || rounds->needs_read(index, rounds->userdata);
}

/* Starts the round's next reads, or else ends the round. */
static void continue_round(struct td_rounds *rounds)
{
	for (; rounds->next_index < rounds->record->count; rounds->next_index++) {
		struct td_round_reader *reader;

		if (!needs_read(rounds, rounds->next_index))
			continue;
		reader = find_free_reader(rounds);
		if (!reader)
			return;
		read_changefeed(rounds, reader, rounds->next_index);
	}
	rounds->handle_end(rounds->userdata);
}

void td_rounds_tick(struct td_rounds *rounds)
{
	if (rounds->next_index == rounds->record->count ||
	    now_ms(rounds) - rounds->began_ms >= ROUND_MAX_MS) {
		rounds->next_index = 0;
		rounds->began_ms = now_ms(rounds);
	}
	demand_list(rounds);
	continue_round(rounds);
}
