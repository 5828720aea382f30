/* Implements known_changefeeds.h. An observation first adds the records that it lacks, and then
 * updates every record, because a changefeed's absence from it is a fact, too. */
#include "health/known_changefeeds.h"

#include "base/clock.h"
#include "base/memory.h"
#include "core/facts.h"
#include "core/risks.h"
#include "core/status.h"
#include "health/followers.h"
#include "health/history.h"
#include "health/tikv_holds.h"
#include "view/lookups.h"

#include <stdlib.h>
#include <string.h>

/* A DDL counts for this long, because the metrics show nothing between two DDLs of a queue. */
#define DDL_GAP_MS 2000
/* A maintainer that has left needs this long to start elsewhere, and to catch up with its DDLs. */
constexpr int64_t MAINTAINER_SETTLES_MS = 6000;

/* ---- the records ---- */

void td_known_done(struct td_known_changefeeds *known)
{
	for (size_t i = 0; i < known->count; i++)
		free(known->at[i].name);
	free(known->at);
	*known = (struct td_known_changefeeds){0};
}

static int compare_with_record(const void *name, const void *record)
{
	return strcmp(name, ((const struct td_known_changefeed *)record)->name);
}

static int compare_records(const void *a, const void *b)
{
	return compare_with_record(((const struct td_known_changefeed *)a)->name, b);
}

static struct td_known_changefeed *find_among(const struct td_known_changefeeds *known,
					      size_t sorted_count, const char *name)
{
	if (!sorted_count)
		return NULL;
	return bsearch(name, known->at, sorted_count, sizeof(*known->at), compare_with_record);
}

struct td_known_changefeed *td_known_find(const struct td_known_changefeeds *known,
					  const char *name)
{
	return find_among(known, known->count, name);
}

/* TiCDC's list leaves out a changefeed that is paused, and any of a keyspace that it lacks. */
static bool is_stopped_if_unlisted(const struct td_known_changefeeds *known, const char *name)
{
	return known->listed_ms && td_keyspaces_cover(&known->keyspaces, name);
}

bool td_known_is_stopped(const struct td_known_changefeeds *known, const char *name)
{
	const struct td_known_changefeed *changefeed = td_known_find(known, name);

	return changefeed ? changefeed->is_stopped : is_stopped_if_unlisted(known, name);
}

void td_known_append(struct td_known_changefeeds *known, size_t sorted_count, const char *name)
{
	bool is_awaited = !td_keyspaces_cover(&known->keyspaces, name) && !known->is_classic;

	if (find_among(known, sorted_count, name))
		return;
	if (is_awaited)
		known->drain.new_keyspaces++;
	known->at = td_realloc(known->at, (known->count + 1) * sizeof(*known->at));
	known->at[known->count++] = (struct td_known_changefeed){
		.name = td_strdup(name),
		.is_stopped = is_stopped_if_unlisted(known, name),
		.coverage = is_awaited ? TD_COVERAGE_AWAITED : TD_COVERED};
}

void td_known_sort(struct td_known_changefeeds *known, size_t sorted_count)
{
	if (known->count > sorted_count)
		qsort(known->at, known->count, sizeof(*known->at), compare_records);
}

/* ---- what outdates an observation ---- */

static void outdate_lists(struct td_known_changefeeds *known)
{
	known->listed_ms = 0;
	known->listed_wall_ms = 0;
	known->empty_lists = 0;
	for (size_t i = 0; i < known->count; i++) {
		known->at[i].is_listed = false;
		known->at[i].was_listed = false;
		known->at[i].is_stopped = false;
	}
}

/* The histories stay, because the pod's report covers all its processes. */
static void follow_new_process(struct td_known_changefeeds *known, const char *capture)
{
	(void)td_strlcpy_utf8(known->capture, sizeof(known->capture), capture);
	known->is_classic = false;
	known->drain.has_load = false;
	known->drain.emptied_ms = 0;
	outdate_lists(known);
	for (size_t i = 0; i < known->count; i++) {
		struct td_known_changefeed *changefeed = &known->at[i];

		changefeed->has_moves = false;
		changefeed->ddl_ms = 0;
		td_followers_forget_maintainer(changefeed);
		changefeed->has_own_checkpoint = false;
		changefeed->hold = (struct td_tikv_hold){0};
	}
}

static void expire(struct td_known_changefeeds *known, const char *capture, int64_t now_ms)
{
	if (strcmp(known->capture, capture) != 0)
		follow_new_process(known, capture);
	if (now_ms - known->tried_ms > TD_GAP_MS)
		outdate_lists(known);
}

/* Drops the records of changefeeds that no observation has any more. */
static void drop_unused(struct td_known_changefeeds *known)
{
	size_t count = 0;

	for (size_t i = 0; i < known->count; i++) {
		struct td_known_changefeed *changefeed = &known->at[i];
		bool is_here = changefeed->has_maintainer_here || changefeed->has_tables_here;
		bool has_risk = changefeed->jump.seen_tso || changefeed->unchecked_pause_tso;

		if (changefeed->was_listed || is_here || has_risk ||
		    changefeed->is_chosen_for_pause)
			known->at[count++] = *changefeed;
		else
			free(changefeed->name);
	}
	known->count = count;
}

static void begin_history(struct td_changefeed_history *history, bool goes_on)
{
	if (!goes_on) {
		*history = (struct td_changefeed_history){0};
	} else if (!td_changefeed_has_lagged(history)) {
		history->first_tso = 0;
		history->own_wall_ms = 0;
	}
}

void td_known_begin(struct td_known_changefeeds *known, int64_t since_ms, bool is_draining,
		    int64_t now_ms, int64_t wall_ms)
{
	if (known->since_ms == since_ms)
		return;
	known->since_ms = since_ms;
	known->drain.moment_wall_ms = since_ms + wall_ms - now_ms;
	if (!is_draining) {
		known->drain.emptied_ms = 0;
		known->drain.history = (struct td_drain_history){0};
		drop_unused(known);
	}
	/* A drain that these records have watched keeps its beginning when the pod is deleted. */
	if (!is_draining || !known->count)
		known->drain.history.since_wall_ms = known->drain.moment_wall_ms;
	for (size_t i = 0; i < known->count; i++) {
		struct td_checkpoint *listed = &known->at[i].listed;

		begin_history(&known->at[i].history, is_draining);
		known->at[i].at_moment_wall_ms = 0;
		known->at[i].first.has_begun = false;
		known->at[i].details = (struct td_changefeed_details){0};
		/* What explained a lag during a request may no longer do so for the deletion. */
		if (known->at[i].hold.stage == TD_HOLD_NONE)
			known->at[i].hold = (struct td_tikv_hold){.stage = TD_HOLD_UNKNOWN};
		/* The time that replication has lost during a request does not count against a
		 * deletion. The next list adds all the time since the last, so this is below 0. */
		listed->added_lag_ms = listed->listed_ms - now_ms;
	}
}

/* ---- the capture's metrics ---- */

static void add_names(struct td_known_changefeeds *known, const char *const *names, size_t count)
{
	size_t sorted_count = known->count;

	for (size_t i = 0; i < count; i++)
		td_known_append(known, sorted_count, names[i]);
	td_known_sort(known, sorted_count);
}

/* Each running changefeed has a dispatcher manager here, so those name all keyspaces in use. */
static void add_uncovered_names(struct td_known_changefeeds *known,
				const struct td_capture_load *load)
{
	size_t sorted_count = known->count;

	for (size_t i = 0; i < load->manager_count && !load->is_classic; i++)
		if (!td_keyspaces_cover(&known->keyspaces, load->manager_changefeeds[i]))
			td_known_append(known, sorted_count, load->manager_changefeeds[i]);
	td_known_sort(known, sorted_count);
}

static void observe_maintainer(struct td_known_changefeed *changefeed,
			       const struct td_capture_load *load,
			       const struct td_operator_counts *operators, int64_t now_ms)
{
	bool is_here = td_load_has(load, TD_WORK_MAINTAINERS, changefeed->name);

	if (is_here)
		td_followers_observe_maintainer(changefeed, operators, now_ms);
	else
		td_followers_forget_maintainer(changefeed);
	if (changefeed->has_maintainer_here && !is_here)
		changefeed->maintainer_left_ms = now_ms;
	else if (now_ms - changefeed->maintainer_left_ms >= MAINTAINER_SETTLES_MS)
		changefeed->maintainer_left_ms = 0;
	changefeed->has_maintainer_here = is_here;
	changefeed->has_moves = is_here && operators->unfinished;
	changefeed->executes_ddl_here = td_load_executes_ddl(load, changefeed->name);
	if (is_here && changefeed->executes_ddl_here)
		changefeed->ddl_ms = now_ms;
	else if (now_ms - changefeed->ddl_ms >= DDL_GAP_MS)
		changefeed->ddl_ms = 0;
}

static void observe_tables(const struct td_known_drain *drain,
			   struct td_known_changefeed *changefeed,
			   const struct td_capture_load *load, int64_t now_ms, int64_t wall_ms)
{
	const struct td_dispatcher_counts *tables = td_load_find_tables(load, changefeed->name);
	const struct td_sample sample = {.checkpoint_wall_ms =
						 tables ? tables->checkpoint_wall_ms : 0,
					 .now_ms = now_ms,
					 .wall_ms = wall_ms};
	struct td_checkpoint *before = changefeed->has_own_checkpoint ? &changefeed->own : NULL;

	changefeed->has_tables_here = tables != NULL;
	td_followers_observe_tables(changefeed, tables);
	changefeed->has_own_checkpoint = sample.checkpoint_wall_ms != 0;
	if (!changefeed->has_own_checkpoint)
		return;
	changefeed->own = td_checkpoint_follow_own(before, sample);
	if (changefeed->is_stopped && !changefeed->at_moment_wall_ms)
		changefeed->at_moment_wall_ms = changefeed->own.value_wall_ms;
	td_history_add_own(&changefeed->history, &drain->history, sample);
}

static bool has_any_tables(const struct td_known_changefeeds *known)
{
	for (size_t i = 0; i < known->count; i++)
		if (known->at[i].has_tables_here)
			return true;
	return false;
}

static void observe_capture(struct td_known_changefeeds *known, const struct td_capture_load *load,
			    int64_t now_ms, int64_t wall_ms)
{
	struct td_known_drain *drain = &known->drain;
	/* A sidecar that has restarted, or a helper, may have missed the end of the drain. */
	bool may_have_had_tables =
		drain->has_load ? has_any_tables(known) : load->status.liveness > TD_ALIVE;

	if (load->changefeed_counts[TD_WORK_DISPATCHERS]) {
		drain->emptied_ms = 0;
	} else if (may_have_had_tables) {
		drain->emptied_ms = now_ms;
		drain->emptied_wall_ms = wall_ms;
	}
	known->is_classic = load->is_classic;
	drain->has_load = true;
	drain->history.has_load = true;
	drain->missing_metrics = load->gaps.missing;
	drain->is_draining = load->status.liveness == TD_DRAINING;
	drain->is_caught_up = td_load_is_caught_up(load, wall_ms);
}

void td_known_add_load(struct td_known_changefeeds *known, const struct td_capture_load *load,
		       int64_t now_ms, int64_t wall_ms)
{
	expire(known, load->status.id, now_ms);
	observe_capture(known, load, now_ms, wall_ms);
	for (int work = 0; work < TD_WORK_COUNT; work++)
		add_names(known, load->changefeeds[work], load->changefeed_counts[work]);
	add_uncovered_names(known, load);
	for (size_t i = 0; i < known->count; i++) {
		struct td_known_changefeed *changefeed = &known->at[i];

		observe_maintainer(changefeed, load, td_load_operators_of(load, changefeed->name),
				   now_ms);
		observe_tables(&known->drain, changefeed, load, now_ms, wall_ms);
		changefeed->history.had_work_here |=
			changefeed->has_maintainer_here || changefeed->has_tables_here;
	}
}

/* ---- TiCDC's lists ---- */

static void observe_listed(const struct td_known_changefeeds *known,
			   struct td_known_changefeed *changefeed,
			   const struct td_changefeed *entry)
{
	const struct td_drain_history *drain = &known->drain.history;
	const struct td_checkpoint *before = changefeed->was_listed ? &changefeed->listed : NULL;
	const struct td_sample sample = {.checkpoint_wall_ms = entry->checkpoint_wall_ms,
					 .now_ms = known->listed_ms,
					 .wall_ms = known->listed_wall_ms};

	/* A resume can begin at an earlier checkpoint than the last maintainer has reached. */
	if (!before || changefeed->is_stopped || sample.checkpoint_wall_ms < before->value_wall_ms)
		changefeed->maintainer_wall_ms = 0;
	changefeed->listed = td_checkpoint_follow(before, sample, entry->lacks_sink);
	if (!before && known->filled_wall_ms)
		changefeed->listed.absent_wall_ms = known->filled_wall_ms;
	if (!changefeed->at_moment_wall_ms)
		changefeed->at_moment_wall_ms = changefeed->listed.value_wall_ms;
	changefeed->is_listed = true;
	changefeed->was_listed = true;
	changefeed->is_stopped = entry->lacks_sink;
	if (entry->lacks_sink)
		td_history_add_unlisted(&changefeed->history, drain);
	else
		td_history_add_listed(&changefeed->history, drain, sample, entry->checkpoint_tso);
}

static void observe_unlisted(const struct td_known_changefeeds *known,
			     struct td_known_changefeed *changefeed)
{
	changefeed->is_listed = false;
	/* A paused changefeed can get another sink. */
	changefeed->details.are_read = false;
	changefeed->was_listed &= known->empty_lists > 0;
	changefeed->is_stopped = is_stopped_if_unlisted(known, changefeed->name);
	td_history_add_unlisted(&changefeed->history, &known->drain.history);
}

static int64_t find_clock_behind_ms(const struct td_changefeed *entries, size_t count,
				    int64_t wall_ms)
{
	int64_t behind_ms = 0;

	for (size_t i = 0; i < count; i++)
		if (!entries[i].lacks_sink)
			behind_ms = td_max_ms(behind_ms, entries[i].checkpoint_wall_ms - wall_ms);
	return behind_ms;
}

static void observe_list(struct td_known_changefeeds *known, const struct td_changefeed *entries,
			 size_t count)
{
	size_t sorted_count = known->count;
	int64_t clock_behind_ms = find_clock_behind_ms(entries, count, known->listed_wall_ms);

	if (!count && !known->empty_lists)
		known->first_empty_ms = known->listed_ms;
	known->empty_lists = count ? 0 : known->empty_lists + 1;
	known->drain.history.has_early_list |= !known->drain.history.has_begun;
	for (size_t i = 0; i < count; i++)
		td_known_append(known, sorted_count, entries[i].name);
	td_known_sort(known, sorted_count);
	for (size_t i = 0; i < known->count; i++) {
		struct td_known_changefeed *changefeed = &known->at[i];
		const struct td_changefeed *entry =
			td_changefeed_find(entries, count, changefeed->name);

		if (entry)
			observe_listed(known, changefeed, entry);
		else
			observe_unlisted(known, changefeed);
		changefeed->clock_behind_ms = clock_behind_ms;
		td_tikv_hold_follow_list(changefeed);
		known->drain.is_clock_behind |=
			entry && td_checkpoint_lag_ms(&changefeed->listed) < 0;
	}
	if (count)
		known->filled_wall_ms = known->listed_wall_ms;
}

void td_known_add_keyspaces(struct td_known_changefeeds *known,
			    const struct td_keyspaces *keyspaces)
{
	for (size_t i = 0; i < keyspaces->count; i++)
		if (!td_keyspaces_cover(&known->keyspaces, keyspaces->at[i].name))
			known->drain.new_keyspaces++;
	known->keyspaces = *keyspaces;
}

static void observe_coverage(struct td_known_changefeeds *known)
{
	for (size_t i = 0; i < known->count; i++) {
		bool is_covered = td_keyspaces_cover(&known->keyspaces, known->at[i].name);

		known->at[i].coverage =
			is_covered || known->is_classic ? TD_COVERED : TD_COVERAGE_LACKING;
	}
}

bool td_known_add_list(struct td_known_changefeeds *known, const char *capture,
		       const struct td_changefeed *changefeeds, size_t count,
		       const struct td_error *err, int64_t now_ms, int64_t wall_ms)
{
	expire(known, capture, now_ms);
	known->tried_ms = now_ms;
	if (err->code == TD_OK) {
		known->listed_ms = now_ms;
		known->listed_wall_ms = wall_ms;
		observe_list(known, changefeeds, count);
		observe_coverage(known);
		return true;
	}
	if (!td_checkpoints_are_refused(err))
		return false;
	known->keyspaces = (struct td_keyspaces){0};
	observe_coverage(known);
	outdate_lists(known);
	return true;
}

void td_known_follow_list(struct td_known_changefeeds *known,
			  const struct td_changefeed *changefeeds, size_t count, int64_t now_ms,
			  int64_t wall_ms)
{
	known->listed_ms = now_ms;
	known->listed_wall_ms = wall_ms;
	observe_list(known, changefeeds, count);
	drop_unused(known);
}

/* ---- the drain ---- */

void td_known_note_progress(struct td_known_changefeeds *known, const struct td_core *core,
			    int64_t now_ms)
{
	const struct td_desired *desired = td_core_status(core).desired;
	bool has_ended = desired->has_ended || td_core_has_stopped_listening(core);

	/* The end of the process moves its work, too, and so explains a lag that begins with it. */
	known->drain.history.has_begun |= td_core_has_begun_drain(core) || has_ended;
	if (!desired->pod_terminating)
		return;
	for (size_t i = 0; i < known->count; i++)
		if (td_changefeed_shows_hang(td_known_facts(known, &known->at[i])))
			known->at[i].history.hung_ms = now_ms;
}
