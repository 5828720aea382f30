/* Tells a controller that has lost its access from one that meets a passing error. */
#include "controller/status/witness.h"

#include "base/text.h"
#include "controller/objects/cure.h"
#include "controller/queue/api_error.h"

/* A denial counts only after it has lasted this long. A starting API server denies all requests,
 * but for a shorter time. */
#define DENIED_MS 20000
/* A status that could not be written for this long is old, whatever the error. */
#define UNWRITTEN_MS 30000

static bool is_denied(const struct td_failures *failures)
{
	return failures->last.code == TD_ERR_HTTP && !td_error_is_transient(&failures->last) &&
	       failures->same_status_ms >= DENIED_MS;
}

/* True if the resource does not exist, or is so old that it has no status. No controller could do
 * better then, so this must not hold up the rollout of the controller's own Deployment. */
static bool is_unsupported(const struct td_failures *failures)
{
	return is_denied(failures) && failures->last.http_status == 404;
}

const struct td_error *td_witness_template_denial(const struct td_witness *witness)
{
	if (is_denied(&witness->templates))
		return &witness->templates.last;
	return is_denied(&witness->writes) ? &witness->writes.last : NULL;
}

bool td_witness_crd_is_gone(const struct td_witness *witness)
{
	return is_unsupported(&witness->templates);
}

static const struct td_error *find_lost_access(const struct td_witness *witness)
{
	if (is_denied(&witness->pods))
		return &witness->pods.last;
	if (is_denied(&witness->drains))
		return &witness->drains.last;
	if (is_unsupported(&witness->templates) || is_unsupported(&witness->writes))
		return NULL;
	return td_witness_template_denial(witness);
}

/* True if there is a status to write, and writing it has failed for span_ms. */
static bool writes_fail(const struct td_witness *witness, int64_t span_ms)
{
	return witness->writes.lasted_ms >= span_ms && !is_unsupported(&witness->writes);
}

bool td_witness_is_absent(const struct td_witness *witness, char *into, size_t size)
{
	const struct td_error *denial = find_lost_access(witness);

	if (denial)
		td_snprintf_utf8(
			into, size,
			"the API server refuses the controller access (%s). To see the fix, "
			"run: kubectl ticdc-drain check",
			denial->text);
	else if (writes_fail(witness, UNWRITTEN_MS))
		td_snprintf_utf8(
			into, size,
			"the SidecarTemplate's status cannot be written. " TD_CHECK_API_SERVER "%s",
			witness->writes.last.text);
	else if (!witness->has_listed)
		td_snprintf_utf8(into, size,
				 "the controller is starting, and waits for the API server. If "
				 "this lasts, see its log");
	else if (witness->owes_status && !is_unsupported(&witness->writes))
		td_snprintf_utf8(into, size,
				 "the SidecarTemplate's status is not written yet. If this lasts, "
				 "see the controller's log");
	else
		return false;
	return true;
}

bool td_witness_is_blind(const struct td_witness *witness)
{
	if (!witness->has_listed && witness->uptime_ms >= TD_OUTAGE_MS)
		return true;
	return find_lost_access(witness) || writes_fail(witness, TD_OUTAGE_MS);
}
