/* The reads of a changefeed's details and tables before a drain, against a scripted TiCDC. */
#include "ticdc_peer.h"

#include "health/details_probe.h"

#define ORDERS "default/orders"
#define DETAILS                                                                                                             \
	"{'id':'orders','state':'normal','checkpoint_ts':1,'create_time':'2026-01-01T00:00:00Z','sink_uri':'mysql://db/',"  \
	"'maintainer_addr':'cdc-0:8300','config':{'scheduler':{'enable_table_across_nodes':true}}}"
#define SPLIT_TABLE "{'items':[{'node_id':'other','table_ids':[1]},{'node_id':'" ID "','table_ids':[1]}]}"

static void on_done(const struct td_error *err, void *userdata)
{
	struct peer *peer = userdata;

	peer->err = *err;
	td_loop_stop(peer->loop);
}

static size_t count_lists(const struct peer *peer)
{
	size_t count = 0;

	for (const char *at = td_buf_str(&peer->log); (at = strstr(at, "/tables?")); at++)
		count++;
	return count;
}

/* Runs up to ten rounds for a changefeed that may split tables, and whose maintainer and tables are in the pod. */
static struct td_changefeed_details read_details(struct peer *peer, int list_status, const char *list)
{
	const struct rule rules[] = {{"GET /api/v2/changefeeds/orders?*", 200, JSON, DETAILS},
				     {"GET /api/v2/changefeeds/orders/tables?*", list_status, JSON, list},
				     {0}};
	const struct td_context context = {
		.loop = peer->loop, .ticdc = peer->client, .view = td_view_new(), .process.name = peer->address};
	struct td_known_changefeed orders = {
		.name = (char *)ORDERS, .is_listed = true, .has_maintainer_here = true, .has_tables_here = true};
	struct td_known_changefeeds known = {.at = &orders, .count = 1, .capture = ID};
	struct td_details_probe probe = {.context = &context, .known = &known, .done = on_done, .userdata = peer};

	peer->rules = rules;
	for (int round = 0; round < 10 && td_details_probe_start(&probe, &context.process); round++)
		td_loop_run(peer->loop);
	peer->rules = NULL;
	free(context.view);
	return orders.details;
}

static void a_list_of_tables_shows_a_split_table(void **state)
{
	const struct td_changefeed_details details = read_details(*state, 200, SPLIT_TABLE);

	assert_true(details.are_read);
	assert_true(details.has_split_table);
	assert_int_equal(count_lists(*state), 1);
}

/* With TLS, each list leaves connections open, also one that fails. */
static void a_list_that_fails_is_not_repeated(void **state)
{
	const struct td_changefeed_details details = read_details(*state, 500, FAULT("no maintainer", ""));

	assert_int_equal(count_lists(*state), 1);
	assert_true(details.are_read);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(a_list_of_tables_shows_a_split_table),
		peer_test(a_list_that_fails_is_not_repeated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
