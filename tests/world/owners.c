/* The owners, which create and delete TiCDC's pods. */
#include "world.h"

#include <stdio.h>

struct pod *pod_named(const char *name)
{
	FOR_EACH_REPLICA (pod)
		if (is_equal(pod->name, name))
			return pod;
	return NULL;
}

struct pod *pod_with_uid(const char *uid)
{
	FOR_EACH_POD (pod)
		if (is_equal(pod->uid, uid))
			return pod;
	return NULL;
}

int wanted_pod_count(void)
{
	return world.owners[0].replicas + world.owners[1].replicas;
}

/* ---- new pods ---- */

static struct pod describe_pod(struct owner *owner, int ordinal)
{
	struct pod model = {.owner = owner, .ordinal = ordinal};

	if (owner->kind == OWNER_DEPLOYMENT)
		(void)snprintf(model.name, sizeof(model.name), "%s-7d4b9c-%02x%03x", owner->name,
			       (unsigned)sim_range(0, 255), (unsigned)world.pod_count);
	else
		(void)snprintf(model.name, sizeof(model.name), "%s-%d", owner->name, ordinal);
	return model;
}

/* Takes the object, and returns it with a sidecar that has not come from the API server. */
static json_t *with_sidecar(const struct pod *model, json_t *object, struct version version)
{
	json_t *template = release_template_new(MODE_NEW_PODS, version);

	(void)json_object_set_new(node_at(template, "spec.sidecar"), "ports", sidecar_ports_new(metrics_port(model)));
	object = admission_inject(object, template, false);
	if (world.traits.has_merged_sidecars)
		(void)json_object_del(node_at(object, "metadata"), "annotations");
	json_decref(template);
	return object;
}

static void store(struct pod *model, json_t *object)
{
	const char *made_with = annotation_of(object, "drain.ticdc.dev/made-with");

	(void)sscanf(made_with, RELEASE "/text%d.image%d", &model->version.text, &model->version.image);
	(void)pod_create(model, object);
	publish_quota();
}

static void create_first(struct owner *owner, int ordinal)
{
	const struct traits *traits = &world.traits;
	struct pod model = describe_pod(owner, ordinal);
	bool lacks_sidecar = traits->first_version.text == NO_SIDECAR || traits->first_pods[ordinal].lacks_sidecar;
	json_t *object;

	model.has_first_ticdc = true;
	model.flaw = traits->first_pods[ordinal].flaw;
	object = pod_object_new(&model);
	store(&model, lacks_sidecar || owner->opts_out ? object : with_sidecar(&model, object, traits->first_version));
}

void owners_create_first_pods(void)
{
	for (struct owner *owner = world.owners; owner < world.owners + world.owner_count; owner++) {
		publish_owner(owner);
		for (int ordinal = 0; ordinal < owner->replicas; ordinal++)
			create_first(owner, ordinal);
	}
}

static void create(struct owner *owner, int ordinal)
{
	struct pod model = describe_pod(owner, ordinal);
	json_t *object = pod_object_new(&model);
	bool lacks_sidecar = world.traits.first_version.text == NO_SIDECAR || world.traits.new_pods_lack_sidecars;

	model.flaw = world.traits.flaw_of_new_pods;
	if (world.traits.has_merged_sidecars && !lacks_sidecar)
		object = with_sidecar(&model, object, world.traits.first_version);
	object = admission_admit(object, false);
	if (!is_equal(text_at(object, "kind"), "Status")) {
		store(&model, object);
		return;
	}
	sim_trace(model.name, "* is refused: %s", text_at(object, "message"));
	owner->next_try_ms = sim_now_ms() + sim_range(SECONDS(2), SECONDS(15));
	json_decref(object);
}

/* ---- reconciling ---- */

/* A Deployment does not wait for a terminating pod. The others reuse its name. */
static const struct pod *find_replica(const struct owner *owner, int ordinal)
{
	FOR_EACH_POD (pod) {
		bool has_left = pod->is_gone || (owner->kind == OWNER_DEPLOYMENT && pod_is_terminating(pod));

		if (pod->owner == owner && pod->ordinal == ordinal && !has_left)
			return pod;
	}
	return NULL;
}

static void reconcile_owner(struct owner *owner)
{
	if (sim_now_ms() < owner->next_try_ms || (owner->kind == OWNER_GROUP && has_fault(FAULT_PAUSED)))
		return;
	for (int ordinal = 0; ordinal < owner->replicas; ordinal++) {
		const struct pod *pod = find_replica(owner, ordinal);

		if (!pod) {
			create(owner, ordinal);
			return;
		}
		if (owner->is_ordered && (!pod->is_shown_ready || pod_is_terminating(pod)))
			return;
	}
	FOR_EACH_REPLICA (pod)
		if (pod->owner == owner && pod->ordinal >= owner->replicas)
			pod_delete(pod);
}

static bool is_in_service(const struct pod *pod)
{
	if (!pod->is_shown_ready || pod_is_terminating(pod) || !world.ticdc.captures[pod->capture].listed)
		return false;
	return sim_now_ms() >=
	       later(pod->ready_since_ms, world.ticdc.captures[pod->capture].list_ms) + world.traits.rolling_pause_ms;
}

bool owners_roll(int64_t began_ms)
{
	struct pod *next = NULL;
	int in_service = 0;

	for (int i = 0; i < world.owner_count; i++)
		world.owners[i].updated_ms = later(world.owners[i].updated_ms, began_ms);
	FOR_EACH_REPLICA (pod) {
		in_service += is_in_service(pod);
		if (pod->created_ms < began_ms && (!next || pod->ordinal > next->ordinal))
			next = pod;
	}
	if (next && in_service == wanted_pod_count()) {
		note_mishap(MISHAP_POD, 0);
		pod_delete(next);
	}
	return next != NULL;
}

/* True at the step at which the last replacement has become Ready. */
static bool has_last_pod_come(void)
{
	int64_t last_ready_ms = 0;

	FOR_EACH_REPLICA (pod) {
		if (pod->created_ms == 0 || !pod->is_shown_ready)
			return false;
		if (pod->ready_since_ms > last_ready_ms)
			last_ready_ms = pod->ready_since_ms;
	}
	return last_ready_ms && last_ready_ms > sim_now_ms() - SLOW_TICK_MS;
}

void owners_step(void)
{
	if (has_last_pod_come())
		faults_notice(MOMENT_ALL_PODS_NEW, "");
	for (int i = 0; i < world.owner_count; i++)
		reconcile_owner(&world.owners[i]);
}
