/* The signals that pass between an integration's shard and the homes of the integration's pages. AlertSignal
 * in proto/trace.proto describes each kind. */
#ifndef WP_ROUTER_STATE_PAGING_ALERT_SIGNAL_H
#define WP_ROUTER_STATE_PAGING_ALERT_SIGNAL_H

#include "router/state/paging/alert_key.h"

/* All pointers are borrowed. A member without a comment is as in AlertSignal. */
struct wp_alert_signal {
    Wp__AlertSignal__Kind kind;
    const char *sender;
    const uint8_t *key;
    struct wp_alert_page page, later;
    uint64_t order, since_ms, time_s, seen_s, condition;
    uint32_t rank;
    bool overdue, for_people, capable, urgent;
    bool lacks_text;       /* Nobody can read `page`. */
    bool later_lacks_text; /* Nobody can read the page that replaces `page`. */
    bool stays;            /* The replaced page passes on readers and owners, but does not end. */
    bool owners;           /* The `readers` are owners: they have acknowledged a page of the key. */
    bool openers;          /* These owners have only opened one. */
    char **readers;
    size_t reader_count;
};

/* Queues the signal in the outbox for another shard. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_alert_signal_send(
    struct wp_machine *machine, uint32_t shard, const struct wp_alert_signal *signal);
/* The message must have `alert`. Returns false if the head or key is malformed. The kind is not checked. */
bool wp_alert_signal_decode(const Wp__TraceSignal *message, struct wp_alert_signal *ret_signal);

#endif
