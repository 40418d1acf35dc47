/* The refused MQTT 3.1.1 publishes that a shard remembers for its users (docs/reference/mqtt.md), so that
 * any gateway can recognise a repeat, and the count of those that were dropped. The machine's thread. Results
 * are borrowed until the next apply. */
#ifndef WP_ROUTER_STATE_COMMANDS_REFUSALS_H
#define WP_ROUTER_STATE_COMMANDS_REFUSALS_H

#include "router/state/machine.h"

#define WP_REFUSALS_MAX 128U                      /* Per user; the oldest is forgotten. */
#define WP_DROPPED_ALARM_MS (24ULL * 3600 * 1000) /* From the last dropped publish. */

void wp_machine_refusals_init(struct wp_machine *machine);
void wp_machine_refusals_fini(struct wp_machine *machine);

/* Returns NULL unless a publish of the user was refused within WP_REFUSAL_MEMORY_MS. */
const Wp__RecordRefusals *wp_machine_refusals(const struct wp_machine *machine, const char *user);

/* Lists at most `count_max` users with a publish dropped within WP_DROPPED_ALARM_MS, the most recent first,
 * and returns their number. */
size_t wp_machine_dropped(
    const struct wp_machine *machine, uint64_t now_ms, Wp__DroppedPublishes **ret_users, size_t count_max);

#endif
