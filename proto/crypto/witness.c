/* What is signed is the text that people and logs see, so a line needs no decoder to be believed. Its first
 * word keeps it apart from everything else that is signed, and the key signs nothing else. */
#include "proto/crypto/witness.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/assert.h"
#include "base/error.h"

#define MARK "wardpost-audit-head "
#define BEFORE_SIGNATURE " signature="
#define SIGNATURE_SIZE 64u
#define SIGNATURE_TEXT_SIZE 88u /* base64 */
#define HASH_TEXT_SIZE (2 * WP_AUDIT_HASH_SIZE)

void wp_witness_key_derive(const uint8_t seed[WP_KEY_SIZE], struct wp_sign_key *ret_key)
{
    crypto_sign_seed_keypair(ret_key->public_key, ret_key->secret_key, seed);
}

void wp_witness_write(struct wp_witness *witness, uint64_t now_ms, const struct wp_sign_key *key,
    char ret_line[WP_WITNESS_LINE_SIZE])
{
    uint8_t signature[SIGNATURE_SIZE];
    char hash[HASH_TEXT_SIZE + 1], text[SIGNATURE_TEXT_SIZE + 1];
    time_t seconds = (time_t)(now_ms / 1000);
    struct tm utc;
    gmtime_r(&seconds, &utc);
    strftime(witness->time, sizeof witness->time, "%Y-%m-%dT%H:%M:%SZ", &utc);
    sodium_bin2hex(hash, sizeof hash, witness->hash, sizeof witness->hash);
    int size = snprintf(ret_line, WP_WITNESS_LINE_SIZE,
        MARK "time=%s cluster=%016" PRIx64 " router=%s shard=%" PRIu32 " last=%" PRIu64 " hash=%s",
        witness->time, witness->cluster_id, witness->router, witness->shard, witness->last, hash);
    if (witness->since_ms) { /* readers of release 0.1.0 verify it and ignore it */
        size += snprintf(ret_line + size, WP_WITNESS_LINE_SIZE - (size_t)size, " since_ms=%" PRIu64, witness->since_ms);
    }
    size_t room = strlen(BEFORE_SIGNATURE) + sizeof text;
    WP_ASSERT(size > 0 && (size_t)size + room <= WP_WITNESS_LINE_SIZE);
    crypto_sign_detached(signature, NULL, (const uint8_t *)ret_line, (size_t)size, key->secret_key);
    sodium_bin2base64(text, sizeof text, signature, sizeof signature, sodium_base64_VARIANT_ORIGINAL);
    snprintf(ret_line + size, room, BEFORE_SIGNATURE "%s", text);
}

const char *wp_witness_find(const char *line)
{
    return strstr(line, MARK);
}

int wp_witness_read(const char *line, const uint8_t key[WP_KEY_SIZE], struct wp_witness *ret_witness)
{
    struct wp_witness found = {0};
    uint8_t signature[SIGNATURE_SIZE];
    char hash[HASH_TEXT_SIZE + 1];
    size_t size = 0;
    const char *text = wp_witness_find(line);
    if (!text) {
        return WP_E_NOT_FOUND;
    }
    const char *end = strstr(text, BEFORE_SIGNATURE), *next = wp_witness_find(text + 1);
    end = next && end > next ? NULL : end; /* the signature of another */
    const char *signed_by = end ? end + strlen(BEFORE_SIGNATURE) : "";
    if (strlen(signed_by) < SIGNATURE_TEXT_SIZE ||
        sodium_base642bin(signature, sizeof signature, signed_by, SIGNATURE_TEXT_SIZE, NULL, &size, NULL,
            sodium_base64_VARIANT_ORIGINAL) ||
        size != sizeof signature) {
        return WP_E_MALFORMED;
    }
    if (crypto_sign_verify_detached(signature, (const uint8_t *)text, (size_t)(end - text), key)) {
        return WP_E_AUTH;
    }
    if (sscanf(text,
            MARK "time=%20s cluster=%16" SCNx64 " router=%64s shard=%" SCNu32 " last=%" SCNu64 " hash=%64s"
                 " since_ms=%" SCNu64,
            found.time, &found.cluster_id, found.router, &found.shard, &found.last, hash, &found.since_ms) < 6 ||
        sodium_hex2bin(found.hash, sizeof found.hash, hash, strlen(hash), NULL, &size, NULL) ||
        size != sizeof found.hash) {
        return WP_E_MALFORMED;
    }
    *ret_witness = found;
    return WP_OK;
}
