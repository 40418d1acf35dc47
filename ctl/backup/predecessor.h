/* Keeps a backup of an emptied or shrunken cluster from displacing a good one.
 *
 * An encrypted backup does not show what it holds, so each file's counts are noted in an extended attribute.
 * Without one, as after a copy, its size stands in. */
#ifndef WP_CTL_BACKUP_PREDECESSOR_H
#define WP_CTL_BACKUP_PREDECESSOR_H

#include "proto/backup/chunk.h"

/* Notes the counts of the complete backup in `fd`, if its file system can. */
void ctl_backup_counts_note(int fd, const struct wp_backup_scan *scan);

/* Compares the complete backup in `fd` with the one at `path`. Returns CTL_OK, or CTL_REFUSED and prints why.
 */
[[nodiscard]] int ctl_backup_predecessor_check(int fd, const struct wp_backup_scan *scan, const char *path);

#endif
