/* The kubelets, the scheduler and the node controller. They behave as tests/fakes/kube_sim describes it:
 * hook, SIGTERM and deadline for each container; a restart that has begun ends before the pod stops; no
 * restart and no new status while it stops; then the last phase, and only then the removal of the object. */
#include "judges/judges.h"
#include "judges/pauses.h"

#include "base/json.h"
#include "base/text.h"

#include <stdio.h>
#include <stdlib.h>

#define HOOK_TRIES 60
#define HOOK_SILENCE_MS (15 * SECOND)
#define PROBE_MS SECOND
#define PROBE_FAILURES 3
#define CRASH_BACKOFF_MS SECONDS(60)
#define NODE_TOLERATION_MS SECONDS(120)

static void show_ready(struct pod *pod, bool is_ready)
{
	if (pod->is_shown_ready == is_ready)
		return;
	sim_trace(pod->name, "* is %s", is_ready ? "Ready" : "not Ready");
	pod->is_shown_ready = is_ready;
	pod->ready_since_ms = sim_now_ms();
}

static void post_status(struct pod *pod)
{
	bool is_frozen_status = pod->is_stopping && pod->ended_ms == NEVER;
	bool has_kubelet = pod->node_lost_ms == NEVER && !has_trouble(pod, TROUBLE_KUBELET_LOST);

	if (pod->is_removed || is_frozen_status || !has_kubelet)
		return;
	show_ready(pod, pod->is_ready);
	(void)api_patch("pods", pod->name, pod_status_patch(pod));
}

static void mark_node_lost(struct pod *pod)
{
	if (pod->is_removed)
		return;
	show_ready(pod, false);
	(void)api_patch("pods", pod->name, pod_not_ready_patch(pod));
}

/* ---- containers ---- */

static bool is_alive(const struct container *container)
{
	return is_serving(container) || container->state == CONTAINER_STOPPING;
}

static void start_container(struct pod *pod, struct container *container)
{
	container->state = CONTAINER_RUNNING;
	container->is_restarting = false;
	container->started_wall_ms = sim_wall_ms();
	container->starts++;
	if (container == &pod->ticdc) {
		cluster_start_capture(pod);
	} else if (pod_is_broken(pod)) {
		container->state = CONTAINER_WAITING;
		container->due_ms = sim_now_ms() + CRASH_BACKOFF_MS;
	} else {
		sidecar_start(pod);
	}
	post_status(pod);
}

static void end_process(struct pod *pod, struct container *container, bool is_killed)
{
	container->hook.exchange = exchange_close(container->hook.exchange);
	if (container == &pod->sidecar) {
		sim_trace(pod->name, "* the sidecar %s", is_killed ? "is killed" : "gets SIGTERM");
		sidecar_stop(pod);
	} else {
		truth_note_ticdc_ends(pod, is_killed);
		ticdc_stop(&world.ticdc, pod->capture, is_killed);
	}
}

static void exit_container(struct pod *pod, struct container *container)
{
	container->state = pod->is_stopping ? CONTAINER_TERMINATED : CONTAINER_WAITING;
	container->last_started_wall_ms = container->started_wall_ms;
	container->last_finished_wall_ms = sim_wall_ms();
	container->due_ms = sim_now_ms() + sim_range(200, container->starts > 1 ? 10 * SECOND : 2 * SECOND);
	pod->is_ready = false;
	post_status(pod);
}

void container_kill(struct pod *pod, struct container *container)
{
	if (container == &pod->ticdc && container->state == CONTAINER_IN_HOOK && !pod_is_terminating(pod))
		sim_count("kubelet: TiCDC was killed in the hook of a pod that stays");
	if (is_serving(container))
		end_process(pod, container, true);
	if (is_alive(container))
		exit_container(pod, container);
}

static bool has_hook(const struct pod *pod)
{
	return pod->owner && (pod_has_sidecar(pod) || world.traits.has_own_hooks);
}

/* The kubelet kills TiCDC at the end of its grace period, but not within 2 s of SIGTERM. The hook's timer may be sooner. */
static int64_t kill_time_ms(const struct pod *pod)
{
	int64_t timer_ms = pod->ticdc.hook.exit_within_ms;
	int64_t kill_ms = later(pod->ticdc.deadline_ms, sim_now_ms() + 2 * SECOND);

	if (!has_hook(pod))
		return sim_now_ms() + pod->grace_ms;
	return timer_ms ? td_min_ms(kill_ms, sim_now_ms() + timer_ms) : kill_ms;
}

static void obey_sigterm(struct pod *pod, struct container *container, int64_t kill_ms)
{
	end_process(pod, container, false);
	container->state = CONTAINER_STOPPING;
	container->due_ms = sim_now_ms() + (container == &pod->ticdc ? sim_range(100, 3 * SECOND) : 0);
	if (container == &pod->ticdc)
		delay_exit(pod, kill_ms);
}

static void send_sigterm(struct pod *pod, struct container *container)
{
	if (container != &pod->ticdc || !is_deadlocked(pod)) {
		obey_sigterm(pod, container, kill_time_ms(pod));
		return;
	}
	container->hook.exchange = exchange_close(container->hook.exchange);
	container->state = CONTAINER_DEADLOCKED;
	container->due_ms = kill_time_ms(pod);
	sim_trace(pod->name, "* TiCDC ignores SIGTERM, and will be killed at %.1f", (double)container->due_ms / SECOND);
}

static void run_deadlocked_ticdc(struct pod *pod)
{
	struct container *ticdc = &pod->ticdc;

	if (!is_deadlocked(pod)) {
		obey_sigterm(pod, ticdc, ticdc->due_ms);
	} else if (sim_now_ms() >= ticdc->due_ms) {
		sim_count(ticdc->due_ms < ticdc->deadline_ms ? "hook: its timer ended a deadlocked TiCDC"
							     : "kubelet: killed a deadlocked TiCDC");
		container_kill(pod, ticdc);
	}
}

static void begin_to_stop(struct pod *pod, struct container *container, int64_t grace_ms)
{
	int64_t deadline_ms = sim_now_ms() + grace_ms;

	/* A stop that has begun keeps its deadline, even if the grace period is shortened. */
	if (container->state != CONTAINER_RUNNING)
		return;
	container->state = CONTAINER_IN_HOOK;
	container->hooked_ms = sim_now_ms();
	container->deadline_ms = has_hook(pod) ? deadline_ms : sim_now_ms();
	container->hook = (struct hook){.retry_ms = sim_now_ms() + sim_range(0, 300)};
}

void container_restart(struct pod *pod, struct container *container)
{
	if (pod->is_stopping || container->state != CONTAINER_RUNNING)
		return;
	container->is_restarting = true;
	begin_to_stop(pod, container, pod->grace_ms);
}

/* The kubelet restarts a container whose image has changed, and forgets its backoff. */
void pod_set_image(struct pod *pod, int image)
{
	if (pod->version.image == image)
		return;
	sim_trace(pod->name, "* gets the sidecar image %d", image);
	pod->version.image = image;
	if (pod->sidecar.state == CONTAINER_WAITING)
		pod->sidecar.due_ms = sim_now_ms() + sim_range(SECOND, SECONDS(5));
	container_restart(pod, &pod->sidecar);
}

/* True if the hook has ended, whether it has succeeded or given up. */
static bool run_hook(struct pod *pod, struct container *container)
{
	struct hook *hook = &container->hook;
	bool is_ticdc = container == &pod->ticdc;

	if (!pod_has_sidecar(pod))
		return (sim_now_ms() - container->hooked_ms) % SECOND == 0 && cluster_drain(pod);
	if (!hook->exchange) {
		if (sim_now_ms() < hook->retry_ms)
			return false;
		hook->exchange = exchange_open(pod->daemon, GATE_PORT, is_ticdc ? "/stop" : "/stop/sidecar",
					       is_ticdc ? judge_gate_opened : NULL);
	}
	if (hook->exchange && exchange_state(hook->exchange) == EXCHANGE_SUCCEEDED) {
		pod->is_sidecar_released |= !is_ticdc && pod->is_stopping;
		if (!is_ticdc && pod->is_stopping)
			judge_sidecar_release(pod);
		hook->exit_within_ms = exchange_exit_within_ms(hook->exchange);
		return true;
	}
	if (hook->exchange && exchange_state(hook->exchange) == EXCHANGE_OPEN &&
	    exchange_silence_ms(hook->exchange) < HOOK_SILENCE_MS)
		return false;
	hook->exchange = exchange_close(hook->exchange);
	hook->retry_ms = sim_now_ms() + SECOND;
	return ++hook->tries > HOOK_TRIES;
}

static void run_container(struct pod *pod, struct container *container)
{
	bool is_crash_looping = container == &pod->sidecar && has_trouble(pod, TROUBLE_CRASH_LOOP);
	/* The kubelet waits for the containers that it stops, as for a new sandbox, before it starts TiCDC. */
	bool awaits_sidecar = container == &pod->ticdc && pod->sidecar.state == CONTAINER_IN_HOOK;
	bool is_held_back = pod->is_stopping || pod->is_unschedulable || is_crash_looping || awaits_sidecar;

	if (!container->name)
		return;
	switch (container->state) {
	case CONTAINER_WAITING:
		container->is_restarting &= !is_crash_looping;
		if (!is_held_back && sim_now_ms() >= container->due_ms)
			start_container(pod, container);
		break;
	case CONTAINER_IN_HOOK:
		if (sim_now_ms() >= container->deadline_ms || run_hook(pod, container))
			send_sigterm(pod, container);
		break;
	case CONTAINER_DEADLOCKED:
		run_deadlocked_ticdc(pod);
		break;
	case CONTAINER_STOPPING:
		if (sim_now_ms() >= container->due_ms)
			exit_container(pod, container);
		break;
	case CONTAINER_RUNNING:
	case CONTAINER_TERMINATED:
		break;
	}
}

/* ---- readiness ---- */

static void probe_readiness(struct pod *pod)
{
	bool was_ready = pod->is_ready;
	bool has_passed = !pod->sidecar.name || (pod->probe && exchange_state(pod->probe) == EXCHANGE_SUCCEEDED);
	bool all_run = (!pod->ticdc.name || is_alive(&pod->ticdc)) && (!pod->sidecar.name || is_alive(&pod->sidecar));

	pod->probe_failures = has_passed ? 0 : pod->probe_failures + 1;
	pod->is_ready = all_run && (has_passed || (was_ready && pod->probe_failures < PROBE_FAILURES));
	if (pod->is_ready != was_ready)
		post_status(pod);
	exchange_close(pod->probe);
	pod->probe = exchange_open(pod->daemon, metrics_port(pod), "/readyz", NULL);
}

/* ---- pods ---- */

static bool is_address_taken(const char *ip)
{
	FOR_EACH_POD (pod)
		if (!pod->is_gone && is_equal(pod->ip, ip))
			return true;
	return false;
}

/* A pod's address is free once the pod is gone, and its successor often gets it. */
static void assign_address(struct pod *pod)
{
	const struct pod *predecessor = NULL;

	FOR_EACH_POD (other)
		if (other->is_gone && other->owner == pod->owner && other->ordinal == pod->ordinal)
			predecessor = other;
	if (predecessor && !is_address_taken(predecessor->ip) && (world.traits.keeps_addresses || sim_chance(300)))
		(void)td_strlcpy_utf8(pod->ip, sizeof(pod->ip), predecessor->ip);
	else
		(void)snprintf(pod->ip, sizeof(pod->ip), "10.0.0.%d", (unsigned char)(pod - world.pods + 1));
}

static void schedule(struct pod *pod)
{
	int64_t delay_ms = pod->owner && pod->created_ms > 0 ? world.traits.pod_start_delay_ms : 0;

	if (delay_ms)
		note_mishap(MISHAP_POD, delay_ms);
	pod->is_unschedulable = has_fault(FAULT_NO_ROOM);
	pod->ticdc.due_ms = pod->sidecar.due_ms = sim_now_ms() + delay_ms + sim_range(500, 3000);
	post_status(pod);
}

struct pod *pod_create(const struct pod *model, json_t *object)
{
	const json_t *containers = node_at(object, "spec.containers");
	struct pod *pod = &world.pods[world.pod_count];

	if (world.pod_count++ == PODS_MAX)
		abort();
	*pod = *model;
	pod->capture = NOBODY;
	pod->created_ms = pod->ready_since_ms = sim_now_ms();
	pod->deleted_ms = pod->noticed_ms = pod->ended_ms = pod->removal_ms = NEVER;
	pod->node_lost_ms = pod->daemon_due_ms = NEVER;
	pod->ticdc.name = !object || item_with(containers, "name", "ticdc") ? "ticdc" : NULL;
	pod->sidecar.name = item_with(containers, "name", "ticdc-drain") ? "ticdc-drain" : NULL;
	pod->grace_ms = SECONDS(json_integer_value(node_at(object, "spec.terminationGracePeriodSeconds")));
	pod->is_removed = !object;
	if (pod->flaw == FLAW_TOKEN)
		pod->trouble_until_ms[TROUBLE_NO_TOKEN] = NEVER;
	if (pod->flaw != FLAW_NONE && pod->flaw != FLAW_METRICS_PORT)
		note_mishap(MISHAP_POD, NEVER / 2);
	assign_address(pod);
	if (object) {
		(void)json_object_set_new(node_at(object, "spec"), "nodeName", json_sprintf("node-of-%s", pod->name));
		(void)td_strlcpy_utf8(pod->uid, sizeof(pod->uid), text_at(api_create("pods", object), "metadata.uid"));
	}
	sim_trace(pod->name, "* is created: uid %s, IP %s, text %d, image %d, flaw %d%s", pod->uid, pod->ip,
		  pod->version.text, pod->version.image, pod->flaw, pod_has_sidecar(pod) ? "" : ", no sidecar");
	schedule(pod);
	truth_note_new_pod();
	return pod;
}

static void remove_object(struct pod *pod)
{
	if (pod->is_removed)
		return;
	sim_trace(pod->name, "* is removed");
	pod->is_removed = true;
	pod->removed_ms = sim_now_ms();
	(void)api_delete("pods", pod->name);
	publish_quota();
}

void pod_delete_within(struct pod *pod, int64_t grace_s)
{
	if (pod->is_removed || (pod->deleted_ms != NEVER && grace_s * SECOND >= pod->grace_ms))
		return;
	sim_trace(pod->name, "* is deleted with a grace period of %lld s", (long long)grace_s);
	if (pod->deleted_ms == NEVER)
		pod->deleted_ms = sim_now_ms();
	pod->grace_ms = grace_s * SECOND;
	pod->noticed_ms = sim_now_ms() + sim_range(0, sim_chance(100) ? 8 * SECOND : SECOND);
	if (world.traits.kubelet_delay_ms)
		pod->noticed_ms = sim_now_ms() + world.traits.kubelet_delay_ms;
	if (grace_s)
		(void)api_patch("pods", pod->name, pod_deletion_patch(pod));
	else
		remove_object(pod);
}

void pod_delete(struct pod *pod)
{
	pod_delete_within(pod, pod->grace_ms / SECOND);
}

/* The object stays until the node gets the taint node.kubernetes.io/out-of-service. */
void pod_lose_node(struct pod *pod, int64_t removal_after_ms)
{
	if (pod->ended_ms != NEVER)
		return;
	pod->node_lost_ms = sim_now_ms();
	pod->is_stopping = true;
	container_kill(pod, &pod->ticdc);
	container_kill(pod, &pod->sidecar);
	pod->ended_ms = sim_now_ms();
	pod->removal_ms = sim_now_ms() + removal_after_ms;
}

void pod_lose_kubelet(struct pod *pod, int64_t span_ms)
{
	add_trouble(pod, TROUBLE_KUBELET_LOST, span_ms);
	mark_node_lost(pod);
}

static void stop_pod(struct pod *pod)
{
	pod->noticed_ms = NEVER;
	pod->is_stopping = true;
	begin_to_stop(pod, &pod->ticdc, pod->grace_ms);
	begin_to_stop(pod, &pod->sidecar, pod->grace_ms);
}

/* Without a kubelet the processes run on, but no container is started or stopped. */
static void run_pod(struct pod *pod)
{
	int64_t kubelet_back_ms = pod->trouble_until_ms[TROUBLE_KUBELET_LOST];

	sidecar_tick(pod);
	if (sim_now_ms() < kubelet_back_ms)
		return;
	if (kubelet_back_ms && sim_now_ms() < kubelet_back_ms + TICK_MS && !pod->is_removed) {
		show_ready(pod, pod->is_ready);
		(void)api_patch("pods", pod->name, pod_status_patch(pod));
	}
	if (sim_now_ms() >= pod->noticed_ms && !pod->ticdc.is_restarting && !pod->sidecar.is_restarting)
		stop_pod(pod);
	if (pod->is_unschedulable && !has_fault(FAULT_NO_ROOM))
		schedule(pod);
	run_container(pod, &pod->ticdc);
	run_container(pod, &pod->sidecar);
	if (!pod->is_stopping && sim_now_ms() % PROBE_MS == 0)
		probe_readiness(pod);
	if (pod->is_stopping && !is_alive(&pod->ticdc) && !is_alive(&pod->sidecar)) {
		pod->ended_ms = sim_now_ms();
		pod->removal_ms = sim_now_ms() + sim_range(100, 2 * SECOND);
		post_status(pod);
	}
}

/* On a lost node only the control plane changes the pod. */
static void run_node_controller(struct pod *pod)
{
	int64_t lost_for_ms = sim_now_ms() - pod->node_lost_ms;

	if (lost_for_ms / TICK_MS == NODE_MONITOR_MS / TICK_MS)
		mark_node_lost(pod);
	if (lost_for_ms >= NODE_TOLERATION_MS)
		pod_delete(pod);
}

void kubelet_tick(void)
{
	FOR_EACH_POD (pod) {
		if (pod->is_gone)
			continue;
		if (pod->ended_ms == NEVER) {
			run_pod(pod);
		} else if (sim_now_ms() >= pod->removal_ms) {
			remove_object(pod);
			pod->is_gone = true;
		} else if (pod->node_lost_ms != NEVER) {
			run_node_controller(pod);
		}
	}
}
