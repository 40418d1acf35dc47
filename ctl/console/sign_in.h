/* A sign-in at the hospital's identity provider, as the web server reports it, and the record of those that
 * have been used. No I/O. */
#ifndef WP_CTL_CONSOLE_SIGN_IN_H
#define WP_CTL_CONSOLE_SIGN_IN_H

#include <pthread.h>
#include <stdint.h>

#include "proto/uuid.h"

/* The longest time from entering the credentials to the ID token. */
#define CTL_SIGN_IN_AGE_MAX_S 120U
/* A sign-in matters for that time and the web server's session of 300 s, so this allows 39 each second. */
#define CTL_SIGN_INS_USED_MAX 16384U

struct ctl_sign_in {
    uint8_t key[WP_UUID_SIZE]; /* The directory key, in the byte order of `directory sync`. */
    uint64_t authenticated_s;  /* On the provider's clock. */
    bool is_stale; /* The provider has reused an older session instead of asking for credentials. */
};

/* Reads a claim that holds objectGUID or entryUUID: a UUID in either case, with or without braces, or the 16
 * bytes of objectGUID in base64 or base64url. `claim` may be NULL. WP_OK or WP_E_INVALID. */
[[nodiscard]] int ctl_sign_in_key_parse(const char *claim, uint8_t ret_key[WP_UUID_SIZE]);

/* Sets `authenticated_s` and `is_stale` from the claims auth_time and iat (OpenID Connect Core section 2),
 * either of which may be NULL. WP_OK, or WP_E_INVALID if one is not a number of seconds. */
[[nodiscard]] int ctl_sign_in_time_parse(const char *auth_time, const char *iat, struct ctl_sign_in *sign_in);

/* The latest sign-ins that have been used. Zero it and initialise `guard`. Any thread. */
struct ctl_sign_ins_used {
    pthread_mutex_t guard;
    uint32_t next;
    struct ctl_sign_in ring[CTL_SIGN_INS_USED_MAX];
};

/* Whether this sign-in, or a later one of the same person, has been used. */
bool ctl_sign_in_is_used(struct ctl_sign_ins_used *used, const struct ctl_sign_in *sign_in);
/* Marks the sign-in as used. Returns false if it already was. */
bool ctl_sign_in_use(struct ctl_sign_ins_used *used, const struct ctl_sign_in *sign_in);

#endif
