/* Which device `enrol --replace` replaces. */
#ifndef WP_CTL_VERBS_REPLACE_H
#define WP_CTL_VERBS_REPLACE_H

#include "ctl/access.h"
#include "proto/address.h"

/* The device is the one named by --device, or the user's only one. `ret_device` is empty without --replace.
 * Prints what is wrong and returns an exit status. */
int ctl_replaced_find(
    const struct ctl_arguments *arguments, struct ctl_access *access, char ret_device[WP_NAME_SIZE_MAX + 1]);

#endif
