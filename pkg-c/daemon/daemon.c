/* Puts the daemon's parts together. Every change of a pod, a DrainRequest or a hook is passed to
 * all parts, and each part reconciles by itself. So nothing depends on which event came first. */
#include "daemon/daemon.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/watchdog.h"
#include "api/drainrequest.h"
#include "controller/pod_info.h"
#include "controller/controller.h"
#include "daemon/drain_api.h"
#include "daemon/endpoints.h"
#include "sidecar/prestop_server.h"
#include "sidecar/local_drain.h"
#include "daemon/request_gc.h"
#include "daemon/readiness.h"
#include "daemon/remote_drain.h"
#include "daemon/still_running.h"
#include "sidecar/settings_probe.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AGAIN_MS 3000 /* what could not start is tried again */

/* What somebody else may have taken away: files, ports. */
enum part { GATE, ACCOUNT, SERVER, PART_COUNT };

struct td_app {
	const struct td_config *options; /* without the settings file */
	struct td_config config;	 /* with it, as far as it leads to TiCDC */
	struct td_config other;		 /* the same, led by what is tried */
	struct td_settings_file *settings;
	const char *version;
	struct td_shared_state *kept;
	struct td_loop *loop;
	struct td_http_client *http;
	struct td_kube_config kube_config;
	struct td_informer *pods, *drains;
	struct td_context context, other_context;
	struct td_error misled;	      /* why the other one leads nowhere */
	struct td_local_drain *local; /* NULL in the controller, whose pod has no TiCDC */
	struct td_gate *gate;
	struct td_readiness *ready;
	struct td_request_gc *housekeeping;
	struct td_remote_drain *remote;
	struct td_still_running *still_running;
	struct td_controller *controller; /* NULL: this is a sidecar */
	struct td_http_server *server;
	struct td_endpoints endpoints;
	struct td_timer *beat, *again;
	struct td_error failures[PART_COUNT]; /* why a part has not started; code TD_OK: it has */
	uint64_t kube_failures;
	bool is_synced;
};

static void enqueue_local_drain(void *userdata)
{
	struct td_app *app = userdata;

	if (app->local)
		td_local_drain_enqueue(app->local);
}

/* ---- informers and signals ---- */

static void enqueue_all(void *userdata)
{
	struct td_app *app = userdata;

	if (!app->is_synced && td_informer_staleness_ms(app->pods) >= 0 &&
	    td_informer_staleness_ms(app->drains) >= 0) {
		app->is_synced = true;
		td_log(TD_LOG_INFO, "synced", NULL);
	}
	td_request_gc_enqueue(app->housekeeping);
	td_remote_drain_enqueue(app->remote);
	td_still_running_enqueue(app->still_running);
	if (app->controller)
		td_controller_enqueue(app->controller);
	enqueue_local_drain(app);
}

static void on_kube_failed(const struct td_error *err, void *userdata)
{
	((struct td_app *)userdata)->kube_failures++;
	td_log(TD_LOG_WARN, "kube_failed", "code", td_error_name(err->code), "error", err->text,
	       NULL);
}

static void on_signal(int signo, void *userdata)
{
	struct td_app *app = userdata;

	td_log(TD_LOG_INFO, "signal", "name", signo == SIGTERM ? "SIGTERM" : "SIGINT", NULL);
	td_loop_stop(app->loop);
}

/* ---- settings ---- */

static void on_settings_changed(void *userdata)
{
	struct td_app *app = userdata;

	td_log(TD_LOG_INFO, "settings_changed", "file", app->config.settings, NULL);
	td_loop_stop(app->loop);
}

static void refuse_settings(const struct td_app *app, const struct td_error *err,
			    const char *what_stays)
{
	char text[2 * sizeof(err->text)];

	(void)snprintf(text, sizeof(text), "%s; %s", err->text, what_stays);
	td_log(TD_LOG_WARN, "settings_refused", "message", text, NULL);
	td_event_record(&app->context, "Warning", "WrongSettings", text);
}

static void on_settings_refused(const struct td_error *err, void *userdata)
{
	const struct td_app *app = userdata;

	refuse_settings(app, err,
			app->kept->settings.len ? "the previous settings stay in use"
						: "the sidecar uses its options alone");
}

/* What leads to TiCDC stays until other settings have led there, too. In a container that starts
 * again it is the options: the file may have become wrong in the meantime. */
static void load_settings(struct td_app *app)
{
	struct td_shared_state *kept = app->kept;

	td_settings_load(&app->config, app->options, &kept->settings);
	td_settings_restore(&app->other, app->options, &kept->connection_settings);
	if (!app->options->preflight) /* there is no TiCDC that could answer */
		td_config_swap_connection(&app->config, &app->other);
}

static void on_tried(const struct td_error *err, void *userdata)
{
	struct td_app *app = userdata;

	if (err->code == TD_OK) {
		app->kept->connection_settings = app->kept->settings;
		on_settings_changed(app);
	} else if (td_readiness_ticdc_responds(app->ready) &&
		   strcmp(app->misled.text, err->text) != 0) {
		refuse_settings(app, err, "the previous settings stay in use");
		app->misled = *err;
	}
}

static void tell_failure(const struct td_app *app, const struct td_error *err)
{
	td_log(TD_LOG_ERROR, "not_started", "error", err->text, NULL);
	td_event_record(&app->context, "Warning", "NotReady", err->text);
}

static void beat(void *userdata)
{
	struct td_app *app = userdata;

	app->kept->heartbeats++;
	td_timer_arm(app->beat, TD_HEARTBEAT_MS);
}

/* NULL: nothing. */
static const char *find_failure(const struct td_app *app)
{
	for (int i = 0; i < PART_COUNT; i++)
		if (app->failures[i].code != TD_OK)
			return app->failures[i].text;
	return NULL;
}

static void tell_endpoints(struct td_endpoints_state *ret, void *userdata)
{
	static const struct td_core idle;
	const struct td_app *app = userdata;
	const char *failure = find_failure(app),
		   *missing = td_readiness_not_ready_reason(app->ready);

	*ret = (struct td_endpoints_state){
		.version = app->version,
		.not_ready = missing && failure ? failure : missing,
		.not_drainable = failure ? failure : td_readiness_not_drainable_reason(app->ready),
		.core = app->local ? td_local_drain_core(app->local) : &idle,
		.drains = app->drains,
		.wall_ms = td_loop_wall_ms(app->loop),
		.kube_failures = app->kube_failures,
		.is_controller = app->controller != NULL,
		.protection_lost =
			app->controller && td_controller_protection_lost(app->controller),
		.settings_are_valid =
			td_settings_file_is_valid(app->settings) && app->misled.code == TD_OK,
		.hook_waits = td_gate_waiting_since_ms(app->gate, TD_HOOK_TICDC) != INT64_MAX};
}

/* ---- putting it together. Nothing is taken apart: it all ends with the process ---- */

static const char *given(const char *option)
{
	return option[0] ? option : NULL;
}

/* By the environment and not by options, or the image of an older release would not start with
 * them. */
static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value ? value : "";
}

static struct td_informer *follow(struct td_app *app, const struct td_kube_resource *resource,
				  const char *label_selector, size_t value_size,
				  void (*project)(const json_t *object, void *value))
{
	return td_informer_new(
		app->loop, app->context.kube,
		&(struct td_informer_options){.resource = resource,
					      .namespace_ = app->kube_config.namespace_,
					      .label_selector = label_selector,
					      .value_size = value_size,
					      .transform = project,
					      .changed = enqueue_all,
					      .failed = on_kube_failed,
					      .userdata = app});
}

static struct td_context make_context(const struct td_app *app, struct td_kube_client *kube,
				      const struct td_config *config)
{
	const struct td_ticdc_options ticdc = {
		.tls = {given(config->ticdc_ca), given(config->ticdc_cert),
			given(config->ticdc_key)},
		.user = given(config->ticdc_user),
		.user_file = given(config->ticdc_user_file),
		.password_file = given(config->ticdc_password_file),
	};

	return (struct td_context){.config = config,
				   .loop = app->loop,
				   .kube = kube,
				   .ticdc = td_ticdc_client_new(app->http, &ticdc),
				   .namespace_ = app->kube_config.namespace_,
				   .pod_name = config->pod_name,
				   .pod_uid = config->pod_uid,
				   .process = {config->ticdc_server_name[0]
						       ? config->ticdc_server_name
						       : config->ticdc_address,
					       config->ticdc_address, config->pod_ip}};
}

static void fill_contexts(struct td_app *app)
{
	struct td_kube_client *kube =
		td_kube_client_new(app->http, &app->kube_config, "User-Agent: ticdc-drain-sidecar");
	struct td_context *context = &app->context;

	*context = make_context(app, kube, &app->config);
	app->other_context = make_context(app, kube, &app->other);
	if (app->config.preflight)
		app->pods = follow(app, &td_pods, app->config.pod_selector,
				   sizeof(struct td_pod_info), td_pod_info_from_json);
	else
		app->pods = follow(app, &td_pods, app->config.pod_selector, sizeof(struct td_pod),
				   td_pod_from_json);
	context->pods = app->pods;
	context->drains = app->drains =
		follow(app, &td_drainrequests, NULL, sizeof(struct td_drainrequest),
		       td_drainrequest_from_json);
}

static bool start_server(struct td_app *app, struct td_error *err)
{
	const struct td_config *config = &app->config;
	const struct td_http_server_options options = {.listen = config->listen,
						       .certificate_file = given(config->tls_cert),
						       .key_file = given(config->tls_key),
						       .idle_timeout_s = 10};

	app->endpoints = (struct td_endpoints){.get_state = tell_endpoints, .userdata = app};
	app->server = td_http_server_new(app->loop, &options, err);
	if (!app->server) {
		td_error_wrap(err, "/readyz and /metrics are not served");
		return false;
	}
	td_endpoints_register(&app->endpoints, app->server);
	if (config->drain_api)
		td_drain_api_register(&app->context, app->server);
	return true;
}

static bool start_part(struct td_app *app, enum part part, struct td_error *err)
{
	switch (part) {
	case GATE:
		return td_gate_listen(app->gate, (int)app->config.gate_port, err);
	case ACCOUNT:
		if (td_kube_config_check_service_account(&app->kube_config, err) == TD_OK)
			return true;
		td_error_wrap(err, "the sidecar has no account (kubectl ticdc-drain check)");
		return false;
	case SERVER:
		return start_server(app, err);
	case PART_COUNT:
		break;
	}
	return true;
}

/* Each for itself: a drain goes on with what there is, and the rest may come at any time. */
static void start_parts(void *userdata)
{
	struct td_app *app = userdata;

	for (int i = 0; i < PART_COUNT; i++) {
		struct td_error *before = &app->failures[i], now;

		if (before->code == TD_OK)
			continue;
		if (start_part(app, (enum part)i, &now))
			td_error_clear(&now);
		else if (strcmp(before->text, now.text) != 0)
			tell_failure(app, &now);
		*before = now;
	}
	if (find_failure(app))
		td_timer_arm(app->again, AGAIN_MS);
}

static struct td_local_drain *new_local_drain(const struct td_app *app)
{
	const struct td_local_drain_options options = {.context = &app->context,
						       .gate = app->gate,
						       .termination = &app->kept->termination,
						       .process = &app->kept->process,
						       .network = &app->kept->network,
						       .family = &app->kept->family};

	return td_local_drain_new(&options);
}

static bool start(struct td_app *app, struct td_error *err)
{
	const struct td_context *context = &app->context;
	struct td_shared_state *kept = app->kept;

	load_settings(app);
	td_log_set_level((enum td_log_level)td_log_level_from_text(
		app->config.log_level)); /* checked by then */
	app->beat = td_timer_new(app->loop, beat, app);
	app->again = td_timer_new(app->loop, start_parts, app);
	if (td_kube_config_load(&app->kube_config, app->config.service_account, kept->namespace_,
				err) != TD_OK)
		return false;
	app->http = td_http_client_new(app->loop);
	fill_contexts(app);
	app->settings = td_settings_file_new(
		&(struct td_settings_file_options){.loop = app->loop,
						   .config = app->options,
						   .in_use = &kept->settings,
						   .changed = on_settings_changed,
						   .refused = on_settings_refused,
						   .userdata = app});
	app->ready = td_readiness_new(context, &kept->was_ready, &kept->family);
	app->housekeeping = td_request_gc_new(context);
	app->remote = td_remote_drain_new(context);
	app->still_running = td_still_running_new(context);
	app->gate = td_gate_new(app->loop, context->namespace_, context->pod_name, &kept->network,
				enqueue_local_drain, app);
	if (app->config.preflight)
		app->controller = td_controller_new(context, variable("TICDC_DRAIN_TEMPLATE"),
						    variable("TICDC_DRAIN_SIDECAR_TOKEN"));
	else
		app->local = new_local_drain(app);
	if (app->local && !td_config_connection_equal(&app->config, &app->other))
		(void)td_settings_probe_new(&app->other_context, &app->config, on_tried, app);
	td_loop_on_signal(app->loop, SIGTERM, on_signal, app);
	td_loop_on_signal(app->loop, SIGINT, on_signal, app);
	for (int i = 0; i < PART_COUNT; i++)
		app->failures[i] = (struct td_error){.code = TD_ERR_CANCELLED};
	start_parts(app);
	*err = app->failures[GATE];
	if (err->code != TD_OK && !kept->heartbeats)
		return false; /* no hook could ever have waited here */
	beat(app);	      /* the first one says that nothing is wrong with the configuration */
	return true;
}

struct td_app *td_app_start(struct td_loop *loop, const struct td_config *options,
			    const char *version, struct td_shared_state *kept, struct td_error *err)
{
	struct td_app *app = td_alloc(sizeof(*app));

	app->options = options;
	app->version = version;
	app->kept = kept;
	app->loop = loop;
	if (!start(app, err))
		return NULL; /* NOLINT(clang-analyzer-unix.Malloc): the process exits */
	td_log(TD_LOG_INFO, "started", "version", version, "pod", app->config.pod_name, "ticdc",
	       app->config.ticdc_address, NULL);
	return app;
}

int td_app_run(const struct td_config *options, const char *version, struct td_shared_state *kept)
{
	struct td_loop *loop = td_loop_new();
	struct td_error err;

	if (!td_app_start(loop, options, version, kept, &err)) {
		td_log(TD_LOG_ERROR, "start_failed", "error", err.text, NULL);
		return 1;
	}
	td_loop_run(loop);
	return 0;
}
