/* Why: a person's keys are pinned when they are first seen, and people are told when they change.
 *
 * Invariants:
 *   1. Every certificate here was checked up to the root key of the enrolment link.
 *   2. What is gone stays gone: an old phone that turns up again, or a cluster that names it again, is not
 * believed.
 *   3. Of two certificates for one name of a device the later one counts, whoever shows the other. When they
 * are too close to have an order, the cluster's list decides; a device that only wrote to us replaces none
 * that is listed or later.
 *   4. Only what the cluster had listed can be missing from a later list: a device that wrote to us first is
 * newer than the list may be.
 *   5. Shift devices share a few names, so none of them replaces another device or is replaced by one. */
#include "client/core/keys/contacts.h"

#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/log.h"
#include "base/try.h"
#include "client/core/keys/mailbox_keys.h"
#include "client/core/keys/shift_devices.h"
#include "client/core/people/names.h"
#include "client/core/keys/sessions.h"

#define GONE_MAX 64u /* remembered for each person */
#define NEWER_MS (WP_GRANT_LIFE_MS + 2 * WP_TOKEN_WINDOW_MS)

static void contact_mark(const struct wp_core *core, const char *name, uint8_t mark[WP_MARK_SIZE])
{
    wp_store_mark(core->store, WP_TABLE_CONTACTS, wp_slice(name, strlen(name)), wp_slice(NULL, 0), mark);
}

int wp_contact_load(struct wp_core *core, const char *name, Wp__HomeContact **ret_contact)
{
    uint8_t mark[WP_MARK_SIZE];
    struct wp_row row;
    contact_mark(core, name, mark);
    int error = wp_store_find(core->store, WP_TABLE_CONTACTS, mark, &row);
    if (error) {
        return error == WP_E_NOT_FOUND ? error : wp_core_fail(core, error);
    }
    if (row.is_damaged) {
        return WP_E_NOT_FOUND;
    }
    return wp_row_head(core, &row, &wp__home_contact__descriptor, (ProtobufCMessage **)ret_contact);
}

int wp_contact_save(struct wp_core *core, const Wp__HomeContact *contact)
{
    struct wp_row row;
    uint8_t mark[WP_MARK_SIZE];
    contact_mark(core, contact->name, mark);
    int error = wp_store_find(core->store, WP_TABLE_CONTACTS, mark, &row);
    if (error == WP_E_NOT_FOUND) {
        row = (struct wp_row){.has_mark = true};
        memcpy(row.mark, mark, sizeof mark);
    } else if (error) {
        return wp_core_fail(core, error);
    }
    Wp__HomeContact saved = *contact;
    if (row.is_damaged) { /* The keys that the user knew are lost, so these may differ. */
        saved.changed = contact->person;
    }
    return wp_row_save(core, WP_TABLE_CONTACTS, &row, &saved.base, wp_slice("", 0));
}

static Wp__HomeContact *contact_make(
    struct wp_core *core, const char *name, const Wp__HomeContact *old, size_t added)
{
    size_t before = old ? old->n_devices : 0;
    Wp__HomeContact *contact = wp_arena_alloc(&core->arena, sizeof *contact);
    Wp__HomeDevice **list = wp_arena_alloc(&core->arena, (before + added + 1) * sizeof *list);
    if (!contact || !list) {
        wp_core_fail(core, WP_E_NOMEM);
        return NULL;
    }
    wp__home_contact__init(contact);
    contact->name = wp_text_copy(core, name);
    contact->devices = list;
    for (size_t i = 0; i < before; i++) {
        contact->devices[contact->n_devices++] = old->devices[i];
    }
    contact->verified = old && old->verified;
    contact->changed = old && old->changed;
    contact->told = old && old->told;
    contact->reused_ms = old ? old->reused_ms : 0;
    contact->warned_ms = old ? old->warned_ms : 0;
    if (old) {
        contact->mailbox_key = old->mailbox_key;
        contact->mailbox_key_ms = old->mailbox_key_ms;
        contact->revoked = old->revoked;
        contact->n_revoked = old->n_revoked;
    }
    return contact;
}

/* `chain` has been checked. Raises the contact's floor for mailbox keys to the one that came with the device. */
static Wp__HomeDevice *device_make(struct wp_core *core, Wp__HomeContact *contact, const Wp__Chain *chain,
    const Wp__DeviceCertificate *certificate)
{
    const struct wp_slice packed = wp_binary_slice(chain->device->body);
    const Wp__Grant *grant = wp_chain_grant(chain, &core->arena);
    Wp__HomeDevice *device = wp_arena_alloc(&core->arena, sizeof *device);
    if (!device || !grant) {
        wp_core_fail(core, WP_E_NOMEM);
        return NULL;
    }
    wp__home_device__init(device);
    device->device = wp_text_copy(core, certificate->device);
    device->key_id = wp_certificate_key_id(packed);
    device->certificate = wp_binary(packed);
    device->created_ms = certificate->created_ms;
    device->until_ms = wp_shift_end_ms(grant, certificate);
    contact->mailbox_key_ms = MAX(contact->mailbox_key_ms, grant->mailbox_key_ms);
    if (device->until_ms != 0 && core->policy.shift_hours == 0) {
        core->prekeys_due_ms = 0; /* The answer has the policies. */
    }
    return device;
}

struct wp_slice wp_chain_pack(struct wp_core *core, const Wp__Chain *chain)
{
    size_t size = chain ? wp__chain__get_packed_size(chain) : 0;
    uint8_t *packed = size > 0 && size <= WP_SENDER_CHAIN_MAX ? wp_arena_copy(core, NULL, 0, size) : NULL;
    return wp_slice(packed, packed ? wp__chain__pack(chain, packed) : 0);
}

/* Keeps the chain, which a further reader of the device's messages needs. */
static void chain_note(struct wp_core *core, const Wp__Chain *chain, Wp__HomeDevice *device)
{
    if (device->chain.len == 0) {
        device->chain = wp_binary(wp_chain_pack(core, chain));
    }
}

static Wp__HomeDevice *device_find(const Wp__HomeContact *contact, uint64_t key_id)
{
    for (size_t i = 0; contact && i < contact->n_devices; i++) {
        if (contact->devices[i]->key_id == key_id) {
            return contact->devices[i];
        }
    }
    return NULL;
}

/* Whether at most one of the two can be its owner's. */
static bool are_rivals(const Wp__HomeDevice *a, const Wp__HomeDevice *b)
{
    return a->until_ms == 0 && b->until_ms == 0 && strcmp(a->device, b->device) == 0;
}

/* Whether the device was enrolled again under its name after this certificate was made. Clocks differ, and a
 * grant may wait: certificates that are closer than that have no order. */
static bool certificate_outdated(const Wp__HomeContact *contact, const Wp__HomeDevice *device)
{
    for (size_t i = 0; i < contact->n_devices; i++) {
        const Wp__HomeDevice *other = contact->devices[i];
        if (other->created_ms > device->created_ms + NEWER_MS && are_rivals(other, device)) {
            wp_log(WP_LOG_WARN, "certificate_outdated", "user=%s device=%s", contact->name, other->device);
            return true;
        }
    }
    return false;
}

static int device_bury(struct wp_core *core, const char *user, Wp__HomeDevice *device)
{
    device->gone = true;
    device->prekey = NULL;
    device->gone_ms = core->now_ms;
    device->certificate = device->chain = wp_binary(wp_slice(NULL, 0));
    return wp_sessions_drop(core, user, device->device, device->key_id);
}

/* A certificate joins the contact: another one under the same name is replaced by it. `listed`: the cluster
 * named it. */
static int device_join(
    struct wp_core *core, Wp__HomeContact *contact, Wp__HomeDevice *device, bool first, bool listed)
{
    for (size_t i = 0; i < contact->n_devices; i++) {
        Wp__HomeDevice *other = contact->devices[i];
        bool replaces = other->listed ? listed : other->created_ms <= device->created_ms;
        if (replaces && !other->gone && other->key_id != device->key_id && are_rivals(other, device)) {
            int error = device_bury(core, contact->name, other);
            if (error) {
                return error;
            }
        }
    }
    contact->devices[contact->n_devices++] = device;
    if (!first && !wp_device_is_exempt(core, device)) {
        contact->changed = true;
        contact->told = false;
        contact->verified = false;
    }
    return WP_OK;
}

/* The oldest that are gone are forgotten when there are very many. */
static void gone_bound(Wp__HomeContact *contact)
{
    size_t gone = 0, kept = 0;
    for (size_t i = 0; i < contact->n_devices; i++) {
        gone += contact->devices[i]->gone;
    }
    for (size_t i = 0; i < contact->n_devices; i++) {
        bool drop = contact->devices[i]->gone && gone > GONE_MAX;
        gone -= drop;
        if (!drop) {
            contact->devices[kept++] = contact->devices[i];
        }
    }
    contact->n_devices = kept;
}

/* Keeps the prekey for held key parts. Its signature is checked only when it is new. */
static void prekey_note(struct wp_core *core, const Wp__DeviceCertificate *certificate,
    const Wp__DeviceKeys *keys, Wp__HomeDevice *device)
{
    Wp__Prekey *said;
    const Wp__Prekey *known = device->prekey;
    bool usable = !keys->locked && keys->prekey &&
                  wp_schema_decode(&wp__prekey__descriptor, wp_binary_slice(keys->prekey->body), &core->arena,
                      (ProtobufCMessage **)&said) == WP_OK;
    if (usable && known && known->id == said->id &&
        wp_slice_equal(wp_binary_slice(known->key), wp_binary_slice(said->key))) {
        return;
    }
    device->prekey =
        usable && wp_prekey_check(certificate, keys->prekey, &core->arena, &said) == WP_OK ? said : NULL;
}

/* One device of the cluster's list. WP_E_UNTRUSTED: nobody vouches for it; WP_E_EXPIRED: nobody does any
 * more. */
static int entry_take(struct wp_core *core, Wp__HomeContact *contact, const Wp__DeviceKeys *keys, bool first,
    const char *renew, uint64_t *ret_key_id)
{
    const struct wp_enrol_link *link = core->identity.link;
    Wp__DeviceCertificate *certificate;
    *ret_key_id = 0;
    if (!keys->chain || wp_chain_check(keys->chain, link->root_key, link->cluster_id, contact->name, NULL,
                            &core->arena, &certificate) != WP_OK) {
        wp_log(WP_LOG_WARN, "device_untrusted", "user=%s", contact->name);
        return WP_E_UNTRUSTED;
    }
    struct wp_slice body = wp_binary_slice(keys->chain->device->body);
    uint64_t key_id = wp_certificate_key_id(body);
    Wp__HomeDevice *device = device_find(contact, key_id);
    if (device && device->gone) {
        wp_log(WP_LOG_WARN, "device_returned", "user=%s device=%s", contact->name, device->device);
        return WP_OK;
    }
    if (!device) {
        device = device_make(core, contact, keys->chain, certificate);
        if (!device) {
            return WP_E_NOMEM;
        }
        if (certificate_outdated(contact, device)) {
            return WP_E_EXPIRED;
        }
        WP_TRY(device_join(core, contact, device, first, true));
    }
    device->listed = true;
    device->gone_ms = 0;
    chain_note(core, keys->chain, device);
    prekey_note(core, certificate, keys, device);
    device->signs = device->signs || (device->prekey && device->prekey->signs);
    *ret_key_id = key_id;
    bool exists = wp_session_exists(core, contact->name, device->device, key_id);
    device->mute = !exists && renew;
    if (!wp_device_counts(core, contact, device) || !keys->prekey || !renew ||
        (exists && strcmp(renew, device->device) != 0)) {
        return WP_OK;
    }
    int error = wp_session_start(core, certificate, key_id, keys->prekey, keys->one_time);
    if (error == WP_E_UNTRUSTED) {
        wp_log(WP_LOG_WARN, "prekey_untrusted", "user=%s device=%s", contact->name, device->device);
        return WP_OK;
    }
    device->mute = false;
    return error;
}

int wp_contact_listed(struct wp_core *core, const char *user, const Wp__Devices *devices, const char *renew)
{
    Wp__HomeContact *old = NULL;
    int error = wp_contact_load(core, user, &old);
    if (error && error != WP_E_NOT_FOUND) {
        return error;
    }
    size_t before = old ? old->n_devices : 0;
    Wp__HomeContact *contact = contact_make(core, user, old, devices->n_devices);
    uint64_t *listed = wp_arena_alloc(&core->arena, (devices->n_devices + 1) * sizeof *listed);
    if (!contact || !listed) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    contact->plain = old && old->plain;
    if (devices->reused_ms > contact->reused_ms) { /* consent was given for the earlier holder */
        contact->reused_ms = devices->reused_ms;
        wp_name_refresh(core, contact->name);
        contact->plain = false;
    }
    contact->person = devices->person || (old && old->person) ||
                      before > 0; /* nobody turns back, whatever the cluster says */
    contact->undecided = devices->undecided;
    contact->listed_ms = core->now_ms;
    /* Removed devices stay in the contact, so an empty one has never had a device. */
    bool first = before == 0 || old->listed_ms == 0, untrusted = false, outdated = false;
    for (size_t i = 0; i < devices->n_devices; i++) {
        error = entry_take(core, contact, devices->devices[i], first, renew, &listed[i]);
        untrusted = untrusted || error == WP_E_UNTRUSTED;
        outdated = outdated || error == WP_E_EXPIRED;
        if (error && error != WP_E_UNTRUSTED && error != WP_E_EXPIRED) {
            return wp_core_fail(core, error);
        }
    }
    contact->revoked = devices->revoked;
    contact->n_revoked = MIN(devices->n_revoked, GONE_MAX);
    for (size_t i = 0; i < before; i++) {
        Wp__HomeDevice *device = contact->devices[i];
        if (!device->gone && wp_contact_has_revoked(contact, device->key_id)) {
            WP_TRY(device_bury(core, user, device));
        }
        /* A forged or old list removes nobody. */
        bool there = !device->listed || device->gone || untrusted || outdated;
        for (size_t j = 0; j < devices->n_devices && !there; j++) {
            there = listed[j] == device->key_id;
        }
        if (!there && (core->epoch < core->epoch_max || old->listed_ms / 1000 < core->epoch)) {
            device->listed = false; /* This epoch's data may predate the device. An epoch is a Unix time. */
        } else if (!there && device->until_ms != 0) {
            wp_device_retire(core, device);
        } else if (!there && device_bury(core, user, device) != WP_OK) {
            return core->failed;
        }
    }
    wp_mailbox_key_take(core, contact, devices->mailbox_key);
    wp_retired_devices_trim(core, contact);
    gone_bound(contact);
    error = wp_contact_save(core, contact);
    return !error && untrusted ? WP_E_UNTRUSTED : error;
}

static bool later_exists(const Wp__HomeContact *contact, const Wp__HomeDevice *device)
{
    bool found = false;
    for (size_t i = 0; i < contact->n_devices && !found; i++) {
        const Wp__HomeDevice *other = contact->devices[i];
        found = !other->gone && other->created_ms > device->created_ms && are_rivals(other, device);
    }
    return found;
}

int wp_contact_met(struct wp_core *core, const Wp__Chain *chain, const char *user, const char *device,
    Wp__DeviceCertificate **ret_certificate, uint64_t *ret_key_id)
{
    const struct wp_enrol_link *link = core->identity.link;
    if (!chain || wp_chain_check(chain, link->root_key, link->cluster_id, user, device, &core->arena,
                      ret_certificate) != WP_OK) {
        return WP_E_UNTRUSTED;
    }
    struct wp_slice body = wp_binary_slice(chain->device->body);
    Wp__HomeContact *old = NULL;
    *ret_key_id = wp_certificate_key_id(body);
    int error = wp_contact_load(core, user, &old);
    if (error && error != WP_E_NOT_FOUND) {
        return error;
    }
    Wp__HomeDevice *known = device_find(old, *ret_key_id);
    if (known && !known->gone && known->chain.len == 0) {
        chain_note(core, chain, known);
        return wp_contact_save(core, old);
    }
    if (known) {
        return known->gone ? WP_E_UNTRUSTED : WP_OK;
    }
    Wp__HomeContact *contact = contact_make(core, user, old, 1);
    if (!contact) {
        return WP_E_NOMEM;
    }
    Wp__HomeDevice *entry = device_make(core, contact, chain, *ret_certificate);
    if (!entry) {
        return WP_E_NOMEM;
    }
    if (certificate_outdated(contact, entry) || wp_contact_has_revoked(contact, entry->key_id)) {
        return WP_E_UNTRUSTED;
    }
    chain_note(core, chain, entry);
    contact->person = true;
    /* The list that we have is older than this device: it is asked for before the next letter. */
    contact->listed_ms = old ? old->listed_ms : 0;
    contact->stale = true;
    if (!later_exists(contact, entry)) {
        error = device_join(core, contact, entry, contact->n_devices == 0 || contact->listed_ms == 0, false);
    }
    wp_retired_devices_trim(core, contact);
    return error ? error : wp_contact_save(core, contact);
}

static struct wp_sender sender_of(
    const Wp__DeviceCertificate *certificate, uint64_t key_id, const Wp__HomeContact *contact)
{
    const Wp__HomeDevice *device = device_find(contact, key_id);
    struct wp_sender sender = {.sign_key = certificate->sign_key.data, .key_id = key_id};
    if (!device) {
        return sender;
    }
    sender.signs = device->signs || device->until_ms != 0;
    sender.is_familiar = !contact->changed || contact->told;
    sender.until_ms = device->until_ms;
    if (device->until_ms != 0) {
        sender.chain = wp_binary_slice(device->chain);
    }
    return sender;
}

int wp_contact_sender(struct wp_core *core, const Wp__Chain *chain, const char *user, const char *device,
    struct wp_sender *ret_sender)
{
    Wp__DeviceCertificate *certificate;
    Wp__HomeContact *contact;
    uint64_t key_id;
    WP_TRY(wp_contact_met(core, chain, user, device, &certificate, &key_id));
    WP_TRY(wp_contact_load(core, user, &contact));
    *ret_sender = sender_of(certificate, key_id, contact);
    return WP_OK;
}

const Wp__HomeDevice *wp_contact_device(struct wp_core *core, const char *user, uint64_t key_id)
{
    Wp__HomeContact *contact = NULL;
    (void)wp_contact_load(core, user, &contact);
    return device_find(contact, key_id);
}

bool wp_contact_distrusts(struct wp_core *core, const char *user, uint64_t key_id)
{
    Wp__HomeContact *contact = NULL;
    (void)wp_contact_load(core, user, &contact);
    const Wp__HomeDevice *device = device_find(contact, key_id);
    return (device && device->gone) || wp_contact_has_revoked(contact, key_id);
}

Wp__Chain *wp_contact_chain(struct wp_core *core, const char *user, const char *device)
{
    Wp__HomeContact *contact;
    size_t count = wp_contact_load(core, user, &contact) == WP_OK ? contact->n_devices : 0;
    for (size_t i = count; i-- > 0;) {
        const Wp__HomeDevice *known = contact->devices[i];
        if (known->chain.len > 0 && known->until_ms == 0 && strcmp(known->device, device) == 0) {
            return wp_decoded(core, &wp__chain__descriptor, wp_binary_slice(known->chain));
        }
    }
    return NULL;
}

void wp_contact_signs(struct wp_core *core, const char *user, uint64_t key_id)
{
    Wp__HomeContact *contact = NULL;
    (void)wp_contact_load(core, user, &contact);
    Wp__HomeDevice *device = device_find(contact, key_id);
    if (device) {
        device->signs = true;
        contact->stale = contact->stale || device->chain.len == 0;
        wp_contact_save(core, contact);
    }
}

int wp_contact_decrypt(struct wp_core *core, uint64_t own_id, const char *user, const char *device,
    const Wp__Chain *chain, struct wp_slice bound, const Wp__SealedKey *sealed,
    uint8_t ret_key[WP_CONTENT_KEY_SIZE], struct wp_sender *ret_sender)
{
    Wp__HomeContact *contact = NULL;
    Wp__DeviceCertificate *certificate;
    uint64_t key_id;
    size_t count = wp_contact_load(core, user, &contact) == WP_OK ? contact->n_devices : 0;
    for (size_t i = count; i-- > 0;) {
        const Wp__HomeDevice *known = contact->devices[i];
        if (!known->gone && strcmp(known->device, device) == 0) {
            int error =
                wp_session_open(core, own_id, user, device, known->key_id, NULL, bound, sealed, ret_key);
            if (!error) {
                certificate =
                    wp_decoded(core, &wp__device_certificate__descriptor, wp_binary_slice(known->certificate));
                if (!certificate || certificate->sign_key.len != WP_KEY_SIZE) {
                    return WP_E_UNREADABLE;
                }
                *ret_sender = sender_of(certificate, known->key_id, contact);
            }
            if (error != WP_E_UNREADABLE) {
                return error;
            }
        }
    }
    /* Chains are checked only when nothing else opens it: that takes longer than all the rest. */
    if (core->failed || !sealed->start ||
        wp_contact_met(core, chain, user, device, &certificate, &key_id) != WP_OK) {
        return WP_E_UNREADABLE;
    }
    bool was_known = device_find(contact, key_id) != NULL;
    WP_TRY(wp_contact_load(core, user, &contact));
    *ret_sender = sender_of(certificate, key_id, contact);
    ret_sender->is_familiar = ret_sender->is_familiar && was_known;
    return wp_session_open(core, own_id, user, device, key_id, certificate, bound, sealed, ret_key);
}

bool wp_device_counts(
    const struct wp_core *core, const Wp__HomeContact *contact, const Wp__HomeDevice *device)
{
    bool own =
        strcmp(contact->name, core->identity.user) == 0 && strcmp(device->device, core->identity.device) == 0;
    return wp_device_is_present(core, device) && !own;
}

bool wp_contact_has_member(const Wp__HomeContact *team, const char *user)
{
    bool found = false;
    for (size_t i = 0; i < team->n_members && !found; i++) {
        found = strcmp(team->members[i], user) == 0;
    }
    return found;
}

json_t *wp_contact_others_json(struct wp_core *core)
{
    Wp__HomeContact *own;
    json_t *names = json_array();
    if (wp_contact_load(core, core->identity.user, &own) != WP_OK) {
        return names;
    }
    for (size_t i = 0; i < own->n_devices; i++) {
        if (wp_device_counts(core, own, own->devices[i])) {
            json_array_append_new(names, json_string(own->devices[i]->device));
        }
    }
    return names;
}

bool wp_contact_others(struct wp_core *core)
{
    Wp__HomeContact *own;
    if (core->is_replaying ||
        (wp_contact_load(core, core->identity.user, &own) == WP_OK && own->mailbox_key.len > 0)) {
        return true;
    }
    json_t *names = wp_contact_others_json(core);
    bool some = json_array_size(names) > 0;
    json_decref(names);
    return some;
}

/* Certificates of the devices that make up a safety number. */
static struct wp_slice *certificates(
    struct wp_core *core, const Wp__HomeContact *contact, unsigned *ret_count)
{
    struct wp_slice *list = wp_arena_alloc(&core->arena, (contact->n_devices + 1) * sizeof *list);
    *ret_count = 0;
    for (size_t i = 0; list && i < contact->n_devices; i++) {
        if (wp_device_is_present(core, contact->devices[i]) && !wp_device_is_exempt(core, contact->devices[i])) {
            list[(*ret_count)++] = wp_binary_slice(contact->devices[i]->certificate);
        }
    }
    return list;
}

json_t *wp_contact_json(struct wp_core *core, const Wp__HomeContact *contact)
{
    char safety[WP_SAFETY_SIZE] = "";
    unsigned own_count = 0, count = 0;
    Wp__HomeContact *own;
    if (contact->person && wp_contact_load(core, core->identity.user, &own) == WP_OK) {
        const struct wp_slice *mine = certificates(core, own, &own_count);
        const struct wp_slice *theirs = certificates(core, contact, &count);
        if (mine && theirs && own_count > 0 && count > 0) {
            wp_safety_number(own->name, mine, own_count, contact->name, theirs, count, safety);
        }
    }
    json_t *devices = json_array();
    for (size_t i = 0; i < contact->n_devices; i++) {
        if (wp_device_is_present(core, contact->devices[i])) {
            json_array_append_new(devices, json_string(contact->devices[i]->device));
        }
    }
    json_t *out = json_pack("{s:s, s:s, s:b, s:b, s:o}", "user", contact->name, "safety", safety, "verified",
        contact->verified, "changed", contact->changed, "devices", devices);
    wp_name_add_profile(core, out, contact->name);
    return out;
}
