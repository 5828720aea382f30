/* The program ticdc-drain-sidecar. It reads the options, chooses the role (sidecar, controller or
 * webhook), and runs that role under the supervisor. It is also the sidecar's hook, and has the
 * commands for an incident. */
#include "controller/role.h"
#include "incident/commands.h"
#include "sidecar/role.h"
#include "webhook/server.h"

#include "hook.h"
#include "supervise.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#ifndef TD_VERSION
#define TD_VERSION "unknown"
#endif

static int run_sidecar(const struct td_config *options, struct td_shared_state *shared)
{
	return td_daemon_run(td_sidecar_start, options, TD_VERSION, shared);
}

static int run_controller(const struct td_config *options, struct td_shared_state *shared)
{
	return td_daemon_run(td_controller_start, options, TD_VERSION, shared);
}

static int run_webhook(const struct td_config *options, struct td_shared_state *shared)
{
	return td_webhook_run(options, &shared->heartbeats);
}

static role_fn choose_role(const struct td_config *options)
{
	if (options->webhook)
		return run_webhook;
	return options->preflight ? run_controller : run_sidecar;
}

int main(int argc, char **argv)
{
	struct td_config config;
	struct td_error err;
	bool show_help, show_version;
	int status = 2;

	/* A closed connection shall fail the write, and not end the process. */
	(void)signal(SIGPIPE, SIG_IGN);
	if (argc >= 2 && strcmp(argv[1], "wait") == 0)
		return wait_at_gate(argc > 2 ? argv[2] : "8321");
	if (argc >= 2 && td_is_command(argv[1]))
		td_commands_run((const char *const *)argv + 1);
	if (td_config_load(&config, argc, argv, &show_help, &show_version, &err) != TD_OK) {
		(void)fprintf(stderr,
			      "ticdc-drain-sidecar: %s\nThe program has not started. Correct its "
			      "arguments in the pod's spec, or the Helm value that they come from "
			      "(docs/reference/values.md).\n",
			      err.text);
	} else if (show_help) {
		td_config_print_help(stdout);
		(void)printf("\n%s", td_commands_help);
		status = 0;
	} else if (show_version) {
		puts("ticdc-drain-sidecar " TD_VERSION);
		status = 0;
	} else {
		status = supervise(choose_role(&config), &config);
	}
	td_config_done(&config);
	return status;
}
