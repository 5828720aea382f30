/* Splits a JSON stream into the events of a watch or the items of a list, so that only one object
 * is in memory at a time. The input may arrive in chunks of any size. The framer does no I/O. */
#ifndef TD_KUBE_FRAMER_H
#define TD_KUBE_FRAMER_H

#include "base/buf.h"
#include "base/error.h"

enum td_framer_kind {
	/* A watch: {...}\n{...}\n */
	TD_FRAMER_EVENTS,
	/* A list: {"metadata":{...},"items":[{...},{...}]} */
	TD_FRAMER_ITEMS
};

struct td_framer {
	enum td_framer_kind kind;
	/* The number of open braces and brackets. */
	int depth;
	bool in_string;
	bool after_backslash;
	/* True while the framer is inside an array of the list response, such as "items". */
	bool in_array;
	/* True while the framer is inside the JSON object of a watch event or a list item. */
	bool in_object;
	/* The beginning of the current watch event or list item, collected from earlier chunks. */
	struct td_buf object;
	/* The list without its items, such as {"metadata":{...},"items":[]}. */
	struct td_buf rest;
};

/* Receives one event or item. text is valid only during the call. An error stops the framer. */
typedef enum td_error_code (*td_framer_fn)(const char *text, size_t len, void *userdata);

void td_framer_init(struct td_framer *framer, enum td_framer_kind kind, size_t object_max);
void td_framer_done(struct td_framer *framer);

/* Consumes the next chunk, and calls on_object for each object that ends in it. Returns the error
 * of on_object, TD_ERR_TOO_LARGE if an object exceeds object_max, or TD_ERR_PROTOCOL if the stream
 * is malformed. After an error, only td_framer_done() may be called. */
enum td_error_code td_framer_feed(struct td_framer *framer, const char *bytes, size_t len,
				  td_framer_fn on_object, void *userdata);

#endif
