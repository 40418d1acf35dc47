/* A ring, in which a new page overwrites the oldest. A key's hash includes its sender. */
#include "gateway/relay/recent_links.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "proto/address.h"

#define PAGES_MAX 1024U
#define KEEP_MS 10000U

struct recent_page {
    uint8_t key[WP_ALERT_SIZE];
    uint64_t report, until_ms;
    Wp__Lane lane;
    char address[WP_ADDRESS_SIZE];
};

struct wp_recent_links {
    uint32_t added; /* It wraps around. */
    struct recent_page pages[PAGES_MAX];
};

void wp_recent_links_add(struct wp_recent_links **links, const Wp__Header *header, uint64_t now_ms)
{
    WP_ASSERT(header->link_key.len == WP_ALERT_SIZE);
    if (!*links) {
        *links = calloc(1, sizeof **links);
    }
    if (!*links) {
        return;
    }
    struct recent_page *page = &(*links)->pages[(*links)->added++ % PAGES_MAX];
    *page = (struct recent_page){
        .report = header->link_report, .until_ms = now_ms + KEEP_MS, .lane = header->lane};
    memcpy(page->key, header->link_key.data, WP_ALERT_SIZE);
    enum wp_address_kind kind = WP_ADDRESS_USER;
    if (header->to_team) {
        kind = WP_ADDRESS_TEAM;
    } else if (header->to_role) {
        kind = WP_ADDRESS_ROLE;
    }
    wp_address_format(kind, header->recipient, page->address);
}

const char *wp_recent_links_next(
    const struct wp_recent_links *links, const Wp__PreviousAsk *ask, uint64_t now_ms, uint32_t *cursor)
{
    while (links && ask->link_key.len == WP_ALERT_SIZE && *cursor < PAGES_MAX) {
        const struct recent_page *page = &links->pages[(links->added - ++*cursor) % PAGES_MAX];
        if (now_ms >= page->until_ms) {
            break;
        }
        if (memcmp(page->key, ask->link_key.data, WP_ALERT_SIZE) == 0 && page->lane >= ask->lane_min &&
            (!page->report || page->report != ask->link_report)) {
            return page->address;
        }
    }
    return NULL;
}
