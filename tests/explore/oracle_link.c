/* The oracle of linked messages knows who was given the page, who wrote and opened what, what was queued, and
 * the receipts. Of the page it learns only what the RPC "page" would tell each person.
 *
 * The requirements are:
 *
 * - Whoever has the page is admitted to the list and is on it. They have each message or a notice, and for a
 *   notice the writer was asked.
 * - Nobody gets a message without the page, as after an undone forward. Everybody who got a recalled message
 *   is told.
 * - The nurse is warned of a follow-up that no taker has opened in time, and not of one that all have
 *   opened. */
#include "router/page/people.h"
#include "tests/explore/oracle.h"

void link_oracle_queued(struct world *world, uint32_t number, enum person person, bool has_text)
{
    struct history *history = &world->history;
    struct link *link = &history->links[number];
    require((history->given | history->entitled | history->takers | BIT(SENDER)) & BIT(person),
        "somebody gets a message without having the page");
    require(!link->recall_is_known, "somebody gets a message that was recalled");
    history->lacks_link |= (unsigned)!has_text << person;
    if (!has_text && !(link->has & BIT(person))) {
        link->unasked |= BIT(person);
    }
    link->has |= BIT(person);
    link->released |= BIT(person);
}

void link_oracle_recalled(struct world *world, uint32_t number, enum person person)
{
    struct link *link = &world->history.links[number];
    require(link->is_recalled, "a message is called recalled, and its writer has not asked");
    link->released &= ~BIT(person);
}

void link_oracle_warned(struct world *world, uint32_t number)
{
    const struct history *history = &world->history;
    struct link *link = &world->history.links[number];
    require(link->writer == SENDER && !link->is_recalled && !link->has_warned,
        "the sender is warned of a follow-up that is not owed");
    require(
        age_ms(world) >= link->sent_ms + URGENT_WAIT_S * 1000, "the sender is warned early of a follow-up");
    require(!link->known_opened || history->takers & ~link->known_opened,
        "the sender is warned of a follow-up that was opened");
    link->has_warned = true;
}

static void link_receipt(
    struct world *world, const char *user, Wp__ReceiptState state, const char *name, int error)
{
    struct history *history = &world->history;
    (void)error;
    if (state == WP__RECEIPT_STATE__RESEND) {
        history->given |= BIT(person_named(name));
    }
    for (uint32_t i = 0; state == WP__RECEIPT_STATE__WANTED && i < history->link_count; i++) {
        if (history->links[i].writer == person_named(user)) {
            history->links[i].unasked &= ~BIT(person_named(name));
        }
    }
}

static void follow_up_check(const struct world *world, struct link *link, struct rest rest)
{
    const struct history *history = &world->history;
    link->known_opened = link->surely_opened;
    if (age_ms(world) < link->sent_ms + URGENT_WAIT_S * 1000) {
        link->was_taken = history->takers != 0;
        require(rest.waits, "a follow-up has no deadline");
        return;
    }
    unsigned opened = link->opened;
    if (link->was_taken) {
        opened &= history->takers;
    } else if (is_stat()) {
        return; /* The escalation looks for a taker. */
    }
    require(
        opened || link->has_warned || rest.is_due, "a follow-up is unopened, and the sender is not warned");
}

static void list_check(const struct world *world, unsigned people)
{
    const struct wp_page *page = world->pages[HOME];
    const struct wp_page_world view = world_view(world, HOME);
    for (enum person person = 0; person < PEOPLE; person++) {
        const char *name = person_name(person);
        if (people & BIT(person)) {
            require(
                wp_page_admits(page, &view, name), "somebody has the page, and is not admitted to its list");
            require(wp_page_is_listed(page, &view, wp_page_list_find(&page->list, name)),
                "somebody has the page, and is not on its list");
        }
    }
}

static void link_at_rest(struct world *world, struct rest rest)
{
    struct history *history = &world->history;
    unsigned people = having(world->queued, UINT8_MAX) | having(world->stored, UINT8_MAX) | world->forwarded;
    list_check(world, people);
    for (uint32_t i = 0; i < history->link_count; i++) {
        struct link *link = &history->links[i];
        link->recall_is_known = link->is_recalled;
        if (link->is_recalled) {
            require(!(link->released & ~world->left),
                "a message is recalled, and somebody who got it is not told");
            continue;
        }
        require(!(people & ~link->has & ~BIT(link->writer)),
            "somebody has the page, and lacks one of its messages");
        require(!(people & link->unasked),
            "somebody has only a notice of a message, and its writer is not asked");
        if (link->writer == SENDER && !history->recalled) {
            follow_up_check(world, link, rest);
        }
    }
}

const struct oracle link_oracle = {.receipt = link_receipt, .at_rest = link_at_rest};
