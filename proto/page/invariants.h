/* The invariants of a page's status, which wp_page_status_apply asserts after each act.
 *
 * A device also applies acts to a status that has come from the cluster, and must not abort on what a peer
 * sends. The assertion is therefore that an act keeps each invariant that held before it. */
#ifndef WP_PROTO_PAGE_INVARIANTS_H
#define WP_PROTO_PAGE_INVARIANTS_H

#include "proto/page/status.h"

/* What held before an act. */
struct wp_page_invariants {
    uint64_t seen;                   /* A bit for each text that must stay seen. */
    enum wp_part_state repeat_state; /* With `is_repeat`: the state that the person's part must keep. */
    bool is_repeat;                  /* The act repeats an answerer's Take or Can't. */
    bool forwards_are_asked, work_has_owner;
};

struct wp_page_invariants wp_page_invariants_note(
    const struct wp_page_status *status, const struct wp_page_act *act);
void wp_page_invariants_assert(const struct wp_page_status *status, const struct wp_page_act *act,
    const struct wp_page_invariants *before);

#endif
