/* The watch on the last resort. It has a thread, because a check waits for other shards and routers.
 *
 * 1. Only the leader of the meta group checks, so one router reports.
 * 2. It logs each change once. A check without a result changes nothing.
 * 3. A router that takes over logs its first result, because the one before may have logged a loss. */
#include "router/admin/last_resort.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "base/metric.h"
#include "router/admin/periodic.h"
#include "router/admin/reach.h"
#include "router/reactor/policy.h"
#include "router/reactor/replicas/meta.h"

#define INTERVAL_S 3

struct wp_last_resort_watch {
    struct wp_admin *admin;
    struct admin_periodic periodic;
    struct wp_last_resort_log log;
};

[[nodiscard]] static int limits_read(struct wp_reactor *reactor, uint32_t shard, void *ret_limits)
{
    (void)shard;
    if (!wp_reactor_leads_meta(reactor)) {
        return WP_E_NOT_LEADER;
    }
    wp_policy_limits(wp_reactor_roster(reactor), ret_limits);
    return WP_OK;
}

static enum admin_reach reach_find(struct wp_admin *admin, const char *address)
{
    struct wp_overview *overview;
    if (admin_overview(admin, &overview)) {
        return ADMIN_REACH_UNKNOWN;
    }
    enum admin_reach reach = admin_reach_find(admin, overview, address);
    free(overview);
    /* A desk with only a telephone is a team. It is a choice, so the status warns of it and nobody is paged.
     */
    if (reach == ADMIN_REACH_NOBODY && wp_address_parse(address).kind == WP_ADDRESS_TEAM) {
        return admin_ring_reach_find(admin, address);
    }
    return reach;
}

void wp_last_resort_note(struct wp_last_resort_log *log, const char *address, enum admin_reach reach)
{
    if (!address[0]) {
        log->lost[0] = '\0';
    } else if (reach == ADMIN_REACH_NOBODY && strcmp(log->lost, address) != 0) {
        wp_log(WP_LOG_ERROR, "last_resort_lost", "default_cover=%s", address);
        log->is_clear = false;
        (void)snprintf(log->lost, sizeof log->lost, "%s", address);
    } else if (reach == ADMIN_REACH_SOMEBODY && !log->is_clear) {
        wp_log(WP_LOG_INFO, "last_resort_restored", "default_cover=%s", address);
        *log = (struct wp_last_resort_log){.is_clear = true};
    }
}

static void watch_check(struct wp_last_resort_watch *watch)
{
    struct wp_machine_limits limits = {0};
    int error = admin_call(watch->admin, WP_META_GROUP, limits_read, &limits, sizeof limits);
    if (error == WP_E_NOT_LEADER) {
        watch->log = (struct wp_last_resort_log){0};
    }
    if (error) {
        return;
    }
    enum admin_reach reach = ADMIN_REACH_UNKNOWN;
    if (limits.default_cover[0]) {
        reach = reach_find(watch->admin, limits.default_cover);
    }
    wp_last_resort_note(&watch->log, limits.default_cover, reach);
}

static void watch_run(void *context)
{
    struct wp_last_resort_watch *watch = context;
    watch_check(watch);
    wp_metric_set(WP_M_LAST_RESORT_LOST, watch->log.lost[0] != '\0');
}

int wp_last_resort_watch_start(struct wp_admin *admin, struct wp_last_resort_watch **ret_watch)
{
    struct wp_last_resort_watch *watch = calloc(1, sizeof *watch);
    if (!watch) {
        return WP_E_NOMEM;
    }
    watch->admin = admin;
    watch->periodic = (struct admin_periodic){
        .name = "last-resort", .interval_s = INTERVAL_S, .run = watch_run, .context = watch};
    if (admin_periodic_start(&watch->periodic)) {
        free(watch);
        return WP_E_NOMEM;
    }
    *ret_watch = watch;
    return WP_OK;
}

void wp_last_resort_watch_stop(struct wp_last_resort_watch **watch)
{
    if (!*watch) {
        return;
    }
    admin_periodic_stop(&(*watch)->periodic);
    free(*watch);
    *watch = NULL;
}
