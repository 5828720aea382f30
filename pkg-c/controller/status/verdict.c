/* The first objection in the table is the verdict, so its message has only one next step. The
 * answer is Yes only if there is none, and a check without a result is an objection.
 *
 * The condition's status stays that of the dry run, because a rollout goes by it. */
#include "controller/status/verdict.h"

#include "base/text.h"
#include "controller/objects/cure.h"
#include "controller/plan/rules.h"
#include "messages/missing_metrics.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Programs read these answers, so they must not change. The plugin's check fails for the last two.
 */
#define YES "Yes"
/* Nothing is known to be wrong, but a stop would lack its hook or its pause. */
#define UNPROTECTED "Unprotected"
/* Nothing is broken, but something must end first. */
#define NOT_YET "NotYet"
#define NO "No"
#define UNKNOWN "Unknown"

#define PLUGIN "kubectl ticdc-drain "
#define UNTIL_ALL_KEEP_UP "Restart no pod until all changefeeds keep up: " PLUGIN "changefeeds"
#define ONLY_IF_ALL_KEEP_UP "Restart a pod only if all changefeeds keep up: " PLUGIN "changefeeds"

struct grounds {
	const struct td_snapshot *snapshot;
	enum td_health health;
	/* The result of the controller's dry run, or NULL. */
	const struct td_condition *dry_run;
	const struct td_condition *pods_found;
};

[[gnu::format(printf, 2, 3)]]
static void append(struct td_condition *ret, const char *format, ...)
{
	char text[sizeof(ret->message)];
	size_t len = strlen(ret->message);
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	td_snprintf_utf8(ret->message + len, sizeof(ret->message) - len, "%s", text);
}

/* ---- what a stop would do ---- */

static const struct td_pod_snapshot *find_pod(const struct td_snapshot *snapshot,
					      bool (*matches)(const struct td_pod_snapshot *))
{
	for (size_t i = 0; i < snapshot->count; i++)
		if (matches(&snapshot->pods[i]))
			return &snapshot->pods[i];
	return NULL;
}

static bool lacks_hook(const struct td_pod_snapshot *pod)
{
	return pod->sidecar == TD_SIDECAR_NONE || !pod->has_hook;
}

static bool cannot_pause(const struct td_pod_snapshot *pod)
{
	return lacks_hook(pod) || pod->lacks_time_to_pause;
}

static bool each_hook_pauses(const struct td_snapshot *snapshot)
{
	return snapshot->heeds_lag && !find_pod(snapshot, cannot_pause);
}

static const char *name_way(const struct grounds *grounds)
{
	const struct td_snapshot *snapshot = grounds->snapshot;

	if (snapshot->forecast.plain_stop || grounds->dry_run->status == TD_STATUS_FALSE)
		return "get a plain stop";
	if (snapshot->is_undrainable)
		return "get a hand-off";
	return snapshot->forecast.finds_drain ? "be drained" : "stop";
}

static void append_stop_beside_lag(const struct grounds *grounds, struct td_condition *ret)
{
	if (grounds->snapshot->is_classic)
		append(ret, ". A deleted pod could stop half drained");
	else if (each_hook_pauses(grounds->snapshot))
		append(ret, ". A deleted pod would wait, pause what still lags, and then %s",
		       name_way(grounds));
	else
		append(ret, ". A deleted pod may get a plain stop without a pause, and lose rows");
	append(ret, ". " UNTIL_ALL_KEEP_UP);
}

static void append_way(const struct grounds *grounds, struct td_condition *ret)
{
	const struct td_snapshot *snapshot = grounds->snapshot;

	if (snapshot->forecast.plain_stop)
		append(ret, "%s", snapshot->forecast.plain_stop);
	else if (snapshot->is_undrainable)
		append(ret, "%s", grounds->dry_run->message);
	else
		append(ret, "a stop would now be a drain");
}

static void append_missing_metrics(const struct td_snapshot *snapshot, struct td_condition *ret)
{
	const struct td_missing_metrics *missing = &snapshot->missing_metrics;

	td_missing_metrics_append(missing->pod, missing->metrics, missing->is_classic, ret->message,
				  sizeof(ret->message));
}

/* ---- the objections ---- */

/* Each returns its answer and writes the message, or returns NULL. */
typedef const char *objection_fn(const struct grounds *grounds, struct td_condition *ret);

static const char *object_to_wrong_values(const struct grounds *grounds, struct td_condition *ret)
{
	if (!grounds->dry_run || grounds->dry_run->cause != TD_CAUSE_WRONG_VALUES)
		return NULL;
	append(ret, "%s", grounds->dry_run->message);
	return NO;
}

static const char *object_to_incident(const struct grounds *grounds, struct td_condition *ret)
{
	const struct td_incident_snapshot *incident = &grounds->snapshot->incident;

	if (!incident->pod)
		return NULL;
	append(ret,
	       "the stop of %s has put rows at risk, and they have not been replayed. Stop no pod "
	       "and repair no sink before you have followed these steps: " PLUGIN "explain %s",
	       incident->pod, td_name_for_command(incident->pod));
	return incident->is_recent ? NO : NOT_YET;
}

static bool stops_at_once(const struct td_pod_snapshot *pod)
{
	return pod->stops_at_once;
}

static const char *object_to_off_switch(const struct grounds *grounds, struct td_condition *ret)
{
	if (!find_pod(grounds->snapshot, stops_at_once))
		return NULL;
	append(ret, "the drains are off, so a deleted pod would get a plain stop without a pause. "
		    "To switch them on, follow: " PLUGIN "check");
	return NO;
}

static const char *object_to_failed_dry_run(const struct grounds *grounds, struct td_condition *ret)
{
	if (!grounds->dry_run || grounds->dry_run->status != TD_STATUS_UNKNOWN)
		return NULL;
	append(ret, "%s", grounds->dry_run->message);
	return UNKNOWN;
}

static const char *object_to_stalled_rollout(const struct grounds *grounds,
					     struct td_condition *ret)
{
	if (grounds->health != TD_HEALTH_STALLED)
		return NULL;
	append(ret, "the controller has found a problem, and cannot tell what a stop would do. Fix "
		    "that first: " PLUGIN "check");
	return NO;
}

static bool is_terminating(const struct td_pod_snapshot *pod)
{
	return pod->terminating;
}

static const char *object_to_terminating_pod(const struct grounds *grounds,
					     struct td_condition *ret)
{
	const struct td_pod_snapshot *pod = find_pod(grounds->snapshot, is_terminating);

	if (!pod)
		return NULL;
	append(ret,
	       "%s is terminating. Wait until its replacement is Ready. To see what it waits "
	       "for: " PLUGIN "explain %s",
	       pod->name, td_name_for_command(pod->name));
	return NOT_YET;
}

static const char *object_to_open_pause(const struct grounds *grounds, struct td_condition *ret)
{
	if (!grounds->snapshot->pausing_report)
		return NULL;
	append(ret, "the pause of report %s is open. Wait until its changefeeds are resumed",
	       grounds->snapshot->pausing_report);
	return NOT_YET;
}

/* The controller watches the changefeeds only while the status is Ready. */
static const char *object_to_busy_controller(const struct grounds *grounds,
					     struct td_condition *ret)
{
	if (grounds->health == TD_HEALTH_READY)
		return NULL;
	append(ret, "the controller is checking, updating or awaiting a pod. Wait until the "
		    "SidecarTemplate is Ready");
	return NOT_YET;
}

static const char *object_to_missing_pods(const struct grounds *grounds, struct td_condition *ret)
{
	if (grounds->snapshot->count)
		return NULL;
	append(ret, "there is no TiCDC pod");
	return NOT_YET;
}

static const char *object_to_removal(const struct grounds *grounds, struct td_condition *ret)
{
	if (grounds->snapshot->mode != TD_ROLLOUT_REMOVE)
		return NULL;
	append(ret, "the sidecars are removed, so a deleted pod would get a plain stop without a "
		    "pause. The controller no longer watches the changefeeds");
	return UNPROTECTED;
}

static const char *object_to_unfit_pods(const struct grounds *grounds, struct td_condition *ret)
{
	if (grounds->pods_found->status != TD_STATUS_FALSE)
		return NULL;
	append(ret, "no drain could work, as the condition PodsFound says. For the fix: " PLUGIN
		    "check");
	return NO;
}

static const char *object_to_awaited_changefeed(const struct grounds *grounds,
						struct td_condition *ret)
{
	const struct td_name_list *blocking = &grounds->snapshot->blocking_changefeeds;

	if (!grounds->dry_run || !blocking->count)
		return NULL;
	append(ret, "a DrainRequest or a rollout would wait for changefeed%s %s",
	       blocking->count == 1 ? "" : "s", blocking->text);
	append_stop_beside_lag(grounds, ret);
	return NO;
}

static const char *object_to_failing_lists(const struct grounds *grounds, struct td_condition *ret)
{
	if (!grounds->snapshot->lists_keep_failing)
		return NULL;
	append(ret, "TiCDC does not list its changefeeds, so a stall would go unseen. See its log");
	return UNKNOWN;
}

static const char *object_to_lag(const struct grounds *grounds, struct td_condition *ret)
{
	const struct td_worst_lag *lag = &grounds->snapshot->high_lag;

	if (!grounds->dry_run || !lag->lag_ms)
		return NULL;
	append(ret, "changefeed %s lags by %lld s%s", lag->changefeed,
	       (long long)lag->lag_ms / 1000,
	       lag->is_behind ? "" : ", which TiKV, a clock or a rare flush may explain");
	append_stop_beside_lag(grounds, ret);
	return lag->is_behind ? NO : NOT_YET;
}

/* A replay takes a checkpoint back, which the watch sees a minute later, or not at all. */
static const char *object_to_replay(const struct grounds *grounds, struct td_condition *ret)
{
	const char *pod = grounds->snapshot->incident.replayed_pod;

	if (!pod)
		return NULL;
	append(ret,
	       "a replay has begun after the stop of %s. Stop no pod until it has caught up. Then "
	       "compare the data, and close the incident: " PLUGIN "explain %s",
	       pod, td_name_for_command(pod));
	return NOT_YET;
}

static bool is_out_of_work(const struct td_pod_snapshot *pod)
{
	return pod->drain.is_open || pod->is_taken_out || pod->process == TD_PROCESS_DRAINED;
}

static const char *object_to_drained_pod(const struct grounds *grounds, struct td_condition *ret)
{
	const struct td_pod_snapshot *pod = find_pod(grounds->snapshot, is_out_of_work);

	if (!pod)
		return NULL;
	append(ret,
	       "%s is drained, or is about to be. Restart no other pod before it: " PLUGIN
	       "explain %s",
	       pod->name, td_name_for_command(pod->name));
	return NOT_YET;
}

static bool is_unready(const struct td_pod_snapshot *pod)
{
	return !pod->ready;
}

static const char *object_to_unready_pod(const struct grounds *grounds, struct td_condition *ret)
{
	const struct td_pod_snapshot *pod = find_pod(grounds->snapshot, is_unready);

	if (!pod)
		return NULL;
	append(ret, "%s is not Ready. To see why: " PLUGIN "explain %s", pod->name,
	       td_name_for_command(pod->name));
	return NOT_YET;
}

static const char *object_to_untested_pods(const struct grounds *grounds, struct td_condition *ret)
{
	if (grounds->dry_run || grounds->snapshot->dry_run_is_pending)
		return NULL;
	append(ret, "the controller can test no pod, because each opts out or has other TLS "
		    "settings. So a deleted pod would get a plain stop without a pause");
	return UNPROTECTED;
}

static const char *object_to_pending_checks(const struct grounds *grounds, struct td_condition *ret)
{
	const struct td_snapshot *snapshot = grounds->snapshot;
	bool awaits_way = snapshot->dry_run_is_pending || snapshot->forecast.is_pending;
	/* Only a drain depends on the lags. */
	bool knows_way = snapshot->forecast.plain_stop || snapshot->is_undrainable;
	bool awaits_lists = td_may_await_changefeeds(snapshot) &&
			    (snapshot->stalls_are_unknown || snapshot->is_checking_lag);

	if (!awaits_way && !awaits_lists)
		return NULL;
	if (awaits_way || !knows_way) {
		append(ret, "the controller is checking what a stop would do");
	} else {
		append_way(grounds, ret);
		append(ret, ". The controller is checking whether the changefeeds keep up");
	}
	append(ret, ". Ask again in a moment");
	return NOT_YET;
}

static const char *object_to_failed_forecast(const struct grounds *grounds,
					     struct td_condition *ret)
{
	if (!grounds->snapshot->forecast.has_no_result)
		return NULL;
	append(ret, "the last dry run has not found out which way a stop would take. It is "
		    "repeated each minute. If this lasts, see TiCDC's log");
	return UNKNOWN;
}

static const char *object_to_passing_cause(const struct grounds *grounds, struct td_condition *ret)
{
	const struct td_forecast_snapshot *forecast = &grounds->snapshot->forecast;

	if (!forecast->plain_stop || forecast->is_lasting)
		return NULL;
	append(ret, "%s", forecast->plain_stop);
	append_missing_metrics(grounds->snapshot, ret);
	return NOT_YET;
}

static const char *object_to_missing_hook(const struct grounds *grounds, struct td_condition *ret)
{
	const struct td_pod_snapshot *pod = find_pod(grounds->snapshot, lacks_hook);

	if (!pod)
		return NULL;
	append(ret, "%s lacks the sidecar or its hook, so it would stop with its work. With them, ",
	       pod->name);
	append_way(grounds, ret);
	append_missing_metrics(grounds->snapshot, ret);
	return UNPROTECTED;
}

/* Without the watch of the changefeeds, only the hook's pause makes a stop safe. */
static const char *object_to_unseen_lag(const struct grounds *grounds, struct td_condition *ret)
{
	if (td_may_await_changefeeds(grounds->snapshot) || each_hook_pauses(grounds->snapshot))
		return NULL;
	append_way(grounds, ret);
	append_missing_metrics(grounds->snapshot, ret);
	append(ret, ". The hook would pause nothing, and the controller watches no lags in this "
		    "version. " ONLY_IF_ALL_KEEP_UP);
	return UNPROTECTED;
}

/* From object_to_failed_forecast() on, a dry run has ended. */
static objection_fn *const objections[] = {
	/* clang-format off */
	object_to_wrong_values,
	object_to_incident,
	object_to_off_switch,
	object_to_failed_dry_run,
	object_to_stalled_rollout,
	object_to_terminating_pod,
	object_to_open_pause,
	object_to_busy_controller,
	object_to_missing_pods,
	object_to_removal,
	object_to_unfit_pods,
	object_to_awaited_changefeed,
	object_to_failing_lists,
	object_to_lag,
	object_to_replay,
	object_to_drained_pod,
	object_to_unready_pod,
	object_to_untested_pods,
	object_to_pending_checks,
	object_to_failed_forecast,
	object_to_passing_cause,
	object_to_missing_hook,
	object_to_unseen_lag,
	/* clang-format on */
};

/* ---- the condition ---- */

/* Otherwise, only a stall is sure to be an objection (td_lag_deserves_warning()). */
static bool warns_of_short_lags(const struct td_snapshot *snapshot)
{
	return snapshot->heeds_lag && !snapshot->is_classic;
}

/* The message says how old its evidence can be, because a time in it would cost writes. */
static const char *approve(const struct grounds *grounds, struct td_condition *ret)
{
	append_way(grounds, ret);
	append_missing_metrics(grounds->snapshot, ret);
	if (!td_may_await_changefeeds(grounds->snapshot)) {
		append(ret,
		       ". The controller watches no lags in this version, so a hung sink would "
		       "not show here. The hook would try to pause its changefeed. Restart one "
		       "pod at a time, and only if all changefeeds keep up: " PLUGIN "changefeeds");
		return YES;
	}
	append(ret,
	       ". No changefeed was %s at the last look, which is repeated each minute. "
	       "Restart one pod at a time",
	       warns_of_short_lags(grounds->snapshot) ? "behind" : "stalled");
	return YES;
}

/* During a rollout, the rollout's own moves would look like a changefeed that blocks a drain. */
static const char *choose_reason(const struct grounds *grounds)
{
	const struct td_snapshot *snapshot = grounds->snapshot;
	bool is_ready = grounds->health == TD_HEALTH_READY;
	/* With the pause off, only the plain stop of a pod without a hook waits for a sink. */
	bool awaits_sink =
		snapshot->high_lag.is_behind && (snapshot->heeds_lag || snapshot->is_undrainable);
	bool would_wait =
		snapshot->blocking_changefeeds.count || snapshot->lists_keep_failing || awaits_sink;

	if (grounds->dry_run->status != TD_STATUS_TRUE)
		return grounds->dry_run->reason;
	if (is_ready && would_wait)
		return "AwaitsChangefeed";
	if (is_ready && snapshot->high_lag.lag_ms)
		return "ChangefeedLags";
	if (snapshot->missing_metrics.metrics)
		return "MissingMetrics";
	return snapshot->forecast.plain_stop ? "PlainStop" : grounds->dry_run->reason;
}

void td_verdict_describe(const struct td_snapshot *snapshot, enum td_health health,
			 const struct td_condition *pods_found, struct td_condition *ret)
{
	const struct grounds grounds = {
		snapshot, health, snapshot->checks.conditions[TD_CONDITION_DRAINABLE], pods_found};

	*ret = (struct td_condition){.status = TD_STATUS_UNKNOWN, .reason = "NotKnown"};
	if (grounds.dry_run) {
		*ret = *grounds.dry_run;
		ret->reason = choose_reason(&grounds);
		ret->message[0] = '\0';
	}
	for (size_t i = 0; i < sizeof(objections) / sizeof(objections[0]) && !ret->restart; i++)
		ret->restart = objections[i](&grounds, ret);
	if (!ret->restart)
		ret->restart = approve(&grounds, ret);
}
