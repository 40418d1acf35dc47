/* Signed records (Signed in device.proto): Ed25519 over a context word, a zero byte and the packed body.
 * Inside secure/ only. */
#ifndef WP_SECURE_SIGNED_H
#define WP_SECURE_SIGNED_H

#include "proto/crypto/certificate.h"

#define WP_SIGNATURE_SIZE 64u
#define WP_SIGNED_BODY_SIZE_MAX 1024u

/* What is signed; each has a context word of its own. */
enum wp_signed_kind {
    WP_SIGNED_ISSUER,
    WP_SIGNED_GRANT,
    WP_SIGNED_DEVICE,
    WP_SIGNED_TOKEN,
    WP_SIGNED_PREKEY,
    WP_SIGNED_GATEWAYS,
    WP_SIGNED_HELD,
    WP_SIGNED_MESSAGE,
    WP_SIGNED_MAILBOX,
    WP_SIGNED_ACT
};

/* `body` has at most WP_SIGNED_BODY_SIZE_MAX bytes. */
void wp_signature_make(const struct wp_sign_key *key, enum wp_signed_kind kind, struct wp_slice body,
    uint8_t ret_signature[WP_SIGNATURE_SIZE]);
/* WP_OK; WP_E_MALFORMED: sizes; WP_E_AUTH: not by this key, or a weak one. */
int wp_signature_check(const uint8_t key[WP_KEY_SIZE], enum wp_signed_kind kind, struct wp_slice body,
    const ProtobufCBinaryData *signature);

/* Packs `message`, signs it and appends the packed Signed. WP_OK or WP_E_NOMEM. */
int wp_signed_append(const struct wp_sign_key *key, enum wp_signed_kind kind, const ProtobufCMessage *message,
    struct wp_buffer *out);
/* Checks the signature, then decodes the body. WP_OK, WP_E_MALFORMED (NULL too), WP_E_AUTH. */
int wp_signed_open(const Wp__Signed *item, const uint8_t key[WP_KEY_SIZE], enum wp_signed_kind kind,
    const ProtobufCMessageDescriptor *descriptor, struct wp_arena *arena, ProtobufCMessage **ret_message);

/* Appends a packed message. WP_OK or WP_E_NOMEM. */
int wp_message_append(const ProtobufCMessage *message, struct wp_buffer *out);

#endif
