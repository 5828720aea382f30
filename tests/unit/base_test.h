/* What every unit test needs. */
#ifndef BASE_TEST_H
#define BASE_TEST_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* The product never frees what lives as long as its process, so such objects have no destructor. A test passes them, or
 * pointers to them, to this macro. LeakSanitizer then accepts what they still refer to, and reports what they have lost. */
#define KEEP_UNTIL_EXIT(object) keep_copy(&(object), sizeof(typeof(object)))

static inline void keep_copy(const void *object, size_t size)
{
	static void *volatile copies;
	void **copy = malloc(sizeof(*copy) + size);

	assert_non_null(copy);
	copy[0] = copies;
	memcpy(&copy[1], object, size);
	copies = copy;
}

#endif
