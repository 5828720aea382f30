/* The daemon: one loop, in which everything that happens leads to the same look at everything
 * (app.c). */
#ifndef TD_DAEMON_APP_H
#define TD_DAEMON_APP_H

#include "drain/termination.h"
#include "kube/config.h"
#include "settings/config.h"
#include "settings/reload.h"
#include "sidecar/prestop_server.h"

/* What must outlive this process: it lies in memory that the first process shares with the one that
 * it starts again. Starts as {0}. */
struct td_shared_state {
	uint64_t heartbeats; /* grows while the loop turns */
	struct td_termination termination;
	bool was_ready;
	enum td_family family; /* as the readiness check has found it */
	struct td_core_snapshot process;
	struct td_settings_text settings;	     /* in use, but for where they lead: */
	struct td_settings_text connection_settings; /* that is as in these, which have led to
							TiCDC; {0}: as in the options */
	char namespace_[TD_NAMESPACE_MAX];	     /* my pod's; "": never read */
	enum td_network network;
};

struct td_app;

/* Sets the daemon up on this loop. It is never freed: it ends with the process. Returns NULL with
 * *err set if it cannot start. */
struct td_app *td_app_start(struct td_loop *loop, const struct td_config *options,
			    const char *version, struct td_shared_state *kept,
			    struct td_error *err);

/* Runs until SIGTERM or SIGINT, or until the settings change: then it must be started again.
 * Returns the exit status. */
int td_app_run(const struct td_config *options, const char *version, struct td_shared_state *kept);

#endif
