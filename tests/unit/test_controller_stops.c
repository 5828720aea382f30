/* The table of stops.c: for each row, what the controller does with a pod that has only that cause. */
#include "base_test.h"

#include "controller/plan/plan.h"
#include "controller/plan/stops.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

#define EMPTY .drain = {.phase = TD_DRAIN_DONE, .load = TD_LOAD_EMPTY, .is_external = true, .restarts_pod = true}
#define RUNNING .drain = {.phase = TD_DRAIN_RUNNING, .name = "restart-0", .is_external = true, .is_open = true}
#define REFUSED_RESTART                                                                                                     \
	.drain = {.phase = TD_DRAIN_RUNNING,                                                                                \
		  .is_external = true,                                                                                      \
		  .is_open = true,                                                                                          \
		  .restarts_pod = true,                                                                                     \
		  .is_served_locally = true,                                                                                \
		  .is_ruled_out = true}

enum evidence { EMPTY_POD, SURVEY, WATCH };

struct row {
	const char *name;
	/* The facts that make the cause. */
	struct td_pod_snapshot pod;
	bool is_leaderless;
	bool hinders_terminating_pod;

	enum evidence needs;
	/* Whether the pod is deleted if a budget refuses its eviction. */
	bool bypasses_budget;
	bool cuts_grace_period;
	/* A part of the status message, and a part of the Event. NULL: there is no Event. */
	const char *status;
	const char *event;
};

/* clang-format off */
static const struct row rows[] = {
	{"a hung resignation", {.process = TD_PROCESS_ALIVE, .is_taken_out = true, .stays_in_office = true},
	 .needs = SURVEY, .bypasses_budget = true, .cuts_grace_period = true,
	 .status = "no coordinator until ticdc-0 restarts", .event = "no coordinator until this pod restarts"},
	{"the last candidate", {.process = TD_PROCESS_DRAINED, .is_taken_out = true}, .is_leaderless = true,
	 .needs = SURVEY, .bypasses_budget = true,
	 .status = "no coordinator until ticdc-0 restarts", .event = "no coordinator until this pod restarts"},
	{"a stuck maintainer", {.process = TD_PROCESS_DRAINED, .is_taken_out = true, .maintainers = TD_MAINTAINER_STUCK},
	 .needs = SURVEY, .bypasses_budget = true, .cuts_grace_period = true,
	 .status = "the maintainer of default/orders is stuck", .event = "changefeed default/orders is stuck in it"},
	{"an awaited pod is silent", {.process = TD_PROCESS_UNREACHABLE, .is_awaited = true, .has_stalled_tables = true},
	 .needs = WATCH, .bypasses_budget = true,
	 .status = "does not respond, and a terminating pod", .event = "does not respond, and a terminating pod"},
	{"an awaited pod has stalled", {.process = TD_PROCESS_DRAINED, .is_awaited = true, .has_stalled_tables = true},
	 .needs = WATCH, .bypasses_budget = true,
	 .status = "its tables have stalled", .event = "its tables have stalled"},
	{"a kept pod without a coordinator", {.process = TD_PROCESS_ALIVE, .is_taken_out = true, EMPTY}, .is_leaderless = true,
	 .status = "ticdc-0 is empty"},
	{"a restart has met silence", {.process = TD_PROCESS_UNREACHABLE, .restart.is_blocked = true},
	 .needs = WATCH,
	 .status = "its restart was requested", .event = "its restart was requested"},
	{"a restart stands still", {.process = TD_PROCESS_ALIVE, .restart.is_blocked = true, RUNNING},
	 .needs = WATCH,
	 .status = "(DrainRequest restart-0) makes no progress", .event = "(DrainRequest restart-0) makes no progress"},
	{"a closed request", {.process = TD_PROCESS_DRAINED, .restart = {.is_kept = true, .is_closed = true}, EMPTY},
	 .status = "ticdc-0 is empty"},
	{"a terminating pod waits", {.process = TD_PROCESS_DRAINED, .restart.is_kept = true, EMPTY}, .hinders_terminating_pod = true,
	 .bypasses_budget = true,
	 .status = "ticdc-0 is empty"},
	{"the hold is over", {.process = TD_PROCESS_DRAINED, .restart = {.is_kept = true, .is_keeping_over = true}, EMPTY},
	 .status = "ticdc-0 is empty"},
	{"a restart without a drain", {.process = TD_PROCESS_ALIVE, REFUSED_RESTART},
	 .needs = WATCH,
	 .status = "ticdc-0 is replaced through its hook"},
	{"a rollout", {.process = TD_PROCESS_DRAINED, .drain = {.phase = TD_DRAIN_DONE, .load = TD_LOAD_EMPTY}},
	 .status = "ticdc-0 is empty"},
};
/* clang-format on */

struct world {
	struct td_snapshot snapshot;
	struct td_pod_snapshot pods[2];
};

/* The first pod has the row's cause. All results are fresh, and all checks have passed. */
static void make_world(const struct row *row, struct world *world)
{
	world->snapshot = (struct td_snapshot){
		.mode = TD_ROLLOUT_NEW_PODS,
		.is_current = true,
		.conflicting_template = "",
		.pods = world->pods,
		.count = 2,
		.replaced_pod = "",
		.replaced_uid = "",
		.may_act = true,
		.heeds_lag = true,
		.checks = {.complete = true, .watch_matches = true, .error = ""},
		.ticdc = {.surveyed = true, .has_complete_list = true, .is_leaderless = row->is_leaderless},
	};
	world->pods[0] = row->pod;
	world->pods[1] = (struct td_pod_snapshot){
		.process = TD_PROCESS_ALIVE,
		.terminating = row->hinders_terminating_pod,
		.needs_destination = row->hinders_terminating_pod,
	};
	for (size_t i = 0; i < COUNT(world->pods); i++) {
		struct td_pod_snapshot *pod = &world->pods[i];

		pod->name = pod->uid = i ? "ticdc-1" : "ticdc-0";
		pod->sidecar = TD_SIDECAR_RUNS;
		pod->ready = pod->stable = pod->min_ready = pod->is_listed = true;
		pod->action_error = pod->stuck_reason = pod->image_refusal = "";
		pod->stuck_changefeed = "default/orders";
	}
}

static struct td_plan decide(struct world *world)
{
	world->pods[0].stop_cause = td_stop_find_cause(&world->snapshot, &world->pods[0]);
	return td_plan_next_action(&world->snapshot);
}

static void expect(bool is_true, const struct row *row, const char *otherwise)
{
	if (!is_true)
		fail_msg("%s: %s", row->name, otherwise);
}

static void each_cause_evicts_its_pod_and_says_why(void **state)
{
	(void)state;
	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		char text[TD_PLAN_MESSAGE_MAX];
		struct world world;
		struct td_plan plan;

		make_world(row, &world);
		plan = decide(&world);
		expect(plan.action == TD_ACTION_EVICT, row, "the pod is not evicted");
		td_plan_message(&world.snapshot, &plan, text);
		expect(strstr(text, row->status), row, text);
		td_plan_justify_stop(&world.snapshot, &plan, text);
		expect(row->event ? strstr(text, row->event) != NULL : !text[0], row, text);
	}
}

static void each_cause_waits_for_its_evidence(void **state)
{
	(void)state;
	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		struct world world;

		make_world(row, &world);
		if (row->needs == EMPTY_POD)
			world.pods[0].drain.load = TD_LOAD_NOT_READ;
		if (row->needs == SURVEY)
			world.snapshot.ticdc.age_ms = TD_FRESH_LOAD_MS + 1;
		world.snapshot.watch_is_stale = row->needs == WATCH;
		expect(decide(&world).action == TD_ACTION_NONE, row, "the controller does not wait");
	}
}

static void each_cause_respects_or_bypasses_a_budget(void **state)
{
	static const struct td_condition refusal = {.status = TD_STATUS_FALSE, .cause = TD_CAUSE_BUDGET};

	(void)state;
	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		struct world world;
		enum td_action action;

		make_world(row, &world);
		world.snapshot.checks.conditions[TD_CONDITION_EVICTION_ALLOWED] = &refusal;
		action = decide(&world).action;
		if (row->bypasses_budget)
			expect(action == TD_ACTION_DELETE_POD, row, "the pod is not deleted");
		else
			expect(!td_action_stops_pod(action), row, "the pod is stopped");
	}
}

static void each_cause_has_its_grace_period(void **state)
{
	(void)state;
	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		struct world world;
		bool is_cut;

		make_world(row, &world);
		is_cut = td_stop_cuts_grace_period(&world.snapshot, &world.pods[0]);
		expect(is_cut == row->cuts_grace_period, row, "the grace period is wrong");
	}
}

static void a_later_row_can_cut_the_grace_period(void **state)
{
	const struct row row = {.pod = {.process = TD_PROCESS_DRAINED, .is_taken_out = true}, .is_leaderless = true};
	struct world world;

	(void)state;
	make_world(&row, &world);
	world.pods[0].maintainers = TD_MAINTAINER_STUCK;
	assert_int_equal(decide(&world).situation, TD_SITUATION_EVICTING_FOR_COORDINATOR);
	assert_true(td_stop_cuts_grace_period(&world.snapshot, &world.pods[0]));
}

static void an_emergency_supersedes_a_blocked_restart_once_the_pod_is_out_of_work(void **state)
{
	const struct row row = {.pod = {.process = TD_PROCESS_ALIVE, .restart.is_blocked = true, .stays_in_office = true}};
	struct world world;

	(void)state;
	make_world(&row, &world);
	assert_int_equal(decide(&world).situation, TD_SITUATION_EVICTING_FOR_COORDINATOR);
	assert_true(td_stop_is_for_blocked_drain(&world.pods[0]));
	world.pods[0].is_taken_out = true;
	assert_false(td_stop_is_for_blocked_drain(&world.pods[0]));
}

static void trouble_without_a_drain_is_no_cause(void **state)
{
	const struct row row = {
		.pod = {.process = TD_PROCESS_DRAINED, .stays_in_office = true, .maintainers = TD_MAINTAINER_STUCK},
		.is_leaderless = true,
	};
	struct world world;

	(void)state;
	make_world(&row, &world);
	assert_null(td_stop_find_cause(&world.snapshot, &world.pods[0]));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_cause_evicts_its_pod_and_says_why),
		cmocka_unit_test(each_cause_waits_for_its_evidence),
		cmocka_unit_test(each_cause_respects_or_bypasses_a_budget),
		cmocka_unit_test(each_cause_has_its_grace_period),
		cmocka_unit_test(a_later_row_can_cut_the_grace_period),
		cmocka_unit_test(an_emergency_supersedes_a_blocked_restart_once_the_pod_is_out_of_work),
		cmocka_unit_test(trouble_without_a_drain_is_no_cause),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
