/* The search for a cluster. See discovery.h for its order. */
#include "ctl/api/discovery.h"

#include <jansson.h>
#include <stdio.h>
#include <unistd.h>

#include "base/error.h"
#include "ctl/api/locations.h"

#define HOSTS_FILE CTL_CLUSTER_DIR "/hosts.json"

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

[[nodiscard]] static int inventory_read(struct wp_discovery *discovery)
{
    json_error_t problem;
    const char *list = "";
    json_t *hosts = json_load_file(HOSTS_FILE, 0, &problem);
    (void)json_unpack(hosts, "{s:{s:{s:{s:s}}}}", "all", "vars", "wardpost_site", "ssh", &list);
    int error = WP_OK;
    if (wp_ssh_socket_format(list, discovery->socket, sizeof discovery->socket) != WP_OK) {
        error = WP_E_CONFIG;
        (void)snprintf(discovery->problem, sizeof discovery->problem,
            "cannot read the routers from " HOSTS_FILE " (%s)", hosts ? "it is outdated" : problem.text);
    }
    json_decref(hosts);
    return error;
}

int wp_discovery_run(struct wp_discovery *discovery, const char *playground, bool remote)
{
    *discovery = (struct wp_discovery){0};
    if (playground && exists(playground)) {
        discovery->inventory_unused = exists(CTL_CLUSTER_DIR);
    } else if (exists(CTL_SOCKET_OF("router")) || exists(CTL_ETC_DIR "/router.yaml")) {
        (void)snprintf(discovery->socket, sizeof discovery->socket, "%s", CTL_SOCKET_OF("router"));
    } else if (remote && exists(CTL_CLUSTER_DIR)) {
        return inventory_read(discovery);
    }
    return WP_OK;
}
