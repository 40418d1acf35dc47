/* The oracle of the STAT knows what people did, what was queued for them, their receipts, and the escalations
 * in the operator's trace. Of a page it learns only what the alarm shows, and whether a timer is still to
 * fire.
 *
 * Always:
 *
 * - A receipt that ends the STAT is true: the person named acknowledged it with the text before their eyes,
 *   or it was closed or recalled. So is one that says that somebody passed it on.
 * - The sender reads at most once that it is overdue, and not after its end.
 * - Steps fire once, in order, never late, and not after the sender has read of the end.
 * - A step fires early only if no one person could answer for the whole round so far. The holders of the role
 *   count as one.
 * - A replacement keeps the alarm and the place in the chain. After a step of the clocks, the next round
 *   begins.
 * - Nobody gets it before their turn, or after they have left the hospital.
 *
 * No signal is on its way:
 *
 * - Everybody who has an earlier text has the correction, or has it queued.
 *
 * No signal is on its way, and it has ended:
 *
 * - The sender and everybody who was rung know, and no alarm or deadline remains. After a recall, no notice
 *   is queued.
 *
 * No signal is on its way, and it is open:
 *
 * - A deadline is running, or the last resort has been called and the alarm is on.
 * - No time passes in a round in which nobody can answer.
 * - Everybody whose turn has come, and who can answer, has the text on their phone or queued for it. A new
 *   phone has at least a notice, once the wait for a resend is over.
 * - For somebody who has only a notice, the nurse and everybody who had the text have been asked to pass it
 *   on. The laboratory is never asked.
 *
 * A member who joins a vacant team just as its shard's report is on the way does not hold the next step back.
 * They still get the page. */
#include "tests/explore/oracle.h"

#include <string.h>

#include "base/error.h"

/* Those whose turn it is, or would be, in this round. */
static unsigned round_people(const struct world *world, uint32_t round)
{
    if (round == 0) {
        return BIT(world->holder) & ~BIT(NOBODY);
    }
    if (strcmp(round_addresses[round], TEAM) == 0) {
        return world->members;
    }
    return BIT(person_named(round_addresses[round]));
}

static unsigned can_answer(const struct world *world, uint32_t round)
{
    return round_people(world, round) & ~(unsigned)(world->left | world->history.passed);
}

/* From feature level 6, a STAT does not wait in its first round for a holder who has only a notice. */
static bool holder_cannot_read(const struct world *world)
{
    if (scenario->head.rules == &wp_page_rules_level_4 || world->history.rounds > 0 ||
        world->holder == NOBODY || has_key_part(world, world->holder)) {
        return false;
    }
    unsigned has = world->queued[world->holder] | world->stored[world->holder];
    return has && !(has & HAS_TEXT);
}

/* Those whose phone has stored the text, as far as the home can know of their shard. */
static unsigned text_holders(const struct world *world)
{
    unsigned holders = 0;
    for (enum person person = 0; person < PEOPLE; person++) {
        if (world->stored[person] & HAS_TEXT && (person_shard(person) == HOME || !world->inbox[HOME].count)) {
            holders |= BIT(person);
        }
    }
    return holders;
}

static void lack_observe(struct world *world)
{
    struct history *history = &world->history;
    unsigned able = 0;
    if (holder_cannot_read(world)) {
        history->steady = 0;
    }
    for (uint32_t round = 0; round <= history->rounds; round++) {
        able |= can_answer(world, round);
    }
    for (enum person person = 0; person < PEOPLE; person++) {
        unsigned has = world->queued[person] | world->stored[person];
        if (has && !(has & HAS_TEXT) && able & ~history->lacking & BIT(person)) {
            history->lacking |= BIT(person);
            history->unasked[person] = (uint8_t)text_holders(world);
        }
        history->unasked[person] &= ~world->left;
    }
}

static void request_check(struct world *world, const char *user, enum person lacking)
{
    struct history *history = &world->history;
    bool can_open = has_key_part(world, lacking) && !(history->unopened & BIT(lacking));
    require((history->rung & BIT(lacking) && !can_open) || history->lacks_link & BIT(lacking),
        "the text is requested for somebody who was not rung, or has a key part that opens");
    if (strcmp(user, scenario->head.sender) == 0) {
        require(!scenario->head.from_system, "an integration is asked to pass its text on");
        return;
    }
    require((history->rung | history->given | history->entitled) & BIT(person_named(user)),
        "somebody is asked for a text that they never got");
    if (lacking != SENDER) {
        history->unasked[lacking] &= ~BIT(person_named(user));
    }
}

static void stat_observe(struct world *world)
{
    struct history *history = &world->history;
    for (uint32_t round = 0; round <= history->rounds; round++) {
        history->turn_came |= round_people(world, round);
    }
    /* A hand-over must not open a gap. But the home cannot know of a member who is just joining elsewhere. */
    unsigned able = can_answer(world, history->rounds);
    if (history->rounds > 0 || !able) {
        history->steady &= able;
    }
    lack_observe(world);
}

static void stat_round(struct world *world, const char *address)
{
    struct history *history = &world->history;
    if (history->rounds + 1U == ROUNDS || strcmp(address, round_addresses[history->rounds + 1]) != 0) {
        require(false, "a step fires out of order");
        return;
    }
    require(!history->sender_saw_end, "a step fires after the sender has read that the STAT has ended");
    require(history->sender_saw_overdue, "a step fires, and the sender does not read that it is overdue");
    uint64_t due_ms = history->round_ms + UINT64_C(1000) * round_wait_s(history->rounds);
    bool catches_up = history->rounds < history->earlier_rounds;
    require(world->now_ms >= due_ms || !history->steady || catches_up,
        "a step fires early, while somebody can answer");
    require(world->now_ms <= due_ms + LATE_MS_MAX, "a step fires late");
    history->rounds++;
    history->round_ms = world->now_ms;
    if (history->rounds == history->earlier_rounds) {
        history->round_ms = history->earlier_round_ms;
    }
    history->steady = UINT8_MAX;
    stat_observe(world);
}

static void stat_queued(struct world *world, enum person person, unsigned content)
{
    (void)content;
    require(world->history.turn_came & BIT(person), "somebody gets it before their turn");
    require(!(world->left & BIT(person)), "somebody who has left gets it");
    world->history.rung |= BIT(person);
    world->history.silenced &= ~BIT(person);
    lack_observe(world);
}

/* Whether the receipt says that the STAT has ended. It must then be true. */
static bool end_check(const struct history *history, Wp__ReceiptState state, const char *name, int error)
{
    if (error == WP_E_CLOSED) {
        require(history->closed_by_sender, "it is called closed by its sender, who has not asked");
        return true;
    }
    if (error) {
        return false;
    }
    switch (state) {
    case WP__RECEIPT_STATE__ACKNOWLEDGED:
    case WP__RECEIPT_STATE__ACKNOWLEDGED_COVER:
        require(history->readers & BIT(person_named(name)),
            "it is called acknowledged by somebody who did not read it");
        return true;
    case WP__RECEIPT_STATE__CLOSED_ROLE:
        require(history->closed, "it is called closed, and no operator has asked");
        return true;
    case WP__RECEIPT_STATE__RECALLED:
    case WP__RECEIPT_STATE__CANCELLED:
        require(history->recalled, "it is called recalled, and its sender has not asked");
        return true;
    default:
        require(state != WP__RECEIPT_STATE__ACKNOWLEDGED_DELIVERY, "a delivery settles a STAT for people");
        return false;
    }
}

static void stat_receipt(
    struct world *world, const char *user, Wp__ReceiptState state, const char *name, int error)
{
    struct history *history = &world->history;
    bool ends = end_check(history, state, name, error);
    if (state == WP__RECEIPT_STATE__DECLINED || error == WP_E_UNREADABLE) {
        require(
            history->passed & BIT(person_named(name)), "somebody is said to have passed it on, and has not");
    }
    if (state == WP__RECEIPT_STATE__WANTED) {
        request_check(world, user, person_named(name));
    }
    if (strcmp(user, scenario->head.sender) != 0) {
        history->silenced |= (unsigned)ends << person_named(user);
        return;
    }
    history->sender_saw_end |= ends;
    if (state == WP__RECEIPT_STATE__WANTED || state == WP__RECEIPT_STATE__RESEND) {
        history->sender_asked |= BIT(person_named(name));
    }
    if (state == WP__RECEIPT_STATE__OVERDUE_ROLE) {
        require(!history->sender_saw_overdue, "the sender reads twice that it is overdue");
        require(!history->sender_saw_end, "the sender reads that it is overdue after it has ended");
        history->sender_saw_overdue = true;
    }
}

static void stat_idle(const struct world *world)
{
    uint32_t round = world->history.rounds;
    if (stat_has_ended(&world->history)) {
        return;
    }
    require(round + 1 == ROUNDS || can_answer(world, round), "it waits, although nobody can answer");
    require(round >= world->history.earlier_rounds, "a replacement has lost its place in the chain");
}

/* Each of these people must have it on their present phone, or queued for it. */
static void reach_check(const struct world *world, unsigned people, bool resends)
{
    for (enum person person = 0; person < PEOPLE; person++) {
        unsigned has = world->queued[person] | world->stored[person];
        if (!(people & BIT(person))) {
            continue;
        }
        if (has_key_part(world, person)) {
            require(has & HAS_TEXT, "it is open, and somebody whose turn has come lacks its text");
        } else {
            require(has || resends, "it is open, and somebody whose turn has come lacks even a notice");
        }
    }
}

static void stat_at_rest(struct world *world, struct rest rest)
{
    const struct history *history = &world->history;
    bool alarm = wp_page_overdue(world->pages[HOME]->state);
    for (enum person person = 0; history->recalled && person < PEOPLE; person++) {
        require(!(world->queued[person] & HAS_NOTICE), "it is recalled, and a notice of it stays queued");
    }
    for (enum person person = 0; !history->recalled && person < PEOPLE; person++) {
        bool has_earlier = world->earlier.stored[person] & HAS_TEXT || world->earlier.forwarded & BIT(person);
        require(!has_earlier || (world->queued[person] | world->stored[person]) & HAS_TEXT,
            "somebody has the earlier text, and does not get the correction");
    }
    if (stat_has_ended(history)) {
        require(history->sender_saw_end, "it has ended, and the sender does not know");
        require(!(history->rung & ~history->silenced), "it has ended, and somebody's phone goes on ringing");
        require(
            !alarm && (!rest.waits || may_owe(history)), "it has ended, and its alarm or a deadline stays");
        return;
    }
    require(alarm == history->sender_saw_overdue, "the sender and the alarm disagree");
    require(
        rest.waits || (alarm && history->rounds + 1U == ROUNDS), "it stands still before the last resort");
    require(!holder_cannot_read(world) || rest.resends || rest.is_due,
        "it waits for a holder who has only a notice");
    for (uint32_t round = 0; round <= history->rounds; round++) {
        reach_check(world, can_answer(world, round), rest.resends);
    }
    require(scenario->head.from_system || !(history->lacking & ~history->sender_asked),
        "somebody has only a notice, and the sender is not asked for the text");
    for (enum person person = 0; person < PEOPLE; person++) {
        require(
            !history->unasked[person], "somebody has only a notice, and a reader is not asked for the text");
    }
}

const struct oracle stat_oracle = {
    stat_observe, stat_round, stat_queued, stat_receipt, stat_idle, stat_at_rest};
