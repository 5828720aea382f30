/* Notifies its owner when a file may have changed. It watches the file's directory, because the
 * kubelet updates a mounted file by replacing a symbolic link next to it. */
#ifndef TD_NET_FILE_WATCH_H
#define TD_NET_FILE_WATCH_H

#include "net/loop.h"

struct td_file_watch;

/* Calls changed once, from the loop, after the first change in the directory of path. Returns NULL
 * if the directory cannot be watched, for example because the node has no inotify watches left. */
struct td_file_watch *td_file_watch_new(struct td_loop *loop, const char *path,
					void (*changed)(void *userdata), void *userdata);

/* Accepts NULL. Returns NULL. */
struct td_file_watch *td_file_watch_free(struct td_file_watch *watch);

#endif
