/* Identifies the preStop hook of a pod, so that a fault of the hook can be told from its cure. */
#ifndef TD_API_HOOK_CHECKSUM_H
#define TD_API_HOOK_CHECKSUM_H

#include <jansson.h>
#include <stdint.h>

/* Returns the checksum of a container's image and preStop command: what cksum(1) prints for these
 * words, each followed by a space. The header that names the pod is left out. The kubectl plugin
 * computes the same for the pods that run now, so this must not change. */
uint32_t td_hook_checksum(const json_t *container);

#endif
