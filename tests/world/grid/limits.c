/* Judges a cell by the limits of its fault, or by its own if it is named here. */
#include "grid.h"

#include "pause/steps.h"

/* These cells are known to cost more than their fault allows. Suspect the product before you add a row or raise a figure.
 * A row's limits are the added stall in seconds for the whole cell, and the pods that stop with work. */
static const struct named_cells named[] = {
	/* Each table waits for its scan, and a drain moves them one after the other. A rollout's twin restarts no pod. */
	{"new,*,rollout,slow-scans,*", {120, 0}, .cause = "redo-logs-slow-scans-and-storage-sinks"},
	/* A pod that waits for its turn cannot tell the lag of another pod's drain from a backlog, and may pause for it. */
	{SLOW_SCANS_IN_TURN, {130, 0}, .cause = "an-automatic-pause"},
	{"new,*,slow-scans,*", {70, 0}, .cause = "redo-logs-slow-scans-and-storage-sinks"},
	/* The request's drain never begins, so the restart that would cure the hang never comes. */
	{"new,@(2-ordered,request,ticdc-hung,1|3-parallel,request,ticdc-hung,2),*",
	 {560, 0},
	 .cause = "a-restart-that-would-fix-a-stall-has-to-wait"},
	/* The only destination prepares no table, so the pod can wait 70 s. That delays its replacement, to which TiCDC's
	 * balance then moves tables of the sick pod. */
	{"classic,2-ordered,delete-coordinator,puller-hung,0,-150",
	 {90, 1},
	 .cause = "a-restart-that-would-fix-a-stall-has-to-wait"},
	/* The sink blocks just after the first drain has begun. The pods wait for the stall, and then exit slowly in turn. */
	{"classic,*,delete-all,kafka-blocked,0,2", {95, 3}, .cause = "a-restart-that-would-fix-a-stall-has-to-wait"},
	/* Nothing announces the next node's drain, so its pod may have to pause what has just been resumed. */
	{"new,[345]-parallel,node-drains,puller-hung,*,-20", {180, 2}, .cause = "an-automatic-pause"},
	/* A resume between two pods cures nothing before the sick pod's restart, so each pod pauses again. */
	{"new,[45]-parallel,rolling-20s,puller-hung,0,-20", {175, 2}, .cause = "an-automatic-pause"},
	/* The changefeeds stay paused while pod follows pod, also after the sick pod's restart. */
	{"new,5-parallel,rolling-1s,puller-hung,4,-20", {165, 2}, .cause = "an-automatic-pause"},
	/* The sick pod's hook first pauses its changefeed, whose resume then waits for the replacement. */
	{"new,*,request,@(sink-hung|queue-blocked),*", {110, 3}, .cause = "an-automatic-pause"},
	{"new,[45]-parallel,request,puller-hung,*,-150", {110, 3}, .cause = "an-automatic-pause"},
	/* A hung puller looks like a hold, so its cure waits until it is 120 s old. */
	{"new,*,puller-hung,*,-20", {150, 2}, .cause = "a-long-transaction-looks-like-a-hang"},
	/* All pods stop when the hold has ended. Without a hook, the hold hides the time in which no pod runs. */
	{"new,*,delete-all,@(all-held|table-held),*", {40, 2}, .cause = "a-long-transaction-looks-like-a-hang"},
	/* Pod 0 stays for its grace period, and holds back all replacements or the others' drains. */
	{"new,2-ordered,delete-all,sidecar-frozen,0,*", {550, 2}, .cause = "the-sidecar-the-hook-or-the-webhook-fails"},
	{"*,delete-all,sidecar-frozen,0,*", {40, 2}, .cause = "the-sidecar-the-hook-or-the-webhook-fails"},
};

const struct named_cells *limits_find_named(const struct cell *cell)
{
	for (size_t i = 0; i < COUNT_OF(named); i++)
		if (cell_matches(cell, named[i].pattern))
			return &named[i];
	return NULL;
}

static struct limits limits_of(const struct cell *cell)
{
	const struct named_cells *own = limits_find_named(cell);
	struct limits limits = cell->fault->limits;

	if (own)
		return own->limits;
	if (cell->fault->is_limit_per_pod)
		limits.added_stall_s *= cell_count_stops(cell);
	return limits;
}

void limits_judge(const struct outcome *outcome)
{
	struct limits limits = limits_of(outcome->cell);
	int added_s = side_added_stall_s(&outcome->with, &outcome->without);

	/* TiCDC adds this second fault by chance. The resume then waits for a dispatcher manager that never closes. */
	if (outcome->with.stray_managers)
		limits.added_stall_s += TD_PAUSE_CLOSING_MS / SECOND;
	/* The coordinator's pod waits until its pause has closed, for which a hung table draws up to two minutes. */
	if (cell_matches(outcome->cell, "new,*,sink-hung,*"))
		limits.added_stall_s += (int)(outcome->with.hung_close_ms / SECOND);
	if (added_s > limits.added_stall_s)
		sim_fail("ticdc-drain adds a stall of %d s, and the limit is %d s", added_s, limits.added_stall_s);
	if (outcome->with.stops_with_work > limits.stops_with_work)
		sim_fail("%d pods stop with work, and the limit is %d", outcome->with.stops_with_work,
			 limits.stops_with_work);
	if (has_hold_to_outlast(outcome->cell) && outcome->with.held_tables_damaged)
		sim_fail("a held table loses rows, although the pods could have waited for the end of its hold");
}
