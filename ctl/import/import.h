/* Brings people and team members into a cluster, for `user import` and `directory sync`. It compares them
 * with what the cluster has and sends only the differences. Each change can be repeated, so an interrupted
 * import is finished by running it again. Functions that return an exit status print what is wrong.
 * Single-threaded. */
#ifndef WP_CTL_IMPORT_IMPORT_H
#define WP_CTL_IMPORT_IMPORT_H

#include "ctl/access/access.h"

#define CTL_IMPORT_BATCH_ROWS 1000U /* The limit of a request. */
#define CTL_TEAM_MEMBERS_MAX 5000U  /* The routers' limit. */

struct ctl_import {
    struct ctl_access *access;
    bool verbose;        /* Print each change as it is planned. */
    bool synced;         /* The teams and their members are the staff directory's. */
    json_t *users;       /* The rows of `user list`, by name. */
    json_t *teams;       /* Likewise of `team list`. */
    json_t *changes;     /* Rows for POST /v1/profiles. */
    json_t *joining;     /* By team, the set of users to add. */
    json_t *new_teams;   /* A set. */
    json_t *team_phones; /* By team, its new telephone number. */
    size_t added, updated, unchanged, memberships;
};

/* Reads the cluster's users and teams. Set the first three members before, and call ctl_import_free after any
 * outcome. */
[[nodiscard]] int ctl_import_begin(struct ctl_import *import);
void ctl_import_free(struct ctl_import *import);

/* Plans to give `user` the profile fields that `fields` has; an empty one clears. With `is_new`, the
 * cluster's row of that name is not this person's. */
void ctl_import_user(struct ctl_import *import, const char *user, const json_t *fields, bool is_new);

/* Reads a team's members as a new object: by user, whether the staff directory listed it. */
[[nodiscard]] int ctl_import_members(struct ctl_import *import, const char *team, json_t **ret_members);

/* Plans to add those keys of `wanted` that `members` lacks, and the team if it is new. */
void ctl_import_team(struct ctl_import *import, const char *team, json_t *members, json_t *wanted);

/* Plans to give a team that exists or is planned this number. NULL keeps the present one. */
void ctl_import_team_phone(struct ctl_import *import, const char *team, json_t *phone);

[[nodiscard]] int ctl_import_apply(const struct ctl_import *import);

/* Prints a line about the teams' numbers, if any changes. */
void ctl_import_phones_print(const struct ctl_import *import);

/* Returns the counts as a new object. */
json_t *ctl_import_counts(const struct ctl_import *import);

/* Posts `rows` to `path` as {`member`: [...]}, in batches. */
[[nodiscard]] int ctl_import_post(
    struct ctl_access *access, const char *path, const char *member, const json_t *rows);

#endif
