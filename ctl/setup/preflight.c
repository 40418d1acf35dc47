/* The checks that precede an installation. A failure would stop the server or endanger its data; anything
 * else is a warning. */
#include "ctl/setup/preflight.h"

#include <errno.h>
#include <linux/magic.h>
#include <netdb.h>
#include <string.h>
#include <sys/timex.h>
#include <sys/un.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/json.h"
#include "ctl/cluster/goal.h"
#include "ctl/setup/paths.h"
#include "node/config/bridge.h"
#include "node/config/config.h"

#define DISK_FREE_GIB_MIN 3.0 /* The smallest automatic reserve is 2 GiB. */
#define CLOCK_BEHIND_MS_MAX 300000
#define CLOCK_UNSYNCHRONIZED_US 16000000 /* The kernel's estimate of its error stops growing here. */

static const char *const result_names[] = {"ok", "warning", "failed"};

void ctl_report_add(json_t *report, const char *check, enum ctl_check_result result, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_array_append_new(report, json_pack("{s:s, s:s, s:o?}", "check", check, "result",
                                      result_names[result], "detail", json_vsprintf(format, arguments)));
    va_end(arguments);
}

bool ctl_report_failed(const json_t *report)
{
    for (size_t i = 0; i < json_array_size(report); i++) {
        if (wp_json_is(json_array_get(report, i), "result", result_names[CTL_CHECK_FAILED])) {
            return true;
        }
    }
    return false;
}

/* Returns 0 if one of the host's addresses can be bound, ENOENT if it has none, or else the errno of the
 * last. */
[[nodiscard]] static int bind_try(const char *host, unsigned port)
{
    char service[16];
    struct addrinfo *list;
    int error = ENOENT;
    snprintf(service, sizeof service, "%u", port);
    if (getaddrinfo(host, service, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &list) != 0) {
        return error;
    }
    for (const struct addrinfo *at = list; at && error; at = at->ai_next) {
        int fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        bool bound = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) == 0 &&
                     bind(fd, at->ai_addr, at->ai_addrlen) == 0;
        error = bound ? 0 : errno;
        if (fd >= 0) {
            close(fd);
        }
    }
    freeaddrinfo(list);
    return error;
}

static void address_check(json_t *report, const struct ctl_bundle *bundle)
{
    int error = bind_try(bundle->address, 0);
    if (error == ENOENT) {
        ctl_report_add(
            report, "address", CTL_CHECK_FAILED, "%s does not resolve on this machine", bundle->address);
    } else if (error) {
        ctl_report_add(report, "address", CTL_CHECK_FAILED,
            "this bundle is for %s at %s, which is not an address of this machine", bundle->name,
            bundle->address);
    } else {
        ctl_report_add(report, "address", CTL_CHECK_OK, "%s is this machine", bundle->address);
    }
}

static void disk_check(json_t *report)
{
    struct statfs disk;
    bool exists = statfs(CTL_DATA_DIR, &disk) == 0;
    if (!exists && statfs("/var/lib", &disk) != 0) {
        ctl_report_add(
            report, "disk", CTL_CHECK_FAILED, "cannot examine " CTL_DATA_DIR ": %s", strerror(errno));
        return;
    }
    double free_gib = (double)disk.f_bavail * (double)disk.f_frsize / (1 << 30);
    if (disk.f_type == TMPFS_MAGIC || disk.f_type == RAMFS_MAGIC) {
        ctl_report_add(report, "disk", CTL_CHECK_FAILED, CTL_DATA_DIR " is in memory; mount a disk there");
    } else if (free_gib < DISK_FREE_GIB_MIN) {
        ctl_report_add(report, "disk", CTL_CHECK_FAILED,
            CTL_DATA_DIR " has %.1f GiB free, but needs at least %.0f GiB", free_gib, DISK_FREE_GIB_MIN);
    } else if (disk.f_type != EXT4_SUPER_MAGIC && disk.f_type != XFS_SUPER_MAGIC) {
        ctl_report_add(report, "disk", CTL_CHECK_WARNING, CTL_DATA_DIR " is not on ext4 or XFS");
    } else {
        ctl_report_add(report, "disk", CTL_CHECK_OK, CTL_DATA_DIR "%s has %.0f GiB free",
            exists ? "" : " is not mounted; it will share /var/lib, which", free_gib);
    }
}

/* STA_UNSYNC is ignored, because some time services leave it set to keep the kernel away from the hardware
 * clock. */
bool ctl_clock_synchronized(void)
{
    struct timex state = {0};
    return adjtimex(&state) >= 0 && state.maxerror < CLOCK_UNSYNCHRONIZED_US;
}

static void clock_check(json_t *report, const struct ctl_bundle *bundle)
{
    json_int_t now_ms = (json_int_t)wp_clock_wall_ms();
    if (bundle->created_ms > now_ms + CLOCK_BEHIND_MS_MAX) {
        ctl_report_add(report, "clock", CTL_CHECK_FAILED,
            "at least %lld minutes behind the machine that created the bundle",
            (bundle->created_ms - now_ms) / 60000);
    } else if (!ctl_clock_synchronized()) {
        ctl_report_add(report, "clock", CTL_CHECK_WARNING,
            "not synchronized%s; set up chrony or systemd-timesyncd",
            bundle->router ? ", which delays the start" : "");
    } else {
        ctl_report_add(report, "clock", CTL_CHECK_OK, "synchronized");
    }
}

void ctl_preflight_machine(json_t *report, const struct ctl_bundle *bundle)
{
    address_check(report, bundle);
    clock_check(report, bundle);
    if (bundle->router) {
        disk_check(report);
    }
}

bool ctl_server_running(const char *role)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, CTL_SOCKET_OF("%s"), role);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return false;
    }
    bool running = connect(fd, (struct sockaddr *)&address, sizeof address) == 0;
    close(fd);
    return running;
}

static void port_check(json_t *report, const char *host, unsigned port)
{
    int error = bind_try(host, port);
    if (error) {
        ctl_report_add(report, "port", CTL_CHECK_FAILED, "cannot listen on port %u of %s: %s", port, host,
            strerror(error));
    } else {
        ctl_report_add(report, "port", CTL_CHECK_OK, "%u is free", port);
    }
}

/* The list ends with NULL. Empty addresses are skipped. */
static void listeners_check(json_t *report, char *const *addresses)
{
    for (; *addresses; addresses++) {
        char host[128];
        uint32_t port;
        if (wp_config_address_split(*addresses, host, sizeof host, &port)) {
            port_check(report, host, port);
        }
    }
}

/* This is only a warning, because an initial router stays listed after it has been removed. */
static void peers_check(json_t *report, const struct wp_config_peer *routers, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        char host[128];
        uint32_t port;
        if (wp_config_address_split(routers[i].endpoint + strlen("tcp://"), host, sizeof host, &port) &&
            bind_try(host, 0) == ENOENT) {
            ctl_report_add(report, "routers", CTL_CHECK_WARNING, "%s does not resolve on this machine", host);
        }
    }
}

void ctl_preflight_network(json_t *report, const struct ctl_bundle *bundle, const char *config_path)
{
    char text[1024];
    struct wp_router_config *router = NULL;
    struct wp_gateway_config *gateway = NULL;
    struct wp_bridge_config *bridge = NULL;
    if (ctl_server_running(bundle->role)) {
        ctl_report_add(report, "port", CTL_CHECK_OK, "not checked, because the %s is running", bundle->role);
    } else if (bundle->router && wp_router_config_load(config_path, &router, text, sizeof text) == WP_OK) {
        peers_check(report, router->cluster.routers, router->cluster.router_count);
        for (uint32_t i = 0; i < router->reactors; i++) {
            port_check(report, router->fabric.host, router->fabric.port + i);
        }
        listeners_check(report, (char *[]){router->management.address, NULL});
    } else if (strcmp(bundle->role, "bridge") == 0 &&
               wp_bridge_config_load(config_path, &bridge, text, sizeof text) == WP_OK) {
        listeners_check(
            report, (char *[]){bridge->listen.http, bridge->listen.https, bridge->listen.mllp,
                        bridge->listen.mllps, bridge->listen.smtp, bridge->management.address, NULL});
    } else if (strcmp(bundle->role, "gateway") == 0 &&
               wp_gateway_config_load(config_path, &gateway, text, sizeof text) == WP_OK) {
        peers_check(report, gateway->routers, gateway->router_count);
        listeners_check(report, (char *[]){gateway->listen.mqtts, gateway->listen.wss, gateway->web.https,
                                    gateway->management.address, NULL});
    } else {
        ctl_report_add(report, "configuration", CTL_CHECK_FAILED, "%s", text);
    }
    wp_router_config_free(&router);
    wp_gateway_config_free(&gateway);
    wp_bridge_config_free(&bridge);
}
