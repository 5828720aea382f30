/* Whether a pod of release 0.2 has all of a template's text. */
#include "json_text.h"

#include "base/json.h"
#include "controller/legacy_compare.h"

#define TEMPLATE                                                                                                            \
	"{'spec': {'containerName': 'ticdc', 'terminationGracePeriodSeconds': 600, 'hook': ['curl', 'Pod: $(POD)'], "       \
	"'imagePullSecrets': [{'name': 'pull'}], 'volumes': [{'name': 'ticdc-drain-token', 'secret': {'secretName': 's', "  \
	"'optional': true}}], 'sidecar': {'name': 'ticdc-drain', 'image': 'new', 'imagePullPolicy': 'Always', "             \
	"'livenessProbe': {'periodSeconds': 30}, 'args': ['--cluster=a', '--drain-api'], 'env': [{'name': 'A', 'value': "   \
	"'1'}], 'resources': {'limits': {'memory': '1024Mi', 'cpu': '0.1'}}}}}"
#define POD                                                                                                                 \
	"{'metadata': {'name': 'ticdc-1', 'namespace': 'ns'}, 'spec': {'terminationGracePeriodSeconds': 900, "              \
	"'imagePullSecrets': [{'name': 'x'}, {'name': 'pull'}], 'volumes': [{'name': 'data'}, {'name': "                    \
	"'ticdc-drain-token', "                                                                                             \
	"'secret': {'secretName': 's', 'optional': true, 'defaultMode': 420}}], 'containers': [{'name': 'ticdc', "          \
	"'lifecycle': {'preStop': {'exec': {'command': ['curl', 'Pod: ns/ticdc-1']}}}}, {'name': 'ticdc-drain', 'image': "  \
	"'old', 'args': ['--cluster=b', '--drain-api'], 'env': [{'name': 'A', 'value': '1'}, {'name': 'B'}], 'resources': " \
	"{'limits': {'memory': '1Gi', 'cpu': '100m'}}}]}}"

static bool is_alike(const char *pod)
{
	json_t *template = parse(TEMPLATE), *object = parse(pod);
	bool alike = td_template_is_alike(template, object);

	json_decref(template);
	json_decref(object);
	return alike;
}

/* The pod, with one part of its text changed. */
static bool is_alike_with(const char *part, const char *other)
{
	const char *at = strstr(POD, part);
	char text[2000];

	assert_non_null(at);
	(void)snprintf(text, sizeof(text), "%.*s%s%s", (int)(at - POD), POD, other, at + strlen(part));
	return is_alike(text);
}

static void image_probes_and_settings_do_not_count(void **state)
{
	(void)state;
	assert_true(is_alike(POD));
	assert_true(is_alike_with("'Pod: ns/ticdc-1'", "'Pod: ns/'")); /* made without a name */
}

static void all_else_does(void **state)
{
	static const char *const changes[][2] = {
		{"900", "300"},
		{"'curl'", "'wget'"},
		{"'Pod: ns/ticdc-1'", "'Host: ns/ticdc-1'"},
		{"'pull'", "'push'"},
		{"'secretName': 's'", "'secretName': 't'"},
		{"'--drain-api'", "'--other'"},
		{"'value': '1'", "'value': '2'"},
		{"'1Gi'", "'2Gi'"},
		{"'100m'", "'200m'"},
		{"'name': 'ticdc-drain', ", "'name': 'other', "},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(changes); i++)
		if (is_alike_with(changes[i][0], changes[i][1]))
			fail_msg("%s instead of %s", changes[i][1], changes[i][0]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(image_probes_and_settings_do_not_count),
		cmocka_unit_test(all_else_does),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
