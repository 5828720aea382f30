/* Limits the requests about tables, so that they cannot lock TiCDC's API.
 *
 * With TLS, each capture of the new architecture that handles such a request leaves a connection
 * open at TiCDC's coordinator for 90 s. At 1,000 connections the coordinator accepts no more, not
 * even for /status. So all sidecars share a fixed number of connections. They need not agree on
 * anything for that: each takes a share by its rank among the pods that have stopped recently. */
#ifndef TD_MOVES_CONNECTIONS_H
#define TD_MOVES_CONNECTIONS_H

#include "api/context.h"

/* How long a connection counts: TiCDC's 90 s, and the time that a request may take to open it. */
#define TD_CONNECTION_SECONDS 95
/* The connections that a request leaves if it is sent to the changefeed's maintainer, and if
 * another capture forwards it there. */
#define TD_COST_DIRECT 1
#define TD_COST_FORWARDED 2
/* The most that listing a changefeed's tables can cost. With a redo log it has two lists. */
#define TD_COST_LISTING 4

/* A drain's account of its connections. Initialize it with {0}. */
struct td_connections {
	/* How many connections this drain may have open at the coordinator. */
	unsigned share;
	/* The connections that were left in each recent second, at the index of that second modulo
	 * the length. */
	struct td_spending {
		int64_t second;
		unsigned count;
	} spent[TD_CONNECTION_SECONDS];
};

/* True if requests about tables leave connections behind in this TiCDC. */
bool td_connections_are_limited(const struct td_context *context, enum td_family family);

/* Returns the share of the context's pod, from the caches of pods and DrainRequests. */
unsigned td_connections_share(const struct td_context *context);

/* Returns how many more connections may be left now. */
unsigned td_connections_left(const struct td_connections *connections, int64_t now_ms);

/* For these three functions, `connections` is NULL if requests cost nothing. */
bool td_connections_suffice(const struct td_connections *connections, size_t cost, int64_t now_ms);
void td_connections_spend(struct td_connections *connections, unsigned cost, int64_t now_ms);
/* Takes back what was spent at spent_ms, for a request that has left no connection. */
void td_connections_refund(struct td_connections *connections, unsigned cost, int64_t spent_ms);

/* Leaves nothing to spend for TD_CONNECTION_SECONDS, whatever the share is. */
void td_connections_exhaust(struct td_connections *connections, int64_t now_ms);

#endif
