/* The code that the sidecar and the controller have in common: the clients and caches, the settings
 * file, the HTTP endpoints, and the draining of pods whose own sidecar has failed.
 *
 * A daemon has one of two "roles": sidecar or controller. Each embeds a struct td_daemon, and
 * describes its own behavior in a struct td_daemon_role. A daemon is never freed, because it lives
 * as long as the process. */
#ifndef TD_DAEMON_DAEMON_H
#define TD_DAEMON_DAEMON_H

#include "api/pod_endpoint.h"
#include "core/core.h"
#include "daemon/endpoints.h"
#include "daemon/fault.h"
#include "daemon/off_switch.h"
#include "remote/remote_drain.h"
#include "api/termination.h"
#include "kube/config.h"
#include "settings/config.h"
#include "settings/reload.h"

/* What the sidecar's readiness checks have found since its container started. */
struct td_readiness_memory {
	/* When the checks first began. */
	int64_t started_ms;
	/* True once all checks have passed. */
	bool has_passed;
	/* True once they have, or a fault or the off switch has let the pod be Ready. */
	bool is_ready;
	struct td_fault fault;
};

/* The state that survives a restart of the daemon. The supervisor (the parent process, which
 * restarts the daemon) keeps it in shared memory. It starts zeroed. */
struct td_shared_state {
	/* The event loop keeps increasing this counter, so that the supervisor can detect a hang.
	 * It is 0 until the first successful start in this container. */
	uint64_t heartbeats;
	struct td_termination termination;
	struct td_readiness_memory readiness;
	/* The last position of the off switch. */
	bool is_switched_off;
	/* Which kind of drain API the local TiCDC has. The readiness check detects it. */
	enum td_family family;
	struct td_core_snapshot process;
	/* The settings in use: the last valid file, and the known keys of later files. */
	struct td_settings_text settings;
	/* The last settings with which TiCDC could be reached. If they are empty, the
	 * command-line options say how to connect. */
	struct td_settings_text connection_settings;
	/* The pod's namespace, or "" if it was never read. */
	char namespace_[TD_NAMESPACE_MAX];
	enum td_network network;
	/* TiCDC's port and DNS name, from this pod's spec. They are saved so that a restarted
	 * daemon process can find TiCDC even while the API server is down. */
	struct td_ticdc_hints ticdc_hints;
	/* The pod's IP, from its status, or "". It is saved for the same reason. */
	char pod_ip[TD_IP_MAX];
	struct td_login_pause login_pause;
	/* A new user that is on trial has its own pause, so its refusal cannot delay a drain. */
	struct td_login_pause candidate_login_pause;
};

/* The arguments for starting a role (the sidecar or the controller). All pointers are borrowed. */
struct td_daemon_args {
	struct td_loop *loop;
	/* The command-line options, without the settings file. */
	const struct td_config *options;
	const char *version;
	struct td_shared_state *shared;
};

/* Starts the sidecar or the controller. Returns false with *err set on failure. */
typedef bool (*td_daemon_start_fn)(const struct td_daemon_args *args, struct td_error *err);

struct td_daemon_role {
	/* The size of a value in the pod cache, and the function that fills it from a pod's JSON.
	 * The value must begin with a struct td_pod. */
	size_t pod_size;
	void (*pod_from_json)(const json_t *object, void *value);
	struct td_remote_drain_options remote_drain;
	/* Is called when a pod or a DrainRequest has changed. */
	void (*enqueue)(void *userdata);
	/* Adds what only the role knows to the health and metrics responses, such as whether it is
	 * ready. */
	void (*add_state)(struct td_endpoints_state *state, void *userdata);
	/* Opens the sidecar's or controller's own port, and is retried until it succeeds. NULL if
	 * there is no such port. */
	bool (*listen)(void *userdata, struct td_error *err);
};

/* The parts of a daemon that can fail to start. A failed part is retried. */
enum td_daemon_part { TD_PART_ROLE_PORT, TD_PART_SERVICE_ACCOUNT, TD_PART_SERVER, TD_PART_COUNT };

/* The code of the sidecar and of the controller may read `args` and `context`. The other
 * fields are private to daemon.c. */
struct td_daemon {
	struct td_daemon_args args;
	struct td_context context;
	/* The role starts it, when it knows its release. */
	struct td_off_switch off_switch;
	/* The sidecar tells it when it is the last. */
	struct td_resumer *resumer;

	/* The context's configuration, into which the daemon writes the switch's position. */
	struct td_config *config;
	const struct td_daemon_role *role;
	void *userdata;
	struct td_pod_endpoint local_endpoint;
	struct td_http_client *http;
	struct td_kube_config kube_config;
	struct td_settings_file *settings;
	struct td_request_gc *request_gc;
	struct td_remote_drain *remote_drain;
	struct td_still_running *still_running;
	struct td_jump_watch *jump_watch;
	struct td_endpoints endpoints;
	struct td_timer *heartbeat_timer, *retry_timer;
	/* The startup error of each component, such as the HTTP server. TD_OK if it is running. */
	struct td_error failures[TD_PART_COUNT];
	uint64_t kube_failures;
	bool is_synced;
};

/* Sets up what the sidecar and the controller have in common, such as clients and caches. It calls
 * none of the callbacks in `role` yet. `config` must outlive the daemon. */
bool td_daemon_init(struct td_daemon *daemon, const struct td_daemon_args *args,
		    struct td_config *config, const struct td_daemon_role *role, void *userdata,
		    struct td_error *err);

/* Opens the ports, and starts the heartbeat that the watchdog monitors.
 *
 * Returns false if role->listen() fails on the daemon's first start in this container. Any other
 * failure is retried in the background. */
bool td_daemon_start(struct td_daemon *daemon, struct td_error *err);

/* Returns a td_context that connects to TiCDC as `config` says, for example to test new settings.
 * The context has no informers. *pause and *storage must outlive it. */
struct td_context td_daemon_new_context(const struct td_daemon *daemon,
					const struct td_config *config,
					struct td_login_pause *pause,
					struct td_pod_endpoint *storage);

/* Ends the process, so that the supervisor starts the next process with the new settings. */
void td_daemon_restart(struct td_daemon *daemon);

/* Logs and records that new settings are not used, and why. */
void td_daemon_reject_settings(const struct td_daemon *daemon, const struct td_error *err);

/* Calls `start` to create the sidecar or the controller, and runs it until SIGTERM, SIGINT or
 * td_daemon_restart(). Returns the exit status. */
int td_daemon_run(td_daemon_start_fn start, const struct td_config *options, const char *version,
		  struct td_shared_state *shared);

#endif
