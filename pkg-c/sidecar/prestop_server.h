/* The gate: what the preStop hooks wait at. Plain HTTP, on loopback alone, so that only this pod's
 *containers reach it.
 *
 *	GET /stop		TiCDC's container: curl, with the options of
 *manifests/statefulset.yaml GET /stop/sidecar	the sidecar's own container: ticdc-drain-sidecar
 *wait
 *
 * The answer is held back, with a line of progress every 2 s. Its regular end is the permission to
 *stop; on any other end the connection is cut, so that the hook asks again. A hook that comes
 *again, or a second one, is told the same. Nothing is remembered: who comes later waits anew.
 *
 * A hook belongs to the pod that it runs in. On the node's own network the port may be another
 *pod's: there, and only there, a hook with a header "Pod: NAMESPACE/NAME" of another pod is
 *refused. Elsewhere that name is one from before the pod was copied or restored. */
#ifndef TD_SIDECAR_PRESTOP_SERVER_H
#define TD_SIDECAR_PRESTOP_SERVER_H

#include "api/pod.h"
#include "base/error.h"
#include "net/loop.h"

enum td_hook { TD_HOOK_TICDC, TD_HOOK_SIDECAR, TD_HOOK_COUNT };

struct td_gate;

/* Creates the gate. The names and *network are borrowed, and may change. changed is called when a
 * hook has arrived or has disconnected. */
struct td_gate *td_gate_new(struct td_loop *loop, const char *namespace_, const char *pod_name,
			    const enum td_network *network, void (*changed)(void *userdata),
			    void *userdata);

/* Starts to accept hooks. Returns false with *err set, as when the port is in use. It may be
 * retried. */
bool td_gate_listen(struct td_gate *gate, int port, struct td_error *err);

/* Aborts the waiting hooks and frees the gate. Accepts NULL, and returns NULL. */
struct td_gate *td_gate_free(struct td_gate *gate);

/* Returns since when this hook has waited without a break, or INT64_MAX if it does not wait. */
int64_t td_gate_waiting_since_ms(const struct td_gate *gate, enum td_hook hook);

/* Sets the line of progress that the waiting hooks receive. */
void td_gate_set_progress(struct td_gate *gate, const char *text);

/* Releases all waiting connections of this hook, with text as the last line. */
void td_gate_release(struct td_gate *gate, enum td_hook hook, const char *text);

#endif
