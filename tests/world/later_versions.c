/* Implements the write leases of later_versions.h, by coordinator/capture_write_lease.go. */
#include "later_versions.h"

#include "../simulation/model.h"
#include "judges/judges.h"

#define WRITE_LEASE_MS SECONDS(5)
#define STOPPING 2

static struct write_lease {
	/* When the capture stops writing. It is 0 while the capture needs no lease. */
	int64_t end_ms;
	/* When the capture last responded to a coordinator. */
	int64_t heard_ms;
	bool has_stopped_tables;
} leases[CAPTURES_MAX];

bool is_later_capture(int capture)
{
	return capture != NOBODY && world.ticdc.captures[capture].is_later;
}

bool has_later_coordinator(void)
{
	return is_later_capture(world.ticdc.coordinator);
}

bool is_capture_stopping(int capture)
{
	return is_up(&world.ticdc, capture) && world.ticdc.captures[capture].liveness == STOPPING;
}

bool lacks_write_lease(int capture)
{
	return capture_runs(capture) && leases[capture].end_ms && sim_now_ms() >= leases[capture].end_ms;
}

static bool sends_heartbeats(int capture)
{
	if (!is_up(&world.ticdc, capture))
		return false;
	return !world.traits.hangs_stop_moves || !is_deadlocked(world.capture_pods[capture]);
}

/* The coordinator drops each heartbeat of a capture in Stopping, and so its confirmations, too (handleHeartbeat). */
static bool is_heard(int capture)
{
	return sends_heartbeats(capture) && !is_capture_stopping(capture);
}

/* True if each listed capture has told this coordinator that it knows leases (updateClusterMode). */
static bool are_leases_required(void)
{
	for (int capture = 0; capture < world.ticdc.capture_count; capture++) {
		bool knows_leases = is_later_capture(capture) && leases[capture].heard_ms > world.elected_ms;

		if (world.ticdc.captures[capture].listed && !knows_leases)
			return false;
	}
	return true;
}

/* The coordinator's own capture needs another capture as its witness, unless no other is listed (handleSelfHeartbeat). */
static bool is_coordinator_confirmed(void)
{
	bool is_alone = true;

	for (int capture = 0; capture < world.ticdc.capture_count; capture++) {
		if (capture == world.ticdc.coordinator || !world.ticdc.captures[capture].listed)
			continue;
		if (is_heard(capture))
			return true;
		is_alone = false;
	}
	return is_alone;
}

static void grant_leases(void)
{
	bool is_required;

	for (int capture = 0; capture < world.ticdc.capture_count; capture++)
		if (sends_heartbeats(capture))
			leases[capture].heard_ms = sim_now_ms();
	is_required = are_leases_required();
	for (int capture = 0; capture < world.ticdc.capture_count; capture++) {
		bool needs_witness = is_required && capture == world.ticdc.coordinator;

		if (is_heard(capture) && (!needs_witness || is_coordinator_confirmed()))
			leases[capture].end_ms = is_required ? sim_now_ms() + WRITE_LEASE_MS : 0;
	}
}

/* The tables of a paused changefeed only close. */
static bool has_rows_to_write(int capture)
{
	for (int feed = 0; feed < FEEDS; feed++)
		for (int number = 1; number <= TABLES && !is_paused(feed); number++)
			if (piece_of(feed, number)->at == capture && !piece_of(feed, number)->has_closed)
				return true;
	return false;
}

static void note_stopped_tables(int capture)
{
	bool stops_tables = lacks_write_lease(capture) && has_rows_to_write(capture);

	if (stops_tables && !leases[capture].has_stopped_tables) {
		sim_count(WRITES_STOPPED);
		sim_trace("TiCDC", "* capture-%d stops writing: its lease has expired", capture);
	}
	leases[capture].has_stopped_tables = stops_tables;
	if (!stops_tables)
		return;
	world.unleased_ms += TICK_MS;
	note_mishap(MISHAP_MOVES, 0);
	note_mishap(MISHAP_CHANGEFEED, 0);
	judge_stopped_writes(capture);
}

void write_leases_tick(void)
{
	if (world.traits.later_pods == LATER_NONE)
		return;
	if (sends_heartbeats(world.ticdc.coordinator))
		grant_leases();
	for (int capture = 0; capture < world.ticdc.capture_count; capture++)
		note_stopped_tables(capture);
}
