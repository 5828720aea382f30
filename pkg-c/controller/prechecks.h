/* What only the API server can say about a pod that is to be replaced: what makes the next one, whether it would be taken and get the right sidecar, and
 * whether a budget lets the old one go. All of it is asked without effect, one request after the other. */
#ifndef TD_CONTROLLER_PRECHECKS_H
#define TD_CONTROLLER_PRECHECKS_H

#include "api/drainrequest.h"
#include "controller/workloads.h"
#include "controller/sidecartemplate.h"
#include "controller/queue.h"

/* Starts with errand and token_file (the sidecars' own token; "": not mounted), and with makers.wanted -1. */
struct td_questions {
	struct td_errand *errand;
	const char *token_file;

	/* The answers. What holds for all pods stays until it is answered anew. */
	struct td_condition conditions[TD_CONDITION_COUNT];
	struct td_makers makers;
	json_t *lists[TD_MAKER_KIND_COUNT]; /* that they were read from; NULL: may not be read */
	json_t *quotas;			    /* their list; NULL: may not be read */
	json_t *sidecar;		    /* the container that a new pod gets; NULL: none */
	json_t *pod;			    /* the whole object; NULL: not read yet */
	enum td_truth is_alike;		    /* td_template_is_alike() */
	char silence[320];		    /* why the next answer has not come; "": it was not refused one */
	bool is_complete;		    /* all was answered about this pod */

	/* What they are about. */
	char uid[TD_UID_MAX], name[TD_NAME_MAX]; /* the pod's; "": none */
	char template_name[TD_NAME_MAX];
	struct td_template template;

	bool has_begun;	       /* about this spec */
	int next;	       /* enum question */
	unsigned failures;     /* of that one */
	int64_t done_ms;       /* when the last one was answered */
	int64_t not_before_ms; /* the next one may go out */
	int64_t since_ms;      /* this spec is known */
};

/* True: all is answered, and not longer ago than that. Else the next question goes out, unless it had no answer a moment ago. What was said about another pod
 * is forgotten. pod NULL: only what makes the pods. */
bool td_questions_ask(struct td_questions *questions, const struct td_kube_object *template,
		      const struct td_kube_object *pod, int64_t max_age_ms);

/* Another spec: nothing is known about it. */
void td_questions_forget(struct td_questions *questions);

void td_questions_done(struct td_questions *questions);

#endif
