/* Tests reloaded settings before they are applied: first the pod selector, then TiCDC's address,
 * then the credentials. */
#include "sidecar/settings_probe.h"

#include "api/pod.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text.h"
#include "messages/advice.h"

#include <stdlib.h>
#include <string.h>

#define RETRY_MS 5000
#define PROBE_NAME "ticdc-drain-probe"

struct td_settings_probe {
	const struct td_context *context;
	const struct td_config *in_use;
	struct td_timer *timer;
	void (*done)(const struct td_error *err, void *userdata);
	void *userdata;
};

static void finish(struct td_settings_probe *probe, const struct td_error *err)
{
	if (err->code != TD_OK)
		td_timer_arm(probe->timer, RETRY_MS);
	probe->done(err, probe->userdata);
}

/* Rejects a new setting, with the advice for the error's cause. `setting` has its name and its
 * value. The message itself doubts the setting, so the advice is that for a known TiCDC. */
static void reject(struct td_settings_probe *probe, const char *setting, const struct td_error *err)
{
	const struct td_advice *advice = td_advice_for(err->cause, true);
	struct td_error wrapped = *err;

	td_error_wrap(&wrapped,
		      "With the new %s, %s. If that change was a mistake, undo it. %s. The error",
		      setting, advice->fact, advice->cure);
	finish(probe, &wrapped);
}

/* ---- TiCDC's user ---- */

/* If TiCDC has rejected the credentials (401), reports that to the `done` callback and returns
 * true. Other errors are expected, because the probe deliberately asks about a capture that does
 * not exist. */
static bool finish_if_unauthorized(struct td_settings_probe *probe, const struct td_error *err)
{
	char setting[TD_TEXT_MAX];

	if (err->http_status != 401)
		return false;
	td_snprintf_utf8(setting, sizeof(setting), "ticdc-user \"%s\"",
			 probe->context->config->ticdc_user);
	reject(probe, setting, err);
	return true;
}

static void on_moved(const struct td_response *response, const struct td_error *err, void *userdata)
{
	struct td_settings_probe *probe = userdata;

	(void)response;
	if (!finish_if_unauthorized(probe, err))
		finish(probe, &(struct td_error){.code = TD_OK});
}

/* Handles the response to a trial drain request, and goes on with a trial table move. Some TiCDC
 * versions check the credentials only for a move. */
static void on_family(const struct td_response *response, const struct td_error *err,
		      void *userdata)
{
	struct td_settings_probe *probe = userdata;
	const struct td_context *context = probe->context;
	struct td_error wrapped = *err;

	if (finish_if_unauthorized(probe, err))
		return;
	/* td_ticdc_detect_family() can get an HTTP error even with the right settings, for example
	 * while TiCDC has no coordinator. So fail the new settings here only if TiCDC did not
	 * respond at all. */
	if (err->code != TD_OK && !err->http_status) {
		td_error_wrap(&wrapped, "TiCDC did not respond to a test of the new user. The "
					"sidecar tries again. The error");
		finish(probe, &wrapped);
		return;
	}
	(void)td_ticdc_post_move_table(context->ticdc, response->family, &context->process,
				       "default/" PROBE_NAME, (struct td_table){.id = 1},
				       PROBE_NAME, on_moved, probe);
}

/* ---- TiCDC's address ---- */

/* Names the change that may keep TiCDC from responding. The chart writes ticdc-address from the
 * value ticdc.port. Only an edit of the ConfigMap sets ticdc-server-name. */
static void describe_change(const struct td_settings_probe *probe, char into[TD_TEXT_MAX])
{
	const struct td_config *config = probe->context->config;

	if (strcmp(config->ticdc_server_name, probe->in_use->ticdc_server_name) != 0)
		td_snprintf_utf8(into, TD_TEXT_MAX, "ticdc-server-name \"%s\"",
				 config->ticdc_server_name);
	else if (strcmp(config->ticdc_address, probe->in_use->ticdc_address) != 0)
		td_snprintf_utf8(into, TD_TEXT_MAX, "Helm value ticdc.port (the address is %s)",
				 probe->context->process.connect_to);
	else
		td_snprintf_utf8(into, TD_TEXT_MAX, "settings");
}

static void on_status(const struct td_response *response, const struct td_error *err,
		      void *userdata)
{
	struct td_settings_probe *probe = userdata;
	const struct td_context *context = probe->context;
	char setting[TD_TEXT_MAX];

	(void)response;
	if (err->code != TD_OK) {
		describe_change(probe, setting);
		reject(probe, setting, err);
	} else if (strcmp(context->config->ticdc_user, probe->in_use->ticdc_user) != 0) {
		(void)td_ticdc_detect_family(context->ticdc, &context->process, on_family, probe);
	} else {
		finish(probe, err);
	}
}

static void probe_ticdc(struct td_settings_probe *probe)
{
	const struct td_context *context = probe->context;

	(void)td_ticdc_get_status(context->ticdc, &context->process, on_status, probe);
}

/* ---- the pod selector ---- */

static void on_pods(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_settings_probe *probe = userdata;
	const char *selector = probe->context->config->pod_selector;
	struct td_error wrapped = *err;

	if (err->code == TD_OK && json_array_size(td_json_get_path(object, "items")) > 0) {
		probe_ticdc(probe);
		return;
	}
	if (err->code == TD_OK)
		(void)td_error_set(&wrapped, TD_ERR_INVALID,
				   "The new podSelector \"%s\" does not select this pod. Set that "
				   "Helm value to labels that all TiCDC pods have",
				   selector);
	else if (err->http_status == 400)
		td_error_wrap(&wrapped,
			      "Kubernetes rejects the new podSelector \"%s\". Set that Helm value "
			      "to a valid label selector. The error",
			      selector);
	else
		td_error_wrap(&wrapped,
			      "The sidecar could not test the new podSelector \"%s\", and tries "
			      "again. The error",
			      selector);
	finish(probe, &wrapped);
}

static void start_probe(void *userdata)
{
	struct td_settings_probe *probe = userdata;
	const struct td_context *context = probe->context;
	char *name = td_asprintf("metadata.name=%s", context->pod_name);
	const char *const query[] = {"labelSelector", context->config->pod_selector,
				     "fieldSelector", name, NULL};
	const struct td_kube_request pods = {
		.verb = TD_KUBE_LIST, .resource = &td_pods, .query = query};

	if (strcmp(context->config->pod_selector, probe->in_use->pod_selector) == 0)
		probe_ticdc(probe);
	else
		(void)td_kube_start(context->kube, &pods, on_pods, probe);
	free(name);
}

struct td_settings_probe *
td_settings_probe_new(const struct td_context *context, const struct td_config *in_use,
		      void (*done)(const struct td_error *err, void *userdata), void *userdata)
{
	struct td_settings_probe *probe = td_alloc(sizeof(*probe));

	*probe = (struct td_settings_probe){
		.context = context, .in_use = in_use, .done = done, .userdata = userdata};
	probe->timer = td_timer_new(context->loop, start_probe, probe);
	td_timer_arm(probe->timer, 0);
	return probe;
}
