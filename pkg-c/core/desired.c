/* Implements desired.h. */
#include "core/desired.h"

#include <string.h>

static bool is_same_turn(const struct td_restart_turn *a, const struct td_restart_turn *b)
{
	return a->is_needed == b->is_needed && strcmp(a->pod_away, b->pod_away) == 0 &&
	       strcmp(a->pod_ahead, b->pod_ahead) == 0;
}

static bool are_same_pauses(const struct td_seen_pauses *a, const struct td_seen_pauses *b)
{
	return a->open.has_any == b->open.has_any && a->open.may_end_soon == b->open.may_end_soon &&
	       a->open.paused_wall_ms == b->open.paused_wall_ms &&
	       a->open.may_be_closing == b->open.may_be_closing &&
	       a->open.is_pausing == b->open.is_pausing &&
	       a->open.is_resuming == b->open.is_resuming &&
	       a->is_pauser_busy == b->is_pauser_busy && a->has_requested == b->has_requested &&
	       a->is_report_refused == b->is_report_refused && a->is_only_pod == b->is_only_pod;
}

bool td_desired_equal(const struct td_desired *a, const struct td_desired *b)
{
	return a->pod_terminating == b->pod_terminating && a->hook_waits == b->hook_waits &&
	       a->hook_left_ms == b->hook_left_ms && a->requested == b->requested &&
	       a->dry_run == b->dry_run && a->namespace_terminating == b->namespace_terminating &&
	       a->is_down == b->is_down && a->has_ended == b->has_ended &&
	       a->has_other_writer == b->has_other_writer && a->since_ms == b->since_ms &&
	       a->deadline_ms == b->deadline_ms && a->extension_ms == b->extension_ms &&
	       a->stops_at_once == b->stops_at_once && a->allows_batches == b->allows_batches &&
	       a->endpoint_is_guess == b->endpoint_is_guess && a->lacks_port == b->lacks_port &&
	       a->has_fault == b->has_fault && a->waits_for_hopeless == b->waits_for_hopeless &&
	       a->lag_limit_ms == b->lag_limit_ms && a->exit_timer_ms == b->exit_timer_ms &&
	       a->all_terminating == b->all_terminating &&
	       are_same_pauses(&a->pauses, &b->pauses) &&
	       a->replacement_is_due == b->replacement_is_due &&
	       a->peers_terminating == b->peers_terminating && is_same_turn(&a->turn, &b->turn);
}
