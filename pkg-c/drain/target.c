/* See target.h. */
#include "drain/target.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "drain/outcome.h"
#include "drain/driver.h"
#include "drain/status_writer.h"
#include "api/drainrequest.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_LOOK_MS 15000 /* by then it is known whether TiCDC refuses a helper */

struct td_target {
	const struct td_context *context;
	struct td_driver *driver;
	struct td_report *report, *request, *other; /* of the pod's end; the request that is served; one that is not */
	struct td_summary summary;
	char request_uid[TD_UID_MAX]; /* "": none */
	int64_t request_ms;	      /* when it was taken up */
	bool was_drained;	      /* it has been served once: work that comes back is moved without a deadline */
	struct td_core seen;	      /* the core at the last look, with what was said of its process before */
	int64_t restarts;	      /* of TiCDC's container, as last seen; -1: not seen */
	enum td_state logged;
	bool speaks; /* has begun to report the pod's end */
	bool gives;  /* the same, for a pod that it helps: TiCDC has let itself be asked */
	bool is_over;
};

/* ---- what people want ---- */

struct wish {
	const struct td_kube_object *request, *other; /* NULL: none */
	bool has_ended;				      /* it is about a process, and another one runs now */
};

static struct wish find_wish(const struct td_target *target)
{
	const struct td_context *o = target->context;
	const char *capture = td_target_core(target)->status.id, *wanted;
	struct wish wish = {0};

	wish.request = td_drain_choose(o->drains, o->pod_name, o->pod_uid, capture, &wish.other);
	wanted = wish.request ? td_drain_of(wish.request)->capture : "";
	wish.has_ended = wanted[0] && capture[0] && strcmp(wanted, capture) != 0;
	return wish;
}

static void take_request(struct td_target *target, struct td_goal *goal, int64_t now_ms)
{
	struct wish wish = find_wish(target);
	const struct td_drain *drain = wish.request ? td_drain_of(wish.request) : NULL;
	const char *uid = wish.request ? wish.request->uid : "";

	if (strcmp(target->request_uid, uid) != 0) {
		target->request_ms = now_ms;
		if (drain && drain->began_wall_ms) /* by the sidecar that ran before this one */
			target->request_ms += drain->began_wall_ms - td_loop_wall_ms(target->context->loop);
		target->was_drained = false;
	}
	(void)td_text_copy(target->request_uid, sizeof(target->request_uid), uid);
	target->was_drained = target->was_drained || (drain && drain->is_drained);
	if (!drain || goal->pod_leaves)
		return;
	/* One that has drained a process waits until it is known whether that one still runs. */
	goal->requested = !drain->dry_run && !wish.has_ended && (!drain->is_drained || td_target_core(target)->status.id[0]);
	goal->dry_run = drain->dry_run;
	goal->since_ms = target->request_ms;
	if (drain->timeout_s && !target->was_drained)
		goal->deadline_ms = target->request_ms + drain->timeout_s * 1000;
}

static void tell_people(struct td_target *target, enum td_telling telling)
{
	static const struct td_summary ended[] = {
		{.phase = "Undrained",
		 .reason = "CaptureGone",
		 .message = "TiCDC restarted before it was drained. The new process in the pod takes work again"},
		{.phase = "Drained",
		 .reason = "CaptureGone",
		 .message = "TiCDC was drained, and has restarted since. The new process in the pod takes work again"},
		{.phase = "Failed", .reason = "CaptureGone", .message = "TiCDC restarted before the dry run had an answer"}};
	const struct td_core *core = td_target_core(target);
	struct td_summary twice = {.phase = "Failed", .reason = "Duplicate"};
	bool is_over = telling != TD_TELLS_PROGRESS;
	struct wish wish = find_wish(target);

	if (!wish.request) {
		td_report_show(target->request, "", "", core, &target->summary, TD_TELLS_PROGRESS);
	} else if (wish.has_ended) {
		td_report_show(target->request, wish.request->name, wish.request->uid, NULL,
			       &ended[td_drain_of(wish.request)->dry_run ? 2 : td_drain_of(wish.request)->is_drained],
			       TD_TELLS_LAST);
	} else if (core->state != TD_STATE_IDLE && (is_over || !core->goal.pod_leaves || !target->was_drained)) {
		/* In Idle it is not known yet who runs in the pod. One that was drained and now stops is only proven once more. */
		td_report_show(target->request, wish.request->name, wish.request->uid, &target->seen, &target->summary,
			       !is_over && td_state_is_end(core->state) && !core->goal.pod_leaves ? TD_TELLS_LAST : telling);
	}
	if (!wish.other || wish.has_ended || !core->status.id[0] || td_drain_of(wish.request)->dry_run) {
		td_report_show(target->other, "", "", NULL, &twice, TD_TELLS_PROGRESS);
	} else {
		(void)snprintf(twice.message, sizeof(twice.message), "%.250s already drains %.40s", wish.request->name,
			       target->context->pod_name);
		td_report_show(target->other, wish.other->name, wish.other->uid, NULL, &twice, TD_TELLS_LAST);
	}
}

/* ---- the look ---- */

/* What the object says that tells of this drain; NULL: there is none. Another pod's sidecar may write there, too. */
static const struct td_drain *find_told(const struct td_target *target, bool pod_leaves)
{
	struct wish wish;

	if (pod_leaves)
		return td_drain_report_of(target->context->drains, target->context->pod_uid);
	wish = find_wish(target);
	return wish.request ? td_drain_of(wish.request) : NULL;
}

static void log_state(struct td_target *target)
{
	const struct td_core *core = td_target_core(target);

	if (core->state == target->logged)
		return;
	target->logged = core->state;
	td_log(TD_LOG_INFO, "drain", "pod", target->context->pod_name, "state", td_state_name(core->state), "family",
	       td_family_name(core->family), "message", target->summary.message, NULL);
}

/* Does TiCDC's process still run? The kubelet may speak of the one before it: a container that waits to be started is none that has answered
 * since the pod leaves, and one that has ended did so after its last answer. Of a pod that is ending it says nothing new until all containers have
 * ended; but when one has, its hook has gone, and the sidecar's waits alone. */
static void look_at_process(const struct td_target *target, const struct td_ending *ending, const struct td_kube_object *pod,
			    int64_t now_ms, struct td_goal *goal)
{
	int64_t answered_ms = td_target_core(target)->answered_ms,
		to_wall_ms = td_loop_wall_ms(target->context->loop) - now_ms;
	int64_t ended_wall_ms = pod ? td_pod_of(pod)->ended_wall_ms : 0;
	bool is_alone = ending->alone_ms && now_ms - ending->alone_ms >= TD_HOOK_ALONE_MS;
	bool is_said = pod && td_pod_leaves(pod) && td_pod_of(pod)->is_down;

	if (is_said && answered_ms != INT64_MIN)
		is_said = ended_wall_ms ? ended_wall_ms + 1000 > answered_ms + to_wall_ms : answered_ms < ending->since_ms;
	goal->is_down = ending->ends && (is_said || is_alone);
	/* One that ended before the pod was deleted has lost its work to others already. */
	if (goal->is_down && pod)
		goal->has_ended = is_said ? ended_wall_ms + 1000 > td_pod_of(pod)->leaves_wall_ms - td_pod_of(pod)->grace_ms
					  : !td_pod_of(pod)->is_down;
}

static void notice_restart(struct td_target *target, const struct td_kube_object *pod)
{
	if (!pod || td_pod_of(pod)->restarts < 0)
		return;
	if (target->restarts >= 0 && td_pod_of(pod)->restarts > target->restarts)
		td_driver_restarted(target->driver);
	target->restarts = td_pod_of(pod)->restarts;
}

void td_target_look(struct td_target *target, const struct td_ending *ending, bool hook_waits)
{
	const struct td_context *o = target->context;
	const struct td_kube_object *pod = td_pod_find(o->pods, o->pod_name, o->pod_uid);
	const struct td_core *core = td_target_core(target);
	const struct td_drain *told = find_told(target, ending->ends);
	int64_t now_ms = td_loop_now_ms(o->loop);
	struct td_goal goal = {.pod_leaves = ending->ends,
			       .hook_waits = ending->ends && hook_waits,
			       .everything_goes = td_report_namespace_goes(target->report),
			       .helped = !o->is_remote && told && told->help == TD_HELP_GIVEN && !told->is_over,
			       .since_ms = ending->since_ms,
			       .deadline_ms = ending->until_ms,
			       .others_leave = td_pod_count_leaving(o->pods, o->pod_uid)};

	notice_restart(target, pod);
	look_at_process(target, ending, pod, now_ms, &goal);
	take_request(target, &goal, now_ms);
	if (goal.pod_leaves && !core->goal.pod_leaves)
		td_context_record(o, "Normal", "Draining",
				  "TiCDC's work moves to other pods before this one stops: kubectl get drains");
	if (!td_goal_is_same(&goal, &core->goal))
		td_driver_want(target->driver, &goal);
	td_account(&(struct td_account_from){.core = core,
					     .ending = ending,
					     .pod_name = o->pod_name,
					     .pod = pod,
					     .told = told,
					     .changefeeds = td_driver_changefeeds(target->driver),
					     .now_ms = now_ms},
		   &target->seen, &target->summary);
	log_state(target);
}

/* Help is asked for once, and then the helper has the word. What was over when this sidecar started anew stays as it is. */
static bool is_silent(const struct td_target *target, const struct td_drain *told)
{
	const struct td_core *core = td_target_core(target);
	const struct td_drain *report = td_drain_report_of(target->context->drains, target->context->pod_uid);

	return (target->summary.wants_help && (core->goal.helped || (told && told->help != TD_HELP_NONE))) ||
	       (report && report->is_over && (!target->speaks || target->summary.wants_help));
}

/* The pod's own sidecar has spoken its last word; or another helper drains it, and TiCDC refuses me. */
static bool is_told_by_another(const struct td_target *target, const struct td_drain *told)
{
	bool is_refused = target->summary.wants_help || td_target_core(target)->asks[TD_ASK_DRAIN].failing_ms != INT64_MAX;

	return told && ((told->is_over && told->help == TD_HELP_NONE) ||
			(is_refused && told->help == TD_HELP_GIVEN && !target->gives));
}

/* To speak is to say that help is given, so it is known first whether TiCDC refuses me. That is said once, since its words change all the time. */
static bool is_silent_helper(const struct td_target *target, const struct td_drain *told, enum td_telling telling)
{
	const struct td_core *core = td_target_core(target);
	int64_t now_ms = td_loop_now_ms(target->context->loop);

	if (is_told_by_another(target, told))
		return true;
	if (target->summary.wants_help)
		return telling == TD_TELLS_PROGRESS && target->speaks && !target->gives;
	return core->state == TD_STATE_IDLE ||
	       (core->state == TD_STATE_IDENTIFYING && now_ms - core->entered_ms < FIRST_LOOK_MS);
}

void td_target_tell(struct td_target *target, bool is_over)
{
	const struct td_context *o = target->context;
	const struct td_core *core = td_target_core(target);
	const struct td_drain *told = find_told(target, core->goal.pod_leaves);
	bool is_there = td_pod_find(o->pods, o->pod_name, o->pod_uid);
	enum td_telling telling = !is_over ? TD_TELLS_PROGRESS : o->is_remote && is_there ? TD_TELLS_END : TD_TELLS_LAST;
	char name[TD_NAME_MAX];

	if (td_informer_staleness_ms(o->drains) < 0 ||
	    (o->is_remote ? is_silent_helper(target, told, telling) : is_silent(target, told)))
		return;
	if (o->is_remote && telling == TD_TELLS_LAST)
		td_summary_when_gone(core, o->pod_name, &target->summary);
	target->speaks = o->is_remote || core->goal.pod_leaves;
	target->gives = o->is_remote && !target->summary.wants_help;
	if (is_over && !target->is_over)
		td_context_record(o, target->summary.is_fault ? "Warning" : "Normal", target->summary.phase,
				  target->summary.message);
	target->is_over = is_over;
	(void)snprintf(name, sizeof(name), "%.200s-%.8s", o->pod_name, o->pod_uid);
	td_report_show(target->report, core->goal.pod_leaves ? name : "", "", &target->seen, &target->summary, telling);
	tell_people(target, telling);
}

bool td_target_is_told(const struct td_target *target)
{
	if (target->context->is_remote &&
	    is_told_by_another(target, find_told(target, td_target_core(target)->goal.pod_leaves)))
		return true;
	return td_report_is_done(target->report) && td_report_is_done(target->request) && td_report_is_done(target->other);
}

void td_target_manage(struct td_target *target)
{
	td_driver_manage(target->driver);
}

const struct td_core *td_target_core(const struct td_target *target)
{
	return td_driver_core(target->driver);
}

const struct td_summary *td_target_summary(const struct td_target *target)
{
	return &target->summary;
}

struct td_target *td_target_new(const struct td_context *context, const struct td_memory *memory,
				void (*changed)(void *userdata), void *userdata)
{
	struct td_target *target = td_alloc(sizeof(*target));

	*target = (struct td_target){.context = context,
				     .driver = td_driver_new(context, memory, changed, userdata),
				     .report = td_report_new(context, true, changed, userdata),
				     .request = td_report_new(context, false, changed, userdata),
				     .other = td_report_new(context, false, changed, userdata),
				     .logged = TD_STATE_COUNT,
				     .restarts = -1};
	return target;
}

struct td_target *td_target_free(struct td_target *target)
{
	if (!target)
		return NULL;
	td_driver_free(target->driver);
	td_report_free(target->report);
	td_report_free(target->request);
	td_report_free(target->other);
	free(target);
	return NULL;
}
