/* Implements other_pauses.h. */
#include "autopause/other_pauses.h"

#include "autopause/overview.h"

static void load_next_report(struct td_other_pauses *pauses);

void td_other_pauses_done(struct td_other_pauses *pauses)
{
	td_pause_store_done(&pauses->store);
	json_decref(pauses->names);
	pauses->names = NULL;
}

static void on_loaded(const struct td_error *err, void *userdata)
{
	struct td_other_pauses *pauses = userdata;
	const struct td_pause_record *record = &pauses->store.record;

	for (size_t i = 0; i < record->count && err->code == TD_OK; i++)
		if (td_pause_is_open(&record->at[i]))
			(void)json_object_set_new(pauses->names, record->at[i].changefeed,
						  json_true());
	load_next_report(pauses);
}

static void load_next_report(struct td_other_pauses *pauses)
{
	const char *last = pauses->store.report;
	const struct td_kube_object *next = td_open_pauses_next_report(pauses->context, last);

	if (next && strcmp(next->name, last) > 0)
		td_pause_store_load(&pauses->store, next->name, on_loaded);
	else
		pauses->done(pauses->userdata);
}

void td_other_pauses_read(struct td_other_pauses *pauses)
{
	td_other_pauses_done(pauses);
	pauses->store = (struct td_pause_store){.context = pauses->context, .userdata = pauses};
	pauses->names = json_object();
	load_next_report(pauses);
}

bool td_other_pauses_contain(const struct td_other_pauses *pauses, const char *changefeed)
{
	return json_object_get(pauses->names, changefeed) != NULL;
}
