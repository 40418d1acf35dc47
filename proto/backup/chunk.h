/* What routers contribute to a backup (layout.h): a manifest, then the rows of groups 0 to shard_count in
 * chunks. Each chunk is authenticated, with the manifest, by a key derived from the cluster key. Pure. */
#ifndef WP_PROTO_BACKUP_CHUNK_H
#define WP_PROTO_BACKUP_CHUNK_H

#include "base/buffer.h"
#include "base/bytes.h"

#define WP_BACKUP_KEY_SIZE 32u
#define WP_BACKUP_MAC_SIZE 32u
#define WP_BACKUP_MANIFEST_SIZE 56u
#define WP_BACKUP_CHUNK_SIZE_MAX (1u << 20)
#define WP_BACKUP_ROW_KEY_SIZE_MAX 512u
#define WP_BACKUP_TAG_OFFSET 4u /* A row's key starts with its group (u32be) and its tag. */

struct wp_backup_manifest {
    uint32_t level; /* The cluster's feature level. */
    uint32_t shard_count;
    uint64_t cluster_id;
    uint64_t time_ms; /* When the backup began. Everything committed before then is in it. */
    uint8_t key_check[16];
    uint8_t id[16]; /* Random, so that chunks of two backups cannot be mixed. */
};

void wp_backup_manifest_encode(
    const struct wp_backup_manifest *manifest, uint8_t out[WP_BACKUP_MANIFEST_SIZE]);
struct wp_backup_manifest wp_backup_manifest_decode(const uint8_t data[WP_BACKUP_MANIFEST_SIZE]);

struct wp_backup_chunk {
    uint32_t group;
    uint32_t number;      /* From 0 in each group. Every group has at least one chunk. */
    uint64_t index, term; /* The applied position of the group's view. */
    bool last;            /* Of its group. */
    struct wp_slice rows; /* May be empty. */
};

/* Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_backup_row_append(struct wp_buffer *rows, struct wp_slice key, struct wp_slice value);
/* Removes the first row from `rows`. Returns false if no whole row is left. */
bool wp_backup_row_next(struct wp_slice *rows, struct wp_slice *ret_key, struct wp_slice *ret_value);

/* The MAC of `data` as a part of this backup. */
void wp_backup_mac(const uint8_t key[WP_BACKUP_KEY_SIZE], const struct wp_backup_manifest *manifest,
    struct wp_slice data, uint8_t out[WP_BACKUP_MAC_SIZE]);
/* Appends the chunk with its MAC. Returns WP_OK, WP_E_TOO_LARGE or WP_E_NOMEM. */
[[nodiscard]] int wp_backup_chunk_encode(const uint8_t key[WP_BACKUP_KEY_SIZE],
    const struct wp_backup_manifest *manifest, const struct wp_backup_chunk *chunk, struct wp_buffer *out);

/* The tags whose rows are counted for people. */
enum wp_backup_tag {
    WP_BACKUP_TAG_USER = 2,
    WP_BACKUP_TAG_DEVICE = 3,
    WP_BACKUP_TAG_TEAM = 12,
    WP_BACKUP_TAG_AUDIT = 22,
};

/* Validates the chunks of one backup in order. Set `manifest` and zero the rest. */
struct wp_backup_scan {
    struct wp_backup_manifest manifest;
    uint32_t group, number; /* The chunk that must come next. */
    uint64_t index, term;
    uint64_t rows_by_tag[UINT8_MAX + 1]; /* Of all shards. */
    size_t key_size;
    uint8_t key[WP_BACKUP_ROW_KEY_SIZE_MAX]; /* The last one. */
};

/* Decodes the next chunk, whose rows are borrowed from `data`, belong to its group and ascend strictly. The
 * MAC is checked unless `key` is NULL. Returns WP_OK, WP_E_UNTRUSTED or WP_E_CORRUPT; errors are final. */
[[nodiscard]] int wp_backup_scan_next(
    struct wp_backup_scan *scan, const uint8_t *key, struct wp_slice data, struct wp_backup_chunk *ret_chunk);

static inline bool wp_backup_scan_done(const struct wp_backup_scan *scan)
{
    return scan->group > scan->manifest.shard_count;
}

#endif
