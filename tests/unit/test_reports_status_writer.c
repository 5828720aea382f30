/* The requests that bring a DrainRequest to a status. */
#include "drain_cluster.h"

#include "base/hash.h"
#include "core/core_state.h"
#include "findings.h"
#include "reports/status_writer.h"

#define NAME "ticdc-0-u-0"
#define OBJECT(uid, status)                                                                                                 \
	"{'metadata':{'name':'" NAME "','uid':'" uid "'},'spec':{'podName':'ticdc-0'},'status':{" status "}}"

struct test {
	struct cluster cluster;
	struct td_status_writer *writer;
	const char *uid; /* NULL for a report */
	struct td_core core;
	struct td_drain_status summary;
	struct td_status_update update;
	bool yields; /* it writes nothing into a closed object */
};

static void reconcile(void *userdata)
{
	struct test *test = userdata;
	const struct td_drainrequest *object;

	assert_true(td_status_writer_select(test->writer, NAME, test->uid));
	object = td_status_writer_object(test->writer);
	if (!test->update.status || (test->yields && object && object->is_finished))
		td_status_writer_sync(test->writer, NULL);
	else
		td_status_writer_sync(test->writer, &test->update);
}

static void show(struct test *test, enum td_phase phase, const char *message, enum td_finality finality)
{
	test->summary = (struct td_drain_status){.phase = phase, .reason = "R"};
	(void)snprintf(test->summary.message, sizeof(test->summary.message), "%s", message);
	test->update = (struct td_status_update){.core = &test->core, .status = &test->summary, .finality = finality};
	reconcile(test);
}

static void start(struct test *test, const char *object, const char *uid)
{
	*test = (struct test){.uid = uid};
	cluster_start(&test->cluster, "", object, reconcile, test);
	test->writer = td_status_writer_new(&test->cluster.context, reconcile, test);
	(void)cluster_run(&test->cluster, 100);
}

static void stop(struct test *test)
{
	td_status_writer_free(test->writer);
	cluster_stop(&test->cluster);
}

#define assert_written(test, ms, writes) assert_string_equal(cluster_run(&(test)->cluster, ms), writes)

static int requests_in(struct test *test, int64_t ms)
{
	int before = test->cluster.peer.requests;

	(void)cluster_run(&test->cluster, ms);
	return test->cluster.peer.requests - before;
}

static void a_phase_is_written_at_once_and_progress_once_a_second(void **state)
{
	struct test test;

	(void)state;
	start(&test, "", NULL);
	show(&test, TD_PHASE_PENDING, "waits", TD_IN_PROGRESS);
	assert_written(&test, 100, "new; Pending waits; ");
	show(&test, TD_PHASE_DRAINING, "3 left", TD_IN_PROGRESS);
	assert_written(&test, 100, "Draining 3 left; ");
	show(&test, TD_PHASE_DRAINING, "2 left", TD_IN_PROGRESS);
	assert_written(&test, 100, "");
	show(&test, TD_PHASE_DRAINING, "1 left", TD_IN_PROGRESS);
	assert_written(&test, 5000, "Draining 1 left; ");
	show(&test, TD_PHASE_DRAINED, "done", TD_FINAL);
	assert_int_equal(td_status_writer_flush_state(test.writer), TD_FLUSH_PENDING);
	assert_written(&test, 100, "Drained done, over; mark Drained; ");
	assert_int_equal(td_status_writer_flush_state(test.writer), TD_FLUSH_DONE);
	assert_int_equal(requests_in(&test, 15000), 0);
	stop(&test);
}

static void new_numbers_are_written_under_the_same_message(void **state)
{
	struct test test;

	(void)state;
	start(&test, "", NULL);
	test.core = (struct td_core){.initial_known = true, .initial.dispatchers = 148, .counts.dispatchers = 148};
	show(&test, TD_PHASE_PENDING, "waits", TD_IN_PROGRESS);
	assert_written(&test, 5000, "new; Pending waits; ");
	test.core.initial.dispatchers = test.core.counts.dispatchers = 300;
	show(&test, TD_PHASE_PENDING, "waits", TD_IN_PROGRESS);
	assert_written(&test, 5000, "Pending waits; ");
	assert_string_equal(cluster_field(&test.cluster, NAME, "status.tables"), "0/300");
	stop(&test);
}

static void an_end_that_comes_during_a_write_follows_it(void **state)
{
	struct test test;

	(void)state;
	start(&test, OBJECT("r", ""), "r");
	show(&test, TD_PHASE_DRAINED, "done", TD_IN_PROGRESS);
	show(&test, TD_PHASE_DRAINED, "done", TD_FINAL);
	assert_written(&test, 100, "Drained done; Drained done, over; mark Drained; ");
	stop(&test);
}

static void only_a_final_status_has_the_end_mark(void **state)
{
	struct test test;

	(void)state;
	start(&test, "", NULL);
	show(&test, TD_PHASE_DRAINED, "done", TD_PROVISIONAL);
	assert_written(&test, 5000, "new; Drained done, over; ");
	show(&test, TD_PHASE_DRAINED, "done", TD_FINAL);
	assert_written(&test, 5000, "Drained done, over; mark Drained; ");
	show(&test, TD_PHASE_DRAINING, "again", TD_IN_PROGRESS);
	assert_written(&test, 5000, "Draining again; mark removed; ");
	stop(&test);
}

static void the_end_mark_of_an_earlier_drain_goes_before_a_provisional_status(void **state)
{
	struct test test;

	(void)state;
	start(&test, "", NULL);
	show(&test, TD_PHASE_DRAINED, "first", TD_FINAL);
	assert_written(&test, 5000, "new; Drained first, over; mark Drained; ");
	show(&test, TD_PHASE_DRAINED, "second", TD_PROVISIONAL);
	assert_written(&test, 5000, "mark removed; Drained second, over; ");
	stop(&test);
}

static void after_a_conflict_the_owner_decides_on_the_real_object(void **state)
{
	(void)state;
	for (int yields = 0; yields < 2; yields++) {
		struct test test;

		start(&test, OBJECT("r", ""), "r");
		test.yields = yields;
		cluster_put(&test.cluster, test.cluster.drains,
			    OBJECT("r", "'phase':'Drained','completionTime':'2026-01-01T00:00:00Z'"));
		show(&test, TD_PHASE_UNDRAINED, "late", TD_FINAL);
		assert_written(&test, 100, yields ? "" : "Undrained late, over; mark Undrained; ");
		assert_int_equal(td_status_writer_flush_state(test.writer), TD_FLUSH_DONE);
		stop(&test);
	}
}

static void a_final_status_is_retried_until_it_is_written(void **state)
{
	struct test test;

	(void)state;
	start(&test, OBJECT("r", ""), "r");
	test.cluster.api_status = 503;
	show(&test, TD_PHASE_DRAINING, "3 left", TD_IN_PROGRESS);
	assert_int_equal(requests_in(&test, 10500), 11);
	show(&test, TD_PHASE_DRAINED, "done", TD_FINAL);
	assert_int_equal(td_status_writer_flush_state(test.writer), TD_FLUSH_PENDING);
	assert_int_equal(requests_in(&test, 5000), 5);
	assert_int_equal(td_status_writer_flush_state(test.writer), TD_FLUSH_FAILING);
	assert_int_equal(requests_in(&test, 10000), 1);
	test.cluster.api_status = 0;
	assert_written(&test, 10000, "Drained done, over; mark Drained; ");
	stop(&test);
}

static void a_lost_final_status_does_not_end_a_request_that_another_pod_serves(void **state)
{
	struct td_drainrequest served = {.has_status = true};
	struct test test;

	(void)state;
	start(&test, OBJECT("r", ""), "r");
	test.cluster.api_status = 503;
	show(&test, TD_PHASE_UNDRAINED, "timed out", TD_FINAL);
	assert_written(&test, 100, "");
	test.update.status = NULL;
	test.cluster.api_status = 0;
	cluster_put(&test.cluster, test.cluster.drains, OBJECT("r", "'phase':'Draining'"));
	td_status_writer_observe(test.writer, &(struct td_kube_object){NAME, "r", "2", &served});
	assert_written(&test, 5000, "");
	stop(&test);
}

static void no_kind_of_failure_causes_a_flood(void **state)
{
	static const int statuses[] = {400, 403, 404, 409, 429, 500};

	(void)state;
	for (size_t i = 0; i < COUNT(statuses); i++) {
		struct test test;

		start(&test, "", NULL);
		test.cluster.api_status = statuses[i];
		show(&test, TD_PHASE_DRAINING, "3 left", TD_IN_PROGRESS);
		assert_in_range(requests_in(&test, 9500), 10, 12);
		stop(&test);
	}
}

static void a_deleted_report_is_created_again(void **state)
{
	struct test test;

	(void)state;
	start(&test, OBJECT("r", ""), NULL);
	json_object_clear(test.cluster.drains);
	show(&test, TD_PHASE_DRAINING, "2 left", TD_IN_PROGRESS);
	assert_written(&test, 5000, "new; Draining 2 left; ");
	stop(&test);
}

static void a_request_that_was_deleted_or_replaced_is_not_written(void **state)
{
	static const char *const replacements[] = {"", OBJECT("another", "")};

	(void)state;
	for (size_t i = 0; i < COUNT(replacements); i++) {
		struct test test;

		start(&test, OBJECT("r", ""), "r");
		json_object_clear(test.cluster.drains);
		cluster_put(&test.cluster, test.cluster.drains, replacements[i]);
		show(&test, TD_PHASE_DRAINING, "3 left", TD_IN_PROGRESS);
		assert_written(&test, 5000, "");
		assert_null(td_status_writer_object(test.writer));
		stop(&test);
	}
}

static void only_a_namespace_that_is_deleted_counts_as_terminating(void **state)
{
	struct test test;

	(void)state;
	start(&test, "", NULL);
	test.cluster.api_status = 403;
	show(&test, TD_PHASE_DRAINING, "3 left", TD_IN_PROGRESS);
	assert_written(&test, 2000, "");
	assert_false(td_status_writer_namespace_terminating(test.writer));
	test.cluster.api_refusal = "unable to create new content in namespace ns because it is being terminated";
	assert_written(&test, 2000, "");
	assert_true(td_status_writer_namespace_terminating(test.writer));
	stop(&test);
}

static void counts_that_the_crd_prunes_are_not_written_again(void **state)
{
	struct test test;

	(void)state;
	start(&test, "", NULL);
	test.cluster.prunes_counts = true;
	test.core = (struct td_core){.initial_known = true, .initial.dispatchers = 3, .counts.dispatchers = 3};
	show(&test, TD_PHASE_DRAINING, "3 left", TD_IN_PROGRESS);
	assert_written(&test, 100, "new; Draining 3 left; ");
	reconcile(&test);
	assert_int_equal(requests_in(&test, 5000), 0);
	stop(&test);
}

/* After new settings, a daemon first repeats the stored status, and then learns these in any order. */
static void the_family_and_counts_of_an_empty_pod_are_written_once_they_are_known(void **state)
{
	struct test test;

	(void)state;
	start(&test, OBJECT("r", ""), "r");
	show(&test, TD_PHASE_DRAINED, "kept", TD_IN_PROGRESS);
	assert_written(&test, 5000, "Drained kept; ");
	test.core.family = TD_FAMILY_NATIVE;
	reconcile(&test);
	assert_written(&test, 5000, "Drained kept; ");
	assert_string_equal(cluster_field(&test.cluster, NAME, "status.family"), "native");
	test.core.initial_known = true;
	reconcile(&test);
	assert_written(&test, 5000, "Drained kept; ");
	assert_string_equal(cluster_field(&test.cluster, NAME, "status.tables"), "0/0");
	stop(&test);
}

static void a_table_with_a_redo_log_is_reported_once(void **state)
{
	static const struct {
		struct td_work_counts counts;
		const char *progress;
	} steps[] = {
		{{.dispatchers = 100, .paired = 50}, "0/50"},
		{{.dispatchers = 100, .paired = 40}, "0/60"},
		{{.dispatchers = 30, .paired = 10}, "40/60"},
		{{.dispatchers = 1}, "59/60"},
	};
	struct test test;

	(void)state;
	start(&test, "", NULL);
	test.core.initial_known = true;
	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		test.core.counts = steps[i].counts;
		td_work_counts_raise(&test.core.initial, &steps[i].counts);
		show(&test, TD_PHASE_DRAINING, "moves", TD_IN_PROGRESS);
		(void)cluster_run(&test.cluster, 5000);
		assert_string_equal(cluster_field(&test.cluster, NAME, "status.tables"), steps[i].progress);
	}
	stop(&test);
}

/* Shows this phase under an unchanged message, and returns what a reader then finds in the object. */
static const struct td_drainrequest *publish(struct test *test, enum td_phase phase)
{
	show(test, phase, "waits", TD_IN_PROGRESS);
	(void)cluster_run(&test->cluster, 5000);
	return td_status_writer_object(test->writer);
}

/* The message is the same for "still" and "stalled", but the controller acts on the difference. */
static void a_stall_is_written_under_the_same_message(void **state)
{
	struct found_records records = {0};
	struct test test;

	(void)state;
	start(&test, OBJECT("r", ""), "r");
	give_findings(&test.core, &records, &(struct found){OWN_STILL("default/a"), STILL("default/a")});
	assert_false(publish(&test, TD_PHASE_PENDING)->has_stall);
	give_findings(&test.core, &records, &(struct found){OWN_STILL("default/a"), STALL("default/a")});
	assert_true(publish(&test, TD_PHASE_PENDING)->has_stall);
	assert_false(td_status_writer_object(test.writer)->has_own_stall);
	give_findings(&test.core, &records, &(struct found){OWN_STALL("default/a"), STALL("default/a")});
	assert_true(publish(&test, TD_PHASE_PENDING)->has_own_stall);
	stop(&test);
}

static void a_report_names_the_pod_that_must_stop_first_until_its_drain_ends(void **state)
{
	struct found_records records = {0};
	struct test test;

	(void)state;
	start(&test, "", NULL);
	test.core.desired.pod_terminating = true;
	test.core.peers.first_to_stop = (struct td_first_to_stop){TD_PRECEDENCE_DRAINING, "ticdc-1"};
	assert_int_equal(publish(&test, TD_PHASE_PENDING)->awaited_pod, 0);
	give_findings(&test.core, &records, &(struct found){.by[TD_RULE_MOVES] = "default/a"});
	assert_int_equal(publish(&test, TD_PHASE_DRAINING)->awaited_pod, td_hash_string("ticdc-1"));
	assert_int_equal(publish(&test, TD_PHASE_UNDRAINED)->awaited_pod, 0);
	stop(&test);
}

#define ENTRY(name, tso, more) "{'changefeed':'default/" name "','checkpointTs':'" tso "'" more "}"
#define LAGGING(name, tso) ENTRY(name, tso, ",'atRisk':false")
#define AT_RISK(name, tso) ENTRY(name, tso, ",'atRisk':true")

static void assert_lagging(const struct test *test, const char *expected)
{
	json_t *list = parse(expected);

	assert_true(json_equal(td_json_get_path(json_object_get(test->cluster.drains, NAME), "status.laggingChangefeeds"),
			       list));
	json_decref(list);
}

static void a_new_writer_keeps_the_older_checkpoints_of_its_predecessor(void **state)
{
	struct td_lagging_list lagging = {0};
	struct test test;

	(void)state;
	start(&test,
	      OBJECT("d",
		     "'phase':'Draining','laggingChangefeeds':[" LAGGING("orders", "10") "," LAGGING("users", "20") "]"),
	      NULL);
	td_lagging_list_add(&lagging, "default/search", 30, false);
	td_lagging_list_add(&lagging, "default/orders", 40, false);
	test.summary = (struct td_drain_status){.phase = TD_PHASE_DRAINING, .reason = "R"};
	test.update = (struct td_status_update){.status = &test.summary, .lagging = &lagging};
	reconcile(&test);
	assert_int_equal(requests_in(&test, 5000), 2);
	assert_lagging(&test, "[" LAGGING("orders", "10") "," LAGGING("users", "20") "," LAGGING("search", "30") "]");

	show(&test, TD_PHASE_DRAINED, "done", TD_FINAL);
	assert_written(&test, 100, "Drained done, over; mark Drained; ");
	assert_lagging(&test, "[" LAGGING("orders", "10") "," LAGGING("users", "20") "," LAGGING("search", "30") "]");
	td_lagging_list_done(&lagging);
	stop(&test);
}

static void checkpoints_that_the_crd_prunes_are_not_written_again_and_stay_at_risk(void **state)
{
	struct td_lagging_list lagging = {0};
	struct test test;

	(void)state;
	start(&test, "", NULL);
	test.cluster.prunes_lagging = true;
	td_lagging_list_add(&lagging, "default/orders", 10, true);
	test.summary = (struct td_drain_status){.phase = TD_PHASE_DRAINED, .reason = "R", .message = "done"};
	test.update = (struct td_status_update){.status = &test.summary, .lagging = &lagging, .finality = TD_FINAL};
	reconcile(&test);
	td_status_writer_keep_risks(test.writer, &lagging);
	assert_int_equal(requests_in(&test, 5000), 3); /* the report, its status, and its mark */
	reconcile(&test);
	assert_int_equal(requests_in(&test, 5000), 0);
	assert_int_equal(td_status_writer_risks(test.writer)->count, 1);
	td_lagging_list_done(&lagging);
	stop(&test);
}

static void checkpoints_that_come_after_the_final_status_are_written_at_once(void **state)
{
	struct td_lagging_list lagging = {0};
	struct test test;

	(void)state;
	start(&test, "", NULL);
	show(&test, TD_PHASE_UNDRAINED, "off", TD_FINAL);
	assert_written(&test, 100, "new; Undrained off, over; mark Undrained; ");
	td_lagging_list_add(&lagging, "default/orders", 10, true);
	test.update.lagging = &lagging;
	reconcile(&test);
	assert_written(&test, 100, "Undrained off, over; mark Undrained; ");
	assert_lagging(&test, "[" AT_RISK("orders", "10") "]");
	assert_written(&test, 5000, "");
	td_lagging_list_done(&lagging);
	stop(&test);
}

static void assert_warns_of_rows(const struct test *test)
{
	assert_string_equal(td_json_get_string(json_object_get(test->cluster.drains, NAME), "status.message"),
			    TD_ROWS_AT_RISK_NOTICE "done");
}

static void a_new_writer_keeps_the_risks_of_its_predecessor(void **state)
{
	(void)state;
	for (int has_seen_it = 0; has_seen_it <= 1; has_seen_it++) {
		struct td_lagging_list lagging = {0};
		struct test test;

		start(&test, OBJECT("d", "'phase':'Draining','laggingChangefeeds':[" AT_RISK("orders", "10") "]"), NULL);
		if (has_seen_it)
			td_lagging_list_add(&lagging, "default/orders", 40, false);
		test.summary = (struct td_drain_status){.phase = TD_PHASE_DRAINED, .reason = "R", .message = "done"};
		test.update = (struct td_status_update){.status = &test.summary, .lagging = &lagging, .finality = TD_FINAL};
		reconcile(&test);
		(void)requests_in(&test, 5000);
		assert_lagging(&test, "[" AT_RISK("orders", "10") "]");
		assert_warns_of_rows(&test);
		td_lagging_list_done(&lagging);
		stop(&test);
	}
}

static void a_writer_can_change_its_verdict_until_the_pod_may_stop(void **state)
{
	struct td_lagging_list lagging = {0};
	struct test test;

	(void)state;
	start(&test, "", NULL);
	td_lagging_list_add(&lagging, "default/orders", 10, true);
	td_lagging_list_add(&lagging, "default/users", 20, true)->is_undecided = true;
	test.summary = (struct td_drain_status){.phase = TD_PHASE_DRAINING, .reason = "R", .message = "done"};
	test.update = (struct td_status_update){.status = &test.summary, .lagging = &lagging};
	reconcile(&test);
	(void)requests_in(&test, 5000);
	assert_lagging(&test, "[" AT_RISK("orders", "10") "," ENTRY("users", "20", "") "]");

	lagging.at[0].is_at_risk = false;
	td_status_writer_keep_risks(test.writer, &lagging);
	lagging.at[1].is_at_risk = false;
	test.update.finality = TD_FINAL;
	reconcile(&test);
	(void)requests_in(&test, 5000);
	assert_lagging(&test, "[" AT_RISK("users", "20") "," LAGGING("orders", "10") "]");
	assert_warns_of_rows(&test);
	td_lagging_list_done(&lagging);
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_phase_is_written_at_once_and_progress_once_a_second),
		cmocka_unit_test(new_numbers_are_written_under_the_same_message),
		cmocka_unit_test(an_end_that_comes_during_a_write_follows_it),
		cmocka_unit_test(only_a_final_status_has_the_end_mark),
		cmocka_unit_test(the_end_mark_of_an_earlier_drain_goes_before_a_provisional_status),
		cmocka_unit_test(after_a_conflict_the_owner_decides_on_the_real_object),
		cmocka_unit_test(a_final_status_is_retried_until_it_is_written),
		cmocka_unit_test(a_lost_final_status_does_not_end_a_request_that_another_pod_serves),
		cmocka_unit_test(no_kind_of_failure_causes_a_flood),
		cmocka_unit_test(a_deleted_report_is_created_again),
		cmocka_unit_test(a_request_that_was_deleted_or_replaced_is_not_written),
		cmocka_unit_test(only_a_namespace_that_is_deleted_counts_as_terminating),
		cmocka_unit_test(counts_that_the_crd_prunes_are_not_written_again),
		cmocka_unit_test(the_family_and_counts_of_an_empty_pod_are_written_once_they_are_known),
		cmocka_unit_test(a_table_with_a_redo_log_is_reported_once),
		cmocka_unit_test(a_stall_is_written_under_the_same_message),
		cmocka_unit_test(a_report_names_the_pod_that_must_stop_first_until_its_drain_ends),
		cmocka_unit_test(a_new_writer_keeps_the_older_checkpoints_of_its_predecessor),
		cmocka_unit_test(checkpoints_that_the_crd_prunes_are_not_written_again_and_stay_at_risk),
		cmocka_unit_test(checkpoints_that_come_after_the_final_status_are_written_at_once),
		cmocka_unit_test(a_new_writer_keeps_the_risks_of_its_predecessor),
		cmocka_unit_test(a_writer_can_change_its_verdict_until_the_pod_may_stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
