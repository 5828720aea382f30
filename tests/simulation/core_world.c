/* See core_world.h. */
#include "core_world.h"

#include "core/core.h"
#include "core/facts.h"
#include "core/shared_timing.h"
#include "core/single_moves.h"

#include <stdio.h>
#include <string.h>

#define TIMEOUT_MS 5000 /* of the sidecar's HTTP client */
#define STATUS_MS 1000	/* until the kubelet's word about a container is there */

static int index_of(const struct core_world *w, const struct pod *pod)
{
	return (int)(pod - w->pods);
}

static bool is_on(const struct core_world *w, enum fault_kind kind, int pod)
{
	for (const struct fault *f = w->faults; f < w->faults + w->fault_count; f++)
		if (f->kind == kind && f->pod == pod && f->from_ms <= w->now_ms && w->now_ms < f->until_ms)
			return true;
	return false;
}

bool core_world_has_fault(const struct core_world *w, enum fault_kind kind, const struct pod *pod)
{
	return is_on(w, kind, index_of(w, pod));
}

static bool is_on_dead_node(const struct core_world *w, const struct pod *pod)
{
	return pod->exists && pod->lost_ms > w->now_ms;
}

/* True if the pod's process has opened its port, but does not respond yet. */
static bool is_in_silent_start(const struct core_world *w, const struct pod *pod)
{
	return pod->start_ms != NEVER && pod->open_ms <= w->now_ms;
}

static const struct pod *pod_of(const struct core_world *w, int capture)
{
	for (const struct pod *pod = w->pods; pod < w->pods + w->pod_count; pod++)
		if (pod->exists && pod->capture == capture)
			return pod;
	return NULL;
}

static void name(char into[TD_ID_MAX], int capture)
{
	(void)snprintf(into, TD_ID_MAX, capture == NOBODY ? "" : "capture-%d", capture);
}

/* ---- Kubernetes ---- */

static bool is_leaving(const struct core_world *w, const struct pod *pod)
{
	return pod->exists && pod->leave_ms <= w->now_ms;
}

static bool leaves_before(const struct pod *a, const struct pod *b)
{
	return a->leave_ms < b->leave_ms || (a->leave_ms == b->leave_ms && a < b);
}

static bool is_requested(const struct core_world *w, const struct pod *pod)
{
	return pod->request_ms <= w->now_ms && w->now_ms < pod->withdraw_ms;
}

/* True if a's turn comes before b's, given that each leaves or has a DrainRequest. */
static bool comes_before(const struct core_world *w, const struct pod *a, const struct pod *b)
{
	if (is_leaving(w, a) != is_leaving(w, b))
		return is_leaving(w, a);
	return is_leaving(w, a) ? leaves_before(a, b) : a < b;
}

static void observe_full_stop(const struct core_world *w, struct full_stop *stop)
{
	int lowest = NOBODY;
	bool is_on = true;

	for (int i = w->pod_count - 1; i >= 0; i--) {
		lowest = w->pods[i].exists ? i : lowest;
		is_on = is_on && (!w->pods[i].exists || is_leaving(w, &w->pods[i]));
	}
	if (!is_on || !stop->is_on)
		*stop = (struct full_stop){.is_on = is_on, .first = lowest};
	stop->is_replacement_due = is_on && lowest != stop->first;
}

static struct td_desired goal_of(const struct core_world *w, const struct pod *mine)
{
	bool leaves = is_leaving(w, mine), requested = is_requested(w, mine);
	bool has_ended = mine->died_ms <= w->now_ms - STATUS_MS;
	struct td_desired goal = {.pod_terminating = leaves,
				  .requested = requested,
				  .hook_waits = mine->hook_ms <= w->now_ms && mine->released == TD_STATE_COUNT &&
						mine->capture != NOBODY,
				  .all_terminating = mine->full_stop.is_on,
				  .replacement_is_due = mine->full_stop.is_replacement_due,
				  .is_down = has_ended,
				  .has_ended = has_ended,
				  .since_ms = leaves	  ? mine->leave_ms
					      : requested ? mine->request_ms
							  : 0,
				  .deadline_ms = leaves ? mine->deadline_ms : 0};

	for (const struct pod *pod = w->pods; pod < w->pods + w->pod_count; pod++)
		goal.peers_terminating += pod != mine && is_leaving(w, pod);
	return goal;
}

struct td_peers core_world_others(const struct core_world *w, const struct pod *mine)
{
	const struct ticdc *t = &w->ticdc;
	struct td_peers others = {.registered = mine->capture != NOBODY && t->captures[mine->capture].listed,
				  .has_only_terminating = true,
				  .have_move_fix = true};

	name(others.coordinator, t->coordinator);
	for (int c = 0; c < t->capture_count; c++) {
		const struct capture *capture = &t->captures[c];
		const struct pod *pod = pod_of(w, c);
		bool leaves = pod && is_leaving(w, pod);
		bool before = leaves && is_leaving(w, mine) && leaves_before(pod, mine);

		if (c == mine->capture || !capture->listed)
			continue;
		others.has_unresponsive =
			others.has_unresponsive || !capture->runs || core_world_has_fault(w, FAULT_HANG, pod);
		others.has_drained = others.has_drained || (capture->runs && capture->liveness == 2 && leaves);
		others.has_terminating = others.has_terminating || (capture->runs && leaves);
		others.has_only_terminating &= leaves || (!capture->runs && !w->is_silent[c]);
		others.has_earlier_deadline = others.has_earlier_deadline || (capture->runs && before);
		if (capture->runs && pod && (leaves || is_requested(w, pod))) {
			others.has_contender = true;
			others.ahead += comes_before(w, pod, mine);
		}
		others.has_marked |= capture->runs && capture->liveness;
		others.has_draining = others.has_draining || (capture->runs && capture->liveness == 1 && leaves);
		others.slot_pod_stays = others.slot_pod_stays || (capture->runs && capture->liveness == 2 && pod && !leaves);
		if (w->is_silent[c] || (capture->runs && !capture->liveness && !before))
			others.available++;
		else
			others.starting++;
	}
	for (const struct pod *pod = w->pods; pod < w->pods + w->pod_count; pod++)
		others.starting += pod != mine && pod->exists && !is_leaving(w, pod) &&
				   (pod->capture == NOBODY || !t->captures[pod->capture].listed);
	return others;
}

struct td_peer_probe core_world_peers(const struct core_world *w, const struct pod *mine)
{
	struct td_peer_probe probe = {0};
	bool is_alone = true, has_drained = false, has_lost = false;

	for (const struct pod *pod = w->pods; pod < w->pods + w->pod_count; pod++) {
		if (pod == mine || !pod->exists)
			continue;
		is_alone = false;
		if (is_on_dead_node(w, pod) || (pod->capture != NOBODY && core_world_has_fault(w, FAULT_HANG, pod)))
			has_lost = true;
		else if (pod->capture != NOBODY && !w->ticdc.captures[pod->capture].liveness)
			probe.alive = true;
		else if (is_leaving(w, pod) || (pod->capture == NOBODY && !pod->has_crashed) || is_in_silent_start(w, pod))
			probe.starting = true;
		else
			*(pod->capture == NOBODY ? &has_lost : &has_drained) = true;
	}
	probe.starting |= has_drained && !has_lost;
	probe.alive |= is_alone;
	return probe;
}

static void start_pod(struct core_world *w, struct pod *pod, int64_t start_ms)
{
	struct pod fresh = {.exists = true,
			    .capture = NOBODY,
			    .start_ms = start_ms,
			    .open_ms = start_ms,
			    .returns = pod->returns,
			    .released = TD_STATE_COUNT};

	fresh.stop_ms = fresh.leave_ms = fresh.hook_ms = fresh.request_ms = fresh.withdraw_ms = fresh.died_ms = NEVER;
	fresh.create_ms = fresh.futile_ms = NEVER;
	fresh.alone_ms = fresh.listed_ms = fresh.placed_ms = fresh.expected_ms = fresh.unheard_ms = NEVER;
	td_core_init(&fresh.core, NULL, w->now_ms);
	*pod = fresh;
}

/* The pod's next process opens its port at open_ms. It responds only when it has reached PD and rebuilt its stores. */
static void plan_start(struct core_world *w, struct pod *pod, int64_t open_ms)
{
	pod->open_ms = open_ms;
	pod->start_ms = open_ms + rng_range(&w->rng, 200, rng_chance(&w->rng, 300) ? 50000 : 4000);
}

static void end_process(struct core_world *w, struct pod *pod, bool crash)
{
	if (pod->capture != NOBODY)
		ticdc_stop(&w->ticdc, pod->capture, crash);
	pod->capture = NOBODY;
	pod->has_crashed = true;
	trace(w, pod, "* TiCDC's process %s", crash ? "is killed" : "ends");
}

/* True if a sidecar or a script has drained the pod. An idle sidecar does not notice a script's drain. */
static bool was_drained(const struct core_world *w, const struct pod *pod)
{
	if (pod->core.state == TD_STATE_IDLE && w->ticdc.arch == CLASSIC && pod->capture != NOBODY)
		return w->ticdc.captures[pod->capture].liveness && !pod->held;
	return pod->core.state == TD_STATE_DRAINED;
}

/* A request that has ended is closed, and people delete a pod that was drained. The kubelet starts again what has crashed; a pod that leaves
 * has a successor. */
static void run_kubelet(struct core_world *w, struct pod *pod)
{
	if (td_state_is_terminal(pod->core.state) && pod->core.desired.requested)
		pod->withdraw_ms = w->now_ms;
	if (was_drained(w, pod) && pod->leave_ms == NEVER) {
		pod->leave_ms = pod->hook_ms = w->now_ms + rng_range(&w->rng, 0, 60000);
		pod->deadline_ms = w->has_old_builds ? pod->leave_ms + 300000 : 0;
	}
	if (pod->stop_ms <= w->now_ms) {
		end_process(w, pod, false);
		pod->stop_ms = NEVER;
	}
	if (pod->died_ms != NEVER && pod->core.state != TD_STATE_DRAINED && !td_state_is_terminal(pod->core.state))
		return;
	/* The other pods see a deleted pod terminating before it goes, even if its TiCDC is down. */
	if (pod->leave_ms <= w->now_ms - TICK_MS && pod->capture == NOBODY) {
		w->tally.releases[pod->core.state] += pod->died_ms != NEVER;
		start_pod(w, pod, NEVER);
		pod->exists = false;
		/* A whole sidecar that misses this finds the successor (td_peers.new_pod), which only tests/world models. */
		for (struct pod *other = w->pods; other < w->pods + w->pod_count; other++)
			if (other->awake_ms <= w->now_ms)
				other->peer_gone_ms = w->now_ms;
	} else if (pod->start_ms <= w->now_ms) {
		pod->capture = ticdc_start(&w->ticdc, pod->is_old);
		pod->start_ms = NEVER;
		if (rng_chance(&w->rng, 500)) /* else the API server's watch is silent */
			td_core_capture_restarted(&pod->core, w->now_ms);
		pod->anew_ms = w->now_ms;
	}
}

/* Creates the successor of a pod that has gone. */
static void run_statefulset(struct core_world *w, struct pod *pod)
{
	for (const struct pod *lower = w->pods; lower < pod && w->is_ordered; lower++)
		if (lower->returns && (lower->capture == NOBODY || is_leaving(w, lower)))
			return;
	if (pod->create_ms == NEVER)
		pod->create_ms = w->now_ms + w->creation_ms;
	if (pod->create_ms > w->now_ms)
		return;
	start_pod(w, pod, NEVER);
	plan_start(w, pod, w->now_ms + rng_range(&w->rng, 1000, 10000));
	trace(w, pod, "* its successor is created");
}

/* ---- the sidecar ---- */

static void release(struct core_world *w, struct pod *pod, enum td_core_state how)
{
	pod->released = how;
	pod->stop_ms = w->now_ms + rng_range(&w->rng, 100, 2000);
	w->tally.releases[how]++;
	w->tally.costs[COST_STOPS_WITH_WORK] += pod->held > 0;
	trace_release(w, pod);
}

/* True if a sidecar may try this capture for a detour. It cannot know that a node is dead. */
static bool is_detour(const struct core_world *w, int capture)
{
	return w->ticdc.captures[capture].runs || (w->is_silent[capture] && w->now_ms < w->healed_ms);
}

/* Whom does a question of mine reach? NOBODY: an error; else who does not answer it is in *ret_hangs. */
static const char *reach(struct core_world *w, const struct pod *pod, const struct td_request *question, bool *ret_hangs)
{
	const struct ticdc *t = &w->ticdc;
	int through = pod->capture;

	for (int c = 0; c < t->capture_count && question->via_peer; c++)
		if (c != pod->capture && is_detour(w, c) && (through == pod->capture || rng_chance(&w->rng, 500)))
			through = c;
	*ret_hangs = through == NOBODY ? is_in_silent_start(w, pod) : w->is_silent[through];
	if (*ret_hangs)
		return NULL;
	pod = pod_of(w, through);
	if (!pod || through == NOBODY)
		return "connection refused";
	*ret_hangs = is_on(w, FAULT_HANG, index_of(w, pod));
	if (question->kind == TD_REQUEST_STATUS || question->kind == TD_REQUEST_COUNTS ||
	    question->kind == TD_REQUEST_SHARING)
		return NULL;
	if (is_on(w, FAULT_CUT_OFF, index_of(w, pod)))
		return "dial: i/o timeout";
	if (t->coordinator == NOBODY)
		return "election: no leader";
	*ret_hangs = *ret_hangs || w->is_silent[t->coordinator];
	if (!t->captures[t->coordinator].runs)
		return *ret_hangs ? NULL : "connection refused";
	*ret_hangs = *ret_hangs || is_on(w, FAULT_HANG, index_of(w, pod_of(w, t->coordinator)));
	return NULL;
}

static void answer_counts(struct core_world *w, int capture, struct td_work_counts *ret)
{
	struct holding holding = ticdc_holding(&w->ticdc, capture);

	*ret = (struct td_work_counts){.maintainers = (uint32_t)(holding.maintainers + w->ticdc.captures[capture].miscount),
				       .dispatchers = (uint32_t)(holding.tables + holding.preparing),
				       .triggers = (uint32_t)holding.triggers,
				       .brokers = (uint32_t)w->ticdc.captures[capture].gauge};
}

static enum td_family family_of(const struct ticdc *t)
{
	static const enum td_family families[ARCH_COUNT] = {
		[NATIVE] = TD_FAMILY_NATIVE, [CLASSIC] = TD_FAMILY_CLASSIC, [UNDRAINABLE] = TD_FAMILY_UNDRAINABLE};

	return t->arch == NATIVE && t->captures[t->coordinator].is_old ? TD_FAMILY_UNDRAINABLE : families[t->arch];
}

static void answer_drain(struct core_world *w, const struct td_request *question, struct td_response *answer)
{
	int capture = 0, left = 0;

	(void)sscanf(question->capture, "capture-%d", &capture);
	switch (ticdc_drain(&w->ticdc, capture, &left)) {
	case ACCEPTED:
		answer->remaining = left;
		break;
	case UNKNOWN_CAPTURE:
		answer->unknown_capture = true;
		answer->error = "CDC:ErrCaptureNotExist";
		break;
	case REFUSED:
		answer->error = "CDC:ErrSchedulerRequestFailed";
	}
}

/* Where the pod's sidecar sends single tables: to an unmarked capture that stays, or else to one that leaves later. */
static int pick_destination(const struct core_world *w, const struct pod *from)
{
	int picked = NOBODY;

	for (const struct pod *pod = w->pods; pod < w->pods + w->pod_count; pod++) {
		if (pod == from || !pod->exists || pod->capture == NOBODY)
			continue;
		if (!w->ticdc.captures[pod->capture].listed || w->ticdc.captures[pod->capture].liveness)
			continue;
		if (!is_leaving(w, pod))
			return pod->capture;
		if (!is_leaving(w, from) || !leaves_before(pod, from))
			picked = pod->capture;
	}
	return picked;
}

static bool can_list_pods(const struct core_world *w, const struct pod *pod)
{
	for (const struct fault *f = w->faults; f < w->faults + w->fault_count; f++)
		if (f->kind == FAULT_WATCH && f->question % 2 && f->pod == index_of(w, pod) && is_on(w, FAULT_WATCH, f->pod))
			return false;
	return true;
}

static void serve(struct core_world *w, struct pod *pod, struct call *call)
{
	struct td_response *answer = &call->answer;
	bool hangs = false;

	call->served = true;
	if (call->question.kind == TD_REQUEST_PODS) {
		*answer = (struct td_response){.kind = TD_REQUEST_PODS,
					       .all_terminating = w->full_stop.is_on && can_list_pods(w, pod)};
		return;
	}
	if (call->question.kind == TD_REQUEST_PEERS) {
		*answer = (struct td_response){.kind = TD_REQUEST_PEERS, .probe = core_world_peers(w, pod)};
		/* The worst case: if no peer is alive, some peer is silent. */
		if (!answer->probe.alive || call->due_ms > call->asked_ms + TD_PROBE_MS)
			call->due_ms = call->asked_ms + TD_PROBE_MS;
		return;
	}
	*answer = (struct td_response){.kind = call->question.kind, .error = reach(w, pod, &call->question, &hangs)};
	for (const struct fault *f = w->faults; f < w->faults + w->fault_count; f++)
		if (f->kind == FAULT_ERRORS && f->question == answer->kind && is_on(w, FAULT_ERRORS, f->pod) &&
		    f->pod == index_of(w, pod))
			answer->error = "500";
	if (hangs && !answer->error) {
		answer->error = "timeout";
		call->due_ms = call->asked_ms + TIMEOUT_MS;
	} else if (answer->kind == TD_REQUEST_CAPTURES && answer->error && strstr(answer->error, "no leader")) {
		*answer = (struct td_response){.kind = TD_REQUEST_CAPTURES, .peers = {.registered = true}};
	}
	answer->no_leader = answer->error && strstr(answer->error, "no leader");
	if (answer->kind == TD_REQUEST_STATUS || answer->kind == TD_REQUEST_COUNTS)
		answer->refused = pod->capture == NOBODY && !hangs;
	if (answer->error)
		return;
	switch (answer->kind) {
	case TD_REQUEST_COUNTS:
		answer_counts(w, pod->capture, &answer->counts);
		/* fall through */
	case TD_REQUEST_STATUS:
		name(answer->status.id, pod->capture);
		answer->status.is_coordinator = w->ticdc.coordinator == pod->capture;
		answer->status.liveness = w->ticdc.captures[pod->capture].liveness;
		if (answer->kind == TD_REQUEST_COUNTS && strcmp(answer->status.id, call->question.capture) != 0)
			answer->error = "another process answers";
		break;
	case TD_REQUEST_SHARING:
		answer->error = w->ticdc.arch == CLASSIC ? "it is not said" : NULL;
		answer->shares_data = w->ticdc.shares_data;
		break;
	case TD_REQUEST_CAPTURES:
		if (w->ticdc.coordinator != NOBODY)
			answer->peers = core_world_others(w, pod);
		break;
	case TD_REQUEST_FAMILY:
		answer->family = family_of(&w->ticdc);
		break;
	case TD_REQUEST_RESIGN:
		judge_resignation(w, pod);
		ticdc_resign(&w->ticdc);
		trace(w, pod, "* TiCDC's coordinator resigns");
		break;
	case TD_REQUEST_DRAIN:
		answer_drain(w, &call->question, answer);
		break;
	case TD_REQUEST_MOVE:
		answer->moved =
			td_core_wanted_moves(&pod->core) && ticdc_move(&w->ticdc, pod->capture, pick_destination(w, pod));
		answer->unmovable = ticdc_is_stranded(&w->ticdc, pod->capture);
		answer->covers_all = true;
		break;
	case TD_REQUEST_PEERS:
	case TD_REQUEST_CHANGEFEEDS: /* none is ever paused */
	case TD_REQUEST_SINKS:	     /* none is blocked */
	case TD_REQUEST_CHECKPOINTS: /* all advance */
	case TD_REQUEST_WINNER:	     /* each is registered */
	case TD_REQUEST_INVENTORY:   /* none lags */
	case TD_REQUEST_DETAILS:     /* none rules out a drain */
	case TD_REQUEST_NETWORK:
	case TD_REQUEST_PODS:
	case TD_REQUEST_COUNT:
		break;
	}
}

static bool has_failed_since(const struct pod *pod, int64_t since_ms)
{
	for (int kind = 0; kind < TD_REQUEST_COUNT; kind++)
		if (pod->core.polls[kind].failed_ms >= since_ms)
			return true;
	return false;
}

static void ask(struct core_world *w, struct pod *pod, const struct td_request *question)
{
	struct call *call = &pod->calls[question->kind];
	int64_t takes_ms = rng_range(&w->rng, 5, w->latency_ms);
	bool looks_at_sinks = pod->calls[TD_REQUEST_SINKS].under_way;
	/* A failure or a look at the sinks can change the route, and the core then gives up a list on the old route. */
	bool is_rerouted =
		question->kind == TD_REQUEST_CHECKPOINTS && (looks_at_sinks || has_failed_since(pod, call->asked_ms));

	if (call->under_way && !is_rerouted && w->now_ms - call->asked_ms < 3000 && pod->anew_ms < call->asked_ms)
		judge_object(w, "two questions of a kind are under way");
	if (is_on(w, FAULT_LATE, index_of(w, pod)))
		takes_ms = rng_range(&w->rng, 5, 9000);
	if (question->kind == TD_REQUEST_COUNTS && is_on(w, FAULT_SCRAPE, index_of(w, pod)))
		takes_ms = 11000;
	*call = (struct call){
		.under_way = true, .asked_ms = w->now_ms, .question = *question, .due_ms = w->now_ms + takes_ms};
	call->serve_ms = w->now_ms + rng_range(&w->rng, 0, takes_ms);
	w->tally.costs[COST_REQUESTS]++;
	trace_question(w, pod, question);
}

static bool take_answers(struct core_world *w, struct pod *pod)
{
	bool any = false;

	for (struct call *call = pod->calls; call < pod->calls + TD_REQUEST_COUNT; call++) {
		if (call->under_way && !call->served && call->serve_ms <= w->now_ms)
			serve(w, pod, call);
		if (!call->under_way || !call->served || call->due_ms > w->now_ms || pod->awake_ms > w->now_ms)
			continue;
		call->under_way = false;
		if (call->question.kind == TD_REQUEST_STATUS && !call->answer.error)
			pod->answered_ms = w->now_ms;
		trace_answer(w, pod, &call->answer);
		td_core_handle_response(&pod->core, &call->answer, w->now_ms);
		if (strcmp(pod->core.status.id, "") == 0)
			pod->anew_ms = w->now_ms; /* about another process */
		any = true;
	}
	return any;
}

/* It turns when an answer comes, when something else is wanted, and when the core wants to look again. */
static void run_sidecar(struct core_world *w, struct pod *pod)
{
	struct td_desired goal = goal_of(w, pod);
	struct td_request question;
	int questions = 0;
	bool turns = take_answers(w, pod) || td_core_wake_ms(&pod->core) <= w->now_ms;

	w->tally.costs[COST_SECONDS_WAITED] += goal.hook_waits && w->now_ms % 1000 == 0;
	if (pod->awake_ms > w->now_ms) {
		judge(w, pod);
		return;
	}
	if (!td_desired_equal(&goal, &pod->core.desired)) {
		td_core_set_desired(&pod->core, &goal, w->now_ms);
		pod->anew_ms = w->now_ms;
	}
	while ((turns || pod->anew_ms == w->now_ms) && td_core_next_request(&pod->core, w->now_ms, &question) &&
	       ++questions <= 2 * TD_REQUEST_COUNT)
		ask(w, pod, &question);
	if (questions > 2 * TD_REQUEST_COUNT || td_core_wake_ms(&pod->core) <= w->now_ms)
		judge_fail(w, "a busy loop");
	trace_state(w, pod);
	judge(w, pod);
	pod->state = pod->core.state;
	if (goal.hook_waits && (td_core_has_valid_proof(&pod->core, w->now_ms) || td_state_is_terminal(pod->core.state)))
		release(w, pod, pod->core.state);
}

/* ---- what goes wrong ---- */

/* The pod's sidecar ends with its process, and Kubernetes does not notice. */
static void kill_node(struct core_world *w, struct pod *pod, int64_t until_ms)
{
	const struct pod before = *pod;

	if (pod->capture != NOBODY)
		w->is_silent[pod->capture] = true;
	end_process(w, pod, true);
	start_pod(w, pod, NEVER);
	plan_start(w, pod, until_ms);
	pod->lost_ms = until_ms;
	pod->is_old = before.is_old;
	pod->leave_ms = before.leave_ms;
	pod->hook_ms = before.hook_ms;
	pod->deadline_ms = before.deadline_ms;
}

static void crash(struct core_world *w, struct pod *pod, int64_t until_ms)
{
	end_process(w, pod, true);
	pod->died_ms = is_leaving(w, pod) && pod->released == TD_STATE_COUNT ? w->now_ms : NEVER;
	pod->start_ms = NEVER;
	if (!is_leaving(w, pod))
		plan_start(w, pod, until_ms);
}

/* The fault's question chooses what is lost. */
static void begin_loss(struct core_world *w, const struct fault *f)
{
	enum { OTHER_NODES, OTHER_PROCESSES, OWN_NODE, LOSSES } loss = f->question % LOSSES;

	for (struct pod *pod = w->pods; pod < w->pods + w->pod_count; pod++) {
		if (!pod->exists || (index_of(w, pod) == f->pod) != (loss == OWN_NODE))
			continue;
		if (loss != OTHER_PROCESSES)
			kill_node(w, pod, f->until_ms);
		else if (pod->capture != NOBODY)
			crash(w, pod, f->until_ms);
	}
}

static void begin_fault(struct core_world *w, const struct fault *f)
{
	struct pod *pod = &w->pods[f->pod];
	struct ticdc *t = &w->ticdc;
	struct feed *feed = &t->feeds[f->question % FEEDS];
	struct td_core_snapshot memory;

	w->tally.met[f->kind]++;
	trace(w, pod, "* fault: %s for %.1f s", core_world_fault_name(f->kind), (double)(f->until_ms - f->from_ms) / 1000);
	if (f->kind == FAULT_SIDECAR) {
		td_core_snapshot(&pod->core, &memory);
		td_core_init(&pod->core, f->question % 2 ? &memory : NULL,
			     w->now_ms); /* or its whole container was killed */
		memset(pod->calls, 0, sizeof(pod->calls));
		pod->full_stop = (struct full_stop){0};
		if (f->question % 2 == 0 || !memory.peer_loss.since_ms)
			pod->alone_ms = NEVER; /* what it has not seen or kept, it must find out again */
	} else if (f->kind == FAULT_LOSS) {
		begin_loss(w, f);
	} else if (f->kind == FAULT_PAUSE) {
		pod->awake_ms = f->until_ms;
	} else if (f->kind == FAULT_FAILOVER && t->coordinator != NOBODY) {
		ticdc_resign(t);
	} else if (f->kind == FAULT_BACKOFF) {
		feed->retry_ms = f->until_ms;
		feed->keeps = rng_chance(&w->rng, 300);
	} else if (f->kind == FAULT_ASLEEP) {
		t->asleep = t->arch == CLASSIC;
	} else if (pod->capture != NOBODY && f->kind == FAULT_MISCOUNT) {
		t->captures[pod->capture].miscount = t->arch == NATIVE;
	} else if (pod->capture != NOBODY && f->kind == FAULT_FENCE && t->arch == NATIVE) {
		t->captures[pod->capture].liveness = 2;
		pod->stop_ms = w->now_ms + 3000;
		if (!is_leaving(w, pod))
			plan_start(w, pod, pod->stop_ms + 2000);
	} else if (pod->capture != NOBODY && f->kind == FAULT_FENCE && t->arch == CLASSIC && t->coordinator != NOBODY) {
		(void)ticdc_drain(t, pod->capture, &(int){0});
	} else if (pod->capture != NOBODY && f->kind == FAULT_CRASH) {
		crash(w, pod, f->until_ms);
	}
}

const char *core_world_fault_name(enum fault_kind kind)
{
	static const char *const names[FAULT_COUNT] = {"a process hangs",
						       "a process cannot reach the coordinator",
						       "errors",
						       "late answers",
						       "slow metrics",
						       "a process is killed",
						       "another coordinator",
						       "a changefeed in backoff",
						       "a sidecar is killed",
						       "a machine stands still",
						       "a coordinator sleeps",
						       "a mark that no sidecar asked for",
						       "a maintainer too much is counted",
						       "nodes or processes are lost",
						       "the watch of the pods is silent"};

	return names[kind];
}

void core_world_step(struct core_world *w)
{
	w->now_ms += TICK_MS;
	for (const struct fault *f = w->faults; f < w->faults + w->fault_count; f++) {
		if (f->from_ms <= w->now_ms && w->now_ms < f->from_ms + TICK_MS)
			begin_fault(w, f);
		if (f->kind == FAULT_ASLEEP && f->until_ms <= w->now_ms)
			w->ticdc.asleep = false;
	}
	ticdc_tick(&w->ticdc, w->now_ms);
	for (struct pod *pod = w->pods; pod < w->pods + w->pod_count; pod++) {
		if (pod->exists && !is_on_dead_node(w, pod))
			run_kubelet(w, pod);
		if (!pod->exists && pod->returns)
			run_statefulset(w, pod);
	}
	observe_full_stop(w, &w->full_stop);
	judge_full_stop(w);
	judge_stall(w);
	for (struct pod *pod = w->pods; pod < w->pods + w->pod_count; pod++) {
		if (!pod->exists || is_on_dead_node(w, pod))
			continue;
		if (!core_world_has_fault(w, FAULT_WATCH, pod))
			observe_full_stop(w, &pod->full_stop);
		run_sidecar(w, pod);
	}
}

void core_world_init(struct core_world *w, enum arch arch, int pods, uint64_t seed)
{
	*w = (struct core_world){
		.rng = {.state = seed}, .pod_count = pods, .latency_ms = 50, .shown_pod = NOBODY, .due_ms = NEVER};
	ticdc_init(&w->ticdc, arch, &w->rng);
	for (int i = 0; i < pods; i++)
		start_pod(w, &w->pods[i], 0);
}
