/* Runs the coordinator core: asks TiCDC what the core wants to know, and gives it the answers and
 * the time. */
#ifndef TD_DRAIN_DRIVER_H
#define TD_DRAIN_DRIVER_H

#include "coordinator/core.h"
#include "api/context.h"

struct td_driver;

/* changed: the core may be in another state, or know more. Called from the loop, never from inside
 * a function below. memory: see td_core_init(). */
struct td_driver *td_driver_new(const struct td_context *context,
				const struct td_core_snapshot *snapshot,
				void (*changed)(void *userdata), void *userdata);
struct td_driver *
td_driver_free(struct td_driver *driver); /* gives up what is under way; returns NULL */

void td_driver_set_desired(struct td_driver *driver, const struct td_desired *desired);
void td_driver_capture_restarted(
	struct td_driver *driver); /* TiCDC's container has started again */

/* TiCDC is of the managed family, and needs care also while nobody leaves. Any number of times;
 * without it that begins with the first drain. */
void td_driver_enable_managed(struct td_driver *driver);

const struct td_core *td_driver_core(const struct td_driver *driver);

/* "keyspace/name" of those that have tables in my process, as it said last; ended by NULL. Borrowed
 * until the loop's next turn. */
const char *const *td_driver_changefeeds(const struct td_driver *driver);

#endif
