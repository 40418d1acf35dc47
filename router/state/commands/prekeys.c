/* What stands with an enrolled device: its chain, its prekey, and one-time keys, each of which is given out
 * once.
 *
 * 1. Ids of one-time keys only grow: what comes again after a lost answer is not taken, so no key is given
 * out a second time.
 * 2. A one-time key has a row of its own, which goes when the key does. */
#include "router/state/machine_inner.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/wire.h"
#include "router/state/directory/clients.h"
#include "router/state/directory/history.h"
#include "router/state/mailbox/history_replay.h"
#include "router/state/paging/paging.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/directory/users.h"

#define PREKEY_SIZE_MAX 256u /* packed Signed */

static struct wp_slice bytes_slice(const struct wp_bytes *bytes)
{
    return bytes ? wp_slice(bytes->data, bytes->size) : wp_slice(NULL, 0);
}

/* --- records -----------------------------------------------------------------------------------------------
 */

/* The record points into `share` afterwards. */
static void share_put(struct wp_share *share, Wp__RecordEnrolled *record)
{
    if (share->named) {
        record->share = (ProtobufCBinaryData){sizeof share->id, share->id};
        record->proof = (ProtobufCBinaryData){sizeof share->proof, share->proof};
    }
    record->proof_before =
        (ProtobufCBinaryData){share->changed ? sizeof share->proof_before : 0, share->proof_before};
    record->proofs_wrong = share->wrong;
    record->wiped_ms = share->wiped_ms;
    record->wipe_by = share->asked_by;
    record->wipe_asked_ms = share->asked_ms;
    record->wipe_from_helpdesk = share->asked_by_helpdesk;
    record->share_loss = WP_BUG == 105 ? 0 : share->loss; /* 105: a lost share is not persisted */
    record->deposited_ms = share->deposited_ms;
}

static int share_load(struct wp_share *share, const Wp__RecordEnrolled *record)
{
    share->named = record->share.len > 0;
    if ((share->named &&
            (record->share.len != sizeof share->id || record->proof.len != sizeof share->proof)) ||
        strlen(record->wipe_by) > WP_NAME_SIZE_MAX) {
        return WP_E_CORRUPT;
    }
    if (share->named) {
        memcpy(share->id, record->share.data, sizeof share->id);
        memcpy(share->proof, record->proof.data, sizeof share->proof);
    }
    share->changed = record->proof_before.len == sizeof share->proof_before;
    if (share->changed) {
        memcpy(share->proof_before, record->proof_before.data, sizeof share->proof_before);
    }
    share->wrong = record->proofs_wrong;
    share->wiped_ms = record->wiped_ms;
    share->asked_ms = record->wipe_asked_ms;
    share->asked_by_helpdesk = record->wipe_from_helpdesk;
    share->deposited_ms = record->deposited_ms;
    strcpy(share->asked_by, record->wipe_by);
    return WP_OK;
}

int wp_enrolled_load(struct wp_device *device, const Wp__RecordEnrolled *record)
{
    if (device->enrolled || record->sign_key.len != 32 || record->chain.len == 0 ||
        record->n_former_key_ids > WP_EXTENSIONS_MAX) {
        return WP_E_CORRUPT;
    }
    struct wp_enrolled *enrolled = calloc(1, sizeof *enrolled);
    device->enrolled = enrolled;
    if (!enrolled) {
        return WP_E_NOMEM;
    }
    memcpy(enrolled->sign_key, record->sign_key.data, sizeof enrolled->sign_key);
    enrolled->key_id = record->key_id;
    enrolled->one_time_last = record->one_time_last;
    enrolled->until_ms = record->until_ms;
    enrolled->warnings = record->warnings;
    for (; enrolled->former_count < record->n_former_key_ids; enrolled->former_count++) {
        enrolled->former_key_ids[enrolled->former_count] = record->former_key_ids[enrolled->former_count];
    }
    enrolled->has_history = record->n_replay_tails == WP_SEQUENCE_COUNT;
    if (enrolled->has_history) {
        memcpy(enrolled->replay_tails, record->replay_tails, sizeof enrolled->replay_tails);
    }
    if (record->secrets.len > 0 && !(enrolled->secrets = wp_bytes_copy(record->secrets.data, record->secrets.len))) {
        return WP_E_NOMEM;
    }
    enrolled->chain = wp_bytes_copy(record->chain.data, record->chain.len);
    enrolled->prekey = record->prekey.len ? wp_bytes_copy(record->prekey.data, record->prekey.len) : NULL;
    wp_client_abilities_read(enrolled);
    return enrolled->chain && !enrolled->prekey == !record->prekey.len ? share_load(&enrolled->share, record)
                                                                       : WP_E_NOMEM;
}

static int one_time_append(struct wp_enrolled *enrolled, const Wp__OneTimeKey *key)
{
    struct wp_one_time *keys =
        realloc(enrolled->one_time, (enrolled->one_time_count + 1u) * sizeof(struct wp_one_time));
    if (!keys) {
        return WP_E_NOMEM;
    }
    enrolled->one_time = keys;
    struct wp_one_time *one_time = &keys[enrolled->one_time_count++];
    one_time->id = key->id;
    memcpy(one_time->key, key->key.data, sizeof one_time->key);
    return WP_OK;
}

int wp_enrolled_one_time_load(struct wp_device *device, const Wp__OneTimeKey *key)
{
    if (!device->enrolled || key->key.len != 32 || key->id > device->enrolled->one_time_last) {
        return WP_E_CORRUPT;
    }
    return one_time_append(device->enrolled, key);
}

int wp_enrolled_put(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    struct wp_enrolled *enrolled = device->enrolled;
    Wp__RecordEnrolled record = WP__RECORD_ENROLLED__INIT;
    record.chain = (ProtobufCBinaryData){enrolled->chain->size, enrolled->chain->data};
    record.sign_key = (ProtobufCBinaryData){sizeof enrolled->sign_key, enrolled->sign_key};
    record.key_id = enrolled->key_id;
    if (enrolled->prekey) {
        record.prekey = (ProtobufCBinaryData){enrolled->prekey->size, enrolled->prekey->data};
    }
    record.one_time_last = enrolled->one_time_last;
    record.until_ms = enrolled->until_ms;
    record.warnings = enrolled->warnings;
    record.former_key_ids = enrolled->former_key_ids;
    record.n_former_key_ids = enrolled->former_count;
    if (enrolled->has_history) {
        record.replay_tails = enrolled->replay_tails;
        record.n_replay_tails = WP_SEQUENCE_COUNT;
    }
    if (enrolled->secrets) {
        record.secrets = wp_lend_bytes(enrolled->secrets->data, enrolled->secrets->size);
    }
    share_put(&enrolled->share, &record);
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_ENROLLED, mailbox->number, device->number);
    return wp_machine_put_packed(machine, &key, &record.base);
}

static void one_time_key(struct wp_key *key, const struct wp_machine *machine,
    const struct wp_mailbox *mailbox, uint64_t device, uint32_t id)
{
    wp_key_pair(key, machine->shard, WP_KEY_ONE_TIME, mailbox->number, device << 32 | id);
}

void wp_enrolled_delete(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    if (!device->enrolled) {
        return;
    }
    struct wp_key key, end;
    wp_key_pair(&key, machine->shard, WP_KEY_ENROLLED, mailbox->number, device->number);
    wp_state_delete(machine->batch, wp_key_slice(&key));
    if (device->enrolled->push) {
        wp_key_pair(&key, machine->shard, WP_KEY_PUSH, mailbox->number, device->number);
        wp_state_delete(machine->batch, wp_key_slice(&key));
    }
    one_time_key(&key, machine, mailbox, device->number, 0);
    one_time_key(&end, machine, mailbox, device->number + 1ull, 0);
    wp_state_delete_range(machine->batch, wp_key_slice(&key), wp_key_slice(&end));
}

/* --- commands ----------------------------------------------------------------------------------------------
 */

/* Counts the keys that are new: 0 for the others. False: they are not in order, or no keys. */
static bool new_keys_count(
    const struct wp_enrolled *enrolled, const Wp__CommandPrekeysPut *command, size_t *ret_count)
{
    uint32_t last = 0;
    *ret_count = 0;
    for (size_t i = 0; i < command->n_one_time; i++) {
        const Wp__OneTimeKey *key = command->one_time[i];
        if (key->id <= last || key->key.len != 32) {
            return false;
        }
        last = key->id;
        *ret_count +=
            key->id > enrolled->one_time_last || WP_BUG == 50; /* 50: a key that comes again is taken */
    }
    return command->prekey.len <= PREKEY_SIZE_MAX;
}

static int one_time_add(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, const Wp__OneTimeKey *one_time)
{
    struct wp_enrolled *enrolled = device->enrolled;
    if (one_time->id <= enrolled->one_time_last && WP_BUG != 50) {
        return WP_OK;
    }
    enrolled->one_time_last = one_time->id;
    struct wp_key key;
    one_time_key(&key, machine, mailbox, device->number, one_time->id);
    int error = one_time_append(enrolled, one_time);
    return error ? error : wp_machine_put_packed(machine, &key, &one_time->base);
}

static int prekey_replace(struct wp_enrolled *enrolled, const ProtobufCBinaryData *prekey)
{
    if (prekey->len == 0) {
        return WP_OK;
    }
    wp_bytes_release(&enrolled->prekey);
    enrolled->prekey = wp_bytes_copy(prekey->data, prekey->len);
    wp_client_abilities_read(enrolled);
    return enrolled->prekey ? WP_OK : WP_E_NOMEM;
}

static int apply_prekeys_put(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandPrekeysPut *command = message;
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    struct wp_device *device = mailbox ? wp_mailbox_device_named(mailbox, command->device) : NULL;
    size_t count;
    if (!device || !device->enrolled || device->number != command->number) {
        result->error = WP_E_NOT_FOUND;
    } else if (!new_keys_count(device->enrolled, command, &count)) {
        result->error = WP_E_INVALID;
    } else if (device->enrolled->one_time_count + count > WP_ONE_TIME_KEYS_MAX) {
        result->error = WP_E_FULL;
    }
    if (result->error) {
        return WP_OK;
    }
    bool first = !device->enrolled->prekey && command->prekey.len > 0;
    bool sent_acts = device->enrolled->sends_acts;
    int error = prekey_replace(device->enrolled, &command->prekey);
    if (!error && !sent_acts && device->enrolled->sends_acts) {
        WP_TRY(wp_statuses_owe(machine, mailbox, device));
    }
    if (!error && first) {
        WP_TRY(wp_statuses_withhold(machine, mailbox, device));
        wp_bytes_release(&device->enrolled->secrets); /* The device has stored them. */
        WP_TRY(wp_lost_device_review(machine, mailbox));
        error = wp_mailbox_reroute(machine, mailbox, wp_mailbox_unreachable(mailbox));
    }
    for (size_t i = 0; i < command->n_one_time && !error; i++) {
        error = one_time_add(machine, mailbox, device, command->one_time[i]);
    }
    result->prekeys.one_time_left = device->enrolled->one_time_count;
    result->prekeys.one_time_last = device->enrolled->one_time_last;
    return error ? error : wp_enrolled_put(machine, mailbox, device);
}

const struct wp_command_kind wp_command_prekeys_put = {
    &wp__command_prekeys_put__descriptor, apply_prekeys_put, 1, 0};

/* The oldest key of the device. */
static int one_time_take(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    struct wp_enrolled *enrolled = device->enrolled;
    struct wp_taken_key taken = {.device = device->number, .id = enrolled->one_time[0].id};
    memcpy(taken.key, enrolled->one_time[0].key, sizeof taken.key);
    enrolled->one_time_count--;
    memmove(
        enrolled->one_time, enrolled->one_time + 1, enrolled->one_time_count * sizeof(struct wp_one_time));
    struct wp_key key;
    one_time_key(&key, machine, mailbox, device->number, taken.id);
    wp_state_delete(machine->batch, wp_key_slice(&key));
    return wp_buffer_append(&machine->taken, &taken, sizeof taken);
}

static int apply_prekey_take(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandPrekeyTake *command = message;
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    if (!mailbox) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    int error = WP_OK;
    result->taken.first = (uint32_t)(machine->taken.size / sizeof(struct wp_taken_key));
    for (uint32_t i = 0; i < mailbox->device_count && !error; i++) {
        const struct wp_device *device = mailbox->devices[i];
        if (!device->enrolled || device->number == command->except) {
            continue;
        }
        if (device->enrolled->one_time_count == 0) {
            result->taken.lacking++;
            continue;
        }
        error = one_time_take(machine, mailbox, device);
        result->taken.count++;
    }
    return error;
}

const struct wp_command_kind wp_command_prekey_take = {
    &wp__command_prekey_take__descriptor, apply_prekey_take, 1, 0};

const struct wp_taken_key *wp_machine_keys_given(const struct wp_machine *machine)
{
    return (const struct wp_taken_key *)(const void *)machine->taken.data;
}

/* --- what others ask ---------------------------------------------------------------------------------------
 */

/* One DeviceKeys as field 2 of Devices. */
static int device_pack(
    const struct wp_device *device, const struct wp_taken_key *taken, struct wp_buffer *out)
{
    uint8_t one_time[WP_WIRE_FIELD_SIZE_MAX + 34];
    size_t one_time_size = 0;
    if (taken) {
        uint8_t *p = wp_wire_put_u64(one_time, 1, taken->id);
        one_time_size = (size_t)(wp_wire_put_slice(p, 2, wp_slice(taken->key, sizeof taken->key)) - one_time);
    }
    struct wp_slice chain = bytes_slice(device->enrolled->chain);
    struct wp_slice prekey = bytes_slice(device->enrolled->prekey);
    size_t size_max = 4 * WP_WIRE_FIELD_SIZE_MAX + chain.size + prekey.size + one_time_size;
    uint8_t *body = wp_buffer_reserve(out, WP_WIRE_FIELD_SIZE_MAX + size_max);
    if (!body) {
        return WP_E_NOMEM;
    }
    body += WP_WIRE_FIELD_SIZE_MAX; /* the head goes before it once its size is known */
    uint8_t *p = wp_wire_put_slice(body, 1, chain);
    p = prekey.size ? wp_wire_put_slice(p, 2, prekey) : p;
    p = one_time_size ? wp_wire_put_slice(p, 3, wp_slice(one_time, one_time_size)) : p;
    p = wp_device_usable(device) ? p : wp_wire_put_u64(p, 4, 1);
    size_t size = (size_t)(p - body);
    uint8_t *start = out->data + out->size;
    uint8_t *end = wp_wire_put_bytes_head(start, 2, size);
    memmove(end, body, size);
    out->size = (size_t)(end + size - out->data);
    return WP_OK;
}

/* Packed messages merge, so these fields can follow any others of a Devices. */
static int devices_append(const Wp__Devices *more, struct wp_buffer *out)
{
    uint8_t *to = wp_buffer_reserve(out, wp__devices__get_packed_size(more) + 1);
    if (!to) {
        return WP_E_NOMEM;
    }
    out->size += wp__devices__pack(more, to);
    return WP_OK;
}

static int person_pack(const struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_buffer *out)
{
    Wp__Devices more = WP__DEVICES__INIT;
    if (wp_history_is_on(machine, mailbox)) {
        more.mailbox_key = mailbox->history->current;
    }
    if (mailbox->sign_ins) {
        more.revoked = mailbox->sign_ins->revoked;
        more.n_revoked = mailbox->sign_ins->n_revoked;
    }
    return devices_append(&more, out);
}

int wp_machine_secrets_pack(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t device, struct wp_buffer *out)
{
    const struct wp_device *found = wp_mailbox_device(wp_machine_mailbox(machine, mailbox), device);
    if (!found->enrolled || !found->enrolled->secrets) {
        return WP_OK;
    }
    Wp__Devices more = WP__DEVICES__INIT;
    more.secrets = wp_lend_bytes(found->enrolled->secrets->data, found->enrolled->secrets->size);
    more.enrolled_ms = found->created_ms;
    return devices_append(&more, out);
}

int wp_machine_devices_pack(const struct wp_machine *machine, const char *user,
    const struct wp_taken_key *taken, uint32_t taken_count, struct wp_buffer *out)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(user));
    if (!mailbox) {
        return WP_E_NOT_FOUND;
    }
    uint8_t head[3 * WP_WIRE_FIELD_SIZE_MAX];
    uint8_t *end = wp_wire_put_u64(head, 1, mailbox->kind != WP_USER_INTEGRATION || mailbox->deactivated_ms);
    end = mailbox->reused_ms ? wp_wire_put_u64(end, 3, mailbox->reused_ms) : end;
    end = wp_wire_put_u64(end, 4, wp_mailbox_undecided(machine, mailbox));
    int error = wp_buffer_append(out, head, (size_t)(end - head));
    for (uint32_t i = 0; i < mailbox->device_count && !error; i++) {
        const struct wp_device *device = mailbox->devices[i];
        const struct wp_taken_key *own = NULL;
        for (uint32_t k = 0; k < taken_count && !own; k++) {
            own = taken[k].device == device->number ? &taken[k] : NULL;
        }
        error = device->enrolled ? device_pack(device, own, out) : WP_OK;
    }
    WP_TRY(error);
    return person_pack(machine, mailbox, out);
}
