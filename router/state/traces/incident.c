/* Reads incidents from the state of a page. No decision of the state machine depends on them. */
#include "router/state/traces/incident.h"

#include <stdio.h>
#include <string.h>

static const char *current_address(const struct wp_page *page)
{
    const char *cover = wp_page_chain_cover(&page->chain);
    if (cover) {
        return cover;
    }
    return page->head.address;
}

unsigned wp_incident_kinds(const struct wp_page *page, const char *last_resort)
{
    if (!page->is_home) {
        return 0;
    }
    if (wp_page_reached_nobody(page)) {
        return 1U << WP_INCIDENT_RETURNED;
    }
    if (!wp_page_overdue(page->state)) {
        return 0;
    }
    /* The last resort has its turn before the end of the chain if it is also somebody's cover. */
    bool is_last = wp_page_has(page, WP_STEP_ENDED) || strcmp(current_address(page), last_resort) == 0;
    if (is_last && wp_page_chain_lacks(&page->chain, WP_CAN_RECEIVE)) {
        return 1U << WP_INCIDENT_OVERDUE | 1U << WP_INCIDENT_UNREACHED;
    }
    return 1U << WP_INCIDENT_OVERDUE;
}

void wp_incidents_add(
    struct wp_incidents incidents[WP_INCIDENT_KINDS], const struct wp_page *page, unsigned kinds)
{
    for (unsigned kind = 0; kind < WP_INCIDENT_KINDS; kind++) {
        if (kinds & 1U << kind) {
            struct wp_incident *incident =
                &incidents[kind].recent[incidents[kind].count++ % WP_INCIDENTS_KEPT];
            memcpy(incident->id, page->head.id, WP_UUID_SIZE);
            snprintf(incident->sender, sizeof incident->sender, "%s", page->head.sender);
            snprintf(incident->address, sizeof incident->address, "%s", page->head.address);
            snprintf(incident->last, sizeof incident->last, "%s", current_address(page));
        }
    }
}
