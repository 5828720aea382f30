/* ticdc-drain-sidecar: reads the configuration and runs the daemon (pkg-c/daemon/app.h) below a
 * first process that starts it again. */
#include "daemon/app.h"

#include "hook.h"
#include "supervise.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#ifndef TD_VERSION
#define TD_VERSION "unknown"
#endif

int main(int argc, char **argv)
{
	struct td_config config;
	struct td_error err;
	bool show_help, show_version;
	int status = 2;

	(void)signal(SIGPIPE,
		     SIG_IGN); /* a peer that goes away is an error of the write, not our end */
	if (argc >= 2 && strcmp(argv[1], "wait") == 0)
		return wait_at_gate(argc > 2 ? argv[2] : "8321");
	if (td_config_load(&config, argc, argv, &show_help, &show_version, &err) != TD_OK) {
		(void)fprintf(stderr, "ticdc-drain-sidecar: %s\n", err.text);
	} else if (show_help) {
		td_config_print_help(stdout);
		status = 0;
	} else if (show_version) {
		puts("ticdc-drain-sidecar " TD_VERSION);
		status = 0;
	} else {
		status = supervise(&config, TD_VERSION);
	}
	td_config_done(&config);
	return status;
}
