/* Through which TiCDC a drain sends its requests, once its own pod's TiCDC has failed. */
#include "drain_cluster.h"
#include "drain_objects.h"

#include "view/relay.h"

#define POD_AT(n)                                                                                                           \
	"{'metadata':{'name':'ticdc-" #n "','uid':'u-" #n "'},'spec':{" BOTH_CONTAINERS "},"                                \
	"'status':{'podIP':'127.0.1." #n "'}}"

static struct cluster cluster;
static struct td_relay relay;
static struct td_strv captures;

static void on_changed(void *userdata)
{
	(void)userdata;
}

static int set_up(void **state)
{
	(void)state;
	cluster_start(&cluster, POD_AT(1) "," POD_AT(2), "", on_changed, NULL);
	(void)cluster_run(&cluster, 100);
	cluster.context.process = (struct td_ticdc_endpoint){.name = "own"};
	relay = (struct td_relay){0};
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	td_strv_done(&captures);
	cluster_stop(&cluster);
	return 0;
}

/* Each letter is the address of another capture that takes work. */
static void list(const char *letters)
{
	td_strv_done(&captures);
	for (; *letters; letters++)
		td_strv_add(&captures, (const char *[]){(char[]){*letters, 0}}, 1);
}

/* Returns the request's epoch. */
static unsigned succeeds_through(const char *address)
{
	const struct td_ticdc_endpoint *endpoint = td_relay_pick_peer(&relay, &cluster.context, &captures);

	assert_memory_equal(endpoint->connect_to ? endpoint->connect_to : endpoint->name, address, strlen(address));
	assert_int_not_equal(relay.epoch, 0);
	return relay.epoch;
}

static void fails_through(const char *address)
{
	td_relay_note_failure(&relay, succeeds_through(address));
}

static void a_capture_serves_until_any_request_through_it_fails(void **state)
{
	(void)state;
	list("ab");
	succeeds_through("a");
	fails_through("a");
	succeeds_through("b");
	succeeds_through("b");
	fails_through("b");
	succeeds_through("a");
}

static void requests_that_fail_together_pass_over_one_capture(void **state)
{
	unsigned earlier;

	(void)state;
	list("ab");
	earlier = succeeds_through("a");
	fails_through("a");
	succeeds_through("b");
	td_relay_note_failure(&relay, earlier);
	succeeds_through("b");
}

static void a_capture_serves_while_others_join_and_leave(void **state)
{
	(void)state;
	list("bc");
	succeeds_through("b");
	list("abc");
	succeeds_through("b");
	list("b");
	succeeds_through("b");
}

static void a_capture_that_leaves_takes_its_failures_with_it(void **state)
{
	unsigned earlier;

	(void)state;
	list("abc");
	earlier = succeeds_through("a");
	list("bc");
	succeeds_through("b");
	td_relay_note_failure(&relay, earlier);
	succeeds_through("b");
}

static void without_a_list_a_pod_serves_until_it_fails(void **state)
{
	(void)state;
	succeeds_through("127.0.1.1:");
	fails_through("127.0.1.1:");
	succeeds_through("127.0.1.2:");
	fails_through("127.0.1.2:");
	succeeds_through("own");
	succeeds_through("127.0.1.1:");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_capture_serves_until_any_request_through_it_fails, set_up, tear_down),
		cmocka_unit_test_setup_teardown(requests_that_fail_together_pass_over_one_capture, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_capture_serves_while_others_join_and_leave, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_capture_that_leaves_takes_its_failures_with_it, set_up, tear_down),
		cmocka_unit_test_setup_teardown(without_a_list_a_pod_serves_until_it_fails, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
