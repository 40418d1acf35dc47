/* Chooses the recipient of one page from its candidates, by one question to a shard at a time
 * (docs/integrator/pages.md, "Recipients"). Pure. */
#ifndef WP_GATEWAY_RELAY_PAGE_ROUTE_H
#define WP_GATEWAY_RELAY_PAGE_ROUTE_H

#include "gateway/mqtt/page.h"
#include "proto/address.h"
#include "proto/intake.h"

struct wp_page_choice {
    char address[WP_ADDRESS_SIZE]; /* Empty: none. */
    uint32_t recipients;
    bool fallback;
    bool unusable; /* It is a last resort, whose shard may refuse the page. */
};

struct wp_page_route {
    /* The name to ask about, with TargetAsk.named_ms. Empty: the route is decided. */
    char question[WP_ALIAS_SIZE];
    uint64_t named_ms;
    /* The decision: an address, or else a refusal with a static sentence. */
    struct wp_page_choice choice;
    int error;
    const char *detail;
    char names[WP_PAGE_NAMES_MAX + 1][WP_ALIAS_SIZE]; /* Canonical; the fallback follows the candidates. */
    uint32_t candidate_count, name_count;
    /* Set it after wp_page_route_begin to have the names behind the choice asked about too. */
    bool lists_reroutes;
    bool chosen; /* `choice` is final, and any further question is for `reroutes`. */
    struct {
        char address[WP_ADDRESS_SIZE];
        uint64_t named_ms; /* 0: it was not named by an alias. */
    } reroutes[WP_PAGE_NAMES_MAX];
    uint32_t reroute_count;
    bool own_fallback;               /* The sender has named one, or none, in place of the operator's. */
    char meant_for[WP_ADDRESS_SIZE]; /* The first candidate where nobody could be paged; empty: none. */

    /* The rest is private. */
    uint32_t next;
    bool asks_fallback;
    bool stat;
};

void wp_page_route_begin(struct wp_page_route *route, const struct wp_page_request *request, bool stat);

/* Begins again, with the address of an earlier attempt before the candidates. */
void wp_page_route_pin(struct wp_page_route *route, const Wp__LedgerEntry *earlier);

/* Takes the answer to `question`. `allowed`: the sender's rules let it write to the answer's address. */
void wp_page_route_answer(struct wp_page_route *route, const Wp__Target *target, bool allowed);

#endif
