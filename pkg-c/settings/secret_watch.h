/* Notifies its owner when the certificates or the credentials for TiCDC have changed. */
#ifndef TD_SETTINGS_SECRET_WATCH_H
#define TD_SETTINGS_SECRET_WATCH_H

#include "net/loop.h"
#include "settings/config.h"

struct td_secret_watch {
	const struct td_config *config;
	struct td_timer *timer;
	/* The hash of the files' content when they were last read. */
	uint64_t hash;
	void (*changed)(void *userdata);
	void *userdata;
};

/* Calls `changed` within two seconds after a file has appeared, changed or gone. The watch and
 * `config` must live as long as the loop runs. */
void td_secret_watch_init(struct td_secret_watch *watch, struct td_loop *loop,
			  const struct td_config *config, void (*changed)(void *userdata),
			  void *userdata);

#endif
