/* Watches a directory with inotify. Each watch fires only once, so the inotify events need not be
 * read. To miss no change, the caller creates a new watch before it reads the file again. */
#include "net/file_watch.h"

#include "base/memory.h"
#include "base/text.h"

#include <event2/event.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <unistd.h>

#define CHANGE_EVENTS                                                                              \
	(IN_CREATE | IN_CLOSE_WRITE | IN_DELETE | IN_MOVE | IN_DELETE_SELF | IN_MOVE_SELF)

struct td_file_watch {
	int fd;
	struct event *event;
	void (*changed)(void *userdata);
	void *userdata;
};

static void on_readable(evutil_socket_t fd, short what, void *userdata)
{
	const struct td_file_watch *watch = userdata;

	(void)fd;
	(void)what;
	watch->changed(watch->userdata);
}

struct td_file_watch *td_file_watch_new(struct td_loop *loop, const char *path,
					void (*changed)(void *userdata), void *userdata)
{
	struct td_file_watch *watch = td_alloc(sizeof(*watch));
	char directory[PATH_MAX];

	*watch = (struct td_file_watch){.fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC),
					.changed = changed,
					.userdata = userdata};
	(void)td_strlcpy_utf8(directory, sizeof(directory), path);
	if (watch->fd < 0 || inotify_add_watch(watch->fd, dirname(directory), CHANGE_EVENTS) < 0)
		return td_file_watch_free(watch);
	watch->event = event_new(td_loop_event_base(loop), watch->fd, EV_READ, on_readable, watch);
	if (event_add(watch->event, NULL) != 0)
		return td_file_watch_free(watch);
	return watch;
}

struct td_file_watch *td_file_watch_free(struct td_file_watch *watch)
{
	if (!watch)
		return NULL;
	if (watch->event)
		event_free(watch->event);
	if (watch->fd >= 0)
		(void)close(watch->fd);
	free(watch);
	return NULL;
}
