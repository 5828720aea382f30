/* Gives the core the findings of its table of needs, so that a test need not build the records that lead to them. */
#ifndef TD_TESTS_FINDINGS_H
#define TD_TESTS_FINDINGS_H

#include "core/needs.h"

/* The changefeed that passes each rule's test of a changefeed, or NULL or "". */
struct found {
	const char *by[TD_RULE_FIRST_UNNAMED];
};

/* Members of a struct found, for a changefeed whose checkpoint is still or stalled. */
#define OWN_STILL(name) .by[TD_RULE_OWN_STILL] = name
#define OWN_STALL(name) OWN_STILL(name), .by[TD_RULE_OWN_STALL] = name
#define STILL(name) .by[TD_RULE_STILL] = name
#define STALL(name) STILL(name), .by[TD_RULE_STALL] = name

struct found_records {
	struct td_known_changefeeds known;
	struct td_known_changefeed at[TD_RULE_FIRST_UNNAMED];
};

/* Makes one record for each finding. The records must last as long as the core. */
static inline void give_findings(struct td_core *core, struct found_records *records, const struct found *found)
{
	records->known.at = records->at;
	records->known.count = 0;
	core->known = &records->known;
	core->findings = (struct td_findings){.are_of_termination = core->desired.pod_terminating};
	for (unsigned rule = 0; rule < TD_RULE_FIRST_UNNAMED; rule++) {
		if (!found->by[rule] || !found->by[rule][0])
			continue;
		records->at[records->known.count++] = (struct td_known_changefeed){
			.name = (char *)(uintptr_t)found->by[rule], .findings = UINT64_C(1) << rule};
		core->findings.any |= UINT64_C(1) << rule;
	}
}

#endif
