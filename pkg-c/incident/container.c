/* Implements container.h. The daemon is not asked for anything, so it needs no port for the
 * commands, and they work while it hangs. */
#include "incident/container.h"

#include "base/hash.h"
#include "base/text.h"
#include "settings/reload.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static int lock_file = -1;

/* Reads a process's file of NUL-terminated strings. A process that has gone has none. */
static struct td_strv read_strings(const char *pid, const char *name)
{
	struct td_strv strings = {0};
	char path[PATH_MAX];
	char *text = NULL;
	size_t size = 0;
	FILE *file;

	(void)snprintf(path, sizeof(path), "/proc/%s/%s", pid, name);
	file = fopen(path, "re");
	if (!file)
		return strings;
	while (getdelim(&text, &size, '\0', file) > 0)
		td_strv_add(&strings, (const char *const *)&text, 1);
	free(text);
	(void)fclose(file);
	return strings;
}

static bool runs_this_program(const char *pid)
{
	char path[PATH_MAX];
	struct stat own, other;

	(void)snprintf(path, sizeof(path), "/proc/%s/exe", pid);
	if (stat("/proc/self/exe", &own) != 0 || stat(path, &other) != 0)
		return false;
	return own.st_dev == other.st_dev && own.st_ino == other.st_ino;
}

/* With hostPID, /proc also shows the sidecars of other pods. */
static bool is_in_this_pod(const char *pid)
{
	static const char prefix[] = "POD_UID=";
	struct td_strv variables = read_strings(pid, "environ");
	const char *own_uid = getenv("POD_UID");
	const char *uid = "";
	bool is_same;

	for (size_t i = 0; i < variables.count; i++)
		if (strncmp(variables.at[i], prefix, strlen(prefix)) == 0)
			uid = variables.at[i] + strlen(prefix);
	is_same = strcmp(uid, own_uid ? own_uid : "") == 0;
	td_strv_done(&variables);
	return is_same;
}

/* Returns false for a hook or a command, because their arguments are no valid options. */
static bool load_config_of(const char *pid, struct td_config *ret)
{
	struct td_strv words = read_strings(pid, "cmdline");
	struct td_settings_text settings = {0};
	struct td_config options;
	struct td_error err;
	bool shows_help, shows_version;
	bool is_valid = td_config_load(&options, (int)words.count, words.at, &shows_help,
				       &shows_version, &err) == TD_OK;
	bool is_role = is_valid && words.count && !shows_help && !shows_version;
	bool is_daemon = is_role && !options.webhook;

	if (is_daemon)
		td_settings_load(ret, &options, &settings);
	td_config_done(&options);
	td_strv_done(&words);
	return is_daemon;
}

bool td_container_load_config(struct td_config *ret)
{
	DIR *processes = opendir("/proc");
	const struct dirent *entry;
	bool is_found = false;

	if (!processes)
		return false;
	while (!is_found && (entry = readdir(processes)))
		if (runs_this_program(entry->d_name) && is_in_this_pod(entry->d_name))
			is_found = load_config_of(entry->d_name, ret);
	(void)closedir(processes);
	return is_found;
}

/* The container's file system is read-only, so each changefeed's lock is one byte of /dev/null. A
 * system that cannot lock that must not keep a user from pausing. */
bool td_container_try_lock(const char *pod_uid, const char *changefeed)
{
	uint64_t hash = td_hash_add_text(td_hash_string(pod_uid), changefeed);
	struct flock lock = {.l_type = F_WRLCK, .l_start = (off_t)(hash % INT32_MAX), .l_len = 1};

	if (lock_file < 0)
		lock_file = open("/dev/null", O_WRONLY | O_CLOEXEC);
	return fcntl(lock_file, F_SETLK, &lock) == 0 || errno != EAGAIN;
}

void td_container_unlock_all(void)
{
	(void)fcntl(lock_file, F_SETLK, &(struct flock){.l_type = F_UNLCK});
}
