/* Finds the chart values that the user must still set, because the controller can see them in the
 * pods but cannot apply them: the Secret for TiCDC's TLS, and a podSelector if the pods belong to
 * several TiCDC clusters. It does no I/O. */
#ifndef TD_CONTROLLER_MISSING_VALUES_H
#define TD_CONTROLLER_MISSING_VALUES_H

#include "controller/snapshot.h"

struct td_missing_values_input {
	const struct td_snapshot *snapshot;
	const struct td_config *config;
	const struct td_helm_release *release;
	const char *namespace_;
};

/* Returns true if values are missing. *ret is then a False condition. Its message names all of the
 * values, and ends with a helm command that sets them. */
bool td_find_missing_values(const struct td_missing_values_input *input, struct td_condition *ret);

/* Returns how many TiCDC clusters the pods belong to. That is 1 unless their labels name several
 * TiDB clusters, and TiCDC does not list captures of all of those as one cluster. */
size_t td_count_ticdc_clusters(const struct td_snapshot *snapshot);

#endif
