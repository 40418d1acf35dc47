/* The enrolment link that an administrator gives to a person. Pure. */
#ifndef WP_SECURE_LINK_H
#define WP_SECURE_LINK_H

#include "proto/crypto/certificate.h"

#define WP_LINK_GATEWAYS_MAX 8u
#define WP_LINK_GATEWAY_SIZE 264u
#define WP_LINK_SIZE_MAX 1024u
#define WP_LINK_PASTED_SIZE_MAX 16384u /* A link with the text around it, and the NUL. */

struct wp_enrol_link {
    uint64_t cluster_id;
    char user[WP_NAME_SIZE_MAX + 1];
    uint8_t code[WP_GRANT_CODE_SIZE];
    uint8_t root_key[WP_KEY_SIZE];
    bool tls;
    uint8_t
        tls_pin[32]; /* SHA-256 of the DER form of the certificate that signed the gateways', or of theirs */
    unsigned gateway_count;
    char gateways[WP_LINK_GATEWAYS_MAX][WP_LINK_GATEWAY_SIZE]; /* "HOST:PORT" */
};

/* Whether it is "HOST:PORT", where the host may be an IPv6 address in brackets. */
bool wp_link_gateway_valid(const char *gateway);

/* WP_OK; WP_E_INVALID: the user's name, a gateway, or none of them; WP_E_TOO_LARGE: the gateways' names. */
int wp_enrol_link_write(const struct wp_enrol_link *link, char ret_text[WP_LINK_SIZE_MAX]);
/* Also reads a web link, "http[s]://NAME/#RECORD", if the text has no other kind.
 * Accepts a link as mail programs leave it: after other text, in brackets or quotes, followed by punctuation,
 * wrapped, quoted with ">" or repeated. WP_OK; WP_E_MALFORMED: no such link, or damaged (it has a checksum).
 */
int wp_enrol_link_read(const char *text, struct wp_enrol_link *ret_link);

#endif
