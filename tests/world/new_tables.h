/* Tables that are created while maintainers move, in the new architecture.
 *
 * A maintainer's dispatcher of DDLs, table 0, starts between two heartbeats of its new capture. The next table that a move
 * starts there carries a watermark without table 0 (collectComponentStatusWhenChanged in dispatcher_manager.go). That lifts
 * the checkpoint over any CREATE TABLE that waits, whose table then lacks its first rows. The model loses them whenever the
 * moves have that order beside a CREATE TABLE, although TiCDC also needs that timing.
 *
 * The versions after v8.5.8 have no such watermark, but another loss. A maintainer that closes for a move stops table 0, and
 * still advances its checkpoint (calCheckpointTs). A later coordinator starts the successor from there (TiCDC's #6280), so
 * the downstream never gets a table that was created meanwhile. The model skips one whenever a maintainer moves while
 * tables are being created, unless something holds its checkpoint back. A maintainer that fails over skips nothing.
 *
 * The model's changefeeds have a fixed size, so each new table replaces an old one. No metric shows these quick DDLs run. */
#ifndef TD_WORLD_NEW_TABLES_H
#define TD_WORLD_NEW_TABLES_H

#include "world.h"

#define NEW_TABLE_LOSS_IN_DRAIN "rows: a table followed its maintainer beside a CREATE TABLE, in a drain"
#define FORESEEABLE_LOSS_IN_DRAIN "rows: a table that a read could show followed its maintainer in a drain"
#define NEW_TABLE_LOSS_IN_RETURN "rows: a table followed its maintainer beside a CREATE TABLE, in a return"
#define TABLE_SKIPPED_IN_DRAIN "rows: a maintainer skipped a CREATE TABLE, in a drain"
#define TABLE_SKIPPED_IN_RETURN "rows: a maintainer skipped a CREATE TABLE, in a return"

struct new_tables {
	int64_t created_ms; /* when the changefeed last created a table, or 0 */
	uint32_t executed_ddls[CAPTURES_MAX];
	int64_t placed_ms[1 + TABLES_MAX]; /* when a CREATE TABLE last put each table on a capture */
};

extern struct new_tables new_tables[FEEDS_MAX];

void new_tables_tick(void);

#endif
