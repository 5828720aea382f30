/* The controller's read-only requests to TiCDC. They do not rely on any sidecar's report.
 *
 * There are two kinds. A "survey" gets the status of every pod's TiCDC process, and the lists of
 * captures and changefeeds. A "load read" gets the metrics of a drained process, to verify that it
 * is empty. */
#ifndef TD_CONTROLLER_TICDC_PROBE_H
#define TD_CONTROLLER_TICDC_PROBE_H

#include "controller/progress.h"
#include "controller/queue.h"
#include "controller/snapshot.h"

struct td_ticdc_probe;

/* Creates the probe, which sends the controller's requests to TiCDC. The probe queues a reconcile
 * after each result. */
struct td_ticdc_probe *td_ticdc_probe_new(struct td_queue *queue);
struct td_ticdc_probe *td_ticdc_probe_free(struct td_ticdc_probe *probe);

/* What one pod's TiCDC process responded in the last survey (round of status requests). */
struct td_process {
	enum td_process_state state;
	/* The capture ID, or "" if the process has not responded or has no ID yet. The string is
	 * borrowed until the next round of status requests ends. */
	const char *id;
	int64_t asked_ms;
	/* True if this process is in TiCDC's list of captures. */
	bool is_listed;
	/* True if TiCDC's port is open, but the request failed as it does with wrong TLS settings.
	 * A timeout does not count. */
	bool rejects_request;
};
struct td_process td_ticdc_probe_process(const struct td_ticdc_probe *probe, const char *pod_uid);

/* Fills in ret->load and ret->load_age_ms: whether the drained TiCDC process holds work, and how
 * old that result is. proof_key identifies the finished drain. Does nothing if the stored result
 * belongs to another drain. */
void td_ticdc_probe_load(const struct td_ticdc_probe *probe, uint64_t proof_key, int64_t now_ms,
			 struct td_drain_snapshot *ret);

/* The pods whose TiCDC is queried, and hashes of their state. A changed hash invalidates the cached
 * responses from TiCDC. */
struct td_probe_scope {
	const struct td_snapshot *snapshot;
	/* The pod whose drain is checked, normally the next one to update. NULL if there are no
	 * pods. */
	const struct td_pod_snapshot *subject;
	/* A hash of the set of pods, their readiness, and the DrainRequest of the next pod in the
	 * rollout. When the hash changes, TiCDC is queried again. */
	uint64_t survey_key;
	/* A hash that identifies the finished drain of `subject`, or 0 if there is none. When it
	 * changes, the controller verifies again that the pod's capture is empty. */
	uint64_t proof_key;
	bool follows_progress;
};

enum td_destination { TD_DESTINATION_UNKNOWN, TD_DESTINATION_NONE, TD_DESTINATION_FOUND };

/* Copies the latest results from TiCDC into *ret, except the members about changefeeds. Returns
 * whether another capture can take the work of the pod scope->subject. */
enum td_destination td_ticdc_probe_report(const struct td_ticdc_probe *probe,
					  const struct td_probe_scope *scope, int64_t now_ms,
					  struct td_ticdc_snapshot *ret);

/* Returns the recorded checkpoints of the changefeeds. The result is empty while the controller
 * does not poll the checkpoints, or cannot read them. */
const struct td_progress *td_ticdc_probe_progress(const struct td_ticdc_probe *probe);

/* Starts the requests to TiCDC that are due: for the status of all processes, and for the work that
 * a drained process holds. */
void td_ticdc_probe_run(struct td_ticdc_probe *probe, const struct td_probe_scope *scope,
			enum td_pace pace, struct td_clock *clock);

#endif
