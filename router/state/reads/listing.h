/* A shard's users for the operator, a page at a time. These are reads of the state machine, on its thread. */
#ifndef WP_ROUTER_STATE_READS_LISTING_H
#define WP_ROUTER_STATE_READS_LISTING_H

#include "proto/search.h"
#include "router/state/machine.h"

enum wp_user_filter {
    WP_USERS_ALL,
    WP_USERS_HELD,       /* A device is held. */
    WP_USERS_SHARE_LOST, /* A device has lost its share. */
    WP_USERS_NO_DEVICE,  /* Active, and no device is usable. */
    WP_USERS_DEACTIVATED,
    WP_USERS_HISTORY,    /* Has a mailbox key. */
    WP_USERS_NO_HISTORY, /* An active person without one. */
};

struct wp_user_page {
    char after[WP_NAME_SIZE_MAX + 1]; /* Empty: from the start. */
    uint32_t limit;
    enum wp_user_filter filter;
    struct wp_search_query query;
    bool hides_deactivated;
};

/* These count the matching users of all pages. */
struct wp_user_counts {
    uint32_t listed;
    uint32_t hidden;
};

/* Calls `each`, in name order, for the first `limit` matching users after `after`. It takes one pass and
 * sorts only about a page. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_machine_users_page(const struct wp_machine *machine, const struct wp_user_page *page,
    void (*each)(void *context, const struct wp_user_view *view), void *context,
    struct wp_user_counts *ret_counts);

/* WP_OK or WP_E_NOT_FOUND. The view is borrowed until the next apply. */
[[nodiscard]] int wp_machine_user_find(
    const struct wp_machine *machine, const char *user, struct wp_user_view *ret_view);

struct wp_bridge_device {
    const char *bridge, *user;
    uint64_t mailbox;
    uint32_t number;
    bool is_paired; /* The bridge's other device in this account exists. */
};

/* Calls `each` for every device of a bridge (proto/bridge.h), in no order. */
void wp_machine_bridge_devices_each(const struct wp_machine *machine,
    void (*each)(void *context, const struct wp_bridge_device *device), void *context);

/* Whether a client is known to lack this build's feature level. */
bool wp_release_is_outdated(const struct wp_client_release *release);

struct wp_outdated_device {
    const char *user, *device;
    uint64_t mailbox;
    uint32_t number;
    uint64_t seen_ms; /* Its last sign of life, or up to an hour earlier. */
    struct wp_client_release release;
    bool is_refused; /* It is too old even for the present level. */
};

/* Calls `each` for every usable device whose client is outdated, in no order. */
void wp_machine_outdated_devices_each(const struct wp_machine *machine,
    void (*each)(void *context, const struct wp_outdated_device *device), void *context);

#endif
