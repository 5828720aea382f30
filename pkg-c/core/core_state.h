/* What the core knows of one drain. Other folders get only a const pointer to it, and read it
 * through status.h and the header of each topic, such as guard.h or turn.h.
 *
 * Times are milliseconds on the caller's monotonic clock, which must be past 0. A time of 0 means
 * "never": the event has not happened, or the condition is false. So a zeroed struct has no
 * history. td_elapsed() and td_has_lasted() in polling.h do the arithmetic on such times. */
#ifndef TD_CORE_CORE_STATE_H
#define TD_CORE_CORE_STATE_H

#include "base/clock.h"
#include "core/changefeed.h"
#include "core/desired.h"
#include "core/requests.h"

enum td_core_state {
	/* No drain is wanted. */
	TD_STATE_IDLE,
	/* The sidecar is reading the capture's ID, listing the other captures, and detecting
	 * TiCDC's kind of drain API (enum td_family). */
	TD_STATE_IDENTIFYING,
	/* The local capture is TiCDC's coordinator, and must resign before it is drained. */
	TD_STATE_MOVING_OWNERSHIP,
	/* The drain is requested, and TiCDC has not begun it. */
	TD_STATE_ASKING,
	/* Work is moving to the other captures. */
	TD_STATE_MOVING,
	/* The capture's metrics show no work, and the sidecar is verifying that it is empty. */
	TD_STATE_PROVING,
	/* The capture was verified to be empty (see proof.h) less than TD_PROOF_VALID_MS ago. After
	 * a hand-off, it may keep its maintainers in this state and the next. */
	TD_STATE_EMPTY,
	/* The capture is drained and its process still runs. The sidecar repeats the drain request,
	 * so that TiCDC does not give the capture new work. */
	TD_STATE_DRAINED,
	/* This TiCDC has no working drain, so the sidecar itself moves the tables just before the
	 * pod stops (a "hand-off"). */
	TD_STATE_HANDING_OFF,

	/* The states below end the drain. The preStop hook then lets the pod stop, although its
	 * capture may still have work. There are two exceptions: DryRun, and TimedOut with
	 * --on-timeout=Hold. */

	/* The dry run has its result. */
	TD_STATE_DRY_RUN,
	/* TiCDC does not know the capture: it never joined, or its work was reassigned. */
	TD_STATE_GONE,
	/* The TiCDC process exited before its drain was complete. */
	TD_STATE_DIED,
	/* No other capture can take the work. */
	TD_STATE_NOWHERE_TO_GO,
	/* The remaining work cannot be moved. */
	TD_STATE_UNDRAINABLE,
	/* The TiCDC process does not respond, or not as TiCDC's coordinator. */
	TD_STATE_UNRESPONSIVE,
	/* The deadline has passed. */
	TD_STATE_TIMED_OUT,
	TD_STATE_COUNT
};

/* Why a drain has ended without a proof that its capture is empty. The table in endings.c has the
 * test and the resulting state of each cause. If several causes apply, the first counts. */
enum td_ending {
	TD_ENDING_NONE,
	TD_ENDING_PROCESS_EXITED,
	TD_ENDING_PROCESS_NOT_RUNNING,
	TD_ENDING_MAINTAINER_STUCK,
	TD_ENDING_NEW_POD_LATE,
	TD_ENDING_DEADLINE,
	TD_ENDING_PORT_UNDECLARED,
	TD_ENDING_PROCESS_SILENT,
	TD_ENDING_COORDINATOR_STUCK,
	TD_ENDING_PEERS_LOST,
	TD_ENDING_ALL_PODS_STOP,
	TD_ENDING_TIKV_VERSION,
	TD_ENDING_VERSION_CONFLICT,
	TD_ENDING_UNLISTED_AND_CLOSED,
	TD_ENDING_UNLISTED,
	TD_ENDING_NAMESPACE_DELETED,
	TD_ENDING_WINNER_UNREGISTERED,
	TD_ENDING_COORDINATOR_STAYS,
	TD_ENDING_NO_COORDINATOR,
	TD_ENDING_NO_DESTINATION,
	TD_ENDING_PLAIN_STOP,
	TD_ENDING_WORK_STALLED,
	TD_ENDING_TWO_DRAINING,
	TD_ENDING_NO_MAINTAINER,
	TD_ENDING_MAINTAINERS_STAY,
	TD_ENDING_HAND_OFF_ALONE,
	TD_ENDING_HAND_OFF_OVER,
	TD_ENDING_TABLES_STALLED,
	TD_ENDING_LAG_GROWS,
	TD_ENDING_SIDECAR_FAULT,
	TD_ENDING_COUNT
};

/* Why a pod of the new architecture gets no drain. The table in way.c has the test of each cause,
 * and the way that follows from it. */
enum td_way_cause {
	TD_WAY_CAUSE_NONE,
	TD_WAY_CAUSE_OLD_VERSION,
	TD_WAY_CAUSE_PASSWORD,
	TD_WAY_CAUSE_STORAGE_SINK,
	TD_WAY_CAUSE_CONNECTIONS,
	TD_WAY_CAUSE_KEYSPACE,
	TD_WAY_CAUSE_LATER_VERSION,
	TD_WAY_CAUSE_SPLIT_TABLE,
	TD_WAY_CAUSE_FAILING_READS,
	TD_WAY_CAUSE_HIDDEN_FACTS,
	TD_WAY_CAUSE_UNPAUSED,
	TD_WAY_CAUSE_NEW_TABLES,
	TD_WAY_CAUSE_FOLLOWERS,
	TD_WAY_CAUSE_COUNT
};

/* When each event last happened. observations.c updates it. */
struct td_last_events {
	/* The send time of the last request that the TiCDC process answered. */
	int64_t responded_ms;
	/* The send time of the last request that got "connection refused". */
	int64_t refused_ms;
	/* When the drain began, or last made progress by any sign. The coordinator's count is such
	 * a sign, so this clock also runs for a process that hangs. The clocks in td_drain_pace,
	 * td_mark_clocks and td_peer_loss accept less evidence of progress. */
	int64_t progress_ms;
	/* TiCDC accepted the move of a single table. */
	int64_t moved_ms;
	/* A pass of the tables that leave first was quick enough to earn batches. */
	int64_t earned_ms;
	/* The capture's metrics showed another number of tables than before. */
	int64_t tables_changed_ms;
	/* Another pod began to terminate. */
	int64_t peer_deleted_ms;
	/* Another terminating pod disappeared. */
	int64_t peer_gone_ms;
	/* The drain waited for a new pod. */
	int64_t new_pod_awaited_ms;
};

/* Since when each condition has been true, or 0 while it is false. observations.c updates it. */
struct td_conditions {
	/* The local capture is missing from TiCDC's list of captures. */
	int64_t unregistered_ms;
	/* No other capture is available to take work. */
	int64_t no_destination_ms;
	/* A replacement is due, and each list of the pods shows none. */
	int64_t no_replacement_ms;
	/* No list of the pods contradicts their watch. */
	int64_t pods_confirmed_ms;
	/* The captures have conflicting versions. */
	int64_t conflict_ms;
	/* A capture that may run has never told its version. */
	int64_t unknown_version_ms;
	/* TiCDC has no coordinator. */
	int64_t no_coordinator_ms;
	/* The local capture is TiCDC's coordinator, and each request for the captures times out. */
	int64_t stuck_ms;
	/* TiCDC responds "0 remaining" to the drain request. */
	int64_t zero_ms;
	/* TiCDC seems to be busy with another capture's drain. */
	int64_t blocked_ms;
	/* TiCDC's count does not fall, and leaves out tables of the capture. */
	int64_t uncounted_ms;
	/* The remaining tables are unmovable, because their changefeeds have no maintainer. */
	int64_t unmovable_ms;
};

/* TiCDC refuses the drain request, for TiKV's version or for the login, and no drain makes
 * progress. observations.c updates it. */
struct td_refusal {
	int64_t since_ms;
	/* The time and the cause of the last refusal. */
	int64_t last_ms;
	enum td_error_cause cause;
};

/* The evidence that the capture is empty. proof.c updates it. */
struct td_proof {
	/* Since when the capture's metrics have shown no work, or 0 if they show work or have yet
	 * to be read. */
	int64_t empty_ms;
	/* True if the metric counts.brokers has fallen since the capture became empty. That shows
	 * that TiCDC has refreshed the metric. */
	bool broker_fell;
	/* The sequence number at which the metrics had shown no work for long enough, or 0 until
	 * then. Only drain requests sent after that point can confirm that the capture is empty. */
	uint64_t settled_event;
	/* When TiCDC's current unbroken run of "0 remaining" responses began, or 0 if there is
	 * none. An error or a new coordinator ends the run. */
	int64_t first_zero_ms;
	/* When the capture was last verified to be empty. */
	int64_t proven_ms;
	/* True if that proof covers only the tables, as at the end of a hand-off. */
	bool is_of_tables;
};

/* What is known about the metrics of the local process, as sets of enum td_metric.
 * missing_metrics.c updates it. */
struct td_known_metrics {
	/* The metrics that any read has shown. */
	unsigned seen;
	/* The metrics that are absent although TiCDC has a use for them. */
	unsigned missing;
};

/* The order in which pods stop, and the wait for TiKV. guard.c updates it. */
struct td_guard_clocks {
	/* When peers.first_to_stop was last confirmed. */
	int64_t first_to_stop_ms;
	/* When a list of the captures last showed a pod that must stop before the local pod. */
	int64_t pod_ahead_ms;
	/* While a hold is awaited: when the resolved times last showed it, or else when the wait
	 * began. */
	int64_t resolved_ms;
};

/* What the table of needs has found in the records since the drain began. needs.c updates it. */
struct td_findings {
	/* The union of the records' findings. */
	uint64_t any;
	/* True if the pod was terminating then, so that they go by the moment of its deletion. */
	bool are_of_termination;
};

/* The steps of the automatic pause. They outlast a drain and a process. pauses.c updates it. */
struct td_pause_clocks {
	/* When this sidecar may last have been requesting a resignation. Its start counts, because
	 * it may have restarted just after one. */
	int64_t resigning_ms;
	/* When a daemon may last have been requesting a resume. */
	int64_t resuming_ms;
	/* When the records last began to show a changefeed that closes, and when they last did.
	 * Only they show a user's pause. */
	int64_t closing_since_ms;
	int64_t closing_ms;
	bool is_closing;

	/* This struct is zeroed until the pod terminates. */
	struct td_termination_pauses {
		/* Only reads after this time count. It is when the pod began to terminate, or when
		 * the sidecar woke from a suspension. */
		int64_t since_ms;
		int64_t updated_ms;
		/* When the present wait began: with the termination, with any later pause, or after
		 * the wait for TiKV or for the sinks. */
		int64_t wait_ms;
		/* The first list after this time decides which changefeeds lag. It is since_ms, or
		 * the end of a resume that was then under way. */
		int64_t lags_due_ms;
		/* True once a list has been usable for the choice of the changefeeds, and once each
		 * has passed the test of sinks.h, or has had its time for that. */
		bool has_looked;
		bool is_choice_made;
		/* The count of td_known_drain that the choice has allowed for. */
		unsigned new_keyspaces;

		/* The time of the cluster's newest pause, and when any was last about to be sent.
		 */
		int64_t newest_wall_ms;
		int64_t pausing_ms;
		/* Since when each inventory has shown that all pauses have finished. */
		int64_t finished_ms;
		/* When the cluster last had another pod, or 0. */
		int64_t other_pod_ms;
	} termination;
};

/* The waits that a stall can end. stalls.c updates it. */
struct td_stall_clocks {
	/* When a list of the captures last showed no destination. */
	int64_t alone_ms;
	/* When such a list last showed a capture that does not respond, or that stops first. */
	int64_t peer_leaving_ms;
	/* Since when sick changefeeds or DDLs have withheld the drain of a terminating pod. */
	int64_t withheld_ms;
	/* The row of needs.c that has last found such a sick changefeed. */
	unsigned sick_rule;
};

/* The waits for other pods. turn.c updates it. */
struct td_turn_clocks {
	/* When another terminating pod was last seen draining while the local pod was not the most
	 * urgent. */
	int64_t peer_draining_ms;
	/* When another terminating pod was last seen draining or drained. */
	int64_t peer_marked_ms;
	/* When a restart last waited for another pod, or saw an election. */
	int64_t unsettled_ms;
};

/* The marks of other classic captures. marks.c updates it. */
struct td_mark_clocks {
	/* When any other capture was last seen marked, even in a pod that stays. */
	int64_t seen_ms;
	/* Between two marks: the lowest count of tables, and when it was first read. Otherwise
	 * gain_ms is 0. Tables that bounce between the captures restart the other clocks of
	 * progress all the time. */
	uint32_t fewest_tables;
	int64_t gain_ms;
};

/* The resignations of TiCDC's coordinator. resignation.c updates it. */
struct td_resignation {
	/* How many this drain has requested. */
	unsigned requests;
	/* Since when the present coordinator's resignation has been left to another daemon. */
	int64_t left_ms;
};

/* Tracks for how long no other capture has been reachable. peer_loss.c updates it. */
struct td_peer_loss {
	/* When a response last showed that another capture is alive. */
	int64_t seen_ms;
	/* When the last probe found another capture alive, or 0 if it found none. */
	int64_t alive_ms;
	/* Since when no other capture has been reachable, or 0 if any is reachable. */
	int64_t since_ms;
	/* When the sidecar last tried to contact the other captures and found none alive. */
	int64_t probed_ms;
	/* The last check of the other captures found a TiCDC pod that is starting. */
	bool newcomer;
	/* The local capture's lowest count of maintainers plus tables since the other captures
	 * became unreachable. If it drops, another capture is alive and taking the work. */
	uint32_t least_work;
	/* When work last moved off the local capture while this sidecar could reach no other
	 * capture. Such a move shows that some other capture is alive after all. */
	int64_t work_moved_ms;
};

/* The progress of a hand-off, in which the sidecar itself moves the tables of a capture that TiCDC
 * cannot drain. Each round requests one move for each table of the local process. hand_off.c
 * updates it. */
struct td_hand_off {
	/* Identifies the drain that these table moves belong to, by its start time
	 * (desired.since_ms). */
	int64_t desired_since_ms;
	/* How many rounds of table moves the sidecar has begun. */
	unsigned begun;
	/* How many times the sidecar has finished requesting a move for every table. */
	unsigned rounds;
	/* The send time of the TD_REQUEST_MOVE that completed the latest pass over all tables. */
	int64_t last_request_ms;
	/* When the sidecar last finished requesting moves for all tables. TiCDC may still be
	 * carrying them out. */
	int64_t ended_ms;
	/* How many tables TiCDC has moved back to the local capture after the sidecar began to move
	 * them away. The true number may be higher, because the metrics show only the net
	 * change. */
	uint32_t returned;
	/* When the local capture's table count last rose, because TiCDC moved a table back. */
	int64_t returned_ms;
	/* When the hand-off last waited for the sinks, for TiKV or for a pause. */
	int64_t waited_ms;
	enum td_hand_off_obstacle obstacle;
	/* True while a capture is not known to have the fix of move_race.h. */
	bool is_withheld;
};

/* An attempt to send tables away before their maintainers. tables_first.c updates it. */
struct td_tables_first {
	/* When the attempt began. The struct is zeroed while there is none. */
	int64_t since_ms;
	/* When it last made progress, or had a reason to make none. */
	int64_t progress_ms;
	/* The lowest count of those tables, and whether a later count was higher. */
	uint32_t fewest_tables;
	bool have_returned;
	/* Since when a maintainer has seemed to create tables without a break, or 0. */
	int64_t creating_ms;
	/* True if the moves have got nowhere, or have used up their time. */
	bool has_given_up;
};

/* The progress of the waves. wave.c updates it. */
struct td_wave {
	/* True if the capture has tables of a changefeed whose wave may begin, or goes on. */
	bool has_tables;
	/* When the first wave began, or 0 if none has begun. */
	int64_t begun_ms;
	/* True if an earlier drain or sidecar may have made the waves of this process. */
	bool is_over;
};

/* How fast tables leave the capture. pace.c updates it. */
struct td_drain_pace {
	/* When the capture's own metrics last showed that work had left, or 0 before the first
	 * read. While the drain waits for its turn, each read restarts it: a wait is no lack of
	 * progress, and no part of the pace. */
	int64_t work_left_ms;
	/* The read of the metrics from which the pace is measured until work_left_ms, and the read
	 * that will replace it. Each has shown less work than the read before it. */
	struct td_pace_sample {
		/* When the read arrived, or 0 if there is none. */
		int64_t at_ms;
		int64_t work;
		/* The value of moving_ms then. */
		int64_t moving_ms;
	} first, next_first;
	/* The step since which the pace has seemed too slow for the deadline, if any. */
	struct td_pace_sample suspected;
	/* The summed durations of the moves in this measurement, if TiCDC makes as many at a time
	 * as it may, and that sum at work_left_ms. */
	int64_t moving_ms;
	int64_t left_moving_ms;
	/* True while the moves are quick, in a drain that was long when they were found to be. */
	bool is_quick;
	/* When the drain would end without help, from when that was found too late. Else 0. */
	int64_t unaided_end_ms;
};

/* The history of one kind of request, in the current drain. */
struct td_poll {
	/* The request is due. It is sent unless it waits for a step of steps.h. */
	bool wanted;
	bool in_flight;
	/* When the request was last sent, or 0 if it was never sent. */
	int64_t sent_ms;
	/* The sequence number of the request that was sent last. The core resets it to 0 when that
	 * request becomes outdated, and then ignores the response. */
	uint64_t sent_event;
	/* The send time and the sequence number (td_core.events) of the last successful request.
	 * Both are 0 if no request has succeeded. */
	int64_t fresh_ms;
	uint64_t fresh_event;
	/* When the last successful response arrived. */
	int64_t received_ms;
	/* Since when the requests fail, or 0 if the last request did not fail. A gap of TD_STALE_MS
	 * between two failures starts it again. */
	int64_t failing_ms;
	/* When a request last failed. */
	int64_t failed_ms;
	/* The number of failures in a row. After too many, the sidecar tries sending its requests
	 * through a different capture. */
	unsigned strikes;
	/* The last request was sent to another capture instead of the local capture. */
	bool via_peer;
};

/* All state of one capture's drain. Only core/ reads or writes its members.
 * core.c resets it for a new process or a new drain. */
struct td_core {
	enum td_core_state state;
	/* The cause of a terminal state other than DryRun. TD_ENDING_NONE in all other states. */
	enum td_ending ending;
	/* What rules out a drain now, or did so when the drain ended. */
	enum td_way_cause way_cause;
	/* When the current state began. */
	int64_t entered_ms;
	struct td_desired desired;
	/* The core does not use clock.wall_ms. */
	struct td_clock clock;

	/* A sequence counter, incremented for each request, response and change of state. It shows
	 * their order even if they happen in the same millisecond. */
	uint64_t events;
	/* The sequence number at which the current state began. Requests with a higher number were
	 * sent in this state. */
	uint64_t entered_event;
	struct td_poll polls[TD_REQUEST_COUNT];
	/* If true, requests for TiCDC's coordinator are sent to another capture, which forwards
	 * them. */
	bool via_peer;
	/* The last error and its cause, for messages to the user. */
	char last_error[TD_TEXT_MAX];
	enum td_error_cause last_cause;

	/* ---- the last responses of the local process ---- */

	struct td_capture_status status;
	struct td_work_counts counts;
	/* The capture's peak work in this drain. Progress is reported against this total. */
	struct td_work_counts initial;
	bool initial_known;
	/* The changefeed whose maintainer is stuck on the capture, or "". */
	char stuck_changefeed[TD_NAME_MAX];
	/* Names the changefeeds that are left if waiting helps none of them, or is "". */
	char hopeless_changefeeds[TD_TEXT_MAX];
	/* What the metrics and the lists of checkpoints have shown, until the drain ended. */
	struct td_capture_health health;
	/* The records of the changefeeds, which the caller owns, or NULL before the first of them.
	 */
	const struct td_known_changefeeds *known;
	struct td_findings findings;
	/* True if TiCDC's enable_data_sharing is on, so other captures may read change events from
	 * the local process. It is assumed to be on until the setting has been read. */
	bool shares_data;

	/* ---- the last responses of TiCDC's coordinator, and of the API server ---- */

	struct td_peers peers;
	enum td_family family;
	/* The coordinator's ID at the time when `family` (the kind of drain API) was detected. A
	 * new coordinator may run another TiCDC version, so detection is then repeated. */
	char family_of[TD_ID_MAX];
	/* True if TiCDC has a drain, and counts as undrainable only for its version. */
	bool is_drain_forgone;
	/* The count of remaining work in the last response to the drain request, or -1 before the
	 * first response. It is not always a number of tables, and it can rise. */
	int64_t remaining;
	/* True if TiCDC's current coordinator has reported more than 1 remaining for this drain. In
	 * TiCDC's new architecture, that proves that the drain has begun, because a queued drain
	 * always reports 1. */
	bool has_slot;
	/* True if each changefeed was paused or finished in TiCDC's last list of them. */
	bool all_paused;
	/* The states in TiCDC's last list of the checkpoints. */
	struct td_changefeed_states changefeed_states;
	/* The changefeed whose Kafka sink seemed blocked at the last look, or "". */
	char blocked_changefeed[TD_NAME_MAX];
	/* The pod of an election's winner that was unregistered at the last look, or "". */
	char unregistered_winner[TD_NAME_MAX];
	/* What the last pass of single moves has left out, for as long as such moves are wanted. */
	struct td_skipped_tables skipped;

	/* ---- the clocks of observations.c ---- */

	struct td_last_events last;
	struct td_conditions since;
	struct td_refusal refusal;

	/* ---- what each topic remembers ---- */

	struct td_guard_clocks guard;
	struct td_hand_off hand_off;
	struct td_mark_clocks marks;
	struct td_known_metrics metrics;
	struct td_drain_pace pace;
	struct td_pause_clocks pauses;
	struct td_peer_loss peer_loss;
	struct td_proof proof;
	struct td_resignation resignation;
	struct td_stall_clocks stalls;
	struct td_tables_first tables_first;
	struct td_turn_clocks turn;
	struct td_wave wave;
};

#endif
