/* Where a backup goes. It is written to a file without a name, or with a hidden one where the file system
 * cannot do that, and renamed once it is synced. Functions that return an exit status print their errors. */
#ifndef WP_CTL_BACKUP_DESTINATION_H
#define WP_CTL_BACKUP_DESTINATION_H

#include <limits.h>

#include "proto/backup/chunk.h"

struct ctl_destination {
    int fd;
    int directory;
    bool dated;          /* A directory was given; the file is named after the cluster and the time. */
    char path[PATH_MAX]; /* Complete after the commit. */
    char temporary[40];
};

/* `path` is a directory, a new or empty file, or an earlier backup. Close the destination even on failure. */
[[nodiscard]] int ctl_destination_open(struct ctl_destination *destination, const char *path);
/* Discards a file that was not committed. */
void ctl_destination_close(struct ctl_destination *destination);

/* Reports errno as a failure to write. */
[[nodiscard]] int ctl_destination_fail(const struct ctl_destination *destination);
/* Before the commit: finds the backup that this one takes the place of, which in a directory is the newest of
 * the same cluster. */
bool ctl_destination_predecessor(const struct ctl_destination *destination,
    const struct wp_backup_manifest *manifest, char ret_path[PATH_MAX]);
[[nodiscard]] int ctl_destination_commit(
    struct ctl_destination *destination, const struct wp_backup_manifest *manifest);
/* After the commit of a dated file: keeps it and the newest `keep` - 1 others of the same cluster. */
[[nodiscard]] int ctl_destination_prune(const struct ctl_destination *destination, unsigned keep);

#endif
