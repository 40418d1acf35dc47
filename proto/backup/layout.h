/* The layout of a backup file, private to its reader and writer.
 *
 *     file := header checksum frame*      frame := size:u32le ~size:u32le chunk[size] checksum
 *
 * An empty frame ends the file. Each checksum also covers the one before it, and needs no key.
 *
 * Integers are little-endian, and the sizes in parentheses are in bytes.
 *
 *     header    "WPBACKUP", version 1 (4), manifest (56); then, or zeroes without encryption: public key
 *               (32), sealed stream key (80), stream header (24)
 *     manifest  feature level (4), shard count (4), cluster ID (8), Unix time in ms (8), check value of the
 *               cluster key (16), random ID (16)
 *     chunk     at most 1 MiB: group (4), number in the group (4), applied index (8) and term (8), whether
 *               it is the group's last (1), rows, MAC. Group 0 is the meta group
 *     row       key size (4), value size (4), key, value; as stored, in key order
 *     checksum  BLAKE2b-128 of the previous checksum (at first zeroes) and the header or chunk as written
 *     MAC       BLAKE2b-256 of the manifest and the chunk, with a key derived from cluster.key (crypto_kdf,
 *               ID 6, context "wpbackup")
 *
 * In an encrypted file, each chunk is a message of libsodium's crypto_secretstream_xchacha20poly1305, whose
 * key is sealed with crypto_box_seal. The manifest is not encrypted. */
#ifndef WP_PROTO_BACKUP_LAYOUT_H
#define WP_PROTO_BACKUP_LAYOUT_H

#include <sodium.h>

#include "proto/backup/chunk.h"

#define BACKUP_MAGIC "WPBACKUP"
#define BACKUP_VERSION 1u
#define BACKUP_CHECKSUM_SIZE 16u
#define BACKUP_FRAME_HEAD_SIZE 8u
#define BACKUP_FRAME_SIZE_MAX (WP_BACKUP_CHUNK_SIZE_MAX + crypto_secretstream_xchacha20poly1305_ABYTES)

struct backup_header {
    uint8_t magic[8];
    uint8_t version[4];
    uint8_t manifest[WP_BACKUP_MANIFEST_SIZE];
    uint8_t recipient[crypto_box_PUBLICKEYBYTES]; /* This and the rest are zero without encryption. */
    uint8_t sealed_key[crypto_box_SEALBYTES + crypto_secretstream_xchacha20poly1305_KEYBYTES];
    uint8_t stream[crypto_secretstream_xchacha20poly1305_HEADERBYTES];
};
static_assert(sizeof(struct backup_header) == 204, "the header is stored");

static inline void backup_checksum_advance(
    uint8_t checksum[BACKUP_CHECKSUM_SIZE], const void *data, size_t size)
{
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, BACKUP_CHECKSUM_SIZE);
    crypto_generichash_update(&state, checksum, BACKUP_CHECKSUM_SIZE);
    crypto_generichash_update(&state, data, size);
    crypto_generichash_final(&state, checksum, BACKUP_CHECKSUM_SIZE);
}

#endif
