/* When my pod ends, until when it may be drained, and who else leaves. */
#include "core/desired.h"
#include "api/termination.h"

#include "base_test.h"

#define NEVER INT64_MAX
#define RESERVE 30

static const struct td_config *config_with(int64_t reserve_seconds)
{
	static char release[] = "Release";
	static struct td_config config = {.on_timeout = release, .grace_seconds = 600};

	config.shutdown_reserve_seconds = reserve_seconds;
	return &config;
}

/* Stands in for the informer's: a list. */
struct td_informer {
	struct td_kube_object pods[4];
	size_t count;
};

const struct td_kube_object *td_informer_at(const struct td_informer *informer, size_t index)
{
	return index < informer->count ? &informer->pods[index] : NULL;
}

const struct td_kube_object *td_informer_get(const struct td_informer *informer, const char *name)
{
	for (size_t i = 0; i < informer->count; i++)
		if (strcmp(informer->pods[i].name, name) == 0)
			return &informer->pods[i];
	return NULL;
}

/* ---- the end of my pod ---- */

static void a_pod_ends_when_it_is_deleted_or_both_hooks_wait(void **state)
{
	static const struct {
		bool seen, deleted;
		int64_t ticdc_hook_ms, sidecar_hook_ms;
		bool ends;
	} cases[] =
		{
			{true, false, NEVER, NEVER, false},
			{true, false, 500, NEVER, false}, /* that container restarts */
			{true, false, NEVER, 500, false},
			{true, false, 500, 600, true}, /* a node that shuts down deletes nothing */
			{true, true, NEVER, NEVER, true},
			{false, false, NEVER, NEVER, false},
			{false, false, 500, NEVER, false},
			{false, false, 500, 600, true},
		};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pod pod = {.deletion_deadline_wall_ms = cases[i].deleted, .grace_ms = 600000};
		const struct td_kube_object mine = {.name = "ticdc-1", .value = &pod};
		struct td_termination ending = {0};

		td_termination_update(&ending, cases[i].seen ? &mine : NULL, cases[i].ticdc_hook_ms,
				      cases[i].sidecar_hook_ms, config_with(RESERVE), 1000);
		assert_int_equal(ending.is_terminating, cases[i].ends);
		assert_int_equal(ending.since_ms, cases[i].ends ? 1000 : 0);
	}
}

static void the_reserve_is_at_most_a_quarter_of_the_grace(void **state)
{
	static const struct {
		int64_t grace_ms, reserve_seconds, deadline_ms;
	} cases[] = {
		{600000, RESERVE, 571000}, {120000, RESERVE, 91000}, {60000, RESERVE, 46000},
		{600000, 0, 601000},	   {0, RESERVE, 1000},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pod pod = {.deletion_deadline_wall_ms = 1, .grace_ms = cases[i].grace_ms};
		const struct td_kube_object mine = {.name = "ticdc-1", .value = &pod};
		struct td_termination ending = {0};

		td_termination_update(&ending, &mine, NEVER, NEVER, config_with(cases[i].reserve_seconds), 1000);
		assert_int_equal(ending.deadline_ms, cases[i].deadline_ms);
	}
}

static void a_pod_that_was_never_seen_has_the_grace_that_is_configured(void **state)
{
	struct td_termination ending = {0};

	(void)state;
	td_termination_update(&ending, NULL, 0, 0, config_with(0), 1000);
	assert_int_equal(ending.deadline_ms, 601000);
}

/* One that shuts down or evicts writes no deletionTimestamp. */
static void a_node_may_give_less_than_the_pod_asks_for(void **state)
{
	static const struct {
		bool deleted;
		int64_t node_seconds, deadline_ms;
	} cases[] = {{false, 20, 21000}, {false, 0, 121000}, {false, 500, 121000}, {true, 20, 121000}};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pod pod = {.deletion_deadline_wall_ms = cases[i].deleted, .grace_ms = 120000};
		const struct td_kube_object mine = {.name = "ticdc-1", .value = &pod};
		struct td_config config = *config_with(0);
		struct td_termination ending = {0};

		config.node_shutdown_seconds = cases[i].node_seconds;
		td_termination_update(&ending, &mine, 500, 500, &config, 1000);
		td_termination_update(&ending, &mine, 500, 500, &config, 2000);
		assert_int_equal(ending.deadline_ms, cases[i].deadline_ms);
	}
}

static void who_is_held_is_drained_until_the_grace_ends_or_somebody_is_in_a_hurry(void **state)
{
	struct td_pod pod = {.deletion_deadline_wall_ms = 1, .grace_ms = 120000};
	const struct td_kube_object mine = {.name = "ticdc-1", .value = &pod};
	static char hold[] = "Hold";
	struct td_config config = *config_with(RESERVE);
	struct td_termination ending = {0};

	(void)state;
	config.on_timeout = hold;
	td_termination_update(&ending, &mine, 1000, NEVER, &config, 1000);
	assert_true(ending.blocks_after_deadline);
	assert_int_equal(ending.deadline_ms, 91000);
	assert_int_equal(ending.until_ms, 118000); /* but for the last word */
	pod.grace_ms = 1000;
	td_termination_update(&ending, &mine, 1000, NEVER, &config, 50000);
	assert_false(ending.blocks_after_deadline);
	assert_int_equal(ending.until_ms, 50750);
}

/* Its label is taken off, or the watch has forgotten it. */
static void a_pod_that_is_not_seen_any_more_keeps_its_grace(void **state)
{
	struct td_pod pod = {.deletion_deadline_wall_ms = 1, .grace_ms = 3600000};
	const struct td_kube_object mine = {.name = "ticdc-1", .value = &pod};
	struct td_termination ending = {0};

	(void)state;
	td_termination_update(&ending, &mine, 500, 500, config_with(0), 1000);
	td_termination_update(&ending, NULL, 500, 500, config_with(0), 2000);
	assert_int_equal(ending.deadline_ms, 3601000);
}

/* The API server is away, and so is the sidecar's own hook: TiCDC's alone may be the pod's end. */
static void a_hook_alone_is_an_end_while_the_pod_cannot_be_seen(void **state)
{
	struct td_pod pod = {.grace_ms = 600000};
	const struct td_kube_object mine = {.name = "ticdc-1", .value = &pod};
	struct td_termination ending = {0};

	(void)state;
	td_termination_update(&ending, NULL, 0, NEVER, config_with(0), TD_HOOK_ALONE_MS - 1);
	assert_false(ending.is_terminating);
	td_termination_update(&ending, NULL, 0, NEVER, config_with(0), TD_HOOK_ALONE_MS);
	assert_true(ending.is_terminating);
	td_termination_update(&ending, &mine, 0, NEVER, config_with(0), TD_HOOK_ALONE_MS + 1);
	assert_false(ending.is_terminating); /* it is there, and stays: the container restarts */
}

/* Or it leaves: not for one look may that be in doubt, or the hook is let go. */
static void an_end_that_was_assumed_goes_on_when_it_is_seen(void **state)
{
	struct td_pod pod = {.deletion_deadline_wall_ms = 1, .grace_ms = 600000};
	const struct td_kube_object mine = {.name = "ticdc-1", .value = &pod};
	struct td_termination ending = {0};

	(void)state;
	td_termination_update(&ending, NULL, 0, NEVER, config_with(0), TD_HOOK_ALONE_MS);
	td_termination_update(&ending, &mine, 0, NEVER, config_with(0), TD_HOOK_ALONE_MS + 20000);
	assert_true(ending.is_terminating);
	assert_false(ending.is_assumed);
	assert_int_equal(ending.since_ms, TD_HOOK_ALONE_MS);
	assert_int_equal(ending.deadline_ms, TD_HOOK_ALONE_MS + 600000);
}

static void a_restart_without_a_hook_ends_only_an_assumed_termination(void **state)
{
	static const struct {
		bool is_assumed;
		int64_t ticdc_hook_ms, sidecar_hook_ms;
		bool goes_on;
	} cases[] = {
		{true, NEVER, NEVER, false},
		{true, 0, NEVER, true},
		{true, NEVER, 0, true},
		{false, NEVER, NEVER, true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_termination termination = {.is_terminating = true, .is_assumed = cases[i].is_assumed};

		td_termination_observe_restart(&termination, cases[i].ticdc_hook_ms, cases[i].sidecar_hook_ms);
		assert_int_equal(termination.is_terminating, cases[i].goes_on);
	}
}

static void the_deadline_only_comes_nearer(void **state)
{
	static const struct {
		int64_t now_ms, grace_ms, deadline_ms;
	} looks[] = {
		{0, 600000, 600000},	  {100000, 600000, 600000}, /* looking again is no new grace */
		{200000, 900000, 600000}, {300000, 10000, 310000},  /* kubectl delete --grace-period=10 */
		{305000, 10000, 310000},  {306000, 5000, 310000},   /* shorter, but it counts from now: no sooner */
		{307000, 0, 307000},
	};
	struct td_pod pod = {.deletion_deadline_wall_ms = 1};
	const struct td_kube_object mine = {.name = "ticdc-1", .value = &pod};
	struct td_termination ending = {0};

	(void)state;
	for (size_t i = 0; i < COUNT(looks); i++) {
		pod.grace_ms = looks[i].grace_ms;
		td_termination_update(&ending, &mine, NEVER, NEVER, config_with(0), looks[i].now_ms);
		assert_int_equal(ending.deadline_ms, looks[i].deadline_ms);
		assert_int_equal(ending.since_ms, 0);
	}
}

/* The kubelet was away, and asks anew: it has waited for no moment yet. One that asks again and again gets no more than that. */
static void a_hook_that_comes_late_has_time_for_a_proof(void **state)
{
	static const struct {
		int64_t grace_ms, hook_ms, deadline_ms;
	} cases[] = {{600000, 100000, 600000},
		     {600000, 595000, 605000},
		     {600000, 900000, 910000},
		     {20000, 25000, 35000},
		     {10000, 25000, 30000}};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pod pod = {.deletion_deadline_wall_ms = 1, .grace_ms = cases[i].grace_ms};
		const struct td_kube_object mine = {.name = "ticdc-1", .value = &pod};
		struct td_termination ending = {0};

		td_termination_update(&ending, &mine, NEVER, NEVER, config_with(0), 0);
		td_termination_update(&ending, &mine, cases[i].hook_ms, NEVER, config_with(0), cases[i].hook_ms);
		td_termination_update(&ending, &mine, cases[i].hook_ms, NEVER, config_with(0), cases[i].hook_ms + 5000);
		assert_int_equal(ending.deadline_ms, cases[i].deadline_ms);
	}
}

static void a_late_proof_ends_before_the_kubelet_kills_the_pod(void **state)
{
	static const struct {
		int64_t sidecar_hook_ms, ticdc_hook_ms, deadline_ms;
	} cases[] = {
		/* The user's own command comes first, or the hook has connected again. */
		{1000, 6000, 26000},
		{1000, 17000, 27000},
		{1000, 25000, 28000},
		/* The kubelet has been down, and begins a new grace period. */
		{90000, 90000, 100000},
		{90000, 115000, 117000},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_config *config = config_with(5);
		struct td_pod pod = {.deletion_deadline_wall_ms = 1, .grace_ms = 30000};
		const struct td_kube_object object = {.name = "ticdc-1", .value = &pod};
		struct td_termination termination = {0};
		int64_t sidecar_hook_ms = cases[i].sidecar_hook_ms, ticdc_hook_ms = cases[i].ticdc_hook_ms;

		td_termination_update(&termination, &object, NEVER, NEVER, config, 1000);
		td_termination_update(&termination, &object, NEVER, sidecar_hook_ms, config, sidecar_hook_ms);
		td_termination_update(&termination, &object, ticdc_hook_ms, sidecar_hook_ms, config, ticdc_hook_ms);
		assert_int_equal(termination.deadline_ms, cases[i].deadline_ms);
	}
}

/* ---- the goal ---- */

static void a_goal_with_any_difference_is_another_one(void **state)
{
	static const struct td_desired none = {0}, others[] = {
							   {.pod_terminating = true},
							   {.hook_waits = true},
							   {.requested = true},
							   {.dry_run = true},
							   {.namespace_terminating = true},
							   {.since_ms = 1},
							   {.deadline_ms = 1},
							   {.extension_ms = 1},
							   {.exit_timer_ms = 1},
							   {.peers_terminating = 1},
							   {.is_down = true},
							   {.has_other_writer = true},
						   };

	(void)state;
	assert_true(td_desired_equal(&none, &none));
	for (size_t i = 0; i < COUNT(others); i++) {
		assert_true(td_desired_equal(&others[i], &others[i]));
		assert_false(td_desired_equal(&none, &others[i]) || td_desired_equal(&others[i], &none));
	}
}

static void a_hook_is_missing_only_if_the_kubelet_ran_hooks_while_ticdc_ran(void **state)
{
	/* The deletion is seen at 100 s. */
	static const struct {
		const char *what;
		int64_t grace_ms, earlier_hook_ms, ticdc_hook_ms, sidecar_hook_ms, responded_ms;
		bool is_missing;
	} cases[] = {
		{"no curl", 600000, NEVER, NEVER, 100200, 100010, true},
		{"the watch is late", 600000, NEVER, NEVER, 99000, 100010, true},
		{"the hook came, and has left", 600000, NEVER, 100100, 100200, 100010, false},
		{"the hook came for a restart just before", 600000, 90000, NEVER, 100200, 100010, false},
		{"TiCDC crashed before the deletion", 600000, NEVER, NEVER, 100200, 99900, false},
		{"TiCDC never responded", 600000, NEVER, NEVER, 100200, INT64_MIN, false},
		{"TiCDC crashed while the kubelet was down", 600000, NEVER, NEVER, 160000, 130000, false},
		{"the kubelet runs no hook", 600000, NEVER, NEVER, NEVER, 100010, false},
		{"the sidecar's container was restarting", 600000, NEVER, NEVER, 95000, 100010, false},
		{"a forced deletion", 0, NEVER, NEVER, 100200, 100010, false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_config *config = config_with(RESERVE);
		struct td_pod pod = {.grace_ms = cases[i].grace_ms};
		const struct td_kube_object object = {.name = "ticdc-1", .value = &pod};
		struct td_termination termination = {0};

		td_termination_update(&termination, &object, cases[i].earlier_hook_ms, NEVER, config, 90000);
		td_termination_update(&termination, &object, NEVER, NEVER, config, 94000);
		pod.deletion_deadline_wall_ms = 1;
		td_termination_update(&termination, &object, NEVER, NEVER, config, 100000);
		td_termination_update(&termination, &object, cases[i].ticdc_hook_ms, cases[i].sidecar_hook_ms, config,
				      160000);
		td_termination_update(&termination, &object, NEVER, NEVER, config, 170000);
		if ((td_termination_hook_fault(&termination, cases[i].responded_ms) == TD_HOOK_FAULT_NEVER_CAME) !=
		    cases[i].is_missing)
			fail_msg("%s", cases[i].what);
	}
}

static void a_lone_hook_after_a_new_image_belongs_to_a_restart(void **state)
{
	/* The deletion is seen at 100 s. */
	static const struct {
		const char *what;
		uint64_t images[2];
		int64_t ticdc_hook_ms, sidecar_hook_ms, hooks_run_ms;
	} cases[] = {
		{"the same image", {1, 1}, NEVER, 99000, 99000},
		{"the hook came first", {2, 2}, NEVER, 99000, 0},
		{"the deletion came first", {1, 2}, NEVER, 100300, 0},
		{"the image was set back", {2, 1}, NEVER, 99000, 0},
		{"the kubelet began no restart", {2, 2}, 100300, 100300, 100300},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_config *config = config_with(RESERVE);
		struct td_pod pod = {.grace_ms = 600000, .sidecar_image = 1};
		const struct td_kube_object object = {.name = "ticdc-1", .value = &pod};
		struct td_termination termination = {0};

		td_termination_update(&termination, &object, NEVER, NEVER, config, 90000);
		pod.sidecar_image = cases[i].images[0];
		td_termination_update(&termination, &object, NEVER, NEVER, config, 98000);
		pod.sidecar_image = cases[i].images[1];
		pod.deletion_deadline_wall_ms = 1;
		td_termination_update(&termination, &object, NEVER, NEVER, config, 100000);
		td_termination_update(&termination, &object, cases[i].ticdc_hook_ms, cases[i].sidecar_hook_ms, config,
				      101000);
		if (termination.hooks_run_ms != cases[i].hooks_run_ms)
			fail_msg("%s", cases[i].what);
	}
}

static void a_hook_has_left_early_only_if_ticdc_outlived_it(void **state)
{
	/* Both hooks come at 100 s, in a pod whose deadline is at 670 s. */
	static const struct {
		const char *what;
		int64_t left_ms, responded_ms, shortened_grace_ms;
		bool is_dismissed, comes_back, is_fault;
	} cases[] = {
		{"a time limit", 105000, 105000, .is_fault = true},
		{"TiCDC crashed", 105000, 104999, .is_fault = false},
		{"the sidecar released it, or restarted", 105000, 106000, .is_dismissed = true},
		{"it asked again", 105000, 106000, .comes_back = true},
		{"its time was up", 700000, 701000, .is_fault = false},
		{"its time was shortened", 105000, 106000, .shortened_grace_ms = 60000},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_config *config = config_with(RESERVE);
		struct td_pod pod = {.grace_ms = 600000, .deletion_deadline_wall_ms = 1};
		const struct td_kube_object object = {.name = "ticdc-1", .value = &pod};
		struct td_termination termination = {0};
		enum td_hook_fault fault;

		td_termination_update(&termination, &object, 100000, 100000, config, 100000);
		if (cases[i].is_dismissed)
			td_termination_dismiss_hook(&termination);
		if (cases[i].shortened_grace_ms)
			pod.grace_ms = cases[i].shortened_grace_ms;
		td_termination_update(&termination, &object, NEVER, 100000, config, cases[i].left_ms);
		if (cases[i].comes_back)
			td_termination_update(&termination, &object, 105500, 100000, config, 105500);
		fault = td_termination_hook_fault(&termination, cases[i].responded_ms);
		if (fault != (cases[i].is_fault ? TD_HOOK_FAULT_LEFT_EARLY : TD_HOOK_FAULT_NONE))
			fail_msg("%s", cases[i].what);
	}
}

static void max_drain_seconds_limit_each_kind_of_stop(void **state)
{
	static struct {
		char on_timeout[8];
		bool is_deleted;
		int64_t limit_s, until_s;
		bool is_limited;
	} cases[] = {
		{"Release", true, 20, 20, true},  {"Release", true, 0, 0, true}, {"Release", true, 580, 570, false},
		{"Release", false, 20, 20, true}, {"Hold", true, 20, 20, true},	 {"Hold", true, 580, 580, true},
		{"Hold", true, 600, 597, false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pod pod = {.deletion_deadline_wall_ms = cases[i].is_deleted, .grace_ms = 600000};
		const struct td_kube_object mine = {.name = "ticdc-1", .value = &pod};
		struct td_config config = *config_with(RESERVE);
		struct td_termination termination = {0};

		config.on_timeout = cases[i].on_timeout;
		config.max_drain_seconds = (struct td_limit){true, cases[i].limit_s};
		td_termination_update(&termination, &mine, 1000, 1000, &config, 1000);
		/* A later setting does not apply to this stop. */
		config.max_drain_seconds = (struct td_limit){true, 5};
		td_termination_update(&termination, &mine, 1000, 1000, &config, 2000);
		assert_int_equal(termination.until_ms, 1000 + cases[i].until_s * 1000);
		assert_int_equal(termination.is_limited, cases[i].is_limited);
		assert_false(termination.is_limited && termination.blocks_after_deadline);
	}
}

static void neither_a_late_hook_nor_a_late_helper_extends_the_limit(void **state)
{
	struct td_pod pod = {.deletion_deadline_wall_ms = 1, .grace_ms = 600000};
	const struct td_kube_object mine = {.name = "ticdc-1", .value = &pod};
	struct td_config config = *config_with(RESERVE);
	struct td_termination termination = {0};

	(void)state;
	config.max_drain_seconds = (struct td_limit){true, 20};
	td_termination_start_limit(&termination, &config, 1000);
	td_termination_update(&termination, &mine, NEVER, NEVER, &config, 11000);
	assert_int_equal(termination.until_ms, 21000);
	td_termination_update(&termination, &mine, 20000, NEVER, &config, 20000);
	assert_int_equal(termination.until_ms, 21000);
}

static void only_a_deleted_pod_whose_grace_was_raised_gets_a_time_to_exit(void **state)
{
	static const struct {
		const char *what;
		bool is_seen, is_deleted, is_raised;
		int64_t former_s, reserve_s, within_s;
	} cases[] = {
		{"the former period", true, true, true, 45, 30, 45},
		{"the reserve", true, true, true, 30, 600, 600},
		{"the kubelet's minimum", true, true, true, 0, 0, 2},
		{"the user's own period", true, true, false, 30, 30, 0},
		{"both hooks were run by hand", true, false, true, 30, 30, 0},
		{"the deletion was not seen", false, true, true, 30, 30, 0},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pod pod = {.deletion_deadline_wall_ms = cases[i].is_deleted,
				     .grace_ms = 600000,
				     .former_grace_ms = cases[i].former_s * 1000,
				     .is_grace_raised = cases[i].is_raised};
		const struct td_kube_object object = {.name = "ticdc-1", .value = &pod};
		const struct td_config *config = config_with(cases[i].reserve_s);
		struct td_termination termination = {0};

		td_termination_update(&termination, cases[i].is_seen ? &object : NULL, 500, 500, config, 1000);
		/* A forced deletion then removes the object. */
		td_termination_update(&termination, NULL, 500, 500, config, 2000);
		assert_true(termination.is_terminating);
		if (termination.exit_within_ms != cases[i].within_s * 1000)
			fail_msg("%s", cases[i].what);
	}
}

static void a_hook_is_lacking_if_it_is_overdue_or_has_left(void **state)
{
	struct td_pod pod = {.deletion_deadline_wall_ms = 1, .grace_ms = 600000};
	const struct td_kube_object object = {.name = "ticdc-1", .value = &pod};
	struct td_termination termination = {0};

	(void)state;
	td_termination_update(&termination, &object, NEVER, 1000, config_with(RESERVE), 1000);
	assert_false(td_termination_lacks_hook(&termination, 10999));
	assert_true(td_termination_lacks_hook(&termination, 11000));
	td_termination_update(&termination, &object, 12000, 1000, config_with(RESERVE), 12000);
	assert_false(td_termination_lacks_hook(&termination, 12000));
	td_termination_update(&termination, &object, NEVER, 1000, config_with(RESERVE), 13000);
	assert_true(td_termination_lacks_hook(&termination, 13000));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_pod_ends_when_it_is_deleted_or_both_hooks_wait),
		cmocka_unit_test(the_reserve_is_at_most_a_quarter_of_the_grace),
		cmocka_unit_test(a_pod_that_was_never_seen_has_the_grace_that_is_configured),
		cmocka_unit_test(a_node_may_give_less_than_the_pod_asks_for),
		cmocka_unit_test(who_is_held_is_drained_until_the_grace_ends_or_somebody_is_in_a_hurry),
		cmocka_unit_test(a_pod_that_is_not_seen_any_more_keeps_its_grace),
		cmocka_unit_test(a_hook_alone_is_an_end_while_the_pod_cannot_be_seen),
		cmocka_unit_test(an_end_that_was_assumed_goes_on_when_it_is_seen),
		cmocka_unit_test(a_restart_without_a_hook_ends_only_an_assumed_termination),
		cmocka_unit_test(the_deadline_only_comes_nearer),
		cmocka_unit_test(a_hook_that_comes_late_has_time_for_a_proof),
		cmocka_unit_test(a_late_proof_ends_before_the_kubelet_kills_the_pod),
		cmocka_unit_test(a_hook_is_missing_only_if_the_kubelet_ran_hooks_while_ticdc_ran),
		cmocka_unit_test(a_lone_hook_after_a_new_image_belongs_to_a_restart),
		cmocka_unit_test(a_hook_has_left_early_only_if_ticdc_outlived_it),
		cmocka_unit_test(a_goal_with_any_difference_is_another_one),
		cmocka_unit_test(max_drain_seconds_limit_each_kind_of_stop),
		cmocka_unit_test(neither_a_late_hook_nor_a_late_helper_extends_the_limit),
		cmocka_unit_test(only_a_deleted_pod_whose_grace_was_raised_gets_a_time_to_exit),
		cmocka_unit_test(a_hook_is_lacking_if_it_is_overdue_or_has_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
