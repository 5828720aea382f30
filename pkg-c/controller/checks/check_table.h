/* What each check asks the API server, and how often. */
#ifndef TD_CONTROLLER_CHECK_TABLE_H
#define TD_CONTROLLER_CHECK_TABLE_H

#include "controller/checks/types.h"

extern const struct td_check_type td_check_types[TD_CHECK_COUNT];

/* Returns the periods for the LIST of a kind of workload that may own the pods, if there are
 * `kinds` such kinds. While the rollout is idle, they share one LIST in 80 s. */
struct td_check_timing td_owner_list_timing(int kinds);

/* True if the sidecars' token differs from the token that was tried last. It reads the file. */
bool td_checks_token_has_changed(const struct td_prechecks *prechecks);

#endif
