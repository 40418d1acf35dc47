/* The oracle of a nurse's urgent page under the policy urgent_climbs. It knows what was queued for each
 * phone, who took or declined the page, the nurse's receipts, and the rounds in the operator's trace.
 *
 * The requirements are:
 *
 * - Until somebody takes it, the page reaches each step in time, and sooner only if nobody is asked. It
 *   reaches the last resort only if it was never queued.
 * - The nurse is warned by the first deadline, and gets final receipts for one round. There is no alarm. */
#include <string.h>

#include "tests/explore/oracle.h"

#define URGENT_WAIT_MS (URGENT_WAIT_S * UINT64_C(1000))
#define LAST_COVER 2U /* The round of the role's last step. */

/* Those who are at the address of the present round, and have neither declined nor left. */
static unsigned askable(const struct world *world)
{
    const unsigned staff[ROUNDS] = {BIT(world->holder) & ~BIT(NOBODY), world->members, BIT(BOB), BIT(DESK)};
    return staff[world->history.rounds] & ~world->history.passed & ~world->left;
}

static void climb_observe(struct world *world)
{
    struct history *history = &world->history;
    history->steady &= askable(world);
    history->turn_came &= askable(world);
}

static void climb_round(struct world *world, const char *address)
{
    struct history *history = &world->history;
    uint64_t due_ms = history->round_ms + URGENT_WAIT_MS;
    require(history->rounds + 1U < ROUNDS && strcmp(address, round_addresses[history->rounds + 1]) == 0,
        "the page leaves its path");
    require(history->rounds < LAST_COVER || !history->final_rounds, "it climbs to the last resort");
    require(world->now_ms >= due_ms || !history->steady || !history->final_rounds,
        "it climbs early, although somebody is asked");
    require(world->now_ms <= due_ms + LATE_MS_MAX || history->had_outage, "it climbs late");
    require(!history->reached_at_rest && !history->recalled, "it climbs after its end");
    if (oracle_breach) {
        return;
    }
    history->rounds++;
    history->round_ms = world->now_ms;
    history->steady = 0;
    history->turn_came = (uint8_t)askable(world);
}

static void climb_queued(struct world *world, enum person person, unsigned content)
{
    struct history *history = &world->history;
    require(!history->reached_at_rest, "somebody gets it after it was taken");
    require(person != DESK || history->rounds > LAST_COVER, "the last resort gets it out of turn");
    require(content & HAS_TEXT || !has_key_part(world, person) || history->takers || history->recalled,
        "a cover who has a key part gets no text");
    if (content & HAS_MESSAGE) {
        require(!history->final_rounds || history->final_rounds == BIT(history->rounds),
            "the sender gets final receipts for two rounds");
        history->final_rounds |= BIT(history->rounds);
    }
}

static void climb_receipt(
    struct world *world, const char *user, Wp__ReceiptState state, const char *name, int error)
{
    struct history *history = &world->history;
    (void)error;
    require(state != WP__RECEIPT_STATE__OVERDUE_ROLE, "it raises the alarm");
    if (person_named(user) != SENDER) {
        return;
    }
    if (state == WP__RECEIPT_STATE__RESEND) {
        history->given |= BIT(person_named(name));
    }
    history->sender_saw_refusal |= state == WP__RECEIPT_STATE__REFUSED;
    if (state == WP__RECEIPT_STATE__UNOPENED || state == WP__RECEIPT_STATE__DELAYED) {
        require(age_ms(world) >= URGENT_WAIT_MS || !history->final_rounds, "the sender is warned early");
        require(!history->reached_at_rest && !history->recalled, "the sender is warned after its end");
        history->sender_saw_unopened = true;
    }
}

static void untaken_check(const struct world *world, struct rest rest)
{
    const struct history *history = &world->history;
    require(!(history->turn_came & ~history->given), "a cover does not get it");
    require(history->sender_saw_unopened || history->sender_saw_refusal ||
                (rest.waits && age_ms(world) <= URGENT_WAIT_MS + LATE_MS_MAX),
        "nobody has taken it, and the sender is not warned in time");
    if (history->rounds >= LAST_COVER) {
        return;
    }
    require(rest.waits, "nobody has taken it, and it stands still before the last cover");
    bool has_decliner = history->passed && !((history->given | world->forwarded) & ~history->passed);
    require(!has_decliner || history->entitled, "everybody has said Can't, and it waits");
}

static void climb_at_rest(struct world *world, struct rest rest)
{
    struct history *history = &world->history;
    if (!history->final_rounds || age_ms(world) >= WP_PAGE_FOLLOW_MS) {
        return;
    }
    history->reached_at_rest |= history->takers != 0;
    if (history->reached_at_rest || history->recalled) {
        require(!rest.waits || may_owe(history), "it has ended, and a deadline stays");
    } else if (!rest.is_due) {
        history->steady =
            (uint8_t)(askable(world) & (having(world->queued, UINT8_MAX) | having(world->stored, UINT8_MAX)));
        untaken_check(world, rest);
    }
}

const struct oracle climb_oracle = {
    climb_observe, climb_round, climb_queued, climb_receipt, .at_rest = climb_at_rest};
