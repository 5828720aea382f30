/* Implements invocation.h. */
#include "incident/invocation.h"

#include "api/clients.h"
#include "base/memory.h"
#include "core/sinks.h"
#include "health/checkpoints.h"
#include "incident/console.h"
#include "messages/advice.h"

#include <stdlib.h>

/* A command begins nothing new after LATE_MS, and has ended after LIMIT_MS. */
#define LATE_MS 67000
#define LIMIT_MS 75000
static_assert(LATE_MS > TD_PAUSE_CLAIM_MS, "a takeover can wait for a daemon's resume");

#define CACHES_MS 15000
/* A read is retried for this long, which outlasts the election after a coordinator's crash. */
#define RETRY_MS 25000

/* ---- time ---- */

int64_t td_invocation_now_ms(const struct td_invocation *run)
{
	return td_loop_now_ms(run->context.loop);
}

int64_t td_invocation_wall_ms(const struct td_invocation *run)
{
	return td_loop_wall_ms(run->context.loop);
}

bool td_invocation_is_late(const struct td_invocation *run)
{
	return td_invocation_now_ms(run) - run->began_ms >= LATE_MS;
}

static void wake(void *userdata)
{
	const struct td_invocation *run = userdata;

	td_loop_stop(run->context.loop);
}

/* Runs the loop until a callback stops it. Returns false at once if until_ms has come. */
static bool run_loop(struct td_invocation *run, int64_t until_ms)
{
	int64_t left_ms = td_min_ms(until_ms, run->began_ms + LIMIT_MS) - td_invocation_now_ms(run);

	if (left_ms <= 0)
		return false;
	td_timer_arm(run->timer, left_ms);
	td_loop_run(run->context.loop);
	return true;
}

void td_invocation_wait(struct td_invocation *run, const bool *flag, int64_t span_ms)
{
	int64_t until_ms = td_invocation_now_ms(run) + span_ms;

	while (!flag || !*flag)
		if (!run_loop(run, until_ms))
			return;
}

bool td_invocation_ask(struct td_invocation *run, const char *question)
{
	int64_t asked_ms = td_invocation_now_ms(run);
	bool is_yes = td_ask(question);

	run->began_ms += td_invocation_now_ms(run) - asked_ms;
	return is_yes;
}

void td_reply_deliver(const struct td_error *err, void *userdata)
{
	struct td_reply *reply = userdata;

	reply->has_arrived = true;
	reply->err = *err;
	wake(reply->run);
}

bool td_reply_await(struct td_reply *reply)
{
	td_invocation_wait(reply->run, &reply->has_arrived, LIMIT_MS);
	if (!reply->has_arrived)
		td_fail("the command has not finished within %d s. Repeat it to go on",
			LIMIT_MS / 1000);
	reply->has_arrived = false;
	return reply->err.code == TD_OK;
}

/* ---- TiCDC ---- */

const struct td_ticdc_endpoint *td_invocation_relay(struct td_invocation *run)
{
	return td_relay_pick(&run->inventory.relay, &run->context);
}

void td_fail_with_advice(const struct td_error *err)
{
	const struct td_advice *advice = td_advice_for(err->cause, true);

	td_fail("%s. %s, and repeat the command. The error: %s", advice->fact, advice->cure,
		err->text);
}

static void on_reading(const struct td_reading *reading, void *userdata)
{
	td_reply_deliver(&reading->err, userdata);
}

/* Repeats the demand until reader->last has the value, or until TiCDC refuses the name. */
static void await_reading(struct td_invocation *run, struct td_reader *reader,
			  struct td_demand demand)
{
	int64_t began_ms = td_invocation_now_ms(run);
	const struct td_error *err = &run->reply.err;

	for (;;) {
		bool has_time;

		demand.endpoint = td_invocation_relay(run);
		td_view_demand(reader, &demand);
		if (td_reply_await(&run->reply) || err->cause == TD_ERROR_CAUSE_INVALID_NAME)
			return;
		has_time = td_invocation_now_ms(run) - began_ms < RETRY_MS &&
			   !td_invocation_is_late(run);
		if (!has_time || td_advice_for(err->cause, true)->blames_settings)
			td_fail_with_advice(err);
		td_relay_advance(&run->inventory.relay);
		td_invocation_wait(run, NULL, TD_ROUND_MS);
	}
}

const struct td_reading *td_invocation_read_changefeed(struct td_invocation *run,
						       const char *changefeed)
{
	await_reading(run, &run->changefeed,
		      (struct td_demand){.part = TD_VIEW_ONE_CHANGEFEED, .changefeed = changefeed});
	return run->changefeed.last;
}

const struct td_reading *td_invocation_list_changefeeds(struct td_invocation *run)
{
	await_reading(run, &run->list, (struct td_demand){.part = TD_VIEW_ALL_CHANGEFEEDS});
	return run->list.last;
}

static const char *find_uncovered_changefeed(const struct td_inventory *inventory)
{
	for (size_t i = 0; i < inventory->count && inventory->has_list; i++) {
		const struct td_capture_load *load = inventory->captures[i].load;
		const char *const *names = load->changefeeds[TD_WORK_MAINTAINERS];

		for (size_t j = 0; j < load->changefeed_counts[TD_WORK_MAINTAINERS]; j++)
			if (!td_keyspaces_cover(&inventory->list.last->keyspaces, names[j]))
				return names[j];
	}
	return NULL;
}

const struct td_reading *td_invocation_complete_list(struct td_invocation *run)
{
	const char *uncovered = find_uncovered_changefeed(&run->inventory);

	if (uncovered)
		td_complain("%s runs, but its keyspace cannot be listed, so it is left out here. "
			    "See docs/reference/limits.md#keyspaces",
			    uncovered);
	if (td_reading_lacks_new_keyspace(run->list.last, &run->context))
		return td_invocation_list_changefeeds(run);
	return run->list.last;
}

/* A command has only one list, and no time to learn whether TiKV explains a lag. */
bool td_changefeed_lags(const struct td_reading *list, const struct td_changefeed *changefeed)
{
	const struct td_sample sample = {.checkpoint_wall_ms = changefeed->checkpoint_wall_ms,
					 .now_ms = list->ended_ms,
					 .wall_ms = list->ended_wall_ms};
	const struct td_known_changefeed record = {
		.is_listed = true, .listed = td_checkpoint_follow(NULL, sample, false)};
	enum td_changefeed_state state = TD_CHANGEFEED_RUNNING;

	(void)td_changefeed_parse_state(changefeed->state, &state);
	return state == TD_CHANGEFEED_RUNNING && td_sink_judge(&record) >= TD_SINK_MAY_BE_BEHIND;
}

static void on_inventory(void *userdata)
{
	struct td_invocation *run = userdata;

	run->has_inventory = true;
	wake(run);
}

static void start_and_await_inventory(struct td_invocation *run, int64_t span_ms)
{
	run->has_inventory = false;
	td_inventory_start(&run->inventory);
	td_invocation_wait(run, &run->has_inventory, span_ms);
}

void td_invocation_look_for_hazards(struct td_invocation *run)
{
	int64_t until_ms = td_invocation_now_ms(run) + TD_PAUSE_HAZARDS_MS;

	/* An inventory that is under way here has outlasted an earlier look. */
	while (!td_inventory_is_fresh(&run->inventory) &&
	       !td_inventory_is_under_way(&run->inventory)) {
		int64_t left_ms = until_ms - td_invocation_now_ms(run);

		if (left_ms <= 0 || td_invocation_is_late(run))
			return;
		start_and_await_inventory(run, left_ms);
		if (run->has_inventory && !td_inventory_is_fresh(&run->inventory))
			td_invocation_wait(run, NULL, TD_ROUND_MS);
	}
}

void td_invocation_take_inventory(struct td_invocation *run)
{
	start_and_await_inventory(run, LIMIT_MS);
	if (run->has_inventory)
		return;
	td_inventory_done(&run->inventory);
	(void)td_error_set(&run->inventory.err, TD_ERR_TIMEOUT,
			   "the metrics of TiCDC's pods have not arrived in time");
}

/* ---- Kubernetes ---- */

struct kube_read {
	struct td_reply reply;
	json_t *object;
};

static void on_object(json_t *object, const struct td_error *err, void *userdata)
{
	struct kube_read *read = userdata;

	read->object = json_incref(object);
	td_reply_deliver(err, &read->reply);
}

json_t *td_invocation_call_kube(struct td_invocation *run, const struct td_kube_request *request,
				struct td_error *err)
{
	struct kube_read read = {.reply.run = run};

	(void)td_kube_start(run->context.kube, request, on_object, &read);
	(void)td_reply_await(&read.reply);
	*err = read.reply.err;
	return read.object;
}

static bool is_filled(const struct td_informer *cache)
{
	return td_informer_staleness_ms(cache) >= 0;
}

static bool is_filling(const struct td_informer *cache)
{
	return !is_filled(cache) && td_informer_last_error(cache)->code == TD_OK;
}

const char *td_invocation_cache_error(const struct td_invocation *run)
{
	if (is_filled(run->context.pods) && is_filled(run->context.drains))
		return NULL;
	return run->cache_error.text;
}

static void on_cache_failed(const struct td_error *err, void *userdata)
{
	struct td_invocation *run = userdata;

	run->cache_error = *err;
	wake(run);
}

static void fill_caches(struct td_invocation *run)
{
	struct td_context *context = &run->context;
	const struct td_informer_options options = {.value_size = sizeof(struct td_pod),
						    .transform = td_pod_from_json,
						    .changed = wake,
						    .failed = on_cache_failed,
						    .userdata = run};

	(void)td_error_set(&run->cache_error, TD_ERR_TIMEOUT, "the API server does not respond");
	td_context_start_caches(context, options);
	while (is_filling(context->pods) || is_filling(context->drains))
		if (!run_loop(run, run->began_ms + CACHES_MS))
			return;
}

/* ---- starting ---- */

static void locate_ticdc(struct td_invocation *run)
{
	static const struct td_pod unknown_pod;
	struct td_context *context = &run->context;
	const struct td_kube_object *object =
		td_pod_find(context->pods, context->pod_name, context->pod_uid);
	const struct td_pod *pod = object ? td_pod_of(object) : &unknown_pod;

	context->process =
		td_local_endpoint(context->config, &pod->ticdc, pod->ip, &run->local_endpoint);
}

void td_invocation_init(struct td_invocation *run, const struct td_config *config)
{
	const struct td_ticdc_options ticdc = td_ticdc_options_of(config, NULL);
	struct td_context *context = &run->context;
	struct td_error err;

	*run = (struct td_invocation){
		.context = {.config = config,
			    .loop = td_loop_new(),
			    .namespace_ = run->namespace_,
			    .pod_name = config->pod_name,
			    .pod_uid = config->pod_uid},
		.inventory = {.context = context, .done = on_inventory, .userdata = run},
		.reply.run = run,
		.list = {.context = context, .done = on_reading, .userdata = &run->reply},
		.changefeed = {.context = context, .done = on_reading, .userdata = &run->reply}};
	run->began_ms = td_invocation_now_ms(run);
	run->timer = td_timer_new(context->loop, wake, run);
	if (td_kube_config_load(&run->kube_config, config->service_account, run->namespace_,
				&err) != TD_OK)
		td_fail("%s", err.text);
	/* This reads the namespace. A failure shows in the caches, and must not prevent a pause. */
	(void)td_kube_config_check_service_account(&run->kube_config, &err);
	context->http = td_http_client_new(context->loop);
	context->kube = td_kube_client_new(context->http, &run->kube_config,
					   "User-Agent: ticdc-drain-command");
	context->ticdc = td_ticdc_client_new(context->http, &ticdc);
	context->view = td_view_new();
	fill_caches(run);
	locate_ticdc(run);
}
