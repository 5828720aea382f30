/* Which copy of an object is the newest: the cache's, or that of the last response. */
#include "base_test.h"

#include "kube/version.h"

static void the_cache_wins_when_it_passes_the_response_or_goes_backwards(void **state)
{
	static const struct {
		const char *cached, *response, *then_cached, *newest;
	} cases[] = {
		{"8", "10", "9", "10"},
		{"8", "10", "11", "11"},
		/* etcd was restored, and the informer has listed again. */
		{"10", "10", "7", "7"},
		{"8", "10", "7", "7"},
		/* etcd was restored, and only the response shows it. */
		{"10", "7", "10", "7"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_known_version known = {0};
		bool cache_wins;

		assert_true(td_known_version_observe_cache(&known, cases[i].cached));
		td_known_version_set(&known, cases[i].response);
		cache_wins = td_known_version_observe_cache(&known, cases[i].then_cached);
		assert_string_equal(known.newest, cases[i].newest);
		assert_int_equal(cache_wins, strcmp(cases[i].newest, cases[i].response) != 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_cache_wins_when_it_passes_the_response_or_goes_backwards),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
