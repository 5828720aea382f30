/* Through which TiCDC a drain sends its requests, once its own pod's TiCDC has failed. */
#include "drain_cluster.h"
#include "drain_objects.h"

#include "drain/forwarder.h"

#define LIST TD_REQUEST_CHECKPOINTS
#define DRAIN TD_REQUEST_DRAIN
#define POD_AT(n)                                                                                                           \
	"{'metadata':{'name':'ticdc-" #n "','uid':'u-" #n "'},'spec':{" BOTH_CONTAINERS "},"                                \
	"'status':{'podIP':'127.0.1." #n "'}}"

static struct cluster cluster;
static struct td_forwarder forwarder;
static struct td_node listed[8];
static struct td_nodes nodes = {.at = listed};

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
	forwarder = (struct td_forwarder){0};
	nodes.count = 0;
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	cluster_stop(&cluster);
	return 0;
}

/* Each letter is a capture's ID and its address. The drained capture is "x". */
static void list(const char *letters)
{
	nodes.count = strlen(letters);
	for (size_t i = 0; i < nodes.count; i++)
		listed[i] = (struct td_node){.id = {letters[i]}, .address = {letters[i]}, .liveness = TD_ALIVE};
}

static const char *route_of(enum td_request_kind kind)
{
	struct td_ticdc_endpoint endpoint = td_forwarder_choose(&forwarder, &cluster.context, &nodes, "x", kind);

	return endpoint.connect_to ? endpoint.connect_to : endpoint.name;
}

static void succeeds_through(const char *address)
{
	assert_memory_equal(route_of(LIST), address, strlen(address));
	td_forwarder_note_end(&forwarder, LIST, false);
}

static void fails_through(const char *address)
{
	assert_memory_equal(route_of(DRAIN), address, strlen(address));
	td_forwarder_note_end(&forwarder, DRAIN, true);
}

static void a_capture_serves_until_any_request_through_it_fails(void **state)
{
	(void)state;
	list("axb");
	succeeds_through("a");
	fails_through("a");
	succeeds_through("b");
	succeeds_through("b");
	fails_through("b");
	succeeds_through("a");
}

static void requests_that_fail_together_pass_over_one_capture(void **state)
{
	(void)state;
	list("abx");
	assert_string_equal(route_of(TD_REQUEST_CAPTURES), "a");
	fails_through("a");
	succeeds_through("b");
	td_forwarder_note_end(&forwarder, TD_REQUEST_CAPTURES, true);
	succeeds_through("b");
}

static void a_failure_on_another_route_changes_nothing(void **state)
{
	(void)state;
	list("abx");
	succeeds_through("a");
	td_forwarder_note_end(&forwarder, LIST, true);
	succeeds_through("a");
}

static void a_capture_serves_while_others_join_and_leave(void **state)
{
	(void)state;
	list("bcx");
	succeeds_through("b");
	list("abcx");
	succeeds_through("b");
	list("bx");
	succeeds_through("b");
}

static void a_capture_that_leaves_takes_its_failures_with_it(void **state)
{
	(void)state;
	list("abcx");
	assert_string_equal(route_of(DRAIN), "a");
	listed[0].liveness = TD_STOPPING;
	succeeds_through("b");
	td_forwarder_note_end(&forwarder, DRAIN, true);
	succeeds_through("b");
}

static void without_a_list_a_pod_serves_until_it_fails(void **state)
{
	(void)state;
	succeeds_through("127.0.1.1:");
	fails_through("127.0.1.1:");
	succeeds_through("127.0.1.2:");
	fails_through("127.0.1.2:");
	fails_through("own");
	succeeds_through("127.0.1.1:");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_capture_serves_until_any_request_through_it_fails, set_up, tear_down),
		cmocka_unit_test_setup_teardown(requests_that_fail_together_pass_over_one_capture, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_failure_on_another_route_changes_nothing, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_capture_serves_while_others_join_and_leave, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_capture_that_leaves_takes_its_failures_with_it, set_up, tear_down),
		cmocka_unit_test_setup_teardown(without_a_list_a_pod_serves_until_it_fails, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
