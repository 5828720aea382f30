/* Tries the fallback port and IP if TiCDC refuses the connection, and the pod's DNS names if
 * TiCDC's certificate does not match the host name. The certificate is always verified in full. */
#include "ticdc/route.h"

#include "base/text.h"

#include <errno.h>
#include <string.h>

/* The suffixes to append to the pod's DNS name HOSTNAME.SUBDOMAIN.NAMESPACE, in search of a name
 * that TiCDC's certificate contains:
 *
 *   ".svc"                 the name that TiCDC advertises under TiDB Operator v1
 *   no suffix              the name that TiDB Operator v1 and v2 connect to by default
 *   ".svc.cluster.local"   the name that TiDB Operator uses if a cluster domain is set */
static const char *const host_suffixes[] = {".svc", "", ".svc.cluster.local"};
#define NAME_COUNT (1 + sizeof(host_suffixes) / sizeof(host_suffixes[0]))

static void use_name(struct td_ticdc_route *route, unsigned index)
{
	const char *port = strrchr(route->endpoint_name, ':');

	route->name_index = index;
	if (index == 0 || !port)
		memcpy(route->name, route->endpoint_name, sizeof(route->name));
	else
		td_snprintf_utf8(route->name, sizeof(route->name), "%s%s%s", route->fallbacks.host,
				 host_suffixes[index - 1], port);
}

void td_ticdc_route_init(struct td_ticdc_route *route, const struct td_ticdc_endpoint *endpoint,
			 unsigned name_index)
{
	*route = (struct td_ticdc_route){0};
	/* A truncated address could name another host. If either address is too long, empty the
	 * name, so that the request fails. */
	if (!td_strlcpy_utf8(route->endpoint_name, TD_ADDRESS_MAX, endpoint->name) ||
	    !td_strlcpy_utf8(route->connect_to, TD_ADDRESS_MAX, endpoint->connect_to))
		route->endpoint_name[0] = '\0';
	if (endpoint->fallbacks && route->connect_to[0])
		route->fallbacks = *endpoint->fallbacks;
	use_name(route, route->fallbacks.host[0] ? name_index : 0);
}

static void use_port(struct td_ticdc_route *route, uint16_t port)
{
	td_ticdc_address_set_port(route->endpoint_name, port);
	td_ticdc_address_set_port(route->connect_to, port);
}

static void use_fallback_port(struct td_ticdc_route *route)
{
	route->first_port = td_ticdc_address_port(route->connect_to);
	use_port(route, route->fallbacks.port);
	route->fallbacks.port = 0;
}

/* Changes to the fallback IP, where the ports are tried again in the same order. */
static void use_fallback_ip(struct td_ticdc_route *route)
{
	struct td_ticdc_fallbacks *fallbacks = &route->fallbacks;
	uint16_t port = td_ticdc_address_port(route->connect_to);

	td_snprintf_utf8(route->connect_to, TD_ADDRESS_MAX,
			 strchr(fallbacks->ip, ':') ? "[%s]:%u" : "%s:%u", fallbacks->ip, port);
	if (fallbacks->ip_is_name)
		memcpy(route->endpoint_name, route->connect_to, TD_ADDRESS_MAX);
	fallbacks->ip[0] = '\0';
	if (route->first_port) {
		use_port(route, route->first_port);
		route->first_port = 0;
		fallbacks->port = port;
	}
}

bool td_ticdc_route_advance(struct td_ticdc_route *route, const struct td_error *err)
{
	bool has_other_address = route->fallbacks.port || route->fallbacks.ip[0];

	if (err->code != TD_ERR_CONNECT)
		return false;
	if (err->sys_errno == ECONNREFUSED && has_other_address) {
		if (route->fallbacks.port)
			use_fallback_port(route);
		else
			use_fallback_ip(route);
		use_name(route, route->name_index);
		return true;
	}
	if (err->cause != TD_ERROR_CAUSE_WRONG_NAME || !route->fallbacks.host[0])
		return false;
	route->rejected_names++;
	if (route->rejected_names >= NAME_COUNT)
		return false;
	use_name(route, (unsigned)((route->name_index + 1) % NAME_COUNT));
	return true;
}
