/* The types that the core, the TiCDC client and the sidecar share. docs/ticdc.md is the source of
 * each statement about TiCDC. */
#ifndef TD_COORDINATOR_TYPES_H
#define TD_COORDINATOR_TYPES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Buffer sizes, with the terminating NUL: a capture ID, a "host:port", the name of a Kubernetes
 * object, and a message for the user. */
#define TD_ID_MAX 64
#define TD_ADDRESS_MAX 280
#define TD_NAME_MAX 254
#define TD_TEXT_MAX 320

/* A "family" is a group of TiCDC builds that are drained in the same way. The sidecar detects the
 * family from TiCDC's behaviour, because the version does not show it. */
enum td_family {
	TD_FAMILY_UNKNOWN,
	/* The new architecture, with a drain API that moves all work. */
	TD_FAMILY_NATIVE,
	/* The architecture with an owner and processors. Its drain API moves the tables. */
	TD_FAMILY_CLASSIC,
	/* TiCDC accepts single moves of maintainers and dispatchers. The sidecars schedule them. */
	TD_FAMILY_MANAGED,
	/* The new architecture, with a drain API that moves nothing. */
	TD_FAMILY_UNDRAINABLE,
	TD_FAMILY_COUNT
};

/* The liveness that a capture reports. It only ever advances in this order. */
enum td_liveness { TD_ALIVE, TD_DRAINING, TD_STOPPING, TD_LIVENESS_COUNT };

/* The response of a TiCDC process to a status request. */
struct td_capture_status {
	/* The capture ID, or "" if the process has none yet. */
	char id[TD_ID_MAX];
	bool is_coordinator;
	/* An enum td_liveness, as TiCDC sends it. The families differ in what TD_DRAINING means,
	 * but only a capture that is being drained or about to stop reports it. */
	int liveness;
};

/* A table's dispatcher. */
struct td_table {
	int64_t id;
	/* 0 for the ordinary dispatcher, 1 for the redo dispatcher of the new architecture. */
	int mode;
};

/* The work that a process really runs, according to its own metrics. */
struct td_work_counts {
	uint32_t maintainers;
	/* Table dispatchers. In the classic family, tables. */
	uint32_t dispatchers;
	/* Dispatchers for schema changes. They move with their maintainer. */
	uint32_t triggers;
	/* Entries in the event broker. TiCDC refreshes this gauge every 5 s. */
	uint32_t brokers;
};

/* The kinds of work that can be moved on their own. */
enum td_work_kind { TD_WORK_MAINTAINERS, TD_WORK_DISPATCHERS, TD_WORK_COUNT };

/* A complete read of a process: its status, its work, and the changefeeds of that work. */
struct td_capture_load {
	struct td_capture_status status;
	struct td_work_counts counts;
	/* For each kind of work, the sorted "keyspace/name" of the changefeeds that have such work
	 * in the process. Names beyond 4 MiB are left out. */
	const char *const *changefeeds[TD_WORK_COUNT];
	size_t changefeed_counts[TD_WORK_COUNT];
};

#endif
