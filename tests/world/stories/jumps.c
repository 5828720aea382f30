/* The stories of jumps that a report has recorded. Such a jump forbids a pause while it is open, also if its pod's metrics
 * fail, and forbids none once it has healed. The sick table is always in the second pod. */
#include "stories.h"

#include "../holds.h"
#include "../judges/truth.h"

#define SICK_MS SECONDS(900)
#define CATCH_UP_MS SECONDS(15)
/* By then, some daemon has looked whether a reported jump has ended. */
#define LOOKED_MS SECONDS(20)

/* The pod whose stop the story follows. */
static struct pod *stopping;

/* ---- states ---- */

static bool has_pod_stopped(void)
{
	return stopping->ended_ms != NEVER;
}

static bool has_reason(const char *reason)
{
	const struct record *report = report_of(stopping);

	return report && is_equal(reason_of_risk(report->object, SICK_FEED), reason);
}

static bool is_marked_at_risk(void)
{
	const struct record *report = report_of(stopping);
	const json_t *entries = report ? node_at(report->object, "status.laggingChangefeeds") : NULL;

	return json_is_true(node_at(item_with(entries, "changefeed", changefeed_names[SICK_FEED]), "atRisk"));
}

static bool has_paused_or_stopped(void)
{
	return pause_history.pauses > 0 || has_pod_stopped();
}

/* ---- steps ---- */

static void stop_pod(int ordinal)
{
	stopping = pod_of(ordinal);
	strike_now(INCIDENT_DELETION, ordinal, 0);
}

static void fail_metrics(void)
{
	add_trouble(pod_of(1), TROUBLE_METRICS_FAIL, SICK_MS);
	note_mishap(MISHAP_POD, SICK_MS);
}

static void restore_metrics(void)
{
	pod_of(1)->trouble_until_ms[TROUBLE_METRICS_FAIL] = 0;
}

static void report_jump_past_hung_table(void)
{
	strike_now(INCIDENT_SINK_HUNG, 1, SICK_MS);
	wait_for_span(SECONDS(PAUSE_VALUE_S));
	changefeed_jump(SICK_FEED, pod_of(1)->capture);
	wait_for_span(SECONDS(PAUSE_VALUE_S + 10));
	stop_pod(2);
	wait_until(is_marked_at_risk, "the report marks the changefeed");
}

static void replace_pod_beside_jump(void)
{
	report_jump_past_hung_table();
	wait_until(has_pod_stopped, "the first pod stops");
	wait_until(has_third_pod_rejoined, "its replacement joins");
	expect(pause_history.pauses == 0, "the first pod pauses nothing");
}

/* The pod then waits for TiKV, so the pause is judged long after the report has got the jump. */
static void report_jump_past_held_table(int64_t hold_ms)
{
	expect(hold_table_in(pod_of(1), SICK_FEED, hold_ms), "the pod has a table to hold");
	wait_for_span(SECONDS(10));
	jump_past_held_table(SICK_FEED, pod_of(1));
	wait_for_span(SECONDS(PAUSE_VALUE_S + 10));
	stop_pod(2);
	wait_until(is_marked_at_risk, "the report marks the changefeed");
}

/* ---- expectations ---- */

static void expect_stop_without_pause(const char *reason)
{
	for (int64_t end_ms = sim_now_ms() + SICK_MS; !has_paused_or_stopped(); wait_for_span(SECOND))
		expect(sim_now_ms() < end_ms, "the pod stops");
	expect(pause_history.pauses == 0, "the jumped changefeed is not paused");
	expect(is_marked_at_risk() && has_reason(reason), "the report names the jump as the reason for its mark");
}

static void expect_pause(void)
{
	wait_until(has_paused_or_stopped, "the pod acts");
	expect(pause_history.pauses > 0, "the healed jump forbids no pause");
}

/* ---- an open jump ---- */

static void spare_own_jump(void)
{
	report_jump_past_held_table(SICK_MS);
	fail_metrics();
	expect_stop_without_pause(OPEN_JUMP);
	restore_metrics();
}

static void spare_own_jump_after_crash(void)
{
	report_jump_past_held_table(SICK_MS);
	fail_metrics();
	sidecar_kill_daemon(stopping);
	expect_stop_without_pause(OPEN_JUMP);
	restore_metrics();
}

static void spare_jump_of_stopping_pod(void)
{
	report_jump_past_hung_table();
	fail_metrics();
	stop_pod(0);
	expect_stop_without_pause(REPORTED_JUMP);
	wait_for_warning("PauseSkipped", "has jumped past a table in some pod (as a report says");
	restore_metrics();
}

/* The report counts however old it is, and although a second jump has advanced the checkpoint. */
static void spare_jump_of_earlier_pod(void)
{
	replace_pod_beside_jump();
	wait_for_span(LONG_MS + SECONDS(30));
	changefeed_jump(SICK_FEED, pod_of(1)->capture);
	wait_for_span(SECONDS(PAUSE_VALUE_S + 10));
	fail_metrics();
	stop_pod(0);
	expect_stop_without_pause(REPORTED_JUMP);
	restore_metrics();
}

/* ---- a healed jump ---- */

static void heal_for(int64_t span_ms)
{
	heal_sink();
	wait_for_span(span_ms);
	expect(!has_jumped(SICK_FEED), "the table catches up");
}

static void pause_in_next_pod(void)
{
	replace_pod_beside_jump();
	heal_for(CATCH_UP_MS);
	hang_sink();
	stop_pod(0);
	expect_pause();
	heal_sink();
}

static void pause_after_jump_without_metrics(void)
{
	replace_pod_beside_jump();
	heal_for(LOOKED_MS);
	expect(is_marked_at_risk() && has_reason(HEALED_JUMP), "the finished report learns that its jump has ended");
	hang_sink();
	fail_metrics();
	stop_pod(0);
	expect_pause();
	restore_metrics();
	heal_sink();
}

/* No daemon could read all tables since the jump has healed, and the next pod's first read lacks the slow pod. */
static void pause_beside_slow_metrics(void)
{
	replace_pod_beside_jump();
	fail_metrics();
	heal_for(CATCH_UP_MS);
	hang_sink();
	restore_metrics();
	add_trouble(pod_of(1), TROUBLE_METRICS_SLOW, SECONDS(60));
	stop_pod(0);
	expect_pause();
	heal_sink();
}

/* The sink hangs while the changefeed catches up, so the pod is still there when the changefeed lags again. */
static void pause_in_same_pod(void)
{
	int64_t hold_ends_ms = sim_now_ms() + SECONDS(90);

	report_jump_past_held_table(hold_ends_ms - sim_now_ms());
	wait_for_span(hold_ends_ms + SECOND - sim_now_ms());
	expect(!has_jumped(SICK_FEED), "the table catches up");
	strike_now(INCIDENT_SINK_BLOCKED, 1, SECONDS(120));
	expect_pause();
	wait_until(has_pod_stopped, "the pod stops");
	expect(is_marked_at_risk() && has_reason(HEALED_JUMP), "the report keeps the healed jump as a risk");
}

const struct story jump_stories[] = {
	{"a sidecar spares its own jump without metrics", spare_own_jump, .pauses_automatically = true},
	{"a restarted sidecar spares its reported jump", spare_own_jump_after_crash, .pauses_automatically = true},
	{"a sidecar spares the jump of a stopping pod", spare_jump_of_stopping_pod, .pauses_automatically = true},
	{"a sidecar spares the jump of an earlier pod", spare_jump_of_earlier_pod, .pauses_automatically = true},
	{"a healed jump is paused by the next pod", pause_in_next_pod, .pauses_automatically = true},
	{"a healed jump is paused later without metrics", pause_after_jump_without_metrics, .pauses_automatically = true},
	{"a healed jump is paused beside slow metrics", pause_beside_slow_metrics, .pauses_automatically = true},
	{"a healed jump is paused by the pod that saw it", pause_in_same_pod, .pauses_automatically = true},
	{0},
};
