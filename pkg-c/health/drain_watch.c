/* The capture's own checkpoints show whether this pod is sick. The list also shows a stall in
 * another pod, which can block the tables that a drain moves there. */
#include "health/drain_watch.h"

#include <string.h>

void td_drain_watch_done(struct td_drain_watch *watch)
{
	td_checkpoints_done(&watch->listed);
	td_checkpoints_done(&watch->own);
	td_strv_done(&watch->with_tables);
	*watch = (struct td_drain_watch){0};
}

/* ---- observations ---- */

void td_drain_watch_expire(struct td_drain_watch *watch, const char *capture, int64_t since_ms,
			   int64_t now_ms)
{
	if (strcmp(watch->capture, capture) != 0) {
		td_drain_watch_done(watch);
		(void)td_strlcpy_utf8(watch->capture, sizeof(watch->capture), capture);
	}
	if (now_ms - watch->tried_ms > TD_GAP_MS)
		td_checkpoints_done(&watch->listed);
	/* The time that replication has lost during a request does not count against a deletion. */
	if (watch->since_ms != since_ms)
		for (size_t i = 0; i < watch->listed.count; i++)
			watch->listed.at[i].behind_ms = 0;
	watch->since_ms = since_ms;
}

/* Returns the full name of a changefeed whose maintainer is on the capture, or NULL. `id` lacks
 * the keyspace. */
static const char *find_maintained(const struct td_capture_load *load, const char *id)
{
	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_MAINTAINERS]; i++) {
		const char *name = load->changefeeds[TD_WORK_MAINTAINERS][i];
		const char *slash = strchr(name, '/');

		if (slash && strcmp(slash + 1, id) == 0)
			return name;
	}
	return NULL;
}

/* Returns the value for td_capture_health.moving, or NULL. */
static const char *find_moving(const struct td_capture_load *load)
{
	const char *name = NULL;

	for (size_t i = 0; i < load->move_count && !name; i++)
		if (load->moves[i].unfinished)
			name = find_maintained(load, load->moves[i].changefeed);
	return name;
}

void td_drain_watch_add_load(struct td_drain_watch *watch, const struct td_capture_load *load,
			     int64_t now_ms, int64_t wall_ms)
{
	watch->has_load = true;
	watch->is_classic = load->is_classic;
	td_strv_done(&watch->with_tables);
	td_strv_add(&watch->with_tables, load->changefeeds[TD_WORK_DISPATCHERS],
		    load->changefeed_counts[TD_WORK_DISPATCHERS]);
	td_checkpoints_add_load(&watch->own, load, now_ms, wall_ms);
	(void)td_strlcpy_utf8(watch->moving, sizeof(watch->moving), find_moving(load));
}

/* True if the sidecar would get no list from a healthy TiCDC either. */
static bool is_withheld(const struct td_error *err)
{
	bool is_refused = err->http_status == 401 || err->http_status == 403;

	return is_refused || err->http_status == 404 || err->code == TD_ERR_TOO_LARGE;
}

bool td_drain_watch_add_list(struct td_drain_watch *watch, const struct td_changefeed *changefeeds,
			     size_t count, const struct td_error *err, int64_t now_ms,
			     int64_t wall_ms)
{
	watch->tried_ms = now_ms;
	if (err->code == TD_OK)
		td_checkpoints_add_list(&watch->listed, changefeeds, count, now_ms, wall_ms);
	else if (is_withheld(err))
		td_checkpoints_done(&watch->listed);
	else
		return false;
	return true;
}

/* ---- the verdict ---- */

/* Returns how many of the entries were in the last list. */
static size_t current_count(const struct td_checkpoints *checkpoints)
{
	return checkpoints->empty_lists ? 0 : checkpoints->count;
}

/* True if the list shows that the changefeed is paused, removed or failed. Its metrics stay until
 * its sink has closed, but it has no maintainer that could restart. */
static bool has_stopped(const struct td_drain_watch *watch, const char *name)
{
	const struct td_checkpoint *listed = td_checkpoints_find(&watch->listed, name);
	bool has_list = watch->listed.count || watch->listed.empty_lists;

	if (listed)
		return listed->lacks_sink;
	return has_list && td_ticdc_is_in_default_keyspace(name);
}

/* Stores the checkpoint in *worst if it is the first that is still, or the first that is stalled.
 */
static void keep_worst(const struct td_checkpoints *checkpoints,
		       const struct td_checkpoint *checkpoint, struct td_stall *worst)
{
	bool is_stalled = td_checkpoint_is_stalled(checkpoints, checkpoint);
	bool is_worse = !worst->changefeed[0] || (is_stalled && !worst->is_stalled);

	if (!is_worse || !td_checkpoint_is_still(checkpoints, checkpoint))
		return;
	(void)td_strlcpy_utf8(worst->changefeed, sizeof(worst->changefeed), checkpoint->name);
	worst->is_stalled = is_stalled;
}

void td_drain_watch_judge_own(const struct td_drain_watch *watch, const struct td_checkpoints *own,
			      struct td_stall *ret)
{
	*ret = (struct td_stall){0};
	for (size_t i = 0; i < current_count(own); i++)
		if (!has_stopped(watch, own->at[i].name))
			keep_worst(own, &own->at[i], ret);
}

/* Without the capture's metrics, any changefeed may have tables there. */
static bool may_have_tables(const struct td_drain_watch *watch, const char *name)
{
	const struct td_strv *names = &watch->with_tables;

	return !watch->has_load ||
	       td_strv_contains((const char *const *)names->at, names->count, name);
}

void td_drain_watch_judge(const struct td_drain_watch *watch, struct td_capture_health *ret)
{
	*ret = (struct td_capture_health){.is_classic = watch->is_classic};
	memcpy(ret->moving, watch->moving, sizeof(ret->moving));
	td_drain_watch_judge_own(watch, &watch->own, &ret->own);
	for (size_t i = 0; i < current_count(&watch->listed); i++) {
		const struct td_checkpoint *checkpoint = &watch->listed.at[i];

		if (!checkpoint->lacks_sink && may_have_tables(watch, checkpoint->name))
			keep_worst(&watch->listed, checkpoint, &ret->listed);
		if (checkpoint->behind_ms > ret->behind_ms) {
			ret->behind_ms = checkpoint->behind_ms;
			(void)td_strlcpy_utf8(ret->slowest, sizeof(ret->slowest), checkpoint->name);
		}
	}
}
