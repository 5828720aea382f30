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
	/* New pods must get no sidecar until the values are set. */
	TD_VALUES_MISSING,
	/* The sidecar cannot work in some pods. Other new pods must still get it. */
	TD_VALUES_MISSING_FOR_SOME,
	/* The release serves several TiCDC clusters, and is not known to fail in any of them. */
	TD_VALUES_ADVISED,
};

/* Decides whether Helm values are missing or advised. If so, *ret is the condition PodsFound, whose
 * message lists the values and a helm command that sets them. It is False if values are missing. */
enum td_values td_find_missing_values(const struct td_missing_values_input *input,
				      struct td_condition *ret);

#endif
