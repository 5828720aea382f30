/* Finds the Helm values that the user must still set: the Secret for TiCDC's TLS, and a podSelector
 * if the pods belong to several TiCDC clusters. The controller infers these values from the pods,
 * but only the user can change the Helm release. This module does no I/O. */
#ifndef TD_CONTROLLER_MISSING_VALUES_H
#define TD_CONTROLLER_MISSING_VALUES_H

#include "controller/plan/snapshot.h"

struct td_missing_values_input {
	const struct td_snapshot *snapshot;
	const struct td_config *config;
	const struct td_helm_release *release;
	const char *namespace_;
};

enum td_values {
	TD_VALUES_COMPLETE,
	/* A Helm value, such as the TLS Secret's name, may be missing. Whether it is needed depends
	 * on responses from TiCDC that have not arrived yet. */
	TD_VALUES_IN_DOUBT,
	TD_VALUES_MISSING,
};

/* Decides whether required Helm values are not set. For TD_VALUES_MISSING, *ret is a False
 * condition, whose message lists the missing values and a helm command that sets them. */
enum td_values td_find_missing_values(const struct td_missing_values_input *input,
				      struct td_condition *ret);

/* Returns how many TiCDC clusters the pods belong to. TidbClusters that share a PD form one TiCDC
 * cluster, so this can be 1 even if the pods' cluster labels differ. */
size_t td_count_ticdc_clusters(const struct td_snapshot *snapshot, const struct td_config *config);

#endif
