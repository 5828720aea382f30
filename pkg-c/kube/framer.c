/* Finds the boundaries of JSON objects by tracking only strings and nesting. The JSON parser
 * validates each object later. Each byte is scanned once and copied once, however the input is
 * split into chunks. */
#include "kube/framer.h"

#include <ctype.h>

/* The size limit for the parts of a list response outside the array "items", such as "metadata". */
#define REST_MAX 65536
/* The nesting depth of a list's items: inside the list object, and inside its array. */
#define ITEMS_DEPTH 2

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

static void track_nesting(struct td_framer *framer, char byte)
{
	if (framer->in_string) {
		framer->in_string = byte != '"' || framer->after_backslash;
		framer->after_backslash = byte == '\\' && !framer->after_backslash;
	} else if (byte == '"') {
		framer->in_string = true;
	} else if (byte == '{' || byte == '[') {
		framer->depth++;
	} else if (byte == '}' || byte == ']') {
		framer->depth--;
	}
}

static enum td_error_code append(struct td_buf *buf, const char *bytes, size_t len)
{
	return td_buf_append(buf, bytes, len) ? TD_OK : TD_ERR_TOO_LARGE;
}

/* Handles a byte that is not part of an event or an item. */
static enum td_error_code handle_outer_byte(struct td_framer *framer, char byte)
{
	bool is_space = isspace((unsigned char)byte) != 0;
	bool is_between_items = framer->depth == ITEMS_DEPTH && framer->in_array;

	if (framer->kind == TD_FRAMER_EVENTS)
		return is_space ? TD_OK : TD_ERR_PROTOCOL;
	if (is_between_items && (is_space || byte == ','))
		return TD_OK;
	if (framer->depth < 0)
		return TD_ERR_PROTOCOL;
	return append(&framer->rest, &byte, 1);
}

/* Appends the last bytes of the current object, and passes the object to on_object. */
static enum td_error_code emit_object(struct td_framer *framer, const char *bytes, size_t len,
				      td_framer_fn on_object, void *userdata)
{
	enum td_error_code code = append(&framer->object, bytes, len);

	if (code == TD_OK)
		code = on_object(framer->object.data, framer->object.len, userdata);
	td_buf_done(&framer->object);
	framer->in_object = false;
	return code;
}

enum td_error_code td_framer_feed(struct td_framer *framer, const char *bytes, size_t len,
				  td_framer_fn on_object, void *userdata)
{
	const bool is_watch = framer->kind == TD_FRAMER_EVENTS;
	const int outer_depth = is_watch ? 0 : ITEMS_DEPTH;
	enum td_error_code code = TD_OK;
	size_t start = 0;

	for (size_t i = 0; i < len && code == TD_OK; i++) {
		int old_depth = framer->depth;
		bool opens, starts_object;

		track_nesting(framer, bytes[i]);
		opens = framer->depth > old_depth;
		starts_object = opens && old_depth == outer_depth && (is_watch || framer->in_array);
		if (framer->in_object) {
			/* A newline ends a watch event. If it comes before the closing brace, the
			 * event was truncated. Fail, or all later events would be read as part of
			 * it. */
			if (is_watch && bytes[i] == '\n')
				return TD_ERR_PROTOCOL;
			if (framer->depth <= outer_depth)
				code = emit_object(framer, bytes + start, i + 1 - start, on_object,
						   userdata);
		} else if (starts_object) {
			framer->in_object = true;
			start = i;
		} else {
			if (opens && framer->depth == outer_depth)
				framer->in_array = bytes[i] == '[';
			code = handle_outer_byte(framer, bytes[i]);
		}
	}
	if (code == TD_OK && framer->in_object)
		return append(&framer->object, bytes + start, len - start);
	return code;
}
