/* Inside the layer: what every call is made of. A call asks one capture, one question after the
 *other, and ends once:
 *
 *	struct drain { struct td_ticdc_call call; ... };			call comes first
 *	drain = td_ticdc_call_new(client, peer, sizeof(*drain), tell, NULL, userdata);
 *	return td_ticdc_send(&drain->call, &question, read_drain);
 *
 * An answer, whatever its status, goes to the step that came with its question. The step reads it,
 *and then asks the next question, or sets *err, or does neither: then the call has its value. When
 *a step does not go on, or no answer came, tell passes value and error to whoever started the call,
 *and the call is freed. */
#ifndef TD_TICDC_CALL_H
#define TD_TICDC_CALL_H

#include "ticdc/client.h"

#include <sys/queue.h>

typedef void (*td_ticdc_step_fn)(struct td_ticdc_call *call,
				 const struct td_http_response *response, struct td_error *err);
typedef void (*td_ticdc_tell_fn)(struct td_ticdc_call *call, const struct td_error *err);

struct td_ticdc_call {
	void *userdata;		   /* of whoever started it */
	struct td_response answer; /* of a call with one value: it is put here */
	/* The rest is call.c's. */
	struct td_ticdc_client *client;
	LIST_ENTRY(td_ticdc_call) link; /* the client's */
	char name[TD_ADDRESS_MAX], connect_to[TD_ADDRESS_MAX];
	const char *home;
	td_ticdc_tell_fn tell;
	td_ticdc_answer_fn done; /* of a call with one value */
	void (*release)(struct td_ticdc_call *call);
	struct td_http_call *http; /* the question under way */
	td_ticdc_step_fn step;
	char asked[200]; /* what, and of whom: stands in front of errors */
};

struct td_ticdc_request {
	const char *method; /* all but GET bring the credentials: these may need them */
	const char *path;   /* with its query; $K and $N: the changefeed's keyspace and name. NULL
			       ends in TD_ERR_INVALID */
	const char *changefeed;	 /* "keyspace/name" */
	const char *body;	 /* JSON, or NULL */
	int64_t total_ms;	 /* 0: a short one */
	td_http_data_fn on_data; /* gets the call as its userdata. NULL: the body is collected */
};

/* size: of the whole operation, which is zeroed. release frees what it owns besides itself; may be
 * NULL. */
void *td_ticdc_call_new(struct td_ticdc_client *client, const struct td_ticdc_endpoint *peer,
			size_t size, td_ticdc_tell_fn tell,
			void (*release)(struct td_ticdc_call *call), void *userdata);

/* The first question, or from a step the next one. Returns the call. */
struct td_ticdc_call *td_ticdc_send(struct td_ticdc_call *call,
				    const struct td_ticdc_request *question, td_ticdc_step_fn step);

/* Both, for a call with one value: kind says which. */
struct td_ticdc_call *
td_ticdc_call_simple(struct td_ticdc_client *client, const struct td_ticdc_endpoint *peer,
		     enum td_request_kind kind, const struct td_ticdc_request *question,
		     td_ticdc_step_fn step, td_ticdc_answer_fn done, void *userdata);

#endif
