/* The probe examines one maintainer at a time, and only if its checkpoint stalls. So its cost does
 * not grow with the number of maintainers. Table 0 never returns to the list of a closing
 * maintainer, so that list is read only at the start and at the end of the wait. */
#include "ticdc/stuck_probe.h"

#include "base/text.h"

#include <string.h>

/* The period of the lists of changefeeds. Most maintainers have left before the first. */
#define LIST_PERIOD_MS 2000
/* The pause between two lists of tables. With TLS each leaves connections open (moves/budget.h). */
#define CHECK_PERIOD_MS 5000
/* A longer gap between two reads of the metrics could hide a DDL. */
#define READ_GAP_MAX_MS 15000

void td_stuck_probe_done(struct td_stuck_probe *probe)
{
	td_ticdc_cancel(probe->list_call);
	td_ticdc_cancel(probe->check_call);
	td_checkpoints_done(&probe->checkpoints);
	*probe = (struct td_stuck_probe){0};
}

/* Returns for how long the lists have shown the changefeed's checkpoint unchanged. */
static int64_t stalled_ms(const struct td_stuck_probe *probe, const char *changefeed)
{
	const struct td_checkpoint *checkpoint =
		td_checkpoints_find(&probe->checkpoints, changefeed);

	return checkpoint ? td_checkpoint_unchanged_ms(&probe->checkpoints, checkpoint) : 0;
}

/* True if the capture has the changefeed's maintainer, and runs no DDL of it. */
static bool is_idle_maintainer(const struct td_capture_load *load, const char *changefeed)
{
	return td_strv_contains(load->changefeeds[TD_WORK_MAINTAINERS],
				load->changefeed_counts[TD_WORK_MAINTAINERS], changefeed) &&
	       !td_strv_contains(load->ddl_changefeeds, load->ddl_count, changefeed);
}

static bool is_stuck(const struct td_stuck_probe *probe)
{
	return probe->closing_until_ms - probe->closing_since_ms >= TD_STUCK_MS &&
	       stalled_ms(probe, probe->suspect) >= TD_STUCK_MS;
}

static void clear_suspicion(struct td_stuck_probe *probe)
{
	probe->check_call = td_ticdc_cancel(probe->check_call);
	probe->closing_since_ms = 0;
	probe->closing_until_ms = 0;
}

static void on_changefeeds(const struct td_changefeed *changefeeds, size_t count,
			   const struct td_error *err, void *userdata)
{
	struct td_stuck_probe *probe = userdata;

	probe->list_call = NULL;
	/* The wall clock does not matter for whether a checkpoint has changed. */
	if (err->code == TD_OK)
		td_checkpoints_add_list(&probe->checkpoints, changefeeds, count,
					probe->list_sent_ms, 0);
}

static void on_checked(bool is_closing, const struct td_error *err, void *userdata)
{
	struct td_stuck_probe *probe = userdata;

	probe->check_call = NULL;
	if (err->code != TD_OK)
		return;
	if (!is_closing) {
		clear_suspicion(probe);
		return;
	}
	if (!probe->closing_since_ms)
		probe->closing_since_ms = probe->check_sent_ms;
	probe->closing_until_ms = probe->check_sent_ms;
}

/* Returns the changefeed to examine next, or NULL. The candidates take turns, by name. */
static const char *next_candidate(const struct td_stuck_probe *probe,
				  const struct td_capture_load *load)
{
	const char *first = NULL;

	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_MAINTAINERS]; i++) {
		const char *name = load->changefeeds[TD_WORK_MAINTAINERS][i];

		if (!stalled_ms(probe, name) || !is_idle_maintainer(load, name))
			continue;
		if (strcmp(name, probe->suspect) > 0)
			return name;
		if (!first)
			first = name;
	}
	return first;
}

/* True if the list of the suspect's tables is to be read now. Chooses a new suspect if necessary.
 */
static bool prepare_check(struct td_stuck_probe *probe, const struct td_capture_load *load,
			  int64_t now_ms)
{
	const char *candidate;

	if (probe->check_call || now_ms - probe->check_sent_ms < CHECK_PERIOD_MS)
		return false;
	if (probe->closing_since_ms)
		return now_ms - probe->closing_since_ms >= TD_STUCK_MS;
	candidate = next_candidate(probe, load);
	return candidate && td_strlcpy_utf8(probe->suspect, sizeof(probe->suspect), candidate);
}

/* Forgets the evidence that a new read of the metrics has outdated or refuted. */
static void follow_load(struct td_stuck_probe *probe, const struct td_capture_load *load,
			int64_t now_ms)
{
	bool has_gap = now_ms - probe->read_ms > READ_GAP_MAX_MS && !is_stuck(probe);

	if (has_gap || strcmp(probe->capture, load->status.id) != 0) {
		td_stuck_probe_done(probe);
		memcpy(probe->capture, load->status.id, sizeof(probe->capture));
		probe->list_sent_ms = now_ms;
		probe->check_sent_ms = now_ms - CHECK_PERIOD_MS;
	}
	probe->read_ms = now_ms;
	if (!is_idle_maintainer(load, probe->suspect) || !stalled_ms(probe, probe->suspect))
		clear_suspicion(probe);
}

void td_stuck_probe_observe(struct td_stuck_probe *probe, struct td_ticdc_client *ticdc,
			    const struct td_ticdc_endpoint *endpoint,
			    const struct td_capture_load *load, int64_t now_ms)
{
	if (load->status.liveness == TD_ALIVE || !load->counts.maintainers) {
		td_stuck_probe_done(probe);
		return;
	}
	follow_load(probe, load, now_ms);
	if (is_stuck(probe))
		return;
	if (!probe->list_call && now_ms - probe->list_sent_ms >= LIST_PERIOD_MS) {
		probe->list_sent_ms = now_ms;
		probe->list_call =
			td_ticdc_list_changefeeds(ticdc, endpoint, on_changefeeds, probe);
	}
	if (prepare_check(probe, load, now_ms)) {
		probe->check_sent_ms = now_ms;
		probe->check_call = td_ticdc_check_maintainer(ticdc, endpoint, probe->suspect,
							      on_checked, probe);
	}
}

bool td_stuck_probe_has_suspect(const struct td_stuck_probe *probe)
{
	return probe->closing_since_ms != 0;
}

const char *td_stuck_probe_result(const struct td_stuck_probe *probe)
{
	return is_stuck(probe) ? probe->suspect : "";
}
