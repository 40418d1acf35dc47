/* What the home asks about a person's act before it applies the act by rules.c.
 *
 * Acts wait on phones that are offline, so an act can arrive after one that its person knew nothing of. For
 * example, Marta taps Done in the lift while Ana writes "BP now 70". That Done is overtaken: only its text is
 * applied, and Marta's part stays open. No clock takes part, only the status that the person had.
 *
 * The Take and the Can't of an open STAT reach the home twice, once without being judged. The second arrival
 * is not overtaken by the first. */
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "proto/page/correction.h"
#include "proto/page/query.h"

/* Whether the other side has written something after the status `since` that the person had not opened, and
 * that is still owed. */
static bool has_crossed_text(const struct wp_page_status *status, const struct wp_page_part *part,
    const struct wp_page_act *act, uint32_t since)
{
    uint64_t seen = act->seen;
    if (part != wp_part_of_team(status)) {
        seen |= part->seen;
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        const struct wp_page_text *text = &status->texts[i];
        if (text->side != part->side && !text->is_seen && !(seen >> i & 1) && text->number > since) {
            return true;
        }
    }
    return false;
}

static bool forward_is_possible(
    const struct wp_page_status *status, const struct wp_page_part *actor, const struct wp_page_act *act)
{
    const struct wp_page_part *target = wp_part_find(status, act->target);
    bool is_asker = actor->side == WP_SIDE_ASKER;
    bool needs_asker = act->passing == WP_PASS_ADD || act->passing == WP_PASS_INSTEAD;
    if (strcmp(act->target, act->person) == 0 || (needs_asker && !is_asker) ||
        (act->passing == WP_PASS_FOR_ASKER && is_asker)) {
        return false;
    }
    if (wp_forward_joins_sides(status, act)) {
        return true;
    }
    enum wp_side side = wp_forward_side(status, act);
    if (strcmp(act->target, status->sender) == 0) {
        return side == WP_SIDE_ASKER && !status->from_system;
    }
    if (!target || target->side == side || target->state == WP_PART_RELIEVED ||
        act->passing == WP_PASS_INSTEAD) {
        return true;
    }
    /* The target changes sides, which must leave somebody to answer. */
    return !wp_part_is_open(target) &&
           (side == WP_SIDE_ANSWERER || wp_side_is_open(status, WP_SIDE_ANSWERER));
}

static const struct wp_page_part *actor_find(const struct wp_page_status *status, const char *person)
{
    static const struct wp_page_part reader = {.side = WP_SIDE_ANSWERER, .state = WP_PART_RELIEVED};
    const struct wp_page_part *part = wp_part_of(status, person);
    if (!part) {
        return &reader;
    }
    return part;
}

static enum wp_void_reason void_if(bool condition, enum wp_void_reason reason)
{
    if (condition) {
        return reason;
    }
    return WP_VOID_NONE;
}

static enum wp_void_reason done_void_reason(const struct wp_page_status *status,
    const struct wp_page_part *part, const struct wp_page_act *act, uint32_t basis)
{
    if (part->ended_at > basis && part->state == WP_PART_RELIEVED) {
        return WP_VOID_PART_ENDED;
    }
    if (act->is_outdated && part->side == WP_SIDE_ANSWERER) {
        return WP_VOID_CORRECTED;
    }
    /* A program that ends its own page need not read the replies that it has. */
    bool is_sender = strcmp(act->person, status->sender) == 0;
    return void_if(has_crossed_text(status, part, act, is_sender ? basis : 0), WP_VOID_UNREAD_TEXT);
}

enum wp_void_reason wp_act_void_reason(
    const struct wp_page_status *status, const struct wp_page_act *act, uint32_t basis)
{
    const struct wp_page_part *part = actor_find(status, act->person);
    bool was_ended = part->ended_at > basis;
    switch (act->kind) {
    case WP_ACT_TAKE:
        if (status->lane == WP__LANE__STAT && (part->has_taken || !status->is_ended)) {
            return WP_VOID_NONE;
        }
        return void_if(was_ended, WP_VOID_PART_ENDED);
    case WP_ACT_DECLINE:
        return void_if(!wp_part_may_decline(part) && part->state != WP_PART_DECLINED, WP_VOID_NOT_ASKED);
    case WP_ACT_DONE:
        return done_void_reason(status, part, act, basis);
    case WP_ACT_THANK:
        if (part->side != WP_SIDE_ASKER) {
            return WP_VOID_NOT_ASKER;
        }
        return void_if(has_crossed_text(status, part, act, 0), WP_VOID_UNREAD_TEXT);
    case WP_ACT_FORWARD:
        if (was_ended) {
            return WP_VOID_PART_ENDED;
        }
        return void_if(!forward_is_possible(status, part, act), WP_VOID_BAD_TARGET);
    case WP_ACT_HIDE:
        if (!wp_part_is_open(part)) {
            return WP_VOID_NONE;
        }
        if (!wp_part_is_shared(status, part)) {
            return WP_VOID_OWN_WORK;
        }
        if (act->is_outdated) {
            return WP_VOID_CORRECTED;
        }
        return void_if(has_crossed_text(status, part, act, 0), WP_VOID_UNREAD_TEXT);
    default:
        return WP_VOID_NONE;
    }
}

/* The side's newest text that asks for attention, as its index plus 1, if it is another person's and is not
 * among `known`; otherwise 0. */
static uint8_t unknown_text_find(
    const struct wp_page_status *status, enum wp_side side, const char *person, uint64_t known)
{
    for (uint32_t i = status->text_count; i-- > 0;) {
        const struct wp_page_text *text = &status->texts[i];
        if (text->side != side || !wp_manner_asks(text->manner) || text->is_recalled ||
            strcmp(text->writer, person) == 0) {
            continue;
        }
        if (!(known >> i & 1)) {
            return (uint8_t)(i + 1);
        }
        if (text->manner != WP_MANNER_CORRECTION) { /* A row shows the heading apart from the latest text. */
            return 0;
        }
    }
    return 0;
}

void wp_act_crossing_find(
    const struct wp_page_status *status, struct wp_page_act *act, uint64_t shown, uint32_t basis)
{
    const struct wp_page_part *part = actor_find(status, act->person);
    const struct wp_page_text *heading = wp_correction_newest(status);
    bool is_bare_take = act->kind == WP_ACT_TAKE && act->manner == WP_MANNER_NO_TEXT;
    if (!is_bare_take && (!wp_manner_asks(act->manner) || act->manner == WP_MANNER_CORRECTION)) {
        return;
    }
    uint64_t known = act->seen | shown;
    for (uint32_t i = 0; i < status->text_count; i++) {
        const struct wp_page_text *text = &status->texts[i];
        /* Another device of the person may have opened the text before this act, or only since. */
        bool is_opened = part != wp_part_of_team(status) && part->seen >> i & 1;
        bool is_known = (is_bare_take || is_opened) && text->number <= basis;
        if (text->manner == WP_MANNER_CORRECTION) {
            is_known = text != heading || !act->is_outdated;
        }
        known |= (uint64_t)is_known << i;
    }
    act->crossed = unknown_text_find(status, wp_side_other(part->side), act->person, known);
    if (part->side != WP_SIDE_ANSWERER || is_bare_take) {
        return;
    }
    /* Two members who answer at once may give two different orders, whether or not either taps Take. */
    if (act->crossed == 0) {
        act->crossed = unknown_text_find(status, WP_SIDE_ANSWERER, act->person, known);
    }
    act->lost_race = wp_part_of_team(status) && status->was_taken && part->state == WP_PART_RELIEVED &&
                     part->ended_at > basis;
}

static uint32_t new_parts_count(const struct wp_page_status *status, const struct wp_page_act *act)
{
    uint32_t count = 0;
    if (wp_act_needs_part(act->kind) && !wp_part_find(status, act->person)) {
        count++;
    }
    const char *newcomer = wp_page_status_newcomer(status, act);
    if (newcomer) {
        return count + !wp_part_find(status, newcomer);
    }
    if (wp_page_has_level_7(status) && (act->manner == WP_MANNER_NO_TEXT || wp_part_spare(status))) {
        return 0; /* The person gets the place of a spare part. */
    }
    return count;
}

enum wp_act_verdict wp_page_status_judge(
    const struct wp_page_status *status, const struct wp_page_act *act, uint32_t basis)
{
    WP_ASSERT(act->kind <= WP_ACT_LEAVE);
    if (status->part_count + new_parts_count(status, act) > WP_PAGE_PARTS_MAX ||
        (act->manner != WP_MANNER_NO_TEXT && status->text_count == WP_PAGE_TEXTS_MAX)) {
        return WP_ACT_NO_ROOM;
    }
    if (wp_act_void_reason(status, act, basis) != WP_VOID_NONE) {
        return WP_ACT_OVERTAKEN;
    }
    return WP_ACT_APPLIES;
}

struct wp_page_act wp_act_void(struct wp_page_act act)
{
    if (act.kind == WP_ACT_FORWARD || act.manner == WP_MANNER_NO_TEXT) {
        struct wp_page_act opening = {
            WP_ACT_OPEN, .person = act.person, .seen = act.seen, .time_ms = act.time_ms};
        if (act.kind == WP_ACT_DONE && act.is_outdated) { /* The person has worked on the wrong heading. */
            opening.is_outdated = true;
            opening.deadline_s = act.deadline_s;
            opening.kind = WP_ACT_WRITE; /* Without a text, it only gives the person a part. */
        }
        return opening;
    }
    act.kind = WP_ACT_WRITE;
    return act;
}

const char *wp_page_status_newcomer(const struct wp_page_status *status, const struct wp_page_act *act)
{
    const struct wp_page_part *actor = wp_part_find(status, act->person);
    bool asks = actor && actor->side == WP_SIDE_ASKER && wp_manner_asks(act->manner);
    if (act->kind == WP_ACT_FORWARD || (asks && wp_page_status_passes_to(status, act->target))) {
        return act->target;
    }
    return NULL;
}

uint32_t wp_act_deadline_s(
    const struct wp_page_status *status, const struct wp_page_act *act, uint32_t stat_s, uint32_t urgent_s)
{
    /* A STAT's taker may be running to the wrong ward, and a recall may leave the STAT without any. */
    bool concerns_taker = act->manner == WP_MANNER_CORRECTION || (act->kind == WP_ACT_RECALL && act->target);
    if (concerns_taker && status->lane == WP__LANE__STAT && stat_s > 0 &&
        wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_TAKEN)) {
        return stat_s;
    }
    if (act->kind != WP_ACT_FORWARD) {
        return urgent_s;
    }
    uint32_t lane_s = 0;
    if (status->lane == WP__LANE__STAT) {
        lane_s = stat_s;
    } else if (status->lane == WP__LANE__URGENT) {
        lane_s = urgent_s;
    }
    /* A change of shift restarts no alarm that was answered. */
    if (lane_s == 0 || (act->is_hand_over && status->was_taken)) {
        return WP_HAND_OVER_S;
    }
    return MIN(lane_s, WP_HAND_OVER_S);
}
