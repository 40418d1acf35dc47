/* The member "setup" of a result. A fact that cannot be read is left out. */
#include "bench/setup.h"

#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/clock.h"
#include "bench/bench.h"

static json_t *processor_name(void)
{
    char line[256], name[128];
    bool found = false;
    FILE *file = fopen("/proc/cpuinfo", "re");
    if (!file) {
        return NULL;
    }
    while (!found && fgets(line, sizeof line, file)) {
        found = sscanf(line, "model name : %127[^\n]", name) == 1;
    }
    fclose(file);
    return found ? json_string(name) : NULL;
}

json_t *wp_setup_create(int argc, char *const *argv)
{
    json_t *command = json_pack("[s]", "wardpost-bench");
    for (int i = 1; i < argc; i++) {
        json_t *word = json_string(argv[i]);
        json_array_append_new(command, word ? word : json_string("(not UTF-8)"));
    }
    struct utsname system;
    return json_pack("{s:o,s:I,s:o*,s:I,s:o*}", "command", command, "started_ms",
        (json_int_t)wp_clock_wall_ms(), "processor", processor_name(), "memory_bytes",
        (json_int_t)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE), "system",
        uname(&system) == 0 ? json_sprintf("%s %s %s", system.sysname, system.release, system.machine)
                            : NULL);
}

static json_t *target_describe(const struct wp_bench *bench)
{
    const struct wp_playground *playground = &bench->playground;
    const struct wp_deployment *deployment = bench->deployment;
    if (deployment) {
        return json_pack("{s:s,s:s,s:s,s:i,s:i}", "target", "cluster", "cluster_id", deployment->cluster_id,
            "run", deployment->manifest.run, "routers", deployment->routers, "shards", deployment->shards);
    }
    if (playground->node_count == 0) {
        return json_pack("{s:s}", "target", bench->null_server ? "null server" : "broker");
    }
    int routers = 0;
    for (unsigned i = 0; i < playground->node_count; i++) {
        routers += playground->nodes[i].kind == WP_PLAYGROUND_ROUTER && !playground->nodes[i].removed;
    }
    return json_pack("{s:s,s:i,s:i,s:i}", "target", "playground", "routers", routers, "shards",
        (int)playground->shards, "reactors", (int)playground->reactors);
}

void wp_setup_target_add(json_t *setup, const struct wp_bench *bench)
{
    json_t *endpoints = json_array();
    for (unsigned i = 0; i < bench->gateways.gateway_count; i++) {
        const struct wp_profile_gateway *gateway = &bench->gateways.gateways[i];
        json_array_append_new(endpoints,
            json_sprintf(strchr(gateway->host, ':') ? "[%s]:%s" : "%s:%s", gateway->host, gateway->port));
    }
    json_object_update_new(setup, target_describe(bench));
    json_object_update_new(setup, json_pack("{s:o,s:b}", "endpoints", endpoints, "tls", bench->gateways.tls));
}
