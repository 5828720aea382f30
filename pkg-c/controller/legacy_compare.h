/* Pods of release 0.2 have a mark that changes with each new image. Whether such a pod has all of a template's text all the same is told by comparing the
 * two: then a new image is enough, and TiCDC need not restart. */
#ifndef TD_CONTROLLER_LEGACY_COMPARE_H
#define TD_CONTROLLER_LEGACY_COMPARE_H

#include <jansson.h>
#include <stdbool.h>

/* template, pod: whole objects. The API server adds to a pod what the template leaves out, so the pod may have more. Not compared: the image, when it is
 * pulled, probes, and the options that the settings file overrides. */
bool td_template_is_alike(const json_t *template, const json_t *pod);

#endif
