/* The owners, which create and delete pods, and the kubelets, which run them and report on them. */
#include "world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OWN_GRACE_MS SECONDS(30)
#define NOWHERE_MS SECONDS(30)
#define NODE_GRACE_MS SECONDS(45)
#define NODE_TOLERATION_MS SECONDS(120)

bool pod_is_terminating(const struct pod *pod)
{
	return pod->deleted_ms != NEVER;
}

bool pod_has_sidecar(const struct pod *pod)
{
	return pod->version.text != NO_SIDECAR;
}

bool pod_is_broken(const struct pod *pod)
{
	return pod->version.text == BROKEN || pod->version.image == BROKEN;
}

struct pod *pod_named(const char *name)
{
	FOR_EACH_POD (pod)
		if (is_equal(pod->name, name))
			return pod;
	return NULL;
}

int wanted_pod_count(void)
{
	return world.owners[0].replicas + world.owners[1].replicas;
}

/* ---- what happens to a pod ---- */

static void stop_ticdc(struct pod *pod, bool is_graceful)
{
	if (pod->capture)
		ticdc_stop(pod->capture, is_graceful);
	pod->capture = NULL;
	pod->ticdc_start_ms = NEVER;
}

void pod_delete(struct pod *pod)
{
	int grace_s = pod_has_sidecar(pod) ? SIDECAR_GRACE_S : 30;

	if (pod_is_terminating(pod))
		return;
	sim_trace("kubernetes", "%s is terminating", pod->name);
	pod->deleted_ms = sim_now_ms();
	(void)api_patch("pods", pod->name,
			json_pack("{s:{s:o, s:i}}", "metadata", "deletionTimestamp",
				  date_new(sim_now_ms() + SECONDS(grace_s)), "deletionGracePeriodSeconds", grace_s));
}

void pod_remove(struct pod *pod)
{
	sim_trace("kubernetes", "%s is gone", pod->name);
	stop_ticdc(pod, false);
	pod->exists = false;
	(void)api_delete("pods", pod->name);
	publish_quota();
}

void pod_crash_ticdc(struct pod *pod, int64_t down_ms)
{
	if (!pod->capture)
		return;
	stop_ticdc(pod, false);
	pod->ticdc_start_ms = sim_now_ms() + down_ms;
}

void pod_lose_node(struct pod *pod)
{
	stop_ticdc(pod, false);
	pod->node_died_ms = sim_now_ms();
}

void pod_set_image(struct pod *pod, int image)
{
	if (pod->version.image == image)
		return;
	sim_trace("kubelet", "%s gets the sidecar image %d", pod->name, image);
	pod->version.image = image;
	pod->sidecar_start_ms = sim_now_ms() + sim_range(SECONDS(1), SECONDS(5));
}

/* ---- the kubelet ---- */

/* True while a preStop hook drains the capture. */
static bool run_hook(struct pod *pod)
{
	int64_t waited_ms = sim_now_ms() - pod->deleted_ms;

	if (!pod->capture || capture_is_drained(pod->capture))
		return false;
	if (!pod_has_sidecar(pod)) {
		if (world.traits.has_own_hooks)
			ticdc_drain(pod->capture, WAITS_FOR_SLOT);
		return world.traits.has_own_hooks && waited_ms < OWN_GRACE_MS;
	}
	if (ticdc_has_destination(pod->capture) || pod->nowhere_since_ms == NEVER)
		pod->nowhere_since_ms = sim_now_ms();
	ticdc_drain(pod->capture, waited_ms > SECONDS(3) ? TAKES_IDLE_SLOT : WAITS_FOR_SLOT);
	return sim_now_ms() - pod->nowhere_since_ms < NOWHERE_MS && waited_ms < SECONDS(SIDECAR_GRACE_S);
}

static void terminate(struct pod *pod)
{
	if (pod->gone_ms == NEVER && !run_hook(pod)) {
		stop_ticdc(pod, true);
		pod->gone_ms = sim_now_ms() + sim_range(500, SECONDS(4));
	}
	if (sim_now_ms() >= pod->gone_ms)
		pod_remove(pod);
}

static void run_containers(struct pod *pod)
{
	struct pod_status *status = &pod->status;

	status->is_unschedulable = !status->has_started && has_fault(FAULT_NO_ROOM);
	if (status->is_unschedulable)
		return;
	if (sim_now_ms() >= pod->ticdc_start_ms) {
		pod->capture = ticdc_start(pod->ip);
		pod->ticdc_start_ms = NEVER;
		status->ticdc_restarts += status->has_started;
		if (!status->has_started)
			status->sidecar_runs = pod_has_sidecar(pod) && !pod_is_broken(pod);
		status->has_started = true;
		sim_trace("kubelet", "%s at %s runs %s", pod->name, pod->ip, pod->capture->id);
	}
	if (sim_now_ms() >= pod->sidecar_start_ms) {
		pod->sidecar_start_ms = NEVER;
		status->sidecar_restarts += status->has_started;
		status->sidecar_runs = status->has_started && !pod_is_broken(pod);
	}
	status->ticdc_runs = pod->capture != NULL;
	status->is_ready = pod->capture && (!pod_has_sidecar(pod) || (status->sidecar_runs && pod->capture->is_registered));
	status->are_containers_ready = status->is_ready;
}

static void report(struct pod *pod)
{
	if (memcmp(&pod->status, &pod->reported, sizeof(pod->status)) == 0)
		return;
	if (pod->status.is_ready != pod->reported.is_ready) {
		pod->ready_since_ms = sim_now_ms();
		sim_trace("kubelet", "%s is %s", pod->name, pod->status.is_ready ? "Ready" : "not Ready");
	}
	memcpy(&pod->reported, &pod->status, sizeof(pod->status));
	publish_pod_status(pod);
}

/* On a dead node only the control plane changes the pod, and it cannot remove it. */
static void step_lost_pod(struct pod *pod)
{
	if (sim_now_ms() - pod->node_died_ms >= NODE_GRACE_MS) {
		pod->status.is_ready = false;
		report(pod);
	}
	if (sim_now_ms() - pod->node_died_ms >= NODE_TOLERATION_MS)
		pod_delete(pod);
}

/* ---- the owners ---- */

static struct pod *pod_new(struct owner *owner, int ordinal)
{
	struct pod *pod = world.pods;
	int serial = ++world.pod_serial;

	while (pod->exists)
		if (++pod == world.pods + PODS_MAX)
			abort();
	if (pod == world.pods + world.pod_count)
		world.pod_count++;
	*pod = (struct pod){
		.owner = owner,
		.ordinal = ordinal,
		.created_ms = sim_now_ms(),
		.ready_since_ms = sim_now_ms(),
		.ticdc_start_ms = sim_now_ms() + sim_range(SECONDS(1), SECONDS(8)),
		.sidecar_start_ms = NEVER,
		.node_died_ms = NEVER,
		.deleted_ms = NEVER,
		.gone_ms = NEVER,
		.nowhere_since_ms = NEVER,
	};
	(void)snprintf(pod->ip, sizeof(pod->ip), "10.0.%d.%d", serial / 200 % 200, serial % 200 + 1);
	if (owner->kind == OWNER_DEPLOYMENT)
		(void)snprintf(pod->name, sizeof(pod->name), "%s-7d4b9c-%02x%03x", owner->name, (unsigned)sim_range(0, 255),
			       (unsigned)serial);
	else
		(void)snprintf(pod->name, sizeof(pod->name), "%s-%d", owner->name, ordinal);
	return pod;
}

static void store(struct pod *pod, json_t *object)
{
	const char *made_with = annotation_of(object, "drain.ticdc.dev/made-with");

	if (sscanf(made_with, RELEASE "/text%d.image%d", &pod->version.text, &pod->version.image) != 2 && *made_with)
		pod->version = (struct version){LEGACY_TEXT, LEGACY_TEXT};
	pod->exists = true;
	(void)snprintf(pod->uid, sizeof(pod->uid), "%s", text_at(api_create("pods", object), "metadata.uid"));
	sim_trace("kubernetes", "%s is created, made with \"%s\"", pod->name, made_with);
	publish_quota();
}

void pods_create_first(struct owner *owner, struct version version)
{
	json_t *template = release_template_new(MODE_NEW_PODS, version);

	for (int ordinal = 0; ordinal < owner->replicas; ordinal++) {
		struct pod *pod = pod_new(owner, ordinal);
		json_t *object;

		pod->has_first_ticdc = true;
		object = pod_object_new(pod);
		if (version.text != NO_SIDECAR && !owner->opts_out)
			object = admission_inject(object, template, false);
		store(pod, object);
	}
	json_decref(template);
}

static void create(struct owner *owner, int ordinal)
{
	struct pod *pod = pod_new(owner, ordinal);
	json_t *object = admission_admit(pod_object_new(pod), false);

	if (!is_equal(text_at(object, "kind"), "Status")) {
		store(pod, object);
		return;
	}
	sim_trace("kubernetes", "%s is refused: %s", pod->name, text_at(object, "message"));
	owner->next_try_ms = sim_now_ms() + sim_range(SECONDS(2), SECONDS(15));
	json_decref(object);
}

/* A Deployment does not wait for a terminating pod. The others reuse its name. */
static const struct pod *find_replica(const struct owner *owner, int ordinal)
{
	FOR_EACH_POD (pod)
		if (pod->owner == owner && pod->ordinal == ordinal &&
		    !(owner->kind == OWNER_DEPLOYMENT && pod_is_terminating(pod)))
			return pod;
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
		if (owner->is_ordered && (!pod->reported.is_ready || pod_is_terminating(pod)))
			return;
	}
	FOR_EACH_POD (pod)
		if (pod->owner == owner && pod->ordinal >= owner->replicas)
			pod_delete(pod);
}

/* True at the tick after the last replacement has become Ready. */
static bool has_last_pod_come(void)
{
	int64_t last_ready_ms = 0;

	FOR_EACH_POD (pod) {
		if (pod->created_ms == 0 || !pod->reported.is_ready)
			return false;
		if (pod->ready_since_ms > last_ready_ms)
			last_ready_ms = pod->ready_since_ms;
	}
	return sim_now_ms() == last_ready_ms + TICK_MS;
}

void pods_step(void)
{
	if (has_last_pod_come())
		faults_notice(MOMENT_ALL_PODS_NEW, "");
	for (int i = 0; i < world.owner_count; i++)
		reconcile_owner(&world.owners[i]);
	FOR_EACH_POD (pod) {
		if (pod->node_died_ms != NEVER) {
			step_lost_pod(pod);
		} else if (pod_is_terminating(pod)) {
			terminate(pod);
		} else {
			report(pod); /* first, so that the report is a tick behind */
			run_containers(pod);
		}
	}
}
