/* Probes the pod selector, TiCDC's address and TiCDC's user, in this order. The selector and the
 * user are probed only if they have changed. */
#include "sidecar/settings_probe.h"

#include "base/json.h"
#include "base/memory.h"
#include "api/pod.h"

#include <stdlib.h>
#include <string.h>

#define AGAIN_MS 5000
/* The pause after rejected credentials. A database may lock an account that fails too often. */
#define REFUSED_MS 60000
#define NOBODY "ticdc-drain-probe"

struct td_settings_probe {
	const struct td_context *context;
	const struct td_config *in_use;
	struct td_timer *timer;
	void (*done)(const struct td_error *err, void *userdata);
	void *userdata;
};

static void end(struct td_settings_probe *trial, const struct td_error *err)
{
	if (err->code != TD_OK)
		td_timer_arm(trial->timer, err->http_status == 401 ? REFUSED_MS : AGAIN_MS);
	trial->done(err, trial->userdata);
}

/* ---- TiCDC's user ---- */

/* True if TiCDC has rejected the credentials, and then ends the probe. The probe names a capture
 * that does not exist, so it always fails. Only 401 means that the credentials are wrong. */
static bool refuses_user(struct td_settings_probe *trial, const struct td_error *err)
{
	struct td_error why = *err;

	if (err->http_status != 401)
		return false;
	td_error_wrap(&why, "TiCDC refuses ticdc-user \"%s\"", trial->context->config->ticdc_user);
	end(trial, &why);
	return true;
}

static void on_moved(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	struct td_settings_probe *trial = userdata;

	(void)answer;
	if (!refuses_user(trial, err))
		end(trial, &(struct td_error){.code = TD_OK});
}

/* Some families require a user for a drain, and all require it for a move. So the move is probed
 * also if the family stays unknown, as in a cluster of one capture. */
static void on_family(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	struct td_settings_probe *trial = userdata;
	const struct td_context *o = trial->context;

	if (refuses_user(trial, err))
		return;
	if (err->code != TD_OK && !err->http_status)
		end(trial, err);
	else
		(void)td_ticdc_post_move_table(o->ticdc, answer->family, &o->process,
					       "default/" NOBODY, (struct td_table){1, 0}, NOBODY,
					       on_moved, trial);
}

/* ---- TiCDC's address ---- */

static void on_status(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	struct td_settings_probe *trial = userdata;
	const struct td_context *o = trial->context;
	struct td_error why = *err;

	(void)answer;
	if (err->code != TD_OK) {
		td_error_wrap(&why, "no TiCDC of this pod answers at ticdc-address %s",
			      o->config->ticdc_address);
		end(trial, &why);
	} else if (strcmp(o->config->ticdc_user, trial->in_use->ticdc_user) != 0) {
		(void)td_ticdc_detect_family(o->ticdc, &o->process, on_family, trial);
	} else {
		end(trial, err);
	}
}

static void ask_ticdc(struct td_settings_probe *trial)
{
	const struct td_context *o = trial->context;

	(void)td_ticdc_get_status(o->ticdc, &o->process, on_status, trial);
}

/* ---- the pod selector ---- */

static void on_pods(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_settings_probe *trial = userdata;
	struct td_error why = *err;

	if (err->code == TD_OK && json_array_size(td_json_get_path(object, "items")) == 0)
		(void)td_error_set(&why, TD_ERR_INVALID, "it does not select this pod");
	if (why.code == TD_OK) {
		ask_ticdc(trial);
		return;
	}
	td_error_wrap(&why, "pod-selector %s", trial->context->config->pod_selector);
	end(trial, &why);
}

static void begin(void *userdata)
{
	struct td_settings_probe *trial = userdata;
	const struct td_context *o = trial->context;
	char *name = td_asprintf("metadata.name=%s", o->pod_name);
	const char *const query[] = {"labelSelector", o->config->pod_selector, "fieldSelector",
				     name, NULL};
	const struct td_kube_request pods = {
		.verb = TD_KUBE_LIST, .resource = &td_pods, .query = query};

	if (strcmp(o->config->pod_selector, trial->in_use->pod_selector) == 0)
		ask_ticdc(trial);
	else
		(void)td_kube_start(o->kube, &pods, on_pods, trial);
	free(name);
}

struct td_settings_probe *
td_settings_probe_new(const struct td_context *context, const struct td_config *in_use,
		      void (*done)(const struct td_error *err, void *userdata), void *userdata)
{
	struct td_settings_probe *trial = td_alloc(sizeof(*trial));

	*trial = (struct td_settings_probe){
		.context = context, .in_use = in_use, .done = done, .userdata = userdata};
	trial->timer = td_timer_new(context->loop, begin, trial);
	td_timer_arm(trial->timer, 0);
	return trial;
}
