/* How a user, a team and a role differ as the addressee or the cover of a page. The other files of this
 * folder branch on these members, never on the kind of an address. */
#ifndef WP_ROUTER_PAGE_ADDRESSING_H
#define WP_ROUTER_PAGE_ADDRESSING_H

#include "proto/address.h"
#include "router/page/world.h"

struct wp_page_resolved {
    struct wp_page_people people;
    uint64_t named_ms; /* When they were named. */
};

struct wp_page_addressing {
    /* Finds the people to call for a cover that was named at `named_ms`. The function runs on the shard of
     * `name`, and returns WP_OK or WP_E_NOMEM. */
    int (*resolve)(const struct wp_page_world *world, const char *name, uint64_t named_ms,
        struct wp_page_resolved *ret_resolved);
    /* The refusal for a cover that resolves to nobody who could help. A user's address has WP_OK. */
    int vacancy;
    /* The receipts that name the address. Where there is a holder, `covered` names that person instead. */
    Wp__ReceiptState overdue, closed, covered;
    /* Each member gets a copy, on their own shard, and the home expects those shards to join. */
    bool has_members;
    /* The home passes the held text to one holder at a time, and the chain follows the role's steps. */
    bool has_holder;
    /* A delivery that counts settles the page at once, because no other copy can be in flight. */
    bool settles_at_once;
    /* How long copies may take to arrive. Until then, the addressee is not taken to be vacant. */
    uint32_t gather_ms;
};

/* Never NULL. */
const struct wp_page_addressing *wp_page_addressing_of(const char *address);

#endif
