/* `ticdc-drain-sidecar wait [PORT]`: the preStop hook of the sidecar's container, which has no
 * curl. */
#ifndef HOOK_H
#define HOOK_H

/* Sends the hook's request to the sidecar's HTTP server on this local port, and waits until the
 * sidecar allows the container to stop. Returns the exit status. Gives up after 60 failed tries. */
int wait_at_gate(const char *port);

#endif
