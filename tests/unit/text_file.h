/* Files that a test gives to the product. */
#ifndef TEXT_FILE_H
#define TEXT_FILE_H

#include "base_test.h"

static inline void write_file(const char *path, const char *text)
{
	FILE *file = fopen(path, "w");

	if (!file) {
		fail_msg("cannot write %s", path);
		return;
	}
	assert_true(fputs(text, file) >= 0);
	/* cppcheck-suppress deallocuse ; it takes the result of fclose for the file */
	assert_int_equal(fclose(file), 0);
}

#endif
