/* Keeps a metric that TiCDC has renamed from counting as zero.
 *
 * A healthy TiCDC omits a metric that it has no use for, so an absent metric is "missing" only if
 * a witness contradicts it. Other metrics can be witnesses (ticdc/metrics.c). The metric of tables
 * has two more: TiCDC counts work in the capture, or it lists a running changefeed, for which every
 * capture has a series. Those two do not count once the process has shown the metric.
 *
 * While a metric of work is missing, the drain goes by TiCDC's count. That count stands in for the
 * tables, and the capture may hide work until TiCDC confirms the drain. The rest of the core sees
 * only the completed counts, so no proof needs a case of its own.
 *
 * Each missing metric has this effect, here or in health/ and autopause/:
 *  - Tables, classic: TiCDC's 0 is a proof only while TiCDC lists changefeeds, and none of them is
 *    in the state "warning". A pause lasts until the witness has gone.
 *  - Tables, new architecture: the checkpoints show which changefeeds have tables.
 *  - Maintainers: the witnesses count them, and TiCDC must confirm the drain.
 *  - Triggers: a maintainer is assumed to have its trigger.
 *  - Managers: a pause lasts until the manager's other series have gone. A closed manager that was
 *    not removed stays unseen.
 *  - Checkpoints: only TiCDC's list shows stalls, no jump is seen, and each lagging changefeed
 *    counts as at risk.
 *  - DDLs: a changefeed that stands still is assumed to run a DDL.
 *  - Moves: a changefeed that stands still is assumed to have unfinished moves, and each lagging
 *    changefeed counts as at risk.
 *  - Resolved times: after a short wait, a changefeed that stands still is presumed to be held. */
#ifndef TD_CORE_MISSING_METRICS_H
#define TD_CORE_MISSING_METRICS_H

#include "core/core_state.h"

/* Records what a response says about the metrics. Call it before the response is stored. */
void td_missing_metrics_observe(struct td_core *core, const struct td_response *response);

/* Returns the counts of a read of the metrics, with what stands in for a missing metric. */
struct td_work_counts td_missing_metrics_complete(const struct td_core *core,
						  const struct td_work_counts *read);

/* Schedules the list of changefeeds, for as long as the metric of tables has never been seen. */
void td_missing_metrics_watch(struct td_core *core);

/* True if the last read shows no tables only because their metric is absent, and the list of
 * changefeeds has yet to explain that, or has just contradicted it. */
bool td_missing_metrics_cast_doubt(const struct td_core *core);

/* True if the drain goes by TiCDC's count, and that has not fallen for a minute. is_counted is
 * false if the drain request, which returns that count, is withheld. */
bool td_missing_metrics_lack_progress(const struct td_core *core, bool is_counted);

/* True if the metric of tables is missing, and TiCDC has given no count in its place. */
bool td_core_lacks_table_count(const struct td_core *core);

#endif
