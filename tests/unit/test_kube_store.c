/* Objects by name, in order, what differs between two lists. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "api/drainrequest.h"
#include "api/pod.h"
#include "base/buf.h"
#include "kube/store.h"

#include "../simulation/random.h"

static struct td_kube_object *object_of(const char *name, const char *version)
{
	json_t *json = json_pack("{s:{s:s, s:s, s:s}}", "metadata", "name", name, "uid", "u", "resourceVersion", version);
	struct td_kube_object *object = td_kube_object_new(json, 3, NULL);

	assert_non_null(object);
	json_decref(json);
	return object;
}

static void put(struct td_store *store, const char *name, const char *version)
{
	free(td_store_put(store, object_of(name, version)));
}

static void object_keeps_its_names_and_room_for_a_value(void **state)
{
	json_t *json = json_pack("{s:{s:s}}", "metadata", "name", "a");
	struct td_kube_object *object = td_kube_object_new(json, 40, NULL);
	static const char zeros[40];

	(void)state;
	assert_string_equal(object->name, "a");
	assert_string_equal(object->uid, "");
	assert_string_equal(object->version, "");
	assert_memory_equal(object->value, zeros, 40);
	assert_int_equal((uintptr_t)object->value % sizeof(int64_t), 0);
	memset(object->value, 'x', 40); /* the sanitizer looks */
	assert_string_equal(object->name, "a");
	free(object);
	json_decref(json);
}

static void object_needs_a_name(void **state)
{
	static const char *const bad[] = {"{}", "{\"metadata\":{}}", "{\"metadata\":{\"name\":7}}",
					  "{\"metadata\":{\"name\":\"\"}}"};

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		json_t *json = json_loads(bad[i], 0, NULL);
		struct td_error err;

		assert_null(td_kube_object_new(json, 0, &err));
		assert_int_equal(err.code, TD_ERR_PROTOCOL);
		json_decref(json);
	}
}

static void store_keeps_one_object_of_each_name(void **state)
{
	struct td_store store = {0};
	struct td_kube_object *old, *taken;

	(void)state;
	put(&store, "b", "1");
	put(&store, "a", "2");
	put(&store, "c", "3");
	old = td_store_put(&store, object_of("b", "4"));
	assert_string_equal(old->version, "1");
	free(old);
	assert_int_equal(store.count, 3);
	assert_string_equal(td_store_get(&store, "b")->version, "4");
	assert_null(td_store_get(&store, "bb"));
	assert_null(td_store_take(&store, ""));
	taken = td_store_take(&store, "a");
	assert_string_equal(taken->name, "a");
	free(taken);
	assert_null(td_store_get(&store, "a"));
	assert_string_equal(store.objects[0]->name, "b");
	assert_string_equal(store.objects[1]->name, "c");
	td_store_done(&store);
	assert_int_equal(store.count, 0);
}

static void assert_objects_fit(size_t count, int name_length, size_t value_size)
{
	json_t *json = json_pack("{s:{s:o, s:o, s:s}}", "metadata", "name", json_sprintf("%0*d", name_length, 0), "uid",
				 json_sprintf("%036d", 0), "resourceVersion", "1234567890");
	struct td_store store = {0};
	struct td_error err;

	assert_null(td_store_put(&store, td_kube_object_new(json, value_size, &err)));
	assert_in_range(count, 1, (18u << 20) / store.bytes);
	td_store_done(&store);
	json_decref(json);
}

/* The figures are those of docs/reference/limits.md. */
static void the_documented_numbers_of_objects_fit_into_the_cache(void **state)
{
	(void)state;
	assert_objects_fit(33000, 22, sizeof(struct td_pod));
	assert_objects_fit(17000, 63, sizeof(struct td_drainrequest));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(object_keeps_its_names_and_room_for_a_value),
		cmocka_unit_test(object_needs_a_name),
		cmocka_unit_test(store_keeps_one_object_of_each_name),
		cmocka_unit_test(the_documented_numbers_of_objects_fit_into_the_cache),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
