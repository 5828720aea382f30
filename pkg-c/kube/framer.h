/* Cuts objects out of a JSON text while it comes, so that memory is needed for one of them and not
 * for all: the events of a watch, and the items of a list. Pure: bytes in at any split, whole
 * objects out. */
#ifndef TD_KUBE_FRAMER_H
#define TD_KUBE_FRAMER_H

#include "base/buf.h"
#include "base/error.h"

enum td_framer_kind {
	TD_FRAMER_EVENTS, /* {...}\n{...}\n */
	TD_FRAMER_ITEMS	  /* {"metadata":{...},"items":[{...},{...}]} */
};

struct td_framer {
	enum td_framer_kind kind;
	int depth;	      /* of nesting */
	bool is_string;	      /* within one */
	bool is_escaped;      /* after a backslash */
	bool is_array;	      /* the container that items would be in is one */
	bool is_inside;	      /* of an object that is being cut out */
	struct td_buf object; /* what has come of it */
	struct td_buf rest;   /* of a list what stands around its items: "items" is empty in it */
};

/* text is not terminated and lives for the time of the call. Return an error to end it: nothing
 * follows. */
typedef enum td_error_code (*td_framer_fn)(const char *text, size_t len, void *userdata);

void td_framer_init(struct td_framer *framer, enum td_framer_kind kind, size_t object_max);
void td_framer_done(struct td_framer *framer);

/* Takes the next bytes; calls on_object for each object that ends in them. Returns its error, or
 * TD_ERR_TOO_LARGE: an object beyond object_max; TD_ERR_PROTOCOL: no such text. After an error the
 * framer is good for td_framer_done alone. */
enum td_error_code td_framer_feed(struct td_framer *framer, const char *bytes, size_t len,
				  td_framer_fn on_object, void *userdata);

#endif
