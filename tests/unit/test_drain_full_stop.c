/* When the pods show that a successor is due, and when a list of pods confirms that none has come. */
#include "base_test.h"
#include "informers.h"
#include "json_text.h"
#include "kube_peer.h"

#include "drain/full_stop.h"
#include "drain/live_pods.h"

struct test {
	struct peer peer;
	json_t *list;
	bool watch_fails;
};

/* Pod names between spaces. A name that begins with '+' is not terminating, and one with '*' is a Job's. */
static json_t *list_of(const char *names)
{
	json_t *items = json_array();
	char word[64];

	for (int length; sscanf(names, "%63s%n", word, &length) == 1; names += length) {
		const char *name = word + strspn(word, "+*");

		json_array_append_new(items,
				      json_pack("{s:{s:s, s:s, s:s*}, s:{s:s}}", "metadata", "name", name, "uid", name,
						"deletionTimestamp", name == word ? "2026-01-01T00:00:00Z" : NULL, "spec",
						"restartPolicy", word[0] == '*' ? "Never" : "Always"));
	}
	return json_pack("{s:{s:s}, s:o}", "metadata", "resourceVersion", "1", "items", items);
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;

	if (!strstr(request->uri, "watch=1"))
		peer_reply_json(request, 200, json_incref(test->list));
	else if (test->watch_fails)
		peer_refuse(request, 403, "Forbidden", "no");
	else
		peer_stream_begin(peer, request);
}

/* The caller frees the cache. */
static struct td_informer *cache_of(struct test *test, const char *names)
{
	static const struct td_informer_options options = {.resource = &td_pods,
							   .namespace_ = "ns",
							   .value_size = sizeof(struct td_pod),
							   .transform = td_pod_from_json,
							   .changed = informer_ignore_change,
							   .failed = informer_ignore_failure};
	struct td_informer *pods = td_informer_new(test->peer.loop, test->peer.client, &options);

	test->list = list_of(names);
	peer_run_for(&test->peer, 100);
	json_decref(test->list);
	return pods;
}

static void a_successor_is_due_when_its_owner_could_create_it(void **state)
{
	static const struct {
		const char *caches[4]; /* one after the other */
		bool is_on, is_due;
	} cases[] = {
		{{""}, false, false},
		{{"a-0 a-1 a-2"}, true, false},
		{{"a-0 a-1 a-2", "a-1 a-2"}, true, true},
		{{"a-0 a-1 a-2", "a-1 a-2", "a-2"}, true, true},
		{{"a-0 a-1 a-2", "a-0 a-2", "a-0"}, true, false},
		{{"a-9 a-10 a-11", "a-9 a-11"}, true, false},
		{{"a-9 a-10 a-11", "a-10 a-11"}, true, true},
		{{"a-1 a-2"}, true, false}, /* the ordinals may begin at 1 */
		{{"a-0 +a-1 +a-2", "a-1 a-2"}, true, false},
		{{"a-0 a-1 +a-2", "a-1 +a-2"}, false, false},
		{{"a-0 a-1 a-2", "a-1 a-2", "+a-0 a-1 a-2"}, false, false},
		{{"a-0 a-1 a-2", "a-1 a-2", "a-0 a-1 a-2"}, true, false},
		{{"a-0 a-1 a-2", "a-1 a-2", "+a-0 a-2", "a-0 a-2"}, true, false},
		{{"a-0 a-1 *job", "a-1 *job"}, true, true},
		{{"a-0 a-1 b-1", "a-1 b-1"}, true, false},
		{{"a-0 b-1 b-2", "b-1 b-2"}, true, false},
		{{"a-0 a-x1 a-x2", "a-0 a-x2"}, true, false},
		{{"a-x1 a-x2 b", "a-x1 b"}, true, true},
		{{"a-x1 a-x2 *job", "a-x1 a-x2"}, true, false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_full_stop stop = {0};

		for (size_t j = 0; j < COUNT(cases[i].caches) && cases[i].caches[j]; j++) {
			struct test test = {0};
			struct td_informer *pods;

			peer_start(&test.peer, on_request, &test);
			pods = cache_of(&test, cases[i].caches[j]);
			td_full_stop_observe(&stop, pods);
			KEEP_UNTIL_EXIT(pods);
			peer_stop(&test.peer);
		}
		if (stop.is_on != cases[i].is_on || stop.is_replacement_due != cases[i].is_due)
			fail_msg("case %zu: on %d, due %d", i, stop.is_on, stop.is_replacement_due);
	}
}

/* Takes ownership of the list. */
static bool is_confirmed(json_t *list, bool watch_fails, int64_t quiet_ms)
{
	struct test test = {.watch_fails = watch_fails};
	struct td_informer *pods;
	bool result;

	peer_start(&test.peer, on_request, &test);
	pods = cache_of(&test, "a-1 a-2");
	peer_run_for(&test.peer, quiet_ms);
	result = td_full_stop_is_confirmed(&(struct td_context){.pods = pods}, list);
	KEEP_UNTIL_EXIT(pods);
	peer_stop(&test.peer);
	json_decref(list);
	return result;
}

static void only_a_whole_list_and_a_working_watch_confirm(void **state)
{
	json_t *partial = list_of("a-1");

	(void)state;
	json_object_set_new(json_object_get(partial, "metadata"), "continue", json_string("token"));
	assert_true(is_confirmed(list_of("a-1 a-2 *job"), false, 1));
	assert_false(is_confirmed(list_of("a-1 a-2 +a-0"), false, 1));
	assert_false(is_confirmed(list_of(""), false, 1));
	assert_false(is_confirmed(parse("{'items':[{}]}"), false, 1));
	assert_false(is_confirmed(NULL, false, 1));
	assert_false(is_confirmed(partial, false, 1));
	assert_false(is_confirmed(list_of("a-1 a-2"), true, 1));
	assert_false(is_confirmed(list_of("a-1 a-2"), false, 90000));
}

static void a_list_shows_whether_the_cache_is_behind(void **state)
{
	static const char *const changed[] = {"a-1", "a-1 a-2", "a-1 +a-3", "+a-0 a-1 +a-2"};
	struct test test = {0};
	struct td_informer *pods;

	(void)state;
	peer_start(&test.peer, on_request, &test);
	pods = cache_of(&test, "a-1 +a-2");
	assert_int_equal(td_live_pods_compare(pods, NULL), TD_POD_CACHE_UNCHECKED);
	for (size_t i = 0; i < COUNT(changed); i++) {
		test.list = list_of(changed[i]);
		assert_int_equal(td_live_pods_compare(pods, test.list), TD_POD_CACHE_BEHIND);
		json_decref(test.list);
	}
	test.list = list_of("+a-0");
	td_informer_relist(pods);
	peer_run_for(&test.peer, 100);
	assert_int_equal(td_live_pods_compare(pods, test.list), TD_POD_CACHE_CURRENT);
	json_decref(test.list);
	KEEP_UNTIL_EXIT(pods);
	peer_stop(&test.peer);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_successor_is_due_when_its_owner_could_create_it),
		cmocka_unit_test(only_a_whole_list_and_a_working_watch_confirm),
		cmocka_unit_test(a_list_shows_whether_the_cache_is_behind),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
