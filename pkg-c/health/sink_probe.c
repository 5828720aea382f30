/* Only the details of a changefeed name its sink, so a round needs a request for each changefeed
 * that stands still. Each round waits for the next list, because a resignation rests on its
 * result. */
#include "health/sink_probe.h"

#include "base/memory.h"
#include "base/text.h"
#include "core/sinks.h"

#include <stdlib.h>
#include <string.h>

/* A round ends after this time. */
#define ROUND_MS 3000
/* While the lists of changefeeds fail, the probe repeats its last finding of a blocked sink for
 * this long, so that a brief failure does not let the owner resign. */
#define BLOCKED_VALID_MS 15000
/* So many sinks are read at a time. */
#define LOOKUPS_MAX 16

struct lookup {
	struct td_sink_probe *probe;
	struct td_ticdc_call *call;
	const char *changefeed;
};

struct td_sink_probe {
	const struct td_context *context;
	td_sink_probe_fn done;
	void *userdata;
	struct td_timer *timeout;
	/* The result of the last round that TiCDC has answered, and when that round began. */
	char blocked[TD_NAME_MAX];
	int64_t blocked_ms;

	/* The round in progress. */
	int64_t began_ms;
	bool awaits_list;
	struct td_strv still;
	/* The number of those whose sink has been requested, and has been read. */
	size_t requested, answered;
	struct lookup lookups[LOOKUPS_MAX];
};

static void end_round(struct td_sink_probe *probe)
{
	td_timer_disarm(probe->timeout);
	probe->awaits_list = false;
	for (size_t i = 0; i < LOOKUPS_MAX; i++)
		probe->lookups[i].call = td_ticdc_cancel(probe->lookups[i].call);
	td_strv_done(&probe->still);
	probe->requested = 0;
	probe->answered = 0;
}

/* Ends the round with the last result, unless that is too old. */
static void finish(void *userdata)
{
	struct td_sink_probe *probe = userdata;

	end_round(probe);
	if (probe->began_ms - probe->blocked_ms > BLOCKED_VALID_MS)
		probe->blocked[0] = '\0';
	probe->done(probe->blocked, probe->userdata);
}

static void on_sink(bool is_kafka, const struct td_error *err, void *userdata);

static void look_up_next(struct td_sink_probe *probe, struct lookup *lookup)
{
	const struct td_context *context = probe->context;

	if (probe->requested == probe->still.count)
		return;
	lookup->probe = probe;
	lookup->changefeed = probe->still.at[probe->requested++];
	lookup->call = td_ticdc_check_kafka(context->ticdc, &context->process, lookup->changefeed,
					    on_sink, lookup);
}

static void on_sink(bool is_kafka, const struct td_error *err, void *userdata)
{
	struct lookup *lookup = userdata;
	struct td_sink_probe *probe = lookup->probe;

	(void)err;
	lookup->call = NULL;
	probe->answered++;
	if (is_kafka)
		(void)td_strlcpy_utf8(probe->blocked, sizeof(probe->blocked), lookup->changefeed);
	if (is_kafka || probe->answered == probe->still.count)
		finish(probe);
	else
		look_up_next(probe, lookup);
}

static void find_still(struct td_sink_probe *probe, const struct td_known_changefeeds *listed)
{
	/* A round can begin before the family is known. With TLS, the handshakes of needless reads
	 * would delay the pause. */
	if (listed->drain.has_load && !listed->is_classic)
		return;
	for (size_t i = 0; i < listed->count; i++) {
		const struct td_known_changefeed *changefeed = &listed->at[i];
		const char *name = changefeed->name;
		bool has_advanced =
			changefeed->listed.advanced_after_ms >= probe->began_ms - TD_STILL_MS;

		if (td_sink_is_slow(td_known_facts(listed, changefeed)) && !has_advanced)
			td_strv_add(&probe->still, &name, 1);
	}
}

void td_sink_probe_add_list(struct td_sink_probe *probe, const struct td_known_changefeeds *listed)
{
	const struct td_strv *still = &probe->still;

	if (!probe->awaits_list)
		return;
	probe->awaits_list = false;
	if (!listed) {
		finish(probe);
		return;
	}
	find_still(probe, listed);
	probe->blocked_ms = probe->began_ms;
	if (!td_strv_contains((const char *const *)still->at, still->count, probe->blocked))
		probe->blocked[0] = '\0';
	/* The sink of a running changefeed cannot change, so it is not read again. */
	if (probe->blocked[0] || !still->count) {
		finish(probe);
		return;
	}
	for (size_t i = 0; i < LOOKUPS_MAX; i++)
		look_up_next(probe, &probe->lookups[i]);
}

void td_sink_probe_start(struct td_sink_probe *probe)
{
	const struct td_context *context = probe->context;

	end_round(probe);
	probe->began_ms = td_loop_now_ms(context->loop);
	probe->awaits_list = true;
	td_timer_arm(probe->timeout, ROUND_MS);
}

struct td_sink_probe *td_sink_probe_new(const struct td_context *context, td_sink_probe_fn done,
					void *userdata)
{
	struct td_sink_probe *probe = td_alloc(sizeof(*probe));

	probe->context = context;
	probe->done = done;
	probe->userdata = userdata;
	probe->timeout = td_timer_new(context->loop, finish, probe);
	return probe;
}

struct td_sink_probe *td_sink_probe_free(struct td_sink_probe *probe)
{
	if (!probe)
		return NULL;
	end_round(probe);
	td_timer_free(probe->timeout);
	free(probe);
	return NULL;
}
