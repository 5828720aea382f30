/* Finds out which way a pod's stop would take, so that the status can announce a plain stop. It
 * runs the core's own dry run for each pod in turn, so it has the table and the words of a real
 * stop. An idle sidecar sends TiCDC nothing, and previewer.h covers only pods without a sidecar.
 *
 * It creates no DrainRequest, and sends no request to the API server. A lag can change at any
 * moment, so that is left to changefeed_watch.h. */
#ifndef TD_CONTROLLER_FORECAST_H
#define TD_CONTROLLER_FORECAST_H

#include "controller/plan/snapshot.h"
#include "controller/queue/queue.h"

struct td_forecast;

/* The forecast queues a reconcile after each dry run. */
struct td_forecast *td_forecast_new(struct td_queue *queue);

/* Goes on with the round through the pods, or begins one if that is due. A round is due when the
 * pods have changed, and when changefeeds_key has. That is a hash of the running changefeeds, or 0
 * if they are not known. */
void td_forecast_run(struct td_forecast *forecast, const struct td_snapshot *snapshot,
		     uint64_t changefeeds_key, struct td_clock *clock);

/* Sets snapshot->forecast. It reads the snapshot's pods and its condition Drainable. has_native_api
 * is true if the controller's dry run has found the drain API of TiCDC's new architecture. */
void td_forecast_report(const struct td_forecast *forecast, bool has_native_api,
			struct td_snapshot *snapshot);

#endif
