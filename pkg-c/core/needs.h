/* Says what a changefeed needs of a drain. All rules are rows of the table in needs.c.
 *
 * A row has two tests: one of the changefeed's record, and one of the drain. The core applies the
 * first to each record after each observation, and the other whenever it is asked. A step of
 * steps.c waits for each need, so a new rule is a new row, with the words for its message. A new
 * fact also needs a member of the record, and a line in health/known_changefeeds.c, such as in
 * observe_listed(). The rows ask for waits and pauses only in the new architecture. */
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
	/* No table leaves first, and no drain is requested. */
	TD_NEEDS_WAIT_FOR_MAINTAINER,
	/* The sidecar moves the changefeed's tables away before it requests the drain. */
	TD_NEEDS_TABLES_FIRST,
	/* A hand-off does not end before its time is up. */
	TD_NEEDS_TABLES_TO_CLOSE,
	/* The pod takes a few seconds for further reads before it counts as drained. */
	TD_NEEDS_LOOK_BEFORE_STOP,
	/* Nothing is done for the changefeed, and its pause is put off. */
	TD_NEEDS_TO_BE_LEFT_ALONE,
	/* The pod reads all captures' metrics every second. */
	TD_NEEDS_INVENTORIES,
	TD_NEEDS_PAUSE,
	/* The pauser sends no pause beside a jump (pause/steps.h), and the report says why. */
	TD_NEEDS_TO_KEEP_RUNNING,
	/* No move begins before the sidecar has read the changefeed's details. */
	TD_NEEDS_DETAILS,
	/* The changefeed rules out a drain (way.h). */
	TD_NEEDS_PLAIN_STOP,
};

/* The rows of the table that other code asks for. A row after these needs no name. */
enum td_rule {
	TD_RULE_HOLD,
	TD_RULE_UNKNOWN_LAG,
	TD_RULE_OTHERS_DDL,
	TD_RULE_GONE_FIRST,
	TD_RULE_PAUSE_LAG,
	TD_RULE_PAUSE_LATE,
	TD_RULE_PAUSE_NEW_LAG,
	TD_RULE_PAUSE_STILL,
	TD_RULE_PAUSE_UNCLOSED,
	TD_RULE_PAUSE_AGAIN,
	TD_RULE_JUMP,
	TD_RULE_PRESUMED_HOLD,
	TD_RULE_OWN_STALL,
	TD_RULE_STALL,
	TD_RULE_OWN_STILL,
	TD_RULE_STILL,
	TD_RULE_NEW_TABLES,
	TD_RULE_DDL,
	TD_RULE_MOVES,
	TD_RULE_LAG,
	TD_RULE_NO_KEYSPACE,
	TD_RULE_NEW_KEYSPACE,
	TD_RULE_BEHIND,
	TD_RULE_FOLLOWERS,
	TD_RULE_MOVED_MAINTAINER,
	TD_RULE_UNCLOSED,
	TD_RULE_YOUNG_HOLD,
	TD_RULE_OLD_HOLD,
	TD_RULE_DETAILS,
	TD_RULE_STORAGE_SINK,
	TD_RULE_SPLIT_TABLE,
	TD_RULE_HIDDEN,
	TD_RULE_UNPAUSED,
	TD_RULE_FIRST_UNNAMED
};

/* What a row has found. The struct is zeroed if that is nothing. */
struct td_finding {
	const char *changefeed;
	/* An enum td_rule, or the number of a later row. */
	unsigned rule;
	/* What a message says of the changefeed, such as "stands still", or NULL. */
	const char *text;
	/* True if TiCDC lists it as stopped. Its lag then brings no pause. */
	bool is_stopped;
};

/* Applies each row's test of a changefeed to each record. */
void td_needs_judge(struct td_core *core);

/* True if the changefeed has this need now. */
bool td_changefeed_needs(const struct td_known_changefeed *changefeed, const struct td_core *core,
			 enum td_changefeed_need need);

/* Returns the first changefeed that passes the row's test of a changefeed, whatever the drain. */
struct td_finding td_core_finding_of(const struct td_core *core, unsigned rule);

/* True if there is such a changefeed. */
bool td_core_shows(const struct td_core *core, enum td_rule rule);

/* Returns its name, or "". */
const char *td_core_shown(const struct td_core *core, enum td_rule rule);

/* True if any changefeed is held, or is presumed to be. */
bool td_core_shows_hold(const struct td_core *core);

/* Returns the changefeed to which the rule applies now, or NULL. */
const char *td_core_subject(const struct td_core *core, enum td_rule rule);

/* Returns the finding of the first row that gives any changefeed this need now. */
struct td_finding td_core_finding(const struct td_core *core, enum td_changefeed_need need);

/* True if any changefeed has this need now. */
bool td_core_needs(const struct td_core *core, enum td_changefeed_need need);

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

/* True if a move could leave a table unable to close, or make the checkpoint jump. */
bool td_changefeed_may_be_sick(struct td_changefeed_facts facts);

/* Returns how many of the tables here would follow the maintainer. */
uint32_t td_changefeed_count_followers(struct td_changefeed_facts facts);

/* True if it has such tables, and its sink has shown that they can close. */
bool td_changefeed_may_send_tables(struct td_changefeed_facts facts);

/* True if the changefeed runs, and neither lags nor is held, nor is about to be paused. */
bool td_changefeed_is_fit_for_hand_off(struct td_changefeed_facts facts);

/* True if it is, and its sink has shown that its tables can close. */
bool td_changefeed_may_be_handed_off(struct td_changefeed_facts facts);

/* True if the maintainer here has unfinished moves, and the sidecar has requested them all. */
bool td_changefeed_has_first_moves(struct td_changefeed_facts facts);

/* True if the changefeed runs, and this drain has yet to read its details. */
bool td_changefeed_lacks_details(struct td_changefeed_facts facts);

/* True if waiting for TiKV can help the changefeed, or if that is not known yet. */
bool td_hold_is_awaited(const struct td_tikv_hold *hold);

/* True if the drain has yet to begin, in an architecture that can lose rows. */
bool td_core_may_withhold_drain(const struct td_core *core);

/* True if it has, and way.h has a say. That table does not concern TD_FAMILY_MANAGED. */
bool td_core_may_withhold_way(const struct td_core *core);

/* True if a lag can withhold the drain. A terminating pod cannot wait, and pauses instead. */
bool td_core_heeds_lag(const struct td_core *core);

/* True if this terminating pod has used less than half of its time. */
bool td_core_has_time_for_tikv(const struct td_core *core);

/* True if the pod would wait for a hold now. */
bool td_core_may_wait_for_tikv(const struct td_core *core);

/* True if the automatic pause is on, and the pod's own sidecar has time for it. */
bool td_desired_allows_pause(const struct td_desired *desired, int64_t now_ms);

/* True if it does so now, in an architecture that can lose rows. */
bool td_core_may_pause(const struct td_core *core);

#endif
