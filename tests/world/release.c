/* The Helm release: its SidecarTemplate, and the Deployment that replaces the controller. */
#include "world.h"

#include "base/date.h"

#include <stdio.h>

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
	return json_sprintf(RELEASE "/text%d.image%d", version.text, version.image);
}

json_t *release_template_new(enum mode mode, struct version version)
{
	json_t *hook = json_pack("{s:{s:{s:[s, s]}}}", "preStop", "exec", "command", "ticdc-drain-sidecar", "wait");
	json_t *sidecar =
		json_pack("{s:s, s:o, s:[o], s:o, s:o, s:{s:{s:o}}}", "name", "ticdc-drain", "image",
			  json_sprintf("sidecar:%d", version.image), "args", json_sprintf("--text=%d", version.text),
			  "ports", sidecar_ports_new(METRICS_PORT), "lifecycle", hook, "resources", "requests", "cpu",
			  json_sprintf("%dm", SIDECAR_MILLICPU));
	json_t *spec =
		json_pack("{s:s, s:s*, s:o, s:s, s:{s:s}, s:i, s:[s, s, s, s, s, s], s:o}", "rollout", mode_names[mode],
			  "rolloutOnly", world.traits.only_first_owner ? world.owners[0].name : NULL, "madeWith",
			  made_with_new(version), "containerName", "ticdc", "podLabels", "app.kubernetes.io/component",
			  "ticdc", "terminationGracePeriodSeconds", (int)world.traits.grace_s, "hook", "sh", "-c",
			  "a timer for " EXIT_WITHIN, "hook", "curl", "http://localhost:8321/stop", "sidecar", sidecar);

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

/* ---- the controller's Deployment ---- */

void controller_create(void)
{
	struct pod model = {.version = world.release.version, .flaw = world.traits.flaw_of_controller};

	(void)snprintf(model.name, sizeof(model.name), "controller-%d", world.pod_count);
	(void)pod_create(&model, controller_object_new(model.name));
}

struct pod *controller_newest(void)
{
	struct pod *newest = NULL;

	FOR_EACH_CONTROLLER (pod)
		newest = pod;
	return newest;
}

/* An old controller runs until the new controller is Ready. */
void release_step(void)
{
	const struct pod *newest = controller_newest();

	FOR_EACH_CONTROLLER (pod)
		if (pod != newest && newest->is_shown_ready)
			pod_delete(pod);
}

/* ---- helm ---- */

/* Takes the template, and returns it with the API server's record that Helm has changed its spec now. */
static json_t *with_managed_fields(json_t *template)
{
	char now[TD_TIME_TEXT_MAX];

	td_time_format(sim_wall_ms(), now);
	(void)json_object_set_new(json_object_get(template, "metadata"), "managedFields",
				  json_pack("[{s:s, s:s, s:{s:{}}}]", "manager", "helm", "time", now, "fieldsV1", "f:spec"));
	return template;
}

void release_apply(enum mode mode, struct version version)
{
	struct release *release = &world.release;
	bool is_new_version = version.text != release->version.text || version.image != release->version.image;
	bool is_new_spec = is_new_version || mode != release->mode;

	sim_trace("helm", "%s, text %d, image %d", mode_names[mode], version.text, version.image);
	release->mode = mode;
	release->version = version;
	release->changed_ms = sim_now_ms();
	if (has_fault(FAULT_TEMPLATE_DELETED))
		(void)api_delete("sidecartemplates", RELEASE);
	else if (release->template && is_new_spec)
		(void)api_patch("sidecartemplates", RELEASE, with_managed_fields(release_template_new(mode, version)));
	else if (release->template)
		(void)api_patch("sidecartemplates", RELEASE, release_template_new(mode, version));
	else
		(void)api_create("sidecartemplates", release_template_new(mode, version));
	if (is_new_version)
		controller_create();
}

static void install(void *userdata)
{
	(void)userdata;
	FOR_EACH_REPLICA (pod)
		if (!pod->is_shown_ready)
			note_mishap(MISHAP_POD, 0);
	release_apply(world.release.mode, (struct version){FIRST_VERSION, FIRST_VERSION});
}

void release_install(enum mode mode, int64_t at_ms)
{
	world.release.mode = mode;
	world.busy_until_ms = later(world.busy_until_ms, at_ms + SECONDS(45));
	sim_after(at_ms - sim_now_ms(), install, NULL);
}

static void switch_to_all_pods(void *userdata)
{
	(void)userdata;
	release_apply(MODE_ALL_PODS, world.release.version);
}

void release_switch_to_all_pods(int64_t at_ms)
{
	sim_after(at_ms - sim_now_ms(), switch_to_all_pods, NULL);
}
