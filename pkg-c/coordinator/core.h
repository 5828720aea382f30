/* The coordinator core: the state machine that drains one capture and proves it empty.
 *
 * "Local" means the capture that this core drains, and "peer" any other capture of the cluster.
 *
 * The core has no clock, socket, randomness or log. Its caller drives it in a loop:
 *  1. td_core_set_desired, whenever the desired state changes.
 *  2. td_core_next_request, until it returns false. The caller sends each request, and cancels an
 *     older request of the same kind.
 *  3. td_core_handle_response, once for each request that was not cancelled, also if it failed.
 *  4. Step 2 again after each input, and at td_core_wake_ms at the latest.
 *
 * The progress of a drain can be derived from TiCDC at any time, so a restarted sidecar continues.
 *
 * Invariants:
 *  - Only a proof (proof.c) leads to Empty, and a proof is valid for two seconds.
 *  - An error, a timeout or an unexpected response never counts as a zero.
 *  - Responses, not the clock alone, show for how long a condition has held. A suspended machine
 *    has observed nothing.
 *  - Nothing learned about one process or in one drain counts for another.
 *  - The same inputs give the same requests.
 *
 * Times are milliseconds on the caller's monotonic clock. */
#ifndef TD_COORDINATOR_CORE_H
#define TD_COORDINATOR_CORE_H

#include "coordinator/types.h"

#define TD_PROOF_VALID_MS 2000
/* The time allowed for an election. TiCDC needs up to 15 s for a new coordinator. */
#define TD_ELECTION_MS 20000
/* A peer that takes longer than this to respond to a probe counts as unresponsive ("silent"). The
 * value is below the connect timeout. */
#define TD_PROBE_MS 1800

enum td_core_state {
	/* No drain is wanted. */
	TD_STATE_IDLE,
	/* The core learns the capture ID, the peers and TiCDC's family. */
	TD_STATE_IDENTIFYING,
	/* The local capture is TiCDC's coordinator, and must resign first. */
	TD_STATE_MOVING_OWNERSHIP,
	/* The drain is requested, and TiCDC has not begun it. */
	TD_STATE_ASKING,
	/* Work is moving to the peers. */
	TD_STATE_MOVING,
	/* The last read found no work in the process, but that does not yet prove it empty. */
	TD_STATE_PROVING,
	/* The capture is proven empty (proof.h), and that proof has not expired. */
	TD_STATE_EMPTY,
	/* The drained process keeps running. The core repeats the drain request, so that TiCDC does
	 * not give the process new work. */
	TD_STATE_DRAINED,
	/* This TiCDC has no working drain, so the sidecar itself moves the tables just before the
	 * pod stops (a "hand-off"). */
	TD_STATE_HANDING_OFF,

	/* The remaining states are terminal. They send no requests, except about a remote pod that
	 * has not stopped yet. All but DryRun release the preStop hook although the capture is not
	 * proven empty. */

	/* The dry run has its result. */
	TD_STATE_DRY_RUN,
	/* TiCDC does not know the capture: it never joined, or its work was reassigned. */
	TD_STATE_GONE,
	/* The process exited before it was proven empty. */
	TD_STATE_DIED,
	/* No other capture can take the work. */
	TD_STATE_NOWHERE_TO_GO,
	/* The remaining work cannot be moved. */
	TD_STATE_UNDRAINABLE,
	/* The process does not respond. */
	TD_STATE_UNRESPONSIVE,
	/* The deadline has passed. */
	TD_STATE_TIMED_OUT,
	TD_STATE_COUNT
};

/* What Kubernetes and the user want of the local capture, and what they know about its pod. */
struct td_desired {
	bool pod_terminating;
	/* The pod is terminating, and TiCDC's preStop hook waits for the sidecar's response. */
	bool hook_waits;
	/* A DrainRequest wants the capture drained although its pod stays. */
	bool requested;
	/* A DrainRequest wants to know what a drain would move. The core only reads. */
	bool dry_run;
	bool namespace_terminating;
	/* The kubelet reports that the TiCDC process which the sidecar last reached is not
	 * running. */
	bool is_down;
	/* The process is down, and was still running when the pod began to terminate. */
	bool has_ended;
	/* Another pod's sidecar is draining the capture, because local requests fail. */
	bool drained_remotely;
	/* True in a remote drain: the TiCDC process runs in another pod than this sidecar. The
	 * value is set by drain/driver.c, and never changes. */
	bool is_remote;
	/* When the drain or the dry run was first wanted. */
	int64_t since_ms;
	/* When the core gives up, or 0 for never. */
	int64_t deadline_ms;
	/* The number of other TiCDC pods that are terminating. */
	unsigned peers_terminating;
};

/* ---- requests and responses ---- */

enum td_request_kind {
	/* Reads the status of the local process. */
	TD_REQUEST_STATUS,
	/* Reads the work and the status of the local process. */
	TD_REQUEST_COUNTS,
	/* Reads whether other captures use the event broker of the local process. */
	TD_REQUEST_SHARING,
	/* Lists TiCDC's captures, and reads the status of each. */
	TD_REQUEST_CAPTURES,
	/* Detects TiCDC's family. */
	TD_REQUEST_FAMILY,
	/* Asks TiCDC's coordinator to resign. */
	TD_REQUEST_RESIGN,
	/* Asks TiCDC to drain the local capture, and returns the remaining work. */
	TD_REQUEST_DRAIN,
	/* Goes once through the remaining tables, and requests a move for each. */
	TD_REQUEST_MOVE,
	/* Probes the other pods and captures directly, to see if any is alive. */
	TD_REQUEST_PEERS,
	/* Contacts the API server, to see if this sidecar's network works. */
	TD_REQUEST_NETWORK,
	TD_REQUEST_COUNT
};

struct td_request {
	enum td_request_kind kind;
	/* The local capture's ID, or "" while it is unknown. Without an ID the core requests only
	 * the status. */
	char capture[TD_ID_MAX];
	/* TiCDC's family, if it is known. */
	enum td_family family;
	/* Send the request to a peer: the local process hangs or cannot reach the coordinator. */
	bool via_peer;
	/* For MOVE: the number of the current round of a hand-off (see struct td_hand_off), or 0
	 * outside a hand-off. No table is moved twice in one round. */
	unsigned round;
};

/* A summary of TiCDC's list of captures. If TiCDC responds that it has no coordinator, that is a
 * valid summary too: registered is true, and the list is otherwise empty. */
struct td_peers {
	/* TiCDC lists the local capture. */
	bool registered;
	/* The ID of TiCDC's coordinator. It is "" if there is none, or more than one. */
	char coordinator[TD_ID_MAX];
	/* The number of peers that can take work: they are not draining, and their pod stays or
	 * stops after the local pod. An unresponsive peer counts for as long as TiCDC lists it. */
	unsigned available;
	/* The number of peers that may become available after they register or restart. */
	unsigned starting;
	/* A listed peer does not respond. */
	bool has_unresponsive;
	/* True if another terminating pod still runs a capture. A pod that is merely stuck in
	 * Terminating, without a capture, does not count. */
	bool has_terminating;
	/* A terminating pod with a capture has an earlier deadline, so its drain goes first. */
	bool has_earlier_deadline;
	/* TiCDC is draining the capture of a terminating pod. */
	bool has_draining;
	/* TiCDC has finished draining the capture of a terminating pod. */
	bool has_drained;
	/* TiCDC drains one capture at a time: that capture holds the "drain slot". This is the name
	 * of its pod, or the capture itself if the pod is unknown. "" if no holder is known. */
	char slot_pod[TD_NAME_MAX];
	/* True if slot_pod is drained but not terminating, so it can give up TiCDC's drain slot. */
	bool slot_pod_stays;
};

/* The result of a direct probe of all peers. If both fields are false, all peers are lost. */
struct td_peer_probe {
	/* A peer responds and is not draining, or the probe cannot tell whether it is alive. */
	bool alive;
	/* A peer may be available soon: its pod is new, is being replaced, or was drained. */
	bool starting;
};

struct td_response {
	enum td_request_kind kind;
	/* NULL on success. Otherwise the error message, and of the fields below only refused,
	 * unknown_capture and no_leader are valid. */
	const char *error;
	/* The port refused the connection. */
	bool refused;
	/* TiCDC rejected a drain request because it does not know the capture. */
	bool unknown_capture;
	/* TiCDC responded that it has no coordinator. */
	bool no_leader;

	/* The result of STATUS and of COUNTS. */
	struct td_capture_status status;
	/* The result of COUNTS. */
	struct td_work_counts counts;
	/* The result of SHARING. */
	bool shares_data;
	/* The result of CAPTURES. */
	struct td_peers peers;
	/* The result of FAMILY. */
	enum td_family family;
	/* The result of DRAIN. */
	int64_t remaining;
	/* For MOVE: all remaining tables belong to changefeeds without a maintainer. */
	bool unmovable;
	/* For MOVE: TiCDC has accepted at least one move. */
	bool moved;
	/* For MOVE: the request went through all remaining tables, and did not stop early. */
	bool covers_all;
	/* The result of PEERS. */
	struct td_peer_probe probe;
	/* The result of NETWORK. */
	bool connected;
};

/* ---- the core ---- */

/* Tracks for how long no other capture has been reachable. peer_loss.c updates it. */
struct td_peer_loss {
	/* When a peer last showed a sign of life. */
	int64_t seen_ms;
	/* Since when every probe has found all peers lost, or INT64_MAX. */
	int64_t since_ms;
	/* When a probe last found all peers lost. */
	int64_t probed_ms;
	/* The last probe found a pod that is starting. */
	bool newcomer;
	/* The least work that the local process has held since since_ms. */
	uint32_t least_work;
	/* When least_work last fell. */
	int64_t work_left_ms;
};

/* The progress of a hand-off, in which the sidecar itself moves the tables of a capture that TiCDC
 * cannot drain. Each round requests one move for each table of the local process. */
struct td_hand_off {
	/* The desired.since_ms of the drain that this hand-off belongs to. */
	int64_t desired_since_ms;
	/* The number of rounds that have begun. */
	unsigned begun;
	/* The number of rounds that are complete. */
	unsigned rounds;
	/* When the last complete round sent its final MOVE request. A round can need several. */
	int64_t began_ms;
	/* When the last complete round had sent all its requests. */
	int64_t ended_ms;
	/* The number of tables that TiCDC has moved back to the local capture since the first move.
	 * This is a lower bound: a table that comes back while another leaves is not seen. */
	uint32_t returned;
	/* When the count of tables last rose. */
	int64_t returned_ms;
};

/* The history of one kind of request, in the current drain. */
struct td_poll {
	/* The current state wants this request to be sent now. */
	bool wanted;
	bool in_flight;
	/* When the request was last sent, or INT64_MIN. */
	int64_t sent_ms;
	/* The value of the counter td_core.events when the request was last sent. 0 means that a
	 * response which still arrives is outdated, and is ignored. */
	uint64_t sent_event;
	/* When the last successful request was sent: as a time, and as a value of td_core.events.
	 * Both are 0 if no request has succeeded. */
	int64_t fresh_ms;
	uint64_t fresh_event;
	/* When the last successful response arrived. */
	int64_t received_ms;
	/* Since when the requests fail, or INT64_MAX if the last request did not fail. */
	int64_t failing_ms;
	/* When a request last failed. */
	int64_t failed_ms;
	/* The number of failures in a row on the current route (direct, or through a peer). */
	unsigned strikes;
	/* The last request went to a peer. */
	bool via_peer;
};

/* Any code may read the core. Only coordinator/ writes to it. */
struct td_core {
	enum td_core_state state;
	/* When the current state began. */
	int64_t entered_ms;
	struct td_desired desired;
	int64_t now_ms;
	int64_t wake_ms;

	/* A logical clock. It orders requests, responses and states within a millisecond. */
	uint64_t events;
	/* The logical time (events) at which the current state began. */
	uint64_t entered_event;
	struct td_poll polls[TD_REQUEST_COUNT];
	/* The next requests to TiCDC's coordinator go through a peer. */
	bool via_peer;
	/* The last error, for messages to the user. */
	char last_error[TD_TEXT_MAX];

	/* ---- the last responses of the local process ---- */

	struct td_capture_status status;
	struct td_work_counts counts;
	/* The most work that the process has held in this drain. */
	struct td_work_counts initial;
	bool initial_known;
	/* When the last request that the process responded to was sent, or INT64_MIN for never. */
	int64_t responded_ms;
	/* When the last request that got "connection refused" was sent, or INT64_MIN for never. */
	int64_t refused_ms;
	/* Other captures may read from the local event broker. This is assumed until the process
	 * reports otherwise. */
	bool shares_data;

	/* ---- the last responses of TiCDC's coordinator ---- */

	struct td_peers peers;
	enum td_family family;
	/* The ID of the capture that was TiCDC's coordinator when the family was detected. */
	char family_of[TD_ID_MAX];
	/* The remaining work in TiCDC's last drain response, or -1 before the first response. */
	int64_t remaining;
	/* The current coordinator has reported more than 1 unit of remaining work. That shows that
	 * the local capture holds TiCDC's only drain slot. */
	bool has_slot;

	/* ---- history ---- */

	/* When the drain last made progress: TiCDC's count or the local work counts fell. */
	int64_t progress_ms;
	/* When another terminating pod last disappeared, or INT64_MIN for never. */
	int64_t peer_gone_ms;
	/* When another terminating pod was last seen draining, or 0 for never. */
	int64_t peer_draining_ms;
	/* When another terminating pod was last seen draining or drained, or 0 for never. */
	int64_t peer_marked_ms;
	/* When TiCDC last accepted the move of a single table, or INT64_MIN for never. */
	int64_t moved_ms;
	/* How often this drain has asked TiCDC's coordinator to resign. */
	unsigned resigns;
	struct td_peer_loss peer_loss;
	struct td_hand_off hand_off;

	/* ---- since when a condition has held; INT64_MAX while it does not hold ---- */

	/* Since when TiCDC does not list the local capture. */
	int64_t unregistered_ms;
	/* Since when no peer is available. */
	int64_t no_destination_ms;
	/* Since when TiCDC has no coordinator. */
	int64_t no_coordinator_ms;
	/* Since when TiCDC responds to the drain request that no work remains. */
	int64_t zero_ms;
	/* Since when the drain response suggests that another capture has the drain slot. */
	int64_t blocked_ms;
	/* Since when all remaining tables belong to changefeeds without a maintainer. */
	int64_t unmovable_ms;

	/* ---- the evidence for the proof (proof.c) ---- */

	/* Since when every read of the process's metrics has found no work. INT64_MAX if the last
	 * read found work, or if no read counts yet. */
	int64_t empty_ms;
	/* True if the count of event broker entries has fallen since empty_ms. That shows that
	 * TiCDC has refreshed this gauge. */
	bool broker_fell;
	/* The value of the counter `events` when the process's metrics had shown no work for long
	 * enough, or 0 if they have not yet. To prove the capture empty, a drain request sent after
	 * that point must also return "no work remains". */
	uint64_t settled_event;
	/* Since when the same coordinator has responded to every drain request that no work
	 * remains, or INT64_MAX. */
	int64_t first_zero_ms;
	/* The time of the last proof that the capture is empty, or INT64_MIN if there was none. A
	 * proof has two parts, a read that found no work and TiCDC's confirmation. This is the time
	 * of the older part. */
	int64_t proof_ms;
};

/* The state that a restarted sidecar cannot get from TiCDC again. {0} is an empty snapshot. */
struct td_core_snapshot {
	char capture[TD_ID_MAX];
	/* When the process last responded, or 0. */
	int64_t responded_ms;
	/* TiCDC has begun to drain the capture. Only then is initial valid. */
	bool is_marked;
	struct td_work_counts initial;
	/* All peers were lost. Only then is peer_loss valid. */
	bool has_lost_peers;
	struct td_peer_loss peer_loss;
	struct td_hand_off hand_off;
};

/* Initializes the core. snapshot is the state from before a restart of the sidecar, or NULL. */
void td_core_init(struct td_core *core, const struct td_core_snapshot *snapshot, int64_t now_ms);
void td_core_snapshot(const struct td_core *core, struct td_core_snapshot *ret);

/* Sets the desired state. A new hook, termination, request or dry run starts from scratch, unless a
 * drain is in progress. When the process is replaced, the core clears requested, and the caller
 * must set it again if it applies to the new process. */
void td_core_set_desired(struct td_core *core, const struct td_desired *desired, int64_t now_ms);

/* True if a and b are equal. Ignores is_remote, which never changes. */
bool td_desired_equal(const struct td_desired *a, const struct td_desired *b);

/* Reports that TiCDC's container has restarted, so another process runs in it. */
void td_core_capture_restarted(struct td_core *core, int64_t now_ms);

/* Runs the state machine. Returns true with a request to send, or false if none is due. */
bool td_core_next_request(struct td_core *core, int64_t now_ms, struct td_request *ret);
void td_core_handle_response(struct td_core *core, const struct td_response *response,
			     int64_t now_ms);

/* Returns when td_core_next_request is due without a new input, or INT64_MAX for never. */
int64_t td_core_wake_ms(const struct td_core *core);

/* True if the last read of the process found no work. That alone does not prove it empty. */
bool td_core_looks_empty(const struct td_core *core);

/* True if the waiting preStop hook may be released now: the capture was proven empty less than
 * TD_PROOF_VALID_MS ago. */
bool td_core_has_valid_proof(const struct td_core *core, int64_t now_ms);

/* True if TiCDC's only drain slot is held by another capture, or has not been freed yet. */
bool td_core_waits_for_slot(const struct td_core *core);

/* True if requests of this kind have failed for span_ms, without a success in between. */
bool td_core_failing_for(const struct td_core *core, enum td_request_kind kind, int64_t span_ms);

/* True if there is a maintainer, a table or a trigger. Event broker entries do not count. */
bool td_work_counts_nonzero(const struct td_work_counts *counts);

bool td_state_is_terminal(enum td_core_state state);

/* Return the names for statuses, Events, logs and metrics, such as "MovingOwnership". */
const char *td_state_name(enum td_core_state state);
const char *td_family_name(enum td_family family);

#endif
