/* Files that a test gives to the product. */
#ifndef TEXT_FILE_H
#define TEXT_FILE_H

#include "base_test.h"

static inline void write_file(const char *path, const char *text)
{
	FILE *file = fopen(path, "w");

	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
}

#endif
