/* What differs in the versions after v8.5.8, by the source of the branch release-8.5. traits.later_pods says which pods run
 * such a version. The names in parentheses are functions of TiCDC.
 *
 *  - A capture writes only for 5 s after the coordinator has last granted it a lease. later_versions.c has the rules.
 *  - A maintainer that moves can skip a CREATE TABLE, and one that fails over cannot (new_tables.h).
 *  - A moved table carries no stale watermark (TiCDC's #7031). So it lifts no checkpoint over a new table or a held table.
 *  - A capture leaves the list when it has exited cleanly, and 20 s after a crash (tests/simulation/ticdc.c).
 *  - A cluster with passwords wants one for the list and the details of changefeeds. Nobody can list or move its tables.
 *
 * These claims test them:
 *	claim_a_drained_capture_stops_the_writes_of_its_only_peer
 *	claim_a_maintainer_that_moves_can_skip_a_create_table
 *	claim_a_later_version_unlists_a_stopped_capture_at_once
 *	claim_a_later_version_wants_the_password_for_reads_and_cannot_move_a_table
 *
 * Not simulated: the moment without leases after each election, the lease of etcd, keyspaces, and that a crashed capture
 * leaves the list up to 5 s sooner if a new capture has its address. */
#ifndef TD_WORLD_LATER_VERSIONS_H
#define TD_WORLD_LATER_VERSIONS_H

#include "world.h"

#define WRITES_STOPPED "ticdc: a capture with tables lost its write lease"
#define TABLES_NEED_PASSWORD "ticdc: a request about tables failed in a cluster with passwords"

bool is_later_capture(int capture); /* NOBODY is fine */
bool has_later_coordinator(void);

void write_leases_tick(void); /* before replication_hold_tables */
/* True if the capture runs, and writes no rows because its lease has expired. NOBODY is fine. */
bool lacks_write_lease(int capture);
/* True if the capture has reached the liveness Stopping, which is the end of its drain. */
bool is_capture_stopping(int capture);

#endif
