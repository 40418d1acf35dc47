/* The definitions that the five rules use: seen, owed, settled and gone. rules.c states the rules. */
#include "proto/page/query.h"

#include <string.h>

#include "base/bug.h"
#include "proto/address.h"

struct wp_page_part *wp_part_find(const struct wp_page_status *status, const char *name)
{
    for (uint32_t i = 0; name && i < status->part_count; i++) {
        if (strcmp(status->parts[i].name, name) == 0) {
            return &status->parts[i];
        }
    }
    return NULL;
}

struct wp_page_part *wp_part_of_team(const struct wp_page_status *status)
{
    if (wp_address_parse(status->address).kind != WP_ADDRESS_TEAM) {
        return NULL;
    }
    return wp_part_find(status, status->address);
}

const struct wp_page_part *wp_part_of(const struct wp_page_status *status, const char *person)
{
    const struct wp_page_part *own = wp_part_find(status, person);
    if (own) {
        return own;
    }
    return wp_part_of_team(status);
}

const struct wp_page_part *wp_part_first(
    const struct wp_page_status *status, enum wp_side side, enum wp_part_state state)
{
    for (uint32_t i = 0; i < status->part_count; i++) {
        if (status->parts[i].side == side && status->parts[i].state == state) {
            return &status->parts[i];
        }
    }
    return NULL;
}

bool wp_part_has_written(const struct wp_page_status *status, const struct wp_page_part *part, bool an_answer)
{
    for (uint32_t i = 0; i < status->text_count; i++) {
        const struct wp_page_text *text = &status->texts[i];
        if (!text->is_recalled && (text->is_answer || text->lost_race || !an_answer) &&
            strcmp(text->writer, part->name) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_forwarder(const struct wp_page_status *status, const struct wp_page_part *part)
{
    for (uint32_t i = 0; i < status->part_count; i++) {
        const char *forwarder = status->parts[i].forwarder;
        if (forwarder && strcmp(forwarder, part->name) == 0) {
            return true;
        }
    }
    return false;
}

/* Only a page to a very large team runs full. It then forgets somebody whose part has ended before somebody
 * who is asked, and a silent person before a writer. */
struct wp_page_part *wp_part_spare(const struct wp_page_status *status)
{
    struct wp_page_part *spare = NULL;
    unsigned least = UINT32_MAX;
    for (uint32_t i = 0; i < status->part_count; i++) {
        struct wp_page_part *part = &status->parts[i];
        if (part->side != WP_SIDE_ANSWERER || part->state == WP_PART_TAKEN || part->asks_too ||
            part == wp_part_of_team(status) || wp_part_is_pending(part) || is_forwarder(status, part)) {
            continue;
        }
        unsigned cost = 4U * wp_part_has_written(status, part, false) +
                        2U * (wp_part_is_open(part) && !part->is_hidden) + (part->state != WP_PART_RELIEVED);
        if (cost < least) {
            spare = part;
            least = cost;
        }
    }
    return spare;
}

bool wp_part_is_shared(const struct wp_page_status *status, const struct wp_page_part *part)
{
    const struct wp_page_part *team = wp_part_of_team(status);
    return team && team->state == WP_PART_ASKED && part->side == WP_SIDE_ANSWERER &&
           part->state == WP_PART_ASKED && part->turn == team->turn;
}

bool wp_side_is_open(const struct wp_page_status *status, enum wp_side side)
{
    return wp_part_first(status, side, WP_PART_ASKED) || wp_part_first(status, side, WP_PART_TAKEN);
}

uint32_t wp_text_index(const struct wp_page_status *status, uint32_t tag)
{
    uint32_t index = 0;
    while (index < status->text_count && status->texts[index].tag != tag) {
        index++;
    }
    return index;
}

bool wp_take_is_optional(const struct wp_page_status *status)
{
    return status->lane == WP__LANE__ROUTINE && wp_address_parse(status->address).kind != WP_ADDRESS_TEAM;
}

bool wp_opening_finishes(const struct wp_page_status *status, const struct wp_page_part *part)
{
    return status->from_system && status->lane != WP__LANE__STAT && part->side == WP_SIDE_ANSWERER &&
           part->turn == 0;
}

const struct wp_page_text *wp_text_unseen(const struct wp_page_status *status, enum wp_side side)
{
    for (uint32_t i = 0; i < status->text_count; i++) {
        if (status->texts[i].side == side && !status->texts[i].is_seen) {
            return &status->texts[i];
        }
    }
    return NULL;
}

/* Whether the text is an answerer's, and was written before its writer saw an asker's text or the heading. */
static bool is_stale_answer(const struct wp_page_status *status, const struct wp_page_text *text)
{
    if (text->side != WP_SIDE_ANSWERER || text->crossed == 0) {
        return text->side == WP_SIDE_ANSWERER && text->is_outdated;
    }
    const struct wp_page_text *crossed = &status->texts[text->crossed - 1];
    return text->is_outdated || (crossed->side == WP_SIDE_ASKER && !crossed->is_recalled);
}

const struct wp_page_text *wp_text_last(const struct wp_page_status *status)
{
    for (uint32_t i = status->text_count; i-- > 0;) {
        const struct wp_page_text *text = &status->texts[i];
        if (wp_manner_asks(text->manner) && !text->is_recalled && !is_stale_answer(status, text)) {
            return text;
        }
    }
    return NULL;
}

/* Whether the part is the desk's, and the desk has found an answerer who is present. */
static bool has_found_answerer(const struct wp_page_status *status, const struct wp_page_part *part)
{
    if (!part->is_desk || !status->was_taken) {
        return false;
    }
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *other = &status->parts[i];
        if (other->side == WP_SIDE_ANSWERER && !other->is_desk && wp_part_is_open(other) &&
            !wp_part_is_pending(other) && !other->has_gone) {
            return true;
        }
    }
    return false;
}

/* Whether the part is one of those for whom the other side's texts are meant. If nobody else is left, a
 * question to somebody who has said Can't must still ring. */
static bool is_addressed(const struct wp_page_status *status, const struct wp_page_part *part)
{
    if (part->side == WP_SIDE_ASKER) {
        return wp_part_is_open(part);
    }
    if (has_found_answerer(status, part)) {
        return false;
    }
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *taker = &status->parts[i];
        if (taker->side == WP_SIDE_ANSWERER && taker->state == WP_PART_TAKEN &&
            !has_found_answerer(status, taker)) {
            return part->state == WP_PART_TAKEN;
        }
    }
    if (wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_ASKED)) {
        return part->state == WP_PART_ASKED;
    }
    return part->state == WP_PART_DECLINED;
}

/* The first part for which the text is meant, and which has opened it or has not. An asker who is present
 * comes before one who has gone. */
static const struct wp_page_part *addressed_find(
    const struct wp_page_status *status, uint32_t index, bool has_opened)
{
    enum wp_side side = wp_side_other(status->texts[index].side);
    const struct wp_page_part *found = NULL;
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        bool is_better = !found || (side == WP_SIDE_ASKER && found->has_gone && !part->has_gone);
        if (is_better && part->side == side && is_addressed(status, part) &&
            (part->seen >> index & 1) == has_opened) {
            found = part;
        }
    }
    return found;
}

/* An answer may be an order, which an asker who has gone cannot carry out. */
static bool is_opened_by_present_asker(const struct wp_page_status *status, uint32_t index)
{
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (part->side == WP_SIDE_ASKER && is_addressed(status, part) && part->seen >> index & 1 &&
            !part->has_gone) {
            return true;
        }
    }
    return false;
}

const struct wp_page_part *wp_correction_awaited(const struct wp_page_status *status)
{
    const struct wp_page_part *awaited = NULL;
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (part->owes_correction && (!awaited || (awaited->is_desk && !part->is_desk))) {
            awaited = part;
        }
    }
    return awaited;
}

bool wp_text_is_opened(const struct wp_page_status *status, uint32_t index)
{
    if (status->texts[index].manner == WP_MANNER_CORRECTION) {
        return !wp_correction_awaited(status);
    }
    if (status->texts[index].side == WP_SIDE_ANSWERER) {
        return is_opened_by_present_asker(status, index);
    }
    const struct wp_page_part *reader = addressed_find(status, index, true);
    if (!reader) {
        return false;
    }
    bool needs_all = reader->state == WP_PART_TAKEN;
    return !needs_all || !addressed_find(status, index, false);
}

const struct wp_page_part *wp_text_awaited(const struct wp_page_status *status, uint32_t index)
{
    const struct wp_page_text *text = &status->texts[index];
    if (!wp_text_is_pending(text)) {
        return NULL;
    }
    if (text->manner == WP_MANNER_CORRECTION) {
        return wp_correction_awaited(status);
    }
    const struct wp_page_part *awaited = addressed_find(status, index, text->is_seen);
    if (!awaited && text->is_seen) {
        return addressed_find(status, index, false); /* Its reader has passed the page on. */
    }
    return awaited;
}

/* Whether a person on this side has not been relieved. */
static bool has_successor(const struct wp_page_status *status, enum wp_side side)
{
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (part->side == side && part->state != WP_PART_RELIEVED && part != wp_part_of_team(status)) {
            return true;
        }
    }
    return false;
}

/* Whether the part waits for the text to be seen: as its writer, or in place of a writer who was relieved. */
static bool waits_for_text(
    const struct wp_page_status *status, const struct wp_page_part *part, const struct wp_page_text *text)
{
    if (text->is_seen) {
        return false;
    }
    const struct wp_page_part *writer = wp_part_find(status, text->writer);
    if (writer && writer->state == WP_PART_RELIEVED && writer->ended_at > text->number &&
        has_successor(status, text->side)) {
        return part->side == text->side && part->state != WP_PART_RELIEVED;
    }
    return part == writer;
}

const struct wp_page_text *wp_text_unseen_for(
    const struct wp_page_status *status, const struct wp_page_part *part)
{
    for (uint32_t i = 0; i < status->text_count; i++) {
        if (waits_for_text(status, part, &status->texts[i])) {
            return &status->texts[i];
        }
    }
    return NULL;
}

bool wp_part_has_stand_in(const struct wp_page_status *status, const struct wp_page_part *part)
{
    if (part->state != WP_PART_ASKED || wp_part_is_pending(part)) {
        return false;
    }
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *other = &status->parts[i];
        if (other->side == part->side && wp_part_is_open(other) && !wp_part_is_pending(other) &&
            !other->has_gone) {
            return true;
        }
    }
    return false;
}

bool wp_text_rings(const struct wp_page_status *status, const char *person)
{
    const struct wp_page_part *part = wp_part_of(status, person);
    if (status->text_count == 0 || !part) {
        return false;
    }
    const struct wp_page_text *text = &status->texts[status->text_count - 1];
    if (text->manner == WP_MANNER_CORRECTION) {
        return part->owes_correction;
    }
    if (wp_part_is_pending(part) && part->turn == text->number) {
        return true; /* The text forwards the page to this person. */
    }
    if ((text->manner == WP_MANNER_QUIET && !WP_BUG_IS(QUIET_TEXT_RINGS)) ||
        strcmp(text->writer, person) == 0) {
        return false;
    }
    bool is_routine = wp_text_lane(status->lane, text->manner) == WP__LANE__ROUTINE;
    if (part->has_gone && (is_routine || wp_part_has_stand_in(status, part))) {
        return false;
    }
    bool was_stopped = part->state == WP_PART_DONE && part->ended_at == text->number;
    return wp_part_is_open(part) || was_stopped || (part->side != text->side && is_addressed(status, part));
}

Wp__Lane wp_text_lane(Wp__Lane page_lane, enum wp_manner manner)
{
    if (manner == WP_MANNER_URGENT || (wp_manner_asks(manner) && page_lane != WP__LANE__ROUTINE)) {
        return WP__LANE__URGENT;
    }
    return WP__LANE__ROUTINE;
}

/* Whether an answerer has yet to take a forward that is not just a change of shift. */
static bool has_pending_answerer(const struct wp_page_status *status)
{
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (part->side == WP_SIDE_ANSWERER && wp_part_is_pending(part) && !part->is_hand_over) {
            return true;
        }
    }
    return false;
}

bool wp_page_status_awaits_reply(const struct wp_page_status *status)
{
    const struct wp_page_text *last = wp_text_last(status);
    return last && last->side == WP_SIDE_ASKER && wp_side_is_open(status, WP_SIDE_ANSWERER);
}

bool wp_page_status_is_pressed(const struct wp_page_status *status)
{
    for (uint32_t i = status->text_count; i-- > 0 && status->texts[i].number > status->finished_at;) {
        const struct wp_page_text *text = &status->texts[i];
        if (text->is_recalled || is_stale_answer(status, text)) {
            continue;
        }
        if (text->is_answer || (text->side == WP_SIDE_ASKER && text->manner == WP_MANNER_URGENT)) {
            return !text->is_answer;
        }
    }
    return false;
}

bool wp_side_owes(const struct wp_page_status *status, enum wp_side side)
{
    if (status->is_ended) {
        return false;
    }
    if (wp_text_unseen(status, wp_side_other(side))) {
        return true;
    }
    if (side == WP_SIDE_ASKER) {
        return false;
    }
    if (!status->has_answer || has_pending_answerer(status) || wp_part_first(status, side, WP_PART_TAKEN)) {
        return true;
    }
    if (!wp_side_is_open(status, side)) {
        return false;
    }
    return wp_page_status_is_pressed(status) ||
           !(wp_take_is_optional(status) || status->was_taken || status->was_ended);
}

const struct wp_page_part *wp_side_left_by(const struct wp_page_status *status, enum wp_side side)
{
    const struct wp_page_part *leaver = NULL;
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (part->side != side || !wp_part_is_open(part)) {
            continue;
        }
        /* A successor is often off duty until their shift begins, and the hand-over has its own deadline. */
        bool is_expected = wp_part_is_pending(part) && part->is_hand_over;
        if ((!part->has_gone || is_expected) && !(wp_part_is_pending(part) && part->is_late)) {
            return NULL;
        }
        if (part->has_gone && !leaver) {
            leaver = part;
        }
    }
    if (!wp_side_owes(status, side) || (side == WP_SIDE_ANSWERER && wp_page_status_is_escalating(status))) {
        return NULL;
    }
    return leaver;
}

bool wp_page_status_is_settled(const struct wp_page_status *status)
{
    return !wp_side_owes(status, WP_SIDE_ANSWERER) && !wp_side_owes(status, WP_SIDE_ASKER);
}

bool wp_page_status_lacks_taker(const struct wp_page_status *status)
{
    if (status->was_ended) {
        return false;
    }
    if (status->was_taken) { /* Only a recall sets a deadline after the Take. */
        return wp_page_has_level_7(status) && status->due_ms != 0;
    }
    if (status->climbs || status->lane == WP__LANE__STAT) {
        return true;
    }
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (part->side == WP_SIDE_ANSWERER && part->state == WP_PART_ASKED && part->has_opened) {
            return false;
        }
    }
    return true;
}

bool wp_page_status_follows_role(const struct wp_page_status *status)
{
    if (wp_address_parse(status->address).kind != WP_ADDRESS_ROLE || status->is_homeless) {
        return false;
    }
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        bool is_named = wp_part_is_pending(part) || (part->turn > 0 && !part->is_holder);
        if (part->side == WP_SIDE_ANSWERER && wp_part_is_open(part) &&
            (is_named || part->state == WP_PART_TAKEN)) {
            return false;
        }
    }
    return wp_side_owes(status, WP_SIDE_ANSWERER);
}

bool wp_page_status_passes_to(const struct wp_page_status *status, const char *holder)
{
    const struct wp_page_part *own = wp_part_find(status, holder);
    if (!holder || strcmp(holder, status->sender) == 0 ||
        (own && own->side == WP_SIDE_ANSWERER && own->state != WP_PART_RELIEVED)) {
        return false;
    }
    bool is_open = wp_side_is_open(status, WP_SIDE_ANSWERER), is_roles = false;
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        if (part->side != WP_SIDE_ANSWERER) {
            continue;
        }
        if (part->state == WP_PART_TAKEN || wp_part_is_pending(part)) {
            return false;
        }
        /* A cover keeps the page from the holder who did not answer it, but not from a new holder. */
        bool is_for_role = part->is_holder || (wp_part_has_covered(part) && !(own && own->is_holder));
        if (is_for_role && part->state != WP_PART_RELIEVED && (part->state == WP_PART_ASKED || !is_open)) {
            is_roles = true;
        }
    }
    return is_roles || (!is_open && !wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_DONE));
}

bool wp_forward_joins_sides(const struct wp_page_status *status, const struct wp_page_act *act)
{
    const struct wp_page_part *actor = wp_part_find(status, act->person);
    const struct wp_page_part *target = wp_part_find(status, act->target);
    if (act->passing != WP_PASS_OWN_PART || !actor || actor->side != WP_SIDE_ASKER || !target ||
        target->side != WP_SIDE_ANSWERER) {
        return false;
    }
    return target->state == WP_PART_TAKEN || (target->state == WP_PART_ASKED && status->has_answer &&
                                                 target->opened_ms != 0 && !wp_part_is_pending(target));
}

enum wp_side wp_forward_side(const struct wp_page_status *status, const struct wp_page_act *act)
{
    const struct wp_page_part *actor = wp_part_of(status, act->person);
    const struct wp_page_part *target = wp_part_find(status, act->target);
    switch (act->passing) {
    case WP_PASS_INSTEAD:
        return WP_SIDE_ANSWERER;
    case WP_PASS_ADD: /* Somebody who has to answer is asked again, and stays an answerer. */
        if (target && target->side == WP_SIDE_ANSWERER && target->state <= WP_PART_DONE) {
            return WP_SIDE_ANSWERER;
        }
        return WP_SIDE_ASKER;
    case WP_PASS_FOR_ASKER:
        return WP_SIDE_ASKER;
    default:
        if (actor && actor->side == WP_SIDE_ASKER) {
            return WP_SIDE_ASKER;
        }
        return WP_SIDE_ANSWERER;
    }
}

bool wp_forward_is_undone_by(const struct wp_page_part *reader, const struct wp_page_text *text)
{
    if (reader->turn != text->number || reader->due_ms == 0 || wp_manner_asks(text->manner)) {
        return false;
    }
    /* Somebody who had a part before the forward keeps their Done or Can't. */
    return wp_part_is_open(reader) || reader->prior_state == WP_PART_RELIEVED;
}

bool wp_text_can_be_recalled(const struct wp_page_status *status, uint32_t index)
{
    const struct wp_page_text *text = &status->texts[index];
    for (uint32_t i = index + 1; text->reader && i < status->text_count; i++) {
        const struct wp_page_text *later = &status->texts[i];
        if (later->reader && !later->is_recalled && strcmp(later->writer, text->reader) == 0) {
            return false;
        }
    }
    return !text->is_recalled && text->manner != WP_MANNER_CORRECTION;
}

const struct wp_page_part *wp_forward_late_for(
    const struct wp_page_status *status, const struct wp_page_part *part)
{
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *reader = &status->parts[i];
        if (!wp_part_is_pending(reader) || !reader->is_late || reader == part) {
            continue;
        }
        if (reader->is_hand_over && wp_page_status_is_settled(status)) {
            continue;
        }
        bool waits_for_it = reader->side != part->side && reader->passing != WP_PASS_ADD &&
                            wp_side_owes(status, reader->side);
        if (waits_for_it || strcmp(reader->forwarder, part->name) == 0) {
            return reader;
        }
    }
    return NULL;
}

const struct wp_page_text *wp_text_late_for(
    const struct wp_page_status *status, const struct wp_page_part *part)
{
    if (part->side == WP_SIDE_ASKER && wp_page_status_is_escalating(status)) {
        return NULL; /* The escalation finds somebody. */
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        const struct wp_page_text *text = &status->texts[i];
        bool shares_side = text->side == part->side && wp_part_is_open(part);
        if (text->is_late && wp_text_is_pending(text) &&
            (shares_side || waits_for_text(status, part, text))) {
            return text;
        }
    }
    return NULL;
}

static uint32_t asker_alerts(const struct wp_page_status *status)
{
    if (!wp_page_status_is_escalating(status) && !status->has_answer &&
        !wp_side_is_open(status, WP_SIDE_ANSWERER) &&
        wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_DECLINED)) {
        return WP_PAGE_ALERT_DECLINED;
    }
    if (status->is_overdue && wp_page_status_lacks_taker(status)) {
        return WP_PAGE_ALERT_OVERDUE;
    }
    return 0;
}

uint32_t wp_part_alerts(const struct wp_page_status *status, const struct wp_page_part *part)
{
    bool is_involved = wp_part_is_open(part) || wp_text_unseen_for(status, part);
    if (!is_involved || part->is_hidden || part == wp_part_of_team(status)) {
        return 0;
    }
    uint32_t alerts = 0;
    if (part->side == WP_SIDE_ASKER) {
        alerts = asker_alerts(status);
    }
    if (wp_text_late_for(status, part)) {
        alerts |= WP_PAGE_ALERT_UNSEEN;
    }
    if (wp_side_left_by(status, wp_side_other(part->side)) && !WP_BUG_IS(WORK_RESTS_WITH_LEAVER)) {
        alerts |= WP_PAGE_ALERT_GONE;
    }
    if (wp_forward_late_for(status, part)) {
        alerts |= WP_PAGE_ALERT_NOT_TAKEN_OVER;
    }
    return alerts;
}

bool wp_part_needs_call(const struct wp_page_status *status, const struct wp_page_part *part)
{
    uint32_t pressing = WP_PAGE_ALERT_UNSEEN;
    const struct wp_page_part *reader = wp_forward_late_for(status, part);
    if (status->lane != WP__LANE__ROUTINE) {
        pressing |= WP_PAGE_ALERT_OVERDUE | WP_PAGE_ALERT_DECLINED;
    }
    /* A change of shift restarts no alarm that was answered, and neither does a new asker. */
    bool asks_anew = reader && reader->side == WP_SIDE_ANSWERER && !reader->is_hand_over;
    if (status->lane != WP__LANE__ROUTINE && (asks_anew || !status->was_taken)) {
        pressing |= WP_PAGE_ALERT_NOT_TAKEN_OVER;
    }
    /* An asker who has gone leaves only an answer that is unseen, and that may be an order. */
    if (status->lane != WP__LANE__ROUTINE && (!status->was_taken || part->side == WP_SIDE_ANSWERER)) {
        pressing |= WP_PAGE_ALERT_GONE;
    }
    return (part->alerts & pressing) != 0;
}
