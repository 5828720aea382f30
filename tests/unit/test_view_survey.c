/* A survey of all captures, which a capture that is out of reach does not hold up. */
#include "ticdc_peer.h"

#include "view/survey.h"

#define GONE "1f0b7c66-3b0e-4b39-9d29-0c5d5bb4b301"  /* nobody listens at its port */
#define OTHER "8a20c4f7-15de-4be2-8f3c-6e71b2d40b02" /* another process does */
#define METRICS_OF_ONE                                                                                                      \
	"ticdc_changefeed_maintainer_counter{changefeed='orders',namespace='default'} 1\n"                                  \
	"ticdc_dispatcher_event_collector_registered_dispatcher_count 2\n"                                                  \
	"ticdc_dispatchermanager_table_dispatcher_count{changefeed='orders',namespace='default'} 2\n"                       \
	"ticdc_owner_ownership_counter 0\n"

static void on_seen(struct td_survey *survey, void *userdata)
{
	static const char *const how[] = {"silent", "down", "alive"};
	const struct td_probed_capture *seen = survey->captures;
	struct td_strv maintained = {0};
	struct peer *peer = userdata;
	size_t used = 0;

	assert_false(td_survey_is_under_way(survey));
	for (size_t i = 0; i < survey->count; i++)
		ADD("%.4s %s %d %u, ", seen[i].capture.id, how[seen[i].reachability], seen[i].status.liveness,
		    seen[i].load ? seen[i].load->counts.dispatchers : 0);
	if (td_survey_find_maintained(survey, &maintained) && maintained.count)
		ADD("%s", maintained.at[0]);
	td_strv_done(&maintained);
	ended(peer, &survey->err);
}

static void run_survey(struct peer *peer, const struct rule *rules, const char *but, bool loads)
{
	const struct td_context context = {
		.loop = peer->loop, .ticdc = peer->client, .view = td_view_new(), .process.name = peer->address};
	struct td_survey survey = {.context = &context, .done = on_seen, .userdata = peer};

	peer->rules = rules;
	peer->got[0] = '\0';
	td_survey_start(&survey, &(struct td_survey_demand){.except = but, .reads_metrics = loads, .timeout_ms = 200});
	assert_true(td_survey_is_under_way(&survey));
	peer_run(peer);
	td_survey_done(&survey);
	free(context.view);
}

static const char *look_at(struct peer *peer, const char *captures, const char *but, bool loads, const char *status)
{
	const struct rule rules[] = {{"GET /api/v1/captures", 200, JSON, captures},
				     {"GET /metrics", 200, METRICS, METRICS_OF_ONE},
				     {"GET /*", status ? 200 : 0, JSON, status},
				     {0}};

	run_survey(peer, rules, but, loads);
	assert_int_equal(peer->err.code, TD_OK);
	return peer->got;
}

static const char *look(struct peer *peer, const char *but, bool loads, const char *status)
{
	char captures[1024];

	(void)snprintf(captures, sizeof(captures),
		       "[{'id':'" GONE "','is_owner':true,'address':'127.0.0.1:1','cluster_id':'x'},"
		       "{'id':'" ID "','is_owner':false,'address':'%s','cluster_id':'x'},"
		       "{'id':'" OTHER "','is_owner':false,'address':'%s','cluster_id':'x'}]",
		       peer->address, peer->address);
	return look_at(peer, captures, but, loads, status);
}

static void all_are_asked_at_once(void **state)
{
	static const char status[] = "{'id':'" ID "','is_owner':false,'liveness':1}";

	assert_string_equal(look(*state, "", false, status), "1f0b down 0 0, 6bbc alive 1 0, 8a20 down 0 0, ");
	assert_string_equal(look(*state, "", true, status), "1f0b down 0 0, 6bbc alive 1 2, 8a20 down 0 0, ");
	assert_string_equal(look(*state, ID, false, status), "1f0b down 0 0, 6bbc silent 0 0, 8a20 down 0 0, ");
	assert_string_equal(look(*state, "", false, NULL), "1f0b down 0 0, 6bbc silent 0 0, 8a20 silent 0 0, ");
}

/* One that is silent may have any of them. */
static void maintainers_are_known_when_all_have_said_theirs(void **state)
{
	static const char status[] = "{'id':'" ID "','is_owner':false,'liveness':0}";
	struct peer *peer = *state;
	char captures[256];

	(void)snprintf(captures, sizeof(captures), "[{'id':'" ID "','is_owner':true,'address':'%s','cluster_id':'x'}]",
		       peer->address);
	assert_string_equal(look_at(peer, captures, "", true, status), "6bbc alive 0 2, default/orders");
	assert_string_equal(look_at(peer, captures, "", false, status), "6bbc alive 0 0, ");
}

static void without_a_list_nobody_is_asked(void **state)
{
	struct peer *peer = *state;
	const struct rule rules[] = {{"*", 500, JSON, FAULT("", "election: no leader")}, {0}};

	run_survey(peer, rules, NULL, false);
	assert_int_equal(peer->err.code, TD_ERR_HTTP);
	assert_string_equal(peer->got, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(all_are_asked_at_once),
		peer_test(maintainers_are_known_when_all_have_said_theirs),
		peer_test(without_a_list_nobody_is_asked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
