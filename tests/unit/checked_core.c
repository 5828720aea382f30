/* Checks the core's invariants after each call that can change it. The linker puts these functions in the place of the
 * core's own, in every unit test and simulation. */
#include "core/core.h"
#include "core/invariants.h"
#include "core/states.h"

#include <stdio.h>
#include <stdlib.h>

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker chooses these names */
#define WRAP(function) typeof(function) __real_##function, __wrap_##function

WRAP(td_core_init);
WRAP(td_core_set_desired);
WRAP(td_core_capture_restarted);
WRAP(td_core_handle_response);
WRAP(td_core_next_request);

static void check(const struct td_core *core)
{
	const char *broken = td_core_broken_invariant(core);

	if (!broken)
		return;
	(void)printf("FAILED: in the state %s, the core breaks its invariant %s\n", td_state_name(core->state), broken);
	(void)fflush(stdout);
	abort();
}

void __wrap_td_core_init(struct td_core *core, const struct td_core_snapshot *snapshot, int64_t now_ms)
{
	__real_td_core_init(core, snapshot, now_ms);
	check(core);
}

void __wrap_td_core_set_desired(struct td_core *core, const struct td_desired *desired, int64_t now_ms)
{
	__real_td_core_set_desired(core, desired, now_ms);
	check(core);
}

void __wrap_td_core_capture_restarted(struct td_core *core, int64_t now_ms)
{
	__real_td_core_capture_restarted(core, now_ms);
	check(core);
}

void __wrap_td_core_handle_response(struct td_core *core, const struct td_response *response, int64_t now_ms)
{
	__real_td_core_handle_response(core, response, now_ms);
	check(core);
}

bool __wrap_td_core_next_request(struct td_core *core, int64_t now_ms, struct td_request *ret)
{
	bool has_request = __real_td_core_next_request(core, now_ms, ret);

	check(core);
	return has_request;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
