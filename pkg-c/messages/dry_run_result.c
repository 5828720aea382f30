/* A dry run moves nothing, so its messages say which way a stop would take, and what it would do.
 */
#include "messages/dry_run_result.h"

#include "base/text.h"
#include "core/facts.h"
#include "core/move_race.h"
#include "core/needs.h"
#include "core/stalls.h"
#include "core/status.h"
#include "core/steps.h"
#include "core/wait_reason.h"
#include "core/way.h"
#include "messages/advice.h"
#include "messages/drain_phrases.h"
#include "messages/way_text.h"

void td_drain_describe_failed_dry_run(const struct td_core *core, const char *pod, int64_t now_ms,
				      struct td_drain_status *ret)
{
	const struct td_core_status drain = td_core_status(core);
	const struct td_advice *no_port = td_advice_for(TD_ERROR_CAUSE_UNDECLARED_PORT, false);

	ret->phase = TD_PHASE_FAILED;
	ret->is_fault = true;
	if (drain.ending == TD_ENDING_PORT_UNDECLARED) {
		set_message(ret, "the dry run for %s failed: %s. %s", pod, no_port->fact,
			    no_port->cure);
		return;
	}
	if (drain.state == TD_STATE_GONE)
		set_message(ret,
			    "the dry run for %s failed: TiCDC has no capture in this pod. Check "
			    "that its TiCDC runs and has joined its cluster",
			    pod);
	else if (drain.state == TD_STATE_TIMED_OUT)
		set_message(ret,
			    "the dry run for %s timed out after %lld s without a usable response "
			    "from TiCDC",
			    pod, (long long)(now_ms - drain.desired->since_ms) / 1000);
	else
		set_message(ret, "the dry run for %s failed: its TiCDC does not respond", pod);
	if (drain.state != TD_STATE_GONE && drain.last_error[0])
		td_drain_append_last_error(core, ret);
}

static void describe_dry_run_without_destination(const struct td_core *core, const char *pod,
						 const char *work, struct td_drain_status *ret)
{
	set_message(ret,
		    "a drain of %s would fail: no other TiCDC capture could take its work (%s)",
		    pod, work);
	if (td_core_waits_for_restart(core))
		td_drain_append_slot_pod(core, ret);
	else
		set_message(ret, "%s. A drain needs a second TiCDC pod that is Ready",
			    ret->message);
}

static void append_dry_run_warnings(const struct td_core *core, struct td_drain_status *ret)
{
	const struct td_core_status drain = td_core_status(core);
	const struct td_worst_lag *lag = &drain.health->worst_lag;
	int64_t limit_ms = drain.desired->lag_limit_ms;
	bool has_high_lag = td_core_shows(core, TD_RULE_LAG) && td_core_can_lose_rows(core) &&
			    td_lag_deserves_warning(lag->lag_ms, limit_ms);
	bool waits_only_for_lag =
		td_core_finding(core, TD_NEEDS_WAIT_FOR_HEALTH).rule == TD_RULE_LAG &&
		!td_core_needs(core, TD_NEEDS_WAIT_FOR_GAP);
	/* A dry run can end before its reads have shown the cause of a lag. */
	bool may_be_explained = waits_only_for_lag && !lag->is_behind;

	if (has_high_lag)
		set_message(ret, "%s. Changefeed %s lags by %lld s", ret->message, lag->changefeed,
			    (long long)lag->lag_ms / 1000);
	if (td_core_is_guarded(core)) {
		set_message(ret, "%s. A request or a rollout would have to wait%s", ret->message,
			    may_be_explained ? ", unless TiKV or a clock explains the lag" : "");
		td_drain_append_guard(core, ret);
		ret->is_wait_uncertain = may_be_explained;
	} else if (has_high_lag && !limit_ms) {
		set_message(ret, "%s. " TD_SAFE_ORDER, ret->message);
	}
}

/* A classic drain begins beside a stall, and waits only when the healthy tables have left. */
static void append_classic_stall(const struct td_core *core, struct td_drain_status *ret)
{
	const char *stalled = td_core_shown(core, TD_RULE_STALL);

	if (!td_core_has_listed_changefeeds(core)) {
		set_message(ret,
			    "%s. TiCDC has not listed its changefeeds, so a stall would go unseen",
			    ret->message);
	} else if (stalled[0]) {
		set_message(ret,
			    "%s. Changefeed %s is stalled, so a request or a rollout would have to "
			    "wait, and could leave the pod half drained. Check TiKV and its sink",
			    ret->message, stalled);
		(void)td_strlcpy_utf8(ret->awaited_changefeed, sizeof(ret->awaited_changefeed),
				      stalled);
	}
}

static void describe_needless_drain(const struct td_core *core, const char *pod,
				    struct td_drain_status *ret)
{
	set_message(ret, "%s has no work: a drain would move nothing", pod);
	if (td_core_waits_for_lag(core))
		append_dry_run_warnings(core, ret);
}

static void describe_possible_drain(const struct td_core *core, const char *pod, const char *work,
				    struct td_drain_status *ret)
{
	if (td_way_is_known(core))
		set_message(ret, "a drain would move %s off %s. This dry run moved nothing", work,
			    pod);
	else
		set_message(ret,
			    "%s has %s. Whether it would be drained is not known, because TiCDC "
			    "has not shown all changefeeds in time. To try again, create a new "
			    "DrainRequest",
			    pod, work);
	if (td_core_can_lose_rows(core))
		append_dry_run_warnings(core, ret);
	else
		append_classic_stall(core, ret);
}

static void describe_hand_off(const struct td_core *core, const char *pod, const char *work,
			      struct td_drain_status *ret)
{
	char cause[TD_WAY_TEXT_MAX];

	set_message(ret, "%s has %s, and would get a hand-off: %s", pod, work,
		    td_way_format_cause(core, cause));
	td_drain_append_hand_off_forecast(core, ret);
	td_drain_append_refused_login(core, ret);
}

/* A request ends at once for a lasting cause, so it would wait for no changefeed. */
static void describe_plain_stop(const struct td_core *core, const char *pod, const char *work,
				struct td_drain_status *ret)
{
	bool is_lasting = td_way_cause_is_lasting(td_core_status(core).way_cause);
	char cause[TD_WAY_TEXT_MAX];

	ret->plain_stop = td_way_plain_stop_reason(core);
	set_message(ret, "%s has %s, and would %sget a plain stop: %s. %s", pod,
		    td_core_looks_empty(core) ? "no work" : work, is_lasting ? "" : "now ",
		    td_way_format_cause(core, cause), td_way_advice(core));
	td_drain_append_refused_login(core, ret);
	if (!is_lasting)
		append_dry_run_warnings(core, ret);
}

void td_drain_describe_dry_run(const struct td_core *core, const char *pod,
			       struct td_drain_status *ret)
{
	const struct td_core_status drain = td_core_status(core);
	bool is_undrainable = drain.family == TD_FAMILY_UNDRAINABLE;
	char work[64];

	(void)td_drain_format_work(drain.family, &drain.counts, work);
	if (td_way_is_plain(core) && (is_undrainable || drain.peers->available))
		describe_plain_stop(core, pod, work, ret);
	else if (!td_work_counts_nonzero(&drain.counts))
		describe_needless_drain(core, pod, ret);
	else if (is_undrainable)
		describe_hand_off(core, pod, work, ret);
	else if (!drain.peers->available)
		describe_dry_run_without_destination(core, pod, work, ret);
	else
		describe_possible_drain(core, pod, work, ret);
}
