/* The metrics reader: the same reading at every cut, and no reading from anything that is not whole and good. */
#include "base_test.h"

#include "ticdc/metrics.h"

#define SENTINELS                                                                                                           \
	"ticdc_dispatcher_event_collector_registered_dispatcher_count 0\n"                                                  \
	"ticdc_owner_ownership_counter 0\n"

/* Old and new names side by side, both event types, both kernels' labels, escapes, comments, neighbours with like names. */
static const char scrape[] =
	"# HELP process_start_time_seconds Start time\n"
	"# TYPE process_start_time_seconds gauge\n"
	"process_start_time_seconds 1.76388123012e+09\n"
	"ticdc_changefeed_maintainer_counter{changefeed=\"a\",namespace=\"default\"} 1\n"
	"ticdc_changefeed_maintainer_counter{changefeed=\"b\",namespace=\"default\"} 0\n"
	"ticdc_changefeed_maintainer_counter{changefeed=\"c\",keyspace_name=\"ks\"} 1 1763881230120\n"
	"ticdc_dispatcher_event_collector_registered_dispatcher_count 4.2e+01\n"
	"ticdc_dispatchermanager_table_dispatcher_count{changefeed=\"a\",event_type=\"eventDispatcher\",namespace="
	"\"default\"} 10\n"
	"ticdc_dispatchermanager_table_dispatcher_count{changefeed=\"a\",event_type=\"redoDispatcher\",namespace="
	"\"default\"} 3\n"
	"ticdc_dispatchermanager_table_dispatcher_count{changefeed=\"b\",event_type=\"eventDispatcher\",namespace="
	"\"default\"} 0\n"
	"ticdc_dispatchermanager_table_event_dispatcher_count{event_type=\"}\\\" 9\",changefeed=\"c\",keyspace_name=\"ks\"} "
	"5\n"
	"ticdc_dispatchermanager_table_trigger_dispatcher_count{changefeed=\"a\",event_type=\"eventDispatcher\"} 1\n"
	"ticdc_dispatchermanager_table_trigger_event_dispatcher_count{changefeed=\"c\"} 2\n"
	"ticdc_dispatchermanager_table_dispatcher_count_total 999\n"
	"ticdc_event_service_dispatcher_count{cluster=\"1\"} -7\n"
	"ticdc_event_service_dispatcher_status_count{status=\"normal\"} 100\n"
	"ticdc_event_service_dispatcher_status_count{status=\"total\"} 17\n"
	"go_memstats_nan NaN\n"
	"ticdc_owner_ownership_counter 3.5\n"
	"ticdc_zzz{a=\"x\",b=\"\n"; /* garbage in a series that does not matter */

/* As text: maintainers, dispatchers, triggers, brokers and names; or "" and why. */
static const char *read_pieces(const char *text, size_t len, size_t piece, bool classic, char *why)
{
	static char read[512];
	struct td_ticdc_metrics metrics;
	struct td_work_counts counts;
	const char *flaw;
	size_t used = 0;

	td_ticdc_metrics_init(&metrics);
	for (size_t at = 0; at < len; at += piece)
		td_ticdc_metrics_feed(&metrics, text + at, len - at < piece ? len - at : piece);
	flaw = td_ticdc_metrics_finish(&metrics, classic, &counts);
	(void)snprintf(why, 200, "%s", flaw ? flaw : "");
	read[0] = '\0';
	if (!flaw)
		used = (size_t)snprintf(read, sizeof(read), "%u %u %u %u", counts.maintainers, counts.dispatchers,
					counts.triggers, counts.brokers);
	for (const char *name = td_buf_str(&metrics.names[TD_WORK_DISPATCHERS]);
	     !flaw && metrics.name_counts[TD_WORK_DISPATCHERS]--; name += strlen(name) + 1)
		used += (size_t)snprintf(read + used, sizeof(read) - used, " %s", name);
	td_ticdc_metrics_done(&metrics);
	return read;
}

static const char *read_text(const char *text, bool classic)
{
	char why[200];

	return read_pieces(text, strlen(text), strlen(text) + 1, classic, why);
}

static void metrics_read_the_same_at_every_cut(void **state)
{
	static const char right[] = "2 18 3 17 default/a default/a ks/c";
	size_t len = strlen(scrape);
	char why[200];

	(void)state;
	for (size_t piece = 1; piece <= len; piece++)
		assert_string_equal(read_pieces(scrape, len, piece, false, why), right);
	for (size_t cut = 0; cut < len; cut++) { /* and never less than there is when the end is missing */
		const char *read = read_pieces(scrape, cut, 7, false, why);

		assert_true(read[0] ? strcmp(read, right) == 0 : why[0] != '\0');
	}
}

static void metrics_that_prove_nothing_are_unknown(void **state)
{
	static const char *const texts[] = {
		"",
		"\n",
		"<html>not found</html>\n",
		"404 page not found",
		/* one sentinel only, or not at the end of a line */
		"ticdc_owner_ownership_counter 0\n",
		"ticdc_dispatcher_event_collector_registered_dispatcher_count 0\n",
		"ticdc_dispatcher_event_collector_registered_dispatcher_count 0\nticdc_owner_ownership_counter 0",
		SENTINELS "x",
		/* sentinels in comments, with like names, without a value */
		"# ticdc_owner_ownership_counter 0\nticdc_dispatcher_event_collector_registered_dispatcher_count 0\n",
		"ticdc_owner_ownership_counter_total 0\nticdc_dispatcher_event_collector_registered_dispatcher_count 0\n",
		"ticdc_owner_ownership_counter\nticdc_dispatcher_event_collector_registered_dispatcher_count 0\n",
		/* labels that do not end, or do not tell */
		"ticdc_changefeed_maintainer_counter{changefeed=\"a\" 0\n" SENTINELS,
		"ticdc_changefeed_maintainer_counter{changefeed=\"a} 0\n" SENTINELS,
		"ticdc_changefeed_maintainer_counter{changefeed=\"a\\\n" SENTINELS,
		"ticdc_changefeed_maintainer_counter{changefeed\n" SENTINELS,
		"ticdc_changefeed_maintainer_counter{changefeed=\n" SENTINELS,
		"ticdc_changefeed_maintainer_counter{\n" SENTINELS,
		"ticdc_event_service_dispatcher_status_count 0\n" SENTINELS,
		"ticdc_event_service_dispatcher_status_count{state=\"total\"} 0\n" SENTINELS,
		/* a sum beyond all */
		"ticdc_changefeed_maintainer_counter{a=\"1\"} 4294967295\nticdc_changefeed_maintainer_counter{a=\"2\"} "
		"1\n" SENTINELS,
	};

	(void)state;
	assert_string_equal(read_text(SENTINELS, false), "0 0 0 0"); /* an absent series is a zero in a good scrape */
	/* but for the broker's total: it was there once, or will be */
	assert_string_equal(
		read_text("ticdc_dispatcher_event_collector_registered_dispatcher_count 7\nticdc_owner_ownership_counter 0\n"
			  "ticdc_event_service_dispatcher_status_count{status=\"normal\"} 0\n",
			  false),
		"0 0 0 7");
	for (size_t i = 0; i < COUNT(texts); i++)
		if (read_text(texts[i], false)[0])
			fail_msg("took \"%s\"", texts[i]);
}

static void metrics_with_a_bad_value_are_unknown(void **state)
{
	static const char *const names[] = {
		"ticdc_changefeed_maintainer_counter{changefeed=\"a\"}",
		"ticdc_dispatchermanager_table_dispatcher_count{event_type=\"eventDispatcher\"}",
		"ticdc_dispatchermanager_table_event_dispatcher_count{event_type=\"redoDispatcher\"}",
		"ticdc_dispatchermanager_table_trigger_dispatcher_count{a=\"\"}",
		"ticdc_dispatchermanager_table_trigger_event_dispatcher_count{}",
		"ticdc_event_service_dispatcher_status_count{status=\"total\"}",
		"ticdc_dispatcher_event_collector_registered_dispatcher_count{}",
	};
	static const char *const values[] = {" NaN",	    " +Inf", " -Inf", " -1",	" 0.5",	  " 1e300", " 1e999",
					     " 4294967296", " 0x10", " 1_0",  " ",	"",	  " x",	    " 1 x",
					     " 1,0",	    " --1",  "1",     " \"1\"", " 0 NaN", " 1\r"};
	char text[512];

	(void)state;
	for (size_t i = 0; i < COUNT(names); i++) {
		for (size_t j = 0; j < COUNT(values); j++) {
			(void)snprintf(text, sizeof(text), "%s%s\n" SENTINELS, names[i], values[j]);
			if (read_text(text, false)[0])
				fail_msg("took %s", text);
		}
	}
}

/* A line of the given name that is longer than the limit, and has the name of a series where the limit is; then a good scrape. */
static const char *read_long_line(const char *name, size_t piece)
{
	static const char trap[] = "ticdc_changefeed_maintainer_counter 7 ";
	size_t size = TD_TICDC_LINE_MAX + 1000;
	char *text = malloc(size + 512), why[200];
	const char *read;

	assert_non_null(text);
	memset(text, 'x', size);
	memcpy(text, name, strlen(name));
	memcpy(text + TD_TICDC_LINE_MAX + 1, trap, strlen(trap));
	(void)snprintf(text + size, 512, "\"} 0\nticdc_changefeed_maintainer_counter{a=\"1\"} 2\n" SENTINELS);
	read = read_pieces(text, strlen(text), piece, false, why);
	free(text);
	return read;
}

static void metrics_skip_long_lines_unless_they_matter(void **state)
{
	static const size_t pieces[] = {1, 5, 17, 4096, TD_TICDC_LINE_MAX - 1, TD_TICDC_LINE_MAX, TD_TICDC_LINE_MAX + 1};

	(void)state;
	for (size_t i = 0; i < COUNT(pieces); i++) {
		assert_string_equal(read_long_line("some_histogram{le=\"", pieces[i]), "2 0 0 0");
		assert_string_equal(read_long_line("# HELP ticdc_changefeed_maintainer_counter ", pieces[i]), "2 0 0 0");
		assert_string_equal(read_long_line("ticdc_changefeed_maintainer_counter{changefeed=\"", pieces[i]), "");
	}
}

/* The classic family counts tables, and exports but one sentinel; where both architectures speak nobody is believed. */
static void metrics_of_the_classic_family_count_tables(void **state)
{
	static const struct {
		const char *text, *read;
	} cases[] = {
		{"ticdc_owner_ownership_counter 0\n", "0 0 0 0"},
		{"ticdc_owner_ownership_counter 7\nticdc_processor_num_of_tables{changefeed=\"x\",namespace=\"default\"} 3\n"
		 "ticdc_processor_num_of_tables{changefeed=\"y\",namespace=\"other\"} 4\n",
		 "0 7 0 0 default/x other/y"},
		{"ticdc_processor_num_of_tables{changefeed=\"x\"} 0\n", ""},
		{"ticdc_owner_ownership_counter 7\nticdc_processor_num_of_tables{changefeed=\"x\"} NaN\n", ""},
		{"ticdc_owner_ownership_counter 7\nticdc_processor_num_of_tables{changefeed=\"x\"} -1\n", ""},
		{"ticdc_owner_ownership_counter 7\nticdc_dispatcher_event_collector_registered_dispatcher_count 0\n", ""},
		{"ticdc_owner_ownership_counter 7\nticdc_changefeed_maintainer_counter{changefeed=\"x\"} 0\n", ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++)
		assert_string_equal(read_text(cases[i].text, true), cases[i].read);
}

/* 200,000 changefeeds with names of 60 characters: all are counted, and as many named as fit. */
static void metrics_need_bounded_memory(void **state)
{
	struct td_ticdc_metrics metrics;
	struct td_work_counts counts;
	char line[256];

	(void)state;
	td_ticdc_metrics_init(&metrics);
	for (int i = 0; i < 200000; i++) {
		int len = snprintf(
			line, sizeof(line),
			"ticdc_dispatchermanager_table_dispatcher_count{changefeed=\"%060d\",namespace=\"default\"} 1\n", i);

		td_ticdc_metrics_feed(&metrics, line, (size_t)len);
	}
	td_ticdc_metrics_feed(&metrics, SENTINELS, strlen(SENTINELS));
	assert_null(td_ticdc_metrics_finish(&metrics, false, &counts));
	assert_int_equal(counts.dispatchers, 200000);
	assert_int_equal(metrics.name_counts[TD_WORK_DISPATCHERS], TD_TICDC_NAMES_MAX / (strlen("default/") + 60 + 1));
	assert_true(metrics.names[TD_WORK_DISPATCHERS].cap <= TD_TICDC_NAMES_MAX + 1 &&
		    metrics.line.cap <= TD_TICDC_LINE_MAX + 1);
	td_ticdc_metrics_done(&metrics);
}

static void only_valid_counts_of_moves_are_kept_and_none_spoils_a_scrape(void **state)
{
	static const char text[] = "ticdc_maintainer_created_count{changefeed=\"a\",mode=\"default\",type=\"add\"} 9\n"
				   "ticdc_maintainer_created_count{changefeed=\"a\",mode=\"redo\",type=\"move\"} 7\n"
				   "ticdc_maintainer_created_count{changefeed=\"b\",type=\"move\"} -1\n"
				   "ticdc_maintainer_created_count{changefeed=\"c\",type=\"move\"} NaN\n"
				   "ticdc_maintainer_created_count{changefeed=\"d\",type=\"move\"} 0\n"
				   "ticdc_maintainer_created_count{type=\"move\"} 3\n" SENTINELS;
	struct td_ticdc_metrics metrics;
	const struct td_operator_counts *moves;

	(void)state;
	assert_string_equal(read_text(text, false), "0 0 0 0");
	td_ticdc_metrics_init(&metrics);
	td_ticdc_metrics_feed(&metrics, text, strlen(text));
	moves = (const void *)metrics.operators.data;
	assert_int_equal(metrics.operators.len, 2 * sizeof(*moves));
	assert_int_equal(moves[0].unfinished, 7);
	assert_string_equal(moves[1].changefeed, "d");
	td_ticdc_metrics_done(&metrics);
}

static void a_split_counts_as_a_move_but_a_removal_does_not(void **state)
{
	static const char text[] = "ticdc_maintainer_created_count{changefeed=\"a\",type=\"remove\"} 9\n"
				   "ticdc_maintainer_created_count{changefeed=\"a\",type=\"split\"} 2\n";
	struct td_ticdc_metrics metrics;
	const struct td_operator_counts *moves;

	(void)state;
	td_ticdc_metrics_init(&metrics);
	td_ticdc_metrics_feed(&metrics, text, strlen(text));
	moves = (const void *)metrics.operators.data;
	assert_int_equal(metrics.operators.len, sizeof(*moves));
	assert_int_equal(moves[0].unfinished, 2);
	td_ticdc_metrics_done(&metrics);
}

static void a_maintainers_totals_and_a_sinks_ddls_are_read(void **state)
{
	static const char text[] = "ticdc_ddl_execution{changefeed=\"a\",ddl_type=\"create table\"} 4\n"
				   "ticdc_maintainer_total_operator_count{changefeed=\"a\",type=\"add\"} 3\n"
				   "ticdc_maintainer_total_operator_count{changefeed=\"a\",type=\"move\"} 2\n"
				   "ticdc_maintainer_total_operator_count{changefeed=\"a\",type=\"remove\"} 9\n";
	struct td_ticdc_metrics metrics;
	const struct td_operator_counts *lines;

	(void)state;
	td_ticdc_metrics_init(&metrics);
	td_ticdc_metrics_feed(&metrics, text, strlen(text));
	lines = (const void *)metrics.operators.data;
	assert_int_equal(metrics.operators.len, 3 * sizeof(*lines));
	assert_int_equal(lines[0].ddls, 4);
	assert_int_equal(lines[1].added, 3);
	assert_int_equal(lines[2].begun, 2);
	td_ticdc_metrics_done(&metrics);
}

#define MARKER "ticdc_owner_ownership_counter 0\n"
#define TABLES "ticdc_processor_num_of_tables 7\n"
#define BUCKET "ticdc_sink_txn_worker_flush_duration_bucket{changefeed=\"a\",le=\"1\"} 1\n"
#define LARGE (2 * TD_TICDC_SURPLUS_MAX)

static void a_read_ends_early_only_far_behind_all_needed_metrics(void **state)
{
	static const struct {
		const char *claim, *head, *repeated;
		size_t bytes;
		const char *tail, *read;
	} cases[] = {
		{"a large rest is not read", MARKER TABLES, "# HELP\n" BUCKET, LARGE, TABLES "cut", "0 7 0 0"},
		{"a short rest must be whole", MARKER TABLES, BUCKET, LARGE / 4, "cut", ""},
		{"a metric in a short rest counts", MARKER, BUCKET, LARGE / 4, TABLES, "0 7 0 0"},
		{"the marker is awaited", "", BUCKET, LARGE, MARKER TABLES, "0 7 0 0"},
		{"earlier names are read", MARKER, "ticdc_owner_status 0\n", LARGE, TABLES, "0 7 0 0"},
		{"so is the last needed name", MARKER, "ticdc_scheduler_slow_table_id{} 1\n", LARGE, "cut", ""},
		{"so is a scrape that is not sorted", MARKER, BUCKET "go_threads 1\n", LARGE, TABLES, "0 7 0 0"},
	};
	char why[200];

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_buf text;

		td_buf_init(&text, 2 * LARGE);
		assert_true(td_buf_append_str(&text, cases[i].head));
		while (text.len < cases[i].bytes)
			assert_true(td_buf_append_str(&text, cases[i].repeated));
		assert_true(td_buf_append_str(&text, cases[i].tail));
		for (size_t piece = 13; piece < 8 * LARGE; piece *= 1000)
			if (strcmp(read_pieces(text.data, text.len, piece, true, why), cases[i].read) != 0)
				fail_msg("%s, in pieces of %zu bytes: %s", cases[i].claim, piece, why);
		td_buf_done(&text);
	}
}

#define OPERATION(details, operation, result, value)                                                                        \
	"ticdc_owner_changefeed_operation_time{changefeed=\"bench-0\",details=\"" details "\",error=\"\",event_id=\"4\","   \
	"namespace=\"default\",operation=\"" operation "\",result=\"" result "\",username=\"anonymous\"} " value "\n"
#define RESUME_DETAILS "overwrite_checkpoint_ts=false new_checkpoint_ts=471653566767300608"

static void only_a_resume_or_a_second_pause_that_has_succeeded_is_an_intervention(void **state)
{
	static const struct {
		const char *line;
		size_t count;
	} cases[] = {
		{OPERATION("previous_state=stopped", "pause", "success", "1.799215575702e+12"), 1},
		{OPERATION(RESUME_DETAILS, "resume", "success", "1.799215575702e+12"), 1},
		{OPERATION("previous_state=normal", "pause", "success", "1.799215575702e+12"), 0},
		{OPERATION("previous_state=stopped", "delete", "success", "1.799215575702e+12"), 0},
		{OPERATION("previous_state=stopped", "pause", "failed", "1.799215575702e+12"), 0},
		{OPERATION(RESUME_DETAILS, "resume", "failed", "1.799215575702e+12"), 0},
		{OPERATION(RESUME_DETAILS, "resume", "success", "0"), 0},
		{OPERATION(RESUME_DETAILS, "resume", "success", "NaN"), 0},
		{OPERATION(RESUME_DETAILS, "resume", "success", "1e+300"), 0},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_changefeed_time *times;
		struct td_ticdc_metrics metrics;
		struct td_work_counts counts;

		td_ticdc_metrics_init(&metrics);
		td_ticdc_metrics_feed(&metrics, cases[i].line, strlen(cases[i].line));
		td_ticdc_metrics_feed(&metrics, scrape, strlen(scrape));
		assert_null(td_ticdc_metrics_finish(&metrics, false, &counts));
		times = (const void *)metrics.interventions.data;
		if (metrics.interventions.len != cases[i].count * sizeof(*times))
			fail_msg("%s", cases[i].line);
		if (cases[i].count) {
			assert_string_equal(times[0].changefeed, "default/bench-0");
			assert_int_equal(times[0].wall_ms, 1799215575702);
		}
		td_ticdc_metrics_done(&metrics);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(metrics_read_the_same_at_every_cut),
		cmocka_unit_test(metrics_that_prove_nothing_are_unknown),
		cmocka_unit_test(metrics_with_a_bad_value_are_unknown),
		cmocka_unit_test(metrics_skip_long_lines_unless_they_matter),
		cmocka_unit_test(metrics_of_the_classic_family_count_tables),
		cmocka_unit_test(a_read_ends_early_only_far_behind_all_needed_metrics),
		cmocka_unit_test(metrics_need_bounded_memory),
		cmocka_unit_test(only_valid_counts_of_moves_are_kept_and_none_spoils_a_scrape),
		cmocka_unit_test(a_maintainers_totals_and_a_sinks_ddls_are_read),
		cmocka_unit_test(a_split_counts_as_a_move_but_a_removal_does_not),
		cmocka_unit_test(only_a_resume_or_a_second_pause_that_has_succeeded_is_an_intervention),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
