/* The first record of each connection, both ways: who speaks, in which cluster and life. */
#include "node/fabric/link.h"

#include <string.h>
#include <sys/param.h>

#include "base/error.h"

#define PROTOCOL 1

int wp_hello_append(struct wp_fabric *fabric, enum wp_hello_kind kind, uint64_t nonce, struct wp_buffer *out)
{
    Wp__Hello hello = WP__HELLO__INIT;
    char node[WP_NAME_SIZE_MAX + 1] = "", software[] = "wardpost " WP_VERSION;
    strncpy(node, fabric->config.node, WP_NAME_SIZE_MAX);
    hello.protocol = PROTOCOL;
    hello.cluster_id = fabric->config.cluster_id;
    hello.node = node;
    hello.role = fabric->config.role;
    hello.incarnation = fabric->config.incarnation;
    hello.nonce = nonce;
    hello.window_bytes = fabric->config.window_bytes;
    hello.software = software;
    hello.directory_id = fabric->config.directory_id;
    hello.start_id = fabric->config.start_id;
    hello.level_min = fabric->level;
    hello.level_max = WP_FEATURE_LEVEL_MAX;
    hello.epoch = fabric->config.epoch.number;
    hello.merged = fabric->config.epoch.merged;
    hello.n_merged = hello.merged[0] ? WP_EPOCH_MERGED_MAX : 0;
    hello.probe = kind == WP_HELLO_PROBE;
    hello.populated = kind == WP_HELLO_PROBE_ANSWER && fabric->config.populated &&
                      fabric->config.populated(fabric->callbacks.context);
    return wp_schema_append(out, WP_FRAME_HELLO, &hello.base);
}

/* The level that a peer must support. A cluster below the floor is about to rise to this build's level. The lowest
 * level stands for one that neither side knows yet. */
static uint32_t level_needed(const struct wp_fabric *fabric, const Wp__Hello *hello)
{
    uint32_t known = MAX(fabric->level, hello->level_min);
    if (known == WP_FEATURE_LEVEL_MIN) {
        return WP_FEATURE_LEVEL_FLOOR;
    }
    return known < WP_FEATURE_LEVEL_FLOOR ? WP_FEATURE_LEVEL_MAX : known;
}

int wp_hello_check(
    struct wp_fabric *fabric, struct wp_slice payload, Wp__Role role, const char *node, Wp__Hello **ret_hello)
{
    Wp__Hello *hello;
    wp_arena_reset(&fabric->arena);
    int error =
        wp_schema_decode(&wp__hello__descriptor, payload, &fabric->arena, (ProtobufCMessage **)&hello);
    if (error) {
        return error;
    }
    if (hello->protocol != PROTOCOL || hello->level_min > WP_FEATURE_LEVEL_MAX ||
        hello->level_max < level_needed(fabric, hello)) {
        return WP_E_VERSION; /* no level at which both work */
    }
    if (hello->cluster_id != fabric->config.cluster_id || hello->role != role) {
        return WP_E_DENIED;
    }
    if (!wp_address_valid(hello->node) || (node && strcmp(hello->node, node) != 0)) {
        return WP_E_AUTH;
    }
    if (hello->window_bytes == 0) {
        return WP_E_MALFORMED;
    }
    *ret_hello = hello;
    return WP_OK;
}

bool wp_hello_epoch_take(struct wp_fabric *fabric, const Wp__Hello *hello, bool probed)
{
    struct wp_fabric_config *config = &fabric->config;
    if (hello->role != WP__ROLE__ROLE_ROUTER) {
        return true; /* A gateway is not trusted to retire a router. */
    }
    if (config->greeted) {
        struct wp_greeting greeting = {hello->node, {.number = hello->epoch}, hello->directory_id,
            hello->populated, probed};
        for (size_t i = 0; i < hello->n_merged && i < WP_EPOCH_MERGED_MAX; i++) {
            greeting.epoch.merged[i] = hello->merged[i];
        }
        config->greeted(fabric->callbacks.context, &greeting);
    }
    if (config->role == WP__ROLE__ROLE_GATEWAY && hello->epoch > config->epoch.number) {
        for (struct wp_link *link = fabric->links; link; link = link->next) {
            if (link->state == WP_LINK_STATE_UP) {
                wp_fabric_link_down(link, WP_E_CLOSED, fabric->now_us + WP_LINK_RETRY_US);
            }
        }
        config->epoch.number = hello->epoch;
    }
    if (hello->epoch < config->epoch.number && !hello->probe) {
        wp_fabric_refuse(fabric, "old_epoch_refused", hello->node, WP_E_DENIED,
            "its data directory predates the last restore or recovery");
    }
    return hello->epoch == config->epoch.number;
}
