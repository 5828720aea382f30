/* Says whether a changefeed's rows are at risk if the pod stops now, and why. All rules are rows of
 * the table in risks.c.
 *
 * The verdict has these blind spots:
 *  - A checkpoint that lags and advances only in steps, as a storage sink's can, looks hung between
 *    two steps. A drain that sees no step raises a false alarm.
 *  - A sink that begins to hang during a drain looks like that drain's own lag.
 *  - A pod that stops before the lag has reached TD_LAG_MS reports no risk.
 *  - It misses a jump in the last two seconds before a pause, and a loss after a pause that stopped
 *    nothing.
 *  - It sees a new table's loss only in this pod's drain, and not when TiCDC returns a maintainer.
 */
#ifndef TD_CORE_RISKS_H
#define TD_CORE_RISKS_H

#include "core/changefeed.h"

/* What the verdict needs to know of the core. */
struct td_risk_stage {
	/* True if the reads of the capture's metrics fail, so that the last read is outdated. */
	bool metrics_fail;
	/* True if the process has responded in this drain, and no longer listens. */
	bool has_exited;
	bool may_wait_for_tikv;
	/* True if the drain has not begun, and waits for the sinks or for their pauses. */
	bool awaits_pause;
};

enum td_risk {
	TD_RISK_NONE,
	TD_RISK_JUMP,
	TD_RISK_EARLIER_JUMP,
	TD_RISK_REPORTED_JUMP,
	TD_RISK_UNCHECKED_PAUSE,
	/* No rule finds this risk. Reports that 0.17.0 has stored can name it. */
	TD_RISK_NEW_TABLE,
	TD_RISK_HANG,
	TD_RISK_MISSED_PAUSE,
	TD_RISK_MISSING_METRICS,
	TD_RISK_STOP_AMID_WORK,
	TD_RISK_COUNT
};

struct td_risk_verdict {
	/* True if the report lists the changefeed. All other members are 0 otherwise. */
	bool is_reported;
	enum td_risk risk;
	/* True if the risk counts only if it lasts until the pod stops. A written risk raises the
	 * alert, and cannot be taken back. */
	bool is_undecided;
	/* The checkpoint from which a replay restores any lost rows. */
	uint64_t checkpoint_tso;
};

struct td_risk_verdict td_changefeed_risk(struct td_changefeed_facts known,
					  struct td_risk_stage stage);

/* True if the changefeed has stalled, or if a lag without a harmless cause has stood still for
 * TD_STILL_MS. Its history keeps that as hung_ms. */
bool td_changefeed_shows_hang(struct td_changefeed_facts facts);

/* True if it has shown a hang, and no hold has explained that since. Later progress does not count,
 * because a changefeed that has skipped rows catches up, too. */
bool td_changefeed_seems_hung(const struct td_changefeed_history *history);

/* True if the changefeed has lagged in this drain, other than in a hold from which it has
 * recovered. */
bool td_changefeed_has_lagged(const struct td_changefeed_history *history);

#endif
