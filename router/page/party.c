/* A page can come to one person several times and for different reasons, so one state for each person is not
 * enough. For example, Bob gets a STAT as a member of #icu, leaves the team, and is then called as the team's
 * cover. Bob is one party with several contacts: his first turn is over, and his second is not.
 *
 * 1. Leaving, expiry and refusal affect the turns of one round. Declining or acknowledging a notice ends all
 *    the person's turns, including later turns.
 * 2. The names of a recorded step are interned, so changes compare pointers. Queries accept any string. */
#include "router/page/party.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/buffer.h"
#include "base/error.h"
#include "base/try.h"

static struct wp_party_contact *contact_at(const struct wp_parties *parties, uint32_t number)
{
    WP_ASSERT(number <= parties->contact_count);
    if (number == 0) {
        return NULL;
    }
    return &parties->contacts[number - 1];
}

/* Finds or adds a party. Returns NULL when out of memory. */
static struct wp_party *party_get(struct wp_parties *parties, const char *name)
{
    for (uint32_t i = parties->count; i-- > 0;) {
        if (parties->items[i].name == name) {
            return &parties->items[i];
        }
    }
    if (WP_ARRAY_RESERVE(parties->items, parties->count, parties->capacity, 1)) {
        return NULL;
    }
    parties->items[parties->count] = (struct wp_party){.name = name};
    return &parties->items[parties->count++];
}

[[nodiscard]] static int contact_add(struct wp_parties *parties, struct wp_party *party,
    enum wp_party_contact_kind kind, const struct wp_step *step)
{
    WP_TRY(WP_ARRAY_RESERVE(parties->contacts, parties->contact_count, parties->contact_capacity, 1));
    struct wp_party_contact *contact = &parties->contacts[parties->contact_count++];
    *contact = (struct wp_party_contact){.party = (uint32_t)(party - parties->items),
        .time_ms = step->time_ms,
        .previous = party->last_contact,
        .kind = (uint8_t)kind,
        .round = step->round};
    if (wp_party_contact_is_turn(contact) && wp_party_has_passed(party)) {
        contact->standing = WP_STANDING_OUT;
    }
    party->last_contact = parties->contact_count;
    return WP_OK;
}

#define EVERY_ROUND (-1)

/* Changes the standing of the party's turns in a round, unless they are over. */
static void standing_set(
    struct wp_parties *parties, const struct wp_party *party, int round, enum wp_standing standing)
{
    for (struct wp_party_contact *contact = contact_at(parties, party->last_contact); contact;
        contact = contact_at(parties, contact->previous)) {
        bool in_round = round == EVERY_ROUND || contact->round == round;
        if (wp_party_contact_is_turn(contact) && in_round && contact->standing != WP_STANDING_OUT) {
            contact->standing = (uint8_t)standing;
        }
    }
}

/* A copy for outdated devices is resent or replaced by a notice, so that refusal changes no standing. */
static void refusal_replay(
    struct wp_parties *parties, const struct wp_party *party, const struct wp_step *step)
{
    if (step->refusal.error == WP_E_REASSIGNED) {
        standing_set(parties, party, step->round, WP_STANDING_OUT);
    } else if (step->refusal.error != WP_E_STALE_DEVICES) {
        standing_set(parties, party, step->round, WP_STANDING_REFUSED);
    }
}

static void owner_replay(
    struct wp_parties *parties, struct wp_party *party, enum wp_owner_kind kind, uint64_t time_ms)
{
    parties->owner_count += party->owner_ms == 0;
    party->is_opener = kind == WP_OWNER_OPENER;
    party->owner_ms = MAX(party->owner_ms, time_ms);
    party->is_awaited = party->is_awaited || kind == WP_OWNER_AWAITED;
    party->acknowledged = party->acknowledged || kind == WP_OWNER_LATE;
}

static void opening_replay(struct wp_parties *parties, struct wp_party *party, const struct wp_step *step)
{
    if (step->opening.by_delivery) {
        party->is_assumed_open = true;
    } else {
        parties->owner_count += !party->has_opened;
        party->has_opened = true;
    }
    party->has_opened_in_turn = party->has_opened_in_turn || step->opening.in_turn;
    party->is_awaited = false;
}

[[nodiscard]] static int forward_replay(
    struct wp_parties *parties, struct wp_party *party, const struct wp_step *step)
{
    if (!step->forward.undone) {
        WP_TRY(contact_add(parties, party, WP_CONTACT_FORWARD, step));
        contact_at(parties, party->last_contact)->by = step->forwarder;
        return WP_OK;
    }
    for (struct wp_party_contact *contact = contact_at(parties, party->last_contact); contact;
        contact = contact_at(parties, contact->previous)) {
        if (contact->kind == WP_CONTACT_FORWARD && contact->by == step->forwarder) {
            contact->standing = WP_STANDING_OUT;
        }
    }
    return WP_OK;
}

[[nodiscard]] static int party_replay(struct wp_parties *parties, const struct wp_step *step)
{
    struct wp_party *party = party_get(parties, step->name);
    if (!party) {
        return WP_E_NOMEM;
    }
    switch (step->kind) {
    case WP_STEP_ACCEPTED:
        return contact_add(parties, party, WP_CONTACT_RECIPIENT, step);
    case WP_STEP_ADDED:
        return contact_add(parties, party, WP_CONTACT_ADDED, step);
    case WP_STEP_READER:
        party->has_earlier_report = step->reader.of_earlier_report;
        return contact_add(parties, party, WP_CONTACT_READER, step);
    case WP_STEP_FORWARDED:
        return forward_replay(parties, party, step);
    case WP_STEP_RESEND_ASKED:
        return contact_add(parties, party, WP_CONTACT_RESEND, step);
    case WP_STEP_COVER_NOTIFIED:
        standing_set(parties, party, step->round, WP_STANDING_IN);
        return contact_add(parties, party, WP_CONTACT_COVER_NOTICE, step);
    case WP_STEP_NOTICE_QUEUED:
        standing_set(parties, party, step->round, WP_STANDING_IN);
        return contact_add(parties, party, WP_CONTACT_NOTICE, step);
    case WP_STEP_DELIVERED:
        standing_set(parties, party, step->round, WP_STANDING_IN);
        break;
    case WP_STEP_REFUSED:
        party->refusal = step->refusal.error;
        party->refused_ms = step->time_ms;
        refusal_replay(parties, party, step);
        break;
    case WP_STEP_COVER_REFUSED:
        refusal_replay(parties, party, step);
        break;
    case WP_STEP_EXPIRED:
        party->expired = true;
        standing_set(parties, party, step->round, WP_STANDING_OUT);
        break;
    case WP_STEP_REMOVED:
        party->removed = true;
        standing_set(parties, party, step->round, WP_STANDING_OUT);
        break;
    case WP_STEP_DECLINED:
        party->declined = true;
        standing_set(parties, party, EVERY_ROUND, WP_STANDING_OUT);
        break;
    case WP_STEP_NOTICE_ACKNOWLEDGED:
        party->acknowledged_notice = true;
        standing_set(parties, party, EVERY_ROUND, WP_STANDING_OUT);
        break;
    case WP_STEP_ACKNOWLEDGED:
        owner_replay(parties, party, WP_OWNER_LATE, step->time_ms);
        break;
    case WP_STEP_OWNER:
        owner_replay(parties, party, step->owner.kind, step->time_ms);
        break;
    case WP_STEP_OWNER_REACHED:
    case WP_STEP_OWNER_MISSED:
        party->is_awaited = false;
        break;
    case WP_STEP_OPENED:
        opening_replay(parties, party, step);
        break;
    case WP_STEP_PRESENCE:
        party->presence = (uint8_t)step->presence.kind;
        party->work = step->presence.has_work ? WP_WORK_OPEN : WP_WORK_NONE;
        party->presence_ms = step->time_ms;
        break;
    case WP_STEP_KEPT_FOR_HOLDER:
        party->is_kept_for = true;
        break;
    case WP_STEP_CORRECTION_OWED:
        party->correction_ms = step->correction.is_owed ? step->time_ms : 0;
        break;
    case WP_STEP_WANTED:
        party->wanted_ms = step->time_ms;
        party->wanted_round = step->round;
        break;
    default:
        break;
    }
    return WP_OK;
}

int wp_parties_replay(struct wp_parties *parties, const struct wp_step *step)
{
    switch (step->kind) {
    case WP_STEP_RESEND_DUE:
        parties->resends_from = parties->contact_count;
        return WP_OK;
    case WP_STEP_ACKNOWLEDGED:
        if (step->ack.rank == WP_BY_DELIVERY) {
            return WP_OK;
        }
        return party_replay(parties, step);
    case WP_STEP_OWNER:
    case WP_STEP_OWNER_REACHED:
    case WP_STEP_OWNER_MISSED:
    case WP_STEP_OPENED:
    case WP_STEP_WANTED:
    case WP_STEP_PRESENCE:
    case WP_STEP_KEPT_FOR_HOLDER:
    case WP_STEP_CORRECTION_OWED:
    case WP_STEP_ACCEPTED:
    case WP_STEP_ADDED:
    case WP_STEP_READER:
    case WP_STEP_FORWARDED:
    case WP_STEP_RESEND_ASKED:
    case WP_STEP_COVER_NOTIFIED:
    case WP_STEP_NOTICE_QUEUED:
    case WP_STEP_DELIVERED:
    case WP_STEP_REFUSED:
    case WP_STEP_COVER_REFUSED:
    case WP_STEP_EXPIRED:
    case WP_STEP_REMOVED:
    case WP_STEP_DECLINED:
    case WP_STEP_NOTICE_ACKNOWLEDGED:
        return party_replay(parties, step);
    default:
        return WP_OK;
    }
}

/* Finds or adds a device. Returns NULL when out of memory. */
static struct wp_party_device *device_get(struct wp_parties *parties, const struct wp_step *step)
{
    for (uint32_t i = parties->device_count; i-- > 0;) {
        if (parties->devices[i].person == step->name && parties->devices[i].name == step->device) {
            return &parties->devices[i];
        }
    }
    if (WP_ARRAY_RESERVE(parties->devices, parties->device_count, parties->device_capacity, 1)) {
        return NULL;
    }
    parties->devices[parties->device_count] =
        (struct wp_party_device){.person = step->name, .name = step->device};
    return &parties->devices[parties->device_count++];
}

int wp_party_devices_replay(struct wp_parties *parties, const struct wp_step *step)
{
    if (step->kind != WP_STEP_DELIVERED && step->kind != WP_STEP_NOTICE_DELIVERED &&
        step->kind != WP_STEP_COVER_DELIVERED && step->kind != WP_STEP_RELEASED) {
        return WP_OK;
    }
    struct wp_party_device *device = device_get(parties, step);
    if (!device) {
        return WP_E_NOMEM;
    }
    uint64_t *time_ms = &device->text_ms;
    if (step->kind == WP_STEP_NOTICE_DELIVERED) {
        time_ms = &device->notice_ms;
    } else if (step->kind == WP_STEP_COVER_DELIVERED) {
        time_ms = &device->cover_notice_ms;
    } else if (step->kind == WP_STEP_RELEASED) {
        time_ms = &device->released_ms;
    }
    *time_ms = MAX(*time_ms, step->time_ms);
    return WP_OK;
}

void wp_parties_fini(struct wp_parties *parties)
{
    free(parties->items);
    free(parties->contacts);
    free(parties->devices);
}

const struct wp_party *wp_party_find(const struct wp_parties *parties, const char *person)
{
    static const struct wp_party stranger;
    for (uint32_t i = parties->count; i-- > 0;) {
        if (strcmp(parties->items[i].name, person) == 0) {
            return &parties->items[i];
        }
    }
    return &stranger;
}

const struct wp_party_device *wp_party_device_find(
    const struct wp_parties *parties, const char *person, const char *device)
{
    static const struct wp_party_device unknown;
    for (uint32_t i = parties->device_count; i-- > 0;) {
        const struct wp_party_device *known = &parties->devices[i];
        if (strcmp(known->person, person) == 0 && strcmp(known->name, device) == 0) {
            return known;
        }
    }
    return &unknown;
}

const char *wp_party_owner_awaited(const struct wp_parties *parties)
{
    for (uint32_t i = 0; i < parties->count; i++) {
        if (parties->items[i].is_awaited) {
            return parties->items[i].name;
        }
    }
    return NULL;
}

bool wp_party_has_release(const struct wp_parties *parties, const char *person)
{
    for (uint32_t i = 0; i < parties->device_count; i++) {
        if (parties->devices[i].released_ms && strcmp(parties->devices[i].person, person) == 0) {
            return true;
        }
    }
    return false;
}

const struct wp_party_contact *wp_party_contact_find(
    const struct wp_parties *parties, const char *person, enum wp_party_contact_kind kind)
{
    const struct wp_party_contact *contact =
        contact_at(parties, wp_party_find(parties, person)->last_contact);
    while (contact && contact->kind != kind) {
        contact = contact_at(parties, contact->previous);
    }
    return contact;
}

bool wp_party_had_turn(const struct wp_parties *parties, const char *person)
{
    return wp_party_contact_find(parties, person, WP_CONTACT_RECIPIENT) ||
           wp_party_contact_find(parties, person, WP_CONTACT_ADDED);
}

const struct wp_party_contact *wp_party_turn_find(const struct wp_parties *parties, const char *person)
{
    const struct wp_party_contact *contact =
        contact_at(parties, wp_party_find(parties, person)->last_contact);
    while (contact && !(wp_party_contact_is_turn(contact) && contact->standing != WP_STANDING_OUT)) {
        contact = contact_at(parties, contact->previous);
    }
    return contact;
}

const struct wp_party_contact *wp_party_forward_find(
    const struct wp_parties *parties, const char *person, const char *by)
{
    const struct wp_party_contact *contact =
        contact_at(parties, wp_party_find(parties, person)->last_contact);
    for (; contact; contact = contact_at(parties, contact->previous)) {
        if (contact->kind == WP_CONTACT_FORWARD && contact->standing == WP_STANDING_IN &&
            (!by || strcmp(contact->by, by) == 0)) {
            break;
        }
    }
    return contact;
}

bool wp_party_awaits_resend(const struct wp_parties *parties, const char *person)
{
    const struct wp_party_contact *asked = wp_party_contact_find(parties, person, WP_CONTACT_RESEND);
    return asked && asked >= parties->contacts + parties->resends_from;
}

bool wp_party_contact_awaits_answer(const struct wp_parties *parties, const struct wp_party_contact *contact)
{
    if (contact->kind == WP_CONTACT_ADDED || contact->kind == WP_CONTACT_READER) {
        return false; /* A notice follows as a separate contact. */
    }
    if (contact->kind == WP_CONTACT_FORWARD) {
        return false;
    }
    const struct wp_party *party = wp_party_of(parties, contact);
    bool lost = party->expired || (party->refusal && party->refusal != WP_E_STALE_DEVICES);
    return !wp_party_has_passed(party) && !(contact->kind == WP_CONTACT_RECIPIENT && lost);
}
