/* The small files that a device needs before its store is open: who it is and how the store is unlocked, the
 * time of its last token, and the administrator's refusal. */
#ifndef WP_DEVICE_IDENTITY_H
#define WP_DEVICE_IDENTITY_H

#include "base/error.h"
#include "client/core/state/core.h"
#include "client/device/unlock.h"
#include "proto/profile.h"

/* Holds keys, so it belongs in memory that never reaches a disk (sodium_malloc). */
struct wp_identity {
    char user[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
    struct wp_enrol_link link; /* Cluster, root key and gateways; the code is zero once enrolled. */
    bool enrolled;
    uint64_t until_ms;                  /* When a shift device ends; 0: it is a personal device. */
    uint64_t left_ms;                   /* As in Token, once the device has signed out. */
    char name[WP_PROFILE_TEXT_MAX + 1]; /* Of a shift device's user; it may be empty. */
    struct wp_sign_key sign;
    struct wp_unlock unlock;
    uint8_t share[WP_SHARE_SIZE];
    bool share_known;             /* It was in a file, or the cluster has given it. */
    uint8_t proof[WP_PROOF_SIZE]; /* Of the PIN, for a deposit. Kept only while the store is open. */
    bool proof_known;
};

static inline struct wp_core_identity wp_identity_core(const struct wp_identity *identity)
{
    return (struct wp_core_identity){identity->user, identity->device, &identity->link};
}

/* WP_OK, WP_E_NOT_FOUND, WP_E_CORRUPT, WP_E_DENIED or WP_E_IO. After an error, ret_identity is undefined. */
[[nodiscard]] int wp_identity_read(const struct wp_files *files, struct wp_identity *ret_identity);
/* Atomic and durable. */
[[nodiscard]] int wp_identity_write(const struct wp_files *files, const struct wp_identity *identity);
/* Seals the store's key with a new lock and share, and writes the identity. An error changes nothing. */
[[nodiscard]] int wp_identity_reseal(const struct wp_files *files, struct wp_identity *identity,
    const struct wp_unlock *unlock, const uint8_t *hash, const uint8_t share[WP_SHARE_SIZE],
    const uint8_t key[WP_STORE_KEY_SIZE]);

/* Turns biometric unlock on or off, and writes the identity. An error changes nothing. */
[[nodiscard]] int wp_identity_biometric_set(
    const struct wp_files *files, struct wp_identity *identity, const struct wp_biometric *biometric);

/* Remembers the proof of a PIN that is known to be right. */
void wp_identity_prove(struct wp_identity *identity, const uint8_t *hash);

/* Where the gateways are and how they prove themselves. */
void wp_identity_profile(const struct wp_identity *identity, struct wp_profile *ret_profile);

/* Writes the password for a connection, which is normally a token. A device that `doubts` whether the cluster
 * still has it repeats its enrolment with a made-up link instead: the cluster accepts that from an existing
 * device and refuses any other with WP_E_REMOVED, whereas a token may also be refused for its time. `heard`
 * is WP_E_LOCKED or WP_E_WIPED to confirm that the store is closed for that reason, WP_E_REMOVED to sign a
 * shift device out, and otherwise WP_OK. */
[[nodiscard]] int wp_identity_password(
    const struct wp_identity *identity, bool doubts, int heard, uint64_t time_ms, struct wp_buffer *out);

/* The time in the last password; the cluster accepts only later ones. 0 if there is none. Losing it costs a
 * refused connection. */
uint64_t wp_token_time_read(const struct wp_files *files);
void wp_token_time_write(const struct wp_files *files, uint64_t time_ms);

/* Whether the error says that the administrator has locked, wiped or removed this device. */
static inline bool wp_refusal_bars(int error)
{
    return error == WP_E_LOCKED || error == WP_E_WIPED || error == WP_E_REMOVED;
}

/* WP_E_LOCKED, WP_E_WIPED or WP_E_REMOVED; WP_OK if the cluster accepts this device as far as is known. */
[[nodiscard]] int wp_refusal_read(const struct wp_files *files);
void wp_refusal_write(const struct wp_files *files, int refused);

#endif
