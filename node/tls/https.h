/* The certificate and key of the HTTPS listener, in the form that libmicrohttpd's TLS library needs.
 *
 * There is one set per process, because GnuTLS passes no context to its callback. Any thread. */
#ifndef WP_NODE_TLS_HTTPS_H
#define WP_NODE_TLS_HTTPS_H

#include <gnutls/abstract.h>
#include <stddef.h>

/* Reads a PEM chain and its key for all later handshakes. On WP_E_CONFIG, with a sentence in ret_text, the
 * previous ones stay in use. */
[[nodiscard]] int wp_https_credentials_load(
    const char *certificate, const char *key, char *ret_text, size_t text_size);
void wp_https_credentials_free(void);

/* The value for MHD_OPTION_HTTPS_PRIORITIES. TLS 1.2 is limited to ECDHE with AEAD suites. */
const char *wp_https_priorities(bool allow_tls_1_2);

/* The callback for MHD_OPTION_HTTPS_CERT_CALLBACK2. */
gnutls_certificate_retrieve_function3 wp_https_credentials_retrieve;

#endif
