/* The controller's surveys of TiCDC. A "survey" gets the status of every pod's TiCDC process, and
 * the lists of captures and changefeeds. It only reads, and relies on no sidecar's report. */
#ifndef TD_CONTROLLER_TICDC_PROBE_H
#define TD_CONTROLLER_TICDC_PROBE_H

#include "controller/plan/history.h"
#include "controller/queue/queue.h"
#include "controller/plan/snapshot.h"
#include "health/known_changefeeds.h"
#include "view/view.h"

struct td_ticdc_probe;

/* Creates the probe, which queues a reconcile after each survey. */
struct td_ticdc_probe *td_ticdc_probe_new(struct td_queue *queue);

/* What one pod's TiCDC process responded in the last survey (round of status requests). */
struct td_process {
	enum td_process_state state;
	/* The capture ID, or "" if the process has not responded or has no ID yet. The string is
	 * borrowed until the next round of status requests ends. */
	const char *id;
	int64_t asked_ms;
	/* True if the pod's TiCDC process is in the list of captures. */
	bool is_listed;
	/* True if TiCDC's port is open, but the request failed, for example with a closed
	 * connection or a bad certificate. That suggests wrong TLS settings. A timeout does not
	 * count. */
	bool rejects_request;
	/* True if TiCDC has said that it has no coordinator. */
	bool lacks_coordinator;
	/* See struct td_pod_snapshot. */
	bool is_stopping;
	bool stays_in_office;
};
struct td_process td_ticdc_probe_process(const struct td_ticdc_probe *probe, const char *pod_uid);

/* Tells this probe and that of load_probe.h which pods' TiCDC to query, and when their results are
 * out of date. */
struct td_probe_scope {
	const struct td_snapshot *snapshot;
	/* The pod to query about a drain, planned or under way. It is normally the next pod to
	 * update. NULL if there are no pods. */
	const struct td_pod_snapshot *subject;
	/* A hash of which pods exist, which are Ready, and the state of the DrainRequest of
	 * `subject`. When the hash changes, TiCDC is queried again. */
	uint64_t survey_key;
	/* Identifies the drain of `subject` that has finished, or is 0 if none has. A proof that
	 * the capture is empty belongs to one drain, so a new value discards the old proof. */
	uint64_t proof_key;
	/* Set while no work has left `subject` for a minute of its drain, or else NULL. The load
	 * probe then finds out which changefeeds remain there, and whether they replicate. */
	const struct td_work_history *without_progress;
	bool lists_changefeeds;
	/* True if a stop waits until all changefeeds keep up, so that the cause of a lag matters.
	 */
	bool explains_lags;
	/* True if the rollout waits only for the changefeeds' next advance. */
	bool expects_progress;
	/* A pod that may have to be restarted, or NULL. The surveys are then frequent, because no
	 * watch shows when TiCDC marks its capture, or loses all other captures. */
	const struct td_pod_snapshot *kept;
	/* The pod that is to stop next although its drain is ruled out, or NULL. */
	const struct td_pod_snapshot *undrained;
};

/* Returns a version from the last survey in which no drain is safe, or NULL. The text may be
 * unreadable as a version. */
const char *td_ticdc_probe_unsafe_version(const struct td_ticdc_probe *probe);

/* Returns is_leaderless of struct td_ticdc_snapshot. */
bool td_ticdc_probe_is_leaderless(const struct td_ticdc_probe *probe);
/* Returns has_outside_destination of struct td_ticdc_snapshot. */
bool td_ticdc_probe_has_outside_destination(const struct td_ticdc_probe *probe);

enum td_destination { TD_DESTINATION_UNKNOWN, TD_DESTINATION_NONE, TD_DESTINATION_FOUND };

/* Copies the latest results from TiCDC into *ret. The caller fills in ret->progress.
 * The return value says whether another capture can take the work of scope->subject,
 * or that this is unknown. */
enum td_destination td_ticdc_probe_report(const struct td_ticdc_probe *probe,
					  const struct td_probe_scope *scope, int64_t now_ms,
					  struct td_ticdc_snapshot *ret);

/* Returns the records of the changefeeds, or NULL if TiCDC has not listed them for 30 s although it
 * was asked, unless it says that it has no coordinator. */
const struct td_known_changefeeds *td_ticdc_probe_records(const struct td_ticdc_probe *probe);

/* True if the last survey has listed all changefeeds. */
bool td_ticdc_probe_has_complete_list(const struct td_ticdc_probe *probe);

/* True if a survey that ended at since_ms or later has found a new coordinator. The first
 * coordinator that the controller sees counts as new. */
bool td_ticdc_probe_saw_election(const struct td_ticdc_probe *probe, int64_t since_ms);
/* True if TiCDC's coordinator is known to have taken over directly from this capture. */
bool td_ticdc_probe_saw_handover(const struct td_ticdc_probe *probe, const char *capture);

/* Starts a survey if one is due. */
void td_ticdc_probe_run(struct td_ticdc_probe *probe, const struct td_probe_scope *scope,
			enum td_pace pace, struct td_clock *clock);

#endif
