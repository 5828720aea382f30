/* The connections to each capture's API in a cluster with TLS, and what requests cost a daemon's processor.
 *
 * With TLS, v8.5.8 makes a new HTTP client for each request that it sends (httputil.NewClient), and never closes that
 * client's connection. So the connection stays for 90 s, or until the process that has opened it exits.
 *
 *  - To forward a request, TiCDC copies its headers (ForwardToServer). So it leaves no connection if the caller closes
 *    its own. The client does that with each request that may be forwarded (routes.c).
 *  - Each capture that handles a request about tables first requests the changefeed's details from itself (getChangeFeed).
 *    That leaves a connection at that capture, and another at the coordinator, whatever the caller does.
 *
 * A capture accepts 1,000 connections (maxHTTPConnection), and a further request gets no response. A life fails if a
 * capture ever has over 800, because other clients need the rest.
 *
 * A daemon's requests take turns on its processor. Not simulated: the time to parse the metrics, the connections of
 * commands, and that a throttled daemon also runs its timers late. */
#ifndef TD_WORLD_CONNECTIONS_H
#define TD_WORLD_CONNECTIONS_H

#include "world.h"

#define CONNECT_TIMEOUT_MS (2 * SECOND) /* of the client, with the handshake */

/* From a daemon to a capture, for one call. */
struct connection {
	struct daemon *daemon;
	int capture;  /* NOBODY if none listens */
	bool is_kept; /* for later calls */

	bool is_open;
	bool is_unaccepted; /* the capture is at its limit */
};

/* The caller sets the first three members. Returns how long the call's requests wait for the daemon's processor, or NEVER
 * if a handshake would time out. */
int64_t connection_open(struct connection *connection, int requests);
/* Only a connection whose response has come can be kept. A second call does nothing. */
void connection_release(struct connection *connection, bool has_response);

/* These two open TiCDC's own connections for a request. They return false if a capture has not accepted one. */
bool connections_forward(int from, int to);
bool connections_fetch_details(int capture);

void connections_tick(void);

#endif
