/* A process of the real controller, put together as daemon/daemon.c does it. */
#include "world.h"

#include "api/drainrequest.h"
#include "api/pod.h"
#include "controller/controller.h"
#include "controller/objects/pod_info.h"

#include <stdio.h>
#include <stdlib.h>

struct parts {
	char name[32];
	json_t *made_with;
	struct td_config config;
	struct td_context context;
	struct td_informer *pods, *requests;
	struct td_controller *controller;
};

static void on_changed(void *userdata)
{
	td_controller_enqueue(((struct parts *)userdata)->controller);
}

static void on_failed(const struct td_error *err, void *userdata)
{
	(void)err;
	(void)userdata;
}

static struct td_informer *follow(struct parts *parts, struct td_informer_options options)
{
	options.namespace_ = API_NAMESPACE;
	options.changed = on_changed;
	options.failed = on_failed;
	options.userdata = parts;
	return td_informer_new(parts->context.loop, parts->context.kube, &options);
}

void process_start(void)
{
	struct process *process = &world.processes[world.process_count++];
	struct parts *parts = calloc(1, sizeof(*parts));
	struct td_loop *loop = td_loop_new();

	if (world.process_count == PROCESSES_MAX)
		abort();
	*process = (struct process){.runs = true, .version = world.release.version, .loop = loop, .parts = parts};
	(void)snprintf(parts->name, sizeof(parts->name), "controller-%d", world.process_count);
	sim_name_process(loop, parts->name);
	sim_trace(parts->name, "starts with text %d, image %d", process->version.text, process->version.image);
	parts->made_with = made_with_new(process->version);
	parts->config = (struct td_config){
		.pod_name = parts->name,
		.pod_uid = parts->name,
		.pod_ip = "",
		.pod_selector = SELECTOR,
		.ticdc_address = "127.0.0.1:8300",
		.ticdc_server_name = "",
		.ticdc_ca = "",
		.replication_lag_seconds = 30,
		.replication_wait_seconds = 300,
		.preflight = true,
	};
	parts->context = (struct td_context){
		.config = &parts->config,
		.loop = loop,
		.kube = api_client_new(loop, parts->name, &world.link, process),
		.ticdc = ticdc_client_new(loop),
		.namespace_ = API_NAMESPACE,
		.pod_name = parts->name,
		.pod_uid = parts->name,
	};
	parts->pods = follow(parts, (struct td_informer_options){.resource = &td_pods,
								 .label_selector = SELECTOR,
								 .value_size = sizeof(struct td_pod_info),
								 .transform = td_pod_info_from_json});
	parts->requests = follow(parts, (struct td_informer_options){.resource = &td_drainrequests,
								     .value_size = sizeof(struct td_drainrequest),
								     .transform = td_drainrequest_from_json});
	parts->context.pods = parts->pods;
	parts->context.drains = parts->requests;
	parts->controller = td_controller_new(&parts->context, json_string_value(parts->made_with), "");
}

void process_kill(struct process *process)
{
	struct parts *parts = process->parts;

	if (!process->runs)
		return;
	sim_trace(parts->name, "dies");
	process->runs = false;
	td_controller_free(parts->controller);
	td_informer_free(parts->pods);
	td_informer_free(parts->requests);
	td_ticdc_client_free(parts->context.ticdc);
	td_kube_client_free(parts->context.kube);
	td_loop_free(process->loop);
	json_decref(parts->made_with);
	free(parts);
}

void process_freeze(struct process *process, int64_t until_ms)
{
	process->frozen_until_ms = until_ms;
	sim_freeze(process->loop, until_ms);
}

struct process *process_newest(void)
{
	for (int i = world.process_count - 1; i >= 0; i--)
		if (world.processes[i].runs)
			return &world.processes[i];
	return NULL;
}

/* Of pods, DrainRequests and SidecarTemplates. */
bool process_has_all_watches(const struct process *process)
{
	return api_client_watch_count(process->parts->context.kube) == 3;
}

bool process_reports_protection_lost(const struct process *process)
{
	return td_controller_protection_lost(process->parts->controller);
}
