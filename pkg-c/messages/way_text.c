/* Implements way_text.h. */
#include "messages/way_text.h"

#include "core/needs.h"
#include "core/polling.h"
#include "core/status.h"
#include "core/way.h"
#include "messages/advice.h"
#include "messages/drain_types.h"

#include <string.h>

#define SEE_WAYS "See docs/drains.md#the-three-ways"
#define PAUSE_FIRST                                                                                \
	"Pause it " TD_WITH_PLUGIN                                                                 \
	" before you repair its sink or stop another pod (docs/operations.md#the-safe-order)"

struct way_text {
	/* The reason of the condition PlainStop. Programs read it, so it must not change. */
	const char *reason;
	/* Whether the clause is complete, or follows the name of a changefeed. */
	enum { OF_CLUSTER, OF_CHANGEFEED } subject;
	const char *clause;
	const char *advice;
};

/* clang-format off */
static const struct way_text texts[TD_WAY_CAUSE_COUNT] = {
	[TD_WAY_CAUSE_NONE] = {NULL, OF_CLUSTER, "", ""},
	[TD_WAY_CAUSE_OLD_VERSION] = {"Version", OF_CLUSTER,
		"the cluster has a version of TiCDC that cannot be drained",
		TD_SEE_VERSIONS},
	[TD_WAY_CAUSE_PASSWORD] = {"Password", OF_CLUSTER,
		"TiCDC requires a password, and in this version it then cannot move single tables",
		TD_SEE_VERSIONS},
	[TD_WAY_CAUSE_STORAGE_SINK] = {"StorageSink", OF_CHANGEFEED,
		"has a storage sink, whose tables cannot move safely",
		SEE_WAYS},
	[TD_WAY_CAUSE_CONNECTIONS] = {"Connections", OF_CLUSTER,
		"with TLS, the moves of so many tables could lock TiCDC's API",
		"See docs/reference/limits.md#tls"},
	[TD_WAY_CAUSE_KEYSPACE] = {"Keyspace", OF_CHANGEFEED,
		"is in a keyspace that cannot be listed, so no pause could protect its rows",
		"See docs/reference/limits.md#keyspaces"},
	[TD_WAY_CAUSE_LATER_VERSION] = {NULL, OF_CLUSTER,
		"the cluster has a version of TiCDC that cannot be drained safely",
		TD_SEE_VERSIONS},
	[TD_WAY_CAUSE_SPLIT_TABLE] = {"SplitTable", OF_CHANGEFEED,
		"has a split table, which cannot leave before its maintainer",
		SEE_WAYS},
	[TD_WAY_CAUSE_FAILING_READS] = {"FailingReads", OF_CLUSTER,
		"for a minute, TiCDC has not shown its metrics or its changefeeds",
		"See TiCDC's log for the cause"},
	[TD_WAY_CAUSE_HIDDEN_FACTS] = {"HiddenFacts", OF_CHANGEFEED,
		"is not fully shown by TiCDC's metrics or by its list",
		"To see whether a metric is missing: kubectl ticdc-drain check"},
	[TD_WAY_CAUSE_UNPAUSED] = {"Unpaused", OF_CHANGEFEED,
		"does not keep up, and is not paused",
		PAUSE_FIRST},
	[TD_WAY_CAUSE_NEW_TABLES] = {"NewTables", OF_CHANGEFEED,
		"is creating tables, whose rows a drain could lose",
		"If you can, restart pods while no table is being created"},
	[TD_WAY_CAUSE_FOLLOWERS] = {"Followers", OF_CHANGEFEED,
		"has tables that did not leave before their maintainer",
		"See docs/drains.md#tables-leave-before-their-maintainers"},
};

/* A capture that does not respond counts as one of an old version. */
static const struct way_text unread_version = {NULL, OF_CLUSTER,
	"a capture's version could not be read, and before v8.5.8 moves risk wrong rows",
	"Check the other TiCDC pods"};
/* A pause would make the rows that the checkpoint has passed final. */
static const struct way_text jumped_checkpoint = {"Unpaused", OF_CHANGEFEED,
	"has a checkpoint that has jumped, so it must not be paused",
	"Follow docs/operations.md#a-checkpoint-has-jumped"};
static const struct way_text pause_is_off = {"Unpaused", OF_CHANGEFEED,
	"does not keep up, and the automatic pause is switched off",
	PAUSE_FIRST};
/* clang-format on */

static const struct way_text *text_of(const struct td_core *core)
{
	const struct td_core_status drain = td_core_status(core);
	bool may_be_unread = drain.peers->has_unresponsive && !drain.peers->racy_version[0];

	if (drain.way_cause == TD_WAY_CAUSE_OLD_VERSION && may_be_unread)
		return &unread_version;
	if (drain.way_cause == TD_WAY_CAUSE_UNPAUSED && td_core_shows(core, TD_RULE_JUMP))
		return &jumped_checkpoint;
	if (drain.way_cause == TD_WAY_CAUSE_UNPAUSED && !drain.desired->lag_limit_ms)
		return &pause_is_off;
	return &texts[drain.way_cause];
}

static const char *changefeed_of(const struct td_core *core)
{
	if (text_of(core) == &jumped_checkpoint)
		return td_core_shown(core, TD_RULE_JUMP);
	if (td_core_status(core).way_cause == TD_WAY_CAUSE_KEYSPACE &&
	    !td_core_shows(core, TD_RULE_NO_KEYSPACE))
		return td_core_shown(core, TD_RULE_NEW_KEYSPACE);
	return td_core_way_changefeed(core);
}

const char *td_way_format_cause(const struct td_core *core, char into[TD_WAY_TEXT_MAX])
{
	const struct way_text *text = text_of(core);
	const char *changefeed = changefeed_of(core);

	if (text->subject == OF_CLUSTER)
		td_snprintf_utf8(into, TD_WAY_TEXT_MAX, "%s", text->clause);
	else if (changefeed[0])
		td_snprintf_utf8(into, TD_WAY_TEXT_MAX, "changefeed %s %s", changefeed,
				 text->clause);
	else
		/* The reads go on after the drain has ended, and may no longer show the cause. */
		td_snprintf_utf8(into, TD_WAY_TEXT_MAX, "a changefeed %s", text->clause);
	return into;
}

const char *td_way_advice(const struct td_core *core)
{
	return text_of(core)->advice;
}

const char *td_way_plain_stop_reason(const struct td_core *core)
{
	bool is_login_refused = td_core_status(core).way_cause == TD_WAY_CAUSE_PASSWORD &&
				td_core_is_failing(core, TD_REQUEST_FAMILY);

	return is_login_refused ? NULL : text_of(core)->reason;
}

enum td_way_cause td_way_cause_of_reason(const char *reason)
{
	for (enum td_way_cause cause = 0; reason && cause < TD_WAY_CAUSE_COUNT; cause++)
		if (texts[cause].reason && strcmp(texts[cause].reason, reason) == 0)
			return cause;
	return TD_WAY_CAUSE_NONE;
}

bool td_way_is_expected_plain_stop(const struct td_core *core)
{
	return td_way_plain_stop_reason(core) &&
	       td_way_cause_is_lasting(td_core_status(core).way_cause);
}
