/* Why: a letter is sealed once, and its key once for each device that may read it. */
#include "client/core/sending/seal.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/keys/contacts.h"
#include "client/core/pages/copies.h"
#include "client/core/pages/tracking.h"
#include "client/core/sending/held_parts.h"
#include "client/core/history/messages.h"
#include "client/core/state/questions.h"
#include "client/core/keys/sessions.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define TEAM_LIFE_MS (5u * 60 * 1000)
#define MUTE_LIFE_MS 60000u  /* a device without prekeys may have some by now */
#define KEYLESS_LIFE_MS 60000u /* who had no mailbox key may have one by now */
#define PLAIN_LIFE_MS 10000u /* who had no keys may be a person by now, and gets nothing plain then */

/* Whether letters are sealed for the device: the cluster takes none with a part for one that it does not
 * know. */
static bool device_reads(
    const struct wp_core *core, const Wp__HomeContact *contact, const Wp__HomeDevice *device)
{
    return device->listed && wp_device_counts(core, contact, device);
}

/* The cluster accepts a letter without a mailbox part, so no refusal would bring the key. */
static bool may_have_new_key(const struct wp_core *core, const Wp__HomeContact *contact)
{
    return core->policy.history_hours > 0 && contact->person && contact->mailbox_key.len == 0 &&
           core->now_ms - contact->listed_ms >= KEYLESS_LIFE_MS;
}

/* A person's devices, with sessions for all that can have one. WP_E_UNAVAILABLE: they have to be asked for.
 */
static int person_find(struct wp_core *core, const char *user, bool team, Wp__HomeContact **ret_contact)
{
    int error = wp_contact_load(core, user, ret_contact);
    if (error && error != WP_E_NOT_FOUND) {
        return error;
    }
    bool ready = !error && (*ret_contact)->listed_ms > 0 && !(*ret_contact)->stale &&
                 !may_have_new_key(core, *ret_contact) &&
                 (team || (*ret_contact)->person || core->now_ms - (*ret_contact)->listed_ms < PLAIN_LIFE_MS);
    for (size_t i = 0; ready && i < (*ret_contact)->n_devices; i++) {
        const Wp__HomeDevice *device = (*ret_contact)->devices[i];
        ready = !device_reads(core, *ret_contact, device) ||
                (device->mute ? core->now_ms - (*ret_contact)->listed_ms < MUTE_LIFE_MS
                              : wp_session_exists(core, user, device->device, device->key_id));
    }
    return ready ? WP_OK : WP_E_UNAVAILABLE;
}

/* The same, and asks for them. */
static int person_get(struct wp_core *core, const char *user, bool team, Wp__HomeContact **ret_contact)
{
    int error = person_find(core, user, team, ret_contact);
    return error == WP_E_UNAVAILABLE && wp_question_devices(core, user, "") == WP_E_NOMEM ? WP_E_NOMEM
                                                                                          : error;
}

static int team_get(struct wp_core *core, const char *team, Wp__HomeContact **ret_contact)
{
    char chat[WP_NAME_SIZE_MAX + 2];
    wp_address_format(WP_ADDRESS_TEAM, team, chat);
    int error = wp_contact_load(core, chat, ret_contact);
    if (error && error != WP_E_NOT_FOUND) {
        return error;
    }
    if (!error && !(*ret_contact)->stale && core->now_ms - (*ret_contact)->listed_ms < TEAM_LIFE_MS) {
        return WP_OK;
    }
    error = wp_question_team(core, team);
    return error == WP_E_NOMEM ? error : WP_E_UNAVAILABLE;
}

static size_t parts_count(const struct wp_core *core, const Wp__HomeContact *contact)
{
    size_t count = contact->mailbox_key.len > 0;
    for (size_t i = 0; i < contact->n_devices; i++) {
        count += device_reads(core, contact, contact->devices[i]);
    }
    return count;
}

static bool is_recipient(const struct wp_core *core, struct wp_range range, const char *member)
{
    return strcmp(member, range.after) > 0 && (!range.until[0] || strcmp(member, range.until) <= 0) &&
           strcmp(member, core->identity.user) != 0;
}

/* Asks for the devices of as many members as the next part can have, and looks at each of them once. WP_OK:
 * all were answered. Members never fill the table of questions, and more urgent letters have more of it. */
static int members_ask(
    struct wp_core *core, const Wp__HomeContact *list, struct wp_range range, struct wp_outgoing *entry)
{
    unsigned count = 0, open = 0, room = WP_QUESTIONS_MAX - 4 + entry->lane;
    for (size_t i = 0; i < list->n_members && count < core->parts_max; i++) {
        const char *name = list->members[i];
        if (!is_recipient(core, range, name)) {
            continue;
        }
        count++;
        if (strcmp(name, entry->asked_until) > 0 && !wp_question_open(core, "devices", name)) {
            Wp__HomeContact *contact;
            int got = person_find(core, name, true, &contact);
            if (got == WP_E_UNAVAILABLE && wp_questions_count(core) >= room) {
                entry->look_at = core->answer_count + open / 2 + 1; /* then there is room for some more */
                return got;
            }
            got = got == WP_E_UNAVAILABLE ? wp_question_devices(core, name, "") : got;
            if (got) {
                return got;
            }
            snprintf(entry->asked_until, sizeof entry->asked_until, "%s", name);
        }
        open += wp_question_open(core, "devices", name);
    }
    entry->look_at = core->answer_count + open;
    return open > 0 ? WP_E_UNAVAILABLE : WP_OK;
}

int wp_recipients_get(struct wp_core *core, struct wp_outgoing *entry, struct wp_range range,
    struct wp_recipients *ret_recipients)
{
    Wp__HomeContact *list = NULL;
    bool team = entry->to_team;
    if (wp_address_parse(entry->to).kind == WP_ADDRESS_ROLE) { /* All its key parts are held. */
        *ret_recipients = (struct wp_recipients){.persons = true, .range = range};
        return WP_OK;
    }
    char *alone[1] = {wp_text_copy(core, entry->to)};
    int error = team ? team_get(core, entry->to, &list) : WP_OK;
    error = error || !team ? error : members_ask(core, list, range, entry);
    if (error) {
        return error;
    }
    char **names = team ? list->members : alone;
    size_t count = team ? list->n_members : 1, devices = 0;
    struct wp_recipients out = {.team = list,
        .range = range,
        .persons = range.after[0] || range.until[0],
        .contacts = wp_arena_alloc(&core->arena, (count + 1) * sizeof *out.contacts)};
    if (!out.contacts) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    for (size_t i = 0; i < count; i++) {
        if (team && !is_recipient(core, range, names[i])) {
            continue;
        }
        Wp__HomeContact *contact = NULL;
        int got = person_get(core, names[i], team, &contact);
        size_t more = got ? 1 : parts_count(core, contact);
        if (got && (got != WP_E_UNAVAILABLE || wp_questions_count(core) == WP_QUESTIONS_MAX)) {
            return got;
        }
        if (team && devices > 0 && devices + more > core->parts_max) {
            out.range.until = names[i - 1];
            out.persons = true; /* only a sealed body can say whom it is for */
            break;
        }
        devices += more;
        error = error ? error : got; /* go on: all that is missing is asked for at once */
        if (!got) {
            out.persons = out.persons || contact->person || contact->undecided;
            out.contacts[out.count++] = contact;
        }
    }
    *ret_recipients = out;
    return error;
}

static void list_expire(struct wp_core *core, const Wp__HomeContact *contact)
{
    Wp__HomeContact outdated = *contact;
    outdated.stale = true;
    wp_contact_save(core, &outdated);
}

int wp_recipients_refresh(struct wp_core *core, struct wp_outgoing *entry, struct wp_range range,
    const struct wp_recipients *recipients)
{
    if (recipients->team) {
        list_expire(core, recipients->team);
    }
    for (size_t i = 0; i < recipients->count && !core->failed; i++) {
        list_expire(core, recipients->contacts[i]);
    }
    entry->asked_until[0] = '\0';
    struct wp_recipients unused;
    int error = core->failed ? core->failed : wp_recipients_get(core, entry, range, &unused);
    return error == WP_E_UNAVAILABLE ? WP_OK : error;
}

/* For a device that has no prekeys yet, since its enrolment was not finished: without a part for it, the
 * cluster takes the message for nobody. */
static int key_seal_mute(struct wp_core *core, const Wp__HomeDevice *device, struct wp_slice bound,
    const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out)
{
    Wp__DeviceCertificate *certificate;
    int error = wp_schema_decode(&wp__device_certificate__descriptor, wp_binary_slice(device->certificate),
        &core->arena, (ProtobufCMessage **)&certificate);
    return error ? error : wp_key_seal_anonymous(certificate, bound, key, out);
}

static int part_append(struct wp_core *core, const char *peer, uint64_t key_id,
    const struct wp_buffer *packed, Wp__Sealed *sealed)
{
    Wp__KeyPart *part = wp_arena_alloc(&core->arena, sizeof *part);
    uint8_t *bytes = wp_arena_alloc(&core->arena, packed->size);
    if (!part || !bytes) {
        return WP_E_NOMEM;
    }
    memcpy(bytes, packed->data, packed->size);
    wp__key_part__init(part);
    part->device = wp_text_copy(core, peer);
    part->part = wp_binary(wp_slice(bytes, packed->size));
    part->key_id = key_id;
    sealed->parts[sealed->n_parts++] = part;
    return WP_OK;
}

static int part_add(struct wp_core *core, const struct wp_letter_bound *bound, const char *user,
    const Wp__HomeDevice *device, const uint8_t key[WP_CONTENT_KEY_SIZE], Wp__Sealed *sealed, bool *ret_known)
{
    char peer[2 * WP_NAME_SIZE_MAX + 2];
    struct wp_buffer data = WP_BUFFER_INIT, packed = WP_BUFFER_INIT;
    snprintf(peer, sizeof peer, "%s/%s", user, device->device);
    *ret_known = true;
    int error = wp_letter_bind(bound, peer, &data);
    struct wp_slice place = wp_slice(data.data, data.size);
    error = error ? error : wp_session_seal(core, user, device, place, key, &packed, ret_known);
    if (error == WP_E_NOT_FOUND) {
        error = key_seal_mute(core, device, place, key, &packed);
    }
    error = error ? error : part_append(core, peer, device->key_id, &packed, sealed);
    wp_buffer_free(&data);
    wp_buffer_free(&packed);
    return wp_core_fail(core, error);
}

static bool has_mailbox_key(const struct wp_recipients *recipients)
{
    bool found = false;
    for (size_t i = 0; i < recipients->count && !found; i++) {
        found = recipients->contacts[i]->mailbox_key.len > 0;
    }
    return found;
}

/* A letter to this user's own devices is not signed, because nobody else gets its key. That does not hold if it
 * has held parts, as a link or for the mailbox key, because anybody can make those. */
static int body_seal(struct wp_core *core, const struct wp_letter_bound *bound, const Wp__Letter *letter,
    struct wp_signature_cache *cache, uint8_t ret_key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out)
{
    if (wp_letter_is_own(bound) && letter->held_key.len == 0) {
        return wp_letter_seal(bound, letter, ret_key, out);
    }
    struct wp_buffer packed = WP_BUFFER_INIT;
    wp_content_key_make_marked(ret_key);
    int error = wp_letter_sign(&core->keys->sign, bound, letter, cache, &packed);
    if (!error) {
        error = wp_letter_seal_packed(bound, wp_slice(packed.data, packed.size), ret_key, out);
        sodium_memzero(packed.data, packed.size);
    }
    wp_buffer_free(&packed);
    return error;
}

/* The role to which the page of a routine reply was written, or "". */
static const char *role_of(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (outgoing->lane != WP__LANE__ROUTINE || letter->kind != WP__LETTER__KIND__TEXT ||
        !letter->thread || !letter->thread->page ||
        wp_reference_find(core, letter->thread->page, &row, &page) != WP_OK) {
        return "";
    }
    struct wp_address to = page->mine ? wp_message_address(page) : wp_address_parse(page->addressed);
    return to.kind == WP_ADDRESS_ROLE ? to.name : "";
}

int wp_letter_pack(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter,
    const struct wp_recipients *recipients, struct wp_signing *signing, struct wp_buffer *out)
{
    Wp__Sealed sealed = WP__SEALED__INIT;
    Wp__KeyPart *parts[WP_KEY_PARTS_MAX];
    struct wp_buffer body = WP_BUFFER_INIT;
    struct wp_letter_bound bound = {.sender = core->identity.user,
        .sender_device = core->identity.device,
        .recipient = outgoing->to,
        .to_team = outgoing->to_team};
    uint8_t key[WP_CONTENT_KEY_SIZE];
    bool all_know = true;
    memcpy(bound.id, outgoing->id.data, WP_UUID_SIZE);
    sealed.parts = parts;
    sealed.after = wp_lend_text(recipients->range.after);
    sealed.until = wp_lend_text(recipients->range.until);
    sealed.quiet = letter->kind != WP__LETTER__KIND__TEXT && !(letter->recall && letter->answer);
    sealed.quiet = sealed.quiet || (wp_thread_is_thanks(letter->thread) && !letter->recall);
    sealed.about_role = wp_lend_text(role_of(core, outgoing, letter));
    sealed.purpose = wp_track_purpose(core, outgoing, letter);
    Wp__Letter sent = *letter;
    sent.kind = letter->recall ? WP__LETTER__KIND__TEXT : letter->kind; /* A recall travels as a marked text. */
    sent.lane = outgoing->lane;
    if (outgoing->passes && wp_copy_fill(core, outgoing, &sent) != WP_OK) {
        return core->failed;
    }
    struct wp_held_sealer sealer = {0};
    bool for_history = has_mailbox_key(recipients);
    if (recipients->held || for_history) {
        wp_held_begin(&bound, &sealer);
        memcpy(signing->held_key, sealer.ephemeral, WP_KEY_SIZE);
        signing->has_held_key = true;
    }
    if (signing->has_held_key) {
        sent.held_key = wp_lend_bytes(signing->held_key, WP_KEY_SIZE);
    }
    int error = wp_core_fail(core, body_seal(core, &bound, &sent, &signing->cache, key, &body));
    for (size_t i = 0; i < recipients->count && !error; i++) {
        const Wp__HomeContact *contact = recipients->contacts[i];
        for (size_t j = 0; j < contact->n_devices && !error && sealed.n_parts < WP_KEY_PARTS_MAX; j++) {
            bool known = true;
            if (device_reads(core, contact, contact->devices[j])) {
                error = part_add(core, &bound, contact->name, contact->devices[j], key, &sealed, &known);
            }
            all_know = all_know && known;
        }
    }
    sealed.body = wp_binary(wp_slice(body.data, body.size));
    for (size_t i = 0; i < recipients->count && !error && sealed.n_parts < WP_KEY_PARTS_MAX; i++) {
        Wp__KeyPart *part = wp_mailbox_part_make(core, &sealer, recipients->contacts[i], key);
        if (part) {
            parts[sealed.n_parts++] = part;
        }
    }
    if (!error && recipients->held) {
        error = wp_held_parts_add(core, outgoing, &sealer, key, &sealed);
    }
    sodium_memzero(&sealer, sizeof sealer);
    if (!error && (!all_know || sealed.n_held > 0 || for_history)) {
        sealed.sender = wp_own_chain(core);
        if (!sealed.sender) {
            error = WP_E_CORRUPT;
        }
    }
    error = error ? error : wp_pack(&sealed.base, out);
    sodium_memzero(key, sizeof key);
    wp_buffer_free(&body);
    return wp_core_fail(core, error);
}

Wp__Sealed *wp_letter_seal_held(struct wp_core *core, const char *address, ProtobufCBinaryData id,
    const Wp__Letter *letter, const char **people, size_t *count)
{
    const struct wp_letter_bound bound =
        wp_letter_bound_to(core->identity.user, core->identity.device, address, id.data);
    Wp__Sealed sealed = WP__SEALED__INIT;
    Wp__Letter sent = *letter;
    struct wp_held_sealer sealer;
    struct wp_signature_cache cache = {0};
    struct wp_buffer body = WP_BUFFER_INIT;
    uint8_t key[WP_CONTENT_KEY_SIZE];
    wp_held_begin(&bound, &sealer);
    sent.held_key = wp_lend_bytes(sealer.ephemeral, WP_KEY_SIZE);
    if (wp_core_fail(core, body_seal(core, &bound, &sent, &cache, key, &body)) == WP_OK) {
        *count = wp_held_parts_make(core, people, *count, &sealer, key, &sealed);
        sealed.body = wp_lend_bytes(wp_arena_copy(core, body.data, body.size, 0), body.size);
        sealed.sender = wp_own_chain(core);
        sealed.purpose = WP__PURPOSE__PURPOSE_OTHER;
        wp_core_fail(core, sealed.sender ? WP_OK : WP_E_CORRUPT);
    }
    sodium_memzero(&sealer, sizeof sealer);
    sodium_memzero(key, sizeof key);
    wp_buffer_free(&body);
    if (core->failed || sealed.n_held == 0) {
        return NULL;
    }
    return wp_arena_copy(core, &sealed, sizeof sealed, 0);
}
