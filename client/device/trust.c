/* Keeps a device's gateway addresses and trust anchors. The file is a packed GatewayTrust. */
#include "client/device/trust.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/log.h"
#include "proto/crypto/signed.h"

#define FILE_SIZE_MAX ((size_t)2 * WP_GATEWAY_LIST_SIZE_MAX)

struct enrolment_id {
    uint8_t root_key[WP_KEY_SIZE];
    uint8_t tls_pin[32];
};

static struct enrolment_id enrolment_of(const struct wp_enrol_link *link)
{
    struct enrolment_id id;
    memcpy(id.root_key, link->root_key, sizeof id.root_key);
    memcpy(id.tls_pin, link->tls_pin, sizeof id.tls_pin);
    return id;
}

[[nodiscard]] static int offer_handle(struct wp_trust *trust, struct wp_slice packed)
{
    struct wp_gateway_list list;
    int error = wp_gateway_list_open(packed, trust->link->root_key, trust->link->cluster_id, &list);
    if (error) {
        return error;
    }
    if (!wp_gateway_list_supersedes(&list, &trust->offered)) {
        return WP_E_EXISTS;
    }
    trust->offered = list;
    trust->packed_size = packed.size;
    memcpy(trust->packed, packed.data, packed.size);
    return WP_OK;
}

static void file_parse(struct wp_trust *trust, struct wp_slice bytes)
{
    const struct enrolment_id id = enrolment_of(trust->link);
    struct wp_arena arena;
    Wp__GatewayTrust *file;
    uint64_t cluster_id;
    wp_arena_init(&arena, 4 * FILE_SIZE_MAX);
    if (wp_schema_decode(&wp__gateway_trust__descriptor, bytes, &arena, (ProtobufCMessage **)&file) ==
            WP_OK &&
        wp_slice_equal(wp_slice(file->enrolment.data, file->enrolment.len), wp_slice(&id, sizeof id))) {
        (void)wp_gateway_list_unpack(
            wp_slice(file->proven.data, file->proven.len), &cluster_id, &trust->proven);
        (void)offer_handle(trust, wp_slice(file->offered.data, file->offered.len));
    }
    wp_arena_fini(&arena);
}

void wp_trust_load(struct wp_trust *trust, const struct wp_files *files, const struct wp_enrol_link *link)
{
    size_t size = 0;
    uint8_t *bytes = malloc(FILE_SIZE_MAX);
    memset(trust, 0, sizeof *trust);
    trust->files = files;
    trust->link = link;
    if (bytes && files->read(files->context, WP_FILE_GATEWAYS, bytes, FILE_SIZE_MAX, &size) == WP_OK) {
        file_parse(trust, wp_slice(bytes, size));
    }
    free(bytes);
    if (trust->proven.address_count == 0) {
        trust->proven.address_count = link->gateway_count;
        memcpy(trust->proven.addresses, link->gateways, sizeof trust->proven.addresses);
    }
}

/* After a failure the change lasts until the next load, and is then learned again. */
static void trust_save(const struct wp_trust *trust)
{
    const struct enrolment_id id = enrolment_of(trust->link);
    struct wp_buffer proven = WP_BUFFER_INIT;
    struct wp_buffer bytes = WP_BUFFER_INIT;
    Wp__GatewayTrust file = WP__GATEWAY_TRUST__INIT;
    int error = wp_gateway_list_pack(&trust->proven, trust->link->cluster_id, &proven);
    file.enrolment = wp_lend_bytes(&id, sizeof id);
    file.proven = wp_lend_bytes(proven.data, proven.size);
    file.offered = wp_lend_bytes(trust->packed, trust->packed_size);
    error = error ? error : wp_message_append(&file.base, &bytes);
    if (error || trust->files->write(
                     trust->files->context, WP_FILE_GATEWAYS, wp_slice(bytes.data, bytes.size), true)) {
        wp_log(WP_LOG_WARN, "gateways_not_saved", "%s", "");
    }
    wp_buffer_free(&proven);
    wp_buffer_free(&bytes);
}

void wp_trust_profile(const struct wp_trust *trust, struct wp_profile *profile)
{
    profile->gateway_count = 0;
    for (unsigned i = 0; i < trust->offered.address_count; i++) {
        wp_profile_gateway_add(profile, trust->offered.addresses[i]);
    }
    for (unsigned i = 0; i < trust->proven.address_count; i++) {
        if (!wp_gateway_list_names(&trust->offered, trust->proven.addresses[i])) {
            wp_profile_gateway_add(profile, trust->proven.addresses[i]);
        }
    }
    profile->tls_anchors = (struct wp_tls_anchors){&trust->offered.anchors, &trust->proven.anchors};
}

static bool list_has(const struct wp_gateway_list *list, const struct wp_profile_gateway *gateway)
{
    for (unsigned i = 0; i < list->address_count; i++) {
        char host[WP_LINK_GATEWAY_SIZE];
        wp_gateway_host(list->addresses[i], host);
        if (strcmp(host, gateway->host) == 0 &&
            strcmp(strrchr(list->addresses[i], ':') + 1, gateway->port) == 0) {
            return true;
        }
    }
    return false;
}

bool wp_trust_reached(
    struct wp_trust *trust, const struct wp_profile_gateway *gateway, const struct wp_anchor *anchor)
{
    const struct wp_gateway_list *offered = &trust->offered;
    if (offered->serial != trust->proven.serial && list_has(offered, gateway) &&
        wp_anchors_contain(&offered->anchors, anchor)) {
        trust->proven = *offered;
    } else if (trust->proven.anchors.count == 0) {
        wp_anchors_add(&trust->proven.anchors, anchor);
    } else {
        return false;
    }
    trust_save(trust);
    return true;
}

int wp_trust_offer(struct wp_trust *trust, struct wp_slice packed)
{
    int error = offer_handle(trust, packed);
    if (!error) {
        trust_save(trust);
    }
    return error;
}
