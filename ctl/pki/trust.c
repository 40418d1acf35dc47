/* Checks the gateways' chain against what devices trust, and publishes the signed gateway list. */
#include "ctl/pki/trust.h"

#include <openssl/x509v3.h>
#include <sodium.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "ctl/access/access.h"
#include "ctl/io/file.h"
#include "ctl/pki/authority.h"
#include "ctl/pki/way.h"
#include "proto/crypto/gateways.h"
#include "proto/x509/chain.h"

#define TEXT_SIZE 1024
#define PATH_SIZE (WP_PLAYGROUND_PATH_SIZE + 32)
#define ANCHOR_FILE "gateways.anchor"
#define LIST_FILE "gateways.list"
#define VARIANT sodium_base64_VARIANT_URLSAFE_NO_PADDING

/* Returns the size, which is 0 if the file cannot be read. */
static size_t bytes_load(const char *dir, const char *name, uint8_t *ret_bytes, size_t capacity)
{
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *file = fopen(path, "rbe");
    if (!file) {
        return 0;
    }
    size_t size = fread(ret_bytes, 1, capacity, file);
    fclose(file);
    return size;
}

[[nodiscard]] static int bytes_save(
    const char *dir, const char *name, struct wp_slice bytes, char *ret_text, size_t text_size)
{
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    return ctl_file_write(path, 0644, bytes.data, bytes.size, ret_text, text_size);
}

static void recorded_load(const char *dir, const struct wp_enrol_link *way, struct wp_gateway_list *ret_list)
{
    struct wp_anchor *anchor = &ret_list->anchors.items[0];
    *ret_list = (struct wp_gateway_list){.address_count = way->gateway_count};
    memcpy(ret_list->addresses, way->gateways, sizeof ret_list->addresses);
    anchor->size = bytes_load(dir, ANCHOR_FILE, anchor->der, sizeof anchor->der);
    ret_list->anchors.count = anchor->size > 0;
}

/* Reads a chain that is valid now, and prints what else is wrong with it. NULL with a sentence. */
static STACK_OF(X509) * chain_load(const char *path, const struct wp_enrol_link *way,
                            struct wp_anchors *ret_anchors, char *ret_text, size_t text_size)
{
    STACK_OF(X509) *chain = wp_x509_read(path, ret_text, text_size);
    if (!chain || !wp_x509_current(chain, path, ret_text, text_size)) {
        wp_x509_free(chain);
        return NULL;
    }
    ret_anchors->count = 1;
    if (!wp_x509_anchor(wp_x509_last(chain), &ret_anchors->items[0])) {
        snprintf(ret_text, text_size, "the name and key of the CA in \"%s\" are too large", path);
        wp_x509_free(chain);
        return NULL;
    }
    if (!wp_x509_rooted(chain, path, ret_text, text_size)) {
        fprintf(stderr, "wardpostctl: warning: %s\n", ret_text);
    }
    if (!wp_x509_permitted(chain, path, ret_text, text_size)) {
        fprintf(stderr, "wardpostctl: warning: %s\n", ret_text);
    }
    if (wp_x509_key_encrypted(path, ret_text, text_size)) {
        fprintf(stderr, "wardpostctl: warning: %s\n", ret_text);
    }
    for (unsigned i = 0; i < way->gateway_count && X509_check_ca(sk_X509_value(chain, 0)) == 0; i++) {
        char host[WP_LINK_GATEWAY_SIZE];
        wp_gateway_host(way->gateways[i], host);
        int result = wp_x509_verify_any(chain, ret_anchors, host, NULL);
        if (result != X509_V_OK) {
            fprintf(stderr, "wardpostctl: warning: devices will reject \"%s\" at %s: %s\n", path,
                way->gateways[i], wp_x509_reason(result));
        }
    }
    return chain;
}

/* The file may hold CA certificates alone, so its certificates are judged singly. */
static bool chain_vouched(const struct wp_anchors *anchors, STACK_OF(X509) * chain)
{
    for (unsigned i = 0; i < anchors->count; i++) {
        for (int k = 0; k < sk_X509_num(chain); k++) {
            if (wp_x509_vouches(&anchors->items[i], sk_X509_value(chain, k))) {
                return true;
            }
        }
    }
    return false;
}

static void change_warn(
    const char *dir, const struct wp_enrol_link *way, STACK_OF(X509) * chain, const char *path)
{
    char ignored[TEXT_SIZE];
    uint8_t packed[WP_GATEWAY_LIST_SIZE_MAX];
    struct wp_enrol_link old;
    struct wp_gateway_list known;
    if (ctl_way_load(dir, &old, ignored, sizeof ignored) != WP_OK) {
        return;
    }
    if (wp_gateway_list_open(
            wp_slice(packed, bytes_load(dir, LIST_FILE, packed, sizeof packed)), NULL, 0, &known)) {
        recorded_load(dir, &old, &known);
    }
    bool pinned = wp_x509_pinned(chain, old.tls_pin) != NULL;
    if (known.anchors.count > 0 && !chain_vouched(&known.anchors, chain)) {
        fprintf(stderr,
            "wardpostctl: warning: \"%s\" would cut enrolled devices off: they do not trust its CA. Run "
            "wardpostctl ca publish, and let them connect, before you install it\n",
            path);
    } else if (!pinned) {
        fprintf(stderr,
            "wardpostctl: warning: \"%s\" lacks the CA certificate that was recorded before. This cuts off "
            "open enrolment links, and devices that have not yet learned the CA's key\n",
            path);
    }
    for (unsigned i = 0; i < way->gateway_count; i++) {
        if (!wp_gateway_list_names(&known, way->gateways[i])) {
            fprintf(stderr,
                "wardpostctl: warning: enrolled devices do not know %s; run wardpostctl ca publish\n",
                way->gateways[i]);
        }
    }
}

int ctl_trust_record(const char *dir, const struct wp_enrol_link *way, const char *certificate,
    char *ret_text, size_t text_size)
{
    struct wp_anchors anchors;
    STACK_OF(X509) *chain = chain_load(certificate, way, &anchors, ret_text, text_size);
    if (!chain) {
        return WP_E_INVALID;
    }
    change_warn(dir, way, chain, certificate);
    wp_x509_free(chain);
    return bytes_save(
        dir, ANCHOR_FILE, wp_slice(anchors.items[0].der, anchors.items[0].size), ret_text, text_size);
}

/* The recorded addresses and CA, and the CA of the chain `next` unless that is NULL. */
[[nodiscard]] static int list_make(
    const char *dir, const char *next, struct wp_gateway_list *ret_list, char *ret_text, size_t text_size)
{
    struct wp_enrol_link way;
    struct wp_anchors anchors;
    int error = ctl_way_load(dir, &way, ret_text, text_size);
    if (error) {
        return error;
    }
    recorded_load(dir, &way, ret_list);
    if (ret_list->anchors.count == 0) {
        snprintf(ret_text, text_size,
            "the gateways' CA is not recorded in \"%s\"; run wardpostctl ca gateways again", dir);
        return WP_E_NOT_FOUND;
    }
    if (next) {
        STACK_OF(X509) *chain = chain_load(next, &way, &anchors, ret_text, text_size);
        if (!chain) {
            return WP_E_INVALID;
        }
        wp_x509_free(chain);
        wp_anchors_add(&ret_list->anchors, &anchors.items[0]);
    }
    return WP_OK;
}

[[nodiscard]] static int list_publish(struct ctl_access *access, const char *dir,
    const struct ctl_authority *authority, struct wp_gateway_list *list)
{
    char text[sodium_base64_ENCODED_LEN(WP_GATEWAY_LIST_SIZE_MAX, VARIANT)];
    struct wp_buffer packed = WP_BUFFER_INIT;
    json_t *answer = NULL;
    int status = ctl_call(access, "GET", "/v1/gateway-list", NULL, &answer);
    if (status) {
        return status;
    }
    uint64_t last = (uint64_t)wp_json_number(answer, "serial");
    uint64_t now_ms = wp_clock_wall_ms();
    json_decref(answer);
    list->serial = now_ms > last ? now_ms : last + 1;
    if (list->serial > authority->expires_ms) {
        return ctl_fail(CTL_REFUSED,
            "the issuer in \"%s\" has expired; create a new one with wardpostctl ca rotate --root FILE", dir);
    }
    if (wp_gateway_list_sign(list, authority->cluster_id, &authority->issuer,
            wp_slice(authority->certificate.data, authority->certificate.size), &packed) != WP_OK ||
        packed.size > WP_GATEWAY_LIST_SIZE_MAX) {
        status = ctl_fail(CTL_TEMPORARY, "cannot sign the gateway list");
    } else {
        sodium_bin2base64(text, sizeof text, packed.data, packed.size, VARIANT);
        status = ctl_call(access, "POST", "/v1/gateway-list",
            json_pack("{s:I, s:s}", "serial", (json_int_t)list->serial, "list", text), NULL);
    }
    if (!status &&
        bytes_save(dir, LIST_FILE, wp_slice(packed.data, packed.size), text, sizeof text) != WP_OK) {
        fprintf(stderr, "wardpostctl: warning: %s\n", text);
    }
    wp_buffer_free(&packed);
    return status;
}

int ctl_trust_republish(struct ctl_access *access, const char *dir, const struct ctl_authority *authority)
{
    char ignored[TEXT_SIZE];
    uint8_t packed[WP_GATEWAY_LIST_SIZE_MAX];
    struct wp_gateway_list list;
    struct wp_slice last = wp_slice(packed, bytes_load(dir, LIST_FILE, packed, sizeof packed));
    if (wp_gateway_list_open(last, NULL, 0, &list) && list_make(dir, NULL, &list, ignored, sizeof ignored)) {
        if (access->playground.shards > 0) { /* A playground's links name its gateways without a record. */
            return CTL_OK;
        }
        return ctl_fail(CTL_OK,
            "warning: no gateways are recorded in \"%s\"; run wardpostctl ca gateways and ca "
            "publish, so that devices stop believing the revoked issuers' lists",
            dir);
    }
    return list_publish(access, dir, authority, &list);
}

[[nodiscard]] static int ctl_ca_publish(const struct ctl_arguments *arguments)
{
    char text[TEXT_SIZE];
    char room[TEXT_SIZE];
    struct ctl_authority authority;
    struct wp_gateway_list list;
    struct ctl_access *access;
    const char *dir = ctl_ca_dir(arguments, room, sizeof room);
    int error = list_make(dir, arguments->next, &list, text, sizeof text);
    error = error ? error : ctl_authority_load(dir, &authority, text, sizeof text);
    if (error) {
        return ctl_fail(ctl_exit_of(error), "%s", text);
    }
    int status = ctl_access_open(arguments, &access);
    if (!status) {
        status = list_publish(access, dir, &authority, &list);
        ctl_access_close(&access);
    }
    ctl_authority_fini(&authority);
    if (!status && arguments->json) {
        ctl_print_json_new(json_pack("{s:I, s:i, s:i}", "serial", (json_int_t)list.serial, "addresses",
            (int)list.address_count, "authorities", (int)list.anchors.count));
    } else if (!status) {
        printf("published gateway list %llu (addresses: %u, CAs: %u); connected devices get it within 5 "
               "minutes\n",
            (unsigned long long)list.serial, list.address_count, list.anchors.count);
    }
    return status;
}

const struct ctl_verb ctl_trust_verbs[] = {
    {"ca publish", NULL, "send the gateway addresses and their CA to enrolled devices, signed by the issuer",
        "wardpostctl ca publish --next new-gateway-tls.pem", FOR_CLUSTER | FOR_CA | FOR_CA_PUBLISH,
        .run = ctl_ca_publish},
    {0},
};
