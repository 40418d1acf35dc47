/* The gateways' X.509 chain. Devices, gateways and wardpostctl all judge it with these functions, so that a
 * server predicts exactly what a device will accept. A chain has its leaf first. Any thread. */
#ifndef WP_PROTO_X509_CHAIN_H
#define WP_PROTO_X509_CHAIN_H

#include <openssl/x509.h>

#include "proto/anchor.h"

#define WP_CHAIN_PIN_SIZE 32u

/* Reads the certificates of a PEM file. NULL with a sentence if there are none, or one is damaged. */
STACK_OF(X509) * wp_x509_read(const char *path, char *ret_text, size_t text_size);
void wp_x509_free(STACK_OF(X509) * chain);

/* The certificate that enrolment links pin. */
X509 *wp_x509_last(STACK_OF(X509) * chain);
/* The certificate whose DER form has this SHA-256, or NULL. */
X509 *wp_x509_pinned(STACK_OF(X509) * chain, const uint8_t pin[WP_CHAIN_PIN_SIZE]);
/* The name and key of a certificate. False if they are too large. */
bool wp_x509_anchor(const X509 *certificate, struct wp_anchor *ret_anchor);

/* Verifies a server's chain under one anchor, whose own certificate need not be in it and is ignored if it
 * is. `host` is a name or IP address, or NULL for any; it is not checked for a leaf that is itself the
 * anchor. Returns X509_V_OK or an X509_V_ERR_* code. */
[[nodiscard]] int wp_x509_verify(STACK_OF(X509) * chain, const struct wp_anchor *anchor, const char *host);
/* The same under any of the anchors. ret_anchor may be NULL. */
[[nodiscard]] int wp_x509_verify_any(STACK_OF(X509) * chain, const struct wp_anchors *anchors,
    const char *host, const struct wp_anchor **ret_anchor);
/* A phrase for the result of a verification. */
const char *wp_x509_reason(int result);
/* Whether the anchor is the certificate's own name and key, or signed it. */
bool wp_x509_vouches(const struct wp_anchor *anchor, X509 *certificate);

/* The earliest expiry of any certificate, in seconds since 1970. */
uint64_t wp_x509_expires_s(STACK_OF(X509) * chain);
/* The latest expiry in a file of trusted CAs, where an old CA often remains beside its successor. 0 if `path`
 * is NULL, empty or unreadable. */
uint64_t wp_x509_trust_expires_s(const char *path);
/* Whether every certificate is valid now. If not, a sentence names the certificate and `path`. */
bool wp_x509_current(STACK_OF(X509) * chain, const char *path, char *ret_text, size_t text_size);
/* Whether the chain ends with a self-signed certificate. If not, a sentence says why that matters. */
bool wp_x509_rooted(STACK_OF(X509) * chain, const char *path, char *ret_text, size_t text_size);
/* Whether a PEM file contains an encrypted private key. If so, a sentence says how to decrypt it. */
bool wp_x509_key_encrypted(const char *path, char *ret_text, size_t text_size);
/* Whether the name constraints of the last certificate, if it has any, permit every name of the first (RFC
 * 5280 section 4.2.1.10). Otherwise false with a sentence. Browsers apply them, and devices do not. */
bool wp_x509_permitted(STACK_OF(X509) * chain, const char *path, char *ret_text, size_t text_size);

#endif
