/* The threads that sign heads, one for each place, so that one that hangs (a network disk that went away)
 * costs the other nothing. Once a second each asks every reactor for the chains that it leads, and waits for
 * its place so that no reactor has to.
 *
 * 1. A thread touches the admin only with its guard held and while it is not abandoned; while it writes it
 * touches only what is its own. So whoever stops may leave one behind that hangs in a write. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "cluster/raft/group.h"
#include "router/admin/admin_state.h"
#include "router/admin/heads.h"

#define LOOK_S 1
#define STOP_WAIT_S 3 /* for what is left to write */
#define PLACES 2

struct keeper {
    struct wp_admin *admin;
    struct wp_heads *heads;
    struct wp_audit_view *views; /* what is written now */
    char *path, *router;         /* may be needed longer than the configuration is there */
    pthread_t thread;
    pthread_mutex_t guard;
    pthread_cond_t woken;
    bool stopping;
    bool abandoned;
};

struct wp_admin_heads {
    struct keeper *keepers[PLACES]; /* NULL: the place is not wanted */
};

static void views_free(struct admin_task *task)
{
    free(task->data);
}

static void views_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    struct wp_audit_view *views = task->data;
    const struct wp_admin_config *config = &task->admin->config;
    for (uint32_t shard = reactor_index + 1; shard <= config->shard_count; shard += config->reactor_count) {
        const struct wp_machine *machine = wp_reactor_machine(reactor, shard);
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
    struct wp_audit_view *views = calloc(count, sizeof *views);
    struct admin_task *task = views ? admin_task_create(admin, views_run, views_free, views) : NULL;
    if (!task) {
        free(views);
        return false;
    }
    bool read = admin_task_perform(task, admin_every_reactor(admin)) == WP_OK;
    if (read) {
        memcpy(keeper->views, views, count * sizeof *views);
    }
    admin_task_release(task);
    return read;
}

static void keeper_free(struct keeper *keeper)
{
    wp_heads_destroy(&keeper->heads);
    free(keeper->views);
    free(keeper->path);
    free(keeper->router);
    free(keeper);
}

static void *keeper_run(void *context)
{
    struct keeper *keeper = context;
    bool ending = false;
    pthread_setname_np(pthread_self(), "audit-heads");
    while (!ending) {
        struct timespec until;
        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec += LOOK_S;
        pthread_mutex_lock(&keeper->guard);
        int waited = 0;
        while (!keeper->stopping && waited == 0) {
            waited = pthread_cond_timedwait(&keeper->woken, &keeper->guard, &until);
        }
        ending = keeper->stopping;
        bool read = !keeper->abandoned && views_read(keeper);
        pthread_mutex_unlock(&keeper->guard);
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
    keeper->path = strdup(*path);
    keeper->router = strdup(config->router);
    *path = keeper->path;
    config->router = keeper->router;
    if (!keeper->views || !keeper->path || !keeper->router || wp_heads_create(config, &keeper->heads)) {
        keeper_free(keeper);
        return WP_E_NOMEM;
    }
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_mutex_init(&keeper->guard, NULL);
    pthread_cond_init(&keeper->woken, &monotonic);
    pthread_condattr_destroy(&monotonic);
    if (pthread_create(&keeper->thread, NULL, keeper_run, keeper)) {
        keeper_free(keeper);
        return WP_E_NOMEM;
    }
    *ret_keeper = keeper;
    return WP_OK;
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
    *ret_heads = heads;
    return WP_OK;
}

static void keeper_stop(struct keeper *keeper, const struct timespec *until)
{
    if (pthread_clockjoin_np(keeper->thread, NULL, CLOCK_MONOTONIC, until) == 0) {
        pthread_mutex_destroy(&keeper->guard);
        pthread_cond_destroy(&keeper->woken);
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
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += STOP_WAIT_S;
    for (size_t i = 0; i < PLACES; i++) {
        if (heads->keepers[i]) {
            pthread_mutex_lock(&heads->keepers[i]->guard);
            heads->keepers[i]->stopping = true;
            pthread_cond_signal(&heads->keepers[i]->woken);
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
