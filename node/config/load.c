/* 1. A configuration that is handed out has every text set (never NULL) and every number inside its
 *    range.
 * 2. All its memory came from malloc: libcyaml's default allocator and our defaults agree, and
 *    libcyaml frees both. */
#include "node/config/load.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

#include "base/error.h"
#include "base/input.h"
#include "base/log.h"
#include "node/config/values.h"
#include "node/fabric/certificate.h"
#include "proto/address.h"

static const cyaml_config_t cyaml_settings = {
    .log_fn = NULL, .mem_fn = cyaml_mem, .log_level = CYAML_LOG_ERROR};

/* Writes the default of a row into its member. */
static int default_set(const struct wp_config_row *row, void *config)
{
    void *member = (char *)config + row->offset;
    uint64_t number = 0;
    switch (row->type) {
    case WP_CONFIG_TEXT: {
        char *text = strdup(row->default_text);
        memcpy(member, &text, sizeof text);
        return text ? WP_OK : WP_E_NOMEM;
    }
    case WP_CONFIG_U32:
        wp_config_number_parse(row->default_text, &number);
        memcpy(member, &(uint32_t){(uint32_t)number}, sizeof(uint32_t));
        return WP_OK;
    case WP_CONFIG_U64:
        wp_config_number_parse(row->default_text, &number);
        memcpy(member, &number, sizeof number);
        return WP_OK;
    case WP_CONFIG_BOOL:
        return wp_config_bool_parse(row->default_text, member) ? WP_OK : WP_E_CONFIG;
    default:
        return WP_OK; /* an absent list is empty */
    }
}

static int defaults_set(const struct wp_config_kind *kind, const struct wp_config_guard *guard, void *config)
{
    int error = WP_OK;
    for (size_t i = 0; i < kind->row_count && !error; i++) {
        if (guard->lines[i] == 0) {
            error = default_set(&kind->rows[i], config);
        }
    }
    return error;
}

int wp_config_item_defaults_set(const struct wp_config_row *item_rows, size_t count, void *item)
{
    for (const struct wp_config_row *row = item_rows; row < item_rows + count; row++) {
        void *member = (char *)item + row->offset;
        if (row->type == WP_CONFIG_U32 && *(uint32_t *)member == 0) {
            *(uint32_t *)member = (uint32_t)strtoul(row->default_text, NULL, 10);
        } else if (row->type == WP_CONFIG_TEXT && !*(char **)member) {
            *(char **)member = strdup(row->default_text);
            if (!*(char **)member) {
                return WP_E_NOMEM;
            }
        }
    }
    return WP_OK;
}

int wp_config_parse(const struct wp_config_kind *kind, const char *content, size_t size, const char *name,
    void **ret_config, char *ret_text, size_t text_size)
{
    struct wp_config_values values = {.rows = kind->rows, .row_count = kind->row_count};
    struct wp_config_guard guard = {.name = name,
        .rows = kind->rows,
        .row_count = kind->row_count,
        .text = ret_text,
        .text_size = text_size,
        .values = kind->free_form ? &values : NULL};
    int error = wp_config_guard_run(&guard, content, size);
    char *canonical = !error && kind->free_form ? wp_config_values_format(&values, "") : NULL;
    wp_config_values_free(&values);
    if (error || (kind->free_form && !canonical)) {
        return error ? error : WP_E_NOMEM;
    }
    void *config = NULL;
    cyaml_err_t refusal = cyaml_load_data((const uint8_t *)(canonical ? canonical : content),
        canonical ? strlen(canonical) : size, &cyaml_settings, kind->schema, &config, NULL);
    free(canonical);
    if (refusal != CYAML_OK || !config) {
        wp_config_guard_fail(&guard, 1, "cannot be loaded: %s", cyaml_strerror(refusal));
        return refusal == CYAML_ERR_OOM ? WP_E_NOMEM : WP_E_CONFIG;
    }
    error = defaults_set(kind, &guard, config);
    error = error ? error : kind->check(&guard, config);
    if (error) {
        wp_config_free(kind, &config);
        return error;
    }
    *ret_config = config;
    return WP_OK;
}

int wp_config_read(const char *path, struct wp_input *ret_content, char *ret_text, size_t text_size)
{
    int error = wp_input_read(path, WP_CONFIG_SIZE_MAX, ret_content);
    if (error == WP_E_TOO_LARGE) {
        snprintf(
            ret_text, text_size, "%s:1: the file is larger than %u KiB", path, WP_CONFIG_SIZE_MAX / 1024);
        return WP_E_CONFIG;
    }
    if (error == WP_E_MALFORMED) {
        snprintf(ret_text, text_size, "%s:1: not valid YAML: invalid UTF-16; save the file as UTF-8", path);
        return WP_E_CONFIG;
    }
    if (error) {
        snprintf(ret_text, text_size, "cannot read configuration \"%s\": %s", path, strerror(errno));
        return error == WP_E_NOMEM ? error : WP_E_NOT_FOUND;
    }
    return WP_OK;
}

int wp_config_load(
    const struct wp_config_kind *kind, const char *path, void **ret_config, char *ret_text, size_t text_size)
{
    struct wp_input content;
    int error = wp_config_read(path, &content, ret_text, text_size);
    if (error) {
        return error;
    }
    error = wp_config_parse(kind, content.text, content.size, path, ret_config, ret_text, text_size);
    wp_input_free(&content);
    return error;
}

void wp_config_free(const struct wp_config_kind *kind, void **config)
{
    void *taken = *config;
    *config = NULL;
    if (taken) {
        cyaml_free(&cyaml_settings, kind->schema, taken, 0);
    }
}

int wp_config_check_name(struct wp_config_guard *guard, unsigned line, const char *key, const char *value)
{
    return wp_address_valid(value)
               ? WP_OK
               : wp_config_guard_fail(guard, line,
                     "\"%s\" may hold a to z, 0 to 9, dot, dash and underscore, not \"%s\"", key, value);
}

int wp_config_check_key(struct wp_config_guard *guard, unsigned line, struct wp_config_peer *peer)
{
    if (!peer->key == !peer->certificate) {
        return wp_config_guard_fail(
            guard, line, "\"%s\" needs exactly one of \"certificate\" and \"key\"", peer->node);
    }
    if (peer->certificate) {
        char key[WP_KEY_TEXT_SIZE], text[512];
        if (wp_zcert_load_public(peer->certificate, key, text, sizeof text) != WP_OK) {
            return wp_config_guard_fail(guard, line, "%s", text);
        }
        peer->key = strdup(key);
        return peer->key ? WP_OK : WP_E_NOMEM;
    }
    const char *value = peer->key;
    uint8_t raw[32];
    /* zmq_z85_decode prints nothing and reads exactly the 40 characters that the guard made sure of. */
    return strlen(value) == WP_KEY_TEXT_SIZE - 1 && zmq_z85_decode(raw, value)
               ? WP_OK
               : wp_config_guard_fail(guard, line,
                     "\"key\" is no public CURVE key: take the \"public:\" line of the peer's key file");
}

int wp_config_check_cluster(struct wp_config_guard *guard, unsigned line, const char *key, const char *value)
{
    return strlen(value) == 16 && strspn(value, "0123456789abcdef") == 16
               ? WP_OK
               : wp_config_guard_fail(
                     guard, line, "\"%s\" must be 16 hex digits in lower case, not \"%s\"", key, value);
}

int wp_config_check_log_level(struct wp_config_guard *guard, const char *value)
{
    enum wp_log_level level;
    return wp_log_level_parse(value, &level) == WP_OK
               ? WP_OK
               : wp_config_guard_fail(guard, wp_config_guard_line(guard, "", "log_level"),
                     "\"log_level\" must be debug, info, warn or error, not \"%s\"", value);
}

int wp_config_host_family(const char *host)
{
    struct in6_addr address;
    if (inet_pton(AF_INET, host, &address) == 1) {
        return AF_INET;
    }
    return inet_pton(AF_INET6, host, &address) == 1 ? AF_INET6 : AF_UNSPEC;
}

bool wp_config_host_valid(const char *host)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    /* Digits and dots alone are a mistyped address. */
    bool name = !host[strspn(host, allowed)] && host[strspn(host, "0123456789.")] && !strchr(".-", host[0]) &&
                !strstr(host, "..");
    return name || wp_config_host_family(host) != AF_UNSPEC;
}

bool wp_config_endpoint_valid(const char *endpoint)
{
    char host[128];
    uint32_t port;
    return strncmp(endpoint, "tcp://", 6) == 0 &&
           wp_config_address_split(endpoint + 6, host, sizeof host, &port) && port != 0 &&
           wp_config_host_valid(host) && (endpoint[6] != '[' || wp_config_host_family(host) != AF_UNSPEC);
}

int wp_config_check_routers(
    struct wp_config_guard *guard, const char *section, struct wp_config_peer *routers, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct wp_config_peer *router = &routers[i];
        unsigned line = wp_config_guard_item_line(guard, section, "routers", i);
        int error = wp_config_check_name(guard, line, "node", router->node);
        error = error ? error : wp_config_check_key(guard, line, router);
        if (error) {
            return error;
        }
        if (!wp_config_endpoint_valid(router->endpoint)) {
            return wp_config_guard_fail(guard, line,
                "\"endpoint\" must be tcp://HOST:PORT or tcp://[IPV6]:PORT, not \"%s\"",
                router->endpoint);
        }
        for (uint32_t j = 0; j < i; j++) {
            unsigned first = wp_config_guard_item_line(guard, section, "routers", j);
            if (strcmp(routers[j].node, router->node) == 0) {
                return wp_config_guard_fail(
                    guard, line, "router \"%s\" stands twice; first in line %u", router->node, first);
            }
            if (strcmp(routers[j].key, router->key) == 0) {
                return wp_config_guard_fail(guard, line,
                    "the key of \"%s\" is also that of \"%s\" in line %u: each node has its own",
                    router->node, routers[j].node, first);
            }
        }
    }
    return WP_OK;
}

bool wp_config_address_split(const char *text, char *ret_host, size_t host_size, uint32_t *ret_port)
{
    const char *colon = strrchr(text, ':');
    uint64_t port;
    if (!colon || colon == text || !wp_config_number_parse(colon + 1, &port) || port > 65535) {
        return false;
    }
    size_t size = (size_t)(colon - text);
    if (text[0] == '[' && size > 2 && text[size - 1] == ']') {
        text++;
        size -= 2;
    } else if (memchr(text, ':', size)) {
        return false; /* IPv6 without brackets */
    }
    if (size >= host_size) {
        return false;
    }
    memcpy(ret_host, text, size);
    ret_host[size] = '\0';
    *ret_port = (uint32_t)port;
    return true;
}

bool wp_config_host_loopback(const char *host)
{
    struct in_addr v4;
    struct in6_addr v6;
    if (inet_pton(AF_INET, host, &v4) == 1) {
        return ntohl(v4.s_addr) >> 24 == 127;
    }
    return strcmp(host, "localhost") == 0 ||
           (inet_pton(AF_INET6, host, &v6) == 1 && IN6_IS_ADDR_LOOPBACK(&v6));
}

int wp_config_check_management(struct wp_config_guard *guard, const char *address, bool allow_remote)
{
    char host[64];
    uint32_t port;
    if (address[0] == '\0' || (wp_config_address_split(address, host, sizeof host, &port) &&
                                  strcmp(host, "localhost") != 0 && wp_config_host_loopback(host))) {
        return WP_OK;
    }
    unsigned line = wp_config_guard_line(guard, "management", "address");
    if (allow_remote) {
        struct in6_addr parsed;
        bool numeric = wp_config_address_split(address, host, sizeof host, &port) &&
                       inet_pton(address[0] == '[' ? AF_INET6 : AF_INET, host, &parsed) == 1;
        return numeric ? WP_OK
                       : wp_config_guard_fail(
                             guard, line, "\"address\" must be IPV4:PORT or [IPV6]:PORT, not \"%s\"", address);
    }
    return wp_config_guard_fail(guard, line,
        "\"address\" must be 127.x.y.z:PORT or [::1]:PORT, not \"%s\": management is served on this machine "
        "only, unless management.allow_remote is true",
        address);
}
