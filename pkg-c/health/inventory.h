/* Reads from the metrics of all captures which changefeeds they still run, and how far they are.
 * TiCDC shows the state "stopped" when a pause begins, so only an inventory shows that it has
 * finished. And only an inventory shows that a changefeed's checkpoint has jumped past a table.
 *
 * Three jumps go unseen: a jump after the inventory, a jump in a keyspace that cannot be listed,
 * and a jump of a changefeed that TiCDC already shows as "stopped". */
#ifndef TD_HEALTH_INVENTORY_H
#define TD_HEALTH_INVENTORY_H

#include "health/jump_reports.h"
#include "health/unclosed_moves.h"
#include "pause/steps.h"
#include "view/survey.h"

/* A checkpoint can jump at any moment, so an inventory is fresh only for this long. */
#define TD_INVENTORY_FRESH_MS 2000

/* A capture that has responded. */
struct td_inventory_capture {
	/* The capture's pod, or its address if no pod is known to have it. */
	char pod[TD_ADDRESS_MAX];
	const struct td_capture_load *load;
	/* True if that pod's TiCDC has just started. */
	bool is_newcomer;
};

/* To initialize the struct, set the first three members, and zero the rest. */
struct td_inventory {
	const struct td_context *context;
	/* Runs from the event loop when an inventory has ended. */
	void (*done)(void *userdata);
	void *userdata;
	struct td_relay relay;
	/* The list of changefeeds precedes the metrics, so only a jump can put a capture's own
	 * checkpoint below the listed one. */
	struct td_reader list;
	struct td_survey survey;
	int64_t timeout_ms;
	/* If the metrics name a keyspace that the list lacks, the inventory begins again once. */
	bool is_repeated;

	/* When the last inventory began and ended. The members below are its result. */
	int64_t began_ms;
	int64_t began_wall_ms;
	int64_t ended_ms;
	/* The result of listing the captures. */
	struct td_error err;
	bool has_list;
	/* The resolved time of each changefeed (health/tikv_holds.h), by its name. */
	json_t *resolved;
	/* True if the checkpoints of all captures that may run have been read. */
	bool has_all_checkpoints;
	/* The reports whose jumps count otherwise. */
	struct td_jump_reports reports;
	/* Once the inventory has ended, they are sorted by their pods. */
	struct td_inventory_capture *captures;
	size_t count;
	/* The pod of a capture that has not responded, or "". */
	char silent_pod[TD_ADDRESS_MAX];
	/* The number of this cluster's pods whose capture takes work. */
	unsigned joined_pods;
	bool is_classic;
	/* The coordinator's metrics, or NULL if it has not responded. */
	const struct td_capture_load *coordinator;
};

void td_inventory_start(struct td_inventory *inventory);

/* Starts an inventory in which the captures have only timeout_ms to respond. */
void td_inventory_start_within(struct td_inventory *inventory, int64_t timeout_ms);

bool td_inventory_is_under_way(const struct td_inventory *inventory);

/* True if an inventory is under way, and its list of changefeeds has not failed. */
bool td_inventory_may_yet_show_jumps(const struct td_inventory *inventory);

/* True if a pause may go by the last inventory: it has just ended, and had both of its lists. */
bool td_inventory_is_fresh(const struct td_inventory *inventory);

/* Cancels the inventory, and frees its result. It can be started again. */
void td_inventory_done(struct td_inventory *inventory);

/* Returns the hazards of a changefeed's pause, from the captures that have responded so far. If
 * they may hide a jump, a reported jump counts, too. The string is borrowed. */
struct td_pause_hazards td_inventory_find_hazards(const struct td_inventory *inventory,
						  const char *changefeed);

struct td_move_reading td_inventory_read_moves(const struct td_inventory *inventory,
					       const char *changefeed);

/* Returns 0 if no capture has shown a resolved time of the changefeed. */
int64_t td_inventory_resolved_wall_ms(const struct td_inventory *inventory, const char *changefeed);

/* Returns the checkpoint of the changefeed's maintainer, or 0 if no capture has shown one. */
int64_t td_inventory_maintainer_wall_ms(const struct td_inventory *inventory,
					const char *changefeed);

/* Returns 0 if no capture has shown an intervention in the changefeed. */
int64_t td_inventory_intervention_wall_ms(const struct td_inventory *inventory,
					  const char *changefeed);

/* True if any capture that has responded has tables of the changefeed. */
bool td_inventory_has_tables(const struct td_inventory *inventory, const char *changefeed);

/* True if all captures take work, and have maintainers only of changefeeds that run. An election
 * then undoes no drain, and loses no checkpoint. */
bool td_inventory_allows_election(const struct td_inventory *inventory);

/* Adds what the last inventory says of a changefeed to the view. The strings are borrowed. */
void td_inventory_describe(const struct td_inventory *inventory, const char *changefeed,
			   struct td_pause_view *view);

#endif
