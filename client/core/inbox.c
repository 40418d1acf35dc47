/* Why: what comes in is opened, stored, and only then acknowledged.
 *
 * Invariants:
 *   1. A message that was taken is known by its sender and id before its acknowledgement leaves: it may come
 * again, and its key opens only once.
 *   2. Whatever it holds, a message is acknowledged: one that cannot be opened is shown as such and answered
 * with a new session, so that the next ones can. */
#include "client/core/inbox.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "client/core/contacts.h"
#include "client/core/messages.h"
#include "client/core/order.h"
#include "client/core/outbox.h"
#include "client/core/outcome.h"
#include "client/core/sessions.h"

#define MENDED_MS 60000u /* a device gets a new session at most so often */

struct incoming {
    const struct wp_connection_message *message;
    char sender[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
    char team[WP_NAME_SIZE_MAX + 1]; /* empty: to this person alone */
    struct wp_slice id;
    Wp__Sealing sealing;
};

static bool name_take(struct wp_slice from, char to[WP_NAME_SIZE_MAX + 1])
{
    if (!wp_address_valid_n((const char *)from.data, from.size)) {
        return false;
    }
    memcpy(to, from.data, from.size);
    to[from.size] = '\0';
    return true;
}

/* WP_E_EXISTS: it was taken before. */
static int seen_note(struct wp_core *core, const char *sender, struct wp_slice id)
{
    struct wp_row row;
    uint8_t mark[WP_MARK_SIZE];
    wp_store_mark(core->store, WP_TABLE_SEEN, wp_slice(sender, strlen(sender)), id, mark);
    int error = wp_store_find(core->store, WP_TABLE_SEEN, mark, &row);
    if (error != WP_E_NOT_FOUND) {
        return error ? wp_core_fail(core, error) : WP_E_EXISTS;
    }
    row = (struct wp_row){.time_ms = core->now_ms, .has_mark = true};
    memcpy(row.mark, mark, sizeof mark);
    return wp_core_fail(core, wp_store_save(core->store, WP_TABLE_SEEN, &row));
}

/* WP_E_NOT_FOUND: there is no part for this device. */
static int letter_open(struct wp_core *core, struct incoming *in, Wp__Letter **ret_letter)
{
    const struct wp_core_identity *own = &core->identity;
    Wp__Sealed *sealed;
    Wp__SealedKey *key_part;
    char peer[2 * WP_NAME_SIZE_MAX + 2];
    struct wp_letter_bound bound = {.sender = in->sender,
        .sender_device = in->device,
        .recipient = in->team[0] ? in->team : own->user,
        .to_team = in->team[0] != '\0'};
    memcpy(bound.id, in->id.data, WP_UUID_SIZE);
    if (wp_schema_decode(&wp__sealed__descriptor, in->message->body, &core->arena,
            (ProtobufCMessage **)&sealed) != WP_OK) {
        return WP_E_UNREADABLE;
    }
    const Wp__KeyPart *part = NULL;
    snprintf(peer, sizeof peer, "%s/%s", own->user, own->device);
    for (size_t i = 0; i < sealed->n_parts && !part; i++) {
        part = strcmp(sealed->parts[i]->device, peer) == 0 ? sealed->parts[i] : NULL;
    }
    if (!part) {
        return WP_E_NOT_FOUND;
    }
    if (wp_schema_decode(&wp__sealed_key__descriptor, wp_binary_slice(part->part), &core->arena,
            (ProtobufCMessage **)&key_part) != WP_OK) {
        return WP_E_UNREADABLE;
    }
    uint8_t key[WP_CONTENT_KEY_SIZE];
    struct wp_buffer data = WP_BUFFER_INIT;
    int error = wp_core_fail(core, wp_letter_bind(&bound, peer, &data));
    if (!error && key_part->anonymous.len > 0) {
        in->sealing = WP__SEALING__GATEWAY; /* whatever the cluster says: nobody signed for it */
        error = wp_key_open_anonymous(core->keys, wp_slice(data.data, data.size), key_part, key);
    } else if (!error) {
        in->sealing = WP__SEALING__DEVICE;
        error = wp_session_open(
            core, in->sender, in->device, sealed->sender, wp_slice(data.data, data.size), key_part, key);
    }
    wp_buffer_free(&data);
    error =
        error ? error : wp_letter_open(&bound, key, wp_binary_slice(sealed->body), &core->arena, ret_letter);
    sodium_memzero(key, sizeof key);
    return error && !core->failed ? WP_E_UNREADABLE : error;
}

/* The next letter tells the device that its last one was not read, in a session that is new. */
static void session_mend(struct wp_core *core, const struct incoming *in)
{
    char peer[2 * WP_NAME_SIZE_MAX + 2];
    snprintf(peer, sizeof peer, "%s/%s", in->sender, in->device);
    bool lately = false;
    for (unsigned i = 0; i < sizeof core->mended / sizeof core->mended[0]; i++) {
        lately = lately || (strcmp(core->mended[i].peer, peer) == 0 &&
                               core->now_ms - core->mended[i].time_ms < MENDED_MS);
    }
    if (!lately) {
        unsigned place = core->mended_next++ % (sizeof core->mended / sizeof core->mended[0]);
        memcpy(core->mended[place].peer, peer, sizeof peer);
        core->mended[place].time_ms = core->now_ms;
    }
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    ProtobufCBinaryData id = wp_binary(in->id);
    outgoing.to = wp_text_copy(core, in->sender);
    outgoing.renew = wp_text_copy(core, lately ? "" : in->device);
    letter.kind = WP__LETTER__KIND__CONFIRM;
    letter.read = &id;
    letter.n_read = 1;
    wp_outbox_add(core, &outgoing, &letter);
}

static Wp__HomeMessage message_of(
    struct wp_core *core, const struct incoming *in, const char *name, bool team)
{
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    char chat[WP_NAME_SIZE_MAX + 2];
    wp_message_chat(name, team, chat);
    message.id = wp_binary(in->id);
    message.chat = wp_text_copy(core, chat);
    message.from = wp_text_copy(core, in->sender);
    message.from_device = wp_text_copy(core, in->device);
    message.time_ms = in->message->accepted_ms ? in->message->accepted_ms : core->now_ms;
    message.lane = in->message->lane;
    message.sealing = in->sealing;
    return message;
}

/* The first message after a change of the sender's keys says so. */
static bool contact_changed(struct wp_core *core, const char *user)
{
    Wp__HomeContact *contact;
    if (wp_contact_load(core, user, &contact) != WP_OK || !contact->changed || contact->told) {
        return false;
    }
    contact->told = true;
    wp_contact_save(core, contact);
    return true;
}

static void text_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    /* Sent again alone, it belongs where it was sent first, under its first id. */
    bool again = letter->id.len == WP_UUID_SIZE;
    bool team = in->team[0] || (again && letter->to_team && wp_address_valid(letter->to));
    const char *name = in->team[0] ? in->team : team ? letter->to : in->sender;
    Wp__HomeMessage message = message_of(core, in, name, team);
    struct wp_slice text = wp_binary_slice(letter->text);
    struct wp_row row;
    Wp__HomeMessage *old;
    char person[WP_NAME_SIZE_MAX + 1];
    int64_t key;
    if (again) {
        message.id = letter->id;
        seen_note(core, in->sender, wp_binary_slice(letter->id)); /* the next one may name it so */
    }
    message.changed = in->sealing == WP__SEALING__DEVICE && contact_changed(core, in->sender);
    text = text.data ? text : wp_slice("", 0);
    if (wp_order_gap(core, in->sender, letter)) {
        wp_log(WP_LOG_WARN, "message_missing", "from=%s/%s", in->sender, in->device);
        message.before = letter->before;
    }
    if (wp_message_add(core, &message, WP__HOME_STATE__HOME_NEW, text, &key) == WP_E_EXISTS &&
        wp_message_find(core, in->sender, wp_binary_slice(message.id), &row, &old, person) == WP_OK &&
        (row.state == WP__HOME_STATE__HOME_UNREADABLE || row.state == WP__HOME_STATE__HOME_UNREADABLE_SEEN)) {
        row.state = WP__HOME_STATE__HOME_NEW;
        wp_message_change(core, &row, &message, text);
    }
}

static void copy_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    int64_t key;
    if (strcmp(in->sender, core->identity.user) != 0 || !wp_address_valid(letter->to) ||
        letter->id.len != WP_UUID_SIZE) {
        return; /* only this person's own devices may say what this person sent */
    }
    Wp__HomeMessage message = message_of(core, in, letter->to, letter->to_team);
    struct wp_slice text = wp_binary_slice(letter->text);
    message.id = letter->id;
    message.mine = true;
    message.time_ms = letter->written_ms;
    if (wp_message_add(core, &message, WP__HOME_STATE__HOME_SENT, text.data ? text : wp_slice("", 0), &key) ==
        WP_OK) {
        wp_outcomes_apply(core, wp_binary_slice(letter->id), key);
    }
}

/* From a recipient: it read ours. From an own device: it showed what `to` had sent. */
static void read_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    bool own = strcmp(in->sender, core->identity.user) == 0;
    for (size_t i = 0; i < letter->n_read && i < WP_READ_MAX; i++) {
        struct wp_row row;
        Wp__HomeMessage *message;
        char person[WP_NAME_SIZE_MAX + 1];
        struct wp_slice id = wp_binary_slice(letter->read[i]);
        if (id.size == WP_UUID_SIZE && !own) {
            wp_outcome_add(core, id, in->sender, WP__HOME_STATE__HOME_READ, WP_OK, letter->written_ms);
        } else if (id.size == WP_UUID_SIZE &&
                   wp_message_find(core, letter->to, id, &row, &message, person) == WP_OK &&
                   row.state == WP__HOME_STATE__HOME_NEW) {
            row.state = WP__HOME_STATE__HOME_SEEN;
            wp_message_change(core, &row, message, wp_slice(NULL, 0));
        }
    }
}

/* A device could not read these; the session that this came in is new, so it gets them once more. */
static void confirm_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    for (size_t i = 0; i < letter->n_read && i < WP_READ_MAX; i++) {
        struct wp_row row;
        Wp__HomeMessage *message;
        char person[WP_NAME_SIZE_MAX + 1];
        const char *own = core->identity.user;
        if (letter->read[i].len != WP_UUID_SIZE || strcmp(in->sender, own) == 0 ||
            wp_message_find(core, own, wp_binary_slice(letter->read[i]), &row, &message, person) != WP_OK) {
            continue;
        }
        if (wp_message_had(message, in->sender) && strcmp(message->from_device, core->identity.device) == 0) {
            size_t room = 0;
            wp_message_again(core, &row, message, in->sender, &room);
        }
    }
}

static void unreadable_take(struct wp_core *core, struct incoming *in)
{
    int64_t key;
    in->sealing = WP__SEALING__DEVICE;
    Wp__HomeMessage message = message_of(core, in, in->team[0] ? in->team : in->sender, in->team[0] != '\0');
    wp_log(WP_LOG_WARN, "message_unreadable", "from=%s/%s", in->sender, in->device);
    if (strcmp(in->sender, core->identity.user) != 0) {
        wp_message_add(core, &message, WP__HOME_STATE__HOME_UNREADABLE, wp_slice("", 0), &key);
    }
    session_mend(core, in);
}

static void letter_take(struct wp_core *core, const struct incoming *in, const Wp__Letter *letter)
{
    static void (*const takers[])(struct wp_core *, const struct incoming *, const Wp__Letter *) = {
        [WP__LETTER__KIND__TEXT] = text_take,
        [WP__LETTER__KIND__READ] = read_take,
        [WP__LETTER__KIND__COPY] = copy_take,
        [WP__LETTER__KIND__CONFIRM] = confirm_take,
    };
    bool signed_for = in->sealing == WP__SEALING__DEVICE;
    size_t kind = (size_t)letter->kind;
    /* Only devices with keys have more to say than a text; kinds of later versions are passed over. */
    if (kind < sizeof takers / sizeof takers[0] && (signed_for || kind == WP__LETTER__KIND__TEXT)) {
        takers[kind](core, in, letter);
    }
}

void wp_inbox_take(struct wp_core *core, const struct wp_connection_message *message)
{
    struct incoming in = {.message = message, .id = wp_slice(message->id, WP_UUID_SIZE)};
    wp_effect_acknowledge(core, message->packet_id);
    if (!message->has_id || !name_take(message->sender, in.sender) ||
        !name_take(message->sender_device, in.device) ||
        (message->team.size > 0 && !name_take(message->team, in.team))) {
        wp_log(WP_LOG_WARN, "message_malformed", "%s", "");
        return;
    }
    if (seen_note(core, in.sender, in.id) != WP_OK) {
        return;
    }
    Wp__Letter plain = WP__LETTER__INIT, *letter = &plain;
    int error = WP_OK;
    if (message->sealing == WP__SEALING__PLAIN) {
        plain.text = wp_binary(message->body);
    } else {
        error = letter_open(core, &in, &letter);
    }
    if (error == WP_OK) {
        letter_take(core, &in, letter);
    } else if (error == WP_E_UNREADABLE) {
        unreadable_take(core, &in);
    }
}
