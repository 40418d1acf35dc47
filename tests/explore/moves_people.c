/* What devices do with a page and its messages. A forward's text and a reply's direct copy go from device to
 * device, and arrive at once. Forwards go to Bob or Cal, who live on different shards and may also get a
 * turn. */
#include "tests/explore/moves_people.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "router/page/link.h"
#include "router/page/people.h"
#include "tests/explore/moves.h"
#include "tests/explore/oracle.h"
#include "tests/explore/pages.h"

/* Whether the user has the text, or gets it by fetching. */
static bool can_act(const struct world *world, uint32_t user)
{
    if (user == SENDER) {
        return !scenario->head.from_system;
    }
    if (user == NOBODY) {
        return false;
    }
    return (world->queued[user] | world->stored[user]) & HAS_ANY_TEXT || world->forwarded & BIT(user);
}

uint32_t open_where(const struct world *world, uint32_t person)
{
    bool has_text = (world->queued[person] | world->stored[person]) & HAS_ANY_TEXT;
    return shard_if(has_text && can_act(world, person), person_shard(person));
}

void page_open(struct world *world, uint32_t person)
{
    phone_store(world, person);
    world->history.opened |= BIT(person);
    ORACLES_CALL(observe, world);
    entry_apply(&(struct wp_page_event){WP_ON_OPENED, .opened.person = person_name(person)});
}

/* Tries the request on a copy of the page, because the oracles must know of a deed before its effects. */
static bool is_found(const struct world *world, uint32_t shard, const struct wp_page_event *request)
{
    if (!world->pages[shard]) {
        return false;
    }
    struct wp_page *page = page_copy(world->pages[shard]);
    const struct wp_page_world view = world_view(world, shard);
    struct wp_page_effects effects = {0};
    int error = wp_page_handle(page, &view, request, &effects);
    WP_ASSERT(error == WP_OK);
    bool is_confirmed = effects.count > 0 && effects.items[0].kind == WP_DO_CONFIRM;
    free(effects.items);
    page_free(page);
    return is_confirmed;
}

bool answer_is_found(const struct world *world, const struct wp_page_event *answer)
{
    bool found = is_found(world, person_shard(person_named(answer->answer.person)), answer);
    require(found || !is_at_rest(world), "the answer of a forward's reader is refused");
    return found;
}

/* Somebody who has asked two colleagues needs only one of them. That does not hold for the sender. */
static bool is_sibling(const struct forward *one, const struct forward *other)
{
    return one != other && one->exists && other->exists && one->by == other->by && one->by != SENDER;
}

void answer_note(struct world *world, uint32_t person, bool takes)
{
    struct history *history = &world->history;
    struct forward *forward = &history->forwards[person];
    if (takes && scenario->events & (WITH_OPENING | WITH_CORRECTION)) {
        history->opened |= BIT(person);
    }
    if (takes && has_takers()) {
        history->takers |= BIT(person);
    }
    if (!forward->exists) {
        return;
    }
    unsigned end = FORWARD_DECLINED;
    if (takes) {
        end = FORWARD_TAKEN;
    }
    forward->ends |= end;
    for (enum person other = 0; takes && other < PEOPLE; other++) {
        if (is_sibling(forward, &history->forwards[other])) {
            history->forwards[other].ends |= FORWARD_TAKEN;
        }
    }
    if (forward->is_known || (takes && person_shard(forward->by) == HOME)) {
        forward->sure_ends |= end;
    }
}

/* The history has room for one forward to each reader, so the last must be over. Until the home's timer
 * has ended that one, the cluster takes another for a repeat. */
static uint32_t forward_where(const struct world *world, uint32_t by, enum person reader)
{
    const struct forward *last = &world->history.forwards[reader];
    bool is_free =
        !last->exists || (is_at_rest(world) && wp_page_due_ms(world->pages[HOME]) > world->now_ms &&
                             (last->known_ends || last->warned));
    bool is_possible = is_free && by != reader && !(world->left & BIT(reader)) && can_act(world, by) &&
                       !world->history.recalled;
    return shard_if(is_possible, person_shard(by));
}

static void forward_send(struct world *world, uint32_t by, enum person reader)
{
    if (by != SENDER && open_where(world, by) != NOWHERE) {
        page_open(world, by);
    }
    const struct wp_page_event event = {WP_ON_FORWARD, .forward = {person_name(by), person_name(reader)}};
    if (!is_found(world, person_shard(by), &event)) {
        require(!is_at_rest(world), "the forward of somebody who has the page is refused");
        return;
    }
    world->forwarded |= BIT(reader);
    world->history.entitled |= BIT(reader);
    world->history.forwards[reader] =
        (struct forward){.sent_ms = age_ms(world), .by = (uint8_t)by, .exists = true};
    struct forward *forward = &world->history.forwards[reader];
    for (enum person taker = 0; taker < PEOPLE && world->inbox[HOME].count > 0; taker++) {
        bool counts = taker == reader || is_sibling(forward, &world->history.forwards[taker]);
        if (counts && world->history.takers & BIT(taker)) {
            forward->ends = FORWARD_TAKEN; /* That Take may arrive afterwards. */
        }
    }
    entry_apply(&event);
}

uint32_t to_bob_where(const struct world *world, uint32_t by)
{
    return forward_where(world, by, BOB);
}

void to_bob_forward(struct world *world, uint32_t by)
{
    forward_send(world, by, BOB);
}

uint32_t to_cal_where(const struct world *world, uint32_t by)
{
    return forward_where(world, by, CAL);
}

void to_cal_forward(struct world *world, uint32_t by)
{
    forward_send(world, by, CAL);
}

uint32_t undo_where(const struct world *world, uint32_t reader)
{
    const struct forward *forward = &world->history.forwards[reader];
    return shard_if(forward->exists && !(forward->ends & FORWARD_UNDONE) && can_act(world, forward->by),
        person_shard(forward->by));
}

void forward_undo(struct world *world, uint32_t reader)
{
    struct forward *forward = &world->history.forwards[reader];
    forward->ends |= FORWARD_UNDONE;
    forward->sure_ends |= FORWARD_UNDONE;
    world->forwarded &= ~BIT(reader);
    bool found = entry_ask(&(struct wp_page_event){
        WP_ON_FORWARD, .forward = {person_name(forward->by), person_name(reader), .undone = true}});
    require(found, "a forwarder cannot undo the forward");
}

/* A device repeats a link that is refused because a report to the home is still on its way. */
uint32_t link_where(const struct world *world, uint32_t writer)
{
    if (world->history.link_count == LINKS || world->history.recalled || !can_act(world, writer)) {
        return NOWHERE;
    }
    const struct wp_page_world view = world_view(world, HOME);
    return shard_if(wp_page_admits(world->pages[HOME], &view, person_name(writer)), HOME);
}

/* The writer encrypts for the list and, while the page is open, for the plan. Dee is not in the plan. */
static unsigned parts_make(const struct world *world)
{
    const struct wp_page *page = world->pages[HOME];
    const struct wp_page_world view = world_view(world, HOME);
    unsigned parts = BIT(SENDER);
    for (enum person person = 0; person < PEOPLE; person++) {
        if ((wp_page_open(page->state) && person != DEE) ||
            wp_page_admits(page, &view, person_name(person))) {
            parts |= BIT(person);
        }
    }
    return parts;
}

/* The sender's device gives a new holder the page and its messages. */
static void new_holder_serve(struct world *world)
{
    const struct wp_page_world view = world_view(world, HOME);
    struct history *history = &world->history;
    if (!wp_page_new_holder(world->pages[HOME], &view)) {
        return;
    }
    world->forwarded |= BIT(world->holder);
    history->given |= BIT(world->holder);
    history->takers |= BIT(world->holder);
    for (uint32_t i = 0; i < history->link_count; i++) {
        history->links[i].has |= BIT(world->holder);
    }
}

/* A reply goes directly to the sender, and the sender's follow-up to the role. */
void link_write(struct world *world, uint32_t writer)
{
    uint32_t number = world->history.link_count++;
    struct link *link = &world->history.links[number];
    *link = (struct link){.sent_ms = age_ms(world), .writer = (uint8_t)writer, .has = BIT(SENDER)};
    world->link_parts[number] = (uint8_t)parts_make(world);
    const struct wp_page_world view = world_view(world, HOME);
    struct wp_page_event event = {
        WP_ON_LINK, .link = {person_name(writer), wp_page_people_one(person_name(SENDER)), .tag = number,
                        .version = wp_page_people_version(world->pages[HOME], &view)}};
    if (writer == SENDER) {
        event.link.sent_to = wp_page_people_one(ROLE);
        event.link.is_follow_up = true;
        link->has |= BIT(world->holder) & ~BIT(NOBODY);
        new_holder_serve(world);
    }
    entry_apply(&event);
    require(
        world->pages[HOME]->list.link_count > number, "the message of one of the page's people is refused");
}

uint32_t link_recall_where(const struct world *world, uint32_t number)
{
    return shard_if(number < world->history.link_count && !world->history.links[number].is_recalled, HOME);
}

void link_recall(struct world *world, uint32_t number)
{
    struct link *link = &world->history.links[number];
    link->is_recalled = true;
    world->link_parts[number] = 0;
    entry_apply(
        &(struct wp_page_event){WP_ON_LINK_RECALLED, .link = {person_name(link->writer), .tag = number}});
}

static bool can_open(const struct link *link, uint32_t person)
{
    return link->writer == SENDER && link->has & BIT(person);
}

uint32_t follow_ups_where(const struct world *world, uint32_t person)
{
    bool has_any = false;
    for (uint32_t i = 0; i < world->history.link_count; i++) {
        has_any = has_any || can_open(&world->history.links[i], person);
    }
    return shard_if(has_any && can_act(world, person), person_shard(person));
}

/* A shard ignores the opening of somebody of whose forward it has yet to hear. */
void follow_ups_open(struct world *world, uint32_t person)
{
    bool is_sure = is_at_rest(world) || world->queued[person] || world->stored[person];
    for (uint32_t i = 0; i < world->history.link_count; i++) {
        struct link *link = &world->history.links[i];
        if (can_open(link, person)) {
            link->opened |= BIT(person);
            link->surely_opened |= (unsigned)is_sure << person;
            entry_apply(&(struct wp_page_event){WP_ON_OPENED, .opened = {person_name(person), true, i}});
        }
    }
}
