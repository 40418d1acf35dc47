/* The oracle of the laboratory's urgent page. It knows what was queued for each phone and what that has
 * fetched, the laboratory's receipts, and the rounds in the operator's trace.
 *
 * The page follows its path in order until a phone has it, and never waits where no phone can fetch it. Its
 * sender is told once that it is delayed, and gets final receipts for only one round. It then goes further
 * only as a correction, until everybody who saw the earlier text has opened it, or somebody to whom it was
 * passed on. At feature level 4, storing it is enough. */
#include <string.h>

#include "base/error.h"
#include "tests/explore/oracle.h"

/* A person can see to the page with its text, or with a notice that says that it has reached nobody. */
static unsigned useful(void)
{
    if (scenario->head.awaits_opening) {
        return HAS_ANY_TEXT | HAS_REROUTE;
    }
    return HAS_TEXT | HAS_REROUTE;
}

static void deliveries_observe(struct world *world)
{
    struct history *history = &world->history;
    history->sure_readers = history->readers |= having(world->stored, useful());
    history->told |= having(world->stored, useful() | HAS_CORRECTION);
    history->surely_passed_on = history->was_passed_on |= having(world->stored, HAS_REROUTE) != 0;
}

/* A phone counts only in its owner's turn, and a correction only when it is opened. Devices report no opening
 * of a mere notice. */
static void openings_observe(struct world *world)
{
    struct history *history = &world->history;
    unsigned stored = having(world->stored, useful()), rerouted = having(world->stored, HAS_REROUTE);
    unsigned stand_ins =
        (world->history.opened & history->covers) | (rerouted & ~having(world->stored, HAS_ANY_TEXT));
    history->readers |= stored & turn_possible(world);
    if (is_at_rest(world)) {
        history->sure_readers |= (stored & turn_sure(world)) | rerouted;
    }
    history->told |= world->history.opened | stand_ins;
    history->was_passed_on |= stand_ins != 0;
    history->surely_passed_on |= (stand_ins & history->sure_covers) != 0;
    history->steady &= turn_sure(world) | history->covers;
}

static void urgent_observe(struct world *world)
{
    if (scenario->head.awaits_opening) {
        openings_observe(world);
    } else {
        deliveries_observe(world);
    }
    if (scenario->head.rules->keeps_status && world->history.rounds == 1) {
        world->history.steady &= world->members; /* Leaving the covering team ends one's turn. */
    }
    world->history.steady &= having(world->queued, useful()) | having(world->stored, useful());
}

/* A correction must also reach whoever has seen the earlier text, or somebody in their place. */
static bool is_reached(const struct history *history, bool was_passed_on, unsigned readers)
{
    return was_passed_on || (readers && !(history->owner & ~history->told));
}

static void urgent_round(struct world *world, const char *address)
{
    struct history *history = &world->history;
    uint64_t due_ms = history->round_ms + UINT64_C(1000) * round_wait_s(history->rounds);
    urgent_observe(world);
    require(history->rounds + 1U < ROUNDS && strcmp(address, round_addresses[history->rounds + 1]) == 0,
        "the page leaves its path");
    require(world->now_ms >= due_ms || !history->steady || history->had_outage,
        "it moves on early, while a phone can still fetch it");
    require(world->now_ms <= due_ms + LATE_MS_MAX || history->had_outage, "it moves on late");
    require(!history->reached_at_rest, "it moves on, although a person has it");
    history->rounds++;
    history->round_ms = world->now_ms;
    history->steady = 0;
}

/* The sender gets a final receipt for each person who is queued the message itself. */
static void final_receipt(struct history *history)
{
    require(!history->final_rounds || history->final_rounds == BIT(history->rounds),
        "the sender gets final receipts for two rounds");
    history->final_rounds |= BIT(history->rounds);
}

static void urgent_queued(struct world *world, enum person person, unsigned content)
{
    require(!(world->left & BIT(person)), "somebody who has left gets it");
    require(content & (HAS_TEXT | HAS_CORRECTION) || !has_key_part(world, person) || world->history.readers ||
                world->history.recalled || world->history.had_outage,
        "somebody who has a key part gets no text");
    if (content & HAS_MESSAGE) {
        final_receipt(&world->history);
    }
    /* A new holder who gets it in a later round does not keep that round open. */
    if (content & (HAS_MESSAGE | HAS_REROUTE) || (content & HAS_TEXT && world->history.rounds == 0)) {
        world->history.steady |= BIT(person);
    }
}

static void urgent_receipt(
    struct world *world, const char *user, Wp__ReceiptState state, const char *name, int error)
{
    struct history *history = &world->history;
    (void)error;
    (void)name;
    if (strcmp(user, scenario->head.sender) != 0) {
        return;
    }
    if (state == WP__RECEIPT_STATE__REFUSED) {
        final_receipt(history);
    }
    if (state == WP__RECEIPT_STATE__DELAYED) {
        require(!history->sender_saw_overdue, "the sender reads twice that it is delayed");
        require(!history->reached_at_rest, "the sender reads that it is delayed, although a person has it");
        history->sender_saw_overdue = true;
    }
}

static void urgent_idle(const struct world *world)
{
    const struct history *history = &world->history;
    require(having(world->queued, useful()) ||
                (history->readers && (history->owner || scenario->head.awaits_opening)),
        "it waits, although no phone can fetch it");
}

static void urgent_at_rest(struct world *world, struct rest rest)
{
    struct history *history = &world->history;
    bool waits = rest.waits;
    urgent_observe(world);
    history->reached_at_rest = is_reached(history, history->surely_passed_on, history->sure_readers);
    if (history->recalled) {
        require(!having(world->queued, UINT8_MAX), "it is cancelled, and something of it stays queued");
    }
    if (history->reached_at_rest || history->recalled) {
        /* A page that an owner has reopened after 12 hours ends with a timer that is due at once. */
        bool is_ending = rest.is_due && age_ms(world) >= WP_PAGE_FOLLOW_MS;
        require(!waits || is_ending || may_owe(history), "it has ended, and a deadline stays");
        return;
    }
    if (is_reached(history, history->was_passed_on, history->readers)) {
        return;
    }
    require(waits || history->rounds + 1U == ROUNDS, "nobody has it, and it stands still");
    require(waits || history->rounds + 1U < ROUNDS || having(world->queued, HAS_REROUTE) ||
                world->left & BIT(DESK) || world->now_ms > history->round_ms,
        "it is given up before the last resort has been told");
    require(waits || history->final_rounds, "the sender gets no final receipt");
    require(world->now_ms < history->sent_ms + UINT64_C(1000) * round_wait_s(0) + LATE_MS_MAX ||
                history->sender_saw_overdue || (history->had_outage && rest.is_due),
        "no phone has taken it in time, and the sender does not know");
}

const struct oracle urgent_oracle = {
    urgent_observe, urgent_round, urgent_queued, urgent_receipt, urgent_idle, urgent_at_rest};
