/* An adapter in an exchange whose host is the test. It does not need cmocka, so fuzz targets use it too. */
#ifndef WP_TESTS_BRIDGE_RIG_H
#define WP_TESTS_BRIDGE_RIG_H

#include "bridge/core/exchange.h"

#define BRIDGE_RIG_TOKEN "0123456789abcdef"
#define BRIDGE_RIG_ID "01900000-0000-7000-8000-000000000000"
#define BRIDGE_RIG_HELD_MAX 128u

struct bridge_rig {
    struct wp_bridge_config *config;
    struct wp_bridge_host host;
    struct wp_exchange *exchange;
    /* A copy of each page: {action, lane, ttl_s, to: [], text, repeat_key, repeat_content, alert_key,
     * alert_time_s, context, link_key, ...}. Text that is not UTF-8 is left out. */
    json_t *pages;
    json_t *conditional_pages; /* Those that need an earlier page are kept apart. */
    unsigned notes[WP_BRIDGE_DENIED + 1];
    unsigned lost;   /* Pages of which the fallback would get a count. */
    char cause[256]; /* Of the last note. */
    int error;       /* What pages get at once; WP_OK accepts them. */
    bool holds;      /* Instead, batches wait for bridge_rig_answer. */
    struct wp_bridge_batch *held[BRIDGE_RIG_HELD_MAX];
    unsigned held_count;
    struct wp_buffer taken;
};

/* `senders` is the YAML after "senders:". NULL is one sender "lab" of all protocols at 127.0.0.1. The first
 * sender has BRIDGE_RIG_TOKEN. */
void bridge_rig_init(struct bridge_rig *rig, const char *senders);
void bridge_rig_fini(struct bridge_rig *rig);

struct wp_bridge_peer bridge_rig_peer(const char *ipv4, bool tls);

/* Replaces the exchange by a new one from 127.0.0.1, and opens it if the adapter is a dialogue. */
void bridge_rig_connect(struct bridge_rig *rig, const struct wp_adapter *adapter);
/* A whole request on a new exchange. `fields` are names and values of headers and query arguments, and end
 * with NULL. Returns the status, or 0 while there is none. */
unsigned bridge_rig_request(struct bridge_rig *rig, const struct wp_adapter *adapter, const char *method,
    const char *path, const char *const *fields, struct wp_slice body);

/* Completes the held batch with this number, from 0. */
void bridge_rig_answer(struct bridge_rig *rig, unsigned number, int error);
/* The output since the last call, which is valid until the next. */
const char *bridge_rig_output(struct bridge_rig *rig);
/* A string member of a recorded page; for "to", its first recipient. */
const char *bridge_rig_page(const struct bridge_rig *rig, size_t index, const char *member);

#endif
