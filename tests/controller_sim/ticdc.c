/* TiCDC, as far as a rollout can meet it (docs/ticdc.md):
 *  - A capture whose drain has begun never becomes coordinator, and is alive again only by a
 *    restart.
 *  - There is one drain slot. In the native family a drained capture keeps it until it leaves, or
 *    until the coordinator changes. The work of the next drain may then go to that capture.
 *  - A capture that dies stays registered, with its tables, for 15 s. */
#include "world.h"

#include <stdio.h>
#include <stdlib.h>

#define LEASE_MS SECONDS(15)
#define LAG_MS SECONDS(2)

#define FOR_EACH_CAPTURE(each)                                                                                              \
	for (struct capture *each = world.ticdc.captures; each < captures_end(); each++)                                    \
		if (each->exists)

static struct capture *captures_end(void)
{
	int count = world.ticdc.started_count;

	return world.ticdc.captures + (count < CAPTURES_MAX ? count : CAPTURES_MAX);
}

static bool takes_work(const struct capture *capture)
{
	return capture->runs && capture->is_registered && capture->liveness == LIVENESS_ALIVE;
}

bool capture_is_drained(const struct capture *capture)
{
	return capture && capture->liveness != LIVENESS_ALIVE && capture->tables == 0;
}

/* The alive capture with the fewest tables, other than `from`; NULL if there is none. */
static struct capture *find_destination(const struct capture *from)
{
	struct capture *found = NULL;

	FOR_EACH_CAPTURE (capture)
		if (capture != from && takes_work(capture) && (!found || capture->tables < found->tables))
			found = capture;
	return found;
}

bool ticdc_has_destination(const struct capture *from)
{
	return find_destination(from) != NULL;
}

/* ---- processes ---- */

struct capture *ticdc_start(const char *ip)
{
	struct capture *capture = world.ticdc.captures;

	while (capture->exists)
		if (++capture == world.ticdc.captures + CAPTURES_MAX)
			abort();
	*capture = (struct capture){
		.exists = true,
		.runs = true,
		.number = ++world.ticdc.started_count,
		.join_ms = sim_now_ms() + sim_range(500, 3000),
	};
	(void)snprintf(capture->id, sizeof(capture->id), "capture-%d", capture->number);
	(void)snprintf(capture->address, sizeof(capture->address), "%s:8300", ip);
	return capture;
}

void ticdc_stop(struct capture *capture, bool is_graceful)
{
	sim_trace("ticdc", "%s %s with %d tables", capture->id, is_graceful ? "stops" : "dies", capture->tables);
	capture->runs = false;
	capture->expiry_ms = sim_now_ms() + (is_graceful ? 0 : LEASE_MS);
}

static void unregister(struct capture *capture)
{
	world.ticdc.unplaced_tables += capture->tables;
	if (world.ticdc.slot == capture)
		world.ticdc.slot = NULL;
	if (world.ticdc.coordinator == capture)
		ticdc_resign();
	capture->exists = false;
}

/* ---- the coordinator ---- */

void ticdc_resign(void)
{
	world.ticdc.coordinator = NULL;
	world.ticdc.slot = NULL;
	world.ticdc.election_ms = sim_now_ms() + sim_range(500, 2000);
}

static void elect(void)
{
	uint64_t candidates = 0;

	FOR_EACH_CAPTURE (capture)
		if (takes_work(capture) && rng_below(sim_rng(), ++candidates) == 0)
			world.ticdc.coordinator = capture;
	if (world.ticdc.coordinator)
		sim_trace("ticdc", "%s is the coordinator", world.ticdc.coordinator->id);
}

static bool has_working_coordinator(void)
{
	return world.ticdc.coordinator && world.ticdc.coordinator->runs;
}

void ticdc_drain(struct capture *capture, enum urgency urgency)
{
	struct ticdc *ticdc = &world.ticdc;
	bool is_slot_free = !ticdc->slot || (urgency == TAKES_IDLE_SLOT && capture_is_drained(ticdc->slot));

	if (!has_working_coordinator() || !capture->is_registered || !ticdc_has_destination(capture))
		return;
	if (capture == ticdc->coordinator) {
		if (is_slot_free)
			ticdc_resign();
		return;
	}
	if (!is_slot_free || capture_is_drained(capture))
		return;
	sim_trace("ticdc", "drains %s, which has %d tables", capture->id, capture->tables);
	ticdc->slot = capture;
	if (capture->liveness == LIVENESS_ALIVE)
		capture->liveness = LIVENESS_DRAINING;
}

/* ---- tables ---- */

static struct capture *find_drain_destination(const struct capture *from)
{
	FOR_EACH_CAPTURE (capture)
		if (capture != from && capture->runs && capture->liveness == LIVENESS_STOPPING && sim_chance(300)) {
			sim_trace("ticdc", "%s was drained, and gets tables again", capture->id);
			sim_count("ticdc: a drained capture got tables again");
			return capture;
		}
	return find_destination(from);
}

static void advance_drain(struct capture *target)
{
	struct capture *destination;
	int count;

	if (target->tables == 0) {
		if (world.traits.is_classic)
			world.ticdc.slot = NULL;
		else
			target->liveness = LIVENESS_STOPPING;
		return;
	}
	destination = find_drain_destination(target);
	if (!destination || has_fault(FAULT_MOVES_STUCK))
		return;
	count = (int)sim_range(1, target->tables < 8 ? target->tables : 8);
	target->tables -= count;
	destination->tables += count;
	if (target->tables == 0)
		sim_trace("ticdc", "%s is empty", target->id);
}

static void balance(void)
{
	struct capture *emptiest = find_destination(NULL), *fullest = emptiest;
	int count;

	FOR_EACH_CAPTURE (capture)
		if (takes_work(capture) && capture->tables > fullest->tables)
			fullest = capture;
	count = emptiest ? (fullest->tables - emptiest->tables) / 2 : 0;
	if (count == 0)
		return;
	fullest->tables -= count;
	emptiest->tables += count;
}

static void schedule(void)
{
	struct ticdc *ticdc = &world.ticdc;
	struct capture *destination = ticdc->unplaced_tables ? find_destination(NULL) : NULL;

	if (destination) {
		destination->tables += ticdc->unplaced_tables;
		ticdc->unplaced_tables = 0;
	}
	if (ticdc->slot && ticdc->slot->runs) {
		advance_drain(ticdc->slot);
	} else if (sim_now_ms() >= ticdc->balance_ms) {
		ticdc->balance_ms = sim_now_ms() + sim_range(SECONDS(1), SECONDS(10));
		balance();
	}
}

void ticdc_step(void)
{
	struct ticdc *ticdc = &world.ticdc;
	bool all_tables_run = true;

	FOR_EACH_CAPTURE (capture) {
		if (capture->runs && sim_now_ms() >= capture->join_ms)
			capture->is_registered = true;
		if (!capture->runs && capture->tables)
			all_tables_run = false;
		if (!capture->runs && sim_now_ms() >= capture->expiry_ms)
			unregister(capture);
	}
	if (!ticdc->coordinator && sim_now_ms() >= ticdc->election_ms)
		elect();
	if (!has_working_coordinator())
		return;
	schedule();
	if (!all_tables_run || ticdc->unplaced_tables)
		return;
	if (ticdc->stalled_since_ms == NEVER)
		ticdc->checkpoint_ms[0] = sim_now_ms() - LAG_MS;
	if (!world.traits.has_stuck_changefeed)
		ticdc->checkpoint_ms[1] = sim_now_ms() - LAG_MS;
}
