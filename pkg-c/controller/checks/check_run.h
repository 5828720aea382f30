/* Runs a check, and says whether its stored result is valid. */
#ifndef TD_CONTROLLER_CHECK_RUN_H
#define TD_CONTROLLER_CHECK_RUN_H

#include "controller/checks/types.h"

/* Returns a hash of all inputs of the check. A stored result is valid only while this hash is
 * unchanged. */
uint64_t td_check_key(const struct check *check);

/* True if every check in the set has a result that has not expired and whose inputs have not
 * changed. */
bool td_checks_are_valid(const struct td_prechecks *prechecks, unsigned set, int64_t now_ms);

/* True if the API server has answered this check, and the check's inputs have not changed since.
 * The answer may have expired. */
bool td_check_is_answered(const struct td_prechecks *prechecks, enum td_check id);

/* Makes check->incoming and err the check's answer. */
void td_check_store(struct check *check, const struct td_error *err, int64_t now_ms);

/* The callback for a check's request. userdata is the check. */
void td_check_on_response(json_t *object, const struct td_error *err, void *userdata);

/* Sends the check's request. If the check needs no request, stores its result immediately and
 * schedules another reconcile. */
void td_check_start(struct check *check, struct td_clock *clock);

/* True if the rollout can go on although the check has failed with this error. */
bool td_check_is_dispensable(const struct check *check, const struct td_error *err);

#endif
