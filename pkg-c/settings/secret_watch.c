/* Polls the files. They are small, and spread over up to three volumes, each of which would take
 * one of the node's few inotify instances. Without TLS and users, nothing is polled. */
#include "settings/secret_watch.h"

#include "base/file.h"
#include "base/hash.h"

#define POLL_MS 2000

static uint64_t hash_files(const struct td_config *config)
{
	const char *const paths[] = {config->ticdc_ca, config->ticdc_cert, config->ticdc_key,
				     config->ticdc_user_file, config->ticdc_password_file};
	uint64_t hash = 0;

	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
		char *text = paths[i][0] ? td_file_read(paths[i], TD_PEM_MAX, NULL) : NULL;

		hash = td_hash_add_text(hash, text ? text : "");
		td_secret_free(text);
	}
	return hash;
}

static void poll_files(void *userdata)
{
	struct td_secret_watch *watch = userdata;
	uint64_t hash = hash_files(watch->config);

	td_timer_arm(watch->timer, POLL_MS);
	if (hash == watch->hash)
		return;
	watch->hash = hash;
	watch->changed(watch->userdata);
}

void td_secret_watch_init(struct td_secret_watch *watch, struct td_loop *loop,
			  const struct td_config *config, void (*changed)(void *userdata),
			  void *userdata)
{
	*watch = (struct td_secret_watch){.config = config,
					  .timer = td_timer_new(loop, poll_files, watch),
					  .hash = hash_files(config),
					  .changed = changed,
					  .userdata = userdata};
	if (config->ticdc_ca[0] || config->ticdc_password_file[0])
		td_timer_arm(watch->timer, POLL_MS);
}
