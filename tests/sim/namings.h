/* Whom operators and people have named, and for what: the members of teams, the holders and steps of roles,
 * covers, the fallback and the last resort. The model follows the commands that the cluster has confirmed,
 * and knows nothing of any page.
 *
 * 1. The model may name too many people, but never too few. For example, a leaver stays in their teams.
 * 2. Somebody holds a role only if a command gave them the role for that time, and the shard's rota agrees.
 *    The rota decides between overlapping shifts and overrides, and can add nobody.
 * 3. A query asks about any moment from `since_us`, a true time, until now. */
#ifndef WP_SIM_NAMINGS_H
#define WP_SIM_NAMINGS_H

#include "tests/sim/entries.h"

/* After a new entry, for each of its commands. */
void sim_namings_follow(const struct wp_machine *machine, const struct sim_command *command);
/* Within a new entry, wherever a page may have read a role. Somebody can hold it for a part of one entry. */
void sim_namings_look(const struct wp_machine *machine);
void sim_namings_entry_end(const struct wp_machine *machine);

/* Whether the user is the address, a member of that team, or the holder of that role. */
bool sim_named_at(const char *address, const char *user, uint64_t since_us);
/* Whether the user is at a cover of the address, or at a cover of such a cover, and so on. */
bool sim_named_as_cover(const char *address, const char *user, uint64_t since_us);
/* Whether the user is at one of the role's steps. */
bool sim_named_as_step(const char *role, const char *user, uint64_t since_us);
bool sim_named_as_fallback(const char *user, uint64_t since_us);
bool sim_named_as_last_resort(const char *user, uint64_t since_us);

#endif
