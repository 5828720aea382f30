/* Texts as people, and the editors of their systems, write them. */
#include "base/file.h"

#include "base_test.h"

#include <errno.h>

#include <unistd.h>

static char path[] = "/tmp/td-file-XXXXXX";

static int make_file(void **state)
{
	int fd = mkstemp(path);

	(void)state;
	return fd < 0 ? -1 : close(fd);
}

static int remove_file(void **state)
{
	(void)state;
	return unlink(path);
}

static void write_bytes(const void *bytes, size_t len)
{
	FILE *file = fopen(path, "w");

	assert_non_null(file);
	assert_int_equal(fwrite(bytes, 1, len, file), len);
	assert_int_equal(fclose(file), 0);
}

#define BYTES(text) text, sizeof(text) - 1

static void text_is_read_as_it_was_meant(void **state)
{
	static const struct {
		const char *bytes;
		size_t len;
		const char *text; /* NULL: it is none */
	} cases[] = {
		{BYTES("secret"), "secret"},
		{BYTES("12345678 \r\n"), "12345678 "},
		{BYTES("a\nb\n\n"), "a\nb"},
		{BYTES(""), ""},
		{BYTES("\xEF\xBB\xBFsecret\r\n"), "secret"},
		{BYTES("\xEF\xBB\xBF"), ""},
		{BYTES("p\u00e4ss \u20ac\n"), "p\u00e4ss \u20ac"},
		{BYTES("\xFF\xFEs\0e\0\r\0\n\0"), NULL}, /* UTF-16, as PowerShell 5 writes it */
		{BYTES("\xFE\xFF\0s\0e\0\n"), NULL},
		{BYTES("\xFF\xFE\xC6\x5B\x01\x78"), NULL}, /* Chinese in UTF-16, which has no NUL byte */
		{BYTES("s\0e\0"), NULL},		   /* UTF-16 that does not say so */
		{BYTES("p\xE4ss"), NULL},		   /* an older code page */
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_error err;
		char *text;

		write_bytes(cases[i].bytes, cases[i].len);
		text = td_file_read_trimmed(path, &err);
		if (cases[i].text) {
			assert_non_null(text);
			assert_string_equal(text, cases[i].text);
		} else {
			assert_null(text);
			assert_int_equal(err.code, TD_ERR_INVALID);
			assert_non_null(strstr(err.text, path));
			assert_non_null(strstr(err.text, "save it as UTF-8"));
		}
		td_secret_free(text);
	}
}

static void file_that_cannot_be_read_is_an_error(void **state)
{
	static char large[TD_FILE_MAX + 1];
	struct td_error err;
	char *text;

	(void)state;
	assert_null(td_file_read_trimmed("/tmp", &err));
	assert_int_equal(err.code, TD_ERR_SYSTEM);
	assert_null(td_file_read_trimmed("/nope", &err));
	assert_int_equal(err.sys_errno, ENOENT);
	memset(large, 'x', sizeof(large));
	write_bytes(large, sizeof(large));
	assert_null(td_file_read_trimmed(path, &err));
	assert_int_equal(err.code, TD_ERR_TOO_LARGE);
	text = td_file_read(path, TD_PEM_MAX, &err);
	assert_int_equal(strlen(text), sizeof(large));
	td_secret_free(text);
	td_secret_free(NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(text_is_read_as_it_was_meant),
		cmocka_unit_test(file_that_cannot_be_read_is_an_error),
	};

	return cmocka_run_group_tests(tests, make_file, remove_file);
}
