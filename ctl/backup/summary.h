/* What `backup create` and `backup verify` print about a file. */
#ifndef WP_CTL_BACKUP_SUMMARY_H
#define WP_CTL_BACKUP_SUMMARY_H

#include "proto/backup/chunk.h"

/* Prints JSON, or `headline` and a list. The contents are left out unless `scan` is complete. `recipient` is
 * NULL for a file that is not encrypted. */
void ctl_backup_summary_print(bool json, const char *headline, const char *path,
    const struct wp_backup_scan *scan, const uint8_t *recipient);

#endif
