/* Implements hook_checksum.h. */
#include "api/hook_checksum.h"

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
