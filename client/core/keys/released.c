/* The header is the cluster's word, but the body and the key part are bound to its names and id. */
#include "client/core/keys/released.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/crypto/held.h"

bool wp_released_read(
    struct wp_core *core, const struct wp_connection_message *message, struct wp_released *ret_released)
{
    if (message->service.kind.size == 0 || message->sealing != WP__SEALING__PLAIN ||
        !wp_slice_equal(message->content_type, wp_text_slice(WP_RELEASED_CONTENT_TYPE))) {
        return false;
    }
    *ret_released = (struct wp_released){.notice = wp_text_slice("A message for you cannot be shown.")};
    const Wp__Envelope *notice = wp_decoded(core, &wp__envelope__descriptor, message->body);
    if (!notice) {
        return true;
    }
    ret_released->notice = wp_binary_slice(notice->body);
    const Wp__Envelope *original =
        wp_decoded(core, &wp__envelope__descriptor, wp_binary_slice(notice->released));
    if (original && wp_envelope_check(original) == WP_OK && notice->n_key_parts == 1) {
        const Wp__Header *header = original->header;
        enum wp_address_kind kind = header->to_team || header->team[0] ? WP_ADDRESS_TEAM : WP_ADDRESS_USER;
        wp_address_format(header->to_role ? WP_ADDRESS_ROLE : kind,
            header->team[0] ? header->team : header->recipient, ret_released->address);
        ret_released->original = original;
        ret_released->part = notice->key_parts[0];
    }
    return true;
}

int wp_released_open(
    struct wp_core *core, const struct wp_released *released, struct wp_unsealed *ret_unsealed)
{
    WP_ASSERT(released->original);
    const Wp__Header *header = released->original->header;
    const struct wp_letter_bound bound =
        wp_letter_bound_to(header->sender, header->sender_device, released->address, header->message_id.data);
    WP_TRY(wp_unseal_held(core, &bound, released->original, released->part, ret_unsealed));
    return ret_unsealed->letter->kind == WP__LETTER__KIND__TEXT ? WP_OK : WP_E_UNREADABLE;
}
