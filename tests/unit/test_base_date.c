/* The times of Kubernetes. */
#include "base/date.h"

#include "base_test.h"

static void times_are_written_as_kubernetes_does(void **state)
{
	static const struct {
		int64_t ms;
		const char *plain, *micro;
	} cases[] = {
		{0, "1970-01-01T00:00:00Z", "1970-01-01T00:00:00.000000Z"},
		{1795439918123, "2026-11-23T13:18:38Z", "2026-11-23T13:18:38.123000Z"},
		{951782400000, "2000-02-29T00:00:00Z", "2000-02-29T00:00:00.000000Z"},
		{-1, "1969-12-31T23:59:59Z", "1969-12-31T23:59:59.999000Z"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		char text[TD_TIME_TEXT_MAX];

		td_time_format(cases[i].ms, text);
		assert_string_equal(text, cases[i].plain);
		td_time_format_micro(cases[i].ms, text);
		assert_string_equal(text, cases[i].micro);
	}
}

static void extreme_times_stay_within_their_buffer(void **state)
{
	static const int64_t extremes[] = {INT64_MAX, INT64_MIN, 253402300800000, -62198755200000};

	(void)state;
	for (size_t i = 0; i < COUNT(extremes); i++) {
		char text[TD_TIME_TEXT_MAX];

		td_time_format(extremes[i], text);
		assert_true(strlen(text) < sizeof(text));
		td_time_format_micro(extremes[i], text);
		assert_true(strlen(text) < sizeof(text));
	}
}

static void times_of_kubernetes_are_read(void **state)
{
	static const struct {
		const char *text;
		int64_t ms;
	} cases[] = {
		{"1970-01-01T00:00:00Z", 0},
		{"2026-11-23T13:18:38Z", 1795439918000},
		{"2024-02-29T00:00:00Z", 1709164800000},
		{"1969-12-31T23:59:59Z", -1000},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		int64_t ms = 1;

		assert_true(td_time_parse(cases[i].text, &ms));
		assert_true(ms == cases[i].ms);
	}
}

static void other_times_are_refused(void **state)
{
	static const char *const texts[] = {
		"",
		"2026-11-23",
		"2026-11-23T13:18:38",
		"2026-11-23 13:18:38Z",
		"2026-11-23T13:18:38z",
		"2026-11-23T13:18:38.123000Z",
		"2026-11-23T13:18:38Z ",
		"2026-11-23T13:18:38+02:00",
		"2026-13-23T13:18:38Z",
		"2026-00-23T13:18:38Z",
		"2026-11-31T13:18:38Z",
		"2025-02-29T13:18:38Z",
		"2026-11-00T13:18:38Z",
		"2026-11-23T24:00:00Z",
		"2026-11-23T13:60:38Z",
		"2026-11-23T13:18:60Z",
		"+026-11-23T13:18:38Z",
		" 026-11-23T13:18:38Z",
		"2026-1-23T13:18:38Z",
		NULL,
	};

	(void)state;
	for (size_t i = 0; i < COUNT(texts); i++) {
		int64_t ms = 7;

		assert_false(td_time_parse(texts[i], &ms));
		assert_int_equal(ms, 7);
	}
}

static void a_time_with_a_zone_is_read(void **state)
{
	static const struct {
		const char *text;
		int64_t ms;
	} cases[] = {
		{"2027-01-02T03:04:05Z", 0},	      {"2027-01-02t03:04:05z", 0},
		{"2027-01-02 11:04:05+08:00", 0},     {"2027-01-01T21:34:05-0530", 0},
		{"2027-01-02T03:04:05.5-00:00", 500}, {"2027-01-02T03:04:05.123999999Z", 123},
		{"2027-01-02 11:04:05+08", 0},	      {"2027-01-02 11:04:05.089 +08:00", 89},
		{"2027-01-02T03:04:05 Z", 0},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		int64_t ms;

		assert_true(td_time_parse_zoned(cases[i].text, &ms));
		assert_int_equal(ms, 1798859045000 + cases[i].ms);
	}
}

static void a_time_without_a_valid_zone_is_refused(void **state)
{
	static const char *const ends[] = {"",	   ".",	    ".Z",     "ZZ",	"Z ",	  "+",	     "+8",  "+080",
					   "+08:", "+08:0", "+24:00", "-80:00", "+08:60", "+08:000", "UTC", "+08:00Z"};

	(void)state;
	for (size_t i = 0; i < COUNT(ends); i++) {
		char text[64];
		int64_t ms;

		(void)snprintf(text, sizeof(text), "2027-01-02T03:04:05%s", ends[i]);
		if (td_time_parse_zoned(text, &ms))
			fail_msg("%s", text);
	}
}

static void what_is_written_is_read_back(void **state)
{
	(void)state;
	for (int64_t ms = -100000000000; ms < 4000000000000; ms += 7919999000) {
		char text[TD_TIME_TEXT_MAX];
		int64_t back;

		td_time_format(ms, text);
		assert_true(td_time_parse(text, &back));
		assert_true(back == ms);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(times_are_written_as_kubernetes_does),
		cmocka_unit_test(extreme_times_stay_within_their_buffer),
		cmocka_unit_test(times_of_kubernetes_are_read),
		cmocka_unit_test(other_times_are_refused),
		cmocka_unit_test(a_time_with_a_zone_is_read),
		cmocka_unit_test(a_time_without_a_valid_zone_is_refused),
		cmocka_unit_test(what_is_written_is_read_back),
	};

	return cmocka_run_group_tests_name("base/text", tests, NULL, NULL);
}
