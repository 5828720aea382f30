/* See http_head.h. Two things of HTTP are refused that nobody needs here and that would make an
 * answer or its end ambiguous: HTTP/1.0, to whose clients an answer that breaks off looks whole,
 * and bodies in chunks. */
#include "net/http_head.h"

#include "base/text.h"

#include <string.h>

/* Cuts the first line off *rest, where one is known to be. NULL: there is half a line end in it. */
static char *take_line(char **rest)
{
	char *line = *rest, *end = strstr(line, "\r\n");

	end[0] = end[1] = '\0';
	*rest = end + 2;
	return line[strcspn(line, "\r\n")] == '\0' ? line : NULL;
}

static int parse_request_line(char *line, struct td_http_request_head *head)
{
	char *target = strchr(line, ' '), *version = target ? strchr(target + 1, ' ') : NULL;

	if (!version || target == line || target[1] != '/')
		return 400;
	*target++ = *version++ = '\0';
	target[strcspn(target, "?")] = '\0';
	head->method = line;
	head->path = target;
	return strcmp(version, "HTTP/1.1") == 0 ? 0 : 505;
}

/* The value of a line "Name: value" if that is its name. */
static const char *value_of(const char *line, const char *name)
{
	size_t len = strlen(name);

	return strncasecmp(line, name, len) == 0 && line[len] == ':'
		       ? line + len + 1 + strspn(line + len + 1, " \t")
		       : NULL;
}

static int parse_header(char *line, struct td_http_request_head *head)
{
	size_t name_len = strcspn(line, ": \t"), len = strlen(line);
	const char *value;

	if (name_len == 0 || line[name_len] != ':')
		return 400;
	while (line[len - 1] == ' ' || line[len - 1] == '\t')
		line[--len] = '\0';
	if ((value = value_of(line, "Content-Length")) != NULL)
		return head->body_len < 0 && td_parse_int64(value, 0, INT64_MAX, &head->body_len)
			       ? 0
			       : 400;
	if (value_of(line, "Transfer-Encoding"))
		return 411;
	if ((value = value_of(line, "Connection")) != NULL && strcasestr(value, "close"))
		head->last = true;
	return 0;
}

int td_http_request_head_parse(char *text, size_t len, struct td_http_request_head *ret)
{
	char *line;
	int status;

	*ret = (struct td_http_request_head){.body_len = -1, .end = text + len};
	if (strlen(text) != len)
		return 400;
	line = take_line(&text);
	status = line ? parse_request_line(line, ret) : 400;
	ret->headers = text;
	while (status == 0 && text + 2 < ret->end) {
		line = take_line(&text);
		status = line ? parse_header(line, ret) : 400;
	}
	if (ret->body_len < 0)
		ret->body_len = 0;
	return status;
}

const char *td_http_request_head_find(const struct td_http_request_head *head, const char *name)
{
	for (const char *line = head->headers; line < head->end; line += strlen(line) + 1) {
		const char *value = value_of(line, name);

		if (value)
			return value;
	}
	return NULL;
}
