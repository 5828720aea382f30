/* Parses the AdmissionReview of a pod, and builds the response. This module does no I/O.
 *
 * Any client can send a review, not only the API server. The limits below keep the cost of a review
 * linear in its size, and no review has an effect on another. */
#ifndef TD_WEBHOOK_REVIEW_H
#define TD_WEBHOOK_REVIEW_H

#include "base/error.h"
#include "webhook/mutate.h"

/* The limit of a request's body. The review of an update contains the pod twice. */
#define TD_REVIEW_BYTES_MAX ((size_t)512 * 1024)
/* The limit of a pod's containers and init containers together. */
#define TD_REVIEW_CONTAINERS_MAX 1000

struct td_review {
	/* The parsed body. pod and the strings of request point into it. */
	json_t *root;
	json_t *pod;
	struct td_mutate_request request;
	/* True for the operation CREATE. Any other operation is treated as an update. */
	bool is_create;
};

/* Parses the body of an AdmissionReview. If the body is invalid or exceeds a limit, sets *err and
 * returns false. The caller then need not call td_review_done(). */
bool td_review_init(struct td_review *review, const char *body, size_t len, struct td_error *err);
void td_review_done(struct td_review *review);

/* True if the response depends on the SidecarTemplates of the review's namespace. */
bool td_review_needs_templates(const struct td_review *review);

/* Mutates the pod and returns the body of the response, which the caller frees. The response always
 * allows the request. templates may be NULL if the review does not need them. */
char *td_review_respond(struct td_review *review, const json_t *templates,
			enum td_mutation *ret_mutation);

#endif
