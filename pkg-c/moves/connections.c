/* Implements connections.h. */
#include "moves/connections.h"

/* TiCDC accepts no more connections than this (server/module_http.go). */
constexpr unsigned CONNECTIONS_MAX = 1000;

bool td_connections_are_limited(const struct td_context *context, enum td_family family)
{
	const char *ca_file = context->config->ticdc_ca;

	return ca_file && ca_file[0] && family != TD_FAMILY_CLASSIC;
}

unsigned td_connections_left(const struct td_connections *connections, int64_t now_ms)
{
	unsigned open = 0;

	for (size_t i = 0; i < TD_CONNECTION_SECONDS; i++)
		if (now_ms / 1000 - connections->spent[i].second < TD_CONNECTION_SECONDS)
			open += connections->spent[i].count;
	return connections->share > open ? connections->share - open : 0;
}

bool td_connections_suffice(const struct td_connections *connections, size_t cost, int64_t now_ms)
{
	return !connections || td_connections_left(connections, now_ms) >= cost;
}

void td_connections_spend(struct td_connections *connections, unsigned cost, int64_t now_ms)
{
	int64_t second = now_ms / 1000;
	struct td_spending *spending;

	if (!connections)
		return;
	spending = &connections->spent[second % TD_CONNECTION_SECONDS];
	if (spending->second != second)
		*spending = (struct td_spending){.second = second};
	spending->count += cost;
}

void td_connections_refund(struct td_connections *connections, unsigned cost, int64_t spent_ms)
{
	int64_t second = spent_ms / 1000;

	if (connections && connections->spent[second % TD_CONNECTION_SECONDS].second == second)
		connections->spent[second % TD_CONNECTION_SECONDS].count -= cost;
}

void td_connections_exhaust(struct td_connections *connections, int64_t now_ms)
{
	td_connections_spend(connections, CONNECTIONS_MAX, now_ms);
}
