/* Copies the values that the client for TiCDC only lends, so that a reading can keep them. Only
 * view.c includes this header. */
#ifndef TD_VIEW_COPIES_H
#define TD_VIEW_COPIES_H

#include "ticdc/client.h"

/* The owner of the copies, which are freed together. The struct starts zeroed. */
struct td_copies {
	void **blocks;
	size_t count;
};

void td_copies_done(struct td_copies *copies);

/* None of these returns NULL, not even for an empty value. */
void *td_copy(struct td_copies *copies, const void *value, size_t size);
const struct td_changefeed *td_copy_changefeeds(struct td_copies *copies,
						const struct td_changefeed *changefeeds,
						size_t count);
const struct td_capture_load *td_copy_load(struct td_copies *copies,
					   const struct td_capture_load *load);

#endif
