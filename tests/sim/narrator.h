/* Records in the chronicle (chronicle.h) what the cluster is asked about each message, which steps its page
 * takes, and which receipts it causes. This covers the messages of every scenario. No check reads these
 * lines. */
#ifndef WP_SIM_NARRATOR_H
#define WP_SIM_NARRATOR_H

#include "router/page/step.h"
#include "tests/sim/entries.h"

struct wp_ended;

/* Before and after a new entry is applied, for each of its commands. */
void sim_narrate_command(const struct sim_command *command);
void sim_narrate_result(const struct sim_command *command);
/* These two may be called for every replica, and record only what the first does. */
void sim_narrate_step(const struct wp_machine *machine, const uint8_t *id, const struct wp_step *step);
void sim_narrate_receipt(const struct wp_machine *machine, const struct wp_ended *receipt);

#endif
