/* Packed, little endian: version (1 byte), cluster (8), code (16), root key (32), gateways and TLS (1: count,
 * and 0x80 with a pin), the pin (32), the user's name and each gateway after its size (1, 2), checksum (8).
 */
#include "proto/crypto/link.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/error.h"

static const char scheme[] = "wardpost://enrol/";
#define SCHEME_SIZE (sizeof scheme - 1)
#define VERSION 1u
#define TLS_FLAG 0x80u
#define CHECKSUM_SIZE 8u
/* What fits into WP_LINK_SIZE_MAX as base64url. */
#define PACKED_SIZE_MAX ((WP_LINK_SIZE_MAX - SCHEME_SIZE - 1) / 4 * 3)

static void checksum(const uint8_t *packed, size_t size, uint8_t ret_sum[CHECKSUM_SIZE])
{
    uint8_t hash[32];
    crypto_generichash(hash, sizeof hash, packed, size, NULL, 0);
    memcpy(ret_sum, hash, CHECKSUM_SIZE);
}

bool wp_link_gateway_valid(const char *gateway)
{
    if (strnlen(gateway, WP_LINK_GATEWAY_SIZE) == WP_LINK_GATEWAY_SIZE) {
        return false;
    }
    const char *colon = strrchr(gateway, ':');
    if (!colon || colon == gateway || strspn(colon + 1, "0123456789") != strlen(colon + 1)) {
        return false;
    }
    for (const char *c = gateway; c < colon; c++) {
        if (*c <= ' ' || *c > '~' || *c == '/' || *c == '@') {
            return false;
        }
    }
    unsigned long port = strlen(colon + 1) <= 5 ? strtoul(colon + 1, NULL, 10) : 0;
    return port > 0 && port <= UINT16_MAX;
}

static bool link_valid(const struct wp_enrol_link *link)
{
    bool valid = wp_address_valid(link->user) && link->gateway_count > 0 &&
                 link->gateway_count <= WP_LINK_GATEWAYS_MAX;
    for (unsigned i = 0; valid && i < link->gateway_count; i++) {
        valid = wp_link_gateway_valid(link->gateways[i]);
    }
    return valid;
}

static uint8_t *put(uint8_t *out, const void *data, size_t size)
{
    memcpy(out, data, size);
    return out + size;
}

int wp_enrol_link_write(const struct wp_enrol_link *link, char ret_text[WP_LINK_SIZE_MAX])
{
    uint8_t packed[1 + 8 + WP_GRANT_CODE_SIZE + WP_KEY_SIZE + 1 + 32 + 1 + WP_NAME_SIZE_MAX +
                   WP_LINK_GATEWAYS_MAX * (2 + sizeof link->gateways[0]) + CHECKSUM_SIZE];
    if (!link_valid(link)) {
        return WP_E_INVALID;
    }
    uint8_t *end = packed;
    *end++ = VERSION;
    wp_put_u64le(end, link->cluster_id);
    end = put(end + 8, link->code, sizeof link->code);
    end = put(end, link->root_key, sizeof link->root_key);
    *end++ = (uint8_t)(link->gateway_count | (link->tls ? TLS_FLAG : 0));
    end = put(end, link->tls_pin, link->tls ? sizeof link->tls_pin : 0);
    *end++ = (uint8_t)strlen(link->user);
    end = put(end, link->user, strlen(link->user));
    for (unsigned i = 0; i < link->gateway_count; i++) {
        size_t size = strlen(link->gateways[i]);
        *end++ = (uint8_t)size;
        *end++ = (uint8_t)(size >> 8);
        end = put(end, link->gateways[i], size);
    }
    checksum(packed, (size_t)(end - packed), end);
    size_t size = (size_t)(end - packed) + CHECKSUM_SIZE;
    if (size <= PACKED_SIZE_MAX) {
        memcpy(ret_text, scheme, SCHEME_SIZE);
        sodium_bin2base64(ret_text + SCHEME_SIZE, WP_LINK_SIZE_MAX - SCHEME_SIZE, packed, size,
            sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    }
    sodium_memzero(packed, sizeof packed);
    return size <= PACKED_SIZE_MAX ? WP_OK : WP_E_TOO_LARGE;
}

/* Takes `size` bytes off the front; NULL when there are fewer. */
static const uint8_t *take(struct wp_slice *rest, size_t size)
{
    const uint8_t *data = rest->data;
    if (size > rest->size) {
        return NULL;
    }
    *rest = wp_slice(data + size, rest->size - size);
    return data;
}

static bool take_into(struct wp_slice *rest, void *ret_data, size_t size)
{
    const uint8_t *data = take(rest, size);
    if (data) {
        memcpy(ret_data, data, size);
    }
    return data != NULL;
}

/* A text of at most `capacity` - 1 bytes after its size, which has `width` bytes. */
static bool take_text(struct wp_slice *rest, unsigned width, char *ret_text, size_t capacity)
{
    uint8_t head[2] = {0};
    if (!take_into(rest, head, width)) {
        return false;
    }
    size_t size = head[0] | (size_t)head[1] << 8;
    if (size >= capacity || !take_into(rest, ret_text, size)) {
        return false;
    }
    ret_text[size] = '\0';
    return strlen(ret_text) == size;
}

static bool packed_read(struct wp_slice rest, struct wp_enrol_link *link)
{
    uint8_t sum[CHECKSUM_SIZE];
    uint8_t version = 0;
    uint8_t flags = 0;
    if (rest.size < CHECKSUM_SIZE) {
        return false;
    }
    rest.size -= CHECKSUM_SIZE;
    checksum(rest.data, rest.size, sum);
    if (memcmp(sum, rest.data + rest.size, sizeof sum) != 0 || !take_into(&rest, &version, 1) ||
        version != VERSION || !take_into(&rest, &link->cluster_id, sizeof link->cluster_id) ||
        !take_into(&rest, link->code, sizeof link->code) ||
        !take_into(&rest, link->root_key, sizeof link->root_key) || !take_into(&rest, &flags, 1)) {
        return false;
    }
    link->tls = (flags & TLS_FLAG) != 0;
    link->gateway_count = flags & ~TLS_FLAG;
    bool whole = link->gateway_count <= WP_LINK_GATEWAYS_MAX &&
                 take_into(&rest, link->tls_pin, link->tls ? sizeof link->tls_pin : 0) &&
                 take_text(&rest, 1, link->user, sizeof link->user);
    for (unsigned i = 0; whole && i < link->gateway_count; i++) {
        whole = take_text(&rest, 2, link->gateways[i], sizeof link->gateways[i]);
    }
    return whole && rest.size == 0 && link_valid(link);
}

/* Keeps only the characters that a link can contain. The checksum catches any that were wrongly dropped. */
static void link_characters_keep(const char *text, bool web, char *ret_kept)
{
    static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_:/";
    for (; *text; text++) {
        if (strchr(alphabet, *text) || (web && *text == '#')) {
            *ret_kept++ = *text;
        }
    }
    *ret_kept = '\0';
}

/* Returns where the next link begins, or NULL. The record of a web link is its fragment. */
static const char *link_next(const char *text, bool web, const char **ret_payload)
{
    if (!web) {
        const char *at = strcasestr(text, scheme);
        *ret_payload = at ? at + SCHEME_SIZE : NULL;
        return at;
    }
    const char *plain = strcasestr(text, "http://");
    const char *secure = strcasestr(text, "https://");
    const char *at = !plain || (secure && secure < plain) ? secure : plain;
    const char *mark = at ? strchr(at, '#') : NULL;
    *ret_payload = mark ? mark + 1 : NULL;
    return mark ? at : NULL;
}

/* Finds the record. Mail programs repeat a link as "text<target>"; all copies must be equal. */
static const char *payload_find(const char *text, bool web, size_t *ret_size)
{
    const char *first = NULL;
    const char *next = NULL;
    for (const char *at = link_next(text, web, &next); at;) {
        const char *payload = next;
        at = link_next(payload, web, &next);
        size_t size = at ? (size_t)(at - payload) : strlen(payload);
        while (size > 0 && (payload[size - 1] == '/' || payload[size - 1] == ':')) {
            size--;
        }
        if (first && (size != *ret_size || memcmp(first, payload, size) != 0)) {
            return NULL;
        }
        first = payload;
        *ret_size = size;
    }
    return first;
}

int wp_enrol_link_read(const char *text, struct wp_enrol_link *ret_link)
{
    char kept[WP_LINK_PASTED_SIZE_MAX];
    if (strnlen(text, sizeof kept) == sizeof kept) {
        return WP_E_MALFORMED;
    }
    link_characters_keep(text, false, kept);
    bool web = !strcasestr(kept, scheme);
    if (web) {
        link_characters_keep(text, true, kept);
    }
    uint8_t packed[PACKED_SIZE_MAX];
    size_t size = 0, packed_size;
    struct wp_enrol_link link = {0};
    const char *payload = payload_find(kept, web, &size);
    bool whole = payload &&
                 sodium_base642bin(packed, sizeof packed, payload, size, NULL, &packed_size, NULL,
                     sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0 &&
                 packed_read(wp_slice(packed, packed_size), &link);
    sodium_memzero(kept, sizeof kept);
    if (whole) {
        *ret_link = link;
    }
    sodium_memzero(packed, sizeof packed);
    sodium_memzero(&link, sizeof link);
    return whole ? WP_OK : WP_E_MALFORMED;
}
