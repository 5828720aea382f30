/* A watch on a file: by the folder that it is in, because the kubelet changes a mounted file by
 * changing a link beside it. */
#ifndef TD_NET_FILE_WATCH_H
#define TD_NET_FILE_WATCH_H

#include "net/loop.h"

struct td_file_watch;

/* Calls changed once, in the loop, after something has changed in the folder. NULL: it cannot be
 * watched now; a node's watches are limited. */
struct td_file_watch *td_file_watch_new(struct td_loop *loop, const char *path,
					void (*changed)(void *userdata), void *userdata);
struct td_file_watch *
td_file_watch_free(struct td_file_watch *watch); /* NULL is fine; returns NULL */

#endif
