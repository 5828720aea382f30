/* What a process holds: believed only when it still says after its metrics who it is. */
#include "ticdc_peer.h"

#define OTHER "8a20c4f7-15de-4be2-8f3c-6e71b2d40b02"
#define AFTER(id, more) {"GET /status", 200, JSON, "{'id':'" id "','is_owner':false" more "}"}
#define LIVENESS_OF(id, liveness)                                                                                           \
	{"GET /api/v1/status", 200, JSON, "{'id':'" id "','is_owner':false,'liveness':" liveness "}"}
#define METRICS_OF(text) {"GET /metrics", 200, METRICS, text}

#define NEW                                                                                                                 \
	"ticdc_changefeed_maintainer_counter{changefeed='orders',namespace='default'} 1\n"                                  \
	"ticdc_dispatcher_event_collector_registered_dispatcher_count 9\n"                                                  \
	"ticdc_dispatchermanager_table_dispatcher_count{changefeed='search',event_type='eventDispatcher',namespace="        \
	"'default'} 2\n"                                                                                                    \
	"ticdc_dispatchermanager_table_dispatcher_count{changefeed='orders',event_type='eventDispatcher',namespace="        \
	"'default'} 2\n"                                                                                                    \
	"ticdc_dispatchermanager_table_dispatcher_count{changefeed='orders',event_type='redoDispatcher',namespace="         \
	"'default'} 2\n"                                                                                                    \
	"ticdc_dispatchermanager_table_trigger_dispatcher_count{changefeed='orders',namespace='default'} 1\n"               \
	"ticdc_event_service_dispatcher_status_count{status='total'} 5\n"                                                   \
	"ticdc_owner_ownership_counter 0\n"
#define OLD                                                                                                                 \
	"ticdc_owner_ownership_counter 0\n"                                                                                 \
	"ticdc_processor_num_of_tables{changefeed='orders',namespace='default'} 2\n"                                        \
	"ticdc_processor_num_of_tables{changefeed='search',namespace='default'} 1\n"

static void a_process_is_read_whole_or_not_at_all(void **state)
{
	static const struct {
		struct rule rules[4];
		const char *read;
	} cases[] = {
		{{METRICS_OF(NEW), AFTER(ID, ",'liveness':2")}, ID " 2: 1 6 1 5 default/orders default/search"},
		{{METRICS_OF(OLD), AFTER(ID, ""), LIVENESS_OF(ID, "1")}, ID " 1: 0 3 0 0 default/orders default/search"},
		{{METRICS_OF(NEW), AFTER(OTHER, ",'liveness':0")}, "ERR"}, /* restarted meanwhile */
		{{METRICS_OF(OLD), AFTER(ID, ""), LIVENESS_OF(OTHER, "0")}, "ERR"},
		{{METRICS_OF(NEW), AFTER("", ",'liveness':0")}, "ERR"},		 /* not yet somebody */
		{{METRICS_OF(NEW), AFTER(ID, ""), LIVENESS_OF(ID, "0")}, "ERR"}, /* another architecture's metrics */
		{{METRICS_OF(OLD), AFTER(ID, ",'liveness':0")}, "ERR"},
		{{METRICS_OF(""), AFTER(ID, ",'liveness':0")}, "ERR"},
		{{{"GET /metrics", 200, "text/html", NEW}, AFTER(ID, ",'liveness':0")}, "ERR"},
		{{{"GET /metrics", 500, METRICS, NEW}, AFTER(ID, ",'liveness':0")}, "ERR"},
		{{{"GET /metrics", -1, NULL, NULL}, AFTER(ID, ",'liveness':0")}, "ERR"},
		{{METRICS_OF(NEW), {"*", 503, JSON, FAULT("x", "x")}}, "ERR"},
		{{METRICS_OF(NEW), {"*", -1, NULL, NULL}}, "ERR"},
	};
	struct peer *peer = *state;

	for (size_t i = 0; i < COUNT(cases); i++)
		if (strcmp(ask(peer, LOAD, cases[i].rules), cases[i].read) != 0)
			fail_msg("case %zu: \"%s\" (%s)", i, peer->got, peer->err.text);
}

static size_t changefeeds;

static void count_changefeeds(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	assert_int_equal(err->code, TD_OK);
	changefeeds = load->changefeed_counts[TD_WORK_DISPATCHERS];
	for (size_t i = 1; i < changefeeds; i++)
		assert_true(strcmp(load->changefeeds[TD_WORK_DISPATCHERS][i - 1],
				   load->changefeeds[TD_WORK_DISPATCHERS][i]) < 0);
	on_load(load, err, userdata);
}

#define CHECKPOINT(changefeed, tso)                                                                                         \
	"ticdc_dispatchermanager_checkpoint_ts{changefeed='" changefeed "',namespace='default'} " tso "\n"
#define LAG(changefeed, seconds)                                                                                            \
	"ticdc_dispatchermanager_checkpoint_ts_lag{changefeed='" changefeed "',namespace='default'} " seconds "\n"

static void check_dispatchers(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	static const struct td_dispatcher_counts expected[] = {
		{.all = 4, .redo = 2, .checkpoint_wall_ms = 1800000000000, .lag_ms = 12500}, {.all = 2}};

	assert_int_equal(err->code, TD_OK);
	assert_memory_equal(load->dispatchers, expected, sizeof(expected));
	on_load(load, err, userdata);
}

static void dispatchers_are_counted_for_each_changefeed(void **state)
{
	static const char metrics[] = NEW CHECKPOINT("orders", "4.718592e+17") CHECKPOINT("search", "1.8446744073709552e+19")
		CHECKPOINT("search", "NaN") CHECKPOINT("elsewhere", "4e+17") LAG("orders", "12.5") LAG("search", "-6.8e+10");
	const struct rule rules[] = {METRICS_OF(metrics), AFTER(ID, ",'liveness':0"), {0}};
	struct peer *peer = *state;

	peer->rules = rules;
	assert_non_null(td_ticdc_get_load(peer->client, &(struct td_ticdc_endpoint){.name = peer->address}, ID,
					  check_dispatchers, peer));
	peer_run(peer);
}

#define RESOLVED(changefeed, wall_ms)                                                                                       \
	"ticdc_owner_resolved_ts{changefeed='" changefeed "',keyspace_name='default'} " wall_ms "\n"

static void check_resolved_times(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	assert_int_equal(err->code, TD_OK);
	assert_int_equal(load->resolved_count, 1);
	assert_string_equal(load->resolved_times[0].changefeed, "default/elsewhere");
	assert_int_equal(load->resolved_times[0].wall_ms, 1800000000123);
	on_load(load, err, userdata);
}

static void a_resolved_time_counts_once_it_is_set(void **state)
{
	static const char metrics[] =
		NEW RESOLVED("elsewhere", "1.800000000123e+12") RESOLVED("orders", "0") RESOLVED("search", "NaN");
	const struct rule rules[] = {METRICS_OF(metrics), AFTER(ID, ",'liveness':0"), {0}};
	struct peer *peer = *state;

	peer->rules = rules;
	assert_non_null(td_ticdc_get_load(peer->client, &(struct td_ticdc_endpoint){.name = peer->address}, ID,
					  check_resolved_times, peer));
	peer_run(peer);
}

#define MAINTAINED(changefeed, wall_ms)                                                                                     \
	"ticdc_maintainer_checkpoint_ts{changefeed='" changefeed "',keyspace_name='default'} " wall_ms "\n"

static void check_maintainer_times(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	assert_int_equal(err->code, TD_OK);
	assert_int_equal(load->maintainer_time_count, 1);
	assert_string_equal(load->maintainer_times[0].changefeed, "default/elsewhere");
	assert_int_equal(load->maintainer_times[0].wall_ms, 1800000000123);
	on_load(load, err, userdata);
}

static void a_maintainers_checkpoint_counts_once_it_is_set(void **state)
{
	static const char metrics[] =
		NEW MAINTAINED("elsewhere", "1.800000000123e+12") MAINTAINED("orders", "0") MAINTAINED("search", "NaN");
	const struct rule rules[] = {METRICS_OF(metrics), AFTER(ID, ",'liveness':0"), {0}};
	struct peer *peer = *state;

	peer->rules = rules;
	assert_non_null(td_ticdc_get_load(peer->client, &(struct td_ticdc_endpoint){.name = peer->address}, ID,
					  check_maintainer_times, peer));
	peer_run(peer);
}

static void a_process_may_hold_10000_changefeeds(void **state)
{
	struct peer *peer = *state;
	struct td_buf text;

	td_buf_init(&text, 1 << 26);
	for (int i = 0; i < 100000; i++)
		assert_true(td_buf_append_format(&text, "ticdc_a_histogram_bucket{changefeed='%d',le='0.5'} %d\n", i, i));
	for (int i = 0; i < 20000; i++)
		assert_true(td_buf_append_format(
			&text, "ticdc_dispatchermanager_table_dispatcher_count{changefeed='cf-%d',namespace='default'} 1\n",
			i % 10000));
	assert_true(td_buf_append_str(&text, "ticdc_dispatcher_event_collector_registered_dispatcher_count 0\n"
					     "ticdc_owner_ownership_counter 0\n"));
	{
		const struct rule rules[] = {METRICS_OF(text.data), AFTER(ID, ",'liveness':0"), {0}};

		peer->rules = rules;
		assert_non_null(td_ticdc_get_load(peer->client, &(struct td_ticdc_endpoint){.name = peer->address}, ID,
						  count_changefeeds, peer));
		peer_run(peer);
	}
	assert_int_equal(changefeeds, 10000);
	td_buf_done(&text);
}

#define DISPATCHERS(changefeed, kind, count)                                                                                \
	"ticdc_dispatchermanager_table_dispatcher_count{changefeed='" changefeed "',event_type='" kind                      \
	"Dispatcher',namespace='default'} " #count "\n"

static void check_tables(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	assert_int_equal(err->code, TD_OK);
	assert_int_equal(td_work_counts_tables(&load->counts), 4 + 30 + 500);
	on_load(load, err, userdata);
}

static void a_table_counts_once_until_both_of_its_dispatchers_have_left(void **state)
{
	static const char metrics[] =
		NEW DISPATCHERS("a", "event", 30) DISPATCHERS("a", "redo", 10) DISPATCHERS("b", "redo", 500);
	const struct rule rules[] = {METRICS_OF(metrics), AFTER(ID, ",'liveness':0"), {0}};
	struct peer *peer = *state;

	peer->rules = rules;
	assert_non_null(
		td_ticdc_get_load(peer->client, &(struct td_ticdc_endpoint){.name = peer->address}, ID, check_tables, peer));
	peer_run(peer);
}

#define MANAGERS(changefeed, count)                                                                                         \
	"ticdc_dispatchermanagermanager_event_dispatcher_manager_count{changefeed='" changefeed                             \
	"',namespace='default'} " #count "\n"

static void check_managers(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	assert_int_equal(err->code, TD_OK);
	assert_int_equal(load->manager_count, 2);
	assert_string_equal(load->manager_changefeeds[0], "default/b");
	assert_string_equal(load->manager_changefeeds[1], "default/c");
	on_load(load, err, userdata);
}

static void a_dispatcher_manager_counts_until_it_is_removed(void **state)
{
	static const char metrics[] = NEW MANAGERS("a", 0) MANAGERS("b", 1) MANAGERS("c", NaN);
	const struct rule rules[] = {METRICS_OF(metrics), AFTER(ID, ",'liveness':0"), {0}};
	struct peer *peer = *state;

	peer->rules = rules;
	assert_non_null(td_ticdc_get_load(peer->client, &(struct td_ticdc_endpoint){.name = peer->address}, ID,
					  check_managers, peer));
	peer_run(peer);
}

#define SERIES(name, value) "ticdc_" name "{changefeed='a',namespace='default'} " #value "\n"
#define CLASSIC_MARKERS "ticdc_owner_ownership_counter 0\n"
#define MARKERS(registered) CLASSIC_MARKERS "ticdc_dispatcher_event_collector_registered_dispatcher_count " #registered "\n"
#define PROCESSOR SERIES("processor_schema_storage_gc_ts", 4e+17)
#define MAINTAINERS(count) SERIES("changefeed_maintainer_counter", count)
#define TABLES(count) SERIES("dispatchermanager_table_dispatcher_count", count)
#define TRIGGERS(count) SERIES("dispatchermanager_table_trigger_dispatcher_count", count)
#define DDLS SERIES("ddl_exec_running", 0)
#define OWN_CHECKPOINT CHECKPOINT("a", "4e+17")
#define NO_CHECKPOINT CHECKPOINT("a", "1.8446744073709552e+19")
#define MANAGER MANAGERS("a", 1)

struct gap_case {
	const char *claim;
	const char *metrics;
	unsigned missing;
	uint32_t maintainers;
	size_t managers;
	bool is_classic, may_hide_work;
};

static const struct gap_case *gap_case;

static void check_gaps(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	assert_int_equal(err->code, TD_OK);
	if (load->gaps.missing != gap_case->missing)
		fail_msg("%s: the set %u is missing", gap_case->claim, load->gaps.missing);
	assert_int_equal(load->counts.maintainers, gap_case->maintainers);
	assert_int_equal(load->changefeed_counts[TD_WORK_MAINTAINERS], gap_case->maintainers);
	assert_int_equal(load->manager_count, gap_case->managers);
	assert_int_equal(load->counts.may_hide_work, gap_case->may_hide_work);
	on_load(load, err, userdata);
}

static void an_absent_metric_is_missing_only_beside_a_witness(void **state)
{
	static const struct gap_case cases[] = {
		{"no classic changefeed runs", CLASSIC_MARKERS, .is_classic = true},
		{"a processor has no tables", CLASSIC_MARKERS PROCESSOR SERIES("processor_num_of_tables", 0),
		 .is_classic = true},
		{"a processor lacks its count", CLASSIC_MARKERS PROCESSOR, TD_METRIC_TABLES, .managers = 1,
		 .is_classic = true},
		{"no changefeed has ever run", MARKERS(0), .missing = 0},
		{"all changefeeds are paused", MARKERS(9) MAINTAINERS(0) MANAGERS("a", 0) DDLS, .missing = 0},
		{"the first sink is being opened", MARKERS(0) TABLES(0) TRIGGERS(0) CHECKPOINT("a", "0"), .missing = 0},
		{"no maintainer has ever been here", MARKERS(9) TABLES(2) TRIGGERS(0) OWN_CHECKPOINT DDLS MANAGER,
		 .managers = 1},
		{"a checkpoint shows tables", MARKERS(9) TRIGGERS(0) OWN_CHECKPOINT DDLS MANAGER, TD_METRIC_TABLES,
		 .managers = 1, .may_hide_work = true},
		{"or their end", MARKERS(9) TRIGGERS(0) NO_CHECKPOINT DDLS MANAGER, TD_METRIC_TABLES, .managers = 1},
		{"a trigger shows a maintainer", MARKERS(9) TABLES(0) TRIGGERS(1) OWN_CHECKPOINT DDLS MANAGER,
		 TD_METRIC_MAINTAINERS, 1, .managers = 1},
		{"a closing maintainer has no trigger", MARKERS(9) SERIES("maintainer_checkpoint_ts", 0),
		 TD_METRIC_MAINTAINERS, .maintainers = 1},
		{"a maintainer has a trigger", MARKERS(9) MAINTAINERS(1) TABLES(0) OWN_CHECKPOINT DDLS MANAGER,
		 TD_METRIC_TRIGGERS, 1, .managers = 1},
		{"a manager is open while it has series", MARKERS(9) TABLES(0) TRIGGERS(0) NO_CHECKPOINT DDLS,
		 TD_METRIC_MANAGERS, .managers = 1},
		{"tables have a checkpoint and a sink", MARKERS(9) TABLES(2) TRIGGERS(0) MANAGER,
		 TD_METRIC_CHECKPOINTS | TD_METRIC_DDLS, .managers = 1},
		{"v8.5.5 has no metric of DDLs",
		 MARKERS(9) SERIES("dispatchermanager_table_event_dispatcher_count", 2) TRIGGERS(0) OWN_CHECKPOINT MANAGER,
		 .managers = 1},
		{"a move has begun", MARKERS(9) SERIES("maintainer_total_operator_count", 3), .missing = TD_METRIC_MOVES},
		{"the log coordinator has both series",
		 MARKERS(9) SERIES("owner_resolved_ts", 0) SERIES("owner_resolved_ts_lag", 0), .missing = 0},
		{"or lacks the resolved times", MARKERS(9) SERIES("owner_resolved_ts_lag", 1),
		 .missing = TD_METRIC_RESOLVED_TIMES},
	};
	struct peer *peer = *state;

	for (gap_case = cases; gap_case < cases + COUNT(cases); gap_case++) {
		const struct rule classic[] = {METRICS_OF(gap_case->metrics), AFTER(ID, ""), LIVENESS_OF(ID, "0"), {0}};
		const struct rule native[] = {METRICS_OF(gap_case->metrics), AFTER(ID, ",'liveness':0"), {0}};

		peer->rules = gap_case->is_classic ? classic : native;
		assert_non_null(td_ticdc_get_load(peer->client, &(struct td_ticdc_endpoint){.name = peer->address}, ID,
						  check_gaps, peer));
		peer_run(peer);
	}
}

static void on_operators(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	struct peer *peer = userdata;
	size_t used = 0;

	for (size_t i = 0; i < load->operator_count; i++)
		ADD("%s %u %u, ", load->operators[i].changefeed, load->operators[i].begun, load->operators[i].added);
	ended(peer, err);
}

static void the_operators_of_each_changefeed_are_added_up_and_sorted(void **state)
{
	static const struct rule rules[] = {
		METRICS_OF(NEW "ticdc_maintainer_total_operator_count{changefeed='search',type='move'} 1\n"
			       "ticdc_maintainer_total_operator_count{changefeed='orders',type='move'} 2\n"
			       "ticdc_maintainer_total_operator_count{changefeed='search',type='add'} 3\n"
			       "ticdc_maintainer_total_operator_count{changefeed='search',type='split'} 4\n"),
		AFTER(ID, ",'liveness':0"),
		{0}};
	struct peer *peer = *state;

	peer->rules = rules;
	(void)td_ticdc_get_load(peer->client, &(struct td_ticdc_endpoint){.name = peer->address}, ID, on_operators, peer);
	peer_run(peer);
	assert_string_equal(peer->got, "orders 2 0, search 5 3, ");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(the_operators_of_each_changefeed_are_added_up_and_sorted),
		peer_test(a_process_is_read_whole_or_not_at_all),
		peer_test(dispatchers_are_counted_for_each_changefeed),
		peer_test(a_resolved_time_counts_once_it_is_set),
		peer_test(a_maintainers_checkpoint_counts_once_it_is_set),
		peer_test(an_absent_metric_is_missing_only_beside_a_witness),
		peer_test(a_process_may_hold_10000_changefeeds),
		peer_test(a_dispatcher_manager_counts_until_it_is_removed),
		peer_test(a_table_counts_once_until_both_of_its_dispatchers_have_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
