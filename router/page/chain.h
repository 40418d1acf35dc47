/* The chain of a page at its home: the rounds so far, who follows, and what the shards have reported.
 *
 * A round is the turn of one address: 0 is the addressee's, and n is the nth cover's. The chain changes only
 * by wp_page_chain_replay, so it is the same after the steps are loaded again. */
#ifndef WP_ROUTER_PAGE_CHAIN_H
#define WP_ROUTER_PAGE_CHAIN_H

#include "router/page/step.h"
#include "router/page/world.h"

#define WP_COVER_STEPS_MAX 3U /* Covers who could answer, before the last resort. */

/* One of a role's steps, as it was when the page was accepted. */
struct wp_page_planned {
    struct wp_page_target cover;
    uint32_t delay_s; /* How long the round before it lasts. */
};

struct wp_page_report {
    uint16_t shard;
    uint8_t ability; /* An enum wp_ability. */
};

struct wp_page_chain {
    struct wp_page_planned *plan;
    struct wp_page_target *choices; /* The sender's further ones. */
    const char **covers;            /* The address of each round from 1. Interned. */
    struct wp_page_report *reports; /* Each shard's last one in the current round. */
    struct wp_page_target next; /* The last cover's own cover. Its address is NULL until one has replied. */
    uint32_t plan_count, plan_capacity;
    uint32_t choice_count, choice_capacity;
    uint32_t cover_count, cover_capacity; /* The count is the number of the current round. */
    uint32_t report_count, report_capacity;
    uint32_t awaited;       /* Reports in this round; UINT32_MAX until the cover's shard has replied. */
    int32_t shards_missing; /* Shards of the team's members, or of the role's holders, yet to answer. */
    uint8_t best;           /* The highest ability that was ever reported in this round. */
    uint8_t skipped;        /* Covers who could never answer. */
    uint8_t stage;          /* The highest enum wp_cover_kind of its rounds. */
    bool is_vacant;         /* The current round was found vacant. */
    bool was_queued;        /* In some round, somebody could at least receive it. */
};

/* Takes a recorded step. WP_OK or WP_E_NOMEM. */
int wp_page_chain_replay(struct wp_page_chain *chain, const struct wp_step *step, bool has_holder);
void wp_page_chain_fini(struct wp_page_chain *chain);

/* The role's step that follows this round, or NULL. */
const struct wp_page_planned *wp_page_chain_planned(const struct wp_page_chain *chain, uint32_t round);
/* The address of the current round. NULL: it is the addressee's. */
const char *wp_page_chain_cover(const struct wp_page_chain *chain);
bool wp_page_chain_has_tried(const struct wp_page_chain *chain, const char *address);
/* Whether every known shard of the current round has reported, and none has a party with this ability or
 * more. */
bool wp_page_chain_lacks(const struct wp_page_chain *chain, enum wp_ability ability);

#endif
