/* What a rollout does next, and what its status says: one decision, made of all that is known. Pure.
 *
 * One pod is missing at most. So a pod is touched only while all others are there and have been Ready for a while, and after the API server has said that it
 * would take the new pod and let the old one go. A pod whose drain has begun comes before all wishes: it gets no work any more and keeps TiCDC's only drain slot.
 * Before that comes a pod that does not get Ready and would be replaced anyhow, or a corrected text would never reach it. */
#ifndef TD_CONTROLLER_PLAN_H
#define TD_CONTROLLER_PLAN_H

#include "controller/sidecartemplate.h"

enum td_step {
	TD_STEP_NONE,
	TD_STEP_ASK, /* without effect: what the API server says about the pod, and how far a pod of release 0.2 is as the template says */
	TD_STEP_NEW_IMAGE,
	TD_STEP_DRAIN,
	TD_STEP_FORGET_DRAIN, /* its DrainRequest is deleted, to make another one */
	TD_STEP_EVICT,
};

/* What the DrainRequest for a pod says. WAS_DRAINED: that was true, and TiCDC may have given the pod work again since. */
enum td_plan_drain { TD_PLAN_NO_DRAIN, TD_PLAN_DRAINS, TD_PLAN_DRAINED, TD_PLAN_WAS_DRAINED, TD_PLAN_NOT_DRAINED };

struct td_plan_pod {
	const char *name;
	const char *trouble;	   /* why it does not get Ready; "": not known */
	const char *refusal;	   /* what the API server has said to the last step with it, when that was no; "": nothing */
	char request[TD_NAME_MAX]; /* name of the DrainRequest, which may not be there yet */
	enum td_plan_drain drain;
	bool is_others;		/* people have made that request, and not the rollout */
	bool has_begun;		/* the rollout has had it drained before, and has that done once more */
	bool has_failed_before; /* its drain, before this process began: new settings start another one */
	unsigned lacks;		/* enum td_lack */
	bool is_outside;	/* spec.rolloutOnly names another owner */
	bool leaves;		/* it is told to stop */
	bool is_ready;		/* its condition Ready */
	bool is_steady;		/* that has not changed for a while */
	bool renews;		/* its sidecar restarts with another image */
	bool is_empty;		/* no TiCDC runs in it */
	bool is_merged;		/* its sidecar is a part of its owner's pod template */
	bool is_successor;	/* it was made after this rollout had replaced a pod */
};

struct td_plan_facts {
	enum td_rollout_goal goal;
	bool is_current; /* the template is of this release's version */
	bool is_from_release;
	const char *only;     /* spec.rolloutOnly */
	const char *selector; /* of the pods */
	const char *rival;    /* another template that selects one of the pods; "": none */
	const struct td_plan_pod *pods;
	size_t count;
	int64_t wanted;	      /* how many pods there should be; 0: not known */
	bool is_missing_long; /* one has been missing for a minute */
	const char *replaced; /* a pod that was replaced, and whose successor has not come; "": none */
	bool was_done;	      /* all was as the spec says */

	/* What the API server has said, TD_CONDITION_POD_ADMITTED and so on; about: for which pod, SIZE_MAX: not all is answered. */
	const struct td_condition *answers;
	size_t about;
	const char *silence; /* why there is no answer yet; "": it was not asked */
};

struct td_plan {
	enum td_step step;
	size_t pod;	    /* that the status and the step are about; SIZE_MAX: none */
	const char *reason; /* one word */
	char message[1200]; /* a sentence, with the way out */
	bool is_ready;	    /* all is as the spec says */
	bool is_stalled;    /* it does not go on until people act */
	int64_t pods, updated;
};

void td_plan_make(const struct td_plan_facts *facts, struct td_plan *ret);

#endif
