/* The threads that sign heads, one for each place, so that one that hangs (a network disk that went away)
 * costs the other nothing. Once a second each asks every reactor for the chains that it leads, and waits for
 * its place so that no reactor has to. They also write the lock journal, and are woken at once for that.
 *
 * 1. A thread touches the admin only with its guard held and while it is not abandoned; while it writes it
 * touches only what is its own. So whoever stops may leave one behind that hangs in a write. */
#include <semaphore.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "cluster/raft/group.h"
#include "router/admin/admin_state.h"
#include "router/admin/heads.h"
#include "router/journal/feed.h"

#define LOOK_S 1
#define STOP_WAIT_S 3 /* for what is left to write */
#define PLACES 2
#define FLUSH_WAIT_US 2000000u
#define FLUSH_POLL_NS 500000

struct keeper {
    struct wp_admin *admin;
    struct wp_heads *heads;
    struct wp_audit_view *views; /* what is written now */
    char *path, *router;         /* may be needed longer than the configuration is there */
    pthread_t thread;
    pthread_mutex_t guard;
    sem_t woken;
    struct wp_journal_feed *feed;
    const struct wp_journal_line *lines; /* the feed's batch */
    uint32_t line_count;
    /* Numbers of flushes: the last that was asked for, that ended, that succeeded, and that timed out. */
    _Atomic uint64_t asked, tried, written, overdue;
    bool stopping;
    bool abandoned;
};

struct wp_admin_heads {
    struct wp_admin *admin;
    struct keeper *keepers[PLACES]; /* NULL: the place is not wanted */
};

static void views_free(struct admin_task *task)
{
    free(task->data);
}

/* A task's data is the audit views of all shards, followed by their journal views. */
static struct wp_journal_view *journal_views(const struct admin_task *task)
{
    return (void *)((struct wp_audit_view *)task->data + task->admin->config.shard_count);
}

static void views_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    struct wp_audit_view *views = task->data;
    const struct wp_admin_config *config = &task->admin->config;
    for (uint32_t shard = reactor_index + 1; shard <= config->shard_count; shard += config->reactor_count) {
        const struct wp_machine *machine = wp_reactor_machine(reactor, shard);
        if (machine) {
            const struct wp_membership *members =
                wp_replica_membership(wp_group_replica(wp_reactor_group(reactor, shard)));
            journal_views(task)[shard - 1] =
                (struct wp_journal_view){*wp_machine_journal(machine), wp_membership_voter_count(members)};
        }
        if (machine && wp_group_leading(wp_reactor_group(reactor, shard))) {
            wp_machine_audit_head(machine, &views[shard - 1]);
        }
    }
    admin_job_finish(task);
}

/* What is not read now is read a second later. */
static bool views_read(struct keeper *keeper)
{
    struct wp_admin *admin = keeper->admin;
    uint32_t count = admin->config.shard_count;
    struct wp_audit_view *views = calloc(count, sizeof *views + sizeof(struct wp_journal_view));
    struct admin_task *task = views ? admin_task_create(admin, views_run, views_free, views) : NULL;
    if (!task) {
        free(views);
        return false;
    }
    bool read = admin_task_perform(task, admin_every_reactor(admin)) == WP_OK;
    if (read) {
        memcpy(keeper->views, views, count * sizeof *views);
        keeper->line_count = wp_journal_feed_next(
            keeper->feed, admin->config.store, journal_views(task), wp_clock_wall_ms(), &keeper->lines);
    }
    admin_task_release(task);
    return read;
}

static void keeper_free(struct keeper *keeper)
{
    wp_heads_destroy(&keeper->heads);
    wp_journal_feed_destroy(&keeper->feed);
    free(keeper->views);
    free(keeper->path);
    free(keeper->router);
    free(keeper);
}

/* Returns whether another batch follows. */
static bool journal_write(struct keeper *keeper, uint64_t asked)
{
    if (wp_heads_journal_write(keeper->heads, keeper->lines, keeper->line_count)) {
        wp_journal_feed_written(keeper->feed);
        if (keeper->line_count == WP_JOURNAL_BATCH_MAX) {
            return true;
        }
        keeper->written = asked;
    }
    keeper->tried = asked;
    return false;
}

static void *keeper_run(void *context)
{
    struct keeper *keeper = context;
    bool ending = false, more = false;
    pthread_setname_np(pthread_self(), "audit-heads");
    while (!ending || more) {
        struct timespec until;
        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec += more ? 0 : LOOK_S;
        (void)sem_clockwait(&keeper->woken, CLOCK_MONOTONIC, &until);
        while (sem_trywait(&keeper->woken) == 0) { /* one round serves every wake-up so far */
        }
        uint64_t asked = keeper->asked;
        pthread_mutex_lock(&keeper->guard);
        ending = keeper->stopping;
        bool read = !keeper->abandoned && views_read(keeper);
        pthread_mutex_unlock(&keeper->guard);
        more = read && journal_write(keeper, asked);
        if (read) {
            wp_heads_write(
                keeper->heads, keeper->views, wp_clock_mono_us() / 1000, wp_clock_wall_ms(), ending);
        }
    }
    pthread_mutex_lock(&keeper->guard);
    bool abandoned = keeper->abandoned;
    pthread_mutex_unlock(&keeper->guard);
    if (abandoned) {
        keeper_free(keeper);
    }
    return NULL;
}

/* `config` names one place: `path`. */
static int keeper_start(
    struct wp_admin *admin, struct wp_heads_config *config, const char **path, struct keeper **ret_keeper)
{
    struct keeper *keeper = calloc(1, sizeof *keeper);
    if (!keeper) {
        return WP_E_NOMEM;
    }
    keeper->admin = admin;
    keeper->views = calloc(config->shard_count, sizeof *keeper->views);
    keeper->feed = wp_journal_feed_create(config->shard_count, wp_clock_wall_ms());
    keeper->path = strdup(*path);
    keeper->router = strdup(config->router);
    *path = keeper->path;
    config->router = keeper->router;
    if (!keeper->views || !keeper->path || !keeper->router || !keeper->feed ||
        wp_heads_create(config, &keeper->heads)) {
        keeper_free(keeper);
        return WP_E_NOMEM;
    }
    pthread_mutex_init(&keeper->guard, NULL);
    sem_init(&keeper->woken, 0, 0);
    if (pthread_create(&keeper->thread, NULL, keeper_run, keeper)) {
        keeper_free(keeper);
        return WP_E_NOMEM;
    }
    *ret_keeper = keeper;
    return WP_OK;
}

static void heads_publish(struct wp_admin *admin, struct wp_admin_heads *heads)
{
    pthread_mutex_lock(&admin->heads_guard);
    admin->heads = heads;
    pthread_mutex_unlock(&admin->heads_guard);
}

/* Returns the number of the flush, which is the same at each place. */
static uint64_t flush_begin(struct wp_admin *admin)
{
    uint64_t number = 0;
    pthread_mutex_lock(&admin->heads_guard);
    for (size_t i = 0; admin->heads && i < PLACES; i++) {
        if (admin->heads->keepers[i]) {
            number = ++admin->heads->keepers[i]->asked;
            sem_post(&admin->heads->keepers[i]->woken);
        }
    }
    pthread_mutex_unlock(&admin->heads_guard);
    return number;
}

void wp_admin_journalled(struct wp_admin *admin)
{
    (void)flush_begin(admin);
}

/* It polls, because the keepers may be stopped meanwhile. A place that hangs delays only one request. */
bool admin_journal_flush(struct wp_admin *admin)
{
    uint64_t number = flush_begin(admin), until_us = wp_clock_mono_us() + FLUSH_WAIT_US;
    bool written = false;
    for (bool waiting = number > 0; waiting;) {
        nanosleep(&(struct timespec){.tv_nsec = FLUSH_POLL_NS}, NULL);
        waiting = false;
        pthread_mutex_lock(&admin->heads_guard);
        for (size_t i = 0; admin->heads && i < PLACES; i++) {
            struct keeper *keeper = admin->heads->keepers[i];
            if (keeper) {
                keeper->overdue = wp_clock_mono_us() >= until_us ? number : keeper->overdue;
                waiting = waiting || (keeper->tried < number && keeper->tried >= keeper->overdue);
                written = written || keeper->written >= number;
            }
        }
        pthread_mutex_unlock(&admin->heads_guard);
    }
    return written;
}

int wp_admin_heads_start(
    struct wp_admin *admin, const struct wp_heads_config *config, struct wp_admin_heads **ret_heads)
{
    struct wp_admin_heads *heads = calloc(1, sizeof *heads);
    int error = heads ? WP_OK : WP_E_NOMEM;
    for (size_t i = 0; i < PLACES && !error; i++) {
        struct wp_heads_config one = *config;
        const char **path = i == 0 ? &one.file : &one.syslog;
        *(i == 0 ? &one.syslog : &one.file) = NULL;
        if (*path && (*path)[0]) {
            error = keeper_start(admin, &one, path, &heads->keepers[i]);
        }
        sodium_memzero(&one, sizeof one);
    }
    if (error) {
        wp_admin_heads_stop(&heads);
        return error;
    }
    heads->admin = admin;
    heads_publish(admin, heads);
    wp_admin_journalled(admin);
    *ret_heads = heads;
    return WP_OK;
}

static void keeper_stop(struct keeper *keeper, const struct timespec *until)
{
    if (pthread_clockjoin_np(keeper->thread, NULL, CLOCK_MONOTONIC, until) == 0) {
        pthread_mutex_destroy(&keeper->guard);
        sem_destroy(&keeper->woken);
        keeper_free(keeper);
        return;
    }
    char path[300];
    wp_log(WP_LOG_WARN, "audit_heads_unwritten", "place=%s reason=\"it hangs; the last heads are not there\"",
        wp_log_quote(keeper->path, path, sizeof path));
    pthread_t thread = keeper->thread;
    pthread_mutex_lock(&keeper->guard);
    keeper->abandoned = true; /* from here on it is the thread's, which frees it when it goes on */
    pthread_mutex_unlock(&keeper->guard);
    pthread_detach(thread);
}

void wp_admin_heads_stop(struct wp_admin_heads **handle)
{
    struct wp_admin_heads *heads = *handle;
    *handle = NULL;
    if (!heads) {
        return;
    }
    if (heads->admin) {
        heads_publish(heads->admin, NULL);
    }
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += STOP_WAIT_S;
    for (size_t i = 0; i < PLACES; i++) {
        if (heads->keepers[i]) {
            pthread_mutex_lock(&heads->keepers[i]->guard);
            heads->keepers[i]->stopping = true;
            sem_post(&heads->keepers[i]->woken);
            pthread_mutex_unlock(&heads->keepers[i]->guard);
        }
    }
    for (size_t i = 0; i < PLACES; i++) {
        if (heads->keepers[i]) {
            keeper_stop(heads->keepers[i], &until);
        }
    }
    free(heads);
}
