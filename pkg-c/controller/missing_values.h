/* Finds the Helm values that the user must still set: the Secret for TiCDC's TLS, and a podSelector
 * if the pods belong to several TiCDC clusters. The controller infers these values from the pods,
 * but only the user can change the Helm release. This module does no I/O. */
#ifndef TD_CONTROLLER_MISSING_VALUES_H
#define TD_CONTROLLER_MISSING_VALUES_H

#include "controller/snapshot.h"

struct td_missing_values_input {
	const struct td_snapshot *snapshot;
	const struct td_config *config;
	const struct td_helm_release *release;
	const char *namespace_;
};

/* Returns true if required Helm values are not set. *ret is then a False condition, whose message
 * lists the missing values and a helm command that sets them. */
bool td_find_missing_values(const struct td_missing_values_input *input, struct td_condition *ret);

/* Returns how many TiCDC clusters the pods belong to, judged by the pods' labels. Returns 1 if
 * TiCDC itself lists captures from all of them as one cluster. */
size_t td_count_ticdc_clusters(const struct td_snapshot *snapshot);

#endif
