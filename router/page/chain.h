/* The chain holds what a page's home knows of the rounds so far, of who follows, and of the shards' reports.
 *
 * A round is the turn of one address: 0 is the addressee's, and n is the nth cover's. Only
 * wp_page_chain_replay changes the chain, so loading the steps again gives the same chain. */
#ifndef WP_ROUTER_PAGE_CHAIN_H
#define WP_ROUTER_PAGE_CHAIN_H

#include "router/page/step.h"
#include "router/page/world.h"

#define WP_COVER_STEPS_MAX 3U /* Covers who could answer, before the last resort. */

/* One of a role's steps, copied when the page started. */
struct wp_page_planned {
    struct wp_page_target cover;
    uint32_t delay_s; /* The preceding round lasts this long. */
};

struct wp_page_report {
    uint16_t shard;
    enum wp_ability ability;
};

struct wp_page_chain {
    struct wp_page_planned *plan;
    struct wp_page_target *choices; /* The sender's further choices. */
    const char **covers;            /* The address of each round from 1. Interned. */
    struct wp_page_report *reports; /* Each shard's last report in the current round. */
    struct wp_page_target next; /* The last cover's own cover. The address is NULL before the first reply. */
    const char *holder;         /* Whom the page last went to as the role's holder; NULL: nobody. Interned. */
    uint32_t plan_count, plan_capacity;
    uint32_t choice_count, choice_capacity;
    uint32_t cover_count, cover_capacity; /* The count is the number of the current round. */
    uint32_t report_count, report_capacity;
    uint32_t awaited;       /* Reports in this round; UINT32_MAX until the cover's shard has replied. */
    int32_t shards_missing; /* Shards of the team's members, or of the role's holders, yet to answer. */
    uint64_t desk_rounds;   /* A bit for each round whose WP_STEP_COVER has `is_desk`. */
    uint8_t best;           /* The highest ability that was ever reported in this round. */
    uint8_t skipped;        /* Covers who could never answer. */
    uint8_t stage;          /* The highest enum wp_cover_kind of any round. */
    bool is_vacant;         /* The current round was found vacant. */
    bool was_queued;        /* In some round, somebody could at least receive the page. */
};

/* Applies a recorded step. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_page_chain_replay(
    struct wp_page_chain *chain, const struct wp_step *step, bool has_holder);
void wp_page_chain_fini(struct wp_page_chain *chain);

/* The role's step that follows this round, or NULL. */
const struct wp_page_planned *wp_page_chain_planned(const struct wp_page_chain *chain, uint32_t round);
/* Returns the address of the current round, or NULL in the addressee's round. */
const char *wp_page_chain_cover(const struct wp_page_chain *chain);
bool wp_page_chain_has_tried(const struct wp_page_chain *chain, const char *address);
/* Whether every known shard of the current round has reported, and none has a party with this ability or
 * more. */
bool wp_page_chain_lacks(const struct wp_page_chain *chain, enum wp_ability ability);

#endif
