/* Applies the rules of replication_lag.h to one list of changefeeds. */
#include "daemon/replication_lag.h"

#include "base/text.h"

#include <stdio.h>

/* The changefeeds that are behind. */
struct laggards {
	size_t count;
	/* The slowest changefeed that counts, whether it is behind or not. NULL if none counts. */
	const struct td_changefeed *last;
};

static struct laggards find_laggards(const struct td_replication_lag *catch_up,
				     const struct td_changefeed *changefeeds, size_t count,
				     int64_t started_wall_ms, int64_t wall_ms)
{
	struct laggards found = {0};

	for (size_t i = 0; i < count; i++) {
		int64_t checkpoint_ms = changefeeds[i].checkpoint_wall_ms;

		if (checkpoint_ms < catch_up->left_wall_ms - catch_up->lag_ms)
			continue;
		found.count += checkpoint_ms < started_wall_ms ||
			       checkpoint_ms < wall_ms - catch_up->lag_ms;
		if (!found.last || checkpoint_ms < found.last->checkpoint_wall_ms)
			found.last = &changefeeds[i];
	}
	return found;
}

/* Ends a lap and begins the next. Returns true unless the lap was at least a quarter shorter than
 * the lap before it: a smaller gain is chance. */
static bool is_last_lap(struct td_replication_lag *catch_up, int64_t now_ms)
{
	int64_t took_ms = now_ms - catch_up->lap_ms;
	bool is_last = took_ms >= catch_up->last_lap_ms / 4 * 3;

	catch_up->last_lap_ms = took_ms;
	catch_up->lap_ms = now_ms;
	return is_last;
}

bool td_replication_lag_wait_is_over(struct td_replication_lag *catch_up,
				     const struct td_changefeed *changefeeds, size_t count,
				     const struct td_error *err, int64_t now_ms, int64_t wall_ms,
				     char text[TD_TEXT_MAX])
{
	int64_t to_wall_ms = wall_ms - now_ms;
	struct laggards behind = find_laggards(catch_up, changefeeds, count,
					       to_wall_ms + catch_up->started_ms, wall_ms);

	text[0] = '\0';
	if (err->code != TD_OK) {
		(void)td_strlcpy_utf8(text, TD_TEXT_MAX, err->text);
		return now_ms >= catch_up->until_ms || err->http_status / 100 == 4 ||
		       err->code == TD_ERR_TOO_LARGE;
	}
	if (!behind.count)
		return true;
	(void)snprintf(text, TD_TEXT_MAX,
		       "%zu changefeed%s behind. The slowest is %s, with a lag of %lld s",
		       behind.count, behind.count == 1 ? " is" : "s are", behind.last->name,
		       (long long)(wall_ms - behind.last->checkpoint_wall_ms) / 1000);
	return now_ms >= catch_up->until_ms ||
	       (behind.last->checkpoint_wall_ms >= to_wall_ms + catch_up->lap_ms &&
		is_last_lap(catch_up, now_ms));
}
