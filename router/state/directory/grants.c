/* The grants of a user, and their record. */
#include "router/state/directory/grants.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/issuer.h"
#include "proto/wire.h"

void wp_grant_clear(struct wp_grant *grant)
{
    wp_bytes_release(&grant->issuer);
    wp_bytes_release(&grant->grant);
    wp_bytes_release(&grant->terms);
    grant->kinds = 0;
}

void wp_grants_destroy(struct wp_mailbox *mailbox)
{
    for (uint32_t i = 0; i < mailbox->grant_count; i++) {
        wp_grant_clear(&mailbox->grants[i]);
    }
    free(mailbox->grants);
    mailbox->grants = NULL;
    mailbox->grant_count = 0;
}

struct wp_grant *wp_grant_find(const struct wp_mailbox *mailbox, const uint8_t key[32])
{
    for (uint32_t i = 0; i < mailbox->grant_count; i++) {
        if (memcmp(mailbox->grants[i].key, key, 32) == 0) {
            return &mailbox->grants[i];
        }
    }
    return NULL;
}

static void grant_key(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const uint8_t *grant, struct wp_key *key)
{
    wp_key_pair(key, machine->shard, WP_KEY_GRANT, mailbox->number, wp_get_u64be(grant));
}

static ProtobufCBinaryData bytes_of(struct wp_bytes *bytes)
{
    return (ProtobufCBinaryData){bytes ? bytes->size : 0, bytes ? bytes->data : NULL};
}

int wp_grant_put(struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_grant *grant)
{
    Wp__RecordGrant record = WP__RECORD_GRANT__INIT;
    record.key = (ProtobufCBinaryData){sizeof grant->key, grant->key};
    record.issuer = bytes_of(grant->issuer);
    record.grant = bytes_of(grant->grant);
    record.terms = bytes_of(grant->terms);
    record.expires_ms = grant->expires_ms;
    record.used = grant->used;
    record.voided = grant->voided;
    record.replaces = WP_BUG_IS(REPLACED_DEVICE_NOT_STORED) ? 0 : grant->replaces;
    struct wp_key key;
    grant_key(machine, mailbox, grant->key, &key);
    return wp_machine_put_packed(machine, &key, &record.base);
}

int wp_grant_void(struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_grant *grant)
{
    WP_ASSERT(!grant->used && machine->level >= 3);
    grant->used = grant->voided = true;
    wp_grant_clear(grant);
    if (WP_BUG_IS(VOID_LINK_NOT_STORED)) {
        return WP_OK;
    }
    return wp_grant_put(machine, mailbox, grant);
}

int wp_grants_spare(struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *device)
{
    int error = WP_OK;
    for (uint32_t i = 0; i < mailbox->grant_count && !error; i++) {
        struct wp_grant *grant = &mailbox->grants[i];
        if (!grant->used && grant->replaces == device->number) {
            error = wp_grant_void(machine, mailbox, grant);
        }
    }
    return error;
}

int wp_grants_void_kind(struct wp_machine *machine, struct wp_mailbox *mailbox, enum wp_grant_kind kind)
{
    for (uint32_t i = 0; i < mailbox->grant_count; i++) {
        if (mailbox->grants[i].kinds & kind) {
            WP_TRY(wp_grant_void(machine, mailbox, &mailbox->grants[i]));
        }
    }
    return WP_OK;
}

int wp_issuer_admit(const struct wp_machine *machine, struct wp_slice certificate)
{
    struct wp_issuer_claim claim;
    if (machine->issuers_from_ms == 0) {
        return WP_OK;
    }
    int error = wp_issuer_claim_read(certificate, &claim);
    if (error) {
        return error == WP_E_NOMEM ? error : WP_E_UNTRUSTED;
    }
    return claim.created_ms < machine->issuers_from_ms ? WP_E_UNTRUSTED : WP_OK;
}

void wp_grant_remove(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t index)
{
    WP_ASSERT(index < mailbox->grant_count);
    struct wp_key key;
    grant_key(machine, mailbox, mailbox->grants[index].key, &key);
    wp_state_delete(machine->batch, wp_key_slice(&key));
    wp_grant_clear(&mailbox->grants[index]);
    mailbox->grant_count--;
    memmove(&mailbox->grants[index], &mailbox->grants[index + 1],
        (mailbox->grant_count - index) * sizeof(struct wp_grant));
}

void wp_grants_drop(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    while (mailbox->grant_count > 0) {
        wp_grant_remove(machine, mailbox, mailbox->grant_count - 1u);
    }
    if (mailbox->kind == WP_USER_AWAITED) {
        mailbox->kind = WP_USER_INTEGRATION;
        mailbox->dirty_user = true;
        wp_machine_mailbox_dirty(machine, mailbox);
        machine->persons--;
    }
}

[[nodiscard]] static int terms_take(struct wp_grant *grant, struct wp_slice terms)
{
    enum { IS_SELF_SERVICE = 1, IS_SHIFT }; /* The fields of GrantTerms. */
    struct wp_wire_field fields[IS_SHIFT];
    if (terms.size == 0) {
        return WP_OK;
    }
    if (wp_wire_fields(terms, fields, IS_SHIFT) != WP_OK) {
        return WP_E_CORRUPT;
    }
    if (fields[IS_SELF_SERVICE - 1].value) {
        grant->kinds |= WP_GRANT_SELF_SERVICE;
    }
    if (fields[IS_SHIFT - 1].value) {
        grant->kinds |= WP_GRANT_SHIFT;
    }
    grant->terms = wp_bytes_copy(terms.data, terms.size);
    return grant->terms ? WP_OK : WP_E_NOMEM;
}

int wp_grant_append(struct wp_mailbox *mailbox, const Wp__RecordGrant *record)
{
    WP_ASSERT(mailbox->grant_count < UINT8_MAX);
    struct wp_grant *grants = realloc(mailbox->grants, (mailbox->grant_count + 1u) * sizeof(struct wp_grant));
    if (!grants) {
        return WP_E_NOMEM;
    }
    mailbox->grants = grants;
    struct wp_grant *grant = &grants[mailbox->grant_count];
    *grant = (struct wp_grant){.expires_ms = record->expires_ms,
        .used = record->used,
        .voided = record->voided,
        .replaces = record->replaces};
    memcpy(grant->key, record->key.data, sizeof grant->key);
    if (!record->used) {
        grant->issuer = wp_bytes_copy(record->issuer.data, record->issuer.len);
        grant->grant = wp_bytes_copy(record->grant.data, record->grant.len);
        int error = WP_E_NOMEM;
        if (grant->issuer && grant->grant) {
            error = terms_take(grant, wp_slice(record->terms.data, record->terms.len));
        }
        if (error) {
            wp_grant_clear(grant);
            return error;
        }
    }
    mailbox->grant_count++;
    return WP_OK;
}

int wp_grant_load(struct wp_mailbox *mailbox, const Wp__RecordGrant *record)
{
    bool legal = record->key.len == 32 && record->issuer.len <= WP_SIGNED_SIZE_MAX &&
                 record->grant.len <= WP_SIGNED_SIZE_MAX && mailbox->grant_count < UINT8_MAX;
    return legal ? wp_grant_append(mailbox, record) : WP_E_CORRUPT;
}
