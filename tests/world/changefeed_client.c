/* ticdc/changefeed.h on the model of changefeeds.h. The checks are those of TiCDC's api/v2/changefeed.go, in its order. */
#include "changefeeds.h"
#include "judges/pauses.h"
#include "replays.h"
#include "ticdc_call.h"

#include "base/memory.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static struct td_ticdc_call *send_about(struct td_ticdc_client *client, const struct td_ticdc_endpoint *peer,
					const struct endpoint *route, const char *changefeed, void *userdata)
{
	int64_t timeout_ms = route->reach == REACH_COORDINATOR ? TIMEOUT_MS : TD_CHANGEFEED_REQUEST_MS;
	struct td_ticdc_call *call = send_request(client, peer, route, timeout_ms, userdata);

	call->feed = parse_changefeed(changefeed);
	judge_changefeed_request(call->daemon, route->reach == REACH_COORDINATOR);
	return call;
}

bool refuse_while_starting(struct td_ticdc_call *call)
{
	if (!is_coordinator_starting())
		return false;
	refuse(call, 500, "coordinator is not fully initialized, wait a moment");
	call->err.cause = TD_ERROR_CAUSE_COORDINATOR_STARTING;
	return true;
}

/* ---- keyspaces ---- */

struct td_keyspaces *td_ticdc_keyspaces(struct td_ticdc_client *client)
{
	return &((struct daemon *)client)->keyspaces;
}

const struct td_keyspaces *td_ticdc_listed_keyspaces(const struct td_ticdc_client *client)
{
	return &((const struct daemon *)client)->listed_keyspaces;
}

/* The coordinator's metrics also name the changefeeds that are paused. */
void learn_keyspaces(const struct td_ticdc_call *call)
{
	if (call->err.code != TD_OK)
		return;
	td_keyspaces_add_load(&call->daemon->keyspaces, &call->load);
	for (int feed = 0; feed < FEEDS && call->load.status.is_coordinator; feed++)
		td_keyspaces_add(&call->daemon->keyspaces, changefeed_names[feed]);
}

void keep_listed_keyspaces(struct td_ticdc_call *call)
{
	struct td_keyspaces *listed = &call->daemon->listed_keyspaces;
	size_t count = 0;

	if (call->err.code != TD_OK)
		return;
	*listed = call->daemon->keyspaces;
	if (pause_faults.refuses_keyspaces)
		*listed = (struct td_keyspaces){.is_partial = listed->count > 0};
	listed->are_all_paused = call->count == 0;
	listed->is_default_empty = !td_keyspaces_cover(NULL, changefeed_names[0]);
	for (size_t i = 0; i < call->count; i++)
		if (td_keyspaces_cover(listed, call->items.running[i].name))
			call->items.running[count++] = call->items.running[i];
	call->count = count;
}

/* ---- reading ---- */

/* The real function shares its file with the requests that this file replaces. This world has only four states. */
bool td_changefeed_parse_state(const char *text, enum td_changefeed_state *ret)
{
	*ret = is_equal(text, "stopped") ? TD_CHANGEFEED_STOPPED : TD_CHANGEFEED_RUNNING;
	if (is_equal(text, "failed"))
		*ret = TD_CHANGEFEED_FAILED;
	return true;
}

static bool is_denied_for_now(const struct td_ticdc_call *call)
{
	static int64_t began_ms;

	if (!changefeeds[call->feed].is_shown_stopped || pod_is_terminating(call->daemon->pod))
		return false;
	if (!began_ms)
		began_ms = sim_now_ms();
	return sim_now_ms() < began_ms + pause_faults.denial_ms;
}

static void serve_info(struct td_ticdc_call *call, int capture)
{
	const struct changefeed *changefeed = call->feed == NOBODY ? NULL : &changefeeds[call->feed];
	struct td_changefeed_info *info = &call->items.info;

	(void)capture;
	if (refuse_read_of_changefeeds(call))
		return;
	if (!changefeed || changefeed->is_removed || is_denied_for_now(call)) {
		info->state = TD_CHANGEFEED_GONE;
		return;
	}
	pause_history.reads[call->feed]++;
	if (pause_faults.hangs_reads_of[call->feed])
		call->wait_ms = TIMEOUT_MS;
	info->state = changefeed->is_shown_stopped ? TD_CHANGEFEED_STOPPED : TD_CHANGEFEED_RUNNING;
	info->is_assigned = is_shown_assigned(call->feed);
	info->checkpoint_tso = shown_checkpoint_tso(call->feed);
	if (changefeed->has_failed)
		info->state = TD_CHANGEFEED_FAILED;
	info->has_storage_sink = writes_to_storage(call->feed);
	info->has_consumers = writes_to_kafka(call->feed) || info->has_storage_sink;
	info->may_split_tables = world.ticdc.feeds[call->feed].split_tables > 0;
	info->is_bidirectional = changefeed->is_bidirectional;
	info->has_error = starts[call->feed].has_warning && !changefeed->is_shown_stopped;
	if (info->has_error)
		(void)snprintf(info->error, sizeof(info->error), "the server is running with the --read-only option");
	(void)snprintf(info->create_time, sizeof(info->create_time), "%d", changefeed->generation);
}

static void deliver_info(struct td_ticdc_call *call)
{
	call->done.info(call->err.code == TD_OK ? &call->items.info : NULL, &call->err, call->userdata);
}

struct td_ticdc_call *td_ticdc_get_changefeed(struct td_ticdc_client *client, const struct td_ticdc_endpoint *endpoint,
					      const char *changefeed, td_ticdc_changefeed_fn done, void *userdata)
{
	static const struct endpoint route = {REACH_COORDINATOR, SERVER_COORDINATOR, serve_info, deliver_info};
	struct td_ticdc_call *call = send_about(client, endpoint, &route, changefeed, userdata);

	record_request(client, endpoint, "get changefeed=%s", changefeed);
	call->done.info = done;
	return call;
}

/* ---- pausing ---- */

/* Returns true if it has refused the request. */
static bool refuse_unless_found(struct td_ticdc_call *call)
{
	if (!refuse_while_starting(call) && changefeeds[call->feed].is_removed)
		refuse(call, 400, "CDC:ErrChangeFeedNotExists");
	return call->err.code != TD_OK;
}

static void store_late_pause(void *userdata)
{
	const struct changefeed *changefeed = userdata;

	(void)changefeed_pause((int)(changefeed - changefeeds));
}

static void serve_pause(struct td_ticdc_call *call, int capture)
{
	(void)capture;
	if (refuse_unless_found(call))
		return;
	sim_trace("TiCDC", "* %s pauses %s", call->daemon->pod->name, changefeed_names[call->feed]);
	judge_pause_served(call->daemon, call->feed);
	if (pause_faults.pause_delay_ms) {
		sim_after(pause_faults.pause_delay_ms, store_late_pause, &changefeeds[call->feed]);
		call->wait_ms = pause_faults.pause_delay_ms;
		return;
	}
	call->wait_ms = changefeed_pause(call->feed);
}

static void deliver_result(struct td_ticdc_call *call)
{
	call->done.result(&call->err, call->userdata);
}

struct td_ticdc_call *td_ticdc_post_pause(struct td_ticdc_client *client, const struct td_ticdc_endpoint *endpoint,
					  const char *changefeed, td_ticdc_done_fn done, void *userdata)
{
	static const struct endpoint route = {REACH_COORDINATOR_WITH_PASSWORD, SERVER_COORDINATOR, serve_pause,
					      deliver_result};
	struct td_ticdc_call *call = send_about(client, endpoint, &route, changefeed, userdata);

	record_request(client, endpoint, "pause changefeed=%s", changefeed);
	judge_pause_sent(call->daemon, call->feed);
	call->done.result = done;
	return call;
}

/* ---- resuming ---- */

/* A resume between its checks and its write to etcd. */
struct resume {
	const struct daemon *caller;
	int feed, generation;
	int64_t elected_ms;
	bool is_cut_off;
	uint64_t from_tso;
};

/* When the last resume that was accepted reaches etcd. */
static int64_t storing_until_ms[FEEDS_MAX];

static void store_resume(const struct resume *resume)
{
	judge_resume_stored(resume->caller, resume->feed, resume->from_tso);
	changefeed_resume(resume->feed);
	if (resume->from_tso)
		replays_rewind(resume->feed, (int64_t)(resume->from_tso >> TD_TSO_LOGICAL_BITS) - to_wall_ms(0));
}

/* A resume that loses its coordinator or its changefeed is still answered with 200, which is harsher than TiCDC. */
static void write_resume(void *userdata)
{
	struct resume *resume = userdata;
	const struct changefeed *changefeed = &changefeeds[resume->feed];
	bool has_coordinator = cluster_has_coordinator() && world.elected_ms == resume->elected_ms;
	bool is_written = has_coordinator && changefeed->generation == resume->generation && changefeed->is_shown_stopped;

	if (is_written && (resume->is_cut_off || resume->caller->is_dead))
		changefeed_cut_resume_off(resume->feed);
	else if (is_written)
		store_resume(resume);
	free(resume);
}

static void accept_resume(struct td_ticdc_call *call)
{
	struct resume *resume = td_alloc(sizeof(*resume));

	*resume = (struct resume){.caller = call->daemon,
				  .feed = call->feed,
				  .generation = changefeeds[call->feed].generation,
				  .elected_ms = world.elected_ms,
				  .is_cut_off = pause_faults.cuts_next_resume,
				  .from_tso = call->from_tso};
	pause_faults.cuts_next_resume = false;
	if (resume->is_cut_off)
		refuse(call, 500, "context canceled");
	storing_until_ms[call->feed] = sim_now_ms() + call->wait_ms;
	sim_after(call->wait_ms, write_resume, resume);
}

/* The coordinator checks the state again under its lock (ResumeChangefeed), so it refuses the second of two resumes. Only
 * commands send such a pair. */
static bool meets_other_resume(const struct td_ticdc_call *call)
{
	return world.traits.models_replays && sim_now_ms() <= storing_until_ms[call->feed];
}

/* A resume connects to the sink (IsSameUpstreamDownstream) before it checks the checkpoint. */
static void serve_resume(struct td_ticdc_call *call, int capture)
{
	const struct changefeed *changefeed = &changefeeds[call->feed];
	bool hangs = is_sink_unreachable(call->feed) && pause_faults.sink_drops_packets;

	(void)capture;
	if (refuse_unless_found(call))
		return;
	call->wait_ms = sim_range(50, 1500);
	if (hangs && changefeed->is_stored_stopped)
		call->wait_ms += pause_faults.sink_unreachable_until_ms - sim_now_ms();
	if (meets_other_resume(call))
		call->wait_ms = later(call->wait_ms, storing_until_ms[call->feed] - sim_now_ms());
	if (!changefeed->is_stored_stopped || meets_other_resume(call)) {
		refuse(call, 500, "CDC:ErrChangefeedUpdateRefused");
		call->err.cause = TD_ERROR_CAUSE_CHANGEFEED_NOT_PAUSED;
	} else if (is_sink_unreachable(call->feed) && !hangs) {
		refuse(call, 500, "CDC:ErrMySQLConnectionError");
	} else if (changefeed->has_lost_checkpoint && !(changefeed->has_failed && call->from_tso)) {
		refuse(call, 400, "CDC:ErrStartTsBeforeGC");
	} else if (call->from_tso && call->from_tso < replay_faults.safe_point_tso) {
		refuse(call, 400, "CDC:ErrStartTsBeforeGC");
		call->err.cause = TD_ERROR_CAUSE_GARBAGE_COLLECTED;
	} else if (sim_now_ms() + call->wait_ms < call->deadline_ms) {
		accept_resume(call);
	}
	sim_trace("TiCDC", "* %s asks to resume %s %s", call->daemon->pod->name, changefeed_names[call->feed],
		  call->err.text);
	judge_resume_served(call->daemon, call->feed, td_min_ms(sim_now_ms() + call->wait_ms, call->deadline_ms));
}

static const struct endpoint resume_route = {REACH_COORDINATOR_WITH_PASSWORD, SERVER_COORDINATOR, serve_resume,
					     deliver_result};

struct td_ticdc_call *td_ticdc_post_resume(struct td_ticdc_client *client, const struct td_ticdc_endpoint *endpoint,
					   const char *changefeed, td_ticdc_done_fn done, void *userdata)
{
	struct td_ticdc_call *call = send_about(client, endpoint, &resume_route, changefeed, userdata);

	record_request(client, endpoint, "resume changefeed=%s", changefeed);
	call->done.result = done;
	return call;
}

struct td_ticdc_call *td_ticdc_post_replay(struct td_ticdc_client *client, const struct td_ticdc_endpoint *endpoint,
					   const char *changefeed, uint64_t from_tso, td_ticdc_done_fn done, void *userdata)
{
	struct td_ticdc_call *call = send_about(client, endpoint, &resume_route, changefeed, userdata);

	record_request(client, endpoint, "replay changefeed=%s from=%" PRIu64, changefeed, from_tso);
	call->from_tso = from_tso;
	call->done.result = done;
	return call;
}
