/* The certificate and key of the HTTPS listener, in the form that libmicrohttpd's TLS library needs.
 *
 * There is one set per process, because GnuTLS passes no context to its callback. Any thread. */
#ifndef WP_GATEWAY_WEB_CREDENTIALS_H
#define WP_GATEWAY_WEB_CREDENTIALS_H

#include <gnutls/abstract.h>
#include <stddef.h>

/* Reads a PEM chain and its key for all later handshakes. On WP_E_CONFIG, with a sentence in ret_text, the
 * previous ones stay in use. */
int wp_web_credentials_load(const char *certificate, const char *key, char *ret_text, size_t text_size);
void wp_web_credentials_free(void);

/* The callback for MHD_OPTION_HTTPS_CERT_CALLBACK2. */
gnutls_certificate_retrieve_function3 wp_web_credentials_retrieve;

#endif
