/* The controller's read-only requests to TiCDC. They do not rely on any sidecar's report.
 *
 * A survey requests the status of every pod's process, and the lists of captures and changefeeds.
 * A load read gets the work that one drained process holds now. */
#ifndef TD_CONTROLLER_TICDC_PROBE_H
#define TD_CONTROLLER_TICDC_PROBE_H

#include "controller/progress.h"
#include "controller/queue.h"
#include "controller/snapshot.h"

struct td_ticdc_probe;

/* A reconcile is queued after each result. */
struct td_ticdc_probe *td_ticdc_probe_new(struct td_queue *queue);
struct td_ticdc_probe *td_ticdc_probe_free(struct td_ticdc_probe *probe);

/* The process of one pod, in the last survey. */
struct td_process {
	enum td_process_state state;
	/* The capture ID, or "" if the process has not responded or has no ID yet. It is borrowed
	 * until the next survey ends. */
	const char *id;
	int64_t asked_ms;
};
struct td_process td_ticdc_probe_process(const struct td_ticdc_probe *probe, const char *pod_uid);

/* Fills in ret->load and ret->load_age_ms, if the process's work was read after the finished drain
 * that proof_key identifies. */
void td_ticdc_probe_load(const struct td_ticdc_probe *probe, uint64_t proof_key, int64_t now_ms,
			 struct td_drain_snapshot *ret);

/* What the next results are wanted for. */
struct td_probe_scope {
	const struct td_snapshot *snapshot;
	/* The pod that the checks run for, or NULL if there is no pod. */
	const struct td_pod_snapshot *subject;
	/* A hash that changes with the subject or its drain, and whenever the TiCDC process of any
	 * pod may have changed. */
	uint64_t survey_key;
	/* Identifies the subject's finished drain. 0: there is none. */
	uint64_t proof_key;
	bool follows_progress;
};

enum td_destination { TD_DESTINATION_UNKNOWN, TD_DESTINATION_NONE, TD_DESTINATION_FOUND };

/* Fills in the members of *ret that are not about changefeeds. Returns whether another capture can
 * take the work of the subject pod. */
enum td_destination td_ticdc_probe_report(const struct td_ticdc_probe *probe,
					  const struct td_probe_scope *scope, int64_t now_ms,
					  struct td_ticdc_snapshot *ret);

/* Empty while the checkpoints are not followed, or cannot be read. */
const struct td_progress *td_ticdc_probe_progress(const struct td_ticdc_probe *probe);

/* Starts the survey and the load read if they are due. */
void td_ticdc_probe_run(struct td_ticdc_probe *probe, const struct td_probe_scope *scope,
			enum td_pace pace, struct td_clock *clock);

#endif
