/* The Lease of a TiCDC cluster. managed/ elects its holder, and incident/ keeps notes in it. */
#ifndef TD_API_LEASE_H
#define TD_API_LEASE_H

#include "core/types.h"
#include "kube/client.h"
#include "settings/config.h"

extern const struct td_kube_resource td_leases;

void td_lease_format_name(const struct td_config *config, char into[TD_NAME_MAX]);

#endif
