/* The stories of TiCDC's next-generation kernel, in which each changefeed belongs to a tenant's keyspace. */
#include "stories.h"

#include "../judges/truth.h"

#include <string.h>

static struct pod *stopping;

void give_changefeeds_to_tenants(void)
{
	static const char *const names[FEEDS] = {"mall/items", "mall/orders", "shop/stock", "shop/users"};

	memcpy(changefeed_names, names, sizeof(names));
}

static bool has_pod_stopped(void)
{
	return stopping->ended_ms != NEVER;
}

static void stop_third_pod(void)
{
	stopping = pod_of(2);
	strike_now(INCIDENT_DELETION, 2, 0);
	wait_until(has_pod_stopped, "the pod stops");
}

static bool has_result(const char *phase, const char *says)
{
	const json_t *report = report_of(stopping)->object;

	return has_phase(report, phase) && strstr(text_at(report, "status.message"), says);
}

static void drain_healthy_pod(void)
{
	stop_third_pod();
	expect(has_result("Drained", "") && pause_history.pauses == 0, "the pod is drained without a pause");
	expect(stopping->ended_ms < stopping->deleted_ms + SECONDS(30), "the pod stops soon");
}

static void hand_off_healthy_pod(void)
{
	world.traits.later_pods = LATER_ALL;
	stop_third_pod();
	expect(has_result("HandedOff", ""), "the tables are handed off");
}

static void pause_and_resume(void)
{
	stopping = pod_of(2);
	pause_for_third_pod();
	expect(!is_draining(stopping) && !has_pod_stopped(), "the pause comes first");
	wait_until(is_resumed, "another daemon resumes");
}

/* The first list is empty, and arrives long before the metrics that name the keyspaces. */
static void pause_after_late_metrics(void)
{
	world.traits.later_pods = LATER_ALL;
	strike_now(INCIDENT_BACKLOG, 1, LONG_MS);
	wait_for_span(SECONDS(120));
	FOR_EACH_REPLICA (pod)
		add_trouble(pod, TROUBLE_METRICS_SLOW, SECONDS(3));
	note_mishap(MISHAP_POD, SECONDS(10));
	stop_third_pod();
	expect(is_paused(SICK_FEED), "the pause precedes the stop");
}

static void await_lag_in_new_pod(void)
{
	strike_now(INCIDENT_BACKLOG, 1, LONG_MS);
	stop_third_pod();
	wait_until(has_third_pod_rejoined, "the replacement joins");
	wait_for_span(SECONDS(12));
	expect(!pod_of(2)->is_ready, "the replacement waits for the lag");
}

static void cure_lost_checkpoint(void)
{
	world.traits.pod_start_delay_ms = SECONDS(110);
	stopping = pod_of(2);
	pause_for_third_pod();
	wait_until(has_pod_stopped, "the pod stops");
	/* A daemon that has restarted since it became Ready has read no metrics. */
	FOR_EACH_POD (pod)
		if (pod->daemon)
			pod->daemon->keyspaces = (struct td_keyspaces){0};
	changefeeds[SICK_FEED].has_lost_checkpoint = true;
	wait_for_span(SECONDS(50));
	expect(!changefeeds[SICK_FEED].has_lost_checkpoint, "a daemon has caused an election");
}

static void stop_beside_refused_keyspace(void)
{
	unsigned moves = 0;

	pause_faults.refuses_keyspaces = true;
	for (int feed = 0; feed < FEEDS; feed++)
		moves -= world.ticdc.feeds[feed].begun_moves;
	stop_third_pod();
	for (int feed = 0; feed < FEEDS; feed++)
		moves += world.ticdc.feeds[feed].begun_moves;
	expect(has_result("Undrained", "is in a keyspace that cannot be listed"), "the report says why");
	expect(moves == 0 && stopping->ended_ms < stopping->deleted_ms + SECONDS(15), "the pod stops plainly, and soon");
}

static void stop_later_pod_beside_refused_keyspace(void)
{
	world.traits.later_pods = LATER_ALL;
	stop_beside_refused_keyspace();
}

static void use_commands(void)
{
	hang_sink();
	expect_output(succeeds("shop/stock", "changefeeds"), "mall/items");
	succeeds("shop/stock: paused", "pause --lagging");
	heal_sink();
	succeeds("shop/users: paused", "pause shop/users");
	succeeds("shop/users", "changefeeds");
	succeeds("its checkpoint advances", "resume shop/stock shop/users --yes");
	pause_faults.refuses_keyspaces = true;
	fails("its keyspace cannot be listed", "pause --lagging");
}

const struct story keyspace_stories[] = {
	{"tenants: a healthy drain", drain_healthy_pod, .pauses_automatically = true, .has_tenants = true},
	{"tenants: a hand-off with the pause off", hand_off_healthy_pod, .has_tenants = true},
	{"tenants: a pause and its resume", pause_and_resume, .pauses_automatically = true, .has_tenants = true},
	{"tenants: late metrics", pause_after_late_metrics, .pauses_automatically = true, .has_tenants = true},
	{"tenants: a new pod waits for a lag", await_lag_in_new_pod, .has_tenants = true},
	{"tenants: a lost checkpoint", cure_lost_checkpoint, .pauses_automatically = true, .has_tenants = true},
	{"tenants: no drain without a list", stop_beside_refused_keyspace, .pauses_automatically = true,
	 .has_tenants = true},
	{"tenants: no hand-off without a list", stop_later_pod_beside_refused_keyspace, .has_tenants = true},
	{"tenants: the commands", use_commands, .has_tenants = true},
	{0},
};
