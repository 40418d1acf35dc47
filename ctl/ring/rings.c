/* The requests that read ring targets. */
#include "ctl/ring/rings.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/json.h"
#include "base/try.h"

#define PATH_SIZE (64U + WP_ADDRESS_SIZE)

/* Only an address's first character can need an escape. */
static void address_append(char path[PATH_SIZE], const char *address)
{
    size_t used = strlen(path);
    WP_ASSERT(used + 2 + strlen(address) < PATH_SIZE);
    if (address[0]) {
        snprintf(path + used, PATH_SIZE - used, "%%%02x%s", (unsigned char)address[0], address + 1);
    }
}

[[nodiscard]] static int shard_read(
    struct ctl_access *access, json_int_t shard, json_t *rows, json_int_t *ret_shard_count)
{
    char after[WP_ADDRESS_SIZE] = "";
    do {
        char path[PATH_SIZE];
        json_t *page = NULL;
        snprintf(path, sizeof path, "/v1/shards/%lld/rings?after=", (long long)shard);
        address_append(path, after);
        WP_TRY(ctl_call(access, "GET", path, NULL, &page));
        const json_t *found = json_object_get(page, "rings");
        for (size_t i = 0; i < json_array_size(found); i++) {
            json_t *row = json_array_get(found, i);
            json_object_set(rows, wp_json_string(row, "address"), row);
        }
        snprintf(after, sizeof after, "%s", wp_json_text(page, "next"));
        *ret_shard_count = wp_json_number(page, "shard_count");
        json_decref(page);
    } while (after[0]);
    return CTL_OK;
}

int ctl_rings_get(struct ctl_access *access, json_t **ret_rows)
{
    *ret_rows = json_object();
    for (json_int_t shard = 1, count = 1; shard <= count; shard++) {
        WP_TRY(shard_read(access, shard, *ret_rows, &count));
    }
    return CTL_OK;
}

int ctl_ring_get(struct ctl_access *access, const char *address, json_t **ret_row)
{
    char path[PATH_SIZE] = "/v1/rings?search=";
    json_t *page = NULL;
    address_append(path, address);
    WP_TRY(wp_operator_call(access->op, "GET", path, NULL, &page, access->text, sizeof access->text));
    *ret_row = json_incref(json_array_get(json_object_get(page, "rings"), 0));
    if (!*ret_row) {
        *ret_row = json_pack("{s:s, s:n, s:n}", "address", address, "call", "text");
    }
    json_decref(page);
    return WP_OK;
}

const char *ctl_ring_target_of(const json_t *row, Wp__RingChannel channel)
{
    const char *target = wp_json_string(json_object_get(row, wp_ring_channel_word(channel)), "target");
    return target ? target : "";
}

bool ctl_ring_exists(struct ctl_access *access, const char *address)
{
    json_t *row = NULL;
    bool exists = ctl_ring_get(access, address, &row) == WP_OK &&
                  (ctl_ring_target_of(row, WP_RING_CALL)[0] || ctl_ring_target_of(row, WP_RING_TEXT)[0]);
    json_decref(row);
    return exists;
}
