/* The signed gateway list. Its body is larger than other signed records, so the signature covers its hash. */
#include "proto/crypto/gateways.h"

#include <sodium.h>
#include <stdio.h>

#include "base/error.h"
#include "proto/crypto/signed.h"

#define ARENA_SIZE ((size_t)128 << 10)

int wp_gateway_list_pack(const struct wp_gateway_list *list, uint64_t cluster_id, struct wp_buffer *out)
{
    char *addresses[WP_LINK_GATEWAYS_MAX];
    ProtobufCBinaryData anchors[WP_ANCHORS_MAX];
    Wp__GatewayList body = WP__GATEWAY_LIST__INIT;
    body.cluster_id = cluster_id;
    body.serial = list->serial;
    body.addresses = addresses;
    body.anchors = anchors;
    for (unsigned i = 0; i < list->address_count; i++) {
        addresses[body.n_addresses++] = wp_lend_text(list->addresses[i]);
    }
    for (unsigned i = 0; i < list->anchors.count; i++) {
        anchors[body.n_anchors++] = wp_lend_bytes(list->anchors.items[i].der, list->anchors.items[i].size);
    }
    return wp_message_append(&body.base, out);
}

static bool body_decode(const Wp__GatewayList *body, struct wp_gateway_list *list)
{
    if (body->n_addresses > WP_LINK_GATEWAYS_MAX || body->n_anchors > WP_ANCHORS_MAX) {
        return false;
    }
    list->serial = body->serial;
    for (size_t i = 0; i < body->n_addresses; i++) {
        if (!wp_link_gateway_valid(body->addresses[i])) {
            return false;
        }
        snprintf(list->addresses[list->address_count++], WP_LINK_GATEWAY_SIZE, "%s", body->addresses[i]);
    }
    for (size_t i = 0; i < body->n_anchors; i++) {
        struct wp_anchor *anchor = &list->anchors.items[list->anchors.count++];
        anchor->size = body->anchors[i].len;
        if (anchor->size == 0 || anchor->size > sizeof anchor->der) {
            return false;
        }
        memcpy(anchor->der, body->anchors[i].data, anchor->size);
    }
    return true;
}

int wp_gateway_list_unpack(struct wp_slice body, uint64_t *ret_cluster_id, struct wp_gateway_list *ret_list)
{
    struct wp_arena arena;
    struct wp_gateway_list list = {0};
    Wp__GatewayList *message = NULL;
    wp_arena_init(&arena, ARENA_SIZE);
    bool good = wp_schema_decode(
                    &wp__gateway_list__descriptor, body, &arena, (ProtobufCMessage **)&message) == WP_OK &&
                body_decode(message, &list);
    if (good) {
        *ret_cluster_id = message->cluster_id;
        *ret_list = list;
    }
    wp_arena_fini(&arena);
    return good ? WP_OK : WP_E_MALFORMED;
}

int wp_gateway_list_sign(const struct wp_gateway_list *list, uint64_t cluster_id,
    const struct wp_sign_key *issuer, struct wp_slice certificate, struct wp_buffer *out)
{
    uint8_t hash[crypto_generichash_BYTES];
    uint8_t signature[WP_SIGNATURE_SIZE];
    struct wp_buffer body = WP_BUFFER_INIT;
    int error = wp_gateway_list_pack(list, cluster_id, &body);
    if (!error) {
        crypto_generichash(hash, sizeof hash, body.data, body.size, NULL, 0);
        wp_signature_make(issuer, WP_SIGNED_GATEWAYS, wp_slice(hash, sizeof hash), signature);
        Wp__SignedGatewayList item = WP__SIGNED_GATEWAY_LIST__INIT;
        item.issuer = wp_lend_bytes(certificate.data, certificate.size);
        item.body = wp_lend_bytes(body.data, body.size);
        item.signature = wp_lend_bytes(signature, sizeof signature);
        error = wp_message_append(&item.base, out);
    }
    wp_buffer_free(&body);
    return error;
}

static bool signature_valid(const Wp__SignedGatewayList *item, const uint8_t *root_key, uint64_t cluster_id,
    struct wp_arena *arena, struct wp_gateway_list *list)
{
    uint8_t hash[crypto_generichash_BYTES];
    Wp__Signed *certificate;
    Wp__IssuerCertificate *issuer;
    if (wp_schema_decode(&wp__signed__descriptor, wp_slice(item->issuer.data, item->issuer.len), arena,
            (ProtobufCMessage **)&certificate) != WP_OK ||
        wp_issuer_check(certificate, root_key, cluster_id, arena, &issuer) != WP_OK) {
        return false;
    }
    list->issuer_ms = issuer->created_ms;
    crypto_generichash(hash, sizeof hash, item->body.data, item->body.len, NULL, 0);
    return list->serial <= issuer->expires_ms && wp_signature_check(issuer->key.data, WP_SIGNED_GATEWAYS,
                                                     wp_slice(hash, sizeof hash), &item->signature) == WP_OK;
}

int wp_gateway_list_open(
    struct wp_slice packed, const uint8_t *root_key, uint64_t cluster_id, struct wp_gateway_list *ret_list)
{
    struct wp_arena arena;
    struct wp_gateway_list list;
    Wp__SignedGatewayList *item;
    uint64_t named_id;
    int error = WP_OK;
    wp_arena_init(&arena, ARENA_SIZE);
    if (packed.size > WP_GATEWAY_LIST_SIZE_MAX ||
        wp_schema_decode(&wp__signed_gateway_list__descriptor, packed, &arena, (ProtobufCMessage **)&item) ||
        wp_gateway_list_unpack(wp_slice(item->body.data, item->body.len), &named_id, &list) ||
        list.serial == 0 || list.address_count == 0 || list.anchors.count == 0) {
        error = WP_E_MALFORMED;
    } else if (root_key &&
               (named_id != cluster_id || !signature_valid(item, root_key, cluster_id, &arena, &list))) {
        error = WP_E_UNTRUSTED;
    } else {
        *ret_list = list;
    }
    wp_arena_fini(&arena);
    return error;
}

bool wp_gateway_list_supersedes(const struct wp_gateway_list *list, const struct wp_gateway_list *old)
{
    return list->issuer_ms != old->issuer_ms ? list->issuer_ms > old->issuer_ms : list->serial > old->serial;
}

bool wp_gateway_list_names(const struct wp_gateway_list *list, const char *address)
{
    for (unsigned i = 0; i < list->address_count; i++) {
        if (strcmp(list->addresses[i], address) == 0) {
            return true;
        }
    }
    return false;
}

void wp_gateway_host(const char *address, char ret_host[WP_LINK_GATEWAY_SIZE])
{
    int size = (int)(strrchr(address, ':') - address);
    int bracket = address[0] == '[' && address[size - 1] == ']';
    snprintf(ret_host, WP_LINK_GATEWAY_SIZE, "%.*s", size - 2 * bracket, address + bracket);
}
