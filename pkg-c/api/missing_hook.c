/* Implements missing_hook.h. */
#include "api/missing_hook.h"

#include "api/drain_phrases.h"
#include "base/hash.h"
#include "base/json.h"

#include <string.h>

#define POD_HEADER "Pod: "

static void add_word(struct td_cksum *sum, const char *word)
{
	td_cksum_add(sum, word);
	td_cksum_add(sum, " ");
}

uint32_t td_hook_checksum(const json_t *container)
{
	struct td_cksum sum = {0};
	const json_t *item;
	size_t i;

	add_word(&sum, td_json_get_string_or(container, "image", ""));
	json_array_foreach (td_json_get_path(container, "lifecycle.preStop.exec.command"), i,
			    item) {
		const char *word = json_string_value(item);

		if (word && strncmp(word, POD_HEADER, strlen(POD_HEADER)) != 0)
			add_word(&sum, word);
	}
	return td_cksum_result(sum);
}

/* True if TiCDC's early end is all that went wrong. Other results have a cause of their own. */
static bool is_cut_short(const struct td_core *core)
{
	if (core->state == TD_STATE_UNRESPONSIVE)
		return td_core_has_stopped_listening(core);
	return core->state == TD_STATE_DIED || core->state == TD_STATE_GONE;
}

void td_missing_hook_describe(const struct td_core *core, const char *pod, uint32_t checksum,
			      struct td_drain_status *status)
{
	char work[96];

	status->is_fault = true;
	status->is_hook_missing = true;
	status->hook_checksum = checksum;
	if (status->phase == TD_PHASE_DRAINED)
		set_message(status,
			    "%s was empty in time, but " TD_MISSING_HOOK_FACT
			    ", so the next pod may stop with its work. " TD_MISSING_HOOK_CURE,
			    pod);
	else if (!is_cut_short(core))
		set_message(status, "%s. Also, " TD_MISSING_HOOK, status->message);
	else if (td_drain_holds_work(core))
		set_message(status,
			    "%s stops UNDRAINED: " TD_MISSING_HOOK_FACT
			    ". %s. " TD_MISSING_HOOK_CURE,
			    pod, td_drain_format_last_read(core, work));
	else
		set_message(status, "%s stops, possibly undrained: " TD_MISSING_HOOK, pod);
}
