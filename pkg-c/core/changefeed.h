/* All that a drain knows of one changefeed. No verdict replaces an observation in the record:
 *  - health/known_changefeeds.h keeps the records up to date.
 *  - needs.c says what a changefeed needs: a wait, a pause, or to keep running.
 *  - risks.c says whether its rows are at risk, and why.
 *
 * "Here" means on the capture that is drained. */
#ifndef TD_CORE_CHANGEFEED_H
#define TD_CORE_CHANGEFEED_H

#include "core/checkpoint.h"
#include "core/types.h"

/* Whether TiKV holds the changefeed back. health/tikv_holds.h follows that. */
struct td_tikv_hold {
	enum td_hold_stage {
		/* The changefeed does not lag, or does not run. All other members are then 0. */
		TD_HOLD_NO_LAG,
		/* No read has shown the cause since the changefeed began to lag. */
		TD_HOLD_UNKNOWN,
		TD_HOLD_LASTS,
		/* The hold has ended, and the changefeed has time to catch up. */
		TD_HOLD_ENDED,
		/* The lag has another cause, or has had that time. */
		TD_HOLD_NONE,
	} stage;
	/* When the stage began. */
	int64_t stage_ms;
	/* The last resolved time, and when it was first and last read. */
	int64_t resolved_wall_ms;
	int64_t first_read_ms;
	int64_t last_read_ms;
	/* What the reads show of that time. It is unknown until a second read has another value, or
	 * has the same for some seconds. */
	enum { TD_RESOLVED_UNKNOWN, TD_RESOLVED_ADVANCES, TD_RESOLVED_STANDS_STILL } motion;
	/* When a hold was first read since the changefeed began to lag. */
	int64_t first_held_ms;
	/* The resolved time at which the changefeed was last held, or 0. */
	int64_t last_held_wall_ms;
	/* How long the hold, or a series of holds, had lasted then. */
	int64_t age_ms;
	/* True if a jump was open at the last read. */
	bool has_jumped;
	/* Since when the reads have had no usable resolved time, or 0. */
	int64_t unusable_ms;
	/* True if the checkpoint stands in for that time, so that a hung sink looks held, too. */
	bool is_presumed;
};

/* Whether the listed checkpoint has jumped past a table, which still has the rows between. A jump
 * stays open until a read of all the changefeed's tables shows none. */
struct td_jump {
	/* That table's pod and checkpoint. The latter is 0 if no jump is open. */
	char pod[TD_NAME_MAX];
	uint64_t true_tso;
	/* True if the open jump is known only from a report. */
	bool is_reported;
	/* The oldest such checkpoint that this drain has seen itself, or 0. */
	uint64_t seen_tso;
	/* The checkpoint of a reported jump that a read has since shown to be over, or 0. */
	uint64_t ended_report_tso;
};

/* Whether a move waits for the sink. health/unclosed_moves.h follows that, from a "first read" on.
 * The struct is zeroed if the last read has ruled it out. */
struct td_unclosed_moves {
	int64_t first_read_ms;
	/* What that read has shown: by how much the slowest capture was behind the resolved time,
	 * and how many moves the maintainer had begun. */
	int64_t unwritten_ms;
	uint32_t begun;
	/* When the last read began, if that has shown such a move, or else 0. */
	int64_t shown_ms;
};

/* A lag that the pod's own drain cannot have caused. */
struct td_prior_lag {
	bool exists;
	int64_t lag_ms;
	/* The oldest checkpoint that has shown such a lag. */
	int64_t checkpoint_wall_ms;
	/* True if the listed checkpoint has advanced since, which may have been a jump. */
	bool has_advanced;
	/* True if the checkpoint has since advanced in a way that rules out a hang. */
	bool has_replicated;
};

/* The moves that send the changefeed's tables away before its maintainer (tables_first.h).
 * moves/first_plan.h records them. The struct is zeroed while that maintainer is elsewhere. */
struct td_first_moves {
	/* True if TiCDC has accepted any of them in this drain. */
	bool has_begun;
	/* How many of the tables here still need a request. */
	uint32_t unsent;
	/* How many moves the maintainer had begun when it last had no unfinished move, and how many
	 * of the sidecar's requests it has accepted since. */
	uint32_t begun_at_rest;
	uint32_t accepted;
	/* True if it has accepted any while the next read of the metrics was under way. */
	bool has_move_amid_read;
};

/* The changefeed's wave (wave.h). moves/wave_plan.h records it. */
struct td_changefeed_wave {
	/* When the wave began, and when TiCDC last accepted one of its moves, or 0. */
	int64_t begun_ms;
	int64_t moved_ms;
	bool is_over;
};

/* What has happened to the changefeed in the present drain. health/history.h follows that. */
struct td_changefeed_history {
	/* True if a read has shown its maintainer or its tables here. */
	bool had_work_here;
	/* True if it was stopped before the drain began, and has not run since. */
	bool was_paused_first;
	/* When each of these was last seen, or 0: the changefeed lagged; it showed a hang; the pod
	 * waited for its hold before the drain began; it had caught up after that, and the drain
	 * had still not begun. */
	int64_t lagged_ms;
	int64_t hung_ms;
	int64_t waited_ms;
	int64_t recovered_ms;
	struct td_prior_lag prior;
	/* Since when the lists before the drain have shown that lag to be over, or 0. */
	int64_t caught_up_ms;
	/* Its checkpoint in the first and in the last list that showed it running, or 0. A later
	 * checkpoint would not serve for a repair, because it can have jumped. */
	uint64_t first_tso;
	int64_t last_wall_ms;
	/* The lowest checkpoint of its tables here, or 0. */
	int64_t own_wall_ms;
	/* When TiCDC last accepted the move of one of its tables in a hand-off, or 0. */
	int64_t handed_off_wall_ms;
};

struct td_known_changefeed {
	/* The changefeed, as "keyspace/name". */
	char *name;

	/* ---- from TiCDC's lists ---- */

	/* True if the last list has the changefeed. */
	bool is_listed;
	/* True if the last list that was not empty has it. A new classic owner lists nothing for a
	 * moment. `listed` is valid only then. */
	bool was_listed;
	struct td_checkpoint listed;
	/* True if the last list shows that it is paused, removed or failed. Its metrics stay until
	 * its sink has closed. sinks.h tells whether it really has stopped. */
	bool is_stopped;
	/* How far the newest checkpoint of the last list is in the future, or 0. This node's clock
	 * is behind PD's by at least that much. */
	int64_t clock_behind_ms;
	/* Whether the lists cover its keyspace. */
	enum td_coverage {
		TD_COVERED,
		/* The metrics have named the keyspace since the last list. */
		TD_COVERAGE_AWAITED,
		/* A list has ended since without it. */
		TD_COVERAGE_LACKING,
	} coverage;
	/* The first checkpoint since the drain's moment, or 0. It is `own` if is_stopped. */
	int64_t at_moment_wall_ms;

	/* ---- from its details and its list of tables, in this drain ---- */

	struct td_changefeed_details {
		bool are_read;
		bool has_storage_sink;
		bool has_requested_tables;
		/* True if a list has shown a part of a split table here. */
		bool has_split_table;
	} details;

	/* ---- from the capture's metrics ---- */

	bool has_maintainer_here;
	/* When that maintainer was seen to have left, or 0 once it has settled elsewhere. */
	int64_t maintainer_left_ms;
	bool has_tables_here;
	/* The number of those tables' dispatchers, and whether any of them writes a redo log. */
	uint32_t tables;
	bool has_redo;
	/* True if that maintainer has unfinished moves. */
	bool has_moves;
	/* Its counts of struct td_operator_counts. That of the DDLs is from the first read. */
	struct {
		uint32_t unfinished, begun, added, ddls;
	} operators;
	/* When it was last seen to create a table, or 0 once TD_TABLES_FIRST_MS have passed. */
	int64_t created_ms;
	/* True if the sink here is executing a DDL, with or without that maintainer. */
	bool executes_ddl_here;
	/* When that maintainer was last seen to run a DDL, or 0 once a gap has followed. */
	int64_t ddl_ms;
	/* The checkpoint of the tables here. A classic capture does not show it. */
	bool has_own_checkpoint;
	struct td_checkpoint own;

	/* ---- from the metrics of all captures ---- */

	struct td_tikv_hold hold;
	/* The age of the last usable resolved time, and when its read began. */
	int64_t resolved_lag_ms;
	int64_t resolved_read_ms;
	/* Its maintainer's checkpoint in the last read, or 0. TiCDC's list shows the same value up
	 * to 1.2 s later (buildHeartbeat in maintainer_manager_maintainers.go). */
	int64_t maintainer_wall_ms;
	struct td_jump jump;
	struct td_unclosed_moves unclosed;
	/* True if the last read has compared the checkpoints of all its tables. */
	bool is_compared;
	/* When the last read that did so began, or 0. */
	int64_t compared_ms;
	/* True if the last read has shown a maintainer of it, or a DDL, on any capture. */
	bool has_any_maintainer;
	bool runs_any_ddl;
	/* How many of its DDLs the captures have executed, and whether any has ended between the
	 * last two reads. */
	uint32_t executed_ddls;
	bool has_ended_ddl;

	/* ---- from the drain ---- */

	struct td_changefeed_history history;
	struct td_first_moves first;
	struct td_changefeed_wave wave;
	/* Its checkpoint before a pause that was sent while is_compared was false, or 0. */
	uint64_t unchecked_pause_tso;
	/* True if the pauser has found it listed as stopped, and in no open automatic pause. */
	bool has_users_pause;

	/* ---- from the core ---- */

	/* A bit for each row of needs.c whose test of a changefeed the record has last passed. */
	uint64_t findings;
	/* True if the changefeed has had its turn to be paused in this termination, and if the
	 * pauser has yet to be told so. */
	bool is_chosen_for_pause;
	bool is_due_for_pause;
};

/* What has happened in the present drain, beside the changefeeds' histories. */
struct td_drain_history {
	/* When the drain was requested. */
	int64_t since_wall_ms;
	/* True once the drain may have moved work. */
	bool has_begun;
	/* True if a list of the changefeeds has arrived before that. */
	bool has_early_list;
	/* True once the metrics have shown which changefeeds have work here. */
	bool has_load;
	/* True once TiCDC has listed its captures. */
	bool has_captures;
	/* The earliest request for another pod's drain that those lists have shown, or 0. */
	int64_t other_drain_wall_ms;
	/* True if another capture has failed while TiCDC drained it. */
	bool has_broken_drain;
};

/* What the rules need to know beside a changefeed's record. */
struct td_known_drain {
	/* The value of --pause-lagging-seconds, or 0 if the pause is off. */
	int64_t lag_limit_ms;
	/* True in a helper, which drains another pod, and pauses nothing. */
	bool is_remote;
	/* The drain's "moment": when it was requested, or when the pod began to terminate. */
	int64_t moment_wall_ms;

	/* True once the metrics of the capture's present process have been read. The next three
	 * members describe the last read. */
	bool has_load;
	/* The set of enum td_metric that it was missing. */
	unsigned missing_metrics;
	/* True if TiCDC drained the capture. */
	bool is_draining;
	/* True if all tables here lagged by less than TD_LAG_MS. */
	bool is_caught_up;
	/* When the last tables were seen to leave the capture, or 0. */
	int64_t emptied_ms;
	int64_t emptied_wall_ms;

	/* True if a list has shown a checkpoint in the future, so this node's clock is behind PD's.
	 */
	bool is_clock_behind;
	/* How often the metrics or the lists have named a keyspace that earlier lists lacked. */
	unsigned new_keyspaces;
	/* True if, with TLS, the moves of a drain could use up TiCDC's connections. */
	bool lacks_connections;
	struct td_drain_history history;
};

/* The records of one drain. To initialize the struct, set drain.lag_limit_ms and drain.is_remote,
 * and zero the rest. */
struct td_known_changefeeds {
	/* The records, sorted by name. Each observation can move them. */
	struct td_known_changefeed *at;
	size_t count;
	struct td_known_drain drain;

	/* The capture's process, and when its drain was requested. */
	char capture[TD_ID_MAX];
	int64_t since_ms;
	bool is_classic;
	/* When the last list arrived, or 0, and when a list last arrived or failed. */
	int64_t listed_ms;
	int64_t listed_wall_ms;
	int64_t tried_ms;
	/* The keyspaces that the last list covers. */
	struct td_keyspaces keyspaces;
	/* How many of the last lists were empty, and when the first of them arrived. */
	unsigned empty_lists;
	int64_t first_empty_ms;
	/* When the last list that was not empty arrived, or 0. */
	int64_t filled_wall_ms;
	/* The last inventory that has ended. The struct is zeroed before the first. */
	struct td_last_inventory {
		int64_t began_ms;
		int64_t ended_ms;
		/* True if it has had both of its lists, and has given each capture its full time.
		 */
		bool is_usable;
		/* True if all captures have responded. */
		bool has_all_captures;
		/* True if it has found the maintainer of each running changefeed, and none on a
		 * capture that has just started. */
		bool has_settled_maintainers;
	} inventory;
	/* When the last usable inventory ended, or 0. */
	int64_t inventoried_ms;
};

/* The input of each rule. */
struct td_changefeed_facts {
	const struct td_known_changefeed *changefeed;
	const struct td_known_drain *drain;
};

static inline struct td_changefeed_facts
td_known_facts(const struct td_known_changefeeds *known,
	       const struct td_known_changefeed *changefeed)
{
	return (struct td_changefeed_facts){.changefeed = changefeed, .drain = &known->drain};
}

#endif
