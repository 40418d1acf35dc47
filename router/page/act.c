/* An act happens whole or not at all, so that nobody is made responsible without the texts. For example, Omar
 * forwards Ann's STAT to Dee. One event lists Dee, starts her deadline, and sends her Omar's copies of the
 * page and its texts, and then his note, which wakes her.
 *
 * 1. An act's text is a link (link.c). The status says for whom it rings, and the writer gets their receipts.
 * 2. Everything for a newcomer goes into one lane, and the note comes last.
 * 3. The home also records what an act means to the escalation. Replacements, reports and traces rely on
 *    those steps.
 * 4. Only an answerer's Take or Done ends a STAT's escalation. An asker can only close the page. */
#include "router/page/act.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/page/correction.h"
#include "router/page/climb.h"
#include "router/page/correction.h"
#include "router/page/decision.h"
#include "router/page/forward.h"
#include "router/page/home.h"
#include "router/page/homeless.h"
#include "router/page/inform.h"
#include "router/page/link.h"
#include "router/page/outcome.h"
#include "router/page/people.h"
#include "router/page/presence.h"

static bool has_text(const struct wp_page_act *act)
{
    return act->manner != WP_MANNER_NO_TEXT;
}

[[nodiscard]] static int last_decliner_check(
    const struct wp_page *page, const struct wp_page_world *world, struct wp_page_act *act)
{
    struct wp_page_team team;
    WP_TRY(world->view->team(world->context, wp_address_parse(page->head.address).name, &team));
    act->is_last = true;
    for (size_t i = 0; act->is_last && i < team.members.count; i++) {
        const char *member = wp_page_people_names(&team.members)[i];
        const struct wp_page_part *part = wp_part_find(&page->status, member);
        bool has_hidden = page->head.rules->keeps_status && part && part->is_hidden;
        bool is_later = wp_page_has_fixed_members(page) && !wp_page_is_at_address(page, world, member);
        act->is_last = strcmp(member, act->person) == 0 || has_hidden || is_later ||
                       (part && (part->state == WP_PART_DECLINED || part->side == WP_SIDE_ASKER));
    }
    return WP_OK;
}

int wp_page_act_complete(
    const struct wp_page *page, const struct wp_page_world *world, struct wp_page_act *act)
{
    const Wp__RoleEntry *holder = wp_page_holder_find(page, world);
    act->time_ms = world->now_ms;
    if (has_text(act) || act->is_outdated) {
        act->deadline_s = wp_act_deadline_s(&page->status, act, world->deadline_s, world->urgent_deadline_s);
    }
    if (has_text(act) && act->kind != WP_ACT_FORWARD && holder) {
        act->target = holder->address;
    }
    bool gives_up =
        act->kind == WP_ACT_DECLINE || (act->kind == WP_ACT_HIDE && page->head.rules->keeps_status);
    if (gives_up && page->addressing->has_members) {
        return last_decliner_check(page, world, act);
    }
    return WP_OK;
}

static bool is_listed(const struct wp_page *page, const struct wp_page_world *world, const char *person)
{
    return wp_page_is_listed(page, world, wp_page_list_find(&page->list, person));
}

const char *wp_page_act_newcomer(
    const struct wp_page *page, const struct wp_page_world *world, const struct wp_page_act *act)
{
    const char *newcomer = wp_page_status_newcomer(&page->status, act);
    if (newcomer && act->kind != WP_ACT_FORWARD && is_listed(page, world, newcomer)) {
        return NULL;
    }
    return newcomer;
}

bool wp_page_act_fits(const struct wp_page *page, const struct wp_page_act *act)
{
    if (has_text(act) && page->list.link_count == WP_PAGE_LINKS_MAX) {
        return false;
    }
    return act->kind != WP_ACT_FORWARD ||
           (wp_page_has_list(page) && page->list.forward_count < WP_PAGE_FORWARDS_MAX);
}

/* Rule 3. */

/* Whoever acts has opened the page. */
[[nodiscard]] static int opening_note(struct wp_page_run *run, const char *person, bool in_turn)
{
    const struct wp_page *page = run->page;
    const struct wp_party *party = wp_party_find(&page->parties, person);
    if (!wp_page_tracks_opening(page) || !wp_page_has_list(page) || wp_page_is_sender(page, person) ||
        (party->has_opened && (party->has_opened_in_turn || !in_turn))) {
        return WP_OK;
    }
    return wp_page_report(run, (struct wp_step){WP_STEP_OPENED, .name = person, .opening.in_turn = in_turn});
}

static enum wp_answer_rank rank_of(const struct wp_page_run *run, const struct wp_page_part *taker)
{
    const struct wp_page *page = run->page;
    bool is_addressee = strcmp(taker->name, page->head.address) == 0 && !page->head.is_unrouted;
    if (is_addressee || (taker->is_holder && taker->turn == 0) ||
        wp_page_is_at_address(page, run->world, taker->name)) {
        return WP_BY_RECIPIENT;
    }
    return WP_BY_COVER;
}

[[nodiscard]] static int outcome_note(
    struct wp_page_run *run, const struct wp_page_act *act, const char *device)
{
    const struct wp_page *page = run->page;
    const struct wp_page_part *actor = wp_part_find(&page->status, act->person);
    /* Whoever takes over an answered page is only asked. An acknowledgement would count as a second Take. */
    bool has_taken = actor && actor->side == WP_SIDE_ANSWERER && actor->state != WP_PART_ASKED;
    if (has_taken && (act->kind == WP_ACT_TAKE || act->kind == WP_ACT_DONE)) {
        return wp_page_report(run, (struct wp_step){WP_STEP_ACKNOWLEDGED, .name = act->person,
                                       .device = device, .ack.rank = rank_of(run, actor)});
    }
    if (page->status.is_ended && wp_page_is_open_stat(page)) {
        return wp_page_announce(run, (struct wp_step){WP_STEP_CLOSED, .name = act->person, .device = device});
    }
    if (page->status.is_ended && page->head.awaits_opening && !wp_page_not_yet_queued(page)) {
        return wp_page_announce(run, (struct wp_step){.kind = WP_STEP_ROUTED});
    }
    return WP_OK;
}

/* Rules 1 and 2. */

/* The text of an act, as it is being sent. */
struct sending {
    const struct wp_page_event *event;
    const char *newcomer; /* NULL: none. */
    uint32_t number;      /* Of its link. */
    bool rings;           /* For anybody. */
};

/* The page's people are those on the list, and then the sender. Returns false if this one does not count. */
static bool person_get(const struct wp_page_run *run, uint32_t index, struct wp_page_target *ret_person)
{
    const struct wp_page *page = run->page;
    if (index == page->list.count) {
        *ret_person = (struct wp_page_target){page->head.sender, page->head.time_ms};
        return !page->head.from_system;
    }
    const struct wp_listed *listed = &page->list.people[index];
    *ret_person = (struct wp_page_target){listed->name, listed->since_ms};
    return wp_page_is_listed(page, run->world, listed) || WP_BUG_IS(LINK_LEAVES_LIST);
}

/* Whether the page's newest text is meant to reach the person, so that its writer needs their receipts. */
static bool must_get_text(const struct wp_page_status *status, const char *person)
{
    if (status->texts[status->text_count - 1].manner != WP_MANNER_CORRECTION) {
        return wp_text_rings(status, person);
    }
    enum wp_correction_ring ring = wp_correction_ring_get(status, person);
    return ring != WP_CORRECTION_SILENT && ring != WP_CORRECTION_IF_ON_DUTY;
}

static bool rings_anybody(const struct wp_page_run *run)
{
    for (uint32_t i = 0; i <= run->page->list.count; i++) {
        struct wp_page_target person;
        if (person_get(run, i, &person) && must_get_text(&run->page->status, person.address)) {
            return true;
        }
    }
    return false;
}

static bool is_recipient(const struct wp_page *page, const struct sending *sending, const char *person)
{
    if (sending->rings) {
        return must_get_text(&page->status, person);
    }
    const struct wp_page_part *part = wp_part_of(&page->status, person);
    return part && part->side != wp_page_link_text(page, sending->number)->side &&
           part->state != WP_PART_RELIEVED;
}

[[nodiscard]] static int enclosures_send(
    struct wp_page_run *run, const struct sending *sending, struct wp_page_target person, Wp__Lane lane)
{
    const struct wp_page_deed *deed = sending->event->deed;
    const struct wp_page_call call = {.address = run->page->head.address,
        .named_ms = person.named_ms,
        .copy = {.lane = lane, .is_enclosure = true}};
    for (size_t i = 0; i < deed->enclosure_count; i++) {
        const struct wp_page_event copy = {WP_ON_LINK_COPY, .message = &deed->enclosures[i],
            .people = {call, wp_page_people_one(person.address)}};
        WP_TRY(wp_page_send(run, person.address, copy, false));
    }
    return WP_OK;
}

/* An urgent page or STAT that nobody has taken rings its new answerer as itself. */
static bool is_calm_hand_over(const struct wp_page *page, const struct wp_page_act *act)
{
    const struct wp_page_part *reader = wp_part_find(&page->status, act->target);
    bool is_asker = reader && reader->side == WP_SIDE_ASKER;
    return act->is_hand_over && (page->head.lane == WP__LANE__ROUTINE || page->status.was_taken || is_asker);
}

/* Whether a forward gives its reader an Urgent text that still has to be seen or answered. */
static bool brings_urgent_text(const struct wp_page_status *status, const char *reader)
{
    const struct wp_page_part *part = wp_part_find(status, reader);
    for (uint32_t i = 0; part && wp_page_has_level_7(status) && i < status->text_count; i++) {
        const struct wp_page_text *text = &status->texts[i];
        if (text->side != part->side && text->manner == WP_MANNER_URGENT && wp_text_is_pending(text)) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int text_send(
    struct wp_page_run *run, const struct sending *sending, struct wp_page_target person, bool had_links)
{
    const struct wp_page *page = run->page;
    const struct wp_page_deed *deed = sending->event->deed;
    bool is_newcomer = sending->newcomer && strcmp(sending->newcomer, person.address) == 0;
    struct wp_page_call call = {.address = page->head.address,
        .named_ms = person.named_ms,
        .wakes = is_newcomer || wp_text_rings(&page->status, person.address),
        .copy.has_receipts = is_newcomer || is_recipient(page, sending, person.address)};
    if (call.copy.has_receipts) {
        WP_TRY(wp_page_emit(run, (struct wp_page_effect){WP_DO_RECIPIENT, .recipient = person.address}));
    }
    if (!is_newcomer && wp_page_was_sent_to(run, deed->sent_to, person.address)) {
        return WP_OK;
    }
    bool is_forward = is_newcomer && deed->act.kind == WP_ACT_FORWARD;
    bool is_pressing = is_forward && brings_urgent_text(&page->status, person.address);
    call.copy.is_hand_over = is_forward && !is_pressing && is_calm_hand_over(page, &deed->act);
    /* A hand-over shares the lane of the notice about a role, so that one wake-up stands for all of it. */
    if (call.copy.is_hand_over || is_pressing || (is_forward && page->head.lane != WP__LANE__ROUTINE)) {
        call.copy.lane = WP__LANE__URGENT;
    } else if (call.wakes) {
        call.copy.lane = MAX(sending->event->message->lane, wp_text_lane(page->head.lane, deed->act.manner));
    }
    if (deed->act.manner == WP_MANNER_CORRECTION && !is_newcomer) {
        wp_page_correction_call_set(page, person.address, &call);
    }
    if (is_newcomer) {
        WP_TRY(enclosures_send(run, sending, person, call.copy.lane));
    }
    if (is_newcomer && !had_links) {
        uint64_t except = deed->enclosed | UINT64_C(1) << sending->number;
        WP_TRY(wp_page_links_send_quietly(run, person.address, except, call.copy.lane));
    }
    const struct wp_page_event copy = {WP_ON_LINK_COPY, .people = {call, wp_page_people_one(person.address)}};
    return wp_page_emit(run, (struct wp_page_effect){WP_DO_LINK_SEND, .link = {copy, sending->number}});
}

[[nodiscard]] static int text_spread(struct wp_page_run *run, struct sending sending, bool newcomer_had_links)
{
    const struct wp_page *page = run->page;
    sending.rings = rings_anybody(run);
    for (uint32_t i = 0; i <= page->list.count; i++) {
        struct wp_page_target person;
        if (person_get(run, i, &person) && strcmp(person.address, sending.event->deed->act.person) != 0) {
            WP_TRY(text_send(run, &sending, person, newcomer_had_links));
        }
    }
    return WP_OK;
}

/* It may raise events, so it follows all other steps of the act. */
[[nodiscard]] static int newcomer_list(
    struct wp_page_run *run, const struct wp_page_act *act, const char *newcomer)
{
    if (act->kind == WP_ACT_FORWARD) {
        return wp_page_forward_begin(run, newcomer, act->person, act->deadline_s);
    }
    WP_TRY(wp_page_record(
        run, (struct wp_step){WP_STEP_LISTED, .name = newcomer, .listed.reason = WP_LISTED_HOLDER}));
    const struct wp_step given = {WP_STEP_FORWARDED, .name = newcomer, .forwarder = act->person};
    return wp_page_send(run, newcomer, (struct wp_page_event){WP_ON_STEP, .step = given}, false);
}

int wp_page_on_act(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const struct wp_page_act *act = &event->deed->act;
    WP_ASSERT(wp_page_is_decided(page) && wp_page_act_fits(page, act));
    const struct sending sending = {
        event, wp_page_act_newcomer(page, run->world, act), page->list.link_count, false};
    const struct wp_page_part *part = wp_part_of(&page->status, act->person);
    bool in_turn = part && part->side == WP_SIDE_ANSWERER && wp_part_is_open(part);
    if (has_text(act)) {
        WP_TRY(
            wp_page_record(run, (struct wp_step){WP_STEP_LINKED, .name = act->person, .link.tag = act->tag}));
        WP_TRY(wp_page_emit(run, (struct wp_page_effect){WP_DO_LINK_KEEP, .link = {*event, sending.number}}));
    }
    if (event->deed->is_unrecorded) {
        return opening_note(run, act->person, in_turn);
    }
    WP_TRY(wp_page_record(run, wp_page_act_step(act)));
    if (act->kind == WP_ACT_LEAVE) {
        return WP_OK;
    }
    if (!page->head.rules->keeps_status) {
        WP_TRY(wp_page_follow_ups_note(run, act));
    }
    WP_TRY(opening_note(run, act->person, in_turn));
    WP_TRY(outcome_note(run, act, event->deed->device));
    if (page->head.climbs) {
        WP_TRY(wp_page_climb_act_note(run, act));
    }
    bool had_links = !sending.newcomer || wp_page_is_sender(page, sending.newcomer) ||
                     is_listed(page, run->world, sending.newcomer);
    if (sending.newcomer && !wp_page_is_sender(page, sending.newcomer)) {
        WP_TRY(newcomer_list(run, act, sending.newcomer));
    }
    if (has_text(act) && wp_page_has_list(page)) {
        WP_TRY(text_spread(run, sending, had_links));
    }
    if (wp_page_follows_by_status(page)) {
        WP_TRY(wp_page_raise(run, (struct wp_page_event){.kind = WP_ON_HOLDER_REVIEW}));
    }
    bool is_answered =
        wp_page_waits_for_member(page) && page->state == WP_PAGE_UNOPENED && wp_page_is_attended(page);
    if (!is_answered && wp_page_due_ms(page) > run->world->now_ms) {
        return WP_OK;
    }
    return wp_page_raise(
        run, (struct wp_page_event){.kind = WP_ON_TIME}); /* It or a forward may have ended. */
}

int wp_page_on_act_step(struct wp_page_run *run, const struct wp_page_event *event)
{
    if (event->step.act.kind == WP_ACT_GONE || event->step.act.kind == WP_ACT_BACK) {
        return wp_page_on_presence_report(run, event);
    }
    if (event->step.act.kind != WP_ACT_LEAVE) {
        return WP_OK;
    }
    return wp_page_leave(run, event->step.name);
}

static uint64_t late_texts(const struct wp_page_status *status)
{
    uint64_t late = 0;
    for (uint32_t i = 0; i < status->text_count; i++) {
        late |= (uint64_t)status->texts[i].is_late << i;
    }
    return late;
}

/* The status warns the sender of these texts, but a sender who has no device cannot read that. */
[[nodiscard]] static int late_texts_report(struct wp_page_run *run, uint64_t texts)
{
    const struct wp_page *page = run->page;
    for (uint32_t i = 0; i < page->status.text_count; i++) {
        const struct wp_page_text *text = &page->status.texts[i];
        const char *name = wp_page_text_missed_by(page, i);
        if (texts >> i & 1 && name && wp_page_is_sender(page, text->writer)) {
            WP_TRY(wp_page_record_later(
                run, (struct wp_step){WP_STEP_FOLLOW_UP_DUE, .name = name, .link.tag = text->tag}));
            WP_TRY(wp_page_sender_check(run, name));
        }
    }
    return wp_page_raise(run, (struct wp_page_event){.kind = WP_ON_TIME}); /* More may be due. */
}

int wp_page_decision_review(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    uint64_t were_late = late_texts(&page->status);
    bool was_overdue = page->status.is_overdue;
    if (wp_page_is_decided(page) && wp_page_status_due_ms(&page->status) <= run->world->now_ms) {
        WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_ACT, .act.kind = WP_ACT_TIME}));
    }
    uint64_t end_ms = wp_page_follow_end_ms(page);
    if (end_ms && end_ms <= run->world->now_ms) {
        WP_TRY(wp_page_record(run, (struct wp_step){.kind = WP_STEP_FOLLOW_ENDED}));
    }
    uint64_t newly_late = late_texts(&page->status) & ~were_late;
    if (!page->head.rules->keeps_status) {
        return WP_OK;
    }
    /* A recall has taken the STAT from its taker, whose Take had ended the escalation. */
    if (!was_overdue && page->status.is_overdue && page->status.was_taken && wp_page_is_stat(page)) {
        WP_TRY(wp_page_inform(run, "", WP_CALL_TAKEN_BACK, ""));
    } else if (newly_late == 0) {
        return WP_OK;
    }
    return late_texts_report(run, newly_late);
}
