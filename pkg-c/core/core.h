/* The state machine that drains one capture and verifies that it is empty (the "core").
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
 * Invariants (invariants.c has those between the fields):
 *  - A capture counts as empty only after the checks in proof.c. That result expires after 2 s.
 *  - An error, a timeout or an unexpected response never counts as "no work left".
 *  - How long something has been true in TiCDC is measured by responses that confirm it, not by the
 *    clock alone: the machine may have been suspended.
 *  - TiCDC's responses are forgotten when TiCDC restarts or a new drain begins.
 *  - The same inputs give the same requests. */
#ifndef TD_CORE_CORE_H
#define TD_CORE_CORE_H

#include "core/core_state.h"

/* The part of a drain's state that is saved across a restart of the sidecar, because it cannot be
 * read from TiCDC again. {0} is an empty snapshot. */
struct td_core_snapshot {
	char capture[TD_ID_MAX];
	/* When the TiCDC process last responded, or 0 for never. */
	int64_t responded_ms;
	/* True if TiCDC has marked the capture as draining or drained. If false, `initial` is not
	 * set. */
	bool is_marked;
	struct td_work_counts initial;
	/* peer_loss is restored only if no other capture was reachable: its since_ms is set. */
	struct td_peer_loss peer_loss;
	struct td_hand_off hand_off;
	/* True if the process may have had its wave, or a part of it. */
	bool has_had_wave;
};

/* Initializes the core. snapshot is the state from before a restart of the sidecar, or NULL. */
void td_core_init(struct td_core *core, const struct td_core_snapshot *snapshot, int64_t now_ms);
void td_core_snapshot(const struct td_core *core, struct td_core_snapshot *ret);

/* Sets the desired state. If it asks for a new drain or dry run, the state machine starts over,
 * unless a drain is already in progress. Waiting for an empty capture to join the TiCDC cluster,
 * or for a restart's turn, does not count as a drain in progress.
 *
 * A restart of TiCDC clears desired.requested. Set it again if the DrainRequest also applies to the
 * new process. */
void td_core_set_desired(struct td_core *core, const struct td_desired *desired, int64_t now_ms);

/* Reports that an observation has changed the records of the changefeeds. Call it before the
 * response that brought the observation. The core keeps the pointer, and writes its findings and
 * its choice of pauses into the records. */
void td_core_observe_changefeeds(struct td_core *core, struct td_known_changefeeds *known,
				 int64_t now_ms);

/* Reports that TiCDC's container has restarted, so another process runs in it. */
void td_core_capture_restarted(struct td_core *core, int64_t now_ms);

/* Runs the state machine. Returns true with a request to send, or false if none is due. */
bool td_core_next_request(struct td_core *core, int64_t now_ms, struct td_request *ret);
void td_core_handle_response(struct td_core *core, const struct td_response *response,
			     int64_t now_ms);

/* Returns when td_core_next_request() must be called again even if nothing else happens, or
 * INT64_MAX if nothing is scheduled, as in base/clock.h. */
int64_t td_core_wake_ms(const struct td_core *core);

/* True if the waiting preStop hook may be released now: the capture was proven empty less than
 * TD_PROOF_VALID_MS ago. */
bool td_core_has_valid_proof(const struct td_core *core, int64_t now_ms);

#endif
