/* A bridge's `ring` section: its telephone system and its routes for texts. bridge.c explains each key. */
#ifndef WP_NODE_CONFIG_RING_H
#define WP_NODE_CONFIG_RING_H

#include <stdint.h>

/* In both structs no text is NULL. */
struct wp_ring_route_config {
    char *name, *method, *url, *headers, *content_type, *body, *credentials_file, *expect, *ca;
};

struct wp_ring_config {
    char *account;
    char *pbx, *transport, *allow, *caller_id, *domain, *realm, *credentials_file, *local_address, *audio;
    uint32_t rtp_port_min, rtp_port_max, lines;
    bool probe;
    struct wp_ring_route_config *routes;
    uint32_t routes_count;
};

struct wp_config_guard;

/* Whether the bridge places calls or sends texts. */
bool wp_ring_config_enabled(const struct wp_ring_config *ring);
/* Whether it only logs them, as in a playground. */
bool wp_ring_config_simulates(const struct wp_ring_config *ring);

/* WP_OK or wp_config_guard_fail. The files and templates are checked in bridge/ring/settings.h. */
[[nodiscard]] int wp_ring_config_check(struct wp_config_guard *guard, const struct wp_ring_config *ring);

#endif
