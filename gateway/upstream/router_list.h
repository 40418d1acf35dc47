/* The routers of a cluster as a gateway remembers them, and the JSON text in which it saves them. Pure. */
#ifndef WP_GATEWAY_UPSTREAM_ROUTER_LIST_H
#define WP_GATEWAY_UPSTREAM_ROUTER_LIST_H

#include <stdint.h>

#include "base/bytes.h"
#include "proto/address.h"
#include "proto/frame.h"

#define WP_ROUTER_LIST_MAX 9U
#define WP_ROUTER_ENDPOINT_SIZE_MAX 128U

struct wp_router_list {
    uint64_t epoch;
    uint64_t version; /* Of the roster. */
    uint32_t count;
    struct wp_listed_router {
        char node[WP_NAME_SIZE_MAX + 1];
        char endpoint[WP_ROUTER_ENDPOINT_SIZE_MAX]; /* Of its first reactor. */
        char key[WP_KEY_TEXT_SIZE];
    } routers[WP_ROUTER_LIST_MAX];
};

/* Returns false, and adds nothing, if the list is full or a value is invalid. */
bool wp_router_list_add(struct wp_router_list *list, const char *node, const char *endpoint, const char *key);
/* Ignores the version, which changes at every start of a router. */
bool wp_router_list_same(const struct wp_router_list *a, const struct wp_router_list *b);

/* Returns text that the caller frees, or NULL when out of memory. */
char *wp_router_list_format(const struct wp_router_list *list, uint64_t cluster_id);
/* WP_OK, WP_E_MALFORMED, or WP_E_DENIED if the text is about another cluster. */
[[nodiscard]] int wp_router_list_parse(
    struct wp_slice text, uint64_t cluster_id, struct wp_router_list *ret_list);

#endif
