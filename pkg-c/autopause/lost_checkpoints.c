/* Implements lost_checkpoints.h. */
#include "autopause/lost_checkpoints.h"

#include "view/lookups.h"

static void move_to_front(struct td_lost_checkpoints *search, struct td_pause *pause)
{
	struct td_pause *place = &search->record->at[search->count++];
	const struct td_pause moved = *pause;

	memmove(place + 1, place, (size_t)(pause - place) * sizeof(*place));
	*place = moved;
}

static bool shows_loss(const struct td_reading *list, const char *name)
{
	const struct td_changefeed *entry =
		td_changefeed_find(list->changefeeds, list->changefeed_count, name);

	return entry && td_checkpoint_is_lost(entry->checkpoint_tso);
}

static void on_list(const struct td_reading *list, void *userdata)
{
	struct td_lost_checkpoints *search = userdata;

	for (size_t i = 0; i < search->record->count; i++) {
		struct td_pause *pause = &search->record->at[i];

		if (td_pause_is_open(pause) && shows_loss(list, pause->changefeed))
			move_to_front(search, pause);
	}
	td_reader_done(&search->list);
	search->done(search->userdata);
}

void td_lost_checkpoints_find(struct td_lost_checkpoints *search, struct td_pause_record *record)
{
	const struct td_context *context = search->context;

	search->record = record;
	search->count = 0;
	/* This daemon may have read no metrics, and few name a changefeed that is paused. */
	for (size_t i = 0; i < record->count; i++)
		if (td_pause_is_open(&record->at[i]))
			td_keyspaces_add(td_ticdc_keyspaces(context->ticdc),
					 record->at[i].changefeed);
	search->list = (struct td_reader){.context = context, .done = on_list, .userdata = search};
	td_view_demand(&search->list, &(struct td_demand){.part = TD_VIEW_ALL_CHANGEFEEDS,
							  .relay = &search->relay});
}
