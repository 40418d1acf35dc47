/* Ana pages %medicine about bed 4, Marta forwards that page to Ben, and Ana corrects it to bed 14. The new
 * page goes to %medicine. Once the cluster has accepted it, Ana's device ends the old page and passes the new
 * one on to Ben.
 *
 * 1. The old page ends only after the new one is accepted, so a refused correction leaves it escalating.
 * 2. A colleague whom the sender has added gets no copy, because her Take of a copy would count as the
 *    answer. The request has added her to the new page instead.
 * 3. A reader of whom the sender has not heard yet is told whom to call. */
#include "client/core/recall/corrected_page.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/pages/copies.h"
#include "client/core/pages/correction.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/tracking.h"
#include "client/core/recall/recall.h"
#include "client/core/status/home_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

/* Whether the cluster gives the page to the person at once. A role's plan begins with its holder. */
static bool is_addressee(const Wp__HomeMessage *page, const char *person)
{
    if (wp_message_address(page).kind == WP_ADDRESS_ROLE && page->n_planned > 0 &&
        strcmp(page->planned[0], person) == 0) {
        return true;
    }
    return wp_message_had(page, person);
}

/* Whether one of the old page's people may be acting on it. A former holder who never opened it is not. */
static bool may_act(const struct wp_row *row, const Wp__HomeMessage *old, const struct wp_page_status *status,
    const char *person)
{
    const struct wp_page_part *part = wp_part_find(status, person);
    if (part && wp_part_is_named(status, part)) {
        return part->side == WP_SIDE_ANSWERER && wp_part_is_engaged(status, part);
    }
    return !wp_message_had(old, person) || wp_outcome_of(row, old, person) == WP__HOME_STATE__HOME_READ;
}

/* An urgent copy has a deadline of its own, which would warn the sender about a routine page. */
static Wp__Lane copy_lane(const Wp__HomeMessage *page, const Wp__HomeMessage *old)
{
    if (page->lane == WP__LANE__ROUTINE && old->lane == WP__LANE__ROUTINE) {
        return WP__LANE__ROUTINE;
    }
    return WP__LANE__URGENT;
}

/* The cluster hears of each copy, and asks that person as it does a cover. It then counts that person's Take,
 * gives them the replies, and tells them of a further correction. */
static void readers_serve(
    struct wp_core *core, const struct wp_thread *correction, const struct wp_row *row, Wp__HomeMessage *old)
{
    struct wp_thread thread;
    struct wp_people people = {0};
    struct wp_page_status_buffer buffer;
    wp_thread_load(core, row->key, old, &thread);
    wp_thread_people(core, &thread, &people);
    for (size_t i = 0; old->corrects && i < old->n_copies;
        i++) { /* They had it from an earlier correction. */
        if (old->copies[i]->reply == 0) {
            wp_people_add(core, &people, old->copies[i]->person);
        }
    }
    const struct wp_page_status *status = wp_home_status_get(core, old, &buffer);
    Wp__Lane lane = copy_lane(correction->page, old);
    for (size_t i = 0; i < people.count; i++) {
        struct wp_copy_order order = {.person = people.names[i], .lane = lane};
        if (is_addressee(correction->page, order.person) || !may_act(row, old, status, order.person)) {
            continue;
        }
        wp_copies_queue(core, &order, correction);
        Wp__ForwardAsk ask = WP__FORWARD_ASK__INIT;
        ask.person = people.names[i];
        ask.is_correction = true;
        wp_track_forward(core, correction->page, ask);
    }
}

void wp_correction_accepted(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    struct wp_row row, old_row;
    Wp__HomeMessage *page, *old;
    if (!letter->corrects || letter->kind != WP__LETTER__KIND__TEXT || outgoing->alone || outgoing->replay ||
        wp_message_get(core, outgoing->message, &row, &page) != WP_OK || !page->corrects ||
        wp_reference_find(core, page->corrects, &old_row, &old) != WP_OK) {
        return;
    }
    page->corrects->id = wp_message_reference(old).id;
    wp_row_save(core, WP_TABLE_MESSAGES, &row, &page->base, wp_slice(NULL, 0));
    if (!wp_group_id_of_chat(page->chat)) {
        struct wp_thread correction;
        wp_thread_load(core, row.key, page, &correction);
        readers_serve(core, &correction, &old_row, old);
    }
    wp_correction_apply(core, row.key, page);
    if (wp_message_get(core, old_row.key, &old_row, &old) == WP_OK) {
        wp_recall_close_repeat(core, old_row.key, old);
    }
}
