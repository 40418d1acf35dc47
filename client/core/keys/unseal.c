/* The cluster chooses the names and the id of a delivery, but the body and the key part are bound to them.
 *
 * A key part shows that the sender gave this device the content key. It does not show who made the body,
 * because every other reader has that key too. */
#include "client/core/keys/unseal.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "base/try.h"
#include "client/core/keys/extensions.h"
#include "client/core/keys/mailbox_keys.h"
#include "client/core/keys/past_senders.h"
#include "client/core/keys/prekeys.h"
#include "client/core/keys/shift_devices.h"
#include "proto/crypto/held.h"
#include "proto/crypto/letter_signature.h"

/* One attempt to open a letter. */
struct opening {
    const struct wp_letter_bound *bound;
    char own[2 * WP_NAME_SIZE_MAX + 2]; /* The part's name. */
    uint64_t own_id;                    /* The part's key id. */
    uint8_t key[WP_CONTENT_KEY_SIZE];
    struct wp_sender sender; /* Without a key, the part is anonymous. */
    const Wp__HeldKey *held; /* NULL: the key came in a session or an anonymous box. */
};

static struct opening opening_begin(const struct wp_core *core, const struct wp_letter_bound *bound)
{
    struct opening opening = {.bound = bound};
    (void)snprintf(opening.own, sizeof opening.own, "%s/%s", core->identity.user, core->identity.device);
    return opening;
}

/* Whether a letter without a signature counts although its device signs by now. It was then queued before
 * that device's upgrade. A read receipt or recall for one person would otherwise be lost, whereas a text can
 * be shown as not verified and sent again. */
static bool outlasts_upgrade(const struct opening *opening, const Wp__Letter *letter)
{
    return !opening->bound->to_team && !opening->held &&
           (letter->kind != WP__LETTER__KIND__TEXT || letter->recall);
}

static enum wp_proof proof_find(
    struct wp_core *core, const struct opening *opening, const struct wp_unsealed *unsealed)
{
    const struct wp_letter_bound *bound = opening->bound;
    const Wp__Letter *letter = unsealed->letter;
    if (!opening->sender.sign_key) {
        return WP_PROOF_NONE;
    }
    if (wp_shift_is_over(opening->sender.until_ms, letter->written_ms)) {
        return WP_PROOF_BROKEN;
    }
    if (letter->signature.len > 0) {
        int error = wp_letter_verify(opening->sender.sign_key, bound, unsealed->packed);
        if (error == WP_E_NOMEM) {
            wp_core_fail(core, error);
        }
        return error || (unsigned)letter->lane > WP__LANE__STAT ? WP_PROOF_BROKEN : WP_PROOF_SIGNATURE;
    }
    if (wp_content_key_is_marked(opening->key)) {
        return WP_PROOF_BROKEN;
    }
    if (!opening->held && wp_letter_is_own(bound)) {
        return WP_PROOF_OWN;
    }
    return !opening->sender.signs || outlasts_upgrade(opening, letter) ? WP_PROOF_SESSION : WP_PROOF_BROKEN;
}

/* Whether the sender made the held part, and so chose this device as a reader. */
static bool held_is_senders(const Wp__HeldKey *held, const struct wp_unsealed *unsealed)
{
    return held->signature.len > 0 ||
           (unsealed->proof == WP_PROOF_SIGNATURE &&
               wp_slice_equal(wp_binary_slice(held->ephemeral), wp_binary_slice(unsealed->letter->held_key)));
}

[[nodiscard]] static int body_open(struct wp_core *core, const struct opening *opening, struct wp_slice body,
    struct wp_unsealed *ret_unsealed)
{
    const struct wp_letter_bound *bound = opening->bound;
    struct wp_unsealed unsealed;
    size_t limit = wp_decoding_limit(core, 2 * body.size); /* It is kept both packed and decoded. */
    int error =
        wp_letter_open_packed(bound, opening->key, body, &core->arena, &unsealed.letter, &unsealed.packed);
    core->arena.limit = limit;
    WP_TRY(error);
    unsealed.is_familiar = opening->sender.is_familiar;
    unsealed.chain = opening->sender.chain;
    unsealed.proof = proof_find(core, opening, &unsealed);
    if (opening->held && !held_is_senders(opening->held, &unsealed)) {
        return WP_E_UNREADABLE;
    }
    if (unsealed.proof == WP_PROOF_BROKEN) {
        wp_log(WP_LOG_WARN, "message_unverified", "from=%s/%s", bound->sender, bound->sender_device);
    } else if (unsealed.proof == WP_PROOF_SIGNATURE && !opening->sender.signs) {
        wp_contact_signs(core, bound->sender, opening->sender.key_id);
    }
    *ret_unsealed = unsealed;
    return WP_OK;
}

/* Opens a key part that is anonymous or, if `sealed` is given, in a session. */
[[nodiscard]] static int key_open(struct wp_core *core, struct opening *opening,
    const struct wp_device_keys *keys, const Wp__SealedKey *box, const Wp__Sealed *sealed)
{
    const struct wp_letter_bound *bound = opening->bound;
    struct wp_buffer data = WP_BUFFER_INIT;
    int error = wp_core_fail(core, wp_letter_bind(bound, opening->own, &data));
    struct wp_slice place = wp_slice(data.data, data.size);
    if (!error && (box->anonymous.len > 0 || !sealed)) {
        error = wp_key_open_anonymous(keys, place, box, opening->key);
    } else if (!error) {
        error = wp_contact_decrypt(core, opening->own_id, bound->sender, bound->sender_device, sealed->sender,
            place, box, opening->key, &opening->sender);
    }
    wp_buffer_free(&data);
    return error;
}

/* Whether a key part is for an earlier device that had this one's name. */
static bool part_inherited(struct wp_core *core, const Wp__KeyPart *part)
{
    const Wp__Chain *chain = wp_own_chain(core);
    return part->key_id != 0 && chain && chain->device &&
           wp_certificate_key_id(wp_binary_slice(chain->device->body)) != part->key_id &&
           wp_extension_find(core, part->key_id) == wp_extension_count(core);
}

/* Opens opening->held with the secret of a prekey or a mailbox key. */
[[nodiscard]] static int held_open(struct wp_core *core, struct opening *opening, const Wp__Chain *chain,
    struct wp_slice body, const uint8_t secret[WP_KEY_SIZE])
{
    const struct wp_letter_bound *bound = opening->bound;
    if (core->is_replaying) {
        WP_TRY(wp_past_sender_check(core, chain, bound->sender, bound->sender_device, &opening->sender));
    } else {
        WP_TRY(wp_contact_sender(core, chain, bound->sender, bound->sender_device, &opening->sender));
    }
    const struct wp_held_opener opener = {opening->own, secret, opening->sender.sign_key};
    return wp_held_open(&opener, bound, body, opening->held, opening->key);
}

static bool is_for_mailbox(const struct wp_core *core, const Wp__KeyPart *part)
{
    size_t size = strlen(core->identity.user);
    return strncmp(part->device, core->identity.user, size) == 0 &&
           strcmp(part->device + size, "/" WP_MAILBOX_DEVICE) == 0;
}

/* Opens a letter whose part is held or anonymous, and is for this device or for a mailbox key.
 * WP_E_NOT_FOUND: this device lacks that mailbox key. */
[[nodiscard]] static int sessionless_open(struct wp_core *core, const struct wp_letter_bound *bound,
    const Wp__KeyPart *part, const Wp__Chain *chain, struct wp_slice body, struct wp_unsealed *ret_unsealed)
{
    struct opening opening = opening_begin(core, bound);
    const Wp__SealedKey *box = wp_decoded(core, &wp__sealed_key__descriptor, wp_binary_slice(part->part));
    if (!box) {
        return WP_E_UNREADABLE;
    }
    struct wp_device_keys keys = {0};
    int error = WP_OK;
    opening.held = box->held;
    if (is_for_mailbox(core, part)) {
        (void)snprintf(opening.own, sizeof opening.own, "%s", part->device);
        WP_TRY(wp_mailbox_secret_find(core, part->key_id, keys.agree_secret));
    } else if (box->held) {
        error = wp_prekey_secret(core, box->held->prekey, false, keys.agree_secret);
    } else {
        memcpy(keys.agree_secret, core->keys->agree_secret, sizeof keys.agree_secret);
    }
    if (!error && box->held) {
        error = held_open(core, &opening, chain, body, keys.agree_secret);
    } else if (!error) {
        error = key_open(core, &opening, &keys, box, NULL);
    }
    if (!error) {
        error = body_open(core, &opening, body, ret_unsealed);
    }
    sodium_memzero(&keys, sizeof keys);
    sodium_memzero(opening.key, sizeof opening.key);
    if (error == WP_E_NOMEM) {
        wp_core_fail(core, error);
    }
    return error ? WP_E_UNREADABLE : WP_OK;
}

int wp_unseal(struct wp_core *core, const struct wp_letter_bound *bound, struct wp_slice payload,
    struct wp_unsealed *ret_unsealed)
{
    struct opening opening = opening_begin(core, bound);
    const Wp__Sealed *sealed = wp_decoded(core, &wp__sealed__descriptor, payload);
    if (!sealed) {
        return WP_E_UNREADABLE;
    }
    const Wp__KeyPart *part = NULL, *mailbox_part = NULL;
    for (size_t i = 0; i < sealed->n_parts; i++) {
        if (!part && strcmp(sealed->parts[i]->device, opening.own) == 0) {
            part = sealed->parts[i];
        } else if (is_for_mailbox(core, sealed->parts[i])) {
            mailbox_part = sealed->parts[i];
        }
    }
    if (mailbox_part && (!part || part_inherited(core, part))) {
        return sessionless_open(
            core, bound, mailbox_part, sealed->sender, wp_binary_slice(sealed->body), ret_unsealed);
    }
    if (!part) {
        return WP_E_NOT_FOUND;
    }
    const Wp__SealedKey *box = wp_decoded(core, &wp__sealed_key__descriptor, wp_binary_slice(part->part));
    if (!box) {
        return WP_E_UNREADABLE;
    }
    opening.own_id = part->key_id;
    int error = key_open(core, &opening, core->keys, box, sealed);
    if (!error) {
        error = body_open(core, &opening, wp_binary_slice(sealed->body), ret_unsealed);
    }
    sodium_memzero(opening.key, sizeof opening.key);
    if (!error || core->failed) {
        return error;
    }
    return part_inherited(core, part) ? WP_E_NOT_FOUND : WP_E_UNREADABLE;
}

int wp_unseal_held(struct wp_core *core, const struct wp_letter_bound *bound, const Wp__Envelope *original,
    const Wp__KeyPart *part, struct wp_unsealed *ret_unsealed)
{
    const Wp__Chain *chain =
        wp_decoded(core, &wp__chain__descriptor, wp_binary_slice(original->sender_chain));
    int error = sessionless_open(core, bound, part, chain, wp_binary_slice(original->body), ret_unsealed);
    return error ? WP_E_UNREADABLE : WP_OK;
}
