/* Pods with a TiCDC process and a sidecar each, the kubelet that stops them, and all that goes wrong. Every sidecar runs the core, and asks
 * the one modelled TiCDC. Time is virtual and goes on in steps of TICK_MS. */
#ifndef TD_SIMULATION_CORE_WORLD_H
#define TD_SIMULATION_CORE_WORLD_H

#include "costs.h"
#include "ticdc.h"
#include "transcript.h"
#include "verdict.h"

#include "core/core_state.h"

#define PODS_MAX 5
#define FAULTS_MAX 12
#define TRACE_MAX 120

enum fault_kind {
	FAULT_HANG,	/* the HTTP of a process hangs */
	FAULT_CUT_OFF,	/* it cannot reach TiCDC's coordinator */
	FAULT_ERRORS,	/* one kind of question gets errors only */
	FAULT_LATE,	/* answers take up to 9 s */
	FAULT_SCRAPE,	/* metrics take 11 s */
	FAULT_CRASH,	/* a process is killed, and starts again */
	FAULT_FAILOVER, /* TiCDC's coordinator changes */
	FAULT_BACKOFF,	/* a changefeed waits for a retry */
	FAULT_SIDECAR,	/* a sidecar is killed, and starts again */
	FAULT_PAUSE,	/* a machine stands still, but for TiCDC's leases */
	FAULT_ASLEEP,	/* classic: the coordinator does nothing */
	FAULT_FENCE,	/* a process says Stopping without a drain, and ends soon; classic: a script drains it */
	FAULT_MISCOUNT, /* its metrics count a maintainer too much */
	FAULT_LOSS,	/* nodes die, or processes crash and stay down: see begin_loss */
	FAULT_WATCH,	/* a sidecar's watch of the pods is silent; half of the time its lists fail, too */
	FAULT_COUNT
};

struct fault {
	enum fault_kind kind;
	int pod;
	enum td_request_kind question;
	int64_t from_ms, until_ms;
};

struct call {
	bool under_way, served;
	int64_t asked_ms, serve_ms, due_ms;
	struct td_request question;
	struct td_response answer;
};

/* Whether all pods leave, in truth or as a sidecar's watch shows it. The pods are one StatefulSet. */
struct full_stop {
	bool is_on;
	int first; /* the lowest ordinal at its beginning */
	bool is_replacement_due;
};

struct pod {
	bool exists;
	int capture;		   /* NOBODY: its process does not run */
	bool is_old;		   /* its build */
	int64_t start_ms, stop_ms; /* its process begins to respond, ends then */
	int64_t open_ms;	   /* from then until start_ms its port is open, and nothing responds */
	int64_t leave_ms, hook_ms, deadline_ms, request_ms, withdraw_ms;
	int64_t died_ms;   /* when its process was killed, while the pod left: then its sidecar alone keeps the pod */
	int64_t lost_ms;   /* its node is dead until then */
	bool has_crashed;  /* its process has run, and waits for a restart */
	int64_t create_ms; /* it does not exist, and its successor is created then */
	bool returns;	   /* what replaces it is a new pod of the same name */

	struct td_core core;
	struct full_stop full_stop;
	struct call calls[TD_REQUEST_COUNT];
	int64_t awake_ms;     /* its machine stands still until then */
	int64_t peer_gone_ms; /* when it could last see a pod go; 0: never */
	int64_t anew_ms;      /* when what the core asked before was given up */

	/* For the judge: since when it is so, in truth; NEVER: it is not. */
	int64_t working_ms;  /* its process holds work, or its event broker does */
	int64_t clean_ms;    /* neither does, and TiCDC drains it */
	int64_t listed_ms;   /* TiCDC knows it */
	int64_t headed_ms;   /* somebody coordinates TiCDC */
	int64_t placed_ms;   /* somebody can take its work */
	int64_t nowhere_ms;  /* nobody can */
	int64_t alone_ms;    /* all peers are lost, its hook waits, and its own process and sidecar work */
	int64_t unheard_ms;  /* no other process that could coordinate TiCDC responds */
	int64_t futile_ms;   /* a successor is due, and its sidecar can know that none comes */
	int64_t expected_ms; /* another pod's capture is about to start */
	int64_t stranded_ms; /* nobody schedules the tables that it has */
	int64_t movable_ms;  /* somebody does */
	int64_t answered_ms; /* when its process last did */
	int64_t drain_ms;    /* when its drain began */
	int held;	     /* pieces of work */
	int fewest;	     /* of them, since it and another classic capture have been marked */
	int64_t gainless_ms; /* both are marked, and it has not held fewer */
	int64_t fell_ms;     /* when they last became less */
	unsigned resigns;    /* that its sidecar asked for */

	/* For the trace: what was shown last. */
	char shown[TD_REQUEST_COUNT][TRACE_MAX];
	enum td_core_state shown_state;
	uint64_t shown_event[TD_REQUEST_COUNT];

	enum td_core_state released; /* how its gate opened; TD_STATE_COUNT: it has not */
	enum td_core_state state;    /* as last seen */
};

/* What happened, in one life or in many. All of one type, to be added up; but for the last, of which the highest counts. */
struct tally {
	uint64_t releases[TD_STATE_COUNT], met[FAULT_COUNT], costs[COST_COUNT];
	uint64_t skips;		   /* drains that were given up because all pods stop for good */
	uint64_t proofs, proof_ms; /* from truly empty, with a hook that waits, to proven, while nothing is wrong */
	uint64_t proof_worst_ms;
};

struct core_world {
	struct rng rng;
	struct ticdc ticdc;
	int64_t now_ms, healed_ms;
	struct pod pods[PODS_MAX];
	int pod_count;
	struct fault faults[FAULTS_MAX];
	int fault_count;
	bool is_silent[CAPTURES_MAX]; /* it was on a node that died: packets to it vanish */
	int64_t latency_ms;	      /* of an answer, at most */
	bool has_old_news;	      /* some take longer */
	bool has_old_builds;
	bool is_ordered;     /* OrderedReady: a pod is created only when those with lower ordinals respond */
	int64_t creation_ms; /* the StatefulSet takes so long to create a pod */
	struct full_stop full_stop;
	int64_t due_ms;	    /* when a successor last became due */
	int64_t overdue_ms; /* when a successor was last overdue; 0: never */
	bool verbose;
	int shown_pod;	   /* NOBODY: all. What happens in the world is shown of all */
	int64_t origin_ms; /* times are shown from here */
	struct findings *findings;
	int64_t replicated_ms; /* when all work last ran under a coordinator; 0: never */

	struct tally tally;
};

void core_world_init(struct core_world *w, enum arch arch, int pods, uint64_t seed);
void core_world_step(struct core_world *w);

/* The others as my sidecar would see them, in truth. */
struct td_peers core_world_others(const struct core_world *w, const struct pod *mine);

/* What a direct probe of the other pods finds. */
struct td_peer_probe core_world_peers(const struct core_world *w, const struct pod *mine);

bool core_world_has_fault(const struct core_world *w, enum fault_kind kind, const struct pod *pod);

const char *core_world_fault_name(enum fault_kind kind);

/* judge.c: looks at the world, and at one pod, after each step. */
void judge_object(struct core_world *w, const char *rule); /* the rule has a rate: see verdict.h */
void judge_fail(struct core_world *w, const char *promise);
void judge_stall(struct core_world *w);
void judge_full_stop(struct core_world *w);
void judge(struct core_world *w, struct pod *pod);
void judge_resignation(struct core_world *w, struct pod *pod);

/* trace.c: lines for people, when w->verbose. The core's states, requests and releases also go to the transcript. */
void trace(const struct core_world *w, const struct pod *pod, const char *format, ...) __attribute__((format(printf, 3, 4)));
void trace_state(const struct core_world *w, struct pod *pod);
void trace_question(const struct core_world *w, struct pod *pod, const struct td_request *question);
void trace_release(const struct core_world *w, const struct pod *pod);
void trace_answer(const struct core_world *w, struct pod *pod, const struct td_response *answer);

#endif
