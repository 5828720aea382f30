/* What the controller concludes from TiCDC's lists of changefeeds and captures. This file takes the place of the view. */
#include "base_test.h"
#include "controller_caches.h"

#include "controller/ticdc_probe.h"
#include "health/lag_watch.h"
#include "ticdc/keyspaces.h"

#define POD(name, ip) "{'metadata': {'name': '" name "', 'uid': '" name "'}, 'status': {'podIP': '" ip "'}}"
#define SUBJECT_IP "127.0.0.2"

/* The reader of the last demand for each list. Only a test responds to it. */
static struct td_reader *list, *captures_list;
static bool is_list_to_subject;
/* The readers of the first statuses since `count` was reset. */
static struct {
	struct td_reader *readers[4];
	size_t count;
} asked;

static const struct td_pod_origin origin;
static const struct td_config config = {
	.ticdc_address = (char *)"127.0.0.1:8301", .ticdc_server_name = (char *)"", .ticdc_ca = (char *)""};

static struct td_keyspaces named_keyspaces, listed_keyspaces;

struct td_keyspaces *td_ticdc_keyspaces(struct td_ticdc_client *client)
{
	(void)client;
	return &named_keyspaces;
}

void td_view_demand(struct td_reader *reader, const struct td_demand *demand)
{
	if (demand->part == TD_VIEW_CHANGEFEEDS) {
		list = reader;
		is_list_to_subject = strcmp(demand->pod->name, "a") == 0;
	} else if (demand->part == TD_VIEW_CAPTURES) {
		captures_list = reader;
	} else if (asked.count < COUNT(asked.readers)) {
		asked.readers[asked.count++] = reader;
	}
}

void td_reader_cancel(struct td_reader *)
{
}

void td_reader_done(struct td_reader *)
{
}

void td_lag_watch_init(struct td_lag_watch *, const struct td_context *, void (*)(void *), void *)
{
}

void td_lag_watch_explain(struct td_lag_watch *)
{
}

static void respond(struct td_reader *reader, struct td_reading reading)
{
	reading.keyspaces = listed_keyspaces;
	reader->done(&reading, reader->userdata);
}

static void respond_with_id(struct td_reader *reader, const char *id)
{
	struct td_capture_status status = {0};

	(void)snprintf(status.id, sizeof(status.id), "%s", id);
	respond(reader, (struct td_reading){.status = &status});
}

static void respond_with_captures(struct td_reader *reader, const struct td_capture *captures, size_t count)
{
	respond(reader, (struct td_reading){.captures = captures, .capture_count = count});
}

const struct td_capture *td_capture_find(const struct td_capture *captures, size_t count, const char *id)
{
	(void)captures, (void)count, (void)id;
	return NULL;
}

static void reconcile(struct td_clock *clock, void *userdata)
{
	(void)clock;
	(void)userdata;
}

/* `caches` has its pods already. */
static struct td_ticdc_probe *start_probe(struct caches *caches, struct td_queue *queue)
{
	caches_start(caches);
	caches->context.config = &config;
	td_queue_init(queue, &caches->context, reconcile, NULL);
	return td_ticdc_probe_new(queue);
}

static void stop_probe(struct td_ticdc_probe *probe, struct caches *caches, struct td_queue *queue)
{
	KEEP_UNTIL_EXIT(probe);
	KEEP_UNTIL_EXIT(*queue);
	caches_stop(caches);
}

typedef bool (*checkpoints_fn)(const struct td_ticdc_probe *probe);

static bool has_records(const struct td_ticdc_probe *probe)
{
	return td_ticdc_probe_records(probe) != NULL;
}

/* True if `get` still has the checkpoints after a minute of these responses to the list. */
static bool has_checkpoints(checkpoints_fn get, const struct td_error *of_subject, const struct td_error *of_peer,
			    const char *peers_cluster)
{
	struct caches caches = {.pod_items = POD("a", SUBJECT_IP) "," POD("b", "127.0.0.3")};
	struct td_pod_info own = {0}, other = {0};
	const struct td_pod_snapshot pods[] = {{.name = "a", .uid = "a", .ready = true, .origin = &own.origin},
					       {.name = "b", .uid = "b", .ready = true, .origin = &other.origin}};
	const struct td_snapshot snapshot = {.pods = pods, .count = COUNT(pods)};
	const struct td_probe_scope scope = {.snapshot = &snapshot, .subject = pods, .lists_changefeeds = true};
	struct td_ticdc_probe *probe;
	struct td_queue queue;
	bool is_known;

	(void)snprintf(other.origin.cluster, sizeof(other.origin.cluster), "%s", peers_cluster);
	probe = start_probe(&caches, &queue);
	for (int i = 0; i < 6; i++) {
		struct td_clock clock = td_loop_clock(caches.peer.loop);

		list = NULL;
		td_ticdc_probe_run(probe, &scope, TD_PACE_WAITING, &clock);
		assert_non_null(list);
		respond(list, (struct td_reading){.err = is_list_to_subject ? *of_subject : *of_peer});
		peer_run_for(&caches.peer, 10000);
	}
	is_known = get(probe);
	stop_probe(probe, &caches, &queue);
	return is_known;
}

static bool knows_checkpoints(const struct td_error *of_subject, const struct td_error *of_peer, const char *peers_cluster)
{
	return has_checkpoints(has_records, of_subject, of_peer, peers_cluster);
}

static const struct td_error success = {.code = TD_OK};
static const struct td_error closed = {.code = TD_ERR_TRANSPORT};
static const struct td_error refused = {.code = TD_ERR_HTTP, .http_status = 401};
static const struct td_error no_leader = {.code = TD_ERR_HTTP, .cause = TD_ERROR_CAUSE_NO_LEADER, .http_status = 500};

static void another_pod_of_the_same_cluster_is_asked_after_a_failure(void **state)
{
	(void)state;
	assert_true(knows_checkpoints(&closed, &success, ""));
	assert_false(knows_checkpoints(&closed, &success, "another"));
}

static void ticdc_without_a_coordinator_is_not_out_of_reach(void **state)
{
	(void)state;
	assert_true(knows_checkpoints(&no_leader, &no_leader, ""));
}

static void a_list_that_lacks_a_keyspace_cannot_show_that_all_keep_up(void **state)
{
	(void)state;
	listed_keyspaces.is_partial = true;
	assert_false(has_checkpoints(td_ticdc_probe_has_complete_list, &success, &success, ""));
	listed_keyspaces.is_partial = false;
	assert_true(has_checkpoints(td_ticdc_probe_has_complete_list, &success, &success, ""));
}

static bool get_after_new_keyspace(const struct td_ticdc_probe *probe)
{
	td_keyspaces_add(&named_keyspaces, "shop/orders");
	return td_ticdc_probe_has_complete_list(probe);
}

static void a_new_keyspace_outdates_the_last_list(void **state)
{
	(void)state;
	assert_false(has_checkpoints(get_after_new_keyspace, &success, &success, ""));
	assert_true(has_checkpoints(td_ticdc_probe_has_complete_list, &success, &success, ""));
}

static void ticdc_that_refuses_the_list_is_out_of_reach(void **state)
{
	(void)state;
	assert_false(knows_checkpoints(&refused, &refused, ""));
}

/* True if "new" counts as the direct successor of "old", when two surveys show them gap_ms apart. */
static bool sees_handover(int64_t gap_ms)
{
	static const struct td_capture coordinators[] = {{.id = "old", .is_coordinator = true},
							 {.id = "new", .is_coordinator = true}};
	struct caches caches = {.pod_items = POD("a", SUBJECT_IP)};
	const struct td_pod_snapshot pod = {.name = "a", .uid = "a", .ready = true, .origin = &origin};
	const struct td_snapshot snapshot = {.pods = &pod, .count = 1};
	const struct td_probe_scope scope = {.snapshot = &snapshot, .subject = &pod};
	struct td_ticdc_probe *probe;
	struct td_queue queue;
	bool is_handover;

	probe = start_probe(&caches, &queue);
	for (size_t i = 0; i < COUNT(coordinators); i++) {
		struct td_clock clock = td_loop_clock(caches.peer.loop);

		asked.count = 0;
		td_ticdc_probe_run(probe, &scope, TD_PACE_ACTING, &clock);
		respond_with_id(asked.readers[0], coordinators[i].id);
		respond_with_captures(captures_list, &coordinators[i], 1);
		peer_run_for(&caches.peer, gap_ms);
	}
	assert_false(td_ticdc_probe_saw_handover(probe, "new"));
	is_handover = td_ticdc_probe_saw_handover(probe, "old");
	stop_probe(probe, &caches, &queue);
	return is_handover;
}

static void a_long_gap_between_surveys_may_hide_another_election(void **state)
{
	(void)state;
	assert_true(sees_handover(2000));
	assert_false(sees_handover(10000));
}

/* True if a survey finds the coordinator, which only TiCDC's list names, while the pod's TiCDC is silent. The first list
 * takes first_ms. If the list is requested again, that request fails. */
static bool finds_coordinator_beside_silence(int64_t first_ms)
{
	static const struct td_capture coordinator = {.id = "elsewhere", .is_coordinator = true};
	struct caches caches = {.pod_items = POD("a", SUBJECT_IP)};
	const struct td_pod_snapshot pod = {.name = "a", .uid = "a", .ready = true, .origin = &origin};
	const struct td_snapshot snapshot = {.pods = &pod, .count = 1};
	const struct td_probe_scope scope = {.snapshot = &snapshot, .subject = &pod, .proof_key = 1};
	struct td_ticdc_probe *probe;
	struct td_queue queue;
	struct td_clock clock;
	struct td_reader *first;
	bool is_found;

	probe = start_probe(&caches, &queue);
	clock = td_loop_clock(caches.peer.loop);
	td_ticdc_probe_run(probe, &scope, TD_PACE_ACTING, &clock);
	first = captures_list;
	captures_list = NULL;

	peer_run_for(&caches.peer, first_ms);
	clock = td_loop_clock(caches.peer.loop);
	td_ticdc_probe_run(probe, &scope, TD_PACE_ACTING, &clock);
	if (!captures_list) /* else the probe has given the first request up */
		respond_with_captures(first, &coordinator, 1);

	peer_run_for(&caches.peer, 1000);
	clock = td_loop_clock(caches.peer.loop);
	td_ticdc_probe_run(probe, &scope, TD_PACE_ACTING, &clock);
	respond(captures_list, (struct td_reading){.err = closed});

	peer_run_for(&caches.peer, 4000);
	is_found = td_ticdc_probe_saw_election(probe, 0);
	stop_probe(probe, &caches, &queue);
	return is_found;
}

static void a_repeated_list_that_fails_hides_no_election(void **state)
{
	(void)state;
	assert_true(finds_coordinator_beside_silence(100));
}

static void a_slow_list_hides_no_election(void **state)
{
	(void)state;
	assert_true(finds_coordinator_beside_silence(1500));
}

struct destinations {
	enum td_destination of_subject;
	bool has_outside;
};

/* TiCDC lists the captures of the subject "a" and of the pod "b", and the capture "c" outside of the pods. Only those in
 * `responding` respond. The second survey is the first that asks "c". */
static struct destinations destinations_after(int surveys, const char *responding)
{
	static const struct td_capture captures[] = {{.id = "c", .address = "127.0.0.4:8301"},
						     {.id = "b", .address = "127.0.0.3:8301"},
						     {.id = "a", .address = SUBJECT_IP ":8301"}};
	static const char order_of_requests[] = "abc";
	struct caches caches = {.pod_items = POD("a", SUBJECT_IP) "," POD("b", "127.0.0.3")};
	const struct td_pod_snapshot pods[] = {{.name = "a", .uid = "a", .ready = true, .origin = &origin},
					       {.name = "b", .uid = "b", .ready = true, .origin = &origin}};
	const struct td_snapshot snapshot = {.pods = pods, .count = COUNT(pods)};
	const struct td_probe_scope scope = {.snapshot = &snapshot, .subject = pods};
	struct td_ticdc_snapshot ticdc = {0};
	struct destinations found;
	struct td_ticdc_probe *probe;
	struct td_queue queue;

	probe = start_probe(&caches, &queue);
	for (int survey = 0; survey < surveys; survey++) {
		struct td_clock clock = td_loop_clock(caches.peer.loop);

		asked.count = 0;
		td_ticdc_probe_run(probe, &scope, TD_PACE_ACTING, &clock);
		for (size_t i = 0; i < asked.count && i < COUNT(captures); i++) {
			const char id[] = {order_of_requests[i], '\0'};

			if (strstr(responding, id))
				respond_with_id(asked.readers[i], id);
		}
		respond_with_captures(captures_list, captures, COUNT(captures));
		peer_run_for(&caches.peer, 10000);
	}
	found.of_subject = td_ticdc_probe_report(probe, &scope, td_loop_now_ms(caches.peer.loop), &ticdc);
	found.has_outside = td_ticdc_probe_has_outside_destination(probe);
	stop_probe(probe, &caches, &queue);
	return found;
}

static void beside_a_silent_pod_only_a_responding_capture_is_a_destination(void **state)
{
	(void)state;
	assert_int_equal(destinations_after(2, "a").of_subject, TD_DESTINATION_UNKNOWN);
	assert_int_equal(destinations_after(2, "ab").of_subject, TD_DESTINATION_FOUND);
	assert_int_equal(destinations_after(2, "ac").of_subject, TD_DESTINATION_FOUND);
	assert_int_equal(destinations_after(2, "").of_subject, TD_DESTINATION_FOUND);
}

/* True if pod "b" counts as staying in office after 30 s in which pod "a" says that TiCDC has no coordinator. The claimant
 * is "a" until takes_over_s, and then "b". */
static bool stays_in_office(const char *cluster_of_b, int takes_over_s)
{
	struct caches caches = {.pod_items = POD("a", SUBJECT_IP) "," POD("b", "127.0.0.3")};
	struct td_pod_origin origin_of_b = {0};
	const struct td_pod_snapshot pods[] = {{.name = "a", .uid = "a", .ready = true, .origin = &origin},
					       {.name = "b", .uid = "b", .ready = true, .origin = &origin_of_b}};
	const struct td_snapshot snapshot = {.pods = pods, .count = COUNT(pods)};
	const struct td_probe_scope scope = {.snapshot = &snapshot, .subject = pods};
	struct td_ticdc_probe *probe;
	struct td_queue queue;
	bool stays;

	(void)snprintf(origin_of_b.cluster, sizeof(origin_of_b.cluster), "%s", cluster_of_b);
	probe = start_probe(&caches, &queue);
	for (int now_s = 0; now_s <= 30; now_s += 6) {
		struct td_clock clock = td_loop_clock(caches.peer.loop);
		struct td_response of_a = {.status = {.id = "a", .is_coordinator = now_s < takes_over_s}};
		struct td_response of_b = {.status = {.id = "b", .is_coordinator = now_s >= takes_over_s}};

		asked.count = 0;
		td_ticdc_probe_run(probe, &scope, TD_PACE_IDLE, &clock);
		assert_int_equal(asked.count, 2); /* even an idle controller keeps looking */
		respond(asked.readers[0], (struct td_reading){.status = &of_a.status});
		respond(asked.readers[1], (struct td_reading){.status = &of_b.status});
		respond(captures_list, (struct td_reading){.err = no_leader});
		peer_run_for(&caches.peer, 6000);
	}
	stays = td_ticdc_probe_process(probe, "b").stays_in_office;
	stop_probe(probe, &caches, &queue);
	return stays;
}

static void only_a_lasting_claim_in_the_leaderless_cluster_is_a_hung_resignation(void **state)
{
	(void)state;
	assert_true(stays_in_office("", 0));
	assert_false(stays_in_office("", 24));
	assert_false(stays_in_office("another", 0));
}

/* True if TiCDC counts as leaderless after span_ms without a coordinator. Its only process has this liveness. */
static bool is_leaderless_after(int64_t span_ms, enum td_liveness liveness)
{
	const struct td_response response = {.status = {.id = "a", .liveness = liveness}};
	struct caches caches = {.pod_items = POD("a", SUBJECT_IP)};
	const struct td_pod_snapshot pod = {.name = "a", .uid = "a", .ready = true, .origin = &origin};
	const struct td_snapshot snapshot = {.pods = &pod, .count = 1};
	const struct td_probe_scope scope = {.snapshot = &snapshot, .subject = &pod};
	struct td_queue queue;
	struct td_ticdc_probe *probe = start_probe(&caches, &queue);
	bool is_leaderless;

	for (int survey = 0; survey < 2; survey++) {
		struct td_clock clock = td_loop_clock(caches.peer.loop);

		asked.count = 0;
		td_ticdc_probe_run(probe, &scope, TD_PACE_IDLE, &clock);
		respond(asked.readers[0], (struct td_reading){.status = &response.status});
		respond(captures_list, (struct td_reading){.err = no_leader});
		peer_run_for(&caches.peer, span_ms);
	}
	is_leaderless = td_ticdc_probe_is_leaderless(probe);
	stop_probe(probe, &caches, &queue);
	return is_leaderless;
}

static void a_candidate_gets_the_time_of_an_election_and_no_more(void **state)
{
	(void)state;
	assert_false(is_leaderless_after(9999, TD_STOPPING));
	assert_true(is_leaderless_after(10000, TD_STOPPING));
	assert_false(is_leaderless_after(19999, TD_ALIVE));
	assert_true(is_leaderless_after(20000, TD_ALIVE));
}

static void a_capture_outside_of_the_pods_is_a_destination_until_it_is_found_silent(void **state)
{
	(void)state;
	assert_true(destinations_after(1, "ab").has_outside);
	assert_true(destinations_after(2, "abc").has_outside);
	assert_false(destinations_after(2, "ab").has_outside);
}

static void the_capture_of_a_silent_pod_is_no_outside_destination(void **state)
{
	(void)state;
	assert_false(destinations_after(1, "a").has_outside);
	assert_false(destinations_after(2, "a").has_outside);
	assert_true(destinations_after(2, "ac").has_outside);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(another_pod_of_the_same_cluster_is_asked_after_a_failure),
		cmocka_unit_test(ticdc_without_a_coordinator_is_not_out_of_reach),
		cmocka_unit_test(a_list_that_lacks_a_keyspace_cannot_show_that_all_keep_up),
		cmocka_unit_test(a_new_keyspace_outdates_the_last_list),
		cmocka_unit_test(ticdc_that_refuses_the_list_is_out_of_reach),
		cmocka_unit_test(a_long_gap_between_surveys_may_hide_another_election),
		cmocka_unit_test(a_repeated_list_that_fails_hides_no_election),
		cmocka_unit_test(a_slow_list_hides_no_election),
		cmocka_unit_test(only_a_lasting_claim_in_the_leaderless_cluster_is_a_hung_resignation),
		cmocka_unit_test(beside_a_silent_pod_only_a_responding_capture_is_a_destination),
		cmocka_unit_test(a_candidate_gets_the_time_of_an_election_and_no_more),
		cmocka_unit_test(a_capture_outside_of_the_pods_is_a_destination_until_it_is_found_silent),
		cmocka_unit_test(the_capture_of_a_silent_pod_is_no_outside_destination),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
