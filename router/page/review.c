/* Phones are lost, locked and replaced while a STAT is open, and a copy for the old phone is useless on the
 * new one. A review repairs that, and reports who can still answer. For example, Omar enrols a new phone
 * while Ann's STAT waits. Ann's phone is asked to resend the text, and after 3 s without a resend Omar gets a
 * notice.
 *
 * 1. A person with a usable device has or will get the STAT or a notice on the newest device. A person whose
 *    mailbox is full cannot answer until a later review has queued the notice.
 * 2. A shard reports to the home what the parties of the newest round can do, and reports each change.
 * 3. Only a reader can end a STAT, so a recipient who is left with a notice cannot answer. The STAT then goes
 *    at once to Omar's cover, who has a key part. A cover with a notice keeps the whole turn: a STAT without
 *    held parts would otherwise ring every cover at once.
 * 4. Reviews run at the end of an entry, and so never see a change that is half done. Only a new holder's
 *    shard also reports at once (holder.c). */
#include "router/page/review.h"

#include <sys/param.h>

#include "base/error.h"
#include "base/try.h"
#include "router/page/delivery.h"
#include "router/page/home.h"
#include "router/page/opening.h"
#include "router/page/presence.h"
#include "router/page/wanted.h"

/* The most that the user can do in this turn. */
static enum wp_ability ability_of(const struct wp_page_user *user, const struct wp_party_contact *turn)
{
    if (!user->device || wp_page_user_check(user, turn->time_ms)) {
        return WP_CAN_NOTHING;
    }
    if (user->kind == WP_PAGE_USER_PERSON) {
        return WP_CAN_ANSWER;
    }
    return WP_CAN_RECEIVE;
}

/* Rule 3. The cluster cannot see a text that a colleague has passed on, so such a text does not count. */
static bool lacks_stat_text(const struct wp_page_run *run, const struct wp_party_contact *turn)
{
    const struct wp_page_world *world = run->world;
    const struct wp_parties *parties = &run->page->parties;
    const char *person = wp_party_of(parties, turn)->name;
    if (!run->page->head.rules->skips_bare_notice || turn->round > 0 ||
        !wp_page_has_only_notice(run, person) || world->view->has_key_part(world->context, person)) {
        return false;
    }
    if (wp_party_awaits_resend(parties, person) || world->view->is_resend_queued(world->context, person)) {
        return false;
    }
    bool was_given_text =
        wp_party_has_release(parties, person) || wp_party_contact_find(parties, person, WP_CONTACT_RECIPIENT);
    return !(was_given_text && wp_page_user_find(run, person).has_other_device);
}

/* Whether the person has only a notice, and the page must not wait for the text. Below STAT, that holds for
 * an integration's page, which cannot be resent. */
static bool lacks_text(const struct wp_page_run *run, const struct wp_party_contact *turn)
{
    const struct wp_page *page = run->page;
    const struct wp_party *party = wp_party_of(&page->parties, turn);
    if (wp_page_is_stat(page)) {
        return lacks_stat_text(run, turn);
    }
    if (!page->head.from_system) {
        return false;
    }
    if (page->head.awaits_opening && turn->kind == WP_CONTACT_ADDED && turn->round == 0) {
        return !run->world->view->has_key_part(run->world->context, party->name);
    }
    return turn->kind == WP_CONTACT_RECIPIENT && party->refusal == WP_E_STALE_DEVICES;
}

int wp_page_ability_report(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    enum wp_ability best = WP_CAN_NOTHING;
    for (uint32_t i = 0; i < page->parties.contact_count && best != WP_CAN_ANSWER; i++) {
        const struct wp_party_contact *turn = &page->parties.contacts[i];
        if (wp_party_contact_is_turn(turn) && turn->round == page->called_round &&
            turn->standing == WP_STANDING_IN) {
            const struct wp_page_user user = wp_page_user_find(run, wp_party_of(&page->parties, turn)->name);
            enum wp_ability ability = ability_of(&user, turn);
            if (ability == WP_CAN_ANSWER && lacks_text(run, turn)) {
                ability = WP_CAN_RECEIVE;
            }
            best = MAX(best, ability);
        }
    }
    if (page->has_reported && page->reported_round == page->called_round && page->reported == best) {
        return WP_OK;
    }
    return wp_page_share(run, (struct wp_step){WP_STEP_REPORT, .round = page->called_round,
                                  .report = {(uint16_t)run->world->shard, best}});
}

/* An integration's copies go straight to the members' shards, so somebody can join the team after the gateway
 * has read its members and before the home knows the page. The page follows them as if they had joined now.
 */
[[nodiscard]] static int newcomers_follow(struct wp_page_run *run)
{
    const struct wp_page_head *head = &run->page->head;
    struct wp_page_event joined = {WP_ON_TEAM_CHANGED, .team = {.address = head->address, .joined = true}};
    WP_TRY(run->world->view->newcomers(
        run->world->context, wp_address_parse(head->address).name, head->team_epoch, &joined.team.people));
    if (joined.team.people.count == 0) {
        return WP_OK;
    }
    return wp_page_raise(run, joined);
}

int wp_page_on_review(struct wp_page_run *run, const struct wp_page_event *event)
{
    (void)event;
    const struct wp_page *page = run->page;
    if (!wp_page_open(page->state)) {
        return WP_OK;
    }
    bool is_first = !page->has_reported;
    WP_TRY(wp_page_ability_report(run));
    if (is_first && page->is_home && page->head.team_epoch) {
        return newcomers_follow(run);
    }
    return WP_OK;
}

/* When the person's newest device last got the STAT or a notice; 0: never. They must have a device. */
static uint64_t delivered_ms(const struct wp_page_run *run, const char *person)
{
    const struct wp_page_user user = wp_page_user_find(run, person);
    const struct wp_party_device *device = wp_party_device_find(&run->page->parties, person, user.device);
    uint64_t time_ms = MAX(device->text_ms, MAX(device->notice_ms, device->cover_notice_ms));
    return time_ms > user.device_created_ms ? time_ms : 0;
}

/* Whether the turn began with a return to the role or team, and no notice has followed. */
static bool has_returned(const struct wp_page *page, const struct wp_party_contact *turn)
{
    const struct wp_party *party = wp_party_of(&page->parties, turn);
    const struct wp_party_contact *notice =
        wp_party_contact_find(&page->parties, party->name, WP_CONTACT_NOTICE);
    return page->head.rules->rings_on_return && wp_page_is_stat(page) && party->removed &&
           turn->kind == WP_CONTACT_ADDED && turn->round == 0 && (!notice || notice < turn);
}

/* Below STAT, a person is served only once: as a new holder or member, or because the copy from another
 * person was for a former device. An integration's copy reaches the new device by itself, without the text.
 */
static bool is_served_below_stat(const struct wp_page *page, const struct wp_party_contact *turn)
{
    const struct wp_party *party = wp_party_of(&page->parties, turn);
    if (!page->head.awaits_opening || turn->round > 0 ||
        wp_party_contact_find(&page->parties, party->name, WP_CONTACT_NOTICE)) {
        return false;
    }
    if (turn->kind == WP_CONTACT_ADDED) {
        return true;
    }
    return wp_page_announces_stale_copy(page) && party->refusal == WP_E_STALE_DEVICES;
}

/* Returns the turn of a person who could answer the page, but whose newest device has neither text nor
 * notice, or none since a return to the team or role. Otherwise returns NULL. */
static const struct wp_party_contact *turn_unserved(const struct wp_page_run *run, const char *person)
{
    const struct wp_page *page = run->page;
    const struct wp_party_contact *turn = wp_party_turn_find(&page->parties, person);
    if (!turn || !(wp_page_is_stat(page) || is_served_below_stat(page, turn))) {
        return NULL;
    }
    const struct wp_page_user user = wp_page_user_find(run, person);
    if (ability_of(&user, turn) != WP_CAN_ANSWER) {
        return NULL;
    }
    uint64_t since_ms = has_returned(page, turn) ? turn->time_ms : 0;
    bool was_delivered = delivered_ms(run, person) > since_ms;
    if (was_delivered || run->world->view->is_queued(run->world->context, person)) {
        return NULL;
    }
    return turn;
}

static enum wp_notice_reason reason_of(const struct wp_page *page, const struct wp_party_contact *turn)
{
    if (turn->round > 0) {
        return WP_NOTICE_OVERDUE;
    }
    if (page->addressing->has_holder) {
        return WP_NOTICE_ROLE;
    }
    if (turn->kind == WP_CONTACT_ADDED) {
        return WP_NOTICE_JOINED;
    }
    return WP_NOTICE_DEVICE;
}

[[nodiscard]] static int notice_offer(struct wp_page_run *run, const struct wp_party_contact *turn)
{
    const struct wp_page_call call = {.round = turn->round};
    return wp_page_notice_offer(run, reason_of(run->page, turn), WP_ON_NOTICE_OFFERED, call,
        wp_party_of(&run->page->parties, turn)->name);
}

int wp_page_on_notice_offered(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const char *person = event->turn.person;
    uint8_t round = event->turn.call.round;
    if (event->turn.refusal) {
        const struct wp_party_contact *turn = wp_party_turn_find(&page->parties, person);
        if (!page->head.rules->reroutes || !turn || turn->standing == WP_STANDING_REFUSED) {
            return WP_OK;
        }
        struct wp_step refused = {
            WP_STEP_REFUSED, .name = person, .round = round, .refusal.error = event->turn.refusal};
        if (round > 0) {
            refused.kind = WP_STEP_COVER_REFUSED;
        }
        return wp_page_record(run, refused);
    }
    if (round > 0) {
        WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_COVER_NOTIFIED, .name = person, .round = round}));
        return wp_page_notice_queue(run, person, false);
    }
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_NOTICE_QUEUED, .name = person}));
    if (wp_page_user_find(run, person).awaits_device) {
        WP_TRY(wp_page_share(run, (struct wp_step){WP_STEP_KEPT_FOR_HOLDER, .name = person}));
        WP_TRY(wp_page_holder_watch(run, person));
    }
    WP_TRY(wp_page_notice_queue(run, person, false));
    if (page->addressing->has_holder) {
        return wp_page_receipt(run, page->head.sender, WP__RECEIPT_STATE__ROUTED, person, WP_OK);
    }
    return WP_OK;
}

[[nodiscard]] static int resend_ask(struct wp_page_run *run, const char *person)
{
    const struct wp_page *page = run->page;
    if (wp_party_awaits_resend(&page->parties, person)) {
        return WP_OK;
    }
    if (!wp_page_user_find(run, person).has_prekey) {
        return WP_OK; /* The person's first prekey brings another review. */
    }
    const struct wp_party *party = wp_party_find(&page->parties, person);
    bool just_returned = party->refusal == WP_E_STALE_DEVICES && party->refused_ms == run->world->now_ms;
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_RESEND_ASKED, .name = person}));
    if (just_returned) {
        return WP_OK; /* The sender was asked with that receipt. */
    }
    if (page->addressing->has_holder && !wp_page_is_stat(page)) { /* The sender has yet to hear of them. */
        WP_TRY(wp_page_receipt(run, page->head.sender, WP__RECEIPT_STATE__ROUTED, person, WP_OK));
    }
    return wp_page_receipt(run, page->head.sender, WP__RECEIPT_STATE__RESEND, person, WP_OK);
}

/* The key part that has waited for a holder or a cover is released to the device that has come. */
[[nodiscard]] static int kept_part_release(struct wp_page_run *run, const char *person)
{
    const struct wp_page_world *world = run->world;
    const struct wp_parties *parties = &run->page->parties;
    const struct wp_page_user user = wp_page_user_find(run, person);
    bool is_at_desk =
        wp_page_waits_at_desk(run->page) && wp_party_contact_find(parties, person, WP_CONTACT_COVER_NOTICE);
    if (!(wp_party_find(parties, person)->is_kept_for || is_at_desk) || !user.device ||
        wp_party_device_find(parties, person, user.device)->released_ms >= user.device_created_ms) {
        return WP_OK;
    }
    if (!world->view->is_queued(world->context, person) ||
        !world->view->has_key_part(world->context, person)) {
        return WP_OK;
    }
    return wp_page_record(run, (struct wp_step){WP_STEP_RELEASED, .name = person, .device = user.device});
}

/* Restores rule 1 for one party. The sender first gets a chance to resend the text. */
int wp_page_on_review_party(struct wp_page_run *run, const struct wp_page_event *event)
{
    const char *person = event->party.person;
    WP_TRY(kept_part_release(run, person));
    const struct wp_party_contact *turn = turn_unserved(run, person);
    if (!turn || !wp_page_open(run->page->state)) {
        return wp_page_text_request(run, person, NULL);
    }
    if (run->page->head.resendable && turn->round == 0 && delivered_ms(run, person) == 0 &&
        !run->world->view->has_key_part(run->world->context, person)) {
        return resend_ask(run, person);
    }
    return notice_offer(run, turn);
}

int wp_page_on_notice_turn(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_party_contact *turn = turn_unserved(run, event->party.person);
    if (!turn || !wp_page_open(run->page->state)) {
        return WP_OK;
    }
    return notice_offer(run, turn);
}

int wp_page_holders_serve(struct wp_page_run *run)
{
    const struct wp_parties *parties = &run->page->parties;
    for (uint32_t i = 0; i < parties->count; i++) {
        const struct wp_party_contact *turn = turn_unserved(run, parties->items[i].name);
        if (turn && turn->kind == WP_CONTACT_ADDED) {
            const struct wp_page_call call = {.named_ms = turn->time_ms, .reason = WP_CALL_AFTER_END};
            WP_TRY(wp_page_raise(
                run, (struct wp_page_event){WP_ON_MESSAGE_TURN, .turn = {call, parties->items[i].name}}));
        }
    }
    return WP_OK;
}

int wp_page_resends_expire(struct wp_page_run *run)
{
    const struct wp_parties *parties = &run->page->parties;
    uint32_t first = parties->resends_from;
    WP_TRY(wp_page_record(run, (struct wp_step){.kind = WP_STEP_RESEND_DUE}));
    for (uint32_t i = parties->contact_count; i-- > first;) {
        const struct wp_party_contact *contact = &parties->contacts[i];
        if (contact->kind == WP_CONTACT_RESEND) {
            WP_TRY(wp_page_raise(run, (struct wp_page_event){WP_ON_NOTICE_TURN,
                                          .party.person = wp_party_of(parties, contact)->name}));
        }
    }
    return wp_page_review_later(run, NULL);
}

int wp_page_on_devices_changed(struct wp_page_run *run, const struct wp_page_event *event)
{
    if (!wp_party_had_turn(&run->page->parties, event->party.person)) {
        return WP_OK;
    }
    return wp_page_review_later(run, event->party.person);
}

/* What somebody has stored or opened out of turn counts as soon as their turn comes. */
[[nodiscard]] static int turn_catch_up(
    struct wp_page_run *run, const char *person, const struct wp_page_user *user)
{
    if (user->device && delivered_ms(run, person) && wp_page_has_text(run, person)) {
        WP_TRY(wp_page_delivery_recount(run, person, user->device));
    }
    if (wp_party_find(&run->page->parties, person)->has_opened) {
        return wp_page_opening_report(run, person);
    }
    return WP_OK;
}

int wp_page_party_add(struct wp_page_run *run, const char *person)
{
    const struct wp_page_user user = wp_page_user_find(run, person);
    if (user.kind == WP_PAGE_USER_UNKNOWN || user.kind == WP_PAGE_USER_INTEGRATION || user.deactivated) {
        return WP_OK;
    }
    WP_TRY(wp_page_share_capability(run, person, 0));
    WP_TRY(wp_page_join(run, 0));
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_ADDED, .name = person}));
    if (run->page->head.awaits_opening) {
        WP_TRY(turn_catch_up(run, person, &user));
    }
    return wp_page_review_later(run, person);
}
