/* simulate-reports [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * One life for each seed: a cluster starts, users stop and drain its pods while things go wrong,
 * the faults end, and everything has time to settle. See world.h. */
#include "truth.h"

#define SETUP_MS (15 * SECOND)	/* by then TiCDC has placed its work, and the pods are Ready */
#define SETTLE_MS (70 * SECOND) /* for watches to come back, and for abandoned reports to be closed */
#define PATIENCE_MS (900 * SECOND)
#define BALANCE_MS (5 * SECOND)

struct world world;

static enum flaw draw_flaw(void)
{
	return sim_chance(120) ? (enum flaw)sim_range(FLAW_TICDC_PORT, FLAW_METRICS_PORT) : FLAW_NONE;
}

static void draw_cluster(void)
{
	enum arch arch = sim_chance(650) ? NATIVE : sim_chance(750) ? CLASSIC : UNDRAINABLE;
	int pod_count = (int)sim_range(3, 5);
	bool is_first_rollout = sim_chance(150);

	ticdc_init(&world.ticdc, arch, sim_rng());
	world.ticdc.slowest_move_ms = sim_range(200, sim_chance(400) ? 40 * SECOND : 8 * SECOND);
	world.ticdc.linger_permille = (int)sim_range(0, 500);
	world.latency_ms = sim_chance(200) ? 200 : 20;
	world.grace_s = sim_chance(300) ? sim_range(20, 90) : 180;
	world.api_started_ms = world.pods_served_ms = world.requests_served_ms = LONG_AGO;
	sim_trace("world", "* family %s, moves take up to %lld ms, the grace period is %lld s",
		  (const char *[]){"native", "classic", "undrainable"}[arch], (long long)world.ticdc.slowest_move_ms,
		  (long long)world.grace_s);
	for (int i = 0; i < pod_count; i++)
		(void)pod_create(i, !is_first_rollout || sim_chance(500), draw_flaw());
	if (is_first_rollout || sim_chance(200))
		(void)pod_create(-1, true, FLAW_NONE);
}

/* The model balances only in the undrainable family. Here the others do so as well while no capture
 * is being drained, or a restarted process would stay empty, and no report about it could be wrong. */
static void balance_tables(void)
{
	struct ticdc *ticdc = &world.ticdc;
	int tables[CAPTURES_MAX], emptiest = NOBODY;

	if (ticdc->arch == UNDRAINABLE || ticdc->coordinator == NOBODY || ticdc->target != NOBODY)
		return;
	for (int c = 0; c < ticdc->capture_count; c++) {
		const struct capture *capture = &ticdc->captures[c];

		tables[c] = ticdc_holding(ticdc, c).tables;
		if (capture->listed && (capture->liveness || !capture->runs))
			return;
		if (capture->listed && (emptiest == NOBODY || tables[c] < tables[emptiest]))
			emptiest = c;
	}
	for (int i = 0; emptiest != NOBODY && i < PIECES; i++) {
		struct piece *piece = &ticdc->pieces[i];
		bool is_settled_table = i % (1 + TABLES) != 0 && piece->at != NOBODY && piece->to == NOBODY;

		if (!is_settled_table || tables[piece->at] <= tables[emptiest] + 1)
			continue;
		tables[piece->at]--;
		tables[emptiest]++;
		piece->to = emptiest;
		piece->move_ms = sim_now_ms() + sim_range(TICK_MS, SECOND);
	}
}

static void run_until(int64_t until_ms)
{
	while (sim_now_ms() < until_ms && !sim_has_failed()) {
		int64_t tick_ms = sim_now_ms() + TICK_MS;

		while (sim_step(tick_ms))
			;
		if (sim_has_failed())
			return;
		ticdc_tick(&world.ticdc, tick_ms);
		if (tick_ms % BALANCE_MS == 0)
			balance_tables();
		incidents_tick();
		kubelet_tick();
		judge_tick();
	}
}

/* True while a pod stops, or a request waits for its user. */
static bool is_busy(void)
{
	FOR_EACH_POD (pod) {
		bool is_leaving = pod->deleted_ms != NEVER || pod->node_lost_ms != NEVER;
		bool has_hook = pod->ticdc.state == CONTAINER_IN_HOOK || pod->sidecar.state == CONTAINER_IN_HOOK;

		if ((is_leaving && !pod->has_successor) || has_hook)
			return true;
	}
	return incidents_are_pending();
}

static json_t *intercept(const struct api_request *request)
{
	json_t *refusal = incidents_refuse(request);

	if (!refusal)
		truth_note_served(request);
	return refusal;
}

static void live(void)
{
	int64_t healed_ms, busy_ms;

	api_set_hooks(&(struct api_hooks){.sent = truth_note_sent, .intercept = intercept, .changed = judge_write});
	draw_cluster();
	healed_ms = busy_ms = incidents_draw(SETUP_MS);
	while (sim_now_ms() < busy_ms + SETTLE_MS && !sim_has_failed()) {
		run_until(sim_now_ms() + SECOND);
		if (sim_now_ms() > busy_ms && is_busy())
			busy_ms = sim_now_ms();
		if (busy_ms > healed_ms + PATIENCE_MS)
			sim_fail("the cluster does not come to rest");
	}
	if (!sim_has_failed())
		judge_end();
}

int main(int argc, char **argv)
{
	static const char *const required_counts[] = {
		"takeover: a helper, from the pod's own sidecar",
		"takeover: a helper, from another helper",
		"takeover: the pod's own sidecar, from a helper",
		"gate: opened over work, with a reason",
		"report: Drained, by the pod's own sidecar",
		"report: Drained, by a helper",
		"report: Undrained, by the pod's own sidecar",
		"report: Undrained, by a helper",
		"report: its numbers were checked",
		NULL,
	};
	const struct simulation simulation = {
		.make_target = "simulate-reports", .live = live, .forks_lives = true, .required_counts = required_counts};

	return sim_main(argc, argv, &simulation);
}
