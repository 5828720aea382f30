/* Which DrainRequests the controller takes for its own. It evicts the pod of such a request in every mode. */
#include "base_test.h"
#include "controller_caches.h"

#include "controller/observe.h"

#define REQUEST_IN(phase, name, more)                                                                                       \
	"{'metadata': {'name': '" name "', 'uid': 'r'}, 'spec': {'podName': 'ticdc-0'" more                                 \
	"}, 'status': {'phase': '" phase "'}}"
#define REQUEST(name, more) REQUEST_IN("Draining", name, more)
/* The spec.reason that the controllers of all releases write. */
#define REASON ", 'reason': 'the pod is to be replaced'"
#define TAKEN_UP(name) REQUEST_IN("Draining', 'podUID': '12345678-0000", name, REASON)

static void only_name_and_reason_together_make_a_request_the_controllers(void **state)
{
	static const struct {
		const char *request;
		bool is_own;
	} cases[] = {
		{REQUEST("rollout-ticdc-0-12345678", REASON), true},
		/* These were created for an earlier pod of this name. */
		{REQUEST("rollout-ticdc-0-abcdef01", REASON), false},
		{TAKEN_UP("rollout-ticdc-0-abcdef01"), true},
		{REQUEST("rollout-ticdc-0-12345678", ""), false},
		{REQUEST("rollout-ticdc-0-12345678", ", 'reason': 'new disks'"), false},
		{REQUEST("rollout-ticdc-0", ", 'reason': 'kubectl ticdc-drain rollout'"), false},
		{REQUEST("rollout-of-the-new-kernel", REASON), false},
		{REQUEST("rollout-ticdc-0-tonight", REASON), false},
		{REQUEST("maintenance", REASON), false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct caches caches = {.pod_items = "{'metadata': {'name': 'ticdc-0', 'uid': '12345678-0000'}}",
					.drain_items = cases[i].request};
		bool is_own;

		caches_start(&caches);
		is_own = td_find_drained_pod(&caches.context) != NULL;
		caches_stop(&caches);
		if (is_own != cases[i].is_own)
			fail_msg("%s", cases[i].request);
	}
}

static bool holds_slot(const char *pod, const char *request)
{
	struct caches caches = {.pod_items = pod, .drain_items = request};
	bool is_found;

	caches_start(&caches);
	is_found = td_find_drained_pod(&caches.context) != NULL;
	caches_stop(&caches);
	return is_found;
}

#define POD(more) "{'metadata': {'name': 'ticdc-0', 'uid': '12345678-0000'" more "}}"
#define TERMINATING ", 'deletionTimestamp': '2026-01-01T00:00:00Z'"
#define OWN(phase) REQUEST_IN(phase, "rollout-ticdc-0-12345678", REASON)

static void a_pod_holds_the_drain_slot_from_its_drain_until_it_stops(void **state)
{
	(void)state;
	assert_false(holds_slot(POD(""), OWN("Pending")));
	assert_true(holds_slot(POD(""), OWN("Draining")));
	assert_true(holds_slot(POD(TERMINATING), OWN("Draining")));
	assert_true(holds_slot(POD(TERMINATING), OWN("Drained")));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_name_and_reason_together_make_a_request_the_controllers),
		cmocka_unit_test(a_pod_holds_the_drain_slot_from_its_drain_until_it_stops),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
