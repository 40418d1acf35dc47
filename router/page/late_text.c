/* A system's copies go straight to the shards of a team's members, so the home can call a cover before the
 * held text has reached the home. A round must not wait for the text, and a system cannot resend it. For
 * example, the shards of #icu are cut off when the laboratory's STAT becomes overdue, and the switchboard
 * gets a notice. When the text arrives, the switchboard gets the notice again, now with its key part.
 *
 * 1. A shard that queues a notice without holding the text tells the home, once. The home sends the text to
 *    that shard as soon as the home has it.
 * 2. A shard that gets the text serves everybody who has only a notice, has a key part, and is still meant.
 * 3. The second notice begins no turn and makes no contact, so it changes neither the list nor a deadline. */
#include "router/page/late_text.h"

#include "base/error.h"
#include "base/try.h"
#include "router/page/home.h"
#include "router/page/wanted.h"

/* Below STAT, the delivery of a mere notice can end a page whose text nobody has. */
static bool needs_text(const struct wp_page *page)
{
    return wp_page_serves_late_text(page) && (wp_page_open(page->state) || page->state == WP_PAGE_ROUTED);
}

[[nodiscard]] static int text_send(struct wp_page_run *run, uint32_t shard)
{
    const struct wp_page_effect send = {
        WP_DO_SEND, .send = {.event = {.kind = WP_ON_TEXT}, .shard = shard, .with_text = true}};
    return wp_page_emit(run, send);
}

int wp_page_text_fetch(struct wp_page_run *run, const char *person)
{
    if (!needs_text(run->page) || run->page->is_home || run->world->holds_text) {
        return WP_OK;
    }
    return wp_page_share_once(
        run, (struct wp_step){WP_STEP_TEXT_MISSING, .name = person, .join.shard = run->world->shard});
}

int wp_page_on_text_missing(struct wp_page_run *run, const struct wp_page_event *event)
{
    uint32_t shard = event->step.join.shard;
    if (!needs_text(run->page) || shard == run->world->shard || shard < 1 ||
        shard > run->world->shard_count) {
        return WP_OK;
    }
    if (run->world->holds_text) {
        return text_send(run, shard);
    }
    return wp_page_record(run, event->step);
}

int wp_page_on_text_arrived(struct wp_page_run *run, const struct wp_page_event *event)
{
    (void)event;
    const struct wp_page *page = run->page;
    if (!needs_text(page) || !run->world->holds_text) {
        return WP_OK;
    }
    for (uint32_t i = 0; i < page->peer_count; i++) {
        if (page->peers[i].lacks_text) {
            WP_TRY(text_send(run, page->peers[i].shard));
        }
    }
    if (!wp_page_has(page, WP_STEP_COVER_NOTIFIED) && !wp_page_has(page, WP_STEP_NOTICE_QUEUED)) {
        return WP_OK;
    }
    for (uint32_t i = 0; i < page->parties.count; i++) {
        const char *person = page->parties.items[i].name;
        WP_TRY(wp_page_raise(run, (struct wp_page_event){WP_ON_TEXT_TURN, .party.person = person}));
    }
    return WP_OK;
}

/* The reason that the earlier notice gave. */
static enum wp_notice_reason reason_of(const struct wp_page *page, const struct wp_party_contact *notice)
{
    const struct wp_party *party = wp_party_of(&page->parties, notice);
    if (notice->kind == WP_CONTACT_COVER_NOTICE) {
        if (notice->round > 0) {
            return WP_NOTICE_OVERDUE;
        }
        if (party->has_earlier_report) {
            return WP_NOTICE_LATER;
        }
        return WP_NOTICE_REPLACED;
    }
    if (page->addressing->has_holder) {
        return WP_NOTICE_ROLE;
    }
    if (wp_party_contact_find(&page->parties, party->name, WP_CONTACT_ADDED)) {
        return WP_NOTICE_JOINED;
    }
    return WP_NOTICE_DEVICE;
}

int wp_page_on_text_turn(struct wp_page_run *run, const struct wp_page_event *event)
{
    const char *person = event->party.person;
    const struct wp_party_contact *notice = wp_page_bare_notice_find(run, person);
    if (!notice || !run->world->view->has_key_part(run->world->context, person)) {
        return WP_OK;
    }
    const struct wp_page_call call = {.round = notice->round};
    return wp_page_notice_offer(run, reason_of(run->page, notice), WP_ON_TEXT_OFFERED, call, person);
}

int wp_page_on_text_offered(struct wp_page_run *run, const struct wp_page_event *event)
{
    if (event->turn.refusal || !event->turn.has_text) {
        return WP_OK; /* The mailbox has no room for the text, and the person keeps the first notice. */
    }
    WP_TRY(wp_page_review_later(run, NULL)); /* Below STAT, only a member with the text can answer. */
    return wp_page_notice_queue(run, event->turn.person, false);
}
