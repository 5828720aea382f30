/* Which images count as kept by an upgrade, and what the status then says. */
#include "base_test.h"

#include "controller/status/kept_image.h"

static const char *message_for(const char *image, const char *chart_version)
{
	static char message[1024];
	struct td_sidecartemplate template = {.release.name = "drain"};

	(void)snprintf(template.image, sizeof(template.image), "%s", image);
	(void)snprintf(template.release.chart_version, sizeof(template.release.chart_version), "%s", chart_version);
	(void)snprintf(message, sizeof(message), "done");
	td_kept_image_append(&template, "db", message, sizeof(message));
	return message;
}

static void only_a_version_below_the_charts_is_named(void **state)
{
	static const struct {
		const char *image, *chart;
		bool is_named;
	} cases[] = {
		{"r/d:0.4.0", "0.5.0", true},	     {"r:5000/d:v0.4.0", "0.5.0", true}, {"r/d:0.9.0", "0.10.0", true},
		{"r/d:0.4.0", "0.5.0-rc.1", true},   {"r/d:0.5.0", "0.5.0", false},	 {"r/d:0.5.0", "0.5.0-rc.1", false},
		{"r/d:0.10.0", "0.9.0", false},	     {"r/d:latest", "0.5.0", false},	 {"r/d:0.4.0-own", "0.5.0", false},
		{"r/d:0.4", "0.5.0", false},	     {"r/d:v", "0.5.0", false},		 {"r:5000/d", "0.5.0", false},
		{"r/d@sha256:0123", "0.5.0", false}, {"r/d:0.4.0", "", false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++)
		if ((strcmp(message_for(cases[i].image, cases[i].chart), "done") != 0) != cases[i].is_named)
			fail_msg("%s with the chart %s", cases[i].image, cases[i].chart);
}

static void the_cure_pins_no_tag(void **state)
{
	(void)state;
	assert_string_equal(message_for("r/d:0.4.0", "0.5.0"),
			    "done. Note: the chart is 0.5.0, but the value image.tag keeps the image at 0.4.0. "
			    "Unless that is intended, clear image.tag. "
			    "Run: helm upgrade drain \"${CHART:-oci://$REGISTRY/charts/ticdc-drain}\" --version "
			    "0.5.0 -n db --reset-then-reuse-values --set-string 'image.tag='");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_version_below_the_charts_is_named),
		cmocka_unit_test(the_cure_pins_no_tag),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
