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

#include "base/error.h"
#include "base/try.h"
#include "router/page/decision.h"
#include "router/page/forward.h"
#include "router/page/home.h"
#include "router/page/homeless_list.h"
#include "router/page/inform.h"
#include "router/page/link.h"
#include "router/page/people.h"

/* Forwards. */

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

/* Follow-ups. */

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
