/* Limits the requests about tables, so that they cannot lock TiCDC's API.
 *
 * With TLS, each capture of the new architecture that handles such a request leaves a connection
 * open at TiCDC's coordinator for 90 s, or until it exits. At 1,000 connections the coordinator
 * accepts no more, not even for /status. No header prevents that. So the mover pays for each
 * request from an account, whose share budget.h chooses. */
#ifndef TD_MOVES_CONNECTIONS_H
#define TD_MOVES_CONNECTIONS_H

#include "api/context.h"

/* How long a connection counts: TiCDC's 90 s, and the time that a request may take to open it. */
#define TD_CONNECTION_SECONDS 95
/* The connections that a request leaves if it is sent to the changefeed's maintainer, and if
 * another capture forwards it there. */
#define TD_COST_DIRECT 1
#define TD_COST_FORWARDED 2
/* A changefeed with a redo log has two lists of tables. */
#define TD_LISTS_OF_CHANGEFEED 2
/* The most that listing a changefeed's tables can cost. */
#define TD_COST_LISTING (TD_LISTS_OF_CHANGEFEED * TD_COST_FORWARDED)

/* An account of connections. Initialize it with {0}. */
struct td_connections {
	/* How many connections its moves may have open at the coordinator. */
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
