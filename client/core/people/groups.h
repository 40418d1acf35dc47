/* What this device knows about groups (docs/developer/groups.md), and how programs see it. */
#ifndef WP_CORE_GROUPS_H
#define WP_CORE_GROUPS_H

#include "client/core/state/core.h"
#include "proto/group_id.h"

#define WP_CHANGE(kind) WP__GROUP_CHANGE__KIND__##kind

enum wp_groups_set {
    WP_GROUPS_ALL,
    WP_GROUPS_BUSY,    /* Those that are outdated or lack their name. */
    WP_GROUPS_PENDING, /* The names of groups that this device is creating. They have no id. */
};

/* NULL if the group is unknown, or after a failure. */
Wp__HomeGroup *wp_groups_find(struct wp_core *core, const char *id);
/* The same for a pending name. */
Wp__HomeGroup *wp_groups_find_pending(struct wp_core *core, const char *name);
int wp_groups_save(struct wp_core *core, const Wp__HomeGroup *group);
int wp_groups_delete(struct wp_core *core, const Wp__HomeGroup *group);
struct wp_scan wp_groups_scan(enum wp_groups_set set);
/* NULL at the end or after a failure. */
Wp__HomeGroup *wp_groups_next(struct wp_core *core, struct wp_scan *scan);

/* Whether the cluster has said that this user is not a member. */
static inline bool wp_groups_is_out(const Wp__HomeGroup *group)
{
    return group && group->epoch > 0 && group->n_members == 0;
}
bool wp_groups_lists(char *const *users, size_t count, const char *user);

/* Gives a letter that belongs in a group's conversation that group's name, if it is known. */
void wp_groups_letter_name(struct wp_core *core, const Wp__HomeOutgoing *outgoing, Wp__Letter *letter);

/* Forgets the groups that this user has left and has no messages of, and abandoned pending names. Resets the
 * arena. */
void wp_groups_tidy(struct wp_core *core);

/* {"id", "title", "named", "member", "owner", "members"}, and with `people` the list of those members. */
json_t *wp_groups_json(struct wp_core *core, const char *id, bool people);
/* Adds "group" to the JSON of a message in a group, and to that of a change "change" and its sentence. */
void wp_groups_message_json(struct wp_core *core, const Wp__HomeMessage *message, json_t *out);
/* Whether it is a group's message that cannot be forwarded: chat, or a page from below feature level 7. */
bool wp_message_stays_in_group(const Wp__HomeMessage *message);

#endif
