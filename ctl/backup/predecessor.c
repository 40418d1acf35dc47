#include "ctl/backup/predecessor.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "ctl/command.h"

#define ATTRIBUTE "user.wardpost.counts"
#define NOTICEABLE 10U /* A pilot that removes a few devices has not shrunk. */

/* The audit chains start anew in an emptied cluster, even if an import has refilled it with users. */
static const struct {
    enum wp_backup_tag tag;
    const char *label;
} counted[] = {{WP_BACKUP_TAG_USER, "users"}, {WP_BACKUP_TAG_DEVICE, "devices"},
    {WP_BACKUP_TAG_TEAM, "teams"}, {WP_BACKUP_TAG_AUDIT, "audit records"}};

#define COUNTED (sizeof counted / sizeof counted[0])

void ctl_backup_counts_note(int fd, const struct wp_backup_scan *scan)
{
    uint8_t counts[8 * COUNTED];
    for (size_t i = 0; i < COUNTED; i++) {
        wp_put_u64le(counts + (8 * i), scan->rows_by_tag[counted[i].tag]);
    }
    (void)fsetxattr(fd, ATTRIBUTE, counts, sizeof counts, 0);
}

[[nodiscard]] static int refuse(const char *path, const char *label, uint64_t now, uint64_t before)
{
    return ctl_fail(CTL_REFUSED,
        "no backup was written: it would displace \"%s\", which is much larger (%s: %" PRIu64
        " then, %" PRIu64
        " now). If the cluster has lost its data, restore it; if it has really shrunk, run this once with "
        "--displace",
        path, label, before, now);
}

int ctl_backup_predecessor_check(int fd, const struct wp_backup_scan *scan, const char *path)
{
    uint8_t counts[8 * COUNTED];
    if (getxattr(path, ATTRIBUTE, counts, sizeof counts) == (ssize_t)sizeof counts) {
        for (size_t i = 0; i < COUNTED; i++) {
            uint64_t before = wp_get_u64le(counts + (8 * i));
            uint64_t now = scan->rows_by_tag[counted[i].tag];
            bool emptied = now == 0 && counted[i].tag == WP_BACKUP_TAG_USER;
            if (2 * now < before && (emptied || before - now >= NOTICEABLE)) {
                return refuse(path, counted[i].label, now, before);
            }
        }
        return CTL_OK;
    }
    struct stat ours;
    struct stat theirs;
    if (fstat(fd, &ours) != 0 || stat(path, &theirs) != 0) {
        return CTL_OK; /* It has gone meanwhile. */
    }
    bool emptied = scan->rows_by_tag[WP_BACKUP_TAG_USER] == 0;
    return (emptied ? ours.st_size : 2 * ours.st_size) < theirs.st_size
               ? refuse(path, "bytes", (uint64_t)ours.st_size, (uint64_t)theirs.st_size)
               : CTL_OK;
}
