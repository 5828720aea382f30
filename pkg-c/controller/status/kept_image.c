/* Compares the tag of the sidecar's image with the version of the chart. */
#include "controller/status/kept_image.h"

#include "base/text.h"
#include "controller/status/helm_command.h"

#include <string.h>

/* Returns the length of the MAJOR.MINOR.PATCH that `text` begins with, or 0. */
static size_t version_len(const char *text)
{
	size_t len = 0;

	for (int part = 0; part < 3; part++) {
		size_t digits;

		if (part > 0 && text[len++] != '.')
			return 0;
		digits = strspn(text + len, "0123456789");
		if (digits == 0)
			return 0;
		len += digits;
	}
	return len;
}

/* Returns the image's tag, without a leading "v", if that is a plain version. Otherwise NULL. */
static const char *version_of_image(const char *image)
{
	const char *tag = strrchr(image, ':');

	if (!tag)
		return NULL;
	tag += tag[1] == 'v' ? 2 : 1;
	return tag[0] && version_len(tag) == strlen(tag) ? tag : NULL;
}

void td_kept_image_append(const struct td_sidecartemplate *template, const char *namespace_,
			  char *message, size_t size)
{
	const struct td_helm_release *release = &template->release;
	const char *image_version = version_of_image(template->image);
	struct td_helm_values values = {.prefix = release->values_prefix};
	char chart_version[TD_LABEL_MAX];
	struct td_buf text;

	td_snprintf_utf8(chart_version, sizeof(chart_version), "%.*s",
			 (int)version_len(release->chart_version), release->chart_version);
	if (!image_version || strverscmp(image_version, chart_version) >= 0)
		return;
	td_helm_values_add(&values, "image.tag", "");
	td_buf_init(&text, size - 1);
	if (td_buf_append_format(&text,
				 "%s. Note: the chart is %s, but the value image.tag keeps the "
				 "image at %s. Unless that is intended, clear image.tag.",
				 message, chart_version, image_version)) {
		(void)td_helm_append_upgrade(&text, release, namespace_, &values);
		(void)td_strlcpy_utf8(message, size, td_buf_str(&text));
	}
	td_buf_done(&text);
}
