/* Why: what a person sends leaves in order and once, however often the connection or this program ends.
 *
 * Invariants:
 *   1. A letter is in the table OUTBOX from `send` until the cluster accepted or refused it for good.
 *   2. Letters to one recipient in one lane leave one after the other: the next one is published when the one
 * before was answered. So none passes another, whatever is refused.
 *   3. A letter keeps its id once it was published. The cluster knows it by that for 24 hours.
 *   4. To a large team it leaves in parts (parts.h), several in one turn. Further parts, a repeat and a
 * refusal wait until all of those are answered. The last part has no end: so whoever is a member when it is
 * accepted belongs to one.
 *   5. A letter is sealed once for many tries: each time costs its recipients a key, and of those that they
 * did not see yet they keep no more than WP_RATCHET_SKIPPED_MAX.
 *   6. A text is refused for its recipients' sake only after their lists were fetched for it. */
#include "client/core/sending/outbox_pump.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/history/order.h"
#include "client/core/history/photos.h"
#include "client/core/keys/contacts.h"
#include "client/core/outbox/channel.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/copies.h"
#include "client/core/pages/forwards.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/stat.h"
#include "client/core/pages/stat_raise.h"
#include "client/core/people/groups.h"
#include "client/core/recall/recall.h"
#include "client/core/sending/held_parts.h"
#include "client/core/sending/holder.h"
#include "client/core/sending/parts.h"
#include "client/core/sending/plain.h"
#include "client/core/sending/seal.h"
#include "client/core/state/effects.h"
#include "client/core/state/questions.h"
#include "client/core/status/recall_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/mqtt/mqtt.h"

#define OPEN_MAX 32u                 /* publishes at a time */
#define OPEN_STAT 8u                 /* of them are kept for STAT */
#define ENROLLING_MS 120000u         /* so long a new device of this user may take to upload prekeys */
#define WAYS_MAX 256u                /* recipients and lanes that are looked at in one turn */
#define ID_LIFE_MS (10u * 60 * 1000) /* an id that was not used yet is made anew after it */
#define STALE_MAX 10u                /* refusals in a row because of devices: then people are told */
#define PHOTO_TURN_MS 10000u         /* An unanswered photo holds back other photos for this long. */
#define DIRECT_MAX 256u /* Sealed ahead in one lane. Three lanes stay below WP_RATCHET_SKIPPED_MAX. */
#define DIRECT_BYTES_MAX (4u << 20)
#define LATER_MIN_MS 250u
#define LATER_MAX_MS 30000u
#define RECALL_TRIES 6u /* While a mailbox is full. */

enum refusal { REFUSE, LATER, ASK_AGAIN, NEW_ID };

/* What is not here goes by the class of the error. */
static const struct {
    int error;
    enum refusal refusal;
} refusals[] = {
    {WP_E_STALE_DEVICES, ASK_AGAIN},
    {WP_E_NOT_SEALED, ASK_AGAIN},
    {WP_E_ID_TOO_OLD, NEW_ID},
    {WP_E_ID_IN_FUTURE, NEW_ID},
    {WP_E_MAILBOX_FULL, REFUSE}, /* the sender has to know */
    {WP_E_STALE_EPOCH, LATER},
    {WP_E_LOCKED, LATER},
    {WP_E_WIPED, LATER},
};

/* The letter that a PUBACK is for, with its part if it is to a team. NULL: it was published twice, and has
 * been answered. */
static struct wp_outgoing *entry_find(
    struct wp_core *core, const struct wp_connection_event *event, struct wp_part **ret_part)
{
    for (size_t i = 0; i < core->outgoing_count; i++) {
        struct wp_outgoing *entry = &core->outgoing[i];
        if (!entry->open || memcmp(entry->id, event->id, WP_UUID_SIZE) != 0) {
            continue;
        }
        *ret_part = wp_outgoing_part_find(entry, event->user);
        if (entry->to_team ? *ret_part != NULL : entry->key == (intptr_t)event->user) {
            return entry;
        }
    }
    return NULL;
}

/* Moves the time of message `key` from `old_ms` to `new_ms`, unless it has another time. */
static int message_redate(struct wp_core *core, int64_t key, uint64_t old_ms, uint64_t new_ms)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, key, &row, &message) != WP_OK || message->time_ms != old_ms) {
        return core->failed;
    }
    row.time_ms = message->time_ms = new_ms;
    return wp_message_change(core, &row, message, wp_slice(NULL, 0));
}

/* Corrects the times of an entry that was queued before the cluster's time was known. A resend keeps the time
 * at which its text was written. */
static int entry_redate(
    struct wp_core *core, struct wp_row *row, Wp__HomeOutgoing *outgoing, Wp__Letter *letter)
{
    struct wp_time_sample then;
    if (!core->sample || !wp_time_sample_decode(wp_binary_slice(outgoing->clock), &then)) {
        return WP_OK;
    }
    struct wp_time_sample now = core->sample(core->port.context);
    uint64_t old_ms = outgoing->created_ms, new_ms = wp_time_correct_ms(old_ms, &then, &now);
    if (wp_time_distance_ms(old_ms, new_ms) >= WP_TIME_STEP_MS) {
        outgoing->created_ms = new_ms;
        letter->written_ms = letter->written_ms == old_ms ? new_ms : letter->written_ms;
        message_redate(core, outgoing->message, old_ms, new_ms);
    }
    outgoing->clock = wp_binary(wp_slice(NULL, 0));
    return core->failed ? core->failed : wp_outbox_save(core, row, outgoing, letter);
}

static int entry_load(struct wp_core *core, const struct wp_outgoing *entry, struct wp_row *row,
    Wp__HomeOutgoing **ret_outgoing, Wp__Letter **ret_letter)
{
    int error = wp_core_fail(core, wp_store_get(core->store, WP_TABLE_OUTBOX, entry->key, row));
    error = error ? error
                  : wp_row_head(core, row, &wp__home_outgoing__descriptor, (ProtobufCMessage **)ret_outgoing);
    if (!error) {
        error = wp_schema_decode(
            &wp__letter__descriptor, row->body, &core->arena, (ProtobufCMessage **)ret_letter);
    }
    return wp_core_fail(core, error);
}

void wp_outbox_redate(struct wp_core *core)
{
    WP_ASSERT(core->time_known);
    for (size_t i = 0; i < core->outgoing_count && !core->failed; i++) {
        struct wp_outgoing *entry = &core->outgoing[i];
        struct wp_row row;
        Wp__HomeOutgoing *outgoing;
        Wp__Letter *letter;
        if (entry->is_time_estimated && entry_load(core, entry, &row, &outgoing, &letter) == WP_OK) {
            entry_redate(core, &row, outgoing, letter);
            entry->is_time_estimated = false;
            wp_arena_reset(&core->arena);
        }
    }
}

/* How the letter ended, for the message that it is. */
static int message_note(struct wp_core *core, const Wp__HomeOutgoing *outgoing, Wp__HomeState state,
    int error, const char *reason)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (outgoing->raises) {
        wp_stat_raise_done(core, outgoing, error);
    }
    int found = outgoing->message ? wp_message_get(core, outgoing->message, &row, &message) : WP_E_NOT_FOUND;
    if (found) {
        return found == WP_E_NOT_FOUND ? WP_OK : found;
    }
    wp_recall_close_repeat(core, row.key, message);
    if (outgoing->alone) {
        return wp_outcome_note(core, &row, message, outgoing->to, state, error, core->now_ms);
    }
    if (row.state != WP__HOME_STATE__HOME_WAITING) {
        return WP_OK; /* a receipt was faster */
    }
    for (size_t i = 0; i < message->n_people; i++) {
        Wp__HomePerson *person = message->people[i];
        bool had = wp_parts_reached(outgoing, person->person); /* it was sent to them before this */
        if (person->state == WP__HOME_STATE__HOME_WAITING && !person->outsider) {
            person->state = had ? WP__HOME_STATE__HOME_SENT : state;
        }
    }
    message->posted = true;
    message->people_known = message->people_known || (outgoing->has_outsiders && !error);
    /* An outsider's copy does not hide that the team got nothing. */
    row.state = outgoing->has_outsiders && !message->people_known ? state : wp_outcome_of_all(message, state);
    message->error = error;
    message->reason = wp_text_copy(core, reason);
    return wp_stat_outcome_save(core, &row, message);
}

/* Without them, a later device could not tell when everybody has read the message. */
static void members_add(struct wp_core *core, int64_t key, Wp__Letter *copy)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (core->policy.history_hours == 0 || wp_message_get(core, key, &row, &message) != WP_OK ||
        message->n_people > WP_PEOPLE_SHOWN ||
        !(wp_message_is_listed(message) || (copy->to_team && message->people_known))) {
        return;
    }
    copy->members = (char **)wp_arena_copy(core, NULL, 0, (message->n_people + 1) * sizeof(char *));
    for (size_t i = 0; copy->members && i < message->n_people; i++) {
        copy->members[copy->n_members++] = message->people[i]->person;
    }
}

/* The person's other devices show what was sent here. Whether there are any is decided by own_ready. */
static int copy_send(struct wp_core *core, const Wp__HomeOutgoing *outgoing, Wp__Letter *letter, int failure)
{
    if (letter->kind != WP__LETTER__KIND__TEXT || letter->welcome || outgoing->cancelled ||
        outgoing->passes) {
        return WP_OK;
    }
    Wp__HomeOutgoing copy = WP__HOME_OUTGOING__INIT;
    copy.to = wp_text_copy(core, core->identity.user);
    if (outgoing->replay && letter->to_team) { /* There is one such copy for each member. */
        letter->photo = NULL;
    } else {
        copy.photo = outgoing->photo;
    }
    bool role = wp_address_parse(outgoing->alone ? letter->to : outgoing->to).kind == WP_ADDRESS_ROLE;
    letter->kind = role ? WP__LETTER__KIND__ROLE_COPY : WP__LETTER__KIND__COPY;
    if (letter->refusal) {
        letter->kind = WP__LETTER__KIND__REFUSED_COPY;
    }
    struct wp_row row;
    Wp__HomeMessage *message;
    if ((role || outgoing->lane != WP__LANE__ROUTINE) &&
        wp_message_get(core, outgoing->message, &row, &message) == WP_OK) {
        letter->was_urgent = message->lane == WP__LANE__URGENT;
        letter->planned = message->planned;
        letter->n_planned = message->n_planned;
    }
    letter->raised = outgoing->lane == WP__LANE__STAT && (outgoing->raises || !outgoing->alone);
    if (outgoing->alone) { /* The letter names its conversation and first id already. */
        letter->resent_to = outgoing->to;
        letter->resent_id = outgoing->id;
    } else if (outgoing->raises) {
        letter->resent_id = outgoing->id;
    } else {
        letter->to = outgoing->to;
        letter->to_team = outgoing->to_team;
        letter->id = outgoing->id;
    }
    members_add(core, outgoing->message, letter);
    if (failure) {
        letter->kind = WP__LETTER__KIND__FAILED_COPY;
        letter->refusal = failure;
    }
    int error = wp_outbox_add(core, &copy, letter);
    return error == WP_E_FULL ? WP_OK : error;
}

/* Whether it is the first sending of a STAT to a user, which the cluster escalates although it refuses it. */
static bool escalates_refused(const struct wp_outgoing *entry, int error)
{
    bool to_user = !entry->to_team && wp_address_parse(entry->to).kind == WP_ADDRESS_USER;
    return entry->lane == WP__LANE__STAT && entry->message && !entry->alone && to_user &&
           (error == WP_E_NO_DEVICE || error == WP_E_UNKNOWN_RECIPIENT || error == WP_E_REASSIGNED ||
               error == WP_E_MAILBOX_FULL);
}

static int entry_refuse(struct wp_core *core, struct wp_outgoing *entry, int error, struct wp_slice text)
{
    struct wp_row row;
    Wp__HomeOutgoing *outgoing;
    Wp__Letter *letter;
    char reason[256];
    WP_ASSERT(!entry->open);
    snprintf(reason, sizeof reason, "%.*s", (int)(text.size < 255 ? text.size : 255),
        text.size > 0 ? (const char *)text.data : "");
    wp_log(WP_LOG_WARN, "letter_refused", "to=%s reason=%s", entry->to, wp_error_slug(error));
    int failed = entry_load(core, entry, &row, &outgoing, &letter);
    Wp__HomeState state = error == WP_E_EXPIRED ? WP__HOME_STATE__HOME_EXPIRED : WP__HOME_STATE__HOME_REFUSED;
    failed = failed ? failed
                    : message_note(core, outgoing, state, error, reason[0] ? reason : wp_error_text(error));
    if (!failed && entry->recalls && entry->to_team) {
        wp_recall_for_team(core, entry->recalls, NULL, NULL);
    }
    bool escalates = escalates_refused(entry, error);
    failed = failed ? failed : wp_outbox_remove(core, entry);
    if (!failed && escalates) { /* The person's other devices will be told that it is overdue. */
        letter->refusal = error;
        return copy_send(core, outgoing, letter, WP_OK);
    }
    /* The next device must not believe that the page was never written, or that a forward has arrived. */
    bool stays_on_page = /* A reply that a system cannot read is still for its page's people. */
        !failed && error == WP_E_PLAIN && letter->thread && letter->thread->is_chosen;
    if (!failed && (core->policy.history_hours > 0 || stays_on_page) && outgoing->message && !outgoing->replay &&
        !wp_parts_reached(outgoing, NULL)) {
        return copy_send(core, outgoing, letter, error);
    }
    /* Of a large team some have it already: the person's other devices show that. */
    return failed || !wp_parts_reached(outgoing, NULL) ? failed : copy_send(core, outgoing, letter, WP_OK);
}

/* Receipts name the id that it goes under; a message has another one when that is a later sending. */
static int id_note(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    char person[WP_NAME_SIZE_MAX + 1];
    const char *own = core->identity.user;
    struct wp_slice id = wp_binary_slice(outgoing->id);
    if (outgoing->recalls && wp_message_find(core, own, id, &row, &message, person) == WP_E_NOT_FOUND &&
        wp_message_get(core, outgoing->recalls, &row, &message) == WP_OK) {
        return wp_message_alias_add(core, outgoing->recalls, id, WP_RECALL_ALIAS);
    }
    if (!outgoing->message || wp_message_find(core, own, id, &row, &message, person) == WP_OK ||
        wp_message_get(core, outgoing->message, &row, &message) == WP_E_NOT_FOUND) { /* deleted meanwhile */
        return core->failed;
    }
    if (!core->failed && (!outgoing->alone || outgoing->raises)) {
        message->wire_id = outgoing->id;
        message->letter_id = letter->id;
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
    }
    return wp_message_alias_add(core, outgoing->message, id, outgoing->alone ? outgoing->to : "");
}

/* The cluster's time may turn out to be earlier than this machine's. */
static uint64_t age_of(const struct wp_core *core, const Wp__HomeOutgoing *outgoing)
{
    return core->now_ms > outgoing->created_ms ? core->now_ms - outgoing->created_ms : 0;
}

/* Unless it is sealed still. Few letters are: no more than WAYS_MAX are tried at a time. */
static int entry_seal(struct wp_core *core, struct wp_outgoing *entry, const Wp__HomeOutgoing *outgoing,
    const Wp__Letter *letter, const struct wp_recipients *recipients)
{
    uint8_t before[WP_UUID_SIZE] = {0};
    if (letter->before.len == WP_UUID_SIZE) {
        memcpy(before, letter->before.data, WP_UUID_SIZE);
    }
    /* Sealed ahead for the direct path, it may name a predecessor that the cluster then refused. */
    if (entry->sealed.size > 0 && entry->sealed_with == core->session_count &&
        memcmp(before, entry->sealed_before, WP_UUID_SIZE) == 0 &&
        core->now_ms - entry->sealed_ms < WP_SEALED_LIFE_MS) {
        return WP_OK;
    }
    entry->sealed.size = 0;
    memcpy(entry->sealed_before, before, WP_UUID_SIZE);
    entry->sealed_ms = core->now_ms;
    entry->sealed_with = core->session_count;
    if (!recipients->persons) {
        return WP_OK;
    }
    struct wp_signing signing = {0};
    WP_TRY(wp_photo_fill(core, outgoing, letter));
    return wp_letter_pack(core, outgoing, letter, recipients, &signing, &entry->sealed);
}

static bool id_is_stale(const struct wp_core *core, const uint8_t *id)
{
    return wp_time_distance_ms(wp_uuid7_time_ms(id), core->now_ms) > ID_LIFE_MS;
}

/* This user's own page that the letter names. */
static bool own_page_find(
    struct wp_core *core, const Wp__Letter *letter, struct wp_row *ret_row, Wp__HomeMessage **ret_page)
{
    const Wp__Reference *named = letter->thread ? letter->thread->page : NULL;
    return named && strcmp(named->sender, core->identity.user) == 0 &&
           wp_reference_find(core, named, ret_row, ret_page) == WP_OK;
}

/* A page that was queued for long gets a new id when it leaves, and its replies must name that one. */
static bool awaits_page_id(struct wp_core *core, const Wp__Letter *letter)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    return own_page_find(core, letter, &row, &page) && id_is_stale(core, page->id.data) &&
           wp_outbox_unsent(core, row.key);
}

/* Fixes the id before the letter leaves on either path, and seals it unless it is to a team. */
static int entry_prepare(struct wp_core *core, struct wp_outgoing *entry, struct wp_row *row,
    Wp__HomeOutgoing *outgoing, const Wp__Letter *letter, const struct wp_recipients *recipients)
{
    if (!outgoing->submitted && id_is_stale(core, outgoing->id.data)) {
        wp_id_make(core, outgoing->id.data);
    }
    struct wp_row page_row;
    Wp__HomeMessage *page;
    if (own_page_find(core, letter, &page_row, &page)) {
        letter->thread->page->id = wp_message_reference(page).id;
    }
    memcpy(entry->id, outgoing->id.data, WP_UUID_SIZE);
    int error = id_note(core, outgoing, letter);
    if (!error && !outgoing->submitted) {
        outgoing->submitted = true;
        outgoing->list = recipients->team ? recipients->team->list : 0;
        error = wp_row_save(core, WP_TABLE_OUTBOX, row, &outgoing->base, wp_slice(NULL, 0));
    }
    return error || entry->to_team ? error : entry_seal(core, entry, outgoing, letter, recipients);
}

/* The property that tells the cluster which messages a recall takes out of the mailboxes. */
static struct wp_mqtt_user_property recalls_property(
    const Wp__Letter *letter, char text[WP_RECALLS_MAX * WP_UUID_TEXT_SIZE])
{
    WP_ASSERT(letter->n_read > 0 && letter->n_read <= WP_RECALLS_MAX);
    for (size_t i = 0; i < letter->n_read; i++) {
        wp_uuid_format(letter->read[i].data, text + i * WP_UUID_TEXT_SIZE);
        text[(i + 1) * WP_UUID_TEXT_SIZE - 1] = ',';
    }
    return (struct wp_mqtt_user_property){
        wp_text_slice("wp-recalls"), wp_slice(text, letter->n_read * WP_UUID_TEXT_SIZE - 1)};
}

/* Returns whether a further part of it may be published at once. */
static bool entry_publish(struct wp_core *core, struct wp_outgoing *entry, struct wp_row *row,
    Wp__HomeOutgoing *outgoing, const Wp__Letter *letter, const struct wp_recipients *recipients)
{
    uint64_t age_ms = age_of(core, outgoing);
    int error = entry_prepare(core, entry, row, outgoing, letter, recipients);
    struct wp_connection_publish publish = {.recipient = entry->to,
        .to_team = entry->to_team,
        .lane = outgoing->lane,
        .ttl_s = outgoing->ttl_s ? outgoing->ttl_s - (uint32_t)(age_ms / 1000) : 0,
        .id = entry->id,
        .resends = outgoing->resends.len == WP_UUID_SIZE ? outgoing->resends.data : NULL,
        .body = recipients->persons ? wp_slice(entry->sealed.data, entry->sealed.size)
                                    : wp_binary_slice(letter->text),
        .content_type = recipients->persons ? WP_SEALED_CONTENT_TYPE : NULL,
        .user = (void *)(intptr_t)entry->key};
    char ids[WP_RECALLS_MAX * WP_UUID_TEXT_SIZE];
    struct wp_mqtt_user_property recalls;
    if (entry->recalls) {
        recalls = recalls_property(letter, ids);
        publish.properties = &recalls;
        publish.property_count = 1;
    }
    if (!error && entry->to_team) {
        const struct wp_part *part = wp_part_open(core, entry, outgoing, letter, recipients);
        if (!part) {
            return false;
        }
        publish.body = wp_slice(part->sealed.data, part->sealed.size);
        publish.user = part->user;
        error = wp_row_save(core, WP_TABLE_OUTBOX, row, &outgoing->base, wp_slice(NULL, 0));
    }
    error = error ? error : wp_effect_publish(core, &publish);
    entry->open += !error;
    entry->published_ms = core->now_ms;
    return !error && entry->to_team && wp_parts_more(entry, outgoing);
}

/* What is known of a message only when it leaves: whether it is encrypted, and who is in the team. */
static int message_prepare(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const struct wp_recipients *recipients)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    /* Sent again alone, it says nothing new but that it was not encrypted. */
    int error = outgoing->message && !(outgoing->alone && recipients->persons)
                    ? wp_message_get(core, outgoing->message, &row, &message)
                    : WP_E_NOT_FOUND;
    if (error) {
        return error == WP_E_NOT_FOUND ? WP_OK : error;
    }
    Wp__Sealing sealing = recipients->persons ? WP__SEALING__DEVICE : WP__SEALING__PLAIN;
    bool people = outgoing->to_team && !message->people_known;
    if (!people && message->sealing == sealing) {
        return WP_OK;
    }
    if (people && wp_message_people(core, message, recipients->team) != WP_OK) {
        return core->failed;
    }
    if (people) {
        message->non_member = !wp_contact_has_member(recipients->team, core->identity.user);
    }
    message->sealing = sealing;
    message->people_known = message->people_known || outgoing->to_team;
    return wp_message_change(core, &row, message, wp_slice(NULL, 0));
}

/* A device that was offline can get the request to resend before the read mark. */
static bool was_read_meanwhile(struct wp_core *core, const Wp__HomeOutgoing *outgoing)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    return outgoing->if_unread && wp_message_get(core, outgoing->message, &row, &message) == WP_OK &&
           wp_outcome_of(&row, message, outgoing->to) == WP__HOME_STATE__HOME_READ;
}

static bool is_own(const struct wp_core *core, const struct wp_outgoing *entry)
{
    return !entry->to_team && strcmp(entry->to, core->identity.user) == 0;
}

/* Whether a device of this user has just been enrolled and has no prekeys yet. It would ignore a letter
 * that does not come in a session. */
static bool own_enrolling(const struct wp_core *core, const Wp__HomeContact *own)
{
    bool found = false;
    for (size_t i = 0; i < own->n_devices && !found; i++) {
        const Wp__HomeDevice *device = own->devices[i];
        found = device->mute && wp_device_counts(core, own, device) &&
                wp_time_distance_ms(device->created_ms, core->now_ms) < ENROLLING_MS;
    }
    return found;
}

/* Whether a letter to this user's other devices may be encrypted now. While some are known, the cluster
 * refuses a letter that lacks a new one. That there are none takes a list that is newer than the letter. */
static bool own_ready(struct wp_core *core, struct wp_outgoing *entry, bool *ret_removed)
{
    Wp__HomeContact *own;
    if (wp_contact_others(core)) {
        if (wp_contact_load(core, entry->to, &own) != WP_OK || own->stale || !own_enrolling(core, own)) {
            return !core->failed;
        }
        entry->later_ms = core->now_ms + ((uint64_t)LATER_MIN_MS << (entry->tries < 6 ? entry->tries : 6));
        entry->tries += entry->tries < UINT8_MAX;
        own->stale = true;
        wp_contact_save(core, own);
    } else if (entry->asked) {
        *ret_removed = wp_outbox_remove(core, entry) == WP_OK;
    } else if (wp_question_devices(core, entry->to, NULL) == WP_OK) {
        for (size_t i = 0; i < core->outgoing_count; i++) {
            core->outgoing[i].asked = core->outgoing[i].asked || is_own(core, &core->outgoing[i]);
        }
    }
    return false;
}

/* Why a text cannot leave for these recipients, or WP_OK. */
static int text_check(struct wp_core *core, const struct wp_outgoing *entry, const Wp__HomeOutgoing *outgoing,
    const Wp__Letter *letter, const struct wp_recipients *recipients)
{
    if (!recipients->persons && recipients->count > 0 && letter->photo && !outgoing->alone) {
        return WP_E_NOT_TEXT;
    }
    int error = wp_plain_check(core, outgoing, recipients);
    /* The cluster escalates a STAT for an empty team. */
    bool escalates = error == WP_E_UNKNOWN_RECIPIENT && entry->asked && entry->lane == WP__LANE__STAT &&
                     !outgoing->has_outsiders;
    return escalates ? WP_OK : error;
}

/* Removes an entry for which text_check returned `error`. */
static int text_end(
    struct wp_core *core, struct wp_outgoing *entry, const Wp__HomeOutgoing *outgoing, int error)
{
    if (error == WP_E_UNKNOWN_RECIPIENT && outgoing->has_outsiders) { /* The only member answers a page. */
        error = message_note(core, outgoing, WP__HOME_STATE__HOME_SENT, WP_OK, "");
        return error ? error : wp_outbox_remove(core, entry);
    }
    const char *reason = error == WP_E_NOT_TEXT ? "the recipient has no device that can receive photos"
                         : error != WP_E_UNKNOWN_RECIPIENT ? ""
                         : wp_group_id_valid(entry->to)    ? "the group has no other members"
                                                           : "the team has no other members";
    return entry_refuse(core, entry, error, wp_slice(reason, strlen(reason)));
}

/* The letter or its next part leaves, or what it needs is asked for, or it ends here. Returns whether a
 * further part may follow at once; that call cannot end the letter, because this one has made the same
 * checks. */
static bool entry_try(struct wp_core *core, struct wp_outgoing *entry, bool *ret_removed)
{
    struct wp_row row;
    Wp__HomeOutgoing *outgoing;
    Wp__Letter *letter;
    struct wp_recipients recipients;
    wp_arena_reset(&core->arena);
    *ret_removed = false;
    if (entry_load(core, entry, &row, &outgoing, &letter) != WP_OK) {
        return false;
    }
    if (outgoing->ttl_s && age_of(core, outgoing) >= outgoing->ttl_s * 1000ull) {
        *ret_removed = entry_refuse(core, entry, WP_E_EXPIRED, wp_slice(NULL, 0)) == WP_OK;
        return false;
    }
    if ((outgoing->passes && !wp_copy_stands(core, outgoing, letter)) || was_read_meanwhile(core, outgoing)) {
        *ret_removed = wp_outbox_remove(core, entry) == WP_OK;
        return false;
    }
    if (!outgoing->submitted && wp_forward_is_outdated(core, outgoing, letter)) {
        *ret_removed = entry_refuse(core, entry, WP_E_RECALLED, wp_slice(NULL, 0)) == WP_OK;
        return false;
    }
    wp_stat_raise_check(core, outgoing);
    if (outgoing->renew[0] && !entry->asked) {
        entry->asked = wp_question_devices(core, entry->to, outgoing->renew) == WP_OK;
        return false;
    }
    /* Only the first part of a letter to a large team has held key parts. */
    bool held = wp_held_parts_wanted(core, outgoing, letter) && !outgoing->after[0] && !entry->open;
    bool waits = held && !wp_held_parts_ready(core, entry);
    if ((!entry->to_team && wp_question_open(core, "devices", entry->to)) ||
        core->answer_count < entry->look_at) {
        return false; /* each try looks at all of maybe thousands of members */
    }
    if (is_own(core, entry) && !own_ready(core, entry, ret_removed)) {
        return false;
    }
    struct wp_range range;
    if (!wp_part_next(
            entry, outgoing, &range)) { /* A stored letter always has a part that is not accepted. */
        wp_core_fail(core, WP_E_CORRUPT);
        return false;
    }
    int error = wp_recipients_get(core, entry, range, &recipients);
    if (!error && !entry->to_team && recipients.count > 0 &&
        wp_holder_check(core, recipients.contacts[0], outgoing, letter)) {
        *ret_removed =
            !core->failed && entry_refuse(core, entry, WP_E_REASSIGNED, wp_slice(NULL, 0)) == WP_OK;
        return false;
    }
    if (!error && entry->to_team) {
        letter->non_member = !wp_contact_has_member(recipients.team, core->identity.user);
    }
    if (error) {
        return false;
    }
    if (entry->unknown) {
        recipients.persons = true; /* It has only held parts. */
    }
    if (entry->recalls && entry->to_team) {
        wp_recall_for_team(core, entry->recalls, recipients.team, letter);
    }
    bool recalls_plain =
        entry->recalls && !entry->to_team && recipients.count > 0 && recipients.contacts[0]->plain;
    if (!recipients.persons && (letter->kind != WP__LETTER__KIND__TEXT || letter->welcome || outgoing->passes) &&
        !recalls_plain) {
        *ret_removed = wp_outbox_remove(core, entry) == WP_OK; /* programs do not care */
        return false;
    }
    error = letter->kind == WP__LETTER__KIND__TEXT ? text_check(core, entry, outgoing, letter, &recipients)
                                                   : WP_OK;
    if (core->failed) {
        return false;
    }
    if (error && !entry->asked) {
        entry->asked = wp_recipients_refresh(core, entry, range, &recipients) == WP_OK;
        return false;
    }
    if (error) {
        *ret_removed = text_end(core, entry, outgoing, error) == WP_OK;
        return false;
    }
    wp_groups_letter_name(core, outgoing, letter);
    /* The cluster takes only a sealed body for a team. Members without keys then get a resend each. */
    recipients.persons = recipients.persons || entry->to_team;
    recipients.held = held;
    if ((waits && recipients.persons) || awaits_page_id(core, letter)) {
        return false;
    }
    return message_prepare(core, outgoing, &recipients) == WP_OK &&
           wp_order_name(core, outgoing, recipients.team, letter) == WP_OK &&
           entry_publish(core, entry, &row, outgoing, letter, &recipients);
}

static uint64_t way_of(const struct wp_outgoing *entry)
{
    uint64_t hash = 14695981039346656037ull ^ (entry->lane * 2u + entry->to_team);
    for (const char *p = entry->to; *p; p++) {
        hash = (hash ^ (uint8_t)*p) * 1099511628211ull; /* FNV-1a */
    }
    return hash;
}

/* Photos below STAT are uploaded one at a time, so that they cannot fill a slow link ahead of a STAT message.
 */
static bool photo_waits(struct wp_core *core, const struct wp_outgoing *entry)
{
    if (!entry->photo || entry->lane == WP__LANE__STAT) {
        return false;
    }
    for (size_t i = 0; i < core->outgoing_count; i++) {
        const struct wp_outgoing *other = &core->outgoing[i];
        if (other->photo && other->open && core->now_ms - other->published_ms < PHOTO_TURN_MS) {
            return true;
        }
    }
    return false;
}

static bool is_behind_photo(const struct wp_core *core, const struct wp_outgoing *entry)
{
    for (const struct wp_outgoing *other = core->outgoing; other < entry; other++) {
        if (other->photo && way_of(other) == way_of(entry)) {
            return true;
        }
    }
    return false;
}

/* On a weak link an upload can use up every connection. So a new connection begins with the higher lanes, and
 * with the texts of the photo's own lane, which may first need RPCs. A STAT's first try does not wait. */
static bool photo_yields(const struct wp_core *core, const struct wp_outgoing *entry)
{
    if (!entry->photo || core->now_ms >= entry->yields_until_ms ||
        (entry->lane == WP__LANE__STAT && !entry->published_ms)) {
        return false;
    }
    for (size_t i = 0; i < core->outgoing_count; i++) {
        const struct wp_outgoing *other = &core->outgoing[i];
        bool precedes = other->lane > entry->lane || (other->lane == entry->lane && !other->photo);
        if (precedes && other->later_ms <= core->now_ms && !is_behind_photo(core, other)) {
            return true;
        }
    }
    return false;
}

/* A recall must not overtake its message. */
static bool recall_waits(const struct wp_core *core, const struct wp_outgoing *entry)
{
    bool found = false;
    for (size_t i = 0; entry->recalls && i < core->outgoing_count && !found; i++) {
        found = core->outgoing[i].message == entry->recalls;
    }
    return found;
}

/* Keeps the connection from repeating the open publishes of an entry when it is up again. */
static void entry_withdraw(struct wp_core *core, struct wp_outgoing *entry)
{
    for (size_t i = 0; entry->parts && i < WP_CONNECTION_PARTS_MAX; i++) {
        if (entry->parts->slots[i].open) {
            core->port.withdraw(core->port.context, entry->parts->slots[i].user);
        }
    }
    if (!entry->to_team) {
        core->port.withdraw(core->port.context, (void *)(intptr_t)entry->key);
    }
    entry->open = 0;
}

static void cancelled_remove(struct wp_core *core)
{
    for (size_t i = core->outgoing_count; i-- > 0 && !core->failed;) {
        struct wp_outgoing *entry = &core->outgoing[i];
        if (entry->cancelled && entry->open && !core->up && core->port.withdraw) {
            entry_withdraw(core, entry);
        }
        if (entry->cancelled && !entry->open) {
            wp_outbox_remove(core, entry);
        }
    }
}

static void lane_pump(
    struct wp_core *core, unsigned lane, uint64_t ways[WAYS_MAX], unsigned *way_count, unsigned *open_count)
{
    for (size_t i = 0; i < core->outgoing_count && *way_count < WAYS_MAX && core->up && !core->failed; i++) {
        struct wp_outgoing *entry = &core->outgoing[i];
        if (entry->lane != lane) {
            continue;
        }
        uint64_t way = way_of(entry);
        bool taken = false;
        for (unsigned j = 0; j < *way_count && !taken; j++) {
            taken = ways[j] == way;
        }
        if (taken) {
            continue;
        }
        bool removed = false;
        unsigned places = lane == WP__LANE__STAT ? OPEN_MAX : OPEN_MAX - OPEN_STAT;
        if (!entry->open && entry->later_ms <= core->now_ms && *open_count < places &&
            !photo_waits(core, entry) && !photo_yields(core, entry) && !recall_waits(core, entry)) {
            while (entry_try(core, entry, &removed) && *open_count + entry->open < places) {
            }
            *open_count += removed ? 0 : core->outgoing[i].open;
        }
        if (removed) {
            i--; /* the next one is here now */
        } else {
            ways[(*way_count)++] = way;
        }
    }
}

void wp_outbox_pump(struct wp_core *core)
{
    uint64_t ways[WAYS_MAX];
    unsigned way_count = 0, open_count = 0;
    core->plan_due_ms = 0;
    cancelled_remove(core);
    for (size_t i = 0; i < core->outgoing_count; i++) {
        open_count += core->outgoing[i].open;
    }
    for (unsigned lane = WP__LANE__STAT + 1; lane-- > 0;) { /* STAT first */
        lane_pump(core, lane, ways, &way_count, &open_count);
    }
}

/* Seals a message before its turn on the routed path. `previous` is the one queued before it, or NULL.
 * Returns false if it has to wait. */
static bool entry_seal_ahead(
    struct wp_core *core, struct wp_outgoing *entry, const struct wp_outgoing *previous)
{
    struct wp_row row;
    Wp__HomeOutgoing *outgoing;
    Wp__Letter *letter;
    Wp__HomeContact *contact;
    struct wp_recipients recipients;
    if (entry_load(core, entry, &row, &outgoing, &letter) != WP_OK ||
        (outgoing->ttl_s && age_of(core, outgoing) >= outgoing->ttl_s * 1000ull) ||
        wp_contact_load(core, entry->to, &contact) != WP_OK) {
        return false;
    }
    const struct wp_range all = {"", ""};
    bool current = wp_recipients_get(core, entry, all, &recipients) == WP_OK;
    if ((!current && core->up) || wp_holder_check(core, contact, outgoing, letter) != WP_OK) {
        return false;
    }
    recipients = (struct wp_recipients){.persons = true, .count = 1, .contacts = &contact, .range = all};
    if (previous) {
        letter->before = wp_lend_bytes(previous->id, WP_UUID_SIZE);
    } else {
        wp_order_name(core, outgoing, NULL, letter);
    }
    int error = entry_prepare(core, entry, &row, outgoing, letter, &recipients);
    if (!current || wp_held_parts_wanted(core, outgoing, letter)) {
        entry->sealed_ms = 0; /* The routed copy is sealed again, once the device list and plan are known. */
    }
    return !error;
}

/* From now on the cluster cannot know that the message was never delivered. */
static void offer_note(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (key && wp_message_get(core, key, &row, &message) == WP_OK && !message->offered) {
        message->offered = true;
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
    }
}

static void lane_pump_direct(struct wp_core *core, unsigned lane)
{
    const struct wp_outgoing *previous = NULL;
    size_t count = 0, bytes = 0;
    for (size_t i = 0; i < core->outgoing_count && count < DIRECT_MAX && bytes < DIRECT_BYTES_MAX; i++) {
        struct wp_outgoing *entry = &core->outgoing[i];
        if (entry->lane != lane || !(entry->message || entry->recalls) || entry->cancelled ||
            entry->to_team || entry->alone || strcmp(entry->to, core->channel.peer.user) != 0) {
            continue;
        }
        if (!entry->direct) {
            wp_arena_reset(&core->arena);
            if (entry->sealed.size == 0 && !entry_seal_ahead(core, entry, entry->recalls ? NULL : previous)) {
                return;
            }
            Wp__DirectFrame frame = WP__DIRECT_FRAME__INIT;
            frame.kind = WP__DIRECT_FRAME__KIND__MESSAGE;
            frame.id = wp_lend_bytes(entry->id, WP_UUID_SIZE);
            frame.lane = lane;
            frame.before = wp_lend_bytes(
                entry->sealed_before, sodium_is_zero(entry->sealed_before, WP_UUID_SIZE) ? 0 : WP_UUID_SIZE);
            frame.body = wp_lend_bytes(entry->sealed.data, entry->sealed.size);
            offer_note(core, entry->message);
            wp_channel_send(core, &frame);
            entry->direct = true;
        }
        previous = entry->recalls ? previous : entry;
        count++;
        bytes += entry->sealed.size;
    }
}

void wp_outbox_pump_direct(struct wp_core *core)
{
    for (unsigned lane = WP__LANE__STAT + 1; lane-- > 0 && !core->failed;) {
        lane_pump_direct(core, lane);
    }
}

/* Its recipient's devices are asked for again before it is sealed again. */
static int contacts_expire(struct wp_core *core, const struct wp_outgoing *entry)
{
    char name[WP_NAME_SIZE_MAX + 2];
    Wp__HomeContact *contact;
    wp_address_format(entry->to_team ? WP_ADDRESS_TEAM : WP_ADDRESS_USER, entry->to, name);
    int error = wp_contact_load(core, name, &contact);
    if (error) {
        return error == WP_E_NOT_FOUND ? WP_OK : error;
    }
    contact->stale = true;
    return wp_contact_save(core, contact);
}

/* To a former member, the cluster answers as if the group did not exist. */
static struct wp_slice reason_of(const struct wp_outgoing *entry, int error, struct wp_slice text)
{
    bool out = error == WP_E_UNKNOWN_RECIPIENT && entry->to_team && wp_group_id_valid(entry->to);
    return out ? wp_text_slice("you are not in this group") : text;
}

static enum refusal refusal_of(int error)
{
    for (unsigned i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        if (refusals[i].error == error) {
            return refusals[i].refusal;
        }
    }
    return wp_error_class(error) == WP_CLASS_RETRY ? LATER : REFUSE;
}

static void entry_refused(struct wp_core *core, struct wp_outgoing *entry, int error, struct wp_slice text)
{
    enum refusal refusal = refusal_of(error);
    if (!entry->to_team && entry->tries == 0 && !entry->unknown &&
        (error == WP_E_UNKNOWN_RECIPIENT || error == WP_E_REASSIGNED)) {
        refusal = ASK_AGAIN; /* the device list says whether the name has a new holder */
    }
    if (entry->recalls && entry->tries < RECALL_TRIES && error == WP_E_MAILBOX_FULL) {
        refusal = LATER;
    }
    entry->stale = error == WP_E_STALE_DEVICES ? entry->stale + 1 : 0;
    if (entry->stale > STALE_MAX) {
        /* The cluster wants a part for a device that is gone, or lists other devices than it counts. */
        entry_refuse(core, entry, error, text);
        return;
    }
    if (refusal == REFUSE) {
        if (error == WP_E_NO_DEVICE || error == WP_E_UNKNOWN_RECIPIENT) {
            contacts_expire(core, entry);
        }
        entry_refuse(core, entry, error, reason_of(entry, error, text));
        return;
    }
    uint64_t wait_ms = (uint64_t)LATER_MIN_MS << (entry->tries < 8 ? entry->tries : 8);
    /* The first time that the devices changed is no reason to wait. */
    entry->later_ms = refusal != LATER && entry->tries == 0
                          ? 0
                          : core->now_ms + (wait_ms < LATER_MAX_MS ? wait_ms : LATER_MAX_MS);
    entry->tries += entry->tries < UINT8_MAX;
    if (wp_address_parse(entry->to).kind == WP_ADDRESS_ROLE) { /* Its holder may change meanwhile. */
        entry->plan_since_ms = 0;
        wp_outbox_unseal(entry);
    }
    if (refusal != LATER) {
        wp_outbox_unseal(entry);
    }
    if (refusal == ASK_AGAIN) {
        entry->unknown = false;
        contacts_expire(core, entry);
        for (size_t i = 0; i < core->outgoing_count; i++) { /* Those sealed ahead are outdated too. */
            if (way_of(&core->outgoing[i]) == way_of(entry)) {
                core->outgoing[i].sealed_ms = 0;
            }
        }
    }
    struct wp_row row;
    Wp__HomeOutgoing *outgoing;
    Wp__Letter *letter;
    if (refusal == NEW_ID && entry_load(core, entry, &row, &outgoing, &letter) == WP_OK) {
        /* It may have been accepted long ago: its recipients know it by the id that it had first. */
        uint8_t id[WP_UUID_SIZE];
        if (letter->id.len == 0 && letter->kind == WP__LETTER__KIND__TEXT) {
            letter->id = outgoing->id;
        }
        wp_id_make(core, id);
        outgoing->id = wp_binary(wp_slice(id, sizeof id));
        wp_outbox_save(core, &row, outgoing, letter);
    }
}

/* Takes the answer to one part. Returns true if all parts are accepted now. */
static bool part_answered(struct wp_core *core, struct wp_outgoing *entry, struct wp_part *part,
    const struct wp_connection_event *event)
{
    struct wp_row row;
    Wp__HomeOutgoing *outgoing;
    Wp__Letter *letter;
    if (event->code != 0) {
        wp_part_refuse(entry, part, event->error ? event->error : WP_E_DENIED, event->text);
    } else if (entry_load(core, entry, &row, &outgoing, &letter) == WP_OK) {
        if (wp_part_accept(part, outgoing)) {
            return true;
        }
        entry->tries = 0;
        wp_row_save(core, WP_TABLE_OUTBOX, &row, &outgoing->base, wp_slice(NULL, 0));
    }
    int refusal = entry->open ? WP_OK : entry->parts->refusal;
    if (refusal) {
        entry->parts->refusal = WP_OK;
        entry->look_at = 0; /* That was for the members of a later part. */
        entry_refused(core, entry, refusal, wp_text_slice(entry->parts->reason));
    }
    return false;
}

void wp_outbox_published(struct wp_core *core, const struct wp_connection_event *event)
{
    struct wp_part *part;
    struct wp_outgoing *entry = entry_find(core, event, &part);
    if (!entry) {
        return;
    }
    entry->open--;
    if (part && !part_answered(core, entry, part, event)) {
        return;
    }
    if (event->code != 0) {
        entry_refused(core, entry, event->error, event->text);
        return;
    }
    struct wp_row row;
    Wp__HomeOutgoing *outgoing;
    Wp__Letter *letter;
    int error = entry_load(core, entry, &row, &outgoing, &letter);
    if (!error && (event->locked || event->unreachable) && outgoing->message && !entry->to_team) {
        error = wp_outcome_add(core, wp_binary_slice(outgoing->id), entry->to, WP__HOME_STATE__HOME_SENT,
            event->locked ? WP_E_LOCKED : WP_E_UNAVAILABLE, core->now_ms);
    }
    error = error ? error : message_note(core, outgoing, WP__HOME_STATE__HOME_SENT, WP_OK, "");
    error = error ? error : wp_outbox_remove(core, entry);
    error = error ? error : wp_order_sent(core, outgoing, letter);
    if (!error) {
        copy_send(core, outgoing, letter, WP_OK);
    }
}

void wp_outbox_down(struct wp_core *core, bool anew)
{
    for (size_t i = 0; i < core->outgoing_count; i++) {
        struct wp_outgoing *entry = &core->outgoing[i];
        if (anew) {
            entry->open = 0;
            wp_parts_abandon(entry);
        } else if (entry->photo && entry->open && !core->up && core->port.withdraw) {
            entry_withdraw(core, entry); /* The connection would repeat it ahead of everything else. */
            wp_parts_abandon(entry);
        }
        entry->yields_until_ms = core->now_ms + PHOTO_TURN_MS;
        entry->later_ms = 0;
        entry->plan_since_ms = 0;
    }
}

void wp_outbox_unknown(struct wp_core *core, const char *name, bool team, int error)
{
    for (size_t i = 0; i < core->outgoing_count && !core->failed;) {
        struct wp_outgoing *entry = &core->outgoing[i];
        if (entry->open || entry->to_team != team || strcmp(entry->to, name) != 0) {
            i++;
        } else if (escalates_refused(entry, error)) {
            entry->unknown = true; /* Only the cluster knows whether it is a leaver, who has covers. */
            i++;
        } else {
            entry_refuse(core, entry, error, reason_of(entry, error, wp_slice(NULL, 0)));
        }
    }
}
