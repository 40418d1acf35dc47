/* Atomic creation, naming and retention of backup files. */
#include "ctl/backup/destination.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "ctl/command.h"
#include "proto/backup/reader.h"

#define NAME_PATTERN "wardpost-????????????????[-]????????T??????Z.backup" /* [-] avoids a trigraph. */
#define NAME_CLUSTER_SIZE (sizeof "wardpost-0123456789abcdef-" - 1)

static const char *name_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

int ctl_destination_fail(const struct ctl_destination *destination)
{
    return ctl_fail(CTL_IO, "cannot write the backup to \"%s\": %s", destination->path, strerror(errno));
}

/* A mistyped command must not destroy a key, a link or a device node. */
[[nodiscard]] static int replacement_check(const char *path)
{
    struct stat info;
    struct wp_backup_reader *reader = NULL;
    char text[1024];
    if (lstat(path, &info) != 0) {
        return CTL_OK;
    }
    if (!S_ISREG(info.st_mode)) {
        return ctl_fail(CTL_REFUSED, "\"%s\" is not a regular file; it was not replaced", path);
    }
    int error = wp_backup_reader_open(path, NULL, &reader, text, sizeof text);
    wp_backup_reader_close(&reader);
    return error == WP_E_MALFORMED || error == WP_E_IO
               ? ctl_fail(CTL_REFUSED, "%s; it was not replaced", text)
               : CTL_OK;
}

int ctl_destination_open(struct ctl_destination *destination, const char *path)
{
    const int flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;
    *destination = (struct ctl_destination){.fd = -1, .directory = open(path, flags)};
    if (!path[0] || strlen(path) + sizeof NAME_PATTERN >= sizeof destination->path) {
        return ctl_fail(CTL_USAGE, "the file name is empty or too long");
    }
    snprintf(destination->path, sizeof destination->path, "%s", path);
    snprintf(destination->temporary, sizeof destination->temporary, ".wardpost-partial-%08x%08x",
        randombytes_random(), randombytes_random());
    destination->dated = destination->directory >= 0;
    if (!destination->dated) {
        int status = errno == EACCES ? ctl_destination_fail(destination) : replacement_check(path);
        if (status) {
            return status;
        }
        char parent[PATH_MAX];
        snprintf(parent, sizeof parent, "%.*s.", (int)(name_of(path) - path), path);
        destination->directory = open(parent, flags);
    }
    if (destination->directory < 0) {
        return ctl_destination_fail(destination);
    }
    destination->fd = openat(destination->directory, ".", O_WRONLY | O_TMPFILE | O_CLOEXEC, 0600);
    if (destination->fd < 0) {
        destination->fd = openat(
            destination->directory, destination->temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    }
    return destination->fd < 0 ? ctl_destination_fail(destination) : CTL_OK;
}

void ctl_destination_close(struct ctl_destination *destination)
{
    if (destination->fd >= 0) {
        close(destination->fd);
        unlinkat(destination->directory, destination->temporary, 0);
    }
    if (destination->directory >= 0) {
        close(destination->directory);
    }
}

static void name_append(char path[PATH_MAX], const struct wp_backup_manifest *manifest)
{
    char stamp[32];
    struct tm parts;
    time_t time_s = (time_t)(manifest->time_ms / 1000);
    size_t size = strlen(path);
    strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", gmtime_r(&time_s, &parts));
    snprintf(path + size, PATH_MAX - size, "%swardpost-%016" PRIx64 "-%s.backup",
        path[size - 1] == '/' ? "" : "/", manifest->cluster_id, stamp);
}

int ctl_destination_commit(struct ctl_destination *destination, const struct wp_backup_manifest *manifest)
{
    if (destination->dated) {
        name_append(destination->path, manifest);
    }
    char self[32];
    snprintf(self, sizeof self, "/proc/self/fd/%d", destination->fd);
    int directory = destination->directory;
    bool named = faccessat(directory, destination->temporary, F_OK, 0) == 0;
    /* Some network file systems cannot sync a directory, and say so with EINVAL. */
    bool done =
        fsync(destination->fd) == 0 &&
        (named || linkat(AT_FDCWD, self, directory, destination->temporary, AT_SYMLINK_FOLLOW) == 0) &&
        renameat(directory, destination->temporary, directory, name_of(destination->path)) == 0 &&
        (fsync(directory) == 0 || errno == EINVAL);
    return done ? CTL_OK : ctl_destination_fail(destination);
}

static int is_dated(const struct dirent *entry)
{
    return fnmatch(NAME_PATTERN, entry->d_name, 0) == 0;
}

static bool is_backup(const char *path)
{
    struct wp_backup_reader *reader = NULL;
    char text[1024];
    int error = wp_backup_reader_open(path, NULL, &reader, text, sizeof text);
    wp_backup_reader_close(&reader);
    return error == WP_OK || error == WP_E_VERSION;
}

bool ctl_destination_predecessor(const struct ctl_destination *destination,
    const struct wp_backup_manifest *manifest, char ret_path[PATH_MAX])
{
    snprintf(ret_path, PATH_MAX, "%s", destination->path);
    if (!destination->dated) {
        return is_backup(ret_path);
    }
    name_append(ret_path, manifest);
    char *name = strrchr(ret_path, '/') + 1;
    struct dirent **entries = NULL;
    int count = scandirat(destination->directory, ".", &entries, is_dated, alphasort);
    bool found = false;
    for (int i = count - 1; i >= 0; i--) {
        if (!found && strncmp(entries[i]->d_name, name, NAME_CLUSTER_SIZE) == 0) {
            memcpy(name, entries[i]->d_name, strlen(name)); /* All dated names have one length. */
            found = is_backup(ret_path);
        }
        free(entries[i]);
    }
    free(entries);
    return found;
}

int ctl_destination_prune(const struct ctl_destination *destination, unsigned keep)
{
    const char *own = name_of(destination->path);
    struct dirent **entries;
    int count = scandirat(destination->directory, ".", &entries, is_dated, alphasort);
    if (count < 0) {
        return ctl_fail(CTL_IO, "cannot list the old backups: %s", strerror(errno));
    }
    int status = CTL_OK;
    unsigned seen = 1;
    for (int i = count - 1; i >= 0; i--) {
        const char *name = entries[i]->d_name;
        bool sibling = strncmp(name, own, NAME_CLUSTER_SIZE) == 0 && strcmp(name, own) != 0;
        seen += sibling;
        if (sibling && seen > keep && unlinkat(destination->directory, name, 0) != 0 && errno != ENOENT) {
            status = ctl_fail(CTL_IO, "cannot delete the old backup \"%s\": %s", name, strerror(errno));
        }
        free(entries[i]);
    }
    free(entries);
    return status;
}
