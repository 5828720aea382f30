/* The steps that pause and resume one changefeed. */
#include "base_test.h"

#include "pause/steps.h"

#define START_MS INT64_C(1800000000000)
#define TSO UINT64_C(471546789012345678)

#define INFO(its_state, tso, created, assigned)                                                                             \
	{.state = (its_state), .checkpoint_tso = (tso), .create_time = {created}, .is_assigned = (assigned)}

static const struct td_changefeed_info running = INFO(TD_CHANGEFEED_RUNNING, TSO, "monday", true);
static const struct td_changefeed_info missed = INFO(TD_CHANGEFEED_STOPPED, TSO, "monday", true);
static const struct td_changefeed_info stopped = INFO(TD_CHANGEFEED_STOPPED, TSO, "monday", false);
static const struct td_changefeed_info failed = INFO(TD_CHANGEFEED_FAILED, TSO, "monday", false);
static const struct td_changefeed_info recreated = INFO(TD_CHANGEFEED_STOPPED, TSO, "tuesday", false);
static const struct td_changefeed_info without_checkpoint = INFO(TD_CHANGEFEED_STOPPED, 1, "monday", false);
static const struct td_changefeed_info gone = {.state = TD_CHANGEFEED_GONE};

static const struct td_error success;
static const struct td_error timeout = {.code = TD_ERR_TIMEOUT, .text = "timed out"};

#define VIEW(seconds, ...) (&(const struct td_pause_view){.wall_ms = START_MS + (seconds) * INT64_C(1000), __VA_ARGS__})

static struct td_pause pause_in(enum td_pause_state state)
{
	return (struct td_pause){.create_time = "monday", .paused_wall_ms = START_MS, .state = state};
}

static void a_pause_is_recorded_before_it_is_requested(void **state)
{
	struct td_pause pause = {.state = TD_PAUSE_CHOSEN};

	(void)state;
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(0, .error = "500")), TD_SEND_NOTHING);
	assert_int_equal(pause.state, TD_PAUSE_CHOSEN);
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(0, .changefeed = &running)), TD_SEND_NOTHING);
	assert_int_equal(pause.state, TD_PAUSE_PAUSING);
	assert_int_equal(pause.checkpoint_tso, TSO);
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(1, .changefeed = &running, .must_wait = true)),
			 TD_SEND_NOTHING);
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(2, .changefeed = &running)), TD_SEND_PAUSE);
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(3, .changefeed = &running)), TD_SEND_NOTHING);
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(3, .changefeed = &stopped)), TD_SEND_NOTHING);
	assert_int_equal(pause.state, TD_PAUSE_PAUSED);
}

/* The old coordinator shows the pause at first. Only its successor shows whether the pause has missed. */
static void an_unanswered_pause_is_repeated_only_if_it_has_missed(void **state)
{
	const struct td_changefeed_info *const reads[] = {&stopped, &missed, &running};

	(void)state;
	for (size_t i = 0; i < COUNT(reads); i++) {
		struct td_pause pause = pause_in(TD_PAUSE_PAUSING);
		bool has_missed = reads[i] != &stopped;

		assert_int_equal(td_pause_step_to_pause(&pause, VIEW(1, .changefeed = &running)), TD_SEND_PAUSE);
		(void)td_pause_step_to_pause(&pause, VIEW(3, .changefeed = &stopped, .needs_check = true));
		assert_int_equal(pause.state, TD_PAUSE_PAUSING);
		assert_int_equal(td_pause_step_to_pause(&pause, VIEW(4, .changefeed = reads[i])),
				 has_missed ? TD_SEND_PAUSE : TD_SEND_NOTHING);
		assert_int_equal(pause.state, has_missed ? TD_PAUSE_PAUSING : TD_PAUSE_PAUSED);
	}
}

static void a_pause_is_ours_only_if_our_request_may_have_caused_it(void **state)
{
	static const struct td_error refused = {.code = TD_ERR_HTTP, .http_status = 401};
	static const struct td_error unsent = {.code = TD_ERR_CONNECT};
	static const struct {
		const struct td_error *response;
		enum td_pause_state state;
	} cases[] = {
		{NULL, TD_PAUSE_WITHDRAWN},  {&refused, TD_PAUSE_WITHDRAWN}, {&unsent, TD_PAUSE_WITHDRAWN},
		{&timeout, TD_PAUSE_PAUSED}, {&success, TD_PAUSE_PAUSED},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pause pause = pause_in(TD_PAUSE_PAUSING);

		if (cases[i].response) {
			(void)td_pause_step_to_pause(&pause, VIEW(1, .changefeed = &running));
			td_pause_handle_response(&pause, TD_SEND_PAUSE, cases[i].response, START_MS + 1000);
		}
		(void)td_pause_step_to_pause(&pause, VIEW(2, .changefeed = &stopped));
		assert_int_equal(pause.state, cases[i].state);
	}
}

static void a_late_pause_stays_open_only_if_it_was_requested(void **state)
{
	(void)state;
	for (unsigned attempts = 0; attempts < 2; attempts++) {
		struct td_pause pause = pause_in(TD_PAUSE_PAUSING);

		pause.attempts = attempts;
		assert_int_equal(td_pause_step_to_pause(&pause, VIEW(30, .changefeed = &running, .is_late = true)),
				 TD_SEND_NOTHING);
		assert_int_equal(td_pause_is_open(&pause), attempts);
	}
}

static void a_resume_makes_its_checks(void **state)
{
	const struct {
		const struct td_pause_view *view;
		enum td_pause_request request;
		enum td_pause_state state;
		enum td_pause_reason reason;
	} cases[] = {
		{VIEW(20, .changefeed = &stopped), TD_SEND_RESUME, TD_PAUSE_RESUMING, TD_PAUSE_NO_REASON},
		{VIEW(20, .changefeed = &stopped, .must_wait = true), TD_SEND_NOTHING, TD_PAUSE_PAUSED, TD_PAUSE_NO_REASON},
		{VIEW(20, .changefeed = &running), TD_SEND_NOTHING, TD_PAUSE_ENDED, TD_PAUSE_RUNNING},
		{VIEW(20, .changefeed = &failed), TD_SEND_NOTHING, TD_PAUSE_ENDED, TD_PAUSE_FAILED},
		{VIEW(20, .changefeed = &gone), TD_SEND_NOTHING, TD_PAUSE_PAUSED, TD_PAUSE_NO_REASON},
		{VIEW(20, .changefeed = &recreated), TD_SEND_NOTHING, TD_PAUSE_PAUSED, TD_PAUSE_NO_REASON},
		{VIEW(20, .changefeed = &gone, .is_removal_proven = true), TD_SEND_NOTHING, TD_PAUSE_ENDED,
		 TD_PAUSE_REMOVED},
		{VIEW(20, .changefeed = &recreated, .is_removal_proven = true), TD_SEND_NOTHING, TD_PAUSE_ENDED,
		 TD_PAUSE_REMOVED},
		{VIEW(20, .changefeed = &without_checkpoint), TD_SEND_NOTHING, TD_PAUSE_PAUSED, TD_PAUSE_CHECKPOINT_LOST},
		{VIEW(999, .error = "500"), TD_SEND_NOTHING, TD_PAUSE_PAUSED, TD_PAUSE_NO_ANSWER},
		{VIEW(999, .changefeed = &stopped, .error = "500"), TD_SEND_NOTHING, TD_PAUSE_PAUSED, TD_PAUSE_NO_ANSWER},
		{VIEW(999, .changefeed = &stopped, .silent_pod = "a"), TD_SEND_NOTHING, TD_PAUSE_PAUSED,
		 TD_PAUSE_CAPTURE_SILENT},
		{VIEW(149, .changefeed = &stopped, .manager_pod = "a"), TD_SEND_NOTHING, TD_PAUSE_PAUSED,
		 TD_PAUSE_STILL_CLOSING},
		{VIEW(150, .changefeed = &stopped, .manager_pod = "a"), TD_SEND_RESUME, TD_PAUSE_RESUMING,
		 TD_PAUSE_MANAGER_STAYS},
		{VIEW(149, .changefeed = &stopped, .maintainer_pod = "a"), TD_SEND_NOTHING, TD_PAUSE_PAUSED,
		 TD_PAUSE_STILL_CLOSING},
		{VIEW(150, .changefeed = &stopped, .maintainer_pod = "a"), TD_SEND_PAUSE, TD_PAUSE_RESUMING,
		 TD_PAUSE_MAINTAINER_STAYS},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pause pause = pause_in(TD_PAUSE_PAUSED);
		enum td_pause_request request = td_pause_step_to_resume(&pause, cases[i].view);

		if (request != cases[i].request || pause.state != cases[i].state || pause.reason != cases[i].reason)
			fail_msg("case %zu: request %d, state %d, reason %d", i, request, pause.state, pause.reason);
		assert_int_equal(pause.message[0] != '\0', pause.reason != TD_PAUSE_NO_REASON);
	}
}

static void a_request_of_a_dead_sidecar_gets_its_time(void **state)
{
	struct td_pause pause = pause_in(TD_PAUSE_PAUSING);

	(void)state;
	(void)td_pause_step_to_resume(&pause, VIEW(90, .changefeed = &running));
	assert_true(td_pause_is_open(&pause));
	(void)td_pause_step_to_resume(&pause, VIEW(95, .changefeed = &running));
	assert_false(td_pause_is_open(&pause));
}

/* Takes a step for a stopped changefeed, and responds to its request at once. */
static enum td_pause_request attempt(struct td_pause *pause, int64_t at_s, const struct td_error *response)
{
	enum td_pause_request request = td_pause_step_to_resume(pause, VIEW(at_s, .changefeed = &stopped));

	if (request != TD_SEND_NOTHING)
		td_pause_handle_response(pause, request, response, START_MS + at_s * 1000);
	return request;
}

static void the_requests_of_a_cure_do_not_inherit_a_backoff(void **state)
{
	static const struct td_error cut_off = {.code = TD_ERR_HTTP, .cause = TD_ERROR_CAUSE_CHANGEFEED_NOT_PAUSED};
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);

	(void)state;
	pause.reason = TD_PAUSE_MAINTAINER_STAYS;
	pause.attempts = 9;
	assert_int_equal(td_pause_step_to_resume(&pause, VIEW(600, .changefeed = &stopped)), TD_SEND_RESUME);
	assert_int_equal(pause.attempts, 1);

	pause.attempts = 9;
	td_pause_handle_response(&pause, TD_SEND_RESUME, &cut_off, START_MS + 600000);
	assert_int_equal(td_pause_step_to_resume(&pause, VIEW(602, .changefeed = &stopped)), TD_SEND_PAUSE);

	pause.attempts = 9;
	(void)td_pause_step_to_resume(&pause, VIEW(700, .changefeed = &stopped, .manager_pod = "a"));
	td_pause_handle_response(&pause, TD_SEND_RESUME, &success, START_MS + 700000);
	assert_int_equal(td_pause_step_to_resume(&pause, VIEW(715, .changefeed = &running)), TD_SEND_PAUSE);
}

static void a_failed_resume_is_retried_with_backoff(void **state)
{
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);
	char times[100] = "";

	(void)state;
	for (int at_s = 0; at_s < 100; at_s++)
		if (attempt(&pause, at_s, &timeout) == TD_SEND_RESUME)
			td_snprintf_utf8(times, sizeof(times), "%s %d", times, at_s);
	assert_string_equal(times, " 0 2 6 14 30 60 90");
	(void)td_pause_step_to_resume(&pause, VIEW(100, .error = "this daemon cannot reach TiCDC"));
	assert_int_equal(pause.reason, TD_PAUSE_RESUME_FAILED);
	assert_non_null(strstr(pause.message, "timed out"));
}

static void a_resume_that_was_cut_off_is_cured_by_a_pause(void **state)
{
	static const struct td_error refused = {.code = TD_ERR_HTTP, .cause = TD_ERROR_CAUSE_CHANGEFEED_NOT_PAUSED};
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);

	(void)state;
	assert_int_equal(attempt(&pause, 10, &refused), TD_SEND_RESUME);
	assert_int_equal(attempt(&pause, 20, &success), TD_SEND_PAUSE);
	assert_int_equal(attempt(&pause, 30, &success), TD_SEND_RESUME);
	assert_true(td_pause_is_open(&pause));
	(void)td_pause_step_to_resume(&pause, VIEW(30, .changefeed = &running));
	assert_false(td_pause_is_open(&pause));
}

static void a_resume_beside_a_manager_is_followed_by_a_pause_and_a_resume(void **state)
{
	const struct {
		const struct td_pause_view *view;
		enum td_pause_request request;
	} story[] = {
		{VIEW(150, .changefeed = &stopped, .manager_pod = "a"), TD_SEND_RESUME},
		{VIEW(164, .changefeed = &running), TD_SEND_NOTHING},
		{VIEW(165, .changefeed = &running), TD_SEND_PAUSE},
		{VIEW(166, .changefeed = &running), TD_SEND_NOTHING},
		{VIEW(280, .changefeed = &stopped, .maintainer_pod = "a"), TD_SEND_NOTHING},
		{VIEW(290, .changefeed = &stopped), TD_SEND_RESUME},
		{VIEW(290, .changefeed = &running), TD_SEND_NOTHING},
	};
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);

	(void)state;
	for (size_t i = 0; i < COUNT(story); i++) {
		assert_true(td_pause_is_open(&pause));
		assert_int_equal(td_pause_step_to_resume(&pause, story[i].view), story[i].request);
		if (story[i].request != TD_SEND_NOTHING)
			td_pause_handle_response(&pause, story[i].request, &success, story[i].view->wall_ms);
	}
	assert_false(td_pause_is_open(&pause));
}

static void a_manager_that_outlasts_the_second_pause_is_named(void **state)
{
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);
	int pauses = 0;
	bool is_stopped = true;

	(void)state;
	for (int at_s = 1; at_s < 1000 && td_pause_is_open(&pause); at_s++) {
		const struct td_pause_view *view = VIEW(at_s, .changefeed = is_stopped ? &stopped : &running,
							.manager_pod = is_stopped ? "ticdc-1" : "ticdc-2");
		enum td_pause_request request = td_pause_step_to_resume(&pause, view);

		if (request == TD_SEND_NOTHING)
			continue;
		td_pause_handle_response(&pause, request, &success, view->wall_ms);
		is_stopped = request == TD_SEND_PAUSE;
		pauses += is_stopped;
	}
	assert_int_equal(pauses, 1);
	assert_false(is_stopped);
	assert_int_equal(pause.state, TD_PAUSE_ENDED);
	assert_non_null(strstr(pause.message, "ticdc-1 has kept a dispatcher manager through two pauses"));
}

static void a_denial_does_not_end_a_pause_that_was_requested(void **state)
{
	struct td_pause pause = pause_in(TD_PAUSE_PAUSING);

	(void)state;
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(1, .changefeed = &running)), TD_SEND_PAUSE);
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(9, .changefeed = &gone)), TD_SEND_NOTHING);
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(9, .changefeed = &recreated)), TD_SEND_NOTHING);
	assert_int_equal(pause.state, TD_PAUSE_PAUSING);
}

/* Each kind of pause of a running changefeed, just before its request. */
static const struct pause_kind {
	enum td_pause_request (*step)(struct td_pause *pause, const struct td_pause_view *view);
	struct td_pause pause;
	enum td_pause_state after_jump;
} pause_kinds[] = {
	{td_pause_step_to_pause, {.create_time = "monday", .state = TD_PAUSE_PAUSING}, TD_PAUSE_WITHDRAWN},
	{td_pause_step_to_pause, {.create_time = "monday", .state = TD_PAUSE_PAUSING, .attempts = 1}, TD_PAUSE_PAUSING},
	{td_pause_step_to_resume,
	 {.create_time = "monday", .state = TD_PAUSE_PAUSED, .reason = TD_PAUSE_MANAGER_STAYS},
	 TD_PAUSE_ENDED},
};

static void no_step_pauses_a_changefeed_whose_checkpoint_has_jumped(void **state)
{
	const struct td_pause_hazards jump = {.jump_pod = "ticdc-1", .true_tso = TSO - 1};

	(void)state;
	for (size_t i = 0; i < COUNT(pause_kinds); i++) {
		struct td_pause pause = pause_kinds[i].pause;

		assert_int_equal(pause_kinds[i].step(&pause, VIEW(9, .changefeed = &running, .hazards = jump)),
				 TD_SEND_NOTHING);
		assert_int_equal(pause.state, pause_kinds[i].after_jump);
		assert_int_equal(pause.risk_tso, TSO - 1);
		assert_non_null(strstr(pause.message, "ticdc-1"));
	}
}

static void a_pause_is_a_risk_only_if_a_jump_may_be_hidden(void **state)
{
	(void)state;
	for (size_t i = 0; i < 2 * COUNT(pause_kinds); i++) {
		const struct pause_kind *kind = &pause_kinds[i / 2];
		struct td_pause pause = kind->pause;
		bool is_blind = i % 2;

		pause.checkpoint_tso = TSO;
		assert_int_equal(kind->step(&pause, VIEW(9, .changefeed = &running, .hazards.may_hide_jump = is_blind)),
				 TD_SEND_PAUSE);
		assert_int_equal(pause.risk_tso, is_blind ? TSO : 0);
	}
}

static void a_user_takes_a_pause_over_only_between_requests(void **state)
{
	static const struct {
		enum td_pause_state state;
		int after_s;
		bool is_taken;
	} cases[] = {
		{TD_PAUSE_PAUSED, 0, true},	{TD_PAUSE_PAUSING, 29, false}, {TD_PAUSE_PAUSING, 30, true},
		{TD_PAUSE_RESUMING, 64, false}, {TD_PAUSE_RESUMING, 65, true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pause pause = pause_in(cases[i].state);

		pause.attempt_wall_ms = START_MS;
		assert_int_equal(td_pause_take_over(&pause, START_MS + cases[i].after_s * INT64_C(1000)), cases[i].is_taken);
		assert_int_equal(pause.state, cases[i].is_taken ? TD_PAUSE_ENDED : cases[i].state);
	}
}

static void a_lost_checkpoint_is_cured_by_at_most_five_elections(void **state)
{
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);
	int elections = 0;

	(void)state;
	pause.attempts = 4;
	assert_int_equal(td_pause_step_to_resume(&pause, VIEW(10, .changefeed = &without_checkpoint)), TD_SEND_NOTHING);
	assert_null(strstr(pause.message, "Make it resign"));
	for (int seconds = 20; seconds < 600; seconds++) {
		const struct td_pause_view *view = VIEW(seconds, .changefeed = &without_checkpoint, .may_resign = true);
		enum td_pause_request request = td_pause_step_to_resume(&pause, view);

		if (request == TD_SEND_NOTHING)
			continue;
		assert_int_equal(request, TD_SEND_RESIGN);
		td_pause_handle_response(&pause, request, &success, view->wall_ms);
		elections++;
	}
	assert_int_equal(elections, 5);
	assert_non_null(strstr(pause.message, "Make it resign"));
	assert_int_equal(td_pause_step_to_resume(&pause, VIEW(600, .changefeed = &stopped)), TD_SEND_RESUME);
	assert_int_equal(pause.attempts, 1);
}

static void before_the_resume_only_a_lost_checkpoint_gets_a_request(void **state)
{
	const struct td_changefeed_info *const others[] = {&running, &missed, &stopped, &failed, &gone, NULL};
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);

	(void)state;
	for (size_t i = 0; i < COUNT(others); i++) {
		assert_int_equal(td_pause_step_to_keep(&pause, VIEW(200, .changefeed = others[i], .may_resign = true)),
				 TD_SEND_NOTHING);
		assert_true(pause.state == TD_PAUSE_PAUSED && pause.reason == TD_PAUSE_NO_REASON);
	}
	assert_int_equal(td_pause_step_to_keep(&pause, VIEW(9, .changefeed = &without_checkpoint)), TD_SEND_NOTHING);
	assert_int_equal(td_pause_step_to_keep(
				 &pause, VIEW(9, .changefeed = &without_checkpoint, .may_resign = true, .must_wait = true)),
			 TD_SEND_NOTHING);
	assert_int_equal(td_pause_step_to_keep(&pause, VIEW(10, .changefeed = &without_checkpoint, .may_resign = true)),
			 TD_SEND_RESIGN);
}

static void before_the_resume_a_changefeed_that_has_run_in_two_looks_ends_its_pause(void **state)
{
	const struct td_pause_view *second_look = VIEW(20, .changefeed = &running, .has_run_before = true);
	struct td_pause pause = pause_in(TD_PAUSE_PAUSING);

	(void)state;
	(void)td_pause_step_to_keep(&pause, second_look);
	assert_int_equal(pause.state, TD_PAUSE_PAUSING);
	pause = pause_in(TD_PAUSE_PAUSED);
	pause.reason = TD_PAUSE_MANAGER_STAYS;
	(void)td_pause_step_to_keep(&pause, second_look);
	assert_int_equal(pause.state, TD_PAUSE_PAUSED);
	pause = pause_in(TD_PAUSE_PAUSED);
	(void)td_pause_step_to_keep(&pause, VIEW(20, .changefeed = &missed, .has_run_before = true));
	assert_int_equal(pause.state, TD_PAUSE_PAUSED);
	assert_int_equal(td_pause_step_to_keep(&pause, second_look), TD_SEND_NOTHING);
	assert_true(pause.state == TD_PAUSE_ENDED && pause.reason == TD_PAUSE_RUNNING);
}

static void a_dispatcher_manager_does_not_put_the_election_off(void **state)
{
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);
	const struct td_pause_view *view =
		VIEW(10, .changefeed = &without_checkpoint, .may_resign = true, .manager_pod = "a");

	(void)state;
	assert_int_equal(td_pause_step_to_resume(&pause, view), TD_SEND_RESIGN);
}

static void a_stored_loss_ends_the_pause_with_the_recorded_checkpoint(void **state)
{
	static const struct td_changefeed_info lost_for_good = INFO(TD_CHANGEFEED_FAILED, 1, "monday", false);

	(void)state;
	for (int is_due = 0; is_due <= 1; is_due++) {
		struct td_pause pause = {"shop/orders", "monday", TSO, .state = TD_PAUSE_PAUSED};

		(void)(is_due ? td_pause_step_to_resume : td_pause_step_to_keep)(&pause,
										 VIEW(9, .changefeed = &lost_for_good));
		assert_int_equal(pause.state, TD_PAUSE_ENDED);
		assert_non_null(strstr(pause.message, "replay shop/orders --from 471546789012345678"));
	}
}

static void a_resumer_repeats_a_pause_that_has_missed(void **state)
{
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);

	(void)state;
	assert_int_equal(td_pause_step_to_resume(&pause, VIEW(10, .changefeed = &missed, .maintainer_pod = "ticdc-1")),
			 TD_SEND_PAUSE);
	assert_int_equal(pause.reason, TD_PAUSE_PAUSED_AGAIN);
	assert_false(pause.is_repeated);
}

static void a_changefeed_that_has_missed_another_pods_pause_is_paused(void **state)
{
	struct td_pause pause = {.state = TD_PAUSE_CHOSEN};

	(void)state;
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(0, .changefeed = &missed)), TD_SEND_NOTHING);
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(4, .changefeed = &missed)), TD_SEND_PAUSE);
}

#define AT(seconds) (START_MS + (seconds) * INT64_C(1000))

static void a_users_later_pause_is_not_undone(void **state)
{
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);

	(void)state;
	assert_int_equal(td_pause_step_to_resume(&pause, VIEW(60, .changefeed = &stopped, .pod_stopped_wall_ms = AT(20),
							      .intervention_wall_ms = AT(30))),
			 TD_SEND_NOTHING);
	assert_int_equal(pause.state, TD_PAUSE_ENDED);
	assert_int_equal(pause.reason, TD_PAUSE_TAKEN_OVER);
}

static void a_users_resume_is_no_pause(void **state)
{
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);

	(void)state;
	(void)td_pause_step_to_resume(&pause, VIEW(200, .error = "500", .intervention_wall_ms = AT(190)));
	assert_true(td_pause_is_open(&pause));
	(void)td_pause_step_to_resume(&pause, VIEW(200, .changefeed = &running, .intervention_wall_ms = AT(190)));
	assert_int_equal(pause.reason, TD_PAUSE_RUNNING);
}

static void an_intervention_is_a_users_only_3_s_after_our_last_request_can_have_ended(void **state)
{
	static const struct {
		const char *claim;
		enum td_pause_state state;
		int64_t pod_stopped_wall_ms, attempt_wall_ms, end_wall_ms;
	} cases[] = {
		{"the sidecar repeats its pause until its pod stops", TD_PAUSE_PAUSED, AT(20), 0, AT(20)},
		{"or until its time is over", TD_PAUSE_PAUSED, AT(500), 0, AT(95)},
		{"also if its report is unfinished", TD_PAUSE_PAUSING, 0, 0, AT(95)},
		{"a cure may be recorded by a clock that is ahead", TD_PAUSE_PAUSED, AT(20), AT(200), AT(265)},
		{"a resumer has died with its claim", TD_PAUSE_RESUMING, AT(20), AT(200), AT(265)},
	};

	(void)state;
	for (size_t i = 0; i < 2 * COUNT(cases); i++) {
		struct td_pause pause = pause_in(cases[i / 2].state);
		bool is_users = i % 2;
		const struct td_pause_view *view =
			VIEW(600, .changefeed = &stopped, .pod_stopped_wall_ms = cases[i / 2].pod_stopped_wall_ms,
			     .intervention_wall_ms = cases[i / 2].end_wall_ms + 3000 + is_users);

		pause.attempt_wall_ms = cases[i / 2].attempt_wall_ms;
		if (td_pause_step_to_resume(&pause, view) != (is_users ? TD_SEND_NOTHING : TD_SEND_RESUME))
			fail_msg("%s: reason %d", cases[i / 2].claim, pause.reason);
	}
}

static void a_users_pause_between_failing_resumes_is_seen(void **state)
{
	struct td_pause pause = pause_in(TD_PAUSE_PAUSED);

	(void)state;
	pause.reason = TD_PAUSE_RESUME_FAILED;
	pause.attempts = 4;
	pause.attempt_wall_ms = AT(200);
	(void)td_pause_step_to_resume(&pause, VIEW(210, .changefeed = &stopped, .intervention_wall_ms = AT(205)));
	assert_int_equal(pause.reason, TD_PAUSE_TAKEN_OVER);
}

static void the_late_response_to_a_repeated_pause_is_not_a_users(void **state)
{
	struct td_pause pause = pause_in(TD_PAUSE_PAUSING);

	(void)state;
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(1, .changefeed = &running)), TD_SEND_PAUSE);
	assert_int_equal(td_pause_step_to_pause(&pause, VIEW(5, .changefeed = &missed)), TD_SEND_PAUSE);
	(void)td_pause_step_to_pause(&pause, VIEW(9, .changefeed = &stopped));
	assert_int_equal(td_pause_step_to_resume(&pause, VIEW(90, .changefeed = &stopped, .pod_stopped_wall_ms = AT(20),
							      .intervention_wall_ms = AT(60))),
			 TD_SEND_RESUME);
}

/* TiCDC records each of these requests when it responds, 20 s after its beginning. */
static void no_cure_of_ours_counts_as_a_users_pause(void **state)
{
	const struct {
		enum td_pause_reason reason;
		const struct td_pause_view *view;
	} cures[] = {
		{TD_PAUSE_NO_REASON, VIEW(200, .changefeed = &missed)},
		{TD_PAUSE_NO_REASON, VIEW(200, .changefeed = &stopped, .maintainer_pod = "a")},
		{TD_PAUSE_NO_REASON, VIEW(200, .changefeed = &stopped, .manager_pod = "a")},
		{TD_PAUSE_RESUME_CUT_OFF, VIEW(200, .changefeed = &stopped)},
		{TD_PAUSE_MANAGER_STAYS, VIEW(200, .changefeed = &running)},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cures); i++) {
		struct td_pause pause = pause_in(TD_PAUSE_PAUSED);
		enum td_pause_request request;

		pause.reason = cures[i].reason;
		request = td_pause_step_to_resume(&pause, cures[i].view);
		assert_int_not_equal(request, TD_SEND_NOTHING);
		td_pause_handle_response(&pause, request, &success, AT(220));
		request = td_pause_step_to_resume(&pause, VIEW(300, .changefeed = &stopped, .pod_stopped_wall_ms = AT(20),
							       .intervention_wall_ms = AT(220)));
		assert_int_equal(request, TD_SEND_RESUME);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_pause_is_recorded_before_it_is_requested),
		cmocka_unit_test(a_user_takes_a_pause_over_only_between_requests),
		cmocka_unit_test(an_unanswered_pause_is_repeated_only_if_it_has_missed),
		cmocka_unit_test(a_pause_is_ours_only_if_our_request_may_have_caused_it),
		cmocka_unit_test(a_late_pause_stays_open_only_if_it_was_requested),
		cmocka_unit_test(a_resume_makes_its_checks),
		cmocka_unit_test(a_lost_checkpoint_is_cured_by_at_most_five_elections),
		cmocka_unit_test(before_the_resume_only_a_lost_checkpoint_gets_a_request),
		cmocka_unit_test(before_the_resume_a_changefeed_that_has_run_in_two_looks_ends_its_pause),
		cmocka_unit_test(a_dispatcher_manager_does_not_put_the_election_off),
		cmocka_unit_test(a_stored_loss_ends_the_pause_with_the_recorded_checkpoint),
		cmocka_unit_test(a_resumer_repeats_a_pause_that_has_missed),
		cmocka_unit_test(a_request_of_a_dead_sidecar_gets_its_time),
		cmocka_unit_test(the_requests_of_a_cure_do_not_inherit_a_backoff),
		cmocka_unit_test(a_failed_resume_is_retried_with_backoff),
		cmocka_unit_test(a_resume_that_was_cut_off_is_cured_by_a_pause),
		cmocka_unit_test(a_resume_beside_a_manager_is_followed_by_a_pause_and_a_resume),
		cmocka_unit_test(a_manager_that_outlasts_the_second_pause_is_named),
		cmocka_unit_test(a_denial_does_not_end_a_pause_that_was_requested),
		cmocka_unit_test(no_step_pauses_a_changefeed_whose_checkpoint_has_jumped),
		cmocka_unit_test(a_pause_is_a_risk_only_if_a_jump_may_be_hidden),
		cmocka_unit_test(a_changefeed_that_has_missed_another_pods_pause_is_paused),
		cmocka_unit_test(a_users_later_pause_is_not_undone),
		cmocka_unit_test(a_users_resume_is_no_pause),
		cmocka_unit_test(a_users_pause_between_failing_resumes_is_seen),
		cmocka_unit_test(the_late_response_to_a_repeated_pause_is_not_a_users),
		cmocka_unit_test(an_intervention_is_a_users_only_3_s_after_our_last_request_can_have_ended),
		cmocka_unit_test(no_cure_of_ours_counts_as_a_users_pause),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
