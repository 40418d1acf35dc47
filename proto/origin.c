#include "proto/origin.h"

#include <stdint.h>
#include <strings.h>

#define LETTERS_AND_DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define SEPARATORS ", \t\r\n"

struct origin {
    struct wp_slice scheme, host;
    struct wp_slice port; /* empty for the scheme's default */
};

static bool equal_folded(struct wp_slice a, struct wp_slice b)
{
    return a.size == b.size &&
           (a.size == 0 || strncasecmp((const char *)a.data, (const char *)b.data, a.size) == 0);
}

static bool is_word(struct wp_slice text, const char *word)
{
    return equal_folded(text, wp_slice(word, strlen(word)));
}

static struct wp_slice take(struct wp_slice *rest, size_t size)
{
    struct wp_slice taken = wp_slice(rest->data, size);
    *rest = wp_slice(rest->data + size, rest->size - size);
    return taken;
}

/* Removes and returns the longest prefix that consists of `characters`. */
static struct wp_slice take_span(struct wp_slice *rest, const char *characters)
{
    size_t size = 0;
    while (size < rest->size && rest->data[size] != 0 && strchr(characters, rest->data[size])) {
        size++;
    }
    return take(rest, size);
}

static bool skip(struct wp_slice *rest, const char *prefix)
{
    size_t size = strlen(prefix);
    bool found = rest->size >= size && memcmp(rest->data, prefix, size) == 0;
    take(rest, found ? size : 0);
    return found;
}

/* Parses "host", "[IPv6 address]", or either with ":port". */
static bool authority_parse(struct wp_slice rest, struct origin *origin)
{
    bool bracketed = skip(&rest, "[");
    origin->host = take_span(&rest, bracketed ? "0123456789abcdefABCDEF:." : LETTERS_AND_DIGITS "-._");
    if (origin->host.size == 0 || (bracketed && !skip(&rest, "]"))) {
        return false;
    }
    origin->port = take_span(&rest, skip(&rest, ":") ? "0123456789" : "");
    skip(&rest, "/");
    return rest.size == 0;
}

static bool origin_parse(struct wp_slice rest, struct origin *origin)
{
    origin->scheme = take_span(&rest, LETTERS_AND_DIGITS "+-.");
    if (origin->scheme.size == 0 || !skip(&rest, "://") || !authority_parse(rest, origin)) {
        return false;
    }
    if ((is_word(origin->scheme, "https") && is_word(origin->port, "443")) ||
        (is_word(origin->scheme, "http") && is_word(origin->port, "80"))) {
        origin->port.size = 0;
    }
    return true;
}

struct wp_slice wp_origin_list_next(const char **list)
{
    const char *entry = *list + strspn(*list, SEPARATORS);
    size_t size = strcspn(entry, SEPARATORS);
    *list = entry + size;
    return wp_slice(entry, size);
}

struct wp_slice wp_origin_find_invalid(const char *list)
{
    struct origin origin;
    struct wp_slice entry = wp_origin_list_next(&list);
    while (entry.size > 0 && origin_parse(entry, &origin)) {
        entry = wp_origin_list_next(&list);
    }
    return entry;
}

struct wp_slice wp_origin_of_secure_url(struct wp_slice url, const char *scheme)
{
    const struct wp_slice none = {0};
    struct wp_slice rest = url;
    if (!skip(&rest, scheme)) {
        return none;
    }
    bool tls = skip(&rest, "s");
    struct wp_slice host = skip(&rest, "://") ? take_span(&rest, LETTERS_AND_DIGITS "-.") : none;
    if (host.size == 0 || (!tls && !is_word(host, "localhost") && !is_word(host, "127.0.0.1"))) {
        return none;
    }
    if (skip(&rest, ":")) {
        struct wp_slice digits = take_span(&rest, "0123456789");
        uint32_t port = 0;
        for (size_t i = 0; i < digits.size && port <= UINT16_MAX; i++) {
            port = port * 10 + (uint32_t)(digits.data[i] - '0');
        }
        if (port == 0 || port > UINT16_MAX) {
            return none;
        }
    }
    struct wp_slice origin = wp_slice(url.data, url.size - rest.size);
    take_span(&rest, skip(&rest, "/") ? LETTERS_AND_DIGITS "-._~%/" : "");
    return rest.size == 0 ? origin : none;
}

/* Anyone on the network can forge a page that is served without TLS. No such page can come from the gateway's
 * TLS port, so that origin is a library's, not a browser's. */
static bool is_protected(const struct origin *origin, struct wp_slice tls_port)
{
    if (is_word(origin->scheme, "https") || is_word(origin->scheme, "wss")) {
        return true;
    }
    return is_word(origin->scheme, "http") &&
           equal_folded(origin->port.size > 0 ? origin->port : wp_slice("80", 2),
               tls_port.size > 0 ? tls_port : wp_slice("443", 3));
}

bool wp_origin_allowed(struct wp_slice origin, struct wp_slice host, const char *list)
{
    struct origin given, other;
    if (!origin_parse(origin, &given)) {
        /* Eclipse Paho omits the brackets of an IPv6 address in both headers. */
        return skip(&origin, "https://") && host.size > 0 && equal_folded(origin, host);
    }
    if (authority_parse(host, &other) && equal_folded(given.host, other.host) &&
        is_protected(&given, other.port)) {
        return true;
    }
    for (struct wp_slice entry = wp_origin_list_next(&list); entry.size > 0;
        entry = wp_origin_list_next(&list)) {
        if (origin_parse(entry, &other) && equal_folded(given.scheme, other.scheme) &&
            equal_folded(given.host, other.host) && equal_folded(given.port, other.port)) {
            return true;
        }
    }
    return false;
}
