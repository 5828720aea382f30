/* Which ports and TLS names a call tries, and after which errors. */
#include "ticdc/route.h"

#include "base_test.h"

#include <errno.h>

static const struct td_error refused = {.code = TD_ERR_CONNECT, .sys_errno = ECONNREFUSED};
static const struct td_error wrong_name = {.code = TD_ERR_CONNECT, .cause = TD_ERROR_CAUSE_WRONG_NAME};

static struct td_ticdc_route route_of(uint16_t port, const char *host, unsigned name_index)
{
	struct td_ticdc_fallbacks fallbacks = {.port = port};
	const struct td_ticdc_endpoint endpoint = {
		.name = "127.0.0.1:8300", .connect_to = "[fd00::7]:8300", .fallbacks = &fallbacks};
	struct td_ticdc_route route;

	strcpy(fallbacks.host, host);
	td_ticdc_route_init(&route, &endpoint, name_index);
	return route;
}

static void a_refused_port_leads_to_the_second_port_once(void **state)
{
	struct td_ticdc_route route = route_of(8301, "", 0);

	(void)state;
	assert_true(td_ticdc_route_advance(&route, &refused));
	assert_string_equal(route.name, "127.0.0.1:8301");
	assert_string_equal(route.connect_to, "[fd00::7]:8301");
	assert_false(td_ticdc_route_advance(&route, &refused));
}

static void the_second_ip_gets_the_same_ports_in_the_same_order(void **state)
{
	static const char *const addresses[] = {"127.0.0.1:8300", "127.0.0.1:8301", "[fd00::7]:8300", "[fd00::7]:8301"};

	(void)state;
	for (int ip_is_name = 0; ip_is_name < 2; ip_is_name++) {
		const struct td_ticdc_fallbacks fallbacks = {.port = 8301, .ip = "fd00::7", .ip_is_name = ip_is_name};
		const struct td_ticdc_endpoint endpoint = {
			.name = addresses[0], .connect_to = addresses[0], .fallbacks = &fallbacks};
		struct td_ticdc_route route;

		td_ticdc_route_init(&route, &endpoint, 0);
		for (size_t i = 0; i < COUNT(addresses); i++) {
			assert_string_equal(route.connect_to, addresses[i]);
			assert_string_equal(route.name, addresses[ip_is_name ? i : i % 2]);
			assert_int_equal(td_ticdc_route_advance(&route, &refused), i + 1 < COUNT(addresses));
		}
	}
}

static void each_name_is_tried_once_from_the_name_that_worked_last(void **state)
{
	static const char *const names[] = {"a.b.c:8300", "a.b.c.svc.cluster.local:8300", "127.0.0.1:8300",
					    "a.b.c.svc:8300"};
	struct td_ticdc_route route = route_of(0, "a.b.c", 2);

	(void)state;
	for (size_t i = 0; i < COUNT(names); i++) {
		assert_string_equal(route.name, names[i]);
		assert_string_equal(route.connect_to, "[fd00::7]:8300");
		assert_int_equal(td_ticdc_route_advance(&route, &wrong_name), i + 1 < COUNT(names));
	}
}

static void without_a_dns_name_only_the_endpoints_name_counts(void **state)
{
	struct td_ticdc_route route = route_of(0, "", 2);

	(void)state;
	assert_string_equal(route.name, "127.0.0.1:8300");
	assert_false(td_ticdc_route_advance(&route, &wrong_name));
}

static void no_other_error_repeats_a_request(void **state)
{
	static const struct td_error errors[] = {
		{.code = TD_OK},
		{.code = TD_ERR_CONNECT, .sys_errno = ETIMEDOUT},
		{.code = TD_ERR_CONNECT, .text = "SSL certificate problem: unable to get local issuer certificate"},
		{.code = TD_ERR_TRANSPORT, .sys_errno = ECONNREFUSED, .cause = TD_ERROR_CAUSE_WRONG_NAME},
	};
	struct td_ticdc_route route = route_of(8301, "a.b.c", 0);

	(void)state;
	for (size_t i = 0; i < COUNT(errors); i++)
		assert_false(td_ticdc_route_advance(&route, &errors[i]));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_refused_port_leads_to_the_second_port_once),
		cmocka_unit_test(the_second_ip_gets_the_same_ports_in_the_same_order),
		cmocka_unit_test(each_name_is_tried_once_from_the_name_that_worked_last),
		cmocka_unit_test(without_a_dns_name_only_the_endpoints_name_counts),
		cmocka_unit_test(no_other_error_repeats_a_request),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
