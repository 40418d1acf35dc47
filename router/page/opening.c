/* Only a device knows what a person has seen, and only the person's shard knows whose turn it is. For
 * example, Omar opens an urgent page on the bus, after %cardio has passed to Dee. The home records that Omar
 * has seen the text, which makes him an owner for a correction, but the page still waits for Dee.
 *
 * 1. An opening is reported once, and again if the person's turn comes afterwards.
 * 2. For a person with only older clients, a delivery of the text counts.
 * 3. A vacant role's step gets the plain message, which does not say whom a correction has missed. That
 *    opening is reported for round 0, so that it does not stand in for an owner's (arrival.c).
 * 4. The home would not hear an older client's answer, and would go on waiting for it. Its opening therefore
 *    makes a person's page homeless. */
#include "router/page/opening.h"

#include "base/error.h"
#include "base/try.h"
#include "router/page/home.h"

[[nodiscard]] static int opening_share(struct wp_page_run *run, const char *person, bool by_delivery)
{
    const struct wp_page *page = run->page;
    const struct wp_party *party = wp_party_find(&page->parties, person);
    const struct wp_party_contact *turn = wp_party_turn_find(&page->parties, person);
    bool is_known = party->has_opened || (by_delivery && party->is_assumed_open);
    if (is_known && (!turn || party->has_opened_in_turn)) {
        return WP_OK;
    }
    if (!page->head.from_system && wp_page_user_find(run, person).has_older_device) {
        WP_TRY(wp_page_leave(run, person));
    }
    struct wp_step step = {WP_STEP_OPENED, .name = person, .opening = {by_delivery, turn != NULL}};
    if (turn && turn->kind != WP_CONTACT_RECIPIENT) {
        step.round = turn->round;
    }
    return wp_page_share(run, step);
}

int wp_page_opening_report(struct wp_page_run *run, const char *person)
{
    if (!wp_page_tracks_opening(run->page)) {
        return WP_OK;
    }
    return opening_share(run, person, false);
}

int wp_page_opening_assume(struct wp_page_run *run, const char *person)
{
    return opening_share(run, person, true);
}

int wp_page_on_opened(struct wp_page_run *run, const struct wp_page_event *event)
{
    const char *person = event->opened.person;
    if (!wp_page_has_list(run->page) || !wp_page_copy_find(run, person)) {
        return WP_OK;
    }
    if (!event->opened.is_link) {
        return wp_page_opening_report(run, person);
    }
    const struct wp_step step = {WP_STEP_LINK_OPENED, .name = person, .link.tag = event->opened.tag};
    return wp_page_step_send(run, run->page->head.address, step);
}
