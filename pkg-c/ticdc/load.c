/* See client.h: what a process really holds. Ids are made anew at every start, so the same id
 * before and after means that the metrics in between are of the same process. The status after them
 * is that of /status, which tells the architectures apart: their metrics are not read alike. The
 * classic one says its liveness elsewhere.
 *
 * The metrics are read as they stream in. A busy process may need minutes for them: only silence
 * ends them early, and the ten minutes after which TiCDC itself closes a connection. */
#include "base/memory.h"
#include "base/text.h"
#include "ticdc/response.h"
#include "ticdc/call.h"
#include "ticdc/metrics.h"

#include <stdlib.h>
#include <string.h>

#define METRICS_MS (10 * 60 * 1000)

struct load_call {
	struct td_ticdc_call call;
	td_ticdc_load_fn done;
	char id[TD_ID_MAX]; /* before */
	struct td_ticdc_metrics metrics;
	struct td_capture_load load;
	const char **names[TD_WORK_COUNT]; /* point into the metrics */
};

static void tell(struct td_ticdc_call *call, const struct td_error *err)
{
	struct load_call *op = (struct load_call *)call;

	op->done(err->code == TD_OK ? &op->load : NULL, err, call->userdata);
}

static void release(struct td_ticdc_call *call)
{
	struct load_call *op = (struct load_call *)call;

	td_ticdc_metrics_done(&op->metrics);
	for (int work = 0; work < TD_WORK_COUNT; work++)
		free(op->names[work]);
}

/* Sorted, and each once: ordinary and redo dispatchers have a series each. */
static const char **list(const struct td_buf *texts, size_t text_count, size_t *ret_count)
{
	const char **names = td_alloc(text_count * sizeof(*names)), *name = td_buf_str(texts);
	size_t count = 0;

	for (size_t i = 0; i < text_count; i++, name += strlen(name) + 1)
		names[i] = name;
	td_strv_sort(names, text_count);
	for (size_t i = 0; i < text_count; i++)
		if (count == 0 || strcmp(names[count - 1], names[i]) != 0)
			names[count++] = names[i];
	*ret_count = count;
	return names;
}

static void finish(struct load_call *op, bool classic, struct td_error *err)
{
	const char *flaw =
		strcmp(op->id, op->load.status.id) != 0
			? "another process answers than before the metrics"
			: td_ticdc_metrics_finish(&op->metrics, classic, &op->load.counts);

	if (flaw)
		td_error_set(err, TD_ERR_PROTOCOL, "%s", flaw);
	for (int work = 0; !flaw && work < TD_WORK_COUNT; work++)
		op->load.changefeeds[work] = op->names[work] =
			list(&op->metrics.names[work], op->metrics.name_counts[work],
			     &op->load.changefeed_counts[work]);
}

static void read_liveness(struct td_ticdc_call *call, const struct td_http_response *response,
			  struct td_error *err)
{
	struct load_call *op = (struct load_call *)call;

	if (td_ticdc_parse_status(response, &op->load.status, NULL, err))
		finish(op, true, err);
}

static void read_status(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err)
{
	static const struct td_ticdc_request liveness = {.method = "GET", .path = "/api/v1/status"};
	struct load_call *op = (struct load_call *)call;
	bool classic;

	if (!td_ticdc_parse_status(response, &op->load.status, &classic, err))
		return;
	if (classic)
		td_ticdc_send(call, &liveness, read_liveness);
	else
		finish(op, false, err);
}

static void read_metrics(struct td_ticdc_call *call, const struct td_http_response *response,
			 struct td_error *err)
{
	if (td_ticdc_response_check(response, 200, "text/plain", err))
		td_ticdc_send(call, &(struct td_ticdc_request){.method = "GET", .path = "/status"},
			      read_status);
}

static bool feed_metrics(const char *bytes, size_t len, void *userdata)
{
	td_ticdc_metrics_feed(&((struct load_call *)userdata)->metrics, bytes, len);
	return true;
}

struct td_ticdc_call *td_ticdc_get_load(struct td_ticdc_client *client,
					const struct td_ticdc_endpoint *peer, const char *id,
					td_ticdc_load_fn done, void *userdata)
{
	static const struct td_ticdc_request metrics = {.method = "GET",
							.path = "/metrics",
							.total_ms = METRICS_MS,
							.on_data = feed_metrics};
	struct load_call *op =
		td_ticdc_call_new(client, peer, sizeof(*op), tell, release, userdata);

	(void)td_strlcpy_utf8(op->id, sizeof(op->id), id);
	op->done = done;
	td_ticdc_metrics_init(&op->metrics);
	return td_ticdc_send(&op->call, &metrics, read_metrics);
}
