/* Implements wave_plan.h. */
#include "moves/wave_plan.h"

#include "moves/limit.h"

/* A wave looks at least this long for tables that are left. A maintainer that has closed refuses
 * moves, and the new maintainer lists only some tables while it starts. */
constexpr int64_t WAVE_MIN_MS = 10000;
/* After that time, a wave ends once its passes have moved nothing for this long. */
constexpr int64_t FUTILE_MS = 2000;
/* A wave ends after this time in any case, because a drain makes no other moves during a wave. */
constexpr int64_t WAVE_MAX_MS = 60000;

static_assert(WAVE_MIN_MS < WAVE_MAX_MS, "a wave outlasts the start of its maintainer");

bool td_wave_is_allowed(const struct td_config *config,
			const struct td_known_changefeed *changefeed)
{
	/* A user who has lowered the batch size wants fewer moves at a time. */
	if ((size_t)td_config_batch_size(config) < TD_MOVES_MAX)
		return false;
	/* TiCDC's own drain moves a few dispatchers at once anyway. */
	return changefeed->has_redo && changefeed->tables > TD_OWN_PACE;
}

static bool is_due(const struct td_config *config, const struct td_known_changefeed *changefeed)
{
	/* A maintainer forgets the requested moves when it leaves. */
	if (!changefeed->tables || changefeed->has_maintainer_here || changefeed->wave.is_over)
		return false;
	return changefeed->wave.begun_ms || td_wave_is_allowed(config, changefeed);
}

bool td_wave_plan_has_tables(const struct td_known_changefeeds *known,
			     const struct td_config *config)
{
	if (known->drain.missing_metrics & TD_METRIC_TABLES)
		return false;
	for (size_t i = 0; i < known->count; i++)
		if (is_due(config, &known->at[i]))
			return true;
	return false;
}

static bool is_spent(const struct td_known_changefeed *changefeed, int64_t now_ms)
{
	const struct td_changefeed_wave *wave = &changefeed->wave;

	if (!changefeed->tables || now_ms - wave->begun_ms >= WAVE_MAX_MS)
		return true;
	return now_ms - wave->begun_ms >= WAVE_MIN_MS && now_ms - wave->moved_ms >= FUTILE_MS;
}

void td_wave_plan_begin_pass(struct td_known_changefeeds *known, const struct td_config *config,
			     int64_t now_ms, struct td_strv *names)
{
	for (size_t i = 0; i < known->count; i++) {
		struct td_known_changefeed *changefeed = &known->at[i];
		const char *name = changefeed->name;

		if (changefeed->wave.begun_ms)
			changefeed->wave.is_over |= is_spent(changefeed, now_ms);
		else if (is_due(config, changefeed))
			changefeed->wave.begun_ms = now_ms;
		if (is_due(config, changefeed))
			td_strv_add(names, &name, 1);
	}
}

void td_wave_plan_forget(struct td_known_changefeeds *known)
{
	for (size_t i = 0; i < known->count; i++)
		known->at[i].wave = (struct td_changefeed_wave){0};
}
