/* The Helm release: its SidecarTemplate, and the Deployment that replaces the controller. */
#include "world.h"

const char *const mode_names[MODE_COUNT] = {
	[MODE_LOOK] = "Look",
	[MODE_NEW_PODS] = "NewPods",
	[MODE_ALL_PODS] = "AllPods",
	[MODE_REMOVE] = "Remove",
};

bool mode_injects(enum mode mode)
{
	return mode == MODE_NEW_PODS || mode == MODE_ALL_PODS;
}

bool mode_replaces(enum mode mode)
{
	return mode == MODE_ALL_PODS || mode == MODE_REMOVE;
}

json_t *made_with_new(struct version version)
{
	if (version.text == LEGACY_TEXT)
		return json_string(RELEASE "/legacy");
	return json_sprintf(RELEASE "/text%d.image%d", version.text, version.image);
}

json_t *release_template_new(enum mode mode, struct version version)
{
	json_t *sidecar =
		json_pack("{s:s, s:o, s:[o], s:{s:{s:o}}}", "name", "ticdc-drain", "image",
			  json_sprintf("sidecar:%d", version.image), "args", json_sprintf("--text=%d", version.text),
			  "resources", "requests", "cpu", json_sprintf("%dm", SIDECAR_MILLICPU));
	json_t *spec = json_pack("{s:s, s:s*, s:o, s:s, s:{s:s}, s:i, s:[s, s], s:o}", "rollout", mode_names[mode],
				 "rolloutOnly", world.traits.only_first_owner ? world.owners[0].name : NULL, "madeWith",
				 made_with_new(version), "containerName", "ticdc", "podLabels",
				 "app.kubernetes.io/component", "ticdc", "terminationGracePeriodSeconds", SIDECAR_GRACE_S,
				 "hook", "curl", "http://localhost:8321/stop", "sidecar", sidecar);

	return json_pack("{s:{s:s, s:{s:s}}, s:o}", "metadata", "name", RELEASE, "labels", "drain.ticdc.dev/from", "release",
			 "spec", spec);
}

static void update_webhook_cache(void *userdata)
{
	const struct release *release = &world.release;

	(void)userdata;
	world.release.webhook_cache = (struct webhook_cache){
		.template = release->template,
		.injects_dry_runs = release->template && release->mode != MODE_REMOVE,
		.injects_real_pods =
			release->template && mode_injects(release->mode) && !is_marked_refused(release->template),
	};
}

void release_template_changed(const json_t *template)
{
	world.release.template = template;
	sim_after(sim_range(0, 300), update_webhook_cache, NULL);
}

static void stop_outdated_controllers(void *userdata)
{
	const struct process *newest = process_newest();

	(void)userdata;
	for (struct process *process = world.processes; newest && process < newest; process++)
		process_kill(process);
}

/* The old controller runs until the new controller is Ready. */
static void replace_controller(void *userdata)
{
	(void)userdata;
	if (has_fault(FAULT_CONTROLLER_DIES))
		return;
	process_start();
	sim_after(sim_range(SECONDS(1), SECONDS(10)), stop_outdated_controllers, NULL);
}

void release_apply(enum mode mode, struct version version)
{
	struct release *release = &world.release;
	bool is_new_version = version.text != release->version.text || version.image != release->version.image;

	sim_trace("helm", "%s, text %d, image %d", mode_names[mode], version.text, version.image);
	release->mode = mode;
	release->version = version;
	release->changed_ms = sim_now_ms();
	if (has_fault(FAULT_TEMPLATE_DELETED))
		(void)api_delete("sidecartemplates", RELEASE);
	else if (release->template)
		(void)api_patch("sidecartemplates", RELEASE, release_template_new(mode, version));
	else
		(void)api_create("sidecartemplates", release_template_new(mode, version));
	if (is_new_version)
		sim_after(sim_range(SECONDS(1), SECONDS(8)), replace_controller, NULL);
}
