/* Implements lost_checkpoints.h. */
#include "autopause/lost_checkpoints.h"

static void move_to_front(struct td_lost_checkpoints *search, struct td_pause *pause)
{
	struct td_pause *place = &search->record->at[search->count++];
	const struct td_pause moved = *pause;

	memmove(place + 1, place, (size_t)(pause - place) * sizeof(*place));
	*place = moved;
}

static bool shows_loss(const struct td_changefeed *changefeeds, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(changefeeds[i].name, name) == 0)
			return td_checkpoint_is_lost(changefeeds[i].checkpoint_tso);
	return false;
}

static void on_list(const struct td_changefeed *changefeeds, size_t count,
		    const struct td_error *err, void *userdata)
{
	struct td_lost_checkpoints *search = userdata;

	td_relay_observe(&search->relay, err);
	for (size_t i = 0; i < search->record->count; i++) {
		struct td_pause *pause = &search->record->at[i];

		if (td_pause_is_open(pause) && shows_loss(changefeeds, count, pause->changefeed))
			move_to_front(search, pause);
	}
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
	(void)td_ticdc_list_all_changefeeds(context->ticdc, td_relay_pick(&search->relay, context),
					    on_list, search);
}
