/* From a report's JSON to the metrics of its pauses. */
#include "base_test.h"

#include "autopause/overview.h"

/* The times of these reports count from 1970, so a wall time of 60000 is 00:01:00. */
static void add_report(struct td_pause_tally *tally, const char *completion, const char *due, const char *changefeed,
		       const char *state)
{
	json_t *pause = json_pack("{s:s*, s:[{s:s, s:s}]}", "resumeDueTime", due, "changefeeds", "changefeed", changefeed,
				  "state", state);
	json_t *report = json_pack("{s:{s:s, s:s}, s:{s:s, s:s, s:s*, s:o}}", "spec", "podName", "a", "podUID", "u",
				   "status", "phase", "Drained", "startTime", "1970-01-01T00:00:30Z", "completionTime",
				   completion, "pause", pause);
	struct td_drainrequest drain = {0};

	td_drainrequest_from_json(report, &drain);
	td_pause_tally_add(tally, &drain);
	json_decref(report);
}

static void only_valid_open_pauses_count(void **state)
{
	struct td_pause_tally tally = {0};

	(void)state;
	add_report(&tally, NULL, "1970-01-01T00:01:00Z", "default/orders", "Ended");
	add_report(&tally, NULL, NULL, "default/orders", "Unheard");
	add_report(&tally, NULL, NULL, "default/../owner", "Paused");
	assert_int_equal(tally.open, 0);
	assert_int_equal(td_pause_tally_overdue_ms(&tally, 9000000), 0);
}

static void a_resume_is_overdue_from_its_recorded_time(void **state)
{
	struct td_pause_tally tally = {0};

	(void)state;
	add_report(&tally, "1970-01-01T00:01:00Z", "1970-01-01T00:01:10Z", "default/orders", "Resuming");
	add_report(&tally, NULL, NULL, "default/users", "Pausing");
	assert_int_equal(tally.open, 2);
	assert_int_equal(td_pause_tally_overdue_ms(&tally, 100000), 30000);
}

static void a_resume_that_no_daemon_serves_becomes_overdue(void **state)
{
	struct td_pause_tally tally = {0};

	(void)state;
	add_report(&tally, "1970-01-01T00:01:00Z", NULL, "default/orders", "Paused");
	assert_int_equal(td_pause_tally_overdue_ms(&tally, 179000), 0);
	assert_int_equal(td_pause_tally_overdue_ms(&tally, 190000), 10000);
	add_report(&tally, NULL, NULL, "default/users", "Ended");
	assert_int_equal(td_pause_tally_overdue_ms(&tally, 190000), 0);
	assert_int_equal(td_pause_tally_overdue_ms(&tally, 760000), 10000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_valid_open_pauses_count),
		cmocka_unit_test(a_resume_is_overdue_from_its_recorded_time),
		cmocka_unit_test(a_resume_that_no_daemon_serves_becomes_overdue),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
