/* Reviews as bytes: what is refused, and what the API server gets back. */
#include "webhook/review.h"

#include "base/json.h"

#include "json_text.h"

#include <openssl/evp.h>

static json_t *new_review(void)
{
	return parse("{'request': {'uid': 'u', 'operation': 'CREATE', 'namespace': 'ns', 'name': 'p-0',"
		     " 'object': {'metadata': {}, 'spec': {'containers': [{'name': 'ticdc'}], 'initContainers': []}}}}");
}

/* Takes root. */
static bool init(struct td_review *review, json_t *root)
{
	char *body = json_dumps(root, JSON_COMPACT);
	struct td_error err;
	bool is_valid = td_review_init(review, body, strlen(body), &err);

	free(body);
	json_decref(root);
	return is_valid;
}

static bool is_accepted(json_t *root)
{
	struct td_review review;

	if (!init(&review, root))
		return false;
	td_review_done(&review);
	return true;
}

static json_t *respond(json_t *root, const char *templates_text)
{
	json_t *templates = parse(templates_text);
	struct td_review review;
	enum td_mutation mutation;
	json_t *response;
	char *text;

	assert_true(init(&review, root));
	assert_true(td_review_needs_templates(&review));
	text = td_review_respond(&review, templates, &mutation);
	response = json_loads(text, 0, NULL);
	assert_true(td_json_string_equals(response, "response.uid", "u"));
	assert_true(json_is_true(td_json_get_path(response, "response.allowed")));
	free(text);
	td_review_done(&review);
	json_decref(templates);
	return response;
}

static void unchanged_pod_is_allowed_without_a_patch(void **state)
{
	json_t *response = respond(new_review(), "[]");

	(void)state;
	assert_null(td_json_get_path(response, "response.patch"));
	json_decref(response);
}

static void changed_pod_comes_as_a_patch(void **state)
{
	json_t *response = respond(new_review(), "[{'spec': {'containerName': 'ticdc', 'sidecar': {'name': 's'}}}]");
	const char *base64 = td_json_get_string(response, "response.patch");
	unsigned char text[1024] = "";
	json_t *patch;

	(void)state;
	assert_true(td_json_string_equals(response, "response.patchType", "JSONPatch"));
	assert_in_range(strlen(base64), 1, sizeof(text));
	assert_true(EVP_DecodeBlock(text, (const unsigned char *)base64, (int)strlen(base64)) > 0);
	patch = json_loads((const char *)text, 0, NULL);
	assert_non_null(td_json_find(patch, "path", "/metadata/annotations"));
	assert_non_null(
		td_json_find_by_name(td_json_get_path(td_json_find(patch, "path", "/spec"), "value.containers"), "s"));
	json_decref(patch);
	json_decref(response);
}

static void containers_have_a_limit(void **state)
{
	(void)state;
	for (int count = TD_REVIEW_CONTAINERS_MAX; count <= TD_REVIEW_CONTAINERS_MAX + 1; count++) {
		json_t *root = new_review();

		for (int i = 1; i < count; i++)
			json_array_append_new(td_json_get_path(root, "request.object.spec.initContainers"), json_object());
		assert_int_equal(is_accepted(root), count == TD_REVIEW_CONTAINERS_MAX);
	}
}

static void what_no_api_server_sends_is_refused(void **state)
{
	char too_long[255] = "";
	const char *const fields[][2] = {
		{"object", "a pod"}, {"namespace", ""}, {"namespace", ".."}, {"namespace", too_long}, {"name", too_long},
	};

	(void)state;
	memset(too_long, 'a', sizeof(too_long) - 1);
	assert_true(is_accepted(new_review()));
	assert_false(is_accepted(parse("{}")));
	for (size_t i = 0; i < COUNT(fields); i++) {
		json_t *root = new_review();

		json_object_set_new(td_json_get_path(root, "request"), fields[i][0], json_string(fields[i][1]));
		assert_false(is_accepted(root));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unchanged_pod_is_allowed_without_a_patch),
		cmocka_unit_test(changed_pod_comes_as_a_patch),
		cmocka_unit_test(containers_have_a_limit),
		cmocka_unit_test(what_no_api_server_sends_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
