/* A shard's part of the staff directory: searches over its users, teams and roles. These are reads of the
 * state machine, on its thread. */
#ifndef WP_ROUTER_STATE_READS_DIRECTORY_H
#define WP_ROUTER_STATE_READS_DIRECTORY_H

#include "proto/search.h"
#include "router/state/directory/profiles.h"
#include "router/state/machine.h"

/* Offers the matching users and teams that `asker` may write to, from position *cursor on (0 at first).
 * Examines at most `budget` entries and returns their number. Afterwards *cursor is where to continue, or 0
 * at the end. An empty text finds the asker's own teams and no users. */
uint32_t wp_machine_search(const struct wp_machine *machine, const char *asker, const char *text,
    uint32_t budget, uint64_t *cursor, struct wp_search_result *result);

/* The same for the asker's groups whose ids come behind `after`. A search never finds a group. If `after`
 * begins with the sigil of a role, it lists all roles in that way instead. */
uint32_t wp_machine_groups_list(const struct wp_machine *machine, const char *asker, const char *after,
    uint32_t budget, uint64_t *cursor, struct wp_search_result *result);

/* Offers the user, or the name and number of the team, if this shard has it. */
void wp_machine_look_up(
    const struct wp_machine *machine, const char *address, struct wp_search_result *result);

/* Likewise a role. */
void wp_machine_role_look_up(
    const struct wp_machine *machine, const char *role, const char *asker, struct wp_search_result *result);

#endif
