/* Which series of inventories show a move that cannot close. */
#include "health/unclosed_moves.h"

#include "base_test.h"

#define READS 4

static void only_a_lasting_move_beside_a_sink_that_falls_behind_is_unclosed(void **)
{
	/* The reads are a second apart, and all times are in seconds. */
	static const struct {
		const char *name;
		int resolved_s[READS], tables_s[READS];
		uint32_t begun[READS], unfinished;
		bool is_unclosed;
	} cases[] = {
		{"a hang", {12, 13, 14, 15}, {10, 10, 10, 10}, {5, 5, 5, 5}, 5, true},
		{"a hang amid further moves", {12, 13, 14, 15}, {10, 10, 10, 10}, {50, 55, 58, 59}, 40, true},
		{"a backlog", {12, 13, 14, 15}, {10, 10, 11, 11}, {5, 5, 5, 5}, 5, true},
		{"a hang without moves", {12, 13, 14, 15}, {10, 10, 10, 10}, {5, 5, 5, 5}, 0, false},
		{"a slow scan, or a hold", {10, 10, 10, 10}, {10, 10, 10, 10}, {5, 5, 5, 5}, 5, false},
		{"the end of a slow scan", {11, 11, 11, 30}, {10, 10, 10, 10}, {5, 5, 5, 5}, 5, false},
		{"an earlier end of that scan", {11, 11, 30, 31}, {10, 10, 10, 10}, {5, 5, 5, 5}, 5, false},
		{"a steady lag", {18, 19, 20, 21}, {10, 11, 12, 13}, {5, 5, 5, 5}, 5, false},
		{"quick moves beside a long transaction", {12, 13, 14, 15}, {10, 10, 10, 10}, {10, 20, 30, 40}, 10, false},
		{"a new maintainer", {12, 13, 14, 15}, {10, 10, 10, 10}, {50, 50, 5, 5}, 5, false},
		{"no checkpoint", {12, 13, 14, 15}, {0, 0, 0, 0}, {5, 5, 5, 5}, 5, false},
		{"no resolved time", {0, 0, 0, 0}, {10, 10, 10, 10}, {5, 5, 5, 5}, 5, false},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct td_unclosed_moves moves = {0};

		for (int read = 0; read < READS; read++) {
			const struct td_move_reading reading = {.began_ms = 1000 * (read + 1),
								.resolved_wall_ms = 1000 * cases[i].resolved_s[read],
								.tables_wall_ms = 1000 * cases[i].tables_s[read],
								.begun = cases[i].begun[read],
								.unfinished = cases[i].unfinished};

			td_unclosed_moves_observe(&moves, &reading);
		}
		if ((moves.shown_ms != 0) != cases[i].is_unclosed)
			fail_msg("%s", cases[i].name);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_lasting_move_beside_a_sink_that_falls_behind_is_unclosed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
