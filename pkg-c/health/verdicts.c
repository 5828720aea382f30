/* Implements verdicts.h. */
#include "health/verdicts.h"

#include "core/facts.h"
#include "core/pauses.h"
#include "core/sinks.h"
#include "core/status.h"

/* Adds a running changefeed's figures, by which core/stalls.h bounds every wait. */
static void add_figures(struct td_changefeed_facts facts, int64_t since_wall_ms,
			struct td_capture_health *health)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	const struct td_checkpoint *listed = &changefeed->listed;

	td_worst_lag_add(&health->worst_lag, changefeed->name, td_listed_lag_ms(changefeed));
	health->worst_lag.is_behind |= td_sink_judge(changefeed) == TD_SINK_BEHIND;
	health->may_any_be_still |= td_checkpoint_may_be_still(listed);
	if (td_changefeed_may_run_here(facts)) {
		health->has_added_lag_here |= listed->added_lag_ms >= TD_STALL_MS;
		health->has_still_tables |= td_checkpoint_is_still_since(listed, since_wall_ms);
	}
	if (listed->added_lag_ms > health->added_lag_ms) {
		health->added_lag_ms = listed->added_lag_ms;
		(void)td_strlcpy_utf8(health->slowest, sizeof(health->slowest), changefeed->name);
	}
}

/* Adds the figures by which core/tables_first.h follows its moves. */
static void add_followers(struct td_changefeed_facts facts, struct td_capture_health *health)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	uint32_t followers = td_changefeed_count_followers(facts);
	bool has_moves = changefeed->has_moves && !td_sink_is_stopped(changefeed);
	bool has_first_moves = td_changefeed_has_first_moves(facts);

	health->followers += followers;
	health->has_unproven_followers |= followers && !td_changefeed_may_send_tables(facts);
	health->has_first_moves |= has_first_moves;
	health->has_foreign_moves |= has_moves && !has_first_moves && !changefeed->created_ms;
}

/* Adds what core/hand_off.h needs to know of the tables here. */
static void add_hand_off(const struct td_known_changefeeds *known, struct td_capture_health *health)
{
	bool has_fit_tables = false;

	for (size_t i = 0; i < known->count; i++) {
		const struct td_changefeed_facts facts = td_known_facts(known, &known->at[i]);

		if (!facts.changefeed->has_tables_here)
			continue;
		health->has_paused_tables |= facts.changefeed->is_stopped;
		if (!td_changefeed_is_fit_for_hand_off(facts)) {
			health->has_unfit_tables = true;
			continue;
		}
		has_fit_tables = true;
		health->has_unproven_tables |= !td_changefeed_may_be_handed_off(facts);
	}
	health->has_only_unfit_tables = health->has_unfit_tables && !has_fit_tables;
}

void td_verdicts_summarize(const struct td_known_changefeeds *known, struct td_capture_health *ret)
{
	int64_t since_wall_ms = known->since_ms + known->listed_wall_ms - known->listed_ms;

	*ret = (struct td_capture_health){.is_classic = known->is_classic,
					  .emptied_ms = known->drain.emptied_ms};
	for (size_t i = 0; i < known->count; i++) {
		const struct td_known_changefeed *changefeed = &known->at[i];

		add_followers(td_known_facts(known, changefeed), ret);
		if (changefeed->is_listed && !changefeed->is_stopped)
			add_figures(td_known_facts(known, changefeed), since_wall_ms, ret);
	}
	add_hand_off(known, ret);
}

bool td_verdicts_find_still_tables(const struct td_known_changefeeds *known,
				   const struct td_checkpoints *tables)
{
	for (size_t i = 0; i < tables->count; i++) {
		const char *name = tables->at[i].name;
		const struct td_known_changefeed *found = td_known_find(known, name);
		const struct td_known_changefeed unknown = {
			.is_stopped = td_known_is_stopped(known, name)};

		if (td_tables_may_be_still(td_known_facts(known, found ? found : &unknown),
					   &tables->at[i]))
			return true;
	}
	return false;
}

void td_verdicts_list_risks(const struct td_known_changefeeds *known, const struct td_core *core,
			    struct td_lagging_list *ret)
{
	const struct td_core_status drain = td_core_status(core);
	/* Without any metrics, only the family shows that the architecture is the new one. */
	const struct td_risk_stage stage = {.metrics_fail = drain.family != TD_FAMILY_UNKNOWN &&
							    td_core_lacks_metrics(core),
					    .has_exited = td_core_has_stopped_listening(core),
					    .may_wait_for_tikv = td_core_may_wait_for_tikv(core),
					    .awaits_pause = td_pauses_may_precede_drain(core)};
	/* The core forgets the architecture for a moment when its drain begins again. */
	bool can_lose_rows = td_core_can_lose_rows(core) && !known->is_classic;

	td_lagging_list_done(ret);
	/* The risks arise only when the pod stops. */
	if (!can_lose_rows || !drain.desired->pod_terminating)
		return;
	for (size_t i = 0; i < known->count; i++) {
		const struct td_known_changefeed *changefeed = &known->at[i];
		const struct td_risk_verdict verdict =
			td_changefeed_risk(td_known_facts(known, changefeed), stage);
		struct td_lagging_changefeed *entry;

		if (!verdict.is_reported)
			continue;
		entry = td_lagging_list_add(ret, changefeed->name, verdict.checkpoint_tso,
					    verdict.risk != TD_RISK_NONE);
		entry->risk = verdict.risk;
		entry->is_undecided = verdict.is_undecided;
	}
	td_lagging_list_sort_and_cut(ret);
}
