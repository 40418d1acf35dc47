/* The status of a page depends on what people do and on what the cluster does, so it is derived from all the
 * home's steps. For example, Ann's STAT is accepted for Omar (WP_ACT_ASK), becomes overdue (WP_ACT_OVERDUE)
 * and is listed for his cover Dee (WP_ACT_ASK), who acknowledges it (WP_ACT_TAKE) and writes (WP_STEP_ACT).
 *
 * 1. The home records an act before the steps that repeat it for the list, such as an acknowledgement. A step
 *    that says nothing new is therefore no act.
 * 2. A page that was recalled, cancelled or replaced is no longer decided. */
#include "router/page/decision.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/buffer.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/load_test.h"

#define DEADLINE_S_MAX ((1U << WP_STEP_DEADLINE_BITS) - 1)

bool wp_page_can_be_decided(const struct wp_page *page)
{
    const struct wp_page_head *head = &page->head;
    bool is_groups = head->lane == WP__LANE__URGENT && wp_page_stays_in_group(page);
    return head->rules->decides && !head->is_resend && !head->merged &&
           (wp_page_is_stat(page) || head->from_system || head->awaits_opening || is_groups) &&
           !wp_load_test_same_run(head->sender, head->address);
}

/* Makes room for what one act can add. */
[[nodiscard]] static int room_make(struct wp_page_status *status, bool has_text)
{
    uint32_t parts = MIN(status->part_count + WP_ACT_NEW_PARTS_MAX, WP_PAGE_PARTS_MAX);
    if (parts > status->part_capacity) {
        struct wp_page_part *grown = realloc(status->parts, parts * sizeof *grown);
        if (!grown) {
            return WP_E_NOMEM;
        }
        status->parts = grown;
        status->part_capacity = parts;
    }
    if (!has_text) {
        return WP_OK;
    }
    return WP_ARRAY_RESERVE(status->texts, status->text_count, status->text_capacity, 1);
}

[[nodiscard]] static int act_apply(struct wp_page *page, const struct wp_page_act *act)
{
    WP_TRY(room_make(&page->status, act->manner != WP_MANNER_NO_TEXT));
    wp_page_status_apply(&page->status, act);
    page->status_revision++;
    return WP_OK;
}

[[nodiscard]] static int fact_apply(struct wp_page *page, enum wp_act_kind kind, const struct wp_step *step)
{
    return act_apply(page, &(struct wp_page_act){kind, .person = step->name, .time_ms = step->time_ms});
}

[[nodiscard]] static int status_begin(struct wp_page *page, const struct wp_step *step)
{
    struct wp_page_status *status = &page->status;
    status->sender = page->head.sender;
    status->address = page->head.address;
    status->lane = page->head.lane;
    status->from_system = page->head.from_system;
    status->climbs = page->head.climbs;
    if (page->head.rules->keeps_status) {
        status->level = 7;
    }
    WP_TRY(room_make(status, false));
    wp_page_status_begin(status, step->time_ms, step->start.deadline_s);
    page->timer.asked_ms = step->time_ms;
    if (wp_page_has(page, WP_STEP_CLOSED)) { /* The closing has overtaken the page. */
        return fact_apply(page, WP_ACT_CLOSE, step);
    }
    return WP_OK;
}

struct wp_step wp_page_act_step(const struct wp_page_act *act)
{
    return (struct wp_step){WP_STEP_ACT, .name = act->person, .target = act->target, .seen = act->seen,
        .is_outdated = act->is_outdated, .crossing = {act->crossed & 0x7fU, act->lost_race},
        .act = {.kind = act->kind,
            .manner = act->manner,
            .passing = act->passing,
            .is_hand_over = act->is_hand_over,
            .is_last = act->is_last,
            .deadline_s = MIN(act->deadline_s, DEADLINE_S_MAX) & DEADLINE_S_MAX}};
}

static bool part_is_same(const struct wp_page_part *a, const struct wp_page_part *b)
{
    return strcmp(a->name, b->name) == 0 && a->state == b->state && a->seen == b->seen &&
           a->opened_ms == b->opened_ms && a->has_opened == b->has_opened && a->has_taken == b->has_taken &&
           a->is_hidden == b->is_hidden && a->owes_thanks == b->owes_thanks &&
           a->owes_correction == b->owes_correction && wp_part_is_pending(a) == wp_part_is_pending(b);
}

bool wp_page_act_is_idle(const struct wp_page *page, const struct wp_page_act *act)
{
    const struct wp_page_status *status = &page->status;
    struct wp_page_part parts[WP_PAGE_PARTS_MAX];
    struct wp_page_text texts[WP_PAGE_TEXTS_MAX];
    struct wp_page_status after = *status;
    after.parts = parts;
    after.texts = texts;
    after.part_capacity = WP_PAGE_PARTS_MAX;
    for (uint32_t i = 0; i < status->part_count; i++) {
        parts[i] = status->parts[i];
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        texts[i] = status->texts[i];
    }
    wp_page_status_apply(&after, act);
    bool is_idle = after.part_count == status->part_count && after.is_ended == status->is_ended;
    for (uint32_t i = 0; is_idle && i < status->part_count; i++) {
        is_idle = part_is_same(&parts[i], &status->parts[i]);
    }
    return is_idle;
}

[[nodiscard]] static int act_replay(struct wp_page *page, const struct wp_step *step)
{
    struct wp_page_act act = {.kind = step->act.kind,
        .manner = step->act.manner,
        .passing = (enum wp_passing)step->act.passing,
        .is_hand_over = step->act.is_hand_over,
        .is_last = step->act.is_last,
        .is_outdated = step->is_outdated,
        .lost_race = step->crossing.lost_race,
        .crossed = (uint8_t)MIN(step->crossing.crossed, page->status.text_count),
        .person = step->name,
        .seen = step->seen,
        .time_ms = step->time_ms,
        .deadline_s = step->act.deadline_s};
    if (step->target[0]) {
        act.target = step->target;
    }
    if (act.manner == WP_MANNER_NO_TEXT) {
        return act_apply(page, &act);
    }
    if (page->list.link_count == 0 || wp_page_status_judge(&page->status, &act, 0) == WP_ACT_NO_ROOM) {
        return WP_OK; /* Only a damaged store has such a step. */
    }
    act.tag = page->list.links[page->list.link_count - 1].tag;
    WP_TRY(act_apply(page, &act));
    const struct wp_page_part *writer = wp_part_find(&page->status, act.person);
    if (writer && writer->side == WP_SIDE_ASKER && wp_manner_asks(act.manner)) {
        page->timer.asked_ms = step->time_ms;
    }
    return WP_OK;
}

/* A new phone lists its owner again, and a holder's shard may report after the role has passed on. Neither
 * asks somebody who was relieved. */
[[nodiscard]] static int listing_replay(struct wp_page *page, const struct wp_step *step)
{
    const struct wp_page_part *part = wp_part_of(&page->status, step->name);
    enum wp_listed_reason reason = step->listed.reason;
    if (reason == WP_LISTED_EXCUSED) {
        if (!part || part->state != WP_PART_ASKED) {
            return WP_OK;
        }
        return fact_apply(page, WP_ACT_DECLINE, step);
    }
    if (reason == WP_LISTED_LEFT) {
        return WP_OK;
    }
    page->status_revision++; /* The person lacks the status. */
    const struct wp_listed *listed = wp_page_list_find(&page->list, step->name);
    if ((reason != WP_LISTED_GIVEN && reason != WP_LISTED_COVER) || (part && part->is_holder) ||
        listed->is_given || listed->has_taken) {
        return WP_OK;
    }
    bool is_desk = page->chain.stage >= WP_COVER_FALLBACK;
    if (page->head.rules->keeps_status) {
        is_desk = page->chain.desk_rounds >> step->round % 64 & 1;
    }
    const struct wp_page_act ask = {WP_ACT_ASK, .person = step->name, .time_ms = step->time_ms,
        .is_desk = wp_page_is_stat(page) && is_desk};
    return act_apply(page, &ask);
}

[[nodiscard]] static int opening_replay(struct wp_page *page, const struct wp_step *step)
{
    const struct wp_page_part *part = wp_part_find(&page->status, step->name);
    if (!part && step->opening.in_turn) {
        part = wp_part_of_team(&page->status);
    }
    if (!part || step->opening.by_delivery) {
        return WP_OK;
    }
    bool finishes = part->state == WP_PART_ASKED && wp_opening_finishes(&page->status, part);
    if (part->has_opened && !finishes) {
        return WP_OK;
    }
    return fact_apply(page, WP_ACT_OPEN, step);
}

/* A forward's reader has no turn, so the RPC "decline" only ends the forward. */
[[nodiscard]] static int forward_end_replay(struct wp_page *page, const struct wp_step *step)
{
    const struct wp_page_part *part = wp_part_find(&page->status, step->name);
    if (step->forward_end.reason != WP_FORWARD_DECLINED || !part || !wp_part_is_pending(part)) {
        return WP_OK;
    }
    return fact_apply(page, WP_ACT_DECLINE, step);
}

[[nodiscard]] static int taking_replay(struct wp_page *page, const struct wp_step *step)
{
    const struct wp_page_part *part = wp_part_find(&page->status, step->name);
    if (part && part->has_taken) {
        return WP_OK;
    }
    return fact_apply(page, WP_ACT_TAKE, step);
}

const char *wp_page_reader_asked_again(const struct wp_page *page, uint32_t tag)
{
    uint32_t index = wp_text_index(&page->status, tag);
    if (index == page->status.text_count || wp_manner_asks(page->status.texts[index].manner)) {
        return NULL;
    }
    const struct wp_page_text *text = &page->status.texts[index];
    for (uint32_t i = 0; i < page->list.forward_count; i++) {
        const struct wp_forward *forward = &page->list.forwards[i];
        if (forward->time_ms != text->time_ms || strcmp(forward->forwarder, text->writer) != 0 ||
            wp_page_list_forward(&page->list, forward->reader) != forward ||
            wp_page_list_find(&page->list, forward->reader)->is_given) {
            continue;
        }
        const struct wp_page_part *part = wp_part_find(&page->status, forward->reader);
        if (part && part->turn > text->number && part->prior_state == WP_PART_RELIEVED &&
            !wp_part_is_pending(part)) {
            return part->name;
        }
    }
    return NULL;
}

int wp_page_decision_replay(struct wp_page *page, const struct wp_step *step)
{
    if (step->kind == WP_STEP_STARTED && page->status.number == 0 && wp_page_can_be_decided(page)) {
        return status_begin(page, step);
    }
    if (!wp_page_is_decided(page)) {
        return WP_OK;
    }
    switch (step->kind) {
    case WP_STEP_ACT:
        return act_replay(page, step);
    case WP_STEP_ACCEPTED:
        if (!page->addressing->settles_at_once) {
            return WP_OK;
        }
        return fact_apply(page, WP_ACT_ASK, step);
    case WP_STEP_LISTED:
        return listing_replay(page, step);
    case WP_STEP_HOLDER:
        if (!step->name[0]) {
            return WP_OK;
        }
        return fact_apply(page, WP_ACT_HOLDER, step);
    case WP_STEP_OPENED:
        return opening_replay(page, step);
    case WP_STEP_ACKNOWLEDGED:
        if (step->ack.rank == WP_BY_DELIVERY) { /* No recipient has a device that can act. */
            return fact_apply(page, WP_ACT_LEAVE, step);
        }
        return taking_replay(page, step);
    case WP_STEP_OWNER:
        if (step->owner.kind != WP_OWNER_LATE) {
            return WP_OK;
        }
        return taking_replay(page, step);
    case WP_STEP_FORWARD_ENDED:
        return forward_end_replay(page, step);
    case WP_STEP_OVERDUE:
        return fact_apply(page, WP_ACT_OVERDUE, step);
    case WP_STEP_CLOSED:
        if (page->status.is_ended) {
            return WP_OK;
        }
        return fact_apply(page, WP_ACT_CLOSE, step);
    case WP_STEP_LINK_RECALLED:
        return act_apply(page,
            &(struct wp_page_act){WP_ACT_RECALL, .target = wp_page_reader_asked_again(page, step->link.tag),
                .time_ms = step->time_ms, .tag = step->link.tag, .deadline_s = step->recall_s});
    case WP_STEP_FOLLOW_ENDED:
        page->timer.asked_ms = 0;
        return WP_OK;
    default:
        return WP_OK;
    }
}

bool wp_page_is_responsible(const struct wp_page *page, const char *person)
{
    if (!page->head.rules->keeps_status) {
        return wp_page_list_find(&page->list, person)->is_responsible;
    }
    const struct wp_page_part *part = wp_part_find(&page->status, person);
    return part && part->side == WP_SIDE_ANSWERER && part->state <= WP_PART_DONE &&
           (part->has_taken || (part->turn > 0 && !wp_part_is_pending(part)));
}

bool wp_page_has_passed_on(const struct wp_page *page, const char *person)
{
    if (!page->head.rules->keeps_status) {
        return wp_page_list_find(&page->list, person)->is_relieved;
    }
    const struct wp_page_part *part = wp_part_find(&page->status, person);
    for (uint32_t i = 0; part && i < page->status.text_count; i++) {
        const struct wp_page_text *text = &page->status.texts[i];
        if (text->reader && !text->is_recalled && strcmp(text->writer, person) == 0) {
            return part->relieved_by > 0 || part->side == WP_SIDE_ASKER;
        }
    }
    return false;
}

bool wp_page_has_declined(const struct wp_page *page, const char *person)
{
    if (!page->head.rules->keeps_status) {
        return wp_page_list_find(&page->list, person)->is_excused;
    }
    const struct wp_page_part *part = wp_part_find(&page->status, person);
    return part && part->state == WP_PART_DECLINED;
}

bool wp_page_forward_is_taken(const struct wp_page *page, const struct wp_forward *forward)
{
    if (!page->head.rules->keeps_status) {
        return forward->is_taken;
    }
    const struct wp_page_part *reader = wp_part_find(&page->status, forward->reader);
    return reader && reader->side == WP_SIDE_ANSWERER && reader->has_taken;
}

bool wp_page_has_responsible(const struct wp_page *page)
{
    for (uint32_t i = 0; i < page->list.count; i++) {
        const struct wp_listed *listed = &page->list.people[i];
        if (listed->is_responsible ||
            (page->head.rules->keeps_status && wp_page_is_responsible(page, listed->name))) {
            return true;
        }
    }
    return false;
}

bool wp_page_step_undoes_take(const struct wp_page *page, const struct wp_step *step)
{
    if (step->kind != WP_STEP_FORWARD_ENDED || step->forward_end.reason != WP_FORWARD_UNDONE ||
        !wp_page_is_decided(page) || !wp_page_list_find(&page->list, step->name)->has_taken) {
        return false;
    }
    const struct wp_page_part *reader = wp_part_find(&page->status, step->name);
    return reader && reader->state == WP_PART_RELIEVED && wp_part_find(&page->status, step->forwarder);
}

const char *wp_page_text_missed_by(const struct wp_page *page, uint32_t index)
{
    const struct wp_page_status *status = &page->status;
    if (index == status->text_count || !wp_text_is_pending(&status->texts[index]) ||
        wp_page_status_is_escalating(status)) {
        return NULL;
    }
    const struct wp_page_part *awaited = wp_text_awaited(status, index);
    if (!awaited) {
        return page->head.address;
    }
    return awaited->name;
}

bool wp_page_waits_for_member(const struct wp_page *page)
{
    return page->head.rules->keeps_status && wp_page_is_decided(page) && !page->head.from_system &&
           page->head.lane == WP__LANE__ROUTINE && page->addressing->has_members &&
           !wp_page_is_to_group(page);
}

bool wp_page_is_attended(const struct wp_page *page)
{
    const struct wp_page_status *status = &page->status;
    if (wp_page_waits_for_member(page)) {
        return status->has_answer || status->was_taken || !wp_side_is_open(status, WP_SIDE_ANSWERER);
    }
    if (!page->head.climbs || WP_BUG_IS(OPENING_STOPS_CLIMB)) {
        return page->list.is_opened;
    }
    return wp_page_has(page, WP_STEP_OWNER) || (page->list.has_older_reader && page->list.is_opened);
}

bool wp_page_has_open_part(const struct wp_page *page)
{
    const struct wp_page_status *status = &page->status;
    if (!wp_page_is_decided(page)) {
        return false;
    }
    /* Nobody reports having opened a system's ordinary routine page. */
    bool is_tracked = status->is_touched || wp_page_is_stat(page) || wp_page_tracks_opening(page);
    return is_tracked &&
           (wp_side_is_open(status, WP_SIDE_ASKER) || wp_side_is_open(status, WP_SIDE_ANSWERER));
}

bool wp_page_follows_by_status(const struct wp_page *page)
{
    return wp_page_is_decided(page) && page->addressing->has_holder && wp_page_follows_unopened(page) &&
           !page->head.from_system && page->state != WP_PAGE_RETURNED;
}

uint64_t wp_page_follow_end_ms(const struct wp_page *page)
{
    if (!wp_page_follows_by_status(page) || !page->timer.asked_ms ||
        !wp_side_is_open(&page->status, WP_SIDE_ASKER)) {
        return 0;
    }
    return page->timer.asked_ms + WP_PAGE_FOLLOW_MS;
}

const struct wp_page_text *wp_page_link_text(const struct wp_page *page, uint32_t number)
{
    uint32_t index = wp_text_index(&page->status, page->list.links[number].tag);
    if (index == page->status.text_count) {
        return NULL;
    }
    return &page->status.texts[index];
}

bool wp_page_forward_is_pending(const struct wp_page *page, const struct wp_forward *forward)
{
    const struct wp_page_part *part = wp_part_find(&page->status, forward->reader);
    return part && wp_part_is_pending(part) && !part->is_late &&
           strcmp(part->forwarder, forward->forwarder) == 0;
}

uint64_t wp_page_decision_due_ms(const struct wp_page *page)
{
    if (!wp_page_is_decided(page)) {
        return UINT64_MAX;
    }
    uint64_t due_ms = wp_page_status_due_ms(&page->status), end_ms = wp_page_follow_end_ms(page);
    if (end_ms) {
        return MIN(due_ms, end_ms);
    }
    return due_ms;
}

/* Whether a receipt has told the person that the page is overdue (outcome.c). */
static bool was_warned(const struct wp_page *page, const char *person)
{
    bool has_warning = wp_page_has(page, WP_STEP_UNOPENED) || wp_page_has(page, WP_STEP_DELAYED);
    return strcmp(person, page->head.sender) == 0 && !page->status.was_taken &&
           (wp_page_is_stat(page) || (has_warning && !wp_page_is_attended(page)));
}

/* Whether the part's own forward has come back, and everybody with an open part has gone. */
static bool is_left_with_forward(const struct wp_page_status *status, const struct wp_page_part *part)
{
    for (uint32_t i = 0; i < status->part_count; i++) {
        if (wp_part_is_open(&status->parts[i]) && !status->parts[i].has_gone) {
            return false;
        }
    }
    const struct wp_page_part *reader = wp_forward_late_for(status, part);
    return reader && strcmp(reader->forwarder, part->name) == 0;
}

bool wp_page_status_wakes(const struct wp_page *page, const char *person, uint32_t previous)
{
    const struct wp_page_part *part = wp_part_find(&page->status, person);
    if (!part || part->alerted_at <= previous || page->status.is_homeless) {
        return false;
    }
    if (part->has_gone) {
        return is_left_with_forward(&page->status, part);
    }
    if (part->alerts == WP_PAGE_ALERT_OVERDUE) {
        return !was_warned(page, person);
    }
    return part->alerts != 0;
}
