/* Objects as anybody may have written them. A DrainRequest can be answered whatever it says, or it would be tried for ever. */
#include "fuzz.h"
#include "managed/lease.h"
#include "api/drainrequest.h"
#include "api/pod.h"

#include <stdio.h>

static void answer(const struct td_drain *drain)
{
	static const struct td_core core;
	struct td_summary summary = {.phase = "Failed", .reason = "InvalidRequest"};
	const struct td_drain_facts facts = {.namespace_ = "db",
					     .pod = drain->pod,
					     .pod_uid = drain->taken_by,
					     .selector = "a=b",
					     .core = &core,
					     .summary = &summary,
					     .is_over = true};
	json_t *status;
	char *text;

	(void)snprintf(summary.message, sizeof(summary.message), "%s", drain->invalid);
	status = td_drain_status(&facts);
	text = json_dumps(status, 0);
	must(text != NULL);
	free(text);
	json_decref(status);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	char *text = copy_of(bytes, len);
	json_t *object = json_loads(text, 0, NULL);
	struct td_drain drain = {.invalid = ""};
	struct td_pod pod = {.grace_ms = 0};
	struct td_record record;

	td_lease_decode(text, &record);
	must(record.stopping_count <= TD_STOPPING_MAX);
	td_record_shut_down(&record, "mine");
	must(td_record_liveness(&record, "mine") == TD_STOPPING);
	if (object) {
		td_drain_project(object, &drain);
		td_pod_project(object, &pod);
		must(pod.grace_ms >= 0);
		answer(&drain);
	}
	json_decref(object);
	free(text);
	return 0;
}
