/* The list is the only source of a new certificate, so the device also recovers from a lost answer. */
#include "client/core/keys/extensions.h"

#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/shift.h"

uint32_t wp_extension_count(struct wp_core *core)
{
    const Wp__HomeExtensions *extensions = wp_own_extensions(core);
    if (!extensions) {
        return 0;
    }
    return (uint32_t)extensions->n_former_key_ids;
}

uint32_t wp_extension_find(struct wp_core *core, uint64_t key_id)
{
    const Wp__HomeExtensions *extensions = wp_own_extensions(core);
    uint32_t number = 0;
    while (
        extensions && number < extensions->n_former_key_ids && extensions->former_key_ids[number] != key_id) {
        number++;
    }
    return number;
}

[[nodiscard]] static int value_save(struct wp_core *core, const char *name, const ProtobufCMessage *message)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    int error = wp_pack(message, &packed);
    if (!error) {
        error = wp_store_value_save(core->store, name, wp_slice(packed.data, packed.size));
    }
    wp_buffer_free(&packed);
    return wp_core_fail(core, error);
}

[[nodiscard]] static int chain_replace(
    struct wp_core *core, const Wp__Chain *old, uint64_t old_created_ms, const Wp__Chain *chain)
{
    const Wp__HomeExtensions *before = wp_own_extensions(core);
    Wp__HomeExtensions after = WP__HOME_EXTENSIONS__INIT;
    uint64_t key_ids[WP_EXTENSIONS_MAX];
    after.enrolled_ms = old_created_ms;
    after.former_key_ids = key_ids;
    if (before) {
        if (before->n_former_key_ids >= WP_EXTENSIONS_MAX) {
            return WP_E_FULL;
        }
        after.enrolled_ms = before->enrolled_ms;
        after.n_former_key_ids = before->n_former_key_ids;
        memcpy(key_ids, before->former_key_ids, before->n_former_key_ids * sizeof key_ids[0]);
    }
    key_ids[after.n_former_key_ids++] = wp_certificate_key_id(wp_binary_slice(old->device->body));
    WP_TRY(value_save(core, "extensions", &after.base));
    return value_save(core, "chain", &chain->base);
}

/* Returns the certificate if the chain is valid, and for this device's name and keys. Otherwise NULL. */
static const Wp__DeviceCertificate *own_certificate(struct wp_core *core, const Wp__Chain *chain)
{
    const struct wp_enrol_link *link = core->identity.link;
    Wp__DeviceCertificate *certificate;
    if (!chain ||
        wp_chain_check(chain, link->root_key, link->cluster_id, core->identity.user, core->identity.device,
            &core->arena, &certificate) != WP_OK ||
        memcmp(certificate->sign_key.data, core->keys->sign.public_key, WP_KEY_SIZE) != 0 ||
        memcmp(certificate->agree_key.data, core->keys->agree_public, WP_KEY_SIZE) != 0) {
        return NULL;
    }
    return certificate;
}

void wp_extension_adopt(struct wp_core *core, const Wp__Devices *devices)
{
    const Wp__Chain *old = wp_own_chain(core);
    const Wp__Grant *old_grant = NULL;
    if (old && old->grant) {
        old_grant = wp_chain_grant(old, &core->arena);
    }
    if (!old_grant || old_grant->shift_ms == 0) {
        return;
    }
    const Wp__DeviceCertificate *present = own_certificate(core, old);
    if (!present) {
        return;
    }
    core->listed_until_ms = wp_shift_end_ms(old_grant, present);
    for (size_t i = 0; i < devices->n_devices; i++) {
        const Wp__Chain *chain = devices->devices[i]->chain;
        const Wp__DeviceCertificate *certificate = own_certificate(core, chain);
        if (!certificate) {
            continue;
        }
        uint64_t until_ms = wp_shift_end_ms(wp_chain_grant(chain, &core->arena), certificate);
        if (until_ms > core->listed_until_ms &&
            chain_replace(core, old, present->created_ms, chain) == WP_OK) {
            core->listed_until_ms = until_ms;
        }
        return;
    }
}
