/* Implements wave_plan.h. */
#include "moves/wave_plan.h"

#include "base/memory.h"
#include "moves/batch.h"

#include <stdlib.h>
#include <string.h>

/* A wave looks at least this long for tables that are left. A maintainer that has closed refuses
 * moves, and the new maintainer lists only some tables while it starts. */
#define WAVE_MIN_MS 10000
/* After that time, a wave ends once its passes have moved nothing for this long. */
#define FUTILE_MS 2000
/* A wave ends after this time in any case, because a drain makes no other moves during a wave. */
#define WAVE_MAX_MS 60000
/* Among more waves, a share of the limit is no more than TiCDC's own drain moves at a time. */
#define LIMITED_WAVES_MAX (TD_WAVE_MOVES_MAX / (TD_BATCH_PART + 1))

static_assert(WAVE_MIN_MS < WAVE_MAX_MS, "a wave outlasts the start of its maintainer");

struct td_changefeed_wave {
	char *changefeed;
	/* A wave with a redo log has no limit. This is remembered, because TiCDC's own drain can
	 * take all redo dispatchers away between two reads of the metrics. */
	bool has_redo;
	/* What the drained capture has of the changefeed, by its last metrics. The dispatchers
	 * are 0 while the changefeed is left to TiCDC's own drain. */
	size_t dispatchers;
	bool has_maintainer;

	/* When the wave began, or 0 if it has not begun. */
	int64_t begun_ms;
	/* Since when each pass has had a quota and has moved nothing, or 0. */
	int64_t futile_ms;
	bool is_over;

	size_t quota;
	size_t unfinished;
	/* The moves that were accepted since the last count began, and that it may have missed. */
	size_t uncounted;
	bool awaits_count;
};

static size_t smaller(size_t a, size_t b)
{
	return a < b ? a : b;
}

static size_t excess(size_t a, size_t b)
{
	return a > b ? a - b : 0;
}

static int compare_with_wave(const void *changefeed, const void *wave)
{
	return strcmp(changefeed, ((const struct td_changefeed_wave *)wave)->changefeed);
}

static int compare_waves(const void *a, const void *b)
{
	return compare_with_wave(((const struct td_changefeed_wave *)a)->changefeed, b);
}

static struct td_changefeed_wave *find(const struct td_wave_plan *plan, const char *changefeed)
{
	if (!plan->count)
		return NULL;
	return bsearch(changefeed, plan->waves, plan->count, sizeof(*plan->waves),
		       compare_with_wave);
}

void td_wave_plan_done(struct td_wave_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++)
		free(plan->waves[i].changefeed);
	free(plan->waves);
	*plan = (struct td_wave_plan){0};
}

/* ---- which changefeeds get a wave ---- */

bool td_wave_is_allowed(const struct td_config *config, size_t dispatchers, bool has_redo)
{
	/* A user who has lowered the batch size wants fewer moves at a time. */
	if (td_config_batch_size(config) < TD_BATCH_MAX)
		return false;
	/* TiCDC's own drain moves so few dispatchers at once. */
	if (dispatchers <= TD_BATCH_PART)
		return false;
	if (config->all_at_once == TD_CHOICE_UNSET)
		return has_redo;
	return config->all_at_once == TD_CHOICE_TRUE;
}

static void add_new_waves(struct td_wave_plan *plan, const struct td_config *config,
			  const struct td_capture_load *load)
{
	size_t count = plan->count;

	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_DISPATCHERS]; i++) {
		const char *name = load->changefeeds[TD_WORK_DISPATCHERS][i];
		bool has_redo = load->dispatchers[i].redo > 0;

		if (!td_wave_is_allowed(config, load->dispatchers[i].all, has_redo) ||
		    find(plan, name))
			continue;
		plan->waves = td_realloc(plan->waves, (count + 1) * sizeof(*plan->waves));
		plan->waves[count++] = (struct td_changefeed_wave){.changefeed = td_strdup(name),
								   .has_redo = has_redo};
	}
	if (count > plan->count)
		qsort(plan->waves, count, sizeof(*plan->waves), compare_waves);
	plan->count = count;
}

/* Leaves the tables of the limited waves to TiCDC's own drain while there are too many such waves.
 * They would get no quota, and would only keep the drain from its other moves. */
static void skip_crowded_waves(struct td_wave_plan *plan)
{
	size_t sharing = 0;

	for (size_t i = 0; i < plan->count; i++) {
		const struct td_changefeed_wave *wave = &plan->waves[i];

		sharing += !wave->has_redo && wave->dispatchers && !wave->is_over;
	}
	if (sharing <= LIMITED_WAVES_MAX)
		return;
	for (size_t i = 0; i < plan->count; i++)
		if (!plan->waves[i].has_redo)
			plan->waves[i].dispatchers = 0;
}

/* Adds the changefeed's unfinished moves to *sum. Returns false if the metrics lack them. */
static bool add_unfinished(const struct td_changefeed_wave *wave,
			   const struct td_capture_load *load, size_t *sum)
{
	const char *name = strchr(wave->changefeed, '/') + 1;
	bool has_metric = false;

	for (size_t i = 0; i < load->operator_count; i++) {
		if (strcmp(load->operators[i].changefeed, name) != 0)
			continue;
		*sum += load->operators[i].unfinished;
		has_metric = true;
	}
	return has_metric && !(load->gaps.missing & TD_METRIC_MOVES);
}

/* The tables that leave before their maintainers (first_plan.h) use the same limit. The next
 * maintainer's metrics do not show their scans, so the highest figure stays unless a wave begins.
 */
static void count_first_moves(struct td_wave_plan *plan, const struct td_capture_load *load)
{
	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_MAINTAINERS]; i++) {
		const char *name = load->changefeeds[TD_WORK_MAINTAINERS][i];
		struct td_changefeed_wave *wave = find(plan, name);
		size_t sum = 0;

		if (wave && add_unfinished(wave, load, &sum) && sum > wave->unfinished)
			wave->unfinished = sum;
	}
}

void td_wave_plan_observe(struct td_wave_plan *plan, const struct td_config *config,
			  const struct td_capture_load *load)
{
	add_new_waves(plan, config, load);
	for (size_t i = 0; i < plan->count; i++)
		plan->waves[i].dispatchers = 0;
	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_DISPATCHERS]; i++) {
		const char *name = load->changefeeds[TD_WORK_DISPATCHERS][i];
		struct td_changefeed_wave *wave = find(plan, name);
		size_t dispatchers = load->dispatchers[i].all;

		if (wave &&
		    (wave->begun_ms || td_wave_is_allowed(config, dispatchers, wave->has_redo))) {
			wave->dispatchers = dispatchers;
			wave->has_maintainer = td_load_has(load, TD_WORK_MAINTAINERS, name);
		}
	}
	count_first_moves(plan, load);
	skip_crowded_waves(plan);
}

static bool is_due(const struct td_changefeed_wave *wave)
{
	/* A maintainer forgets the requested moves when it leaves. */
	return wave->dispatchers && !wave->has_maintainer && !wave->is_over;
}

bool td_wave_plan_has_tables(const struct td_wave_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++)
		if (is_due(&plan->waves[i]))
			return true;
	return false;
}

/* ---- the limit ---- */

/* Returns how much of the limit the waves can use if each gets at most `share`. A wave that waits
 * for its maintainer counts, too, because a stuck wave cannot give moves back. */
static size_t demand(const struct td_wave_plan *plan, size_t share)
{
	size_t sum = 0;

	for (size_t i = 0; i < plan->count; i++) {
		const struct td_changefeed_wave *wave = &plan->waves[i];
		size_t waiting = wave->is_over ? 0 : wave->dispatchers;

		if (!wave->has_redo)
			sum += wave->unfinished + smaller(waiting, excess(share, wave->unfinished));
	}
	return sum;
}

/* Returns the largest equal share that fits the limit. So large waves get what small waves leave.
 */
static size_t fair_share(const struct td_wave_plan *plan)
{
	size_t share = TD_WAVE_MOVES_MAX;

	while (share && demand(plan, share) > TD_WAVE_MOVES_MAX)
		share--;
	return share;
}

bool td_wave_plan_needs_count(const struct td_wave_plan *plan)
{
	return demand(plan, SIZE_MAX) > TD_WAVE_MOVES_MAX;
}

void td_wave_plan_begin_count(struct td_wave_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++) {
		struct td_changefeed_wave *wave = &plan->waves[i];

		wave->uncounted = 0;
		wave->awaits_count = wave->begun_ms && !wave->has_redo && wave->unfinished;
	}
}

bool td_wave_plan_awaits_count(const struct td_wave_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++)
		if (plan->waves[i].awaits_count)
			return true;
	return false;
}

/* A count only lowers the wave's number. It includes the moves of TiCDC and of earlier pods, with
 * which a stalled changefeed could take the whole limit. A missing metric is no zero. */
static void count_moves(struct td_changefeed_wave *wave, const struct td_capture_load *peer)
{
	size_t sum = wave->uncounted;

	if (wave->begun_ms && add_unfinished(wave, peer, &sum))
		wave->unfinished = smaller(wave->unfinished, sum);
	wave->awaits_count = false;
}

void td_wave_plan_count(struct td_wave_plan *plan, const struct td_capture_load *peer)
{
	for (size_t i = 0; i < plan->count; i++)
		if (td_load_has(peer, TD_WORK_MAINTAINERS, plan->waves[i].changefeed))
			count_moves(&plan->waves[i], peer);
}

/* ---- passes ---- */

static bool is_spent(const struct td_changefeed_wave *wave, int64_t now_ms)
{
	if (!wave->dispatchers || now_ms - wave->begun_ms >= WAVE_MAX_MS)
		return true;
	if (now_ms - wave->begun_ms < WAVE_MIN_MS)
		return false;
	return wave->futile_ms && now_ms - wave->futile_ms >= FUTILE_MS;
}

static void begin_or_end(struct td_changefeed_wave *wave, int64_t now_ms)
{
	if (wave->begun_ms)
		wave->is_over |= is_spent(wave, now_ms);
	else if (is_due(wave))
		wave->begun_ms = now_ms;
}

static void set_quota(struct td_changefeed_wave *wave, size_t share, int64_t now_ms)
{
	size_t room = wave->has_redo ? SIZE_MAX : excess(share, wave->unfinished);

	wave->quota = is_due(wave) ? smaller(wave->dispatchers, room) : 0;
	if (!wave->quota)
		wave->futile_ms = 0;
	else if (!wave->futile_ms)
		wave->futile_ms = now_ms;
}

void td_wave_plan_begin_pass(struct td_wave_plan *plan, int64_t now_ms, struct td_strv *names)
{
	size_t share;

	for (size_t i = 0; i < plan->count; i++)
		begin_or_end(&plan->waves[i], now_ms);
	share = fair_share(plan);
	for (size_t i = 0; i < plan->count; i++) {
		const char *name = plan->waves[i].changefeed;

		set_quota(&plan->waves[i], share, now_ms);
		if (plan->waves[i].quota)
			td_strv_add(names, &name, 1);
	}
}

size_t td_wave_plan_quota(const struct td_wave_plan *plan, const char *changefeed)
{
	const struct td_changefeed_wave *wave = find(plan, changefeed);

	return wave ? wave->quota : 0;
}

void td_wave_plan_add_move(struct td_wave_plan *plan, const char *changefeed)
{
	struct td_changefeed_wave *wave = find(plan, changefeed);

	if (!wave)
		return;
	wave->unfinished++;
	wave->uncounted++;
	wave->futile_ms = 0;
}
