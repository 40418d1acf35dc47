/* When a page ends, every phone that rings for the page must stop, and the sender must learn what happened.
 * For example, Omar acknowledges Ann's STAT after the escalation to #icu. Ann and the members of #icu each
 * get a receipt that names Omar, so that nobody else runs to the bed.
 *
 * 1. Only the home decides on an outcome. The other shards repeat the outcome for their own parties.
 * 2. A STAT's sender hears of every outcome, and covers of every end. Recipients hear of every end except a
 *    delivery that counts. A forward's reader hears here of a recall, cancel or replacement (see forward.c).
 * 3. A shard or recipient that joins after the outcome is notified on joining. */
#include "router/page/outcome.h"

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/decision.h"

int wp_page_outcome_notify(struct wp_page_run *run, const char *user)
{
    static const Wp__ReceiptState recalls[WP_RECALL_REASONS] = {
        [WP_RECALL_PERSON] = WP__RECEIPT_STATE__RECALLED,
        [WP_RECALL_CANCELLED] = WP__RECEIPT_STATE__CANCELLED,
        [WP_RECALL_REPLACED] = WP__RECEIPT_STATE__REPLACED};
    static const Wp__ReceiptState answers[] = {[WP_BY_DELIVERY] = WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY,
        [WP_BY_COVER] = WP__RECEIPT_STATE__ACKNOWLEDGED_COVER,
        [WP_BY_RECIPIENT] = WP__RECEIPT_STATE__ACKNOWLEDGED};
    const struct wp_page *page = run->page;
    const struct wp_step *outcome = &page->outcome;
    const char *addressee = wp_address_parse(page->head.address).name;
    WP_ASSERT(page->has_outcome);
    switch (outcome->kind) {
    case WP_STEP_OVERDUE:
        return wp_page_receipt(run, user, page->addressing->overdue, addressee, WP_OK);
    case WP_STEP_ACKNOWLEDGED:
        return wp_page_receipt(
            run, user, answers[outcome->ack.rank], wp_address_parse(outcome->name).name, WP_OK);
    case WP_STEP_CLOSED:
        if (outcome->name[0]) {
            return wp_page_receipt(run, user, page->addressing->closed, addressee, WP_E_CLOSED);
        }
        return wp_page_receipt(run, user, page->addressing->closed, addressee, WP_OK);
    case WP_STEP_RECALLED:
        return wp_page_receipt(run, user, recalls[outcome->recall.reason], page->head.sender, WP_OK);
    case WP_STEP_RETURNED:
        if (!wp_page_is_sender(page, user) || !wp_page_not_yet_queued(page)) {
            return WP_OK;
        }
        return wp_page_receipt(run, user, WP__RECEIPT_STATE__REFUSED, addressee, outcome->refusal.error);
    default:
        WP_ASSERT(outcome->kind == WP_STEP_ROUTED);
        return WP_OK; /* The recipients' shards send the receipts for their copies. */
    }
}

static bool recipients_hear(const struct wp_page *page)
{
    return !wp_page_open(page->state) && page->state != WP_PAGE_SETTLED;
}

/* Whether the contact's party hears how the page ended. A recipient is not notified again as a cover. */
static bool hears_end(const struct wp_page *page, const struct wp_party_contact *contact)
{
    if (contact->kind == WP_CONTACT_RECIPIENT) {
        return recipients_hear(page);
    }
    if (contact->kind == WP_CONTACT_FORWARD) {
        return page->state == WP_PAGE_RECALLED && contact->standing == WP_STANDING_IN;
    }
    bool is_new_member = contact->kind == WP_CONTACT_ADDED && contact->round == 0;
    if (contact->kind != WP_CONTACT_COVER_NOTICE && !is_new_member) {
        return false;
    }
    const char *person = wp_party_of(&page->parties, contact)->name;
    return !recipients_hear(page) || !wp_party_contact_find(&page->parties, person, WP_CONTACT_RECIPIENT);
}

[[nodiscard]] static int parties_notify(struct wp_page_run *run)
{
    const struct wp_parties *parties = &run->page->parties;
    for (uint32_t i = 0; i < parties->contact_count; i++) {
        if (hears_end(run->page, &parties->contacts[i])) {
            WP_TRY(wp_page_outcome_notify(run, wp_party_of(parties, &parties->contacts[i])->name));
        }
    }
    return WP_OK;
}

/* A forward that has returned still rings on its reader's phone. An owed one is ended by forward.c. */
[[nodiscard]] static int forward_readers_notify(struct wp_page_run *run)
{
    const struct wp_page_list *list = &run->page->list;
    for (uint32_t i = 0; i < list->forward_count; i++) {
        const struct wp_forward *forward = &list->forwards[i];
        if (!forward->is_owed && wp_page_list_forward(list, forward->reader) == forward) {
            WP_TRY(wp_page_outcome_notify(run, forward->reader));
        }
    }
    return WP_OK;
}

/* A page that a person has corrected is still delivered, because its replies must stand under it. */
static bool keeps_text(const struct wp_page *page, enum wp_recall_reason reason)
{
    return reason == WP_RECALL_REPLACED && page->head.rules->lists_people && page->head.resendable &&
           !page->head.alert_order;
}

/* Takes what is queued out of the parties' mailboxes. */
[[nodiscard]] static int parties_withdraw(struct wp_page_run *run, enum wp_recall_reason reason)
{
    const struct wp_parties *parties = &run->page->parties;
    for (uint32_t i = 0; i < parties->contact_count; i++) {
        const struct wp_party_contact *contact = &parties->contacts[i];
        if (contact->kind == WP_CONTACT_ADDED || contact->kind == WP_CONTACT_RESEND ||
            contact->kind == WP_CONTACT_FORWARD) {
            continue; /* These queue nothing. */
        }
        const struct wp_page_effect withdraw = {WP_DO_WITHDRAW,
            .withdraw = {wp_party_of(parties, contact)->name, .spare_text = reason == WP_RECALL_PERSON}};
        WP_TRY(wp_page_emit(run, withdraw));
    }
    return WP_OK;
}

int wp_page_peers_notify(struct wp_page_run *run, struct wp_step step)
{
    for (uint32_t i = 0; i < run->page->peer_count; i++) {
        const struct wp_page_effect send = {
            WP_DO_SEND, .send = {.event = {WP_ON_STEP, .step = step}, .shard = run->page->peers[i].shard}};
        WP_TRY(wp_page_emit(run, send));
    }
    return WP_OK;
}

int wp_page_announce(struct wp_page_run *run, struct wp_step outcome)
{
    const struct wp_page *page = run->page;
    const struct wp_page_transition *transition =
        wp_page_transition_find(page->state, wp_page_trigger_of(&outcome));
    if (!transition && outcome.kind != WP_STEP_OVERDUE) {
        return WP_OK;
    }
    if (WP_BUG_IS(STEPS_OUTLAST_ANSWER) && outcome.kind == WP_STEP_ACKNOWLEDGED &&
        page->state == WP_PAGE_ESCALATING) {
        return wp_page_receipt(run, page->head.sender, WP__RECEIPT_STATE__ACKNOWLEDGED, outcome.name, WP_OK);
    }
    bool was_escalating = wp_page_is_open_stat(page);
    WP_TRY(wp_page_record(run, outcome));
    if (was_escalating && !wp_page_open(page->state) && page->state != WP_PAGE_RECALLED) {
        WP_TRY(forward_readers_notify(run));
    }
    if (outcome.kind == WP_STEP_RECALLED && !keeps_text(page, outcome.recall.reason)) {
        WP_TRY(parties_withdraw(run, outcome.recall.reason));
    }
    if (page->is_home) {
        WP_TRY(wp_page_outcome_notify(run, page->head.sender));
        WP_TRY(wp_page_peers_notify(run, outcome));
    }
    if (page->is_home && outcome.kind == WP_STEP_OVERDUE) {
        WP_TRY(wp_page_readers_warn(run));
    }
    if (transition && transition->actions & WP_ACTION_ANNOUNCE) {
        WP_TRY(parties_notify(run));
    }
    return WP_OK;
}

int wp_page_settle(struct wp_page_run *run)
{
    const char *user = wp_page_settled_by(run->page);
    WP_ASSERT(user);
    return wp_page_announce(
        run, (struct wp_step){WP_STEP_ACKNOWLEDGED, .name = user, .ack.rank = WP_BY_DELIVERY});
}

int wp_page_notify_latecomer(struct wp_page_run *run, const char *person)
{
    if (!run->page->has_outcome) {
        return WP_OK; /* The page is open, or a load test's chain has ended without an outcome. */
    }
    if (!recipients_hear(run->page) || wp_page_user_find(run, person).kind == WP_PAGE_USER_UNKNOWN) {
        return WP_OK;
    }
    return wp_page_outcome_notify(run, person);
}

int wp_page_notify_covered(struct wp_page_run *run, const char *cover)
{
    const struct wp_page_addressing *addressing = wp_page_addressing_of(cover);
    if (run->page->head.merged) {
        return WP_OK; /* The page is a flood's count, which the sender never sent. */
    }
    if (addressing->has_holder) {
        return WP_OK; /* The holder's shard names the person. */
    }
    return wp_page_receipt(
        run, run->page->head.sender, addressing->covered, wp_address_parse(cover).name, WP_OK);
}

int wp_page_reader_warn(struct wp_page_run *run, const char *reader)
{
    const char *addressee = wp_address_parse(run->page->head.address).name;
    return wp_page_receipt(run, reader, WP__RECEIPT_STATE__UNOPENED, addressee, WP_OK);
}

/* The readers of the sender's own forwards are warned with the sender, who may have left the bedside to them.
 * Only their devices know whether they were added or asked instead. */
int wp_page_readers_warn(struct wp_page_run *run)
{
    const struct wp_page_list *list = &run->page->list;
    if (!wp_page_is_homeless(run->page)) {
        return WP_OK; /* Its status warns them. */
    }
    for (uint32_t i = 0; i < list->forward_count; i++) {
        const struct wp_forward *forward = &list->forwards[i];
        if (wp_page_is_sender(run->page, forward->forwarder) && !forward->is_taken &&
            wp_page_list_forward(list, forward->reader) == forward) {
            WP_TRY(wp_page_reader_warn(run, forward->reader));
        }
    }
    return WP_OK;
}
