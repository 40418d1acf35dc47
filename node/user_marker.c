/* The marker is not synced, so that setting it cannot stall a loop. After a crash it is set again. */
#include "node/user_marker.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/log.h"

void wp_user_marker_open(struct wp_user_marker *marker, const char *prefix, const char *cluster_id)
{
    (void)snprintf(marker->path, sizeof marker->path, "%shad-users-%s", prefix, cluster_id);
    marker->is_set = access(marker->path, F_OK) == 0;
}

void wp_user_marker_set(struct wp_user_marker *marker)
{
    if (!marker->is_set && marker->path[0]) {
        int fd = open(marker->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        if (fd < 0) {
            wp_log(WP_LOG_WARN, "user_marker_not_saved", "errno=%d", errno);
        } else {
            close(fd);
        }
    }
    marker->is_set = true;
}
