/* Implements forecast.h. A round ends at the first pod that would get a plain stop, or whose dry
 * run has no result. */
#include "controller/forecast.h"

#include "api/pod_endpoint.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"
#include "controller/plan/plan.h"
#include "controller/plan/rules.h"
#include "core/facts.h"
#include "core/states.h"
#include "core/status.h"
#include "core/way.h"
#include "drain/driver.h"
#include "health/known_changefeeds.h"
#include "messages/way_text.h"

#include <string.h>

/* A dry run reads the details of each changefeed, so the rounds are rare. */
static constexpr int64_t PERIOD_MS = 600000;
/* The period after a round that has had no result, or has found a cause that may pass. */
static constexpr int64_t DOUBT_PERIOD_MS = 60000;
/* With TLS, the last restart may have left connections open, which TiCDC closes after 90 s. */
static constexpr int64_t RESTART_PERIOD_MS = 120000;
static constexpr int64_t DRY_RUN_TIMEOUT_MS = 15000;

struct td_forecast {
	struct td_queue *queue;

	/* The dry run in progress. It has ended if has_ended is true. */
	struct td_driver *driver;
	bool has_ended;
	struct td_context context;
	struct td_pod_endpoint endpoint_storage;
	struct td_known_changefeeds known;
	/* Its pod. The round goes through the pods in the order of their names. */
	char pod[TD_NAME_MAX];
	char pod_uid[TD_UID_MAX];

	/* The pods of the round in progress, or 0. */
	uint64_t running_key;
	/* The pods and the changefeeds of the last round. */
	uint64_t pods_key;
	uint64_t changefeeds_key;
	int64_t due_ms;

	/* The result. `plain_stop` is "" unless a pod would get one. */
	bool finds_no_plain_stop;
	bool is_lasting;
	char plain_stop[TD_MESSAGE_MAX];
};

/* ---- when a forecast is made ---- */

/* True if TiCDC may be drained or handed off. With a password, each read of a later version is a
 * login, and the condition Drainable names the password's effect anyway. */
static bool may_depend_on_cluster(const struct td_forecast *forecast,
				  const struct td_snapshot *snapshot)
{
	const struct td_condition *drainable = snapshot->checks.conditions[TD_CONDITION_DRAINABLE];
	bool has_password = forecast->queue->context->config->ticdc_password_file[0];

	if (!drainable || drainable->status != TD_STATUS_TRUE)
		return false;
	return !snapshot->is_undrainable || !has_password;
}

/* True if no pod is being replaced. The reads of a forecast must not compete with a drain. */
static bool is_calm(const struct td_snapshot *snapshot)
{
	if (snapshot->mode != TD_ROLLOUT_LOOK && td_plan_next_pod(snapshot))
		return false;
	for (size_t i = 0; i < snapshot->count; i++) {
		const struct td_pod_snapshot *pod = &snapshot->pods[i];

		if (!pod->ready || pod->terminating || pod->drain.is_open)
			return false;
	}
	return !td_pod_is_missing(snapshot);
}

static uint64_t pods_key_of(const struct td_snapshot *snapshot)
{
	uint64_t key = 0;

	for (size_t i = 0; i < snapshot->count; i++)
		key = td_hash_add_text(key, snapshot->pods[i].uid);
	return key | 1;
}

/* ---- the dry run of one pod ---- */

static bool has_found_way(const struct td_core *core)
{
	return td_core_status(core).family != TD_FAMILY_UNKNOWN && td_core_has_counts(core) &&
	       td_way_is_known(core);
}

/* A dry run goes on to watch the changefeeds for a wait, which the forecast does not need. */
static void on_changed(void *userdata)
{
	struct td_forecast *forecast = userdata;
	const struct td_core *core = td_driver_core(forecast->driver);

	if (forecast->has_ended)
		return;
	forecast->has_ended =
		td_state_is_terminal(td_core_status(core).state) || has_found_way(core);
	if (forecast->has_ended)
		td_queue_add(forecast->queue);
}

static void start_dry_run(struct td_forecast *forecast, const struct td_pod_snapshot *pod,
			  int64_t now_ms)
{
	const struct td_context *context = forecast->queue->context;
	const struct td_kube_object *object = td_informer_get(context->pods, pod->name);
	const struct td_desired desired = {.dry_run = true,
					   .is_remote = true,
					   .since_ms = now_ms,
					   .deadline_ms = now_ms + DRY_RUN_TIMEOUT_MS,
					   .lag_limit_ms = td_config_lag_limit_ms(context->config)};

	(void)td_strlcpy_utf8(forecast->pod, sizeof(forecast->pod), pod->name);
	(void)td_strlcpy_utf8(forecast->pod_uid, sizeof(forecast->pod_uid), pod->uid);
	forecast->context = *context;
	forecast->context.pod_name = forecast->pod;
	forecast->context.pod_uid = forecast->pod_uid;
	forecast->context.process =
		td_remote_endpoint(context->config, object, &forecast->endpoint_storage);
	forecast->context.is_remote = true;
	forecast->known = (struct td_known_changefeeds){
		.drain = {.lag_limit_ms = desired.lag_limit_ms, .is_remote = true}};
	forecast->has_ended = false;
	forecast->driver =
		td_driver_new(&forecast->context, NULL, &forecast->known, on_changed, forecast);
	td_driver_set_desired(forecast->driver, &desired);
}

static void stop_dry_run(struct td_forecast *forecast)
{
	if (!forecast->driver)
		return;
	forecast->driver = td_driver_free(forecast->driver);
	td_known_done(&forecast->known);
}

/* ---- the round ---- */

static void end_round(struct td_forecast *forecast, int64_t period_ms, int64_t now_ms)
{
	forecast->pods_key = forecast->running_key;
	forecast->running_key = 0;
	forecast->due_ms = now_ms + period_ms;
	td_queue_add(forecast->queue);
}

static void record_plain_stop(struct td_forecast *forecast, const struct td_core *core)
{
	char cause[TD_WAY_TEXT_MAX];

	forecast->finds_no_plain_stop = false;
	forecast->is_lasting = td_way_is_expected_plain_stop(core);
	td_snprintf_utf8(forecast->plain_stop, sizeof(forecast->plain_stop),
			 "%s would get a plain stop: %s. %s", forecast->pod,
			 td_way_format_cause(core, cause), td_way_advice(core));
}

static int64_t period_after_plain_stop_ms(const struct td_forecast *forecast,
					  enum td_way_cause cause)
{
	bool has_new_pods = forecast->running_key != forecast->pods_key;

	if (cause == TD_WAY_CAUSE_CONNECTIONS && has_new_pods)
		return RESTART_PERIOD_MS;
	return forecast->is_lasting ? PERIOD_MS : DOUBT_PERIOD_MS;
}

/* Ends the round unless the dry run has found that its pod would be drained or handed off. A dry
 * run without a result withdraws only the promise of that. */
static void conclude(struct td_forecast *forecast, int64_t now_ms)
{
	const struct td_core *core = td_driver_core(forecast->driver);
	const struct td_core_status drain = td_core_status(core);
	bool is_needless = drain.state == TD_STATE_DRY_RUN && td_core_looks_empty(core);

	if (td_way_is_plain(core) && drain.way_cause != TD_WAY_CAUSE_UNPAUSED) {
		record_plain_stop(forecast, core);
		end_round(forecast, period_after_plain_stop_ms(forecast, drain.way_cause), now_ms);
	} else if (!has_found_way(core) && !is_needless) {
		forecast->finds_no_plain_stop = false;
		end_round(forecast, DOUBT_PERIOD_MS, now_ms);
	}
}

static const struct td_pod_snapshot *next_pod(const struct td_snapshot *snapshot, const char *last)
{
	const struct td_pod_snapshot *next = NULL;

	for (size_t i = 0; i < snapshot->count; i++) {
		const struct td_pod_snapshot *pod = &snapshot->pods[i];

		if (pod->opted_out || pod->tls_differs || strcmp(pod->name, last) <= 0)
			continue;
		if (!next || strcmp(pod->name, next->name) < 0)
			next = pod;
	}
	return next;
}

static void continue_round(struct td_forecast *forecast, const struct td_snapshot *snapshot,
			   int64_t now_ms)
{
	const struct td_pod_snapshot *pod = next_pod(snapshot, forecast->pod);

	if (pod) {
		start_dry_run(forecast, pod, now_ms);
		return;
	}
	forecast->finds_no_plain_stop = true;
	forecast->is_lasting = false;
	forecast->plain_stop[0] = '\0';
	end_round(forecast, PERIOD_MS, now_ms);
}

static void follow_changefeeds(struct td_forecast *forecast, uint64_t key, int64_t now_ms)
{
	if (!key || forecast->running_key)
		return;
	if (forecast->changefeeds_key && key != forecast->changefeeds_key)
		forecast->due_ms = now_ms;
	forecast->changefeeds_key = key;
}

/* ---- public functions ---- */

struct td_forecast *td_forecast_new(struct td_queue *queue)
{
	struct td_forecast *forecast = td_alloc(sizeof(*forecast));

	forecast->queue = queue;
	return forecast;
}

void td_forecast_run(struct td_forecast *forecast, const struct td_snapshot *snapshot,
		     uint64_t changefeeds_key, struct td_clock *clock)
{
	uint64_t pods_key = snapshot->forecast.may_run ? pods_key_of(snapshot) : 0;

	if (pods_key != forecast->running_key) {
		stop_dry_run(forecast);
		forecast->running_key = 0;
	}
	if (!pods_key || (forecast->driver && !forecast->has_ended))
		return;
	follow_changefeeds(forecast, changefeeds_key, clock->now_ms);
	if (forecast->driver) {
		conclude(forecast, clock->now_ms);
		stop_dry_run(forecast);
	} else if (pods_key != forecast->pods_key ||
		   td_clock_reached_or_wake(clock, forecast->due_ms)) {
		forecast->running_key = pods_key;
		forecast->pod[0] = '\0';
	}
	if (forecast->running_key)
		continue_round(forecast, snapshot, clock->now_ms);
}

void td_forecast_report(const struct td_forecast *forecast, bool has_native_api,
			struct td_snapshot *snapshot)
{
	struct td_forecast_snapshot *ret = &snapshot->forecast;

	*ret = (struct td_forecast_snapshot){0};
	if (!has_native_api || !may_depend_on_cluster(forecast, snapshot))
		return;
	ret->may_run = is_calm(snapshot);
	ret->is_pending = ret->may_run && pods_key_of(snapshot) != forecast->pods_key;
	ret->finds_drain = forecast->finds_no_plain_stop && !snapshot->is_undrainable;
	ret->has_no_result = !forecast->finds_no_plain_stop && !forecast->plain_stop[0];
	ret->plain_stop = forecast->plain_stop[0] ? forecast->plain_stop : NULL;
	ret->is_lasting = forecast->is_lasting;
}
