/* The words that the core, the TiCDC layer and the sidecar share. Source of every rule about TiCDC:
 * docs/ticdc.md. */
#ifndef TD_COORDINATOR_TYPES_H
#define TD_COORDINATOR_TYPES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TD_ID_MAX 64	   /* capture id, with its terminator */
#define TD_ADDRESS_MAX 280 /* host:port */
#define TD_NAME_MAX 254	   /* Kubernetes object name */
#define TD_TEXT_MAX 320	   /* a sentence for people */

/* What a TiCDC can do, found out by how it behaves: versions do not tell. */
enum td_family {
	TD_FAMILY_UNKNOWN,
	TD_FAMILY_NATIVE,      /* new architecture, its drain call moves everything */
	TD_FAMILY_CLASSIC,     /* owner and processors, its drain call moves tables */
	TD_FAMILY_MANAGED,     /* takes orders to move maintainers and dispatchers: we move */
	TD_FAMILY_UNDRAINABLE, /* new architecture whose drain call moves nothing */
	TD_FAMILY_COUNT
};

/* What a capture says of itself. A process goes from one to the next and never back. */
enum td_liveness { TD_ALIVE, TD_DRAINING, TD_STOPPING, TD_LIVENESS_COUNT };

/* Who a process says that it is. */
struct td_capture_status {
	char id[TD_ID_MAX];  /* "": not yet somebody */
	bool is_coordinator; /* of TiCDC */
	int liveness; /* as on the wire: 0, 1, 2. The families mean different things by 1; none says
		       * it of a capture that is not being drained or about to stop */
};

/* One dispatcher: a table span. mode 0 is the ordinary one, 1 the redo one (new architecture). */
struct td_table {
	int64_t id;
	int mode;
};

/* Work that a capture's process really holds, by its own metrics. */
struct td_work_counts {
	uint32_t maintainers;
	uint32_t dispatchers; /* of tables; in the classic family the tables themselves */
	uint32_t triggers;    /* of schema changes: they move with their maintainer */
	uint32_t brokers;     /* entries in the event broker: recomputed by TiCDC every 5 s */
};

/* What is moved by itself. A trigger goes with its maintainer. */
enum td_work_kind { TD_WORK_MAINTAINERS, TD_WORK_DISPATCHERS, TD_WORK_COUNT };

/* All that is known of that work. */
struct td_capture_load {
	struct td_capture_status status; /* of the process, as it was read at the same time */
	struct td_work_counts counts;
	const char *const *changefeeds[TD_WORK_COUNT]; /* "keyspace/name" of those that have such
							  work there; sorted */
	size_t changefeed_counts[TD_WORK_COUNT];       /* names beyond 4 MiB are left out */
};

#endif
