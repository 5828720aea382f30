/* Keeps the status of one DrainRequest at what the core is at: of the report of my pod's end, or of a request that my pod has taken up.
 * There is one writer, this pod's own sidecar, so nothing is compared. Whatever cannot be written changes nothing about the drain. */
#ifndef TD_DRAIN_STATUS_WRITER_H
#define TD_DRAIN_STATUS_WRITER_H

#include "api/context.h"
#include "api/drainrequest.h"

struct td_report;

enum td_telling {
	TD_TELLS_PROGRESS,
	TD_TELLS_END,  /* it is over as things stand: what follows may take that back */
	TD_TELLS_LAST, /* written once more, and then never again */
};

/* creates: the object is a report: make it where it is not there. changed: something was written, or refused; called from the loop. */
struct td_report *td_report_new(const struct td_context *context, bool creates, void (*changed)(void *userdata),
				void *userdata);
struct td_report *td_report_free(struct td_report *report); /* gives up what is under way; returns NULL */

/* What the object of this name shall say from now on. Written when it differs from what it says, phases at once, progress once a second.
 * name: "": no object. uid: another one is another object. core: NULL leaves what is said of the capture. */
void td_report_show(struct td_report *report, const char *name, const char *uid, const struct td_core *core,
		    const struct td_summary *summary, enum td_telling telling);

/* Its last word is written, or has been refused so often that it is not worth waiting for. */
bool td_report_is_done(const struct td_report *report);

/* The API server has refused to make it because the namespace is being deleted. */
bool td_report_namespace_goes(const struct td_report *report);

#endif
