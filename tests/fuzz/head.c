/* The head of a request at our ports: refused, or taken apart into what stands in it. */
#include "fuzz.h"
#include "net/http_head.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	const uint8_t *end = memmem(bytes, len, "\r\n\r\n", 4);
	struct td_http_request_head head;
	const char *value;
	char *text;

	if (!end)
		return 0;
	len = (size_t)(end - bytes) + 4;
	text = copy_of(bytes, len);
	if (td_http_request_head_parse(text, len, &head) == 0) {
		must(head.method[0] && head.path[0] == '/' && head.body_len >= 0 && !strpbrk(head.path, " ?\r\n"));
		value = td_http_request_head_find(&head, "Authorization");
		must(!value || (value > text && value + strlen(value) < text + len && !strpbrk(value, "\r\n")));
	}
	free(text);
	return 0;
}
