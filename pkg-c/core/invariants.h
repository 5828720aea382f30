/* The relations between the fields of the core. Each unit test and simulation checks them after
 * every call of the core. The released program does not: a sidecar that aborts protects no pod. */
#ifndef TD_CORE_INVARIANTS_H
#define TD_CORE_INVARIANTS_H

#include "core/core_state.h"

/* Returns the first relation that is violated, as its source text, or NULL. */
const char *td_core_broken_invariant(const struct td_core *core);

#endif
