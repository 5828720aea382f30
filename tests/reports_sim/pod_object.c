/* A pod as the API server stores it, with the fields that a sidecar reads. */
#include "world.h"

#include "base/date.h"
#include "base/json.h"

static json_t *date(int64_t wall_ms)
{
	char text[TD_TIME_TEXT_MAX];

	td_time_format(wall_ms, text);
	return json_string(text);
}

static json_t *container_spec(const struct container *container, const char *program, const char *argument)
{
	if (!container->name)
		return NULL;
	return json_pack("{s:s, s:{s:{s:{s:[s, s]}}}}", "name", container->name, "lifecycle", "preStop", "exec", "command",
			 program, argument);
}

json_t *pod_object_new(const struct pod *pod)
{
	json_t *ticdc = container_spec(&pod->ticdc, "curl", "http://localhost:8321/stop");
	json_t *sidecar = container_spec(&pod->sidecar, "ticdc-drain-sidecar", "wait");

	if (sidecar)
		(void)json_object_set_new(sidecar, "ports",
					  json_pack("[{s:s, s:i}]", "name", "drain", "containerPort", metrics_port(pod)));
	else
		(void)json_object_del(ticdc, "lifecycle");
	return json_pack("{s:s, s:s, s:{s:s, s:{s:s}}, s:{s:s+, s:I, s:[o*, o*]}}", "apiVersion", "v1", "kind", "Pod",
			 "metadata", "name", pod->name, "labels", "app", ticdc ? "ticdc" : "controller", "spec", "nodeName",
			 "node-of-", pod->name, "terminationGracePeriodSeconds", (json_int_t)world.grace_s, "containers",
			 ticdc, sidecar);
}

static json_t *terminated(const struct container *container)
{
	return json_pack("{s:{s:o, s:o}}", "terminated", "startedAt", date(container->last_started_wall_ms), "finishedAt",
			 date(container->last_finished_wall_ms));
}

static json_t *container_state(const struct container *container)
{
	const char *reason = container->starts ? "CrashLoopBackOff" : "ContainerCreating";

	if (container->state == CONTAINER_TERMINATED)
		return terminated(container);
	if (container->state == CONTAINER_WAITING)
		return json_pack("{s:{s:s}}", "waiting", "reason", reason);
	return json_pack("{s:{s:o}}", "running", "startedAt", date(container->started_wall_ms));
}

static json_t *container_status(const struct container *container)
{
	bool has_last_state = container->last_finished_wall_ms && container->state != CONTAINER_TERMINATED;
	int restarts = container->starts ? container->starts - 1 : 0;

	if (!container->name)
		return NULL;
	return json_pack("{s:s, s:i, s:o, s:o*}", "name", container->name, "restartCount", restarts, "state",
			 container_state(container), "lastState", has_last_state ? terminated(container) : NULL);
}

static json_t *conditions(bool is_ready, bool are_containers_ready)
{
	const char *reason = are_containers_ready ? NULL : "ContainersNotReady";

	return json_pack("[{s:s, s:s, s:s*}, {s:s, s:s, s:s*}]", "type", "Ready", "status", is_ready ? "True" : "False",
			 "reason", reason, "type", "ContainersReady", "status", are_containers_ready ? "True" : "False",
			 "reason", reason);
}

json_t *pod_status_patch(const struct pod *pod)
{
	return json_pack("{s:{s:s, s:s, s:o, s:[o*, o*]}}", "status", "phase", pod->ended_ms == NEVER ? "Running" : "Failed",
			 "podIP", pod->ip, "conditions", conditions(pod->is_ready, pod->is_ready), "containerStatuses",
			 container_status(&pod->ticdc), container_status(&pod->sidecar));
}

/* The node controller changes only the condition Ready. */
json_t *pod_not_ready_patch(const struct pod *pod)
{
	const json_t *posted = td_json_get_path(api_get("pods", pod->name), "status.conditions");
	bool were_containers_ready =
		td_json_string_equals(td_json_find(posted, "type", "ContainersReady"), "status", "True");

	return json_pack("{s:{s:o}}", "status", "conditions", conditions(false, were_containers_ready));
}

json_t *pod_deletion_patch(const struct pod *pod)
{
	int64_t deleted_wall_ms = sim_wall_ms() - sim_now_ms() + pod->deleted_ms;

	return json_pack("{s:{s:o, s:I}}", "metadata", "deletionTimestamp", date(deleted_wall_ms + pod->grace_ms),
			 "deletionGracePeriodSeconds", (json_int_t)(pod->grace_ms / SECOND));
}
