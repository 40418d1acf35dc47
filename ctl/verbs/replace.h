/* Which device `enrol --replace` replaces. */
#ifndef WP_CTL_VERBS_REPLACE_H
#define WP_CTL_VERBS_REPLACE_H

#include "ctl/access/access.h"
#include "proto/address.h"

/* The device is the one named by --device, or the user's only one. `ret_device` is empty without --replace.
 * Prints what is wrong and returns an exit status. */
[[nodiscard]] int ctl_replaced_find(
    const struct ctl_arguments *arguments, struct ctl_access *access, char ret_device[WP_NAME_SIZE_MAX + 1]);

/* The devices for which a person gets cards, given the answer of GET /v1/users/U/devices. With --replace they
 * are the one in --device, or else all whose share is lost, or else the only one if it is locked. An empty
 * name stands for a card that replaces nothing. Returns a new array, which is empty if the choice is the
 * operator's; that is printed. */
json_t *ctl_replaced_list(const struct ctl_arguments *arguments, const json_t *answer);

#endif
