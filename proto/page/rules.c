/* The five rules of a page: ordered acts in, parts and status out. judge.c decides beforehand whether an act
 * that has crossed another one still applies.
 *
 * A page has two sides. The askers are its sender and the colleagues whom they add. The answerers are those
 * who are asked, or have taken it. Each has a part, which is open while it is asked or taken.
 *
 * 1. A glance finishes no work, and words decide nothing. An answerer's part ends with Done, and an asker's
 *    with Thanks. An answerer's text opens the askers' parts again. Done finishes their parts too, unless
 *    there is an answer that they have neither thanked for nor replied to. A page that has had an answer and
 *    waits for nobody is settled: Thanks ends it for both sides, and so do 12 hours in that state. Only a
 *    system's page below STAT is finished by opening it. Recalling an answer undoes the finish that rested on
 *    it, and opens the askers' parts again if one of them had opened it.
 * 2. A text sounds like its page, whoever writes it, and rings everybody else with an open part. After Done,
 *    an asker's text asks again. A text is seen once any asker has opened it or, if an asker wrote it, each
 *    taker or else anybody who is asked. Until then it is on its writer's list, or on that of whoever has
 *    relieved the writer. Only an Urgent text has a deadline. A quiet text changes nothing. Somebody who has
 *    gone is not rung for a routine text, or if they were only asked and a colleague has the page.
 *    The desk, which is a STAT's fallback or last resort, only finds somebody. While no other person has
 *    taken the page, a relieved answerer who writes is asked again, and has to see texts in the desk's place.
 * 3. Either side can be handed over, and nobody is relieved until the new person has the page: by taking or
 *    finishing it or, where Take is optional, by writing on it. A forward that nobody has in time comes back.
 *    An asker who hands over to the answerer who has the page is relieved at once, and nobody waits any more.
 * 4. Work does not rest with somebody who has gone: the other side gets it back. A role's page follows the
 *    role until it is taken or answered, and asking again asks the present holder. An answer that an asker
 *    opens after going is not seen until that asker thanks for it, replies to it or is back.
 * 5. A person's urgent page is overdue unless it is taken in time. Without the policy that makes it climb,
 *    opening it is enough. The cluster chooses the covers. A page that has once been taken or ended is never
 *    overdue again.
 *
 * For example, Ana sends a routine page to %medicine, which Marta holds:
 *
 *     Act                              Ana     Marta     Ben     What follows
 *     HOLDER Marta                     taken   asked             The page follows the role.
 *     WRITE  Marta "Hold warfarin"     taken   asked             It rings Ana, and is not seen yet.
 *     OPEN   Ana                       taken   asked             The page is settled.
 *     THANK  Ana                       done    done              Nobody is rung.
 *     WRITE  Ana "Restart it today?"   taken   relieved  asked   Ben holds the role now, and is rung.
 *     DONE   Ben "Yes, 5 mg"           taken   relieved  done    It is on Ben's list until Ana opens it.
 *
 * Many people never tap Take, Done or Thanks, and their pages must end too. That has two consequences:
 *
 * - A typed "Thanks" cannot be told from "Still in pain?". Both ask again and ring, and the page stays on the
 *   answerer's list. But once such a text is seen, the page is settled again unless the text was Urgent.
 *   Otherwise every polite nurse's page would go to the next shift, or return to her as abandoned.
 * - A change of shift makes no new work. An answered page that is handed over stays answered, whether the
 *   successor takes it or not. If nobody had taken a routine page, the successor's text answers it as the
 *   leaver's would have: the Take of a hand-over promises no Done. Such a taker's part keeps `is_hand_over`.
 *   Any other forward to an answerer asks for a new answer.
 *
 * A page keeps the rules of the feature level at which it began. Level 7 has these besides:
 *
 * - A correction replaces the heading (correction.c). What was written under the old one is no answer.
 * - A text that has crossed another one (judge.c) does not answer that text.
 * - An asker's Urgent text keeps its deadline until an answer or a Take follows. The recall of an opened
 *   answer has to be seen like an Urgent text.
 * - An urgent page or STAT is due again if the recall of a forward takes it from its only taker.
 * - The last member's Hide is a Can't, and a group's page is a team's page.
 *
 * invariants.c states what holds after every act. */
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/bug.h"
#include "proto/address.h"
#include "proto/group_id.h"
#include "proto/page/correction.h"
#include "proto/page/invariants.h"
#include "proto/page/query.h"

/* A cover that is a large team leaves room for the people who act. */
#define ASKED_PARTS_MAX (WP_PAGE_PARTS_MAX - 16U)

/* The number of a new status. As a turn, it is before every forward, but is not the cluster's. */
#define FIRST_NUMBER 1U

/* One act as it is being applied. */
struct change {
    struct wp_page_status *status;
    const struct wp_page_act *act;
    struct wp_page_part *actor; /* NULL unless the act is a person's, and needs a part. */
};

static struct wp_page_part *parts_end(const struct wp_page_status *status)
{
    return status->parts + status->part_count;
}

static struct wp_page_part *part_get(struct wp_page_status *status, const char *name)
{
    struct wp_page_part *part = wp_part_find(status, name);
    if (part || status->part_count == WP_PAGE_PARTS_MAX) {
        return part;
    }
    WP_ASSERT(status->part_count < status->part_capacity);
    part = &status->parts[status->part_count++];
    *part = (struct wp_page_part){.name = name};
    return part;
}

static void state_set(const struct change *change, struct wp_page_part *part, enum wp_part_state state)
{
    part->state = state;
    part->time_ms = change->act->time_ms;
    part->forwarder = NULL;
    part->is_hidden = false;
    part->ended_at = part->relieved_by = 0;
    if (state == WP_PART_ASKED) {
        part->has_taken = false;
        part->opened_ms = 0;
    }
}

/* Somebody other than its owner ends the part. */
static void part_end(const struct change *change, struct wp_page_part *part, enum wp_part_state state)
{
    state_set(change, part, state);
    part->ended_at = change->status->number;
}

static void side_end(const struct change *change, enum wp_side side)
{
    for (struct wp_page_part *part = change->status->parts; part < parts_end(change->status); part++) {
        if (part->side == side && wp_part_is_pending(part) && part->prior_state > WP_PART_DONE) {
            part_end(change, part, WP_PART_RELIEVED);
        } else if (part->side == side && wp_part_is_open(part)) {
            part_end(change, part, WP_PART_DONE);
        }
    }
}

static void page_end(const struct change *change)
{
    struct wp_page_status *status = change->status;
    side_end(change, WP_SIDE_ASKER);
    side_end(change, WP_SIDE_ANSWERER);
    for (uint32_t i = 0; i < status->text_count; i++) {
        status->texts[i].is_seen = true;
        status->texts[i].awaits_answer = false;
    }
    status->is_ended = status->was_ended = true;
    status->finished_at = status->number;
}

/* The page goes on, but nobody has asked for anything new. What was cancelled is not owed again. */
static void page_resume(struct wp_page_status *status)
{
    status->has_answer = status->has_answer || status->is_ended;
    status->is_ended = false;
}

/* Whether a person is to wait for the answer. Nobody need if a system asks, or if an answerer has both parts.
 * Once the page has left that answerer's list, a new answer is the sender's to wait for. */
static bool needs_asker(const struct wp_page_status *status)
{
    for (const struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        bool has_both = part->asks_too && part->side == WP_SIDE_ANSWERER && part->state <= WP_PART_DONE;
        if (has_both && (status->has_answer || (wp_part_is_open(part) && !part->is_hidden))) {
            return false;
        }
    }
    return !status->from_system;
}

/* Opens the parts of the askers who had finished. If none is left, the sender has the page again. */
static void askers_reopen(const struct change *change)
{
    struct wp_page_status *status = change->status;
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (part->side == WP_SIDE_ASKER && part->state == WP_PART_DONE) {
            state_set(change, part, WP_PART_TAKEN);
        }
    }
    struct wp_page_part *sender = wp_part_find(status, status->sender);
    if (sender && needs_asker(status) && !wp_side_is_open(status, WP_SIDE_ASKER)) {
        state_set(change, sender, WP_PART_TAKEN);
    }
}

/* Asks the person to answer, unless they have taken the page or are being forwarded it. */
static struct wp_page_part *answerer_ask(const struct change *change, const char *person, uint32_t turn)
{
    struct wp_page_status *status = change->status;
    if (strcmp(person, status->sender) == 0) {
        return NULL;
    }
    struct wp_page_part *part = part_get(status, person);
    if (!part || (part->side == WP_SIDE_ANSWERER && wp_part_is_open(part))) {
        return part;
    }
    part->side = WP_SIDE_ANSWERER;
    part->turn = turn;
    state_set(change, part, WP_PART_ASKED);
    return part;
}

/* Rule 3. */

static void relieve(const struct change *change, struct wp_page_part *part, const struct wp_page_part *by)
{
    part_end(change, part, WP_PART_RELIEVED);
    part->relieved_by = by->turn;
}

/* Relieves whoever passed their own part on to `taker`, directly or through others. Returns whether an
 * asker had asked one of them instead of the other answerers. */
static bool forwarders_relieve(const struct change *change, const struct wp_page_part *taker)
{
    struct wp_page_status *status = change->status;
    struct wp_page_part link = *taker;
    while (wp_part_is_pending(&link) && link.passing == WP_PASS_OWN_PART) {
        struct wp_page_part *forwarder = wp_part_find(status, link.forwarder);
        if (!forwarder || forwarder == taker || forwarder->side != taker->side ||
            !wp_part_is_open(forwarder)) {
            return false;
        }
        bool becomes_asker = status->from_system && taker->side == WP_SIDE_ANSWERER && !link.is_hand_over;
        link = *forwarder;
        relieve(change, forwarder, taker);
        if (becomes_asker) {
            forwarder->side = WP_SIDE_ASKER;
            forwarder->state = WP_PART_TAKEN;
            forwarder->ended_at = 0;
        }
    }
    return wp_part_is_pending(&link) && link.passing == WP_PASS_INSTEAD;
}

static bool is_replaced(const struct wp_page_status *status, const struct wp_page_part *part,
    const struct wp_page_part *taker, bool is_instead)
{
    if (taker->side == WP_SIDE_ASKER) {
        return wp_part_is_pending(taker) && taker->passing == WP_PASS_FOR_ASKER && part->has_gone;
    }
    if (part->state == WP_PART_TAKEN) {
        return is_instead && part->turn <= taker->turn;
    }
    return part->turn <= taker->turn || wp_page_status_is_escalating(status);
}

/* The person has the page now, and goes on in `state`. */
static void part_accept(const struct change *change, struct wp_page_part *taker, enum wp_part_state state)
{
    struct wp_page_status *status = change->status;
    bool is_instead = forwarders_relieve(change, taker);
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (part != taker && part->side == taker->side && wp_part_is_open(part) &&
            is_replaced(status, part, taker, is_instead)) {
            relieve(change, part, taker);
        }
    }
    if (taker->side == WP_SIDE_ASKER && state == WP_PART_ASKED) {
        state = WP_PART_TAKEN;
    }
    state_set(change, taker, state);
}

/* Whether the person's forward has come from `origin`, directly or through others. */
static bool comes_from(
    const struct wp_page_status *status, const struct wp_page_part *part, const struct wp_page_part *origin)
{
    for (uint32_t steps = 0; steps < status->part_count && wp_part_is_pending(part); steps++) {
        bool is_own = part->passing == WP_PASS_OWN_PART;
        part = wp_part_find(status, part->forwarder);
        if (part == origin || !is_own) {
            return part == origin;
        }
    }
    return false;
}

/* A forward that goes back where it came from is a Can't of everybody on the way, and rings like one. */
static void forward_return(const struct change *change, const struct wp_page_part *origin)
{
    struct wp_page_status *status = change->status;
    for (struct wp_page_part *part = change->actor; part != origin;) {
        struct wp_page_part *forwarder = wp_part_find(status, part->forwarder);
        state_set(change, part, WP_PART_DECLINED);
        part = forwarder;
    }
    if (change->act->manner == WP_MANNER_QUIET) {
        status->texts[status->text_count - 1].manner = WP_MANNER_NOTE;
    }
}

/* What the target's part on this side goes back to if the forward is recalled. */
static enum wp_part_state prior_state(const struct wp_page_part *target, enum wp_side side)
{
    if (target->side != side) {
        return WP_PART_RELIEVED;
    }
    if (wp_part_is_pending(target) && side == WP_SIDE_ASKER) {
        return target->prior_state;
    }
    return target->state;
}

static void forward_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    const struct wp_page_act *act = change->act;
    struct wp_page_part *actor = change->actor, *target = part_get(status, act->target);
    WP_ASSERT(target);
    if (wp_forward_joins_sides(status, act)) {
        part_end(change, actor, WP_PART_RELIEVED);
        target->asks_too = true;
        return;
    }
    enum wp_side side = wp_forward_side(status, act);
    bool is_own = act->passing == WP_PASS_OWN_PART, is_hand_over = is_own && act->is_hand_over;
    bool goes_back = comes_from(status, actor, target) && !comes_from(status, target, actor);
    if (is_own && goes_back && target->side == side && wp_part_is_open(target)) {
        forward_return(change, target);
        return;
    }
    page_resume(status);
    status->has_answer = status->has_answer && (side == WP_SIDE_ASKER || is_hand_over);
    if (actor->side == WP_SIDE_ASKER && !wp_part_is_open(actor)) {
        state_set(change, actor, WP_PART_TAKEN);
    } else if (is_own && !wp_part_is_open(actor)) {
        state_set(change, actor, WP_PART_ASKED);
        actor->turn = FIRST_NUMBER;
    } else if (is_own && status->from_system && actor->turn == 0) {
        actor->turn = FIRST_NUMBER; /* Opening the page no longer finishes it. */
    }
    target->prior_state = prior_state(target, side);
    state_set(change, target, WP_PART_ASKED);
    target->side = side;
    target->turn = status->number;
    target->forwarder = actor->name;
    target->passing = act->passing;
    target->due_ms = act->time_ms + act->deadline_s * UINT64_C(1000);
    target->is_late = false;
    target->asks_too = is_own && actor->asks_too;
    target->is_hand_over = is_hand_over;
    target->is_holder = is_hand_over && actor->is_holder;
    target->is_desk = is_hand_over && actor->is_desk;
    target->owes_thanks = actor->owes_thanks || act->passing == WP_PASS_FOR_ASKER;
    if (side == WP_SIDE_ANSWERER && !is_hand_over) {
        askers_reopen(change);
    }
    if (target->prior_state == WP_PART_TAKEN) {
        part_accept(change, target, WP_PART_TAKEN);
        target->has_taken = true;
        target->is_hand_over = false;
    } else if (WP_BUG_IS(FORWARDER_RELIEVED_EARLY)) {
        part_accept(change, target, WP_PART_ASKED);
    }
}

/* A forward of one's own part lapses with that part. */
static void forwards_lapse(const struct change *change)
{
    struct wp_page_status *status = change->status;
    for (uint32_t i = 0; i < status->part_count;) {
        struct wp_page_part *part = &status->parts[i++];
        if (!wp_part_is_pending(part) || part->passing != WP_PASS_OWN_PART) {
            continue;
        }
        const struct wp_page_part *forwarder = wp_part_find(status, part->forwarder);
        if (forwarder->side != part->side || !wp_part_is_open(forwarder)) {
            part_end(change, part, WP_PART_RELIEVED);
            i = 0; /* This person may have forwarded it too. */
        }
    }
}

/* Rule 4. */

static void holder_ask(const struct change *change, const char *holder, uint32_t turn)
{
    struct wp_page_status *status = change->status;
    struct wp_page_part *next = answerer_ask(change, holder, turn);
    if (!next) {
        return;
    }
    next->is_holder = true;
    if (wp_part_is_pending(next)) {
        state_set(change, next, WP_PART_ASKED); /* The part must not lapse with the former holder's. */
    }
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        bool has_part = part->state == WP_PART_ASKED || part->state == WP_PART_DONE;
        if (part != next && part->side == WP_SIDE_ANSWERER && part->is_holder && has_part) {
            part_end(change, part, WP_PART_RELIEVED);
            status->is_touched = true;
        }
    }
}

static void covers_relieve(const struct change *change)
{
    for (struct wp_page_part *part = change->status->parts; part < parts_end(change->status); part++) {
        if (wp_part_has_covered(part)) {
            part_end(change, part, WP_PART_RELIEVED);
        }
    }
}

/* Rules 1 and 2. */

/* If no answerer has an open part, asks those who had finished. */
static void finishers_ask(const struct change *change)
{
    struct wp_page_status *status = change->status;
    if (wp_side_is_open(status, WP_SIDE_ANSWERER)) {
        return;
    }
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (part->side == WP_SIDE_ANSWERER && part->state == WP_PART_DONE) {
            answerer_ask(change, part->name, status->number);
        }
    }
}

/* A forward that is recalled or lapses can leave work with nobody. The work then goes to whoever had it last,
 * or back to the askers as declined. */
static void answerers_review(const struct change *change)
{
    struct wp_page_status *status = change->status;
    bool has_decliner = wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_DECLINED) != NULL;
    if (wp_side_is_open(status, WP_SIDE_ANSWERER) || !wp_side_owes(status, WP_SIDE_ANSWERER)) {
        return;
    }
    if (has_decliner) {
        status->has_answer = false;
        return;
    }
    finishers_ask(change);
    const struct wp_page_part *last = NULL;
    for (const struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (part->side == WP_SIDE_ANSWERER && (!last || part->ended_at > last->ended_at)) {
            last = part;
        }
    }
    if (last && !wp_side_is_open(status, WP_SIDE_ANSWERER)) {
        answerer_ask(change, last->name, status->number);
    }
}

/* A person's page has an asker while it is unanswered or an answer is unseen, even if the last asker has
 * declined it or has been asked to answer. */
static void askers_review(const struct change *change)
{
    const struct wp_page_status *status = change->status;
    bool is_awaited = !status->has_answer || wp_text_unseen(status, WP_SIDE_ANSWERER);
    if (is_awaited && needs_asker(status) && !status->is_ended && !wp_side_is_open(status, WP_SIDE_ASKER)) {
        askers_reopen(change);
    }
}

static void ask_again(const struct change *change)
{
    struct wp_page_status *status = change->status;
    if (wp_page_status_passes_to(status, change->act->target)) {
        holder_ask(change, change->act->target, status->number);
        covers_relieve(change);
    }
    finishers_ask(change);
    if (!wp_part_is_open(change->actor)) {
        state_set(change, change->actor, WP_PART_TAKEN);
        change->actor->has_gone = false; /* Somebody who is off duty can still ask. */
    }
    change->actor->owes_thanks = change->actor->owes_thanks && wp_text_unseen(status, WP_SIDE_ANSWERER);
    status->is_ended = false;
}

/* Whether the page was taken, and everybody who took it and was not relieved is at the desk. */
static bool rests_with_desk(const struct wp_page_status *status)
{
    bool has_taker = false;
    for (const struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (part->side != WP_SIDE_ANSWERER || !part->has_taken || part->state == WP_PART_RELIEVED) {
            continue;
        }
        if (!part->is_desk) {
            return false;
        }
        has_taker = true;
    }
    return has_taker;
}

/* The desk telephones a doctor whom its Take has relieved. If that doctor writes, the reply is meant for her.
 * She takes nothing, and her new turn outlasts the desk's Done. */
static void writer_rejoin(const struct change *change)
{
    struct wp_page_part *writer = change->actor;
    if (change->act->kind == WP_ACT_WRITE && writer->side == WP_SIDE_ANSWERER &&
        writer->state == WP_PART_RELIEVED && !writer->is_desk && rests_with_desk(change->status)) {
        answerer_ask(change, writer->name, change->status->number);
    }
}

/* An answer or a Take ends the deadlines of the askers' Urgent texts: if it has crossed a text, only of those
 * that its person has opened. */
static void questions_answer(const struct change *change)
{
    for (uint32_t i = 0; i < change->status->text_count; i++) {
        if (change->act->crossed == 0 || change->actor->seen >> i & 1) {
            change->status->texts[i].awaits_answer = false;
        }
    }
}

static void answer_note(const struct change *change, struct wp_page_text *text)
{
    struct wp_page_status *status = change->status;
    text->is_answer = change->actor->state <= WP_PART_DONE;
    status->has_answer = status->has_answer || wp_text_answers(text);
    if (wp_text_answers(text)) {
        questions_answer(change);
    }
    page_resume(status);
    askers_reopen(change);
}

/* What somebody has finished under the old heading may be wrong, even while a colleague still has the page.
 */
static void heading_correct(const struct change *change)
{
    struct wp_page_status *status = change->status;
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        bool has_worked = part->has_taken || wp_part_has_written(status, part, true);
        if (part->side == WP_SIDE_ANSWERER && part->state == WP_PART_DONE && has_worked) {
            answerer_ask(change, part->name, status->number);
        }
    }
    wp_correction_begin(status, change->act);
}

static void text_add(const struct change *change)
{
    struct wp_page_status *status = change->status;
    const struct wp_page_act *act = change->act;
    struct wp_page_part *writer = change->actor;
    WP_ASSERT(status->text_count < status->text_capacity);
    writer->seen |= UINT64_C(1) << status->text_count;
    struct wp_page_text *text = &status->texts[status->text_count++];
    *text = (struct wp_page_text){.writer = writer->name,
        .time_ms = act->time_ms,
        .tag = act->tag,
        .number = status->number,
        .side = writer->side,
        .manner = act->manner,
        .is_seen = !wp_manner_asks(act->manner),
        .crossed = act->crossed,
        .lost_race = act->lost_race,
        .is_outdated = act->is_outdated};
    if (act->kind == WP_ACT_FORWARD && wp_page_has_level_7(status)) {
        text->reader = act->target;
    }
    if (!wp_manner_asks(act->manner)) {
        return;
    }
    writer_rejoin(change);
    bool has_only_taken_over =
        writer->side == WP_SIDE_ANSWERER && writer->state == WP_PART_TAKEN && writer->is_hand_over;
    if (act->kind == WP_ACT_WRITE && (writer->state == WP_PART_ASKED || has_only_taken_over) &&
        wp_take_is_optional(status)) {
        part_accept(change, writer, WP_PART_ASKED);
    }
    if (writer->side == WP_SIDE_ASKER) {
        ask_again(change);
    } else {
        answer_note(change, text);
    }
    if (act->manner == WP_MANNER_CORRECTION) {
        heading_correct(change);
    }
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        part->is_hidden = part->is_hidden && !wp_part_is_open(part) && part != writer;
        part->owes_thanks = part->owes_thanks || (part->side == WP_SIDE_ASKER && writer->side != part->side);
    }
    if (act->manner == WP_MANNER_URGENT && act->deadline_s > 0) {
        wp_text_deadline_set(text, act);
        text->awaits_answer = writer->side == WP_SIDE_ASKER && wp_page_has_level_7(status);
    }
}

static void part_take(const struct change *change)
{
    struct wp_page_status *status = change->status;
    struct wp_page_part *taker = change->actor;
    part_accept(change, taker, WP_PART_TAKEN);
    taker->has_taken = true;
    if (taker->side == WP_SIDE_ANSWERER) {
        status->was_taken = true;
        if (wp_page_has_level_7(status)) {
            status->due_ms = 0;
        }
        questions_answer(change);
        page_resume(status);
    }
}

static void take_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    struct wp_page_part *taker = change->actor;
    bool has_page = taker->has_taken || (taker->side == WP_SIDE_ASKER && !wp_part_is_pending(taker));
    if (has_page || (status->lane == WP__LANE__STAT && status->is_ended)) {
        return;
    }
    taker->has_gone = false; /* Somebody who is off duty can still take work on. */
    if (wp_part_is_pending(taker) && taker->is_hand_over && !wp_side_owes(status, WP_SIDE_ANSWERER)) {
        part_accept(change, taker, WP_PART_ASKED);
        return;
    }
    const struct wp_page_part *forwarder = wp_part_find(status, taker->forwarder);
    bool inherits_no_take = forwarder && (forwarder->state != WP_PART_TAKEN || forwarder->is_hand_over);
    part_take(change);
    taker->is_hand_over = taker->is_hand_over && inherits_no_take;
}

/* Members who have hidden the page will not answer it either. */
static void team_decline(const struct change *change, struct wp_page_part *team)
{
    struct wp_page_status *status = change->status;
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (wp_page_has_level_7(status) && part->is_hidden && wp_part_is_shared(status, part)) {
            state_set(change, part, WP_PART_DECLINED);
        }
    }
    state_set(change, team, WP_PART_DECLINED);
}

static void decline_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    struct wp_page_part *team = wp_part_of_team(status);
    if (!wp_part_may_decline(change->actor)) {
        return;
    }
    state_set(change, change->actor, WP_PART_DECLINED);
    if (change->actor->side == WP_SIDE_ASKER) {
        return;
    }
    if (team && team->state == WP_PART_ASKED) {
        team->has_opened = false; /* The decliner may have been the only member to open it. */
        if (change->act->is_last) {
            team_decline(change, team);
        }
    }
    if (!wp_side_is_open(status, WP_SIDE_ANSWERER)) {
        status->has_answer = false;
        questions_answer(change); /* The askers are told to ask somebody else. */
    }
}

static void texts_review(struct wp_page_status *status)
{
    wp_correction_review(status);
    bool lacks_asker = !needs_asker(status) && !wp_side_is_open(status, WP_SIDE_ASKER);
    for (uint32_t i = 0; i < status->text_count; i++) {
        struct wp_page_text *text = &status->texts[i];
        bool has_no_reader = lacks_asker && text->side == WP_SIDE_ANSWERER;
        text->is_seen = text->is_seen || has_no_reader || wp_text_is_opened(status, i);
    }
}

/* The desk has nobody left to find once another answerer has finished the page. */
static void desk_relieve(const struct change *change)
{
    for (struct wp_page_part *part = change->status->parts; part < parts_end(change->status); part++) {
        if (part->is_desk && part->side == WP_SIDE_ANSWERER && wp_part_is_open(part)) {
            part_end(change, part, WP_PART_RELIEVED);
        }
    }
}

static void answerer_finish(const struct change *change)
{
    struct wp_page_status *status = change->status;
    texts_review(status);
    state_set(change, change->actor, WP_PART_DONE);
    if (!change->actor->is_desk) {
        desk_relieve(change);
    }
    forwards_lapse(change);
    status->has_answer = true;
    status->finished_at = status->number;
    if (wp_side_is_open(status, WP_SIDE_ANSWERER) || wp_text_unseen(status, WP_SIDE_ANSWERER)) {
        return;
    }
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (part->side == WP_SIDE_ASKER && wp_part_is_open(part) && !part->owes_thanks) {
            part_end(change, part, WP_PART_DONE);
        }
    }
}

/* The sender's Done ends the page, and so does that of the last asker. */
static void done_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    struct wp_page_part *actor = change->actor;
    if (actor->side == WP_SIDE_ANSWERER) {
        answerer_finish(change);
        return;
    }
    bool is_sender = strcmp(actor->name, status->sender) == 0 && wp_part_is_open(actor);
    part_accept(change, actor, WP_PART_DONE);
    forwards_lapse(change);
    /* Whoever forwarded a system's page cannot cancel the work that it asks for. */
    bool may_end = !status->from_system || !wp_side_owes(status, WP_SIDE_ANSWERER);
    if (is_sender || (may_end && !wp_side_is_open(status, WP_SIDE_ASKER))) {
        page_end(change);
    }
}

static void thank_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    change->actor->owes_thanks = false;
    if (!wp_part_is_open(change->actor) || wp_side_owes(status, WP_SIDE_ANSWERER) ||
        wp_page_status_awaits_reply(status)) {
        return;
    }
    part_accept(change, change->actor, WP_PART_DONE);
    side_end(change, WP_SIDE_ANSWERER);
}

static void hide_apply(const struct change *change)
{
    if (change->act->is_last && wp_part_is_shared(change->status, change->actor)) {
        decline_apply(change);
        return;
    }
    change->actor->is_hidden = true;
}

static void leave_apply(const struct change *change)
{
    change->status->is_homeless = true;
}

/* What a colleague has dealt with must not wait for somebody who returns days later. */
static void leavers_relieve(const struct change *change, const struct wp_page_part *finisher)
{
    struct wp_page_status *status = change->status;
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (part->has_gone && part->state == WP_PART_ASKED && wp_opening_finishes(status, part)) {
            relieve(change, part, finisher);
            status->is_touched = true;
        }
    }
}

/* An asker who has gone can still accept the answers that they have opened, by more than a glance. */
static void answers_accept(const struct change *change, const struct wp_page_part *asker)
{
    struct wp_page_status *status = change->status;
    if (change->act->kind != WP_ACT_THANK && !wp_manner_asks(change->act->manner)) {
        return;
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        if (status->texts[i].side == WP_SIDE_ANSWERER && asker->seen >> i & 1) {
            status->texts[i].is_seen = true;
        }
    }
}

/* A member's opening is the team's, so that a large team needs no part for each reader. */
static void opening_note(const struct change *change)
{
    struct wp_page_status *status = change->status;
    struct wp_page_part *part = wp_part_find(status, change->act->person);
    if (!part) {
        part = wp_part_of_team(status);
    }
    if (!part) {
        return;
    }
    part->seen |= change->act->seen;
    part->has_opened = true;
    if (part->opened_ms == 0) {
        part->opened_ms = change->act->time_ms;
    }
    if (wp_part_is_pending(part) && part->passing == WP_PASS_ADD && part->side == WP_SIDE_ASKER) {
        state_set(change, part, WP_PART_TAKEN); /* Nobody waits to be relieved by this person. */
    }
    if (part->has_gone && part->side == WP_SIDE_ASKER && wp_part_is_open(part)) {
        answers_accept(change, part);
    }
    texts_review(status);
    if (change->act->kind == WP_ACT_OPEN && part->state == WP_PART_ASKED &&
        (wp_opening_finishes(status, part) || WP_BUG_IS(OPENING_FINISHES_WORK))) {
        state_set(change, part, WP_PART_DONE);
        status->has_answer = true;
        leavers_relieve(change, part);
    }
}

/* What the cluster knows. */

static void ask_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    const struct wp_page_part *part = wp_part_find(status, change->act->person);
    bool has_answered = part && part->side == WP_SIDE_ANSWERER && part->state != WP_PART_RELIEVED;
    if (status->was_taken || status->was_ended || has_answered || status->part_count >= ASKED_PARTS_MAX) {
        return;
    }
    struct wp_page_part *asked = answerer_ask(change, change->act->person, 0);
    if (asked) {
        asked->is_desk = change->act->is_desk;
    }
}

static void holder_apply(const struct change *change)
{
    if (!change->status->is_ended) {
        holder_ask(change, change->act->person, 0);
    }
}

static void presence_apply(const struct change *change)
{
    struct wp_page_part *part = wp_part_find(change->status, change->act->person);
    if (part) {
        part->has_gone = change->act->kind == WP_ACT_GONE;
    }
}

static void overdue_apply(const struct change *change)
{
    change->status->is_overdue = true;
}

/* The reader's Take has ended the search for a taker. If the recall leaves none, the page is due again. */
static void take_undo(const struct change *change)
{
    struct wp_page_status *status = change->status;
    if (wp_page_has_level_7(status) && status->lane != WP__LANE__ROUTINE && change->act->deadline_s > 0 &&
        !wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_TAKEN)) {
        status->due_ms = change->act->time_ms + change->act->deadline_s * UINT64_C(1000);
        status->is_overdue = false;
    }
}

/* Whoever the forward's reader had relieved has the page again, and the reader has what they had before. What
 * the reader has finished stays finished, and what a third person has taken over stays with that person. */
static void forward_undo(const struct change *change, struct wp_page_part *reader)
{
    struct wp_page_status *status = change->status;
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (part == reader || part->relieved_by != reader->turn) {
            continue;
        }
        if (reader->state == WP_PART_RELIEVED) {
            part->relieved_by = reader->relieved_by;
            continue;
        }
        part->side = reader->side;
        if (reader->state == WP_PART_DONE) {
            part_end(change, part, WP_PART_DONE);
        } else if (part->has_taken || part->side == WP_SIDE_ASKER) {
            state_set(change, part, WP_PART_TAKEN);
        } else {
            state_set(change, part, WP_PART_ASKED);
        }
    }
    bool was_taker = reader->side == WP_SIDE_ANSWERER && reader->state == WP_PART_TAKEN;
    state_set(change, reader, reader->prior_state);
    if (was_taker) {
        take_undo(change);
    }
    if (!wp_part_is_open(reader)) {
        reader->ended_at = status->number;
    }
    if (!wp_side_is_open(status, WP_SIDE_ANSWERER) && wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_DONE)) {
        status->has_answer = true;
    }
}

/* Whether the person's part was ended by an answer that is now recalled, with no later answer in its place:
 * by the Done that carried it, or by a Thanks for the page's only answer. */
static bool finish_is_void(const struct wp_page_status *status, const struct wp_page_part *part)
{
    if (!part || part->side != WP_SIDE_ANSWERER || part->state != WP_PART_DONE || status->from_system) {
        return false;
    }
    for (uint32_t i = status->text_count; i-- > 0;) {
        const struct wp_page_text *text = &status->texts[i];
        if (wp_text_answers(text)) {
            return false;
        }
        if (text->is_answer && text->number == status->finished_at && strcmp(text->writer, part->name) == 0) {
            return true;
        }
    }
    return part->ended_at != 0 && !status->was_ended;
}

static void finish_undo(const struct change *change, const struct wp_page_text *answer)
{
    struct wp_page_status *status = change->status;
    if (finish_is_void(status, wp_part_find(status, answer->writer))) {
        answerer_ask(change, answer->writer, status->number);
        status->has_answer = false;
    }
}

static void recall_await(const struct change *change, uint32_t index)
{
    struct wp_page_status *status = change->status;
    struct wp_page_text *text = &status->texts[index];
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        part->seen &= ~(UINT64_C(1) << index);
    }
    text->is_seen = false;
    wp_text_deadline_set(text, change->act);
}

/* The Urgent text that a recalled answer has followed needs an answer again, unless a Take has followed too.
 */
static void question_restore(const struct change *change, uint32_t index)
{
    struct wp_page_status *status = change->status;
    struct wp_page_text *question = NULL;
    for (uint32_t i = 0; i < status->text_count; i++) {
        struct wp_page_text *text = &status->texts[i];
        if (wp_text_answers(text)) {
            question = NULL;
        } else if (i < index && text->side == WP_SIDE_ASKER && text->manner == WP_MANNER_URGENT &&
                   !text->is_recalled) {
            question = text;
        }
    }
    if (!question || wp_text_is_pending(question) || !wp_side_is_open(status, WP_SIDE_ANSWERER)) {
        return;
    }
    for (const struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        bool has_taken = part->state == WP_PART_TAKEN || (part->state == WP_PART_DONE && part->has_taken);
        if (part->side == WP_SIDE_ANSWERER && has_taken && part->time_ms >= question->time_ms) {
            return;
        }
    }
    wp_text_deadline_set(question, change->act);
    question->awaits_answer = question->due_ms != 0;
}

/* A recalled answer that an asker has opened may be an order that is being carried out. The page therefore
 * needs the askers again, as after a new answer. */
static void askers_warn(const struct change *change, uint32_t index)
{
    struct wp_page_status *status = change->status;
    bool was_opened = false;
    for (const struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        was_opened = was_opened || (part->side == WP_SIDE_ASKER && (part->seen >> index & 1));
    }
    if (!was_opened) {
        return;
    }
    page_resume(status);
    askers_reopen(change);
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        part->owes_thanks = part->owes_thanks || part->side == WP_SIDE_ASKER;
    }
    status->changed_ms = change->act->time_ms;
    if (wp_page_has_level_7(status)) {
        recall_await(change, index);
    }
}

/* Without any other answer, the page is unanswered again. */
static void answer_undo(struct wp_page_status *status)
{
    for (uint32_t i = 0; i < status->text_count; i++) {
        if (wp_text_answers(&status->texts[i])) {
            return;
        }
    }
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        part->owes_thanks = part->owes_thanks && wp_text_unseen(status, WP_SIDE_ANSWERER);
    }
    if (wp_side_is_open(status, WP_SIDE_ANSWERER) && !wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_DONE)) {
        status->has_answer = false;
    }
}

/* If the text has passed its writer's part to the answerer who had the page, the writer is an asker again. */
static void joining_undo(const struct change *change, const struct wp_page_text *text)
{
    struct wp_page_status *status = change->status;
    struct wp_page_part *writer = wp_part_find(status, text->writer);
    if (!writer || writer->side != WP_SIDE_ASKER || writer->state != WP_PART_RELIEVED ||
        writer->ended_at != text->number) {
        return;
    }
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        part->asks_too = false;
    }
    if (wp_side_is_open(status, WP_SIDE_ANSWERER)) {
        state_set(change, writer, WP_PART_TAKEN);
    }
}

static void recall_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    uint32_t index = wp_text_index(status, change->act->tag);
    if (index == status->text_count || !wp_text_can_be_recalled(status, index)) {
        return;
    }
    struct wp_page_text *text = &status->texts[index];
    text->is_recalled = text->is_seen = true;
    text->awaits_answer = false;
    if (text->is_answer) {
        finish_undo(change, text);
        answer_undo(status);
        askers_warn(change, index);
    }
    if (text->is_answer && wp_page_has_level_7(status) && text->number >= status->finished_at) {
        question_restore(change, index);
    }
    joining_undo(change, text);
    struct wp_page_part *asked_again = wp_part_find(status, change->act->target);
    if (asked_again) {
        asked_again->turn = text->number; /* The later turn has only continued the forward's. */
    }
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (wp_forward_is_undone_by(part, text)) {
            forward_undo(change, part);
        }
    }
}

static uint64_t overdue_ms(const struct wp_page_status *status)
{
    if (status->due_ms == 0 || status->is_overdue || !wp_page_status_lacks_taker(status)) {
        return UINT64_MAX;
    }
    return status->due_ms;
}

static uint64_t forward_due_ms(const struct wp_page_part *part)
{
    if (!wp_part_is_pending(part) || part->is_late || WP_BUG_IS(FORWARD_NEVER_RETURNS)) {
        return UINT64_MAX;
    }
    return part->due_ms;
}

static uint64_t text_due_ms(const struct wp_page_text *text)
{
    if (text->due_ms == 0 || !wp_text_is_pending(text) || text->is_late) {
        return UINT64_MAX;
    }
    return text->due_ms;
}

static uint64_t finish_due_ms(const struct wp_page_status *status)
{
    bool is_open = wp_side_is_open(status, WP_SIDE_ASKER) || wp_side_is_open(status, WP_SIDE_ANSWERER);
    if (!is_open || !status->is_touched || !wp_page_status_is_settled(status)) {
        return UINT64_MAX;
    }
    return status->changed_ms + WP_PAGE_SETTLE_MS;
}

static void time_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    uint64_t now_ms = change->act->time_ms;
    status->is_overdue = status->is_overdue || overdue_ms(status) <= now_ms;
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        part->is_late = part->is_late || forward_due_ms(part) <= now_ms;
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        status->texts[i].is_late = status->texts[i].is_late || text_due_ms(&status->texts[i]) <= now_ms;
    }
    if (finish_due_ms(status) <= now_ms) {
        page_end(change);
    }
}

uint64_t wp_page_status_due_ms(const struct wp_page_status *status)
{
    if (status->is_homeless) {
        return UINT64_MAX;
    }
    uint64_t due_ms = MIN(overdue_ms(status), finish_due_ms(status));
    for (const struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        due_ms = MIN(due_ms, forward_due_ms(part));
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        due_ms = MIN(due_ms, text_due_ms(&status->texts[i]));
    }
    return due_ms;
}

/* Entry. */

/* Somebody without a part acts as one of the team, or else as an answerer whom nobody waits for. */
static struct wp_page_part *actor_get(struct wp_page_status *status, const char *person)
{
    struct wp_page_part *part = part_get(status, person);
    const struct wp_page_part *team = wp_part_of_team(status);
    if (!part && wp_page_has_level_7(status)) {
        part = wp_part_spare(status);
        if (part) {
            *part = (struct wp_page_part){.name = person};
        }
    }
    if (part && part->side == WP_SIDE_READER) {
        part->side = WP_SIDE_ANSWERER;
        part->state = WP_PART_RELIEVED;
        if (team) {
            *part = (struct wp_page_part){.name = part->name,
                .time_ms = team->time_ms,
                .turn = team->turn,
                .ended_at = team->ended_at,
                .side = WP_SIDE_ANSWERER,
                .state = team->state};
        }
    }
    return part;
}

static void alerts_review(struct wp_page_status *status)
{
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        /* Work may be hidden only while a team shares it. */
        part->is_hidden = part->is_hidden && (!wp_part_is_open(part) || wp_part_is_shared(status, part));
        uint32_t alerts = wp_part_alerts(status, part);
        if (alerts & ~part->alerts) {
            part->alerted_at = status->number;
            /* The sender of an open STAT learns of its escalation from the notices. */
            status->is_touched = status->is_touched || status->lane != WP__LANE__STAT;
        }
        part->alerts = alerts;
    }
}

/* Each pass needs the result of the ones before it:
 *
 * 1. Forwards lapse first, because that changes who has an open part.
 * 2. Those parts decide which texts are seen, and an unseen text is work that is owed.
 * 3. Owed work finds an answerer. That can make the page unanswered, so the askers come after.
 * 4. Somebody whose part has just opened may have seen a text already, so the texts are reviewed again.
 * 5. Alerts only report the result. */
static void status_review(const struct change *change)
{
    forwards_lapse(change);
    texts_review(change->status);
    answerers_review(change);
    askers_review(change);
    texts_review(change->status);
    alerts_review(change->status);
}

void wp_page_status_apply(struct wp_page_status *status, const struct wp_page_act *act)
{
    static void (*const rules[WP_ACT_KINDS])(const struct change *) = {
        [WP_ACT_DECLINE] = decline_apply,
        [WP_ACT_DONE] = done_apply,
        [WP_ACT_THANK] = thank_apply,
        [WP_ACT_FORWARD] = forward_apply,
        [WP_ACT_HIDE] = hide_apply,
        [WP_ACT_LEAVE] = leave_apply,
        [WP_ACT_ASK] = ask_apply,
        [WP_ACT_HOLDER] = holder_apply,
        [WP_ACT_GONE] = presence_apply,
        [WP_ACT_BACK] = presence_apply,
        [WP_ACT_OVERDUE] = overdue_apply,
        [WP_ACT_CLOSE] = page_end,
        [WP_ACT_RECALL] = recall_apply,
        [WP_ACT_TIME] = time_apply,
    };
    WP_ASSERT(act->kind < WP_ACT_KINDS);
    if (status->is_homeless) {
        return;
    }
    struct change change = {.status = status, .act = act};
    if (wp_act_needs_part(act->kind)) {
        change.actor = actor_get(status, act->person);
        if (!change.actor) {
            return; /* An open STAT's answer, which nobody judges, has found no room. */
        }
        status->is_touched = true;
        status->changed_ms = act->time_ms;
    }
    const struct wp_page_invariants before = wp_page_invariants_note(status, act);
    bool was_settled = wp_page_status_is_settled(status);
    status->number++;
    if (act->kind < WP_ACT_LEAVE) {
        opening_note(&change);
    }
    /* The person has the page before their text is added, because that decides who has to see the text. */
    if (act->kind == WP_ACT_TAKE) {
        take_apply(&change);
    } else if (act->kind == WP_ACT_DONE && change.actor->side == WP_SIDE_ANSWERER) {
        part_take(&change);
    }
    if (act->manner != WP_MANNER_NO_TEXT) {
        WP_ASSERT(change.actor);
        text_add(&change);
    }
    if (rules[act->kind]) {
        rules[act->kind](&change);
    }
    if (act->is_outdated && change.actor) {
        wp_correction_miss(status, change.actor, act);
    }
    status_review(&change);
    if (!was_settled && wp_page_status_is_settled(status)) {
        status->changed_ms = act->time_ms;
    }
    wp_page_invariants_assert(status, act, &before);
}

void wp_page_status_begin(struct wp_page_status *status, uint64_t time_ms, uint32_t deadline_s)
{
    WP_ASSERT(status->part_count == 0);
    const struct wp_address address = wp_address_parse(status->address);
    if (!status->from_system) {
        *part_get(status, status->sender) = (struct wp_page_part){.name = status->sender,
            .time_ms = time_ms,
            .side = WP_SIDE_ASKER,
            .state = WP_PART_TAKEN,
            .has_opened = true};
    }
    if (address.kind == WP_ADDRESS_TEAM) {
        *part_get(status, status->address) = (struct wp_page_part){
            .name = status->address, .time_ms = time_ms, .side = WP_SIDE_ANSWERER, .state = WP_PART_ASKED};
    }
    bool is_exempt =
        !wp_page_has_level_7(status) && address.kind == WP_ADDRESS_TEAM && wp_group_id_valid(address.name);
    if (status->lane == WP__LANE__URGENT && !status->from_system && !is_exempt && deadline_s > 0) {
        status->due_ms = time_ms + deadline_s * UINT64_C(1000);
    }
    status->changed_ms = time_ms;
    status->number = FIRST_NUMBER;
}
