#include "router/recovery/workspace.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/clock.h"
#include "base/error.h"
#include "storage/file.h"

#define COPY_TRIES 8u
#define SETTLE_MS 50u /* Longer than the granularity of file times. */
#define LOCK_TRIES 100u

/* Calls `visit` for everything in a tree, and for each directory both before and after its content. Both
 * return 0, or -1 with errno. */
[[nodiscard]] static int tree_walk(
    const char *root, int (*visit)(const FTSENT *entry, void *context), void *context)
{
    char path[WP_WORKSPACE_PATH_SIZE];
    snprintf(path, sizeof path, "%s", root);
    FTS *tree = fts_open((char *[]){path, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    if (!tree) {
        return -1;
    }
    int reason = 0;
    for (const FTSENT *entry; !reason && (entry = fts_read(tree));) {
        if (entry->fts_info == FTS_DNR || entry->fts_info == FTS_ERR || entry->fts_info == FTS_NS) {
            reason = entry->fts_errno;
        } else if (visit(entry, context) != 0) {
            reason = errno;
        }
    }
    fts_close(tree);
    errno = reason;
    return reason ? -1 : 0;
}

[[nodiscard]] static int entry_remove(const FTSENT *entry, void *context)
{
    (void)context;
    return entry->fts_info == FTS_D ? 0 : remove(entry->fts_path);
}

/* The paths and the owner. A data directory that does not exist yet takes its parent's owner. */
[[nodiscard]] static int place_find(struct wp_workspace *workspace, const char *data)
{
    char parent[PATH_MAX];
    struct stat status;
    if (!realpath(data, workspace->data)) {
        snprintf(workspace->data, sizeof workspace->data, "%s", data);
    }
    snprintf(workspace->root, sizeof workspace->root, "%s.rebuild", workspace->data);
    snprintf(workspace->built, sizeof workspace->built, "%s/data", workspace->root);
    memcpy(parent, workspace->data, sizeof parent);
    workspace->parent_fd = open(dirname(parent), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (workspace->parent_fd < 0 ||
        (stat(workspace->data, &status) != 0 && fstat(workspace->parent_fd, &status) != 0)) {
        return wp_file_error(errno);
    }
    workspace->owner = status.st_uid;
    workspace->group = status.st_gid;
    return WP_OK;
}

/* Waits a little, because a process that was just killed may still hold the lock. */
[[nodiscard]] static int lock_take(int fd)
{
    for (unsigned tries = 0; flock(fd, LOCK_EX | LOCK_NB) != 0; tries++) {
        if (tries == LOCK_TRIES) {
            return WP_E_BUSY;
        }
        wp_clock_sleep_ms(SETTLE_MS);
    }
    return WP_OK;
}

int wp_workspace_open(struct wp_workspace *workspace, const char *data)
{
    workspace->lock_fd = -1;
    int error = place_find(workspace, data);
    error = error ? error : lock_take(workspace->parent_fd);
    if (!error) {
        (void)tree_walk(workspace->root, entry_remove, NULL);
        error = mkdir(workspace->root, 0700) == 0 ? WP_OK : wp_file_error(errno);
    }
    if (error && workspace->parent_fd >= 0) {
        close(workspace->parent_fd);
    }
    workspace->open = !error;
    return error;
}

void wp_workspace_close(struct wp_workspace *workspace)
{
    if (!workspace->open) {
        return;
    }
    (void)tree_walk(workspace->root, entry_remove, NULL);
    if (workspace->lock_fd >= 0) {
        close(workspace->lock_fd);
    }
    close(workspace->parent_fd);
    workspace->open = false;
}

int wp_workspace_lock_data(struct wp_workspace *workspace)
{
    char path[WP_WORKSPACE_PATH_SIZE];
    snprintf(path, sizeof path, "%s/LOCK", workspace->data);
    if (mkdir(workspace->data, 0700) == 0 &&
        lchown(workspace->data, workspace->owner, workspace->group) != 0) {
        return wp_file_error(errno);
    }
    workspace->lock_fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (workspace->lock_fd < 0 || fchown(workspace->lock_fd, workspace->owner, workspace->group) != 0) {
        return wp_file_error(errno);
    }
    return lock_take(workspace->lock_fd);
}

[[nodiscard]] static int entry_stamp(const FTSENT *entry, void *context)
{
    const struct stat *status = entry->fts_statp;
    const int64_t facts[] = {
        (int64_t)status->st_ino, status->st_size, status->st_mtim.tv_sec, status->st_mtim.tv_nsec};
    *(uint64_t *)context += XXH3_64bits(facts, sizeof facts);
    return 0;
}

[[nodiscard]] static int file_copy(const char *from, const char *to)
{
    int in = open(from, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (in < 0) {
        return -1;
    }
    int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    ssize_t copied = out < 0 ? -1 : 1;
    while (copied > 0) {
        copied = sendfile(out, in, NULL, INT_MAX);
    }
    close(in);
    return (out >= 0 && close(out) != 0) || copied < 0 ? -1 : 0;
}

struct copy {
    size_t from_size;
    const char *to;
};

[[nodiscard]] static int entry_copy(const FTSENT *entry, void *context)
{
    const struct copy *copy = context;
    char to[2 * WP_WORKSPACE_PATH_SIZE];
    snprintf(to, sizeof to, "%s%s", copy->to, entry->fts_path + copy->from_size);
    if (entry->fts_info != FTS_F) {
        return entry->fts_info == FTS_D ? mkdir(to, 0700) : 0;
    }
    /* RocksDB never changes a table or a blob file, so the copy can share it. */
    const char *suffix = strrchr(entry->fts_name, '.');
    bool shared = suffix && (strcmp(suffix, ".sst") == 0 || strcmp(suffix, ".blob") == 0) &&
                  link(entry->fts_path, to) == 0;
    return shared ? 0 : file_copy(entry->fts_path, to);
}

int wp_workspace_copy(const struct wp_workspace *workspace, const char *from, unsigned number,
    char ret_path[WP_WORKSPACE_PATH_SIZE])
{
    char real[PATH_MAX];
    if (!realpath(from, real)) {
        return wp_file_error(errno);
    }
    snprintf(ret_path, WP_WORKSPACE_PATH_SIZE, "%s/source-%u", workspace->root, number);
    struct copy copy = {strlen(real), ret_path};
    for (unsigned tries = 0; tries < COPY_TRIES; tries++) {
        uint64_t before = 0, after = 0;
        (void)tree_walk(ret_path, entry_remove, NULL);
        (void)tree_walk(real, entry_stamp, &before);
        wp_clock_sleep_ms(SETTLE_MS);
        bool failed = tree_walk(real, entry_copy, &copy) != 0 || tree_walk(real, entry_stamp, &after) != 0;
        if (failed && errno != ENOENT) {
            return wp_file_error(errno);
        }
        if (!failed && before == after) {
            return WP_OK;
        }
        wp_clock_sleep_ms(SETTLE_MS * tries);
    }
    return WP_E_BUSY;
}

[[nodiscard]] static int entry_chown(const FTSENT *entry, void *context)
{
    const struct stat *owner = context;
    return entry->fts_info == FTS_D ? 0 : lchown(entry->fts_path, owner->st_uid, owner->st_gid);
}

void wp_workspace_commit_finish(const char *kept)
{
    char swap[WP_WORKSPACE_PATH_SIZE + 8];
    snprintf(swap, sizeof swap, "%s.swap", kept);
    (void)rename(swap, kept);
}

int wp_workspace_commit(const struct wp_workspace *workspace, const char *kept)
{
    char swap[WP_WORKSPACE_PATH_SIZE + 8];
    snprintf(swap, sizeof swap, "%s.swap", kept);
    struct stat owner = {.st_uid = workspace->owner, .st_gid = workspace->group};
    /* The exchange happens outside the workspace, because the next run would delete the old data there. */
    if (chmod(workspace->built, 0700) != 0 || tree_walk(workspace->built, entry_chown, &owner) != 0 ||
        rename(workspace->built, swap) != 0) {
        return wp_file_error(errno);
    }
    if (fsync(workspace->parent_fd) != 0 ||
        renameat2(AT_FDCWD, swap, AT_FDCWD, workspace->data, RENAME_EXCHANGE) != 0) {
        int reason = errno;
        (void)rename(swap, workspace->built);
        errno = reason;
        return wp_file_error(reason);
    }
    wp_workspace_commit_finish(kept);
    return fsync(workspace->parent_fd) == 0 ? WP_OK : wp_file_error(errno);
}
