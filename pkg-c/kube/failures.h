/* Follows requests that fail in a row, to tell a lasting failure from a passing one. */
#ifndef TD_KUBE_FAILURES_H
#define TD_KUBE_FAILURES_H

#include "base/error.h"

#include <stdint.h>

/* The requests of one kind that have failed since the last success. Zeroed: none. */
struct td_failures {
	/* The error of the latest request, and when it came. */
	struct td_error last;
	int64_t last_ms;
	/* The time from the first of these failures to the latest. */
	int64_t lasted_ms;
	/* The part of lasted_ms in which the HTTP status has been that of `last`. A denial that
	 * follows an outage has not lasted for as long as the outage. */
	int64_t same_status_ms;
};

/* Notes the result of a request. A success ends the failures. */
void td_failures_note(struct td_failures *failures, const struct td_error *err, int64_t now_ms);

#endif
