/* The requests that the core asks its caller to send, and their responses. "Local" means the
 * capture that is drained, and "peer" any other capture of the cluster. */
#ifndef TD_CORE_REQUESTS_H
#define TD_CORE_REQUESTS_H

#include "base/error.h"
#include "core/types.h"

enum td_request_kind {
	/* Reads the status of the local process. */
	TD_REQUEST_STATUS,
	/* Counts the local capture's work from its metrics. Also reads the capture's status. */
	TD_REQUEST_COUNTS,
	/* Reads TiCDC's setting enable_data_sharing. If it is on, other captures may read change
	 * events from the local process. */
	TD_REQUEST_SHARING,
	/* Lists TiCDC's captures, and reads the status of each. */
	TD_REQUEST_CAPTURES,
	/* Detects which kind of drain API TiCDC has (enum td_family). */
	TD_REQUEST_FAMILY,
	/* Asks TiCDC's coordinator to resign. */
	TD_REQUEST_RESIGN,
	/* Asks TiCDC to drain the local capture, and returns the remaining work. */
	TD_REQUEST_DRAIN,
	/* Begins a pass through the capture's tables, with the moves of td_core_wanted_moves(). The
	 * response comes when the pass is over, or has to wait for its moves. */
	TD_REQUEST_MOVE,
	/* Probes the other pods and captures directly, to see if any is alive. */
	TD_REQUEST_PEERS,
	/* Contacts the API server, to see if this sidecar's network works. */
	TD_REQUEST_NETWORK,
	/* Lists the TiCDC pods, to confirm what their watch shows. A watch that is behind is
	 * replaced. */
	TD_REQUEST_PODS,
	/* Lists TiCDC's changefeeds, to see if all are paused. */
	TD_REQUEST_CHANGEFEEDS,
	/* Looks for a changefeed whose Kafka sink seems blocked, in the next response to
	 * TD_REQUEST_CHECKPOINTS. It does not fail. */
	TD_REQUEST_SINKS,
	/* Lists the changefeeds' checkpoints, to see whether replication advances. */
	TD_REQUEST_CHECKPOINTS,
	/* Looks for an election's winner that has not joined the cluster. It does not fail. */
	TD_REQUEST_WINNER,
	/* Reads the metrics of all captures, to see whether TiKV holds lagging changefeeds back.
	 * The automatic pause shares these reads. The request does not fail. */
	TD_REQUEST_INVENTORY,
	/* Reads the details of each running changefeed whose record lacks them. */
	TD_REQUEST_DETAILS,
	TD_REQUEST_COUNT
};

struct td_request {
	enum td_request_kind kind;
	/* The local capture's ID, or "" while it is unknown. */
	char capture[TD_ID_MAX];
	/* Which kind of drain API TiCDC has, or TD_FAMILY_UNKNOWN. */
	enum td_family family;
	/* If true, send the request to another capture, because the local capture hangs or cannot
	 * reach TiCDC's coordinator. */
	bool via_peer;
	/* For TD_REQUEST_MOVE. If TiCDC cannot drain, the sidecar moves all tables itself, in
	 * rounds numbered from 1. This is the round's number, or 0 in a normal drain. */
	unsigned round;
};

/* The reasons for a pod to stop before another (see guard.h). A pod's "precedence" is the set of
 * its reasons. Each reason outweighs all lower reasons together, so the sets compare as numbers. */
enum td_precedence {
	/* The pod has an earlier deadline than the local pod. */
	TD_PRECEDENCE_DEADLINE = 1,
	/* The checkpoint of the pod's own tables is still. */
	TD_PRECEDENCE_STILL = 2,
	TD_PRECEDENCE_DRAINING = 4,
	/* The pod's TiCDC has closed its port, but is still listed. Its tables may be closing. */
	TD_PRECEDENCE_EXITING = 8,
};

/* The other draining or terminating pod with the highest precedence. It is zeroed if there is none.
 */
struct td_first_to_stop {
	unsigned precedence;
	/* The pod's name, or else its capture ID. */
	char pod[TD_NAME_MAX];
};

/* A summary of TiCDC's list of captures.
 *
 * Without a coordinator, TiCDC cannot list them. The summary is then empty, but `registered` is
 * true, so that the local capture does not seem to have left the cluster. */
struct td_peers {
	/* TiCDC lists the local capture. */
	bool registered;
	/* The ID of TiCDC's coordinator. It is "" if there is none, or more than one. */
	char coordinator[TD_ID_MAX];
	/* The name of the coordinator's pod, or "" if that is not known. */
	char coordinator_pod[TD_NAME_MAX];
	/* The number of other captures that can take work. Such a capture is listed by TiCDC, is
	 * not draining, and will not stop before the local capture. It need not be responding. */
	unsigned available;
	/* The number of other captures that may be able to take work once they have started or
	 * restarted. */
	unsigned starting;
	/* The name of a "new pod", or "" if there is none. That is another pod which is young and
	 * is not terminating, and whose TiCDC has neither joined the cluster nor crashed. */
	char new_pod[TD_NAME_MAX];
	/* Another pod that is still starting, or whose TiCDC is down. It is "" if there is none, or
	 * if the local pod is not Ready. */
	char absent_pod[TD_NAME_MAX];
	/* Another capture has just started, and the local one has not. */
	bool has_newcomer;
	/* Another capture is in TiCDC's list but does not respond. */
	bool has_unresponsive;
	/* True if another terminating pod still runs a capture. A pod that is merely stuck in
	 * Terminating, without a capture, does not count. */
	bool has_terminating;
	/* True if each other capture is down, or runs in a pod that is known to be terminating. */
	bool has_only_terminating;
	/* Another terminating pod has an earlier deadline, so it is drained first. */
	bool has_earlier_deadline;
	/* Another running capture is to be drained, too: its pod is terminating, or has an open
	 * DrainRequest. */
	bool has_contender;
	/* How many such captures come before the local capture. Terminating pods come first, by
	 * deadline. Names break ties. */
	unsigned ahead;
	/* Another capture is marked as draining or drained, whether or not its pod is
	 * terminating. */
	bool has_marked;
	/* Such a capture is draining, and is not known to be empty. Its tables may be closing. */
	bool has_unfinished_drain;
	/* The earliest request for the drain of another capture, or 0. Only a capture counts that
	 * TiCDC is draining, or that is drained in a terminating pod. */
	int64_t drain_wall_ms;
	struct td_first_to_stop first_to_stop;
	/* TiCDC is draining another capture, whose pod is terminating. */
	bool has_draining;
	/* TiCDC has finished draining another capture, whose pod is terminating. */
	bool has_drained;
	/* The other pod that TiCDC is draining or has drained, or "" if there is none. If the pod's
	 * name is unknown, this is its capture ID. */
	char slot_pod[TD_NAME_MAX];
	/* True if the pod named in slot_pod is drained, but is not being deleted. With
	 * TD_FAMILY_NATIVE, TiCDC then allows no other drain until that capture exits or a new
	 * coordinator is elected. */
	bool slot_pod_stays;
	/* The versions for which a classic owner would stop all changefeeds, or "". */
	char conflicting_versions[TD_VERSIONS_MAX];
	/* True if each capture, also the local capture, has the fix for the race of move_race.h. */
	bool have_move_fix;
	/* A capture's version without that fix, or "" if no such version could be read. */
	char racy_version[TD_VERSION_MAX];
	/* True if a capture that may run has a version in which no drain is safe. */
	bool has_unsafe_drain;
	/* True if a capture that may run has never told its version. */
	bool has_unknown_version;
};

/* The result of contacting all other captures directly. */
struct td_peer_probe {
	/* True if another capture responds and is not draining. Also true if the probe was
	 * inconclusive. */
	bool alive;
	/* Another capture may be available soon: its pod is new, is being replaced, or was drained
	 * and may restart. */
	bool starting;
};

struct td_response {
	enum td_request_kind kind;
	/* The error message, or NULL on success. After an error, the only valid fields below are
	 * `cause`, `refused`, `is_unreachable`, `unknown_capture` and `no_leader`. */
	const char *error;
	enum td_error_cause cause;
	/* The port refused the connection. */
	bool refused;
	/* For TD_REQUEST_CAPTURES: the request has failed without an HTTP response. */
	bool is_unreachable;
	/* TiCDC rejected a drain request because it does not know the capture. */
	bool unknown_capture;
	/* TiCDC responded that it has no coordinator. */
	bool no_leader;

	/* The result of TD_REQUEST_STATUS. TD_REQUEST_COUNTS returns it, too. */
	struct td_capture_status status;
	/* The result of TD_REQUEST_COUNTS: the work that the capture's metrics show. */
	struct td_work_counts counts;
	/* For TD_REQUEST_COUNTS: how many of those tables TiCDC's own drain moves at a time. */
	uint32_t own_moves;
	/* For TD_REQUEST_COUNTS: the metrics that the read lacks. */
	struct td_metric_gaps gaps;
	/* For TD_REQUEST_COUNTS and TD_REQUEST_MOVE: the capture has tables of a changefeed whose
	 * wave may begin, or goes on. */
	bool has_wave_tables;
	/* For TD_REQUEST_COUNTS: a changefeed whose maintainer is stuck on the capture
	 * (health/stuck_probe.h). For TD_REQUEST_SINKS: a changefeed with a blocked Kafka sink.
	 * NULL or "" if there is none. */
	const char *changefeed;
	/* For TD_REQUEST_COUNTS: if only hopeless work is left (lag.h), a text
	 * that names its changefeeds. Otherwise NULL. */
	const char *hopeless_changefeeds;
	/* The result of TD_REQUEST_CHECKPOINTS. TD_REQUEST_COUNTS and TD_REQUEST_INVENTORY return
	 * it, too. */
	struct td_capture_health health;
	/* For TD_REQUEST_INVENTORY: the resolved times have shown a reason to wait. */
	bool shows_hold;
	/* For TD_REQUEST_CHECKPOINTS: the states of the listed changefeeds. */
	struct td_changefeed_states states;
	/* The result of TD_REQUEST_WINNER: that winner's pod. NULL or "" if there is none. */
	const char *winner;
	/* The result of TD_REQUEST_SHARING: whether TiCDC's enable_data_sharing is on. */
	bool shares_data;
	/* The result of TD_REQUEST_CAPTURES: a summary of TiCDC's list of captures. */
	struct td_peers peers;
	/* The result of TD_REQUEST_FAMILY: which kind of drain API TiCDC has. */
	enum td_family family;
	/* The result of TD_REQUEST_DRAIN: how much work TiCDC has yet to move. */
	int64_t remaining;
	/* For TD_REQUEST_MOVE: no table can be moved. A changefeed's maintainer carries out the
	 * moves, and the changefeeds in question have none. */
	bool unmovable;
	/* For TD_REQUEST_MOVE: TiCDC has accepted a move since the last response, or is carrying
	 * one out. */
	bool moved;
	/* For TD_REQUEST_MOVE: the first changefeed with tables that the pass had to leave out. */
	struct td_skipped_tables skipped;
	/* For TD_REQUEST_MOVE: the sidecar has gone through all tables left on the capture. False
	 * if it stopped early, at its limit of moves. */
	bool covers_all;
	/* For TD_REQUEST_MOVE: the tables that leave first do so faster than in TiCDC's drain. */
	bool has_earned_batches;
	/* For TD_REQUEST_MOVE: why the sidecar has requested no move for a hand-off. */
	enum td_hand_off_obstacle obstacle;
	/* The result of TD_REQUEST_PEERS: whether any other capture is alive. */
	struct td_peer_probe probe;
	/* The result of TD_REQUEST_NETWORK: whether the API server could be reached. */
	bool connected;
	/* The result of TD_REQUEST_CHANGEFEEDS: each changefeed is paused or finished. */
	bool all_paused;
	/* The result of TD_REQUEST_PODS: all pods are terminating. False in any doubt. */
	bool all_terminating;
	/* For TD_REQUEST_PODS: the list contradicts the watch, which is being replaced. */
	bool is_watch_behind;
};

/* True if the response to this kind of request includes the status of the local process. */
bool td_request_returns_status(enum td_request_kind kind);

/* True if TiCDC forwards this kind of request to its coordinator, so that it can be sent to any
 * capture. */
bool td_request_is_forwarded(enum td_request_kind kind);

/* True if a request of this kind may be slow even when all is well. Other requests get little time
 * for their first attempt, and may be retried through another capture. */
bool td_request_may_take_long(enum td_request_kind kind);

#endif
