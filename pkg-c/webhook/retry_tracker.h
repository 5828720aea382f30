/* Pods that the API server refuses because of their sidecar: another policy forbids it, a quota has no room for it, the patch does not fit. No webhook
 * is told. But whoever makes the pod asks again at once, and so does the API server: a pod that is asked about again and again is not there yet.
 * It is then made as it came, for TiCDC must start. Pure. */
#ifndef TD_WEBHOOK_RETRY_TRACKER_H
#define TD_WEBHOOK_RETRY_TRACKER_H

#include <stdbool.h>
#include <stdint.h>

/* The pods that were asked about last. Starts as {0}. */
struct td_refusals {
	struct td_asked {
		char pod[320]; /* namespace/name */
		int64_t since_ms;
		int times;
	} asked[64];
};

/* Notes that the API server asks for this pod, by name, to make it. True: it was refused with its sidecar, and is to be tried without. */
bool td_refusals_ask(struct td_refusals *refusals, const char *namespace_, const char *name, int64_t now_ms);

#endif
