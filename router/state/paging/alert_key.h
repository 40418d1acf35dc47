/* The table of alert keys on an integration's shard, and queries on the order of a key's pages and cancels.
 * An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_PAGING_ALERT_KEY_H
#define WP_ROUTER_STATE_PAGING_ALERT_KEY_H

#include "router/state/paging/paging.h"

#define WP_ALERT_CANCELS_MAX 8U /* A client that reconnects repeats all unanswered publishes. */
/* Within this time, a page is reported to the integration's shard and gets the earlier page's readers. */
#define WP_ALERT_IN_FLIGHT_MS 10000U
/* A page that is dated further back comes from a clock that was reset. */
#define WP_ALERT_LATE_MAX_S 86400U

struct wp_alert_page {
    uint8_t id[WP_UUID_SIZE];
    Wp__Lane lane;
    char address[WP_ADDRESS_SIZE]; /* Empty: there is none. */
};

struct wp_alert_cancel {
    uint8_t id[WP_UUID_SIZE]; /* Only the newest cancel keeps the last byte across a restart. */
    bool found;               /* The cancel found a page to end. */
};

/* RecordAlert in memory, which describes the members. */
struct wp_alert_key {
    TAILQ_ENTRY(wp_alert_key) list;
    uint64_t number; /* The record's number; 0 while the key is unsaved, and so in no list. */
    struct wp_alert_page page, open_stat, before;
    uint64_t page_order; /* Without a page: that of the newest one that was cancelled. */
    uint64_t announced_order, cancel_order, stat_order, open_stat_order, began_order;
    uint64_t began_s, seen_s, page_time_s;
    uint64_t heard_ms, replaced_ms;
    uint64_t condition;
    uint32_t rank;
    struct wp_alert_cancel cancels[WP_ALERT_CANCELS_MAX]; /* The newest comes first. */
    uint8_t cancel_count;
    bool overlaps;
    uint8_t key[WP_ALERT_SIZE];
    char sender[WP_NAME_SIZE_MAX + 1];
};

struct wp_alert_page wp_alert_page_of(const struct wp_page_head *head);
/* The result borrows from both arguments, and suffices to find the trace. */
struct wp_page_head wp_alert_page_head(const struct wp_alert_page *page, const char *sender);

/* Finds a key, or with `add` creates a missing key. Returns NULL for an unknown key or when out of memory. */
struct wp_alert_key *wp_alert_key_get(
    struct wp_alerts *alerts, const char *sender, const uint8_t *key, bool add);
/* Removes a key from the store and the lists. Call wp_alert_key_save after changing the key. */
void wp_alert_key_unsave(struct wp_machine *machine, struct wp_alert_key *alert);
[[nodiscard]] int wp_alert_key_save(struct wp_machine *machine, struct wp_alert_key *alert);

/* Remembers a cancel as the newest. The key must be unsaved. */
void wp_alert_key_cancel_add(struct wp_alert_key *alert, const uint8_t *id, bool found);
/* Returns the remembered cancel with this id, or NULL. */
const struct wp_alert_cancel *wp_alert_key_cancel_find(const struct wp_alert_key *alert, const uint8_t *id);

/* Whether a page with this order is known to precede the key's newest page or last cancel. */
bool wp_alert_key_supersedes(const struct wp_alert_key *alert, uint64_t order);
/* Whether what states `time_s` speaks of an earlier time than the key's messages so far. */
bool wp_alert_key_is_late(const struct wp_alert_key *alert, uint64_t time_s);
/* Whether a cancel may be the end of an earlier condition than the newest. A cancel with `seen_s` is about a
 * condition that was paged, and so is doubted only if the key knows of an earlier condition. */
bool wp_alert_key_doubts_end(
    const struct wp_machine *machine, const struct wp_alert_key *alert, const Wp__AlertAsk *cancel);
/* Whether a cancel follows the page with this order. Check wp_alert_key_doubts_end first. */
bool wp_alert_key_cancel_follows(const struct wp_machine *machine, const struct wp_alert_key *alert,
    const Wp__AlertAsk *cancel, uint64_t order);
/* Notes the times that a page states, on announcement and on acceptance. The key must be unsaved. */
void wp_alert_key_note(const struct wp_machine *machine, struct wp_alert_key *alert, uint64_t order,
    uint64_t time_s, uint64_t seen_s);
/* Whether the stored order was stamped on another connection than `order`, by a clock that has been set back
 * since. Such a stamp says nothing about what came first. */
bool wp_alert_order_is_void(const struct wp_machine *machine, uint64_t stored, uint64_t order);

#endif
