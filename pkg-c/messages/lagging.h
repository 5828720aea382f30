/* The changefeeds that lagged while a pod stopped, each with the checkpoint from which a replay
 * restores any rows that TiCDC has lost meanwhile. This module does no I/O. */
#ifndef TD_MESSAGES_LAGGING_H
#define TD_MESSAGES_LAGGING_H

#include "core/risks.h"
#include "messages/drain_types.h"

#include <stddef.h>

/* A report, and the log, name at most this many changefeeds. */
#define TD_LAGGING_MAX 1000

/* The message of a finished report begins with this text if a changefeed is at risk. */
#define TD_ROWS_AT_RISK_NOTICE                                                                     \
	"rows may be lost, so hold TiDB's garbage collection now "                                 \
	"(docs/operations.md#ticdcrowsatrisk); "

struct td_lagging_changefeed {
	/* The changefeed, as "keyspace/name". */
	char *name;
	uint64_t checkpoint_tso;
	/* True if TiCDC may lose rows of the changefeed. */
	bool is_at_risk;
	/* Why it may. That is TD_RISK_NONE if the report was stored without a reason. */
	enum td_risk risk;
	/* True if the report has no verdict. A drain's own list sets it for a risk that counts only
	 * if it lasts until the pod stops. */
	bool is_undecided;
};

/* The struct starts zeroed. */
struct td_lagging_list {
	struct td_lagging_changefeed *at;
	size_t count;
	/* The number of further changefeeds, which would be sorted after those in `at`. */
	size_t omitted;
};

void td_lagging_list_done(struct td_lagging_list *list);

/* Appends a changefeed, and copies its name. Returns the new entry. */
struct td_lagging_changefeed *td_lagging_list_add(struct td_lagging_list *list, const char *name,
						  uint64_t checkpoint_tso, bool is_at_risk);

/* Marks a changefeed as at risk, and keeps the list sorted and cut. An entry that exists keeps the
 * older checkpoint. */
void td_lagging_list_add_risk(struct td_lagging_list *list, const char *name,
			      uint64_t checkpoint_tso, enum td_risk risk);

/* Puts the changefeeds at risk first, and then the undecided. Each group begins with its oldest
 * checkpoint. Only the first TD_LAGGING_MAX entries stay. */
void td_lagging_list_sort_and_cut(struct td_lagging_list *list);

/* Fills *ret, a zeroed list, with the first TD_LAGGING_MAX entries of both lists, sorted. A
 * changefeed that is in both keeps its older checkpoint, and gets the verdict of `b`. */
void td_lagging_list_merge(const struct td_lagging_list *a, const struct td_lagging_list *b,
			   struct td_lagging_list *ret);

/* Returns a hash of all that a report shows of a sorted list, or 0 if the list is empty. */
uint64_t td_lagging_list_hash(const struct td_lagging_list *list);

/* Adds the changefeeds of `list` that are at risk to the sorted list *ret, as decided. Each gets
 * its checkpoint from `stored` if that is older. It gets no reason, because that can still change.
 */
void td_lagging_list_select_risks(const struct td_lagging_list *list,
				  const struct td_lagging_list *stored,
				  struct td_lagging_list *ret);

/* Writes the Warning about such a list, which is not empty. */
void td_lagging_list_describe_risks(const struct td_lagging_list *risks, const char *pod,
				    char into[TD_MESSAGE_MAX]);

#endif
