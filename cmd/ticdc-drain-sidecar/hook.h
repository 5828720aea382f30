/* The preStop hook of the sidecar's own container, whose image has no curl: `ticdc-drain-sidecar
 * wait [PORT]`. */
#ifndef HOOK_H
#define HOOK_H

/* Waits at the gate until it is let go; gives up after a minute without one. Returns the exit
 * status. */
int wait_at_gate(const char *port);

#endif
