/* Chooses the next port, IP or TLS name after a connection to TiCDC has failed. It does no I/O.
 * Only files of ticdc/ include this header. */
#ifndef TD_TICDC_ROUTE_H
#define TD_TICDC_ROUTE_H

#include "base/error.h"
#include "ticdc/endpoint.h"

/* The address and the TLS name that a call uses now, and the fallbacks that it has left. */
struct td_ticdc_route {
	/* The "host:port" in the URL. It is "" if the endpoint's name or address was too long. */
	char name[TD_ADDRESS_MAX];
	/* The "host:port" to connect to, or "" to connect to the host in the URL. */
	char connect_to[TD_ADDRESS_MAX];
	/* Which TLS name is in use. 0 is the endpoint's name. 1 and up are the fallback names, such
	 * as HOSTNAME.SUBDOMAIN.NAMESPACE.svc. */
	unsigned name_index;

	unsigned rejected_names;
	/* The endpoint's own port while the fallback port is in use. Otherwise 0. */
	uint16_t first_port;
	char endpoint_name[TD_ADDRESS_MAX];
	struct td_ticdc_fallbacks fallbacks;
};

/* Initializes *route for the endpoint. name_index chooses the TLS name to try first, if the
 * endpoint has several. Pass the index that worked last, to save a failed handshake. */
void td_ticdc_route_init(struct td_ticdc_route *route, const struct td_ticdc_endpoint *endpoint,
			 unsigned name_index);

/* Picks the next port, IP or TLS name for a retry after `err`. Returns false if none is left, or if
 * TiCDC may have received the request. */
bool td_ticdc_route_advance(struct td_ticdc_route *route, const struct td_error *err);

#endif
