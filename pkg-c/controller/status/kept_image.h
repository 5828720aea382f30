/* Notices an upgrade that has kept the old image: `helm upgrade --reset-then-reuse-values` keeps a
 * stored image.tag. This module does no I/O. The chart's notes and the kubectl plugin apply the
 * same rule. */
#ifndef TD_CONTROLLER_KEPT_IMAGE_H
#define TD_CONTROLLER_KEPT_IMAGE_H

#include "controller/objects/sidecartemplate.h"

/* If the image's tag is a version below the chart's, appends that and the cure to `message`, a
 * buffer of `size` bytes. Any other tag, and a digest, is the user's own choice. */
void td_kept_image_append(const struct td_sidecartemplate *template, const char *namespace_,
			  char *message, size_t size);

#endif
