/* What a user's DrainRequest with restartAfterSeconds allows, and what it demands.
 *
 *  - The controller evicts the pod only for the process that the request has drained, and only once.
 *  - It does so no sooner than asked, unless the pod is in the way of replication, a terminating pod or a rollout just then.
 *  - It waits until the last replacement pod has been Ready, unless replication or a terminating pod cannot wait.
 *  - It does not leave the pod drained, outside the gaps that the manual lists.
 *  - If the drain stands still for a minute, it may evict the pod with its work, and leave the rest to the hook.
 *  - If TiCDC's version rules the drain out, it evicts the pod as soon as all other pods are up, whatever the hold. The
 *    request then ends as the pod's report does.
 *  - It never deletes the request, which says in the end that its pod is gone.
 *  - While the pod is kept, the SidecarTemplate is Ready, and no Warning names the pod. */
#include "rollout.h"

#define WISHES_MAX 8
#define BLOCKED_MS SECONDS(60)
#define LATE_MARK_MS SECONDS(15) /* a drain that TiCDC begins later than this after the request's end is not the request's */
#define NOTICE_MS (READ_MS + FRESH_MS) /* a status is written, and the controller acts on it */
#define OVERDUE_MS SECONDS(45)	       /* the next survey, an election, and a pod that has just become Ready */

struct wish {
	const json_t *request; /* as it was last stored */
	const struct pod *pod;
	int capture;
	bool has_begun, is_deleted, is_fulfilled, is_in_gap, is_fulfilled_undrained;
	/* The last time at which the kept pod was in the way of replication, and of a rollout. 0 if it never was. */
	int64_t harmful_ms, hindering_ms;
	int64_t applied_ms;
	/* Each is NEVER before it has happened. */
	int64_t marked_ms, empty_ms, reported_ms, closed_ms;
	struct span overdue;
	const struct daemon *reader; /* the last controller that could read the open request */
};

static struct wish wishes[WISHES_MAX];
static int wish_count;
static int restart_count;
static int64_t unsettled_restart_ms = NEVER; /* the last restart, until its successor has been Ready */

/* NOLINTNEXTLINE(bugprone-macro-parentheses): `each` is the name in a declaration. */
#define FOR_EACH_WISH(each) for (struct wish *each = wishes; each < wishes + wish_count; each++)

static bool is_about(const struct wish *wish, const struct pod *pod)
{
	return wish->pod == pod && wish->capture == pod->capture;
}

/* True if the request has come second for its pod. It then says that it does nothing. */
static bool is_duplicate(const struct wish *wish)
{
	return is_equal(text_at(wish->request, "status.reason"), "Duplicate");
}

static struct wish *wish_of(const struct pod *pod)
{
	FOR_EACH_WISH (wish)
		if (is_about(wish, pod) && wish->has_begun && !is_duplicate(wish))
			return wish;
	return NULL;
}

/* True if the hold is over, given that it began at since_ms. */
static bool is_time_up(const struct wish *wish, int64_t since_ms)
{
	int64_t hold_ms = SECONDS(json_integer_value(node_at(wish->request, "spec.restartAfterSeconds")));

	return since_ms != NEVER && sim_now_ms() >= since_ms + hold_ms;
}

bool is_restart_wanted(const struct pod *pod)
{
	return wish_of(pod) != NULL;
}

/* Returns the wish of a request that TiCDC's version keeps from draining the pod, and that may still seem open. */
static struct wish *undrained_wish_of(const struct pod *pod)
{
	FOR_EACH_WISH (wish) {
		bool may_seem_open = wish->closed_ms == NEVER || is_recent(wish->closed_ms, FRESH_MS);
		bool is_refused = !wish->has_begun && record_of(pod)->ruled_out_ms >= wish->applied_ms;

		if (wish->pod == pod && may_seem_open && is_refused && !is_duplicate(wish))
			return wish;
	}
	return NULL;
}

bool is_undrained_restart_wanted(const struct pod *pod)
{
	return undrained_wish_of(pod) != NULL;
}

bool is_restart_blocked(const struct pod *pod)
{
	/* Before the drain, only TiCDC's balancer takes work away. */
	int64_t progress_ms = is_draining(pod) ? truth_of(pod)->work_left_ms : 0;
	bool may_go_to_hook = world.ticdc.arch == CLASSIC || may_have_own_stall(pod) || !is_serving(&pod->ticdc);

	FOR_EACH_WISH (wish) {
		int64_t since_ms = later(wish->applied_ms, progress_ms) - READ_MS;

		if (wish->pod == pod && !is_recent(since_ms, BLOCKED_MS) && is_time_up(wish, since_ms))
			return pod_has_sidecar(pod) && may_go_to_hook;
	}
	return false;
}

bool is_kept_as_asked(const struct pod *pod)
{
	const struct wish *wish = wish_of(pod);

	return wish && wish->closed_ms == NEVER && !is_time_up(wish, wish->empty_ms);
}

bool may_seem_kept(const struct pod *pod)
{
	const struct wish *wish = wish_of(pod);

	return wish && wish->closed_ms == NEVER && !is_time_up(wish, wish->reported_ms);
}

static bool has_request(const struct pod *pod)
{
	const struct record *record;

	for (int i = 0; (record = record_at(i)); i++)
		if (record->subject == pod)
			return true;
	return false;
}

bool is_in_listed_gap(const struct pod *pod)
{
	if (wish_of(pod))
		return wish_of(pod)->is_in_gap;
	return !is_taken_out(pod) && !pod_has_sidecar(pod) && !has_request(pod);
}

int count_restarts(void)
{
	return restart_count;
}

/* ---- the wish ---- */

static void begin_anew(struct wish *wish)
{
	wish->has_begun = wish->is_fulfilled = false;
	wish->marked_ms = wish->empty_ms = NEVER;
}

/* The newest controller's daemon, if it has a SidecarTemplate and its caches are current. */
static const struct daemon *find_reader(void)
{
	const struct pod *controller = controller_newest();

	return controller && world.release.template && has_been_sound(controller, SECOND) ? controller->daemon : NULL;
}

static void follow_process(struct wish *wish)
{
	const struct pod *pod = wish->pod;
	bool is_open = wish->closed_ms == NEVER;

	if (is_open && !is_recent(wish->applied_ms, SLOW_TICK_MS) && find_reader())
		wish->reader = find_reader();
	/* Until a request has drained its pod, it passes to the pod's next TiCDC process. */
	if (is_open && wish->reported_ms == NEVER && wish->capture != pod->capture)
		begin_anew(wish);
	if (is_open && !wish->has_begun)
		wish->capture = pod->capture;
	if (!is_about(wish, pod) || !is_serving(&pod->ticdc) || (!is_open && !is_recent(wish->closed_ms, LATE_MARK_MS)))
		return;
	if (is_draining(pod) && wish->marked_ms == NEVER)
		wish->marked_ms = sim_now_ms();
	if (work_of(pod) == 0 && wish->empty_ms == NEVER)
		wish->empty_ms = sim_now_ms();
	wish->has_begun |= is_draining(pod) || wish->reported_ms != NEVER;
}

void restarts_note_truth(void)
{
	FOR_EACH_WISH (wish)
		follow_process(wish);
}

static struct wish *find_wish(const json_t *request)
{
	FOR_EACH_WISH (wish)
		if (is_equal(text_at(wish->request, "metadata.uid"), text_at(request, "metadata.uid")))
			return wish;
	return NULL;
}

static struct wish *add_wish(const json_t *request)
{
	struct wish *wish = &wishes[wish_count++];

	*wish = (struct wish){.pod = pod_named(text_at(request, "spec.podName")), .capture = NOBODY};
	wish->applied_ms = sim_now_ms();
	wish->marked_ms = wish->empty_ms = wish->reported_ms = wish->closed_ms = NEVER;
	return wish;
}

/* A request that no daemon has taken up yet passes to the next pod of its name. */
static void follow_subject(struct wish *wish)
{
	const struct pod *pod = pod_named(text_at(wish->request, "spec.podName"));

	if (!pod || pod == wish->pod || !is_equal(text_at(wish->request, "status.podUID"), pod->uid))
		return;
	wish->pod = pod;
	begin_anew(wish);
}

void restarts_note_request(const json_t *before, const json_t *after, const struct api_request *cause)
{
	const json_t *request = after ? after : before;
	struct wish *wish;

	if (!node_at(request, "spec.restartAfterSeconds"))
		return;
	if (!after && cause)
		sim_object("restart: the user's request %s is deleted", text_at(request, "metadata.name"));
	wish = before ? find_wish(request) : add_wish(request);
	wish->request = request;
	wish->is_deleted = !after;
	follow_subject(wish);
	if (wish->reported_ms == NEVER && has_phase(request, "Drained") && !is_closed(request))
		wish->reported_ms = sim_now_ms();
	follow_process(wish);
	if (wish->closed_ms == NEVER && (!after || is_closed(request)))
		wish->closed_ms = sim_now_ms();
}

/* ---- the eviction ---- */

/* True if the pod is terminating, has yet to be drained, and cannot be while the kept pod stays. */
static bool is_held_up_by(const struct pod *pod, const struct pod *kept)
{
	bool has_slot = world.ticdc.arch == NATIVE ? world.ticdc.target == pod->capture : !is_draining(kept);

	if (!pod_is_terminating(pod) || !is_serving(&pod->ticdc) || truth_of(pod)->gate_said_empty)
		return false;
	return !has_slot || is_recent(truth_of(pod)->stranded_ms, TICK_MS);
}

/* The manual promises that a pod is kept as asked, unless replication or another pod's drain pays for that. */
static void note_cost_of_keeping(struct wish *wish)
{
	const struct pod *kept = wish->pod;

	note_if(is_emergency(kept), &wish->harmful_ms);
	FOR_EACH_REPLICA (pod) {
		bool needs_new_pod = mode_replaces(world.release.mode) && has_drifted(pod);
		bool is_half_drained = is_draining(pod) && !is_drained(pod) && !pod_is_terminating(pod);

		note_if(pod != kept && is_held_up_by(pod, kept), &wish->harmful_ms);
		note_if(needs_new_pod || is_taken_out(pod) || (pod != kept && is_half_drained), &wish->hindering_ms);
	}
}

/* True if the controller may still believe what was last true at true_ms. */
static bool may_be_believed(int64_t true_ms)
{
	return true_ms && is_recent(later(true_ms, judge.undisturbed_from_ms), NOTICE_MS);
}

void judge_restart(const struct pod *pod)
{
	struct wish *wish = wish_of(pod);
	bool is_urgent;
	bool is_ordinary;

	note_cost_of_keeping(wish);
	is_urgent = wish->closed_ms != NEVER || may_be_believed(wish->harmful_ms) || is_taken_out(pod);
	is_ordinary = !is_urgent && !(holds_work(pod) && is_restart_blocked(pod)) && !may_be_believed(wish->hindering_ms);
	if (is_ordinary && !is_time_up(wish, wish->empty_ms))
		sim_object("restart: %s is evicted sooner than its request asks", pod->name);
	if (!is_urgent && unsettled_restart_ms != NEVER && !pod_is_broken(pod))
		sim_object("restart: %s is evicted before the last replacement pod is Ready", pod->name);
	if (is_ordinary)
		sim_count("restart: a pod was evicted on time");
	else
		sim_count(wish->closed_ms == NEVER ? "restart: a hold was cut short"
						   : "restart: a pod was evicted after its request");
	wish->is_fulfilled = true;
	restart_count++;
	unsettled_restart_ms = sim_now_ms();
}

void judge_undrained_restart(const struct pod *pod, const struct api_request *request)
{
	struct wish *wish = undrained_wish_of(pod);

	if (unsettled_restart_ms != NEVER || judge.no_pod_missing_ms < request->sent_ms - FRESH_MS)
		sim_object("restart: %s is evicted undrained before the last replacement pod is Ready", pod->name);
	sim_count("restart: a pod was evicted without a drain");
	wish->is_fulfilled = wish->is_fulfilled_undrained = true;
	restart_count++;
	unsettled_restart_ms = sim_now_ms();
}

/* ---- a pod that stays ---- */

static bool has_starting_successor(void)
{
	FOR_EACH_REPLICA (pod)
		if (pod->created_ms >= unsettled_restart_ms && pod->node_lost_ms == NEVER && !record_of(pod)->has_been_ready)
			return true;
	return false;
}

static bool are_all_pods_available(void)
{
	FOR_EACH_REPLICA (pod)
		if (!is_available(pod))
			return false;
	return !is_pod_missing();
}

/* The blind spots in exceptions.md. Only the controller's memory has the wish of a request that is deleted, or that has
 * ended before it saw the drain begin. */
static void note_gap(struct wish *wish)
{
	bool has_seen_begin = wish->marked_ms != NEVER && wish->marked_ms + READ_MS < wish->closed_ms;
	bool is_in_memory = wish->closed_ms != NEVER && (wish->is_deleted || !has_seen_begin);
	bool is_forgotten = is_in_memory && (!wish->reader || wish->reader != controller_newest()->daemon);
	bool is_unseen = wish->closed_ms < wish->reported_ms && is_cut_from_ticdc();

	wish->is_in_gap = is_forgotten || is_unseen;
}

static void judge_hold(struct wish *wish)
{
	const struct pod *pod = wish->pod;
	bool is_due = wish->closed_ms != NEVER || is_time_up(wish, wish->reported_ms);
	bool is_free_to_go = is_drained(pod) && !may_be_blocked(pod) && are_all_pods_available();
	bool is_calm = wish_count == 1 && !has_had_mishap() && !judge.evicted_ms &&
		       !is_recent(world.release.changed_ms, SECONDS(40));

	note_cost_of_keeping(wish);
	if (outlasts(&wish->overdue, is_due && is_free_to_go && !wish->is_in_gap,
		     OVERDUE_MS + SECONDS(world.traits.min_ready_s)))
		sim_object("restart: %s stays drained, although its restart is due", pod->name);
	if (is_kept_as_asked(pod) && is_calm && !wish->harmful_ms && !wish->hindering_ms && !judge.claim.is_ready)
		sim_object("restart: %s is kept as asked, and the SidecarTemplate is %s", pod->name, judge.claim.reason);
}

static bool have_all_pods_joined(void)
{
	FOR_EACH_REPLICA (pod)
		if (!is_serving(&pod->ticdc) || is_ticdc_silent(pod) || !world.ticdc.captures[pod->capture].listed)
			return false;
	return cluster_has_coordinator();
}

static void judge_undrained_wait(struct wish *wish)
{
	const struct pod *pod = wish->pod;
	bool is_due = wish->closed_ms == NEVER && is_cluster_undrainable();
	bool are_rows_safe = (has_pausing_hook(pod) || do_changefeeds_keep_up()) && !has_unended_pause();
	bool is_free_to_go = !may_be_blocked(pod) && are_all_pods_available() && have_all_pods_joined();

	if (outlasts(&wish->overdue, is_due && are_rows_safe && is_free_to_go,
		     OVERDUE_MS + SECONDS(world.traits.min_ready_s)))
		sim_object("restart: %s is not restarted, although only its version keeps it undrained", pod->name);
}

/* The pod's sidecar writes its report and its request, unless a fault comes between the two. */
static void judge_undrained_result(const struct wish *wish)
{
	const struct record *report = report_of(wish->pod);
	const char *phase = text_at(wish->request, "status.phase");
	const char *expected = report ? text_at(report->object, "status.phase") : "Undrained";

	if (!is_equal(phase, expected) && !has_had_mishap())
		sim_object("restart: the request for %s ends as %s, but its pod as %s", wish->pod->name, phase, expected);
}

void judge_restarts_step(void)
{
	if (!is_pod_missing() && !has_starting_successor())
		unsettled_restart_ms = NEVER;
	FOR_EACH_WISH (wish) {
		note_gap(wish);
		if (wish_of(wish->pod) == wish && !pod_is_terminating(wish->pod))
			judge_hold(wish);
		else if (wish->pod && undrained_wish_of(wish->pod) == wish && !pod_is_terminating(wish->pod))
			judge_undrained_wait(wish);
	}
}

void judge_restarts_end(void)
{
	FOR_EACH_WISH (wish) {
		const char *phase = text_at(wish->request, "status.phase");
		const char *reason = text_at(wish->request, "status.reason");
		bool ends_well = is_duplicate(wish) || is_equal(reason, "PodGone");

		if (wish->is_fulfilled && !wish->is_deleted && !ends_well)
			sim_object("restart: the request for %s ends as %s with %s", wish->pod->name, phase, reason);
		if (wish->is_fulfilled_undrained && !wish->is_deleted)
			judge_undrained_result(wish);
	}
}
