/* The framer is what stands between the socket and the JSON parser of the informer. It knows
 * strings and nesting, no more: the parser judges what it cuts out, and the caller what is left of
 * a list.
 *
 * Each byte is looked at once and copied once, whatever the split. A newline within an event is the
 * sign of a torn one: the API server writes none there. Without that, half an event would swallow
 * all that follow. */
#include "kube/framer.h"

#include <ctype.h>

#define REST_MAX 65536

void td_framer_init(struct td_framer *framer, enum td_framer_kind kind, size_t object_max)
{
	*framer = (struct td_framer){.kind = kind};
	td_buf_init(&framer->object, object_max);
	td_buf_init(&framer->rest, REST_MAX);
}

void td_framer_done(struct td_framer *framer)
{
	td_buf_done(&framer->object);
	td_buf_done(&framer->rest);
}

static void look_at(struct td_framer *framer, char byte)
{
	if (framer->is_string) {
		framer->is_string = byte != '"' || framer->is_escaped;
		framer->is_escaped = byte == '\\' && !framer->is_escaped;
	} else if (byte == '"') {
		framer->is_string = true;
	} else if (byte == '{' || byte == '[') {
		framer->depth++;
	} else if (byte == '}' || byte == ']') {
		framer->depth--;
	}
}

static enum td_error_code keep(struct td_buf *buf, const char *bytes, size_t len)
{
	return td_buf_append(buf, bytes, len) ? TD_OK : TD_ERR_TOO_LARGE;
}

/* A byte between the objects. */
static enum td_error_code keep_rest(struct td_framer *framer, char byte)
{
	bool is_separator = isspace((unsigned char)byte) != 0;

	if (framer->kind == TD_FRAMER_EVENTS)
		return is_separator ? TD_OK : TD_ERR_PROTOCOL;
	if (framer->depth == 2 && framer->is_array && (is_separator || byte == ','))
		return TD_OK;
	return framer->depth < 0 ? TD_ERR_PROTOCOL : keep(&framer->rest, &byte, 1);
}

enum td_error_code td_framer_feed(struct td_framer *framer, const char *bytes, size_t len,
				  td_framer_fn on_object, void *userdata)
{
	const int outside = framer->kind == TD_FRAMER_EVENTS ? 0 : 2;
	const char *start = bytes, *end = bytes + len;
	enum td_error_code code = TD_OK;

	for (; bytes < end && code == TD_OK; bytes++) {
		int before = framer->depth;

		look_at(framer, *bytes);
		if (framer->is_inside) {
			if (*bytes == '\n' && framer->kind == TD_FRAMER_EVENTS)
				return TD_ERR_PROTOCOL;
			if (framer->depth > outside)
				continue;
			code = keep(&framer->object, start, (size_t)(bytes + 1 - start));
			if (code == TD_OK)
				code = on_object(framer->object.data, framer->object.len, userdata);
			td_buf_done(&framer->object);
			framer->is_inside = false;
		} else if (framer->depth > before && before == outside &&
			   (framer->is_array || !outside)) {
			framer->is_inside = true;
			start = bytes;
		} else {
			if (framer->depth > before && framer->depth == outside)
				framer->is_array = *bytes == '[';
			code = keep_rest(framer, *bytes);
		}
	}
	return code == TD_OK && framer->is_inside
		       ? keep(&framer->object, start, (size_t)(end - start))
		       : code;
}
