/* Incidents: what has gone wrong with the pages of a shard, for the operator's log and metrics.
 *
 * They are not replicated state. Every replica notes them while it applies entries, and none while it loads.
 */
#ifndef WP_ROUTER_STATE_TRACES_INCIDENT_H
#define WP_ROUTER_STATE_TRACES_INCIDENT_H

#include "proto/address.h"
#include "router/page/state.h"

#define WP_INCIDENTS_KEPT 20U

enum wp_incident_kind {
    WP_INCIDENT_OVERDUE,   /* A STAT has become overdue. */
    WP_INCIDENT_UNREACHED, /* It found nobody at the last resort, or at the end of a chain without one. */
    WP_INCIDENT_RETURNED,  /* A page below STAT has reached nobody at all. */
    WP_INCIDENT_KINDS
};

struct wp_incident {
    uint8_t id[WP_UUID_SIZE];
    char sender[WP_ADDRESS_SIZE], address[WP_ADDRESS_SIZE];
    char last[WP_ADDRESS_SIZE]; /* The address whose turn it was then. */
};

/* Those of one kind. Incident n, counted from 0, is at n % WP_INCIDENTS_KEPT until it is overwritten. */
struct wp_incidents {
    uint64_t count;
    struct wp_incident recent[WP_INCIDENTS_KEPT];
};

/* Returns a bit for each kind that is true of the page now. Only its home has any. */
unsigned wp_incident_kinds(const struct wp_page *page, const char *last_resort);
/* Notes the page once for each bit of `kinds`. */
void wp_incidents_add(
    struct wp_incidents incidents[WP_INCIDENT_KINDS], const struct wp_page *page, unsigned kinds);

#endif
