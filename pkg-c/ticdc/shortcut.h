/* Knows whether requests can go straight to TiCDC's coordinator. It does no I/O. Only files of
 * ticdc/ include this header.
 *
 * With TLS, a request that TiCDC may forward must close its connection (call.c), so the next needs
 * a handshake. The default CPU limit pays for about 25 of those a second. A request that goes to
 * the coordinator itself can keep its connection.
 *
 * The shortcut only learns from the responses that the client gets anyway. It leads to an address
 * only after the coordinator has responded there. So a NetworkPolicy, or a name that no longer
 * resolves, delays no request. */
#ifndef TD_TICDC_SHORTCUT_H
#define TD_TICDC_SHORTCUT_H

#include "ticdc/endpoint.h"
#include "ticdc/types.h"

constexpr size_t TD_SHORTCUT_ENDPOINTS_MAX = 8;

/* The struct starts zeroed. An endpoint is known by its td_shortcut_key(). */
struct td_shortcut {
	/* True if the last process that showed its architecture had the new one. */
	bool is_new_architecture;
	/* The coordinator of the last list of captures. Its ID is "" if that list had none. */
	struct td_capture coordinator;
	/* The last endpoints whose lists have named it. Any other may be in another cluster. */
	uint64_t endpoints[TD_SHORTCUT_ENDPOINTS_MAX];
	size_t endpoint_count;
	/* True if the coordinator has responded at its listed address. */
	bool is_reachable;
	/* Another endpoint at which it has responded, such as the pod's own, or 0. */
	uint64_t own_endpoint;
	/* When a list or a response last showed that it coordinates. */
	int64_t confirmed_ms;
};

enum td_shortcut_kind {
	TD_SHORTCUT_NONE,
	/* The endpoint is the coordinator. */
	TD_SHORTCUT_AT_ENDPOINT,
	/* The coordinator is at shortcut->coordinator.address. */
	TD_SHORTCUT_AT_ADDRESS,
};

uint64_t td_shortcut_key(const struct td_ticdc_endpoint *endpoint);

/* Records the list of captures that an endpoint has returned. */
void td_shortcut_note_captures(struct td_shortcut *shortcut, uint64_t endpoint,
			       const struct td_capture *captures, size_t count, int64_t now_ms);

/* Records that the process with this capture ID has responded at an endpoint. */
void td_shortcut_note_process(struct td_shortcut *shortcut, uint64_t endpoint, const char *id);

/* Closes the shortcut until the coordinator responds again. */
void td_shortcut_close(struct td_shortcut *shortcut);

/* Returns where the coordinator of this endpoint's cluster can be asked. */
enum td_shortcut_kind td_shortcut_find(const struct td_shortcut *shortcut, uint64_t endpoint,
				       int64_t now_ms);

#endif
