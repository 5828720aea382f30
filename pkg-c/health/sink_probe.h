/* Looks for a running changefeed whose Kafka sink seems blocked: it does not keep up
 * (core/sinks.h), and its checkpoint has not been seen to advance within TD_STILL_MS. A classic
 * owner that resigns waits for such a sink, and stops all changefeeds meanwhile.
 *
 * A round waits for the drain's next list of the changefeeds, and reads the sinks of those that
 * stand still. It never fails: what TiCDC does not tell in time counts as not blocked, so the
 * resignation goes ahead.
 *
 * An idle changefeed does not lag, and so hides a blocked broker. A drain can also pass the
 * ownership to a pod whose send has just become blocked. If another program asks that pod to
 * resign, the resignation hangs, and the controller stops no owner that is in no drain. */
#ifndef TD_HEALTH_SINK_PROBE_H
#define TD_HEALTH_SINK_PROBE_H

#include "api/context.h"
#include "health/known_changefeeds.h"

struct td_sink_probe;

/* `changefeed` is the blocked changefeed, or "". */
typedef void (*td_sink_probe_fn)(const char *changefeed, void *userdata);

/* `context` must outlive the probe. */
struct td_sink_probe *td_sink_probe_new(const struct td_context *context, td_sink_probe_fn done,
					void *userdata);
/* Accepts NULL, and returns NULL. */
struct td_sink_probe *td_sink_probe_free(struct td_sink_probe *probe);

/* Begins a round, and abandons any earlier round. `done` is called once, from the event loop. */
void td_sink_probe_start(struct td_sink_probe *probe);

/* Gives the round the records after a list, or NULL if that list has failed. Only
 * the first list of a round counts. */
void td_sink_probe_add_list(struct td_sink_probe *probe, const struct td_known_changefeeds *listed);

#endif
