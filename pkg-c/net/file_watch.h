/* Notifies its owner when a file may have changed. It watches the file's directory, because the
 * kubelet updates a mounted file by replacing a symbolic link next to it. */
#ifndef TD_NET_FILE_WATCH_H
#define TD_NET_FILE_WATCH_H

#include "net/loop.h"

struct td_file_watch;

/* Watches the directory that contains `path`. The callback `changed` runs once, from the event
 * loop, after the first change. Returns NULL if the directory cannot be watched, for example
 * because the node has no inotify watches left. */
struct td_file_watch *td_file_watch_new(struct td_loop *loop, const char *path,
					void (*changed)(void *userdata), void *userdata);

/* Stops and frees the watch. Accepts NULL, and returns NULL. */
struct td_file_watch *td_file_watch_free(struct td_file_watch *watch);

#endif
