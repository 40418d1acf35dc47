/* The oracle of the laboratory's urgent page. It knows what was queued for each phone and what that has
 * fetched, the laboratory's receipts, and the rounds in the operator's trace. */
#include <string.h>

#include "base/error.h"
#include "tests/explore/oracle.h"

/* A person can see to the page with its text, or with a notice that says that it has reached nobody. */
#define USEFUL (HAS_TEXT | HAS_REROUTE)

static unsigned having(const uint8_t contents[PEOPLE], unsigned content)
{
    unsigned people = 0;
    for (enum person person = 0; person < PEOPLE; person++) {
        people |= (unsigned)((contents[person] & content) != 0) << person;
    }
    return people;
}

static void urgent_observe(struct world *world)
{
    world->history.readers |= having(world->stored, USEFUL);
    world->history.told |= having(world->stored, USEFUL | HAS_CORRECTION);
    world->history.was_passed_on |= having(world->stored, HAS_REROUTE) != 0;
    world->history.steady &= having(world->queued, USEFUL) | having(world->stored, USEFUL);
}

/* A correction must also reach whoever acknowledged the earlier text, or somebody in their place. */
static bool is_reached(const struct history *history)
{
    return history->was_passed_on || (history->readers && !(history->owner & ~history->told));
}

static void urgent_round(struct world *world, const char *address)
{
    struct history *history = &world->history;
    uint64_t due_ms = history->round_ms + UINT64_C(1000) * scenario->wait_s[history->rounds];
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
    if (content & USEFUL) {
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
    require(having(world->queued, USEFUL) || (history->readers && history->owner),
        "it waits, although no phone can fetch it");
}

static void urgent_at_rest(struct world *world, bool waits, bool resends)
{
    struct history *history = &world->history;
    (void)resends;
    urgent_observe(world);
    history->reached_at_rest = is_reached(history);
    if (history->recalled) {
        require(!having(world->queued, UINT8_MAX), "it is cancelled, and something of it stays queued");
    }
    if (is_reached(history) || history->recalled) {
        require(!waits, "it has ended, and a deadline stays");
        return;
    }
    require(waits || history->rounds + 1U == ROUNDS, "nobody has it, and it stands still");
    require(waits || history->rounds + 1U < ROUNDS || having(world->queued, HAS_REROUTE) ||
                world->left & BIT(DESK) || world->now_ms > history->round_ms,
        "it is given up before the last resort has been told");
    require(waits || history->final_rounds, "the sender gets no final receipt");
    require(world->now_ms < history->sent_ms + UINT64_C(1000) * scenario->wait_s[0] + LATE_MS_MAX ||
                history->sender_saw_overdue,
        "no phone has taken it in time, and the sender does not know");
}

const struct oracle urgent_oracle = {
    urgent_observe, urgent_round, urgent_queued, urgent_receipt, urgent_idle, urgent_at_rest};
