/* Reading, pausing and resuming one changefeed. */
#include "ticdc_peer.h"

#include "ticdc/changefeed.h"

#define QUERY "?keyspace=default&namespace=default"
#define INFO(state)                                                                                                         \
	"{'upstream_id':18446744073709551615,'state':'" state "','create_time':'t','checkpoint_ts':471546789012345679}"

#define INFO_WITH(members) "{'create_time':'t','checkpoint_ts':471546789012345679," members "}"

static struct td_changefeed_info last_info;

static void on_info(const struct td_changefeed_info *info, const struct td_error *err, void *userdata)
{
	static const char *const states[] = {"running", "stopped", "failed", "gone"};
	struct peer *peer = userdata;

	assert_int_equal(info == NULL, err->code != TD_OK);
	last_info = info ? *info : (struct td_changefeed_info){0};
	if (info)
		(void)snprintf(peer->got, sizeof(peer->got), "%s %" PRIu64 " %s", states[info->state], info->checkpoint_tso,
			       info->create_time);
	else
		(void)snprintf(peer->got, sizeof(peer->got), "ERR");
	ended(peer, err);
}

static const char *get(struct peer *peer, int status, const char *body)
{
	const struct rule rules[] = {{"GET /api/v2/changefeeds/orders" QUERY, status, JSON, body}, {0}};

	/* cppcheck-suppress autoVariables ; the pointer is cleared before the function returns */
	peer->rules = rules;
	(void)td_ticdc_get_changefeed(peer->client, &(struct td_ticdc_endpoint){.name = peer->host}, "default/orders",
				      on_info, peer);
	peer_run(peer);
	peer->rules = NULL;
	return peer->got;
}

static void a_changefeed_is_read_exactly(void **state)
{
	assert_string_equal(get(*state, 200, INFO("warning")), "running 471546789012345679 t");
	assert_string_equal(get(*state, 200, INFO("stopped")), "stopped 471546789012345679 t");
	assert_string_equal(get(*state, 200, INFO("failed")), "failed 471546789012345679 t");
	assert_string_equal(get(*state, 400, FAULT("CDC:ErrChangeFeedNotExists", "no")), "gone 0 ");
}

static void no_other_response_is_a_state(void **state)
{
	const struct peer *peer = *state;

	assert_string_equal(get(*state, 200, INFO("unheard-of")), "ERR");
	assert_string_equal(get(*state, 200, "{'state':'stopped','checkpoint_ts':5}"), "ERR");
	assert_string_equal(get(*state, 200, "{'state':'stopped','create_time':'t'}"), "ERR");
	assert_string_equal(get(*state, 404, "404 page not found"), "ERR");
	assert_string_equal(get(*state, 400, FAULT("CDC:ErrAPIInvalidParam", "no")), "ERR");
	assert_string_equal(get(*state, 200, "{'sink_uri':'u:secret@"), "ERR");
	assert_null(strstr(peer->err.text, "secret"));
}

static void a_refused_name_and_an_ignored_keyspace_have_their_cause(void **state)
{
	const struct peer *peer = *state;

	assert_string_equal(get(*state, 400, FAULT("CDC:ErrAPIInvalidParam", "no")), "ERR");
	assert_int_equal(peer->err.cause, TD_ERROR_CAUSE_INVALID_NAME);
	assert_string_equal(get(*state, 200, INFO_WITH("'state':'normal','keyspace':'other'")), "ERR");
	assert_int_equal(peer->err.cause, TD_ERROR_CAUSE_INVALID_NAME);
	assert_string_equal(get(*state, 200, INFO_WITH("'state':'normal','namespace':'other'")), "ERR");
	assert_string_not_equal(get(*state, 200, INFO_WITH("'state':'normal','namespace':'default'")), "ERR");
}

static void the_error_the_sink_and_the_mode_are_read(void **state)
{
	get(*state, 200, INFO_WITH("'state':'warning','error':{'message':'read-only'},'sink_uri':'pulsar+ssl://a'"));
	assert_true(last_info.has_error && last_info.has_consumers && !last_info.is_bidirectional);
	assert_string_equal(last_info.error, "read-only");
	get(*state, 200, INFO_WITH("'state':'normal','sink_uri':'tidb://s3:x@a','config':{'bdr_mode':true}"));
	assert_true(!last_info.has_error && !last_info.has_consumers && last_info.is_bidirectional);
	assert_true(!last_info.has_storage_sink && !last_info.may_split_tables);
	get(*state, 200,
	    INFO_WITH("'state':'normal','sink_uri':'S3://a','config':{'scheduler':{'enable_table_across_nodes':true}}"));
	assert_true(last_info.has_storage_sink && last_info.has_consumers && last_info.may_split_tables);
}

static void on_done(const struct td_error *err, void *userdata)
{
	ended(userdata, err);
}

static void a_resume_names_no_checkpoint_and_knows_its_refusal(void **state)
{
	static const struct rule rules[] = {
		{"POST *", 500, JSON, FAULT("CDC:ErrChangefeedUpdateRefused", "current state is normal")}, {0}};
	struct peer *peer = *state;

	/* cppcheck-suppress autoVariables ; the pointer is cleared before the function returns */
	peer->rules = rules;
	peer->takes_s = 50;
	(void)td_ticdc_post_resume(peer->client, &(struct td_ticdc_endpoint){.name = peer->host}, "default/a?b", on_done,
				   peer);
	peer_run(peer);
	assert_string_equal(td_buf_str(&peer->log), "POST /api/v2/changefeeds/a%3Fb/resume" QUERY " {}\n");
	assert_int_equal(peer->err.cause, TD_ERROR_CAUSE_CHANGEFEED_NOT_PAUSED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(a_changefeed_is_read_exactly),
		peer_test(no_other_response_is_a_state),
		peer_test(a_refused_name_and_an_ignored_keyspace_have_their_cause),
		peer_test(the_error_the_sink_and_the_mode_are_read),
		peer_test(a_resume_names_no_checkpoint_and_knows_its_refusal),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
