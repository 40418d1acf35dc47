/* Warnings about the steps, covers, aliases and policies that name an address which no longer reaches
 * anybody. They never change a verb's exit status. Each function appends sentences to the array `warnings`.
 */
#ifndef WP_CTL_VERBS_REFERENCES_H
#define WP_CTL_VERBS_REFERENCES_H

#include "ctl/access/access.h"

/* For users, teams and roles that are gone. It takes the array `addresses`. A team whose members are all
 * among them counts too. */
void ctl_references_check(struct ctl_access *access, json_t *addresses, json_t *warnings);
/* For the roles that `user` holds. Call it before a deactivation, which vacates them. */
void ctl_references_check_holder(struct ctl_access *access, const char *user, json_t *warnings);
/* The same before a deactivation, with the user's later shifts and queued messages. */
void ctl_references_check_leaver(struct ctl_access *access, const char *user, json_t *warnings);
/* For the aliases of an address, such as a team that is closed to integrations. */
void ctl_references_check_aliases(
    struct ctl_access *access, const char *address, const char *note, json_t *warnings);
/* Only if the user has no usable device, the team no member, or the role no holder. */
void ctl_references_check_vacant(struct ctl_access *access, const char *address, json_t *warnings);
/* Only if the cluster has no such user, team or role. */
void ctl_references_check_exists(struct ctl_access *access, const char *address, json_t *warnings);

/* Whether the cluster answers that it has no such user, team or role. */
bool ctl_address_is_unknown(struct ctl_access *access, const char *address);
/* Whether one of the `devices` in this answer of GET /v1/users/U/devices is usable; with `awake`, whether
 * such a device is also connected or can be woken. */
bool ctl_has_usable_device(const json_t *answer, bool awake);

/* Prints and frees the warnings. If there are any, they become the member "warnings" of `output`, which may
 * be NULL. */
void ctl_warnings_report(json_t *warnings, json_t *output);
/* Ends a verb with --dry-run, whose output is only the warnings. Returns CTL_OK. */
[[nodiscard]] int ctl_warnings_dry_run(const struct ctl_arguments *arguments, json_t *warnings);

/* The verbs `team remove` and `role remove`. Returns an exit status. */
[[nodiscard]] int ctl_address_remove(
    const struct ctl_arguments *arguments, enum wp_address_kind kind, const char *name);

#endif
