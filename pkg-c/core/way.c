/* Implements way.h. The table follows the tests of its rows. */
#include "core/way.h"

#include "core/facts.h"
#include "core/needs.h"
#include "core/polling.h"
#include "core/stalls.h"
#include "core/tables_first.h"
#include "core/timing.h"

/* ---- the versions ---- */

static bool has_undrainable_version(const struct td_core *core)
{
	return core->family == TD_FAMILY_UNDRAINABLE;
}

static bool has_racy_version(const struct td_core *core)
{
	return has_undrainable_version(core) && !core->peers.have_move_fix;
}

static bool has_barring_password(const struct td_core *core)
{
	return core->hand_off.obstacle == TD_HAND_OFF_PASSWORD;
}

/* ---- the protections ---- */

static bool lacks_connections(const struct td_core *core)
{
	return td_core_may_withhold_way(core) && core->known &&
	       core->known->drain.lacks_connections;
}

static bool has_uncovered_changefeed(const struct td_core *core)
{
	return td_core_uncovered_changefeed(core);
}

static bool is_unread_for(const struct td_core *core, enum td_request_kind kind, int64_t span_ms)
{
	if (td_core_is_failing(core, kind))
		return td_core_failing_for(core, kind, span_ms);
	return td_core_is_hanging(core, kind) &&
	       td_elapsed(core, core->polls[kind].sent_ms, span_ms);
}

bool td_way_lacks_reads_for(const struct td_core *core, int64_t span_ms)
{
	if (!td_core_may_withhold_way(core))
		return false;
	if (td_core_subject(core, TD_RULE_DETAILS) &&
	    is_unread_for(core, TD_REQUEST_DETAILS, span_ms))
		return true;
	return is_unread_for(core, TD_REQUEST_COUNTS, span_ms) ||
	       is_unread_for(core, TD_REQUEST_CHECKPOINTS, span_ms);
}

static bool has_failing_reads(const struct td_core *core)
{
	return td_way_lacks_reads_for(core, UNREAD_MS);
}

/* ---- the table ---- */

struct way_rule {
	/* The row's test. If it is NULL, the row applies while `subject` does. */
	bool (*test)(const struct td_core *core);
	/* The row of needs.c that finds the changefeed, or NO_SUBJECT. */
	enum td_rule subject;
	enum td_way way;
	enum { PASSING, LASTING } kind;
};

#define NO_SUBJECT TD_RULE_FIRST_UNNAMED

/* The first row that applies decides. Without one, the pod is drained. */
/* clang-format off */
static const struct way_rule rules[] = {
	[TD_WAY_CAUSE_NONE] = {NULL, NO_SUBJECT, TD_WAY_DRAIN, PASSING},

	/* These rule out any move. ticdc/versions.c says what each version allows. */
	[TD_WAY_CAUSE_OLD_VERSION] =
		{has_racy_version, NO_SUBJECT, TD_WAY_PLAIN_STOP, LASTING},
	[TD_WAY_CAUSE_PASSWORD] =
		{has_barring_password, NO_SUBJECT, TD_WAY_PLAIN_STOP, LASTING},
	/* Its tables close only at the next flush, and TiCDC's balancer may restart their
	 * maintainer meanwhile. So they can neither leave first, nor be fetched. */
	[TD_WAY_CAUSE_STORAGE_SINK] =
		{NULL, TD_RULE_STORAGE_SINK, TD_WAY_PLAIN_STOP, LASTING},
	[TD_WAY_CAUSE_CONNECTIONS] =
		{lacks_connections, NO_SUBJECT, TD_WAY_PLAIN_STOP, LASTING},
	/* No wait and no pause protects a changefeed that the lists lack. */
	[TD_WAY_CAUSE_KEYSPACE] =
		{has_uncovered_changefeed, TD_RULE_NO_KEYSPACE, TD_WAY_PLAIN_STOP, PASSING},

	/* A hand-off leaves out each changefeed that the rows below would find. */
	[TD_WAY_CAUSE_LATER_VERSION] =
		{has_undrainable_version, NO_SUBJECT, TD_WAY_HAND_OFF, LASTING},

	/* TiCDC refuses to move such a table, so it would follow its maintainer. */
	[TD_WAY_CAUSE_SPLIT_TABLE] =
		{NULL, TD_RULE_SPLIT_TABLE, TD_WAY_PLAIN_STOP, LASTING},
	/* What cannot be read may be any of the other causes. */
	[TD_WAY_CAUSE_FAILING_READS] =
		{has_failing_reads, NO_SUBJECT, TD_WAY_PLAIN_STOP, PASSING},
	[TD_WAY_CAUSE_HIDDEN_FACTS] =
		{NULL, TD_RULE_HIDDEN, TD_WAY_PLAIN_STOP, PASSING},
	/* Its tables may be unable to close, and the replacement would not fetch them. */
	[TD_WAY_CAUSE_UNPAUSED] =
		{NULL, TD_RULE_UNPAUSED, TD_WAY_PLAIN_STOP, PASSING},
	/* The tables that would follow their maintainers have not left in their time. */
	[TD_WAY_CAUSE_NEW_TABLES] =
		{td_tables_first_meet_new_tables, TD_RULE_NEW_TABLES, TD_WAY_PLAIN_STOP, PASSING},
	[TD_WAY_CAUSE_FOLLOWERS] =
		{td_tables_first_have_failed, TD_RULE_FOLLOWERS, TD_WAY_PLAIN_STOP, PASSING},
};
/* clang-format on */
static_assert(sizeof(rules) / sizeof(rules[0]) == TD_WAY_CAUSE_COUNT, "each cause has a row");

static bool applies(const struct way_rule *row, const struct td_core *core)
{
	return row->test ? row->test(core) : td_core_subject(core, row->subject) != NULL;
}

static enum td_way_cause find_cause(const struct td_core *core)
{
	for (enum td_way_cause cause = TD_WAY_CAUSE_NONE + 1; cause < TD_WAY_CAUSE_COUNT; cause++)
		if (applies(&rules[cause], core))
			return cause;
	return TD_WAY_CAUSE_NONE;
}

void td_way_choose(struct td_core *core)
{
	if (!td_state_is_terminal(core->state))
		core->way_cause = find_cause(core);
}

/* ---- questions ---- */

enum td_way td_way_of(enum td_way_cause cause)
{
	return rules[cause].way;
}

bool td_way_cause_is_lasting(enum td_way_cause cause)
{
	return rules[cause].kind == LASTING;
}

bool td_way_cause_allows_restart(enum td_way_cause cause)
{
	return cause != TD_WAY_CAUSE_NONE && cause != TD_WAY_CAUSE_FAILING_READS;
}

bool td_way_is_known(const struct td_core *core)
{
	if (!td_core_may_withhold_way(core))
		return true;
	return td_core_has_listed_changefeeds(core) && !td_core_needs(core, TD_NEEDS_DETAILS);
}

const char *td_core_way_changefeed(const struct td_core *core)
{
	enum td_rule subject = rules[core->way_cause].subject;

	return subject == NO_SUBJECT ? "" : td_core_shown(core, subject);
}

bool td_way_is_plain(const struct td_core *core)
{
	return td_way_of(core->way_cause) == TD_WAY_PLAIN_STOP;
}
