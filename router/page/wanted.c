/* The cluster cannot decrypt a page, so a person for whom nobody encrypted the text gets only a notice.
 * Devices that have the text are then asked for a copy. For example, Dee joins #icu after the laboratory has
 * sent a STAT there. Cal's phone has the text, gets a request, and encrypts the text for Dee.
 *
 * 1. The request goes from Dee's shard to the home, which asks a human sender, and from there to every shard
 *    of the page, which asks a few readers. The request carries no text.
 * 2. The text is requested once for each device, and for only a few people of each round. Anybody who
 *    acknowledges the notice is at their phone, and is exempt from the round's limit. */
#include "router/page/wanted.h"

#include <string.h>

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/home.h"

#define READERS_ASKED_MAX 3U /* By each shard, for one request. */
#define ROUND_REQUESTS_MAX 8U

enum text_evidence { TEXT_NONE, TEXT_SENT, TEXT_STORED };

static bool takes_requests(const struct wp_page *page)
{
    return page->head.rules->asks_readers && (wp_page_is_stat(page) || page->head.awaits_opening) &&
           wp_page_open(page->state) && !wp_page_stays_in_group(page);
}

static bool is_person(const struct wp_page_user *user)
{
    return user->kind == WP_PAGE_USER_PERSON && !user->deactivated && user->device;
}

/* The person's last contact that queued a notice, or NULL. */
static const struct wp_party_contact *notice_find(const struct wp_parties *parties, const char *person)
{
    const struct wp_party_contact *own = wp_party_contact_find(parties, person, WP_CONTACT_NOTICE);
    const struct wp_party_contact *as_cover = wp_party_contact_find(parties, person, WP_CONTACT_COVER_NOTICE);
    if (!own || (as_cover && as_cover > own)) {
        return as_cover;
    }
    return own;
}

/* Whether a copy of their own, encrypted no earlier than `since_ms`, is queued or has been delivered. */
static bool has_copy(const struct wp_page *page, const struct wp_party *party, uint64_t since_ms)
{
    const struct wp_party_contact *copy =
        wp_party_contact_find(&page->parties, party->name, WP_CONTACT_RECIPIENT);
    return copy && copy->time_ms > since_ms && !page->addressing->has_holder && !party->refusal &&
           !party->expired;
}

/* Whether the party's newest device has a notice or will get one, and will not get the text. */
static bool has_only_notice(
    const struct wp_page_run *run, const struct wp_party *party, const struct wp_page_user *user)
{
    const struct wp_page_world *world = run->world;
    const struct wp_party_device *device =
        wp_party_device_find(&run->page->parties, party->name, user->device);
    uint64_t created_ms = user->device_created_ms;
    /* Only the device knows whether a part opens. Release 0.3.0 reveals a failure only when answering. */
    bool has_part = device->released_ms >= created_ms && !party->acknowledged_notice &&
                    world->view->has_key_part(world->context, party->name);
    if (device->text_ms > created_ms || has_copy(run->page, party, created_ms) || has_part) {
        return false;
    }
    return device->notice_ms > created_ms || device->cover_notice_ms > created_ms ||
           world->view->is_queued(world->context, party->name);
}

/* Whether the person's turn is over. Somebody who has acknowledged the notice still waits for the text. */
static bool is_out(const struct wp_parties *parties, const struct wp_party *party)
{
    return wp_party_had_turn(parties, party->name) && !wp_party_turn_find(parties, party->name) &&
           !party->acknowledged_notice;
}

const struct wp_party_contact *wp_page_bare_notice_find(const struct wp_page_run *run, const char *person)
{
    const struct wp_parties *parties = &run->page->parties;
    const struct wp_party_contact *notice = notice_find(parties, person);
    if (!notice) {
        return NULL;
    }
    const struct wp_party *party = wp_party_of(parties, notice);
    const struct wp_page_user user = wp_page_user_find(run, person);
    if (!is_person(&user) || wp_page_user_check(&user, notice->time_ms) || is_out(parties, party)) {
        return NULL;
    }
    const struct wp_party_device *device = wp_party_device_find(parties, person, user.device);
    if (device->released_ms >= user.device_created_ms || !has_only_notice(run, party, &user)) {
        return NULL;
    }
    return notice;
}

bool wp_page_has_only_notice(const struct wp_page_run *run, const char *person)
{
    const struct wp_parties *parties = &run->page->parties;
    const struct wp_page_user user = wp_page_user_find(run, person);
    return notice_find(parties, person) && is_person(&user) &&
           has_only_notice(run, wp_party_find(parties, person), &user);
}

static bool is_within_limit(const struct wp_parties *parties, const struct wp_step *request)
{
    if (request->device && request->device[0]) {
        return !wp_party_find(parties, request->name)->wanted_ms;
    }
    uint32_t others = 0;
    for (uint32_t i = 0; i < parties->count; i++) {
        const struct wp_party *party = &parties->items[i];
        others += party->wanted_ms && party->wanted_round == request->round &&
                  strcmp(party->name, request->name) != 0;
    }
    return others < ROUND_REQUESTS_MAX;
}

[[nodiscard]] static int text_request(
    struct wp_page_run *run, const char *person, const char *answered_on, bool is_unopened)
{
    const struct wp_page *page = run->page;
    const struct wp_parties *parties = &page->parties;
    if (!takes_requests(page)) {
        return WP_OK;
    }
    const struct wp_party *party = wp_party_find(parties, person);
    const struct wp_party_contact *notice = notice_find(parties, person);
    if (!notice && is_unopened && page->addressing->has_holder) { /* The notice counted as the message. */
        notice = wp_party_contact_find(parties, person, WP_CONTACT_RECIPIENT);
    }
    const struct wp_page_user user = wp_page_user_find(run, person);
    /* Without a prekey nobody can write to the device. The first prekey brings another review. */
    if (!notice || !is_person(&user) || !user.device_has_prekey ||
        wp_page_user_check(&user, notice->time_ms)) {
        return WP_OK;
    }
    if (is_out(parties, party) || !(is_unopened || has_only_notice(run, party, &user))) {
        return WP_OK;
    }
    const struct wp_step request = {
        WP_STEP_WANTED, .name = person, .device = answered_on, .round = notice->round};
    /* Only the home knows whether an earlier request was within the limit. */
    if (!answered_on && (party->wanted_ms > user.device_created_ms || !is_within_limit(parties, &request))) {
        return WP_OK;
    }
    if (page->is_home) {
        return wp_page_request_handle(run, request);
    }
    return wp_page_share(run, request);
}

int wp_page_text_request(struct wp_page_run *run, const char *person, const char *answered_on)
{
    return text_request(run, person, answered_on, false);
}

int wp_page_unopened_handle(struct wp_page_run *run, const char *person)
{
    return text_request(run, person, NULL, true);
}

static enum text_evidence evidence_of(const struct wp_page_run *run, const struct wp_party *party)
{
    const struct wp_page *page = run->page;
    if (wp_page_has_text(run, party->name)) {
        return TEXT_STORED;
    }
    /* The cluster cannot see a text that was passed on, so an earlier request counts as evidence. */
    bool was_requested = party->wanted_ms && party->wanted_ms < run->world->now_ms;
    if (was_requested || has_copy(page, party, 0) || wp_party_has_release(&page->parties, party->name)) {
        return TEXT_SENT;
    }
    return TEXT_NONE;
}

[[nodiscard]] static int ask(struct wp_page_run *run, const char *reader, const char *person)
{
    return wp_page_receipt(run, reader, WP__RECEIPT_STATE__WANTED, person, WP_OK);
}

/* Those who got the page last come first, because they are the most likely to be awake. */
[[nodiscard]] static int readers_ask(struct wp_page_run *run, const char *person)
{
    const struct wp_parties *parties = &run->page->parties;
    if (wp_page_has_text(run, person)) { /* On another device. */
        WP_TRY(ask(run, person, person));
    }
    uint32_t asked = 0;
    for (enum text_evidence evidence = TEXT_STORED; evidence != TEXT_NONE; evidence--) {
        for (uint32_t i = parties->count; i-- > 0 && asked < READERS_ASKED_MAX;) {
            const struct wp_party *party = &parties->items[i];
            /* The home also lists people of other shards, who have no contact here. */
            if (!party->last_contact || strcmp(party->name, person) == 0 ||
                evidence_of(run, party) != evidence) {
                continue;
            }
            const struct wp_page_user user = wp_page_user_find(run, party->name);
            if (is_person(&user)) {
                WP_TRY(ask(run, party->name, person));
                asked++;
            }
        }
    }
    return WP_OK;
}

/* A shard with both recipients and covers is listed twice, and must ask only once. */
[[nodiscard]] static int peers_ask(struct wp_page_run *run, struct wp_step request)
{
    const struct wp_page *page = run->page;
    for (uint32_t i = 0; i < page->peer_count && !WP_BUG_IS(REQUEST_STAYS_AT_HOME); i++) {
        uint32_t first = 0;
        while (page->peers[first].shard != page->peers[i].shard) {
            first++;
        }
        if (first == i) {
            const struct wp_page_effect send = {
                WP_DO_SEND, .send = {.event = {WP_ON_STEP, .step = request}, .shard = page->peers[i].shard}};
            WP_TRY(wp_page_emit(run, send));
        }
    }
    return WP_OK;
}

int wp_page_request_handle(struct wp_page_run *run, struct wp_step request)
{
    const struct wp_page *page = run->page;
    if (!takes_requests(page) || (page->is_home && !is_within_limit(&page->parties, &request))) {
        return WP_OK;
    }
    if (page->is_home) {
        WP_TRY(wp_page_record(run, request));
        bool was_asked_to_resend = page->head.resendable && request.round == 0;
        if (!page->head.from_system && !was_asked_to_resend) {
            WP_TRY(ask(run, page->head.sender, request.name));
        }
        WP_TRY(peers_ask(run, request));
    }
    return readers_ask(run, request.name);
}
