/* Implements lease.h. */
#include "api/lease.h"

const struct td_kube_resource td_leases = {"coordination.k8s.io", "v1", "leases"};

void td_lease_format_name(const struct td_config *config, char into[TD_NAME_MAX])
{
	td_snprintf_utf8(into, TD_NAME_MAX, "ticdc-drain-%s", config->cluster);
}
