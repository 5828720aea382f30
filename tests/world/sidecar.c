/* The container of a sidecar or a controller: a supervisor that behaves like cmd/ticdc-drain-sidecar/supervise.c, and
 * the real daemon. Below them are the parts of net/ and kube/ that would read the container's
 * environment and files. */
#include "commands.h"

#include "base/memory.h"
#include "base/text.h"
#include "base/watchdog.h"
#include "controller/role.h"
#include "net/file_watch.h"
#include "sidecar/role.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/mman.h>

#define RESTART_MS 200

/* ---- the supervisor ---- */

/* The client of this world sends no password and checks no certificate, but a sidecar reads their files. */
static const char *secret_file(void)
{
	static char path[32];
	int fd;

	if (path[0])
		return path;
	fd = memfd_create("secret", 0);
	if (fd < 0 || dprintf(fd, "secret") < 0)
		abort();
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	return path;
}

static void load_options(const struct pod *pod, struct td_config *ret)
{
	bool has_batch_size = world.traits.has_batches_off || world.traits.has_small_batches;
	char *argv[] = {td_strdup("ticdc-drain-sidecar"),
			td_asprintf("--pod-name=%s", pod->name),
			td_asprintf("--pod-uid=%s", pod->uid),
			td_strdup("--pod-selector=" SELECTOR),
			td_asprintf("--ticdc-address=127.0.0.1:%d", pod->flaw == FLAW_TICDC_PORT ? 1 : TICDC_PORT),
			td_asprintf("--listen=0.0.0.0:%d", metrics_port(pod)),
			has_batch_size ? td_asprintf("--max-batch-size=%d", traits_max_batch_size())
				       : td_strdup("--max-batch-size="),
			world.traits.has_drain_limit ? td_asprintf("--max-drain-seconds=%d", world.traits.drain_limit_s)
						     : td_strdup("--max-drain-seconds="),
			td_asprintf("--pause-lagging-seconds=%s", world.traits.has_pause_off ? "0" : ""),
			td_asprintf("--on-timeout=%s", world.traits.holds_on_timeout ? "Hold" : "Release"),
			td_asprintf("--preflight=%s", is_controller(pod) ? "true" : "false")};
	const int argc = sizeof(argv) / sizeof(argv[0]);
	bool show_help, show_version;
	struct td_error err;

	if (td_config_load(ret, argc, argv, &show_help, &show_version, &err) != TD_OK)
		sim_abort("the sidecar's options are refused: %s", err.text);
	if (world.traits.has_passwords) {
		free(ret->ticdc_password_file);
		ret->ticdc_password_file = td_strdup(secret_file());
	}
	if (world.traits.has_tls) {
		free(ret->ticdc_ca);
		ret->ticdc_ca = td_strdup(secret_file());
	}
	for (int i = 0; i < argc; i++)
		free(argv[i]);
}

/* The C library keeps each value that the variable has had, so each controller keeps its own. */
static void set_environment(const struct pod *pod)
{
	json_t *made_with = made_with_new(pod->version);

	(void)setenv("TICDC_DRAIN_TEMPLATE", json_string_value(made_with), true);
	json_decref(made_with);
}

static void start_daemon(struct pod *pod)
{
	struct daemon *daemon = td_alloc(sizeof(*daemon));
	td_daemon_start_fn start;
	struct td_error err;

	*daemon =
		(struct daemon){.pod = pod, .loop = td_loop_new(), .started_ms = sim_now_ms(), .previous = pod->last_daemon};
	pod->daemon = pod->last_daemon = daemon;
	pod->daemon_due_ms = NEVER;
	if (daemon->previous)
		sim_share_clock(daemon->loop, daemon->previous->loop);
	sim_name_process(daemon->loop, pod->name);
	load_options(pod, &daemon->options);
	set_environment(pod);
	start = daemon->options.preflight ? td_controller_start : td_sidecar_start;
	if (!start(&(struct td_daemon_args){daemon->loop, &daemon->options, "simulated", pod->kept}, &err))
		sim_abort("a daemon does not start: %s", err.text);
}

void sidecar_kill_daemon(struct pod *pod)
{
	if (!pod->daemon)
		return;
	pod->daemon->is_dead = true;
	sim_kill(pod->daemon->loop);
	pod->daemon->kube = api_client_free(pod->daemon->kube);
	pod->daemon = NULL;
	pod->daemon_due_ms = sim_now_ms() + RESTART_MS;
}

void sidecar_freeze(struct pod *pod, int64_t span_ms)
{
	int64_t until_ms = sim_now_ms() + span_ms;

	if (!pod->daemon || is_frozen(pod->daemon))
		return;
	pod->daemon->frozen_until_ms = until_ms;
	sim_freeze(pod->daemon->loop, until_ms);
	if (!has_trouble(pod, TROUBLE_SIDECAR_HUNG) && span_ms > TD_WATCHDOG_TIMEOUT_MS)
		pod->daemon_due_ms = sim_now_ms() + TD_WATCHDOG_TIMEOUT_MS;
}

void sidecar_hang(struct pod *pod, int64_t span_ms)
{
	if (!pod->daemon || is_frozen(pod->daemon))
		return;
	add_trouble(pod, TROUBLE_SIDECAR_HUNG, span_ms);
	sidecar_freeze(pod, span_ms);
}

void sidecar_start(struct pod *pod)
{
	pod->kept = td_alloc(sizeof(*pod->kept));
	pod->trouble_until_ms[TROUBLE_SIDECAR_HUNG] = 0;
	start_daemon(pod);
}

void sidecar_stop(struct pod *pod)
{
	commands_kill_in(pod);
	sidecar_kill_daemon(pod);
	pod->daemon_due_ms = NEVER;
}

void sidecar_tick(struct pod *pod)
{
	if (sim_now_ms() < pod->daemon_due_ms || has_trouble(pod, TROUBLE_SIDECAR_HUNG))
		return;
	if (pod->daemon) {
		sim_trace(pod->name, "* the supervisor kills the hung daemon");
		sidecar_kill_daemon(pod);
	} else {
		start_daemon(pod);
	}
}

/* ---- the daemon's surroundings ---- */

struct daemon *daemon_of_loop(const struct td_loop *loop)
{
	struct command *command;

	FOR_EACH_POD (pod)
		if (pod->daemon && pod->daemon->loop == loop)
			return pod->daemon;
	for (int i = 0; (command = command_at(i)); i++)
		if (command->process.loop == loop)
			return &command->process;
	abort();
}

/* The fake clients need no HTTP client, so the handle only carries the daemon. */
struct td_http_client *td_http_client_new(struct td_loop *loop)
{
	return (struct td_http_client *)daemon_of_loop(loop);
}

struct daemon *daemon_of_http_client(struct td_http_client *http)
{
	return (struct daemon *)http;
}

struct td_kube_client *td_kube_client_new(struct td_http_client *http, const struct td_kube_config *config,
					  const char *user_agent)
{
	struct daemon *daemon = daemon_of_http_client(http);

	(void)config;
	(void)user_agent;
	daemon->kube = api_client_new(daemon->loop, daemon->pod->name, &daemon->pod->link, daemon);
	return daemon->kube;
}

enum td_error_code td_kube_config_load(struct td_kube_config *ret, const char *folder, char namespace_[TD_NAMESPACE_MAX],
				       struct td_error *err)
{
	(void)folder;
	(void)err;
	(void)td_strlcpy_utf8(namespace_, TD_NAMESPACE_MAX, API_NAMESPACE);
	*ret = (struct td_kube_config){.namespace_ = namespace_};
	return TD_OK;
}

enum td_error_code td_kube_config_check_service_account(struct td_kube_config *config, struct td_error *err)
{
	(void)config;
	td_error_clear(err);
	return TD_OK;
}

/* No daemon has a settings file, so none watches a file. */
struct td_file_watch *td_file_watch_new(struct td_loop *loop, const char *path, void (*changed)(void *userdata),
					void *userdata)
{
	(void)loop;
	(void)path;
	(void)changed;
	(void)userdata;
	abort();
}

struct td_file_watch *td_file_watch_free(struct td_file_watch *watch)
{
	assert(!watch);
	return watch;
}
