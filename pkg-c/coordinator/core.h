/* The coordinator core: how this pod's own capture is emptied, and when it is proven empty.
 *
 * It has no clock, socket, randomness or log. Its owner tells it what is wanted (the goal) and what
 *was answered, and asks what to ask next:
 *
 *	td_core_set_desired(core, &goal, now)			whenever the goal changes
 *	while (td_core_next_request(core, now, &question))	ask each, and give up an older one
 *of its kind that is still under way
 *	td_core_handle_response(core, &answer, now)		one for each question that was not
 *given up, also for one that failed
 *	td_core_wake_ms(core)				call td_core_next_request then, if nothing
 *happens before
 *
 * It is always in one state (states.c has a function for each): a state says what it asks, how
 *often, and where it leads. What it has begun can be derived from TiCDC at any moment, so nothing
 *is stored: a sidecar that starts anew asks its process and goes on.
 *
 * What holds at every step:
 *  - Empty is reached only by the proof (proof.c), and lasts two seconds;
 *  - an error, silence or an odd answer is never a zero;
 *  - how long something has been so is told by answers to questions that were asked that much
 *later, never by the clock alone: a machine that stood still has heard nobody;
 *  - nothing that was found out about one process, or for one goal, counts for another: a capture
 *id is a process;
 *  - same inputs, same questions.
 *
 * Times are milliseconds on the owner's monotonic clock. */
#ifndef TD_COORDINATOR_CORE_H
#define TD_COORDINATOR_CORE_H

#include "coordinator/types.h"

#define TD_PROOF_VALID_MS 2000
#define TD_ELECTION_MS 20000 /* TiCDC needs up to 15 s for a new coordinator */
/* A peer that takes longer to respond to a probe counts as silent. Less than a connect timeout. */
#define TD_PROBE_MS 1800

enum td_core_state {
	TD_STATE_IDLE,	      /* nothing is wanted */
	TD_STATE_IDENTIFYING, /* who is my process, who else is there, what can this TiCDC do */
	TD_STATE_MOVING_OWNERSHIP, /* my capture coordinates TiCDC: somebody else must */
	TD_STATE_ASKING,	   /* TiCDC is asked for the drain, and has not begun */
	TD_STATE_MOVING,	   /* work leaves */
	TD_STATE_PROVING,	   /* nothing is seen any more: is that so? */
	TD_STATE_EMPTY,		   /* proven, this moment */
	TD_STATE_DRAINED, /* was proven, or nobody wants it any more, and the process stays: TiCDC
			     must go on thinking of it */
	TD_STATE_HANDING_OFF, /* cannot be drained: what can move does so right before the pod stops
			       */
	/* Ends. Nothing more is asked, except about a remote pod that has not stopped yet.
	 * The goal decides what comes next. All but the first release a hook without a proof. */
	TD_STATE_DRY_RUN,
	TD_STATE_GONE, /* TiCDC does not know this capture: it has none, or has given its work to
			  others */
	TD_STATE_DIED, /* the process has ended before it was proven empty */
	TD_STATE_NOWHERE_TO_GO, /* no other capture can take the work */
	TD_STATE_UNDRAINABLE,	/* what is left cannot be moved by anybody */
	TD_STATE_UNRESPONSIVE,	/* the process does not answer */
	TD_STATE_TIMED_OUT,
	TD_STATE_COUNT
};

/* What is wanted of my capture. */
struct td_desired {
	bool pod_terminating; /* the whole pod ends */
	bool hook_waits;      /* and TiCDC's hook waits at the gate */
	bool requested;	      /* somebody wants it drained although its pod stays */
	bool dry_run;	      /* somebody wants to know what would be moved: read, change nothing */
	bool namespace_terminating; /* the namespace is being deleted */
	bool is_down; /* the kubelet says that the process does not run: the one that answered last,
			 if one did */
	bool has_ended;	       /* and that it ran when the pod began to leave */
	bool drained_remotely; /* somebody else empties it, who gets answers where I get none */
	bool is_remote; /* the process runs in another pod. The driver sets it; it never changes */
	int64_t since_ms;	    /* when this was first wanted */
	int64_t deadline_ms;	    /* 0: none */
	unsigned peers_terminating; /* other pods that end now */
};

/* ---- questions and answers ---- */

enum td_request_kind {
	TD_REQUEST_STATUS,   /* my process: who are you */
	TD_REQUEST_COUNTS,   /* my process: what do you hold */
	TD_REQUEST_SHARING,  /* my process: do other captures read through your event broker */
	TD_REQUEST_CAPTURES, /* TiCDC: who else is there; and each of them, how it is */
	TD_REQUEST_FAMILY,   /* TiCDC: what can you do */
	TD_REQUEST_RESIGN,   /* TiCDC's coordinator shall give its office to another capture */
	TD_REQUEST_DRAIN,    /* TiCDC: empty my capture; how much is left */
	TD_REQUEST_MOVE,     /* the tables that are left shall move, one by one */
	TD_REQUEST_PEERS,    /* the other pods and captures, directly: is any of them alive */
	TD_REQUEST_NETWORK,  /* the API server: does the network of this sidecar work */
	TD_REQUEST_COUNT
};

struct td_request {
	enum td_request_kind kind;
	char capture[TD_ID_MAX]; /* mine; "" before it is known: then only the process itself is
				    asked */
	enum td_family family;	 /* as far as it is known */
	bool via_peer; /* through another capture than mine, which does not answer or cannot reach
			  TiCDC's coordinator */
	/* MOVE: the round of a hand-off, in which no table is moved twice. 0 outside a hand-off. */
	unsigned round;
};

/* The other captures, seen from mine. When TiCDC answers that nobody coordinates it, that is a
 * whole answer, too: registered, and nothing else. */
struct td_peers {
	bool registered;	     /* mine is in TiCDC's list */
	char coordinator[TD_ID_MAX]; /* of TiCDC; "": nobody, or more than one */
	unsigned available; /* others that may take work from mine: their pod stays, or leaves after
			     * mine, and they do not say that they are draining themselves. One that
			     * gives me no answer counts: TiCDC knows better */
	unsigned starting;  /* others that are not, and may be soon: they have to register first, or
			       to restart */
	bool has_unresponsive;	   /* one is still listed whose process does not answer any more */
	bool has_terminating;	   /* there is one whose pod leaves: a pod that hangs in its end has
				      none, and delays nobody */
	bool has_earlier_deadline; /* there is one whose pod has a place before mine: its drain
				      begins first */
	bool has_draining;	   /* TiCDC drains one whose pod leaves, and has not finished */
	bool has_drained; /* a terminating pod has a capture that TiCDC has finished draining */
	char slot_pod[TD_NAME_MAX]; /* pod (or capture) that TiCDC keeps its only drain slot for;
				       "": none that we see */
	bool slot_pod_stays;	    /* it is drained, and its pod stays: it can give way */
};

/* What a direct probe of all peers has found. If both are false, all peers are lost. */
struct td_peer_probe {
	bool alive;    /* a peer responds and is not draining, or cannot be judged */
	bool starting; /* a capture may come soon: its pod is new, is being replaced, or was drained
			*/
};

struct td_response {
	enum td_request_kind kind;
	const char *error;    /* NULL: the answer is whole. Else why there is none; nothing else is
				 read then */
	bool refused;	      /* with why, of STATUS: nobody listens at its port */
	bool unknown_capture; /* with why, of DRAIN: TiCDC knows no capture of that id */
	bool no_leader;	      /* with why: TiCDC has responded that it has no coordinator */

	struct td_capture_status status; /* STATUS, COUNTS */
	struct td_work_counts counts;	 /* COUNTS */
	bool shares_data;		 /* SHARING */
	struct td_peers peers;		 /* CAPTURES */
	enum td_family family;		 /* FAMILY */
	int64_t remaining;		 /* DRAIN */
	bool unmovable; /* MOVE: all tables that are left are of changefeeds without a maintainer */
	bool moved;	/* MOVE: TiCDC has taken an order */
	bool covers_all;	    /* MOVE: the pass has reached the last table */
	struct td_peer_probe probe; /* PEERS */
	bool connected;		    /* NETWORK */
};

/* ---- the core ---- */

/* See peer_loss.h. */
struct td_peer_loss {
	int64_t seen_ms;   /* the last sign of life of a peer */
	int64_t since_ms;  /* since when every probe has found the peers lost; INT64_MAX: not so */
	int64_t probed_ms; /* when the last such probe returned */
	bool newcomer;	   /* that probe found a pod that is starting */
	uint32_t least_work;  /* the least that the local process has held since since_ms */
	int64_t work_left_ms; /* when least_work last fell */
};

/* A round of a hand-off requests one move of each table that the local process holds. */
struct td_hand_off {
	int64_t desired_since_ms; /* since_ms of the goal that this hand-off is for */
	unsigned begun;		  /* rounds that have begun */
	unsigned rounds;	  /* rounds that are complete */
	int64_t began_ms;	  /* when the last pass of the last round began */
	int64_t ended_ms;	  /* when it had sent all its requests */
	/* Tables that TiCDC has put back since the first move. A lower bound: a table that comes
	 * back while another leaves is not seen. */
	uint32_t returned;
	int64_t returned_ms; /* when the count of tables last rose */
};

/* Read it freely; only coordinator/ writes to it. "Since when" is INT64_MAX when it is not so. */
struct td_core {
	enum td_core_state state;
	int64_t entered_ms; /* when the state began */
	struct td_desired desired;
	int64_t now_ms, wake_ms;

	uint64_t
		events; /* counts what happens: what came first is told by this, not by the clock */
	uint64_t entered_event; /* when the state began */
	struct td_poll {
		bool wanted, in_flight;
		int64_t sent_ms; /* last; INT64_MIN: never for this goal */
		uint64_t sent_event;
		int64_t fresh_ms; /* when that question was asked to which a whole answer came last;
				     0: none for this goal */
		uint64_t fresh_event;
		int64_t received_ms; /* when that answer came */
		int64_t failing_ms;  /* since when none comes */
		int64_t failed_ms;   /* when one last did not */
		unsigned strikes;    /* against the way that it is asked */
		bool via_peer;	     /* that way */
	} polls[TD_REQUEST_COUNT];
	bool via_peer;		      /* the way of the next questions to TiCDC */
	char last_error[TD_TEXT_MAX]; /* the last error, for people */

	/* What was answered last. Of my process: */
	struct td_capture_status status;
	struct td_work_counts counts;
	struct td_work_counts initial; /* what it held at first, or was given since */
	bool initial_known;
	int64_t responded_ms; /* when it was last asked and answered; INT64_MIN: never */
	int64_t refused_ms;   /* when it was last asked and its port refused; INT64_MIN: never */
	bool shares_data;     /* until it says that it does not */
	/* Of TiCDC: */
	struct td_peers peers;
	enum td_family family;
	char family_of[TD_ID_MAX]; /* the coordinator that it was found out under */
	int64_t remaining;	   /* -1: no answer */
	bool has_slot; /* more than 1 is left, its coordinator has said: it drains my capture, until
			  that has gone */

	int64_t progress_ms;  /* when that, or what my process holds, last became less */
	int64_t peer_gone_ms; /* when another pod that was ending had gone last; INT64_MIN: never */
	int64_t peer_draining_ms; /* when a capture whose pod leaves was last seen being drained; 0:
				     never */
	int64_t peer_marked_ms;	  /* the same, or drained and still running */
	int64_t moved_ms;	  /* when it last took an order to move a table; INT64_MIN: never */
	unsigned resigns;	  /* how often TiCDC's coordinator was asked to resign */

	struct td_peer_loss peer_loss;
	struct td_hand_off hand_off;

	/* Since when answers say that */
	int64_t unregistered_ms;   /* TiCDC does not know my capture */
	int64_t no_destination_ms; /* nobody can take its work */
	int64_t no_coordinator_ms; /* nobody coordinates it */
	int64_t zero_ms;	   /* nothing is left, by TiCDC */
	int64_t blocked_ms;   /* 1 is left, while my process holds more or has stopped: TiCDC is not
				 draining it */
	int64_t unmovable_ms; /* all tables that are left are of changefeeds without a maintainer */

	/* The proof: see proof.c. */
	int64_t empty_ms;	/* since when every read of my process was empty */
	bool broker_fell;	/* the event broker's gauge has gone down since: it is fresh */
	uint64_t settled_event; /* and this holds for its entries, too; 0: not yet */
	int64_t first_zero_ms;	/* since when one coordinator has answered 0, and nothing else */
	int64_t proof_ms;	/* how old the last proof is; INT64_MIN: there is none */
};

/* What must be remembered of my process when the core's owner is started again. {0}: nothing. */
struct td_core_snapshot {
	char capture[TD_ID_MAX];
	int64_t responded_ms; /* 0: never */
	bool is_marked;	      /* a drain of it has begun; then also */
	struct td_work_counts initial;
	bool has_lost_peers;
	struct td_peer_loss peer_loss; /* if has_lost_peers */
	struct td_hand_off hand_off;
};

void td_core_init(struct td_core *core, const struct td_core_snapshot *snapshot,
		  int64_t now_ms); /* memory: NULL for nothing */
void td_core_snapshot(const struct td_core *core, struct td_core_snapshot *ret);

/* A hook that comes, a pod that begins to leave, a new request and a new dry run start anew,
 * whatever was found out before; but for a drain that goes on. Another process has no request until
 * its owner says so again. */
void td_core_set_desired(struct td_core *core, const struct td_desired *desired, int64_t now_ms);

bool td_desired_equal(const struct td_desired *a, const struct td_desired *b);

/* TiCDC's container has started again: another process runs in it. */
void td_core_capture_restarted(struct td_core *core, int64_t now_ms);

bool td_core_next_request(struct td_core *core, int64_t now_ms, struct td_request *ret);
void td_core_handle_response(struct td_core *core, const struct td_response *response,
			     int64_t now_ms);
int64_t td_core_wake_ms(const struct td_core *core); /* INT64_MAX: only when something happens */

/* My process held nothing when it was last read. That is no proof. */
bool td_core_looks_empty(const struct td_core *core);

/* The gate may open now, for a capture that was proven empty while the hook waited. */
bool td_core_has_valid_proof(const struct td_core *core, int64_t now_ms);

/* TiCDC has its only drain slot for another capture, or has not forgotten the last one. */
bool td_core_waits_for_slot(const struct td_core *core);

/* No whole answer to such a question has come between two failures that are span_ms apart. */
bool td_core_failing_for(const struct td_core *core, enum td_request_kind kind, int64_t span_ms);

/* Maintainers, tables or triggers. The event broker's entries are looked at when these are gone. */
bool td_work_counts_nonzero(const struct td_work_counts *counts);

bool td_state_is_terminal(enum td_core_state state); /* one of the ends above */

/* Names as they stand in status fields, events, logs and metrics. Never NULL. */
const char *td_state_name(enum td_core_state state); /* "MovingOwnership" */
const char *td_family_name(enum td_family family);

#endif
