/* See cure.h. */
#include "controller/cure.h"

#include "base/text.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define CURE_MAX 512
#define LOWER_ALNUM "abcdefghijklmnopqrstuvwxyz0123456789"
#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* The first character is checked because kubectl takes a leading dash for an option. */
static bool is_dns_name(const char *name)
{
	size_t len = strspn(name, LOWER_ALNUM "-.");

	return name[len] == '\0' && len < TD_NAME_MAX && strspn(name, LOWER_ALNUM) > 0;
}

const char *td_name_for_command(const char *name)
{
	return name && is_dns_name(name) ? name : "NAME";
}

void td_condition_set(struct td_condition *ret, enum td_condition_status status, const char *reason, const char *format, ...)
{
	char text[2 * sizeof(ret->message)];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	for (char *c = text; *c; c++)
		if ((unsigned char)*c < ' ' || *c == '\x7f')
			*c = ' ';
	*ret = (struct td_condition){.status = status, .reason = reason};
	td_text_format(ret->message, sizeof(ret->message), "%s", text);
}

void td_cure(struct td_condition *condition, const char *cure)
{
	char explanation[sizeof(condition->message)];

	assert(strlen(cure) < CURE_MAX);
	(void)td_text_copy(explanation, sizeof(explanation) - strlen(cure) - 1, condition->message);
	td_text_format(condition->message, sizeof(condition->message), "%s %s", explanation, cure);
}

void td_cure_command(struct td_condition *condition, const char *before, const char *name, const char *after)
{
	char cure[CURE_MAX];

	td_text_format(cure, sizeof(cure), "%s %s%s%s", before, td_name_for_command(name), after[0] ? " " : "", after);
	td_cure(condition, cure);
}

void td_cure_values(struct td_condition *condition, const char *format, ...)
{
	char *values = condition->set;
	va_list args;
	int len;

	va_start(args, format);
	len = vsnprintf(values, sizeof(condition->set), format, args);
	va_end(args);
	/* A truncated text is shorter than len, so it fails this test, too. */
	if (strspn(values, LOWER_ALNUM UPPER "-._/=,\\") != (size_t)len)
		values[0] = '\0';
}
