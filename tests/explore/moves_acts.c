/* What devices do on a decided page. A device has the newest status, has opened every text that was queued
 * for it, and encloses everything. The oracle compares the status, which people are shown, with what their
 * phones were given and with the timers.
 *
 * The requirements are:
 *
 * - Whoever has an open part has the page and every text. An unanswered page has reached the role's holder.
 * - The status agrees with the list on which forwards are owed, and with the escalation on whether a STAT is
 *   open. */
#include "tests/explore/moves_acts.h"

#include "base/assert.h"
#include "base/error.h"
#include "router/page/act.h"
#include "router/page/decision.h"
#include "router/page/people.h"
#include "tests/explore/moves.h"
#include "tests/explore/oracle.h"

static unsigned having_page(const struct world *world)
{
    return having(world->queued, HAS_ANY_TEXT) | having(world->stored, HAS_ANY_TEXT) | world->forwarded |
           BIT(SENDER);
}

/* Once the home has dropped the text, a notice has to do until a device passes the text on. */
static unsigned served(const struct world *world)
{
    if (world->has_text[HOME]) {
        return having_page(world);
    }
    return having_page(world) | having(world->queued, HAS_NOTICE) | having(world->stored, HAS_NOTICE);
}

uint32_t act_where(const struct world *world, uint32_t user)
{
    const struct wp_page *page = world->pages[HOME];
    const struct wp_page_world view = world_view(world, HOME);
    return shard_if(having_page(world) & BIT(user) && wp_page_is_decided(page) &&
                        wp_page_admits(page, &view, person_name(user)),
        HOME);
}

uint32_t text_where(const struct world *world, uint32_t user)
{
    if (world->history.link_count == LINKS) {
        return NOWHERE;
    }
    return act_where(world, user);
}

uint32_t heading_where(const struct world *world, uint32_t subject)
{
    (void)subject;
    if (!scenario->head.rules->keeps_status) {
        return NOWHERE;
    }
    return text_where(world, SENDER);
}

static void act_send(struct world *world, uint32_t user, struct wp_page_act act)
{
    const struct wp_page *page = world->pages[HOME];
    const struct wp_page_world view = world_view(world, HOME);
    struct history *history = &world->history;
    act.person = person_name(user);
    act.tag = history->link_count;
    for (uint32_t i = 0; i < history->link_count; i++) {
        act.seen |= (uint64_t)((history->links[i].has & BIT(user)) != 0) << i;
    }
    int error = wp_page_act_complete(page, &view, &act);
    WP_ASSERT(error == WP_OK);
    if (wp_page_status_judge(&page->status, &act, page->status.number) != WP_ACT_APPLIES) {
        return;
    }
    if (act.manner != WP_MANNER_NO_TEXT) {
        world->link_parts[history->link_count] = UINT8_MAX;
        history->links[history->link_count++] = (struct link){.writer = (uint8_t)user, .has = BIT(user)};
    }
    uint8_t id[WP_UUID_SIZE] = {(uint8_t)act.tag}, parts = UINT8_MAX;
    Wp__RecordLink message = WP__RECORD_LINK__INIT;
    message.id = wp_lend_bytes(id, sizeof id);
    message.writer = wp_lend_text(act.person);
    message.envelope = wp_lend_bytes(&parts, 1);
    const struct wp_page_deed deed = {
        act, "phone", .enclosures = &message, .enclosure_count = 1, .enclosed = act.seen};
    const char *newcomer = wp_page_act_newcomer(page, &view, &act);
    for (uint32_t i = 0; newcomer && i < act.tag; i++) {
        history->links[i].has |= (act.seen >> i & 1) << person_named(newcomer);
    }
    entry_apply(&(struct wp_page_event){WP_ON_ACT, .message = &message, .deed = &deed});
}

void act_open(struct world *world, uint32_t user)
{
    act_send(world, user, (struct wp_page_act){.kind = WP_ACT_OPEN});
}

void act_take(struct world *world, uint32_t user)
{
    act_send(world, user, (struct wp_page_act){.kind = WP_ACT_TAKE});
}

void act_decline(struct world *world, uint32_t user)
{
    act_send(world, user, (struct wp_page_act){.kind = WP_ACT_DECLINE});
}

void act_finish(struct world *world, uint32_t user)
{
    act_send(world, user, (struct wp_page_act){.kind = WP_ACT_DONE});
}

void act_write(struct world *world, uint32_t user)
{
    act_send(world, user, (struct wp_page_act){WP_ACT_WRITE, .manner = WP_MANNER_URGENT});
}

void act_correct(struct world *world, uint32_t subject)
{
    (void)subject;
    act_send(world, SENDER, (struct wp_page_act){WP_ACT_WRITE, .manner = WP_MANNER_CORRECTION});
}

void act_forward_to_bob(struct world *world, uint32_t user)
{
    act_send(world, user, (struct wp_page_act){WP_ACT_FORWARD, WP_MANNER_NOTE, .target = person_name(BOB)});
}

void act_forward_to_cal(struct world *world, uint32_t user)
{
    act_send(world, user, (struct wp_page_act){WP_ACT_FORWARD, WP_MANNER_NOTE, .target = person_name(CAL)});
}

void act_copy_note(struct world *world, const struct wp_page_event *copy, enum person person)
{
    if (copy->people.call.copy.is_enclosure) {
        world->forwarded |= BIT(person);
        return;
    }
    struct link *link = &world->history.links[copy->message->id.data[0]];
    require(served(world) & BIT(person) || world->history.recalled, "somebody gets a text before the page");
    link->has |= BIT(person);
}

static void part_check(const struct world *world, const struct wp_page_part *part)
{
    const struct wp_page *page = world->pages[HOME];
    unsigned person = BIT(person_named(part->name));
    bool is_owed = wp_page_list_forward_owed(&page->list, part->name, NULL) != NULL;
    require(is_owed == (wp_part_is_pending(part) && !part->is_late),
        "the status and the list disagree on whether a forward is owed");
    if (!wp_part_is_open(part)) {
        return;
    }
    require(served(world) & person, "somebody has an open part, and not the page");
    for (uint32_t i = 0; i < world->history.link_count; i++) {
        require(world->history.links[i].has & person, "somebody has an open part, and lacks a text");
    }
}

static void status_check(struct world *world, struct rest rest)
{
    const struct wp_page *page = world->pages[HOME];
    const struct wp_page_status *status = &page->status;
    if (!wp_page_is_decided(page) || rest.is_due) {
        return;
    }
    for (uint32_t i = 0; i < status->part_count; i++) {
        part_check(world, &status->parts[i]);
    }
    require(!is_stat() || wp_page_is_open_stat(page) == wp_page_status_is_escalating(status),
        "the status and the escalation disagree on whether a STAT is open");
    if (is_stat() || world->holder == NOBODY || !wp_page_status_follows_role(status) ||
        world->now_ms >= wp_page_follow_end_ms(page)) {
        return;
    }
    const struct wp_page_part *holder = wp_part_find(status, person_name(world->holder));
    require(holder && holder->state != WP_PART_RELIEVED, "an unanswered page has not followed its role");
}

const struct oracle act_oracle = {.at_rest = status_check};
