/* Starts the controller, on top of the same daemon code as the sidecar. Unlike a sidecar, the
 * controller applies changed settings without testing them, because its pod has no TiCDC to test
 * them against. */
#include "controller/role.h"

#include "base/memory.h"
#include "controller/controller.h"
#include "controller/objects/pod_info.h"

#include <stdlib.h>

/* When a pod needs another pod to drain it, the other sidecars try in turn, 10 s apart. The
 * controller waits for at most this many turns before it tries itself.
 *
 * All sidecars share one TiCDC password. If two have failed, the rest will probably fail too, but
 * the controller may still succeed. */
#define SIDECAR_TURNS_MAX 2

struct process {
	struct td_daemon daemon;
	struct td_config config;
	struct td_controller *controller;
};

static void enqueue(void *userdata)
{
	struct process *process = userdata;

	td_controller_enqueue(process->controller);
}

static void add_state(struct td_endpoints_state *state, void *userdata)
{
	const struct process *process = userdata;

	state->knows_protection = true;
	state->protection_lost = td_controller_protection_lost(process->controller);
}

static const struct td_daemon_role role = {
	.pod_size = sizeof(struct td_pod_info),
	.pod_from_json = td_pod_info_from_json,
	.readiness = TD_READY_WHEN_PODS_LISTED,
	.remote_drain = {.needs_ready_pod = false, .rank_max = SIDECAR_TURNS_MAX},
	.enqueue = enqueue,
	.add_state = add_state,
};

static const char *getenv_or_empty(const char *name)
{
	const char *value = getenv(name);

	return value ? value : "";
}

bool td_controller_start(const struct td_daemon_args *args, struct td_error *err)
{
	/* These settings are environment variables, because a newer chart may run an older image.
	 * An older image rejects unknown flags, but ignores unknown variables. */
	const char *made_with = getenv_or_empty("TICDC_DRAIN_TEMPLATE");
	const char *token_file = getenv_or_empty("TICDC_DRAIN_SIDECAR_TOKEN");
	struct process *process = td_alloc(sizeof(*process));

	td_settings_load(&process->config, args->options, &args->shared->settings);
	if (!td_daemon_init(&process->daemon, args, &process->config, &role, process, err))
		return false;
	process->controller = td_controller_new(&process->daemon.context, made_with, token_file);
	return td_daemon_start(&process->daemon, err);
}
