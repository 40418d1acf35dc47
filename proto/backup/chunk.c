/* Encoding and validation of a backup's manifest, chunks and rows. */
#include "proto/backup/chunk.h"

#include <sodium.h>

#define CHUNK_HEAD_SIZE 25u
#define ROW_HEAD_SIZE 8u

void wp_backup_manifest_encode(
    const struct wp_backup_manifest *manifest, uint8_t out[WP_BACKUP_MANIFEST_SIZE])
{
    wp_put_u32le(out, manifest->level);
    wp_put_u32le(out + 4, manifest->shard_count);
    wp_put_u64le(out + 8, manifest->cluster_id);
    wp_put_u64le(out + 16, manifest->time_ms);
    memcpy(out + 24, manifest->key_check, sizeof manifest->key_check);
    memcpy(out + 40, manifest->id, sizeof manifest->id);
}

struct wp_backup_manifest wp_backup_manifest_decode(const uint8_t data[WP_BACKUP_MANIFEST_SIZE])
{
    struct wp_backup_manifest manifest = {.level = wp_get_u32le(data),
        .shard_count = wp_get_u32le(data + 4),
        .cluster_id = wp_get_u64le(data + 8),
        .time_ms = wp_get_u64le(data + 16)};
    memcpy(manifest.key_check, data + 24, sizeof manifest.key_check);
    memcpy(manifest.id, data + 40, sizeof manifest.id);
    return manifest;
}

int wp_backup_row_append(struct wp_buffer *rows, struct wp_slice key, struct wp_slice value)
{
    uint8_t head[ROW_HEAD_SIZE];
    wp_put_u32le(head, (uint32_t)key.size);
    wp_put_u32le(head + 4, (uint32_t)value.size);
    int error = wp_buffer_append(rows, head, sizeof head);
    error = error ? error : wp_buffer_append(rows, key.data, key.size);
    return error ? error : wp_buffer_append(rows, value.data, value.size);
}

bool wp_backup_row_next(struct wp_slice *rows, struct wp_slice *ret_key, struct wp_slice *ret_value)
{
    if (rows->size < ROW_HEAD_SIZE) {
        return false;
    }
    uint64_t key_size = wp_get_u32le(rows->data), value_size = wp_get_u32le(rows->data + 4);
    uint64_t size = ROW_HEAD_SIZE + key_size + value_size;
    if (size > rows->size) {
        return false;
    }
    *ret_key = wp_slice(rows->data + ROW_HEAD_SIZE, key_size);
    *ret_value = wp_slice(ret_key->data + key_size, value_size);
    *rows = wp_slice(rows->data + size, rows->size - size);
    return true;
}

void wp_backup_mac(const uint8_t key[WP_BACKUP_KEY_SIZE], const struct wp_backup_manifest *manifest,
    struct wp_slice data, uint8_t out[WP_BACKUP_MAC_SIZE])
{
    uint8_t encoded[WP_BACKUP_MANIFEST_SIZE];
    crypto_generichash_state state;
    wp_backup_manifest_encode(manifest, encoded);
    crypto_generichash_init(&state, key, WP_BACKUP_KEY_SIZE, WP_BACKUP_MAC_SIZE);
    crypto_generichash_update(&state, encoded, sizeof encoded);
    crypto_generichash_update(&state, data.data, data.size);
    crypto_generichash_final(&state, out, WP_BACKUP_MAC_SIZE);
}

int wp_backup_chunk_encode(const uint8_t key[WP_BACKUP_KEY_SIZE], const struct wp_backup_manifest *manifest,
    const struct wp_backup_chunk *chunk, struct wp_buffer *out)
{
    size_t size = CHUNK_HEAD_SIZE + chunk->rows.size;
    if (size + WP_BACKUP_MAC_SIZE > WP_BACKUP_CHUNK_SIZE_MAX) {
        return WP_E_TOO_LARGE;
    }
    uint8_t *data = wp_buffer_reserve(out, size + WP_BACKUP_MAC_SIZE);
    if (!data) {
        return WP_E_NOMEM;
    }
    wp_put_u32le(data, chunk->group);
    wp_put_u32le(data + 4, chunk->number);
    wp_put_u64le(data + 8, chunk->index);
    wp_put_u64le(data + 16, chunk->term);
    data[24] = chunk->last;
    if (chunk->rows.size > 0) {
        memcpy(data + CHUNK_HEAD_SIZE, chunk->rows.data, chunk->rows.size);
    }
    wp_backup_mac(key, manifest, wp_slice(data, size), data + size);
    out->size += size + WP_BACKUP_MAC_SIZE;
    return WP_OK;
}

static bool rows_scan(struct wp_backup_scan *scan, struct wp_slice rows)
{
    struct wp_slice key, value;
    while (wp_backup_row_next(&rows, &key, &value)) {
        if (key.size <= WP_BACKUP_TAG_OFFSET || key.size > sizeof scan->key ||
            wp_get_u32be(key.data) != scan->group ||
            wp_slice_compare(key, wp_slice(scan->key, scan->key_size)) <= 0) {
            return false;
        }
        memcpy(scan->key, key.data, key.size);
        scan->key_size = key.size;
        scan->rows_by_tag[key.data[WP_BACKUP_TAG_OFFSET]] += scan->group > 0;
    }
    return rows.size == 0;
}

int wp_backup_scan_next(
    struct wp_backup_scan *scan, const uint8_t *key, struct wp_slice data, struct wp_backup_chunk *ret_chunk)
{
    if (data.size < CHUNK_HEAD_SIZE + WP_BACKUP_MAC_SIZE || data.size > WP_BACKUP_CHUNK_SIZE_MAX) {
        return WP_E_CORRUPT;
    }
    data.size -= WP_BACKUP_MAC_SIZE;
    if (key) {
        uint8_t mac[WP_BACKUP_MAC_SIZE];
        wp_backup_mac(key, &scan->manifest, data, mac);
        if (sodium_memcmp(mac, data.data + data.size, sizeof mac) != 0) {
            return WP_E_UNTRUSTED;
        }
    }
    const struct wp_backup_chunk chunk = {.group = wp_get_u32le(data.data),
        .number = wp_get_u32le(data.data + 4),
        .index = wp_get_u64le(data.data + 8),
        .term = wp_get_u64le(data.data + 16),
        .last = data.data[24] != 0,
        .rows = wp_slice(data.data + CHUNK_HEAD_SIZE, data.size - CHUNK_HEAD_SIZE)};
    bool expected = !wp_backup_scan_done(scan) && chunk.group == scan->group && chunk.number == scan->number;
    bool same_view = chunk.number == 0 || (chunk.index == scan->index && chunk.term == scan->term);
    if (!expected || !same_view || !rows_scan(scan, chunk.rows)) {
        return WP_E_CORRUPT;
    }
    scan->index = chunk.index;
    scan->term = chunk.term;
    scan->group += chunk.last;
    scan->number = chunk.last ? 0 : chunk.number + 1;
    *ret_chunk = chunk;
    return WP_OK;
}
