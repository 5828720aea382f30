/* AdmissionReviews from any client. Each is refused or gets a response that allows the request, and
 * the same review gets the same response again. The member "templates" of the input stands for the
 * API server's list. */
#include "fuzz.h"
#include "base/json.h"
#include "webhook/review.h"

/* Returns the response, or NULL if the review is refused. */
static char *respond(const char *body, size_t len)
{
	struct td_review review;
	struct td_error err;
	enum td_mutation mutation;
	char *response;

	if (!td_review_init(&review, body, len, &err))
		return NULL;
	response = td_review_respond(&review, td_json_get_path(review.root, "templates"), &mutation);
	must(response != NULL);
	td_review_done(&review);
	return response;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	char *body = copy_of(bytes, len);
	char *first = respond(body, len);

	if (first) {
		char *second = respond(body, len);
		json_t *response = json_loads(first, 0, NULL);

		must(json_is_true(td_json_get_path(response, "response.allowed")));
		must(second && strcmp(first, second) == 0);
		json_decref(response);
		free(second);
	}
	free(first);
	free(body);
	return 0;
}
