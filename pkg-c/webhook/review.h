/* An AdmissionReview of a pod: the request as bytes, and the response as bytes. Pure.
 *
 * Any client can send a review, not only the API server. The limits below keep the cost of a review
 * linear in its size, and no review has an effect on another. */
#ifndef TD_WEBHOOK_REVIEW_H
#define TD_WEBHOOK_REVIEW_H

#include "base/error.h"
#include "webhook/mutate.h"

#define TD_REVIEW_BYTES_MAX ((size_t)512 * 1024) /* an update contains the pod twice */
#define TD_REVIEW_CONTAINERS_MAX 1000		 /* init containers included */

struct td_review {
	json_t *root;
	json_t *pod; /* borrowed from root, as the strings of request are */
	struct td_mutate_request request;
	bool is_create;
};

/* False, with *err set and nothing to release, if the body is no review within the limits. */
bool td_review_init(struct td_review *review, const char *body, size_t len, struct td_error *err);
void td_review_done(struct td_review *review);

/* True if the response depends on the SidecarTemplates of the review's namespace. */
bool td_review_needs_templates(const struct td_review *review);

/* Mutates the pod and returns the body of the response, which the caller frees. The response always
 * allows the request. templates may be NULL if the review does not need them. */
char *td_review_respond(struct td_review *review, const json_t *templates,
			enum td_mutation *ret_mutation);

#endif
