/* What a rollout does next, as a table of situations. */
#include "base_test.h"

#include "controller/plan.h"

#define LOOK TD_ROLLOUT_LOOK
#define NEW TD_ROLLOUT_NEW_PODS
#define ALL TD_ROLLOUT_ALL_PODS
#define REMOVE TD_ROLLOUT_REMOVE

/* Pods are words of letters. No letter but "-": it is Ready, and as the template says. */
enum {
	OLD_TEXT = 'o',
	OLD_IMAGE = 'i',
	OLD_MARK = 'c',
	OUTSIDE = 'x',
	LEAVES = 'l',
	NOT_READY = 'n',
	JUST_CHANGED = 'j',
	RENEWS = 'r',
	EMPTY = 'e',
	TAKEN = 't',
	TAKEN_AND_DRAINED = 'T',
	WAS_DRAINED = 'W',
	TAKEN_AND_WAS_DRAINED = 'V',
	SUCCESSOR = 's',
	TROUBLE = 'w',
	DRAINS = 'd',
	DRAINED = 'D',
	NOT_DRAINED = 'F',
	MERGED = 'm',
	FAILED_BEFORE = 'b',
};

struct situation {
	const char *claim;
	enum td_rollout_goal goal;
	const char *pods; /* ticdc-0, ticdc-1 and so on */
	int64_t wanted;
	/* What the API server has said about the pod that comes next. "": all is well; "?": nothing; else one of these says no: "maker", "paused", "old",
	 * "new", "budget", "token", "alone"; "unknown": nothing may be read about what makes the pods */
	const char *said;
	const char *rival, *refusal, *replaced, *only, *silence;
	bool is_of_other_version, is_from_plugin, was_done, is_missing_long;

	const char *reason;
	enum td_step step;
	int pod; /* -1: none */
	enum { GOES_ON, READY, STALLED } state;
	const char *says; /* stands in the message */
};

static const struct situation situations[] = {
	/* Look */
	{"a first look asks, and changes nothing", LOOK, "o o o", .said = "?", .reason = "Checking", .step = TD_STEP_ASK,
	 .pod = 2},
	{"a look says what would be", LOOK, "o o -", .reason = "Looking", .step = TD_STEP_ASK, .pod = 1, .state = READY,
	 .says = "into 2 of 3 pods"},
	{"a look at pods that are all right", LOOK, "- -", .reason = "Looking", .step = TD_STEP_ASK, .pod = 1,
	 .state = READY, .says = "into 0 of 2 pods"},
	{"a look names what is in the way", LOOK, "o o", .said = "budget", .reason = "Refused", .step = TD_STEP_ASK,
	 .pod = 1, .state = STALLED, .says = "my-budget"},
	{"a look waits for no pod", LOOK, "o on", .reason = "Looking", .step = TD_STEP_ASK, .pod = 1, .state = READY},
	{"a look says that a pod has been missing for long", LOOK, "o o", 3, .is_missing_long = true,
	 .reason = "WaitingForPod", .step = TD_STEP_ASK, .pod = -1, .state = STALLED, .says = "2 of 3 pods"},
	{"a look names a missing token", LOOK, "o o", .said = "token", .reason = "Refused", .step = TD_STEP_ASK, .pod = 1,
	 .state = STALLED, .says = "no token"},
	{"a look says that no drain could work", LOOK, "o", .said = "alone", .reason = "Refused", .step = TD_STEP_ASK,
	 .pod = 0, .state = STALLED, .says = "only one"},
	{"a look gives no new image", LOOK, "i i", .reason = "Looking", .step = TD_STEP_ASK, .pod = 1, .state = READY},

	/* New pods */
	{"old pods stay", NEW, "o o -", .reason = "OnlyNewPods", .step = TD_STEP_ASK, .pod = 2, .state = READY,
	 .says = "AllPods"},
	{"running sidecars get a new image", NEW, "i i i", .reason = "NewImage", .step = TD_STEP_NEW_IMAGE, .pod = 2},
	{"a sidecar of an older text gets the new image, too", NEW, "o oi -", .reason = "NewImage",
	 .step = TD_STEP_NEW_IMAGE, .pod = 1},
	{"one sidecar after the other", NEW, "i i r", .reason = "NewImage", .step = TD_STEP_NONE, .pod = 2,
	 .says = "restarts"},
	{"a sidecar that drains its pod goes on", NEW, "- it", .reason = "WaitingForPod", .step = TD_STEP_NONE, .pod = 1,
	 .says = "is being drained"},
	{"a sidecar that does not start with the new image stops the others", NEW, "i i nw", .reason = "WaitingForPod",
	 .step = TD_STEP_ASK, .pod = 2, .state = STALLED, .says = "ErrImagePull"},
	{"a sidecar that does not start gets another image first", NEW, "i inw i", .reason = "NewImage",
	 .step = TD_STEP_NEW_IMAGE, .pod = 1},
	{"an image that is refused", NEW, "i", .wanted = 1, .refusal = "403", .reason = "Refused", .step = TD_STEP_NEW_IMAGE,
	 .pod = 0, .state = STALLED, .says = "tried again: 403"},

	/* All pods */
	{"the API server is asked before a pod is touched", ALL, "o o o", .said = "?", .reason = "Checking",
	 .step = TD_STEP_ASK, .pod = 2},
	{"silence is no answer", ALL, "o o", .said = "?", .silence = "timeout", .reason = "Checking", .step = TD_STEP_ASK,
	 .pod = 1, .says = "There is no answer yet: timeout"},
	{"a pod is drained first", ALL, "o o o", .reason = "Draining", .step = TD_STEP_DRAIN, .pod = 2,
	 .says = "kubectl get drain request-2"},
	{"a drain takes its time", ALL, "o o od", .reason = "Draining", .step = TD_STEP_NONE, .pod = 2},
	{"an empty pod is replaced", ALL, "o o oD", .reason = "Replacing", .step = TD_STEP_EVICT, .pod = 2},
	{"a pod that was drained, and may have work again", ALL, "o o oW", .reason = "Draining",
	 .step = TD_STEP_FORGET_DRAIN, .pod = 2, .says = "once more"},
	{"so it is when nothing more is wanted of the pods", NEW, "- oW", .reason = "Draining", .step = TD_STEP_FORGET_DRAIN,
	 .pod = 1},
	{"so it is where people have had it drained", ALL, "oV o", .reason = "Draining", .step = TD_STEP_FORGET_DRAIN,
	 .pod = 0},
	{"a budget that says no to the eviction itself", ALL, "o oD", .refusal = "429", .reason = "Refused",
	 .step = TD_STEP_EVICT, .pod = 1, .says = "tried again"},
	{"an evicted pod takes its time to stop", ALL, "o o oDl", .reason = "Replacing", .step = TD_STEP_NONE, .pod = 2},
	{"its successor has not come", ALL, "o o", 3, .replaced = "ticdc-2", .reason = "Replacing", .step = TD_STEP_ASK,
	 .pod = -1},
	{"its successor does not come at all", ALL, "o o", 3, .replaced = "ticdc-2", .is_missing_long = true,
	 .reason = "WaitingForPod", .step = TD_STEP_ASK, .pod = -1, .state = STALLED,
	 .says = "2 of 3 pods: kubectl get events"},
	{"its successor is not made: the owner is paused", ALL, "o o", 3, "paused", .reason = "Paused", .step = TD_STEP_ASK,
	 .pod = -1, .state = STALLED, .says = "is paused"},
	{"its successor is not Ready", ALL, "o o nj", .reason = "WaitingForPod", .step = TD_STEP_NONE, .pod = 2},
	{"its successor is Ready for a moment only", ALL, "o o j", .reason = "WaitingForPod", .step = TD_STEP_NONE,
	 .pod = 2},
	{"its successor is stuck", ALL, "o o nw", .reason = "WaitingForPod", .step = TD_STEP_ASK, .pod = 2, .state = STALLED,
	 .says = "ticdc-2 does not become Ready: container ticdc: ErrImagePull"},
	{"its successor is as the old one was", ALL, "o o osj", .reason = "InVain", .step = TD_STEP_NONE, .pod = 2,
	 .state = STALLED, .says = "set rollout to Look, and back to AllPods"},
	{"so is one whose name comes before the old ones", ALL, "os o o", .reason = "InVain", .step = TD_STEP_NONE, .pod = 0,
	 .state = STALLED},
	{"then the next one", ALL, "o o -", .reason = "Draining", .step = TD_STEP_DRAIN, .pod = 1},
	{"all are done", ALL, "- - -", .reason = "Complete", .step = TD_STEP_ASK, .pod = 2, .state = READY},
	{"the last successor counts when it is Ready", ALL, "nj - -", .reason = "WaitingForPod", .step = TD_STEP_NONE,
	 .pod = 0},
	{"only the image is new: TiCDC does not restart", ALL, "i i -", .reason = "NewImage", .step = TD_STEP_NEW_IMAGE,
	 .pod = 1},
	{"a pod that stops by itself", ALL, "o l o", .reason = "WaitingForPod", .step = TD_STEP_NONE, .pod = 1,
	 .says = "stops"},
	{"a pod that cannot be drained", ALL, "o oF", .reason = "NotDrained", .step = TD_STEP_ASK, .pod = 1,
	 .state = STALLED, .says = "kubectl delete drain request-1"},
	{"its drain failed before this process began, perhaps with other settings", ALL, "o oFb", .reason = "Draining",
	 .step = TD_STEP_FORGET_DRAIN, .pod = 1},
	{"a single pod is not drained in vain", ALL, "o", .said = "alone", .reason = "Refused", .step = TD_STEP_ASK,
	 .pod = 0, .state = STALLED},
	{"unless no TiCDC runs in it", ALL, "onwe", .said = "alone", .reason = "Replacing", .step = TD_STEP_EVICT, .pod = 0},
	{"a scale-in in between: the owner wants two", ALL, "o o", 2, .reason = "Draining", .step = TD_STEP_DRAIN, .pod = 1},
	{"a scale-in of an owner that is not known", ALL, "o o", 3, "unknown", .is_missing_long = true,
	 .reason = "WaitingForPod", .step = TD_STEP_ASK, .pod = -1, .state = STALLED,
	 .says = "If you have scaled in, set rollout to Look, and back to AllPods"},
	{"a rollout is called off after a drain has failed", NEW, "o oF", .reason = "OnlyNewPods", .step = TD_STEP_ASK,
	 .pod = 1, .state = READY, .says = "no work until it restarts: kubectl get drain request-1"},
	{"what makes the pods may not be read: that stops nothing", ALL, "o o", .said = "unknown", .reason = "Draining",
	 .step = TD_STEP_DRAIN, .pod = 1},

	/* The API server says no: nothing is touched */
	{"a new pod would be refused", ALL, "o o", .said = "new", .reason = "Refused", .step = TD_STEP_ASK, .pod = 1,
	 .state = STALLED, .says = "ticdc-1 stays as it is: exceeded quota"},
	{"the policies know no rollout", ALL, "o o", .said = "old", .reason = "TooOld", .step = TD_STEP_ASK, .pod = 1,
	 .state = STALLED},
	{"a budget", ALL, "o o", .said = "budget", .reason = "Refused", .step = TD_STEP_ASK, .pod = 1, .state = STALLED},
	{"the new sidecar would have no token", ALL, "o o", .said = "token", .reason = "Refused", .step = TD_STEP_ASK,
	 .pod = 1, .state = STALLED, .says = "no token"},
	{"a removal needs no token", REMOVE, "o o", .said = "token", .reason = "Draining", .step = TD_STEP_DRAIN, .pod = 1},
	{"no new pod would be made", ALL, "o o", .said = "maker", .reason = "Refused", .step = TD_STEP_ASK, .pod = 1,
	 .state = STALLED},
	{"the operator is paused", ALL, "o o", .said = "paused", .reason = "Paused", .step = TD_STEP_ASK, .pod = 1,
	 .state = STALLED},

	/* A pod whose drain has begun keeps the only drain slot */
	{"it is replaced whatever is wanted by now", LOOK, "- oD -", .reason = "Replacing", .step = TD_STEP_EVICT, .pod = 1},
	{"also when the template is of another version", ALL, "o oD o", .is_of_other_version = true, .reason = "Replacing",
	 .step = TD_STEP_EVICT, .pod = 1},
	{"also when it lacks nothing any more", ALL, "o D o", .reason = "Replacing", .step = TD_STEP_EVICT, .pod = 1},
	{"but not while another one is missing", ALL, "o oD n", .reason = "WaitingForPod", .step = TD_STEP_NONE, .pod = 2},
	{"nor when the new pod would be refused by now", ALL, "o oD o", .said = "new", .reason = "Refused",
	 .step = TD_STEP_ASK, .pod = 1, .state = STALLED, .says = "ticdc-1 is drained and gets no work"},

	/* So does one that somebody else drains */
	{"it comes first when it is to be replaced anyhow", ALL, "oT o o", .reason = "Replacing", .step = TD_STEP_EVICT,
	 .pod = 0},
	{"its drain is waited for", ALL, "ot o o", .reason = "Draining", .step = TD_STEP_NONE, .pod = 0,
	 .says = "kubectl get drain request-0"},
	{"it stays where running pods do", NEW, "o oT", .reason = "OnlyNewPods", .step = TD_STEP_ASK, .pod = 1,
	 .state = READY},

	/* A corrected text reaches the broken pod */
	{"a broken pod goes first", ALL, "o onwe o", .reason = "Replacing", .step = TD_STEP_EVICT, .pod = 1},
	{"it is drained when its TiCDC runs", ALL, "o onw o", .reason = "Draining", .step = TD_STEP_DRAIN, .pod = 1},
	{"before one whose drain has begun", ALL, "oD onwe o", .reason = "Replacing", .step = TD_STEP_EVICT, .pod = 1},
	{"the first of two: a StatefulSet creates no pod behind one that is not Ready", ALL, "onwe onwe -",
	 .reason = "Replacing", .step = TD_STEP_EVICT, .pod = 0},
	{"then its successor, before the other one", ALL, "nj onwe -", .reason = "WaitingForPod", .step = TD_STEP_NONE,
	 .pod = 0},
	{"one whose TiCDC works stays while another one is missing", REMOVE, "onw onw", 3, .replaced = "ticdc-2",
	 .reason = "Replacing", .step = TD_STEP_ASK, .pod = -1},
	{"it may be the reason for that", REMOVE, "onw onw", 3, .is_missing_long = true, .reason = "WaitingForPod",
	 .step = TD_STEP_ASK, .pod = -1, .state = STALLED, .says = "kubectl delete pod ticdc-0"},
	{"a StatefulSet makes no further pod while one is not Ready", ALL, "onwe", 3, .reason = "Replacing",
	 .step = TD_STEP_EVICT, .pod = 0},
	{"Remove reaches it, too", REMOVE, "o onwe o", .reason = "Replacing", .step = TD_STEP_EVICT, .pod = 1},
	{"a pod that has just become unready is not broken", ALL, "o onj o", .reason = "WaitingForPod", .step = TD_STEP_NONE,
	 .pod = 1},

	/* Only one owner's pods */
	{"others are not replaced", ALL, "ox o ox", .only = "cdc2", .reason = "Draining", .step = TD_STEP_DRAIN, .pod = 1},
	{"others get no new image", NEW, "ix i ix", .only = "cdc2", .reason = "NewImage", .step = TD_STEP_NEW_IMAGE,
	 .pod = 1},
	{"no pod of that owner could get one", NEW, "ix ix", .only = "typo", .reason = "NoPods", .step = TD_STEP_ASK,
	 .pod = 1, .state = STALLED},
	{"it is done without the others", ALL, "ox - ox", .only = "cdc2", .reason = "OnlyNewPods", .step = TD_STEP_ASK,
	 .pod = 2, .state = READY, .says = "cdc2"},
	{"no pod is of that owner", ALL, "ox ox", .only = "typo", .reason = "NoPods", .step = TD_STEP_ASK, .pod = 1,
	 .state = STALLED, .says = "rolloutOnly"},
	{"others keep their sidecar: the release must stay", REMOVE, "ox - ox", .only = "cdc2", .reason = "NotRemoved",
	 .step = TD_STEP_ASK, .pod = 0, .state = STALLED, .says = "rolloutOnly"},

	/* Remove */
	{"sidecars leave with their pods", REMOVE, "o o -", .reason = "Draining", .step = TD_STEP_DRAIN, .pod = 1},
	{"a sidecar of the owner's own template would come back", REMOVE, "- m", .reason = "NotRemoved", .step = TD_STEP_ASK,
	 .pod = 1, .state = STALLED, .says = "docs/merge.md"},
	{"all are gone", REMOVE, "- -", .reason = "Complete", .step = TD_STEP_ASK, .pod = 1, .state = READY,
	 .says = "no pod has the sidecar"},

	/* What comes before all */
	{"no pods", ALL, "", .reason = "NoPods", .step = TD_STEP_ASK, .pod = -1, .state = STALLED, .says = "app=ticdc"},
	{"another release's own pod runs", ALL, "o o", .is_of_other_version = true, .reason = "WaitingForRelease",
	 .step = TD_STEP_NONE, .pod = -1},
	{"the plugin brought an older text", ALL, "o o", .is_of_other_version = true, .is_from_plugin = true,
	 .reason = "WaitingForRelease", .step = TD_STEP_NONE, .pod = -1, .state = STALLED,
	 .says = "kubectl ticdc-drain upgrade"},
	{"two templates for the same pods", ALL, "o o", .rival = "orders", .reason = "Conflict", .step = TD_STEP_NONE,
	 .pod = -1, .state = STALLED, .says = "orders"},
	{"a pod of release 0.2 is compared first", ALL, "o o c", .reason = "Checking", .step = TD_STEP_ASK, .pod = 2,
	 .says = "does it need more than a new image"},

	/* Later */
	{"all pods are away for a moment", ALL, "", 3, .was_done = true, .reason = "Complete", .step = TD_STEP_ASK,
	 .pod = -1, .state = READY},
	{"pods come and go", ALL, "- nj -", .was_done = true, .reason = "Complete", .step = TD_STEP_ASK, .pod = 2,
	 .state = READY},
	{"pods come and go, and one stops", ALL, "- ol -", .was_done = true, .reason = "Complete", .step = TD_STEP_ASK,
	 .pod = 2, .state = READY},
	{"pods come and go, and one is away", ALL, "- -", 3, .was_done = true, .reason = "Complete", .step = TD_STEP_ASK,
	 .pod = 1, .state = READY},
	{"one of them is stuck", ALL, "- nw -", .was_done = true, .reason = "WaitingForPod", .step = TD_STEP_ASK, .pod = 1,
	 .state = STALLED},
};

/* ---- */

#define PODS_MAX 3

static size_t read_pods(const char *text, struct td_plan_pod pods[PODS_MAX])
{
	static const char *const names[] = {"ticdc-0", "ticdc-1", "ticdc-2"};
	size_t count = 0;

	for (; *text; text += strspn(text, " ")) {
		char word[16];
		size_t len = strcspn(text, " ");

		assert_true(count < PODS_MAX && len < sizeof(word));
		(void)snprintf(word, sizeof(word), "%.*s", (int)len, text);
		text += len;
		pods[count] = (struct td_plan_pod){
			.name = names[count],
			.refusal = "",
			.trouble = strchr(word, TROUBLE) ? "container ticdc: ErrImagePull" : "",
			.drain = strpbrk(word, "dt")	     ? TD_PLAN_DRAINS
				 : strpbrk(word, "DT")	     ? TD_PLAN_DRAINED
				 : strpbrk(word, "WV")	     ? TD_PLAN_WAS_DRAINED
				 : strchr(word, NOT_DRAINED) ? TD_PLAN_NOT_DRAINED
							     : TD_PLAN_NO_DRAIN,
			.lacks = (strchr(word, OLD_TEXT) ? TD_LACKS_TEXT : 0u) |
				 (strchr(word, OLD_IMAGE) ? TD_LACKS_IMAGE : 0u) |
				 (strchr(word, OLD_MARK) ? TD_LACKS_COMPARISON : 0u),
			.is_outside = strchr(word, OUTSIDE),
			.leaves = strchr(word, LEAVES),
			.is_ready = !strchr(word, NOT_READY),
			.is_steady = !strchr(word, JUST_CHANGED),
			.renews = strchr(word, RENEWS),
			.is_empty = strchr(word, EMPTY),
			.is_others = strchr(word, TAKEN) || strchr(word, TAKEN_AND_DRAINED) ||
				     strchr(word, TAKEN_AND_WAS_DRAINED),
			.has_begun = strchr(word, WAS_DRAINED),
			.is_successor = strchr(word, SUCCESSOR),
			.is_merged = strchr(word, MERGED),
			.has_failed_before = strchr(word, FAILED_BEFORE),
		};
		(void)snprintf(pods[count].request, sizeof(pods[count].request), "request-%zu", count);
		count++;
	}
	return count;
}

static void set_answers(const char *said, struct td_condition answers[TD_CONDITION_COUNT])
{
	static const struct {
		const char *word;
		enum td_condition_type type;
		enum td_truth truth;
		const char *reason, *message;
	} cases[] = {
		{"maker", TD_CONDITION_POD_RECREATED, TD_TRUTH_FALSE, "NoOwner", "nothing would make it again"},
		{"paused", TD_CONDITION_POD_RECREATED, TD_TRUTH_FALSE, "Paused", "the Cluster db is paused"},
		{"old", TD_CONDITION_POD_ADMITTED, TD_TRUTH_FALSE, "TooOld", "the cluster-wide part is too old"},
		{"new", TD_CONDITION_POD_ADMITTED, TD_TRUTH_FALSE, "Refused", "exceeded quota"},
		{"budget", TD_CONDITION_EVICTION_ALLOWED, TD_TRUTH_FALSE, "Refused", "my-budget"},
		{"token", TD_CONDITION_SIDECARS_AUTHORIZED, TD_TRUTH_FALSE, "NoToken", "the sidecars have no token"},
		{"alone", TD_CONDITION_PODS_FOUND, TD_TRUTH_FALSE, "OnlyOnePod", "there is only one TiCDC pod"},
		{"unknown", TD_CONDITION_POD_RECREATED, TD_TRUTH_UNKNOWN, "NoRight", "it may not be read"},
	};

	for (size_t i = 0; i < TD_CONDITION_COUNT; i++)
		answers[i] = (struct td_condition){.truth = TD_TRUTH_TRUE, .reason = "Yes"};
	for (size_t i = 0; said && i < COUNT(cases); i++)
		if (strcmp(cases[i].word, said) == 0) {
			answers[cases[i].type] = (struct td_condition){.truth = cases[i].truth, .reason = cases[i].reason};
			(void)snprintf(answers[cases[i].type].message, sizeof(answers[0].message), "%s", cases[i].message);
		}
}

static const char *given(const char *text)
{
	return text ? text : "";
}

static void each_situation_has_its_next_step(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(situations); i++) {
		const struct situation *s = &situations[i];
		struct td_plan_pod pods[PODS_MAX];
		struct td_condition answers[TD_CONDITION_COUNT];
		struct td_plan_facts facts = {
			.goal = s->goal,
			.is_current = !s->is_of_other_version,
			.is_from_release = !s->is_from_plugin,
			.only = given(s->only),
			.selector = "app=ticdc",
			.rival = given(s->rival),
			.pods = pods,
			.wanted = s->wanted,
			.is_missing_long = s->is_missing_long,
			.replaced = given(s->replaced),
			.was_done = s->was_done,
			.answers = answers,
			.about = s->pod < 0 || strcmp(given(s->said), "?") == 0 ? SIZE_MAX : (size_t)s->pod,
			.silence = given(s->silence),
		};
		struct td_plan plan;

		facts.count = read_pods(s->pods, pods);
		if (s->refusal)
			pods[s->pod].refusal = s->refusal;
		set_answers(s->said, answers);
		td_plan_make(&facts, &plan);
		if (strcmp(plan.reason, s->reason) != 0 || plan.step != s->step ||
		    plan.pod != (s->pod < 0 ? SIZE_MAX : (size_t)s->pod) || plan.is_ready != (s->state == READY) ||
		    plan.is_stalled != (s->state == STALLED) || !strstr(plan.message, given(s->says)))
			fail_msg("%s: %s, step %d, pod %d%s%s: %s", s->claim, plan.reason, (int)plan.step, (int)plan.pod,
				 plan.is_ready ? ", ready" : "", plan.is_stalled ? ", stalled" : "", plan.message);
	}
}

/* All pods are to be replaced, and the API server has nothing against it. It was not asked about any of them. */
static struct td_plan_facts new_facts(const char *text, struct td_plan_pod pods[PODS_MAX],
				      struct td_condition answers[TD_CONDITION_COUNT])
{
	set_answers(NULL, answers);
	return (struct td_plan_facts){.goal = ALL,
				      .is_current = true,
				      .only = "",
				      .rival = "",
				      .replaced = "",
				      .silence = "",
				      .pods = pods,
				      .count = read_pods(text, pods),
				      .answers = answers,
				      .about = SIZE_MAX};
}

/* An answer about one pod says nothing about another one. */
static void answers_about_another_pod_do_not_count(void **state)
{
	struct td_plan_pod pods[PODS_MAX];
	struct td_condition answers[TD_CONDITION_COUNT];
	struct td_plan_facts facts = new_facts("o o", pods, answers);
	struct td_plan plan;

	(void)state;
	facts.about = 0;
	td_plan_make(&facts, &plan);
	assert_int_equal(plan.step, TD_STEP_ASK);
	assert_int_equal(plan.pod, 1);
}

static void broken_pods_go_in_the_order_of_their_numbers(void **state)
{
	struct td_plan_pod pods[PODS_MAX];
	struct td_condition answers[TD_CONDITION_COUNT];
	struct td_plan_facts facts = new_facts("- onw onw", pods, answers);
	struct td_plan plan;

	(void)state;
	pods[1].name = "ticdc-10";
	td_plan_make(&facts, &plan);
	assert_int_equal(plan.pod, 2);
}

static void pods_are_counted(void **state)
{
	static const struct {
		const char *pods;
		int64_t wanted, there, updated;
	} cases[] = {{"o o -", 0, 3, 1}, {"- - -", 4, 4, 3}, {"- D -", 3, 3, 2}, {"i c -", 0, 3, 1}, {"- - l", 2, 2, 2}};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_plan_pod pods[PODS_MAX];
		struct td_condition answers[TD_CONDITION_COUNT];
		struct td_plan_facts facts = new_facts(cases[i].pods, pods, answers);
		struct td_plan plan;

		facts.wanted = cases[i].wanted;
		td_plan_make(&facts, &plan);
		assert_int_equal(plan.pods, cases[i].there);
		assert_int_equal(plan.updated, cases[i].updated);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_situation_has_its_next_step),
		cmocka_unit_test(answers_about_another_pod_do_not_count),
		cmocka_unit_test(broken_pods_go_in_the_order_of_their_numbers),
		cmocka_unit_test(pods_are_counted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
