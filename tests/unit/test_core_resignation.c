/* How soon a drain goes on after the resignation that it has requested. */
#include "core_script.h"

#include "core/timing.h"

/* Returns when the sidecar has just asked its capture to resign. */
static void begin_resignation(struct script *s)
{
	s->status.is_coordinator = true;
	(void)strcpy(s->others.coordinator, "mine");
	script_delete(s);
	for (int turns = 0; !s->asked[TD_REQUEST_RESIGN]; turns++) {
		assert_true(turns < 500);
		script_pass(s, 10);
	}
}

static void elect_other(struct script *s)
{
	s->status.is_coordinator = false;
	(void)strcpy(s->others.coordinator, "other");
}

static void a_drain_follows_a_quick_election_at_once(void **)
{
	struct script s;

	script_begin(&s, TD_FAMILY_CLASSIC);
	begin_resignation(&s);
	script_pass(&s, 100);
	elect_other(&s);
	script_until(&s, TD_STATE_MOVING, POLL_FAST_MS);
}

/* A classic owner denies its office before it gives up its key in etcd. */
static void a_request_that_meets_the_election_is_soon_repeated(void **)
{
	const enum td_request_kind kinds[] = {TD_REQUEST_CAPTURES, TD_REQUEST_FAMILY};
	struct script s;

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		script_begin(&s, TD_FAMILY_CLASSIC);
		begin_resignation(&s);
		elect_other(&s);
		s.fails[kinds[i]] = "no owner";
		script_until(&s, TD_STATE_IDENTIFYING, POLL_MEDIUM_MS);
		script_pass(&s, 50);
		s.fails[kinds[i]] = NULL;
		script_until(&s, TD_STATE_MOVING, POLL_FAST_MS + 50);
	}
}

static void a_slow_election_is_not_polled_quickly(void **)
{
	struct script s;
	unsigned lists;

	script_begin(&s, TD_FAMILY_CLASSIC);
	begin_resignation(&s);
	elect_other(&s);
	s.fails[TD_REQUEST_CAPTURES] = "no owner";
	script_pass(&s, SECOND);
	lists = s.asked[TD_REQUEST_CAPTURES];
	script_pass(&s, 2 * RETRY_MS);
	assert_in_range(s.asked[TD_REQUEST_CAPTURES] - lists, 1, 2);
}

static void a_hand_off_follows_a_quick_election_at_once(void **)
{
	struct script s;

	script_begin(&s, TD_FAMILY_NATIVE);
	s.status.has_unsafe_drain = s.others.has_unsafe_drain = true;
	begin_resignation(&s);
	script_pass(&s, 100);
	elect_other(&s);
	script_pass(&s, POLL_FAST_MS);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_drain_follows_a_quick_election_at_once),
		cmocka_unit_test(a_request_that_meets_the_election_is_soon_repeated),
		cmocka_unit_test(a_slow_election_is_not_polled_quickly),
		cmocka_unit_test(a_hand_off_follows_a_quick_election_at_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
