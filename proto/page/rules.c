/* The five rules of a page: ordered acts in, parts and status out.
 *
 * A page has two sides. The askers are its sender and the colleagues whom they add. The answerers are those
 * who are asked, or have taken it. Each has a part, which is open while it is asked or taken.
 *
 * 1. A glance finishes no work, and words decide nothing. An answerer's part ends with Done, and an asker's
 *    with Thanks. An answerer's text opens the askers' parts again. Done finishes their parts too, unless
 *    there is an answer to thank for. A page that has had an answer and waits for nobody is settled: Thanks
 *    ends it for both sides, and so do 12 hours. Only a system's page below STAT is finished by opening it.
 * 2. A text sounds like its page, whoever writes it, and rings everybody else with an open part. After Done,
 *    an asker's text asks again. A text is seen once any asker has opened it or, if an asker wrote it, each
 *    taker or else anybody who is asked. Only an Urgent text has a deadline. A quiet text changes nothing.
 * 3. Either side can be handed over, and nobody is relieved until the new person has the page: by taking or
 *    finishing it or, where Take is optional, by writing on it. A forward that nobody has in time comes back.
 * 4. Work does not rest with somebody who has gone: the other side gets it back. A role's page follows the
 * role until it is taken or answered, and asking again asks the present holder.
 * 5. A person's urgent page is overdue unless it is taken in time. Without the policy that makes it climb,
 *    opening it is enough. The cluster chooses the covers (router/page/successor.c).
 *
 * For example, Ana sends a routine page to %medicine, which Marta holds:
 *
 *     Act                                  Ana      Marta    Ben      What follows
 *     HOLDER Marta                         taken    asked             The page follows the role.
 *     WRITE  Marta "Hold warfarin"         taken    asked             It rings Ana, and is not seen yet.
 *     OPEN   Ana                           taken    asked             The page is answered.
 *     THANK  Ana                           done     done              Nobody is rung.
 *     WRITE  Ana "Restart it today?"       taken    relieved asked    Ben holds the role now, and is rung.
 *     DONE   Ben "Yes, 5 mg"               taken    relieved done     It stays on Ben's list until Ana opens
 * it.
 *
 * A typed "Thanks" cannot be told from "Still in pain?". Both ask again and ring, and the page stays on the
 * answerer's list. But once such a text is seen, the page is settled again unless the text was Urgent.
 * Otherwise every polite nurse's page would go to the next shift, or return to her as abandoned.
 *
 * Invariants: a part with a forwarder is ASKED. A text that is seen stays seen. */
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "proto/address.h"
#include "proto/group_id.h"
#include "proto/page/query.h"

/* A cover that is a large team leaves room for the people who act. */
#define ASKED_PARTS_MAX (WP_PAGE_PARTS_MAX - 16U)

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
    part->ended_at = 0;
}

/* Somebody other than its owner ends the part. */
static void part_end(const struct change *change, struct wp_page_part *part, enum wp_part_state state)
{
    state_set(change, part, state);
    part->ended_at = change->status->number;
    part->relieved_by = 0;
}

static void side_end(const struct change *change, enum wp_side side)
{
    for (struct wp_page_part *part = change->status->parts; part < parts_end(change->status); part++) {
        if (part->side == side && wp_part_is_pending(part)) {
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
    }
    status->is_ended = true;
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
    if (sender && !wp_side_is_open(status, WP_SIDE_ASKER)) {
        state_set(change, sender, WP_PART_TAKEN);
    }
    status->is_ended = false;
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
    bool was_asker = part->side == WP_SIDE_ASKER;
    part->side = WP_SIDE_ANSWERER;
    part->turn = turn;
    part->has_taken = false;
    state_set(change, part, WP_PART_ASKED);
    if (was_asker) {
        askers_reopen(change);
    }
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

static enum wp_side target_side(const struct wp_page_status *status, const struct wp_page_act *act)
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

static void forward_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    const struct wp_page_act *act = change->act;
    struct wp_page_part *actor = change->actor, *target = part_get(status, act->target);
    WP_ASSERT(target);
    enum wp_side side = target_side(status, act);
    bool is_own = act->passing == WP_PASS_OWN_PART;
    if (is_own && wp_part_is_pending(actor) && target->side == side && wp_part_is_open(target) &&
        strcmp(actor->forwarder, target->name) == 0) {
        state_set(change, actor, WP_PART_DECLINED); /* The page goes back where it came from. */
        return;
    }
    if (side == WP_SIDE_ANSWERER) {
        status->has_answer = status->has_answer && is_own && wp_part_is_open(actor) && act->is_hand_over;
        askers_reopen(change);
    }
    if (actor->side == WP_SIDE_ASKER && !wp_part_is_open(actor)) {
        state_set(change, actor, WP_PART_TAKEN);
    } else if (is_own && !wp_part_is_open(actor)) {
        state_set(change, actor, WP_PART_ASKED);
    }
    if (is_own && status->from_system && actor->turn == 0) {
        actor->turn = status->number; /* Opening the page no longer finishes it. */
    }
    bool has_it = target->side == side && target->state == WP_PART_TAKEN;
    state_set(change, target, WP_PART_ASKED);
    target->side = side;
    target->turn = status->number;
    target->forwarder = actor->name;
    target->passing = act->passing;
    target->due_ms = act->time_ms + act->deadline_s * UINT64_C(1000);
    target->is_late = false;
    target->is_hand_over = act->is_hand_over;
    target->is_holder = is_own && act->is_hand_over && actor->is_holder;
    target->owes_thanks = actor->owes_thanks || act->passing == WP_PASS_FOR_ASKER;
    target->has_taken = has_it;
    status->is_ended = false;
    if (has_it) {
        part_accept(change, target, WP_PART_TAKEN);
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

/* Whether the answerers' work is the role's, and `holder` is not among them. */
static bool passes_to(const struct wp_page_status *status, const char *holder)
{
    const struct wp_page_part *own = wp_part_find(status, holder);
    if (!holder || strcmp(holder, status->sender) == 0 ||
        (own && own->side == WP_SIDE_ANSWERER && own->state != WP_PART_RELIEVED)) {
        return false;
    }
    bool is_open = wp_side_is_open(status, WP_SIDE_ANSWERER), is_roles = false;
    for (const struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (part->side != WP_SIDE_ANSWERER) {
            continue;
        }
        if (part->state == WP_PART_TAKEN || wp_part_is_pending(part)) {
            return false;
        }
        is_roles = is_roles || (part->is_holder && part->state != WP_PART_RELIEVED &&
                                   (part->state == WP_PART_ASKED || !is_open));
    }
    return is_roles;
}

static void holder_ask(const struct change *change, const char *holder, uint32_t turn)
{
    struct wp_page_status *status = change->status;
    struct wp_page_part *next = answerer_ask(change, holder, turn);
    if (!next) {
        return;
    }
    next->is_holder = true;
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        bool has_part = part->state == WP_PART_ASKED || part->state == WP_PART_DONE;
        if (part != next && part->side == WP_SIDE_ANSWERER && part->is_holder && has_part) {
            part_end(change, part, WP_PART_RELIEVED);
            status->is_touched = true;
        }
    }
}

/* Rules 1 and 2. */

static void ask_again(const struct change *change)
{
    struct wp_page_status *status = change->status;
    bool was_open = wp_side_is_open(status, WP_SIDE_ANSWERER);
    if (change->act->kind != WP_ACT_FORWARD && passes_to(status, change->act->target)) {
        holder_ask(change, change->act->target, status->number);
        status->has_answer = false;
    }
    for (struct wp_page_part *part = status->parts; !was_open && part < parts_end(status); part++) {
        if (part->side == WP_SIDE_ANSWERER && part->state == WP_PART_DONE) {
            answerer_ask(change, part->name, status->number);
        }
    }
    if (!wp_part_is_open(change->actor)) {
        state_set(change, change->actor, WP_PART_TAKEN);
    }
    change->actor->owes_thanks = change->actor->owes_thanks && wp_text_unseen(status, WP_SIDE_ANSWERER);
    status->is_ended = false;
}

static void text_add(const struct change *change)
{
    struct wp_page_status *status = change->status;
    const struct wp_page_act *act = change->act;
    struct wp_page_part *writer = change->actor;
    WP_ASSERT(status->text_count < status->text_capacity);
    struct wp_page_text *text = &status->texts[status->text_count++];
    *text = (struct wp_page_text){.writer = writer->name,
        .time_ms = act->time_ms,
        .tag = act->tag,
        .number = status->number,
        .side = writer->side,
        .manner = act->manner,
        .is_seen = true};
    if (!wp_manner_asks(act->manner)) {
        return;
    }
    if (act->kind == WP_ACT_WRITE && writer->state == WP_PART_ASKED && wp_take_is_optional(status)) {
        part_accept(change, writer, WP_PART_ASKED);
    }
    if (writer->side == WP_SIDE_ASKER) {
        ask_again(change);
    } else {
        text->is_answer =
            writer->state <= WP_PART_DONE || act->kind == WP_ACT_TAKE || act->kind == WP_ACT_DONE;
        status->has_answer = status->has_answer || text->is_answer;
        askers_reopen(change);
    }
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        part->is_hidden = part->is_hidden && !wp_part_is_open(part) && part != writer;
        part->owes_thanks = part->owes_thanks || (part->side == WP_SIDE_ASKER && writer->side != part->side);
    }
    text->is_seen = writer->side == WP_SIDE_ANSWERER && !wp_side_is_open(status, WP_SIDE_ASKER);
    if (act->manner == WP_MANNER_URGENT && act->deadline_s > 0) {
        text->due_ms = act->time_ms + act->deadline_s * UINT64_C(1000);
    }
}

static void take_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    struct wp_page_part *taker = change->actor;
    part_accept(change, taker, WP_PART_TAKEN);
    taker->has_taken = true;
    if (taker->side == WP_SIDE_ANSWERER) {
        status->was_taken = true;
        status->is_ended = false;
    }
}

static void decline_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    struct wp_page_part *team = wp_part_of_team(status);
    state_set(change, change->actor, WP_PART_DECLINED);
    if (change->actor->side == WP_SIDE_ASKER) {
        if (!wp_side_is_open(status, WP_SIDE_ASKER) && !wp_page_status_is_settled(status)) {
            askers_reopen(change);
        }
        return;
    }
    if (team && team->state == WP_PART_ASKED) {
        team->has_opened = false; /* The decliner may have been the only member to open it. */
        if (change->act->is_last) {
            state_set(change, team, WP_PART_DECLINED);
        }
    }
    status->has_answer = status->has_answer && wp_side_is_open(status, WP_SIDE_ANSWERER);
}

static void texts_review(struct wp_page_status *status)
{
    for (uint32_t i = 0; i < status->text_count; i++) {
        status->texts[i].is_seen = status->texts[i].is_seen || wp_text_is_opened(status, i);
    }
}

static void answerer_finish(const struct change *change)
{
    struct wp_page_status *status = change->status;
    take_apply(change);
    texts_review(status);
    state_set(change, change->actor, WP_PART_DONE);
    forwards_lapse(change);
    status->has_answer = true;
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
    const struct wp_page_text *last = wp_text_last(status);
    bool awaits_reply = last && last->side == WP_SIDE_ASKER && wp_side_is_open(status, WP_SIDE_ANSWERER);
    if (wp_side_owes(status, WP_SIDE_ANSWERER) || awaits_reply) {
        return;
    }
    part_accept(change, change->actor, WP_PART_DONE);
    side_end(change, WP_SIDE_ANSWERER);
}

static void hide_apply(const struct change *change)
{
    change->actor->is_hidden = true;
}

static void leave_apply(const struct change *change)
{
    change->status->is_homeless = true;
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
    if (wp_part_is_pending(part) && part->passing == WP_PASS_ADD && part->side == WP_SIDE_ASKER) {
        state_set(change, part, WP_PART_TAKEN); /* Nobody waits to be relieved by this person. */
    }
    texts_review(status);
    if (change->act->kind == WP_ACT_OPEN && part->state == WP_PART_ASKED &&
        wp_opening_finishes(status, part)) {
        state_set(change, part, WP_PART_DONE);
        status->has_answer = true;
    }
}

/* What the cluster knows. */

static void ask_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    const struct wp_page_part *part = wp_part_find(status, change->act->person);
    bool has_answered = part && part->side == WP_SIDE_ANSWERER && part->state != WP_PART_RELIEVED;
    if (!status->was_taken && !status->is_ended && !has_answered && status->part_count < ASKED_PARTS_MAX) {
        answerer_ask(change, change->act->person, 0);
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

/* Whoever the forward's reader had relieved has the page again. */
static void forward_undo(const struct change *change, struct wp_page_part *reader)
{
    struct wp_page_status *status = change->status;
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (part == reader || part->relieved_by != reader->turn ||
            (part->state != WP_PART_RELIEVED && part->side == reader->side)) {
            continue;
        }
        part->side = reader->side;
        state_set(change, part, WP_PART_ASKED);
        if (part->has_taken || part->side == WP_SIDE_ASKER) {
            part->state = WP_PART_TAKEN;
        }
    }
    state_set(change, reader, WP_PART_RELIEVED);
}

static void recall_apply(const struct change *change)
{
    struct wp_page_status *status = change->status;
    uint32_t index = wp_text_index(status, change->act->tag);
    if (index == status->text_count) {
        return;
    }
    struct wp_page_text *text = &status->texts[index];
    text->is_recalled = text->is_seen = true;
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        if (part->turn == text->number && part->due_ms != 0 && wp_part_is_open(part) &&
            !wp_manner_asks(text->manner)) {
            forward_undo(change, part);
        }
    }
    bool has_answer = wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_DONE) != NULL;
    for (uint32_t i = 0; i < status->text_count; i++) {
        has_answer = has_answer || (status->texts[i].is_answer && !status->texts[i].is_recalled);
    }
    if (text->is_answer) {
        status->has_answer = status->has_answer && has_answer;
    } else if (!wp_side_is_open(status, WP_SIDE_ANSWERER)) {
        status->has_answer = status->has_answer || wp_part_first(status, WP_SIDE_ANSWERER, WP_PART_DONE);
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
    if (!wp_part_is_pending(part) || part->is_late) {
        return UINT64_MAX;
    }
    return part->due_ms;
}

static uint64_t text_due_ms(const struct wp_page_text *text)
{
    if (text->due_ms == 0 || text->is_seen || text->is_late) {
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

static bool needs_part(enum wp_act_kind kind)
{
    return kind > WP_ACT_OPEN && kind < WP_ACT_LEAVE;
}

/* Somebody without a part acts as one of the team, or else as an answerer whom nobody waits for. */
static struct wp_page_part *actor_get(struct wp_page_status *status, const char *person)
{
    struct wp_page_part *part = part_get(status, person);
    const struct wp_page_part *team = wp_part_of_team(status);
    if (part && part->side == WP_SIDE_READER) {
        part->side = WP_SIDE_ANSWERER;
        part->state = WP_PART_RELIEVED;
        if (team) {
            *part = (struct wp_page_part){.name = part->name,
                .time_ms = team->time_ms,
                .turn = team->turn,
                .side = WP_SIDE_ANSWERER,
                .state = team->state};
        }
    }
    return part;
}

static void alerts_review(struct wp_page_status *status)
{
    for (struct wp_page_part *part = status->parts; part < parts_end(status); part++) {
        uint32_t alerts = wp_part_alerts(status, part);
        if (alerts & ~part->alerts) {
            part->alerted_at = status->number;
            /* The sender of an open STAT learns of its escalation from the notices. */
            status->is_touched = status->is_touched || status->lane != WP__LANE__STAT;
        }
        part->alerts = alerts;
    }
}

void wp_page_status_apply(struct wp_page_status *status, const struct wp_page_act *act)
{
    static void (*const rules[WP_ACT_KINDS])(const struct change *) = {
        [WP_ACT_TAKE] = take_apply,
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
    if (needs_part(act->kind)) {
        change.actor = actor_get(status, act->person);
        if (!change.actor) {
            return; /* An open STAT's answer, which nobody judges, has found no room. */
        }
        change.actor->has_gone = false;
        status->is_touched = true;
        status->changed_ms = act->time_ms;
    }
    status->number++;
    if (act->kind < WP_ACT_LEAVE) {
        opening_note(&change);
    }
    if (act->manner != WP_MANNER_NO_TEXT) {
        WP_ASSERT(change.actor);
        text_add(&change);
    }
    if (rules[act->kind]) {
        rules[act->kind](&change);
    }
    forwards_lapse(&change);
    texts_review(status);
    alerts_review(status);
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
    bool is_group = address.kind == WP_ADDRESS_TEAM && wp_group_id_valid(address.name);
    if (status->lane == WP__LANE__URGENT && !status->from_system && !is_group && deadline_s > 0) {
        status->due_ms = time_ms + deadline_s * UINT64_C(1000);
    }
    status->changed_ms = time_ms;
    status->number = 1;
}

/* Whether the other side has written something that the person had not opened, and that is still owed. */
static bool has_crossed_text(
    const struct wp_page_status *status, const struct wp_page_part *part, const struct wp_page_act *act)
{
    uint64_t seen = act->seen;
    if (part != wp_part_of_team(status)) {
        seen |= part->seen;
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        if (status->texts[i].side != part->side && !status->texts[i].is_seen && !(seen >> i & 1)) {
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
    enum wp_side side = target_side(status, act);
    if (strcmp(act->target, status->sender) == 0) {
        return side == WP_SIDE_ASKER && !status->from_system;
    }
    return !target || target->side == side || !wp_part_is_open(target) || act->passing == WP_PASS_INSTEAD;
}

static bool is_overtaken(const struct wp_page_status *status, const struct wp_page_act *act, uint32_t basis)
{
    static const struct wp_page_part reader = {.side = WP_SIDE_ANSWERER, .state = WP_PART_RELIEVED};
    const struct wp_page_part *part = wp_part_of(status, act->person);
    if (!part) {
        part = &reader;
    }
    bool was_ended = part->ended_at > basis;
    switch (act->kind) {
    case WP_ACT_TAKE:
        return was_ended && !(status->lane == WP__LANE__STAT && part->turn == 0 && !status->is_ended);
    case WP_ACT_DECLINE:
        return part->state != WP_PART_ASKED &&
               !(part->state == WP_PART_TAKEN && !part->has_taken && part->turn > 0);
    case WP_ACT_DONE:
        return (was_ended && part->state == WP_PART_RELIEVED) || has_crossed_text(status, part, act);
    case WP_ACT_THANK:
        return part->side != WP_SIDE_ASKER || has_crossed_text(status, part, act);
    case WP_ACT_FORWARD:
        return was_ended || !forward_is_possible(status, part, act);
    case WP_ACT_HIDE:
        return has_crossed_text(status, part, act) && wp_part_is_open(part);
    default:
        return false;
    }
}

enum wp_act_verdict wp_page_status_judge(
    const struct wp_page_status *status, const struct wp_page_act *act, uint32_t basis)
{
    WP_ASSERT(act->kind <= WP_ACT_LEAVE);
    if ((needs_part(act->kind) && status->part_count + WP_ACT_NEW_PARTS_MAX > WP_PAGE_PARTS_MAX) ||
        (act->manner != WP_MANNER_NO_TEXT && status->text_count == WP_PAGE_TEXTS_MAX)) {
        return WP_ACT_NO_ROOM;
    }
    if (is_overtaken(status, act, basis)) {
        return WP_ACT_OVERTAKEN;
    }
    return WP_ACT_APPLIES;
}

struct wp_page_act wp_act_void(struct wp_page_act act)
{
    if (act.kind == WP_ACT_FORWARD || act.manner == WP_MANNER_NO_TEXT) {
        return (struct wp_page_act){
            WP_ACT_OPEN, .person = act.person, .seen = act.seen, .time_ms = act.time_ms};
    }
    act.kind = WP_ACT_WRITE;
    return act;
}

const char *wp_page_status_newcomer(const struct wp_page_status *status, const struct wp_page_act *act)
{
    const struct wp_page_part *actor = wp_part_find(status, act->person);
    bool asks = actor && actor->side == WP_SIDE_ASKER && wp_manner_asks(act->manner);
    if (act->kind == WP_ACT_FORWARD || (asks && passes_to(status, act->target))) {
        return act->target;
    }
    return NULL;
}

uint32_t wp_act_deadline_s(
    const struct wp_page_status *status, const struct wp_page_act *act, uint32_t stat_s, uint32_t urgent_s)
{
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
