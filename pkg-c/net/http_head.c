/* Splits a request head in place into its request line and its headers.
 *
 * HTTP/1.0 is rejected, because its clients would take an aborted response for a complete one.
 * Chunked request bodies are rejected, too, because no client needs them. */
#include "net/http_head.h"

#include "base/text.h"

#include <string.h>

/* The value of body_len until a Content-Length header has been parsed. */
#define LENGTH_UNKNOWN (-1)

/* Removes the first line from *rest, which must contain a CRLF. Returns the line, or NULL if it
 * contains a lone CR or LF. */
static char *take_line(char **rest)
{
	char *line = *rest;
	char *end = strstr(line, "\r\n");

	end[0] = end[1] = '\0';
	*rest = end + 2;
	return line[strcspn(line, "\r\n")] == '\0' ? line : NULL;
}

static int parse_request_line(char *line, struct td_http_request_head *head)
{
	char *target = strchr(line, ' ');
	char *version = target ? strchr(target + 1, ' ') : NULL;

	if (!version || target == line || target[1] != '/')
		return 400;
	*target++ = '\0';
	*version++ = '\0';
	target[strcspn(target, "?")] = '\0';
	head->method = line;
	head->path = target;
	return strcmp(version, "HTTP/1.1") == 0 ? 0 : 505;
}

/* Returns the value of a "Name: value" line, or NULL if the header has another name. */
static const char *header_value(const char *line, const char *name)
{
	size_t len = strlen(name);

	if (strncasecmp(line, name, len) != 0 || line[len] != ':')
		return NULL;
	line += len + 1;
	return line + strspn(line, " \t");
}

/* Returns 0, or 400 if the length is invalid or the request has already stated a length. */
static int parse_content_length(const char *value, struct td_http_request_head *head)
{
	if (head->body_len != LENGTH_UNKNOWN)
		return 400;
	return td_parse_int64(value, 0, INT64_MAX, &head->body_len) ? 0 : 400;
}

static int parse_header(char *line, struct td_http_request_head *head)
{
	size_t name_len = strcspn(line, ": \t");
	size_t len = strlen(line);
	const char *value;

	if (name_len == 0 || line[name_len] != ':')
		return 400;
	while (line[len - 1] == ' ' || line[len - 1] == '\t')
		line[--len] = '\0';
	value = header_value(line, "Content-Length");
	if (value)
		return parse_content_length(value, head);
	if (header_value(line, "Transfer-Encoding"))
		return 411;
	value = header_value(line, "Connection");
	if (value && strcasestr(value, "close"))
		head->closes_connection = true;
	return 0;
}

int td_http_request_head_parse(char *text, size_t len, struct td_http_request_head *ret)
{
	char *line;
	int status;

	*ret = (struct td_http_request_head){.body_len = LENGTH_UNKNOWN, .end = text + len};
	if (strlen(text) != len)
		return 400;
	line = take_line(&text);
	status = line ? parse_request_line(line, ret) : 400;
	ret->headers = text;
	while (status == 0 && text + 2 < ret->end) {
		line = take_line(&text);
		status = line ? parse_header(line, ret) : 400;
	}
	if (ret->body_len == LENGTH_UNKNOWN)
		ret->body_len = 0;
	return status;
}

const char *td_http_request_head_find(const struct td_http_request_head *head, const char *name)
{
	for (const char *line = head->headers; line < head->end; line += strlen(line) + 1) {
		const char *value = header_value(line, name);

		if (value)
			return value;
	}
	return NULL;
}
