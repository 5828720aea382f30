/* See remote_drain.h. Each look goes through all pods that leave and all open requests; whoever may need somebody has an entry in the list from
 * then on. */
#include "daemon/remote_drain.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "api/drainrequest.h"
#include "api/pod.h"
#include "drain/target.h"
#include "daemon/sidecar_probe.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define RESTART_MS 5000 /* so long a sidecar that is down has to come back by itself */
#define SILENT_MS 10000 /* so long one that runs has to say the first word */
#define BACK_MS 10000	/* so long it must run to count as back: in a crash loop it runs for a moment, again and again */
#define TURN_MS 10000	/* so long each helper has before the next one tries, too */
#define LAST_TURN 2	/* of the release's own pod: the others have their password from one Secret */

struct client {
	LIST_ENTRY(client) link;
	int64_t since_ms; /* when it last needed somebody and had nobody */
	int64_t back_ms;  /* since when its sidecar runs again; 0: it does not */
	char pod_name[TD_NAME_MAX], pod_uid[TD_UID_MAX];
	char ip[sizeof(((struct td_pod *)0)->ip)];
	char server_name[TD_ADDRESS_MAX], address[TD_ADDRESS_MAX]; /* of its TiCDC */
	struct td_ending ending;
	struct td_context context; /* mine, but for what is about the pod */
	struct td_target *target;  /* NULL: it may not need one */
	struct td_pulse *pulse;	   /* of its sidecar, while the kubelet would not tell; NULL: it would */
};

struct td_substitute {
	const struct td_context *context;
	struct td_timer *timer;
	LIST_HEAD(clients, client) clients;
};

/* Only a pod that is Ready and stays helps others. */
static bool can_help(const struct td_substitute *substitute)
{
	const struct td_context *o = substitute->context;
	const struct td_kube_object *mine = td_pod_find(o->pods, o->pod_name, o->pod_uid);

	return o->config->preflight || (mine && td_pod_of(mine)->ready && !td_pod_leaves(mine));
}

/* What its sidecar should see to: the report of its end, or a request. False: nothing, or it is over; but what a helper says of a pod that leaves
 * is over when the pod has gone. ret_drain: NULL: it has not begun to. */
static bool is_wanted(const struct td_substitute *substitute, const struct td_kube_object *pod,
		      const struct td_drain **ret_drain)
{
	const struct td_informer *drains = substitute->context->drains;
	const struct td_kube_object *request, *other;

	if (td_pod_leaves(pod)) {
		*ret_drain = td_drain_report_of(drains, pod->uid);
		return !*ret_drain || !(*ret_drain)->is_over || (*ret_drain)->help == TD_HELP_GIVEN;
	}
	request = td_drain_choose(drains, pod->name, pod->uid, "", &other);
	*ret_drain = request ? td_drain_of(request) : NULL;
	return request != NULL;
}

/* How long the pod's own sidecar has for it; -1: it sees to it, or nobody can. One that runs says so when it cannot, and when it says nothing
 * at all, it hangs. A pod that leaves and never had one has no hook that could wait. */
static int64_t patience_ms(const struct td_kube_object *pod, const struct td_drain *drain, const struct td_pulse *pulse)
{
	if (!td_pod_of(pod)->ip[0])
		return -1;
	switch (td_pod_of(pod)->sidecar) {
	case TD_SIDECAR_NONE:
		return td_pod_leaves(pod) ? -1 : 0;
	case TD_SIDECAR_DOWN:
		return RESTART_MS;
	case TD_SIDECAR_RUNS:
		break;
	}
	if (drain && drain->help != TD_HELP_NONE)
		return 0;
	if (td_pulse_is_lost(pulse))
		return RESTART_MS;
	return drain && drain->is_answered ? -1 : SILENT_MS;
}

/* ---- one of them ---- */

static void look_later(void *userdata)
{
	td_timer_arm(((struct td_substitute *)userdata)->timer, 0);
}

/* The kubelet calls its sidecar running, and says nothing new of it. One of us looks after it. */
static bool needs_watch(const struct td_substitute *substitute, const struct td_kube_object *pod)
{
	const struct td_context *o = substitute->context;

	return td_pod_leaves(pod) && td_pod_of(pod)->ip[0] && td_pod_of(pod)->sidecar == TD_SIDECAR_RUNS &&
	       td_pod_turn(o->pods, o->pod_name) == 0;
}

static void consider(struct td_substitute *substitute, const struct td_kube_object *pod)
{
	struct client *client;
	const struct td_drain *drain;
	bool is_watched = needs_watch(substitute, pod);

	if (!is_wanted(substitute, pod, &drain) || (patience_ms(pod, drain, NULL) < 0 && !is_watched) ||
	    (td_pod_leaves(pod) && td_pod_of(pod)->is_down)) /* there is nothing left to drain */
		return;
	LIST_FOREACH (client, &substitute->clients, link)
		if (strcmp(client->pod_uid, pod->uid) == 0)
			return; /* it has an entry */
	client = td_alloc(sizeof(*client));
	client->since_ms = td_loop_now_ms(substitute->context->loop);
	(void)td_text_copy(client->pod_name, sizeof(client->pod_name), pod->name);
	(void)td_text_copy(client->pod_uid, sizeof(client->pod_uid), pod->uid);
	if (is_watched)
		client->pulse = td_pulse_new(substitute->context, td_pod_of(pod)->ip, look_later, substitute);
	LIST_INSERT_HEAD(&substitute->clients, client, link);
}

static void remove_client(struct client *client)
{
	LIST_REMOVE(client, link);
	td_target_free(client->target);
	td_pulse_free(client->pulse);
	free(client);
}

/* Its TiCDC listens where mine does, and its certificate is like mine: with its pod's name in place of my pod's, or made for 127.0.0.1. */
static void find_ticdc(const struct td_substitute *substitute, const struct td_kube_object *pod, struct client *client)
{
	const struct td_config *config = substitute->context->config;
	const char *name = config->ticdc_server_name, *ip = td_pod_of(pod)->ip;
	const char *own = strstr(name, config->pod_name);

	(void)td_text_copy(client->ip, sizeof(client->ip), ip);
	td_pod_address(ip, config->ticdc_address, client->address);
	if (own)
		(void)snprintf(client->server_name, sizeof(client->server_name), "%.*s%s%s", (int)(own - name), name,
			       pod->name, own + strlen(config->pod_name));
	else if (name[0])
		(void)td_text_copy(client->server_name, sizeof(client->server_name), name);
	else
		(void)td_text_copy(client->server_name, sizeof(client->server_name),
				   strncmp(config->ticdc_address, "127.0.0.1:", 10) == 0 ? config->ticdc_address
											 : client->address);
}

/* What is known of its drain so far, by its report. */
static struct td_memory recall(const struct td_drain *drain)
{
	struct td_memory memory = {.is_marked = drain && (drain->initial.maintainers || drain->initial.dispatchers)};

	if (memory.is_marked)
		memory.initial = drain->initial;
	(void)td_text_copy(memory.capture, sizeof(memory.capture), drain ? drain->process : "");
	return memory;
}

static void start_target(struct td_substitute *substitute, const struct td_kube_object *pod, const struct td_drain *drain,
			 struct client *client)
{
	const struct td_memory memory = recall(drain);

	find_ticdc(substitute, pod, client);
	client->context = *substitute->context;
	client->context.pod_name = client->pod_name;
	client->context.pod_uid = client->pod_uid;
	client->context.process = (struct td_ticdc_peer){.name = client->server_name, .connect_to = client->address};
	client->context.is_remote = true;
	client->target = td_target_new(&client->context, &memory, look_later, substitute);
	td_log(TD_LOG_INFO, "stands_in", "pod", pod->name, "ticdc", client->address, NULL);
}

/* Another pod's sidecar drains it, and is able to. */
static bool has_helper(const struct td_substitute *substitute, const struct td_drain *drain)
{
	const struct td_context *o = substitute->context;
	const struct td_kube_object *pod;

	for (size_t i = 0; drain && drain->help == TD_HELP_GIVEN && (pod = td_informer_at(o->pods, i)); i++)
		if (td_drain_hash(pod->name) == drain->helper && strcmp(pod->uid, o->pod_uid) != 0)
			return td_pod_of(pod)->ready && td_pod_of(pod)->sidecar == TD_SIDECAR_RUNS && !td_pod_leaves(pod);
	return false;
}

/* How long the client still has before it is my turn; INT64_MAX: until something changes. */
static int64_t wait_ms(const struct td_substitute *substitute, const struct td_drain *drain, struct client *client,
		       int64_t patience, int64_t now_ms)
{
	int64_t turn = td_pod_turn(substitute->context->pods, substitute->context->pod_name);

	if (substitute->context->config->preflight && turn > LAST_TURN)
		turn = LAST_TURN;
	if (turn > 0 && has_helper(substitute, drain)) {
		client->since_ms = now_ms;
		return INT64_MAX;
	}
	return client->since_ms + patience + turn * TURN_MS - now_ms;
}

/* Nobody waits for permission here: what is drained, or cannot be, is done for now. */
static void serve(struct td_substitute *substitute, const struct td_kube_object *pod, struct client *client)
{
	int64_t now_ms = td_loop_now_ms(substitute->context->loop), left_ms;
	const struct td_drain *drain;
	enum td_state state;

	(void)is_wanted(substitute, pod, &drain);
	left_ms = patience_ms(pod, drain, client->pulse);
	if (left_ms < 0) { /* it does it itself, while it lives */
		client->target = td_target_free(client->target);
		client->since_ms = now_ms;
		client->back_ms = client->back_ms ? client->back_ms : now_ms;
		td_timer_arm(substitute->timer, RESTART_MS / 5);
		return;
	}
	client->back_ms = 0;
	left_ms = client->target ? 0 : wait_ms(substitute, drain, client, left_ms, now_ms);
	if (left_ms > 0 && left_ms != INT64_MAX)
		td_timer_arm(substitute->timer, left_ms < RESTART_MS / 5 ? left_ms : RESTART_MS / 5);
	else if (!client->target && left_ms <= 0)
		start_target(substitute, pod, drain, client);
	if (!client->target)
		return;
	td_ending_look(&client->ending, pod, INT64_MAX, INT64_MAX, substitute->context->config, now_ms);
	td_target_look(client->target, &client->ending, false);
	state = td_target_core(client->target)->state;
	td_target_tell(client->target, client->ending.ends && (state == TD_STATE_DRAINED || td_state_is_end(state)));
}

/* One that needs nobody any more stays until its last word is written. A pod that gets another address was away: its old one may be another
 * pod's by now. */
static bool is_still_mine(const struct td_substitute *substitute, const struct client *client,
			  const struct td_kube_object *pod)
{
	const struct td_drain *drain;
	bool wanted;

	if (!pod || (client->target && strcmp(client->ip, td_pod_of(pod)->ip) != 0))
		return false;
	wanted = is_wanted(substitute, pod, &drain);
	if (patience_ms(pod, drain, client->pulse) < 0)
		return (client->pulse && wanted) || !client->back_ms ||
		       td_loop_now_ms(substitute->context->loop) - client->back_ms < BACK_MS;
	return wanted || (client->target && !td_target_is_told(client->target));
}

/* The pod has gone: what became of it is said, and then it needs nobody any more. */
static bool is_told(struct client *client)
{
	if (!client->target || !client->ending.ends)
		return true;
	td_target_tell(client->target, true);
	return td_target_is_told(client->target);
}

static void look(void *userdata)
{
	struct td_substitute *substitute = userdata;
	const struct td_informer *pods = substitute->context->pods, *drains = substitute->context->drains;
	const struct td_kube_object *pod, *drain;
	bool is_mine = can_help(substitute);

	for (size_t i = 0; is_mine && (pod = td_informer_at(pods, i)); i++)
		if (td_pod_leaves(pod))
			consider(substitute, pod);
	for (size_t i = 0; is_mine && (drain = td_informer_at(drains, i)); i++) {
		pod = td_drain_of(drain)->is_over ? NULL : td_informer_get(pods, td_drain_of(drain)->pod);
		if (pod && !td_pod_leaves(pod))
			consider(substitute, pod);
	}
	for (struct client *client = LIST_FIRST(&substitute->clients), *next; client; client = next) {
		next = LIST_NEXT(client, link);
		pod = td_pod_find(pods, client->pod_name, client->pod_uid);
		if (is_mine && is_still_mine(substitute, client, pod))
			serve(substitute, pod, client);
		else if (!is_mine || pod || is_told(client))
			remove_client(client);
	}
}

struct td_substitute *td_substitute_new(const struct td_context *context)
{
	struct td_substitute *substitute = td_alloc(sizeof(*substitute));

	substitute->context = context;
	substitute->timer = td_timer_new(context->loop, look, substitute);
	return substitute;
}

struct td_substitute *td_substitute_free(struct td_substitute *substitute)
{
	while (!LIST_EMPTY(&substitute->clients))
		remove_client(LIST_FIRST(&substitute->clients));
	td_timer_free(substitute->timer);
	free(substitute);
	return NULL;
}

void td_substitute_changed(struct td_substitute *substitute)
{
	td_timer_arm(substitute->timer, 0);
}
