/* 1. What a place was given is remembered only once it has all of it; until then it is given again.
 * 2. A line begins at the start of one: after a failure, and in a new process, a line end comes first, since
 * the one before may have been cut off. */
#include "router/admin/heads.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/buffer.h"
#include "base/error.h"
#include "base/log.h"
#include "base/metric.h"
#include "proto/crypto/witness.h"

#define SYSLOG_PRIORITY 85 /* authpriv, notice */
#define SYSLOG_WAIT_S 1

struct mark {
    uint64_t last;
    uint64_t at_ms; /* monotonic */
};

struct place {
    const char *path; /* NULL: not wanted */
    /* Returns 0 or errno. */
    int (*write)(const struct place *place, const char *lines, size_t size);
    struct mark *marks; /* by shard - 1 */
    bool torn;          /* the last write failed, or nobody knows */
    bool told;          /* that it fails */
};

struct wp_heads {
    struct wp_heads_config config;
    struct wp_sign_key key;
    struct place places[2];
    struct wp_buffer lines;
};

/* Opened each time: whoever rotates the file needs to tell nobody. Without waiting, which matters for a named
 * pipe that nobody reads. */
static int file_write(const struct place *place, const char *lines, size_t size)
{
    int fd = open(place->path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0640);
    if (fd < 0) {
        return errno;
    }
    int problem = place->torn && write(fd, "\n", 1) != 1 ? errno : 0;
    if (!problem) {
        errno = ENOSPC; /* what a short write means */
        problem = write(fd, lines, size) != (ssize_t)size ? errno : 0;
    }
    problem =
        !problem && fdatasync(fd) && errno != EINVAL ? errno : problem; /* a device or pipe has no disk */
    close(fd);
    return problem;
}

static int syslog_write(const struct place *place, const char *lines, size_t size)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (strlen(place->path) >= sizeof address.sun_path) {
        return ENAMETOOLONG;
    }
    strcpy(address.sun_path, place->path);
    /* Many heads at once are more than the socket holds: its reader gets some time for each. */
    const struct timeval patience = {SYSLOG_WAIT_S, 0};
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    int problem = fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience) ||
                          connect(fd, (struct sockaddr *)&address, sizeof address)
                      ? errno
                      : 0;
    for (const char *line = lines, *end; !problem && line < lines + size; line = end + 1) {
        char message[WP_JOURNAL_LINE_SIZE + 64];
        end = memchr(line, '\n', (size_t)(lines + size - line));
        int length = snprintf(message, sizeof message, "<%d>wardpost-audit[%d]: %.*s", SYSLOG_PRIORITY,
            (int)getpid(), (int)(end - line), line);
        problem = send(fd, message, (size_t)length, MSG_NOSIGNAL) != length ? errno : 0;
    }
    if (fd >= 0) {
        close(fd);
    }
    return problem;
}

static bool due(const struct wp_heads *heads, const struct mark *mark, const struct wp_audit_view *view,
    uint64_t mono_ms, bool all)
{
    /* A head that went back is news too: the chain was cut. */
    return view->last > 0 && view->last != mark->last &&
           (all || mark->at_ms == 0 || mono_ms - mark->at_ms >= heads->config.every_ms ||
               view->last - mark->last >= WP_HEADS_RECORDS_MAX);
}

static int line_append(
    struct wp_heads *heads, uint32_t shard, const struct wp_audit_view *view, uint64_t wall_ms)
{
    char line[WP_WITNESS_LINE_SIZE + 1];
    struct wp_witness head = {.cluster_id = heads->config.cluster_id, .shard = shard, .last = view->last};
    snprintf(head.router, sizeof head.router, "%s", heads->config.router);
    memcpy(head.hash, view->hash, sizeof head.hash);
    head.since_ms = view->since_ms;
    wp_witness_write(&head, wall_ms, &heads->key, line);
    strcat(line, "\n");
    return wp_buffer_append(&heads->lines, line, strlen(line));
}

static void place_judge(struct place *place, int problem, uint32_t count)
{
    wp_metric_add(problem ? WP_M_HEADS_FAILED : WP_M_HEADS, problem ? 1 : count);
    place->torn = problem != 0;
    if (problem && !place->told) {
        char path[300];
        wp_log(WP_LOG_WARN, "audit_heads_unwritten", "place=%s reason=\"%s\"",
            wp_log_quote(place->path, path, sizeof path), strerror(problem));
    }
    place->told = problem != 0;
}

static void place_serve(struct wp_heads *heads, struct place *place, const struct wp_audit_view *views,
    uint64_t mono_ms, uint64_t wall_ms, bool all)
{
    uint32_t count = 0;
    heads->lines.size = 0;
    for (uint32_t i = 0; i < heads->config.shard_count; i++) {
        if (due(heads, &place->marks[i], &views[i], mono_ms, all)) {
            if (line_append(heads, i + 1, &views[i], wall_ms)) {
                place_judge(place, ENOMEM, 0);
                return;
            }
            count++;
        }
    }
    if (count == 0) {
        return;
    }
    int problem = place->write(place, (const char *)heads->lines.data, heads->lines.size);
    for (uint32_t i = 0; !problem && i < heads->config.shard_count; i++) {
        if (due(heads, &place->marks[i], &views[i], mono_ms, all)) {
            place->marks[i] = (struct mark){views[i].last, mono_ms};
        }
    }
    place_judge(place, problem, count);
}

int wp_heads_create(const struct wp_heads_config *config, struct wp_heads **ret_heads)
{
    struct wp_heads *heads = calloc(1, sizeof(*heads));
    if (!heads) {
        return WP_E_NOMEM;
    }
    heads->config = *config;
    wp_witness_key_derive(config->seed, &heads->key);
    sodium_memzero(heads->config.seed, sizeof heads->config.seed);
    heads->places[0] = (struct place){.path = config->file, .write = file_write};
    heads->places[1] = (struct place){.path = config->syslog, .write = syslog_write};
    for (size_t i = 0; i < 2; i++) {
        struct place *place = &heads->places[i];
        place->path = place->path && place->path[0] ? place->path : NULL;
        place->torn = true;
        place->marks = calloc(config->shard_count, sizeof *place->marks);
        if (!place->marks) {
            wp_heads_destroy(&heads);
            return WP_E_NOMEM;
        }
    }
    *ret_heads = heads;
    return WP_OK;
}

void wp_heads_destroy(struct wp_heads **heads)
{
    if (*heads) {
        free((*heads)->places[0].marks);
        free((*heads)->places[1].marks);
        wp_buffer_free(&(*heads)->lines);
        sodium_memzero(*heads, sizeof **heads);
        free(*heads);
        *heads = NULL;
    }
}

void wp_heads_write(
    struct wp_heads *heads, const struct wp_audit_view *views, uint64_t mono_ms, uint64_t wall_ms, bool all)
{
    for (size_t i = 0; i < 2; i++) {
        if (heads->places[i].path) {
            place_serve(heads, &heads->places[i], views, mono_ms, wall_ms, all);
        }
    }
}

bool wp_heads_journal_write(struct wp_heads *heads, const struct wp_journal_line *lines, uint32_t count)
{
    int error = WP_OK;
    bool written = true;
    heads->lines.size = 0;
    for (uint32_t i = 0; i < count && !error; i++) {
        struct wp_journal_line line = lines[i];
        line.cluster_id = heads->config.cluster_id;
        snprintf(line.router, sizeof line.router, "%s", heads->config.router);
        error = wp_journal_line_write(&line, &heads->key, &heads->lines);
    }
    for (struct place *place = heads->places; place < heads->places + 2 && count > 0; place++) {
        if (place->path) {
            int problem = error ? ENOMEM : place->write(place, (const char *)heads->lines.data, heads->lines.size);
            place_judge(place, problem, 0);
            written = written && !problem;
        }
    }
    return written;
}
