/* Says what a changefeed needs of a drain. All rules are rows of the table in needs.c.
 *
 * A row has two tests: one of the changefeed's record, and one of the drain. The core keeps no
 * records. Each response brings it the first changefeed that passes each test of the first kind,
 * and the core applies the other test whenever it is asked. */
#ifndef TD_CORE_NEEDS_H
#define TD_CORE_NEEDS_H

#include "core/changefeed.h"
#include "core/core_state.h"

enum td_changefeed_need {
	/* The pod begins no drain, causes no election, and does not stop. */
	TD_NEEDS_WAIT_FOR_TIKV,
	/* With each of the next three, the pod begins no drain and no hand-off, and says why.
	 * The changefeed is sick. No table leaves first, and a terminating pod stops undrained once
	 * that has lasted as long as a stall (stalls.h). */
	TD_NEEDS_WAIT_FOR_HEALTH,
	/* No list covers the changefeed. No table leaves first. */
	TD_NEEDS_WAIT_FOR_COVERAGE,
	/* The changefeed's maintainer is amid work that normally ends within seconds. */
	TD_NEEDS_WAIT_FOR_GAP,
	/* The pod begins no drain. If it terminates, it neither causes an election nor stops. */
	TD_NEEDS_WAIT_FOR_SINK,
	/* The sidecar moves the changefeed's tables away before it requests the drain. */
	TD_NEEDS_TABLES_FIRST,
	/* A hand-off does not end before its time is up. */
	TD_NEEDS_TABLES_TO_CLOSE,
	/* The pod takes a few seconds for further reads before it counts as drained. */
	TD_NEEDS_LOOK_BEFORE_STOP,
	/* Nothing is done for the changefeed, and its pause is put off. */
	TD_NEEDS_TO_BE_LEFT_ALONE,
	TD_NEEDS_PAUSE,
	/* No pause is sent, even if the changefeed needs one. The report says why. */
	TD_NEEDS_TO_KEEP_RUNNING,
};

/* True if the changefeed has this need now. */
bool td_changefeed_needs(struct td_changefeed_facts facts, const struct td_core *core,
			 enum td_changefeed_need need);

/* Names the changefeed in health->subjects, for each rule whose test it is the first to pass. */
void td_changefeed_add_to_subjects(struct td_changefeed_facts facts,
				   struct td_capture_health *health);

/* True if any changefeed is held, or is presumed to be. */
bool td_health_shows_hold(const struct td_capture_health *health);

/* Returns the changefeed to which the rule applies now, or NULL. */
const char *td_core_subject(const struct td_core *core, enum td_rule rule);

/* Returns the first rule that gives any changefeed this need now, or else TD_RULE_COUNT. */
enum td_rule td_core_first_rule(const struct td_core *core, enum td_changefeed_need need);

/* True if any changefeed has this need now. */
bool td_core_needs(const struct td_core *core, enum td_changefeed_need need);

struct td_still_checkpoint {
	const char *changefeed;
	bool is_stalled;
	/* True if the capture's own tables show it. */
	bool is_own;
};

/* Returns the still checkpoint for which the drain must not begin. It is zeroed if there is none.
 */
struct td_still_checkpoint td_core_guarding_checkpoint(const struct td_core *core);

/* True if the drain must not begin because a sink lags. */
bool td_core_waits_for_lag(const struct td_core *core);

/* True if the metrics have named a keyspace, and a list may yet cover it. */
bool td_core_awaits_keyspace(const struct td_core *core);

/* Returns a changefeed that runs, and that no list has covered in its time, or NULL. */
const char *td_core_uncovered_changefeed(const struct td_core *core);

/* True if the pod waits for TiKV. */
bool td_core_waits_for_tikv(const struct td_core *core);

/* ---- the rows' tests that others share ---- */

/* True if a capture's tables of the changefeed, with this checkpoint, may stand still by their own
 * fault. The capture may be the local one or another. */
bool td_tables_may_be_still(struct td_changefeed_facts facts, const struct td_checkpoint *tables);

/* True if the changefeed runs, and may have tables here. */
bool td_changefeed_may_run_here(struct td_changefeed_facts facts);

/* True if the pod is empty, and a list has shown the checkpoint pass its last move. */
bool td_changefeed_has_passed_last_move(struct td_changefeed_facts facts);

/* True if the pod is empty, and no list has shown the checkpoint either lag or pass its last move.
 */
bool td_changefeed_may_hide_hold(struct td_changefeed_facts facts);

/* Returns how many of the tables here would follow the maintainer, and can leave before it. */
uint32_t td_changefeed_count_followers(struct td_changefeed_facts facts);

/* True if it has such tables, and its sink has shown that they can close. */
bool td_changefeed_may_send_tables(struct td_changefeed_facts facts);

/* True if the changefeed runs, and neither lags nor is held, nor is about to be paused. */
bool td_changefeed_is_fit_for_hand_off(struct td_changefeed_facts facts);

/* True if it is, and its sink has shown that its tables can close. */
bool td_changefeed_may_be_handed_off(struct td_changefeed_facts facts);

/* True if the maintainer here has unfinished moves, and the sidecar has requested them all. */
bool td_changefeed_has_first_moves(struct td_changefeed_facts facts);

/* True if waiting for TiKV can help the changefeed, or if that is not known yet. */
bool td_hold_is_awaited(const struct td_tikv_hold *hold);

/* True if the drain has yet to begin, in an architecture that can lose rows. */
bool td_core_may_withhold_drain(const struct td_core *core);

/* True if a lag can withhold the drain. A terminating pod cannot wait, and pauses instead. */
bool td_core_heeds_lag(const struct td_core *core);

/* True if this terminating pod has used less than half of its time. */
bool td_core_has_time_for_tikv(const struct td_core *core);

/* True if the pod would wait for a hold now. */
bool td_core_may_wait_for_tikv(const struct td_core *core);

/* True if the automatic pause is on, and the pod's own sidecar has time for it. */
bool td_desired_allows_pause(const struct td_desired *desired, int64_t now_ms);

#endif
