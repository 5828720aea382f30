/* A false alarm is a fault. A life that is healthy, or that a pause protects, names the Warnings that it expects.
 * It gets no other Warning, and no finished report marks a changefeed as at risk. An open report may,
 * because it has the verdict for the case that its sidecar dies now. */
#include "judges.h"

#include <string.h>

void judge_alarms(const char *plural, const json_t *object)
{
	const char *expected = world.traits.expected_warnings;
	const char *reason = text_at(object, "reason");
	const json_t *lagging = node_at(object, "status.laggingChangefeeds");
	bool is_warning = is_equal(plural, "events") && is_equal(text_at(object, "type"), "Warning");

	if (is_warning && is_equal(reason, "RowsAtRisk"))
		sim_count("alarm: a Warning said that rows are at risk");
	if (!expected)
		return;
	if (is_warning && !strstr(expected, reason))
		sim_fail("alarm: an unexpected Warning %s: %s", reason, text_at(object, "message"));
	if (!node_at(object, "status.completionTime"))
		return;
	for (size_t i = 0; i < json_array_size(lagging); i++)
		if (json_is_true(node_at(json_array_get(lagging, i), "atRisk")))
			sim_fail("alarm: %s marks a changefeed that is not at risk", text_at(object, "metadata.name"));
}
