/* Gives events to pages and carries out their effects. These are for apply. An int result is WP_OK or
 * WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_PAGING_APPLY_H
#define WP_ROUTER_STATE_PAGING_APPLY_H

#include "router/state/paging/paging.h"
#include "router/state/traces/trace.h"

/* Returns when the event, and all that it raises, have had their effects. */
[[nodiscard]] int wp_paging_apply(
    struct wp_machine *machine, struct wp_trace *trace, const struct wp_page_event *event);
/* The same. *ret_confirmed says whether the event concerned the page (WP_DO_CONFIRM). */
[[nodiscard]] int wp_paging_ask(struct wp_machine *machine, struct wp_trace *trace,
    const struct wp_page_event *event, bool *ret_confirmed);
/* Sends a signal to another shard through the outbox. With `with_text`, the trace's held text goes along if
 * there is one and the outbox has room. */
[[nodiscard]] int wp_paging_send(struct wp_machine *machine, const struct wp_trace *trace, uint32_t shard,
    const struct wp_page_event *event, bool with_text);
/* Whether texts may go into the outbox. They must not fill the room that it keeps for signals. */
bool wp_paging_text_has_room(const struct wp_machine *machine);

/* A WP_DO_HAND_OVER or WP_DO_PASS_READERS. It concerns another page, so it waits for the end of the entry. */
struct wp_hand_over {
    struct wp_trace *trace;
    struct wp_page_effect effect;
    uint8_t
        key[WP_ALERT_SIZE]; /* These two are for a page from before feature level 4, whose head lacks them. */
    uint64_t order;
};

#endif
