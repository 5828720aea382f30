/* `ticdc-drain-sidecar wait [PORT]`: the preStop hook of the sidecar's container, which has no
 * curl. */
#ifndef HOOK_H
#define HOOK_H

/* Waits until the gate releases the hook, and returns the exit status. Gives up after 60 failed
 * tries. */
int wait_at_gate(const char *port);

#endif
