/* Implements driver_moves.h. */
#include "drain/driver_moves.h"

#include "core/needs.h"
#include "core/single_moves.h"
#include "drain/driver_responses.h"
#include "moves/wave_plan.h"

/* Creates the executor, unless it exists. It outlasts its passes, because their moves do. */
static void ensure_executor(struct td_driver *driver, const struct td_request *request)
{
	/* All families of the new architecture move tables alike. */
	bool is_classic = request->family == TD_FAMILY_CLASSIC;
	bool is_limited = td_driver_has_limited_connections(driver);
	const struct td_executor_options options = {
		.context = driver->context,
		.process = &driver->move_endpoint,
		.capture = request->capture,
		.family = is_classic ? TD_FAMILY_CLASSIC : TD_FAMILY_NATIVE,
		.connections = is_limited ? &driver->connections : NULL,
		.first_connections = is_limited ? &driver->first_connections : NULL,
		.pass_settled = td_driver_on_pass_settled,
		.userdata = driver};

	if (driver->executor && td_executor_fits(driver->executor, options.capture, options.family))
		return;
	td_executor_free(driver->executor);
	driver->executor = td_executor_new(&options);
}

/* ---- the tables that leave first ---- */

static void choose_first(struct td_driver *driver, struct td_strv *ret_names)
{
	int64_t since_ms = td_core_status(&driver->core).tables_first_ms;

	if (driver->first_plan.since_ms != since_ms)
		driver->first_plan = (struct td_first_plan){.known = driver->known,
							    .config = driver->context->config,
							    .since_ms = since_ms};
	td_first_plan_begin_pass(&driver->first_plan, td_executor_limit(driver->executor),
				 td_loop_now_ms(driver->context->loop), ret_names);
}

/* A table that is listed while its changefeed has no unfinished move has come back, or its request
 * has failed, so it gets another. */
static bool on_first_listed(const char *changefeed, struct td_table_list *, const struct td_error *,
			    void *userdata)
{
	const struct td_driver *driver = userdata;

	return td_first_plan_is_at_rest(&driver->first_plan, changefeed);
}

static size_t take_first(const char *changefeed, size_t queued, size_t split, void *userdata)
{
	struct td_driver *driver = userdata;

	return td_first_plan_take(&driver->first_plan, changefeed, queued, split);
}

static bool on_first_move(const struct td_move *move, const struct td_error *, void *userdata)
{
	struct td_driver *driver = userdata;
	bool is_amid_read = td_reader_waits(&driver->readers[TD_REQUEST_COUNTS]);

	if (move->state == TD_MOVE_ACCEPTED)
		td_first_plan_add_move(&driver->first_plan, move->changefeed, is_amid_read);
	return true;
}

/* ---- waves ---- */

static void choose_waves(struct td_driver *driver, struct td_strv *ret_names)
{
	td_wave_plan_begin_pass(driver->known, driver->context->config,
				td_loop_now_ms(driver->context->loop), ret_names);
}

static bool on_wave_move(const struct td_move *move, const struct td_error *, void *userdata)
{
	struct td_driver *driver = userdata;
	struct td_known_changefeed *found = td_known_find(driver->known, move->changefeed);

	if (found && move->state == TD_MOVE_ACCEPTED)
		found->wave.moved_ms = td_loop_now_ms(driver->context->loop);
	return true;
}

/* ---- the hand-off ---- */

static void choose_hand_off(struct td_driver *driver, struct td_strv *ret_names)
{
	const struct td_strv *names = &driver->changefeeds[TD_WORK_DISPATCHERS];

	for (size_t i = 0; i < names->count; i++) {
		const char *name = names->at[i];
		const struct td_known_changefeed *found = td_known_find(driver->known, name);

		if (found && td_changefeed_may_be_handed_off(td_known_facts(driver->known, found)))
			td_strv_add(ret_names, &name, 1);
	}
}

static bool on_hand_off_move(const struct td_move *move, const struct td_error *, void *userdata)
{
	struct td_driver *driver = userdata;
	struct td_known_changefeed *found = td_known_find(driver->known, move->changefeed);

	if (found && move->state == TD_MOVE_ACCEPTED)
		found->history.handed_off_wall_ms = td_loop_wall_ms(driver->context->loop);
	return true;
}

/* ---- batches ---- */

/* A batch that only saves time is not worth a move that may be unable to close. */
static size_t take_batch(const char *changefeed, size_t queued, size_t, void *userdata)
{
	const struct td_driver *driver = userdata;
	const struct td_known_changefeed *found = td_known_find(driver->known, changefeed);

	if (td_core_wanted_moves(&driver->core) & (TD_MOVES_URGENT | TD_MOVES_STEADY))
		return queued;
	if (!found || td_changefeed_may_be_sick(td_known_facts(driver->known, found)))
		return 0;
	return queued;
}

/* ---- passes ---- */

/* The kinds of moves that take only some changefeeds. Any other kind takes all. */
static const struct selection {
	enum td_move_kind kind;
	void (*choose)(struct td_driver *driver, struct td_strv *ret_names);
	struct td_move_plan plan;
} selections[] = {
	{TD_MOVES_FIRST, choose_first, {on_first_listed, take_first, on_first_move}},
	{TD_MOVES_WAVE, choose_waves, {.responded = on_wave_move}},
	{TD_MOVES_HAND_OFF, choose_hand_off, {.responded = on_hand_off_move}},
	{TD_MOVES_BATCH, NULL, {.take = take_batch}},
};

static const struct selection *find_selection(unsigned kinds)
{
	for (size_t i = 0; i < sizeof(selections) / sizeof(selections[0]); i++)
		if (kinds & selections[i].kind)
			return &selections[i];
	return NULL;
}

void td_driver_begin_pass(struct td_driver *driver, const struct td_request *request,
			  const struct td_ticdc_endpoint *through)
{
	const struct td_core *core = &driver->core;
	const struct td_core_status drain = td_core_status(core);
	struct td_capture_load load = {.counts = drain.counts};
	unsigned kinds = td_core_wanted_moves(core);
	const struct selection *selection = find_selection(kinds);
	struct td_strv planned = {0};

	if (!driver->changefeeds[TD_WORK_DISPATCHERS].count) {
		td_driver_deliver(driver, &(struct td_response){.kind = TD_REQUEST_MOVE});
		return;
	}
	for (int work = 0; work < TD_WORK_COUNT; work++) {
		load.changefeeds[work] = (const char *const *)driver->changefeeds[work].at;
		load.changefeed_counts[work] = driver->changefeeds[work].count;
	}
	ensure_executor(driver, request);
	if (selection && selection->choose) {
		selection->choose(driver, &planned);
		load.changefeeds[TD_WORK_DISPATCHERS] = (const char *const *)planned.at;
		load.changefeed_counts[TD_WORK_DISPATCHERS] = planned.count;
	}
	/* Each round of a hand-off moves each table once. */
	if (request->round != driver->round)
		td_executor_restrict(driver->executor, 0);
	driver->round = request->round;
	driver->move_endpoint = *through;
	td_executor_observe(driver->executor, &load);
	td_strv_done(&planned);
	td_executor_begin_pass(driver->executor, kinds, selection ? &selection->plan : NULL);
	td_executor_set_destinations(driver->executor, driver->nodes.at, driver->nodes.count);
}

/* Keeps a burst of moves off the pods that have begun to terminate since the last list of the
 * captures. Pods that are deleted together do so moments apart. */
static void update_destinations(struct td_driver *driver)
{
	struct td_nodes *nodes = &driver->nodes;
	const struct td_node *local =
		td_node_find(nodes->at, nodes->count, td_driver_capture_id(driver));

	for (struct td_node *node = nodes->at; node < nodes->at + nodes->count; node++) {
		const struct td_kube_object *pod = td_pod_for_address(
			driver->context->pods, node->address, local ? local->address : "");

		node->terminating |= pod && td_pod_is_terminating(pod);
	}
	td_executor_set_destinations(driver->executor, nodes->at, nodes->count);
}

void td_driver_steer_moves(struct td_driver *driver)
{
	if (!driver->executor)
		return;
	td_executor_restrict(driver->executor, td_core_wanted_moves(&driver->core));
	if (find_selection(td_core_wanted_moves(&driver->core)))
		update_destinations(driver);
}
