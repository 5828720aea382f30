/* Objects as anybody may have written them. A DrainRequest can be answered whatever it says, or it would be tried for ever. */
#include "fuzz.h"
#include "managed/lease.h"
#include "api/drainrequest.h"
#include "api/drainrequest_status.h"
#include "api/pod.h"
#include "core/core_state.h"

#include <stdio.h>

static void answer(const struct td_drainrequest *drain)
{
	static const struct td_core core;
	struct td_drain_status summary = {.phase = TD_PHASE_FAILED, .reason = "InvalidRequest"};
	const struct td_drainrequest_status_input facts = {.namespace_ = "db",
							   .pod = drain->pod,
							   .pod_uid = drain->taken_by,
							   .selector = "a=b",
							   .core = &core,
							   .status = &summary,
							   .is_finished = true};
	json_t *status;
	char *text;

	(void)snprintf(summary.message, sizeof(summary.message), "%s", drain->invalid);
	status = td_drainrequest_status_patch(&facts);
	text = json_dumps(status, 0);
	must(text != NULL);
	free(text);
	json_decref(status);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	char *text = copy_of(bytes, len);
	json_t *object = json_loads(text, 0, NULL);
	struct td_drainrequest drain = {.invalid = ""};
	struct td_pod pod = {.grace_ms = 0};
	struct td_drain_state record;

	td_lease_decode(text, &record);
	must(record.stopping_count <= TD_STOPPING_MAX);
	td_drain_state_mark_stopping(&record, "mine");
	must(td_drain_state_liveness(&record, "mine") == TD_STOPPING);
	if (object) {
		td_drainrequest_from_json(object, &drain);
		td_pod_from_json(object, &pod);
		must(pod.grace_ms >= 0);
		answer(&drain);
	}
	json_decref(object);
	free(text);
	return 0;
}
