/* The changes of one directory sync. people.c, teams.c and ring_targets.c plan them, and plan.c checks and
 * makes them. */
#ifndef WP_CTL_DIRECTORY_PLAN_H
#define WP_CTL_DIRECTORY_PLAN_H

#include "base/json.h"
#include "ctl/directory/snapshot.h"
#include "ctl/import/import.h"
#include "ctl/import/ring.h"

struct ctl_plan {
    struct ctl_import import; /* Profiles and new members. Planning updates its `users` to their new state. */
    struct ctl_ring_import rings;
    struct ctl_snapshot snapshot;
    bool adopt;        /* Also adopt users whose display name differs, or whose account is disabled. */
    bool unlock;       /* Also unlock leavers whose entry may be older than their lock. */
    bool may_empty;    /* A team may lose all of its group's members. */
    bool replicated;   /* `url` names several servers. */
    uint64_t grace_ms; /* From suspension to deactivation; UINT64_MAX: never. */

    json_t *placed; /* By key, the username of each enabled account that has an active user. */
    /* Sets of leavers who are enabled in the snapshot: another server gave no answer, or has no enabled
     * account for them. */
    json_t *unconfirmed, *outdated;
    /* Each of these has the key by name. */
    json_t *links, *team_links, *suspend, *resume, *expire;
    json_t *adopted_leavers; /* They are suspended once they are linked. */
    /* Each of these has an array of users by team. */
    json_t *leaving_first, *leaving_last;
    json_t *problems; /* Sentences about what is skipped until an operator acts. */
    size_t adopted, removals;
    size_t followed, leavers; /* Linked users who have not left, and those of them who leave now. */
    size_t staffed, emptied;  /* Teams with members from their group, and those of them that lose all. */
};

/* Set the first three members of `import` before. Reads the cluster. Call ctl_plan_free after any outcome. */
[[nodiscard]] int ctl_plan_begin(struct ctl_plan *plan);
void ctl_plan_free(struct ctl_plan *plan);

void ctl_plan_problem(struct ctl_plan *plan, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Refuses a plan in which more than `percent` of the people leave, or of the teams empty. */
[[nodiscard]] int ctl_plan_check(const struct ctl_plan *plan, unsigned percent);

/* Makes the changes, in an order that is safe to interrupt. */
[[nodiscard]] int ctl_plan_apply(const struct ctl_plan *plan);

static inline bool ctl_person_enabled(const json_t *person)
{
    return wp_json_true(person, "enabled");
}

static inline json_int_t ctl_person_changed_s(const json_t *person)
{
    return wp_json_number(person, "changed_s");
}

/* Whether the user's account was seen disabled or gone. */
static inline bool ctl_user_left(const json_t *user)
{
    return json_is_integer(json_object_get(user, "left_ms"));
}

#endif
