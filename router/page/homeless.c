/* A homeless page goes on by letters between devices, which report only forwards and links to its home. For
 * example, Omar forwards a result to Dee by letter, and then sends the RPC "forward". The home lists Dee, and
 * tells Omar with a receipt if she has not taken the page by the deadline.
 *
 * 1. A person's link or forward that is no act makes a decided page homeless.
 * 2. For a page without a list, a forward only registers its reader, and the page needs an alert key.
 * 3. A follow-up is owed like an urgent page, to whoever is responsible. Only its sender knows that they have
 *    finished, and then names the role's new holder.
 * 4. A decided page of rule set 6 records its follow-ups too, because it may yet become homeless. */
#include "router/page/homeless.h"

#include <sys/param.h>

#include "base/error.h"
#include "base/try.h"
#include "router/page/decision.h"
#include "router/page/forward.h"
#include "router/page/home.h"
#include "router/page/homeless_list.h"
#include "router/page/inform.h"
#include "router/page/link.h"
#include "router/page/people.h"

int wp_page_leave(struct wp_page_run *run, const char *person)
{
    const struct wp_page *page = run->page;
    const struct wp_step step = {WP_STEP_ACT, .name = person, .act.kind = WP_ACT_LEAVE};
    if (page->head.rules->keeps_status) {
        return WP_OK;
    }
    if (!page->is_home && wp_page_can_be_decided(page)) {
        return wp_page_report(run, step);
    }
    if (!wp_page_is_decided(page)) {
        return WP_OK;
    }
    return wp_page_record(run, step);
}

bool wp_page_all_declined(const struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    bool has_members = false;
    for (uint32_t i = 0; i < page->list.count; i++) {
        const struct wp_listed *listed = &page->list.people[i];
        if (wp_page_is_listed(page, run->world, listed) && wp_page_awaits(page, run->world, listed)) {
            return false;
        }
        has_members = has_members || listed->is_member;
    }
    return has_members || !page->addressing->has_members; /* A large team's members are not listed. */
}

/* Forwards. */

static uint32_t deadline_s(const struct wp_page_run *run)
{
    uint32_t seconds = 0;
    if (wp_page_is_stat(run->page)) {
        seconds = run->world->deadline_s;
    } else if (run->page->head.lane == WP__LANE__URGENT) {
        seconds = run->world->urgent_deadline_s;
    }
    if (seconds == 0) {
        return WP_PAGE_FOLLOW_MS / 1000;
    }
    return seconds;
}

int wp_page_homeless_forward(
    struct wp_page_run *run, const char *reader, const char *forwarder, uint64_t brought)
{
    const struct wp_page *page = run->page;
    WP_TRY(wp_page_leave(run, forwarder));
    if (page->list.forward_count >= WP_PAGE_FORWARDS_MAX) {
        return WP_OK;
    }
    bool was_listed = wp_page_is_listed(page, run->world, wp_page_list_find(&page->list, reader));
    WP_TRY(wp_page_forward_begin(run, reader, forwarder, deadline_s(run)));
    if (was_listed) {
        return WP_OK;
    }
    return wp_page_links_send(run, reader, brought);
}

/* The reader of a corrected page is asked beside the new page's addressee, so the page keeps its home. */
[[nodiscard]] static int corrected_reader_add(struct wp_page_run *run, const char *reader)
{
    const struct wp_page *page = run->page;
    if (wp_page_is_listed(page, run->world, wp_page_list_find(&page->list, reader))) {
        return WP_OK;
    }
    WP_TRY(wp_page_record(
        run, (struct wp_step){WP_STEP_LISTED, .name = reader, .listed.reason = WP_LISTED_GIVEN}));
    WP_TRY(wp_page_reader_register(run, reader, page->head.sender, false));
    return wp_page_links_send(run, reader, 0);
}

static bool may_forward(const struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const struct wp_party_contact *copy = wp_page_copy_find(run, event->forward.by);
    if (!copy) {
        return wp_page_admits(page, run->world, event->forward.by);
    }
    return copy->kind != WP_CONTACT_FORWARD || event->forward.undone ||
           wp_party_forward_find(&page->parties, event->forward.by, NULL);
}

int wp_page_on_forward(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const char *reader = event->forward.to, *forwarder = event->forward.by;
    if (page->head.rules->keeps_status || !(page->head.alert_order || wp_page_has_list(page)) ||
        !may_forward(run, event) || !wp_page_can_be_party(page, reader)) {
        return WP_OK;
    }
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_CONFIRM}));
    if (!wp_page_has_list(page)) {
        return wp_page_reader_register(run, reader, forwarder, event->forward.undone);
    }
    if (event->forward.undone) {
        return wp_page_step_send(
            run, page->head.address, wp_forward_end_step(reader, forwarder, WP_FORWARD_UNDONE));
    }
    if (page->is_home && event->forward.is_correction && wp_page_is_decided(page) &&
        wp_page_is_sender(page, forwarder)) {
        return corrected_reader_add(run, reader);
    }
    if (page->is_home) {
        return wp_page_homeless_forward(run, reader, forwarder, event->forward.brought);
    }
    return wp_page_step_send(run, page->head.address,
        (struct wp_step){WP_STEP_FORWARD_OWED, .name = reader, .forwarder = forwarder});
}

int wp_page_forward_without_list(struct wp_page_run *run, const struct wp_step *step)
{
    bool is_undone = step->kind == WP_STEP_FORWARD_ENDED && step->forward_end.reason == WP_FORWARD_UNDONE;
    if (!run->page->is_home || !run->page->head.alert_order ||
        !(is_undone || step->kind == WP_STEP_FORWARD_OWED)) {
        return WP_OK;
    }
    return wp_page_reader_register(run, step->name, step->forwarder, is_undone);
}

/* An older client does not tell the cluster of a Take, so its user would be rung in vain. */
int wp_page_on_forward_turn(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_step *owed = &event->step;
    const struct wp_page_user user = wp_page_user_find(run, owed->name);
    if (!user.device || user.reports_pages) {
        return WP_OK;
    }
    return wp_page_step_send(
        run, run->page->head.address, wp_forward_end_step(owed->name, owed->forwarder, WP_FORWARD_UNTRACKED));
}

static bool is_sender_warned(const struct wp_page *page)
{
    bool was_warned = wp_page_has(page, WP_STEP_UNOPENED) || wp_page_has(page, WP_STEP_DELAYED);
    return wp_page_overdue(page->state) ||
           (wp_page_open(page->state) && was_warned && !wp_page_is_attended(page));
}

[[nodiscard]] static int reader_warn(struct wp_page_run *run, const char *reader)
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
            WP_TRY(reader_warn(run, forward->reader));
        }
    }
    return WP_OK;
}

/* A reader's Can't reaches the forwarder and the sender as a reply, so only the deadline needs notices. */
int wp_page_homeless_return(struct wp_page_run *run, struct wp_step end)
{
    const struct wp_page *page = run->page;
    bool is_senders = wp_page_is_sender(page, end.forwarder);
    if (end.forward_end.reason != WP_FORWARD_LATE) {
        /* This may be the Take of somebody who was added after the deadline. */
        if (is_senders && is_sender_warned(page)) {
            return reader_warn(run, end.name);
        }
        return WP_OK;
    }
    WP_TRY(wp_page_receipt(run, end.forwarder, WP__RECEIPT_STATE__RETURNED, end.name, WP_OK));
    if (is_senders || page->head.from_system) {
        return WP_OK;
    }
    return wp_page_receipt(run, page->head.sender, WP__RECEIPT_STATE__RETURNED, end.name, WP_OK);
}

/* Links and follow-ups. */

bool wp_page_homeless_link_wakes(const struct wp_page *page, const char *person)
{
    const struct wp_forward *forward = wp_page_list_forward(&page->list, person);
    return wp_page_is_sender(page, person) || !wp_page_has_responsible(page) ||
           (forward && !forward->is_taken) || wp_page_is_responsible(page, person);
}

/* The sender's device is online, and passes the page and the earlier messages on to a new holder. It cannot
 * have passed on what was linked between its fetch of the list and the follow-up. */
int wp_page_follow_up_begin(struct wp_page_run *run, const struct wp_page_event *event, uint32_t number)
{
    const struct wp_page *page = run->page;
    const Wp__RoleEntry *holder = wp_page_new_holder(page, run->world);
    struct wp_step owed = {WP_STEP_FOLLOW_UP, .start.deadline_s = run->world->urgent_deadline_s};
    if (event->link.awaited && wp_page_can_be_party(page, event->link.awaited)) {
        owed.name = event->link.awaited;
    }
    if (owed.start.deadline_s) {
        WP_TRY(wp_page_record(run, owed));
    }
    if (!holder) {
        return WP_OK;
    }
    WP_TRY(wp_page_record(
        run, (struct wp_step){WP_STEP_LISTED, .name = holder->address, .listed.reason = WP_LISTED_HOLDER}));
    WP_TRY(wp_page_reader_register(run, holder->address, page->head.sender, false));
    if (!page->head.rules->versions_holder) {
        return WP_OK;
    }
    uint32_t known = MIN(wp_page_version_link_count(event->link.version), number);
    return wp_page_links_send(run, holder->address, ((UINT64_C(1) << known) - 1) | UINT64_C(1) << number);
}

int wp_page_follow_ups_note(struct wp_page_run *run, const struct wp_page_act *act)
{
    const struct wp_page *page = run->page;
    const struct wp_listed *person = wp_page_list_find(&page->list, act->person);
    for (uint32_t i = 0; person->name && i < page->list.link_count; i++) {
        const struct wp_link *link = &page->list.links[i];
        uint32_t index = wp_text_index(&page->status, link->tag);
        bool is_opened = index < page->status.text_count && act->seen >> index & 1;
        if (link->due_ms && is_opened && !(person->opened_links >> i & 1)) {
            WP_TRY(wp_page_record(
                run, (struct wp_step){WP_STEP_LINK_OPENED, .name = act->person, .link.tag = link->tag}));
        }
    }
    if (act->manner != WP_MANNER_URGENT || !act->deadline_s || !wp_page_is_sender(page, act->person) ||
        !wp_page_has_list(page)) {
        return WP_OK;
    }
    return wp_page_record(run, (struct wp_step){WP_STEP_FOLLOW_UP, .start.deadline_s = act->deadline_s});
}

int wp_page_on_link_opened(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page_list *list = &run->page->list;
    const struct wp_listed *person = wp_page_list_find(list, event->step.name);
    for (uint32_t i = 0; person->name && i < list->link_count; i++) {
        const struct wp_link *link = &list->links[i];
        if (link->tag == event->step.link.tag && link->due_ms && !(person->opened_links >> i & 1)) {
            return wp_page_record(run, event->step);
        }
    }
    return WP_OK;
}

/* Returns somebody who should have opened the follow-up, or NULL if somebody has. */
static const char *follow_up_missed_by(const struct wp_page *page, uint32_t number)
{
    bool is_taken = wp_page_has_responsible(page);
    if ((!is_taken && wp_page_is_stat(page)) || page->state == WP_PAGE_RECALLED) {
        return NULL; /* A STAT that nobody has taken is escalating or closed. */
    }
    const char *name = wp_address_parse(page->head.address).name;
    const struct wp_listed *awaited = wp_page_list_find(&page->list, page->list.links[number].awaited);
    for (uint32_t i = 0; i < page->list.count; i++) {
        const struct wp_listed *listed = &page->list.people[i];
        if ((is_taken && !listed->is_responsible) || (awaited->is_responsible && listed != awaited)) {
            continue;
        }
        if (listed->opened_links >> number & 1 || listed->cannot_report) {
            return NULL;
        }
        if (is_taken) {
            name = listed->name;
        }
    }
    return name;
}

[[nodiscard]] static int decided_follow_up_end(struct wp_page_run *run, uint32_t number)
{
    uint32_t tag = run->page->list.links[number].tag;
    const char *name = wp_page_text_missed_by(run->page, wp_text_index(&run->page->status, tag));
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_FOLLOW_UP_DUE, .name = name, .link.tag = tag}));
    if (name) {
        WP_TRY(wp_page_sender_check(run, name));
    }
    return wp_page_raise(run, (struct wp_page_event){.kind = WP_ON_TIME}); /* More may be due. */
}

int wp_page_follow_ups_review(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    for (uint32_t i = 0; i < page->list.link_count; i++) {
        const struct wp_link *link = &page->list.links[i];
        if (wp_page_follow_up_due_ms(page, i) > run->world->now_ms) {
            continue;
        }
        if (wp_page_is_decided(page)) {
            return decided_follow_up_end(run, i);
        }
        const char *name = follow_up_missed_by(page, i);
        WP_TRY(wp_page_record(
            run, (struct wp_step){WP_STEP_FOLLOW_UP_DUE, .name = name, .link.tag = link->tag}));
        if (name) {
            const struct wp_page_effect warning = {WP_DO_LINK_WARN, .link = {{.party.person = name}, i}};
            WP_TRY(wp_page_emit(run, warning));
            const char *callee = wp_page_has_responsible(page) ? name : page->head.address;
            WP_TRY(wp_page_sender_check(run, callee));
            return wp_page_raise(run, (struct wp_page_event){.kind = WP_ON_TIME}); /* More may be due. */
        }
    }
    return WP_OK;
}
