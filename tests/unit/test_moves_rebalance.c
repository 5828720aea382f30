/* When the sidecar of a new pod asks for its share of the tables, and at which pace. */
#include "moves_cluster.h"

#include "base/date.h"
#include "moves/budget.h"
#include "moves/rebalance.h"

/* Of a changefeed with four tables on each of the three other captures. */
#define SHARE 3
/* A rebalance has ended after this time. */
#define WHOLE_MS 35000

/* Stores the report of the local pod's predecessor, whose drain has just ended. */
static struct ticdc *start_after_drain(void)
{
	struct ticdc *ticdc = ticdc_start(NULL, NULL);
	char ended[TD_TIME_TEXT_MAX], report[256];

	td_time_format(ticdc->began_wall_ms, ended);
	(void)snprintf(report, sizeof(report),
		       "{'metadata':{'name':'report','uid':'report'},'spec':{'podName':'ticdc-0','podUID':'old'},"
		       "'status':{'phase':'Drained','completionTime':'%s'}}",
		       ended);
	cluster_put(&ticdc->cluster, ticdc->cluster.drains, report);
	return ticdc;
}

static const struct td_rebalance *rebalance_for(struct ticdc *ticdc, int64_t span_ms)
{
	const struct td_context *context = &ticdc->cluster.context;
	static struct td_opening_sinks sinks;
	struct td_rebalance *rebalance;

	ticdc_run(ticdc, STEP_MS);
	td_opening_sinks_start(&sinks, context, "capture-0", td_loop_now_ms(context->loop));
	rebalance = td_rebalance_start(context, "capture-0", &sinks);
	KEEP_UNTIL_EXIT(rebalance);
	ticdc_run(ticdc, span_ms);
	return rebalance;
}

static void stop(struct ticdc *ticdc)
{
	ticdc_run(ticdc, WHOLE_MS);
	ticdc_stop(ticdc);
}

/* A maintainer may return at any moment, and the tables that are still missing would follow it. So no
 * setting slows that down. */
static void each_changefeed_gets_its_share_at_once_and_no_more(void **state)
{
	struct ticdc *ticdc = start_after_drain();

	(void)state;
	ticdc->cluster.config.max_batch_size = (struct td_limit){.is_set = true, .value = 0};
	for (int i = 0; i < FEEDS_MAX; i++)
		(void)ticdc_add_feed(ticdc, 0, 40);
	rebalance_for(ticdc, 1000);
	for (int i = 0; i < FEEDS_MAX; i++)
		assert_int_equal(count_tables(&ticdc->feeds[i], LOCAL), 30);
	ticdc_run(ticdc, WHOLE_MS);
	assert_int_equal(ticdc->accepted_moves[LOCAL], FEEDS_MAX * 30);
	stop(ticdc);
}

static void a_changefeed_that_hangs_or_lags_is_spared(void **state)
{
	struct ticdc *ticdc = start_after_drain();
	struct feed *hung = ticdc_add_feed(ticdc, 0, 4);
	struct feed *lagging = ticdc_add_feed(ticdc, 0, 4);
	const struct feed *healthy = ticdc_add_feed(ticdc, 0, 4);

	(void)state;
	hung->hangs = true;
	lagging->lag_ms = 20000;
	rebalance_for(ticdc, WHOLE_MS);
	assert_int_equal(hung->requests, 0);
	assert_int_equal(lagging->requests, 0);
	assert_int_equal(healthy->requests, SHARE);
	stop(ticdc);
}

static void moves_without_effect_are_repeated_every_five_seconds(void **state)
{
	struct ticdc *ticdc = start_after_drain();
	struct feed *feed = ticdc_add_feed(ticdc, 0, 4);

	(void)state;
	feed->is_frozen = true;
	rebalance_for(ticdc, 5000);
	assert_int_equal(feed->requests, SHARE);
	ticdc_run(ticdc, 5000);
	assert_int_equal(feed->requests, 2 * SHARE);
	stop(ticdc);
}

static void a_refusal_ends_the_requests_for_its_changefeed_until_the_next_list(void **)
{
	struct ticdc *ticdc = start_after_drain();
	struct feed *refusing = ticdc_add_feed(ticdc, 0, 40);
	const struct feed *other = ticdc_add_feed(ticdc, 0, 40);

	refusing->refuses_moves = true;
	rebalance_for(ticdc, 4000);
	assert_in_range(refusing->requests, 1, OWN_PACE);
	assert_int_equal(count_tables(other, LOCAL), 30);
	refusing->refuses_moves = false;
	ticdc_run(ticdc, 3000);
	assert_int_equal(count_tables(refusing, LOCAL), 30);
	stop(ticdc);
}

/* Each further request with a stale password would be another failed login. */
static void with_a_password_the_first_move_goes_alone(void **)
{
	struct ticdc *ticdc = start_after_drain();
	struct feed *feed = ticdc_add_feed(ticdc, 0, 40);

	ticdc->cluster.config.ticdc_password_file = (char *)"password"; /* the client exists already, and sends none */
	feed->refuses_moves = true;
	rebalance_for(ticdc, 4000);
	assert_int_equal(feed->requests, 1);
	stop(ticdc);
}

static void a_silent_maintainer_holds_up_only_its_own_changefeed(void **)
{
	struct ticdc *ticdc = start_after_drain();
	struct feed *silent = ticdc_add_feed(ticdc, 0, 4);
	struct feed *late = ticdc_add_feed(ticdc, 0, 4);

	silent->lists_nothing = true;
	late->hangs = true;
	rebalance_for(ticdc, 3000);
	late->hangs = false;
	ticdc_run(ticdc, 2000);
	assert_int_equal(late->requests, SHARE);
	assert_int_equal(ticdc->listings, 2);
	stop(ticdc);
}

static void a_storage_sink_is_spared(void **)
{
	struct ticdc *ticdc = start_after_drain();
	struct feed *storage = ticdc_add_feed(ticdc, 0, 4);
	const struct feed *other = ticdc_add_feed(ticdc, 0, 4);

	storage->has_storage_sink = true;
	rebalance_for(ticdc, WHOLE_MS);
	assert_int_equal(storage->requests, 0);
	assert_int_equal(other->requests, SHARE);
	stop(ticdc);
}

static void a_changefeed_waits_up_to_ten_seconds_for_its_dispatcher_manager(void **)
{
	struct ticdc *ticdc = start_after_drain();
	struct feed *late = ticdc_add_feed(ticdc, 0, 4);
	struct feed *unseen = ticdc_add_feed(ticdc, 0, 4);

	late->lacks_local_manager = true;
	unseen->lacks_local_manager = true;
	rebalance_for(ticdc, 8000);
	assert_int_equal(late->requests, 0);
	late->lacks_local_manager = false;
	ticdc_run(ticdc, 1000);
	assert_int_equal(late->requests, SHARE);
	assert_int_equal(unseen->requests, 0);
	ticdc_run(ticdc, 2000);
	assert_int_equal(unseen->requests, SHARE);
	stop(ticdc);
}

static void readiness_waits_for_the_requests_that_follow_a_slow_sink(void **)
{
	struct ticdc *ticdc = start_after_drain();
	struct feed *late = ticdc_add_feed(ticdc, 0, 4);
	const struct td_rebalance *rebalance;

	late->lacks_local_manager = true;
	rebalance = rebalance_for(ticdc, 7000);
	late->lacks_local_manager = false;
	while (td_rebalance_is_beginning(rebalance))
		ticdc_run(ticdc, STEP_MS);
	assert_int_equal(late->requests, SHARE);
	stop(ticdc);
}

/* Returns how long a rebalance counts as beginning. */
static int64_t time_beginning(struct ticdc *ticdc)
{
	const struct td_rebalance *rebalance = rebalance_for(ticdc, 0);
	int64_t span_ms = 0;

	for (; td_rebalance_is_beginning(rebalance); span_ms += STEP_MS)
		ticdc_run(ticdc, STEP_MS);
	return span_ms;
}

static void readiness_waits_for_the_first_requests_but_not_for_a_sick_changefeed(void **)
{
	struct ticdc *ticdc = start_after_drain();
	const struct feed *healthy = ticdc_add_feed(ticdc, 0, 40);

	assert_in_range(time_beginning(ticdc), STEP_MS, 1000);
	assert_int_equal(healthy->requests, 30);
	stop(ticdc);

	ticdc = start_after_drain();
	ticdc_add_feed(ticdc, 0, 4)->hangs = true;
	assert_in_range(time_beginning(ticdc), 4000, 5000 + 2 * STEP_MS);
	stop(ticdc);
}

static void with_tls_the_whole_share_is_fetched(void **)
{
	struct ticdc *ticdc = start_after_drain();

	ticdc->cluster.config.ticdc_ca = (char *)"ca.crt"; /* the client exists already, and goes on without TLS */
	for (int i = 0; i < FEEDS_MAX; i++)
		(void)ticdc_add_feed(ticdc, 0, 4);
	rebalance_for(ticdc, 2000);
	assert_int_equal(ticdc->accepted_moves[LOCAL], FEEDS_MAX * SHARE);
	stop(ticdc);
}

/* Only an older sidecar drains a cluster of this size with TLS. */
static void with_tls_the_moves_stay_within_their_connections(void **state)
{
	struct ticdc *ticdc = start_after_drain();

	(void)state;
	ticdc->cluster.config.ticdc_ca = (char *)"ca.crt"; /* the client exists already, and goes on without TLS */
	for (int i = 0; i < FEEDS_MAX; i++)
		(void)ticdc_add_feed(ticdc, 0, 40);
	rebalance_for(ticdc, WHOLE_MS);
	assert_in_range(ticdc->listings + ticdc->accepted_moves[LOCAL], TD_BUDGET / 8, TD_BUDGET / 4);
	stop(ticdc);
}

static void nothing_moves_beside_another_drain_or_in_a_version_that_is_not_drained(void **state)
{
	static const struct {
		const char *version;
		const char *request_phase; /* of a DrainRequest for ticdc-2, or NULL */
		enum td_liveness liveness; /* of that pod's capture */
		int requests;
	} cases[] = {
		{"v8.5.8", NULL, TD_ALIVE, SHARE},
		{"v8.5.9", NULL, TD_ALIVE, 0},
		{"v8.5.7", NULL, TD_ALIVE, 0},
		{"v8.5.8", "Drained", TD_STOPPING, 0},
		{"v8.5.8", NULL, TD_STOPPING, 0},
		/* TiCDC shows nothing of that drain yet, which could begin at any moment. */
		{"v8.5.8", "Pending", TD_ALIVE, 0},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct ticdc *ticdc = start_after_drain();
		const struct feed *feed = ticdc_add_feed(ticdc, 0, 4);
		char request[256];

		ticdc->version = cases[i].version;
		ticdc->liveness[2] = cases[i].liveness;
		if (cases[i].request_phase) {
			(void)snprintf(
				request, sizeof(request),
				"{'metadata':{'name':'r','uid':'r'},'spec':{'podName':'ticdc-2'},'status':{'phase':'%s'}}",
				cases[i].request_phase);
			cluster_put(&ticdc->cluster, ticdc->cluster.drains, request);
		}
		rebalance_for(ticdc, WHOLE_MS);
		if (feed->requests != cases[i].requests)
			fail_msg("case %zu: %d requests", i, feed->requests);
		stop(ticdc);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_changefeed_gets_its_share_at_once_and_no_more),
		cmocka_unit_test(a_changefeed_that_hangs_or_lags_is_spared),
		cmocka_unit_test(moves_without_effect_are_repeated_every_five_seconds),
		cmocka_unit_test(a_refusal_ends_the_requests_for_its_changefeed_until_the_next_list),
		cmocka_unit_test(with_a_password_the_first_move_goes_alone),
		cmocka_unit_test(a_silent_maintainer_holds_up_only_its_own_changefeed),
		cmocka_unit_test(a_storage_sink_is_spared),
		cmocka_unit_test(a_changefeed_waits_up_to_ten_seconds_for_its_dispatcher_manager),
		cmocka_unit_test(readiness_waits_for_the_requests_that_follow_a_slow_sink),
		cmocka_unit_test(readiness_waits_for_the_first_requests_but_not_for_a_sick_changefeed),
		cmocka_unit_test(with_tls_the_whole_share_is_fetched),
		cmocka_unit_test(with_tls_the_moves_stay_within_their_connections),
		cmocka_unit_test(nothing_moves_beside_another_drain_or_in_a_version_that_is_not_drained),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
