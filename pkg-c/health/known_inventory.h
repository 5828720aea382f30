/* Adds what an inventory shows of each changefeed to a drain's records. The wait for TiKV, the
 * pauser and the report all read it there. This module does no I/O. */
#ifndef TD_HEALTH_KNOWN_INVENTORY_H
#define TD_HEALTH_KNOWN_INVENTORY_H

#include "health/inventory.h"
#include "health/known_changefeeds.h"

/* Records an inventory that has ended. Returns true if it shows a reason to wait for TiKV.
 * are_captures_alive is true if all captures tell their status, although their metrics may fail. */
bool td_known_add_inventory(struct td_known_changefeeds *known,
			    const struct td_inventory *inventory, bool are_captures_alive);

/* Records the hazards of one changefeed's pause. The inventory may still be under way. */
void td_known_add_hazards(struct td_known_changefeed *changefeed,
			  const struct td_inventory *inventory);

#endif
