/* Implements shortcut.h. */
#include "ticdc/shortcut.h"

#include "base/hash.h"
#include "base/text.h"

#include <string.h>

/* After this time without a confirmation, the address may belong to another pod. */
constexpr int64_t VALID_MS = 30000;

uint64_t td_shortcut_key(const struct td_ticdc_endpoint *endpoint)
{
	char text[2 * TD_ADDRESS_MAX];

	td_snprintf_utf8(text, sizeof(text), "%s %s", endpoint->name ? endpoint->name : "",
			 endpoint->connect_to ? endpoint->connect_to : "");
	return td_hash_string(text);
}

static bool has_named_coordinator(const struct td_shortcut *shortcut, uint64_t endpoint)
{
	for (size_t i = 0; i < TD_SHORTCUT_ENDPOINTS_MAX; i++)
		if (shortcut->endpoints[i] == endpoint)
			return true;
	return false;
}

static struct td_capture find_coordinator(const struct td_capture *captures, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (captures[i].is_coordinator)
			return captures[i];
	return (struct td_capture){0};
}

void td_shortcut_note_captures(struct td_shortcut *shortcut, uint64_t endpoint,
			       const struct td_capture *captures, size_t count, int64_t now_ms)
{
	const struct td_capture coordinator = find_coordinator(captures, count);

	if (strcmp(coordinator.id, shortcut->coordinator.id) != 0)
		*shortcut =
			(struct td_shortcut){.is_new_architecture = shortcut->is_new_architecture,
					     .coordinator = coordinator};
	if (!has_named_coordinator(shortcut, endpoint))
		shortcut->endpoints[shortcut->endpoint_count++ % TD_SHORTCUT_ENDPOINTS_MAX] =
			endpoint;
	shortcut->confirmed_ms = now_ms;
}

void td_shortcut_note_process(struct td_shortcut *shortcut, uint64_t endpoint, const char *id)
{
	const struct td_ticdc_endpoint listed = {.name = shortcut->coordinator.address};
	bool is_coordinator = id[0] && strcmp(id, shortcut->coordinator.id) == 0;

	if (endpoint == td_shortcut_key(&listed))
		shortcut->is_reachable = is_coordinator;
	else if (is_coordinator)
		shortcut->own_endpoint = endpoint;
}

void td_shortcut_close(struct td_shortcut *shortcut)
{
	shortcut->is_reachable = false;
	shortcut->own_endpoint = 0;
}

enum td_shortcut_kind td_shortcut_find(const struct td_shortcut *shortcut, uint64_t endpoint,
				       int64_t now_ms)
{
	if (!shortcut->is_new_architecture || now_ms - shortcut->confirmed_ms > VALID_MS)
		return TD_SHORTCUT_NONE;
	if (endpoint == shortcut->own_endpoint)
		return TD_SHORTCUT_AT_ENDPOINT;
	if (shortcut->is_reachable && has_named_coordinator(shortcut, endpoint))
		return TD_SHORTCUT_AT_ADDRESS;
	return TD_SHORTCUT_NONE;
}
