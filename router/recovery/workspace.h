/* The files of a restore or recovery. All work happens in DATA.rebuild, on copies, and one atomic exchange
 * puts the result in place. An interruption therefore leaves either the old data directory or the new one.
 *
 * Errors are those of wp_file_error, with errno set, unless stated otherwise. */
#ifndef WP_ROUTER_RECOVERY_WORKSPACE_H
#define WP_ROUTER_RECOVERY_WORKSPACE_H

#include <limits.h>
#include <sys/types.h>

#define WP_WORKSPACE_PATH_SIZE (PATH_MAX + 64)

struct wp_workspace {
    char data[PATH_MAX]; /* Without symbolic links. */
    char root[PATH_MAX + 16];
    char built[WP_WORKSPACE_PATH_SIZE]; /* Where the new data directory is made. */
    uid_t owner;
    gid_t group;
    int parent_fd, lock_fd;
    bool open;
};

/* Discards what an interrupted run left. WP_E_BUSY: another run is in progress. */
[[nodiscard]] int wp_workspace_open(struct wp_workspace *workspace, const char *data);
/* Removes the workspace. Does nothing if it is zeroed or could not be opened. */
void wp_workspace_close(struct wp_workspace *workspace);

/* Keeps the router from starting. WP_E_BUSY: it is running. */
[[nodiscard]] int wp_workspace_lock_data(struct wp_workspace *workspace);

/* Copies a data directory as a crash would leave it, also from an idle router that is running. WP_E_BUSY: it
 * keeps changing. */
[[nodiscard]] int wp_workspace_copy(const struct wp_workspace *workspace, const char *from, unsigned number,
    char ret_path[WP_WORKSPACE_PATH_SIZE]);

/* Makes `built` the data directory. The old one becomes `kept`, which must be beside it. */
[[nodiscard]] int wp_workspace_commit(const struct wp_workspace *workspace, const char *kept);
/* The last step of a commit, for one that was interrupted after the exchange. */
void wp_workspace_commit_finish(const char *kept);

#endif
