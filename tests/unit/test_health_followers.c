/* When a drain knows that tables have followed their maintainer. */
#include "health/followers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static bool has_followers_after_departure(bool has_late_table)
{
	struct td_known_changefeed changefeed = {.has_maintainer_here = true};

	td_followers_note_departure(&changefeed);
	changefeed.has_maintainer_here = false;
	changefeed.has_tables_here = has_late_table;
	td_followers_note_drain(&changefeed);
	return changefeed.history.has_followers;
}

static void a_table_that_shows_only_after_its_maintainer_has_left_is_a_follower(void **state)
{
	(void)state;
	assert_true(has_followers_after_departure(true));
	assert_false(has_followers_after_departure(false));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_table_that_shows_only_after_its_maintainer_has_left_is_a_follower),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
