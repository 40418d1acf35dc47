/* An acknowledgement stops a STAT from escalating, so only somebody who has seen the text may end the STAT
 * that way. For example, Omar's new phone shows only a notice that Ann has sent a STAT. Omar acknowledges the
 * notice, but does not know which patient needs him, so the STAT goes on to his cover. This file handles
 * acknowledgements, declines, closes and recalls.
 *
 * 1. Whoever was given a STAT may answer, even after their turn is over.
 * 2. Acknowledging a notice ends only that person's turn, as a decline does. Notifying the sender is not
 *    enough: the sender may be a machine, run an older release or have lost the phone.
 * 3. Only a device knows what was shown. Deliveries decide only for a device that cannot say, and for a page
 *    of feature level 3.
 * 4. If the page has a list, a forward's reader may take it. Below STAT, only acts answer or close a page
 * that keeps its status. */
#include "router/page/answer.h"

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/forward.h"
#include "router/page/home.h"
#include "router/page/opening.h"
#include "router/page/outcome.h"
#include "router/page/wanted.h"

static struct wp_step answer_step(
    const struct wp_page_run *run, enum wp_page_step_kind kind, const struct wp_page_answer *answer)
{
    struct wp_step step = {
        kind, .time_ms = run->world->now_ms, .name = answer->person, .device = answer->device};
    if (kind == WP_STEP_ACKNOWLEDGED) {
        step.ack.rank = answer->rank;
    }
    return step;
}

/* The review reports to the home if nobody else here can answer. */
[[nodiscard]] static int turn_end(
    struct wp_page_run *run, enum wp_page_step_kind kind, const struct wp_page_answer *answer)
{
    WP_TRY(wp_page_record(run, answer_step(run, kind, answer)));
    return wp_page_review_later(run, NULL);
}

[[nodiscard]] static int acknowledgement_handle(struct wp_page_run *run, const struct wp_page_answer *answer)
{
    const struct wp_step step = answer_step(run, WP_STEP_ACKNOWLEDGED, answer);
    if (wp_page_has_list(run->page) && !wp_page_user_find(run, answer->person).reports_pages) {
        WP_TRY(wp_page_report(run, step));
        return wp_page_opening_assume(run, answer->person); /* No follow-up is awaited from them. */
    }
    WP_TRY(wp_page_opening_report(run, answer->person));
    if (!run->page->head.alert_order && !wp_page_has_list(run->page) &&
        !wp_page_transition_find(run->page->state, wp_page_trigger_of(&step))) {
        return WP_OK;
    }
    return wp_page_report(run, step);
}

/* Only the sender is notified. Any other device, even this person's, may have the text and must go on
 * ringing. */
[[nodiscard]] static int notice_acknowledgement_handle(
    struct wp_page_run *run, const struct wp_page_answer *answer)
{
    const struct wp_page *page = run->page;
    if (!wp_page_open(page->state) || wp_party_find(&page->parties, answer->person)->acknowledged_notice) {
        return WP_OK;
    }
    Wp__ReceiptState state = WP__RECEIPT_STATE__ACKNOWLEDGED;
    if (answer->rank == WP_BY_COVER) {
        state = WP__RECEIPT_STATE__ACKNOWLEDGED_COVER;
    }
    WP_TRY(wp_page_receipt(run, page->head.sender, state, answer->person, WP_E_UNREADABLE));
    WP_TRY(turn_end(run, WP_STEP_NOTICE_ACKNOWLEDGED, answer));
    return wp_page_text_request(run, answer->person, answer->device);
}

[[nodiscard]] static int excuse(struct wp_page_run *run, const char *person)
{
    const struct wp_step step = {WP_STEP_LISTED, .name = person, .listed.reason = WP_LISTED_EXCUSED};
    return wp_page_step_send(run, run->page->head.address, step);
}

/* The person's other devices are notified too, so that they stop ringing. */
[[nodiscard]] static int decline_handle(struct wp_page_run *run, const struct wp_page_answer *answer)
{
    const struct wp_page *page = run->page;
    if (!wp_page_open(page->state) || wp_party_has_passed(wp_party_find(&page->parties, answer->person))) {
        return WP_OK;
    }
    WP_TRY(turn_end(run, WP_STEP_DECLINED, answer));
    WP_TRY(wp_page_receipt(run, page->head.sender, WP__RECEIPT_STATE__DECLINED, answer->person, WP_OK));
    WP_TRY(wp_page_receipt(run, answer->person, WP__RECEIPT_STATE__DECLINED, answer->person, WP_OK));
    if (!wp_page_has_list(page)) {
        return WP_OK;
    }
    return excuse(run, answer->person);
}

[[nodiscard]] static int answer_handle(struct wp_page_run *run, const struct wp_page_answer *answer)
{
    WP_ASSERT(answer->rank == WP_BY_COVER || answer->rank == WP_BY_RECIPIENT);
    switch (answer->kind) {
    case WP_ANSWER_ACKNOWLEDGE:
        return acknowledgement_handle(run, answer);
    case WP_ANSWER_ACKNOWLEDGE_NOTICE:
        return notice_acknowledgement_handle(run, answer);
    case WP_ANSWER_UNOPENED:
        return wp_page_unopened_handle(run, answer->person);
    default:
        WP_TRY(decline_handle(run, answer));
        return wp_page_forwards_decline(run, answer->person);
    }
}

/* Returns the rank of the person's answer. WP_BY_NOBODY means that the person was never given the page, or
 * that the username has passed to somebody else. */
static enum wp_answer_rank rank_of(const struct wp_page_run *run, const char *person)
{
    static const struct {
        enum wp_party_contact_kind contact;
        enum wp_answer_rank rank;
    } claims[] = {{WP_CONTACT_NOTICE, WP_BY_RECIPIENT}, {WP_CONTACT_RECIPIENT, WP_BY_RECIPIENT},
        {WP_CONTACT_COVER_NOTICE, WP_BY_COVER}};
    const struct wp_page_user user = wp_page_user_find(run, person);
    for (size_t i = 0; i < sizeof claims / sizeof claims[0]; i++) {
        const struct wp_party_contact *contact =
            wp_party_contact_find(&run->page->parties, person, claims[i].contact);
        if (contact && wp_page_user_check(&user, contact->time_ms)) {
            return WP_BY_NOBODY;
        }
        if (contact) {
            return claims[i].rank;
        }
    }
    return WP_BY_NOBODY;
}

/* Whether the page's own copy was encrypted for the device. Any other gets the text only by a resend. */
static bool is_first_reader(const struct wp_page *page, const struct wp_page_answer *answer)
{
    const struct wp_party_contact *copy =
        wp_party_contact_find(&page->parties, answer->person, WP_CONTACT_RECIPIENT);
    return copy && !page->addressing->has_holder && answer->device_created_ms < copy->time_ms;
}

/* Whether the device acknowledges a notice, and has not shown the text. */
static bool has_only_notice(const struct wp_page *page, const struct wp_page_answer *answer)
{
    const struct wp_page_rules *rules = page->head.rules;
    if (answer->opened || !rules->needs_reader || WP_BUG_IS(NOTICE_ENDS_STAT)) {
        return false;
    }
    bool needs_shown_text = rules->needs_shown_text && !WP_BUG_IS(STORED_COUNTS_AS_SHOWN);
    if (needs_shown_text && !answer->cannot_say) {
        return true;
    }
    const struct wp_parties *parties = &page->parties;
    const struct wp_party_device *device = wp_party_device_find(parties, answer->person, answer->device);
    bool has_notice = wp_party_contact_find(parties, answer->person, WP_CONTACT_COVER_NOTICE) ||
                      wp_party_contact_find(parties, answer->person, WP_CONTACT_NOTICE) ||
                      device->notice_ms > answer->device_created_ms;
    /* Such a device acknowledges a resent text under the id of the resend too, and that answer counts. */
    if (needs_shown_text && !is_first_reader(page, answer)) {
        return has_notice;
    }
    return has_notice && device->text_ms <= answer->device_created_ms;
}

/* Handles the answer of somebody who has no turn in a STAT's escalation. */
[[nodiscard]] static int reader_answer_handle(struct wp_page_run *run, struct wp_page_answer answer)
{
    const struct wp_page *page = run->page;
    const struct wp_party_contact *copy = wp_page_copy_find(run, answer.person);
    if (!wp_page_has_list(page) || !copy ||
        (copy->kind == WP_CONTACT_FORWARD && !wp_party_forward_find(&page->parties, answer.person, NULL))) {
        return WP_OK;
    }
    if (wp_page_is_stat(page) && copy->kind != WP_CONTACT_FORWARD) {
        return WP_OK; /* They answer under the ID of the resend. */
    }
    bool bypasses_status = !wp_page_is_stat(page) && answer.kind != WP_ANSWER_UNOPENED;
    if (bypasses_status && page->head.rules->keeps_status) {
        return WP_OK;
    }
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_CONFIRM}));
    if (bypasses_status) {
        WP_TRY(wp_page_leave(run, answer.person));
    }
    if (answer.kind == WP_ANSWER_DECLINE) {
        WP_TRY(wp_page_forwards_decline(run, answer.person));
        if (!wp_page_is_climbing(page) || wp_party_find(&page->parties, answer.person)->declined) {
            return WP_OK;
        }
        return excuse(run, answer.person);
    }
    if (answer.kind != WP_ANSWER_ACKNOWLEDGE || !answer.opened) {
        return WP_OK;
    }
    answer.rank = WP_BY_COVER;
    return acknowledgement_handle(run, &answer);
}

int wp_page_on_answer(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    struct wp_page_answer answer = event->answer;
    answer.rank = rank_of(run, answer.person);
    if (!wp_page_is_stat(page) || answer.rank == WP_BY_NOBODY) {
        return reader_answer_handle(run, answer);
    }
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_CONFIRM}));
    if (answer.kind == WP_ANSWER_ACKNOWLEDGE && has_only_notice(page, &answer)) {
        answer.kind = WP_ANSWER_ACKNOWLEDGE_NOTICE;
    }
    if (!run->world->has_original) {
        return answer_handle(run, &answer);
    }
    const struct wp_page_effect original = {
        WP_DO_RAISE_ORIGINAL, .event = {WP_ON_RESEND_ANSWERED, .answer = answer}};
    WP_TRY(wp_page_emit(run, original));
    if (answer.kind == WP_ANSWER_ACKNOWLEDGE && page->rank == WP_BY_NOBODY) {
        return wp_page_record(run, answer_step(run, WP_STEP_ACKNOWLEDGED, &answer));
    }
    return WP_OK;
}

int wp_page_on_resend_answered(struct wp_page_run *run, const struct wp_page_event *event)
{
    return answer_handle(run, &event->answer);
}

int wp_page_on_close(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    if (page->head.rules->keeps_status && !wp_page_is_stat(page)) {
        return WP_OK; /* Its sender ends it with the act Done. */
    }
    if (event->close.sender && page->is_home && !wp_page_is_stat(page)) {
        WP_TRY(wp_page_leave(run, event->close.sender));
    }
    if (event->close.sender && page->is_home && page->head.awaits_opening && !wp_page_not_yet_queued(page)) {
        return wp_page_announce(run, (struct wp_step){.kind = WP_STEP_ROUTED});
    }
    /* The sender's closing can reach the home before the first report of a team's shards. */
    bool is_early = event->close.sender && page->is_home && wp_page_needs_taker(page);
    if (!wp_page_is_stat(page) || !(wp_page_is_active(page) || is_early)) {
        return WP_OK;
    }
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_CONFIRM}));
    return wp_page_report(
        run, (struct wp_step){WP_STEP_CLOSED, .name = event->close.sender, .device = event->close.device});
}

int wp_page_on_recall(struct wp_page_run *run, const struct wp_page_event *event)
{
    return wp_page_announce(run, (struct wp_step){WP_STEP_RECALLED, .recall.reason = event->recall.reason});
}
