/* The versions of Wardpost, of its libraries and of the machine, for a support bundle. */
#ifndef WP_CTL_SUPPORT_VERSIONS_H
#define WP_CTL_SUPPORT_VERSIONS_H

#include <stdio.h>

/* Writes what this machine has: packages, the components of a tarball, or neither. */
void ctl_support_versions_write(FILE *out);

/* Writes the state of the systemd units. Returns false if systemd does not tell. */
bool ctl_support_units_write(FILE *out);

#endif
