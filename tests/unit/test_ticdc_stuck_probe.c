/* Which maintainers count as stuck, against a scripted TiCDC whose metrics are read every second. */
#include "ticdc_peer.h"

#include "base/text.h"
#include "ticdc/stuck_probe.h"

#define NEVER_S (-1)
#define WATCHED_S 100
#define WITH_TABLE_0 "{'items':[{'node_id':'a','table_ids':[7]},{'node_id':'b','table_ids':[8,0]}]}"
#define WITHOUT_TABLE_0 "{'items':[{'node_id':'a','table_ids':[7,8]}]}"

/* The capture has the maintainers of "default/items" and "default/orders". Only the second may be closing. */
struct example {
	const char *claim;
	/* When the probe finds "default/orders" stuck, or NEVER_S. */
	int stuck_s;
	const char *tables; /* NULL: WITHOUT_TABLE_0 */
	int tables_status;  /* 0: 200 */
	int advances_until_s, ddl_until_s, leaves_s;
	bool is_queued, list_fails, do_items_stall;
};

static void stop_loop(void *userdata)
{
	td_loop_stop(userdata);
}

static void read_metrics(struct peer *peer, struct td_stuck_probe *probe, const struct example *example, int second)
{
	static const char *const names[] = {"default/items", "default/orders"};
	bool has_left = example->leaves_s && second >= example->leaves_s;
	const struct td_capture_load load = {.status = {.id = ID, .liveness = example->is_queued ? TD_ALIVE : TD_DRAINING},
					     .counts.maintainers = has_left ? 1 : 2,
					     .changefeeds[TD_WORK_MAINTAINERS] = names,
					     .changefeed_counts[TD_WORK_MAINTAINERS] = has_left ? 1 : 2,
					     .ddl_changefeeds = &names[1],
					     .ddl_count = second < example->ddl_until_s};

	td_stuck_probe_observe(probe, peer->client, &(struct td_ticdc_endpoint){.name = peer->address}, &load,
			       td_loop_now_ms(peer->loop));
}

/* Returns the second at which the probe has a result, or NEVER_S. */
static int watch(struct peer *peer, const struct example *example)
{
	char list[256];
	const struct rule rules[] = {
		{"GET /api/v2/changefeeds/items/tables*", 200, JSON, WITH_TABLE_0},
		{"GET /api/v2/changefeeds/orders/tables*", example->tables_status ? example->tables_status : 200, JSON,
		 example->tables ? example->tables : WITHOUT_TABLE_0},
		{"GET /api/v2/changefeeds?*", example->list_fails ? 500 : 200, JSON, list},
		{0},
	};
	struct td_timer *timer = td_timer_new(peer->loop, stop_loop, peer->loop);
	struct td_stuck_probe probe = {0};
	int stuck_s = NEVER_S;

	peer->rules = rules;
	td_buf_clear(&peer->log);
	for (int second = 0; second < WATCHED_S && stuck_s == NEVER_S; second++) {
		td_snprintf_utf8(list, sizeof(list),
				 "{'items':[{'id':'items','state':'normal','checkpoint_tso':%d000000000},"
				 "{'id':'orders','state':'normal','checkpoint_tso':%d000000000}]}",
				 1 + (example->do_items_stall ? 0 : second),
				 1 + (second < example->advances_until_s ? second : example->advances_until_s));
		read_metrics(peer, &probe, example, second);
		if (td_stuck_probe_result(&probe)[0]) {
			assert_string_equal(td_stuck_probe_result(&probe), "default/orders");
			stuck_s = second;
		}
		td_timer_arm(timer, 1001);
		peer_run(peer);
	}
	td_stuck_probe_done(&probe);
	td_timer_free(timer);
	return stuck_s;
}

static size_t count_requests(const struct peer *peer, const char *part)
{
	size_t count = 0;

	for (const char *at = td_buf_str(&peer->log); (at = strstr(at, part)); at++)
		count++;
	return count;
}

static void a_maintainer_is_stuck_only_if_all_signs_agree_for_20_seconds(void **state)
{
	static const struct example examples[] = {
		{"all signs agree", .stuck_s = 26},
		{"its changefeed has no tables", 26, .tables = "{'items':[]}"},
		{"another changefeed stalls, too", 31, .do_items_stall = true},
		{"the time counts from the end of a DDL", 71, .ddl_until_s = 50},
		{"and from the last advance", 54, .advances_until_s = 30},
		{"a long DDL ends well", NEVER_S, .ddl_until_s = 60, .leaves_s = 63},
		{"the checkpoint advances", NEVER_S, .advances_until_s = WATCHED_S},
		{"only its rows are blocked", NEVER_S, .tables = WITH_TABLE_0},
		{"the drain is queued", NEVER_S, .is_queued = true},
		{"the list of tables fails", NEVER_S, .tables_status = 500},
		{"or is garbage", NEVER_S, .tables = "{'items':[{'table_ids':['0']}]}"},
		{"or has no items", NEVER_S, .tables = "{}"},
		{"the list of changefeeds fails", NEVER_S, .list_fails = true},
	};

	for (size_t i = 0; i < COUNT(examples); i++) {
		int stuck_s = watch(*state, &examples[i]);

		if (stuck_s != examples[i].stuck_s)
			fail_msg("%s: stuck after %d s, not %d", examples[i].claim, stuck_s, examples[i].stuck_s);
	}
}

/* With TLS, each list of tables leaves connections open in TiCDC. */
static void the_tables_are_listed_seldom(void **state)
{
	(void)watch(*state, &(struct example){0});
	assert_int_equal(count_requests(*state, "/tables"), 2);
	(void)watch(*state, &(struct example){.advances_until_s = WATCHED_S});
	assert_int_equal(count_requests(*state, "/tables"), 0);
	(void)watch(*state, &(struct example){.tables = WITH_TABLE_0, .do_items_stall = true});
	assert_in_range(count_requests(*state, "/tables"), 1, WATCHED_S / 5);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(a_maintainer_is_stuck_only_if_all_signs_agree_for_20_seconds),
		peer_test(the_tables_are_listed_seldom),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
