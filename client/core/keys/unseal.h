/* Decryption of incoming letters, and the decision whether their sender wrote them
 * (docs/developer/cryptography.md, "What a reader accepts"). */
#ifndef WP_CORE_UNSEAL_H
#define WP_CORE_UNSEAL_H

#include "client/core/keys/contacts.h"

/* What shows who wrote a letter. */
enum wp_proof {
    WP_PROOF_NONE,    /* It is plain or in an anonymous box, which anybody can make. */
    WP_PROOF_BROKEN,  /* Its key is from the sender, but its signature is wrong or missing. */
    WP_PROOF_SESSION, /* Its key is from a device that does not sign. */
    WP_PROOF_OWN,     /* It is from one of this user's devices to the others, so nobody else has its key. */
    WP_PROOF_SIGNATURE,
};

struct wp_unsealed {
    Wp__Letter *letter;
    struct wp_slice packed; /* The letter as it came. */
    enum wp_proof proof;
    bool is_familiar;      /* As in wp_sender. */
    struct wp_slice chain; /* Likewise. */
};

/* Whether what only this release writes into a letter can be believed. */
static inline bool wp_proof_is_strong(enum wp_proof proof)
{
    return proof == WP_PROOF_OWN || proof == WP_PROOF_SIGNATURE;
}

static inline Wp__Sealing wp_proof_sealing(enum wp_proof proof)
{
    return proof >= WP_PROOF_SESSION ? WP__SEALING__DEVICE : WP__SEALING__GATEWAY;
}

/* Opens a packed Sealed. WP_OK; WP_E_NOT_FOUND: it has no part for this device or its mailbox keys;
 * WP_E_UNREADABLE. */
[[nodiscard]] int wp_unseal(struct wp_core *core, const struct wp_letter_bound *bound,
    struct wp_slice payload, struct wp_unsealed *ret_unsealed);
/* Opens a message with a held key part. WP_OK or WP_E_UNREADABLE. */
[[nodiscard]] int wp_unseal_held(struct wp_core *core, const struct wp_letter_bound *bound,
    const Wp__Envelope *original, const Wp__KeyPart *part, struct wp_unsealed *ret_unsealed);

#endif
