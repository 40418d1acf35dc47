/* A reply must reach people whom its writer does not know yet, while the writer's phone sleeps. For example,
 * Ann sends Omar a STAT about bed 4, adds "I meant 14", and puts her phone away. The home keeps that message,
 * encrypted for the page's plan, and sends it to Dee when the STAT escalates to her.
 *
 * A link is a person's message, or a later report of an integration. A report is a page of its own, so the
 * people of this page become that page's readers (replacement.c).
 *
 * 1. Only the home sends links, and only to the sender and the people on the list.
 * 2. A link replaces and ends nothing. Only the people who are or may become responsible are woken.
 * 3. Somebody without a key part gets a notice, and the devices that may have the message are asked for it.
 * 4. One later report earns nobody the next. That comes from the earlier page, while they are on its list.
 * 5. Acts bring people's links (act.c), and the status has their deadlines.
 * 6. A later report that corrects a STAT gets that STAT's owners, as a replacement would. */
#include "router/page/link.h"

#include <sys/param.h>

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/climb.h"
#include "router/page/correction.h"
#include "router/page/decision.h"
#include "router/page/home.h"
#include "router/page/people.h"
#include "router/page/replacement.h"

static bool is_report(const struct wp_page *page, const char *writer)
{
    return page->head.from_system && wp_page_is_sender(page, writer);
}

static bool homeless_link_wakes(const struct wp_page *page, const char *person)
{
    const struct wp_forward *forward = wp_page_list_forward(&page->list, person);
    return wp_page_is_sender(page, person) || !wp_page_has_responsible(page) ||
           (forward && !forward->is_taken) || wp_page_is_responsible(page, person);
}

static bool is_woken(const struct wp_page *page, uint32_t number, const char *person)
{
    const struct wp_page_text *text = wp_page_link_text(page, number);
    if (text && wp_page_is_decided(page)) {
        const struct wp_page_part *part = wp_part_of(&page->status, person);
        return !text->is_seen && part && part->side != text->side && wp_part_is_open(part);
    }
    return wp_page_is_homeless(page) && homeless_link_wakes(page, person);
}

/* Says whether the person would be owed a correction of this page. A superseded page has passed its owners on
 * to its replacement, which knows who has been relieved since. */
static enum wp_call_reason report_reason(const struct wp_page_run *run, const char *person)
{
    const struct wp_page *page = run->page;
    const struct wp_party *party = wp_party_find(&page->parties, person);
    if (!page->head.rules->owes_linked_corrections || !(wp_page_is_stat(page) || page->head.link_corrects) ||
        page->state == WP_PAGE_RECALLED || wp_page_has(page, WP_STEP_SUPERSEDED) || !party->name ||
        !wp_page_owner_since(page, party, run->world->now_ms)) {
        return WP_CALL_TURN;
    }
    if (wp_page_owner_only_opened(party)) {
        return WP_CALL_EARLIER_OPENER;
    }
    return WP_CALL_EARLIER_TAKER;
}

[[nodiscard]] static int copy_send(
    struct wp_page_run *run, uint32_t number, const char *person, struct wp_page_call call)
{
    const struct wp_page *page = run->page;
    if (strcmp(page->list.links[number].writer, person) == 0) {
        return WP_OK;
    }
    call.address = page->head.address;
    struct wp_page_event event = {WP_ON_LINK_COPY, .people = {call, wp_page_people_one(person)}};
    if (is_report(page, page->list.links[number].writer)) {
        if (!wp_page_is_listed_directly(page, run->world, wp_page_list_find(&page->list, person))) {
            return WP_OK;
        }
        event.kind = WP_ON_LATER_READERS;
        event.people.call.reason = (uint8_t)report_reason(run, person);
        event.people.call.wakes = false;
        event.people.call.keeps_text = wp_page_open(page->state);
    }
    return wp_page_emit(run, (struct wp_page_effect){WP_DO_LINK_SEND, .link = {event, number}});
}

[[nodiscard]] static int link_send(
    struct wp_page_run *run, uint32_t number, const char *person, uint64_t since_ms)
{
    const struct wp_page *page = run->page;
    struct wp_page_call call = {.named_ms = since_ms,
        .wakes = is_woken(page, number, person),
        .copy.has_receipts = page->list.links[number].is_recalled && wp_page_link_text(page, number)};
    /* The page may have reached the phone before the home heard of its new reader. */
    if (wp_page_link_is_heading(page, number)) {
        const struct wp_page_part *part = wp_part_of(&page->status, person);
        if (part && wp_part_is_open(part)) {
            wp_page_correction_call_set(page, person, &call);
        }
    }
    return copy_send(run, number, person, call);
}

bool wp_page_was_sent_to(const struct wp_page_run *run, struct wp_page_people sent_to, const char *person)
{
    for (size_t i = 0; i < sent_to.count; i++) {
        const char *address = wp_page_people_names(&sent_to)[i];
        if (strcmp(address, person) == 0) {
            return true;
        }
        if (strcmp(address, run->page->head.address) == 0 &&
            wp_page_is_at_address(run->page, run->world, person)) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int link_spread(struct wp_page_run *run, uint32_t number, struct wp_page_people sent_to)
{
    const struct wp_page *page = run->page;
    if (!page->head.from_system && !wp_page_was_sent_to(run, sent_to, page->head.sender)) {
        WP_TRY(link_send(run, number, page->head.sender, page->head.time_ms));
    }
    for (uint32_t i = 0; i < page->list.count; i++) {
        const struct wp_listed *listed = &page->list.people[i];
        bool is_listed = wp_page_is_listed(page, run->world, listed) || WP_BUG_IS(LINK_LEAVES_LIST);
        if (is_listed && !wp_page_was_sent_to(run, sent_to, listed->name)) {
            WP_TRY(link_send(run, number, listed->name, listed->since_ms));
        }
    }
    return WP_OK;
}

int wp_page_links_send(struct wp_page_run *run, const char *person, uint64_t except)
{
    const struct wp_page_list *list = &run->page->list;
    const struct wp_listed *listed = wp_page_list_find(list, person);
    if (!wp_page_is_listed(run->page, run->world, listed) || WP_BUG_IS(LINK_MISSES_LATECOMER)) {
        return WP_OK;
    }
    for (uint32_t i = 0; i < list->link_count; i++) {
        if (!list->links[i].is_recalled && !(except >> i & 1)) {
            WP_TRY(link_send(run, i, listed->name, listed->since_ms));
        }
    }
    return WP_OK;
}

int wp_page_links_send_quietly(struct wp_page_run *run, const char *person, uint64_t except, Wp__Lane lane)
{
    const struct wp_page *page = run->page;
    struct wp_page_call call = {
        .named_ms = wp_page_list_find(&page->list, person)->since_ms, .copy.lane = lane};
    for (uint32_t i = 0; i < page->list.link_count; i++) {
        const struct wp_link *link = &page->list.links[i];
        call.copy.is_enclosure = except >> i & 1;
        /* A later report is a page too, whose home has to list the reader of an enclosed copy. */
        bool lists_reader = page->head.rules->keeps_status && is_report(page, link->writer);
        if (!link->is_recalled && (!call.copy.is_enclosure || lists_reader)) {
            WP_TRY(copy_send(run, i, person, call));
        }
    }
    return WP_OK;
}

int wp_page_link_refusal(
    const struct wp_page *page, const struct wp_page_world *world, const struct wp_page_event *event)
{
    bool is_recalled = page->state == WP_PAGE_RECALLED && page->outcome.recall.reason == WP_RECALL_PERSON;
    if (is_recalled || !wp_page_has_list(page) || !wp_page_admits(page, world, event->link.writer)) {
        return WP_E_NOT_FOUND;
    }
    if (page->head.rules->keeps_status && !is_report(page, event->link.writer)) {
        return WP_E_NOT_FOUND;
    }
    if (page->list.link_count == WP_PAGE_LINKS_MAX) {
        return WP_E_FULL;
    }
    /* A later report has no key parts for the list. */
    if (!is_report(page, event->link.writer) && wp_page_version_is_stale(page, world, event->link.version)) {
        return WP_E_STALE_DEVICES;
    }
    return WP_OK;
}

/* The sender's device is online, and passes the page and the earlier messages on to a new holder. It cannot
 * have passed on what was linked between its fetch of the list and the follow-up. */
[[nodiscard]] static int follow_up_begin(
    struct wp_page_run *run, const struct wp_page_event *event, uint32_t number)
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

int wp_page_on_link(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    if (wp_page_link_refusal(page, run->world, event)) {
        return WP_OK;
    }
    if (!is_report(page, event->link.writer)) {
        WP_TRY(wp_page_leave(run, event->link.writer));
    }
    uint32_t number = page->list.link_count;
    WP_TRY(wp_page_record(
        run, (struct wp_step){WP_STEP_LINKED, .name = event->link.writer, .link.tag = event->link.tag}));
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){WP_DO_LINK_KEEP, .link = {*event, number}}));
    if (event->link.is_follow_up && wp_page_is_sender(page, event->link.writer)) {
        WP_TRY(follow_up_begin(run, event, number));
    }
    return link_spread(run, number, event->link.sent_to);
}

/* Whom the link has forwarded a decided page to, or NULL. */
static const char *note_reader(const struct wp_page *page, uint32_t number)
{
    const struct wp_page_text *text = wp_page_link_text(page, number);
    if (!text || !wp_page_is_decided(page)) {
        return NULL;
    }
    for (uint32_t i = 0; i < page->status.part_count; i++) {
        const struct wp_page_part *part = &page->status.parts[i];
        if (wp_forward_is_undone_by(part, text) && strcmp(part->name, text->writer) != 0) {
            return part->name;
        }
    }
    return wp_page_reader_asked_again(page, text->tag);
}

[[nodiscard]] static int recall_record(struct wp_page_run *run, uint32_t number)
{
    const struct wp_link *link = &run->page->list.links[number];
    const struct wp_step undone = {WP_STEP_FORWARD_ENDED, .name = note_reader(run->page, number),
        .forwarder = link->writer, .forward_end.reason = WP_FORWARD_UNDONE};
    struct wp_step recalled = {WP_STEP_LINK_RECALLED, .name = link->writer, .link.tag = link->tag};
    if (run->page->head.rules->keeps_status) {
        const struct wp_page_act act = {WP_ACT_RECALL, .target = undone.name};
        recalled.recall_s = wp_act_deadline_s(
            &run->page->status, &act, run->world->deadline_s, run->world->urgent_deadline_s);
    }
    WP_TRY(wp_page_record(run, recalled));
    if (!undone.name) {
        return WP_OK;
    }
    return wp_page_raise(run, (struct wp_page_event){WP_ON_STEP, .step = undone});
}

int wp_page_on_link_recalled(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page_list *list = &run->page->list;
    for (uint32_t i = 0; i < list->link_count; i++) {
        const struct wp_link *link = &list->links[i];
        if (link->tag != event->link.tag || link->is_recalled ||
            strcmp(link->writer, event->link.writer) != 0) {
            continue;
        }
        WP_TRY(recall_record(run, i));
        /* Somebody who has left the list since may have the message too. */
        for (uint32_t k = 0; k < list->count; k++) {
            WP_TRY(link_send(run, i, list->people[k].name, list->people[k].since_ms));
        }
        if (run->page->head.from_system) {
            return WP_OK;
        }
        return link_send(run, i, run->page->head.sender, run->page->head.time_ms);
    }
    return WP_OK;
}

int wp_page_on_link_copy(struct wp_page_run *run, const struct wp_page_event *event)
{
    const Wp__RecordLink *message = event->message;
    if (!message || event->people.list.count != 1) {
        return WP_OK;
    }
    const char *person = wp_page_people_names(&event->people.list)[0];
    const struct wp_page_user user = wp_page_user_find(run, person);
    int refusal = wp_page_user_check(&user, event->people.call.named_ms);
    if (!refusal && user.kind != WP_PAGE_USER_PERSON) {
        refusal = WP_E_NO_DEVICE;
    }
    if (refusal && event->people.call.copy.has_receipts && !message->recalled) {
        return wp_page_emit(run, (struct wp_page_effect){WP_DO_LINK_REFUSE, .link = {*event, 0, refusal}});
    }
    if (refusal) {
        return WP_OK;
    }
    struct wp_page_effect queue = {WP_DO_LINK_QUEUE, .link.event = *event};
    WP_TRY(wp_page_correction_copy_handle(run, person, &queue.link.event.people.call));
    if (message->recalled || !user.device || run->world->view->opens(run->world->context, message, person)) {
        return wp_page_emit(run, queue);
    }
    queue.link.event.people.call.copy.has_receipts = false; /* The text follows as another message. */
    WP_TRY(wp_page_emit(run, queue));
    const struct wp_step request = {WP_STEP_LINK_WANTED, .name = person, .forwarder = message->writer};
    return wp_page_step_send(run, run->page->head.address, request);
}

int wp_page_on_link_wanted(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const char *person = event->step.name, *writer = event->step.forwarder;
    const struct wp_forward *forward = wp_page_list_forward(&page->list, person);
    if (!wp_page_admits(page, run->world, person)) {
        return WP_OK;
    }
    WP_TRY(wp_page_receipt(run, writer, WP__RECEIPT_STATE__WANTED, person, WP_OK));
    if (!page->head.from_system && !wp_page_is_sender(page, writer) && !wp_page_is_sender(page, person)) {
        WP_TRY(wp_page_receipt(run, page->head.sender, WP__RECEIPT_STATE__WANTED, person, WP_OK));
    }
    /* While nobody is responsible, the first two on the list are the likeliest to have everything. */
    uint32_t first = wp_page_has_responsible(page) ? 0 : 2;
    for (uint32_t i = 0; i < page->list.count; i++) {
        const struct wp_listed *reader = &page->list.people[i];
        bool is_asked = i < first || wp_page_is_responsible(page, reader->name) ||
                        (forward && forward->forwarder == reader->name);
        if (is_asked && strcmp(reader->name, person) != 0 && strcmp(reader->name, writer) != 0 &&
            wp_page_is_listed(page, run->world, reader)) {
            WP_TRY(wp_page_receipt(run, reader->name, WP__RECEIPT_STATE__WANTED, person, WP_OK));
        }
    }
    return WP_OK;
}

/* Whether everybody who was asked has declined, by the list. */
static bool all_declined(const struct wp_page_run *run)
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

/* A new phone lacks the links, so its owner is listed again. */
int wp_page_on_listed(struct wp_page_run *run, const struct wp_page_event *event)
{
    if (!wp_page_can_be_party(run->page, event->step.name)) {
        return WP_OK;
    }
    const struct wp_listed *listed = wp_page_list_find(&run->page->list, event->step.name);
    if (event->step.listed.reason == WP_LISTED_LEFT && !listed->is_given) {
        return WP_OK;
    }
    bool has_links =
        event->step.listed.reason == WP_LISTED_COVER && wp_page_is_listed(run->page, run->world, listed);
    WP_TRY(wp_page_record(run, event->step));
    if (event->step.listed.reason == WP_LISTED_EXCUSED) {
        return wp_page_climb_decline(run, event->step.name, all_declined(run));
    }
    if (has_links || event->step.listed.reason == WP_LISTED_LEFT) {
        return WP_OK;
    }
    return wp_page_links_send(run, event->step.name, 0);
}

static bool gives_page(const struct wp_party_contact *contact)
{
    return contact->kind == WP_CONTACT_RECIPIENT || contact->kind == WP_CONTACT_NOTICE ||
           contact->kind == WP_CONTACT_COVER_NOTICE || contact->kind == WP_CONTACT_RESEND;
}

/* Whether the person had been given the page before this contact, and since enrolling the newest device. */
static bool was_given(const struct wp_page_run *run, const struct wp_party_contact *contact)
{
    const struct wp_parties *parties = &run->page->parties;
    const struct wp_page_user user = wp_page_user_find(run, wp_party_of(parties, contact)->name);
    while (contact->previous) {
        contact = &parties->contacts[contact->previous - 1];
        if (gives_page(contact) && contact->time_ms > user.device_created_ms &&
            contact->standing == WP_STANDING_IN) {
            return true;
        }
    }
    return false;
}

int wp_page_contacts_list(struct wp_page_run *run, const struct wp_page_event *event, uint32_t first)
{
    const struct wp_page *page = run->page;
    for (uint32_t i = first; i < page->parties.contact_count; i++) {
        const struct wp_party_contact *contact = &page->parties.contacts[i];
        /* The home lists a user and a team's members when the page starts. */
        bool is_addressee = contact->kind == WP_CONTACT_RECIPIENT && !page->addressing->has_holder;
        if (is_addressee || !gives_page(contact)) {
            continue;
        }
        /* A member's place on the list ends with the membership, and a cover's does not. */
        const struct wp_party *party = wp_party_of(&page->parties, contact);
        bool has_rejoined = page->head.rules->keeps_status && party->removed && contact->round > 0;
        bool is_repeat = was_given(run, contact) && !has_rejoined;
        if (is_repeat && !(page->addressing->has_members && contact->kind == WP_CONTACT_COVER_NOTICE)) {
            continue;
        }
        struct wp_step step = {WP_STEP_LISTED, .name = party->name};
        if (page->head.rules->keeps_status) {
            step.round = contact->round;
        }
        if (event->kind == WP_ON_READER_OFFERED && event->turn.call.reason == WP_CALL_LATER_REPORT) {
            step.listed.reason = WP_LISTED_LATER;
        } else if (is_repeat) {
            step.listed.reason = WP_LISTED_COVER;
        } else if (page->addressing->has_members && contact->kind != WP_CONTACT_COVER_NOTICE) {
            step.listed.reason = WP_LISTED_MEMBER;
        }
        WP_TRY(wp_page_step_send(run, page->head.address, step));
    }
    return WP_OK;
}

int wp_page_on_later_readers(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    if (!page->is_home || !page->head.has_link_key || page->state == WP_PAGE_RECALLED) {
        return WP_OK;
    }
    if (event->people.call.keeps_text && !wp_page_has(page, WP_STEP_TEXT_KEPT)) {
        WP_TRY(wp_page_record(run, (struct wp_step){.kind = WP_STEP_TEXT_KEPT}));
    }
    struct wp_page_event owners = {WP_ON_OWNERS, .people = event->people};
    owners.people.only_opened = event->people.call.reason == WP_CALL_EARLIER_OPENER;
    bool has_owners = owners.people.only_opened || event->people.call.reason == WP_CALL_EARLIER_TAKER;
    if (has_owners && page->head.link_corrects && wp_page_tracks_opening(page)) {
        WP_TRY(wp_page_on_owners(run, &owners));
    }
    const struct wp_page_call call = {.address = page->head.address,
        .named_ms = event->people.call.named_ms,
        .reason = WP_CALL_LATER_REPORT,
        .copy.is_enclosure = event->people.call.copy.is_enclosure};
    return wp_page_send_people(run, WP_ON_ADD_READERS, call, event->people.list);
}
