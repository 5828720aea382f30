/* Who writes a DrainRequest's status, and what: the table of cases. */
#include "base/hash.h"
#include "core/core_state.h"
#include "reports/write_policy.h"

#include "base_test.h"

#define ME "ticdc-0"
#define OTHER "ticdc-2"

/* What the object says. */
enum object {
	MISSING,
	NO_STATUS,
	BY_SIDECAR,
	BY_SIDECAR_CLOSED,
	WANTED,
	BY_ME,
	BY_ME_PROVISIONAL,
	BY_OTHER,
	BY_OTHER_PROVISIONAL,
	BY_OTHER_FINAL,
	OBJECT_COUNT
};

/* What else is so. Without a flag the object is a report, and the drain is in progress. */
enum {
	REQUEST = 1,
	OUTDATED = 2,
	HAS_WRITTEN = 4,
	UNCHANGED = 8,
	PROVISIONAL = 16,
	FINAL = 32,
	GONE = 64,
	DRAINED = 128,
	FLAGS_END = 256
};

struct row {
	const char *what;
	enum object object;
	enum td_access access;
	int flags;
	enum td_write decision;
};

static enum td_write decide(const char *helper, enum object kind, enum td_access access, int flags)
{
	static const struct {
		enum td_remote_drain_state help;
		const char *helper;
		bool is_over, has_end_mark;
	} objects[OBJECT_COUNT] = {
		[BY_SIDECAR_CLOSED] = {TD_HELP_NONE, NULL, true, true},
		[WANTED] = {TD_HELP_WANTED, NULL, false, false},
		[BY_ME] = {TD_HELP_GIVEN, ME, false, false},
		[BY_ME_PROVISIONAL] = {TD_HELP_GIVEN, ME, true, false},
		[BY_OTHER] = {TD_HELP_GIVEN, OTHER, false, false},
		[BY_OTHER_PROVISIONAL] = {TD_HELP_GIVEN, OTHER, true, false},
		[BY_OTHER_FINAL] = {TD_HELP_GIVEN, OTHER, true, true},
	};
	struct td_drainrequest object = {.has_status = kind != NO_STATUS,
					 .is_drained = flags & DRAINED,
					 .help = objects[kind].help,
					 .helper = objects[kind].helper ? td_hash_string(objects[kind].helper) : 0,
					 .is_finished = objects[kind].is_over,
					 .has_finished_annotation = objects[kind].has_end_mark};
	struct td_write_input input = {.object = kind == MISSING ? NULL : &object,
				       .helper = helper,
				       .access = access,
				       .is_outdated = flags & OUTDATED,
				       .has_written = flags & HAS_WRITTEN,
				       .is_unchanged = flags & UNCHANGED,
				       .is_pod_gone = flags & GONE};

	if (!(flags & REQUEST))
		(void)strcpy(object.report_of, "uid");
	if (flags & (PROVISIONAL | FINAL))
		input.finality = flags & FINAL ? TD_FINAL : TD_PROVISIONAL;
	return td_write_decide(&input);
}

static void check(const char *helper, const struct row *rows, size_t count)
{
	for (const struct row *row = rows; row < rows + count; row++)
		if (decide(helper, row->object, row->access, row->flags) != row->decision)
			fail_msg("%s", row->what);
}

static void the_pods_own_sidecar(void **state)
{
	static const struct row rows[] = {
		{"begins a report at once", MISSING, TD_ACCESS_UNKNOWN, 0, TD_WRITE_STATUS},
		{"fills a report that a user created", NO_STATUS, TD_ACCESS_UNKNOWN, 0, TD_WRITE_STATUS},
		{"goes on after its restart", BY_SIDECAR, TD_ACCESS_UNKNOWN, 0, TD_WRITE_STATUS},
		{"calls for help", BY_SIDECAR, TD_ACCESS_REFUSED, HAS_WRITTEN, TD_WRITE_HELP_WANTED},
		{"calls for help only once", WANTED, TD_ACCESS_REFUSED, HAS_WRITTEN, TD_WRITE_NOTHING},
		{"keeps the call after its restart", WANTED, TD_ACCESS_UNKNOWN, 0, TD_WRITE_NOTHING},
		{"withdraws the call", WANTED, TD_ACCESS_WORKS, HAS_WRITTEN, TD_WRITE_STATUS},
		{"says that no help came", WANTED, TD_ACCESS_UNPROVEN, FINAL, TD_WRITE_STATUS},
		{"leaves the report to its helper", BY_OTHER, TD_ACCESS_REFUSED, HAS_WRITTEN, TD_WRITE_NOTHING},
		{"also after its restart", BY_OTHER, TD_ACCESS_UNKNOWN, 0, TD_WRITE_NOTHING},
		{"also at the end, if it knows less", BY_OTHER_PROVISIONAL, TD_ACCESS_UNPROVEN, FINAL, TD_WRITE_NOTHING},
		{"takes the report back", BY_OTHER, TD_ACCESS_WORKS, 0, TD_WRITE_STATUS},
		{"also after a helper's failure", BY_OTHER_PROVISIONAL, TD_ACCESS_WORKS, 0, TD_WRITE_STATUS},
		{"but keeps a helper's proof", BY_OTHER_PROVISIONAL, TD_ACCESS_WORKS, DRAINED, TD_WRITE_NOTHING},
		{"until it has its own", BY_OTHER_PROVISIONAL, TD_ACCESS_WORKS, DRAINED | FINAL, TD_WRITE_STATUS},
		{"keeps what it closed before its restart", BY_SIDECAR_CLOSED, TD_ACCESS_WORKS, 0, TD_WRITE_NOTHING},
		{"reopens it for a later process", BY_SIDECAR_CLOSED, TD_ACCESS_UNKNOWN, OUTDATED, TD_WRITE_STATUS},
		{"corrects a closure during its drain", BY_SIDECAR_CLOSED, TD_ACCESS_WORKS, HAS_WRITTEN, TD_WRITE_STATUS},
		{"but not after a forced deletion", BY_SIDECAR_CLOSED, TD_ACCESS_WORKS, HAS_WRITTEN | GONE,
		 TD_WRITE_NOTHING},
		{"nor if that report is about another process", BY_OTHER_FINAL, TD_ACCESS_WORKS, OUTDATED | GONE,
		 TD_WRITE_NOTHING},
		{"until it is done", BY_SIDECAR_CLOSED, TD_ACCESS_WORKS, HAS_WRITTEN | GONE | FINAL, TD_WRITE_STATUS},
		{"the same if a helper has closed it", BY_OTHER_FINAL, TD_ACCESS_WORKS, GONE | PROVISIONAL,
		 TD_WRITE_NOTHING},
		{"and its last status corrects that", BY_OTHER_FINAL, TD_ACCESS_WORKS, GONE | FINAL, TD_WRITE_STATUS},
		{"never reopens a request", BY_SIDECAR_CLOSED, TD_ACCESS_WORKS, REQUEST | HAS_WRITTEN, TD_WRITE_NOTHING},
		{"nor a helper's request", BY_OTHER_PROVISIONAL, TD_ACCESS_WORKS, REQUEST, TD_WRITE_NOTHING},
	};

	(void)state;
	check(NULL, rows, COUNT(rows));
}

static void a_helper(void **state)
{
	static const struct row rows[] = {
		{"waits for TiCDC's first response", MISSING, TD_ACCESS_UNKNOWN, 0, TD_WRITE_NOTHING},
		{"begins a report", MISSING, TD_ACCESS_UNPROVEN, 0, TD_WRITE_STATUS},
		{"reports a pod that went without a report", MISSING, TD_ACCESS_UNKNOWN, FINAL, TD_WRITE_STATUS},
		{"takes over from an absent sidecar", BY_SIDECAR, TD_ACCESS_WORKS, UNCHANGED, TD_WRITE_STATUS},
		{"but not while it knows nothing", BY_SIDECAR, TD_ACCESS_UNKNOWN, UNCHANGED | FINAL, TD_WRITE_NOTHING},
		{"yields to a sidecar that writes", BY_SIDECAR, TD_ACCESS_WORKS, HAS_WRITTEN, TD_WRITE_STEP_BACK},
		{"takes over from an absent helper", BY_OTHER, TD_ACCESS_WORKS, UNCHANGED, TD_WRITE_STATUS},
		{"also after that helper's result", BY_OTHER_PROVISIONAL, TD_ACCESS_WORKS, UNCHANGED, TD_WRITE_STATUS},
		{"yields to a faster helper", BY_OTHER, TD_ACCESS_WORKS, 0, TD_WRITE_STEP_BACK},
		{"also when the pod is gone", BY_OTHER, TD_ACCESS_WORKS, FINAL, TD_WRITE_STEP_BACK},
		{"answers a call for help", WANTED, TD_ACCESS_WORKS, 0, TD_WRITE_STATUS},
		{"but not before TiCDC serves it", WANTED, TD_ACCESS_UNPROVEN, UNCHANGED, TD_WRITE_NOTHING},
		{"nor if TiCDC refuses it", WANTED, TD_ACCESS_REFUSED, UNCHANGED, TD_WRITE_NOTHING},
		{"says that no help worked", WANTED, TD_ACCESS_UNPROVEN, PROVISIONAL, TD_WRITE_STATUS},
		{"goes on writing", BY_ME, TD_ACCESS_UNPROVEN, 0, TD_WRITE_STATUS},
		{"takes back a provisional result", BY_ME_PROVISIONAL, TD_ACCESS_WORKS, 0, TD_WRITE_STATUS},
		{"calls for another helper", BY_ME, TD_ACCESS_REFUSED, 0, TD_WRITE_HELP_WANTED},
		{"calls for none when the pod is gone", BY_ME, TD_ACCESS_REFUSED, FINAL, TD_WRITE_STATUS},
		{"keeps the sidecar's final status", BY_SIDECAR_CLOSED, TD_ACCESS_WORKS, UNCHANGED, TD_WRITE_STEP_BACK},
		{"unless it is of an earlier process", BY_SIDECAR_CLOSED, TD_ACCESS_WORKS, OUTDATED, TD_WRITE_STATUS},
		{"keeps a helper's final status", BY_OTHER_FINAL, TD_ACCESS_WORKS, UNCHANGED, TD_WRITE_STEP_BACK},
		{"never reopens a request", BY_ME_PROVISIONAL, TD_ACCESS_WORKS, REQUEST, TD_WRITE_STEP_BACK},
	};

	(void)state;
	check(ME, rows, COUNT(rows));
}

/* So two helpers cannot take a report from each other by turns. */
static void no_helper_replaces_a_helper_that_has_written_since(void **state)
{
	(void)state;
	for (int flags = 0; flags < FLAGS_END; flags++)
		for (int access = TD_ACCESS_UNKNOWN; access <= TD_ACCESS_REFUSED; access++)
			for (int object = BY_OTHER; object <= BY_OTHER_FINAL; object++)
				assert_int_equal(decide(ME, (enum object)object, (enum td_access)access, flags & ~UNCHANGED),
						 TD_WRITE_STEP_BACK);
}

static void access_follows_from_what_ticdc_has_answered(void **state)
{
	static const struct {
		enum td_core_state state;
		int64_t age_ms;
		bool has_answers, drain_call_fails;
		enum td_access access;
	} cases[] = {
		{TD_STATE_IDLE, 60000, true, false, TD_ACCESS_UNKNOWN},
		{TD_STATE_IDENTIFYING, 14999, false, false, TD_ACCESS_UNKNOWN},
		{TD_STATE_IDENTIFYING, 15000, false, false, TD_ACCESS_UNPROVEN},
		{TD_STATE_ASKING, 0, false, false, TD_ACCESS_UNPROVEN},
		{TD_STATE_ASKING, 0, true, false, TD_ACCESS_WORKS},
		{TD_STATE_MOVING, 0, true, false, TD_ACCESS_WORKS},
		{TD_STATE_MOVING, 0, true, true, TD_ACCESS_UNPROVEN},
		{TD_STATE_EMPTY, 0, true, true, TD_ACCESS_WORKS},
		{TD_STATE_TIMED_OUT, 0, true, true, TD_ACCESS_WORKS},
		{TD_STATE_UNRESPONSIVE, 0, false, false, TD_ACCESS_UNPROVEN},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_core core = {.state = cases[i].state};

		core.polls[TD_REQUEST_COUNTS].fresh_ms = cases[i].has_answers;
		core.polls[TD_REQUEST_DRAIN].fresh_ms = cases[i].has_answers;
		core.polls[TD_REQUEST_DRAIN].failing_ms = cases[i].drain_call_fails;
		assert_int_equal(td_access_of(&core, &(struct td_drain_status){0}, cases[i].age_ms), cases[i].access);
		assert_int_equal(td_access_of(&core, &(struct td_drain_status){.wants_help = true}, 0), TD_ACCESS_REFUSED);
	}
}

/* While it waits for a drained pod to stop, a sidecar sends no drain call. So it cannot know yet
 * whether TiCDC accepts its password. */
static void a_helper_stays_until_ticdc_has_accepted_a_drain_call_of_the_pods_own_sidecar(void **state)
{
	const struct td_drainrequest object = {.has_status = true, .help = TD_HELP_GIVEN};
	struct td_core core = {.state = TD_STATE_ASKING};
	struct td_write_input input = {.object = &object};

	(void)state;
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	input.access = td_access_of(&core, &(struct td_drain_status){0}, 60000);
	assert_int_equal(td_write_decide(&input), TD_WRITE_NOTHING);
	core.polls[TD_REQUEST_DRAIN].fresh_ms = 60000;
	input.access = td_access_of(&core, &(struct td_drain_status){0}, 60000);
	assert_int_equal(td_write_decide(&input), TD_WRITE_STATUS);
}

/* The real drain call waits for the guard, and until the tables of the pod's maintainers have left. */
static void a_helper_takes_the_report_once_ticdc_has_accepted_its_probe_of_the_drain(void **state)
{
	static const struct {
		enum td_family family;
		bool has_probed, probe_fails, drain_call_fails;
		enum td_write write;
	} cases[] = {
		{TD_FAMILY_NATIVE, true, false, false, TD_WRITE_STATUS},
		{TD_FAMILY_NATIVE, false, false, false, TD_WRITE_NOTHING},
		{TD_FAMILY_NATIVE, true, true, false, TD_WRITE_NOTHING},
		{TD_FAMILY_NATIVE, true, false, true, TD_WRITE_NOTHING},
		{TD_FAMILY_CLASSIC, true, false, false, TD_WRITE_NOTHING}, /* its status alone shows that family */
	};
	const struct td_drainrequest object = {.has_status = true, .help = TD_HELP_WANTED};
	struct td_write_input input = {.object = &object, .helper = "ticdc-0"};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_core core = {.state = TD_STATE_ASKING, .family = cases[i].family};

		core.polls[TD_REQUEST_FAMILY].fresh_ms = cases[i].has_probed;
		core.polls[TD_REQUEST_FAMILY].failing_ms = cases[i].probe_fails;
		core.polls[TD_REQUEST_DRAIN].failing_ms = cases[i].drain_call_fails;
		input.access = td_access_of(&core, &(struct td_drain_status){0}, 60000);
		assert_int_equal(td_write_decide(&input), cases[i].write);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_pods_own_sidecar),
		cmocka_unit_test(a_helper),
		cmocka_unit_test(no_helper_replaces_a_helper_that_has_written_since),
		cmocka_unit_test(access_follows_from_what_ticdc_has_answered),
		cmocka_unit_test(a_helper_stays_until_ticdc_has_accepted_a_drain_call_of_the_pods_own_sidecar),
		cmocka_unit_test(a_helper_takes_the_report_once_ticdc_has_accepted_its_probe_of_the_drain),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
