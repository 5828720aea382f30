/* What a resumer remembers of the records that it could not save. */
#include "autopause/unsaved.h"

#include "api/pause_field.h"
#include "base_test.h"

static struct td_unsaved unsaved;
static struct td_pause_store store;

/* Loads a report whose only pause has this state. */
static void load(const char *report, const char *state)
{
	td_pause_store_done(&store);
	(void)td_strlcpy_utf8(store.report, sizeof(store.report), report);
	store.object = json_pack("{s:{s:{s:[{s:s, s:s}]}}}", "status", "pause", "changefeeds", "changefeed",
				 "default/orders", "state", state);
	td_pause_field_read(td_pause_field_get(store.object), &store.record);
	assert_int_equal(store.record.count, 1);
}

static void fail_to_save_end(int64_t now_ms)
{
	store.record.at[0].state = TD_PAUSE_ENDED;
	td_unsaved_keep(&unsaved, &store, now_ms);
}

static void begin(void)
{
	td_unsaved_done(&unsaved);
	load("a", "Paused");
}

static void assert_restores(const char *report, const char *stored, int64_t since_ms, enum td_pause_state state)
{
	load(report, stored);
	assert_int_equal(td_unsaved_restore(&unsaved, &store), since_ms);
	assert_int_equal(store.record.at[0].state, state);
}

static void a_record_is_restored_with_the_time_of_its_first_failure(void **state)
{
	(void)state;
	begin();
	assert_restores("a", "Paused", 0, TD_PAUSE_PAUSED);
	td_unsaved_keep(&unsaved, &store, 1000);
	fail_to_save_end(2000);
	assert_restores("b", "Paused", 0, TD_PAUSE_PAUSED);
	assert_restores("a", "Paused", 1000, TD_PAUSE_ENDED);
	td_unsaved_forget(&unsaved, "a");
	assert_restores("a", "Paused", 0, TD_PAUSE_PAUSED);
}

static void another_daemons_save_voids_the_record(void **state)
{
	(void)state;
	begin();
	fail_to_save_end(1000);
	assert_restores("a", "Resuming", 0, TD_PAUSE_RESUMING);
	assert_restores("a", "Paused", 0, TD_PAUSE_PAUSED);
}

static void a_step_that_has_found_a_risk_is_not_remembered(void **state)
{
	(void)state;
	begin();
	td_lagging_list_add_risk(&store.risks, "default/orders", 7, TD_RISK_JUMP);
	fail_to_save_end(1000);
	assert_restores("a", "Paused", 0, TD_PAUSE_PAUSED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_record_is_restored_with_the_time_of_its_first_failure),
		cmocka_unit_test(another_daemons_save_voids_the_record),
		cmocka_unit_test(a_step_that_has_found_a_risk_is_not_remembered),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
