/* A script that times the two waits for the checkpoints in a healthy stop of the new architecture. */
#include "scripts.h"

#define TIMED "stop: its waits for the checkpoints were timed"
#define DELETION_S 60
#define SAMPLE_MS 10

/* The sidecar sees within one poll that the last table has left. */
#define POLL_MS 300
/* How long a wait may outlast the maintainers' proof. The list has that proof a second later. */
#define EXCESS_MAX_MS 700

static struct {
	int64_t before_moves_ms, after_moves_ms;
	int first_tables;
	int64_t had_tables_ms;
} waits;

static bool have_all_passed(int64_t moment_ms)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (world.checkpoint_ms[feed] <= moment_ms)
			return false;
	return true;
}

static bool has_begun_moves(const struct pod *pod)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (count_unfinished_moves(feed, NEVER))
			return true;
	return ticdc_holding(&world.ticdc, pod->capture).tables < waits.first_tables;
}

static void time_waits(const struct pod *pod)
{
	int tables = ticdc_holding(&world.ticdc, pod->capture).tables;

	if (!waits.first_tables)
		waits.first_tables = tables;
	if (tables)
		waits.had_tables_ms = sim_now_ms();
	if (!has_begun_moves(pod) && have_all_passed(pod->deleted_ms + POLL_MS))
		waits.before_moves_ms += SAMPLE_MS;
	if (is_drained(pod) && have_all_passed(waits.had_tables_ms + POLL_MS))
		waits.after_moves_ms += SAMPLE_MS;
}

static void time_stop(void *)
{
	FOR_EACH_REPLICA (pod) {
		if (pod->ticdc.state != CONTAINER_IN_HOOK)
			continue;
		time_waits(pod);
		sim_after(SAMPLE_MS, time_stop, NULL);
		return;
	}
	sim_trace("world", "waited in vain: %lld ms before the moves, %lld ms after them", (long long)waits.before_moves_ms,
		  (long long)waits.after_moves_ms);
	if (waits.before_moves_ms > EXCESS_MAX_MS)
		sim_fail("no table moves %lld ms after the maintainers have passed the deletion",
			 (long long)waits.before_moves_ms);
	if (waits.after_moves_ms > EXCESS_MAX_MS)
		sim_fail("the pod stays %lld ms after the maintainers have passed its last move",
			 (long long)waits.after_moves_ms);
	if (waits.first_tables)
		sim_count(TIMED);
}

const struct life scripts_timed_stops[] = {
	{
		.name = "a timed stop does not wait for the maintainers' reports",
		.shows = TIMED,
		.forbids = UNDRAINED_STOP,
		.traits = {.has_late_reports = true,
			   .scan_ms = SECOND,
			   .latency_ms = 5,
			   .kubelet_delay_ms = 1,
			   .has_no_slow_joins = true,
			   .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, 1, AT(DELETION_S)}},
		.check = time_stop,
		.check_ms = SECONDS(DELETION_S + 1),
	},
	{0},
};
