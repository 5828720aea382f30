/* See client.h: which changefeeds should run, and how far they are, by the books of TiCDC's
 * coordinator. The default list hides only what is over; "normal" are those that have a maintainer,
 * or should have. There is no list across keyspaces: this is the one that every classic kernel has.
 */
#include "base/buf.h"
#include "base/memory.h"
#include "base/text.h"
#include "ticdc/response.h"
#include "ticdc/call.h"

#include <stdlib.h>
#include <string.h>

#define KEYSPACE "default"
#define TSO_PER_MS 262144.0 /* a TSO: milliseconds, and 18 bits of counter */

struct running_call {
	struct td_ticdc_call call;
	td_ticdc_running_fn done;
	bool with_failing;
	struct td_buf text; /* the names */
	struct td_changefeed *changefeeds;
	size_t count;
};

static void tell(struct td_ticdc_call *call, const struct td_error *err)
{
	struct running_call *op = (struct running_call *)call;

	op->done(err->code == TD_OK ? op->changefeeds : NULL, err->code == TD_OK ? op->count : 0,
		 err, call->userdata);
}

static void release(struct td_ticdc_call *call)
{
	struct running_call *op = (struct running_call *)call;

	td_buf_done(&op->text);
	free(op->changefeeds);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct td_changefeed *)a)->name,
		      ((const struct td_changefeed *)b)->name);
}

static bool is_wanted(const struct running_call *op, const char *state)
{
	static const char *const failing[] = {"error", "failed", "pending", "warning"}; /* sorted */

	if (strcmp(state, "normal") == 0)
		return true;
	return op->with_failing &&
	       td_strv_contains(failing, sizeof(failing) / sizeof(failing[0]), state);
}

/* Why it is no list of changefeeds; NULL: it is. */
static const char *fill(struct running_call *op, const json_t *items)
{
	const json_t *item;
	const char *name;
	size_t i;

	if (!json_is_array(items))
		return "no list of changefeeds";
	op->changefeeds = td_alloc(json_array_size(items) * sizeof(*op->changefeeds));
	json_array_foreach (items, i, item) {
		const char *id = td_ticdc_text(item, "id"), *state = td_ticdc_text(item, "state");
		double tso = json_real_value(json_object_get(item, "checkpoint_tso"));

		if (!id || !state)
			return "a changefeed needs id and state";
		if (!is_wanted(op, state))
			continue;
		if (!(tso > 0 && tso < 0x1p64))
			return "a changefeed needs checkpoint_tso";
		if (!td_buf_append_format(&op->text, KEYSPACE "/%s%c", id, '\0'))
			return "changefeeds with more than 4 MiB of names";
		op->changefeeds[op->count++].checkpoint_wall_ms = (int64_t)(tso / TSO_PER_MS);
	}
	name = td_buf_str(&op->text);
	for (i = 0; i < op->count; i++, name += strlen(name) + 1)
		op->changefeeds[i].name = name;
	qsort(op->changefeeds, op->count, sizeof(*op->changefeeds), by_name);
	return NULL;
}

static void read_list(struct td_ticdc_call *call, const struct td_http_response *response,
		      struct td_error *err)
{
	json_t *root = td_ticdc_response_json(response, 200, JSON_DECODE_INT_AS_REAL,
					      err); /* upstream_id is beyond int64 */
	const char *flaw =
		root ? fill((struct running_call *)call, json_object_get(root, "items")) : NULL;

	if (flaw)
		td_error_set(err, TD_ERR_PROTOCOL, "%s", flaw);
	json_decref(root);
}

static struct td_ticdc_call *list(struct td_ticdc_client *client,
				  const struct td_ticdc_endpoint *peer, bool with_failing,
				  td_ticdc_running_fn done, void *userdata)
{
	struct running_call *op =
		td_ticdc_call_new(client, peer, sizeof(*op), tell, release, userdata);

	op->done = done;
	op->with_failing = with_failing;
	td_buf_init(&op->text, (size_t)4 * 1024 * 1024);
	return td_ticdc_send(
		&op->call,
		&(struct td_ticdc_request){.method = "GET",
					   .path = "/api/v2/changefeeds?keyspace=" KEYSPACE
						   "&namespace=" KEYSPACE},
		read_list);
}

struct td_ticdc_call *td_ticdc_list_normal_changefeeds(struct td_ticdc_client *client,
						       const struct td_ticdc_endpoint *peer,
						       td_ticdc_running_fn done, void *userdata)
{
	return list(client, peer, false, done, userdata);
}

struct td_ticdc_call *td_ticdc_list_changefeeds(struct td_ticdc_client *client,
						const struct td_ticdc_endpoint *peer,
						td_ticdc_running_fn done, void *userdata)
{
	return list(client, peer, true, done, userdata);
}
