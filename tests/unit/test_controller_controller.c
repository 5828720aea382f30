/* The rollout, in a cluster of three TiCDC pods. */
#include "base_test.h"
#include "rollout_cluster.h"

extern int64_t skipped_ms; /* of virtual_time.c */

#define ALL_REPLACED "drain ticdc-2; evict ticdc-2; drain ticdc-1; evict ticdc-1; drain ticdc-0; evict ticdc-0; "

static void one_pod_after_the_other_is_drained_and_replaced(void **state)
{
	struct cluster cluster = {0};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 100000, ALL_REPLACED, "Complete");
	assert_string_equal(td_buf_text(&cluster.events), "SidecarTemplate Normal Complete; ");
	stop_cluster(&cluster);
}

/* It is killed at each of its requests in turn. Whatever was under way, the next process goes on, and no pod is replaced twice. */
static void another_process_goes_on(void **state)
{
	(void)state;
	for (int i = 1; i < 60; i++) {
		struct cluster cluster = {.kill_at = i};

		start_cluster(&cluster, "AllPods", MARK, "");
		assert_story(&cluster, 100000, ALL_REPLACED, "Complete");
		stop_cluster(&cluster);
	}
}

/* The requests of the last rollout are still there, and say nothing about this one. */
static void a_second_rollout_is_not_in_vain(void **state)
{
	(void)state;
	for (int i = 1; i < 40; i++) {
		struct cluster cluster = {0};

		start_cluster(&cluster, "AllPods", MARK, "");
		assert_story(&cluster, 80000, ALL_REPLACED, "Complete");
		cluster.kill_at = cluster.seen + i;
		change_spec(&cluster, "madeWith", "ticdc-drain/dddddddd.11111111");
		restart_rollout(&cluster);
		assert_story(&cluster, 100000, ALL_REPLACED, "Complete");
		stop_cluster(&cluster);
	}
}

/* While a webhook was down, for example. */
static void a_pod_that_comes_back_bare_later_on_is_replaced(void **state)
{
	struct cluster cluster = {0};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 100000, ALL_REPLACED, "Complete");
	cluster.real_pods_stay_bare = true;
	cluster.pods[1].gone_ms = now_ms(&cluster) + 1000;
	send_pod(&cluster, 1, "MODIFIED");
	peer_run_for(&cluster.peer, 5000);
	cluster.real_pods_stay_bare = false;
	assert_story(&cluster, 60000, "drain ticdc-1; evict ticdc-1; ", "Complete");
	stop_cluster(&cluster);
}

static void a_look_changes_nothing(void **state)
{
	struct cluster cluster = {0};

	(void)state;
	start_cluster(&cluster, "Look", MARK, "");
	assert_story(&cluster, 100000, "", "Looking");
	assert_false(td_rollout_wants_sidecars(cluster.rollout));
	change_spec(&cluster, "rollout", "AllPods");
	assert_story(&cluster, 100000, ALL_REPLACED, "Complete");
	assert_true(td_rollout_wants_sidecars(cluster.rollout));
	change_spec(&cluster, "rollout", "Remove");
	assert_story(&cluster, 100000, ALL_REPLACED, "Complete");
	assert_false(td_rollout_wants_sidecars(cluster.rollout));
	stop_cluster(&cluster);
}

static void running_sidecars_get_a_new_image(void **state)
{
	struct cluster cluster = {0};

	(void)state;
	start_cluster(&cluster, "AllPods", NEW_MARK, MARK);
	assert_story(&cluster, 5000, "", "WaitingForPod");
	assert_story(&cluster, 10000, "image ticdc-2 aaaaaaaa.22222222; ", "NewImage");
	assert_story(&cluster, 100000, "image ticdc-1 aaaaaaaa.22222222; image ticdc-0 aaaaaaaa.22222222; ", "Complete");
	assert_int_equal(cluster.pods[0].restarts, 1);
	stop_cluster(&cluster);
}

/* Pods that only get new sidecars keep their older text, and their mark says so. */
static void a_sidecar_of_an_older_text_gets_the_image(void **state)
{
	struct cluster cluster = {0};

	(void)state;
	start_cluster(&cluster, "NewPods", NEW_MARK, "ticdc-drain/bbbbbbbb.11111111");
	assert_story(&cluster, 100000,
		     "image ticdc-2 bbbbbbbb.22222222; image ticdc-1 bbbbbbbb.22222222; image ticdc-0 bbbbbbbb.22222222; ",
		     "OnlyNewPods");
	stop_cluster(&cluster);
}

static void an_upgrade_from_release_0_2_does_not_restart_ticdc(void **state)
{
	struct cluster cluster = {0};

	(void)state;
	start_cluster(&cluster, "AllPods", NEW_MARK, OLD_STYLE);
	assert_story(&cluster, 100000,
		     "image ticdc-2 aaaaaaaa.22222222; image ticdc-1 aaaaaaaa.22222222; image ticdc-0 aaaaaaaa.22222222; ",
		     "Complete");
	stop_cluster(&cluster);
}

/* It makes the same of the old name and the new one: nothing restarts, and that is not waited for in vain. */
static void a_policy_may_write_images_its_own_way(void **state)
{
	struct cluster cluster = {.policy_writes_images = true};

	(void)state;
	start_cluster(&cluster, "AllPods", NEW_MARK, MARK);
	assert_story(&cluster, 200000,
		     "image ticdc-2 aaaaaaaa.22222222; image ticdc-1 aaaaaaaa.22222222; image ticdc-0 aaaaaaaa.22222222; ",
		     "Complete");
	stop_cluster(&cluster);
}

static void a_budget_is_asked_before_a_pod_is_drained(void **state)
{
	struct cluster cluster = {.budget_forbids = true};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 100000, "", "Refused");
	assert_string_equal(td_buf_text(&cluster.events), "SidecarTemplate Warning Refused; ");
	cluster.budget_forbids = false;
	assert_story(&cluster, 100000, ALL_REPLACED, "Complete");
	stop_cluster(&cluster);
}

static void an_eviction_that_is_refused_after_the_drain_is_tried_again(void **state)
{
	struct cluster cluster = {.eviction_fails = true};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 60000, "drain ticdc-2; ", "Refused");
	assert_int_equal(json_object_size(cluster.forgotten), 0);
	peer_run_for(&cluster.peer, 60000); /* by then it may have work again */
	assert_int_equal(json_object_size(cluster.forgotten), 1);
	cluster.eviction_fails = false;
	assert_story(&cluster, 100000, ALL_REPLACED + strlen("drain ticdc-2; "), "Complete");
	stop_cluster(&cluster);
}

/* Its work may have come to the empty pod, which has no sidecar that would notice. */
static void a_drained_pod_is_drained_again_when_another_one_has_stopped(void **state)
{
	struct cluster cluster = {.eviction_fails = true};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 30000, "drain ticdc-2; ", "Refused");
	cluster.pods[0].gone_ms = now_ms(&cluster) + 2000;
	send_pod(&cluster, 0, "MODIFIED");
	peer_run_for(&cluster.peer, 5000);
	cluster.eviction_fails = false;
	assert_story(&cluster, 100000, "evict ticdc-2; drain ticdc-1; evict ticdc-1; ", "Complete");
	assert_int_equal(json_object_size(cluster.forgotten), 1);
	stop_cluster(&cluster);
}

static void only_one_pod_is_replaced_in_vain(void **state)
{
	struct cluster cluster = {.real_pods_stay_bare = true};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 100000, "drain ticdc-2; evict ticdc-2; ", "InVain");
	restart_rollout(&cluster);
	assert_story(&cluster, 100000, "", "InVain");
	cluster.real_pods_stay_bare = false;
	change_spec(&cluster, "rollout", "Look");
	assert_story(&cluster, 100000, "", "Looking");
	change_spec(&cluster, "rollout", "AllPods");
	assert_story(&cluster, 100000, ALL_REPLACED, "Complete");
	stop_cluster(&cluster);
}

/* The same, when the process ends at any moment: then the objects tell which pod came for which. */
static void only_one_pod_is_replaced_in_vain_by_two_processes(void **state)
{
	(void)state;
	for (int i = 1; i < 40; i++) {
		struct cluster cluster = {.real_pods_stay_bare = true, .kill_at = i};

		start_cluster(&cluster, "AllPods", MARK, "");
		assert_story(&cluster, 60000, "drain ticdc-2; evict ticdc-2; ", "InVain");
		stop_cluster(&cluster);
	}
}

static void an_eviction_whose_answer_is_lost_counts(void **state)
{
	struct cluster cluster = {.real_pods_stay_bare = true, .eviction_answers_get_lost = true};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 100000, "drain ticdc-2; evict ticdc-2; ", "InVain");
	stop_cluster(&cluster);
}

static void where_the_api_server_adds_nothing_no_pod_is_touched(void **state)
{
	static const struct {
		const char *policy, *reason;
	} cases[] = {{"none", "Refused"}, {"old", "TooOld"}};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct cluster cluster = {.dry_run_policy = cases[i].policy};

		start_cluster(&cluster, "AllPods", MARK, "");
		assert_story(&cluster, 100000, "", cases[i].reason);
		stop_cluster(&cluster);
	}
}

static void where_the_status_cannot_be_written_no_pod_is_touched(void **state)
{
	struct cluster cluster = {.status_is_missing = true};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 100000, "", "");
	assert_string_equal(td_buf_text(&cluster.events), "Pod Warning RolloutNotPossible; ");
	cluster.status_is_missing = false;
	assert_story(&cluster, 100000, ALL_REPLACED, "Complete");
	stop_cluster(&cluster);
}

static void silence_is_no_refusal(void **state)
{
	struct cluster cluster = {.fails = "/pods?dryRun"};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 100000, "", "Checking");
	assert_non_null(strstr(td_json_text(cluster.template_, "status.message"), "leader changed"));
	assert_string_equal(td_buf_text(&cluster.events), "");
	cluster.fails = NULL;
	assert_story(&cluster, 100000, ALL_REPLACED, "Complete");
	stop_cluster(&cluster);
}

/* It is good to know how many pods there should be, and not needed. */
static void an_optional_read_that_fails_stops_nothing(void **state)
{
	struct cluster cluster = {.fails = "/statefulsets"};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 300000, ALL_REPLACED, "Complete");
	stop_cluster(&cluster);
}

/* No request tells that it is to be replaced, and the process ends at any moment. */
static void an_empty_pod_is_replaced_without_a_drain(void **state)
{
	(void)state;
	for (int i = 0; i < 40; i++) {
		struct cluster cluster = {.kill_at = i};

		start_cluster(&cluster, "AllPods", MARK, "");
		cluster.pods[2].is_stuck = true;
		assert_story(&cluster, 100000, ALL_REPLACED + strlen("drain ticdc-2; "), "Complete");
		stop_cluster(&cluster);
	}
}

/* A container that starts again and again makes its pod Ready for a moment each time. */
static void a_pod_that_does_not_stay_ready_stops_it(void **state)
{
	struct cluster cluster = {0};

	(void)state;
	start_cluster(&cluster, "NewPods", NEW_MARK, MARK);
	cluster.pods[0].mark[0] = '\0'; /* no sidecar that could get another image first */
	for (int i = 0; i < 20; i++) {
		cluster.pods[0].ready_ms = now_ms(&cluster) + 3000;
		cluster.pods[0].was_ready = false;
		send_pod(&cluster, 0, "MODIFIED");
		peer_run_for(&cluster.peer, 9000);
	}
	assert_story(&cluster, 0, "", "WaitingForPod");
	assert_non_null(strstr(td_json_text(cluster.template_, "status.message"), "ticdc-0 does not become Ready"));
	stop_cluster(&cluster);
}

/* Its containers run, so the kubelet names no cause. */
static void a_pod_that_is_not_ready_for_long_stalls_it(void **state)
{
	struct cluster cluster = {0};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, MARK);
	cluster.pods[0].ready_ms = INT64_MAX;
	assert_story(&cluster, 400000, "", "WaitingForPod");
	assert_string_equal(td_buf_text(&cluster.events), "");
	assert_story(&cluster, 30000, "", "WaitingForPod");
	assert_non_null(strstr(td_json_text(cluster.template_, "status.message"), "ticdc-0 does not become Ready"));
	stop_cluster(&cluster);
}

/* One that no StatefulSet counts, such as a Job's. It does not stand in for a TiCDC pod that is missing, either. */
static void a_pod_without_ticdc_does_not_count(void **state)
{
	struct cluster cluster = {.has_exporter = true};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	cluster.pods[0].is_there = false;
	cluster.pods[0].gone_ms = now_ms(&cluster) + 50000;
	assert_story(&cluster, 50000, "", "WaitingForPod");
	assert_story(&cluster, 100000, "drain ticdc-2; evict ticdc-2; drain ticdc-1; evict ticdc-1; ", "Complete");
	stop_cluster(&cluster);
}

/* The clock starts with the node: a time that was never noted must not look like one of a moment ago. */
static void a_drain_before_this_process_is_not_trusted_on_a_node_that_has_just_started(void **state)
{
	struct cluster cluster = {.eviction_fails = true};
	int64_t skipped_before_ms = skipped_ms;

	(void)state;
	skipped_ms = -99999000;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_true(now_ms(&cluster) < 2000);
	assert_story(&cluster, 20000, "drain ticdc-2; ", "Refused");
	cluster.eviction_fails = false;
	restart_rollout(&cluster);
	assert_story(&cluster, 25000, "evict ticdc-2; ", "WaitingForPod");
	assert_int_equal(json_object_size(cluster.forgotten), 1);
	stop_cluster(&cluster);
	skipped_ms = skipped_before_ms;
}

/* No pod changes while they cannot be listed, so nothing is heard afterwards. */
static void it_goes_on_after_an_outage_in_which_nothing_has_changed(void **state)
{
	struct cluster cluster = {.budget_forbids = true};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 30000, "", "Refused");
	cluster.fails = "/pods?labelSelector";
	peer_run_for(&cluster.peer, 400000);
	cluster.budget_forbids = false;
	assert_story(&cluster, 60000, "", "Draining");
	cluster.fails = NULL;
	assert_story(&cluster, 150000, ALL_REPLACED, "Complete");
	stop_cluster(&cluster);
}

/* Where the owners may not be read, only the rollout itself knows that one is missing. */
static void a_new_spec_does_not_forget_a_pod_that_is_missing(void **state)
{
	struct cluster cluster = {.hides_makers = true};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	while (cluster.pods[2].is_there)
		peer_run_for(&cluster.peer, 500);
	cluster.pods[2].gone_ms += 30000;
	peer_run_for(&cluster.peer, 500);
	change_spec(&cluster, "rolloutOnly", "ticdc");
	assert_story(&cluster, 25000, "", "WaitingForPod");
	assert_story(&cluster, 100000, "drain ticdc-1; evict ticdc-1; drain ticdc-0; evict ticdc-0; ", "Complete");
	stop_cluster(&cluster);
}

static void it_goes_on_where_the_owners_may_not_be_read(void **state)
{
	struct cluster cluster = {.hides_makers = true};

	(void)state;
	start_cluster(&cluster, "AllPods", MARK, "");
	assert_story(&cluster, 100000, ALL_REPLACED, "Complete");
	stop_cluster(&cluster);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_pod_after_the_other_is_drained_and_replaced),
		cmocka_unit_test(another_process_goes_on),
		cmocka_unit_test(a_second_rollout_is_not_in_vain),
		cmocka_unit_test(a_pod_that_comes_back_bare_later_on_is_replaced),
		cmocka_unit_test(a_look_changes_nothing),
		cmocka_unit_test(running_sidecars_get_a_new_image),
		cmocka_unit_test(a_sidecar_of_an_older_text_gets_the_image),
		cmocka_unit_test(an_upgrade_from_release_0_2_does_not_restart_ticdc),
		cmocka_unit_test(a_policy_may_write_images_its_own_way),
		cmocka_unit_test(a_budget_is_asked_before_a_pod_is_drained),
		cmocka_unit_test(an_eviction_that_is_refused_after_the_drain_is_tried_again),
		cmocka_unit_test(a_drained_pod_is_drained_again_when_another_one_has_stopped),
		cmocka_unit_test(only_one_pod_is_replaced_in_vain),
		cmocka_unit_test(only_one_pod_is_replaced_in_vain_by_two_processes),
		cmocka_unit_test(an_eviction_whose_answer_is_lost_counts),
		cmocka_unit_test(where_the_api_server_adds_nothing_no_pod_is_touched),
		cmocka_unit_test(where_the_status_cannot_be_written_no_pod_is_touched),
		cmocka_unit_test(silence_is_no_refusal),
		cmocka_unit_test(an_optional_read_that_fails_stops_nothing),
		cmocka_unit_test(an_empty_pod_is_replaced_without_a_drain),
		cmocka_unit_test(a_pod_that_does_not_stay_ready_stops_it),
		cmocka_unit_test(a_pod_that_is_not_ready_for_long_stalls_it),
		cmocka_unit_test(a_pod_without_ticdc_does_not_count),
		cmocka_unit_test(a_drain_before_this_process_is_not_trusted_on_a_node_that_has_just_started),
		cmocka_unit_test(it_goes_on_after_an_outage_in_which_nothing_has_changed),
		cmocka_unit_test(a_new_spec_does_not_forget_a_pod_that_is_missing),
		cmocka_unit_test(it_goes_on_where_the_owners_may_not_be_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
