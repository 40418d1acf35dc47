/* The oracles of opening: an urgent page waits for a person, and not for a phone, and so does a STAT's
 * correction. They know who held the role, what phones stored, what people opened, and the receipts.
 *
 * A shard learns late that a turn is over. What the cluster must do therefore follows from those whose turn
 * it certainly is, and what the cluster may do from those whose turn it may seem to be.
 *
 * The requirements are:
 *
 * - Until somebody opens an urgent page in their turn, it has been given to the present holder, unless its
 *   path has ended and the sender has a refusal.
 * - After that, nobody else gets it, except that a nurse's page follows its role until it is answered.
 * - The nurse is warned by the deadline, and reads "unopened" if a phone has stored it. She reads "delayed"
 *   only if none has, and nothing once it is opened.
 * - No second holder or round gives the sender a final receipt. The laboratory never reads "unopened".
 * - The last resort is told if a taker of a STAT does not open its correction, and only then. */
#include "base/error.h"
#include "tests/explore/oracle.h"

#define URGENT_WAIT_MS (URGENT_WAIT_S * UINT64_C(1000))

static void opening_observe(struct world *world)
{
    struct history *history = &world->history;
    history->holders |= BIT(world->holder) & ~BIT(NOBODY);
    if (scenario->head.rules->keeps_status) { /* Leaving the covering team ends one's turn. */
        history->sure_covers &= world->members | ~(BIT(CAL) | BIT(DEE));
    }
    /* Devices report no opening of a cover's mere notice, so the delivery counts. */
    unsigned notified = having(world->stored, HAS_REROUTE) & ~having(world->stored, HAS_ANY_TEXT);
    history->may_be_opened |= (history->opened & turn_possible(world)) || notified;
}

/* The laboratory's rounds are judged by the oracle of its urgent page. */
static void opening_round(struct world *world, const char *address)
{
    (void)address;
    if (!scenario->head.from_system) {
        require(!world->history.stored_at_rest, "a person's page moves on, although a phone has it");
        world->history.rounds++;
    }
}

static void opening_queued(struct world *world, enum person person, unsigned content)
{
    struct history *history = &world->history;
    static const uint8_t first_rounds[PEOPLE] = {[ANN] = ROUNDS, [CAL] = 1, [DEE] = 1, [BOB] = 2, [DESK] = 3};
    if (history->rounds >= first_rounds[person] && !(content & HAS_CORRECTION)) {
        history->covers |= BIT(person);
    }
    if (content & (HAS_REROUTE | HAS_MESSAGE)) {
        history->sure_covers |= history->covers & ~history->given & BIT(person);
    }
    bool follows_role = !scenario->head.from_system && history->holders & BIT(person);
    require(!history->opened_at_rest || history->owner || history->was_replaced || follows_role,
        "somebody gets it after it was opened");
    require(content & HAS_CORRECTION || history->was_replaced || history->owner ||
                turn_possible(world) & BIT(person),
        "somebody gets it whose turn it is not");
    if (content & HAS_MESSAGE) {
        require(!history->final_rounds || history->final_rounds == BIT(history->rounds),
            "the sender gets final receipts for two rounds");
        require(history->rounds > 0 || !history->rung, "the sender gets final receipts for two holders");
        history->final_rounds |= BIT(history->rounds);
        history->rung |= BIT(person);
    }
}

static void opening_receipt(
    struct world *world, const char *user, Wp__ReceiptState state, const char *name, int error)
{
    struct history *history = &world->history;
    (void)error;
    if (person_named(user) != SENDER) {
        return;
    }
    if (state == WP__RECEIPT_STATE__RESEND) {
        history->given |= BIT(person_named(name));
    }
    history->sender_saw_refusal |= state == WP__RECEIPT_STATE__REFUSED;
    if (state == WP__RECEIPT_STATE__DELAYED && !scenario->head.from_system) {
        require(!history->sender_saw_overdue, "the sender reads twice that it is delayed");
        require(!history->stored_at_rest, "the sender reads that it is delayed, although a phone has it");
        history->sender_saw_overdue = true;
    }
    if (state == WP__RECEIPT_STATE__UNOPENED) {
        require(!scenario->head.from_system, "an integration is told that its page is unopened");
        require(!history->sender_saw_unopened, "the sender reads twice that it is unopened");
        require(age_ms(world) >= URGENT_WAIT_MS, "the sender reads early that it is unopened");
        require(
            !history->opened_at_rest && !history->recalled, "the sender is warned of a page that has ended");
        history->sender_saw_unopened = true;
    }
}

static void warning_check(const struct world *world, struct rest rest)
{
    const struct history *history = &world->history;
    bool is_warned =
        history->sender_saw_unopened || history->sender_saw_overdue || history->sender_saw_refusal;
    require(is_warned || rest.is_due || (rest.waits && age_ms(world) <= URGENT_WAIT_MS + LATE_MS_MAX),
        "nobody has opened it, and the sender is not warned in time");
    require(history->sender_saw_unopened || !history->stored_at_rest || rest.waits,
        "it is only stored, and the sender never reads that it is unopened");
}

static void opening_at_rest(struct world *world, struct rest rest)
{
    struct history *history = &world->history;
    if (age_ms(world) >= WP_PAGE_FOLLOW_MS) {
        return;
    }
    history->opened_at_rest |= (history->opened & turn_sure(world) & ~world->left) != 0;
    history->stored_at_rest |= (having(world->stored, HAS_TEXT) & turn_sure(world)) != 0;
    if (world->holder != NOBODY) {
        history->holders = (uint8_t)BIT(world->holder);
    }
    if (history->may_be_opened || history->recalled) {
        return;
    }
    bool is_given_up = history->rounds + 1U == ROUNDS && !rest.waits && history->sender_saw_refusal;
    if (world->holder != NOBODY && !(world->left & BIT(world->holder)) && !is_given_up && !rest.is_due) {
        require(history->given & BIT(world->holder), "nobody has opened it, and it is not with the holder");
    }
    if (scenario->head.warns_sender) {
        warning_check(world, rest);
    }
}

const struct oracle opening_oracle = {
    opening_observe, opening_round, opening_queued, opening_receipt, .at_rest = opening_at_rest};

void owner_oracle_informed(struct world *world, enum person person, enum person owner)
{
    struct history *history = &world->history;
    require(history->owner & BIT(owner),
        "somebody is said to have missed a correction, and took no earlier text");
    require(!(history->known_opened & BIT(owner)),
        "somebody is said to have missed a correction that they opened");
    history->informed |= BIT(person);
}

static void owner_at_rest(struct world *world, struct rest rest)
{
    struct history *history = &world->history;
    if (!history->was_replaced) {
        return;
    }
    history->known_opened |= history->opened;
    if (history->owner & ~history->known_opened && stat_has_ended(history) && !history->recalled &&
        !rest.waits) {
        require((history->informed | world->left) & BIT(DESK),
            "a taker has not opened the correction, and the last resort is not told");
    }
}

const struct oracle owner_oracle = {.at_rest = owner_at_rest};
