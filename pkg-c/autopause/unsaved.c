/* Implements unsaved.h. */
#include "autopause/unsaved.h"

#include "api/pause_field.h"

void td_unsaved_done(struct td_unsaved *unsaved)
{
	json_decref(unsaved->reports);
	unsaved->reports = NULL;
}

static int64_t failing_since_ms(const struct td_unsaved *unsaved, const char *report)
{
	const json_t *entry = json_object_get(unsaved->reports, report);

	return json_integer_value(json_object_get(entry, "since"));
}

void td_unsaved_keep(struct td_unsaved *unsaved, const struct td_pause_store *store, int64_t now_ms)
{
	int64_t since_ms = failing_since_ms(unsaved, store->report);

	/* A step that has found a risk must be taken again, because only its save reports that. */
	if (store->risks.count)
		return;
	if (!unsaved->reports)
		unsaved->reports = json_object();
	(void)json_object_set_new(unsaved->reports, store->report,
				  json_pack("{s:O?, s:o, s:I}", "stored",
					    td_pause_field_get(store->object), "patch",
					    td_pause_field_patch(&store->record), "since",
					    (json_int_t)(since_ms ? since_ms : now_ms)));
}

int64_t td_unsaved_restore(struct td_unsaved *unsaved, struct td_pause_store *store)
{
	const json_t *entry = json_object_get(unsaved->reports, store->report);

	if (!json_equal(json_object_get(entry, "stored"), td_pause_field_get(store->object))) {
		td_unsaved_forget(unsaved, store->report);
		return 0;
	}
	td_pause_field_read(td_pause_field_get(json_object_get(entry, "patch")), &store->record);
	return failing_since_ms(unsaved, store->report);
}

void td_unsaved_forget(struct td_unsaved *unsaved, const char *report)
{
	(void)json_object_del(unsaved->reports, report);
}
