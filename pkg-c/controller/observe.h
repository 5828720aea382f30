/* All that a decision about the pods needs to know, gathered from the objects, from what was answered, and from what only time tells. */
#ifndef TD_CONTROLLER_OBSERVE_H
#define TD_CONTROLLER_OBSERVE_H

#include "controller/plan.h"
#include "controller/prechecks.h"

/* What was seen of a pod since this process runs, by its own clock. */
struct td_facts_pod {
	const struct td_kube_object *object; /* of this look */
	char uid[TD_UID_MAX];
	int64_t since_ms; /* it is Ready, or not Ready, without interruption */
	unsigned changes; /* of that, since it was Ready for 10 s */
	bool was_ready;
	int64_t renews_since_ms; /* 0: it does not */
	bool is_successor;	 /* it came after a pod had been replaced for this spec */
	bool was_drained;	 /* at the last look; true before the first one */
	int64_t drained_ms;	 /* since then it is empty; below 0: not for certain */
	bool was_open;		 /* at some look its drain had not failed */
	bool has_begun;		 /* as in struct td_plan_pod */
};

/* A pod that was touched. */
struct td_touched {
	char pod[TD_NAME_MAX], uid[TD_UID_MAX];
};

/* Starts with what it reads from. */
struct td_facts {
	struct td_errand *errand;
	const struct td_informer *templates;
	const struct td_questions *questions;

	struct td_touched last, replaced; /* replaced: the last one of them, while the rollout goes on; "": none */
	char refusal[640];		  /* what the API server has said to the last step; "": nothing */

	struct td_plan_facts plan;
	struct td_plan_pod *pods;  /* those of plan */
	struct td_facts_pod *seen; /* of each of them */
	bool is_silent;		   /* no TiCDC has answered in one of them */
	bool is_looking;	   /* one of them is being asked */

	int64_t most;		  /* pods that there were, or should have been, for this spec */
	int64_t missing_since_ms; /* 0: none is */
};

/* is_new: it is another spec than the last time, or the first one of this process. */
void td_facts_gather(struct td_facts *facts, const struct td_kube_object *template, bool is_new);

void td_facts_done(struct td_facts *facts);

#endif
