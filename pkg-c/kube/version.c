#include "kube/version.h"

#include "base/json.h"
#include "base/text.h"

#include <string.h>

bool td_version_is_newer(const char *version, const char *than)
{
	if (strlen(version) != strlen(than))
		return strlen(version) > strlen(than);
	return strcmp(version, than) > 0;
}

void td_known_version_set(struct td_known_version *known, const char *version)
{
	(void)td_strlcpy_utf8(known->newest, sizeof(known->newest), version);
}

bool td_known_version_observe_cache(struct td_known_version *known, const char *version)
{
	bool was_restored = td_version_is_newer(known->cached, version);

	/* Each cached version counts only once. A watch that has missed a restore keeps a high
	 * version, which would otherwise win against every later response. */
	if (strcmp(version, known->cached) == 0)
		return false;
	(void)td_strlcpy_utf8(known->cached, sizeof(known->cached), version);
	if (!was_restored && !td_version_is_newer(version, known->newest))
		return false;
	td_known_version_set(known, version);
	return true;
}

void td_patch_require_version(json_t *patch, const char *version)
{
	if (!json_object_get(patch, "metadata"))
		(void)json_object_set_new(patch, "metadata", json_object());
	(void)json_object_set_new(json_object_get(patch, "metadata"), "resourceVersion",
				  td_json_string(version));
}
