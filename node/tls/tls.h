/* TLS of device connections: bytes in, bytes out; the sockets are the edge's.
 *
 * X25519 and P-256, no early data, session tickets on, no compression or renegotiation. TLS 1.2 is optional.
 * Certificates can be replaced while connections live: a connection keeps the context it began with. One
 * thread at a time; wp_tls_output may run for different connections at once. */
#ifndef WP_GATEWAY_EDGE_TLS_H
#define WP_GATEWAY_EDGE_TLS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/buffer.h"
#include "base/bytes.h"
#include "node/tls/certificate.h"

struct wp_tls_context; /* certificate and policy */
struct wp_tls;         /* one connection */

struct wp_tls_files {
    const char *certificate, *key; /* PEM */
    const char *client_ca; /* whose certificates devices may show; NULL or empty: none are asked for */
    bool allow_tls_1_2;    /* with ECDHE and AEAD suites only, and without resumption */
    /* For the bridge's senders. A client may send intermediate CAs, and `client_ca` need not be a root. There
     * are no session tickets: a resumed session has no chain, and a client that closes with a ticket unread
     * resets the connection, which discards what it has yet to transmit. */
    bool for_senders;
};

/* Loads a PEM chain and its key. `previous` (NULL allowed) gives its ticket keys, so that clients still
 * resume. WP_E_CONFIG with a sentence in ret_text: a file that cannot be read, or a key that does not belong
 * to the certificate. */
int wp_tls_context_create(const struct wp_tls_files *files, const struct wp_tls_context *previous,
    struct wp_tls_context **ret_context, char *ret_text, size_t text_size);
/* The earliest expiry in its chain, in seconds since 1970. */
uint64_t wp_tls_context_expires_s(const struct wp_tls_context *context);
void wp_tls_context_destroy(struct wp_tls_context **context);

/* The server side of a new connection. WP_E_NOMEM. */
int wp_tls_create(struct wp_tls_context *context, struct wp_tls **ret_tls);
void wp_tls_destroy(struct wp_tls **tls);

/* Before the handshake of a WebSocket: a browser will not be asked for a certificate, because Chromium
 * abandons the connection if it is. With `only_at`, a borrowed list of URLs (proto/origin.h), a browser that
 * names any other host is still asked. */
void wp_tls_exempt_browsers(struct wp_tls *tls, const char *only_at);

/* Takes all of `wire_in`; plaintext is appended to `plain`, what has to be sent to `wire`. WP_OK;
 * WP_E_CLOSED: the peer closed the TLS connection; WP_E_MALFORMED: it failed (an alert stands in `wire`);
 * WP_E_NOMEM. */
int wp_tls_input(
    struct wp_tls *tls, struct wp_slice wire_in, struct wp_buffer *plain, struct wp_buffer *wire);

/* Encrypts `plain`. WP_OK, WP_E_NOMEM, WP_E_CLOSED (no handshake yet, or over). */
int wp_tls_output(struct wp_tls *tls, struct wp_slice plain, struct wp_buffer *wire);

/* Why the handshake has not completed, as static text; NULL once it has. */
const char *wp_tls_handshake_failure(const struct wp_tls *tls);

/* What the device showed, once the handshake is over, judged now. False: nothing; it may have a password. */
bool wp_tls_certificate(const struct wp_tls *tls, struct wp_certificate *ret_certificate);

/* Appends a close_notify. */
void wp_tls_close(struct wp_tls *tls, struct wp_buffer *wire);

#endif
