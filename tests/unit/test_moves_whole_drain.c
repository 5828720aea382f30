/* Waves and batches in whole drains, from the settings to the requests that TiCDC gets. The changefeeds of the world's
 * scripts are too small for them. */
#include "moves_cluster.h"

#include "drain/target.h"

#define GRACE_MS 600000

static struct {
	struct ticdc *ticdc;
	struct td_target *target;
	struct td_termination termination;
} test;

static void reconcile(void *userdata)
{
	(void)userdata;
	td_target_reconcile(test.target, &test.termination, test.termination.is_terminating);
	td_target_sync_status(test.target, TD_IN_PROGRESS);
}

static struct ticdc *start(void)
{
	test.ticdc = ticdc_start(reconcile, NULL);
	test.termination = (struct td_termination){0};
	test.target = td_target_new(&test.ticdc->cluster.context, NULL, reconcile, NULL);
	return test.ticdc;
}

static struct feed *add_redo_feed(int local_tables, int other_tables)
{
	struct feed *feed = ticdc_add_feed(test.ticdc, local_tables, other_tables);

	feed->has_redo = true;
	return feed;
}

/* Deletes the local pod, and runs until TiCDC has begun its drain. */
static void begin_drain_with_grace(int64_t grace_ms)
{
	int64_t now_ms;

	ticdc_run(test.ticdc, STEP_MS);
	now_ms = ticdc_now_ms(test.ticdc);
	test.termination = (struct td_termination){
		.is_terminating = true, .since_ms = now_ms, .deadline_ms = now_ms + grace_ms, .until_ms = now_ms + grace_ms};
	ticdc_delete_pod(test.ticdc, "ticdc-0");
	while (test.ticdc->liveness[LOCAL] == TD_ALIVE) {
		assert_true(ticdc_now_ms(test.ticdc) < now_ms + 5000);
		ticdc_run(test.ticdc, STEP_MS);
	}
}

static void begin_drain(void)
{
	begin_drain_with_grace(GRACE_MS);
}

static const char *report_field(const char *path)
{
	return cluster_field(&test.ticdc->cluster, "ticdc-0-u-0", path);
}

static void run_until_report_says(const char *message, int64_t limit_ms)
{
	for (int64_t ran_ms = 0; strcmp(report_field("status.message"), message) != 0; ran_ms += STEP_MS) {
		if (ran_ms >= limit_ms)
			fail_msg("the report says: %s", report_field("status.message"));
		ticdc_run(test.ticdc, STEP_MS);
	}
}

/* A drain that has given up would also stop its requests, so no test may end that way. */
static void stop(void)
{
	assert_string_not_equal(report_field("status.phase"), "Undrained");
	td_target_free(test.target);
	ticdc_stop(test.ticdc);
}

/* A maintainer that has closed for its own move still lists its tables. */
static void a_wave_outlasts_refusals_and_repeats_only_ten_requests_a_second(void **state)
{
	struct ticdc *ticdc = start();
	struct feed *feed = add_redo_feed(100, 0);

	(void)state;
	ticdc->scan_ms = 3000;
	feed->refuses_moves = true;
	begin_drain();
	ticdc_run(ticdc, 6000);
	assert_in_range(feed->requests, 10, 70);
	feed->refuses_moves = false;
	ticdc_run(ticdc, 2000);
	assert_int_equal(count_unfinished(ticdc, feed), 100);
	stop();
}

static void a_wave_avoids_a_pod_that_is_deleted_later(void **state)
{
	struct ticdc *ticdc = start();
	struct feed *feed = add_redo_feed(60, 60);

	(void)state;
	feed->refuses_moves = true;
	begin_drain();
	ticdc_run(ticdc, 2500);
	assert_true(feed->requests > 0);
	ticdc_delete_pod(ticdc, "ticdc-2");
	feed->refuses_moves = false;
	ticdc_run(ticdc, 3000);
	assert_int_equal(count_tables(feed, LOCAL), 0);
	assert_int_equal(ticdc->accepted_moves[2], 0);
	stop();
}

static void a_wave_requests_each_table_once_although_none_leaves(void **state)
{
	struct ticdc *ticdc = start();
	struct feed *feed = add_redo_feed(60, 0);

	(void)state;
	feed->is_frozen = true;
	begin_drain();
	ticdc_run(ticdc, 20000);
	assert_true(ticdc->listings > 3);
	assert_int_equal(feed->requests, 60);
	stop();
}

static void a_wave_leaves_split_tables_to_ticdc(void **state)
{
	struct ticdc *ticdc = start();
	struct feed *feed = add_redo_feed(20, 0);

	(void)state;
	for (int id = 0; id < 15; id++)
		feed->tables[id].is_split = true;
	begin_drain();
	ticdc_run(ticdc, 5000);
	assert_int_equal(feed->requests, 5);
	stop();
}

static void a_wave_that_moves_goes_on_after_ten_seconds(void **state)
{
	struct ticdc *ticdc = start();
	struct feed *feed = add_redo_feed(20, 0);

	(void)state;
	feed->is_frozen = true;
	begin_drain();
	for (int second = 0; second < 20; second++) {
		feed->tables[feed->count++].capture = LOCAL;
		ticdc_run(ticdc, 1000);
	}
	assert_int_equal(feed->requests, 40);
	stop();
}

static void an_empty_pod_reports_the_unfinished_moves_of_its_wave_until_they_end(void **state)
{
	struct ticdc *ticdc = start();

	(void)state;
	(void)add_redo_feed(30, 0);
	ticdc->scan_ms = 25000;
	begin_drain();
	run_until_report_says("ticdc-0 is empty: 30 tables were moved to other captures. But TiCDC still counts 30 as "
			      "unfinished, so moved tables may not run yet. Check the changefeeds' lag",
			      20000);
	run_until_report_says("ticdc-0 is empty: 30 tables were moved to other captures", 15000);
	stop();
}

/* Changefeeds whose tables TiCDC's drain moves, at the times of a real TiCDC. */
struct large_drain {
	int feeds, tables;
	int64_t scan_ms;
	int scan_slots;
	int64_t grace_ms;
};

struct outcome {
	int64_t took_ms;
	int64_t longest_move_ms;
	int requests;
};

static bool has_local_tables(const struct ticdc *ticdc)
{
	for (int i = 0; i < ticdc->feed_count; i++)
		if (count_tables(&ticdc->feeds[i], LOCAL))
			return true;
	return false;
}

static struct outcome play(struct large_drain drain, int64_t max_batch_size)
{
	struct ticdc *ticdc = start();
	struct outcome outcome = {0};

	ticdc->cluster.config.max_batch_size = (struct td_limit){.is_set = true, .value = max_batch_size};
	for (int i = 0; i < drain.feeds; i++)
		(void)ticdc_add_feed(ticdc, drain.tables, 0);
	ticdc->timers_ms = 1500;
	ticdc->scan_ms = drain.scan_ms;
	ticdc->scan_slots = drain.scan_slots;
	ticdc->moves_tables_in_drain = true;
	begin_drain_with_grace(drain.grace_ms);
	for (; has_local_tables(ticdc) && outcome.took_ms < drain.grace_ms; outcome.took_ms += STEP_MS)
		ticdc_run(ticdc, STEP_MS);
	ticdc_run(ticdc, 2 * WAIT_STEP_MS); /* the last requests get their responses */
	outcome.longest_move_ms = ticdc->longest_move_ms;
	for (int i = 0; i < drain.feeds; i++)
		outcome.requests += ticdc->feeds[i].requests;
	stop();
	return outcome;
}

/* TiCDC alone needs 78 s and 30 s. */
static void with_quick_scans_a_large_drain_is_faster_than_ticdc(void **)
{
	assert_in_range(play((struct large_drain){1, 500, 5, 6, GRACE_MS}, 100).took_ms, 1, 23000);
	assert_in_range(play((struct large_drain){3, 200, 5, 6, GRACE_MS}, 100).took_ms, 1, 21000);
}

static void a_short_drain_gets_no_request(void **)
{
	assert_int_equal(play((struct large_drain){3, 60, 5, 6, GRACE_MS}, 100).requests, 0);
}

/* TiCDC moves ten tables of each changefeed, so several changefeeds leave quickly although each move is slow. */
static void with_slow_scans_a_drain_in_time_is_left_to_ticdc(void **)
{
	assert_int_equal(play((struct large_drain){1, 150, 1000, 6, GRACE_MS}, 100).requests, 0);
	assert_int_equal(play((struct large_drain){3, 100, 1000, 6, GRACE_MS}, 100).requests, 0);
}

/* These scans are just quick enough for batches, until the batches make them wait. */
static void batches_do_not_slow_the_moves_down(void **)
{
	const struct large_drain drain = {1, 200, 500, 6, GRACE_MS};
	const struct outcome helped = play(drain, 100);

	assert_true(helped.requests > 0);
	assert_in_range(helped.longest_move_ms, 1, play(drain, 0).longest_move_ms);
}

/* TiCDC alone needs 206 s. */
static void slow_moves_get_batches_for_the_deadline(void **)
{
	assert_in_range(play((struct large_drain){1, 600, 2000, 0, 100000}, 100).took_ms, 1, 55000);
}

/* Begins the drain of two large changefeeds with quick scans. */
static struct ticdc *begin_quick_drain(void)
{
	struct ticdc *ticdc = start();

	(void)ticdc_add_feed(ticdc, 900, 0);
	(void)ticdc_add_feed(ticdc, 900, 0);
	ticdc->scan_ms = 600;
	ticdc->moves_tables_in_drain = true;
	begin_drain();
	return ticdc;
}

static void a_stalled_changefeed_keeps_only_its_share(void **)
{
	for (int i = 0; i < 2; i++) {
		struct ticdc *ticdc = begin_quick_drain();
		struct feed *sick = &ticdc->feeds[i];

		ticdc_run(ticdc, 16000);
		sick->hangs = sick->is_frozen = true;
		sick->requests = 0;
		ticdc_run(ticdc, 25000);
		assert_in_range(sick->requests, 1, 50);
		assert_int_equal(count_tables(&ticdc->feeds[!i], LOCAL), 0);
		stop();
	}
}

/* The checkpoint does not show that these tables cannot close, as in the first seconds of a hang. */
static void a_changefeed_gets_no_batch_for_the_quick_moves_of_another(void **)
{
	struct ticdc *ticdc = begin_quick_drain();

	ticdc->feeds[1].is_frozen = true;
	ticdc_run(ticdc, 40000);
	assert_true(ticdc->feeds[0].requests > 100);
	assert_int_equal(ticdc->feeds[1].requests, 5);
	stop();
}

static void a_changefeed_that_lags_gets_no_batch_without_a_need(void **)
{
	struct ticdc *ticdc = begin_quick_drain();

	ticdc->feeds[0].lag_ms = 15000;
	ticdc_run(ticdc, 20000);
	assert_int_equal(ticdc->feeds[0].requests, 0);
	assert_true(ticdc->feeds[1].requests > 100);
	stop();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_wave_outlasts_refusals_and_repeats_only_ten_requests_a_second),
		cmocka_unit_test(a_wave_avoids_a_pod_that_is_deleted_later),
		cmocka_unit_test(a_wave_requests_each_table_once_although_none_leaves),
		cmocka_unit_test(a_wave_leaves_split_tables_to_ticdc),
		cmocka_unit_test(a_wave_that_moves_goes_on_after_ten_seconds),
		cmocka_unit_test(an_empty_pod_reports_the_unfinished_moves_of_its_wave_until_they_end),
		cmocka_unit_test(with_quick_scans_a_large_drain_is_faster_than_ticdc),
		cmocka_unit_test(a_short_drain_gets_no_request),
		cmocka_unit_test(with_slow_scans_a_drain_in_time_is_left_to_ticdc),
		cmocka_unit_test(batches_do_not_slow_the_moves_down),
		cmocka_unit_test(slow_moves_get_batches_for_the_deadline),
		cmocka_unit_test(a_stalled_changefeed_keeps_only_its_share),
		cmocka_unit_test(a_changefeed_gets_no_batch_for_the_quick_moves_of_another),
		cmocka_unit_test(a_changefeed_that_lags_gets_no_batch_without_a_need),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
