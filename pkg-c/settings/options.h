/* The table of all options, for use inside this folder. */
#ifndef TD_SETTINGS_OPTIONS_H
#define TD_SETTINGS_OPTIONS_H

#include <stddef.h>
#include <stdint.h>

#define TD_OPTION_BATCH_SIZE_MAX 100

/* The roles that use an option, in the order of --help. */
enum td_option_group {
	/* The option chooses the role. */
	TD_OPTIONS_ROLE,
	TD_OPTIONS_ALL_ROLES,
	/* The sidecar and the controller. */
	TD_OPTIONS_DAEMON,
	TD_OPTIONS_SIDECAR,
	TD_OPTIONS_GROUP_COUNT
};

enum td_option_trait {
	/* The value must not be empty. */
	TD_OPTION_REQUIRED = 1,
	/* The value cannot change while the pod runs, so the settings file cannot set it. */
	TD_OPTION_FIXED = 2,
	/* The sidecar uses this option to connect to TiCDC, or to select the TiCDC pods. */
	TD_OPTION_CONNECTION = 4,
	/* null in the settings file restores the default. Other options keep their argument. */
	TD_OPTION_NULL_RESETS = 8,
};

struct td_option {
	const char *flag;
	/* The offset of the option's member in struct td_config. */
	size_t offset;
	enum {
		TD_OPTION_TEXT,
		TD_OPTION_NUMBER,
		/* A number that may also be unset. */
		TD_OPTION_LIMIT,
		TD_OPTION_SWITCH,
	} kind;
	enum td_option_group group;
	/* A combination of the bits of enum td_option_trait. */
	int traits;
	const char *default_value;
	int64_t min;
	int64_t max;
	/* The environment variable that overrides the default, or NULL. */
	const char *variable;
	const char *help;
};

extern const struct td_option td_options[];
extern const size_t td_option_count;

#endif
