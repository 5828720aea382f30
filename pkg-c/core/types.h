/* The types that the drain's state machine, the TiCDC client and the sidecar share.
 * docs/internals/ticdc.md describes the behaviour of TiCDC that they reflect. */
#ifndef TD_CORE_TYPES_H
#define TD_CORE_TYPES_H

#include "base/text.h"

#include <stddef.h>
#include <stdint.h>

/* Buffer sizes, with the terminating NUL: a capture ID, a "host:port", the name of a Kubernetes
 * object, and a message for the user. */
#define TD_ID_MAX 64
#define TD_ADDRESS_MAX 280
#define TD_NAME_MAX 254
#define TD_TEXT_MAX 320
/* The same for TiCDC's version, and for a list of three versions. */
#define TD_VERSION_MAX 64
#define TD_VERSIONS_MAX 200

/* The kinds of drain API that TiCDC can have ("families"). The sidecar detects the kind from
 * TiCDC's behaviour, because the version number does not show it. */
enum td_family {
	TD_FAMILY_UNKNOWN,
	/* TiCDC's new architecture, with a drain API that moves all work. */
	TD_FAMILY_NATIVE,
	/* TiCDC's classic architecture, with an owner and processors. Its drain API moves the
	 * tables. */
	TD_FAMILY_CLASSIC,
	/* TiCDC has no working drain API, but has an API to move a single table or changefeed
	 * maintainer. The sidecar emulates a drain by calling that API for each. */
	TD_FAMILY_MANAGED,
	/* TiCDC's new architecture, with a drain API that moves nothing, or that must not be used
	 * (move_race.h). */
	TD_FAMILY_UNDRAINABLE,
	TD_FAMILY_COUNT
};

/* The liveness that a capture reports. It only ever advances in this order. */
enum td_liveness { TD_ALIVE, TD_DRAINING, TD_STOPPING, TD_LIVENESS_COUNT };

/* The response of a TiCDC process to a status request. */
struct td_capture_status {
	/* The capture ID, or "" if the process has none yet. */
	char id[TD_ID_MAX];
	bool is_coordinator;
	/* An enum td_liveness, as TiCDC reports it. Depending on TiCDC's version, TD_DRAINING means
	 * that the capture is being drained or that it is about to stop. */
	int liveness;
	/* TiCDC's version, such as "v8.5.3", or "" until the process has responded. */
	char version[TD_VERSION_MAX];
	/* True if no drain is safe in that version (move_race.h). Only a drain's driver sets it. */
	bool has_unsafe_drain;
};

/* Identifies a table's dispatcher, the task in TiCDC that replicates the table. */
struct td_table {
	int64_t id;
	/* 0 for the dispatcher that writes to the sink, 1 for the dispatcher that writes the redo
	 * log. */
	int mode;
	/* True if TiCDC lists the dispatcher more than once. The table is then split into parts, or
	 * a classic TiCDC is moving it. */
	bool is_shared;
};

/* The metrics whose absence could mislead a decision, as bits of a set. */
enum td_metric {
	TD_METRIC_TABLES = 1,
	TD_METRIC_MAINTAINERS = 2,
	TD_METRIC_TRIGGERS = 4,
	TD_METRIC_MANAGERS = 8,
	TD_METRIC_CHECKPOINTS = 16,
	TD_METRIC_DDLS = 32,
	TD_METRIC_MOVES = 64,
	TD_METRIC_RESOLVED_TIMES = 128,
	TD_METRIC_LAST = TD_METRIC_RESOLVED_TIMES,
	/* The metrics without which a capture with work can look empty. */
	TD_METRICS_OF_WORK = TD_METRIC_TABLES | TD_METRIC_MAINTAINERS,
	/* The metrics that show when the restart of a maintainer could lose rows. */
	TD_METRICS_OF_RISKS = TD_METRIC_DDLS | TD_METRIC_MOVES,
};

/* What a read of the metrics lacks. Both members are sets of enum td_metric. */
struct td_metric_gaps {
	/* The metrics without any series. That is normal until TiCDC has a use for them. */
	unsigned absent;
	/* The absent metrics that TiCDC does have a use for, so that they must have been renamed or
	 * removed. */
	unsigned missing;
};

/* The work that a process really runs, according to its own metrics. */
struct td_work_counts {
	uint32_t maintainers;
	/* The number of dispatchers, the tasks that replicate tables. In TiCDC's classic
	 * architecture, the number of tables. */
	uint32_t dispatchers;
	/* The number of TiCDC's "table trigger" dispatchers, which handle a changefeed's schema
	 * changes. They move with the changefeed's maintainer. */
	uint32_t triggers;
	/* The number of dispatchers, on any capture, that read change events from this capture
	 * (from its "event broker"). TiCDC refreshes this metric every 5 s. */
	uint32_t brokers;
	/* How many of `dispatchers` are not reported as tables. With a redo log, a table has an
	 * ordinary and a redo dispatcher, which TiCDC places independently. The metrics name no
	 * tables, so for each changefeed only the more numerous kind is reported. */
	uint32_t paired : 31;
	/* True if a missing metric may hide work, so that the counts above are incomplete. It
	 * shares a word with `paired`, because each cached DrainRequest has this struct twice. */
	bool may_hide_work : 1;
};

/* The kinds of work that TiCDC can be asked to move: a changefeed's maintainer, or a table. */
enum td_work_kind { TD_WORK_MAINTAINERS, TD_WORK_DISPATCHERS, TD_WORK_COUNT };

/* The ways in which the sidecar itself moves tables ("single moves"), as bits of a set.
 * moves/limiter.h says how many moves each allows. */
enum td_move_kind {
	/* TiCDC will not move the tables, so the sidecar does, at TiCDC's pace. */
	TD_MOVES_STEADY = 1,
	/* Beside TD_MOVES_STEADY: each pass requests its moves again, also those under way. */
	TD_MOVES_REPEATED = 2,
	/* TiCDC moves the tables, and the sidecar speeds that up. */
	TD_MOVES_BATCH = 4,
	/* All tables leave at once, just before the pod stops. */
	TD_MOVES_HAND_OFF = 8,
	/* All tables of the changefeeds with a redo log leave at once, early in TiCDC's drain. */
	TD_MOVES_WAVE = 16,
	/* Beside TD_MOVES_STEADY: all moves are requested at once. A classic TiCDC queues them, and
	 * carries them out at the pace of its own drain. */
	TD_MOVES_QUEUED = 32,
	/* The tables of the capture's maintainers leave before TiCDC's drain begins. */
	TD_MOVES_FIRST = 64,
	/* Beside TD_MOVES_BATCH: the drain would miss its deadline, so slow moves are worth it. */
	TD_MOVES_URGENT = 128,
	/* A new pod's capture gets its share of the tables. */
	TD_MOVES_FETCH = 256,
	/* The kinds in which a drain sends all of a plan's moves to their maintainers at once. */
	TD_MOVES_PLANNED = TD_MOVES_WAVE | TD_MOVES_FIRST,
};

/* Why a hand-off moves no table at all. */
enum td_hand_off_obstacle {
	TD_HAND_OFF_UNHINDERED,
	/* TiCDC requires a password, and its moves fail with any. */
	TD_HAND_OFF_PASSWORD,
};

/* A changefeed with tables that only TiCDC's own drain can move. */
struct td_skipped_tables {
	enum td_skip_cause {
		TD_SKIPPED_NONE,
		/* The new architecture refuses to move a split table. The classic one moves the
		 * table's first part, from whichever capture has it. */
		TD_SKIPPED_SPLIT,
		/* The classic architecture moves tables only in its namespace "default". */
		TD_SKIPPED_NAMESPACE,
	} cause;
	char changefeed[TD_NAME_MAX];
};

/* A changefeed's dispatchers in one process, and how many of them write its redo log. */
struct td_dispatcher_counts {
	uint32_t all;
	uint32_t redo;
	/* The lowest checkpoint of the others, which write to the sink. It is 0 if the metrics do
	 * not show it, as in the classic architecture. */
	int64_t checkpoint_wall_ms;
	/* The age of that checkpoint when the process last updated it, or 0 if that is not known.
	 */
	int64_t lag_ms;
};

/* What the metrics of a process say of a changefeed's maintainer there. A split counts as a move,
 * because both close a dispatcher, and start it again. */
struct td_operator_counts {
	/* The name has no keyspace, because TiCDC labels these metrics "default" in all keyspaces.
	 */
	char changefeed[TD_NAME_MAX];
	/* The moves that are under way, and all that the maintainer has begun. */
	uint32_t unfinished;
	uint32_t begun;
	/* The tables that it has started without a move: new tables, and those that ran nowhere. */
	uint32_t added;
	/* The DDLs that the changefeed's sink in this process has executed. */
	uint32_t ddls;
};

/* The table with the oldest checkpoint of a changefeed, as a classic owner has last seen it. */
struct td_slowest_table {
	char changefeed[TD_NAME_MAX];
	int64_t id;
};

struct td_changefeed_time {
	char changefeed[TD_NAME_MAX];
	int64_t wall_ms;
};

/* The result of querying a TiCDC process's status and metrics: how much work it runs, and for which
 * changefeeds. */
struct td_capture_load {
	struct td_capture_status status;
	bool is_classic;
	/* True if a classic process takes part in any changefeed, with or without tables. */
	bool has_processors;
	struct td_work_counts counts;
	struct td_metric_gaps gaps;
	/* Two sorted lists of changefeeds ("keyspace/name"), indexed by enum td_work_kind: those
	 * with a maintainer in this process, and those with tables in it. Each list is cut off at 4
	 * MiB. */
	const char *const *changefeeds[TD_WORK_COUNT];
	size_t changefeed_counts[TD_WORK_COUNT];
	/* The counts for each name in changefeeds[TD_WORK_DISPATCHERS]. */
	const struct td_dispatcher_counts *dispatchers;
	/* The sorted list of the changefeeds for which this process is executing a DDL. */
	const char *const *ddl_changefeeds;
	size_t ddl_count;
	/* One entry for each changefeed that has such metrics, sorted by name. */
	const struct td_operator_counts *operators;
	size_t operator_count;
	/* The sorted list of the changefeeds with a dispatcher manager in this process. A manager
	 * owns the changefeed's sink, and is the last of its parts to close. A classic process has
	 * this list only if its metric of tables is missing, and then lists its processors. */
	const char *const *manager_changefeeds;
	size_t manager_count;
	const struct td_slowest_table *slowest_tables;
	size_t slowest_table_count;
	/* The time up to which TiKV has delivered the rows of all of each changefeed's tables. In
	 * the new architecture, only the process of the log coordinator has these. It need not be
	 * the coordinator. */
	const struct td_changefeed_time *resolved_times;
	size_t resolved_count;
	/* The checkpoint of each maintainer here, which covers all tables of its changefeed. */
	const struct td_changefeed_time *maintainer_times;
	size_t maintainer_time_count;
	/* When each "intervention" that this process has served as the coordinator ended: a resume,
	 * or a pause of a changefeed that was paused already. TiCDC records its last 100 requests,
	 * from v8.5.7 on. */
	const struct td_changefeed_time *interventions;
	size_t intervention_count;
};

/* Each keyspace costs a request in each list. */
#define TD_KEYSPACES_MAX 32
#define TD_KEYSPACE_MAX 65

struct td_keyspace {
	char name[TD_KEYSPACE_MAX];
	/* True if its last list had no changefeed. A full set gives its place to another. */
	bool is_empty;
};

/* A set of keyspaces beside "default" (ticdc/keyspaces.h). The struct starts zeroed. */
struct td_keyspaces {
	struct td_keyspace at[TD_KEYSPACES_MAX];
	size_t count;
	/* How many keyspaces have ever entered the set. */
	unsigned additions;
	/* True if a keyspace has been left out. */
	bool is_partial;
	/* In the set that a list has covered: true if "default" had no changefeed in any state. */
	bool is_default_empty;
	/* Likewise: true if all changefeeds are paused or finished. An empty list does not show
	 * that, because they may run in a keyspace that no metrics have named yet. */
	bool are_all_paused;
};

/* The running changefeed of the cluster that lags most. The struct is zeroed if there is none. */
struct td_worst_lag {
	char changefeed[TD_NAME_MAX];
	int64_t lag_ms;
	/* True if a changefeed is known to be behind, and does not merely lag (sinks.h). */
	bool is_behind;
};

/* Whether replication advances around one capture. The zeroed struct means that it does. */
struct td_capture_health {
	/* True if the capture's metrics are those of the classic architecture. */
	bool is_classic;
	/* When the last tables were seen to leave the capture, or 0. */
	int64_t emptied_ms;
	/* True if the lag of a changefeed with tables on the capture has grown by TD_STALL_MS. */
	bool has_added_lag_here;
	/* True if such a changefeed has not advanced since the drain was requested. */
	bool has_still_tables;
	/* True if any running changefeed may be still, wherever its tables are. */
	bool may_any_be_still;
	struct td_worst_lag worst_lag;
	/* How many tables of TD_RULE_FOLLOWERS are left, and whether any of their changefeeds has
	 * yet to show that its sink works. */
	uint32_t followers;
	bool has_unproven_followers;
	/* True if a maintainer here has unfinished moves, and the sidecar has requested them all.
	 */
	bool has_first_moves;
	/* True if a running maintainer here has unfinished moves of another party, and no new
	 * table. */
	bool has_foreign_moves;
	/* True if the capture has tables that a hand-off must not move, and if it has no others. */
	bool has_unfit_tables;
	bool has_only_unfit_tables;
	/* True if it has tables of a paused changefeed, which close by themselves. */
	bool has_paused_tables;
	/* True if a changefeed that a hand-off would move has yet to show that its sink works. */
	bool has_unproven_tables;
	/* The changefeed whose lag has grown most during the drain, and by how much. */
	char slowest[TD_NAME_MAX];
	int64_t added_lag_ms;
};

/* The states that occur in TiCDC's list of changefeeds. */
struct td_changefeed_states {
	/* True if the list has any changefeed. A new classic owner lists none at first. */
	bool has_any;
	/* True if a changefeed is "normal", and so is open in every capture. */
	bool has_normal;
	/* True if a changefeed is in "warning". A classic drain does not count its tables. */
	bool has_warning;
};

/* Returns the name that statuses and logs use, such as "native". */
const char *td_family_name(enum td_family family);

/* Makes the changefeed the worst, if it lags more than the worst so far. */
void td_worst_lag_add(struct td_worst_lag *worst, const char *changefeed, int64_t lag_ms);

/* True if the lag of a changefeed that does not keep up deserves a warning. A user who has switched
 * the pause off, so that limit_ms is 0, accepts a lag that is shorter than a stall. */
bool td_lag_deserves_warning(int64_t lag_ms, int64_t limit_ms);

/* Returns the number of maintainers and tables, which is what a drain moves. */
uint32_t td_work_total(const struct td_work_counts *counts);

/* True if the capture is known to run work: a changefeed's maintainer or a dispatcher.
 * counts->brokers is no work of the capture's own, and is ignored. */
bool td_work_counts_show_work(const struct td_work_counts *counts);

/* True if the capture runs any work, or if a missing metric may hide some. */
bool td_work_counts_nonzero(const struct td_work_counts *counts);

/* True if the capture runs any table, or if a missing metric may hide some. */
bool td_work_counts_may_have_tables(const struct td_work_counts *counts);

/* Returns the number of tables to report. It is 0 only if there is no dispatcher of either kind. */
uint32_t td_work_counts_tables(const struct td_work_counts *counts);

/* Raises the maintainers, dispatchers and tables of `most` to at least those of `counts`. */
void td_work_counts_raise(struct td_work_counts *most, const struct td_work_counts *counts);

/* True if the capture has this kind of work of the changefeed. */
static inline bool td_load_has(const struct td_capture_load *load, enum td_work_kind work,
			       const char *changefeed)
{
	return td_strv_contains(load->changefeeds[work], load->changefeed_counts[work], changefeed);
}

#endif
