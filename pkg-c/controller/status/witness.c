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

const struct td_error *td_witness_template_denial(const struct td_witness *witness)
{
	if (is_denied(&witness->templates))
		return &witness->templates.last;
	return is_denied(&witness->writes) ? &witness->writes.last : NULL;
}

bool td_witness_crd_is_gone(const struct td_witness *witness)
{
	return is_denied(&witness->templates) && witness->templates.last.http_status == 404;
}

static const struct td_error *find_lost_access(const struct td_witness *witness)
{
	if (is_denied(&witness->pods))
		return &witness->pods.last;
	if (is_denied(&witness->drains))
		return &witness->drains.last;
	/* Without the CRD no controller could do better, so that must not block the rollout of
	 * the controller's own Deployment. */
	if (td_witness_crd_is_gone(witness))
		return NULL;
	return td_witness_template_denial(witness);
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
	else if (witness->writes.lasted_ms >= UNWRITTEN_MS)
		td_snprintf_utf8(
			into, size,
			"the SidecarTemplate's status cannot be written. " TD_CHECK_API_SERVER "%s",
			witness->writes.last.text);
	else if (!witness->has_listed)
		td_snprintf_utf8(into, size,
				 "the controller is starting, and waits for the API server. If "
				 "this lasts, see its log");
	else if (witness->owes_status)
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
	return find_lost_access(witness) || witness->writes.lasted_ms >= TD_OUTAGE_MS;
}
