/* The text has no checksum. A damaged address or key only names a router that never answers, and the file is
 * written again as soon as the cluster's list differs from it. */
#include "gateway/upstream/router_list.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "node/config/config.h"

#define LIST_MEMBERS "{s:s, s:I, s:I, s:o}"
#define ROUTER_MEMBERS "{s:s, s:s, s:s}"
#define ID_TEXT_SIZE 17

static bool text_copy(char *to, size_t size, const char *from)
{
    return (size_t)snprintf(to, size, "%s", from) < size;
}

bool wp_router_list_add(struct wp_router_list *list, const char *node, const char *endpoint, const char *key)
{
    WP_ASSERT(list->count <= WP_ROUTER_LIST_MAX);
    struct wp_listed_router router = {0};
    if (list->count == WP_ROUTER_LIST_MAX || !wp_address_valid(node) || strlen(key) != WP_KEY_TEXT_SIZE - 1 ||
        !text_copy(router.node, sizeof router.node, node) || !text_copy(router.key, sizeof router.key, key) ||
        !text_copy(router.endpoint, sizeof router.endpoint, endpoint) ||
        !wp_config_endpoint_valid(endpoint)) {
        return false;
    }
    list->routers[list->count++] = router;
    return true;
}

bool wp_router_list_same(const struct wp_router_list *a, const struct wp_router_list *b)
{
    return a->epoch == b->epoch && a->count == b->count &&
           memcmp(a->routers, b->routers, a->count * sizeof a->routers[0]) == 0;
}

static void id_format(uint64_t cluster_id, char ret_text[ID_TEXT_SIZE])
{
    snprintf(ret_text, ID_TEXT_SIZE, "%016" PRIx64, cluster_id);
}

char *wp_router_list_format(const struct wp_router_list *list, uint64_t cluster_id)
{
    char id[ID_TEXT_SIZE];
    json_t *rows = json_array();
    for (uint32_t i = 0; i < list->count; i++) {
        const struct wp_listed_router *router = &list->routers[i];
        json_array_append_new(rows, json_pack(ROUTER_MEMBERS, "node", router->node, "endpoint",
                                        router->endpoint, "key", router->key));
    }
    bool complete = json_array_size(rows) == list->count;
    id_format(cluster_id, id);
    json_t *root = json_pack(LIST_MEMBERS, "cluster_id", id, "epoch", (json_int_t)list->epoch, "version",
        (json_int_t)list->version, "routers", rows);
    char *text = complete ? json_dumps(root, JSON_INDENT(2)) : NULL;
    json_decref(root);
    return text;
}

[[nodiscard]] static int root_read(json_t *root, uint64_t cluster_id, struct wp_router_list *list)
{
    char own_id[ID_TEXT_SIZE];
    const char *id;
    json_int_t epoch;
    json_int_t version;
    json_t *rows;
    if (json_unpack(
            root, LIST_MEMBERS, "cluster_id", &id, "epoch", &epoch, "version", &version, "routers", &rows) ||
        epoch < 0 || version < 0 || json_array_size(rows) == 0) {
        return WP_E_MALFORMED;
    }
    id_format(cluster_id, own_id);
    if (strcmp(id, own_id) != 0) {
        return WP_E_DENIED;
    }
    list->epoch = (uint64_t)epoch;
    list->version = (uint64_t)version;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *node;
        const char *endpoint;
        const char *key;
        if (json_unpack(
                json_array_get(rows, i), ROUTER_MEMBERS, "node", &node, "endpoint", &endpoint, "key", &key) ||
            !wp_router_list_add(list, node, endpoint, key)) {
            return WP_E_MALFORMED;
        }
    }
    return WP_OK;
}

int wp_router_list_parse(struct wp_slice text, uint64_t cluster_id, struct wp_router_list *ret_list)
{
    struct wp_router_list list = {0};
    json_t *root = json_loadb((const char *)text.data, text.size, 0, NULL);
    int error = root_read(root, cluster_id, &list);
    json_decref(root);
    if (!error) {
        *ret_list = list;
    }
    return error;
}
