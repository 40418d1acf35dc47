/* Covers as operators type them. */
#ifndef WP_CTL_VERBS_COVER_H
#define WP_CTL_VERBS_COVER_H

#include "ctl/access/access.h"

/* Checks that `typed` is "none", an active user or a team, and gives a team its "#". A user takes precedence
 * over a team of the same name. Returns CTL_OK, or an exit status after printing the reason. */
[[nodiscard]] int ctl_cover_resolve(
    const struct ctl_arguments *arguments, const char *typed, char ret_address[WP_ADDRESS_SIZE]);

#endif
