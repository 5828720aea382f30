/* What must never be, by what is true and not by what anybody says. */
#include "core_world.h"
#include "model.h"

#include "core/core.h"
#include "core/facts.h"
#include "core/shared_timing.h"

#include <stdio.h>

#define SLACK_MS 2200	  /* a proof lasts two seconds; what arrives after it cannot be known */
#define OLD_NEWS_MS 16000 /* so long an answer may be on its way */
#define UNHEARD_MS 9000	  /* a list of captures is up to 5 s old, and two requests take their time */
#define NEWCOMER_MS 55000 /* a pod waits 60 s, by responses that take their time */
#define OVERDUE_MS 30000  /* a successor that is created sooner costs no drain */
#define FUTILE_MS 45000	  /* by then the pods have stopped draining into each other */
#define GAINLESS_MS 55000 /* of the minute for which a pod between two marks tries, by reads that take their time */
#define ALONE_MS 28000	  /* a pod stops within 30 s of the loss of its peers, and needs 2 s to stop */

static void add_objection(struct core_world *w, const char *rule, bool is_absolute)
{
	struct objection objection = {.rule = rule, .is_absolute = is_absolute, .at_ms = w->now_ms};

	(void)snprintf(objection.message, sizeof(objection.message), "%s", rule);
	if (findings_add(w->findings, &objection) && w->verbose)
		(void)printf("OBJECTION %s\n", rule);
}

void judge_object(struct core_world *w, const char *rule)
{
	add_objection(w, rule, false);
}

void judge_fail(struct core_world *w, const char *promise)
{
	add_objection(w, promise, true);
}

static bool replicates(const struct ticdc *t)
{
	for (int i = 0; i < PIECES; i++) {
		bool exists = t->arch != CLASSIC || i % (1 + TABLES) != 0; /* classic has no maintainers */

		if (exists && !is_up(t, t->pieces[i].at))
			return false;
	}
	return is_up(t, t->coordinator);
}

void judge_stall(struct core_world *w)
{
	if (w->now_ms % 1000 != 0)
		return;
	if (replicates(&w->ticdc))
		w->replicated_ms = w->now_ms;
	else if (w->replicated_ms)
		findings_note_stall(w->findings, w->now_ms - w->replicated_ms);
}

static void note(const struct core_world *w, int64_t *since_ms, bool is_so)
{
	if (!is_so)
		*since_ms = NEVER;
	else if (*since_ms == NEVER)
		*since_ms = w->now_ms;
}

static bool for_long(const struct core_world *w, int64_t since_ms, int64_t span_ms)
{
	return since_ms != NEVER && w->now_ms - since_ms > span_ms;
}

/* True if nothing keeps the pod's sidecar from asking its own process. */
static bool is_well(const struct core_world *w, const struct pod *pod)
{
	static const enum fault_kind faults[] = {FAULT_HANG, FAULT_ERRORS, FAULT_LATE, FAULT_PAUSE};

	for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++)
		if (core_world_has_fault(w, faults[i], pod))
			return false;
	return pod->capture != NOBODY;
}

/* True if no other capture can take work, and none is worth waiting for. A draining capture cannot
 * coordinate TiCDC, so it does not wait for a pod that is starting. */
static bool is_alone(const struct core_world *w, const struct pod *pod)
{
	for (int c = 0; c < w->ticdc.capture_count; c++)
		if (c != pod->capture && w->ticdc.captures[c].runs && !w->ticdc.captures[c].liveness)
			return false;
	if (core_world_peers(w, pod).alive)
		return false; /* there is no other pod: a successor may still appear */
	return w->ticdc.captures[pod->capture].liveness || !core_world_peers(w, pod).starting;
}

void judge_full_stop(struct core_world *w)
{
	note(w, &w->due_ms, w->full_stop.is_replacement_due);
	if (for_long(w, w->due_ms, OVERDUE_MS - TICK_MS))
		w->overdue_ms = w->now_ms;
}

/* True if a successor is overdue, or was so when a list of the pods that is still recent was made. */
static bool is_overdue(const struct core_world *w)
{
	return w->overdue_ms && !for_long(w, w->overdue_ms, 5500);
}

static bool has_any_fault(const struct core_world *w)
{
	for (const struct fault *f = w->faults; f < w->faults + w->fault_count; f++)
		if (f->from_ms <= w->now_ms && w->now_ms < f->until_ms + OLD_NEWS_MS)
			return true;
	return false;
}

/* True if the pod's work could only go to pods that leave, and nothing hides that from its sidecar. */
static bool is_futile(const struct core_world *w, const struct pod *pod)
{
	return pod->full_stop.is_replacement_due && pod->core.desired.hook_waits && pod->held && !has_any_fault(w) &&
	       pod->core.state != TD_STATE_PROVING;
}

/* Only a list of captures shows that no capture elsewhere can take the work. Without a coordinator there is no list, and a
 * pod waits for one election. */
static int64_t futile_limit_ms(const struct core_world *w, const struct pod *pod)
{
	return for_long(w, pod->headed_ms, UNHEARD_MS) ? FUTILE_MS : FUTILE_MS + TD_ELECTION_MS;
}

/* True if all pods were deleted together, nothing is wrong, and yet TiCDC drains another pod before the lowest ordinal. */
static bool has_overtaken_lowest(const struct core_world *w, const struct pod *pod)
{
	const struct pod *lowest = w->pods;
	bool is_calm = !w->fault_count && w->latency_ms <= 50 && !w->has_old_builds;

	for (const struct pod *other = w->pods; other < w->pods + w->pod_count; other++)
		is_calm = is_calm && other->leave_ms == lowest->leave_ms && other->request_ms == NEVER &&
			  other->listed_ms < other->leave_ms - 5000;
	return is_calm && pod != lowest && w->ticdc.target == pod->capture && lowest->held &&
	       !w->ticdc.captures[lowest->capture].liveness;
}

static bool has_two_marks(const struct core_world *w, const struct pod *pod)
{
	const struct ticdc *t = &w->ticdc;

	if (t->arch != CLASSIC || pod->capture == NOBODY || !t->captures[pod->capture].liveness)
		return false;
	for (int c = 0; c < t->capture_count; c++)
		if (c != pod->capture && t->captures[c].listed && t->captures[c].liveness)
			return true;
	return false;
}

/* True if a sidecar has marked a second capture, although it could see all that happened. */
static bool has_needless_second_mark(const struct core_world *w, const struct pod *pod)
{
	return !w->fault_count && w->latency_ms <= 50 && has_two_marks(w, pod) && core_world_others(w, pod).has_marked;
}

static void look_for_gain(const struct core_world *w, struct pod *pod, int tables)
{
	bool is_gainless = has_two_marks(w, pod) && tables >= pod->fewest;

	note(w, &pod->gainless_ms, is_gainless);
	if (!is_gainless)
		pod->fewest = tables;
}

static void look(struct core_world *w, struct pod *pod)
{
	struct holding holding = {0};
	bool runs = pod->capture != NOBODY, holds, is_used;
	struct td_peers others;

	if (runs)
		holding = ticdc_holding(&w->ticdc, pod->capture);
	holds = holding.maintainers || holding.tables;
	if (holding.maintainers + holding.tables < pod->held)
		pod->fell_ms = w->now_ms;
	pod->held = holding.maintainers + holding.tables;
	is_used = runs && w->ticdc.shares_data && ticdc_entries(&w->ticdc, pod->capture);
	/* Tables that come and go between two looks at the broker's gauge leave entries that nobody can know of. */
	note(w, &pod->working_ms, holds || (is_used && !w->ticdc.churn_permille));
	note(w, &pod->clean_ms, runs && !holds && !is_used && (w->ticdc.arch != NATIVE || w->ticdc.target == pod->capture));
	look_for_gain(w, pod, holding.tables + holding.preparing);
	if (w->now_ms % (10 * TICK_MS))
		return; /* the rest need not be so exact */
	others = core_world_others(w, pod);
	note(w, &pod->listed_ms, others.registered);
	note(w, &pod->headed_ms, w->ticdc.coordinator != NOBODY);
	note(w, &pod->placed_ms, others.available && core_world_peers(w, pod).alive && w->ticdc.coordinator != NOBODY);
	note(w, &pod->unheard_ms, !core_world_peers(w, pod).alive);
	note(w, &pod->futile_ms, is_futile(w, pod));
	note(w, &pod->expected_ms, core_world_peers(w, pod).starting);
	note(w, &pod->alone_ms, pod->core.desired.hook_waits && is_well(w, pod) && is_alone(w, pod));
	note(w, &pod->nowhere_ms, !for_long(w, pod->placed_ms, OLD_NEWS_MS)); /* a moment may be missed */
	note(w, &pod->movable_ms, runs && !ticdc_is_stranded(&w->ticdc, pod->capture));
	note(w, &pod->stranded_ms, runs && !for_long(w, pod->movable_ms, OLD_NEWS_MS)); /* here, too */
}

/* True if the pod has waited long enough for a capture that starts. A successor's time begins when its predecessor has gone. */
static bool has_waited_for_newcomer(const struct core_world *w, const struct pod *pod)
{
	return for_long(w, pod->nowhere_ms, NEWCOMER_MS) && for_long(w, pod->peer_gone_ms, NEWCOMER_MS);
}

/* Why this end has no reason in the truth; NULL: it has one. */
static const char *object(const struct core_world *w, const struct pod *pod)
{
	enum td_core_state state = pod->core.state;
	bool is_old = w->ticdc.arch == UNDRAINABLE;

	for (int c = 0; c < w->ticdc.capture_count; c++)
		is_old = is_old || w->ticdc.captures[c].is_old;
	if (state == TD_STATE_GONE && for_long(w, pod->listed_ms, OLD_NEWS_MS))
		return "TiCDC knows this capture";
	if (state == TD_STATE_NOWHERE_TO_GO && is_overdue(w))
		return NULL;
	if (state == TD_STATE_NOWHERE_TO_GO && for_long(w, pod->placed_ms, OLD_NEWS_MS))
		return "somebody could take the work";
	if (state == TD_STATE_NOWHERE_TO_GO && pod->capture != NOBODY && for_long(w, pod->headed_ms, OLD_NEWS_MS) &&
	    for_long(w, pod->expected_ms, 3000) && !w->ticdc.captures[pod->capture].liveness &&
	    for_long(w, pod->nowhere_ms, 3000) && !has_waited_for_newcomer(w, pod))
		return "somebody may take the work soon";
	if (state == TD_STATE_UNDRAINABLE && for_long(w, pod->gainless_ms, GAINLESS_MS))
		return NULL;
	if (state == TD_STATE_UNDRAINABLE && !is_old && !w->has_old_news && !for_long(w, pod->stranded_ms, 25000) &&
	    pod->core.family != TD_FAMILY_UNKNOWN && !w->ticdc.captures[pod->capture].miscount)
		return "this can be drained";
	if (state == TD_STATE_UNRESPONSIVE && !for_long(w, pod->answered_ms, 12000))
		return "the process answers";
	if (state == TD_STATE_UNRESPONSIVE && pod->core.status.id[0] && w->ticdc.target == pod->capture && pod->held &&
	    !w->ticdc.churn_permille && !for_long(w, pod->fell_ms, 12000))
		return "its work is leaving";
	if (state == TD_STATE_TIMED_OUT && w->now_ms < pod->deadline_ms)
		return "there is time left";
	return NULL;
}

/* A request that ends needlessly stops no pod, so it has a rate of its own. */
static void judge_needless_end(struct core_world *w, const struct pod *pod)
{
	if (pod->core.desired.pod_terminating)
		judge_object(w, object(w, pod));
	else
		judge_object(w, "a request ends without a cause");
}

/* The budget: 3.0 s on average, 5.5 s at worst, while nothing is wrong. */
static void time_proof(struct core_world *w, const struct pod *pod)
{
	uint64_t took_ms = (uint64_t)(w->now_ms - pod->clean_ms);

	if (pod->clean_ms == NEVER || w->fault_count || w->ticdc.churn_permille || w->latency_ms > 50 ||
	    pod->drain_ms > pod->clean_ms || pod->hook_ms > pod->clean_ms)
		return;
	w->tally.proofs++;
	w->tally.proof_ms += took_ms;
	w->tally.proof_worst_ms = took_ms > w->tally.proof_worst_ms ? took_ms : w->tally.proof_worst_ms;
	if (took_ms > 5500 + 4 * TICK_MS)
		judge_object(w, "the proof takes too long");
}

/* pod's sidecar asks TiCDC's coordinator to resign. */
void judge_resignation(struct core_world *w, struct pod *pod)
{
	const struct ticdc *t = &w->ticdc;
	const struct pod *other = w->pods;

	while (other < w->pods + w->pod_count && (!other->exists || other->capture != t->target))
		other++;
	if (++pod->resigns > 10)
		judge_object(w, "TiCDC's coordinator changes all the time");
	if (t->coordinator == pod->capture && !core_world_peers(w, pod).alive &&
	    for_long(w, pod->unheard_ms, UNHEARD_MS + (w->has_old_news ? OLD_NEWS_MS : 0)))
		judge_object(w, "a coordinator resigns although no peer responds");
	if (t->target != NOBODY && other < w->pods + w->pod_count && other != pod && other->leave_ms < w->now_ms - 4000 &&
	    t->captures[t->target].liveness && w->now_ms - t->target_ms > 4000 && !w->has_old_news && !pod->deadline_ms &&
	    pod->core.state == TD_STATE_MOVING_OWNERSHIP && !pod->core.polls[TD_REQUEST_CAPTURES].failing_ms)
		judge_object(w, "a running drain is broken off, or a drained pod may be refilled");
}

void judge(struct core_world *w, struct pod *pod)
{
	int64_t slack_ms = w->has_old_news ? OLD_NEWS_MS + SLACK_MS : SLACK_MS;

	look(w, pod);
	if (for_long(w, pod->died_ms, 10000 + (w->has_old_news ? OLD_NEWS_MS + 90000 : 0)) &&
	    !td_state_is_terminal(pod->core.state) && pod->core.state != TD_STATE_DRAINED)
		judge_object(w, "a pod stays in which nothing runs");
	if (for_long(w, pod->alone_ms, ALONE_MS) && pod->released == TD_STATE_COUNT)
		judge_object(w, "a pod stays although its peers are lost");
	if (for_long(w, pod->futile_ms, futile_limit_ms(w, pod)) && pod->released == TD_STATE_COUNT)
		judge_object(w, "pods that stop for good drain into each other");
	if (has_needless_second_mark(w, pod))
		judge_object(w, "two classic captures are marked, although nothing is wrong");
	if (td_core_has_valid_proof(&pod->core, w->now_ms) && for_long(w, pod->working_ms, slack_ms))
		judge_fail(w, "a gate opens while work is there");
	if (pod->core.state == pod->state)
		return;
	if (td_state_is_terminal(pod->core.state) && object(w, pod))
		judge_needless_end(w, pod);
	w->tally.skips += pod->core.state == TD_STATE_NOWHERE_TO_GO && is_overdue(w);
	if (pod->core.state == TD_STATE_MOVING && has_overtaken_lowest(w, pod))
		judge_object(w, "the lowest ordinal does not go first");
	if (pod->core.state == TD_STATE_MOVING)
		pod->drain_ms = w->now_ms;
	if (pod->core.state == TD_STATE_EMPTY)
		time_proof(w, pod);
}
