/* Implements urgent_pauses.h. */
#include "autopause/urgent_pauses.h"

#include "view/lookups.h"

typedef bool (*urgency_fn)(const struct td_pause *pause, const struct td_changefeed *listed);

static bool shows_loss(const struct td_pause *pause, const struct td_changefeed *listed)
{
	return td_pause_is_open(pause) && td_checkpoint_is_lost(listed->checkpoint_tso);
}

static bool runs_again(const struct td_pause *pause, const struct td_changefeed *listed)
{
	enum td_changefeed_state state = TD_CHANGEFEED_GONE;

	(void)td_changefeed_parse_state(listed->state, &state);
	return td_pause_is_open(pause) && state == TD_CHANGEFEED_RUNNING;
}

static void move_to_front(struct td_urgent_pauses *search, struct td_pause *pause)
{
	struct td_pause *place = &search->record->at[search->count++];
	const struct td_pause moved = *pause;

	memmove(place + 1, place, (size_t)(pause - place) * sizeof(*place));
	*place = moved;
}

/* Returns how many pauses it has added to those at the front. */
static size_t collect(struct td_urgent_pauses *search, const struct td_reading *list,
		      urgency_fn is_urgent)
{
	size_t former_count = search->count;

	for (size_t i = former_count; i < search->record->count; i++) {
		struct td_pause *pause = &search->record->at[i];
		const struct td_changefeed *listed = td_changefeed_find(
			list->changefeeds, list->changefeed_count, pause->changefeed);

		if (listed && is_urgent(pause, listed))
			move_to_front(search, pause);
	}
	return search->count - former_count;
}

static void on_list(const struct td_reading *list, void *userdata)
{
	struct td_urgent_pauses *search = userdata;

	if (list->err.code == TD_OK)
		search->listed_ms = list->ended_ms;
	(void)collect(search, list, shows_loss);
	search->running_count = collect(search, list, runs_again);
	td_reader_done(&search->list);
	search->done(search->userdata);
}

void td_urgent_pauses_find(struct td_urgent_pauses *search, struct td_pause_record *record)
{
	const struct td_context *context = search->context;

	search->record = record;
	search->count = 0;
	search->running_count = 0;
	/* This daemon may have read no metrics, and few name a changefeed that is paused. */
	for (size_t i = 0; i < record->count; i++)
		if (td_pause_is_open(&record->at[i]))
			td_keyspaces_add(td_ticdc_keyspaces(context->ticdc),
					 record->at[i].changefeed);
	search->list = (struct td_reader){.context = context, .done = on_list, .userdata = search};
	td_view_demand(&search->list, &(struct td_demand){.part = TD_VIEW_ALL_CHANGEFEEDS,
							  .relay = &search->relay});
}

bool td_urgent_pauses_has_run(const struct td_urgent_pauses *search, size_t index)
{
	return index < search->count && index >= search->count - search->running_count;
}
