/* The core as other folders see it: one status value, and questions about its times. The header of
 * each topic, such as guard.h, has further questions. `make checks` fails if another folder reads a
 * member of struct td_core. */
#ifndef TD_CORE_STATUS_H
#define TD_CORE_STATUS_H

#include "core/core_state.h"

/* A member without a comment is described in core_state.h. The pointers lead into the core, so the
 * value is valid until the core gets its next input. */
struct td_core_status {
	enum td_core_state state;
	enum td_ending ending;
	enum td_way_cause way_cause;
	const struct td_desired *desired;

	/* The last status of the local process. */
	const struct td_capture_status *capture;
	struct td_work_counts counts;
	struct td_work_counts initial;
	bool initial_known;
	/* A set of enum td_metric (missing_metrics.h). */
	unsigned missing_metrics;
	/* True if this drain has verified at any time that the capture is empty. */
	bool was_proven_empty;
	const struct td_capture_health *health;

	const struct td_peers *peers;
	enum td_family family;
	bool is_drain_forgone;
	int64_t remaining;
	bool has_slot;
	bool via_peer;

	const char *last_error;
	enum td_error_cause last_cause;
	/* Why TiCDC has last refused the drain request. */
	enum td_error_cause refusal_cause;

	const char *stuck_changefeed;
	const char *hopeless_changefeeds;
	const char *blocked_changefeed;
	const char *unregistered_winner;
	/* True while no other capture is available to take work. */
	bool lacks_destination;
	/* True while the local capture coordinates, and each request for the captures times out. */
	bool is_coordinator_stuck;
	/* True while the remaining tables cannot move, because they have no maintainer. */
	bool has_unmovable_tables;

	/* True if TiCDC has accepted the move of a single table. */
	bool has_moved_tables;
	/* When the present attempt of tables_first.h began, or 0. */
	int64_t tables_first_ms;
	bool has_begun_wave;
	bool has_begun_hand_off;
	bool is_hand_off_withheld;
	enum td_hand_off_obstacle hand_off_obstacle;
	/* How many tables TiCDC has moved back during the hand-off, at least. */
	uint32_t returned_tables;
	const struct td_skipped_tables *skipped;
};

struct td_core_status td_core_status(const struct td_core *core);

/* ---- questions about times ---- */

/* Returns for how long the core has been in its state. */
int64_t td_core_time_in_state_ms(const struct td_core *core, int64_t now_ms);

/* Returns when the drain ended in a terminal state, or else now_ms. */
int64_t td_core_ran_until_ms(const struct td_core *core, int64_t now_ms);

/* Returns the send time of the last request that the process has answered, or 0. */
int64_t td_core_last_response_ms(const struct td_core *core);

/* True if the process has responded since the drain was requested. */
bool td_core_has_responded(const struct td_core *core);

/* True if the process has responded when the state had lasted span_ms, or later. */
bool td_core_has_responded_after(const struct td_core *core, int64_t span_ms);

/* True if the process has responded, and its port has refused no connection since. */
bool td_core_is_listening(const struct td_core *core);

/* Returns since when a capture in the state Gone can have got no work, because TiCDC does not list
 * it. Returns INT64_MAX if it may have joined, and in any other state. */
int64_t td_core_unlisted_since_ms(const struct td_core *core);

/* Returns when work last left the capture, or the drain last waited for its turn. */
int64_t td_core_work_left_ms(const struct td_core *core);

#endif
