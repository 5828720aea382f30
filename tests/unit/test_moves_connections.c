/* When a spent connection is free again. */
#include "base_test.h"

#include "moves/connections.h"

static void a_connection_is_free_again_after_95_s(void **state)
{
	struct td_connections connections = {.share = 400};

	(void)state;
	td_connections_spend(&connections, 300, 1000);
	td_connections_spend(&connections, 60, 50000);
	assert_int_equal(td_connections_left(&connections, 95999), 40);
	assert_int_equal(td_connections_left(&connections, 96000), 340);
	td_connections_spend(&connections, 1, 96000);
	assert_int_equal(td_connections_left(&connections, 96000), 339);
	connections.share = 33;
	assert_int_equal(td_connections_left(&connections, 96000), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_connection_is_free_again_after_95_s),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
