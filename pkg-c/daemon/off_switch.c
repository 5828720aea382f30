/* Implements off_switch.h. */
#include "daemon/off_switch.h"

#include "base/json.h"
#include "base/text.h"

#include <string.h>

static const struct td_kube_resource configmaps = {"", "v1", "configmaps"};

static void read_position(const json_t *configmap, void *value)
{
	bool *is_off = value;

	*is_off = td_json_get_map_value(configmap, "data", "switched-off") != NULL;
}

static void on_changed(void *userdata)
{
	const struct td_off_switch *off_switch = userdata;
	const struct td_kube_object *configmap =
		td_informer_get(off_switch->informer, off_switch->release);

	off_switch->changed(configmap && *(const bool *)configmap->value, off_switch->userdata);
}

static void on_failed(const struct td_error *err, void *userdata)
{
	const struct td_off_switch *off_switch = userdata;

	off_switch->failed(err, off_switch->userdata);
}

void td_off_switch_follow(struct td_off_switch *off_switch, const struct td_context *context,
			  const char *made_with)
{
	const struct td_informer_options options = {.resource = &configmaps,
						    .namespace_ = context->namespace_,
						    .field_selector = off_switch->field_selector,
						    .value_size = sizeof(bool),
						    .transform = read_position,
						    .changed = on_changed,
						    .failed = on_failed,
						    .userdata = off_switch};

	if (off_switch->informer || !made_with[0])
		return;
	td_snprintf_utf8(off_switch->release, sizeof(off_switch->release), "%.*s",
			 (int)strcspn(made_with, "/"), made_with);
	td_snprintf_utf8(off_switch->field_selector, sizeof(off_switch->field_selector),
			 "metadata.name=%s", off_switch->release);
	off_switch->informer = td_informer_new(context->loop, context->kube, &options);
}
