/* The file is replaced by a rename, so a crash leaves the old list or the new one. While `busy`, the worker
 * thread owns `writing` and `failure`. */
#include "gateway/upstream/router_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/input.h"
#include "base/io.h"
#include "base/log.h"
#include "base/metric.h"

#define NAME "routers.json"
#define NEW_NAME NAME ".new"
#define FILE_SIZE_MAX 65536U
#define RETRY_MS 2000U
#define QUOTED_SIZE 512

void wp_router_file_open(struct wp_router_file *file, uv_loop_t *loop, const char *dir, uint64_t cluster_id)
{
    char path[PATH_MAX];
    char quoted[QUOTED_SIZE];
    struct wp_input input = {0};
    *file =
        (struct wp_router_file){.loop = loop, .dir = dir && dir[0] ? dir : NULL, .cluster_id = cluster_id};
    if (!file->dir) {
        wp_metric_set(WP_M_ROUTERS_UNSAVED, 1);
        return;
    }
    snprintf(path, sizeof path, "%s/" NAME, dir);
    int error = wp_input_read(path, FILE_SIZE_MAX, &input);
    error = error ? error : wp_router_list_parse(wp_slice(input.text, input.size), cluster_id, &file->saved);
    wp_input_free(&input);
    if (error && error != WP_E_NOT_FOUND) {
        wp_log(WP_LOG_WARN, "saved_routers_ignored", "file=%s reason=%s",
            wp_log_quote(path, quoted, sizeof quoted),
            error == WP_E_DENIED ? "another-cluster" : wp_error_slug(error));
    }
}

/* Returns 0 or an errno. */
[[nodiscard]] static int text_replace(int dir, const char *text)
{
    (void)unlinkat(dir, NEW_NAME, 0); /* A crash may have left one. */
    int fd = openat(dir, NEW_NAME, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno;
    }
    bool written = wp_write_all(fd, text, strlen(text)) && wp_write_all(fd, "\n", 1) && fsync(fd) == 0 &&
                   renameat(dir, NEW_NAME, dir, NAME) == 0 && fsync(dir) == 0;
    int failure = written ? 0 : errno;
    close(fd);
    return failure;
}

static void file_write(uv_work_t *work)
{
    struct wp_router_file *file = work->data;
    int dir = open(file->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0) {
        file->failure = errno;
        return;
    }
    char *text = wp_router_list_format(&file->writing, file->cluster_id);
    file->failure = text ? text_replace(dir, text) : ENOMEM;
    free(text);
    close(dir);
}

static void file_written(uv_work_t *work, int status)
{
    struct wp_router_file *file = work->data;
    char quoted[QUOTED_SIZE];
    (void)status; /* The work is never cancelled. */
    WP_ASSERT(file->busy);
    file->busy = false;
    file->retry_ms = file->failure ? uv_now(file->loop) + RETRY_MS : 0;
    wp_metric_set(WP_M_ROUTERS_UNSAVED, file->failure != 0);
    if (!file->failure) {
        file->saved = file->writing;
        wp_log(WP_LOG_INFO, "routers_saved", "count=%u", file->saved.count);
    } else if (file->failure != file->logged) {
        wp_log(WP_LOG_ERROR, "routers_not_saved", "dir=%s reason=\"%s\"",
            wp_log_quote(file->dir, quoted, sizeof quoted), strerror(file->failure));
    }
    file->logged = file->failure;
}

void wp_router_file_update(struct wp_router_file *file, const struct wp_router_list *list)
{
    if (!file->dir && list->count > 0 && !file->logged) {
        file->logged = ENOENT;
        wp_log(WP_LOG_WARN, "routers_not_saved",
            "reason=\"state_dir is not set, so a restart finds only the routers of the configuration\"");
    }
    if (!file->dir || file->busy || list->count == 0 || uv_now(file->loop) < file->retry_ms ||
        (!file->failure && wp_router_list_same(list, &file->saved))) {
        return;
    }
    file->writing = *list;
    file->work.data = file;
    file->busy = uv_queue_work(file->loop, &file->work, file_write, file_written) == 0;
}
