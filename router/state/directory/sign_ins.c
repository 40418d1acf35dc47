/* Each change makes a new record from the old one, which is small: both of its lists are bounded.
 *
 * The bar from self-service is set by an operator's lock or a wipe, and not by wrong PINs
 * (RecordDevice.pin_lock) or the staff directory. A lock from below feature level 5, or one that a restore
 * repeats from the journal, counts as an operator's. */
#include "router/state/directory/sign_ins.h"

#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/grants.h"
#include "router/state/directory/history.h"
#include "router/state/directory/users.h"

/* A shallow copy. */
static Wp__RecordSignIns record_of(const struct wp_mailbox *mailbox)
{
    if (mailbox->sign_ins) {
        return *mailbox->sign_ins;
    }
    Wp__RecordSignIns record = WP__RECORD_SIGN_INS__INIT;
    record.barred_ms = wp_mailbox_barred_ms(mailbox);
    return record;
}

[[nodiscard]] static int record_take(struct wp_mailbox *mailbox, const Wp__RecordSignIns *record)
{
    Wp__RecordSignIns *copy = wp_record_copy(&record->base);
    if (!copy) {
        return WP_E_NOMEM;
    }
    wp__record_sign_ins__free_unpacked(mailbox->sign_ins, NULL);
    mailbox->sign_ins = copy;
    return WP_OK;
}

[[nodiscard]] static int record_put(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const Wp__RecordSignIns *record)
{
    if (machine->level < 5) {
        return WP_OK;
    }
    struct wp_key place;
    wp_key_mailbox(&place, machine->shard, WP_KEY_SIGN_INS, mailbox->number);
    WP_TRY(wp_machine_put_packed(machine, &place, &record->base));
    return record_take(mailbox, record);
}

int wp_sign_in_begin(struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device)
{
    Wp__RecordSignIns record = record_of(mailbox);
    Wp__SignIn newest = WP__SIGN_IN__INIT;
    Wp__SignIn *list[WP_SIGN_INS_MAX] = {&newest};
    size_t count = 1;
    newest.device = wp_lend_text(device->name);
    newest.key_id = device->enrolled->key_id;
    newest.began_ms = machine->time_ms;
    newest.is_shift = wp_device_is_shift(device);
    for (; count <= record.n_sign_ins && count < WP_SIGN_INS_MAX; count++) {
        list[count] = record.sign_ins[count - 1];
    }
    record.sign_ins = list;
    record.n_sign_ins = count;
    return record_put(machine, mailbox, &record);
}

int wp_sign_in_end(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device, bool is_revoked)
{
    if (!device->enrolled || (!mailbox->sign_ins && !wp_device_is_reported_lost(device))) {
        return WP_OK;
    }
    Wp__RecordSignIns record = record_of(mailbox);
    for (size_t i = 0; i < record.n_sign_ins; i++) {
        if (record.sign_ins[i]->key_id == device->enrolled->key_id) {
            record.sign_ins[i]->ended_ms = machine->time_ms;
        }
    }
    uint64_t revoked[WP_REVOKED_MAX] = {device->enrolled->key_id};
    if (is_revoked && wp_device_is_shift(device)) {
        size_t count = 1;
        static_assert(WP_EXTENSIONS_MAX < WP_REVOKED_MAX, "all certificates of one device fit");
        for (uint32_t i = 0; i < device->enrolled->former_count; i++) {
            revoked[count++] = device->enrolled->former_key_ids[i];
        }
        for (size_t i = 0; i < record.n_revoked && count < WP_REVOKED_MAX; i++) {
            revoked[count++] = record.revoked[i];
        }
        record.revoked = revoked;
        record.n_revoked = count;
    }
    return record_put(machine, mailbox, &record);
}

int wp_sign_in_lock_note(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device)
{
    if (machine->level < 6 || !wp_device_is_shift(device) || !mailbox->sign_ins) {
        return WP_OK;
    }
    Wp__RecordSignIns record = record_of(mailbox);
    for (size_t i = 0; i < record.n_sign_ins; i++) {
        if (record.sign_ins[i]->key_id == device->enrolled->key_id) {
            record.sign_ins[i]->ended_ms = device->locked_ms;
        }
    }
    return record_put(machine, mailbox, &record);
}

uint64_t wp_sign_in_began_ms(const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    for (size_t i = 0; mailbox->sign_ins && i < mailbox->sign_ins->n_sign_ins; i++) {
        if (mailbox->sign_ins->sign_ins[i]->key_id == device->enrolled->key_id) {
            return mailbox->sign_ins->sign_ins[i]->began_ms;
        }
    }
    return device->created_ms;
}

bool wp_mailbox_is_signed_out(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    if (machine->level < 6 || !mailbox->sign_ins || !wp_history_is_on(machine, mailbox) || mailbox->left_ms ||
        mailbox->deactivated_ms) {
        return false;
    }
    const Wp__SignIn *last = NULL;
    for (size_t i = 0; i < mailbox->sign_ins->n_sign_ins; i++) {
        const Wp__SignIn *sign_in = mailbox->sign_ins->sign_ins[i];
        if (sign_in->ended_ms && (!last || sign_in->ended_ms > last->ended_ms)) {
            last = sign_in;
        }
    }
    if (!last || !last->is_shift) {
        return false;
    }
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        if (wp_device_usable(mailbox->devices[i]) || mailbox->devices[i]->locked_ms >= last->ended_ms) {
            return false;
        }
    }
    return true;
}

bool wp_device_is_reported_lost(const struct wp_device *device)
{
    if (!device->enrolled || !device->locked_ms) {
        return false;
    }
    return device->enrolled->share.wiped_ms || !(device->leaver_lock || device->pin_lock);
}

uint64_t wp_mailbox_barred_ms(const struct wp_mailbox *mailbox)
{
    if (mailbox->sign_ins) {
        return mailbox->sign_ins->barred_ms;
    }
    /* A lock from before feature level 5 has left no record. */
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        if (wp_device_is_reported_lost(mailbox->devices[i])) {
            return mailbox->devices[i]->locked_ms;
        }
    }
    return 0;
}

int wp_mailbox_bar_set(struct wp_machine *machine, struct wp_mailbox *mailbox, bool is_barred)
{
    if (mailbox->kind != WP_USER_PERSON || machine->level < 5) {
        return WP_OK;
    }
    Wp__RecordSignIns record = record_of(mailbox);
    record.barred_ms = 0;
    if (is_barred) {
        record.barred_ms = machine->time_ms;
        WP_TRY(wp_grants_void_kind(machine, mailbox, WP_GRANT_SELF_SERVICE));
        WP_TRY(wp_grants_void_kind(machine, mailbox, WP_GRANT_SHIFT));
    }
    return record_put(machine, mailbox, &record);
}

void wp_sign_ins_drop(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    if (!mailbox->sign_ins) {
        return;
    }
    struct wp_key place;
    wp_key_mailbox(&place, machine->shard, WP_KEY_SIGN_INS, mailbox->number);
    wp_state_delete(machine->batch, wp_key_slice(&place));
    wp__record_sign_ins__free_unpacked(mailbox->sign_ins, NULL);
    mailbox->sign_ins = NULL;
}

[[nodiscard]] static int load_sign_ins(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordSignIns *record = value;
    uint64_t number;
    if (wp_key_parse_mailbox(key, &number) || !wp_machine_mailbox(machine, number) ||
        record->n_sign_ins > WP_SIGN_INS_MAX || record->n_revoked > WP_REVOKED_MAX) {
        return WP_E_CORRUPT;
    }
    return record_take(wp_machine_mailbox(machine, number), record);
}

static void hash_sign_ins(const struct wp_machine *machine, XXH3_state_t *state)
{
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        const Wp__RecordSignIns *record = machine->mailboxes[i]->sign_ins;
        if (record) {
            const uint64_t row[] = {i, record->n_sign_ins, record->n_revoked, record->barred_ms};
            wp_hash_bytes(state, wp_slice(row, sizeof row));
        }
    }
}

const struct wp_record_kind wp_sign_in_records = {
    WP_KEY_SIGN_INS, 5, &wp__record_sign_ins__descriptor, load_sign_ins, .hash = hash_sign_ins};
