/* Implements opening_sinks.h. It polls the local metrics, and compares them with the list of the
 * changefeeds. */
#include "health/opening_sinks.h"

#include "base/log.h"
#include "base/text.h"
#include "health/checkpoints.h"

/* The pause between two polls. It grows by 1 ms for each changefeed, whose series take CPU. */
constexpr int64_t POLL_MS = 100;
/* The list is read again at this age, because a changefeed can stop meanwhile. */
constexpr int64_t LIST_AGE_MS = 1000;

static int64_t now(const struct td_opening_sinks *sinks)
{
	return td_loop_now_ms(sinks->context->loop);
}

bool td_opening_sinks_are_awaited(const struct td_opening_sinks *sinks)
{
	return sinks->timer && now(sinks) < sinks->until_ms;
}

static bool is_open(const struct td_opening_sinks *sinks, const char *changefeed)
{
	const struct td_reading *metrics = sinks->metrics.last;
	const struct td_capture_load *load = metrics ? metrics->load : NULL;

	return load && td_strv_contains(load->manager_changefeeds, load->manager_count, changefeed);
}

bool td_opening_sinks_include(const struct td_opening_sinks *sinks, const char *changefeed)
{
	return td_opening_sinks_are_awaited(sinks) && !is_open(sinks, changefeed);
}

static bool are_all_open(const struct td_opening_sinks *sinks)
{
	const struct td_reading *list = sinks->changefeeds.last;

	if (!list || list->err.code != TD_OK || td_reading_lacks_new_keyspace(list, sinks->context))
		return false;
	for (size_t i = 0; i < list->normal_count; i++)
		if (!is_open(sinks, list->normal[i].name))
			return false;
	return true;
}

static void end(struct td_opening_sinks *sinks)
{
	sinks->until_ms = td_min_ms(sinks->until_ms, now(sinks));
	sinks->timer = td_timer_free(sinks->timer);
	td_reader_done(&sinks->changefeeds);
	td_reader_done(&sinks->metrics);
}

static void on_changefeeds(const struct td_reading *list, void *userdata)
{
	struct td_opening_sinks *sinks = userdata;

	if (are_all_open(sinks) || td_checkpoints_are_refused(&list->err))
		end(sinks);
}

static void on_metrics(const struct td_reading *, void *userdata)
{
	struct td_opening_sinks *sinks = userdata;
	const struct td_reading *list = sinks->changefeeds.last;
	int64_t pause_ms = POLL_MS + (list ? (int64_t)list->changefeed_count : 0);

	if (are_all_open(sinks))
		end(sinks);
	else
		td_timer_arm(sinks->timer, td_min_ms(pause_ms, sinks->until_ms - now(sinks)));
}

static bool needs_list(const struct td_opening_sinks *sinks)
{
	const struct td_reading *list = sinks->changefeeds.last;

	if (td_reader_waits(&sinks->changefeeds))
		return false;
	if (!list || td_reading_lacks_new_keyspace(list, sinks->context))
		return true;
	return now(sinks) - list->ended_ms >= LIST_AGE_MS;
}

static void read_ticdc(struct td_opening_sinks *sinks)
{
	/* Readiness and the rebalance list the changefeeds, too, and their read will do. */
	const struct td_demand list = {.part = TD_VIEW_CHANGEFEEDS,
				       .since_ms = now(sinks) - LIST_AGE_MS};
	const struct td_demand metrics = {.part = TD_VIEW_METRICS, .capture = sinks->capture};

	if (needs_list(sinks))
		td_view_demand(&sinks->changefeeds, &list);
	td_view_demand(&sinks->metrics, &metrics);
	/* A read that hangs must not outlast the wait. */
	td_timer_arm(sinks->timer, sinks->until_ms - now(sinks));
}

static void on_timer(void *userdata)
{
	struct td_opening_sinks *sinks = userdata;

	if (td_opening_sinks_are_awaited(sinks)) {
		read_ticdc(sinks);
		return;
	}
	td_log(TD_LOG_INFO, "opening_sinks", "message",
	       "the sidecar has not seen TiCDC open all sinks, and stops waiting for that", NULL);
	end(sinks);
}

void td_opening_sinks_start(struct td_opening_sinks *sinks, const struct td_context *context,
			    const char *capture, int64_t joined_ms)
{
	if (sinks->timer)
		end(sinks);
	*sinks = (struct td_opening_sinks){
		.until_ms = joined_ms + TD_OPENING_SINKS_MS,
		.context = context,
		.timer = td_timer_new(context->loop, on_timer, sinks),
		.changefeeds = {.context = context, .done = on_changefeeds, .userdata = sinks},
		.metrics = {.context = context, .done = on_metrics, .userdata = sinks}};
	(void)td_strlcpy_utf8(sinks->capture, sizeof(sinks->capture), capture);
	td_timer_arm(sinks->timer, 0);
}
