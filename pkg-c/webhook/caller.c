/* Implements caller.h. */
#include "webhook/caller.h"

#include "base/json.h"

#include <openssl/crypto.h>
#include <string.h>

/* A path that was found needs no new read for this long. That also serves an API server that has
 * yet to load a new path. */
#define VALID_MS 60000
/* A read that hangs leaves the next read a part of the 3 s for which the API server waits. */
#define READ_TIMEOUT_MS 2000

static const struct td_kube_resource resource = {"admissionregistration.k8s.io", "v1",
						 "mutatingwebhookconfigurations"};

/* The system chart's configurations. Their paths differ while a new rendering is being applied, and
 * either works without the other. */
static const char *const configurations[] = {"00-ticdc-drain-system", "ticdc-drain-system"};
#define CONFIGURATION_COUNT (sizeof(configurations) / sizeof(configurations[0]))

void td_caller_set_secret(struct td_caller *caller, const char *secret, size_t len)
{
	memset(caller->secret, 0, sizeof(caller->secret));
	if (len < sizeof(caller->secret))
		memcpy(caller->secret, secret, len);
}

/* The time of the comparison does not show how much of a guess was right. */
static bool knows(const struct td_caller *caller, const char *secret)
{
	size_t len = strlen(secret);

	return len > 0 && len == strlen(caller->secret) &&
	       CRYPTO_memcmp(caller->secret, secret, len) == 0;
}

bool td_caller_is_known(const struct td_caller *caller)
{
	const struct td_callers *callers = caller->callers;

	if (caller->is_confirmed)
		return true;
	return td_loop_now_ms(callers->loop) < callers->valid_until_ms &&
	       knows(caller, callers->secret);
}

static bool knows_path_in(const struct td_caller *caller, const json_t *configuration)
{
	const json_t *webhook;
	size_t i;

	json_array_foreach (td_json_get_path(configuration, "webhooks"), i, webhook) {
		const char *path = td_json_get_string_or(webhook, "clientConfig.service.path", "");

		if (path[0] == '/' && knows(caller, path + 1))
			return true;
	}
	return false;
}

static void read_configuration(struct td_caller *caller);

static void on_configuration(json_t *configuration, const struct td_error *err, void *userdata)
{
	struct td_caller *caller = userdata;
	struct td_callers *callers = caller->callers;

	caller->call = NULL;
	if (knows_path_in(caller, configuration)) {
		caller->is_confirmed = true;
		memcpy(callers->secret, caller->secret, sizeof(callers->secret));
		callers->valid_until_ms = td_loop_now_ms(callers->loop) + VALID_MS;
		caller->done(err, caller->userdata);
		return;
	}
	if (err->code != TD_OK && err->http_status != 404)
		caller->err = *err;
	caller->configuration++;
	if (caller->configuration < CONFIGURATION_COUNT) {
		read_configuration(caller);
		return;
	}
	/* Another caller's read may have found the same path meanwhile. */
	caller->is_confirmed = td_caller_is_known(caller);
	caller->done(&caller->err, caller->userdata);
}

static void read_configuration(struct td_caller *caller)
{
	const struct td_kube_request request = {.verb = TD_KUBE_GET,
						.resource = &resource,
						.is_cluster_scoped = true,
						.name = configurations[caller->configuration],
						.timeout_ms = READ_TIMEOUT_MS};

	caller->call = td_kube_start(caller->callers->kube, &request, on_configuration, caller);
}

void td_caller_check(struct td_caller *caller)
{
	read_configuration(caller);
}

void td_caller_cancel(struct td_caller *caller)
{
	caller->call = td_kube_cancel(caller->call);
}
