/* The oracle of forwards knows who forwarded, took, declined and undid, and the receipts. That a forward
 * never postpones an escalation is checked by the oracle of the STAT, for which a reader has no turn.
 *
 * The requirements are:
 *
 * - A forward is taken, declined, undone or overtaken, or returns to the forwarder and the nurse: once, at
 *   its deadline.
 * - If the forwarder of an urgent page has left, somebody else is told. When a STAT ends, the readers of its
 *   forwards are told. */
#include "tests/explore/oracle.h"

static uint32_t wait_ms(void)
{
    return round_wait_s(ROUNDS - 1) * 1000;
}

static void forward_receipt(
    struct world *world, const char *user, Wp__ReceiptState state, const char *name, int error)
{
    (void)error;
    if (state != WP__RECEIPT_STATE__RETURNED) {
        return;
    }
    enum person reader = person_named(name), warned = person_named(user);
    struct forward *forward = &world->history.forwards[reader];
    require(forward->exists && (warned == forward->by || (warned == SENDER && !scenario->head.from_system)),
        "a forward comes back to somebody whom it does not concern");
    require(!(forward->warned & BIT(warned)), "a forward comes back twice");
    require(age_ms(world) >= forward->sent_ms + wait_ms(), "a forward comes back early");
    require(!forward->known_ends, "a forward comes back, although it has ended");
    forward->warned |= BIT(warned);
    if (world->left & BIT(warned) && !is_stat()) {
        world->history.stranded |= BIT(reader);
    }
}

void forward_oracle_informed(struct world *world, enum person reader)
{
    require(world->left & BIT(world->history.forwards[reader].by),
        "a forwarder is said to have no device, and has");
    world->history.stranded &= ~BIT(reader);
}

static void forward_check(struct world *world, enum person reader, struct rest rest)
{
    struct history *history = &world->history;
    struct forward *forward = &history->forwards[reader];
    bool has_ended = is_stat() && stat_has_ended(history);
    if (!forward->is_known) {
        forward->is_known = true;
        forward->known_ms = age_ms(world);
        forward->was_open = is_stat() && !has_ended;
        /* The STAT's end may have come before or after the forward. */
        forward->ends |= FORWARD_OVERTAKEN * has_ended;
    }
    if (history->recalled || (forward->was_open && has_ended)) {
        forward->ends |= FORWARD_OVERTAKEN;
        forward->sure_ends |= FORWARD_OVERTAKEN;
    }
    forward->known_ends = forward->sure_ends;
    if (forward->ends & FORWARD_UNDONE) {
        history->entitled &= ~BIT(reader);
    }
    if (rest.is_due) {
        return;
    }
    if (forward->was_open && has_ended && !(forward->ends & (FORWARD_UNDONE | FORWARD_DECLINED))) {
        require(history->silenced & BIT(reader),
            "it has ended, and the phone of a forward's reader goes on ringing");
    }
    unsigned concerned = BIT(forward->by) | (unsigned)!scenario->head.from_system << SENDER;
    bool has_time = rest.waits && age_ms(world) < forward->known_ms + wait_ms();
    require(
        forward->ends || forward->warned == concerned || has_time, "a forward is neither taken nor returned");
}

static void forward_at_rest(struct world *world, struct rest rest)
{
    require(!world->history.stranded || world->left & BIT(DESK),
        "a forward returns to somebody who has left, and nobody else is told");
    for (enum person reader = 0; reader < PEOPLE; reader++) {
        if (world->history.forwards[reader].exists) {
            forward_check(world, reader, rest);
        }
    }
}

const struct oracle forward_oracle = {.receipt = forward_receipt, .at_rest = forward_at_rest};
