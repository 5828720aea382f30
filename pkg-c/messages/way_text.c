/* Implements way_text.h. */
#include "messages/way_text.h"

#include "core/status.h"
#include "core/way.h"

/* If the cause names a changefeed, its text follows that name. */
/* clang-format off */
static const char *const texts[TD_WAY_CAUSE_COUNT] = {
	[TD_WAY_CAUSE_NONE] = "",
	[TD_WAY_CAUSE_OLD_VERSION] = "this version of TiCDC cannot move its work safely",
	[TD_WAY_CAUSE_PASSWORD] =
		"TiCDC requires a password, and in this version it then cannot move single tables",
	[TD_WAY_CAUSE_STORAGE_SINK] = "has a storage sink, whose tables cannot move safely",
	[TD_WAY_CAUSE_CONNECTIONS] = "with TLS, so many moves could lock TiCDC's API",
	[TD_WAY_CAUSE_KEYSPACE] = "is in a keyspace that cannot be listed",
	[TD_WAY_CAUSE_LATER_VERSION] = "this version of TiCDC has no safe drain",
	[TD_WAY_CAUSE_SPLIT_TABLE] = "has a split table, which cannot leave before its maintainer",
	[TD_WAY_CAUSE_FAILING_READS] =
		"for a minute, TiCDC has not shown its metrics or its changefeeds",
	[TD_WAY_CAUSE_HIDDEN_FACTS] = "is not fully shown by TiCDC's metrics or by its list",
	[TD_WAY_CAUSE_UNPAUSED] = "does not keep up, and is not paused",
	[TD_WAY_CAUSE_NEW_TABLES] = "is creating tables, whose rows a drain could lose",
	[TD_WAY_CAUSE_FOLLOWERS] = "has tables that did not leave before their maintainer",
};
/* clang-format on */

const char *td_way_format_cause(const struct td_core *core, char into[TD_WAY_TEXT_MAX])
{
	const char *text = texts[td_core_status(core).way_cause];
	const char *changefeed = td_core_way_changefeed(core);

	if (changefeed[0])
		td_snprintf_utf8(into, TD_WAY_TEXT_MAX, "changefeed %s %s", changefeed, text);
	else
		td_snprintf_utf8(into, TD_WAY_TEXT_MAX, "%s", text);
	return into;
}
