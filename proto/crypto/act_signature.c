#include "proto/crypto/act_signature.h"

#include <string.h>

#include "base/error.h"
#include "proto/crypto/signed.h"
#include "proto/page/codec.h"

int wp_act_sign(const struct wp_sign_key *key, const Wp__Act *act, struct wp_buffer *out)
{
    return wp_signed_append(key, WP_SIGNED_ACT, &act->base, out);
}

const Wp__Act *wp_act_verify(const Wp__SignedAct *item, const uint8_t root_key[WP_KEY_SIZE],
    uint64_t cluster_id, const char *person, struct wp_arena *arena)
{
    Wp__DeviceCertificate *device;
    Wp__Act *act;
    if (!item->chain ||
        wp_chain_check(item->chain, root_key, cluster_id, person, NULL, arena, &device) != WP_OK ||
        wp_signed_open(item->act, device->sign_key.data, WP_SIGNED_ACT, &wp__act__descriptor, arena,
            (ProtobufCMessage **)&act) != WP_OK) {
        return NULL;
    }
    if (!wp_act_is_valid(act) || act->cluster_id != cluster_id || strcmp(act->person, person) != 0) {
        return NULL;
    }
    return act;
}
