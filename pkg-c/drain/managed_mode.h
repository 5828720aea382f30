/* The driver's only way into managed/. In managed mode, the sidecar stands in for the drain API of
 * a TiCDC that has none (TD_FAMILY_MANAGED). While it is off, surveys and responses stay as they
 * are. */
#ifndef TD_DRAIN_MANAGED_MODE_H
#define TD_DRAIN_MANAGED_MODE_H

#include "managed/managed.h"
#include "view/survey.h"

/* To initialize the struct, set the options, and zero the rest. */
struct td_managed_mode {
	struct td_managed_options options;
	/* NULL while the mode is off. */
	struct td_managed *managed;
};

/* A second call does nothing. */
void td_managed_mode_enable(struct td_managed_mode *mode);
void td_managed_mode_done(struct td_managed_mode *mode);
bool td_managed_mode_is_on(const struct td_managed_mode *mode);

/* Enables the mode, and returns what TiCDC would have responded to a drain request. */
struct td_response td_managed_mode_drain(struct td_managed_mode *mode,
					 const struct td_ticdc_endpoint *through);

/* Makes a survey read the work of all captures, which the schedulers need. */
void td_managed_mode_widen_survey(const struct td_managed_mode *mode,
				  struct td_survey_demand *demand);

/* Passes on a new list of the captures. See td_managed_observe(). */
void td_managed_mode_observe(struct td_managed_mode *mode, const struct td_survey *survey,
			     struct td_peers *peers);

/* Advances a capture's liveness to that in the Lease, because TiCDC does not know of the drain. */
void td_managed_mode_apply_liveness(const struct td_managed_mode *mode, const char *capture,
				    struct td_capture_status *status);

#endif
