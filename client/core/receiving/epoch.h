/* What a device does after a restore or a recovery (README.md, "After a restore"). */
#ifndef WP_CORE_EPOCH_H
#define WP_CORE_EPOCH_H

#include "client/core/state/core.h"

/* Sets core->epoch and core->epoch_max from the store. */
[[nodiscard]] int wp_device_epoch_load(struct wp_core *core);
/* Takes the event UP. If its epoch is not that of the last connection, expires what was cached of the
 * directory and queues again what the cluster may have lost. Resets the arena. */
void wp_device_epoch_take(struct wp_core *core, const struct wp_connection_event *up);

#endif
