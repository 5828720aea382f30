/* The gate: the HTTP server at which the preStop hooks wait until the drain is over. It speaks
 * plain HTTP and listens only on loopback, so that only this pod's containers reach it.
 *
 * GET /stop is for TiCDC's container: curl, with the options in manifests/statefulset.yaml.
 * GET /stop/sidecar is for the sidecar's own container: `ticdc-drain-sidecar wait`.
 *
 * The response streams a line of progress every 2 s. To "release" a hook, the gate ends every open
 * response for that hook's path. The hook then exits, and its container may stop. A hook that
 * arrives later waits again. If the daemon ends first, the connection breaks, and the hook
 * retries.
 *
 * A hook sends the header "Pod: NAMESPACE/NAME". On the host network a hook can reach another pod's
 * gate, so the gate rejects a wrong name. On the pod network this cannot happen, and the name is
 * not checked. The check would reject a copied or restored pod, whose hook command still has the
 * old name. */
#ifndef TD_SIDECAR_GATE_H
#define TD_SIDECAR_GATE_H

#include "api/pod.h"
#include "base/error.h"
#include "net/loop.h"

enum td_hook { TD_HOOK_TICDC, TD_HOOK_SIDECAR, TD_HOOK_COUNT };

struct td_gate;

/* Creates the gate, the HTTP server at which the preStop hooks wait. namespace_, pod_name and
 * *network are borrowed, and their values may change later. The callback `changed` runs when a hook
 * has arrived or has disconnected. */
struct td_gate *td_gate_new(struct td_loop *loop, const char *namespace_, const char *pod_name,
			    const enum td_network *network, void (*changed)(void *userdata),
			    void *userdata);

/* Starts to listen for the HTTP requests of the preStop hooks. Returns false and sets *err on
 * failure, for example if the port is in use. The caller may then try again. */
bool td_gate_listen(struct td_gate *gate, int port, struct td_error *err);

/* Returns when this preStop hook began to wait at the server, or INT64_MAX if it is not waiting. */
int64_t td_gate_waiting_since_ms(const struct td_gate *gate, enum td_hook hook);

/* Sets the progress message that is streamed to the waiting preStop hooks. */
void td_gate_set_progress(struct td_gate *gate, const char *text);

/* Lets the given preStop hook return, by ending its HTTP response. `text` is sent as the last line.
 * If the hook has several connections, all are ended. */
void td_gate_release(struct td_gate *gate, enum td_hook hook, const char *text);

#endif
