/* A role has no mailbox, and the holder can change while a STAT is open. The home therefore holds the text
 * and passes the page to one person at a time. For example, a STAT to %cardio reaches Ann at 06:59. Bob's
 * shift begins at 07:00, and his shard gets the same STAT. Below STAT, a vacant role's message goes to the
 * role's steps in the same way.
 *
 * 1. The home waits for the holder's shard to confirm. Otherwise the role could seem vacant after Ann's shard
 *    has reported and before Bob's shard has.
 * 2. A person without a held key part gets a notice, and a sender who can resend is asked for the text.
 * 3. A holder has a part and gets the page's replies, and so must get the page. For a holder who has signed
 *    out, or otherwise awaits a device, a notice with the text waits under the mailbox key. That notice
 *    reaches nobody yet, so the page still goes to the steps. A step's person has no part beforehand, and is
 *    skipped.
 * 4. From level 7, a new holder gets a person's page even if the former holder's opening has just ended it.
 */
#include "router/page/holder.h"

#include "base/error.h"
#include "base/try.h"
#include "router/page/home.h"
#include "router/page/review.h"

int wp_page_holder_send(struct wp_page_run *run, const Wp__RoleEntry *holder, bool as_notice)
{
    if (!holder || wp_page_is_sender(run->page, holder->address)) { /* A sender does not mean themselves. */
        return wp_page_record(run, (struct wp_step){.kind = WP_STEP_HOLDER});
    }
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_HOLDER, .name = holder->address}));
    struct wp_page_call call = {
        .address = run->page->head.address, .named_ms = holder->named_ms, .as_notice = as_notice};
    if (as_notice && !wp_page_open(run->page->state)) {
        call.reason = WP_CALL_AFTER_END;
    }
    return wp_page_send_people(run, WP_ON_ADD_PEOPLE, call, wp_page_people_one(holder->address));
}

int wp_page_on_text_held(struct wp_page_run *run, const struct wp_page_event *event)
{
    (void)event;
    const struct wp_page *page = run->page;
    if (!page->addressing->has_holder || page->head.is_unrouted || wp_page_has(page, WP_STEP_HOLDER) ||
        wp_page_has(page, WP_STEP_HOLDER_REACHED)) {
        return WP_OK;
    }
    const Wp__RecordRole *role =
        run->world->view->role(run->world->context, wp_address_parse(page->head.address).name);
    if (!role) {
        return WP_OK;
    }
    return wp_page_holder_send(run, role->holder, false);
}

int wp_page_on_holder_turn(struct wp_page_run *run, const struct wp_page_event *event)
{
    WP_TRY(wp_page_join(run, 0));
    WP_TRY(wp_page_on_message_turn(run, event));
    return wp_page_raise(
        run, (struct wp_page_event){WP_ON_HOLDER_SERVED, .party.person = event->turn.person});
}

int wp_page_on_holder_served(struct wp_page_run *run, const struct wp_page_event *event)
{
    WP_TRY(wp_page_ability_report(run));
    return wp_page_report(run, (struct wp_step){WP_STEP_HOLDER_REACHED, .name = event->party.person});
}

[[nodiscard]] static int refusal_record(
    struct wp_page_run *run, const struct wp_page_event *event, int refusal)
{
    return wp_page_record(run, (struct wp_step){WP_STEP_REFUSED, .name = event->turn.person,
                                   .round = event->turn.call.round, .refusal.error = refusal});
}

static bool awaits_device(const struct wp_page_run *run, const struct wp_page_user *user)
{
    return run->page->head.rules->waits_for_holder && user->awaits_device;
}

/* Serves a holder at once whom no review would serve, because the page has ended or the holder has no device.
 * Without a key part, the devices that have the text are asked for it while they are still signed in. */
[[nodiscard]] static int notice_give(struct wp_page_run *run, const char *person)
{
    const struct wp_page_head *head = &run->page->head;
    const struct wp_page_user user = wp_page_user_find(run, person);
    bool can_get_text = user.device || awaits_device(run, &user);
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_ADDED, .name = person}));
    WP_TRY(wp_page_notice_offer(run, WP_NOTICE_ROLE, WP_ON_NOTICE_OFFERED, (struct wp_page_call){0}, person));
    if (!can_get_text || run->world->view->has_key_part(run->world->context, person)) {
        return WP_OK;
    }
    const struct wp_step request = {WP_STEP_LINK_WANTED, .name = person, .forwarder = head->sender};
    return wp_page_step_send(run, head->address, request);
}

int wp_page_on_message_turn(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const char *person = event->turn.person;
    const struct wp_page_user user = wp_page_user_find(run, person);
    if (user.kind == WP_PAGE_USER_INTEGRATION && !user.deactivated) {
        return refusal_record(run, event, WP_E_NO_DEVICE);
    }
    int refusal = wp_page_user_check(&user, event->turn.call.named_ms);
    if (refusal) {
        return refusal_record(run, event, refusal);
    }
    if (awaits_device(run, &user) && event->turn.call.round > 0) {
        return refusal_record(run, event, WP_E_NO_DEVICE);
    }
    if (awaits_device(run, &user) || event->turn.call.reason == WP_CALL_AFTER_END ||
        (event->turn.call.as_notice && wp_page_owes_holder(page))) {
        return notice_give(run, person);
    }
    if (event->turn.call.as_notice) {
        return wp_page_party_add(run, person);
    }
    if (wp_page_is_stat(page)) {
        if (wp_party_contact_find(&page->parties, person, WP_CONTACT_RECIPIENT)) {
            return wp_page_party_add(run, person); /* The role has come back to them. */
        }
        WP_TRY(wp_page_share_capability(run, person, 0));
    }
    WP_TRY(wp_page_record(
        run, (struct wp_step){WP_STEP_ACCEPTED, .name = person, .round = event->turn.call.round}));
    WP_TRY(wp_page_review_later(run, NULL));
    return wp_page_notice_offer(run, WP_NOTICE_ROLE, WP_ON_MESSAGE_OFFERED, event->turn.call, person);
}

int wp_page_on_message_offered(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page_head *head = &run->page->head;
    const char *person = event->turn.person;
    if (event->turn.refusal) {
        return refusal_record(run, event, event->turn.refusal);
    }
    WP_TRY(wp_page_receipt(run, head->sender, WP__RECEIPT_STATE__ROUTED, person, WP_OK));
    if (event->turn.has_text && run->world->view->has_key_part(run->world->context, person)) {
        return wp_page_notice_queue(run, person, true);
    }
    WP_TRY(wp_page_receipt(run, head->sender, WP__RECEIPT_STATE__REFUSED, person, WP_E_STALE_DEVICES));
    if (head->resendable && wp_page_user_find(run, person).kind == WP_PAGE_USER_PERSON) {
        WP_TRY(wp_page_receipt(run, head->sender, WP__RECEIPT_STATE__RESEND, person, WP_OK));
        if (head->rules->skips_bare_notice &&
            wp_page_is_stat(run->page)) { /* The STAT waits for the resend. */
            WP_TRY(wp_page_record_later(run, (struct wp_step){WP_STEP_RESEND_ASKED, .name = person}));
        }
    }
    WP_TRY(wp_page_record_later(
        run, (struct wp_step){WP_STEP_NOTICE_QUEUED, .name = person, .round = event->turn.call.round}));
    return wp_page_notice_queue(run, person, false);
}
